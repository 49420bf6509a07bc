// The checks of the promises that model.h lists.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/json/copy.h"
#include "sim/containers/containers.h"
#include "sim/stack/model/model.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kTick = 250ms;
// A task gets its secret and its definition this long before its start.
constexpr io::Duration kLaunchTime = 10s;
// The longest delay of a restart, and a start.
constexpr io::Duration kRestartTime = 90s;

// Whether the volume's process is unhealthy, while another replica is healthy.
bool IsSickReplica(const Project& project, const Volume& volume,
                   const Instances& instances) {
  const std::string name = NameOf(volume.app);
  const auto is_sick = [&](const Instance* each) {
    return each->host->files().Find(project.SickFileOf(name), true).ok();
  };
  return volume.replica > 0 && !volume.writer->ended &&
         project.open_commands == 0 && !project.IsDefective(project.state) &&
         is_sick(volume.writer) &&
         !std::ranges::all_of(instances.Running(volume.app), is_sick);
}

bool IsCurrent(const json::Value& copy) {
  const absl::string_view state = copy["state"].AsString();
  return state == "in-use" || state == "idle";
}

}  // namespace

void Model::Tick() {
  stack.world.After(kTick, "the user looks", [this] { Tick(); });
  if (on_tick) on_tick();
  stack.Tick();
  traffic.Tick(/*is_obstructed=*/is_obstructed_);
  const int64_t tick = stack.world.elapsed() / kTick;
  if (tick % 4 != 0) return;
  data.WriteRows();

  for (auto& [name, volume] : data.volumes) {
    if (!IsSickReplica(ProjectOf(name), volume, stack.instances)) {
      volume.stale_since.reset();
    } else if (!volume.stale_since) {
      volume.stale_since = now();
    }
  }
  if (tick % 20 != 0) return;
  CheckJobs();
  for (const Project& project : projects) {
    for (const auto& [name, since] : project.steady) {
      const std::string deviation = traffic.CompareRoutes(project, name);
      if (stack.Breaks("names and ports lead to the instances",
                       stack.faults.active() ? Path::Everything() : Path(),
                       since, !deviation.empty()))
        Fail("a service that nobody has touched loses a route\n", deviation);
    }
  }
}

void Model::OnStarted(const Instance& instance) {
  if (!instance.app.starts_with('/')) return CheckRun(instance);
  stack.faults.OnStep(instance.host);
  traffic.OnStarted(ProjectOf(instance.app), instance);
  CheckCause(instance, " starts");
  CheckMigration(instance);
  if (containers_.insert(instance.spec.id).second) CheckSecret(instance);
  const Storage storage =
      ProjectOf(instance.app).storage.at(NameOf(instance.app));
  if (storage == Storage::kNone) return;
  Volume volume = {.name = instance.app,
                   .app = instance.app,
                   .has_log = storage == Storage::kTwoVolumes,
                   .is_persistent = storage == Storage::kPersistent};
  // The name of such a volume has a hash of its path.
  if (storage == Storage::kImageVolume) volume.name += "/data-bd47413b";
  if (storage == Storage::kVolumePerReplica) {
    volume.replica = NumberIn(instance.Variable("QUORATE_INSTANCE_INDEX"));
    absl::StrAppend(&volume.name, "-", volume.replica);
  }
  data.OnStarted(instance, volume);
}

void Model::OnEnded(const Instance& instance) {
  if (!instance.app.starts_with('/')) return;
  traffic.OnEnded(ProjectOf(instance.app), instance);
  // The loss of a host's power ends its processes before Faults learns of it.
  if (!instance.wait_status) {
    ProjectOf(instance.app).steady.erase(NameOf(instance.app));
    return;
  }
  stack.faults.OnStep(instance.host);
  CheckCause(instance, " ends");
}

// The faults of steps name what they disturb. Only random ones need exemptions.
void Model::CheckCause(const Instance& instance, const char* verb) {
  auto& steady = ProjectOf(instance.app).steady;
  const auto found = steady.find(NameOf(instance.app));
  const bool is_steady = found != steady.end();
  if (stack.Breaks("a process starts or ends for a cause",
                   stack.faults.active()
                       ? Path().App(instance.app).Marathon().Agents().Links()
                       : Path(),
                   is_steady ? found->second : now(), is_steady))
    Fail("a process", verb, " without a cause\n", instance.ToString());
  if (is_steady) steady.erase(found);
}

void Model::CheckMigration(const Instance& instance) {
  const Project& project = ProjectOf(instance.app);
  const int needed = project.releases.at(instance.revision).migration;
  if (needed == 0) return;
  const auto suffices = [&](const Instance& each) {
    return each.app == project.IdOf(kMigration) && each.revision >= needed &&
           each.wait_status == 0;
  };
  if (stack.Breaks("a service starts after its migration", {}, now(),
                   std::ranges::none_of(stack.instances.history(), suffices)))
    Fail("a service starts without its migration\n", instance.ToString());
}

void Model::CheckSecret(const Instance& instance) {
  const bool is_job = !instance.app.starts_with('/');
  const Project& project = ProjectOf(instance.app);
  if (!is_job && !project.releases.at(instance.revision).has_secret) return;
  const int value = NumberIn(is_job ? instance.Variable("KEY")
                                    : instance.ReadOnHost(stack.SourceOfMount(
                                          instance, "/run/secrets/key")));
  const auto& values = secrets.at(project.name).valid_until;
  if (!values.contains(value))
    return Fail("a process gets a secret that was never set\n",
                instance.ToString());
  const io::Instant until = std::min(values.at(value), now());
  if (stack.Breaks("a process gets the current secret",
                   Path().Masters().Agents().Links(), until,
                   now() > until + kLaunchTime))
    Fail("a process gets an outdated secret\n", instance.ToString(), " has ",
         value);
}

void Model::CheckRun(const Instance& run) {
  for (const Project& project : projects) {
    const auto steady = project.steady.find(kScheduled);
    if (run.app != project.JobName() || steady == project.steady.end())
      continue;
    const auto service = project.state.find(kScheduled);
    if (stack.Breaks(
            "a job is stopped and deleted with its project",
            Path::Everything().Relays().Launches(),
            steady->second - kRestartTime,
            (service == project.state.end() || service->second.replicas == 0) &&
                now() > steady->second + kLaunchTime))
      Fail("the job of a stopped or deleted service runs\n", run.ToString());
  }
  if (!jobs.contains(run.app)) return;
  Job& job = jobs.at(run.app);
  const bool is_current = job.releases.contains(run.revision);
  if (is_current) job.last_run = now();
  if (!run.Variable("KEY").empty()) CheckSecret(run);
  if (stack.Breaks("a job runs as it is defined",
                   Path().Chronos().Agents().Links(), job.changed,
                   !is_current && now() > job.changed + kLaunchTime))
    Fail("a job runs in a definition that was replaced or deleted\n",
         run.ToString());
}

bool Model::Observe(Project& project) {
  const io::Instant began = now();
  if (has_lost_request_ || HasFaultSince(began)) return false;
  const auto running = Deployments(project);
  if (!running || !running->empty()) return false;
  const json::Value apps = Ask("/v2/apps")["apps"];
  const json::Value pods = project.is_group ? Ask("/v2/pods") : apps;
  if (!apps.is_array() || !pods.is_array() || HasFaultSince(began))
    return false;
  State shown = StateOf(project, apps);
  shown.merge(StateOf(project, pods));
  if (stack.Breaks("a command takes effect wholly or not at all", {}, now(),
                   !project.Allows(shown))) {
    Fail("no command explains the state of a project\n", project.name, " has ",
         ToString(shown), ", and not one of ",
         absl::StrJoin(project.possible, " ", [](auto* out, const State& each) {
           *out += ToString(each);
         }));
    return false;
  }
  project.Learn(shown);
  CheckVersions(project);
  MarkSteady(project);
  return true;
}

void Model::CheckVersions(const Project& project) {
  const json::Value shown =
      Ask("/v2/quorate/projects/" + project.name + "?embed=definitions");
  for (const json::Value& version :
       shown["projects"][size_t{0}]["versions"].items()) {
    const State state = StateOf(project, version["definitions"]);
    if (stack.Breaks(
            "a version that never worked counts as interrupted", {}, now(),
            project.IsDefective(state) && !version["interrupted"].AsBool())) {
      Fail("a version that never worked does not count as interrupted\n",
           "version ", version["version"].AsInt(), " is ", ToString(state));
    }
  }
}

void Model::MarkSteady(Project& project) {
  // An instance that a cancelled deployment was stopping still ends.
  if (project.may_be_halfway &&
      absl::StrContains(json::ToText(Ask("/v2/quorate/apps/" + project.name)),
                        " stopping"))
    return;
  const bool is_at_rest = !is_obstructed_ && !HasTransfer(project);
  for (const auto& [name, storage] : project.storage) {
    if (!CompareProcesses(project, name).empty()) continue;
    project.changing.erase(name);
    if (is_at_rest && traffic.CompareRoutes(project, name).empty() &&
        !(project.state.contains(name) &&
          project.IsDefective(project.state.at(name))))
      project.steady.try_emplace(name, now());
  }
  if (project.changing.empty()) project.may_be_halfway = false;
}

std::string Model::CompareProcesses(const Project& project,
                                    const std::string& service) {
  if (service == kScheduled) return "";  // CheckRun judges its runs.
  Service wanted =
      project.state.contains(service) ? project.state.at(service) : Service();
  if (service == kMigration) wanted.replicas = 0;
  if (service == kGlobal)
    wanted.replicas *= static_cast<int>(stack.product.cluster.agents().size());
  std::vector<int> running;
  for (const Instance* each : stack.instances.Running(project.IdOf(service)))
    running.push_back(each->revision);
  if (running == std::vector(wanted.replicas, wanted.release)) return "";
  return absl::StrCat(project.IdOf(service), " runs the releases [",
                      absl::StrJoin(running, " "), "] instead of ",
                      wanted.replicas, " times ", wanted.release);
}

std::string Model::CompareServices(Project& project) {
  const json::Value tasks = Ask("/v2/tasks?status=running")["tasks"];
  for (const auto& [name, storage] : project.storage) {
    if (project.state.contains(name) &&
        (project.IsDefective(project.state.at(name)) ||
         (project.may_be_halfway && project.changing.contains(name))))
      continue;
    std::string deviation = CompareProcesses(project, name);
    if (deviation.empty()) deviation = traffic.CompareRoutes(project, name);
    if (!deviation.empty()) return deviation;
    std::set<std::string> listed, running;
    for (const json::Value& task : tasks.items()) {
      if (task["appId"].AsString() == project.IdOf(name))
        listed.emplace(task["id"].AsString());
    }
    for (const Instance* each : stack.instances.Running(project.IdOf(name))) {
      if (each->host->containers().IsFrozen(each->spec.id))
        return each->ToString() + " is frozen";
      running.insert(each->Variable("MESOS_TASK_ID"));
    }
    if (listed != running && !project.pods.contains(name)) {
      return absl::StrCat("Marathon lists ", absl::StrJoin(listed, " "),
                          " instead of ", absl::StrJoin(running, " "));
    }
  }
  return "";
}

bool Model::HasTransfer(const Project& project) {
  const json::Value all = Ask("/v2/quorate/transfers")["transfers"];
  return !all.is_array() ||
         std::ranges::any_of(all.items(), [&](const json::Value& each) {
           return each["finishedAt"].is_null() &&
                  absl::StartsWith(each["volume"].AsString(), project.IdOf(""));
         });
}

std::string Model::FindUnfinishedWork() {
  for (Project& project : projects) {
    if (!Observe(project)) return json::ToText(Ask("/v2/deployments"));
  }
  const json::Value all = Ask("/v2/quorate/transfers");
  std::set<std::string> scheduled;
  for (const json::Value& plan : all["backups"].items()) {
    if (plan["everySeconds"].AsInt() > 0)
      scheduled.emplace(plan["volume"].AsString());
  }
  // Some scheduled backup may run at any time.
  for (const json::Value& each : all["transfers"].items()) {
    if (each["finishedAt"].is_null() &&
        !(each["kind"].AsString() == "backup" &&
          scheduled.contains(std::string(
              each["service"].AsString(each["volume"].AsString()))) &&
          !absl::StrContains(each["step"].AsString(), "waiting")))
      return json::ToText(each);
  }
  return "";
}

void Model::Inspect(Volume& volume) {
  if (volume.writer != nullptr && !volume.writer->ended) return;
  const size_t findings = volume.found.size();
  for (const json::Value& copy : Copies(volume.name)) {
    const auto row = data.RowOfCopy(copy);
    if (IsCurrent(copy) && row && volume.found.size() == findings)
      data.Check(volume, *row, "the user");
  }
}

void Model::CheckCopies(Volume& volume) {
  Inspect(volume);
  volume.requested.clear();
  volume.latest_is_requested = false;
  Rows lost = volume.replaced;
  lost.erase(0);
  for (const json::Value& copy : Copies(volume.name))
    lost.erase(data.RowOfCopy(copy).value_or(0));
  if (stack.Breaks("a restore keeps the data that it replaces", {}, now(),
                   !lost.empty())) {
    Fail("a restore has destroyed the data that it replaced\nno copy of ",
         volume.name, " has the row ", *lost.begin());
  }
}

void Model::CheckJobs() {
  const io::Instant since = now() - 3 * kPeriod;
  for (const auto& [name, job] : jobs) {
    if (!job.releases.contains(0) && job.changed < since &&
        stack.Breaks("a scheduled job runs",
                     Path().Chronos().Clocks().Launches().Agents().Drains(),
                     since, job.last_run < since))
      Fail("a scheduled job makes no progress\n", name);
  }
}

void Model::CheckSchedules() {
  const io::Instant began = now();
  // After a jump of the clock, Chronos needs a minute to resume a schedule.
  Await("every schedule goes on", 4 * kPeriod, [&]() -> std::string {
    for (const auto& [name, volume] : data.volumes) {
      if (volume.is_scheduled &&
          ProjectOf(name).steady.contains(NameOf(volume.app)) &&
          volume.backups.back().began < began - kPeriod)
        return name + " gets no backup";
      if (data.scheduled_projects.contains(ProjectOf(name).name) &&
          ProjectOf(name).steady.contains(NameOf(volume.app)) &&
          !volume.writer->ended &&
          data.backed_up_at[volume.app] < began - kPeriod)
        return "the schedule of its project leaves out " + volume.app;
    }
    for (const auto& [name, job] : jobs) {
      if (!job.releases.contains(0) && job.last_run < began - kPeriod)
        return name + " does not run";
    }
    return "";
  });
}

// A rollback has no deadline. One to replicas that never become healthy, or to
// an app or pod with a defect, waits until the user ends it.
void Model::CancelEndlessRollback(Project& project) {
  const auto never_heals = [&](const auto& each) {
    if (project.is_group) return project.IsDefective(each.second);
    return project.storage.at(each.first) == Storage::kVolumePerReplica &&
           project.releases.at(each.second.release).defect ==
               Defect::kUnhealthy;
  };
  if (std::ranges::none_of(project.earlier_states, [&](const State& each) {
        return std::ranges::any_of(each, never_heals);
      }))
    return;
  for (int i = 0; i < 60 && !Observe(project); ++i) stack.world.RunFor(10s);
  State stored = StateOf(project, Ask("/v2/apps")["apps"]);
  stored.merge(StateOf(project, Ask("/v2/pods")));
  if (std::ranges::none_of(stored, never_heals)) return;
  for (const std::string& id :
       Deployments(project).value_or(std::vector<std::string>())) {
    project.may_be_halfway = true;
    Ask("/v2/deployments/" + id + "?force=true", "DELETE");
  }
}

void Model::Checkpoint() {
  Note("checkpoint");
  stack.transcript.Add("a checkpoint begins");
  overlaps_ = false;
  is_authorized_ = true;
  Await("all programs recover", 15min, [this] {
    return HasFaultSince(now()) ? "a fault has not passed" : "";
  });
  has_lost_request_ = false;
  for (Project& project : projects)
    project.may_be_halfway |= is_obstructed_ || HasFaultSince(checked_at_);
  checked_at_ = now();
  for (const auto& repair : std::exchange(repairs_, {})) repair();
  for (Project& project : projects) CancelEndlessRollback(project);
  Await("all deployments and transfers end", 15min,
        [this] { return FindUnfinishedWork(); });
  for (Project& project : projects) {
    Await("the hosts and the API show the model", kRestartTime,
          [&] { return CompareServices(project); });
  }
  // A process that was sick a moment ago may still be restarted.
  if (std::exchange(is_obstructed_, false)) {
    stack.world.RunFor(2 * kLaunchTime);
    return Checkpoint();
  }
  for (Project& project : projects) MarkSteady(project);
  for (auto& [name, volume] : data.volumes) CheckCopies(volume);
  CheckSchedules();
}

void Model::Finish() {
  BeginStep(stack.world.NewRandom("model end"));
  Checkpoint();
  for (Project& project : projects) {
    State file = project.state;
    for (auto& [name, service] : file) {
      if (project.IsDefective(service) || project.changing.contains(name))
        service = {NewRelease(project, name, Defect::kNone),
                   std::max(service.replicas, 1)};
    }
    if (file == project.state) continue;
    file.at("db").replicas = std::max(file.at("db").replicas, 1);
    const bool has_succeeded = Deploy(project, file);
    if (stack.Breaks("a correct file repairs any project", {}, now(),
                     !has_succeeded))
      Fail("a correct file does not repair a project");
    Checkpoint();
  }
  // `mesos status` reports these copies until the user has decided about them.
  for (const auto& [name, volume] : data.volumes) {
    for (const json::Value& copy : Copies(name)) {
      if (copy["laterWrites"].AsBool())
        Succeeds(
            absl::StrCat("volume delete ", name,
                         volume.is_persistent ? " --instance=" : " --copy=",
                         IdOfCopy(copy)));
    }
  }
  Await("a sound cluster reports no problem", 5min,
        [this] { return FindProblem(); });
  CheckNotifications();
  CheckHistory();
  CheckPages();
}

}  // namespace quorate::sim::stack::model
