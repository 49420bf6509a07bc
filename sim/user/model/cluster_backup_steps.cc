// The user backs the cluster up to a repository, by hand and every day. Another
// cluster writes to the same location.

#include <algorithm>
#include <limits>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/cluster_repository.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/coordination/store/backup_file.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr char kBackUpCluster[] =
    "backup --repository=s3:b --secret=backups/password";
constexpr int64_t kBackupDay = 24 * 3600;
// The manual says that old backups are removed again after so many.
constexpr int kBackupsAfterCopy = 3;

backup::ClusterRepository OpenClusterRepository(Model& m) {
  return {m.stack.mesos.backups.restic, [](absl::string_view) {}};
}

void CheckClusterBackups(Model& m) {
  const backup::MemoryRestic& restic = m.stack.mesos.backups.restic;
  const ClusterBackups& known = m.data.cluster_backups;
  for (const std::string& id : known.foreign)
    m.checks.Always("a cluster removes only its own backups",
                    restic.files.contains(id), id);
  for (const auto& [day, id] : known.by_day)
    m.checks.Always("each of the last periods keeps a backup",
                    restic.files.contains(id), id);
  if (restic.files.size() <= known.foreign.size() ||
      (known.has_rival && known.since_other_copy < kBackupsAfterCopy))
    return;
  const auto latest = OpenClusterRepository(m).Choose("latest");
  m.checks.Always("a restore takes the latest backup, and no other cluster's",
                  latest.ok() ? latest->id == restic.snapshots.back().id &&
                                    !known.foreign.contains(latest->id)
                              : !known.foreign.empty());
}

backup::RegistryBackup MastersIn(const std::string& file) {
  return backup::RegistryBackup::Decode(
             backup::DecodeCluster(file).value().at(backup::kMastersPart))
      .value();
}

bool HasBackupsOfOtherCopies(Model& m) {
  return std::ranges::any_of(
      m.data.cluster_backups.of_other_copies, [&](const std::string& id) {
        return m.stack.mesos.backups.restic.files.contains(id);
      });
}

bool HasOutlivedItsSchedule(Model& m, const std::string& id) {
  const auto& kept_until = m.data.cluster_backups.kept_until;
  return kept_until.contains(id) &&
         kept_until.at(id) < m.stack.mesos.backups.now;
}

// `earlier` has the files from before the cluster's latest snapshot.
void CheckBesideOtherCopies(Model& m,
                            const std::map<std::string, std::string>& earlier,
                            bool counts) {
  const backup::MemoryRestic& restic = m.stack.mesos.backups.restic;
  ClusterBackups& known = m.data.cluster_backups;
  const uint32_t generation =
      MastersIn(restic.files.at(restic.snapshots.back().id)).generation;
  if (std::exchange(known.generation, generation) != generation) {
    for (const auto& [id, file] : earlier) {
      if (!known.foreign.contains(id)) known.of_other_copies.insert(id);
    }
    known.since_other_copy = 0;
  }
  const bool is_recent = ++known.since_other_copy < kBackupsAfterCopy &&
                         !known.of_other_copies.empty();
  m.checks.Always("no backup is removed while another copy may run",
                  !is_recent || restic.files.size() == earlier.size() + 1);
  for (const std::string& id : known.of_other_copies) {
    if (earlier.contains(id) && !HasOutlivedItsSchedule(m, id))
      m.checks.Always("a copy does not cut the retention of another short",
                      restic.files.contains(id), id);
  }
  if (counts)
    m.checks.Always(
        "a backup reports another copy just while that runs",
        absl::StrContains(m.last_output, "another copy of this cluster") ==
            (is_recent && known.has_rival),
        m.last_output);
}

struct BackupAttempt {
  bool has_succeeded = false;
  std::string snapshot;  // The one that it has written, or empty.
  bool counts = false;   // The command knows that it has written that.
};

// The answer to the upload may be lost, and the removal may fail.
BackupAttempt TryClusterBackup(Model& m, const std::string& line) {
  backup::MemoryRestic& restic = m.stack.mesos.backups.restic;
  // The model attributes each snapshot to the command that runs.
  m.WorkAlone();
  const int before = restic.uploads;
  const std::map<std::string, std::string> earlier = restic.files;
  const bool has_fault = m.Chance(40);
  if (has_fault)
    (m.Chance(50) ? restic.after_upload : restic.before_forget) =
        absl::UnavailableError("connection reset by peer");
  if (has_fault) m.evidence.Note(Condition::kNoRepository, "the cluster");
  BackupAttempt attempt{m.Succeeds(line)};
  if (restic.uploads > before) {
    attempt.snapshot = restic.snapshots.back().id;
    attempt.counts = restic.after_upload.ok();
    m.checks.Always(
        "a backup names 'mesos restore' just beside another cluster's",
        absl::StrContains(m.last_output, "'mesos restore'") !=
            m.data.cluster_backups.foreign.empty(),
        m.last_output);
    CheckBesideOtherCopies(m, earlier, attempt.counts);
  }
  restic.after_upload = restic.before_forget = absl::OkStatus();
  return attempt;
}

bool BackUpClusterByHand(Model& m) {
  if (!m.is_authorized()) return false;
  const BackupAttempt attempt = TryClusterBackup(
      m, absl::StrCat(kBackUpCluster, m.Chance(60) ? " --keep=1" : ""));
  m.checks.Always("after exit status 0, the repository has a backup",
                  attempt.counts || !attempt.has_succeeded);
  if (attempt.counts && m.Chance(30) && m.data.cluster_backups.generation == 0)
    m.stack.mesos.backups.restic.DropNewTags();
  CheckClusterBackups(m);
  return true;
}

// Sets the schedule if `keep` is positive, and is otherwise a run of the timer.
void TryScheduledClusterBackup(Model& m, int keep) {
  const BackupSite& site = m.stack.mesos.backups;
  ClusterBackups& known = m.data.cluster_backups;
  const bool is_due = keep > 0 || known.days_since_success > 0;
  const bool is_regular = keep > 0 || known.days_since_success == 1;
  bool may_keep_more = HasBackupsOfOtherCopies(m);
  const BackupAttempt attempt = TryClusterBackup(
      m, keep > 0 ? absl::StrCat(kBackUpCluster, " --every=1d --keep=", keep)
                  : "backup --if_due");
  // The first backup after a restore makes the earlier ones another copy's.
  may_keep_more |= HasBackupsOfOtherCopies(m);
  m.checks.Always("a period gets one backup of the cluster",
                  is_due ? attempt.counts || !attempt.has_succeeded
                         : attempt.snapshot.empty());
  if (is_regular && !attempt.snapshot.empty())
    known.by_day[site.now] = attempt.snapshot;
  if (!attempt.snapshot.empty())
    known.kept_until[attempt.snapshot] =
        site.now + (keep > 0 ? keep : known.keep) * kBackupDay;
  if (attempt.counts) known.days_since_success = 0;
  if (attempt.counts && keep > 0) known.keep = keep;
  while (known.keep > 0 && std::ssize(known.by_day) > known.keep) {
    const std::string id = known.by_day.extract(known.by_day.begin()).mapped();
    if (attempt.has_succeeded &&
        (!known.of_other_copies.contains(id) ||
         HasOutlivedItsSchedule(m, id)) &&
        (!may_keep_more || (known.since_other_copy >= kBackupsAfterCopy &&
                            known.keep >= kBackupsAfterCopy)))
      m.checks.Always("a backup beyond --keep is removed",
                      !site.restic.files.contains(id), id);
  }
  CheckClusterBackups(m);
}

bool PassDaysOfClusterBackups(Model& m) {
  if (!m.is_authorized()) return false;
  ClusterBackups& known = m.data.cluster_backups;
  if (known.keep == 0 || m.Chance(25))
    TryScheduledClusterBackup(m, m.Draw(1, 3));
  // Under faults, each attempt may wait for its timeouts.
  for (int runs = m.checks.is_calm() ? m.Draw(2, 6) : 1;
       runs > 0 && known.keep > 0; --runs) {
    if (m.Chance(50)) {
      m.Note("a day passes for the cluster's backups");
      m.stack.mesos.backups.now += kBackupDay;
      ++known.days_since_success;
    }
    TryScheduledClusterBackup(m, 0);
  }
  if (m.Chance(10) && m.Succeeds("backup --unschedule")) known.keep = 0;
  return true;
}

// A mistaken restore has made a copy, which keeps one backup.
void BackUpRestoredCopy(Model& m) {
  m.Note("a restored copy is backed up to the same location");
  backup::MemoryRestic& restic = m.stack.mesos.backups.restic;
  ClusterBackups& known = m.data.cluster_backups;
  backup::RegistryBackup masters =
      MastersIn(restic.files.at(restic.snapshots.back().id));
  masters.generation = std::numeric_limits<uint32_t>::max();
  const size_t before = restic.files.size();
  backup::ClusterRepository repository = OpenClusterRepository(m);
  const std::string file =
      backup::EncodeCluster({{backup::kMastersPart, masters.Encode()}}).value();
  absl::Status status = repository.Add({file}).status();
  if (status.ok()) status = repository.RemoveDisplaced({.keep = 1});
  m.checks.Always("no backup is removed while another copy may run",
                  status.ok() && restic.files.size() == before + 1,
                  status.message());
  known.of_other_copies.insert(restic.snapshots.back().id);
  known.since_other_copy = 0;
  known.has_rival = true;
}

// It keeps one backup. If it comes first, this cluster is the new one.
bool BackUpOtherCluster(Model& m) {
  if (const ClusterBackups& known = m.data.cluster_backups;
      known.since_other_copy > 0 && known.foreign.empty() &&
      m.Has("restored copy", 50)) {
    BackUpRestoredCopy(m);
    return true;
  }
  m.Note("another cluster is backed up to the same location");
  backup::MemoryRestic& restic = m.stack.mesos.backups.restic;
  const std::string masters =
      store::EncodeBackup(backup::kMastersPart, {{"cluster_id", "other"}});
  backup::ClusterRepository repository = OpenClusterRepository(m);
  const std::string file =
      backup::EncodeCluster({{backup::kMastersPart, masters}}).value();
  std::set<std::string>& foreign = m.data.cluster_backups.foreign;
  const size_t own = restic.files.size() - foreign.size();
  absl::Status status = repository.Add({file}).status();
  if (status.ok()) status = repository.RemoveDisplaced({.keep = 1});
  m.checks.Always("a cluster removes only its own backups",
                  status.ok() && restic.files.size() == own + 1,
                  status.message());
  foreign = {restic.snapshots.back().id};
  if (m.Chance(30)) restic.DropNewTags();
  CheckClusterBackups(m);
  return true;
}

}  // namespace

std::vector<Step> ClusterBackupSteps() {
  return {{"step-back-up-cluster", 2, BackUpClusterByHand},
          {"step-schedule-cluster", 4, PassDaysOfClusterBackups},
          {"step-share-cluster-backups", 2, BackUpOtherCluster}};
}

}  // namespace quorate::sim::stack::model
