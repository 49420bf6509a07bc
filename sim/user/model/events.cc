#include "sim/user/model/events.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace quorate::sim::stack::model {
namespace {

constexpr io::Duration kTick = 250ms;
// A task gets its secret and its definition this long before its start.
constexpr io::Duration kLaunchTime = 10s;

// Whether the volume's process is unhealthy, while another replica is healthy.
bool IsSickReplica(Model& m, const Volume& volume) {
  const auto works = [&](const Instance* each) {
    return m.programs.Of(*each).works();
  };
  return volume.replica > 0 && !volume.writer->ended &&
         m.ProjectOf(volume.app).open_commands == 0 &&
         FailsCheck(m.programs.Of(*volume.writer).defect) &&
         std::ranges::any_of(m.programs.Live(volume.app), works);
}

// A process converts its volume once it works.
void Convert(Model& m, Volume& volume) {
  if (volume.writer->ended) return;
  const Programs::Process& process = m.programs.Of(*volume.writer);
  if (process.works() && process.release->format > volume.format())
    volume.formats[*volume.rows.rbegin()] = process.release->format;
}

// The release is of no use from now on.
void CrashOnLaterFormat(Model& m, const Volume& volume, Release& release) {
  if (volume.format() <= release.format) return;
  if (release.defect == Defect::kNone)
    m.Note(absl::StrCat("r", release.container, " cannot read ", volume.name));
  release.defect = Defect::kCrashes;
  release.is_incurable = true;
  m.ProjectOf(volume.app).ailing.insert(NameOf(volume.app));
  m.Disturb(volume.app);
}

void Tick(Model& m) {
  m.stack.world.After(kTick, "the user looks", [&m] { Tick(m); });
  if (m.on_tick) m.on_tick();
  m.stack.faults.Tick();
  if (m.is_outdated) return;
  m.programs.Tick();
  m.traffic.Tick();
  m.clients.Tick();
  const int64_t tick = m.stack.world.elapsed() / kTick;
  if (tick % 4 != 0) return;
  m.evidence.Collect();
  m.data.WriteRows();
  for (auto& [name, volume] : m.data.volumes) {
    Convert(m, volume);
    volume.stale_since =
        IsSickReplica(m, volume)
            ? std::optional(volume.stale_since.value_or(m.now()))
            : std::nullopt;
  }
  if (tick % 12 != 0) return;
  if (m.projects.front().has_shared_path) MountSharedStorage(m.stack);
  m.traffic.CheckTunnelsToLostHost();
  for (const Project& project : m.projects) {
    for (const auto& [name, service] : project.state) {
      m.traffic.CheckServers(project, name);
      if (!project.steady.contains(name)) continue;
      const std::string deviation = m.traffic.CompareRoutes(project, name);
      m.checks.Always("a service that nobody has touched keeps its routes",
                      deviation.empty(), deviation);
    }
  }
}

void CheckCause(Model& m, const Instance& instance) {
  // Nobody can tell a lost host what has changed.
  if (m.stack.faults.IsLost(*instance.host)) return;
  m.checks.Always(
      "a process starts or ends for a cause",
      !m.ProjectOf(instance.app).steady.contains(NameOf(instance.app)),
      instance.ToString());
}

// The process cannot have been launched before `defined_at`.
void CheckSecret(Model& m, const Instance& instance, const std::string& text,
                 io::Instant defined_at) {
  const auto& values = m.secrets.at(m.ProjectOf(instance.app).name).valid_until;
  const auto found = values.find(NumberIn(text));
  const io::Instant until = found == values.end()
                                ? io::Instant::min()
                                : std::min(found->second, m.now());
  m.checks.Always("a process gets no secret from before its definition",
                  until >= defined_at, instance.ToString(), " has ", text);
  if (!m.IsObstructed())
    m.checks.WhenCalm("a process gets the current secret",
                      m.now() - kLaunchTime, m.now() <= until + kLaunchTime,
                      instance.ToString(), " has ", text);
}

// The project's migration, which depends on `db`, has just started.
void CheckDataOfMigration(Model& m, const Project& project) {
  const auto& lost = m.stack.faults.lasting();
  const auto db = project.state.find("db");
  if (!lost || lost->way != Faults::Lasting::kPowerOff ||
      db == project.state.end() || db->second.replicas == 0 ||
      project.IsDefective(db->second) || project.open_commands > 1 ||
      !m.programs.Live(project.IdOf("db")).empty())
    return;
  const auto volume = m.data.volumes.find(project.IdOf("db-rows"));
  m.checks.WhenCalm(
      "a migration waits while its database lacks its volume", m.now() - 1min,
      project.ReleaseOf(db->second).storage != Storage::kOneVolume ||
          volume == m.data.volumes.end() ||
          volume->second.writer->host != lost->node);
}

// Checks what a container is given at its first start.
void CheckInputs(Model& m, const Instance& instance, const Release& release) {
  const auto& history = m.stack.instances.history();
  if (std::ranges::count_if(history, [&](const Instance& each) {
        return each.spec.id == instance.spec.id;
      }) > 1)
    return;
  const auto read = [&](const char* path) {
    return instance.ReadOnHost(m.stack.SourceOfMount(instance, path));
  };
  m.checks.Always("a process has the image of its release",
                  NumberIn(instance.Variable("REVISION")) == release.container,
                  instance.ToString());
  if (release.has_secret)
    CheckSecret(m, instance, read("/run/secrets/key"), release.written_at);
  if (release.has_file_secret)
    m.checks.Always("a process has the secret of its release",
                    NumberIn(read("/run/secrets/own")) == release.upload,
                    instance.ToString());
  if (release.has_upload)
    m.checks.Always("a process has the files of its release",
                    NumberIn(read("/app.conf")) == release.upload,
                    instance.ToString());
  if (!release.avoided_host.empty())
    m.checks.Always("a process meets its constraints",
                    instance.host->ip() != release.avoided_host,
                    instance.ToString());
  if (NameOf(instance.app) == kMigration && !release.needs_db.empty())
    CheckDataOfMigration(m, m.ProjectOf(instance.app));
  if (release.migration == 0) return;
  const auto suffices = [&](const Instance& each) {
    return each.app == m.ProjectOf(instance.app).IdOf(kMigration) &&
           each.revision >= release.migration && each.wait_status == 0;
  };
  m.checks.Always("a service starts after its migration",
                  std::ranges::any_of(history, suffices), instance.ToString());
}

void CheckRun(Model& m, const Instance& run) {
  Project& project = m.ProjectOf(run.app);
  if (run.app == project.JobName()) {
    CheckInputs(m, run, project.releases.at(run.revision));
    m.checks.Always("a job never runs an unverified version",
                    run.revision != project.unverified_job, run.ToString());
    const auto steady = project.steady.find(kScheduled);
    const auto service = project.state.find(kScheduled);
    if (steady != project.steady.end() &&
        m.now() > steady->second + kLaunchTime)
      m.checks.WhenCalm(
          "a job is stopped and deleted with its project", m.now() - kPeriod,
          service != project.state.end() && service->second.replicas > 0,
          run.ToString());
  }
  if (!m.jobs.contains(run.app)) return;
  Job& job = m.jobs.at(run.app);
  const bool is_current = job.releases.contains(run.revision);
  if (is_current) job.last_run = m.now();
  if (!run.Variable("KEY").empty())
    CheckSecret(m, run, run.Variable("KEY"), {});
  m.checks.WhenCalm("a job runs as it is defined", m.now() - kLaunchTime,
                    is_current || m.now() <= job.changed + kLaunchTime,
                    run.ToString());
}

void OnStarted(Model& m, const Instance& instance) {
  if (m.is_outdated) return;
  if (Followed::Has(instance)) return OnFollowedStarted(m, instance);
  if (!instance.app.starts_with('/')) return CheckRun(m, instance);
  m.stack.faults.OnStep(instance.host);
  if (instance.revision == 0)
    return m.checks.Always("only a deployed service starts", false,
                           instance.ToString());
  Release& release = m.ProjectOf(instance.app).releases.at(instance.revision);
  m.programs.OnStarted(instance, release);
  CheckCause(m, instance);
  m.traffic.OnStarted(m.ProjectOf(instance.app), instance);
  CheckInputs(m, instance, release);
  if (release.storage == Storage::kNone) return;
  if (release.storage == Storage::kSharedPath) {
    // A restored Marathon does not know where the writer has gone since.
    return m.stack.product.cluster.checks().one_writer().Takes(
        "the shared path of " + instance.app,
        {instance.host->name(), instance.spec.id, instance.ToString()},
        m.data.has_former_copy ? OneWriter::Overlap::kGivenUp
                               : OneWriter::Overlap::kIfRetired);
  }
  Volume volume = {.name = instance.app,
                   .app = instance.app,
                   .has_log = release.storage == Storage::kTwoVolumes,
                   .is_persistent = release.storage == Storage::kPersistent};
  if (release.storage == Storage::kOneVolume) volume.name += "-rows";
  if (volume.has_log) volume.name += "-main";
  // The name of such a volume has a hash of its path.
  if (release.storage == Storage::kImageVolume) volume.name += "/data-bd47413b";
  const int index = NumberIn(instance.Variable("QUORATE_INSTANCE_INDEX"));
  // After a rollback, further replicas may each have one, which gets no rows.
  if (release.storage == Storage::kImageVolume && index > 1) return;
  if (release.storage == Storage::kVolumePerReplica) {
    volume.replica = index;
    absl::StrAppend(&volume.name, "-", index);
  }
  m.data.OnStarted(instance, volume);
  CrashOnLaterFormat(m, m.data.volumes.at(volume.name), release);
}

void CheckEndOfDb(Model& m, const Project& project, const Instance& db) {
  for (const std::string& name : project.ending_before_db) {
    m.checks.WhenCalm("a service outlasts those that depend on it",
                      project.commits.back().requested,
                      m.programs.Live(project.IdOf(name)).empty() ||
                          project.ailing.contains("db"),
                      db.ToString(), " ends before ", name);
  }
}

void OnEnded(Model& m, const Instance& instance) {
  if (m.is_outdated) return;
  m.followed.git.OnEnded(instance);
  if (!m.programs.running.contains(instance.spec.id)) return;
  Project& project = m.ProjectOf(instance.app);
  m.traffic.OnEnded(project, instance);
  // A replacement may be unable to start.
  if (m.IsObstructed({Condition::kNoRegistry, Condition::kNoSecret}))
    m.traffic.ForgetLosses();
  m.programs.OnEnded(instance);
  if (!instance.wait_status) {
    project.steady.erase(NameOf(instance.app));
    return;
  }
  m.stack.faults.OnStep(instance.host);
  m.ambush.OnProcessEnded();
  if (NameOf(instance.app) == "db") CheckEndOfDb(m, project, instance);
  CheckCause(m, instance);
}

}  // namespace

void WatchEvents(Model& m) {
  m.stack.instances.on_started = std::bind_front(OnStarted, std::ref(m));
  m.stack.instances.on_ended = std::bind_front(OnEnded, std::ref(m));
  Tick(m);
}

}  // namespace quorate::sim::stack::model
