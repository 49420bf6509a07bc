#include "sim/user/model/observation.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/marathon/state/state.h"
#include "core/protocol/wire/built_images.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/history.h"
#include "sim/user/model/records.h"
#include "sim/world/containers.h"

namespace quorate::sim::stack::model {
namespace {

using Outcome = marathon::DeploymentOutcome;

// A forced change divides a deployment, and each part has an outcome.
std::vector<const Outcome*> OutcomesOf(Model& m, const Commit& commit) {
  std::vector<const Outcome*> outcomes;
  if (const marathon::State* const state = StateOfMarathon(m.stack)) {
    for (const Outcome& each : state->outcomes) {
      if (each.version == commit.version) outcomes.push_back(&each);
    }
  }
  return outcomes;
}

int CountLiveHosts(Model& m) {
  return static_cast<int>(std::ranges::count_if(
      m.stack.product.cluster.agents(),
      [&](const Host* each) { return !m.stack.faults.IsLost(*each); }));
}

void CheckImage(Model& m, const json::Value& definition) {
  const auto image = wire::BuiltImage::FromName(
      definition["container"]["docker"]["image"].AsString());
  if (!image) return;
  const auto& disks = m.stack.product.remote.built;
  const size_t copies = std::ranges::count_if(disks, [&](const auto& disk) {
    const auto found = disk.second.find(image->project);
    if (found == disk.second.end() ||
        !found->second.manifests.contains(image->digest))
      return false;
    const json::Value manifest =
        json::Parse(found->second.manifests.at(image->digest)).value();
    return std::ranges::all_of(manifest["layers"].items(),
                               [&](const json::Value& layer) {
                                 return found->second.blobs.contains(
                                     std::string(layer["digest"].AsString()));
                               });
  });
  m.checks.Always("most masters have the images of each version",
                  2 * copies > disks.size(), image->Key());
}

void CheckVersions(Model& m, const Project& project) {
  for (const json::Value& version : VersionsOf(m, project)) {
    const State state = StateOf(project, version["definitions"]);
    const bool may_have_worked =
        std::ranges::all_of(state, [&](const auto& each) {
          return project.ContainerOf(each.second).may_have_worked;
        });
    m.checks.Always("a version that never worked counts as interrupted",
                    may_have_worked || version["interrupted"].AsBool(),
                    "version ", version["version"].AsInt(), " is ",
                    ToString(state));
    for (const json::Value& definition : version["definitions"].items())
      CheckImage(m, definition);
  }
}

// Only a failure without a successful rollback leaves services halfway. The
// undoing of a forced deployment does not resume what that has superseded.
void CheckOutcomes(Model& m, Project& project, const marathon::State& state) {
  const auto requests = std::ranges::count_if(project.commits, [](auto& each) {
    return each.kind != Commit::Kind::kUndo;
  });
  for (const Commit& commit : project.commits) {
    for (const Outcome* outcome : OutcomesOf(m, commit)) {
      const Outcome* const rollback = state.FindOutcome(outcome->rollback_id);
      if (rollback != nullptr && requests > 1)
        project.halfway = project.changing;
      if (outcome->result != Outcome::Result::kFailed) continue;
      if (rollback == nullptr ||
          rollback->result != Outcome::Result::kSucceeded ||
          absl::StrContains(outcome->reason, "stay"))
        project.halfway = project.changing;
      const io::Instant began = project.commits.front().requested;
      m.checks.WhenCalm(
          "a deployment fails only for a cause", began,
          IsExplained(m, CommandLine(m, "deploy " + project.name),
                      {outcome->codes.begin(), outcome->codes.end()}, began),
          outcome->reason, "\nthe evidence is ", m.evidence.ToString(began));
    }
  }
}

// Returns false if Marathon does not answer.
bool CheckListedState(Model& m, const Project& project) {
  const json::Value apps = m.Ask("/v2/apps?id=" + project.IdOf(""))["apps"];
  const json::Value pods = project.is_group ? m.Ask("/v2/pods") : apps;
  if (!apps.is_array() || !pods.is_array()) return false;
  State shown = StateOf(project, apps);
  shown.merge(StateOf(project, pods));
  m.checks.Always("Marathon shows what it has committed",
                  shown == project.state, ToString(shown), " instead of ",
                  ToString(project.state));
  return !m.stack.world.failure();
}

// The processes do not show a restart that was cancelled, a migration that has
// not run, or an instance that is about to be stopped.
bool IsShownAsHalfway(Model& m, const std::string& app) {
  const json::Value shown = m.Ask("/v2/quorate/apps" + app)["apps"][size_t{0}];
  return shown["outdated"].AsInt() > 0 ||
         shown["status"].AsString() == "Failed" ||
         absl::StrContains(json::ToText(shown), " stopping");
}

// An instance that is being stopped may outlast its deployment.
void CheckLeftovers(Model& m, const Project& project) {
  for (const auto& [name, service] : project.state) {
    if (project.halfway.contains(name) || IsOneShot(name)) continue;
    const auto running = [&] { return m.programs.Live(project.IdOf(name)); };
    const int release = project.ReleaseOf(service).container;
    m.checks.Await("no old instance outlasts the deployments", 2min, [&] {
      for (const Instance* each : running()) {
        if (each->revision != release && m.checks.is_calm())
          return each->ToString() + "\n" +
                 json::ToText(m.Ask("/v2/quorate/apps" + each->app));
      }
      return std::string();
    });
  }
}

void MarkSteady(Model& m, Project& project) {
  const bool is_at_rest =
      !m.IsObstructed() &&
      !m.evidence.Now({Condition::kTransfer}, project.IdOf(""));
  for (const std::string name : kServices) {
    if (project.ailing.contains(name) || NeedsLost(m, project, name) ||
        (project.halfway.contains(name) &&
         (m.stack.instances.last_change() > m.now() - 10s ||
          IsShownAsHalfway(m, project.IdOf(name)))) ||
        !m.checks.is_calm() || !CompareProcesses(m, project, name).empty() ||
        (project.state.contains(name) &&
         project.IsDefective(project.state.at(name))))
      continue;
    const bool has_changed = project.changing.erase(name) > 0;
    project.halfway.erase(name);
    const bool has_routes = m.traffic.CompareRoutes(project, name).empty();
    // With --no-verify, a deployment does not wait for the load balancers.
    if (has_changed && !has_routes) project.steady.erase(name);
    if (is_at_rest && has_routes &&
        project.steady.try_emplace(name, m.now()).second)
      m.traffic.OnSteady(project, name);
  }
}

}  // namespace

json::Value::Array VersionsOf(Model& m, const Project& project) {
  if (project.is_group) return {};
  return m
      .Ask("/v2/quorate/projects/" + project.name +
           "?embed=definitions")["projects"][size_t{0}]["versions"]
      .items();
}

bool Observe(Model& m, Project& project) {
  if (!project.requests.empty()) return false;
  const auto running = m.Deployments(project);
  if (!running || !running->empty() || !CheckListedState(m, project) ||
      !ReadHistory(m, project) || StateOfMarathon(m.stack) == nullptr)
    return false;
  m.evidence.Collect();
  CheckOutcomes(m, project, *StateOfMarathon(m.stack));
  project.commits.clear();
  project.ending_before_db.clear();
  project.open_commands = 0;
  CheckVersions(m, project);
  CheckLeftovers(m, project);
  if (m.checks.is_calm()) MarkSteady(m, project);
  return true;
}

bool IsSound(Model& m, const Project& project) {
  return project.open_commands == 0 && m.evidence.IsSound(project.IdOf(""));
}

// Deployments that overlap, or nearly do, may leave one version together.
bool HaveAllSucceeded(Model& m, const Project& project) {
  io::WallTime free_from;
  for (const Commit& each : project.commits) {
    const std::vector<const Outcome*> outcomes = OutcomesOf(m, each);
    if (outcomes.size() != 1 || each.version < free_from ||
        outcomes[0]->result != Outcome::Result::kSucceeded)
      return false;
    free_from = outcomes[0]->finished_at + 5s;
  }
  return true;
}

bool HasEndedByItself(Model& m, const Commit& commit) {
  return std::ranges::any_of(OutcomesOf(m, commit), [](const Outcome* each) {
    return each->result != Outcome::Result::kCancelled;
  });
}

bool LacksChronos(Model& m) {
  const auto& all = m.stack.product.chronos.instances();
  return all.size() == 1 && m.stack.faults.IsLost(*all[0]);
}

bool NeedsLost(Model& m, const Project& project, const std::string& service) {
  const int hosts = CountLiveHosts(m);
  if (hosts == std::ssize(m.stack.product.cluster.agents())) return false;
  const auto has_lately = [&](const auto& holds) {
    return project.HasLately([&](const std::string& name, const Service& each) {
      return name == service && holds(project.ReleaseOf(each), each.replicas);
    });
  };
  if (has_lately([&](const Release& release, int replicas) {
        return release.MayAwaitLostHost(replicas) ||
               project.HasWritten(release) ||
               (release.needs_own_host() && replicas > hosts) ||
               (m.awaits_volume_lists && release.storage != Storage::kNone);
      }))
    return true;
  return has_lately([](const Release& release, int) {
           return release.storage != Storage::kNone;
         }) &&
         std::ranges::any_of(HostsOfVolumes(m.stack), [&](const auto& each) {
           return each.first.starts_with(project.IdOf(service)) &&
                  each.second == m.stack.faults.lasting()->node->ip();
         });
}

std::string CompareProcesses(Model& m, const Project& project,
                             const std::string& service) {
  if (service == kScheduled) return "";  // Its runs have checks of their own.
  std::vector<int> wanted, running;
  if (const auto found = project.state.find(service);
      found != project.state.end() && service != kMigration)
    wanted.assign(
        found->second.replicas * (service == kGlobal ? CountLiveHosts(m) : 1),
        project.ReleaseOf(found->second).container);
  for (const Instance* each : m.programs.Live(project.IdOf(service)))
    running.push_back(each->revision);
  if (running == wanted) return "";
  return absl::StrCat(project.IdOf(service), " runs the releases [",
                      absl::StrJoin(running, " "), "] instead of [",
                      absl::StrJoin(wanted, " "), "]");
}

std::string CompareServices(Model& m, Project& project) {
  for (const std::string name : kServices) {
    if (project.halfway.contains(name) ||
        (project.open_commands > 0 && project.changing.contains(name)) ||
        (project.state.contains(name) &&
         project.IsDefective(project.state.at(name))) ||
        NeedsLost(m, project, name))
      continue;
    std::string deviation = CompareProcesses(m, project, name);
    if (!deviation.empty())
      return deviation + "\n" +
             json::ToText(m.Ask("/v2/quorate/apps" + project.IdOf(name)));
    project.changing.erase(name);
    deviation = m.traffic.CompareRoutes(project, name);
    for (const Instance* each : m.programs.Live(project.IdOf(name))) {
      if (each->host->containers().IsFrozen(each->spec.id))
        deviation = each->ToString() + " is frozen";
    }
    if (!deviation.empty()) return deviation;
    if (!project.state.contains(name) || IsOneShot(name) ||
        project.steady.contains(name))
      continue;
    const json::Value shown =
        m.Ask("/v2/quorate/apps" + project.IdOf(name))["apps"][size_t{0}];
    if (shown["unhealthy"].AsInt() > 0) return json::ToText(shown);
  }
  return "";
}

bool HasWriter(Model& m, const Volume& volume) {
  return !volume.writer->ended &&
         !(volume.may_be_given_up &&
           m.stack.faults.IsLost(*volume.writer->host));
}

bool Inspect(Model& m, Volume& volume) {
  if (HasWriter(m, volume)) return true;
  const size_t findings = volume.found.size();
  std::vector<json::Value> copies = m.Copies(volume.name);
  std::erase_if(copies, [](const json::Value& copy) {
    const absl::string_view state = copy["state"].AsString();
    return state == "replaced" || state == "incomplete";
  });
  for (const json::Value& copy : copies) {
    const absl::string_view state = copy["state"].AsString();
    // A deleted app gets this copy when it is deployed again.
    const bool is_kept = state == "kept" && copies.size() == 1;
    const auto row = m.data.RowOfCopy(copy);
    if ((state != "in-use" && state != "idle" && !is_kept) || !row ||
        volume.found.size() > findings)
      continue;
    m.data.Check(volume, *row, "the user");
    if (!volume.writer->ended &&
        copy["host"].AsString() != volume.writer->host->ip())
      m.data.GiveUp(*volume.writer);
  }
  return volume.found.size() > findings;
}

}  // namespace quorate::sim::stack::model
