// The user's data. Every second, each process with a volume replaces the row in
// it by a number that no volume has had before. A row thus names one moment of
// one volume.
//
// * A process finds the last acknowledged row, unless the user has asked for
//   another moment. Both volumes of a service are of the same moment, unless
//   the user has restored a backup that has only one.
// * No two processes have one volume.
// * No backup is completed from a replica that was unhealthy throughout.

#ifndef QUORATE_SIM_USER_MODEL_DATA_H_
#define QUORATE_SIM_USER_MODEL_DATA_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/user/model/checks.h"

namespace quorate::sim::stack::model {

using Row = int64_t;  // An empty volume has the row 0.
using Rows = std::set<Row>;

struct Backup {
  std::string id;
  io::Instant began;
  Rows rows;  // Those that the volume has had while this was made.
  std::string volume;
  bool is_doubtful = false;
  bool is_acknowledged = false;  // A command has said that it exists.
  io::Instant ended = {};
};

struct Volume {
  // That of its present row.
  int format() const {
    return std::prev(formats.upper_bound(*rows.begin()))->second;
  }

  std::string name;
  std::string app;
  int replica = 0;             // 0 unless each replica has a volume of its own.
  bool has_log = false;        // The volume NAME-log gets the same rows.
  bool is_persistent = false;  // Its name is that of its app.

  const Instance* writer = nullptr;
  // The last acknowledged row, and those whose writes have failed since.
  Rows rows = {0};
  std::map<Row, int> formats = {{0, 0}};  // From each of these rows on.
  // The other moments that the user has asked for, and may still get.
  Rows requested;
  bool latest_is_requested = false;
  bool is_in_service_restore = false;  // Such a restore may still be undone.
  // The user has allowed a second writer if the host of this one is silent.
  bool may_be_given_up = false;
  // It may have been discarded, so that its next writer finds it empty.
  bool may_be_missing = false;
  std::vector<Row> found;  // What each start or inspection has found.
  Rows without_log;        // The rows of the backups that lack NAME-log.
  Rows replaced;  // The last rows of the copies that restores replaced.

  std::optional<Backup> unfinished;
  std::vector<Backup>
      backups;                // The complete ones, in the order of their ends.
  int least_keep = 3;         // The lowest --keep that any command has given.
  bool is_scheduled = false;  // It may also be if this is false.
  // Set while its replica is unhealthy, and others could be backed up.
  std::optional<io::Instant> stale_since;
};

// `copy` is one of Model::Copies.
inline std::string IdOfCopy(const json::Value& copy) {
  return std::string(copy["copyId"].AsString(copy["instanceId"].AsString()));
}

// What the repository of the cluster's own backups must have.
struct ClusterBackups {
  int keep = 0;  // That of the schedule, or 0 without one.
  int days_since_success = 0;
  // The last regular snapshot of each day that is still to be kept.
  std::map<int64_t, std::string> by_day;
  std::set<std::string> foreign;  // The snapshots of the other cluster.
  // The snapshots of this cluster's other copies, before or beside it.
  std::set<std::string> of_other_copies;
  // Until when a schedule would keep each of its snapshots.
  std::map<std::string, int64_t> kept_until;
  int since_other_copy = 0;  // Its own backups after the last of those.
  bool has_rival = false;    // A copy of a later generation has a backup.
  uint32_t generation = 0;   // That of its last backup.
};

class Data {
 public:
  // Both arguments outlive this object.
  Data(Stack& stack, Checks& checks);

  // `instance` has just started, and has mounted that volume.
  void OnStarted(const Instance& instance, const Volume& description);
  void WriteRows();
  // The process has a former copy of its volume, and writes no more rows.
  void GiveUp(const Instance& writer) { given_up_.insert(writer.spec.id); }

  // `copy` is one of Model::Copies. Has no value unless some host has it.
  std::optional<Row> RowOfCopy(const json::Value& copy) const;
  // The rows of all copies on the host's disk.
  static Rows RowsOn(Host& host);
  // Checks a row that `reader` has found in the current copy.
  void Check(Volume& volume, Row row, const std::string& reader);

  std::map<std::string, Volume> volumes;  // By name.
  // The complete backups that stand for all replicas, by the app's id.
  std::map<std::string, std::vector<Backup>> service_backups;
  // When the last complete backup of any of an app's volumes began.
  std::map<std::string, io::Instant> backed_up_at;
  // While this is set, it decides the fate of each task of a transfer.
  std::function<TaskFate()> fate;
  std::set<std::string> scheduled_projects;    // Others may be scheduled too.
  std::set<std::string> projects_with_copies;  // The user has said --no-all.
  OtherCluster other_cluster;
  ClusterBackups cluster_backups;
  // Whether another copy of the cluster, before or beside it, may have backups
  // of volumes.
  bool has_former_copy = false;
  bool has_rival = false;

 private:
  void OnBackupTask(const ObservedBackup& task);

  Stack& stack_;
  Checks& checks_;
  std::set<std::string> given_up_;  // The ids of former writers' containers.
  // The directories on the writer's host, by the volume's name.
  std::map<std::string, std::vector<std::string>> directories_;
  // Those that have begun before their volumes' first processes.
  std::map<std::string, Backup> early_backups_;
  Row last_row_ = 0;
  Rows failed_rows_;
};

}  // namespace quorate::sim::stack::model

#endif  // QUORATE_SIM_USER_MODEL_DATA_H_
