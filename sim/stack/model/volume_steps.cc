// The user backs volumes up, restores and moves them, and replaces replicas.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr char kRepository[] = " --repository=s3:b --secret=backups/password";

bool HasBackup(const Volume& volume) { return !volume.backups.empty(); }

// That is a doubtful one only if all are.
const Backup& LatestOf(const Volume& volume) {
  const auto good =
      std::find_if(volume.backups.rbegin(), volume.backups.rend(),
                   [](const Backup& each) { return !each.is_doubtful; });
  return good == volume.backups.rend() ? volume.backups.back() : *good;
}

const char* ObstacleFor(Model& m, const Volume& volume) {
  if (volume.replica > 0 && volume.requested.contains(0))
    return "its replica may be starting anew";
  return m.Obstacle(m.ProjectOf(volume.app));
}

// The ids of the backups that Marathon lists, oldest first.
std::vector<std::string> ListedBackups(Model& m, const Volume& volume) {
  const json::Value list = m.Ask("/v2/quorate/transfers" + volume.name);
  std::vector<std::string> ids;
  for (const json::Value& id : list["backups"][size_t{0}]["ids"].items())
    ids.emplace_back(id.AsString());
  return ids;
}

bool BackUp(Model& m, Volume& volume, const std::string& flags) {
  const char* const obstacle = ObstacleFor(m, volume);
  const size_t before = volume.backups.size();
  const bool has_succeeded = m.Completes(
      absl::StrCat("volume backup ", volume.name, kRepository, flags),
      obstacle);
  if (m.stack.Breaks("after exit status 0, the repository has a backup", {},
                     m.now(), has_succeeded && volume.backups.size() == before))
    m.Fail("a backup exits with 0, but the repository lacks it");
  return has_succeeded;
}

bool BackUpOnce(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  // A schedule would remember --stop, and then stop the service at any time.
  const bool stops = m.Chance(25) && m.stack.plan.at("step-schedule") == 0;
  if (stops) m.Disturb(volume->app);
  BackUp(
      m, *volume,
      absl::StrCat(" --keep=", m.Draw(1, 3), stops ? " --stop" : " --no-stop"));
  return true;
}

bool Schedule(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  if (volume->is_scheduled && m.Chance(50)) {
    volume->is_scheduled = !m.is_authorized();
    m.Succeeds("volume unschedule " + volume->name);
  } else if (BackUp(m, *volume,
                    absl::StrCat(" --keep=3 --every=", kPeriod / 1s, "secs"))) {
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
    if (m.is_authorized()) scheduled.erase(project.name);
    m.Succeeds("volume unschedule /" + project.name);
    return true;
  }
  const bool schedules = m.Chance(60);
  if (m.Completes(absl::StrCat("volume backup /", project.name, kRepository,
                               " --no-stop",
                               schedules ? absl::StrCat(" --keep=3 --every=",
                                                        kPeriod / 1s, "secs")
                                         : ""),
                  project.state.empty() ? "its volumes may be gone"
                                        : m.Obstacle(project)) &&
      schedules)
    scheduled.insert(project.name);
  return true;
}

// Runs a command that gives the volume one of `rows`.
void SetBack(Model& m, Volume& volume, const std::string& flags, Rows rows,
             const char* exemption) {
  const bool is_latest = absl::StrContains(flags, "latest");
  const size_t backups = volume.backups.size();
  const size_t findings = volume.found.size();
  const io::Instant began = m.now();
  if (m.is_authorized()) {
    m.Disturb(volume.app);
    volume.requested.insert(rows.begin(), rows.end());
    volume.latest_is_requested |= is_latest;
  }
  if (!m.Completes(absl::StrCat("volume restore ", volume.name, flags,
                                volume.replica > 0 ? " --force" : ""),
                   exemption))
    return;
  m.Inspect(volume);
  for (size_t i = backups; is_latest && i < volume.backups.size(); ++i)
    rows.insert(volume.backups[i].rows.begin(), volume.backups[i].rows.end());
  const bool is_set_back = std::any_of(
      volume.found.begin() + static_cast<ptrdiff_t>(findings),
      volume.found.end(), [&](Row row) { return rows.contains(row); });
  if (m.stack.Breaks("after exit status 0, a restore has taken effect",
                     Path::Command().Agents(), began, !is_set_back))
    m.Fail("a restore exits with 0 without its effect\n", volume.name,
           " has not had any of the rows ", *rows.begin(), " to ",
           *rows.rbegin());
}

// Returns the latest backup, or else one that Marathon lists.
Backup AnyBackup(Model& m, const Volume& volume) {
  const std::vector<std::string> ids = ListedBackups(m, volume);
  // A schedule may remove the oldest one at any time.
  if (ids.empty() || m.Chance(60))
    return {.id = "latest", .rows = LatestOf(volume).rows};
  const std::string id = ids.size() == 3 ? ids[m.Draw(1, 2)] : ids.back();
  const auto found = std::ranges::find(volume.backups, id, &Backup::id);
  if (found != volume.backups.end()) return *found;
  m.Fail("Marathon lists a backup that was never completed\n", id);
  return volume.backups.back();
}

bool Restore(Model& m) {
  Volume* const volume = m.AnyVolume(HasBackup);
  if (volume == nullptr) return false;
  const char* const obstacle = ObstacleFor(m, *volume);
  const Backup backup = AnyBackup(m, *volume);
  SetBack(m, *volume, absl::StrCat(kRepository, " --backup=", backup.id),
          backup.rows, obstacle);
  return true;
}

// One replica gets the backup, and the others begin empty.
bool RestoreService(Model& m) {
  const Volume* const any = m.AnyVolume([&](const Volume& each) {
    return m.data.service_backups.contains(each.app);
  });
  if (any == nullptr) return false;
  const std::string app = any->app;
  std::vector<Volume*> replicas;
  for (auto& [name, each] : m.data.volumes) {
    if (each.app == app) replicas.push_back(&each);
  }
  // The other steps expect that a replica which was scaled away has its volume.
  if (std::ranges::any_of(replicas, [](const Volume* each) {
        return each->writer->ended.has_value();
      }))
    return false;
  const char* const obstacle = ObstacleFor(m, *any);
  const Backup backup = m.data.service_backups.at(app).back();
  Volume& restored = m.data.volumes.at(backup.volume);
  std::map<std::string, size_t> findings;
  for (Volume* each : replicas) {
    findings[each->name] = each->found.size();
    if (!m.is_authorized()) continue;
    m.Disturb(app);
    each->requested.merge(Rows(each == &restored ? backup.rows : Rows{0}));
  }
  const io::Instant began = m.now();
  if (!m.Completes(absl::StrCat("volume restore ", app, kRepository,
                                " --backup=", backup.id),
                   obstacle))
    return true;
  for (const Volume* each : replicas) {
    const size_t first = findings.at(each->name);
    const bool is_set_back = std::any_of(
        each->found.begin() + static_cast<ptrdiff_t>(first), each->found.end(),
        [&](Row row) {
          return each == &restored ? backup.rows.contains(row) : row == 0;
        });
    if (m.stack.Breaks(
            "a service is restored with all its replicas",
            Path::Command().Agents().Unless(obstacle != nullptr, obstacle),
            began, !is_set_back))
      m.Fail("the restore of a service exits with 0, but leaves ", each->name);
  }
  return true;
}

// While every host answers, the promises about data forbid any effect.
bool RestoreLostVolumes(Model& m) {
  if (m.HasFaultSince(m.now()) || m.stack.faults.active()) return false;
  m.Succeeds("volume restore --lost");
  return true;
}

bool RestoreUnderANewName(Model& m) {
  Volume* const volume = m.AnyVolume(HasBackup);
  if (volume == nullptr) return false;
  const char* const obstacle = ObstacleFor(m, *volume);
  Backup backup = AnyBackup(m, *volume);
  const size_t backups = volume->backups.size();
  std::string name = absl::StrCat(volume->name, "-trial", m.Draw(0, 999999));
  const std::string line =
      absl::StrCat("volume restore ", volume->name, kRepository,
                   " --backup=", backup.id, " --as=", name);
  if (!m.Completes(line, obstacle)) return true;
  if (backup.id == "latest" && volume->backups.size() > backups)
    backup.rows.merge(Rows(volume->backups[backups].rows));
  if (volume->has_log) name += "/" + NameOf(volume->name);
  const io::Instant asked = m.now();
  const std::vector<json::Value> copies = m.Copies(name);
  const std::optional<Row> row =
      copies.empty() ? std::nullopt : m.data.RowOfCopy(copies[0]);
  if (m.stack.Breaks("a new volume has the moment of its backup",
                     copies.empty() ? Path::Command() : Path(), asked,
                     !row || !backup.rows.contains(*row)))
    m.Fail("a restore gives the wrong moment\n", name, " has the row ",
           row.value_or(-1));
  if (m.Has("again", 30) && m.Run(line).status.ok())
    m.Fail("a restore under a new name overwrites a volume");
  return true;
}

bool ReturnToCopy(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  const char* const obstacle = ObstacleFor(m, *volume);
  const auto list_copies = [&] {
    std::vector<json::Value> all = m.Copies(volume->name);
    std::erase_if(all, [](const json::Value& each) {
      return each["state"].AsString() != "replaced" ||
             each["hostSilent"].AsBool();
    });
    return all;
  };
  const std::vector<json::Value> copies = list_copies();
  if (copies.empty()) return false;
  const json::Value copy = m.OneOf(copies);
  const std::string id = IdOfCopy(copy);
  const std::optional<Row> row = m.data.RowOfCopy(copy);
  if (!row) {
    // Marathon learns that a host is gone with its next list of the agents.
    m.stack.world.RunFor(15s);
    if (std::ranges::count(list_copies(), id, IdOfCopy) > 0)
      m.Fail("Marathon lists a copy that no host has\n", id);
    return true;
  }
  SetBack(
      m, *volume, " --copy=" + id, {*row},
      volume->replica > 0 ? "another replica may have that host" : obstacle);
  return true;
}

bool RestoreAfterLoss(Model& m) {
  Volume* const volume = m.AnyVolume([&](const Volume& each) {
    return HasBackup(each) && each.replica == 0 && !each.writer->ended &&
           m.stack.product.hosts.Beside(*each.writer->host).size() == 1;
  });
  if (volume == nullptr || !m.is_authorized() ||
      ObstacleFor(m, *volume) != nullptr || m.HasFaultSince(m.now()) ||
      m.stack.faults.active())
    return false;
  const Host& host = *volume->writer->host;
  m.Note(host.name() + " is lost");
  m.Disturb(host);
  m.stack.faults.PowerOff(host, 3min);
  m.stack.world.RunFor(m.Seconds(1, 30));
  const std::string flags = absl::StrCat(kRepository, " --backup=latest");
  if (m.Run("volume restore " + volume->name + flags).status.ok())
    m.Fail("a restore passes over a silent host");
  const size_t findings = volume->found.size();
  SetBack(m, *volume, flags + " --host_is_off", LatestOf(*volume).rows,
          nullptr);
  m.Await("the volume of a lost host is restored", 1min, [&] {
    return volume->found.size() > findings ? "" : "no process has it";
  });
  return true;
}

bool Move(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  const char* const obstacle = ObstacleFor(m, *volume);
  const Instance& before = *volume->writer;
  const bool ran = !before.ended;
  const io::Instant began = m.now();
  if (m.is_authorized()) m.Disturb(volume->app);
  if (m.Completes("volume move " + volume->name,
                  volume->replica > 0 ? "another replica may have that host"
                                      : obstacle) &&
      ran &&
      m.stack.Breaks("after a move, the service runs on another host",
                     Path().Agents().Unless(obstacle != nullptr, obstacle),
                     began, volume->writer->host == before.host))
    m.Fail("a move exits with 0, but the service has not moved");
  // That is the time for a stop, the copy of the last changes, and a start.
  if (ran && before.ended &&
      m.stack.Breaks("a move stops its service briefly",
                     Path::Command().Agents().Links().Unless(
                         obstacle != nullptr, obstacle),
                     began, volume->writer->started > *before.ended + 20s))
    m.Fail("a move has stopped its service for long");
  return true;
}

// A volume opens only with its data, which arrive unless the user cancels.
bool Import(Model& m) {
  const std::string name =
      m.AnyProject().IdOf(absl::StrCat("import", m.Draw(0, 999999)));
  const io::Instant began = m.now();
  if (m.Ask("/v2/quorate/imports" + name, "POST", "{}").is_null()) return true;
  m.RepairLater([&m, name, began] {
    json::Value transfer;
    m.Await("an import ends", 15min, [&] {
      transfer = m.Ask("/v2/quorate/transfers" + name)["transfers"][size_t{0}];
      return transfer.is_null() || !transfer["finishedAt"].is_null() ? ""
                                                                     : name;
    });
    if (transfer.is_null()) return;
    const bool is_open = std::ranges::any_of(
        m.Copies(name),
        [](const auto& each) { return each["state"].AsString() == "idle"; });
    if (m.stack.Breaks("a volume opens only after its import", {}, began,
                       is_open && !transfer["switched"].AsBool()))
      m.Fail("a volume is open without its data\n", name);
    if (m.stack.Breaks(
            "an import succeeds",
            Path::Command().Launches().Agents().Links().Drains(), began,
            !is_open &&
                !absl::StrContains(transfer["error"].AsString(), "cancel")))
      m.Fail("an import fails without a cause\n", transfer["error"].AsString());
    m.Ask("/v2/quorate/named-volumes" + name, "DELETE");
  });
  return true;
}

bool CancelTransfer(Model& m) {
  const json::Value all = m.Ask("/v2/quorate/transfers")["transfers"];
  for (const json::Value& each : all.items()) {
    if (!each["finishedAt"].is_null()) continue;
    m.Succeeds(m.Chance(50)
                   ? absl::StrCat("volume cancel ", each["volume"].AsString())
                   : absl::StrCat("operations cancel ", each["id"].AsString()),
               "the transfer may have ended");
    return true;
  }
  return false;
}

bool ReplaceReplica(Model& m) {
  Volume* const volume =
      m.AnyVolume([](const Volume& each) { return each.replica > 0; });
  // A replica that is only cut off would go on beside its successor.
  if (volume == nullptr || m.HasFaultSince(m.now()) || m.stack.faults.active())
    return false;
  if (m.is_authorized()) {
    m.Disturb(volume->app);
    volume->requested.insert(0);
  }
  const size_t findings = volume->found.size();
  if (m.Completes("replace " + volume->name, "the replica may be needed") &&
      m.stack.Breaks(
          "a replaced replica starts empty", {}, m.now(),
          std::count(volume->found.begin() + static_cast<ptrdiff_t>(findings),
                     volume->found.end(), 0) == 0))
    m.Fail("a replacement exits with 0, but no replica has started empty");
  return true;
}

}  // namespace

std::vector<Step> VolumeSteps() {
  return {{"step-back-up", 6, BackUpOnce},
          {"step-schedule", 3, Schedule},
          {"step-restore", 5, Restore},
          {"step-restore-as", 2, RestoreUnderANewName},
          {"step-restore-copy", 3, ReturnToCopy},
          {"step-restore-lost", 1, RestoreAfterLoss},
          {"step-move", 3, Move},
          {"step-cancel-transfer", 6, CancelTransfer},
          {"step-replace", 2, ReplaceReplica},
          {"step-back-up-project", 5, BackUpProject},
          {"step-restore-service", 4, RestoreService},
          {"step-restore-all-lost", 1, RestoreLostVolumes},
          {"step-import", 1, Import}};
}

}  // namespace quorate::sim::stack::model
