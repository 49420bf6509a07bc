#include "sim/user/model/changes.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/model/files.h"
#include "sim/user/model/history.h"
#include "sim/user/model/observation.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// The project as it is, without the changed files that were given up earlier.
Project WithPresentData(Model& m, Project project) {
  const auto has_change = [&](const Instance* each) {
    return each->ReadOnHost(m.stack.SourceOfMount(*each, "/app.conf"))
        .ends_with(" ");
  };
  for (const auto& [name, service] : project.state) {
    const Release& release = project.ReleaseOf(service);
    const Instances::List live = m.programs.Live(project.IdOf(name));
    if (project.HasWritten(release) && !live.empty() &&
        std::ranges::none_of(live, has_change))
      project.written_uploads.erase(release.upload);
  }
  return project;
}

void CheckConsent(Model& m, const Project& before, const State& after,
                  const Exit& exit) {
  if (!before.DropsMount(before.state, after)) return;
  // These kinds of storage are left with a warning.
  State guarded = before.state;
  std::erase_if(guarded, [&](const auto& each) {
    return before.ReleaseOf(each.second).storage >= Storage::kImageVolume;
  });
  m.checks.Always("a service leaves its data only when it is told to",
                  absl::StrContains(exit.command, "--replace") ||
                      (absl::StrContains(exit.output, "data: ") &&
                       !before.DropsMount(guarded, after)),
                  exit.output);
}

// A migration that was stopped before it had succeeded is still due.
bool IsMigrationDue(Model& m, const Project& project, const State& state) {
  const auto has_succeeded = [&](const Instance& each) {
    return each.app == project.IdOf(kMigration) && each.wait_status == 0 &&
           !project.overtaken_runs.contains(each.spec.id) &&
           each.revision == project.ReleaseOf(state.at(kMigration)).container;
  };
  return state.contains(kMigration) &&
         std::ranges::any_of(
             state,
             [](const auto& each) { return each.second.replicas == 0; }) &&
         std::ranges::none_of(m.stack.instances.history(), has_succeeded);
}

// A command has replaced the service's containers, and has exited with 0.
void CheckReplacement(Model& m, const Project& project, const std::string& name,
                      const State& before, const Exit& exit) {
  const Service& service = project.state.at(name);
  const Release& release = project.ContainerOf(service);
  const std::string app = project.IdOf(name);
  if (service.replicas > 0)
    m.checks.Always("the deployment of a defect fails", release.may_have_worked,
                    "r", release.container, " ", Describe(release.defect));
  const auto started = std::ranges::count_if(
      m.stack.instances.history(), [&](const Instance& each) {
        return each.app == app && each.revision == release.container &&
               (name != kMigration || each.wait_status == 0);
      });
  // A rollback runs no earlier migration again.
  if (name != kScheduled && name != kGlobal &&
      (name != kMigration || !absl::StrContains(exit.command, "rollback")))
    m.checks.Always("after exit status 0, the new instances have started",
                    started >= service.replicas, app, ": ", exit.output);
  for (const Instance* each : m.stack.instances.Running(app)) {
    if (before.contains(name) && m.IsInTouch(*each->host))
      m.checks.Always(
          "after exit status 0, no old instance runs within reach",
          each->revision != project.ReleaseOf(before.at(name)).container,
          each->ToString());
  }
}

void CheckSpread(Model& m, const std::string& app, io::Instant since) {
  const Instances::List all = m.programs.Live(app);
  if (all.size() < 2 || m.stack.faults.lasting() ||
      std::ranges::any_of(
          all, [&](const Instance* each) { return each->started < since; }))
    return;
  // An instance follows the volume that it has had before.
  if (std::ranges::any_of(m.data.volumes, [&](const auto& each) {
        return each.second.app == app && each.second.found.size() > 1;
      }))
    return;
  m.checks.WhenCalm(
      "new instances are spread over hosts", since,
      std::ranges::count(all, all[0]->host, &Instance::host) < std::ssize(all),
      all[0]->ToString());
}

// A service that ran before the command was down only if the plan said so.
void CheckOutage(Model& m, const std::string& app, const Exit& exit) {
  io::Instant served_until = exit.began;
  for (const Instance& each : m.stack.instances.history()) {
    // A process that has just started may not have served yet.
    if (each.app == app && each.started <= exit.began &&
        each.started > exit.began - 2s)
      return;
    if (each.app == app && each.started <= served_until)
      served_until = std::max(served_until, each.ended.value_or(m.now()));
  }
  m.checks.WhenCalm("a plan announces each outage", exit.began,
                    served_until == m.now() ||
                        absl::StrContains(exit.output, "outage: " + app),
                    app, ": ", exit.output);
}

void CheckCanaries(Model& m, const Project& project, const Exit& exit) {
  m.checks.Always("only canaries hold a deployment",
                  std::ranges::any_of(project.releases,
                                      [](const auto& each) {
                                        return each.second.has_canary &&
                                               each.second.promote_seconds == 0;
                                      }),
                  exit.output);
}

// `request` has made `project` of `before`, and has exited with 0.
void CheckServices(Model& m, Project& project, const Project& before,
                   const Request& request, const Exit& exit) {
  const bool was_hindered =
      m.evidence.ShowsHindrance(exit.began, project.IdOf(""));
  for (const auto& [name, service] : project.state) {
    const bool is_new = !before.state.contains(name) ||
                        &project.ContainerOf(before.state.at(name)) !=
                            &project.ContainerOf(service);
    if (is_new) project.halfway.erase(name);
    if (is_new) CheckReplacement(m, project, name, before.state, exit);
    if (!request.services.contains(name) || was_hindered) continue;
    const std::string deviation = CompareProcesses(m, project, name);
    m.checks.WhenCalm("after exit status 0, all instances run", exit.began,
                      deviation.empty(), deviation);
    if (!before.state.contains(name)) {
      CheckSpread(m, project.IdOf(name), exit.began);
    } else if (before.steady.contains(name) && !IsOptional(name) &&
               before.state.at(name).replicas > 0 && service.replicas > 0) {
      CheckOutage(m, project.IdOf(name), exit);
    }
  }
}

// Scaling and restarting make no revision. A project's rollback during an
// upgrade therefore returns all services, whatever else has joined it.
void CheckWholeRollback(Model& m, const Project& project, const Project& before,
                        const Exit& exit) {
  if (before.commits.empty() || !project.halfway.empty() ||
      !exit.command.starts_with("mesos rollback " + project.name) ||
      project.history.may_name_version ||
      project.commits.size() != before.commits.size() + 1)
    return;
  const Commit& upgrade = before.commits.front();
  const auto has_joined = [&](const Commit& each) {
    return each.kind == Commit::Kind::kEdit &&
           (&each == &upgrade || HaveSameReleases(each.before, before.state));
  };
  const bool has_stop =
      before.HasLately([](const std::string&, const Service& each) {
        return each.replicas == 0;
      });
  if (!std::ranges::all_of(before.commits, has_joined) || has_stop ||
      HaveSameReleases(upgrade.before, before.state) ||
      HasEndedByItself(m, upgrade))
    return;
  m.checks.WhenCalm("a rollback during an upgrade returns all of its services",
                    upgrade.requested,
                    HaveSameReleases(upgrade.before, project.state),
                    ToString(project.state), " instead of ",
                    ToString(upgrade.before), ": ", exit.output);
}

// The job's release if it is new, and so is one that cannot work. Otherwise 0.
int UnverifiedJob(Model& m, const Project& project, const State& file) {
  const auto is_new = [&](const Service& each) {
    return project.ContainerOf(each).written_at >= m.step_began();
  };
  const bool fails = std::ranges::any_of(file, [&](const auto& each) {
    return is_new(each.second) &&
           !project.ContainerOf(each.second).may_have_worked;
  });
  return fails && file.contains(kScheduled) && is_new(file.at(kScheduled))
             ? file.at(kScheduled).release
             : 0;
}

std::string DrawFlags(Model& m, const Project& project,
                      const Request& request) {
  std::string flags = m.overlaps() ? " --detach" : "";
  if (m.Chance(project.open_commands > 0 ? 50 : 15 * m.Knob("force")) ||
      request.forces)
    flags += absl::StrContains(request.line, "--force") ? "" : " --force";
  if ((request.line.starts_with("deploy") ||
       request.line.starts_with("rollback")) &&
      project.MayDropMount(request.effect) && (m.is_careful() || m.Chance(70)))
    flags += " --replace-volumes";
  return flags;
}

// Runs the command. It stays among the project's requests if it may yet arrive.
Exit Send(Model& m, Project& project, Request& request) {
  request.began = m.now();
  request.line += DrawFlags(m, project, request);
  project.unverified_job = request.unverified_job;
  if (IsMigrationDue(m, project, project.state))
    project.steady.erase(kMigration);
  ++project.open_commands;
  const auto own = project.requests.insert(project.requests.end(), request);
  const Exit exit = m.Run(request.line);
  m.clients.EndDeployment(exit.status.ok() && !exit.held() && !m.overlaps());
  request.commits = own->commits;
  own->is_lost =
      !m.was_refused &&
      ((!exit.status.ok() && own->commits == 0 &&
        (exit.was_interrupted() || !m.checks.IsCalmSince(exit.began))) ||
       (absl::StrContains(exit.output, "retrying") &&
        !m.checks.IsCalmSince(exit.began)));
  if (m.was_refused) {
    m.checks.Always("a refused command commits nothing",
                    own->commits == 0 || project.requests.size() > 1,
                    exit.output);
    if (project.commits.empty() || project.open_commands > 1)
      --project.open_commands;
  } else if (own->commits == 0) {
    // A change of the history alone has no record of its own.
    if (!exit.status.ok()) project.history.predicted.reset();
    Predict(m, project, request);
  }
  if (!own->is_lost) project.requests.erase(own);
  return exit;
}

// A command that has not done all of its work leaves instances of two releases.
void MayLookAtMixture(Model& m, const Project& project,
                      const Request& request) {
  if (project.is_group || request.commits == 0 || !m.checks.is_calm() ||
      !m.Has("mixture", m.Knob("steps-laws")))
    return;
  for (const std::string& name : request.services) {
    const Instances::List live = m.programs.Live(project.IdOf(name));
    if (!live.empty() && !IsOneShot(name)) return ReadContainers(m, *live[0]);
  }
}

// The user skips the verification of some correct files, and may then expect
// nothing of requests.
void WatchRequests(Model& m, const Project& project, const State& file,
                   Request& request) {
  if (!project.IsDefective(file)) {
    if (m.Knob("no-verify") != 0 && !m.is_careful() && !m.Chance(70))
      return absl::StrAppend(&request.line, " --no-verify");
    m.traffic.Plan(project, file);
  }
  if (m.is_authorized()) m.clients.BeginDeployment(project, file);
}

}  // namespace

std::set<std::string> AllServices() {
  return {std::begin(kServices), std::end(kServices)};
}

std::set<std::string> Differences(const State& a, const State& b) {
  std::set<std::string> names;
  for (const char* name : kServices) {
    if (a.contains(name) != b.contains(name) ||
        (a.contains(name) && a.at(name) != b.at(name)))
      names.insert(name);
  }
  return names;
}

bool Apply(Model& m, Project& project, Request request) {
  if (!m.is_authorized()) return m.Completes(request.line);
  if (request.effect) {
    request.effect = [effect = request.effect](State& state) {
      effect(state);
      if (state.contains(kMigration)) state[kMigration].replicas = 1;
    };
  }
  const Project before = WithPresentData(m, project);
  const Exit exit = Send(m, project, request);
  if (exit.held()) CheckCanaries(m, project, exit);
  if (request.commits > 0) CheckWholeRollback(m, project, before, exit);
  const bool is_alone = before.open_commands == 0 && !m.overlaps();
  if (exit.status.ok() && request.effect &&
      (request.commits == 0 ? project.commits.size() == before.commits.size()
                            : is_alone)) {
    State predicted = project.state;
    request.effect(predicted);
    m.checks.Always("after exit status 0, the change is in effect",
                    Matches(predicted, project.state), project.name, " has ",
                    ToString(project.state), " instead of ",
                    ToString(predicted));
  }
  if (!exit.status.ok() || exit.held() || m.overlaps())
    MayLookAtMixture(m, project, request);
  if (m.overlaps() || !Observe(m, project) || !exit.status.ok() ||
      exit.held() || !is_alone)
    return false;
  CheckConsent(m, before, project.state, exit);
  CheckServices(m, project, before, request, exit);
  return true;
}

bool Deploy(Model& m, Project& project, State file, bool forces) {
  // A file cannot say that a global service is stopped.
  if (file.contains(kGlobal)) file[kGlobal].replicas = 1;
  const std::string path = WriteFile(m.stack, project, file);
  Request request = {
      (project.is_group ? "deploy " : "deploy --remove-orphans ") + path,
      [file](State& state) { state = file; }, Differences(project.state, file)};
  request.predict = std::bind_front(PredictFile, std::cref(project), file);
  if (file.contains(kMigration) && IsMigrationDue(m, project, project.state))
    request.services.insert(kMigration);
  request.forces = forces;
  request.unverified_job = UnverifiedJob(m, project, file);
  request.services.insert(project.labelled_pods.begin(),
                          project.labelled_pods.end());
  m.Note(absl::StrCat("the file of ", project.name, " has ", ToString(file)));
  if (m.is_authorized()) project.file = file;
  if (IsSound(m, project)) WatchRequests(m, project, file, request);
  return Apply(m, project, std::move(request));
}

}  // namespace quorate::sim::stack::model
