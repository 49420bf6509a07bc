// The superblock is the file that holds a replica's identity and its promise.
//
// It has four copies of 8 KiB, each with a checksum and a sequence number. An
// update writes two copies, syncs, writes the other two and syncs again, so a
// crash always leaves an intact copy of the old or the new state.

#ifndef QUORATE_CORE_LOG_STORAGE_SUPERBLOCK_H_
#define QUORATE_CORE_LOG_STORAGE_SUPERBLOCK_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/log/paxos/types.h"
#include "io/disk.h"

namespace quorate::log {

class Superblock {
 public:
  static constexpr size_t kCopyBytes = 8192;
  static constexpr int kCopies = 4;

  // Creates the file durably, directory entry included. AlreadyExists when it
  // is there.
  static absl::StatusOr<std::unique_ptr<Superblock>> Create(
      io::Disk& disk, const std::string& path, const SuperblockProto& content);

  // Returns NotFound if there is no file and DataLoss if no copy is intact.
  // Repairs the copies that are not the newest.
  static absl::StatusOr<std::unique_ptr<Superblock>> Open(
      io::Disk& disk, const std::string& path);

  const SuperblockProto& content() const { return content_; }

  // Stores `content` durably. Returns Internal, with nothing written, if it
  // does not fit.
  absl::Status Update(const SuperblockProto& content);

 private:
  Superblock(std::unique_ptr<io::File> file, uint64_t sequence,
             SuperblockProto content);

  absl::Status WriteHalf(int half);

  std::unique_ptr<io::File> file_;
  uint64_t sequence_;
  SuperblockProto content_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_SUPERBLOCK_H_
