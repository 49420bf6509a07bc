// Deletes the sandboxes of runs that have ended, after a delay that shrinks as
// the disk fills. It also finds the sandboxes that earlier processes have left.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_
#define QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/sandboxes/sandbox_queue.h"
#include "core/agent/state/options.h"
#include "core/base/metrics/metrics.h"
#include "io/environment.h"

namespace quorate::agent {

// Lists the sandboxes of all agent ids in batches. Symlinks are not followed.
class SandboxWalk {
 public:
  struct Entry {
    std::string path;
    // The last change of the directory, or of the run's output files.
    io::WallTime modified;
  };

  // `disk` outlives the object.
  SandboxWalk(io::Disk& disk, const std::string& work_dir);

  // Returns the next batch, which may be empty before the walk is over.
  std::vector<Entry> Next();
  bool over() const { return begun_ && levels_.empty(); }

 private:
  // A directory, and its entries that have not been visited yet.
  struct Level {
    std::string path;
    std::vector<std::string> names;
  };

  void Begin();
  void Enter(const std::string& path);
  void Look(const std::string& sandbox, std::vector<Entry>* entries);

  io::Disk& disk_;
  const std::string root_;
  std::string real_root_;
  bool begun_ = false;
  std::vector<Level> levels_;
};

class Sandboxes {
 public:
  // At most this many sandboxes are kept.
  static constexpr size_t kMaxKept = 100000;

  // Returns the container ids of all runs that have not been passed to Add. The
  // result may include some that have.
  using Known = std::function<std::set<std::string>()>;

  // All arguments outlive the object.
  Sandboxes(io::Environment& environment, const AgentOptions& options,
            Store& store, metrics::Metrics& metrics);

  // Starts the collection. Nothing is deleted before this call.
  void Start(Known known);
  // Schedules the deletion of a sandbox whose run has ended.
  void Add(const std::string& sandbox);
  // Deletes what is due without waiting for --disk_watch_interval.
  void CollectNow();

 private:
  // These are the steps of the collection. Each one starts the next.
  void Survey();
  void DeleteSome(io::Duration keep_for);
  void TidyUp(const std::vector<std::string>& deleted);
  void Rest();

  size_t kept() const { return added_.size() + queued_ + reduced_.size(); }
  void Keep(io::Instant since, const std::string& sandbox);
  std::vector<std::string> TakeDueReduced();
  void AddFound(const std::vector<SandboxWalk::Entry>& found);
  io::Duration KeepFor(double used) const;

  io::Environment& environment_;
  io::Clock& clock_;
  const AgentOptions& options_;
  Store& store_;
  metrics::Counter& succeeded_;
  metrics::Counter& failed_;
  Known known_;
  double used_ = 0;  // The used share of the disk at the latest survey.
  SandboxQueue::Entries added_;  // These have yet to enter `queue_`.
  size_t queued_ = 0;            // The size of `queue_`.
  // The sandboxes that have only the ends of their output left, and since when.
  std::deque<std::pair<io::Instant, std::string>> reduced_;
  // The number of kept sandboxes of each framework.
  std::map<std::string, size_t> frameworks_;
  bool is_resting_ = false;
  io::Timer timer_;
  SandboxWalk walk_;
  SandboxQueue queue_;
  // Large trees are slow to delete, so they do not use the Store's queue. The
  // work uses `walk_` and `queue_`, which must be destroyed later.
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_
