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

namespace {

// A project's backup also covers the volumes from `restore --as`.
Facts FactsOfVolume(Model& m, const Volume& volume, bool with_trials) {
  // A replica that is being replaced has no volume for a time.
  Facts facts = FactsOf(m, m.ProjectOf(volume.app)) |
                If(volume.requested.contains(0) || volume.may_be_missing,
                   kMissing | kTransfer);
  // Such a volume belongs to no project once its app is deleted.
  for (const State& each : m.ProjectOf(volume.app).possible)
    facts |= If(volume.is_persistent && !each.contains(NameOf(volume.app)),
                kMissing);
  facts |=
      If(volume.replica > 0 && HasJustRestarted(m, volume.app), kNotRunning);
  if (!m.stack.faults.lasting() || !m.checks.is_calm()) return facts;
  const json::Value all = m.Ask("/v2/quorate/volumes?deleted=true");
  for (const json::Value& copy : all["volumes"].items()) {
    const std::string name(copy["appId"].AsString(copy["name"].AsString()));
    if (name == volume.name ||
        (with_trials && name.starts_with(volume.name + "-trial")))
      facts |=
          If(copy["host"].AsString() == m.stack.faults.lasting()->node->ip(),
             kNeedsLost);
  }
  return facts;
}

// Whether one replica may stand for the others.
bool MayHaveCopies(Model& m, const Project& project) {
  return m.data.projects_with_copies.contains(project.name) ||
         std::ranges::any_of(project.releases, [](const auto& each) {
           return each.second.has_primary;
         });
}

}  // namespace

Facts FactsOf(Model& m, const Volume& volume) {
  return FactsOfVolume(m, volume, /*with_trials=*/false);
}

Facts UnlessLatestIsClear(const Volume& volume) {
  return If(volume.may_be_missing || volume.requested.contains(0) ||
                std::ranges::count(volume.found, 0) > 1,
            kLosesData);
}

Facts UnlessItHasVolumes(const Project& project) {
  return If(std::ranges::any_of(
                project.possible,
                [](const State& each) { return !each.contains("db"); }),
            kMissing);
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
  if (!m.Completes(line, FactsOf(m, volume))) return false;
  m.checks.Always("after exit status 0, the repository has a backup",
                  volume.backups.size() > before, volume.name);
  if (volume.backups.size() == before + 1)
    volume.backups.back().is_acknowledged = true;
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
  if (stops) m.Disturb(volume->app);
  // Without a pause, two volumes would be of different moments.
  const char* const method = stops ? " --stop"
                             : !volume->has_log && m.Has("live", 15)
                                 ? " --live"
                                 : " --no-stop --no-live";
  const bool was_sound = FactsOf(m, *volume) == 0;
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
    m.Run("volume unschedule " + volume->name, FactsOf(m, *volume));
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
  Facts facts = UnlessItHasVolumes(project);
  for (const auto& [name, each] : m.data.volumes) {
    if (&m.ProjectOf(name) == &project)
      facts |= FactsOfVolume(m, each, /*with_trials=*/true);
  }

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
  if (!m.Completes(line, facts)) return true;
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
  // An outdated instance may have a volume that its service no longer has.
  const Project& project = m.ProjectOf(volume->app);
  const bool has_none =
      project.MayHave([&](const std::string& name, const Service& each) {
        return name == NameOf(volume->app) &&
               project.ReleaseOf(each).storage == Storage::kNone;
      });
  m.data.projects_with_copies.insert(project.name);
  m.Completes(absl::StrCat("volume backup ", volume->app, kRepository,
                           " --no-stop --no-all"),
              FactsOf(m, *volume) | If(has_none, kMissing));
}

// The user deletes a volume by mistake, and its service goes on without data.
bool BeginEmpty(Model& m) {
  Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica == 0 && !each.is_persistent && !each.has_log &&
           !each.writer->ended;
  });
  if (volume == nullptr || !m.is_authorized() || m.overlaps() ||
      !m.checks.is_calm() || FactsOf(m, *volume) != 0)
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
  // After its restart, an agent reports a user's end only at the next poll.
  m.Run("volume delete " + volume->name,
        FactsOf(m, *volume) | If(!m.checks.IsCalmSince(began), kInUse));
  CompleteFile(m, project, file);
  if (!Deploy(m, project, file) || volume->found.back() != 0 ||
      !BackUp(m, *volume, 1, method))
    return true;
  const bool is_kept =
      std::ranges::count(ListedBackups(m, *volume), former) > 0;
  m.checks.WhenCalm("an empty volume's backups displace none of its data",
                    began, is_kept, former);
  m.Succeeds(absl::StrCat("volume restore ", volume->name, kRepository,
                          " --backup=latest --as=", volume->name, "-trial"),
             FactsOf(m, *volume) | kLosesData);
  m.checks.WhenCalm("the latest backup does not hide earlier data", began,
                    absl::StrContains(m.last_output, "and --backup="),
                    m.last_output);
  return true;
}

}  // namespace quorate::sim::stack::model
