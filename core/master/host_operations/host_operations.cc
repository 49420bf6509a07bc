#include "core/master/host_operations/host_operations.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"
#include "core/master/host_operations/guards.h"
#include "core/master/state/events.h"
#include "core/protocol/client/causes.h"

namespace quorate::master {
namespace {

constexpr io::Duration kTick = std::chrono::milliseconds(125);
constexpr size_t kMaxStepReportBytes = 1 << 20;
constexpr size_t kMaxErrorBytes = 4000;
constexpr io::Duration kRenewalInterval = std::chrono::seconds(10);
constexpr io::Duration kMaxUnattended = std::chrono::minutes(1);

io::Duration AgeOf(Context& context, const HostOperation& operation) {
  return std::chrono::abs(
      io::Duration(MakeTime(context.clock().WallNow()).nanoseconds() -
                   operation.written_ns()));
}

// The work may have been completed, and the host put back, since a backup or
// while no master led. Returns null if a new leader may resume it.
const char* WhyOutdated(Context& context, const HostOperation& operation) {
  if (operation.generation() != context.term.generation())
    return "the masters were restored meanwhile; request it again";
  // From this step on, a drain notices that its agent has been put back.
  const bool is_safe = operation.state() == HostOperation::RUNNING &&
                       !Retires(operation.request()) &&
                       operation.steps(0) >= HostOperation::MOVE_INSTANCES;
  if (is_safe || AgeOf(context, operation) <= kMaxUnattended) return nullptr;
  return "no master has run it for over a minute; request it again";
}

bool HaveSameHost(const HostOperation& a, const HostOperation& b) {
  return a.request().has_host() && a.request().host() == b.request().host();
}

// A removal goes on beside a drain, which may clear what it waits for.
bool Replaces(const HostOperation& newer, const HostOperation& older) {
  if (older.number() >= newer.number() || HasEnded(older)) return false;
  if (older.state() == HostOperation::RUNNING) {
    if (!IsCancellable(older)) return false;
    if (older.request().has_host()) return HaveSameHost(newer, older);
  }
  return std::ranges::find_first_of(older.agent_ids(), newer.agent_ids()) !=
         older.agent_ids().end();
}

HostOperation::State StateAfter(const absl::Status& error) {
  if (absl::IsFailedPrecondition(error)) return HostOperation::REFUSED;
  return absl::IsUnimplemented(error) ? HostOperation::UNSUPPORTED
                                      : HostOperation::FAILED;
}

}  // namespace

void HostOperations::Start() {
  store_.Load();
  for (const auto& [number, operation] : all()) {
    if (HasEnded(operation)) continue;
    const char* const cause = WhyOutdated(parts_.context, operation);
    if (cause == nullptr) continue;
    HostOperation& outdated = store_.Edit(number);
    outdated.add_codes(client::kUnavailableCode);
    End(outdated, HostOperation::FAILED, cause);
  }
  if (!all().empty()) store_.Commit([this] { AdvanceAfter({}); });
}

void HostOperations::Add(HostOperation operation, Done done) {
  const std::string request = operation.request().SerializeAsString();
  size_t running = 0;
  uint64_t last = 0;
  for (const auto& [number, other] : store_.latest()) {
    last = number;
    running += !HasEnded(other);
    if (other.state() != HostOperation::RUNNING) continue;
    // Its agent may have been drained and reactivated since the last tick.
    if (other.steps(0) == HostOperation::AWAIT_EMPTY &&
        PhaseOf(parts_.context, other.agent_ids(0)) != AgentPhase::kDraining &&
        !Retires(other.request()))
      continue;
    if (other.request().SerializeAsString() == request ||
        (HaveSameHost(other, operation) && !IsCancellable(other))) {
      return Answer(number, std::move(done));
    }
  }
  if (running >= kMaxRunning) {
    return done(absl::FailedPreconditionError(
        absl::StrCat("At most ", kMaxRunning,
                     " drains can run at once; wait, or see 'mesos operations' "
                     "and cancel some")));
  }
  operation.set_number(last + 1);
  operation.set_generation(parts_.context.term.generation());
  operation.set_started_ns(
      MakeTime(parts_.context.clock().WallNow()).nanoseconds());
  if (operation.host_is_master())
    operation.add_steps(HostOperation::CHECK_QUORUM);
  operation.add_steps(HostOperation::CHECK);
  store_.Edit(last + 1) = std::move(operation);
  Answer(last + 1, std::move(done));
}

void HostOperations::Cancel(uint64_t number, Done done) {
  const auto found = store_.latest().find(number);
  if (found == store_.latest().end())
    return done(client::Because(
        client::kTooLateCode,
        absl::FailedPreconditionError("The operation has ended")));
  const HostOperation& operation = found->second;
  if (IsCancellable(operation)) {
    Undo(store_.Edit(number), "it was cancelled");
  } else if (operation.state() != HostOperation::CANCELLING &&
             operation.state() != HostOperation::CANCELLED) {
    return done(client::Because(
        client::kTooLateCode,
        absl::FailedPreconditionError(absl::StrCat(
            IdOf(operation),
            HasEnded(operation)
                ? " has ended"
                : " has begun to retire the host, which cannot be undone"))));
  }
  Answer(number, std::move(done));
}

void HostOperations::Answer(uint64_t number, Done done) {
  store_.Commit(
      [this, operation = store_.latest().at(number), done = std::move(done)] {
        AdvanceAfter({});
        done(operation);
      });
}

bool HostOperations::OnReport(const Framework& framework,
                              const std::string& data) {
  wire::EvacuationReport report;
  if (data.size() > kMaxStepReportBytes || !report.ParseFromString(data))
    return false;
  for (auto& [number, step] : steps_) {
    if (step.poll().OnReport(framework.id, report) && report.waiting().empty())
      AdvanceAfter({});
  }
  return true;
}

std::vector<std::string> HostOperations::WaitingOf(uint64_t number) const {
  const auto step = steps_.find(number);
  return step == steps_.end() ? std::vector<std::string>()
                              : step->second.waiting();
}

void HostOperations::AdvanceAfter(io::Duration delay) {
  timer_ = parts_.context.clock().RunAfter(delay, [this] { Advance(); });
}

// Each commit is followed by a call of this.
void HostOperations::Advance() {
  if (!store_.idle()) return;
  bool any = false;
  for (const auto& [number, operation] : store_.latest()) {
    if (HasEnded(operation)) continue;
    if (!std::exchange(any, true)) AdvanceAfter(kTick);
    Advance(operation);
    if (!store_.idle()) return store_.Commit([this] { AdvanceAfter({}); });
  }
}

void HostOperations::Advance(const HostOperation& operation) {
  const uint64_t number = operation.number();
  HostStep& step =
      steps_
          .try_emplace(number, parts_, operation, [this] { AdvanceAfter({}); })
          .first->second;
  const absl::StatusOr<bool> complete = step.Advance();
  const bool waits = complete.ok() && !*complete;
  if (waits && !step.TakeChanged() &&
      AgeOf(parts_.context, operation) < kRenewalInterval)
    return;
  HostOperation& next = store_.Edit(number) = step.operation();
  if (waits) return;
  steps_.erase(number);
  const absl::Status& status = complete.status();
  if (absl::IsCancelled(status)) {
    next.clear_deactivated();
    return Undo(next, status.message());
  }
  for (const std::string& code : client::CausesOf(status)) next.add_codes(code);
  if (!status.ok()) return End(next, StateAfter(status), status.message());
  if (next.steps(0) == HostOperation::CHECK) Supersede(next);
  next.mutable_steps()->erase(next.steps().begin());
  if (next.steps().empty()) {
    return End(next,
               next.state() == HostOperation::CANCELLING
                   ? HostOperation::CANCELLED
                   : HostOperation::SUCCEEDED,
               next.error());
  }
  LOG(INFO) << IdOf(next) << " of " << text::Escaped(next.subject()) << " is "
            << HostStep::NameOf(next.steps(0));
}

void HostOperations::Supersede(HostOperation& newer) {
  for (const auto& [number, older] : store_.latest()) {
    if (!Replaces(newer, older)) continue;
    for (const std::string& id : older.deactivated())
      AddOnce(id, *newer.mutable_deactivated());
    for (const std::string& id : older.apps())
      AddOnce(id, *newer.mutable_apps());
    for (const std::string& id : older.marathons())
      AddOnce(id, *newer.mutable_marathons());
    End(store_.Edit(number), HostOperation::CANCELLED,
        IdOf(newer) + " has taken its place");
  }
}

void HostOperations::Undo(HostOperation& operation, absl::string_view reason) {
  if (operation.steps(0) <= HostOperation::CHECK)
    return End(operation, HostOperation::CANCELLED, reason);
  steps_.erase(operation.number());
  operation.set_state(HostOperation::CANCELLING);
  operation.set_error(std::string(reason));
  // In the other order, Marathon would "move" instances to their own agent.
  operation.clear_steps();
  operation.add_steps(HostOperation::WITHDRAW);
  operation.add_steps(HostOperation::REACTIVATE);
}

void HostOperations::End(HostOperation& operation, HostOperation::State state,
                         absl::string_view error) {
  steps_.erase(operation.number());
  operation.set_state(state);
  operation.clear_apps();
  operation.set_error(std::string(error.substr(0, kMaxErrorBytes)));
  operation.set_ended_ns(
      MakeTime(parts_.context.clock().WallNow()).nanoseconds());
  LOG(INFO) << IdOf(operation) << " has ended as "
            << HostOperation::State_Name(state) << " "
            << text::Escaped(operation.error());
}

}  // namespace quorate::master
