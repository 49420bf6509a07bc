#include "core/marathon/http/views/apps.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <numeric>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/http/views/pods.h"
#include "core/marathon/http/views/tasks.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/api/json.h"

namespace quorate::marathon {
namespace {

void PutCounts(const TaskCounts& counts, ObjectWriter& out) {
  out.Put("tasksStaged", counts.staged).Put("tasksRunning", counts.running);
  out.Put("tasksHealthy", counts.healthy);
  out.Put("tasksUnhealthy", counts.unhealthy);
}

void PutDeployments(const std::string& id, ObjectWriter& out) {
  std::vector<std::string> ids;
  if (!id.empty()) ids.push_back(id);
  out.PutEach(
      "deployments", ids,
      [](const std::string& one, ObjectWriter& item) { item.Put("id", one); });
}

// Omits the member if no instance is selected.
template <typename Select>
void PutStats(absl::string_view key, const Instances& instances, Select select,
              io::WallTime now, ObjectWriter& out) {
  if (std::ranges::none_of(instances, select)) return;
  TaskCounts counts;
  std::vector<double> ages;
  for (const Instance* instance : instances) {
    if (!select(instance)) continue;
    counts.Add(*instance);
    if (const auto& started = instance->tasks.front().started_at) {
      ages.push_back(std::chrono::duration<double>(now - *started).count());
    }
  }
  ObjectWriter category = out.Object(key);
  ObjectWriter stats = category.Object("stats");
  stats.Object("counts")
      .Put("staged", counts.staged)
      .Put("running", counts.running)
      .Put("healthy", counts.healthy)
      .Put("unhealthy", counts.unhealthy);
  if (ages.empty()) return;
  std::ranges::sort(ages);
  stats.Object("lifeTime")
      .Put("averageSeconds", std::accumulate(ages.begin(), ages.end(), 0.0) /
                                 static_cast<double>(ages.size()))
      .Put("medianSeconds",
           (ages[(ages.size() - 1) / 2] + ages[ages.size() / 2]) / 2);
}

void PutTaskStats(const RunSpec& app, const Instances& instances,
                  io::WallTime now, ObjectWriter& out) {
  const auto is_recent = [&](const Instance* instance) {
    return instance->spec->version >= app.last_scaling_at;
  };
  const auto is_latest = [&](const Instance* instance) {
    return instance->spec->config == app.config;
  };
  ObjectWriter stats = out.Object("taskStats");
  PutStats("startedAfterLastScaling", instances, is_recent, now, stats);
  PutStats("withLatestConfig", instances, is_latest, now, stats);
  PutStats("withOutdatedConfig", instances, std::not_fn(is_latest), now, stats);
  PutStats(
      "totalSummary", instances, [](const Instance*) { return true; }, now,
      stats);
}

// Writes a subtree, whose members it sorts into their groups once.
class GroupWriter {
 public:
  GroupWriter(const State& state, const Overlay& tree, absl::string_view root,
              const GroupEmbeds& embeds, io::WallTime now)
      : state_(state), embeds_(embeds), now_(now) {
    for (const RunSpecPtr& spec : tree.SpecsBelow(root)) {
      Members& members = members_[std::string(ParentId(spec->id))];
      (spec->app() ? members.apps : members.pods).push_back(spec);
    }
    for (const GroupSpec* group : tree.GroupsBelow(root)) {
      members_[std::string(ParentId(group->id))].groups.push_back(group);
    }
  }

  void Write(const GroupSpec& group, ObjectWriter& out) {
    const Members& members = members_[group.id];
    out.Put("id", group.id).Put("dependencies", group.dependencies);
    out.Put("version", group.version);
    // marathon-python rejects this key.
    if (group.enforce_role) out.Put("enforceRole", true);
    if (embeds_.apps) {
      out.PutEach("apps", members.apps,
                  [&](const RunSpecPtr& app, ObjectWriter& item) {
                    WriteAppInfo(state_, *app, embeds_.in_apps, now_, item);
                  });
    }
    if (embeds_.pods) {
      out.PutEach("pods", members.pods,
                  [&](const RunSpecPtr& pod, ObjectWriter& item) {
                    WritePodStatus(state_, *pod, now_, item);
                  });
    }
    if (embeds_.groups) {
      out.PutEach("groups", members.groups,
                  [&](const GroupSpec* child, ObjectWriter& item) {
                    Write(*child, item);
                  });
    }
  }

 private:
  struct Members {
    std::vector<RunSpecPtr> apps;
    std::vector<RunSpecPtr> pods;
    std::vector<const GroupSpec*> groups;
  };

  const State& state_;
  const GroupEmbeds& embeds_;
  const io::WallTime now_;
  std::map<std::string, Members> members_;
};

}  // namespace

void AppEmbeds::Add(absl::string_view embed) {
  if (!absl::ConsumePrefix(&embed, "apps.")) {
    absl::ConsumePrefix(&embed, "app.");
  }
  const bool failures = embed == "failures";
  counts |= embed == "counts";
  tasks |= embed == "tasks" || failures;
  deployments |= embed == "deployments" || embed == "tasks" || failures;
  readiness |= embed == "readiness";
  last_failure |= embed == "lastTaskFailure" || failures;
  task_stats |= embed == "taskStats";
}

void GroupEmbeds::Add(absl::string_view embed) {
  absl::ConsumePrefix(&embed, "group.");
  groups |= embed == "groups";
  pods |= embed == "pods";
  apps |= embed == "apps" || absl::StartsWith(embed, "apps.");
  in_apps.Add(embed);
}

void WriteVersionedSpec(const RunSpec& spec, ObjectWriter& out) {
  WriteSpec(spec, out);
  if (spec.app()) WriteVersionInfo(spec, out);
}

void WriteAppInfo(const State& state, const RunSpec& app,
                  const AppEmbeds& embeds, io::WallTime now,
                  ObjectWriter& out) {
  WriteVersionedSpec(app, out);
  const Workload* workload = state.FindWorkload(app.id);
  const Instances instances = InstancesOf(state, app.id);
  if (embeds.counts) PutCounts(CountTasks(instances), out);
  if (embeds.deployments) {
    PutDeployments(workload ? workload->deployment_id : "", out);
  }
  if (embeds.tasks) out.PutEach("tasks", instances, WriteEmbeddedTask);
  if (embeds.readiness) PutReadinessResults(instances, out);
  if (embeds.last_failure && workload && workload->last_failure)
    api::WriteAnswer(LastFailureOf(*workload), out.Key("lastTaskFailure"));
  if (embeds.task_stats) PutTaskStats(app, instances, now, out);
}

void WriteCreatedApp(const RunSpec& app, const std::string& deployment_id,
                     ObjectWriter& out) {
  WriteSpec(app, out);
  PutCounts({}, out);
  PutDeployments(deployment_id, out);
}

void WriteGroupInfo(const State& state, const Overlay& tree,
                    const GroupSpec& group, const GroupEmbeds& embeds,
                    io::WallTime now, ObjectWriter& out) {
  GroupWriter(state, tree, group.id, embeds, now).Write(group, out);
}

}  // namespace quorate::marathon
