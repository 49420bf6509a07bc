// The remembered settings, the schedule and the history of backups.
//
// A *plan* has one repository. Its key is a named volume, an app or a pod with
// persistent volumes, or the ReplicasKey of a service, which stands for any one
// of its replicas. A *scope* is a service or a project with a schedule. Each
// plan within it inherits that schedule, unless it has a nearer one.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_BACKUP_PLANS_H_
#define QUORATE_CORE_MARATHON_VOLUMES_BACKUP_PLANS_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "core/marathon/volumes/movable_volume.h"
#include "core/marathon/volumes/transfer.pb.h"

namespace quorate::marathon {

// The key of a plan follows it in the key of its record.
inline constexpr char kBackupsKey[] = "backups:";

// No volume can have this key as its name.
std::string ReplicasKey(const std::string& app_id);
bool IsReplicasKey(const std::string& key);
// The volume or the app that users know the plan by.
std::string SubjectOfPlan(const std::string& key);

// The key of a transfer's plan, and its series within that repository.
const std::string& PlanOf(const records::Transfer& transfer);
const std::string& BackupSeriesOf(const records::Transfer& transfer);
// Its id, and a suffix after a restart.
std::string AttemptOf(const records::Transfer& transfer);
// The backup that it makes or restores.
const std::string& BackupIdOf(const records::Transfer& transfer);

// Whether one replica's backup may stand for all. The settings have the user's
// word, if there is one. Otherwise only a primary shows that they are copies.
bool AreCopies(const RunSpec& service, const records::BackupSettings& settings);

class BackupPlans {
 public:
  using Plans = std::map<std::string, records::BackupPlan>;

  explicit BackupPlans(const TransferContext& context) : context_(context) {}

  absl::Status Load(const store::State& stored);

  const Plans& all() const { return plans_; }      // By key.
  const Plans& scopes() const { return scopes_; }  // By id.
  // These return an empty record if there is none.
  const records::BackupPlan& Of(const std::string& key) const;
  const records::BackupPlan& OfScope(const std::string& id) const;
  const records::BackupPlan::Series& HistoryOf(const std::string& key,
                                               const std::string& series) const;

  // For a ReplicasKey, the replica that should be backed up now, with the key
  // as its id. Otherwise the same as SeriesOf.
  std::vector<VolumeSeries> SeriesOfPlan(const std::string& key) const;
  // The other volumes in a backup of the named volume.
  std::set<std::string> BackedUpWith(const std::string& name) const;
  // The keys of plans that together cover the volumes of a service or a group.
  // A service has its ReplicasKey among them if it `takes_one` replica.
  std::vector<std::string> KeysWithin(
      const std::string& scope,
      const std::function<bool(const RunSpec&)>& takes_one) const;
  // What a backup of the service by hand does, unless the user chooses.
  bool TakesOneReplica(const RunSpec& service) const;
  // The same for a restore. `backup` is an id, or "latest".
  bool RestoresOneReplica(const RunSpec& service,
                          const std::string& backup) const;
  // The settings of the plan. Until a replica's volume has any, it has those
  // that were remembered for its service, without a schedule.
  records::BackupSettings RememberedFor(const std::string& key) const;
  // The keys that have backups of the service's replicas, the latest first.
  std::vector<std::string> SourcesFor(const RunSpec& service) const;

  bool IsDue(const std::string& key, const VolumeSeries& series) const;
  // True after one and a half periods without a good backup, and if the last
  // one lies that far in the future.
  bool IsOverdue(const std::string& key, const VolumeSeries& series) const;

  // True if the clock has jumped since the last good backup, or may have.
  bool IsUntimely(const records::Transfer& backup) const;

  // The families marathon_volume_backup_*, in Prometheus' format.
  std::string Metrics() const;

  // Whether this backup may create its repository. One that was created and is
  // missing, as on a share that is not mounted, is an error.
  bool MayCreateRepository(const records::Transfer& backup) const;

  // A directory that the hosts do not share stays on `from`.
  void WarnOfBackupsLeftBehind(records::Transfer& move, const Agent& from);
  // A clause for the error of a transfer that has found no backup, or "".
  std::string HintAtHostOfBackups(const records::Transfer& transfer) const;

  // Marathon's store has just been restored from a backup.
  void BecomeNewCopy();
  void OnVolumeCreated(const std::string& name);
  // Gives the backup a new origin if its data may not continue the last one's.
  // Also sets its owner and its period.
  void ChooseOrigin(records::Transfer& backup);
  // What tells this cluster's backups of the series in `repository` from
  // others.
  records::BackupOwner OwnerOf(const std::string& key,
                               const std::string& series,
                               const std::string& repository);
  // Settings are remembered only when they have worked.
  void OnBackupEnded(const records::Transfer& backup);
  void OnRestored(const records::Transfer& restore);

  void ScheduleScope(const std::string& id,
                     const records::BackupSettings& settings, int64_t now);
  // Passes the schedules of scopes on to the plans that are now within them.
  void Inherit();
  // These return false if there is no schedule. Repositories are remembered.
  bool Unschedule(const std::string& key);
  bool UnscheduleScope(const std::string& id);

 private:
  // That of the last good backup, or else when the first one became due.
  int64_t LastTimeOf(const std::string& key, const VolumeSeries& series) const;
  // The wall clock less the monotonic one, in seconds.
  int64_t ClockOffset() const;
  bool MayBeLocal(const std::string& location) const;
  void Remember(const records::Transfer& backup);
  void NoteGoodBackup(const records::Transfer& backup,
                      records::BackupPlan::Series& history) const;
  void Save(const std::string& key);

  const TransferContext& context_;
  std::string cluster_;  // Its name in repositories. Empty until it is needed.
  std::string copy_;     // See BackupOwner.
  Plans plans_;
  Plans scopes_;
  // The ClockOffset at this leader's start, and at its last backup of a series.
  const int64_t first_offset_ = ClockOffset();
  std::map<std::string, int64_t> offsets_;
  // Inherit has nothing to do while the catalog's version and the numbers of
  // volumes and reservations are these.
  std::optional<std::tuple<Version, size_t, size_t>> inherited_for_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_BACKUP_PLANS_H_
