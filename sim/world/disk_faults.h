// The faults of a simulated disk, other than the effects of a power loss.
//
//   DiskFaults faults;
//   faults.under = "/var/lib/mesos/replicated_log";
//   faults.write_lost = 0.01;
//   host.files().SetFaults(faults);
//   ...
//   host.files().Damage(Fault::kBitFlipped);  // now and then
//
// All faults are off by default, and draw no random numbers while off. Each
// disk has its own random stream.
//
// A replicated log survives faults on a minority of its replicas. Media faults
// (lost and misdirected writes, Damage) affect one host's disk, and no two
// replicas share a disk. A run that injects them on only f of 2f+1 replicas
// therefore damages no record on more than f, and the log must survive it. A
// repaired disk still counts towards f, because it is unknown when all its
// damage has been read. The other faults harm no acknowledged data, so every
// disk may have them.

#ifndef QUORATE_SIM_WORLD_DISK_FAULTS_H_
#define QUORATE_SIM_WORLD_DISK_FAULTS_H_

#include <string>

#include "io/clock.h"

namespace quorate::sim {

struct DiskFaults {
  // Restricts the faults to files below this directory. Empty means all files.
  std::string under;

  // Media faults: the probability that a write is lost although its sync
  // succeeds, or lands elsewhere in the same or another file. Half of them are
  // visible at once, the others when a power loss drops the page cache.
  double write_lost = 0;
  double write_misdirected = 0;

  // The probability that a call fails with an I/O error. A failed write may
  // have written a prefix. Data that a failed sync should have made durable
  // stays uncertain forever.
  double read_fails = 0;
  double write_fails = 0;
  double sync_fails = 0;
  // The probability that such an error persists: a read error until the sectors
  // are rewritten, any other for all later writes and syncs of the disk.
  double lasting = 0;
  // The probability that a write that needs space finds none.
  double no_space = 0;

  // The probability that a call stalls for between `min_stall` and `max_stall`,
  // with short stalls more frequent. Applies to the whole disk.
  double stall = 0;
  io::Duration min_stall = std::chrono::milliseconds(10);
  io::Duration max_stall = std::chrono::seconds(30);

  // Whether synced data may be lost.
  bool media() const { return write_lost > 0 || write_misdirected > 0; }
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_WORLD_DISK_FAULTS_H_
