// The disk of Swarm.ReplicaDisk, with faults that hit a chosen call and damage
// that hits a chosen kind of file.

#ifndef QUORATE_SIM_SWARMS_LOG_REPLICA_DISK_H_
#define QUORATE_SIM_SWARMS_LOG_REPLICA_DISK_H_

#include <cstdint>
#include <memory>
#include <string>

#include "sim/swarms/log/replica_model.h"
#include "sim/world/file_system.h"
#include "sim/world/process_disk.h"
#include "sim/world/world.h"

namespace quorate::sim {

class ReplicaDisk {
 public:
  static constexpr char kDirectory[] = "/var/lib/log";
  // After kDeath every call fails, and after kFull no file grows.
  enum class Trouble { kDeath, kFull, kWriteError, kSyncError };

  explicit ReplicaDisk(World& world);

  io::Disk& io() { return disk_; }
  // Returns a file that exists.
  FileSystem::Node& File(const std::string& path);
  // Replaces the contents of a file, durably.
  void Overwrite(const std::string& path, const std::string& content);

  // The trouble begins at one of the next `calls` calls.
  void Arm(Trouble trouble, uint64_t calls);
  // Whether the trouble has begun.
  bool troubled() const { return troubled_; }
  // Makes a sector of the journal or of the records unreadable.
  void BreakSector();
  // Ends the trouble, and mends that sector.
  void Disarm();
  // Lets the files grow by this many bytes; 0 lifts the limit.
  void LeaveSpace(uint64_t bytes) {
    files_.capacity = bytes == 0 ? 0 : files_.used() + bytes;
  }
  // This and the damage require that no file is open.
  void LosePower() { files_.LosePower(*random_); }

  // Damages one kind of the replica's files, and describes the damage.
  Harm Damage();
  // Damages each of the superblock's copies but `spared`.
  void DamageSuperblock(int spared);

 private:
  absl::Status OnCall();
  // Flips a bit of the payload in one of every `one_in` sectors.
  void FlipSectors(const std::string& path, uint64_t one_in);
  void DamageOneSector(const std::string& path);
  void DamageRecords();
  void Remove(const std::string& path);

  World& world_;
  const std::unique_ptr<io::Random> random_;
  FileSystem files_;
  ProcessDisk disk_;
  Trouble trouble_ = Trouble::kDeath;
  uint64_t calls_left_ = 0;
  bool troubled_ = false;
  FileSystem::NodePtr unreadable_;
  // True once a frame may have lost the same sector in both of its copies.
  bool journal_is_worn_ = false;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_LOG_REPLICA_DISK_H_
