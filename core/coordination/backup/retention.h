// Which earlier backups a new one displaces. Volumes and the cluster share
// these rules: a cluster removes only its own backups, a lesser backup never
// displaces a better one, a period counts once, and a restored cluster does not
// cut the retention of its original short.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_RETENTION_H_
#define QUORATE_CORE_COORDINATION_BACKUP_RETENTION_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace quorate::backup {

enum class Kind {
  kRegular,
  kTorn,  // Its files changed while they were read.
  // A wrong clock may have made it due, or it has a flaw. It stays until it is
  // older than all regular backups that are kept.
  kSpare,
  kTornSpare,
};

// Backups of different lines never displace each other.
struct Line {
  bool operator==(const Line&) const = default;

  bool is_extra = false;     // Made by hand, beside a schedule.
  bool is_doubtful = false;  // Read from a replica that was not healthy.
  std::string origin = {};   // Changes when a volume begins empty.
  bool is_empty = false;     // It has no files.
};

struct Retained {
  Kind kind = Kind::kRegular;
  Line line = {};
  // Schedule::PeriodAt. A backup without one counts by itself.
  std::optional<int64_t> period = {};
  bool is_own = true;     // This cluster is known to have made it.
  std::string copy = {};  // The copy of the cluster that made it; see Rivals.
  // The Retention::span of its schedule. Another copy leaves the backup for so
  // long, or for good if it has none.
  std::optional<int64_t> span = {};
};

struct Retention {
  // For how many seconds a schedule keeps each backup, unless that is for good.
  std::optional<int64_t> span() const {
    return keep > 0 && every > 0 ? std::optional(keep * every) : std::nullopt;
  }

  int64_t keep = 0;   // Includes the new backup. 0 keeps all.
  int64_t every = 0;  // Periods that begin closer together count as one.
};

// Returns indexes into `earlier`, which has the latest backup first.
std::set<size_t> Displaced(const Retained& made,
                           const std::vector<Retained>& earlier,
                           Retention retention);

// A restore makes a new *copy* of a cluster, which has the same name in the
// repositories. Another copy is a rival if it was made later than this one, or
// writes after this one has begun.
struct Rivals {
  // Another copy counts as running until this one has made so many backups
  // after its last. With fewer, two copies that take turns could be missed.
  static constexpr int kBackupsToOutlast = 3;

  // `copies` names the maker of each backup of one cluster, the latest first.
  // The names are decimal numbers that grow with each restore, or empty.
  static Rivals Of(const std::string& own,
                   const std::vector<std::string>& copies);

  // Keeps everything while another copy may run.
  Retention Limit(Retention retention) const;

  std::set<size_t> backups;  // Indexes into `copies`.
  bool one_runs = false;
  // This also holds just after a restore, whose original may still run.
  bool one_may_run = false;
};

// The warning for a location that has backups which are not `is_own`.
inline constexpr char kSharedLocation[] =
    "this location also has backups that this cluster has not made, and leaves "
    "alone; if their cluster was lost, bring it back with 'mesos restore' on a "
    "new host, and otherwise give each cluster its own location";

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_RETENTION_H_
