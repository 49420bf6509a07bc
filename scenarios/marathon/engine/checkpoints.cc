// The invariants that hold for every operation: the API, the event stream and
// the history tell what runs on the hosts, and a restart changes none of it.

#include <algorithm>
#include <ranges>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "scenarios/marathon/engine/user.h"

namespace quorate::scenarios::engine {
namespace {

using absl::StrCat;

constexpr const char* kShownRoutes[] = {
    "/v2/apps?embed=apps.failures&embed=apps.counts",
    "/v2/pods",
    "/v2/groups/versions",
    "/v2/deployments",
    "/v2/quorate/apps",
    "/v2/quorate/projects?embed=definitions",
    "/v2/quorate/operations",
    "/v2/quorate/transfers",
    "/v2/quorate/volumes?deleted=true",
    "/v2/quorate/reservations"};

// Probes, measurements and time change these without a write to the store.
bool IsMeasured(absl::string_view key) {
  return key == "lastFailure" || key == "consecutiveFailures" ||
         key == "readinessCheckResults" || key == "measuring" ||
         key == "usedBytes" || key == "ageSeconds" || key == "cursor" ||
         key == "failureHostSilent";
}

void Flatten(const json::Value& value, const std::string& path,
             std::map<std::string, std::string>& out) {
  for (const auto& [key, member] : value.members()) {
    const bool is_probe = key == "lastSuccess" && value["alive"].is_bool();
    // A released reservation is stored without the name of a pod's container.
    const bool is_released =
        key == "taskId" && value["goal"].AsString() == "release";
    if (!IsMeasured(key) && !is_probe && !is_released)
      Flatten(member, StrCat(path, ".", key), out);
  }
  for (size_t i = 0; i < value.items().size(); ++i)
    Flatten(value[i], StrCat(path, ".", i), out);
  if (!value.is_array() && !value.is_object()) out[path] = json::ToText(value);
}

// The other processes copy volumes, or belong to another framework.
auto TasksIn(const sim::stack::Instances& instances) {
  return instances.history() | std::views::filter([](const Task& each) {
           return each.app.starts_with(kGroup);
         });
}

int64_t CountOfKinds(const json::Value& history, const Texts& kinds) {
  int64_t count = 0;
  for (const json::Value& event : history["events"].items()) {
    if (std::ranges::count(kinds, event["kind"].AsString()) > 0)
      count += event["count"].AsInt();
  }
  return count;
}

}  // namespace

void User::Subscribe() {
  if (world.failure()) return;
  stream_ = requests_.client.Subscribe(marathon.AwaitLeader().address(),
                                       "/v2/events");
  parsed_bytes_ = 0;
  events_.clear();
  Await([this] { return !Events().empty(); }, 10s, "the event stream opens");
  subscribed_at_ = world.now();
}

const std::vector<json::Value>& User::Events() {
  constexpr absl::string_view kData = "\ndata: ";
  while (stream_ != nullptr) {
    const absl::string_view rest =
        absl::string_view(stream_->received).substr(parsed_bytes_);
    const size_t end = rest.find("\n\n");
    if (end == rest.npos) break;
    parsed_bytes_ += end + 2;
    const size_t data = rest.substr(0, end).find(kData);
    if (data == rest.npos) continue;
    const auto event =
        json::Parse(rest.substr(0, end).substr(data + kData.size()));
    if (!event.ok()) Fail("an event is JSON");
    events_.push_back(event.value_or(json::Value()));
  }
  return events_;
}

json::Value User::LastEvent(const std::string& type, const Texts& texts) {
  const std::vector<json::Value>& all = Events();
  const auto found = std::find_if(all.rbegin(), all.rend(), [&](auto& event) {
    return event["eventType"].AsString() == type && Mentions(event, texts);
  });
  return found == all.rend() ? json::Value() : *found;
}

void User::RequireEvent(const std::string& type, const Texts& texts,
                        io::Instant since) {
  if (since < subscribed_at_) return;
  Await(
      [&] { return !LastEvent(type, texts).is_null(); }, 2s,
      StrCat("the stream has a ", type, " with ", absl::StrJoin(texts, ", ")));
}

std::string User::CompareWithHosts() {
  std::map<std::string, std::string> listed;  // The hosts, by task.
  const json::Value apps = Get("/v2/tasks?status=running");
  for (const json::Value& task : apps["tasks"].items())
    listed[TextOf(task["id"])] = TextOf(task["host"]);
  const json::Value summaries = Get("/v2/quorate/apps")["apps"];
  const json::Value pods = Get("/v2/pods/::status");
  for (const json::Value& pod : pods.items()) {
    for (const json::Value& instance : pod["instances"].items()) {
      const json::Value& main = instance["containers"][size_t{0}];
      if (main["status"].AsString() == "TASK_RUNNING")
        listed[TextOf(main["containerId"])] = TextOf(instance["agentHostname"]);
    }
  }
  for (const Task& task : TasksIn(instances)) {
    // As in Marathon, the tasks of an app without a definition are not listed.
    if (!task.runs() ||
        !ItemWith(summaries, {task.app + "'", "'Stopping'"}).is_null())
      continue;
    const auto entry = listed.extract(task.task_id());
    if (!entry || entry.mapped() != task.host->ip())
      return StrCat(task.task_id(), " runs on ", task.host->ip(), " unlisted");
  }
  return listed.empty() ? "" : listed.begin()->first + " does not run";
}

std::string User::CompareWithEvents() {
  std::map<std::string, const Task*> latest;
  for (const Task& task : TasksIn(instances)) latest[task.task_id()] = &task;
  const json::Value listed = Get("/v2/tasks")["tasks"];
  for (const auto& [id, task] : latest) {
    if (task->ended.value_or(task->started) < subscribed_at_ ||
        std::ranges::count(once_silent_, task->host) > 0)
      continue;
    const std::string instance = task->instance_id();
    const json::Value status = LastEvent("status_update_event", {id + "'"});
    const json::Value change = LastEvent("instance_changed_event", {instance});
    if (status["host"].AsString() != task->host->ip() || change.is_null() ||
        (status["taskStatus"].AsString() == "TASK_RUNNING") != task->runs())
      return StrCat("the last status of ", id, " is ", json::ToText(status));
    if (!task->runs()) continue;
    if (!Mentions(change, {"'condition':'Running'", "'goal':'Running'"}))
      return StrCat("the last change of ", id, " is ", json::ToText(change));
    const json::Value alive =
        ItemWith(listed, {id})["healthCheckResults"][size_t{0}]["alive"];
    if (alive.is_null()) continue;
    const std::string text = json::ToText(alive);
    if (!Mentions(LastEvent("health_status_changed_event", {instance}),
                  {"'alive':" + text}) ||
        !Mentions(LastEvent("instance_health_changed_event", {instance}),
                  {"'healthy':" + text}))
      return StrCat("the health of ", id, " is missing");
  }
  return "";
}

std::string User::CompareWithHistory() {
  struct Counts {
    std::set<std::string> started;
    int64_t ended = 0;
    int64_t brief = 0;  // These may have ended before they were reported.
    int64_t containers = 1;
  };
  std::map<std::string, Counts> apps;
  for (const Task& task : TasksIn(instances)) {
    Counts& counts = apps[task.app];
    counts.started.insert(task.task_id());
    counts.ended += !task.runs();
    counts.brief += task.ended && *task.ended - task.started < 20ms;
    if (!task.Variable("MARATHON_CONTAINER_ID").empty()) counts.containers = 2;
  }
  for (const auto& [id, counts] : apps) {
    const json::Value history = Get("/quorate/history?name=" + id);
    const int64_t starts = CountOfKinds(history, {"started"});
    const int64_t ends = CountOfKinds(
        history, {"stopped", "finished", "failed", "unhealthy", "lost"});
    const int64_t most = std::ssize(counts.started) * counts.containers;
    if (starts > most || starts < most - counts.brief * counts.containers ||
        ends < counts.ended * counts.containers) {
      return StrCat(id, " has ", starts, " starts and ", ends, " ends, not ",
                    counts.started.size(), " and ", counts.ended);
    }
  }
  return "";
}

User::Shown User::ReadShown() {
  std::set<std::string> routes(std::begin(kShownRoutes),
                               std::end(kShownRoutes));
  for (const auto& [id, time] : deployments_)
    routes.insert("/v2/quorate/deployments/" + id);
  for (const Task& task : TasksIn(instances)) {
    routes.insert("/quorate/history?name=" + task.app);
    routes.insert(StrCat("/v2/apps", task.app, "/versions"));
    routes.insert("/v2/quorate/rollback" + task.app);
  }
  Shown shown;
  for (const std::string& route : routes) Flatten(Get(route), route, shown);
  return shown;
}

void User::AwaitAgreement(const std::function<std::string()>& difference,
                          io::Duration within, const std::string& invariant) {
  const io::Instant deadline = world.now() + within;
  for (std::string found = difference(); !found.empty() && !world.failure();
       found = difference()) {
    if (world.now() >= deadline) Require(false, StrCat(invariant, ": ", found));
    world.RunFor(3s);
  }
}

void User::Checkpoint() {
  if (silent_.empty()) {
    AwaitAgreement([this] { return CompareWithHosts(); }, 6s,
                   "Marathon lists the tasks that run");
    AwaitAgreement([this] { return CompareWithEvents(); }, 6s,
                   "the event stream follows the tasks");
    AwaitAgreement([this] { return CompareWithHistory(); }, 6s,
                   "the history has each start and end");
  }
  if (restarts_->Below(100) >= plan.at("restarts")) return;
  world.RunFor(6s);  // The agents report their volumes every 5 s.
  const Shown before = ReadShown();
  const size_t changes = instances.changes();
  const uint64_t victim = silent_.empty() ? restarts_->Below(6) : 2;
  victim == 0   ? RestartMaster()
  : victim == 1 ? RestartAgent()
                : RestartMarathon();
  world.RunFor(6s);
  const auto difference = [&]() -> std::string {
    const Shown after = ReadShown();
    const auto [old, now] = std::ranges::mismatch(before, after);
    if (old == before.end()) return now == after.end() ? "" : now->first;
    return StrCat(old->first, " was ", old->second, ", and ",
                  now == after.end() ? "is gone"
                                     : StrCat(now->first, " is ", now->second));
  };
  AwaitAgreement(difference, 20s, "a restart changes nothing that is shown");
  Require(instances.changes() == changes, "a restart starts and ends no task");
}

}  // namespace quorate::scenarios::engine
