#include "sim/user/model/backup_steps.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {

bool HasBackup(const Volume& volume) { return !volume.backups.empty(); }

const Backup& LatestOf(const Volume& volume) {
  const auto good =
      std::find_if(volume.backups.rbegin(), volume.backups.rend(),
                   [](const Backup& each) { return !each.is_doubtful; });
  return good == volume.backups.rend() ? volume.backups.back() : *good;
}

// A replica that is being replaced has no volume for a time. A persistent
// volume belongs to no project once its app is deleted.
bool IsSound(Model& m, const Volume& volume) {
  const Project& project = m.ProjectOf(volume.app);
  return IsSound(m, project) && !volume.requested.contains(0) &&
         !volume.may_be_missing &&
         (!volume.is_persistent || project.state.contains(NameOf(volume.app)));
}

bool IsLatestClear(const Volume& volume) {
  return !volume.may_be_missing && !volume.requested.contains(0) &&
         std::ranges::count(volume.found, 0) <= 1;
}

bool MayHaveCopies(Model& m, const Project& project) {
  return m.data.projects_with_copies.contains(project.name) ||
         std::ranges::any_of(project.releases, [](const auto& each) {
           return each.second.has_primary;
         });
}

void MayAwaitRun(Model& m, const Project& project) {
  const auto job = project.state.find(kScheduled);
  if (job == project.state.end() || !project.ReleaseOf(job->second).reads_db ||
      !m.Has("awaits a run", 70))
    return;
  const auto has_just_begun = [&, since = m.now()] {
    const Instances::List runs = m.stack.instances.Running(project.JobName());
    return !runs.empty() && runs.back()->started >= since;
  };
  m.stack.world.RunUntil(has_just_begun, kPeriod);
}

std::string AnyForce(Model& m) { return m.Chance(30) ? " --force" : ""; }

std::vector<std::string> ListedBackups(Model& m, const Volume& volume) {
  const json::Value list = m.Ask("/v2/quorate/transfers" + volume.name);
  std::vector<std::string> ids;
  for (const json::Value& id : list["backups"][size_t{0}]["ids"].items())
    ids.emplace_back(id.AsString());
  std::erase_if(ids,
                [](const auto& id) { return absl::StrContains(id, "other"); });
  return ids;
}

bool BackUp(Model& m, Volume& volume, int keep, const std::string& flags) {
  const size_t before = volume.backups.size();
  volume.least_keep = std::min(volume.least_keep, keep);
  const std::string line =
      absl::StrCat("volume backup ", volume.name, kRepository, " --keep=", keep,
                   flags, AnyForce(m));
  if (!m.Completes(line)) return false;
  m.checks.Always("after exit status 0, the repository has a backup",
                  volume.backups.size() > before, volume.name);
  if (volume.backups.size() == before + 1)
    volume.backups.back().is_acknowledged = true;
  return true;
}

bool BackUpDuringRun(Model& m) {
  Volume* const volume = m.AnyVolume([&](const Volume& each) {
    const Project& project = m.ProjectOf(each.app);
    return !project.is_group && each.app == project.IdOf("db") &&
           project.state.contains("db") && IsSound(m, each) &&
           project.ReleaseOf(project.state.at("db")).storage ==
               Storage::kOneVolume;
  });
  // A schedule would remember --stop, and then stop the service at any time.
  if (volume == nullptr || m.overlaps() || m.Knob("step-schedule") != 0)
    return false;
  Project& project = m.ProjectOf(volume->app);
  State file = project.state;
  Release& job = Renew(m, project, file, kScheduled);
  job.reads_db = true;
  job.avoided_host.clear();
  if (!Deploy(m, project, file)) return true;
  MayAwaitRun(m, project);
  m.Disturb(volume->app);
  BackUp(m, *volume, 3, " --stop");
  return true;
}

bool MayHaveSchedules(Model& m) {
  return m.Knob("step-schedule") + m.Knob("step-back-up-project") != 0;
}

bool BackUpOnce(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  // A schedule would remember --stop, and then stop the service at any time.
  const bool stops = m.Chance(25) && m.stack.plan.at("step-schedule") == 0;
  if (stops) {
    MayAwaitRun(m, m.ProjectOf(volume->app));
    m.Disturb(volume->app);
  }
  // Without a pause, two volumes would be of different moments.
  const char* const method = stops ? " --stop"
                             : !volume->has_log && m.Has("live", 15)
                                 ? " --live"
                                 : " --no-stop --no-live";
  const bool was_sound = IsSound(m, *volume);
  const io::Instant began = m.now();
  if (!BackUp(m, *volume, m.Draw(1, 3), method) || !was_sound ||
      MayHaveSchedules(m) || m.data.has_former_copy || m.data.has_rival ||
      !m.Has("again", 40))
    return true;
  const std::string former = volume->backups.back().id;
  if (!BackUp(m, *volume, 1, method)) return true;
  const bool is_listed =
      std::ranges::count(ListedBackups(m, *volume), former) > 0;
  m.checks.WhenCalm("a backup beyond --keep is removed", began, !is_listed,
                    former);
  return true;
}

bool Schedule(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  if (volume->is_scheduled && m.Chance(50)) {
    volume->is_scheduled = !m.is_authorized();
    m.Run("volume unschedule " + volume->name);
  } else if (BackUp(m, *volume, 3,
                    absl::StrCat(" --every=", kPeriod / 1s, "secs"))) {
    volume->is_scheduled = true;
  }
  return true;
}

// A backup by hand takes the same volumes as the project's schedule would.
bool BackUpProject(Model& m) {
  const Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  Project& project = m.ProjectOf(volume->app);
  if (project.is_group) return false;
  std::set<std::string>& scheduled = m.data.scheduled_projects;
  if (scheduled.contains(project.name) && m.Chance(40)) {
    if (m.is_authorized()) {
      scheduled.erase(project.name);
      for (auto& [name, each] : m.data.volumes)
        each.is_scheduled &= &m.ProjectOf(name) != &project;
    }
    m.Succeeds("volume unschedule /" + project.name);
    return true;
  }
  const bool schedules = m.Chance(60);
  const bool takes_all = m.Chance(25);
  const bool takes_one = !takes_all && m.Chance(40);
  if (takes_one) m.data.projects_with_copies.insert(project.name);
  std::string line =
      absl::StrCat("volume backup /", project.name, kRepository, " --no-stop",
                   takes_all ? " --all" : "", takes_one ? " --no-all" : "");
  if (schedules)
    absl::StrAppend(&line, " --keep=3 --every=", kPeriod / 1s, "secs",
                    m.Chance(30) ? " --at=00:00" : "");
  const io::Instant began = m.now();
  if (!m.Completes(line)) return true;
  if (schedules) scheduled.insert(project.name);
  for (const auto& [name, each] : m.data.volumes) {
    // A new schedule leaves a busy volume to its next period.
    if (schedules || &m.ProjectOf(name) != &project || each.writer->ended ||
        each.writer->started >= began)
      continue;
    m.checks.Always("the backup of a project has all of its services",
                    m.data.backed_up_at[each.app] >= began, name);
    if (each.replica > 0 && !each.has_log &&
        (takes_all || !MayHaveCopies(m, project)))
      m.checks.Always("a backup has each replica, unless they are copies",
                      HasBackup(each) && each.backups.back().began >= began,
                      name);
  }
  return true;
}

void CheckKeptBackups(Model& m) {
  m.checks.Always("another cluster keeps the backups of its volumes",
                  m.data.other_cluster.has_all_backups());
  for (const auto& [name, volume] : m.data.volumes) {
    // A replaced replica or an expired app leaves the list with its volume.
    if (!HasBackup(volume) || volume.replica > 0 ||
        (volume.is_persistent && volume.may_be_missing))
      continue;
    const std::vector<std::string> listed = ListedBackups(m, volume);
    int newer = volume.unfinished ? 1 : 0;
    for (auto each = volume.backups.rbegin();
         each != volume.backups.rend() && newer < volume.least_keep; ++each) {
      if (each->is_doubtful) continue;
      ++newer;
      if (each->is_acknowledged)
        m.checks.Always("the latest backups are kept",
                        std::ranges::count(listed, each->id) > 0, name,
                        " lacks ", each->id);
    }
  }
}

void BackUpService(Model& m) {
  const Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica > 0 && !each.writer->ended;
  });
  if (volume == nullptr || m.ProjectOf(volume->app).open_commands > 0) return;
  m.data.projects_with_copies.insert(m.ProjectOf(volume->app).name);
  m.Completes(absl::StrCat("volume backup ", volume->app, kRepository,
                           " --no-stop --no-all"));
}

// The user deletes a volume by mistake, and its service goes on without data.
bool BeginEmpty(Model& m) {
  Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica == 0 && !each.is_persistent && !each.has_log &&
           !each.writer->ended;
  });
  if (volume == nullptr || !m.is_authorized() || m.overlaps() ||
      !IsSound(m, *volume))
    return false;
  Project& project = m.ProjectOf(volume->app);
  const io::Instant began = m.now();
  State file = project.state;
  const char* const method = " --no-stop --no-live";
  if (!BackUp(m, *volume, 3, method) || !TakeDown(m, project)) return true;
  const std::string former = volume->backups.back().id;
  volume->may_be_missing = true;
  volume->is_scheduled = false;
  volume->requested.insert(0);
  m.Run("volume delete " + volume->name);
  CompleteFile(m, project, file);
  if (!Deploy(m, project, file) || volume->found.back() != 0 ||
      !BackUp(m, *volume, 1, method))
    return true;
  const bool is_kept =
      std::ranges::count(ListedBackups(m, *volume), former) > 0;
  m.checks.WhenCalm("an empty volume's backups displace none of its data",
                    began, is_kept, former);
  m.Succeeds(absl::StrCat("volume restore ", volume->name, kRepository,
                          " --backup=latest --as=", volume->name, "-trial"));
  m.checks.WhenCalm("the latest backup does not hide earlier data", began,
                    absl::StrContains(m.last_output, "and --backup="),
                    m.last_output);
  return true;
}

}  // namespace quorate::sim::stack::model
