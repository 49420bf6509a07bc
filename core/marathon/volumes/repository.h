// The decisions about a restic repository, as pure functions of what a task has
// reported: which backups count, which to forget, and what an error means.
//
// A backup is one restic snapshot for each volume. It counts once all of them
// have the tag "complete".

#ifndef QUORATE_CORE_MARATHON_VOLUMES_REPOSITORY_H_
#define QUORATE_CORE_MARATHON_VOLUMES_REPOSITORY_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/backup/retention.h"
#include "core/marathon/volumes/transfer.pb.h"

namespace quorate::marathon {

// A task's locks have this and its agent's id as their host name.
inline constexpr char kLockHostPrefix[] = "volume-task-";
// A running restic renews its lock every five minutes.
inline constexpr int64_t kAbandonedLockSeconds = 600;

inline constexpr char kDamageBesideBackup[] =
    "the new backup is whole, but earlier ones may be damaged, so none is "
    "removed; if this recurs, schedule the backups with another --repository";

// The origin of a volume that has begun empty is the id of its first backup,
// followed by this.
inline constexpr char kEmptiedSuffix[] = "-emptied";

struct StoredBackup {
  std::string id;
  std::string series;
  std::map<std::string, std::string> snapshots;  // By encoded volume name.
  // It grows with each backup of the series. It is the time in the id, unless
  // an earlier backup has got a later time from a wrong clock.
  int64_t order = 0;
  bool torn = false;  // Its files changed while they were read.
  bool live =
      false;  // It was made with --live. Release 3.1 did not record that.
  // It changes when a volume begins empty. Releases before 3.3 left it empty.
  std::string origin;
  bool extra = false;             // It was made by hand, beside a schedule.
  bool doubtful = false;          // Its replica was not healthy.
  bool untimely = false;          // A wrong clock may have made it due.
  std::optional<int64_t> period;  // The beginning of that of its schedule.
  std::string cluster;            // Releases before 3.4 left it empty.
  bool is_own = true;
  std::string copy = {};  // See BackupOwner.
  bool is_rivals = false;
  std::optional<int64_t> span = {};  // See backup::Retained.
  bool is_empty = false;             // It has no files.
};

struct RepositoryLock {
  int64_t age_seconds = 0;
  std::string host;
};

class Repository {
 public:
  // Reads the output of volume_task.sh, which may lack its beginning.
  static absl::StatusOr<Repository> Parse(
      absl::string_view output, const records::BackupOwner& owner = {});

  // `id` may be "latest", which means the latest of `series`. That is another
  // cluster's only if all are, and among the rest doubtful only if all are.
  // It is an error if two other copies of this cluster have written last.
  absl::StatusOr<StoredBackup> Find(const std::string& id,
                                    const std::string& series) const;

  // The last good backup with data that `latest` may lack, because its volume
  // has been emptied or has begun empty since.
  struct EarlierData {
    std::string id;
    // False once the volume has gone on with its new files for a week.
    bool may_be_wanted = false;
  };
  std::optional<EarlierData> DataBefore(const StoredBackup& latest) const;

  // The id of the last doubtful backup that follows `good`, or "".
  std::string DoubtfulAfter(const StoredBackup& good) const;

  // The latest backup in `series` of each other cluster.
  std::vector<StoredBackup> LatestOfOthers(const std::string& series) const;

  // What the backups in `series` say about other copies of this cluster.
  backup::Rivals RivalsIn(const std::string& series) const;

  // The highest order of any copy of this cluster in `series`, or 0.
  int64_t LastOrder(const std::string& series) const;

  struct Selection {
    // Those of this cluster and those of others, each oldest first.
    std::vector<std::string> kept_backups;
    std::vector<std::string> foreign_backups;
    std::vector<std::string> forgotten_snapshots;
  };
  // Keeps `made`, even if a clock was wrong, and the complete backups of its
  // series that it does not displace. `keep` and `every` are a
  // backup::Retention.
  Selection Retain(const StoredBackup& made, int keep, int64_t every = 0) const;

  bool is_locked() const { return !locks_.empty(); }
  // The ids of the agents whose tasks have locks.
  std::set<std::string> LockingAgents() const;
  // A lock whose restic may still run, or null. The transfers of a volume never
  // overlap, so a task's lock is abandoned unless its agent is `out_of_reach`.
  const RepositoryLock* LiveLock(
      const std::set<std::string>& out_of_reach) const;

 private:
  std::vector<const StoredBackup*> OldestFirst() const;
  void FindRivals(const records::BackupOwner& owner);
  absl::Status AskForCopy(const std::string& series) const;

  // Two clusters or copies with one schedule may give their backups one id.
  using IdAndCluster = std::pair<std::string, std::string>;
  std::map<IdAndCluster, StoredBackup> backups_;  // The complete ones.
  // What each snapshot says of its backup, by the snapshot's id.
  std::map<std::string, StoredBackup> snapshots_;
  std::map<std::string, backup::Rivals> rivals_;  // By series.
  std::set<std::string> contested_;  // The series that have no clear latest.
  std::vector<RepositoryLock> locks_;
  std::string damage_;  // Why a snapshot could not be read.
};

// The "N/T" of restic's --read-data-subset. T consecutive checks read all data.
std::string CheckedPart(uint64_t check_number, int64_t volume_bytes);

// Whether the location is a path, which hosts may or may not share.
inline bool IsDirectory(const std::string& location) {
  return location.starts_with("/") || location.starts_with("local:");
}

// In seconds since the Unix epoch.
std::optional<int64_t> TimeOfBackup(const std::string& id);

// NotFound and AlreadyExists refer to the repository.
absl::Status ResticError(int exit_code, absl::string_view message);

// Hides the password of `repository`, and that of any other URL.
std::string WithoutPasswords(std::string text, absl::string_view repository);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_REPOSITORY_H_
