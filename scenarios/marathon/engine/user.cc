#include "scenarios/marathon/engine/user.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/marathon/marathon.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr size_t kTranscriptColumns = 300;

std::string Quoted(std::string text) {
  std::ranges::replace(text, '\'', '"');
  return text;
}

double SecondsIn(io::Duration time) {
  return std::chrono::duration<double>(time).count();
}

framework_host::FrameworkFactory MarathonOf(const sim::Plan& plan) {
  marathon::MarathonOptions options;
  options.engine.task_launch_timeout = kLaunchTimeout;
  options.engine.max_versions = kMaxVersions;
  options.engine.replace_on_suspicion = plan.at("suspicion") != 0;
  if (plan.at("one-per-offer") != 0) options.engine.max_instances_per_offer = 1;
  return marathon::NewFactory(options);
}

}  // namespace

bool Mentions(const json::Value& value, const Texts& texts) {
  std::string all = json::ToText(value);
  std::ranges::replace(all, '"', '\'');
  return std::ranges::all_of(texts, [&](const std::string& text) {
    return absl::StrContains(all, text);
  });
}

json::Value ItemWith(const json::Value& list, const Texts& texts) {
  const json::Value::Array& items = list.items();
  const auto found =
      std::find_if(items.rbegin(), items.rend(),
                   [&](const auto& item) { return Mentions(item, texts); });
  return found == items.rend() ? json::Value() : *found;
}

std::string TextOf(const json::Value& value) {
  return std::string(value.AsString());
}

void SetHealthy(const Task& task, bool is_healthy) {
  sim::FileSystem& files = task.host->files();
  const std::string& sandbox = task.spec.directory;
  if (!is_healthy) return sim::AppendToFile(files, sandbox + "/sick", "");
  if (const auto found = files.Find(sandbox, true); found.ok())
    files.Link(**found, "sick", nullptr);
}

User::User(sim::World& run, const sim::Plan& knobs)
    : Testbed(run,
              {.masters = 1,
               .quorum = 1,
               .agents = static_cast<int>(knobs.at("agents")),
               .zookeepers = 1,
               .builtin_election = true,
               .frameworks = static_cast<int>(knobs.at("shared-drain"))},
              {.name = "Marathon", .instances = 1}, MarathonOf(knobs)),
      plan(knobs),
      random_(world.NewRandom("operation")),
      restarts_(world.NewRandom("restarts")) {
  no_task_.host = agents().front();
  no_task_.ended = world.now();
  instances.refuses = [this](const Task& task, const std::string& path) {
    if (path == "/ready") return unready_from && task.started >= *unready_from;
    return task.host->files().Find(task.spec.directory + "/sick", true).ok();
  };
  for (const char* tag : {"1", "2"})
    remote.images[StrCat(kImage, tag)].layers = {tag};
  for (int i = 0; i < agent_count(); ++i) {
    remote.kernels.try_emplace(agents()[i]->name());
    agents()[i]->ChangeFlags([i](agent::AgentOptions& flags) {
      flags.attributes = StrCat("rack:r", i % 2);
    });
  }
  sim::AddVolumeTasks({agents().begin(), agents().end()});
  agent::ProvisioningOptions provisioning;
  provisioning.images.docker_containerizer = true;
  EnableProvisioning(provisioning);
  Subscribe();
  Await([this] { return !Get("/v2/info")["frameworkId"].AsString().empty(); },
        1min, "Marathon subscribes to the master");
  world.RunFor(5s);
}

int User::Draw(int least, int most) {
  return least + static_cast<int>(random_->Below(most - least + 1));
}

sim::AgentNode& User::AnyAgent() {
  return *agents()[Draw(0, agent_count() - 1)];
}

sim::AgentNode& User::AgentOtherThan(const sim::AgentNode& agent) {
  std::vector<sim::AgentNode*> others = agents();
  std::erase(others, &agent);
  return *others[random_->Below(others.size())];
}

TaskList User::Running(const App& app, int release) const {
  TaskList found = Started(app);
  std::erase_if(found, [release](const Task* task) {
    return task->ended || (release != 0 && task->revision != release);
  });
  return found;
}

int User::Count(const App& app, int release) const {
  return static_cast<int>(Running(app, release).size());
}

int User::CountOn(const App& app, const sim::Host& host) const {
  return static_cast<int>(std::ranges::count(Running(app), &host, &Task::host));
}

void User::Crash(const Task& task) {
  if (!world.failure() && task.runs()) instances.Crash(task);
}

const Task& User::AnyTask(const App& app) {
  const TaskList running = Running(app);
  Require(!running.empty(), StrCat("a task of ", app.id, " runs"));
  return running.empty() ? no_task_ : *running[random_->Below(running.size())];
}

const Task& User::TaskAt(const App& app, int index) {
  const TaskList running = Running(app);
  const auto found = std::ranges::find(running, index, &Task::index);
  Require(found != running.end(), StrCat("index ", index, " runs"));
  return found == running.end() ? no_task_ : **found;
}

User::Reply User::Ask(const std::string& method, const std::string& target,
                      const std::string& body) {
  if (world.failure()) return {};
  for (const Task* task : instances.Running()) {
    if (method != "GET" &&
        absl::StrContains(target + body, task->instance_id()))
      checks_.MayKill(*task);
  }
  const http::Response response =
      requests_.AskMarathon(method, target, Quoted(body));
  if (method != "GET")
    transcript.Add(method, " ", target, ": ", response.status, " ",
                   response.body.substr(0, kTranscriptColumns));
  if (response.status == 0 || response.status >= 500)
    Fail(StrCat(target, " is answered, but not so: ", response.body));
  return {response.status, json::Parse(response.body).value_or(json::Value()),
          response.headers.Get("Marathon-Deployment-Id").value_or("")};
}

User::Reply User::Accepted(const std::string& method, const std::string& target,
                           const std::string& body) {
  Reply reply = Ask(method, target, body);
  Require(reply.status / 100 == 2, StrCat(method, " ", target, " is accepted"));
  return reply;
}

void User::Refused(const std::string& cause, const std::string& method,
                   const std::string& target, const std::string& body) {
  const Reply reply = Ask(method, target, body);
  Require(reply.status / 100 == 4 && Mentions(reply.body, {cause}),
          StrCat(method, " ", target, " is refused with '", cause, "'"));
}

json::Value User::Get(const std::string& target) {
  return Ask("GET", target).body;
}

json::Value User::AskMaster(const std::string& method,
                            const std::string& target,
                            const std::string& body) {
  if (world.failure()) return {};
  const http::Response response =
      requests_.AskMaster(method, target, Quoted(body));
  if (method != "GET") transcript.Add(target, " ", body, ": ", response.body);
  Require(response.status / 100 == 2, StrCat("the master accepts ", target));
  return json::Parse(response.body).value_or(json::Value());
}

void User::TellMaster(const std::string& call, sim::AgentNode& agent) {
  AskMaster("POST", "/api/v1", sim::stack::Operator::AgentCall(call, agent));
}

std::string User::Submit(const std::string& method, const std::string& target,
                         const std::string& body) {
  const io::Instant asked = world.now();
  std::string id = Accepted(method, target, body).deployment;
  Require(!id.empty(), "a change names its deployment");
  deployments_.try_emplace(id, asked);
  return id;
}

std::string User::Put(const App& app, const std::string& query) {
  return Submit("PUT",
                StrCat(app.Path(), query, query.empty() ? "?" : "&",
                       "partialUpdate=false"),
                app.ToJson());
}

std::string User::PutGroup(const std::vector<App>& apps,
                           const std::string& query) {
  return Submit("PUT", StrCat("/v2/groups", kGroup, query),
                StrCat("{'groups':[],'apps':[", JsonOf(apps), "]}"));
}

std::string User::PutProject(const std::vector<App>& apps) {
  return Submit("PUT", StrCat("/v2/quorate/projects", kGroup),
                StrCat("{'services':[", JsonOf(apps), "]}"));
}

json::Value User::Summary(const App& app) {
  return Get("/v2/quorate/apps" + app.id)["apps"][size_t{0}];
}

json::Value User::Progress(const std::string& deployment) {
  return Get("/v2/quorate/deployments/" + deployment);
}

bool User::IsRunning(const std::string& deployment) {
  return Progress(deployment)["state"].AsString() == "running";
}

void User::Fail(const std::string& invariant) {
  transcript.Fail("it is not true that ", invariant);
}

void User::Require(bool holds, const std::string& invariant) {
  if (holds || world.failure()) return;
  const json::Value summaries = Get("/v2/quorate/apps");
  for (const json::Value& app : summaries["apps"].items()) {
    transcript.Add(app["id"].AsString(), " is ", app["status"].AsString(), ": ",
                   app["reason"].AsString());
  }
  Fail(invariant);
}

void User::Await(const Condition& holds, io::Duration within,
                 const std::string& invariant) {
  const io::Instant began = world.now();
  while (!world.failure() && !holds()) {
    const io::Duration waited = world.now() - began;
    if (waited >= within) return Require(false, invariant);
    world.RunFor(std::max<io::Duration>(250ms, waited / 16));
  }
}

void User::RequireQuiet(io::Duration time, const std::string& invariant) {
  const size_t changes = instances.changes();
  world.RunFor(time);
  Require(instances.changes() == changes, invariant);
}

void User::RequireBetween(io::Duration time, io::Duration least,
                          io::Duration most, const std::string& invariant) {
  Require(time >= least && time <= most,
          StrCat(invariant, ": it took ", SecondsIn(time), " s, and not ",
                 SecondsIn(least), " to ", SecondsIn(most)));
}

void User::Bound(const App& app, int least, int most) {
  instances.on_change = [=, this] {
    const int count = Count(app);
    if (count < least || count > most)
      Fail(StrCat(app.id, " keeps ", least, " to ", most, " tasks"));
  };
}

json::Value User::AwaitEnd(const std::string& deployment,
                           const std::string& state, io::Duration within) {
  Await([&] { return !IsRunning(deployment); }, within, "a deployment ends");
  json::Value outcome = Progress(deployment);
  transcript.Add(json::ToText(outcome).substr(0, kTranscriptColumns));
  Require(outcome["state"].AsString() == state, "the deployment has " + state);
  if (!deployments_.contains(deployment)) return outcome;
  const io::Instant since = deployments_.at(deployment);
  RequireEvent("group_change_success", {TextOf(outcome["version"])}, since);
  const bool succeeded = state == "succeeded";
  const char* const end =
      succeeded ? "deployment_success" : "deployment_failed";
  RequireEvent(end, {deployment}, since);
  if (LastEvent(end, {deployment})["plan"]["steps"].items().empty())
    return outcome;
  RequireEvent("deployment_info", {deployment}, since);
  RequireEvent(
      succeeded ? "deployment_step_success" : "deployment_step_failure",
      {deployment}, since);
  return outcome;
}

void User::AwaitRollback(const std::string& deployment,
                         const std::string& cause) {
  const json::Value outcome = AwaitEnd(deployment, "failed", 7min);
  Require(Mentions(outcome["reason"], {cause}),
          StrCat("the failure of a deployment names '", cause, "'"));
  AwaitEnd(TextOf(outcome["rollbackId"]));
}

void User::RequireDeployed(const App& app) {
  const json::Value body = Get(app.Path());
  const json::Value& variables =
      app.is_pod ? body["environment"] : body["app"]["env"];
  const json::Value& count =
      app.is_pod ? body["scaling"]["instances"] : body["app"]["instances"];
  Require(variables["REVISION"].AsString() == StrCat(app.release) &&
              count.AsInt() == app.instances,
          StrCat(app.id, " is defined as release ", app.release));
  Require(
      Count(app) == app.instances && Count(app, app.release) == app.instances,
      StrCat(app.instances, " of ", app.id, " run release ", app.release));
  if (!app.labels.contains("QUORATE_INDEXED")) return;
  for (int index = 1; index <= app.instances; ++index) TaskAt(app, index);
}

void User::Deploy(const App& app, const std::string& query) {
  AwaitEnd(Put(app, query));
  RequireDeployed(app);
}

void User::AwaitRunning(const App& app, io::Duration within) {
  Await(
      [&] {
        if (Count(app) != app.instances) return false;
        const json::Value summary = Summary(app);
        return summary["running"].AsInt() == app.instances &&
               summary["reason"].is_null();
      },
      within, StrCat(app.id, " comes to have ", app.instances, " instances"));
}

void User::AwaitShown(const App& app, const Texts& texts, io::Duration within) {
  Await([&] { return Mentions(Summary(app), texts); }, within,
        StrCat(app.id, " is shown with: ", absl::StrJoin(texts, " + ")));
}

void User::AwaitHistory(const std::string& name, const std::string& kind,
                        const std::string& text, io::Duration within) {
  Await(
      [&] {
        return !ItemWith(Get("/quorate/history?name=" + name)["events"],
                         {StrCat("'kind':'", kind, "'"), text})
                    .is_null();
      },
      within, StrCat("the history of ", name, " has '", kind, "' ", text));
}

void User::RestartMarathon() {
  transcript.Add("Marathon is restarted");
  sim::Node& node = *marathon.instances().front();
  restarts_->Below(2) == 0 ? node.Kill() : node.LosePower();
  node.Restart();
  Subscribe();
}

void User::RestartMaster() {
  transcript.Add("the master is restarted");
  const io::Instant since = world.now();
  sim::Node& node = *cluster.masters().front();
  node.Kill();
  node.Restart();
  Await(
      [&] {
        return !ItemWith(AskMaster("GET", "/frameworks")["frameworks"],
                         {"'active':true"})
                    .is_null();
      },
      1min, "Marathon subscribes to a new master");
  if (silent_.empty()) cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
  RequireEvent("scheduler_disconnected_event", {}, since);
  RequireEvent("scheduler_reregistered_event", {}, since);
}

void User::RestartAgent() {
  sim::AgentNode& agent = *agents()[restarts_->Below(agents().size())];
  transcript.Add(agent.name() + " is restarted");
  agent.Kill();
  agent.Restart();
  cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
}

void User::Disturb() {
  if (restarts_->Below(100) >= plan.at("disturbances")) return;
  world.RunFor(restarts_->Between(0s, restarts_->Below(2) == 0 ? 200ms : 6s));
  restarts_->Below(3) == 0 ? RestartMaster() : RestartMarathon();
}

void User::Silence(sim::AgentNode& agent, bool power_off) {
  transcript.Add(agent.ip(), power_off ? " loses power" : " is cut off");
  silent_.push_back(&agent);
  once_silent_.push_back(&agent);
  power_off ? agent.LosePower() : cluster.Cut({agent}, cluster.Others(agent));
}

void User::Heal() {
  transcript.Add("all hosts return");
  cluster.Heal();
  for (sim::AgentNode* agent : std::exchange(silent_, {})) agent->Restart();
  cluster.AwaitRegistered(sim::Cluster::kAgentsBound);
}

void User::ReturnWithNewId(sim::AgentNode& agent) {
  transcript.Add(agent.ip() + " forgets its id");
  const auto known = agent.files().Find("/var/lib/mesos/meta/slaves", true);
  Require(known.ok(), "an agent stores its id");
  if (known.ok()) agent.files().Link(**known, "latest", nullptr);
  Heal();
}

void User::Finish() {
  Unbound();
  Checkpoint();
  const io::Instant since = world.now();
  const json::Value apps = Get("/v2/quorate/apps")["apps"];
  if (apps.items().empty()) return;
  AwaitEnd(Submit("DELETE", StrCat("/v2/groups", kGroup, kForce)));
  Await(
      [this] {
        return Get("/v2/quorate/apps")["apps"].items().empty() &&
               Get("/v2/queue")["queue"].items().empty();
      },
      5s, "a deletion leaves no app behind");
  Require(std::ranges::none_of(
              instances.Running(),
              [](const Task* task) { return task->app.starts_with(kGroup); }),
          "a deletion ends all tasks");
  for (const json::Value& app : apps.items()) {
    AwaitHistory(TextOf(app["id"]), "deleted");
    RequireEvent("app_terminated_event", {TextOf(app["id"])}, since);
  }
  Checkpoint();
}

}  // namespace quorate::scenarios::engine
