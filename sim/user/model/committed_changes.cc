// What Marathon may commit, and what may then happen to the processes. See
// changes.h.

#include <algorithm>

#include "absl/strings/str_join.h"
#include "sim/user/model/changes.h"
#include "sim/user/model/history.h"

namespace quorate::sim::stack::model {
namespace {

bool KeepsContainers(const Project& project, const State& after,
                     const std::string& name) {
  const State& before = project.state;
  return before.contains(name) && after.contains(name) &&
         after.at(name).replicas == before.at(name).replicas &&
         &project.ContainerOf(after.at(name)) ==
             &project.ContainerOf(before.at(name));
}

// The processes of the request's services now have a cause to start and end.
void Permit(Model& m, Project& project, const Request& request,
            const State& after) {
  std::set<std::string> names = Differences(project.state, after);
  names.insert(request.services.begin(), request.services.end());
  for (const std::string& name : names) {
    const bool was_changing = !project.changing.insert(name).second;
    if (!was_changing && !request.restarts && !project.is_group &&
        !IsOneShot(name) && KeepsContainers(project, after, name)) {
      m.traffic.Disturb(project.IdOf(name), 0);
      continue;
    }
    project.steady.erase(name);
    const auto is_defective = [&](const State& state) {
      return state.contains(name) && project.IsDefective(state.at(name));
    };
    is_defective(project.state) || is_defective(after)
        ? m.traffic.Disturb(project.IdOf(name))
        : m.traffic.OnRolling(project, name, after);
  }
}

bool Explains(const Project& project, const Request& request,
              const Commit& commit, const State& after) {
  const bool rolls_back = request.line.starts_with("rollback");
  if (rolls_back != (commit.kind == Commit::Kind::kRollback)) return false;
  // A rollback's target was predicted for a project at rest.
  if (!request.effect ||
      (rolls_back && request.commits == 0 && !project.commits.empty()))
    return true;
  State predicted = project.state;
  request.effect(predicted);
  return Matches(predicted, after);
}

void OnRequested(Model& m, Project& project, Commit& commit,
                 const State& after) {
  std::vector<Request*> causes;
  for (Request& each : project.requests) {
    if (Explains(project, each, commit, after)) causes.push_back(&each);
  }
  m.checks.Always(
      "each commit is exactly what a command has asked for", !causes.empty(),
      ToString(project.state), " becomes ", ToString(after), " for [",
      absl::StrJoin(project.requests, "; ",
                    [](auto* out, const Request& each) { *out += each.line; }),
      "]");
  if (causes.size() != 1) project.history.predicted.reset();
  for (Request* each : causes) {
    if (each->commits++ == 0) Predict(m, project, *each);
    if (each->is_lost) m.evidence.Note(Condition::kOtherWork, project.IdOf(""));
    commit.requested = std::min(commit.requested, each->began);
    Permit(m, project, *each, after);
  }
}

// A new image may have converted the data, so only its own failure undoes it.
void CheckNoDowngrade(Model& m, const Project& project, const std::string& name,
                      const Service& next) {
  const Commit& upgrade = project.commits.front();
  const Release& release = project.ContainerOf(project.state.at(name));
  const Release& former = project.ContainerOf(next);
  if (project.is_group || project.commits.size() > 1 ||
      upgrade.kind != Commit::Kind::kEdit || &release == &former ||
      release.storage == Storage::kNone ||
      release.storage > Storage::kTwoVolumes ||
      release.storage != former.storage ||
      project.ReleaseOf(project.state.at(name)).deadline_seconds != 0 ||
      m.evidence.Since(upgrade.requested, {Condition::kDefect},
                       project.IdOf(name)) ||
      m.evidence.Since(upgrade.requested,
                       {Condition::kOtherWork, Condition::kLostParty},
                       project.IdOf("")) ||
      m.obstructed_at >= upgrade.requested || m.IsObstructed())
    return;
  const auto has_run = [&](const Instance& each) {
    return each.app == project.IdOf(name) &&
           each.revision == release.container &&
           each.started > upgrade.requested;
  };
  m.checks.WhenCalm("no other service's failure downgrades a database",
                    upgrade.requested,
                    std::ranges::none_of(m.stack.instances.history(), has_run),
                    name, " leaves r", release.container);
}

// The rollback of a deployment that has ended a stop starts the services. One
// whose earlier upgrade had stopped halfway returns to what still runs.
void OnUndone(Model& m, Project& project, const State& after) {
  project.history.predicted.reset();
  for (const std::string& name : Differences(project.state, after)) {
    const auto had_it = [&](const Commit& each) {
      if (!after.contains(name)) return !each.before.contains(name);
      if (!each.before.contains(name)) return false;
      const Service &former = each.before.at(name), &next = after.at(name);
      return former.release == next.release &&
             (former.replicas == next.replicas || former.replicas == 0 ||
              project.commits.size() > 1);
    };
    m.checks.Always("an undo only takes back what was under way",
                    project.halfway.contains(name) ||
                        std::ranges::any_of(project.commits, had_it),
                    ToString(project.state), " becomes ", ToString(after));
    if (project.state.contains(name) && after.contains(name) &&
        !project.commits.empty())
      CheckNoDowngrade(m, project, name, after.at(name));
    if (!KeepsContainers(project, after, name)) project.steady.erase(name);
    project.changing.insert(name);
  }
}

bool Stops(const State& before, const State& after, const std::string& name) {
  return before.contains(name) && before.at(name).replicas > 0 &&
         (!after.contains(name) || after.at(name).replicas == 0);
}

std::set<std::string> EndingBeforeDb(const Project& project,
                                     const State& after) {
  std::set<std::string> names;
  if (project.is_group || !project.steady.contains("db") ||
      !Stops(project.state, after, "db"))
    return names;
  for (const auto& [name, service] : project.state) {
    if (project.steady.contains(name) && Stops(project.state, after, name) &&
        !project.ReleaseOf(service).needs_db.empty())
      names.insert(name);
  }
  return names;
}

}  // namespace

void OnCommitted(Model& m, Project& project, Commit commit,
                 const State& after) {
  m.stack.transcript.Add("Marathon commits ", ToString(after), " for ",
                         project.name);
  project.ending_before_db = EndingBeforeDb(project, after);
  if (commit.kind != Commit::Kind::kEdit ||
      Differences(project.state, after).contains(kMigration)) {
    for (const Instance* run : m.programs.Live(project.IdOf(kMigration)))
      project.overtaken_runs.insert(run->spec.id);
  }
  commit.requested = m.now();
  if (commit.kind == Commit::Kind::kUndo) {
    OnUndone(m, project, after);
  } else {
    OnRequested(m, project, commit, after);
  }
  project.commits.push_back(std::move(commit));
  project.state = after;
  project.open_commands = std::max(project.open_commands, 1);
  // A schedule needs either its volume or its service.
  for (auto& [name, volume] : m.data.volumes) {
    if (volume.may_be_missing && &m.ProjectOf(name) == &project)
      volume.is_scheduled &= after.contains(NameOf(volume.app));
  }
  m.evidence.Collect();
}

void OnReturned(Model& m, Project& project, const State& state) {
  m.Disturb(project);
  project.commits.push_back({Commit::Kind::kUndo, {}, project.state, m.now()});
  project.state = state;
  project.open_commands = std::max(project.open_commands, 1);
  project.history.predicted.reset();
}

}  // namespace quorate::sim::stack::model
