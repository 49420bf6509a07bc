#include "core/chronos/leader.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/base/mutation.h"
#include "core/base/version.h"
#include "core/chronos/facts.h"
#include "core/chronos/http/api.h"
#include "core/chronos/http/views.h"
#include "core/chronos/problems.h"
#include "core/coordination/backup/trial.h"
#include "core/framework/history/view.h"
#include "core/framework/host/framework_host.h"
#include "core/protocol/client/tasks.h"
#include "core/protocol/problems/report.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::chronos {
namespace {

// Timers follow the monotonic clock, so this bounds how long a jump of the wall
// clock goes unnoticed.
constexpr Millis kMaxSleep = 10 * kSecond;
// Due times that are closer together than this share one commit.
constexpr Millis kMinSleep = 10;
// A clock that is behind after a boot has been set by this time.
constexpr io::Duration kTimeToSetClock = std::chrono::minutes(1);
// Paces the terms of instances that the master keeps refusing.
constexpr io::Duration kRefusalDelay = std::chrono::seconds(5);

scheduler::DriverOptions DriverOptionsOf(const Leader::Process& process) {
  scheduler::DriverOptions driver{.master = process.shell.options().master};
  driver.authorization = process.shell.MasterAuthorization();
  driver.witnesses = process.shell.witnesses();
  driver.framework.set_user(process.options.defaults.user);
  driver.framework.set_hostname(process.shell.options().hostname);
  driver.framework.set_webui_url(io::UrlPrefix(process.environment.network()) +
                                 process.shell.address());
  return driver;
}

}  // namespace

Leader::Leader(const Process& process, store::Store& store)
    : process_(process),
      store_(store),
      engine_(process.options.runs, process.counters),
      session_(process.environment, process.options.mesos,
               DriverOptionsOf(process), engine_, *this),
      changes_(process.environment.clock()) {}

absl::Status Leader::Start() {
  RETURN_IF_ERROR(engine_.Recover(store_.state()));
  history_.Load(store_.state(), [this](const std::string& name) {
    return process_.shell.CallerOf({}).PartyOf(name).name;
  });
  LOG(INFO) << "loaded " << engine_.table().jobs().size() << " jobs";
  if (process_.notifier != nullptr)
    notifications_.emplace(*process_.notifier, store_);
  ArmWakeTimer();
  ResumeJobsLater();
  session_.Start();
  return absl::OkStatus();
}

void Leader::Serve(http::Request request, http::Responder responder) {
  const std::optional<absl::string_view> path = ApiPath(request.path);
  if (request.method == "GET" && path == "/events") {
    const budget::Party party = process_.shell.CallerOf(request).party();
    if (const auto refusal = streams_.Admit(party, request, responder)) {
      return responder.Send(ErrorResponse(refusal->status, refusal->body));
    }
    return changes_.Subscribe(std::move(responder));
  }
  if (request.method == "GET" && path == "/info") {
    return responder.Send(http::Response::Json(InfoJson()));
  }
  if (request.method == "GET" && path == "/facts") {
    return responder.Send(http::Response::Json(FactsJson(
        process_.options, engine_.table(), process_.shell.CallerOf(request))));
  }
  const rights::Caller caller = process_.shell.CallerOf(request);
  http::Response response =
      request.method == "GET" && request.path == history::kPath
          ? history::Answer(history_, request, caller)
          : HandleRequest(
                request, process_.options.defaults, Advance(), engine_,
                io::UrlPrefix(process_.environment.network()), caller);
  // A job that has just been posted may be due at once.
  Advance();
  // Reads wait as well, so that no client sees what a failover could undo, or
  // what a successor has changed.
  Commit([responder = std::make_shared<http::Responder>(std::move(responder)),
          response = std::move(response)]() mutable {
    responder->Send(std::move(response));
  });
}

std::optional<framework_host::TaskLocation> Leader::FindTask(
    const std::string& task_id) const {
  const client::TaskId id = client::ParseTaskId(task_id);
  if (!id.is_run()) return std::nullopt;
  framework_host::TaskLocation location{std::string(id.name),
                                        engine_.table().framework_id()};
  if (const history::Event* end =
          history_.FindTask(history::kJobPrefix + location.owner, task_id)) {
    location.framework_id = end->task->framework_id;
    location.agent_id = end->task->agent_id;
    location.host = end->host;
  }
  const Job* job = engine_.table().Find(location.owner);
  if (job == nullptr) return location;
  for (const auto* runs : {&job->open_runs, &job->history}) {
    for (const auto& [number, run] : *runs) {
      for (const Attempt& attempt : run.attempts()) {
        if (attempt.task_id() != task_id) continue;
        location.framework_id = attempt.framework_id();
        location.agent_id = attempt.agent_id();
      }
    }
  }
  return location;
}

std::string Leader::Isolation() const {
  if (subscribed() || Mutated(NamedBug("framework.leads_without_master")))
    return "";
  return "this instance is not subscribed to a Mesos master";
}

Millis Leader::WallNow() const {
  return std::chrono::floor<std::chrono::milliseconds>(
             process_.environment.clock().WallNow().time_since_epoch())
      .count();
}

Millis Leader::Advance() {
  const Millis now = WallNow();
  if (now + kMinute < std::exchange(latest_time_, now)) ResumeJobsLater();
  engine_.AdvanceTo(now);
  return now;
}

void Leader::Commit(std::function<void()> then) {
  store::Transaction changes = engine_.table().TakeChanges();
  if (!changes.empty()) changes_.Notify();
  Outbox outbox = engine_.TakeOutbox();
  for (history::Event& event : outbox.events) {
    event.subject.insert(0, history::kJobPrefix);
    history_.Add(std::move(event), process_.environment.clock().WallNow());
  }
  history_.TakeChanges(changes);
  std::vector<StoredNotifications::Entry> bodies;
  if (notifications_) {
    for (const Notification& notification : outbox.notifications) {
      bodies.push_back(
          notifications_->Add(NotificationJson(notification), changes));
    }
  }
  if (then || !changes.empty()) {
    store_.Commit(std::move(changes), [this, bodies = std::move(bodies),
                                       then = std::move(then)]() mutable {
      for (auto& body : bodies) notifications_->Post(std::move(body));
      if (then) then();
    });
  }
  for (const TaskRef& task : outbox.kills) session_.Kill(task);
  ArmWakeTimer();
  session_.UpdateDemand();
}

void Leader::ArmWakeTimer() {
  const std::optional<Millis> wake = engine_.table().agenda().NextWake();
  if (!wake || (armed_for_ && *armed_for_ <= *wake)) return;
  armed_for_ = wake;
  const Millis sleep = std::clamp(*wake - WallNow(), kMinSleep, kMaxSleep);
  wake_timer_ = process_.environment.clock().RunAfter(
      std::chrono::milliseconds(sleep), [this] {
        armed_for_.reset();
        Advance();
        Commit(nullptr);
      });
}

void Leader::ResumeJobsLater() {
  resume_timer_ =
      process_.environment.clock().RunAfter(kTimeToSetClock, [this] {
        engine_.editor().ResumeAfterWrongClock(Advance());
        Commit(nullptr);
      });
}

std::string Leader::ReportProblems(const std::string& question) {
  problems::Findings findings =
      problems::FindingsOfLog("chronos", process_.shell.DescribeReplicas());
  AddJobProblems(engine_.table(), WallNow(), findings.problems);
  findings.secret_users = problems::SecretsInQuestion(question);
  AddSecretUsers(engine_.table(), findings.secret_users);
  AddSecretNeeds(engine_.table(), findings);
  return problems::EncodeReport(question, std::move(findings));
}

void Leader::OnRejected(const std::string& message) {
  AbdicateAfter(kRefusalDelay, message);
}

void Leader::OnReplaced(const std::string& message) {
  AbdicateAfter(io::Duration::zero(), message);
}

std::string Leader::RoleOfJob(const std::string& name,
                              const std::string& usual) {
  return process_.shell.CallerOf({}).RoleOfJob(name, usual);
}

void Leader::AbdicateAfter(io::Duration delay, const std::string& refusal) {
  const std::string reason = "the Mesos master refused Chronos: " + refusal;
  LOG(ERROR) << reason;
  abdication_timer_ = process_.environment.clock().RunAfter(
      delay, [this, reason] { process_.shell.Abdicate(reason); });
}

std::string Leader::InfoJson() const {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("version").String(kVersion);
  out.Key("cluster").String(process_.options.cluster_name);
  out.Key("leader").String(process_.shell.address());
  out.Key("subscribed").Bool(session_.subscribed());
  if (store_.state().contains(backup::kTrialKey)) out.Key("trial").Bool(true);
  out.Key("frameworkId").String(engine_.table().framework_id());
  if (!session_.master().empty()) {
    out.Key("masterUrl")
        .String(absl::StrCat(io::UrlPrefix(process_.environment.network()),
                             session_.master(), "/"));
  }
  out.EndObject();
  return text;
}

std::string Leader::NotificationJson(const Notification& notification) const {
  const std::string& cluster = process_.options.cluster_name;
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("subject").String(
      absl::StrCat("[Chronos] ", cluster, cluster.empty() ? "" : ": ", "job '",
                   notification.job, "' ", notification.event));
  out.Key("message").String(notification.message);
  out.Key("event").String(notification.event);
  out.Key("cluster").String(cluster);
  out.Key("name").String(notification.job);
  // Not the whole definition, whose environment may hold secrets.
  if (const Job* job = engine_.table().Find(notification.job)) {
    out.Key("command").String(job->definition.command());
    out.Key("owner").String(job->definition.owner());
    out.Key("ownerName").String(job->definition.owner_name());
    WriteCounters(*job, out);
  }
  out.EndObject();
  return text;
}

}  // namespace quorate::chronos
