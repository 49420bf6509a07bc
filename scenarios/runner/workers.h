// A pool of worker processes, each of which runs one job at a time. A worker
// that dies fails only its own job and is replaced.
//
//   Workers workers(4, options);
//   workers.Run(next, done, tick);

#ifndef QUORATE_SCENARIOS_RUNNER_WORKERS_H_
#define QUORATE_SCENARIOS_RUNNER_WORKERS_H_

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "scenarios/runner/job.h"
#include "scenarios/runner/options.h"
#include "sim/report/black_box.h"

namespace quorate::scenarios {

class Workers {
 public:
  using Next = std::function<std::optional<Job>()>;
  using Done = std::function<void(const Result&)>;

  // `options` must outlive the workers. This process must have no other
  // threads, because the workers are forked from it. The workers call OnCrash.
  Workers(int count, const Options& options);
  ~Workers();
  Workers(const Workers&) = delete;
  Workers& operator=(const Workers&) = delete;

  // Runs jobs until all workers are idle and `next` returns none; a finished
  // job may have added more. Calls `tick` several times a second.
  void Run(const Next& next, const Done& done,
           const std::function<void()>& tick);

 private:
  using RealTime = std::chrono::steady_clock::time_point;
  struct Worker {
    pid_t pid = 0;
    int jobs = -1;     // The parent writes jobs to this pipe.
    int results = -1;  // The parent reads results from this pipe.
    std::string unread;
    std::optional<Job> job;
    RealTime since;
    bool too_slow = false;
    std::optional<Result> crash_result;  // Sent by a crashing worker.
    std::unique_ptr<sim::BlackBox> box;
  };

  void Start(Worker& worker);
  void Stop(Worker& worker);
  void Give(Worker& worker, const Job& job);
  void Wait();
  void Read(Worker& worker, const Done& done);
  void OnLine(Worker& worker, const std::string& line, const Done& done);
  void OnDeath(Worker& worker, const Done& done);
  void EndSlow();

  const Options& options_;
  std::vector<Worker> workers_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_WORKERS_H_
