#include "core/cli/commands/deleted_jobs.h"

#include <chrono>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/base/text/table.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/wire/names.h"

namespace quorate::cli::commands {
namespace {

// A run on a lost host has no end that Chronos could see.
constexpr io::Duration kMaxWaitForDeletedRun = std::chrono::minutes(10);
// For its answer, and for Marathon to tell it of a deleted service.
constexpr io::Duration kMaxWaitForChronos = std::chrono::seconds(30);

// Returns why a run of `job` may still go on at `deadline`, or else "".
std::string AwaitEndOfDeletedJob(Session& session, const std::string& job,
                                 io::Instant deadline) {
  io::Instant last_confirmed = session.clock().Now();
  for (bool has_said = false;; session.Sleep(Deployer::kPollInterval)) {
    const absl::Status answer =
        session
            .Chronos(
                {.target = absl::StrCat("/v1/scheduler/job/",
                                        http::PercentEncode(job), "/runs")})
            .status();
    const io::Instant now = session.clock().Now();
    if (client::CodesOf(answer).contains(client::kRunsStoppingCode)) {
      if (now >= deadline)
        return "its run has not ended yet; Chronos goes on stopping it";
      if (!has_said)
        session.Progress(
            Printable("job " + job + ": its run has not ended yet"));
      has_said = true;
      last_confirmed = now;
      continue;
    }
    // Chronos itself has deleted any job but a project's, so one that exists
    // has been created since.
    if (IsUnknownJob(answer) ||
        (answer.ok() && wire::ServiceOfJob(job).empty()))
      return "";
    // A user may have rights only at Marathon.
    if (client::IsDenied(answer)) {
      session.Note(Printable(
          absl::StrCat("warning: a run of job ", job,
                       " may still be stopping: ", answer.message())));
      return "";
    }
    if (now < deadline && now - last_confirmed < kMaxWaitForChronos) continue;
    return answer.ok() ? "Chronos still has it; 'mesos status' shows why"
                       : absl::StrCat("its run may go on: ", answer.message());
  }
}

}  // namespace

// The status is 400, and the original Chronos sends no code with it.
bool IsUnknownJob(const absl::Status& error) {
  return absl::IsNotFound(error) ||
         client::CodesOf(error).contains(client::kUnknownJobCode) ||
         (client::HttpStatusOf(error) == 400 &&
          absl::EndsWith(error.message(), " not found"));
}

void AwaitEndOfDeletedJobs(Session& session,
                           const std::vector<std::string>& jobs,
                           const DeployOptions& options, io::Instant began,
                           DeployResult& result) {
  if (options.dry_run || options.detach) return;
  const io::Instant deadline =
      options.wait ? began + *options.wait
                   : session.clock().Now() + kMaxWaitForDeletedRun;
  for (const std::string& job : jobs) {
    const std::string cause = AwaitEndOfDeletedJob(session, job, deadline);
    if (cause.empty()) continue;
    result.kind = DeployResult::Kind::kFailed;
    result.codes.emplace_back(client::kUnfinishedCode);
    result.message =
        absl::StrCat("job ", Printable(job), " is deleted, but ", cause);
    return;
  }
}

}  // namespace quorate::cli::commands
