// Has Chronos run the scheduled services of projects; see project_jobs.proto.
//
// A job has its definition in the project's latest version that was not
// interrupted, so a deployment changes it only by succeeding. It is stopped as
// soon as its service is stopped or is being removed. Nothing is stored here.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_PROJECT_JOBS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_PROJECT_JOBS_H_

#include <cstdint>
#include <map>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/rules/verdict.h"
#include "core/marathon/projects/records/project.h"
#include "io/clock.h"

namespace quorate::wire {
class HeldJobs;
class ProjectJobsMessage;
class RelayedFile;
}  // namespace quorate::wire

namespace quorate::marathon {

class CallQueue;
class FileSender;

class ProjectJobs {
 public:
  struct Job {
    RunSpecPtr spec;
    int64_t version = 0;  // Of its project.
    bool stopped = false;
    std::string digest;
  };

  // All arguments outlive this object.
  ProjectJobs(Context& context, CallQueue& calls, FileSender& files)
      : context_(context), calls_(calls), files_(files) {}

  // Call this when the project's versions or services may have changed.
  void Update(const std::string& id, const Project& project);
  // Gives the project's jobs their whole time again, as Update does.
  void RenewDeadline(const std::string& id);
  void OnSubscribed();
  void OnMessage(const wire::ProjectJobsMessage& message);

  // By the service's id.
  const std::map<std::string, Job>& all() const { return jobs_; }
  // Whether Chronos runs the job as `spec` defines it.
  ServiceVerdict VerdictOn(const RunSpec& spec) const;
  // Why Chronos is not known to have the job as it is here, or else empty.
  std::string ObstacleOf(const std::string& service) const;

 private:
  struct Refusal {
    std::string digest;
    std::string error;
  };

  bool IsHeld(const std::string& service) const;
  bool IsRefused(const std::string& service) const;
  // Only the beginning of an exchange is sent without a change, and repeats
  // what Chronos has refused.
  void SendChanges(bool begins);
  void OnHeld(const wire::HeldJobs& held);
  void OnFileRequest(const wire::RelayedFile& relayed);
  void Send(const wire::ProjectJobsMessage& message);

  Context& context_;
  CallQueue& calls_;
  FileSender& files_;
  std::map<std::string, Job> jobs_;
  std::map<std::string, io::Instant> renewed_at_;  // By the project's id.
  // What Chronos has last reported, by the service's id.
  std::map<std::string, std::string> held_digests_;
  std::map<std::string, Refusal> refusals_;
  io::Timer next_exchange_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_PROJECT_JOBS_H_
