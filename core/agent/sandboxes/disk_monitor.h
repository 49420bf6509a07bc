// Notices when the work directory runs out of bytes or inodes, and which task
// uses the most. It has ended sandboxes deleted, and kills nothing.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_DISK_MONITOR_H_
#define QUORATE_CORE_AGENT_SANDBOXES_DISK_MONITOR_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "core/agent/checkpoint/disk_space.h"
#include "core/agent/sandboxes/largest_task.h"
#include "core/protocol/wire/agent.pb.h"
#include "io/environment.h"

namespace quorate::agent {

class Sandboxes;
class Store;

class DiskMonitor {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Environment& environment;
    Store& store;
    Sandboxes& sandboxes;
    const Workload& workload;
    const Containerizer& containerizer;
    // Called when the disk has become full or free, or its tasks were measured.
    std::function<void()> on_change;
  };

  explicit DiskMonitor(Context context);

  // Call it once the work directory is locked.
  void Start();

  bool has_measured() const { return has_measured_; }
  // Has a value while the disk is too full for launches.
  const std::optional<wire::FullDisk>& full() const { return full_; }
  const DiskSpace& space() const { return space_; }
  // What each pong says about the disk, the clock and the certificate.
  wire::HostCondition Condition() const;

  // The ballast is a file that holds room for the tasks that read volumes off a
  // full disk. From now on it is kept while the disk has space.
  void WantBallast() { wants_ballast_ = true; }
  // Does nothing unless the disk is full.
  void DropBallast();

 private:
  void Measure();
  void OnMeasured(const DiskSpace& space);
  void FindTask(const DiskSupply& supply);
  void RefillSpares();
  void SetBallast(bool present);

  const Context context_;
  std::optional<wire::FullDisk> full_;
  bool has_measured_ = false;
  DiskSpace space_;
  bool wants_ballast_ = false;
  std::optional<bool> has_ballast_;
  bool is_measuring_ = false;
  bool is_searching_ = false;
  io::Instant next_search_ = io::Instant::min();
  io::Timer timer_;
  // Callbacks from io::Containers, which may outlive this object, check this.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  // The Store's queue stands still while a write waits for space.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_DISK_MONITOR_H_
