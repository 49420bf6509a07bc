// The life of an app or pod: its versions, its checks, and the failures of its
// tasks and hosts.

#include <algorithm>
#include <cmath>
#include <string>
#include <vector>

#include "scenarios/marathon/engine/user.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

// Only a task that ends by itself may delay the next launch.
App WithLongBackOff(App app) { return app.Set("backoffSeconds", "250"); }

// An old version stays for as long as an instance runs it.
void KeepVersions(User& u) {
  App app("web");
  u.Deploy(
      app.Set("killSelection", "'YOUNGEST_FIRST'").PinTo(u.AnyAgent().ip()));
  const std::string first = TextOf(u.Summary(app)["version"]);
  const int changes = kMaxVersions + u.Draw(0, 3);
  for (int i = 0; i < changes; ++i) {
    app.instances = 2 + i % 2;
    u.Deploy(app);
  }
  const auto versions = [&] { return u.Get(app.Path() + "/versions"); };
  u.Require(Mentions(versions(), {first}), "a version in use is kept");
  u.Checkpoint();
  for (app.release = 2; app.release <= 3; ++app.release) u.Deploy(app);
  u.Require(versions()["versions"].items().size() == kMaxVersions &&
                !Mentions(versions(), {first}),
            "an app keeps --zk_max_versions");
  u.Require(u.Get("/v2/groups/versions").items().size() <= kMaxVersions + 1,
            "the groups keep --zk_max_versions");
}

void KillTasks(User& u) {
  App app = WithLongBackOff(App("web", 0));
  const bool indexed = u.Toss();
  if (indexed) app.Label("QUORATE_INDEXED", "true");
  app.Set("killSelection", "'OLDEST_FIRST'");
  while (++app.instances <= 5) u.Deploy(app);
  app.instances = 4;
  u.Deploy(app);
  if (u.world.failure()) return;
  u.Require(!u.Started(app)[indexed ? 4 : 0]->runs(),
            "scaling down follows the indexes, or killSelection");
  for (int round = 0; round < 3; ++round) {
    const bool scales = u.Toss();
    const std::string query = scales ? "?scale=true" : "";
    const Task& victim =
        indexed && scales ? u.TaskAt(app, app.instances) : u.AnyTask(app);
    if (indexed && scales) {
      u.Refused(
          "would still need index", "DELETE",
          StrCat(app.Path(), "/tasks/", u.TaskAt(app, 1).task_id(), query));
    }
    const size_t changes = u.instances.changes();
    u.Toss() ? u.Accepted("DELETE",
                          app.Path() + "/tasks/" + victim.task_id() + query)
             : u.Accepted("POST", "/v2/tasks/delete" + query,
                          StrCat("{'ids':['", victim.task_id(), "','",
                                 victim.task_id(), "']}"));
    u.Disturb();
    app.instances -= scales;
    u.Await([&] { return !victim.runs(); }, 30s, "a killed task ends");
    u.AwaitRunning(app);
    u.RequireDeployed(app);
    u.Require(u.instances.changes() == changes + (scales ? 1 : 2),
              "a kill ends one task, and replaces it unless it scales");
    u.AwaitHistory(app.id, "requested", "kill an instance");
    u.Checkpoint();
  }
}

// Instances that fail together count as one round.
void BackOff(User& u) {
  App app("web", u.Draw(1, 3));
  app.script = u.Toss() ? "sleep 4; exit 1" : "sleep 4";
  double delay = u.Draw(3, 5);
  const double factor = u.OneOf({1.5, 2.0, 3.0});
  const double longest = u.Draw(15, 25);
  app.Set("backoffSeconds", StrCat(delay)).Set("backoffFactor", StrCat(factor));
  u.Put(app.Set("maxLaunchDelaySeconds", StrCat(longest)));
  const auto await_round = [&](int round) {
    u.Await([&] { return std::ssize(u.Started(app)) >= round * app.instances; },
            40s, "a failed task is launched again");
    u.Await([&] { return u.Count(app) == 0; }, 10s, "its tasks end");
  };
  for (int round = 1; round <= 4; ++round) {
    await_round(round + 1);
    if (u.world.failure()) return;
    const TaskList all = u.Started(app);
    const size_t next = round * app.instances;
    const auto wanted = std::chrono::milliseconds(std::lround(1000 * delay));
    u.RequireBetween(all[next]->started - *all[next - 1]->ended, wanted - 100ms,
                     wanted + 1400ms, "a launch waits for the back-off delay");
    delay = std::min(delay * factor, longest);
  }
  u.AwaitShown(app, {"'status':'Delayed'", "delayed for"}, 2s);
  const json::Value queued = u.Get("/v2/queue")["queue"][size_t{0}];
  u.Require(queued["count"].AsInt() == app.instances &&
                queued["delay"]["timeLeftSeconds"].AsDouble() > delay - 4,
            "the queue shows the delay");
  u.Accepted("DELETE", StrCat("/v2/queue", app.id, "/delay"));
  u.Await([&] { return u.Count(app) > 0; }, 3s, "a reset ends the delay");
  await_round(6);
  app.script = kForever;
  u.Deploy(app, kForce);
}

void RequireOutput(User& u, const Task& task) {
  u.AwaitHistory(task.app, "failed", task.host->ip());
  const std::string path =
      StrCat("/quorate/tasks/", task.task_id(), "/stdout?offset=0");
  u.Require(Mentions(u.Get(path)["data"], {task.task_id()}),
            "the output of a task that has ended can be read");
}

void LimitFailures(User& u) {
  App app("web");
  const int limit = u.Draw(2, 4);
  u.Deploy(app.Label("QUORATE_MAX_FAILURES", limit));
  const auto crash = [&](int times) {
    for (int i = 0; i < times; ++i) {
      u.AwaitRunning(app);
      const Task& task = u.AnyTask(app);
      u.Crash(task);
      u.AwaitShown(app, {"'taskId':'" + task.task_id(), "TASK_FAILED"});
      RequireOutput(u, task);
    }
  };
  crash(limit - 1);
  u.AwaitRunning(app);
  u.Checkpoint();
  if (u.Toss()) {
    u.RequireQuiet(11min, "a task that works is left alone");
    crash(limit - 1);
  }
  for (const int left : {1, limit}) {
    crash(left);
    u.AwaitShown(app, {"'status':'Failed'", StrCat("after ", limit)});
    u.AwaitHistory(app.id, "suspended");
    u.Checkpoint();
    u.RequireQuiet(20s, "a suspended app is not launched");
    u.Toss() ? u.Accepted("POST", app.Path() + "/restart")
             : u.Accepted("DELETE", StrCat("/v2/queue", app.id, "/delay"));
    u.AwaitRunning(app);
  }
}

void FailHealthChecks(User& u) {
  constexpr io::Duration kInterval = kCheckIntervalSeconds * 1s;
  App app = WithLongBackOff(App("web", 2));
  const Check kind = u.OneOf({Check::kCommand, Check::kHttp, Check::kHttp});
  const int limit = u.OneOf({0, 3, 4});
  io::Instant since = u.world.now();
  u.Deploy(app.HealthCheck(kind, limit));
  u.RequireEvent("add_health_check_event", {app.id}, since);
  const Task& task = u.AnyTask(app);
  for (int lapse = 0; lapse < 3; ++lapse) {
    SetHealthy(task, false);
    u.AwaitShown(app, {"'unhealthy':1", "1 instance is unhealthy"}, 3s);
    if (limit == 0) u.Checkpoint();
    SetHealthy(task, true);
    u.AwaitShown(app, {"'healthy':2"}, 3s);
  }
  u.AwaitHistory(app.id, "check-failed");
  u.Checkpoint();
  u.Require(task.runs(), "failures that are not consecutive end no task");
  since = u.world.now();
  SetHealthy(task, false);
  if (limit == 0) {
    u.RequireQuiet(20s, "a check without a limit ends no task");
    SetHealthy(task, true);
    return u.AwaitRunning(app);
  }
  u.Await([&] { return !task.runs(); }, 20s, "an unhealthy task is killed");
  u.RequireBetween(task.ended.value_or(since) - since, (limit - 1) * kInterval,
                   limit * kInterval + 500ms, "the limit of failures counts");
  u.AwaitRunning(app);
  for (const char* type :
       {"failed_health_check_event", "unhealthy_instance_kill_event"})
    u.RequireEvent(type, {task.instance_id()}, since);
  u.AwaitHistory(app.id, "unhealthy");
  u.AwaitShown(app, {"'taskId':'" + task.task_id()});
  app.fields.erase("healthChecks");
  u.Deploy(app);
  u.RequireEvent("remove_health_check_event", {app.id}, since);
}

// Without a master, it may be Marathon that is cut off.
void FailProbesWithoutAMaster(User& u) {
  App app("web", 2);
  u.Deploy(app.HealthCheck(Check::kHttp));
  const Task& task = u.AnyTask(app);
  u.cluster.masters().front()->Kill();
  u.AwaitShown(app, {"not connected to a Mesos master", "being reconciled"});
  SetHealthy(task, false);
  u.RequireQuiet(u.Draw(10, 30) * 1s, "no task ends without a master");
  const bool recovers = u.Toss();
  SetHealthy(task, recovers);
  u.cluster.masters().front()->Restart();
  u.cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  u.Await([&] { return !Mentions(u.Summary(app), {"reconciled"}); }, 1min,
          "the instances are confirmed");
  u.world.RunFor(8s);
  u.Require(task.runs() == recovers,
            "failed probes count only while there is a master");
  u.AwaitRunning(app);
}

void TimeALaunchOut(User& u) {
  App app("web");
  app.image = StrCat(kImage, 1);
  sim::Remote::Image& image = u.remote.images[app.image];
  image.behavior.delay = kLaunchTimeout + 40s;
  image.stalls = u.Draw(0, 2) > 0;
  const io::Instant since = u.world.now();
  const std::string deployment = u.Put(app);
  u.AwaitShown(app, {"1 instance is starting", "'staged':1"});
  u.Disturb();
  if (!image.stalls) {
    u.AwaitEnd(deployment);
    return u.Require(u.Summary(app)["lastTaskFailure"].is_null(),
                     "a launch that makes progress has no timeout");
  }
  u.AwaitHistory(app.id, "failed", "task_launch_timeout", 2min);
  u.RequireBetween(u.world.now() - since, kLaunchTimeout, kLaunchTimeout + 15s,
                   "a launch has --task_launch_timeout");
  u.AwaitShown(app, {"did not start within"});
  image.behavior.delay = 1s;
  u.AwaitEnd(deployment);
  u.RequireDeployed(app);
}

void AvoidASickAgent(User& u) {
  App app("web", u.Draw(u.agent_count(), 5));
  app.script = StrCat("sleep 1; test -e /sick && exit 1; ", kForever);
  sim::AgentNode& sick = u.AnyAgent();
  sim::AppendToFile(sick.files(), "/sick", "");
  u.Put(app);
  u.world.RunFor(40s);
  u.Require(u.Count(app) == app.instances && u.CountOn(app, sick) == 0,
            "launches avoid an agent on which they keep failing");
  u.Require(std::ssize(u.Started(app)) <= app.instances + 4,
            "an agent gets only a few attempts");
  u.RequireQuiet(20s, "the app stays up");
}

void LoseAHost(User& u) {
  App app = WithLongBackOff(App("web", 2));
  app.is_pod = u.Draw(0, 4) == 0;
  const int inactive = app.is_pod ? 0 : u.OneOf({0, 0, 30});
  const int expunge = app.is_pod ? 0 : inactive + u.OneOf({0, 40});
  const bool waits = u.Toss();
  if (waits) app.Label("QUORATE_LOST_HOST", "wait");
  app.Set("unreachableStrategy",
          StrCat("{'inactiveAfterSeconds':", inactive,
                 ",'expungeAfterSeconds':", expunge, "}"));
  u.Deploy(app);
  const Task& lost = u.AnyTask(app);
  const std::string host = "host:" + lost.host->ip();
  const auto is_replaced = [&] { return u.Started(app).size() == 3; };
  const auto is_listed = [&] {
    return Mentions(u.Get("/v2/tasks"), {lost.task_id()});
  };
  u.Silence(lost.agent(), u.Toss());
  const bool early = u.plan.at("suspicion") != 0 && !waits && inactive == 0;
  u.world.RunFor(30s);
  u.Require(is_replaced() == early, "a suspected host is treated as asked");
  u.AwaitHistory(app.id, "unreachable", "", 90s);
  u.AwaitHistory(host, "unreachable");
  const io::Instant noticed = u.world.now();
  if (inactive > 0) {
    u.AwaitShown(app, {"1 instance is unreachable", "TASK_UNREACHABLE"});
    if (u.Toss()) u.RestartMarathon();
    u.Await(is_replaced, 1min, "an unreachable instance is replaced");
    u.RequireBetween(u.world.now() - noticed, inactive * 1s - 6s,
                     inactive * 1s + 5s, "inactiveAfterSeconds counts");
  }
  u.Await(is_replaced, 5s, "an unreachable instance is replaced");
  if (u.Toss() && !early && !app.is_pod) {
    u.Await([&] { return !is_listed(); }, 90s, "a lost instance is expunged");
    u.RequireBetween(u.world.now() - noticed, expunge * 1s - 6s,
                     expunge * 1s + 8s, "expungeAfterSeconds counts");
    u.AwaitHistory(app.id, "lost", "given up");
  }
  u.Heal();
  u.AwaitRunning(app, 1min);
  u.Require(u.Started(app).size() == 3, "a return starts no task");
}

void WaitForAHost(User& u) {
  App app = WithLongBackOff(App("web", 2));
  u.Deploy(app.Set("unreachableStrategy", "'disabled'"));
  const Task& lost = u.AnyTask(app);
  u.Silence(lost.agent(), /*power_off=*/false);
  u.RequireQuiet(2min, "no instance is replaced with the strategy disabled");
  u.AwaitShown(app, {"1 instance is unreachable"});
  u.Checkpoint();
  if (u.Toss()) {
    u.Heal();
    u.AwaitHistory(app.id, "returned");
    u.AwaitHistory("host:" + lost.host->ip(), "returned");
    u.AwaitRunning(app);
    return u.Require(lost.runs(), "an instance that returns is kept");
  }
  u.Accepted("DELETE", StrCat(app.Path(), "/tasks/", lost.task_id()));
  u.Await([&] { return u.Count(app) == 3; }, 10s,
          "an unreachable instance is replaced on request");
  u.Disturb();
  u.Heal();
  u.Await([&] { return !lost.runs(); }, 70s, "an orphan task is killed");
}

void CrashAContainer(User& u) {
  App pod("pod", u.Draw(1, 2));
  pod.is_pod = true;
  u.Deploy(pod);
  for (int round = 0; round < 2; ++round) {
    const Task& task = u.AnyTask(pod);
    if (u.Toss()) {
      u.Crash(task);
      u.AwaitHistory(pod.id, "failed", "main: ");
      u.AwaitShown(pod, {"'taskId':'" + task.task_id()});
      RequireOutput(u, task);
    } else {
      u.Accepted("DELETE", pod.Path() + "::instances/" + task.instance_id());
    }
    u.AwaitHistory(pod.id, "stopped", "side: ");
    u.AwaitRunning(pod);
    u.Require(!task.runs(), "a pod's instance is replaced as a whole");
    u.Checkpoint();
  }
}

// Failures in the grace period leave no trace, and those after it count.
void PassTheGracePeriod(User& u, App app) {
  app.starts_healthy = false;
  const std::string deployment = u.Put(app);
  u.AwaitShown(app, {"not yet healthy", StrCat("'running':", app.instances)});
  u.RequireQuiet(u.Draw(3, 6) * 1s, "no task is killed in its grace period");
  u.Require(
      Mentions(u.Summary(app), {"'unhealthy':0"}) &&
          !Mentions(u.Get("/quorate/history?name=" + app.id), {"check-failed"}),
      "failures in the grace period are not reported");
  for (const Task* task : u.Running(app)) SetHealthy(*task, true);
  u.AwaitEnd(deployment, "succeeded", 5s);
  u.RequireDeployed(app);
  const io::Instant since = u.world.now();
  const Task& sick = u.AnyTask(app);
  SetHealthy(sick, false);
  u.Await([&] { return !sick.runs(); }, 3s, "a success ends the grace period");
  u.RequireEvent("unhealthy_instance_kill_event", {sick.instance_id()}, since);
  u.Await([&] { return u.Count(app) == app.instances; }, 5s,
          "an unhealthy task is replaced at once");
  for (const Task* task : u.Running(app)) SetHealthy(*task, true);
  u.AwaitRunning(app);
}

void StartSlowly(User& u) {
  for (const Check kind : {Check::kCommand, Check::kHttp}) {
    App app(kind == Check::kHttp ? "web" : "worker", u.Draw(1, 2));
    PassTheGracePeriod(u, WithLongBackOff(app.HealthCheck(kind, 1)));
  }
}

// The results of a general check are shown, and end no task.
void ShowCheckResults(User& u) {
  struct Kind {
    const char* check;
    const char* passed;
    const char* failed;
  };
  for (const Kind& kind :
       {Kind{"'exec':{'command':{'shell':'test -e sick && exit 3; true'}}",
             "{'exitCode':0}", "{'exitCode':3}"},
        Kind{"'http':{'portIndex':0,'path':'/'}", "{'statusCode':200}",
             "{'statusCode':503}"},
        Kind{"'tcp':{'portIndex':0}", "{'succeeded':true}",
             "{'succeeded':false}"}}) {
    App app("web");
    u.Deploy(app.Set("check", StrCat("{", kind.check,
                                     ",'intervalSeconds':2,'timeoutSeconds':1,"
                                     "'delaySeconds':0}")));
    const Task& task = u.AnyTask(app);
    const auto await_result = [&](const std::string& result) {
      u.Await([&] { return Mentions(u.Get("/v2/tasks"), {result}); }, 5s,
              "a check's result is shown as " + result);
      u.Checkpoint();
    };
    await_result(kind.passed);
    SetHealthy(task, false);
    if (task.server != nullptr && Mentions(u.Get("/v2/tasks"), {"'succeeded'"}))
      task.server->Terminate();
    await_result(kind.failed);
    u.Require(task.runs(), "a general check ends no task");
  }
}

}  // namespace

std::vector<Operation> AppOperations() {
  return {{"versions", KeepVersions},
          {"kills", KillTasks},
          {"back-off", BackOff},
          {"failure-limit", LimitFailures},
          {"health", FailHealthChecks},
          {"no-master", FailProbesWithoutAMaster},
          {"slow-launch", TimeALaunchOut},
          {"sick-agent", AvoidASickAgent},
          {"lost-host", LoseAHost},
          {"awaited-host", WaitForAHost},
          {"pod-failures", CrashAContainer},
          {"grace-period", StartSlowly},
          {"checks", ShowCheckResults}};
}

}  // namespace quorate::scenarios::engine
