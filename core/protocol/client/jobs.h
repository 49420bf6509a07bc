// The jobs and runs of Chronos. core/chronos reads and validates a whole job.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_JOBS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_JOBS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

// A job of Quorate's Chronos, or of Chronos 2.5 or 3.
struct Job {
  static constexpr char kSubject[] = "Chronos' job";

  std::string name;
  std::string description;
  bool disabled = false;
  std::vector<std::string> parents;
  double cpus = 0;
  double mem = 0;
  double disk = 0;
  json::Value constraints;
  std::string last_success;
  std::string last_error;
  bool of_chronos_2 = false;

  // Where the job is posted, below /v1/scheduler.
  std::string Route() const;
  void Read(const Field& in);
};

// /v1/scheduler/jobs.
struct JobList {
  static constexpr char kSubject[] = "Chronos' list of jobs";

  std::vector<Job> jobs;

  static constexpr bool kMayBeArray = true;
  void Read(const Field& in);
};

struct JobSummary {
  std::string name;
  std::string status;  // How the last run ended.
  std::string state;   // Whether it runs now.
  bool disabled = false;
  std::vector<std::string> parents;
  std::string schedule;
  std::string cron;
  std::string next_run;
  int64_t missed_count = 0;

  void Read(const Field& in);
};

// /v1/scheduler/jobs/summary.
struct JobSummaryList {
  static constexpr char kSubject[] = "Chronos' list of jobs";

  std::vector<JobSummary> jobs;

  void Read(const Field& in);
};

struct RunAttempt {
  std::string task_id;
  std::string state;
  std::string host;
  std::string agent_id;
  std::string message;
  std::string ended;

  void Read(const Field& in);
};

struct Run {
  uint64_t number = 0;
  std::string trigger;
  std::string due;
  std::string outcome;
  std::string reason;
  // One entry may stand for several missed runs.
  int64_t count = 1;
  std::vector<RunAttempt> attempts;
  json::Value source;

  bool has_ended() const;
  void Read(const Field& in);
};

// /v1/scheduler/job/NAME/runs.
struct RunList {
  static constexpr char kSubject[] = "Chronos' list of runs";

  std::vector<Run> runs;  // The newest comes first.

  void Read(const Field& in);
};

// /v1/scheduler/job/NAME/next.
struct DueTimes {
  static constexpr char kSubject[] = "Chronos' list of due times";

  std::vector<std::string> next;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_JOBS_H_
