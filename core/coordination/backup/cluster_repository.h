// The decisions about a restic repository with backups of the cluster. Other
// clusters may have written to it.
//
//   ClusterRepository repository(restic, note);
//   RETURN_IF_ERROR(repository.Add({.bytes = file}).status());
//   RETURN_IF_ERROR(repository.RemoveDisplaced({.keep = 14}));
//
// A snapshot has the file of `mesos backup`, and tags with its cluster and the
// copy of that cluster (see Rivals). Those of earlier releases lack the tags,
// so their files are read instead.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_REPOSITORY_H_
#define QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_REPOSITORY_H_

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/coordination/backup/retention.h"

namespace quorate::backup {

// The name of the cluster that has written this file of `mesos backup`. It
// comes from the id of the masters' log, which a restore keeps.
absl::StatusOr<std::string> ClusterOfBackup(absl::string_view bytes);

inline constexpr char kImagesTag[] = "images";

// The const methods write nothing to the repository, not even a lock.
class Restic {
 public:
  using Tags = std::map<std::string, std::string>;  // A value may be empty.
  struct Snapshot {
    std::string id;
    std::string time;  // For people.
    Tags tags;
  };

  virtual ~Restic() = default;

  virtual absl::StatusOr<std::vector<Snapshot>> List() const = 0;
  virtual absl::StatusOr<std::string> Read(const std::string& id) const = 0;
  // Reads one of `parts` of the data. `part` counts from 1.
  virtual absl::Status Check(int64_t part, int64_t parts) const = 0;

  // Succeeds if the repository exists.
  virtual absl::Status Create() = 0;
  virtual absl::Status RemoveStaleLocks() = 0;
  // Adds this host's built images, if it has any, and then kImagesTag. `parent`
  // is a similar snapshot, or empty.
  virtual absl::Status Upload(const std::string& bytes, Tags tags,
                              const std::string& parent) = 0;
  // PermissionDenied if the store is append-only.
  virtual absl::Status Forget(const std::vector<std::string>& ids,
                              bool prunes) = 0;
};

class ClusterRepository {
 public:
  // `restic` outlives this object. `note` gets sentences for the operator.
  ClusterRepository(Restic& restic, std::function<void(absl::string_view)> note)
      : restic_(restic), note_(std::move(note)) {}

  struct Addition {
    std::string bytes;
    Retained as = {};
    bool lacks_image = false;
  };
  enum class Soundness { kSound, kDamaged };  // That of the repository.
  // Writes a backup, and reads it back. In a damaged repository it is a spare.
  absl::StatusOr<Soundness> Add(const Addition& addition);
  // In place of Add: reads back the latest scheduled backup of `cluster`.
  absl::Status Resume(const std::string& cluster);
  // Removes what that backup displaces. Add or Resume has succeeded.
  absl::Status RemoveDisplaced(Retention retention);
  // Whether Add or Resume has found that another copy of the cluster runs.
  bool has_rival() const { return rivals_.one_runs; }

  // The backup to restore. `id` may be "latest", unless several clusters, or
  // two running copies of one, have backups here. It writes nothing.
  absl::StatusOr<Restic::Snapshot> Choose(const std::string& id);

 private:
  absl::Status List();
  void ReadUnnamed();
  std::string ClusterOf(const Restic::Snapshot& snapshot) const;
  Rivals RivalsOf(const Restic::Snapshot& own) const;
  absl::Status CheckNextPart(const std::string& cluster) const;
  // An empty `copy` stands for any.
  absl::Status ReadBack(const std::string& cluster, const std::string& copy,
                        bool is_extra);
  std::string Listing() const;

  Restic& restic_;
  const std::function<void(absl::string_view)> note_;
  std::vector<Restic::Snapshot> snapshots_;  // The latest comes first.
  // The clusters of the snapshots without that tag, by id. Empty if unreadable.
  std::map<std::string, std::string> unnamed_;
  size_t made_ = 0;  // The index of the snapshot that was read back.
  Rivals rivals_;    // Its indexes are those of `snapshots_`.
};

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_CLUSTER_REPOSITORY_H_
