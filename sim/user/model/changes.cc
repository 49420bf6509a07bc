#include "sim/user/model/changes.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "sim/user/model/files.h"
#include "sim/user/model/history.h"
#include "sim/user/model/observation.h"

namespace quorate::sim::stack::model {
namespace {

// A deployment that brings back a service while it is being deleted, and then
// fails, returns to what still ran. If the service's last upgrade had failed
// halfway, that is the release before it.
void AllowReturnBeforeFailedUpgrade(Model& m, Project& project,
                                    const Effect& effect) {
  for (const std::string& name : project.halfway) {
    const auto brings_it_back = [&](State each) {
      if (each.contains(name)) return false;
      effect(each);
      return each.contains(name);
    };
    if (!project.state.contains(name) ||
        std::ranges::none_of(project.possible, brings_it_back))
      continue;
    for (const Instance* each : m.programs.Live(project.IdOf(name))) {
      State state = project.state;
      if (project.ReleaseOf(state.at(name)).container == each->revision ||
          !project.releases.at(each->revision).may_have_worked)
        continue;
      state.at(name).release = each->revision;
      project.possible.insert(std::move(state));
    }
  }
}

bool KeepsContainers(const Project& project, const std::string& name) {
  return project.state.contains(name) &&
         std::ranges::all_of(project.possible, [&](const State& next) {
           return next.contains(name) &&
                  next.at(name).replicas == project.state.at(name).replicas &&
                  &project.ContainerOf(next.at(name)) ==
                      &project.ContainerOf(project.state.at(name));
         });
}

void CheckConsent(Model& m, const Project& project, State before,
                  const Exit& exit) {
  if (!project.DropsMount(before, project.state)) return;
  // These kinds of storage are left with a warning.
  std::erase_if(before, [&](const auto& each) {
    return project.ReleaseOf(each.second).storage >= Storage::kImageVolume;
  });
  m.checks.Always("a service leaves its data only when it is told to",
                  absl::StrContains(exit.command, "--replace") ||
                      (absl::StrContains(exit.output, "data: ") &&
                       !project.DropsMount(before, project.state)),
                  exit.output);
}

// A migration that was stopped before it had succeeded is still due.
bool IsMigrationDue(Model& m, const Project& project, const State& state) {
  const auto has_succeeded = [&](const Instance& each) {
    return each.app == project.IdOf(kMigration) && each.wait_status == 0 &&
           each.revision == project.ReleaseOf(state.at(kMigration)).container;
  };
  return state.contains(kMigration) &&
         std::ranges::any_of(
             state,
             [](const auto& each) { return each.second.replicas == 0; }) &&
         std::ranges::none_of(m.stack.instances.history(), has_succeeded);
}

// Whether `after` gives the storage of a service in `before` another image.
bool ChangesImageOnData(const Project& project, const State& before,
                        const State& after, const std::string& name) {
  if (project.is_group || !before.contains(name) || !after.contains(name))
    return false;
  const Release& old = project.ContainerOf(before.at(name));
  const Release& next = project.ContainerOf(after.at(name));
  return &old != &next && old.storage != Storage::kNone &&
         next.storage != Storage::kNone;
}

// The rollback of a deployment that has ended a stop starts the services with
// the numbers that they last had.
void AllowStartOfEarlierRevisions(Project& project) {
  State state = project.state;
  for (auto& [name, service] : state) {
    if (service.replicas == 0 && project.history.rules.Has(name))
      service.replicas =
          project.history.rules.experience
              .at(project.history.rules.services.at(name).revision().number)
              .ran;
  }
  project.possible.insert(std::move(state));
}

// Records what the command may do. Returns the facts that bear on it.
Facts Permit(Model& m, Project& project, const Change& change,
             const Effect& effect) {
  const bool was_known = project.open_commands == 0;
  AllowReturnBeforeFailedUpgrade(m, project, effect);
  project.Allow(effect);
  Facts facts =
      (FactsOf(m, project) & ~If(was_known, kDeploying)) | change.facts;
  for (auto& [name, volume] : m.data.volumes) {
    if (!volume.may_be_missing || &m.ProjectOf(name) != &project) continue;
    facts |= kLosesData;
    // A schedule needs either its volume or its service.
    for (const State& each : project.possible)
      volume.is_scheduled &= each.contains(NameOf(volume.app));
  }

  project.hindrances |= facts & kBlocking;
  if (IsMigrationDue(m, project, project.state))
    project.steady.erase(kMigration);
  // A start that fails spares the services that it has started.
  project.may_mix |= std::ranges::any_of(project.state, [](const auto& each) {
    return each.second.replicas == 0;
  });
  if (!project.is_group) AllowStartOfEarlierRevisions(project);
  for (const std::string& name : was_known ? change.services : AllServices()) {
    // A failed deployment spares the new services that have started, the
    // orphans, and the new images that have run on data.
    project.may_mix |=
        std::ranges::any_of(project.possible, [&](const State& each) {
          return each.contains(name) != project.state.contains(name) ||
                 ChangesImageOnData(project, project.state, each, name);
        });
    project.changing.insert(name);
    if (was_known && !change.restarts && !project.is_group &&
        !IsOneShot(name) && KeepsContainers(project, name)) {
      m.traffic.Disturb(project.IdOf(name), 0);
      continue;
    }
    project.steady.erase(name);
    const bool may_fail =
        project.MayHave([&](const std::string& id, const Service& each) {
          return id == name && project.IsDefective(each);
        });
    may_fail ? m.traffic.Disturb(project.IdOf(name))
             : m.traffic.OnRolling(project, name);
  }
  return facts;
}

// Notes the deployment that the command has started, or may have.
void RecordOutcome(Model& m, Project& project, const Exit& exit) {
  const std::vector<std::string> words =
      absl::StrSplit(exit.output, absl::ByAnyChar(" \n"));
  bool has_started = false;
  for (size_t i = 2; i < words.size(); ++i) {
    if (words[i - 2] != "deployment" || words[i] != "started") continue;
    project.deployments[words[i - 1]] = exit.began;
    has_started = true;
  }
  if (!m.checks.IsCalmSince(exit.began) &&
      (absl::StrContains(exit.output, "retrying") ||
       (!has_started && !exit.status.ok()))) {
    project.has_lost_request = true;
    if (!exit.status.ok() || m.overlaps()) project.halfway = project.changing;
  }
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

// A deployment has failed for a defect. `wanted` is what it was to deploy.
void CheckNoDowngrade(Model& m, const Project& before, const State& wanted,
                      const State& shown, const Exit& exit) {
  for (const auto& [name, service] : wanted) {
    const Release& release = before.ReleaseOf(service);
    if (!ChangesImageOnData(before, before.state, wanted, name) ||
        release.storage > Storage::kTwoVolumes ||
        release.storage != before.ReleaseOf(before.state.at(name)).storage ||
        before.IsDefective(service) || release.deadline_seconds != 0)
      continue;
    const bool has_run = std::ranges::any_of(
        m.stack.instances.history(),
        [&, app = before.IdOf(name)](const Instance& each) {
          return each.app == app && each.revision == release.container &&
                 each.started > exit.began;
        });
    m.checks.WhenCalm(
        "no other service's failure downgrades a database", exit.began,
        !has_run ||
            (shown.contains(name) && shown.at(name).release == service.release),
        name, " in ", ToString(shown), ": ", exit.output);
  }
}

void CheckSpread(Model& m, const std::string& app, io::Instant since) {
  const Instances::List all = m.programs.Live(app);
  if (all.size() < 2 || m.stack.faults.lasting() ||
      std::ranges::any_of(
          all, [&](const Instance* each) { return each->started < since; }))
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

// `change` has made `project` of `before`, and has exited with 0.
void CheckServices(Model& m, Project& project, const Project& before,
                   const Change& change, Facts facts, const Exit& exit) {
  for (const auto& [name, service] : project.state) {
    const bool is_new = !before.state.contains(name) ||
                        &project.ContainerOf(before.state.at(name)) !=
                            &project.ContainerOf(service);
    if (is_new) project.halfway.erase(name);
    if (is_new) CheckReplacement(m, project, name, before.state, exit);
    if (!change.services.contains(name) || (facts & kBlocking) != 0) continue;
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

std::string DrawFlags(Model& m, const Project& project, const Change& change) {
  std::string flags = m.overlaps() ? " --detach" : "";
  if (m.Chance(project.open_commands > 0 ? 50 : 15 * m.Knob("force")) ||
      change.forces)
    flags += " --force";
  if ((change.facts & kLosesData) != 0 && (m.is_careful() || m.Chance(70)))
    flags += " --replace-volumes";
  return flags;
}

// The user skips the verification of some correct files, and is then promised
// nothing about requests.
void WatchRequests(Model& m, const Project& project, const State& file,
                   Change& change) {
  if (!project.IsDefective(file)) {
    if (m.Knob("no-verify") != 0 && !m.is_careful() && !m.Chance(70))
      return absl::StrAppend(&change.line, " --no-verify");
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

bool Apply(Model& m, Project& project, const Change& change) {
  if (!m.is_authorized()) return m.Completes(change.line, 0);
  // No command changes the number of a migration's runs.
  const Effect effect = [&change](State& state) {
    change.effect(state);
    if (state.contains(kMigration)) state[kMigration].replicas = 1;
  };
  const Project before = project;
  const bool was_known = project.open_commands == 0;
  auto predicted_history = project.history.predicted;
  if (predicted_history && !change.predict(*predicted_history))
    predicted_history.reset();
  const std::string flags = DrawFlags(m, project, change);
  const Facts facts = Permit(m, project, change, effect);
  project.unverified_job = change.unverified_job;
  const Exit exit =
      m.Run(change.line + flags,
            facts & ~If(absl::StrContains(flags, "--replace"), kLosesData));
  m.clients.EndDeployment(exit.status.ok() && !exit.held() && !m.overlaps());
  if (m.was_refused) {
    project.possible = before.possible;
    project.open_commands = before.open_commands;
    project.history.predicted = before.history.predicted;
  } else {
    RecordOutcome(m, project, exit);
  }
  if (exit.held()) CheckCanaries(m, project, exit);
  const bool is_done = exit.status.ok() && !exit.held() && !m.overlaps();
  if (is_done && was_known) {
    project.Require(effect);
    project.history.predicted = std::move(predicted_history);
  }
  if (m.overlaps() || !Observe(m, project)) return false;
  if (!is_done) {
    State wanted = before.state;
    effect(wanted);
    if (was_known && project.ailing.empty() && (facts & kBlocking) == kDefect)
      CheckNoDowngrade(m, before, wanted, project.state, exit);
    return false;
  }
  State predicted = project.state;
  effect(predicted);
  m.checks.Always("after exit status 0, the change is in effect",
                  Matches(predicted, project.state), project.name, " has ",
                  ToString(project.state), " instead of ", ToString(predicted));
  if (!was_known) return false;
  CheckConsent(m, project, before.state, exit);
  CheckServices(m, project, before, change, facts, exit);
  return true;
}

bool Deploy(Model& m, Project& project, State file, bool forces) {
  // A file cannot say that a global service is stopped.
  if (file.contains(kGlobal)) file[kGlobal].replicas = 1;
  const std::string path = WriteFile(m.stack, project, file);
  const bool was_sound = FactsOf(m, project) == 0 && m.checks.is_calm();
  const State before = project.state;
  Change change = {
      (project.is_group ? "deploy " : "deploy --remove-orphans ") + path,
      [file](State& state) { state = file; }, Differences(before, file)};
  change.predict = std::bind_front(PredictFile, std::cref(project), file);
  if (file.contains(kMigration) && IsMigrationDue(m, project, before))
    change.services.insert(kMigration);
  change.forces = forces;
  change.unverified_job = UnverifiedJob(m, project, file);
  change.services.insert(project.labelled_pods.begin(),
                         project.labelled_pods.end());
  for (const State& each : project.possible)
    change.facts |= If(project.DropsMount(each, file), kLosesData);
  m.Note(absl::StrCat("the file of ", project.name, " has ", ToString(file)));
  if (m.is_authorized()) project.file = file;
  if (was_sound) WatchRequests(m, project, file, change);
  return Apply(m, project, change);
}

}  // namespace quorate::sim::stack::model
