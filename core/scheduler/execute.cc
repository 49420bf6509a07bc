#include "core/scheduler/execute.h"

#include <glog/logging.h>

#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/crypto/secret.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/task_state.h"
#include "core/resources/resources.h"
#include "core/scheduler/execute_request.h"
#include "core/scheduler/scheduler.h"
#include "io/status_macros.h"

namespace quorate::scheduler {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::Offer;
using mesos::v1::TaskInfo;
using mesos::v1::TaskState;
using mesos::v1::TaskStatus;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;
using std::chrono::seconds;

// A call or its effect may be lost, so the master is asked this often.
constexpr io::Duration kReconcileInterval = seconds(30);
// How long the master gets to process the framework's removal.
constexpr io::Duration kTeardownTimeout = seconds(5);
// How long the user waits for an explanation: without any offer, and after the
// first offer that is too small, when others may still follow.
constexpr io::Duration kNoOfferTimeout = seconds(10);
constexpr io::Duration kSmallOfferTimeout = seconds(1);

absl::Status AddCapability(const std::string& name, FrameworkInfo* framework) {
  FrameworkInfo::Capability::Type type;
  if (!FrameworkInfo::Capability::Type_Parse(name, &type)) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", name, "' is not a framework capability"));
  }
  for (const auto& capability : framework->capabilities()) {
    if (capability.type() == type) return absl::OkStatus();
  }
  framework->add_capabilities()->set_type(type);
  return absl::OkStatus();
}

absl::StatusOr<FrameworkInfo> MakeFramework(const ExecuteOptions& options) {
  FrameworkInfo framework;
  framework.set_user(options.user);
  framework.set_name("mesos-execute instance");
  framework.set_checkpoint(options.checkpoint);
  framework.set_failover_timeout(
      std::chrono::duration<double>(options.failover_timeout).count());
  framework.add_roles(options.role);
  for (const char* name : {"MULTI_ROLE", "RESERVATION_REFINEMENT",
                           "TASK_KILLING_STATE", "PARTITION_AWARE"}) {
    RETURN_IF_ERROR(AddCapability(name, &framework));
  }
  for (const std::string& name : options.framework_capabilities) {
    RETURN_IF_ERROR(AddCapability(name, &framework));
  }
  return framework;
}

// TASK_UNKNOWN counts: the master has no record of the task and will find none.
bool HasEnded(const std::optional<TaskState>& state) {
  return state &&
         (api::IsTerminal(*state) || *state == mesos::v1::TASK_UNKNOWN);
}

std::string Describe(const TaskStatus& status) {
  std::string text =
      absl::StrCat("Received status update ", TaskState_Name(status.state()),
                   " for task '", status.task_id().value(), "'");
  if (status.has_message()) {
    absl::StrAppend(&text, "\n  message: '", status.message(), "'");
  }
  if (status.has_source()) {
    absl::StrAppend(&text,
                    "\n  source: ", TaskStatus::Source_Name(status.source()));
  }
  if (status.has_reason()) {
    absl::StrAppend(&text,
                    "\n  reason: ", TaskStatus::Reason_Name(status.reason()));
  }
  if (status.has_healthy()) {
    absl::StrAppend(&text, "\n  healthy?: ", status.healthy() ? 1 : 0);
  }
  if (status.has_check_status()) {
    absl::StrAppend(
        &text, "\n  check status: ", api::MessageToJson(status.check_status()));
  }
  return text;
}

}  // namespace

class Execute::Core final : public Scheduler {
 public:
  Core(io::Environment& environment, ExecuteOptions options, Output output)
      : environment_(environment),
        options_(std::move(options)),
        output_(std::move(output)) {}

  absl::Status Start();
  void Cancel() { End("cancelled"); }

  void OnEvent(const Event& event) override;
  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo& master) override;
  void OnDisconnected() override;
  void OnError(const std::string& message) override;

 private:
  void OnOffer(const Offer& offer);
  void ExplainWaitAfter(io::Duration delay, std::string explanation);
  void Launch(const Offer& offer, Offer::Operation operation);
  void Decline(const mesos::v1::OfferID& offer);
  void OnUpdate(const TaskStatus& status);
  // Whether the status says that the task has never reached an agent.
  bool NeverLaunched(const TaskStatus& status) const;
  void LaunchAgain();
  void Reconcile();
  void Kill();
  void EndIfDone();
  void End(std::string outcome);
  void Send(Call call);

  io::Environment& environment_;
  const ExecuteOptions options_;
  const Output output_;
  std::unique_ptr<Driver> driver_;

  Offer::Operation operation_;
  mesos::v1::AgentID agent_;  // Of the latest launch.
  bool announced_ = false;
  std::optional<mesos::v1::OfferID> accepted_;  // The task was launched on it.
  bool seen_by_agent_ = false;  // An update has come from the agent.
  bool kill_requested_ = false;
  // By task id; the last state that was printed.
  std::map<std::string, std::optional<TaskState>> states_;
  std::set<std::string> printed_;  // UUIDs of updates.
  io::Timer reconcile_;
  io::Timer kill_after_;
  bool saw_small_offer_ = false;
  io::Timer explain_wait_;

  std::optional<std::string> outcome_;  // Set when the task has ended.
  int exit_code_ = io::kExitFailure;
  io::Timer exit_;
};

absl::Status Execute::Core::Start() {
  ASSIGN_OR_RETURN(operation_, MakeOperation(options_));
  for (const TaskInfo& task : TasksOf(operation_)) {
    states_[task.task_id().value()] = std::nullopt;
  }
  ASSIGN_OR_RETURN(auto framework, MakeFramework(options_));
  DriverOptions driver{.master = options_.master,
                       .framework = std::move(framework),
                       .media = options_.content_type};
  if (!options_.principal.empty()) {
    driver.framework.set_principal(options_.principal);
  }
  if (!options_.secret.empty()) {
    driver.authorization = [this] {
      return crypto::BasicAuthorization({options_.principal, options_.secret});
    };
  }
  driver_ = std::make_unique<Driver>(environment_, std::move(driver), this);
  driver_->Start();
  return absl::OkStatus();
}

void Execute::Core::OnSubscribed(const mesos::v1::FrameworkID& id,
                                 const mesos::v1::MasterInfo&) {
  if (outcome_.has_value()) {
    Call teardown;
    teardown.set_type(Call::TEARDOWN);
    return Send(std::move(teardown));
  }
  output_(absl::StrCat(
      announced_ ? "Subscribed again with ID " : "Subscribed with ID ",
      id.value()));
  if (!std::exchange(announced_, true)) {
    ExplainWaitAfter(kNoOfferTimeout,
                     absl::StrCat("no agent has offered resources to role '",
                                  options_.role, "' yet"));
  }
  if (accepted_.has_value()) Reconcile();
  if (kill_requested_) Kill();
}

void Execute::Core::OnDisconnected() {
  if (outcome_.has_value()) environment_.Exit(exit_code_, *outcome_);
}

void Execute::Core::OnError(const std::string& message) {
  if (outcome_.has_value()) return OnDisconnected();
  output_(absl::StrCat("The master refused: ", message));
  environment_.Exit(io::kExitFailure, absl::StrCat("refused: ", message));
}

void Execute::Core::OnEvent(const Event& event) {
  if (outcome_.has_value()) return;
  switch (event.type()) {
    case Event::OFFERS:
      for (const Offer& offer : event.offers().offers()) OnOffer(offer);
      return;
    case Event::UPDATE:
      return OnUpdate(event.update().status());
    default:
      return;
  }
}

void Execute::Core::OnOffer(const Offer& offer) {
  auto offered = Resources::FromProto(offer.resources());
  if (!offered.ok() || accepted_.has_value()) return Decline(offer.id());
  offered->Unallocate();
  Offer::Operation operation = operation_;
  const Resources missing =
      BindToOffer(*offered, offer.agent_id(), options_.role, &operation);
  if (missing.empty()) return Launch(offer, std::move(operation));
  Decline(offer.id());
  if (std::exchange(saw_small_offer_, true)) return;
  ExplainWaitAfter(
      kSmallOfferTimeout,
      absl::StrCat("the offer from '", offer.hostname(), "' lacks ",
                   missing.ToText(), "; it has ", offered->ToText()));
}

void Execute::Core::ExplainWaitAfter(io::Duration delay,
                                     std::string explanation) {
  explain_wait_ = environment_.clock().RunAfter(
      delay, [this, explanation = std::move(explanation)] {
        output_(absl::StrCat("Waiting for a suitable offer: ", explanation));
      });
}

void Execute::Core::Launch(const Offer& offer, Offer::Operation operation) {
  explain_wait_.Cancel();
  agent_ = offer.agent_id();
  Call call;
  call.set_type(Call::ACCEPT);
  Call::Accept& accept = *call.mutable_accept();
  *accept.add_offer_ids() = offer.id();
  *accept.add_operations() = std::move(operation);
  Send(std::move(call));
  accepted_ = offer.id();
  for (const auto& [id, state] : states_) {
    output_(absl::StrCat("Submitted task '", id, "' to agent '", agent_.value(),
                         "'"));
  }
  reconcile_ = environment_.clock().RunAfter(kReconcileInterval,
                                             [this] { Reconcile(); });
  if (options_.kill_after.has_value() && !kill_requested_) {
    kill_after_ = environment_.clock().RunAfter(*options_.kill_after, [this] {
      kill_requested_ = true;
      Kill();
    });
  }
}

void Execute::Core::Decline(const mesos::v1::OfferID& offer) {
  Call call;
  call.set_type(Call::DECLINE);
  *call.mutable_decline()->add_offer_ids() = offer;
  Send(std::move(call));
}

bool Execute::Core::NeverLaunched(const TaskStatus& status) const {
  return !seen_by_agent_ && HasEnded(status.state()) &&
         (status.reason() == TaskStatus::REASON_RECONCILIATION ||
          status.reason() == TaskStatus::REASON_INVALID_OFFERS) &&
         status.has_reason() && status.source() == TaskStatus::SOURCE_MASTER;
}

void Execute::Core::OnUpdate(const TaskStatus& status) {
  const auto task = states_.find(status.task_id().value());
  if (task == states_.end()) return driver_->Acknowledge(status);
  if (!accepted_.has_value()) return;
  if (NeverLaunched(status)) return LaunchAgain();
  if (status.has_uuid()) seen_by_agent_ = true;
  const bool repeated =
      status.has_uuid()
          ? !printed_.insert(status.uuid()).second
          : task->second == status.state() || HasEnded(task->second);
  if (!HasEnded(task->second)) task->second = status.state();
  if (!repeated) output_(Describe(status));
  driver_->Acknowledge(status);
  EndIfDone();
}

void Execute::Core::EndIfDone() {
  std::vector<std::string> outcomes;
  bool finished = true;
  for (const auto& [id, state] : states_) {
    if (!HasEnded(state)) return;
    finished = finished && state == mesos::v1::TASK_FINISHED;
    outcomes.push_back(
        absl::StrCat("task '", id, "' ended with ", TaskState_Name(*state)));
  }
  if (finished) exit_code_ = io::kExitOk;
  End(absl::StrJoin(outcomes, ", "));
}

void Execute::Core::LaunchAgain() {
  output_("The launch was lost; waiting for another offer");
  // The master may still count it as ours.
  Decline(*accepted_);
  accepted_.reset();
  reconcile_.Cancel();
}

void Execute::Core::Reconcile() {
  reconcile_ = environment_.clock().RunAfter(kReconcileInterval,
                                             [this] { Reconcile(); });
  Call call;
  call.set_type(Call::RECONCILE);
  for (const auto& [id, state] : states_) {
    if (HasEnded(state)) continue;
    auto& task = *call.mutable_reconcile()->add_tasks();
    task.mutable_task_id()->set_value(id);
    *task.mutable_agent_id() = agent_;
  }
  Send(std::move(call));
}

void Execute::Core::Kill() {
  for (const auto& [id, state] : states_) {
    if (HasEnded(state)) continue;
    output_(absl::StrCat("Killing task '", id, "'"));
    Call call;
    call.set_type(Call::KILL);
    call.mutable_kill()->mutable_task_id()->set_value(id);
    *call.mutable_kill()->mutable_agent_id() = agent_;
    Send(std::move(call));
  }
}

void Execute::Core::End(std::string outcome) {
  if (outcome_.has_value()) return;
  outcome_ = std::move(outcome);
  reconcile_.Cancel();
  kill_after_.Cancel();
  explain_wait_.Cancel();
  Call call;
  call.set_type(Call::TEARDOWN);
  Send(std::move(call));
  exit_ = environment_.clock().RunAfter(
      announced_ ? kTeardownTimeout : io::Duration::zero(),
      [this] { environment_.Exit(exit_code_, *outcome_); });
}

void Execute::Core::Send(Call call) {
  // What cannot be sent now is repeated after the next subscription, or was an
  // answer to an offer that is gone by then.
  const absl::Status sent = driver_->Send(std::move(call));
  if (!sent.ok()) LOG(INFO) << "call not sent: " << sent;
}

Execute::Execute(io::Environment& environment, ExecuteOptions options,
                 Output output)
    : core_(std::make_unique<Core>(environment, std::move(options),
                                   std::move(output))) {}

Execute::~Execute() = default;

absl::Status Execute::Start() { return core_->Start(); }

void Execute::Cancel() { core_->Cancel(); }

}  // namespace quorate::scheduler
