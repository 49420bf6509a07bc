// The user edits, deploys, scales, stops and rolls back projects.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/user/model/advice.h"
#include "sim/user/model/history.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

using Command = std::function<int(specification::Project&)>;

// `command` is the same as `request`, in the specification.
Request Predicted(Request request, Command command) {
  request.predict = [command =
                         std::move(command)](specification::Project& rules) {
    command(rules);
    return true;
  };
  return request;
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
  const bool stays = optional == kScheduled && m.HasVariant("stays", 60);
  edited.pauses_on_failure |= stays && !edited.has_canary;
  Deploy(m, project, file);
  // The user looks away until the job has been due.
  if (stays && project.unverified_job != 0) m.stack.world.RunFor(kPeriod + 15s);
  return true;
}

// The published port of a new version leads to a port that the program lacks.
bool MistypePort(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  State file = project.state;
  if (project.is_group || IsOptional(name) || project.open_commands > 0 ||
      !file.contains(name) || project.IsDefective(file.at(name)))
    return false;
  Release release = project.ReleaseOf(file.at(name));
  // A published port that is new has no predecessor to be compared with.
  if (const int first = project.PortOf(name); m.Has("new port", 50))
    release.port = release.port == first ? first + 10 : first;
  if (release.port == 0 || release.storage != Storage::kNone) return false;
  CompleteFile(m, project, file);
  release.container = release.upload = ++m.last_release;
  release.written_at = m.now();
  release.is_misrouted = release.has_health_check = true;
  release.may_have_worked = release.has_udp = release.publishes_metrics =
      release.has_canary = false;
  release.host_name = "";
  release.host_port = 0;  // One open port would leave it at a warning.
  release.order = "start-first";
  if (m.is_short()) release.deadline_seconds = 15;
  project.releases[release.container] = release;
  file[name] = {release.container, m.Chance(70) ? 1 : file.at(name).replicas};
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
  if (!Deploy(m, project, file) || !project.HasWorkedVersion()) return true;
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
  const Exit exit = m.Run("files " + project.name);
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

bool ScaleAny(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  const int count = m.Chance(20) ? 0 : m.Draw(1, 3);
  // Replicas would share such a volume.
  const auto is_single = [&](const std::string& id, const Service& each) {
    return id == name && IsSingle(name, project.ReleaseOf(each));
  };
  const bool has_limit =
      project.HasLately(is_single) ||
      (project.file.contains(name) && is_single(name, project.file.at(name)));
  Scale(m, project, name, has_limit ? std::min(count, 1) : count);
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
  const Effect starts_stopped = [name,
                                 is_group = project.is_group](State& state) {
    if (!is_group && state.contains(name) && state[name].replicas == 0)
      state[name].replicas = Service::kAnyCount;
  };
  Request request = {(may_pull ? "restart --no-pull " : "restart ") +
                         (name.empty() ? project.name : project.IdOf(name)),
                     starts_stopped, names, /*restarts=*/true};
  // A pod is restarted by an edit of its labels.
  request.predict = [name, is_pod = project.pods.contains(name)](auto& rules) {
    return !is_pod &&
           !(rules.Has(name) && rules.services.at(name).replicas == 0);
  };
  if (!Apply(m, project, request)) return true;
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

bool StopAny(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group || project.state.empty()) return false;
  Stop(m, project);
  return true;
}

bool StartAny(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group ||
      (project.open_commands == 0 &&
       std::ranges::none_of(project.state, [](const auto& each) {
         return each.second.replicas == 0;
       })))
    return false;
  Start(m, project);
  return true;
}

bool TakeAnyDown(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group || project.state.empty()) return false;
  TakeDown(m, project);
  return true;
}

// Its volumes stay, and the next file finds them.
bool DeleteService(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  const State before = project.state;
  if (m.Knob("steps-expiry") != 0 &&
      m.data.volumes.contains(project.IdOf(name))) {
    Volume& volume = m.data.volumes.at(project.IdOf(name));
    volume.may_be_missing = true;
    volume.requested.insert(0);
  }
  const bool is_deleted =
      Apply(m, project,
            Predicted({"delete " + project.IdOf(name),
                       [=](State& state) { state.erase(name); },
                       {name}},
                      [=](auto& rules) { return rules.Delete(name); }));
  if (is_deleted && project.is_group && name == "db" && before.contains(name) &&
      m.Chance(50)) {
    const Service restored = {before.at(name).release, Service::kAnyCount};
    Apply(m, project,
          {"volume restore " + project.IdOf(name),
           [=](State& state) { state[name] = restored; },
           {name}});
  }
  return true;
}

// The UI's buttons undo a deployment, or leave it halfway.
bool Cancel(Model& m) {
  Project& project = m.AnyProject();
  const auto running = m.Deployments(project);
  if (!running || running->empty()) return false;
  ++project.open_commands;
  m.evidence.Note(Condition::kOtherWork, project.IdOf(""));
  m.Disturb(project);
  project.halfway = project.changing;
  project.unverified_job = 0;
  const json::Value answer = m.Ask("/v2/deployments/" + m.OneOf(*running) +
                                       (m.Chance(70) ? "?force=true" : ""),
                                   "DELETE");
  if (answer.is_null() && !m.checks.is_calm())
    project.requests.push_back(
        {.line = "cancel", .effect = [](State&) {}, .is_lost = true});
  return true;
}

// A failed migration stays so, unless no later one has run.
bool PredictRollback(const Project& project, const Command& command,
                     specification::Project& rules) {
  const auto earlier = rules.experience;
  command(rules);
  return IsRestorable(project, rules) &&
         !(rules.Has(kMigration) &&
           earlier.at(rules.services.at(kMigration).revision().number)
               .has_failed);
}

// Rolls back to where `command` leads in the specification.
bool RollBack(Model& m, Project& project, const std::string& words,
              const Command& command, bool names_version = false) {
  KnownHistory& history = project.history;
  Request request = {"rollback " + words, nullptr, AllServices()};
  request.predict =
      std::bind_front(PredictRollback, std::cref(project), command);
  if (project.open_commands == 0) {
    specification::Project rules = history.rules;
    if (command(rules) != specification::kSucceeded ||
        !IsRestorable(project, rules)) {
      m.checks.Always("a rollback needs an earlier version",
                      !m.Succeeds(request.line), m.last_output);
      return false;
    }
    request.effect = [target = StateOf(rules)](State& state) {
      state = target;
    };
    request.services = Differences(project.state, StateOf(rules));
    // The restart of a pod is a revision with the same release.
    for (const auto& [name, service] : rules.services) {
      if (history.rules.Has(name) && service.exists &&
          service.revision().definition !=
              history.rules.services.at(name).revision().definition)
        request.services.insert(name);
    }
  }
  if (m.is_authorized()) {
    history.may_roll_back = true;
    history.may_name_version |= names_version;
  }
  return Apply(m, project, request);
}

bool RollBackAny(Model& m) {
  Project& project = m.AnyProject();
  if (!project.is_group) RollBackProject(m, project);
  return !project.is_group;
}

bool RollBackService(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (!name.empty()) UndoUpgrade(m, project, project.IdOf(name));
  return !name.empty();
}

// The user writes a service anew, with any storage, and takes that back.
bool Regret(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group || project.open_commands > 0) return false;
  State file = project.state;
  const std::string name = m.OneOf<std::string>({"api", "db", "web"});
  if (file.erase(name) == 0 || (name == "api" && project.has_shared_path))
    return false;
  // The storage is drawn as that of a database.
  State other;
  const int number = Renew(m, project, other, "db").container;
  file[name] = other.at("db");
  Release& release = project.releases.at(number);
  release.port = release.host_port = 0;
  release.host_name = "";
  release.is_bound = false;
  CompleteFile(m, project, file);
  if (!Deploy(m, project, file)) return true;
  if (m.Chance(50)) {
    UndoUpgrade(m, project, project.IdOf(name));
  } else {
    RollBackProject(m, project);
  }
  return true;
}

// Returns null unless a drawn Compose project is sound, and has both services.
Project* AnySoundProject(Model& m, const std::string& name) {
  Project& project = m.AnyProject();
  return !project.is_group && m.is_authorized() && IsSound(m, project) &&
                 project.steady.contains("db") &&
                 project.steady.contains(name) &&
                 project.state.contains("db") && project.state.contains(name)
             ? &project
             : nullptr;
}

// A service fails so often that it stays down, and the user works on another.
bool OutliveService(Model& m) {
  const std::string name = m.OneOf<std::string>({"api", "web"});
  Project* const project = AnySoundProject(m, name);
  if (project == nullptr || m.overlaps()) return false;
  State file = project->state;
  CompleteFile(m, *project, file);
  EditInPlace(m, *project, file, name);
  project->releases.at(file.at(name).release).restart = "on-failure:3";
  if (!Deploy(m, *project, file)) return true;
  m.Note(project->IdOf(name) + " crashes until it stays down");
  project->ailing.insert(name);
  m.Disturb(project->IdOf(name));
  for (int i = 0; i < 5; ++i, m.stack.world.RunFor(3s)) {
    for (const Instance* each : m.programs.Live(project->IdOf(name))) {
      if (each->host->up() && Kiosk::AgentOf(*each).running())
        Kiosk::Crash(*each);
    }
  }
  Renew(m, *project, file, "db");
  if (Deploy(m, *project, file) && m.Chance(50)) RollBackProject(m, *project);
  return true;
}

// A forced command meets an upgrade of two services, which is then undone.
bool JoinUpgrade(Model& m) {
  const std::string name = m.OneOf<std::string>({"api", "web"});
  Project* const project = AnySoundProject(m, name);
  if (project == nullptr) return false;
  State file = project->state;
  for (const std::string& each : {name, std::string("db")})
    Renew(m, *project, file, each);
  CompleteFile(m, *project, file);
  m.StopWaiting();
  Deploy(m, *project, file);
  const std::string id = m.OneOf<std::string>({name, "db"});
  if (m.Chance(50) && !IsSingle(id, project->ReleaseOf(file.at(id))) &&
      project->state == file) {
    Scale(m, *project, id, file.at(id).replicas % 3 + 1, /*forces=*/true);
  } else {
    RestartService(m, *project,
                   "restart --no-pull --force " + project->IdOf(id));
  }
  // A rollback is refused while the project has two deployments.
  for (int i = 0; i < 20; ++i, m.stack.world.RunFor(500ms)) {
    const auto running = m.Deployments(*project);
    if (!running || running->size() < 2) break;
  }
  RollBackProject(m, *project);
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
  const int64_t number = m.OneOf(versions)["version"].AsInt();
  RollBack(
      m, project, absl::StrCat(project.name, " ", number),
      [number](auto& rules) { return rules.RollBackTo(number); },
      /*names_version=*/true);
  return true;
}

}  // namespace

bool Scale(Model& m, Project& project, const std::string& name, int count,
           bool forces) {
  Request request = {absl::StrCat("scale ", project.IdOf(name), " ", count),
                     [=](State& state) {
                       if (state.contains(name)) state[name].replicas = count;
                     },
                     {name}};
  request.forces = forces;
  return Apply(m, project, Predicted(request, [=](auto& rules) {
                 return rules.Scale(name, count);
               }));
}

bool Stop(Model& m, Project& project) {
  return Apply(m, project,
               Predicted({"stop " + project.name,
                          [](State& state) {
                            for (auto& each : state) each.second.replicas = 0;
                          },
                          AllServices()},
                         &specification::Project::Stop));
}

// The numbers are those of the history, unless other work has changed that.
bool Start(Model& m, Project& project) {
  specification::Project rules = project.history.rules;
  rules.Start();
  const Effect effect = [&project, was_at_rest = project.open_commands == 0,
                         started = StateOf(rules)](State& state) {
    for (auto& [name, service] : state) {
      if (service.replicas != 0) continue;
      service.replicas = was_at_rest && project.commits.empty()
                             ? started.at(name).replicas
                             : Service::kAnyCount;
    }
  };
  return Apply(m, project,
               Predicted({"start " + project.name, effect, AllServices()},
                         &specification::Project::Start));
}

bool TakeDown(Model& m, Project& project) {
  return Apply(m, project,
               Predicted({"down " + project.name,
                          [](State& state) { state.clear(); }, AllServices()},
                         &specification::Project::Down));
}

bool RollBackProject(Model& m, Project& project) {
  return RollBack(m, project, project.name,
                  [](auto& rules) { return rules.RollBack(); });
}

bool PromoteCanaries(Model& m, Project& project) {
  if (m.Knob("canaries") == 0) return false;
  const json::Value all = m.Ask("/v2/quorate/apps/" + project.name);
  for (const json::Value& app : all["apps"].items()) {
    if (app["canary"]["state"].AsString() != "held") continue;
    m.Completes(absl::StrCat("promote ", app["id"].AsString(),
                             m.Chance(30) ? " --force" : ""));
    return true;
  }
  return false;
}

void UndoUpgrade(Model& m, Project& project, const std::string& id) {
  RollBack(m, project, id,
           [name = NameOf(id)](auto& rules) { return rules.RollBack(name); });
}

void RedeemVersion(Model& m) {
  if (m.Chance(50) || !StartAny(m)) RollBackToNamedVersion(m);
}

std::vector<Step> ProjectSteps() {
  return {
      {"step-deploy", 8, [](Model& m) { return DeployEdit(m, nullptr, 0); }},
      {"step-deploy-defect", 5,
       [](Model& m) { return DeployEdit(m, nullptr, 100); }},
      {"step-scale", 5, ScaleAny},
      {"step-restart", 2, Restart},
      {"step-stop", 1, StopAny},
      {"step-start", 6, StartAny},
      {"step-down", 1, TakeAnyDown},
      {"step-cancel", 10, Cancel},
      {"step-roll-back", 4, RollBackAny},
      {"step-roll-back-service", 3, RollBackService},
      {"step-roll-back-to", 1, RollBackToNamedVersion},
      {"step-project-job", 3,
       [](Model& m) {
         return DeployEdit(m, kScheduled, 30 + 30 * m.Knob("steps-variants"));
       }},
      {"step-deploy-again", 3, DeployAgain},
      {"step-files", 2, PrintFiles},
      {"step-build", 3,
       [](Model& m) { return DeployEdit(m, nullptr, 0, /*builds=*/true); }},
      {"step-migrate", 3,
       [](Model& m) { return DeployEdit(m, kMigration, 40); }},
      {"step-global", 2, [](Model& m) { return DeployEdit(m, kGlobal, 25); }},
      {"step-edit-policy", 2, EditPolicy},
      {"step-mistype-port", 3, MistypePort},
      {"step-regret", 3, Regret},
      {"step-outlive", 2, OutliveService},
      {"step-join-upgrade", 3, JoinUpgrade},
      {"step-delete", 2, DeleteService},
      {"step-promote", 10,
       [](Model& m) { return PromoteCanaries(m, m.AnyProject()); }}};
}

}  // namespace quorate::sim::stack::model
