// The sandboxes that await their deletion, oldest first.
//
// A busy agent keeps many thousands, so all but a few are in files. Those are
// neither synced nor read by a later process, which finds the sandboxes anew.
// On a full disk, the entries stay in memory. The calls block.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_SANDBOX_QUEUE_H_
#define QUORATE_CORE_AGENT_SANDBOXES_SANDBOX_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "io/clock.h"
#include "io/disk.h"

namespace quorate::agent {

class SandboxQueue {
 public:
  // Paths, by the time at which their run ended.
  using Entries = std::multimap<io::Instant, std::string>;

  // `disk` outlives the object. The first Add empties `directory`.
  SandboxQueue(io::Disk& disk, std::string directory, size_t entries_per_file);

  size_t size() const {
    return loaded_.size() + files_.size() * entries_per_file_;
  }

  void Add(Entries entries);
  // Removes the oldest sandbox, unless its run ended after `latest`.
  std::optional<std::string> TakeOldest(io::Instant latest);

 private:
  struct File {
    uint64_t number = 0;
    uint32_t checksum = 0;  // A damaged path must never be deleted.
  };

  std::string PathOf(const File& file) const;
  void SaveExcess();
  absl::Status SaveNewest();
  absl::Status Load(const File& file);

  io::Disk& disk_;
  const std::string directory_;
  const size_t entries_per_file_;
  bool emptied_ = false;
  uint64_t next_number_ = 0;
  Entries loaded_;
  std::multimap<io::Instant, File> files_;  // By their oldest entry.
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_SANDBOX_QUEUE_H_
