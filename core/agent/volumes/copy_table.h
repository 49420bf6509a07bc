// The agent's copies of named volumes, and the containers that use them.

#ifndef QUORATE_CORE_AGENT_VOLUMES_COPY_TABLE_H_
#define QUORATE_CORE_AGENT_VOLUMES_COPY_TABLE_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/volumes/messages.pb.h"
#include "core/protocol/volumes/mount.h"
#include "io/environment.h"

namespace quorate::agent {

// True if the framework that sent `order` may change `copy`.
bool IsOwner(const volumes::Copy& order, const volumes::Copy& copy);

class CopyTable {
 public:
  static constexpr size_t kMaxCopies = 10'000;

  struct Entry {
    volumes::Copy copy;  // What is durable, and the latest error.
    bool exists = false;
    bool writing = false;
    bool removing = false;
    std::optional<volumes::Copy> next;  // The order that waits for the write.
    io::WallTime last_departure;        // When a user of its name last ended.
    io::Instant reserved_until;         // See Reserve.
  };

  CopyTable(io::Environment& environment, std::string work_dir);

  // `observer` runs after each change of a copy, and after a user has ended.
  void Observe(std::function<void()> observer);

  // Begins to read the disk, unless that has been done. Returns true if all
  // copies and users are known.
  bool Load();
  const std::map<std::string, Entry>& entries() const { return entries_; }
  // True if the disk has failed to read that copy, which may appear later.
  bool IsUnread(const std::string& id) const;

  // Requires Load. Ignores an order that is outdated or not from the owner.
  void Apply(const volumes::Copy& order);

  // For a few seconds, the copy admits only mounts that would wait for it, as
  // those of its owner do. Ignores an unknown id, and any other framework.
  void Reserve(const std::string& id, const std::string& framework_id);
  bool IsReserved(const Entry& entry) const;

  // The id of the copy that `mount` may have now, or empty.
  std::string Resolve(const volumes::Mount& mount) const;
  bool IsLocked(const volumes::Mount& mount) const;
  int CountUsers(const std::string& name) const;
  // The containers that use the volume of which `copy_id` is a copy.
  std::vector<std::string> UsersOf(const std::string& copy_id) const;

  void AddUser(const std::string& container,
               std::vector<volumes::Mount> mounts);
  void RemoveUser(const std::string& container);
  // The containers that survived the agent's restart have been added.
  void OnUsersRecovered();

 private:
  void ReadAgainLater(const std::vector<std::string>& ids);
  absl::Status CheckName(const volumes::Copy& order) const;
  bool IsMounted(const volumes::Copy& copy) const;
  void OnWritten(const volumes::Copy& order, const absl::Status& status);
  void RemoveIfUnused(Entry& entry);
  void Notify();

  io::Clock& clock_;
  const std::string work_dir_;
  std::vector<std::function<void()>> observers_;
  std::map<std::string, Entry> entries_;  // By id.
  // By container. These are all that use a volume's name, or a copy's id.
  std::multimap<std::string, volumes::Mount> mounts_;
  bool loading_ = false;
  bool loaded_ = false;
  bool users_recovered_ = false;
  std::vector<std::string> unread_;
  io::Timer next_read_;
  DiskQueue queue_;
  DiskQueue removal_queue_;  // A large volume takes long.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_COPY_TABLE_H_
