// Keeps the jobs that Marathon defines for the scheduled services of projects;
// see project_jobs.proto. They are stored like any other job, so they go on
// while Marathon is down.

#ifndef QUORATE_CORE_CHRONOS_MESOS_PROJECT_JOBS_H_
#define QUORATE_CORE_CHRONOS_MESOS_PROJECT_JOBS_H_

#include <functional>
#include <utility>

#include "core/chronos/engine/engine.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/scheduler/call_queue.h"
#include "io/clock.h"

namespace quorate::wire {
class JobChanges;
}

namespace quorate::chronos {

class ProjectJobs {
 public:
  // `advance` is Session::Host::Advance. The references outlive this object.
  ProjectJobs(io::Clock& clock, scheduler::CallQueue& calls, Engine& engine,
              std::function<Millis()> advance)
      : clock_(clock),
        calls_(calls),
        engine_(engine),
        advance_(std::move(advance)) {}

  void OnSubscribed() { Report(nullptr); }
  // Returns true if the event was about these jobs. The caller then commits.
  bool OnEvent(const mesos::v1::scheduler::Event& event);

 private:
  // Applies `changes`, unless that is null, and tells Marathon of all its jobs.
  void Report(const wire::JobChanges* changes);

  io::Clock& clock_;
  scheduler::CallQueue& calls_;
  Engine& engine_;
  const std::function<Millis()> advance_;
  io::Timer next_report_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_MESOS_PROJECT_JOBS_H_
