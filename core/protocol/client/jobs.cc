#include "core/protocol/client/jobs.h"

namespace quorate::client {

void Job::Read(const Field& in) {
  in.Required("name", name);
  in.Optional("description", description);
  in.Optional("disabled", disabled);
  in.Optional("parents", parents);
  in.Optional("cpus", cpus);
  in.Optional("mem", mem);
  in.Optional("disk", disk);
  in.Optional("constraints", constraints);
  in.Optional("lastSuccess", last_success);
  in.Optional("lastError", last_error);
  of_chronos_2 = in.Has("async");
}

std::string Job::Route() const {
  return parents.empty() ? "/iso8601" : "/dependency";
}

void JobList::Read(const Field& in) { in.Read(jobs); }

void JobSummary::Read(const Field& in) {
  in.Required("name", name);
  in.Required("status", status);
  in.Required("state", state);
  in.Required("disabled", disabled);
  in.Optional("parents", parents);
  in.Optional("schedule", schedule);
  in.Optional("cron", cron);
  in.Optional("nextRun", next_run);
  in.Optional("missedCount", missed_count);
}

void JobSummaryList::Read(const Field& in) { in.Required("jobs", jobs); }

void RunAttempt::Read(const Field& in) {
  in.Required("taskId", task_id);
  in.Required("state", state);
  in.Required("host", host);
  in.Required("agentId", agent_id);
  in.Optional("message", message);
  in.Optional("ended", ended);
}

void Run::Read(const Field& in) {
  in.Required("number", number);
  in.Required("trigger", trigger);
  in.Required("due", due);
  in.Required("outcome", outcome);
  in.Optional("reason", reason);
  in.Optional("count", count);
  in.Required("attempts", attempts);
  in.Read(source);
}

bool Run::has_ended() const {
  return outcome != "queued" && outcome != "running" && outcome != "retrying";
}

void RunList::Read(const Field& in) { in.Required("runs", runs); }

void DueTimes::Read(const Field& in) { in.Required("next", next); }

}  // namespace quorate::client
