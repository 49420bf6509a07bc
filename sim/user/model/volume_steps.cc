// The user restores and moves volumes, and replaces replicas.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "sim/user/model/advice.h"
#include "sim/user/model/backup_steps.h"
#include "sim/user/model/observation.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

bool HasFound(const Volume& volume, size_t since, const Rows& rows) {
  return std::any_of(volume.found.begin() + static_cast<ptrdiff_t>(since),
                     volume.found.end(),
                     [&](Row row) { return rows.contains(row); });
}

// A refusal takes back what the user has permitted since `before`.
bool CompletesOn(Model& m, Volume& volume, const Volume& before,
                 const std::string& line) {
  const bool has_completed = m.Completes(line);
  if (m.was_refused && volume.found.size() == before.found.size() &&
      volume.backups.size() == before.backups.size()) {
    volume.requested = before.requested;
    volume.latest_is_requested = before.latest_is_requested;
    volume.may_be_given_up = before.may_be_given_up;
    volume.may_be_missing = before.may_be_missing;
  }
  return has_completed;
}

// The last command has restored `backup`, after a time without faults.
void CheckNamedMigration(Model& m, const Volume& volume, const Backup& backup) {
  const Project& project = m.ProjectOf(volume.app);
  const auto& faults = m.stack.world.faults();
  if (faults.of(Fault::kClockJump) + faults.of(Fault::kClockOffset) > 0 ||
      !project.state.contains(kMigration))
    return;
  const Instance* last = nullptr;
  for (const Instance& each : m.stack.instances.history()) {
    if (each.app == project.IdOf(kMigration)) last = &each;
  }
  // A rollback runs no migration, so the last run may be of another version.
  if (last == nullptr || last->wait_status != 0 ||
      last->revision !=
          project.ReleaseOf(project.state.at(kMigration)).container)
    return;
  const bool is_named = absl::StrContains(
      m.last_output, "last run of " + project.IdOf(kMigration));
  // No migration reaches a volume that the services have left.
  if (last->started > backup.ended && HasWriter(m, volume))
    m.checks.WhenCalm("a restore names a migration that its data lacks",
                      last->started, is_named, m.last_output);
  if (*last->ended + 10s < backup.began)
    m.checks.WhenCalm(
        "a restore names no migration that its data has", last->started,
        !absl::StrContains(m.last_output, "data of " + volume.name + " is") ||
            MayHaveSchedules(m) || !m.is_careful(),
        m.last_output);
}

// Runs a command that gives the volume one of `rows`. `backup` may be null.
void SetBack(Model& m, Volume& volume, const std::string& flags, Rows rows,
             const Backup* backup = nullptr) {
  const bool was_sound = IsSound(m, volume);
  const Volume before = volume;
  const bool is_latest = absl::StrContains(flags, "latest");
  const size_t backups = volume.backups.size();
  const size_t findings = volume.found.size();
  if (m.is_authorized()) {
    m.Disturb(volume.app);
    volume.requested.insert(rows.begin(), rows.end());
    volume.latest_is_requested |= is_latest;
  }
  // One replica alone would fall behind the others.
  const bool forces = m.Chance(volume.replica > 0 ? 80 : 20);
  if (!CompletesOn(m, volume, before,
                   absl::StrCat("volume restore ", volume.name, flags,
                                forces ? " --force" : "")))
    return;
  if (backup != nullptr && was_sound) CheckNamedMigration(m, volume, *backup);
  if (!Inspect(m, volume)) return;
  for (size_t i = backups; is_latest && i < volume.backups.size(); ++i)
    rows.insert(volume.backups[i].rows.begin(), volume.backups[i].rows.end());
  m.checks.Always("after exit status 0, a restore has taken effect",
                  HasFound(volume, findings, rows), volume.name);
}

// Returns the latest backup, or else one that Marathon lists.
Backup AnyBackup(Model& m, const Volume& volume) {
  const std::vector<std::string> ids = ListedBackups(m, volume);
  // A schedule may remove the oldest one at any time.
  if (ids.empty() || m.Chance(40))
    return {.id = "latest", .rows = LatestOf(volume).rows};
  const std::string id =
      MayHaveSchedules(m) || !m.is_careful() ? ids.back() : m.OneOf(ids);
  const auto found = std::ranges::find(volume.backups, id, &Backup::id);
  if (found != volume.backups.end()) return *found;
  m.checks.Always("a listed backup is complete", false, id);
  return volume.backups.back();
}

bool Restore(Model& m) {
  Volume* const volume = m.AnyVolume(HasBackup);
  if (volume == nullptr) return false;
  if (Project& project = m.ProjectOf(volume->app);
      project.state.contains(kMigration) && m.HasVariant("migration since", 50))
    RestartService(m, project, "restart " + project.IdOf(kMigration));
  const Backup backup = AnyBackup(m, *volume);
  // Marathon remembers the repository of the backups that it lists.
  const bool is_known = backup.id != "latest" && m.Has("remembered", 50);
  SetBack(m, *volume,
          absl::StrCat(is_known ? "" : kRepository, " --backup=", backup.id),
          backup.rows, backup.id == "latest" ? nullptr : &backup);
  return true;
}

// A mistaken restore has made a copy of the cluster, with an empty volume.
void BackUpBesideCopy(Model& m, Volume& volume) {
  const char* const method = " --no-stop --no-live";
  const io::Instant began = m.now();
  if (!BackUp(m, volume, 3, method)) return;
  const std::string former = volume.backups.back().id;
  m.Note("a restored copy backs " + volume.name + " up to the same location");
  m.data.has_rival = true;
  m.data.other_cluster.back_up_as_copy(volume.name);
  if (!BackUp(m, volume, 1, method) || MayHaveSchedules(m)) return;
  m.checks.WhenCalm(
      "a backup reports another copy just while that runs", began,
      absl::StrContains(m.last_output, "another copy of this cluster"),
      m.last_output);
  const bool is_kept = std::ranges::count(ListedBackups(m, volume), former) > 0;
  m.checks.WhenCalm("no backup is removed while another copy may run", began,
                    is_kept, former);
}

// Another cluster backs up empty volumes of the same names. The invariants
// about data forbid that any later restore takes them.
bool ShareVolumeRepositories(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  if (!volume->is_persistent && m.HasVariant("restored copy", 40)) {
    BackUpBesideCopy(m, *volume);
    return true;
  }
  const auto back_up = [&] {
    return BackUp(m, *volume, m.Draw(1, 3), " --no-stop --no-live");
  };
  if (!HasBackup(*volume) && (!back_up() || !HasBackup(*volume))) return true;
  m.Note("another cluster backs its volumes up to the same location");
  m.data.other_cluster.back_up(/*names_cluster=*/m.Chance(70));
  if (m.Chance(50)) {
    SetBack(m, *volume, absl::StrCat(kRepository, " --backup=latest"),
            LatestOf(*volume).rows);
  } else if (back_up() && !volume->is_persistent) {
    m.checks.Always("a backup beside another cluster's names 'mesos restore'",
                    absl::StrContains(m.last_output, "'mesos restore'"),
                    m.last_output);
  }
  return true;
}

// The last answer has said how all replicas return to their former data.
void UndoRestore(Model& m, const std::vector<Volume*>& replicas) {
  const size_t begin = m.last_output.rfind("volume restore ");
  if (begin == std::string::npos) return;
  const std::string line =
      m.last_output.substr(begin, m.last_output.find('\'', begin) - begin);
  const std::map<std::string, Volume> before = m.data.volumes;
  if (!m.Completes(line)) return;
  for (const Volume* each : replicas) {
    const Volume& former = before.at(each->name);
    m.checks.Always("the undo of a restore returns all replicas to their data",
                    former.replaced.empty() ||
                        HasFound(*each, former.found.size(), former.replaced),
                    each->name);
  }
}

// Switches off the host of a replica that the backup is not of, or returns
// null.
Volume* LoseOtherReplica(Model& m, const std::vector<Volume*>& replicas,
                         const Backup& backup) {
  Volume* const other = replicas.back()->name != backup.volume
                            ? replicas.back()
                            : replicas.front();
  if (other->name == backup.volume || !m.is_authorized() || m.overlaps() ||
      m.is_careful() || !m.checks.is_calm() || m.stack.faults.lasting() ||
      !m.HasVariant("lost replica", 60))
    return nullptr;
  m.Note(other->writer->host->name() + " has no power");
  m.stack.faults.PowerOff(*other->writer->host, 2min);
  m.stack.world.RunFor(15s);
  return other;
}

// `findings` has the sizes of Volume::found before the restore.
void CheckRestoredReplicas(Model& m, const std::vector<Volume*>& replicas,
                           const Backup& backup,
                           const std::map<std::string, size_t>& findings) {
  for (const Volume* each : replicas) {
    m.checks.Always(
        "a service is restored with all its replicas",
        HasFound(*each, findings.at(each->name),
                 each->name == backup.volume ? backup.rows : Rows{0}),
        each->name);
  }
  if (m.Knob("steps-expiry") == 0 && m.Has("undo", 60))
    UndoRestore(m, replicas);
}

// One replica gets the backup, and the others begin empty.
bool RestoreService(Model& m) {
  if (m.HasVariant("fresh backup", 80)) BackUpService(m);
  const Volume* const any = m.AnyVolume([&](const Volume& each) {
    return m.data.service_backups.contains(each.app);
  });
  if (any == nullptr) return false;
  const std::string app = any->app;
  std::vector<Volume*> replicas;
  for (auto& [name, each] : m.data.volumes) {
    if (each.app == app && each.replica > 0) replicas.push_back(&each);
  }
  if (m.ProjectOf(app).HasLately(
          [&](const std::string& name, const Service& each) {
            return name == NameOf(app) &&
                   m.ProjectOf(app).ReleaseOf(each).storage !=
                       Storage::kVolumePerReplica;
          }))
    return false;
  // A replica that is being replaced has lost its volume, but may still run.
  const bool is_whole = !m.ProjectOf(app).halfway.contains(NameOf(app)) &&
                        std::ranges::none_of(replicas, [](const Volume* each) {
                          return each->writer->ended.has_value();
                        });
  const Backup backup = m.data.service_backups.at(app).back();
  const bool was_at_rest = m.ProjectOf(app).open_commands == 0;
  Volume* const lost = IsSound(m, *any) && is_whole
                           ? LoseOtherReplica(m, replicas, backup)
                           : nullptr;
  const bool is_off =
      lost != nullptr ||
      (m.evidence.Now({Condition::kLostParty}, app) && m.Has("off", 70));
  std::map<std::string, size_t> findings;
  for (Volume* each : replicas) {
    findings[each->name] = each->found.size();
    if (!m.is_authorized()) continue;
    m.Disturb(app);
    each->may_be_missing = each->is_in_service_restore = true;
    each->may_be_given_up |= is_off;
    each->requested.insert(0);
    if (each->name == backup.volume || each->replica == 1 || !is_whole)
      each->requested.merge(Rows(backup.rows));
  }
  if (!m.Completes(absl::StrCat("volume restore ", app, kRepository,
                                " --no-all --backup=", backup.id,
                                is_off ? " --host_is_off" : "")))
    return true;
  // Its former data must not return with its host.
  if (lost != nullptr && lost->writer->ended)
    lost->rows = lost->requested = {0};
  if (is_whole && !is_off && was_at_rest)
    CheckRestoredReplicas(m, replicas, backup, findings);
  return true;
}

// Each volume gets its latest backup, or the answer says that it has none.
bool RestoreProject(Model& m) {
  const Volume* const any = m.AnyVolume(HasBackup);
  if (any == nullptr || !m.is_authorized()) return false;
  const Project& project = m.ProjectOf(any->app);
  const Volume before = *any;
  const bool was_clear =
      std::ranges::all_of(m.data.volumes, [&](const auto& each) {
        const Volume& volume = each.second;
        return &m.ProjectOf(volume.app) != &project ||
               (IsSound(m, volume) && volume.replica == 0 &&
                IsLatestClear(volume));
      });
  PermitRestoreOf(m, project);
  if (m.Completes("volume restore --backup=latest /" + project.name) &&
      was_clear && !any->writer->ended)
    m.checks.Always("the restore of a project has all of its volumes",
                    HasFound(*any, before.found.size(), any->requested),
                    any->name);
  return true;
}

// The invariants about data forbid any effect on a host that is in touch, and
// on any other unless the user says that it is off.
bool RestoreLostVolumes(Model& m) {
  const bool is_off = m.Chance(70);
  for (auto& [name, volume] : m.data.volumes) {
    if (is_off && m.is_authorized() &&
        (volume.writer->ended || !m.IsInTouch(*volume.writer->host)))
      PermitRestoreOfLost(m, volume);
  }
  m.Completes(is_off ? "volume restore --lost --host_is_off"
                     : "volume restore --lost");
  return true;
}

bool RestoreUnderANewName(Model& m) {
  Volume* const volume = m.AnyVolume(HasBackup);
  if (volume == nullptr) return false;
  Backup backup = AnyBackup(m, *volume);
  const size_t backups = volume->backups.size();
  std::string name = absl::StrCat(volume->name, "-trial", m.Draw(0, 999999));
  const std::string line =
      absl::StrCat("volume restore ", volume->name, kRepository,
                   " --backup=", backup.id, " --as=", name);
  if (!m.Completes(line)) return true;
  for (size_t i = backups; backup.id == "latest" && i < volume->backups.size();
       ++i)
    backup.rows.merge(Rows(volume->backups[i].rows));
  // Two volumes share a backup only while a service has both.
  if (volume->has_log && absl::StrContains(m.last_output, "-log"))
    name += "/" + NameOf(volume->name);
  const io::Instant asked = m.now();
  const std::vector<json::Value> copies = m.Copies(name);
  m.checks.WhenCalm("a restored volume is listed", asked, !copies.empty(),
                    name);
  for (const json::Value& copy : copies) {
    const Row row = m.data.RowOfCopy(copy).value_or(-1);
    if (copy["state"].AsString() == "idle")
      m.checks.Always("a new volume has the moment of its backup",
                      backup.rows.contains(row), name, " has the row ", row);
  }
  if (m.Has("again", 30))
    m.checks.Always("a restore under a new name overwrites no volume",
                    !m.Succeeds(line + AnyForce(m)), name);
  return true;
}

bool ReturnToCopy(Model& m) {
  // The user cannot rely on a copy that may expire at any moment.
  if (m.Knob("steps-expiry") != 0) return false;
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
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
    const bool is_listed = std::ranges::count(list_copies(), id, IdOfCopy) > 0;
    m.checks.WhenCalm("some host has each listed copy", m.now() - 15s,
                      !is_listed, id);
    return true;
  }
  SetBack(m, *volume, " --copy=" + id, {*row});
  return true;
}

// The volume's host is switched off, unless it is the one that is lost.
bool RestoreAfterLoss(Model& m) {
  Volume* const volume = m.AnyVolume(
      [](const Volume& each) { return HasBackup(each) && each.replica == 0; });
  if (volume == nullptr || !m.is_authorized()) return false;
  const Host& host = *volume->writer->host;
  const bool was_clear = IsSound(m, *volume) && IsLatestClear(*volume);
  const bool was_there = !volume->writer->ended && !volume->may_be_missing &&
                         m.checks.is_calm() &&
                         !m.evidence.Now({Condition::kTransfer},
                                         m.ProjectOf(volume->app).IdOf(""));
  const io::Instant lost_at = m.now();
  if (!m.stack.faults.IsLost(host)) {
    m.Note(host.name() + " is lost");
    m.stack.faults.PowerOff(host, 3min);
    m.stack.world.RunFor(m.Seconds(1, 15));
  }
  const std::string flags = absl::StrCat(kRepository, " --backup=latest");
  const size_t findings = volume->found.size();
  SetBack(m, *volume, flags, LatestOf(*volume).rows);
  if (was_there && !host.has_power())
    m.checks.Always("no restore passes over a silent host",
                    volume->found.size() == findings, volume->name);
  m.Run("volume cancel " + volume->name);
  volume->may_be_given_up = true;
  SetBack(m, *volume, flags + " --host_is_off", LatestOf(*volume).rows);
  if (!was_there || !was_clear || m.overlaps() ||
      m.stack.product.hosts.Beside(host).size() > 1)
    return true;
  m.checks.Await("the volume of a lost host is restored", 1min, [&] {
    return volume->found.size() > findings || !m.checks.HasOnlyFaultAt(lost_at)
               ? ""
               : "no process has it";
  });
  return true;
}

// A volume opens only with its data, which arrive unless the user cancels.
bool Import(Model& m) {
  const std::string name =
      m.AnyProject().IdOf(absl::StrCat("import", m.Draw(0, 999999)));
  const io::Instant began = m.now();
  if (m.Ask("/v2/quorate/imports" + name, "POST", "{}").is_null()) return true;
  m.has_transfers = true;
  m.AtCheckpoint([&m, name, began] {
    json::Value transfer;
    m.checks.Await("an import ends", 15min, [&] {
      transfer = m.Ask("/v2/quorate/transfers" + name)["transfers"][size_t{0}];
      return transfer.is_null() || !transfer["finishedAt"].is_null() ? ""
                                                                     : name;
    });
    // A restored Marathon has the volume, but not the end of its import.
    if (transfer.is_null() || m.went_back_at >= began) return;
    const bool is_open = std::ranges::any_of(
        m.Copies(name),
        [](const auto& each) { return each["state"].AsString() == "idle"; });
    m.checks.Always("a volume opens only after its import",
                    !is_open || transfer["switched"].AsBool(), name);
    if (m.obstructed_at < began)
      m.checks.WhenCalm(
          "an import succeeds", began,
          is_open || absl::StrContains(transfer["error"].AsString(), "cancel"),
          transfer["error"].AsString());
    m.Ask("/v2/quorate/named-volumes" + name, "DELETE");
  });
  return true;
}

// Only a volume that nothing mounts can be deleted, and it can then be
// restored.
bool DeleteVolume(Model& m) {
  Volume* const volume =
      m.AnyVolume([](const Volume& each) { return !each.is_persistent; });
  if (volume == nullptr || !m.is_authorized()) return false;
  const Instance& writer = *volume->writer;
  const Exit exit = m.Run("volume delete " + volume->name);
  if (m.IsInTouch(*writer.host))
    m.checks.Always("a volume in use is not deleted",
                    !exit.status.ok() || writer.ended, exit.output);
  if (m.was_refused) return true;
  volume->is_scheduled = false;
  if (exit.status.ok() && m.Succeeds("volume restore " + volume->name))
    return true;
  volume->may_be_missing = true;
  volume->requested.insert(0);
  m.Obstruct(Condition::kDrain,
             [&m, volume] { m.Run("volume restore " + volume->name); });
  return true;
}

bool CancelTransfer(Model& m) {
  const json::Value all = m.Ask("/v2/quorate/transfers")["transfers"];
  for (const json::Value& each : all.items()) {
    if (!each["finishedAt"].is_null()) continue;
    m.Succeeds(m.Chance(50)
                   ? absl::StrCat("volume cancel ", each["volume"].AsString())
                   : absl::StrCat("operations cancel ", each["id"].AsString()));
    return true;
  }
  return false;
}

// The last command was not awaited, and its replica runs until its connections
// have ended.
void ExpectLateEnd(Model& m, const Instance* replica) {
  if (m.was_refused) return;
  m.ProjectOf(replica->app).halfway.insert(NameOf(replica->app));
  m.AtCheckpoint([&m, replica] {
    m.stack.world.RunUntil([&] { return replica->ended.has_value(); }, 90s);
  });
}

// The other replicas have no cause to end.
bool RestartReplica(Model& m) {
  const Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica > 0 && !each.writer->ended;
  });
  if (volume == nullptr) return false;
  const Instances::List before = m.programs.Live(volume->app);
  const Instance* const former = volume->writer;
  const bool was_steady =
      m.ProjectOf(volume->app).steady.contains(NameOf(volume->app));
  const io::Instant began = m.now();
  if (m.is_authorized()) m.Disturb(volume->app);
  if (!m.Completes("restart " + volume->name + AnyForce(m))) {
    ExpectLateEnd(m, former);
    return true;
  }
  m.checks.Always("after exit status 0, a replica has restarted",
                  volume->writer != former, volume->name);
  for (const Instance* each : before)
    m.checks.WhenCalm("a replica restarts alone", began,
                      !was_steady || each == former || !each->ended,
                      each->ToString());
  return true;
}

bool ReplaceAnyReplica(Model& m) {
  Volume* const volume =
      m.AnyVolume([](const Volume& each) { return each.replica > 0; });
  if (volume == nullptr) return false;
  ReplaceReplica(m, *volume, /*forces=*/m.Chance(30));
  return true;
}

}  // namespace

bool MoveAnyVolume(Model& m) {
  Volume* const volume = m.AnyVolume();
  if (volume == nullptr) return false;
  MayAwaitRun(m, m.ProjectOf(volume->app));
  const bool was_sound = IsSound(m, *volume);
  const Instance& before = *volume->writer;
  const bool ran = HasWriter(m, *volume);
  const io::Instant began = m.now();
  if (m.is_authorized()) m.Disturb(volume->app);
  std::string line = "volume move " + volume->name + AnyForce(m);
  const Host& target = m.AnyHost();
  const bool has_target = was_sound && ran && volume->replica == 0 &&
                          &target != before.host && m.Has("target", 40);
  if (has_target) line += " --to=" + target.ip();
  if (!m.Completes(line) || !ran) return true;
  m.checks.Always("after a move, the former writer has ended",
                  before.ended.has_value(), before.ToString());
  m.checks.WhenCalm(
      "a move takes a volume to its target", began,
      !was_sound || (volume->writer->host != before.host &&
                     (!has_target || volume->writer->host == &target)),
      volume->name);
  return true;
}

void ReplaceReplica(Model& m, Volume& volume, bool forces) {
  const Volume before = volume;
  const io::Instant began = m.now();
  const Instances::List live = m.programs.Live(volume.app);
  // Marathon has had the time to learn that.
  const bool is_long_last =
      !volume.writer->ended && m.stack.instances.last_change() < began - 25s &&
      std::ranges::all_of(
          live,
          [&](const Instance* each) {
            return each == volume.writer ||
                   (FailsCheck(m.programs.Of(*each).defect) &&
                    m.programs.Of(*each).since < began - 25s);
          });
  if (m.is_authorized()) {
    m.Disturb(volume.app);
    volume.requested.insert(0);
    volume.may_be_given_up = volume.may_be_missing = true;
  }
  const size_t findings = volume.found.size();
  if (!CompletesOn(m, volume, before,
                   "replace " + volume.name + (forces ? " --force" : ""))) {
    return ExpectLateEnd(m, before.writer);
  }
  m.checks.Always("a replaced replica starts empty",
                  HasFound(volume, findings, {0}), volume.name);
  m.checks.WhenCalm("only --force replaces the last replica", began - 25s,
                    forces || !is_long_last, volume.name);
}

void PermitRestoreOfLost(Model& m, Volume& volume) {
  m.Disturb(volume.app);
  volume.may_be_given_up = volume.latest_is_requested = true;
  if (HasBackup(volume)) volume.requested.merge(Rows(LatestOf(volume).rows));
  if (volume.replica == 0) return;
  // One replica gets the backup of any, and the others begin empty.
  Rows rows;
  if (m.data.service_backups.contains(volume.app))
    rows = m.data.service_backups.at(volume.app).back().rows;
  // The next command may scale this one away before a detached restore begins.
  const bool may_be_away =
      volume.writer->ended || (volume.replica > 1 && m.overlaps());
  for (const auto& [name, each] : m.data.volumes) {
    if (each.app == volume.app && HasBackup(each) &&
        (&each != &volume || may_be_away))
      rows.merge(Rows(LatestOf(each).rows));
  }
  if (rows.empty()) return;
  // If the replicas are copies, the restore may empty one that was scaled away.
  const Project& project = m.ProjectOf(volume.app);
  const bool are_copies =
      m.data.service_backups.contains(volume.app) ||
      project.HasLately([&](const std::string& name, const Service& each) {
        return name == NameOf(volume.app) &&
               project.ReleaseOf(each).has_primary;
      });
  for (auto& [name, each] : m.data.volumes) {
    if (each.app != volume.app || each.replica == 0 || !each.writer->ended ||
        !are_copies)
      continue;
    each.may_be_missing = true;
    each.requested.insert(0);
  }
  volume.may_be_missing = volume.is_in_service_restore = true;
  volume.requested.insert(0);
  volume.requested.merge(rows);
}

void PermitRestoreOf(Model& m, const Project& project) {
  for (auto& [name, each] : m.data.volumes) {
    if (&m.ProjectOf(name) != &project) continue;
    const bool was_given_up = each.may_be_given_up;
    PermitRestoreOfLost(m, each);
    each.may_be_given_up = was_given_up;
  }
}

void RedeemData(Model& m) {
  if (!(m.Chance(25) && ReturnToCopy(m)) &&
      !(m.Chance(50) && RestoreService(m)))
    m.Chance(70) ? RestoreUnderANewName(m) : Restore(m);
}

std::vector<Step> VolumeSteps() {
  return {{"step-back-up", 6, BackUpOnce},
          {"step-back-up-in-run", 3, BackUpDuringRun},
          {"step-schedule", 3, Schedule},
          {"step-restore", 5, Restore},
          {"step-restore-as", 2, RestoreUnderANewName},
          {"step-restore-copy", 3, ReturnToCopy},
          {"step-restore-lost", 1, RestoreAfterLoss},
          {"step-move", 3, MoveAnyVolume},
          {"step-cancel-transfer", 6, CancelTransfer},
          {"step-restart-replica", 3, RestartReplica},
          {"step-replace", 2, ReplaceAnyReplica},
          {"step-back-up-project", 5, BackUpProject},
          {"step-restore-service", 4, RestoreService},
          {"step-restore-project", 2, RestoreProject},
          {"step-restore-all-lost", 1, RestoreLostVolumes},
          {"step-share-volume-backups", 2, ShareVolumeRepositories},
          {"step-begin-empty", 3, BeginEmpty},
          {"step-import", 1, Import},
          {"step-delete-volume", 1, DeleteVolume}};
}

}  // namespace quorate::sim::stack::model
