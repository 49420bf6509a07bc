// The user edits, deploys, scales, stops and rolls back projects.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

Facts UnlessDeployed(const Project& project, const std::string& name = "") {
  return If(std::ranges::any_of(project.possible,
                                [&](const State& each) {
                                  return name.empty() ? each.empty()
                                                      : !each.contains(name);
                                }),
            kMissing);
}

// Some releases fail from their start, and others only for a time.
void Spoil(Model& m, Project& project, const State& file,
           const std::string& name) {
  Release& release = project.releases.at(file.at(name).release);
  const Defect defect = DrawDefect(m, release);
  if (m.Chance(20))
    return BeginEpisode(m, {defect, project.IdOf(name), nullptr, m.now(),
                            m.now() + m.AnyOutage()});
  if (m.is_short()) release.deadline_seconds = 12 + release.uptime_seconds;
  GiveDefect(m, release, defect);
  release.may_have_worked = IsOfPort(defect) && !release.needs_main_port();
}

// Deploys an edit, with a new release of `optional` unless that is null.
bool DeployEdit(Model& m, const char* optional, int defect_percent,
                bool builds = false) {
  Project& project = m.AnyProject();
  if (project.is_group && (optional != nullptr || builds)) return false;
  State file = EditedFile(m, project);
  std::string name = optional == kMigration
                         ? "web"
                         : m.OneOf<std::string>({"api", "db", "web", "web"});
  if (optional != nullptr) Renew(m, project, file, optional);
  Release& edited = Renew(m, project, file, name);
  edited.is_built |= builds && edited.storage != Storage::kImageVolume;
  if (optional == kMigration || optional == kGlobal) name = optional;
  if (m.Chance(defect_percent)) Spoil(m, project, file, name);
  Deploy(m, project, file);
  return true;
}

// Docker would keep the container, so no process has a cause to end.
bool EditPolicy(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  State file = project.open_commands == 0 ? project.state : project.file;
  if (project.is_group || IsOptional(name) || !file.contains(name) ||
      project.IsDefective(file.at(name)))
    return false;
  CompleteFile(m, project, file);
  EditInPlace(m, project, file, name);
  Release& edited = project.releases.at(file.at(name).release);
  // Without the published port, the containers would get another $PORT.
  edited.is_misrouted = m.Knob("steps-ports") != 0 && edited.port != 0 &&
                        !edited.host_name.empty() && m.Has("wrong route", 60);
  if (edited.is_misrouted && m.is_short()) edited.deadline_seconds = 15;
  Deploy(m, project, file);
  return true;
}

// No process has a cause to end, but the version gets the new comment.
bool DeployAgain(Model& m) {
  Project& project = m.AnyProject();
  State file = project.open_commands == 0 ? project.state : project.file;
  CompleteFile(m, project, file);
  project.comment += m.Draw(0, 2);
  const io::Instant began = m.now();
  if (!Deploy(m, project, file) || !project.state_is_version) return true;
  const Exit exit = m.Run("files " + project.name);
  m.checks.WhenCalm(
      "a project has the files of its last deployment", began,
      absl::StrContains(exit.output,
                        absl::StrCat("# Edit ", project.comment, "\n")),
      exit.output);
  return true;
}

// The files of the current version are those that made it.
bool PrintFiles(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  if (project.open_commands > 0 || project.state.empty()) return false;
  const Exit exit =
      m.Run("files " + project.name, If(!project.state_is_version, kNoVersion));
  if (!exit.status.ok() || absl::StrContains(exit.output, "warning"))
    return true;
  for (const auto& [name, service] : project.state) {
    m.checks.Always(
        "a version keeps its files",
        absl::StrContains(exit.output, absl::StrCat(R"("RELEASE": ")",
                                                    service.release, "\"")),
        ToString(project.state), ": ", exit.output);
  }
  return true;
}

bool Scale(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  int count = m.Chance(20) ? 0 : m.Draw(1, 3);
  // Replicas would share such a volume.
  for (const State& each : project.possible) {
    if (each.contains(name) && IsSingle(name, project.ReleaseOf(each.at(name))))
      count = std::min(count, 1);
  }
  Apply(m, project,
        {absl::StrCat("scale ", project.IdOf(name), " ", count),
         [=](State& state) {
           if (state.contains(name)) state[name].replicas = count;
         },
         {name},
         UnlessDeployed(project, name)});
  return true;
}

bool Restart(Model& m) {
  Project& project = m.AnyProject();
  const std::string name =
      m.Chance(50) || project.is_group ? m.AnyService(project) : "";
  const std::set<std::string> names =
      name.empty() ? AllServices() : std::set{name};
  Instances::List before;
  for (const std::string& each : names) {
    std::ranges::copy(m.programs.Live(project.IdOf(each)),
                      std::back_inserter(before));
  }
  if (before.empty()) return false;
  const io::Instant began = m.now();
  if (project.pods.contains(name)) project.labelled_pods.insert(name);
  const bool may_pull = std::ranges::any_of(
      project.releases, [](const auto& each) { return each.second.moves_tag; });
  const Kiosk kiosk(m.stack);
  const std::string identity = kiosk.IdentityOf(*before[0]);
  const bool is_in_place =
      project.steady.contains(name) && !project.is_group &&
      project.state.contains(name) &&
      !RestartsStartFirst(project.ReleaseOf(project.state.at(name)));
  // A stopped service may still have a process on a host that is cut off.
  const Effect starts_stopped = [&](State& state) {
    if (!project.is_group && state.contains(name) && state[name].replicas == 0)
      state[name].replicas = Service::kAnyCount;
  };
  if (!Apply(m, project,
             {(may_pull ? "restart --no-pull " : "restart ") +
                  (name.empty() ? project.name : project.IdOf(name)),
              starts_stopped, names, UnlessDeployed(project, name),
              /*restarts=*/true}))
    return true;
  const Instances::List after = m.programs.Live(before[0]->app);
  if (is_in_place && before.size() == 1 && after.size() == 1 &&
      after[0]->host == before[0]->host)
    m.checks.WhenCalm("a restart keeps the name and the files", began,
                      kiosk.IdentityOf(*after[0]) == identity &&
                          before[0]->ended <= after[0]->started,
                      kiosk.IdentityOf(*after[0]), " instead of ", identity);
  for (const Instance* each : before) {
    if (m.IsInTouch(*each->host) && !IsOneShot(NameOf(each->app)))
      m.checks.Always("a restart ends all processes within reach",
                      each->ended.has_value(), each->ToString());
  }
  return true;
}

bool Stop(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const State before = project.state;
  const bool ran = std::ranges::all_of(
      before, [](const auto& each) { return each.second.replicas > 0; });
  if (before.empty()) return false;
  if (Apply(m, project,
            {"stop " + project.name,
             [](State& state) {
               for (auto& each : state) each.second.replicas = 0;
             },
             AllServices(), UnlessDeployed(project)}) &&
      ran)
    project.stopped = before;
  return true;
}

bool Start(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const bool is_known = project.open_commands == 0;
  if (is_known && std::ranges::none_of(project.state, [](const auto& each) {
        return each.second.replicas == 0;
      }))
    return false;
  const std::optional<State> stopped =
      is_known ? project.stopped : std::nullopt;
  Apply(m, project,
        {"start " + project.name,
         [=](State& state) {
           for (auto& [name, service] : state) {
             if (service.replicas != 0) continue;
             service.replicas = stopped && stopped->contains(name)
                                    ? stopped->at(name).replicas
                                    : Service::kAnyCount;
           }
         },
         AllServices(), If(!stopped, kMissing)});
  return true;
}

bool TakeDown(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  if (project.state.empty()) return false;
  if (Apply(m, project,
            {"down " + project.name, [](State& state) { state.clear(); },
             AllServices(), UnlessDeployed(project)})) {
    project.ForgetHistory();
    project.history_is_complete = true;
  }
  return true;
}

// Its volumes stay, and the next file finds them.
bool DeleteService(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  const bool is_needed =
      name == "db" &&
      project.MayHave([&](const std::string&, const Service& each) {
        return !project.ReleaseOf(each).needs_db.empty();
      });
  const State before = project.state;
  if (m.Knob("steps-expiry") != 0 &&
      m.data.volumes.contains(project.IdOf(name))) {
    Volume& volume = m.data.volumes.at(project.IdOf(name));
    volume.may_be_missing = true;
    volume.requested.insert(0);
  }
  const bool is_deleted =
      Apply(m, project,
            {"delete " + project.IdOf(name),
             [=](State& state) { state.erase(name); },
             {name},
             UnlessDeployed(project, name) | If(is_needed, kInUse)});
  if (m.is_authorized()) project.ForgetHistory();
  if (is_deleted && project.is_group && name == "db" && before.contains(name) &&
      m.Chance(50)) {
    const Service restored = {before.at(name).release, Service::kAnyCount};
    project.Allow([=](State& state) { state[name] = restored; });
    project.changing.insert(name);
    m.Disturb(project.IdOf(name));
    project.has_lost_request =
        !m.Succeeds("volume restore " + project.IdOf(name),
                    FactsOf(m, project)) &&
        !m.checks.is_calm();
  }
  return true;
}

// The UI's buttons undo a deployment, or leave it halfway.
bool Cancel(Model& m) {
  Project& project = m.AnyProject();
  const auto running = m.Deployments(project);
  if (!running || running->empty()) return false;
  project.Allow([](State&) {});
  m.Disturb(project);
  project.halfway = project.changing;
  project.unverified_job = 0;
  const json::Value answer = m.Ask("/v2/deployments/" + m.OneOf(*running) +
                                       (m.Chance(70) ? "?force=true" : ""),
                                   "DELETE");
  project.has_lost_request |= answer.is_null() && !m.checks.is_calm();
  return true;
}

// A rollback has succeeded from the state `before`.
void CheckRollback(Model& m, Project& project, const State& before) {
  for (const auto& [name, service] : project.state) {
    m.checks.Always("a rollback goes further back",
                    !project.undone.contains(service.release) ||
                        project.reused.contains(service.release),
                    ToString(before), " becomes ", ToString(project.state));
    if (before.contains(name) && before.at(name).release > service.release)
      project.undone.insert(before.at(name).release);
  }
}

// A rollback may take a service from its volume.
Facts FactsOfRollback(const Project& project) {
  Facts facts = 0;
  for (const State& from : project.possible) {
    for (const State& to : project.earlier_states)
      facts |= If(project.DropsMount(from, to), kLosesData);
  }
  return facts;
}

// Rolls back to a version that the user cannot predict.
void RollBackBlindly(Model& m, Project& project, const std::string& subject) {
  const State before = project.state;
  if (m.is_authorized()) project.AllowAnyEarlierState();
  const bool has_succeeded =
      Apply(m, project,
            {"rollback " + subject, [](State&) {}, AllServices(),
             kNoVersion | kMissing | FactsOfRollback(project)});
  if (m.is_authorized()) project.ForgetHistory();
  if (has_succeeded) CheckRollback(m, project, before);
}

// Rolls back to `target`, and drops the versions that this undoes.
void RollBackTo(Model& m, Project& project, const std::string& subject,
                State target) {
  const State before = project.state;
  for (auto& [name, service] : target) {
    // Each replica can get its own copy of an image's volume.
    const Release& release = project.ReleaseOf(service);
    if (IsSingle(name, release) &&
        (release.storage != Storage::kImageVolume || release.has_canary))
      service.replicas = std::min(service.replicas, 1);
  }

  if (!Apply(m, project,
             {"rollback " + subject, [target](State& state) { state = target; },
              Differences(before, target),
              If(project.DropsMount(before, target), kLosesData)}))
    return;
  CheckRollback(m, project, before);
  std::vector<Project::Version>& history = project.history;
  const auto is_undone = [&](const Project::Version& version) {
    return std::ranges::any_of(version.state, [&](const auto& each) {
      return target.contains(each.first) &&
             each.second.release > target.at(each.first).release;
    });
  };
  for (; !history.empty() && is_undone(history.back()); history.pop_back()) {
    // Another service can still return to its release in that version.
    if (Differences(history.back().state, target).size() > 1 &&
        subject != project.name)
      return project.ForgetHistory();
  }
  if (history.empty() || !HaveSameReleases(history.back().state, target))
    return;
  // A version that differs only in its replicas is one of its own.
  if (subject != project.name && !history.back().resized.empty())
    return project.ForgetHistory();
  history.pop_back();
}

bool KnowsHistory(Model& m, Project& project) {
  return (FactsOf(m, project) & (kDeploying | kDefect | kNotRunning)) == 0 &&
         project.state_is_version &&
         std::ranges::all_of(project.state, [](const auto& each) {
           return each.second.replicas > 0;
         });
}

// Services keep their replicas, unless a file has changed them since.
bool RollBackProject(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const bool knows = KnowsHistory(m, project);
  if (knows && project.history.empty() && project.history_is_complete) {
    const Exit exit =
        m.Run("rollback " + project.name, kNoVersion | UnlessDeployed(project));
    m.checks.Always("a rollback needs an earlier version", !exit.status.ok(),
                    exit.output);
    return true;
  }
  if (!knows || project.history.empty()) {
    RollBackBlindly(m, project, project.name);
    return true;
  }
  auto [target, resized] = project.history.back();
  for (auto& [name, service] : target) {
    service.replicas = resized.contains(name) || !project.state.contains(name)
                           ? Service::kAnyCount
                           : project.state.at(name).replicas;
  }
  RollBackTo(m, project, project.name, target);
  return true;
}

bool RollBackService(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  State target;
  if (KnowsHistory(m, project) && project.state.contains(name)) {
    for (const Project::Version& version : project.history) {
      if (!version.state.contains(name)) {
        target.clear();
      } else if (version.state.at(name).release !=
                 project.state.at(name).release) {
        target = project.state;
        target[name].release = version.state.at(name).release;
      }
    }
  }
  target.empty() ? RollBackBlindly(m, project, project.IdOf(name))
                 : RollBackTo(m, project, project.IdOf(name), target);
  return true;
}

bool RollBackToNamedVersion(Model& m) {
  Project& project = m.AnyProject();
  json::Value::Array versions = VersionsOf(m, project);
  // The audit redeems only a version that can work.
  std::erase_if(versions, [&](const json::Value& each) {
    return m.is_careful() &&
           project.IsDefective(StateOf(project, each["definitions"]));
  });
  if (versions.size() < 2) return false;
  const json::Value version = m.OneOf(versions);
  State target = StateOf(project, version["definitions"]);
  for (auto& [name, service] : target) service.replicas = Service::kAnyCount;
  project.may_mix = true;
  project.undone.clear();
  Apply(
      m, project,
      {absl::StrCat("rollback ", project.name, " ", version["version"].AsInt()),
       [target](State& state) { state = target; }, AllServices(),
       FactsOfRollback(project) | UnlessDeployed(project)});
  if (m.is_authorized()) project.ForgetHistory();
  return true;
}

}  // namespace

bool PromoteCanaries(Model& m, Project& project) {
  if (m.Knob("canaries") == 0) return false;
  const json::Value all = m.Ask("/v2/quorate/apps/" + project.name);
  for (const json::Value& app : all["apps"].items()) {
    if (app["canary"]["state"].AsString() != "held") continue;
    m.Completes(absl::StrCat("promote ", app["id"].AsString(),
                             m.Chance(30) ? " --force" : ""),
                FactsOf(m, project));
    return true;
  }
  return false;
}

void UndoUpgrade(Model& m, Project& project, const std::string& id) {
  RollBackBlindly(m, project, id);
}

void RedeemVersion(Model& m) {
  if (m.Chance(50) || !Start(m)) RollBackToNamedVersion(m);
}

std::vector<Step> ProjectSteps() {
  return {
      {"step-deploy", 8, [](Model& m) { return DeployEdit(m, nullptr, 0); }},
      {"step-deploy-defect", 5,
       [](Model& m) { return DeployEdit(m, nullptr, 100); }},
      {"step-scale", 5, Scale},
      {"step-restart", 2, Restart},
      {"step-stop", 1, Stop},
      {"step-start", 6, Start},
      {"step-down", 1, TakeDown},
      {"step-cancel", 10, Cancel},
      {"step-roll-back", 4, RollBackProject},
      {"step-roll-back-service", 3, RollBackService},
      {"step-roll-back-to", 1, RollBackToNamedVersion},
      {"step-project-job", 3,
       [](Model& m) { return DeployEdit(m, kScheduled, 30); }},
      {"step-deploy-again", 3, DeployAgain},
      {"step-files", 2, PrintFiles},
      {"step-build", 3,
       [](Model& m) { return DeployEdit(m, nullptr, 0, /*builds=*/true); }},
      {"step-migrate", 3,
       [](Model& m) { return DeployEdit(m, kMigration, 40); }},
      {"step-global", 2, [](Model& m) { return DeployEdit(m, kGlobal, 25); }},
      {"step-edit-policy", 2, EditPolicy},
      {"step-delete", 2, DeleteService},
      {"step-promote", 10,
       [](Model& m) { return PromoteCanaries(m, m.AnyProject()); }}};
}

}  // namespace quorate::sim::stack::model
