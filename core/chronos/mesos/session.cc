#include "core/chronos/mesos/session.h"

#include <glog/logging.h>

#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/logging.h"
#include "core/base/mutation.h"
#include "core/chronos/mesos/matching.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/wire/room.h"

namespace quorate::chronos {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::Offer;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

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
  info.mutable_labels()->add_labels()->set_key(wire::kBatchFramework);
  info.mutable_labels()->add_labels()->set_key(problems::kChannel);
  for (const auto type : {FrameworkInfo::Capability::GPU_RESOURCES,
                          FrameworkInfo::Capability::MULTI_ROLE,
                          FrameworkInfo::Capability::PARTITION_AWARE,
                          FrameworkInfo::Capability::RESERVATION_REFINEMENT}) {
    info.add_capabilities()->set_type(type);
  }
}

void VisitTracked(Engine& engine, const scheduler::Reconciler::Visitor& visit) {
  for (const TaskRef& task : engine.tasks().Tracked()) {
    visit(task.task_id, task.agent_id);
  }
}

}  // namespace

Session::Session(io::Environment& environment, const MesosOptions& options,
                 scheduler::DriverOptions driver, Engine& engine, Host& host)
    : environment_(environment),
      options_(options),
      driver_options_(std::move(driver)),
      engine_(engine),
      host_(host) {
  engine_.table().set_default_role([this](const std::string& job) {
    // The ACLs may date from a release that ran all jobs in --mesos_role.
    const std::string role = host_.RoleOfJob(job, options_.role);
    return connection_ && connection_->demand.refused().contains(role)
               ? options_.role
               : role;
  });
}

Session::Connection::Connection(Session& session,
                                scheduler::DriverOptions options)
    : driver(session.environment_, std::move(options), &session),
      calls(session.environment_.clock(), driver,
            std::bind_front(&Host::Commit, &session.host_)),
      killer(session.environment_.clock(), calls),
      reconciler(
          session.environment_.clock(), calls,
          {.interval = session.options_.reconciliation_interval,
           .all = std::bind_front(VisitTracked, std::ref(session.engine_)),
           .unconfirmed =
               std::bind_front(&Session::VisitUnconfirmed, &session)}),
      demand(session.environment_.clock(), calls,
             {.base_role = session.options_.role,
              .describe = std::bind_front(&Session::Info, &session),
              .on_changed =
                  [this, &session] {
                    flush_roles = session.environment_.clock().RunAfter(
                        io::Duration::zero(),
                        [&session] { session.FlushRoles(); });
                  }}),
      agents(session.environment_.clock(), [this] { ReviveAll(); }),
      volumes(session.environment_.clock(), calls, [this] { ReviveAll(); }),
      room(session.environment_.clock(), calls, session.engine_,
           [this] { ReviveAll(); }),
      project_jobs(session.environment_.clock(), calls, session.engine_,
                   std::bind_front(&Host::Advance, &session.host_)) {
  room.set_agent_check([this](const Job& job, const std::string& agent_id) {
    return volumes.Allows(job, agent_id);
  });
  demand.Declare(session.options_.role);
}

void Session::Connection::ReviveAll() {
  for (const std::string& role : demand.wanted()) demand.Revive(role);
}

FrameworkInfo Session::Info() const {
  FrameworkInfo info = driver_options_.framework;
  Describe(options_, info);
  if (const std::string& id = engine_.table().framework_id(); !id.empty()) {
    info.mutable_id()->set_value(id);
  }
  return info;
}

void Session::FlushRoles() {
  connection_->demand.Flush();
  const auto& refused = connection_->demand.refused();
  if (refused.empty()) return;
  bool roles_changed = false;
  for (const auto& [key, job] : engine_.table().agenda().queue()) {
    if (!refused.contains(job->role)) continue;
    if (job->definition.role().empty()) {
      LOG(WARNING) << "job " << job->name()
                   << " runs outside its team's quota until the master's ACL "
                      "register_frameworks allows Chronos the role "
                   << job->role;
      engine_.table().SaveState(*job);
      roles_changed = true;
      continue;
    }
    job->wait_reason =
        absl::StrCat("the master refuses Chronos the role '", job->role, "' (",
                     refused.at(job->role),
                     "); allow it in the master's ACL register_frameworks");
  }
  if (roles_changed) host_.Commit(nullptr);
}

void Session::Start() {
  scheduler::DriverOptions options = driver_options_;
  options.framework = Info();
  connection_ = std::make_unique<Connection>(*this, std::move(options));
  connection_->driver.Start();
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
  for (const TaskRef& task : engine_.tasks().Tracked()) {
    unconfirmed_.insert(task.task_id);
  }
  UpdateDemand();
  connection_->demand.OnSubscribed();
  connection_->reconciler.OnSubscribed();
  connection_->killer.OnSubscribed();
  connection_->project_jobs.OnSubscribed();
}

void Session::OnDisconnected() {
  engine_.ledger().set_subscribed_at(std::nullopt);
  unconfirmed_.clear();
  connection_->reconciler.OnDisconnected();
}

void Session::OnError(const std::string& message) {
  OnDisconnected();
  const auto failure = connection_->driver.failure();
  if (failure == scheduler::Failure::kReplaced) {
    return host_.OnReplaced(message);
  }
  if (failure != scheduler::Failure::kRemoved) {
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
  if (event.has_failure() && !event.failure().has_executor_id()) {
    // The master reports the retirement of an agent only for the tasks it
    // knows.
    const std::string& agent_id = event.failure().agent_id().value();
    connection_->reconciler.AskAbout(
        [&](const scheduler::Reconciler::Visitor& visit) {
          for (const TaskRef& task : engine_.tasks().Tracked()) {
            if (task.agent_id == agent_id) visit(task.task_id, agent_id);
          }
        });
    return;
  }
  if (const Event::Message& asked = event.message();
      asked.executor_id().value() == problems::kChannel &&
      asked.agent_id().value().empty()) {
    Call call = NewCall(Call::MESSAGE);
    *call.mutable_message()->mutable_agent_id() = asked.agent_id();
    *call.mutable_message()->mutable_executor_id() = asked.executor_id();
    call.mutable_message()->set_data(host_.ReportProblems(asked.data()));
    return connection_->calls.SendNow(std::move(call));
  }
  if (connection_->room.OnEvent(event) ||
      connection_->project_jobs.OnEvent(event))
    return host_.Commit(nullptr);
  if (connection_->volumes.OnEvent(event)) return;
  if (event.type() != Event::OFFERS) return;
  const Millis now = host_.Advance();
  for (const Offer& offer : event.offers().offers()) {
    connection_->agents.OnOffer(offer);
  }
  for (const Offer& offer : event.offers().offers()) OnOffer(offer, now);
  host_.Commit(nullptr);
}

void Session::OnOffer(const Offer& offer, Millis now) {
  Offer::Operation::Launch launch =
      MatchOffer(offer, now, engine_, [&](const Job& job) {
        const std::string& agent_id = offer.agent_id().value();
        engine_.table().Find(job.name())->volume_note =
            connection_->volumes.Explain(job);
        const bool accepts = connection_->volumes.Allows(job, agent_id) &&
                             connection_->room.Allows(job, agent_id) &&
                             connection_->agents.Accepts(job, agent_id, now);
        if (accepts) connection_->room.OnLaunch(job);
        return accepts;
      });
  if (launch.task_infos().empty()) {
    Call call = NewCall(Call::DECLINE);
    *call.mutable_decline()->add_offer_ids() = offer.id();
    call.mutable_decline()->mutable_filters()->set_refuse_seconds(
        Seconds(options_.decline_duration));
    return connection_->calls.SendNow(std::move(call));
  }
  for (const mesos::v1::TaskInfo& task : launch.task_infos()) {
    LOG_IF(INFO, LogsInfo()) << "launching task " << task.task_id().value()
                             << " on " << offer.hostname();
    unconfirmed_.insert(task.task_id().value());
  }
  connection_->reconciler.ExpectUpdate();
  Call call = NewCall(Call::ACCEPT);
  Call::Accept& accept = *call.mutable_accept();
  *accept.add_offer_ids() = offer.id();
  accept.mutable_filters()->set_refuse_seconds(0);
  Offer::Operation& operation = *accept.add_operations();
  operation.set_type(Offer::Operation::LAUNCH);
  operation.mutable_launch()->Swap(&launch);
  if (Mutated(Bug::kChronosLaunchBeforeDurable)) {
    return connection_->calls.SendNow(std::move(call));
  }
  connection_->calls.Send(std::move(call));
}

void Session::OnUpdate(const mesos::v1::TaskStatus& status) {
  const TaskUpdate update = ToTaskUpdate(status);
  unconfirmed_.erase(update.task.task_id);
  // The engine asks for the kill again if the task comes back.
  if (!IsAlive(update.fate)) connection_->killer.Forget(update.task.task_id);
  const Millis now = host_.Advance();
  connection_->agents.OnUpdate(update, engine_.tasks(), now);
  engine_.tasks().OnUpdate(update, now);
  if (Mutated(Bug::kChronosAckBeforeDurable)) {
    connection_->driver.Acknowledge(status);
  }
  // If the acknowledgement is dropped, the agent sends the update again.
  connection_->calls.Acknowledge(status);
  host_.Commit(nullptr);
}

void Session::UpdateDemand() {
  if (!connection_) return;
  const Agenda& agenda = engine_.table().agenda();
  scheduler::RoleDemand& demand = connection_->demand;
  for (const std::string& role : std::set(demand.wanted())) {
    // A refused role stays wanted, so that it is asked for again.
    if (!agenda.roles().contains(role) && !demand.refused().contains(role))
      demand.Set(role, /*wanted=*/false);
  }
  for (const auto& [role, jobs] : agenda.roles()) {
    if (!demand.wanted().contains(role)) demand.Set(role, /*wanted=*/true);
  }
  if (!agenda.queue().empty()) connection_->room.Watch();
  if (std::exchange(revived_at_, agenda.arrivals()) != agenda.arrivals()) {
    connection_->ReviveAll();
  }
}

void Session::Kill(const TaskRef& task) {
  if (connection_) connection_->killer.Kill(task.task_id, task.agent_id);
}

// Also drops the tasks that the engine no longer tracks.
void Session::VisitUnconfirmed(const scheduler::Reconciler::Visitor& visit) {
  if (unconfirmed_.empty()) return;
  const std::set<std::string> before = std::exchange(unconfirmed_, {});
  for (const TaskRef& task : engine_.tasks().Tracked()) {
    if (!before.contains(task.task_id)) continue;
    unconfirmed_.insert(task.task_id);
    visit(task.task_id, task.agent_id);
  }
}

}  // namespace quorate::chronos
