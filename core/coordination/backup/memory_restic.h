// A repository in memory, for tests and the simulator.

#ifndef QUORATE_CORE_COORDINATION_BACKUP_MEMORY_RESTIC_H_
#define QUORATE_CORE_COORDINATION_BACKUP_MEMORY_RESTIC_H_

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/coordination/backup/cluster_repository.h"

namespace quorate::backup {

struct MemoryRestic final : Restic {
  absl::StatusOr<std::vector<Snapshot>> List() const override {
    return snapshots;
  }
  absl::StatusOr<std::string> Read(const std::string& id) const override {
    ++reads;
    return files.at(id);
  }
  absl::Status Check(int64_t, int64_t) const override { return check; }
  absl::Status Create() override { return absl::OkStatus(); }
  absl::Status RemoveStaleLocks() override { return absl::OkStatus(); }
  absl::Status Upload(const std::string& bytes, Tags tags,
                      const std::string&) override {
    const std::string id = std::to_string(++uploads);
    snapshots.push_back({id, "then", std::move(tags)});
    files[id] = bytes;
    return after_upload;
  }
  absl::Status Forget(const std::vector<std::string>& ids, bool) override {
    if (!before_forget.ok()) return before_forget;
    for (const std::string& id : ids) files.erase(id);
    std::erase_if(snapshots,
                  [&](const auto& each) { return !files.contains(each.id); });
    return absl::OkStatus();
  }

  // Leaves the last snapshot as release 3.3 would have written it.
  void DropNewTags() {
    std::erase_if(snapshots.back().tags, [](const auto& tag) {
      return tag.first != "order" && tag.first != "extra" &&
             tag.first != "spare";
    });
  }

  std::vector<Snapshot> snapshots;           // Oldest first.
  std::map<std::string, std::string> files;  // By id.
  int uploads = 0;
  mutable int reads = 0;
  // The faults to inject.
  absl::Status check, after_upload, before_forget;
};

}  // namespace quorate::backup

#endif  // QUORATE_CORE_COORDINATION_BACKUP_MEMORY_RESTIC_H_
