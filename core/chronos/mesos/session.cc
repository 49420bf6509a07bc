#include "core/chronos/mesos/session.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/logging.h"
#include "core/base/mutation.h"
#include "core/chronos/mesos/matching.h"

namespace quorate::chronos {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::Offer;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

constexpr io::Duration kConfirmInterval = std::chrono::seconds(15);
constexpr io::Duration kBacklogInterval = std::chrono::milliseconds(20);
constexpr io::Duration kRestartDelay = std::chrono::seconds(1);

double Seconds(io::Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

Call NewCall(Call::Type type) {
  Call call;
  call.set_type(type);
  return call;
}

void Describe(const MesosOptions& options, FrameworkInfo& info) {
  info.set_name(options.framework_name);
  info.add_roles(options.role);
  if (!options.principal.empty()) info.set_principal(options.principal);
  if (!options.webui_url.empty()) info.set_webui_url(options.webui_url);
  info.set_failover_timeout(Seconds(options.failover_timeout));
  // TaskFate::kAbsent relies on agents that keep tasks across their restarts.
  info.set_checkpoint(true);
  for (const auto type : {FrameworkInfo::Capability::MULTI_ROLE,
                          FrameworkInfo::Capability::PARTITION_AWARE,
                          FrameworkInfo::Capability::RESERVATION_REFINEMENT}) {
    info.add_capabilities()->set_type(type);
  }
}

}  // namespace

Session::Session(io::Environment& environment, const MesosOptions& options,
                 scheduler::DriverOptions driver, Engine& engine, Host& host)
    : environment_(environment),
      options_(options),
      driver_options_(std::move(driver)),
      engine_(engine),
      host_(host) {}

void Session::Start() {
  scheduler::DriverOptions options = driver_options_;
  Describe(options_, options.framework);
  if (const std::string& id = engine_.table().framework_id(); !id.empty()) {
    options.framework.mutable_id()->set_value(id);
  }
  scheduler::Scheduler* const self = this;
  driver_ = std::make_unique<scheduler::Driver>(environment_,
                                                std::move(options), self);
  driver_->Start();
}

void Session::OnSubscribed(const mesos::v1::FrameworkID& id,
                           const mesos::v1::MasterInfo& master) {
  master_ = absl::StrCat(
      master.hostname().empty() ? master.address().ip() : master.hostname(),
      ":", master.port());
  engine_.ledger().set_subscribed_at(host_.Advance());
  if (engine_.table().framework_id() != id.value()) {
    engine_.table().set_framework_id(id.value());
  }
  suppressed_ = false;
  // Filters of the previous subscription may still be in effect.
  revived_at_ = 0;
  ReconcileAll();
}

void Session::OnDisconnected() {
  ++subscription_;
  engine_.ledger().set_subscribed_at(std::nullopt);
  unconfirmed_.clear();
  backlog_.clear();
  reconcile_timer_.Cancel();
  confirm_timer_.Cancel();
}

void Session::OnError(const std::string& message) {
  OnDisconnected();
  if (driver_->failure() == scheduler::Failure::kReplaced) {
    return host_.OnReplaced(message);
  }
  if (driver_->failure() != scheduler::Failure::kRemoved) {
    return host_.OnRejected(message);
  }
  LOG(WARNING) << "the master has removed framework "
               << engine_.table().framework_id()
               << " and its tasks; subscribing as a new framework";
  engine_.tasks().LoseAll("the master removed the framework", host_.Advance());
  engine_.table().set_framework_id("");
  host_.Commit([this] {
    restart_timer_ =
        environment_.clock().RunAfter(kRestartDelay, [this] { Start(); });
  });
}

void Session::OnEvent(const Event& event) {
  if (event.type() == Event::UPDATE) return OnUpdate(event.update().status());
  if (event.type() != Event::OFFERS) return;
  const Millis now = host_.Advance();
  for (const Offer& offer : event.offers().offers()) OnOffer(offer, now);
  host_.Commit(nullptr);
}

void Session::OnOffer(const Offer& offer, Millis now) {
  Offer::Operation::Launch launch = MatchOffer(offer, now, engine_);
  if (launch.task_infos().empty()) {
    Call call = NewCall(Call::DECLINE);
    *call.mutable_decline()->add_offer_ids() = offer.id();
    call.mutable_decline()->mutable_filters()->set_refuse_seconds(
        Seconds(options_.decline_duration));
    return Send(std::move(call));
  }
  for (const mesos::v1::TaskInfo& task : launch.task_infos()) {
    LOG_IF(INFO, LogsInfo()) << "launching task " << task.task_id().value()
                             << " on " << offer.hostname();
    ExpectUpdate(task.task_id().value());
  }
  Call call = NewCall(Call::ACCEPT);
  Call::Accept& accept = *call.mutable_accept();
  *accept.add_offer_ids() = offer.id();
  accept.mutable_filters()->set_refuse_seconds(0);
  Offer::Operation& operation = *accept.add_operations();
  operation.set_type(Offer::Operation::LAUNCH);
  operation.mutable_launch()->Swap(&launch);
  if (Mutated(Bug::kChronosLaunchBeforeDurable)) return Send(std::move(call));
  SendWhenDurable(std::move(call));
}

void Session::OnUpdate(const mesos::v1::TaskStatus& status) {
  unconfirmed_.erase(status.task_id().value());
  engine_.tasks().OnUpdate(ToTaskUpdate(status), host_.Advance());
  if (!status.has_uuid()) return host_.Commit(nullptr);
  if (Mutated(Bug::kChronosAckBeforeDurable)) driver_->Acknowledge(status);
  // If the driver drops the acknowledgement, the agent sends the update again.
  host_.Commit([this, status, subscription = subscription_] {
    if (subscription == subscription_) driver_->Acknowledge(status);
  });
}

void Session::UpdateDemand() {
  if (!subscribed()) return;
  const Agenda& agenda = engine_.table().agenda();
  if (agenda.queue().empty()) {
    if (!std::exchange(suppressed_, true)) Send(NewCall(Call::SUPPRESS));
  } else if (suppressed_ || revived_at_ != agenda.arrivals()) {
    suppressed_ = false;
    revived_at_ = agenda.arrivals();
    Send(NewCall(Call::REVIVE));
  }
}

void Session::Kill(const TaskRef& task) {
  // The reconciliation after the next subscription repeats the request.
  if (!subscribed()) return;
  Call call = NewCall(Call::KILL);
  call.mutable_kill()->mutable_task_id()->set_value(task.task_id);
  call.mutable_kill()->mutable_agent_id()->set_value(task.agent_id);
  Send(std::move(call));
  ExpectUpdate(task.task_id);
}

void Session::ExpectUpdate(const std::string& task_id) {
  if (unconfirmed_.empty()) {
    confirm_timer_ = environment_.clock().RunAfter(
        kConfirmInterval, [this] { ReconcileUnconfirmed(); });
  }
  unconfirmed_.insert(task_id);
}

void Session::ReconcileAll() {
  for (const TaskRef& task : engine_.tasks().Tracked()) {
    unconfirmed_.insert(task.task_id);
  }
  ReconcileUnconfirmed();
  // An empty list asks for all running tasks, including unknown ones.
  Call call = NewCall(Call::RECONCILE);
  call.mutable_reconcile();
  SendWhenDurable(std::move(call));
  reconcile_timer_ = environment_.clock().RunAfter(
      options_.reconciliation_interval, [this] { ReconcileAll(); });
}

void Session::ReconcileUnconfirmed() {
  if (unconfirmed_.empty()) return;
  const std::set<std::string> asked = std::exchange(unconfirmed_, {});
  Call call = NewCall(Call::RECONCILE);
  for (const TaskRef& task : engine_.tasks().Tracked()) {
    if (!asked.contains(task.task_id)) continue;
    Call::Reconcile::Task& entry = *call.mutable_reconcile()->add_tasks();
    entry.mutable_task_id()->set_value(task.task_id);
    entry.mutable_agent_id()->set_value(task.agent_id);
    ExpectUpdate(task.task_id);
  }
  if (call.has_reconcile()) SendWhenDurable(std::move(call));
}

void Session::SendWhenDurable(Call call) {
  host_.Commit(
      [this, call = std::move(call), subscription = subscription_]() mutable {
        if (subscription == subscription_) Send(std::move(call));
      });
}

void Session::Send(Call call) {
  backlog_.push_back(std::move(call));
  if (backlog_.size() == 1) SendBacklog();
}

void Session::SendBacklog() {
  for (; !backlog_.empty(); backlog_.pop_front()) {
    // The other error, Unavailable, is followed by a new subscription, which
    // rescinds all offers and reconciles all tasks.
    if (absl::IsResourceExhausted(driver_->Send(backlog_.front()))) {
      backlog_timer_ = environment_.clock().RunAfter(kBacklogInterval,
                                                     [this] { SendBacklog(); });
      return;
    }
  }
}

}  // namespace quorate::chronos
