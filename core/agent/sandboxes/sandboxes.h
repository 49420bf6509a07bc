// Deletes the sandboxes of runs that are over: some time after their end, and
// sooner the fuller the disk is. Those that earlier processes have left are
// found again.

#ifndef QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_
#define QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/options.h"
#include "core/metrics/metrics.h"
#include "io/environment.h"

namespace quorate::agent {

// Goes through all sandboxes, whichever agent made them, in parts. Symlinks are
// not followed.
class SandboxWalk {
 public:
  struct Entry {
    std::string path;
    // When the directory, or what the run printed, last changed.
    io::WallTime modified;
  };

  // `disk` outlives the object.
  SandboxWalk(io::Disk& disk, const std::string& work_dir);

  // The next ones. There may be none although it is not over.
  std::vector<Entry> Next();
  bool over() const { return begun_ && levels_.empty(); }

 private:
  // A directory, and what of it has yet to be looked at.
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
  // So many are kept at most: each takes inodes, of which a disk may run out
  // before it is full.
  static constexpr size_t kMaxKept = 100000;

  // The containers of all runs that have yet to be added, and perhaps of some
  // that have been.
  using Known = std::function<std::set<std::string>()>;

  // All arguments outlive the object.
  Sandboxes(io::Environment& environment, const AgentOptions& options,
            Store& store, metrics::Metrics& metrics);

  // Nothing is deleted before.
  void Start(Known known);
  // Its run is over.
  void Add(const std::string& sandbox);

 private:
  // What is done in turn. Each ends with the next one.
  void Survey();
  void DeleteSome(io::Duration keep_for);
  void TidyUp(const std::vector<std::string>& deleted);
  void Rest();

  void Keep(io::Instant since, const std::string& sandbox);
  void AddFound(const std::vector<SandboxWalk::Entry>& found);
  io::Duration KeepFor(double used) const;

  io::Environment& environment_;
  io::Clock& clock_;
  const AgentOptions& options_;
  Store& store_;
  metrics::Counter& succeeded_;
  metrics::Counter& failed_;
  Known known_;
  double used_ = 0;  // The share of the disk, at the latest survey.
  std::multimap<io::Instant, std::string> kept_;  // By the end of their runs.
  std::map<std::string, size_t> frameworks_;      // How many of each are kept.
  io::Timer timer_;
  SandboxWalk walk_;
  // Large trees take their time. Uses walk_.
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_SANDBOXES_SANDBOXES_H_
