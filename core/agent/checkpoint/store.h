// Runs the agent's disk work in order, off the event loop. The work that
// arrives while a batch is running forms the next batch, and shares one sync.

#ifndef QUORATE_CORE_AGENT_CHECKPOINT_STORE_H_
#define QUORATE_CORE_AGENT_CHECKPOINT_STORE_H_

#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/checkpoint/checkpoint.h"
#include "io/environment.h"

namespace quorate::agent {

class Store {
 public:
  // Work runs off the event loop. It may use only what it has captured by
  // value, and shared data that does not change.
  using Work = std::function<absl::Status(Checkpoints&)>;

  // `environment` outlives the store.
  Store(io::Environment& environment, const std::string& work_dir);
  Store(io::Environment& environment, const std::string& work_dir,
        uint64_t long_journal_bytes);
  // Waits for the work that is running. No `done` callback runs afterwards.
  ~Store();

  // Runs work that must succeed. While it returns ResourceExhausted it is
  // repeated, and all later work waits. After any other error the process exits
  // with kExitDiskFailure, `done` does not run, and no other work begins.
  void Write(Work work, std::function<void()> done);

  // Runs work that may fail, and passes its result to `done`.
  void Try(Work work, std::function<void(const absl::Status&)> done);

  const Paths& paths() const { return paths_; }

  // Returns the error of the write that waits for space, or OK.
  const absl::Status& blocked() const { return blocked_; }
  // Sets what is called whenever work has found no space.
  void OnNoSpace(std::function<void()> callback) {
    on_no_space_ = std::move(callback);
  }

 private:
  struct Job {
    Work work;
    bool must_succeed;
    std::function<void(const absl::Status&)> done;
    absl::Status result;
  };

  void Enqueue(Job job);
  void StartBatch();
  void ContinueBatch();
  absl::Status RunJobs();
  void OnBatchDone();

  io::Environment& environment_;
  const Paths paths_;
  std::vector<Job> waiting_;
  absl::Status blocked_;
  std::function<void()> on_no_space_ = [] {};
  io::Timer retry_;
  // While `running_` is not empty, only the work queue changes these four.
  std::vector<Job> running_;
  size_t next_ = 0;  // The first job of `running_` that has yet to run.
  std::unique_ptr<Checkpoints> checkpoints_;
  absl::Status failure_;
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CHECKPOINT_STORE_H_
