#include "core/chronos/problems.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::chronos {
namespace {

constexpr Millis kLongWaitForLaunch = 10 * kMinute;

void AddProblemsOfJob(const Job& job, Millis now,
                      std::vector<problems::Problem>& out) {
  const auto add = [&](const char* kind, const std::string& text,
                       const std::string& remedy = "") {
    out.push_back(
        {.kind = kind,
         .subject = "job:" + job.name(),
         .summary = absl::StrCat("the job ", job.name(), " ", text),
         .remedy = remedy.empty()
                       ? "see " + problems::Advice(
                                      problems::Remedy::kExplainApp, job.name())
                       : remedy,
         .owner = job.name()});
  };
  const Run& last = job.history.empty() ? Run::default_instance()
                                        : job.history.rbegin()->second;
  if (job.IsFailing()) {
    add("job_failed",
        absl::StrCat("has failed", last.reason().empty() ? "" : ": ",
                     last.reason()));
  }
  if (job.definition.disabled()) return;
  if (const Attempt* blocker = job.Blocker()) {
    add("job_blocked",
        absl::StrCat("starts no run, because one may still be running on the "
                     "silent host ",
                     blocker->hostname()),
        RemedyForSilentHost(*blocker));
    return;
  }
  const Run* next = job.NextToLaunch();
  // A dependent job misses its run because of its parent, which is listed.
  if (last.state() == Run::MISSED && last.trigger() == Run::SCHEDULE &&
      last.ended_ms() >
          std::max(job.state.last_success_ms(), job.state.last_error_ms())) {
    add("job_late", "has missed a run: " + last.reason());
    out.back().grace = std::chrono::minutes(2);
  } else if (next != nullptr && next->attempts().empty() &&
             now - next->due_ms() > kLongWaitForLaunch) {
    add("job_late",
        "has waited for an agent since " + FormatTime(next->due_ms()));
  }
  Millis latest = job.definition.posted_ms();
  for (const auto& [number, run] : job.history)
    latest = std::max(latest, run.due_ms());
  if (latest > now && job.HasPassedTimeAfter(now + kMinute)) {
    add("job_clock",
        "has runs in the future, and pauses until " +
            FormatTime(job.state.next_ms()),
        "correct the clocks; another schedule resumes it at once");
  }
}

}  // namespace

void AddJobProblems(const JobTable& table, Millis now,
                    std::vector<problems::Problem>& out) {
  for (const auto& [name, job] : table.jobs()) AddProblemsOfJob(job, now, out);
}

void AddSecretUsers(const JobTable& table, problems::UsersBySecret& users) {
  if (users.empty()) return;
  for (const auto& [name, job] : table.jobs()) {
    for (const KeyValue& variable : job.definition.environment())
      problems::AddUserOfSecret(variable.secret(), "job:" + name, users);
  }
}

void AddSecretNeeds(const JobTable& table, problems::Findings& findings) {
  if (findings.secret_users.empty()) return;
  const auto add = [&](const mesos::v1::Secret& secret) {
    const std::string name(absl::StripPrefix(secret.reference().name(), "/"));
    findings.secret_needs[name] = problems::SecretNeed::kNeeded;
  };
  for (const auto& [name, job] : table.jobs()) {
    mesos::v1::TaskInfo task;
    CHECK(task.ParsePartialFromString(job.definition.service_task())) << name;
    for (const auto& volume : task.container().volumes())
      add(volume.source().secret());
    for (const auto& variable : task.command().environment().variables())
      add(variable.secret());
  }
}

}  // namespace quorate::chronos
