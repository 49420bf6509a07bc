// C12: no queue grows without a limit.
//
// * Each queue and buffer is within its declared limit at every sample.
// * Under a constant load no queue keeps growing: its minimum size per minute
//   does not rise for ten minutes in a row. Queues that fill up by design, such
//   as histories, are exempt.
//
//   bounds.Sample("master0", master.queues());      // each simulated second

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_QUEUE_BOUNDS_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_QUEUE_BOUNDS_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/queue_size.h"
#include "sim/world/world.h"

namespace quorate::sim {

class QueueBounds {
 public:
  static constexpr io::Duration kWindow = std::chrono::minutes(1);
  static constexpr int kRisingWindows = 10;

  // `world` outlives the checker; a violation fails its run.
  explicit QueueBounds(World& world) : world_(world) {}

  void Sample(const std::string& subject, const std::vector<QueueSize>& queues);

  // Returns the largest size of any node's queue with this name.
  size_t Peak(const std::string& name) const;
  // Lists each queue's name, its peak and the lowest of its limits.
  std::string Peaks() const;

 private:
  struct History {
    io::Instant window_ends;
    size_t lowest = 0;  // The minimum in this window.
    size_t former = 0;  // The minimum in the previous window.
    int rising = 0;     // Consecutive windows with a rising minimum.
  };
  struct Extent {
    size_t peak = 0;
    size_t limit = SIZE_MAX;
  };

  void CheckGrowth(const std::string& subject, const QueueSize& queue,
                   History* history);

  World& world_;
  // By owner and queue name. Queue names are literals.
  std::map<std::string, std::map<absl::string_view, History>> histories_;
  std::map<absl::string_view, Extent> extents_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_QUEUE_BOUNDS_H_
