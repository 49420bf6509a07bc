// The user edits, deploys, scales, stops and rolls back projects.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/wire/built_images.h"
#include "sim/stack/kiosk.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

std::set<std::string> AllServicesOf(const Project& project) {
  std::set<std::string> names;
  for (const auto& [name, storage] : project.storage) names.insert(name);
  return names;
}

int DrawReplicas(Model& m, const Project& project, const std::string& name) {
  const Storage storage = project.storage.at(name);
  const bool is_single =
      (storage != Storage::kNone && storage != Storage::kVolumePerReplica) ||
      name == kScheduled;
  return is_single ? 1 : m.Draw(1, 3);
}

const char* UnlessDeployed(const Project& project, const std::string& name) {
  return project.state.contains(name) ? nullptr : "the service is not deployed";
}

// The author starts from what runs, or from the last file if that is unknown.
// Half of the defects in it are corrected.
State EditedFile(Model& m, Project& project, Defect defect) {
  State file = project.open_commands == 0 ? project.state : project.file;
  const std::string edited = m.OneOf<std::string>({"api", "db", "web", "web"});
  if (defect == Defect::kNone && edited != "db" && file.contains(edited) &&
      m.Chance(20)) {
    file.erase(edited);
  } else if (!file.contains(edited) || m.Chance(30)) {
    file[edited].replicas = DrawReplicas(m, project, edited);
  }
  file.try_emplace("db");
  // Without a dependant, a migration would be an ordinary service.
  if (file.contains(kMigration)) file.try_emplace("web");
  for (auto& [name, service] : file) {
    const bool is_renewed = name == edited || service.release == 0 ||
                            m.Chance(project.IsDefective(service) ? 50 : 20);
    if (is_renewed) {
      service.release =
          m.NewRelease(project, name, name == edited ? defect : Defect::kNone);
      if (name == "web" && file.contains(kMigration))
        project.releases.at(service.release).migration =
            file.at(kMigration).release;
    }
    service.replicas = std::max(service.replicas, 1);
  }
  return file;
}

bool DeployFile(Model& m) {
  Project& project = m.AnyProject();
  m.Deploy(project, EditedFile(m, project, Defect::kNone));
  return true;
}

// The new releases are built, and later steps restart them, roll back to them
// and take their masters away.
bool DeployBuild(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const int known =
      project.releases.empty() ? 0 : project.releases.rbegin()->first;
  const State file = EditedFile(m, project, Defect::kNone);
  for (const auto& [name, service] : file) {
    project.releases.at(service.release).is_built |=
        service.release > known &&
        project.storage.at(name) != Storage::kImageVolume;
  }
  if (!m.Deploy(project, file)) return true;
  const auto& disks = m.stack.product.remote.built;
  const json::Value apps = m.Ask("/v2/apps?id=/" + project.name + "/");
  for (const json::Value& app : apps["apps"].items()) {
    const auto image = wire::BuiltImage::FromName(
        app["container"]["docker"]["image"].AsString());
    if (!image) continue;
    const size_t copies = std::ranges::count_if(disks, [&](const auto& disk) {
      const auto found = disk.second.find(image->project);
      return found != disk.second.end() &&
             found->second.manifests.contains(image->digest);
    });
    if (m.stack.Breaks("a majority of the masters has a built image", {},
                       m.now(), 2 * copies <= disks.size()))
      m.Fail("a deployed image has too few copies\n", image->Key());
  }
  return true;
}

bool DeployDefect(Model& m) {
  Project& project = m.AnyProject();
  const Defect defect = m.Chance(50) ? Defect::kCrashes : Defect::kUnhealthy;
  const bool has_succeeded = m.Deploy(project, EditedFile(m, project, defect));
  if (m.stack.Breaks("a release with a defect fails", {}, m.now(),
                     has_succeeded))
    m.Fail("the deployment of a release with a defect exits with 0");
  return true;
}

// Adds or changes the project's job, at times in a file that cannot be
// verified.
bool DeployScheduled(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const bool is_defective = m.Chance(40);
  State file =
      EditedFile(m, project, is_defective ? Defect::kCrashes : Defect::kNone);
  const int release = m.NewRelease(project, kScheduled, Defect::kNone);
  file[kScheduled] = {release, 1};
  const bool was_known = project.open_commands == 0;
  const bool has_succeeded = m.Deploy(project, file);
  if (!was_known || m.overlaps()) return true;
  const io::Instant began = m.now();
  m.stack.world.RunFor(kPeriod + 20s);
  const bool has_run = std::ranges::any_of(
      m.stack.instances.history(), [&](const Instance& each) {
        return each.app == project.JobName() && each.revision == release;
      });
  if (m.stack.Breaks("a job never runs an unverified version", {}, began,
                     is_defective && has_run))
    m.Fail("a job runs the release of a deployment that has failed");
  if (m.stack.Breaks("a deployed job runs",
                     Path::Everything().Relays().Launches(), began,
                     has_succeeded && project.state_is_version && !has_run))
    m.Fail("a job does not run the release that was deployed");
  return true;
}

// The new releases of the file need a new migration, which may fail.
bool DeployMigration(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const Defect defect = m.Chance(40) ? Defect::kCrashes : Defect::kNone;
  State file = EditedFile(m, project, Defect::kNone);
  const int migration = m.NewRelease(project, kMigration, defect);
  const int web = m.NewRelease(project, "web", Defect::kNone);
  project.releases.at(web).migration = migration;
  file[kMigration] = {migration, 1};
  file["web"] = {web, m.Draw(1, 2)};
  const bool has_succeeded = m.Deploy(project, file);
  if (m.stack.Breaks("a release with a defect fails", {}, m.now(),
                     has_succeeded && defect != Defect::kNone))
    m.Fail("a deployment succeeds without its migration");
  return true;
}

bool DeployGlobal(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const Defect defect = m.Chance(25) ? Defect::kCrashes : Defect::kNone;
  State file = EditedFile(m, project, Defect::kNone);
  file[kGlobal] = {m.NewRelease(project, kGlobal, defect), 1};
  m.Deploy(project, file);
  return true;
}

// Docker would keep the container, so no process has a cause to end.
bool EditPolicy(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (project.is_group || !project.steady.contains(name) ||
      !project.state.contains(name) || project.open_commands > 0 ||
      !m.is_authorized() ||
      std::ranges::any_of(project.state, [](const auto& each) {
        return each.second.replicas == 0;
      }))
    return false;
  Release& release = project.releases.at(project.state.at(name).release);
  release.restart = release.restart == "always" ? "unless-stopped" : "always";
  release.pauses_on_failure = m.Chance(25);
  m.Deploy(project, State(project.state));
  project.ForgetHistory();
  return true;
}

// Neither a dry run nor a file with a mistake changes anything. The command can
// see the first four mistakes, and only a server the others.
bool Mistype(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const char* const obstacle = m.Obstacle(project);
  const std::string path =
      m.Write(project, EditedFile(m, project, Defect::kNone));
  const std::string line = "deploy --remove-orphans " + path;
  m.Succeeds(line + " --dry-run", obstacle);
  absl::StrAppend(
      &m.stack.mesos.files[path], "\n  extra: {image: 'registry.test/extra', ",
      m.OneOf<const char*>(
          {"enviroment: [A=1]", "depends_on: [wbe]", "restart: allways",
           "volumes: ['post:/data']",
           "ports: [{target: 80, published: 81, mode: host}], scale: 40",
           "labels: [QUORATE_CANARY_INSTANCES=on]"}),
      "}");
  m.stack.product.remote.images["registry.test/extra:latest"].command = "true";
  for (const char* flag : {" --dry-run", ""}) {
    const Exit exit = m.Run(line + flag);
    if (m.stack.Breaks("a mistake in a file is refused", {}, exit.began,
                       exit.status.ok()))
      m.Fail("a file with a mistake is accepted\n", exit.output);
  }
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
    if (m.stack.Breaks("a version keeps its files", {}, m.now(),
                       !absl::StrContains(
                           exit.output,
                           absl::StrCat("REVISION: '", service.release, "'"))))
      m.Fail("the files of ", ToString(project.state), " are\n", exit.output);
  }
  return true;
}

bool Scale(Model& m) {
  Project& project = m.AnyProject();
  const std::string name = m.AnyService(project);
  if (name.empty()) return false;
  const int count = m.Chance(20) ? 0 : DrawReplicas(m, project, name);
  m.Apply(project, {absl::StrCat("scale ", project.IdOf(name), " ", count),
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
      name.empty() ? AllServicesOf(project) : std::set{name};
  Instances::List before;
  for (const std::string& each : names) {
    std::ranges::copy(m.stack.instances.Running(project.IdOf(each)),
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
      !project.RestartsStartFirst(name, before[0]->revision);
  if (!m.Apply(project, {(may_pull ? "restart --no-pull " : "restart ") +
                             (name.empty() ? project.name : project.IdOf(name)),
                         [](State&) {}, names}))
    return true;
  const Instances::List after = m.stack.instances.Running(before[0]->app);
  if (is_in_place && before.size() == 1 && after.size() == 1 &&
      after[0]->host == before[0]->host &&

      m.stack.Breaks("a restart keeps the name and the files",
                     Path().Launches().App(before[0]->app), began,
                     kiosk.IdentityOf(*after[0]) != identity ||
                         !before[0]->ended ||
                         before[0]->ended > after[0]->started))
    m.Fail("a restart changes the name or the files of a container\n",
           kiosk.IdentityOf(*after[0]), " instead of ", identity);
  if (m.stack.Breaks("a restart ends all processes", Path().Agents().Links(),
                     began, std::ranges::any_of(before, [](const auto* each) {
                       return !each->ended;
                     })))
    m.Fail("a restart exits with 0, but a process goes on");
  return true;
}

bool Stop(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  const State before = project.state;
  const bool ran = std::ranges::all_of(
      before, [](const auto& each) { return each.second.replicas > 0; });
  if (before.empty()) return false;
  if (m.Apply(project, {"stop " + project.name,
                        [](State& state) {
                          for (auto& each : state) each.second.replicas = 0;
                        },
                        AllServicesOf(project)}) &&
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
  m.Apply(project,
          {"start " + project.name,
           [=](State& state) {
             for (auto& [name, service] : state) {
               if (service.replicas != 0) continue;
               service.replicas = stopped && stopped->contains(name)
                                      ? stopped->at(name).replicas
                                      : Service::kAnyCount;
             }
           },
           AllServicesOf(project),
           stopped ? nullptr : "the services may have been stopped singly"});
  return true;
}

bool TakeDown(Model& m) {
  Project& project = m.AnyProject();
  if (project.is_group) return false;
  if (project.state.empty()) return false;
  if (m.Apply(project,
              {"down " + project.name, [](State& state) { state.clear(); },
               AllServicesOf(project)})) {
    project.ForgetHistory();
    project.history_is_complete = true;
  }
  return true;
}

// The UI's buttons undo a deployment, or leave it halfway.
bool Cancel(Model& m) {
  Project& project = m.AnyProject();
  const auto running = m.Deployments(project);
  if (!running || running->empty()) return false;
  project.Allow([](State&) {});
  project.steady.clear();
  project.may_be_halfway = true;
  m.Ask("/v2/deployments/" + m.OneOf(*running) +
            (m.Chance(70) ? "?force=true" : ""),
        "DELETE");
  return true;
}

// A rollback has succeeded from the state `before`.
void CheckRollback(Model& m, Project& project, const State& before) {
  for (const auto& [name, service] : project.state) {
    if (m.stack.Breaks("a rollback goes further back", {}, m.now(),
                       project.undone.contains(service.release) &&
                           !project.reused.contains(service.release)))
      m.Fail("a rollback restores a release that was rolled back\n",
             ToString(before), " becomes ", ToString(project.state));
    if (before.contains(name) && before.at(name).release > service.release)
      project.undone.insert(before.at(name).release);
  }
}

// Rolls back to a version that the user cannot predict.
void RollBackBlindly(Model& m, Project& project, const std::string& subject) {
  const State before = project.state;
  if (m.is_authorized()) project.AllowAnyEarlierState();
  const bool has_succeeded = m.Apply(
      project, {"rollback " + subject, [](State&) {}, AllServicesOf(project),
                "it may have no earlier version"});
  if (m.is_authorized()) project.ForgetHistory();
  if (has_succeeded) CheckRollback(m, project, before);
}

// Rolls back to `target`, and drops the versions that this undoes.
void RollBackTo(Model& m, Project& project, const std::string& subject,
                const State& target) {
  const State before = project.state;
  std::set<std::string> changed;
  for (const std::string& name : AllServicesOf(project)) {
    if (!before.contains(name) || !target.contains(name) ||
        before.at(name) != target.at(name))
      changed.insert(name);
  }
  if (!m.Apply(project, {"rollback " + subject,
                         [target](State& state) { state = target; }, changed}))
    return;
  CheckRollback(m, project, before);
  std::vector<Project::Version>& history = project.history;
  const auto is_undone = [&](const Project::Version& version) {
    return std::ranges::any_of(version.state, [&](const auto& each) {
      return target.contains(each.first) &&
             each.second.release > target.at(each.first).release;
    });
  };
  while (!history.empty() && is_undone(history.back())) history.pop_back();
  if (history.empty() || !HaveSameReleases(history.back().state, target))
    return;
  // A version that differs only in its replicas is one of its own.
  if (subject != project.name && !history.back().resized.empty())
    return project.ForgetHistory();
  history.pop_back();
}

bool KnowsHistory(Model& m, Project& project) {
  return m.Obstacle(project) == nullptr && project.state_is_version &&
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
    const Exit exit = m.Run("rollback " + project.name);
    if (exit.status.ok())
      m.Fail("a rollback succeeds without an earlier version\n", exit.output);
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
  if (project.is_group) return false;
  const json::Value versions =
      m.Ask("/v2/quorate/projects/" + project.name +
            "?embed=definitions")["projects"][size_t{0}]["versions"];
  if (versions.items().size() < 2) return false;
  const json::Value version = m.OneOf(versions.items());
  State target = StateOf(project, version["definitions"]);
  for (auto& [name, service] : target) service.replicas = Service::kAnyCount;
  project.may_mix = true;
  project.undone.clear();
  m.Apply(
      project,
      {absl::StrCat("rollback ", project.name, " ", version["version"].AsInt()),
       [target](State& state) { state = target; }, AllServicesOf(project),
       project.IsDefective(target) ? "the file has a defect" : nullptr});
  if (m.is_authorized()) project.ForgetHistory();
  return true;
}

}  // namespace

std::vector<Step> ProjectSteps() {
  return {{"step-deploy", 8, DeployFile},
          {"step-deploy-defect", 5, DeployDefect},
          {"step-scale", 5, Scale},
          {"step-restart", 2, Restart},
          {"step-stop", 1, Stop},
          {"step-start", 6, Start},
          {"step-down", 1, TakeDown},
          {"step-cancel", 10, Cancel},
          {"step-roll-back", 4, RollBackProject},
          {"step-roll-back-service", 3, RollBackService},
          {"step-roll-back-to", 1, RollBackToNamedVersion},
          {"step-project-job", 3, DeployScheduled},
          {"step-files", 2, PrintFiles},
          {"step-build", 3, DeployBuild},
          {"step-migrate", 4, DeployMigration},
          {"step-global", 2, DeployGlobal},
          {"step-edit-policy", 2, EditPolicy},
          {"step-mistype", 1, Mistype}};
}

}  // namespace quorate::sim::stack::model
