// A script changes an app, a pod, their group and two jobs through the routes
// of Marathon and Chronos that `mesos` does not use, also as the UI relays
// them.
//
// * After each answer, the processes are those that the request has asked for.
// * A killed process ends.

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "sim/swarms/stack/admin_feature.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kScriptedApp[] = "/script/app";
constexpr char kScriptedPod[] = "/script/pod";
constexpr char kScriptedParent[] = "script-first";
constexpr char kScriptedChild[] = "script-next";

// $TASK and $INSTANCE name a process of `subject`, which must then end.
struct ScriptStep {
  const char* request;
  const char* body;
  const char* subject;
  size_t processes;
  io::Duration pause = 0s;  // Before the request.
};

const std::vector<ScriptStep> kScripts[] = {
    {{"POST /v2/apps", "{$APP}", kScriptedApp, 1},
     {"PATCH /v2/apps/script/app", R"({"instances": 2})", kScriptedApp, 2},
     {"PUT /v2/apps", R"([{$APP, "instances": 1}])", kScriptedApp, 1},
     {"PATCH /v2/apps", R"([{"id": "/script/app", "instances": 3}])",
      kScriptedApp, 3},
     {"DELETE /v2/apps/script/app/tasks/$TASK?scale=true", "", kScriptedApp, 2},
     {"POST /v2/tasks/delete?scale=true", R"({"ids": ["$TASK"]})", kScriptedApp,
      1},
     {"DELETE /v2/apps/script/app/tasks?scale=true", "", kScriptedApp, 0}},
    {{"POST /ui/marathon/v2/apps",
      R"({"id": "/script/app", "cmd": "sleep 5; exit 1", "cpus": 0.01, )"
      R"("mem": 8, "ports": [], "backoffSeconds": 200})",
      kScriptedApp, 1},
     {"GET /v2/queue", "", kScriptedApp, 0},
     {"DELETE /v2/queue/script/app/delay", "", kScriptedApp, 1}},
    {{"POST /v2/groups", R"({"id": "/script", "apps": [{$APP}]})", kScriptedApp,
      1},
     {"PUT /v2/groups/script", R"({"scaleBy": 2})", kScriptedApp, 2},
     {"PUT /v2/groups/script/versions/$VERSION", "", kScriptedApp, 1},
     {"PATCH /v2/groups/script", R"({"enforceRole": false})", kScriptedApp, 1},
     {"DELETE /v2/groups/script", "", kScriptedApp, 0},
     {"POST /v2/groups/script", R"({"apps": [{$APP}]})", kScriptedApp, 1},
     {"PUT /v2/groups",
      R"({"id": "/script", "apps": [{$APP, "instances": 2}]})", kScriptedApp,
      2}},
    {{"PUT /v2/apps/script/app",
      R"({$APP, "labels": {"QUORATE_ONE_OFF": "true"}})", kScriptedApp, 1},
     {"POST /v2/quorate/leases/script/app", "", kScriptedApp, 1, 40s},
     {"GET /v2/apps/script/app", "", kScriptedApp, 1, 40s}},
    {{"POST /v2/pods", "{$POD}", kScriptedPod, 1},
     {"DELETE /v2/pods/script/pod::instances/$INSTANCE", "", kScriptedPod, 1},
     {"PUT /v2/pods/script/pod",
      R"({$POD, "scaling": {"kind": "fixed", "instances": 2}})", kScriptedPod,
      2},
     {"DELETE /v2/pods/script/pod::instances", R"(["$INSTANCE"])", kScriptedPod,
      2},
     {"DELETE /v2/pods/script/pod", "", kScriptedPod, 0}},
    {{"PUT /v1/scheduler/iso8601",
      R"({"name": "script-first", "schedule": "R1/2099-01-01T00:00:00Z/P1D", $JOB})",
      kScriptedParent, 0},
     {"POST /v1/scheduler/dependency", "{$CHILD, $JOB}", kScriptedChild, 0},
     {"PUT /v1/scheduler/dependency", "{$CHILD, $JOB}", kScriptedChild, 0},
     {"PUT /v1/scheduler/job/script-first", "", kScriptedParent, 1},
     {"DELETE /v1/scheduler/task/kill/script-first", "", kScriptedParent, 0},
     {"PUT /v1/scheduler/job/success/script-first", "", kScriptedChild, 1},
     {"DELETE /v1/scheduler/job/script-next", "", kScriptedChild, 0},
     {"PUT /ui/chronos/v1/scheduler/job/script-first", "", kScriptedParent, 1},
     {"DELETE /v1/scheduler/job/script-first", "", kScriptedParent, 0}}};

class Scripts final : public AdminFeature {
 public:
  using AdminFeature::AdminFeature;

  std::vector<Operation> Operations() override {
    return {{"scripts", [this](io::Random& random) {
               if (!turn_) turn_ = random.Below(std::size(kScripts));
               Run(kScripts[++*turn_ % std::size(kScripts)]);
             }}};
  }

  void Repair() override {
    if (turn_ && !CleanUp()) Fail("a script's apps and jobs cannot be deleted");
  }

 private:
  static constexpr char kCheck[] = "a request has its effect";

  Path path() const override {
    return Path::Rollout("/script").Masters().Chronos().Relays().App("script-");
  }

  bool CleanUp() {
    const io::Instant began = now();
    for (const char* request : {"DELETE /v2/groups/script?force=true",
                                "DELETE /v1/scheduler/job/script-next",
                                "DELETE /v1/scheduler/job/script-first"}) {
      const absl::Status status = Call(request).status();
      if (!status.ok() && !absl::IsNotFound(status) &&
          !absl::StrContains(status.message(), "not found"))
        return false;
    }
    return std::ranges::all_of(
        std::array{kScriptedApp, kScriptedPod, kScriptedParent, kScriptedChild},
        [&](const char* each) { return AwaitEnd(each, 0, began); });
  }

  bool AwaitEnd(const char* subject, size_t processes, io::Instant began) {
    return AwaitCount(kCheck, began, subject, processes) &&
           Await("a script's deployment ends", began, 30s, [&] {
             const Terminal::Answer all = Call("GET /v2/deployments");
             for (const json::Value& each :
                  all.ok() ? all->items() : json::Value::Array()) {
               for (const char* key : {"affectedApps", "affectedPods"}) {
                 if (each[key][size_t{0}].AsString() == subject) return subject;
               }
             }
             return all.ok() ? "" : "Marathon does not answer";
           });
  }

  void Run(const std::vector<ScriptStep>& script) {
    const io::Instant began = now();
    if (!CleanUp()) return;
    std::string first_version;
    for (const ScriptStep& step : script) {
      stack_.world.RunFor(step.pause);
      const Instances::List before = stack_.instances.Running(step.subject);
      const std::string task =
          before.empty() ? "none" : before[0]->Variable("MESOS_TASK_ID");
      const auto filled = [&](const char* text) {
        return absl::StrReplaceAll(
            text,
            {{"$APP", R"("id": "/script/app", "cmd": "sleep 1000000", )"
                      R"("cpus": 0.01, "mem": 8, "ports": [])"},
             {"$POD", R"("id": "/script/pod", "containers": [{"name": "main", )"
                      R"("resources": {"cpus": 0.01, "mem": 8}, "exec": )"
                      R"({"command": {"shell": "sleep 1000000"}}}])"},
             {"$JOB", R"("command": "sleep 1000000", "retries": 0)"},
             {"$CHILD",
              R"("name": "script-next", "parents": ["script-first"])"},
             {"$TASK", task},
             {"$INSTANCE", task.substr(0, task.find(".main"))},
             {"$VERSION", first_version}});
      };
      const Terminal::Answer answer =
          Call(filled(step.request), filled(step.body));
      const std::string text = absl::StrCat(step.request, step.body);
      const bool kills = absl::StrContains(text, "$TASK") ||
                         absl::StrContains(text, "$INSTANCE");
      if (!Await(kCheck, began, answer.ok() ? 30s : 0s, [&] {
            if (!answer.ok()) return answer.status().ToString();
            return kills && !before.empty() && !before[0]->ended
                       ? before[0]->ToString() + " still runs"
                       : "";
          }))
        return;
      if (&step == &script.front()) {
        const Terminal::Answer group = Call("GET /v2/groups/script");
        if (!group.ok() && !absl::IsNotFound(group.status())) return;
        if (group.ok())
          first_version = std::string((*group)["version"].AsString());
      }
      if (!AwaitEnd(step.subject, step.processes, began)) return;
    }
  }

  std::optional<size_t> turn_;  // It selects the script.
};

}  // namespace

std::unique_ptr<Feature> NewScripts(Stack& stack) {
  return std::make_unique<Scripts>(stack);
}

}  // namespace quorate::sim::stack
