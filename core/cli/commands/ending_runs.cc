#include "core/cli/commands/ending_runs.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/url.h"
#include "core/base/text/table.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

// A run on a lost host has no end that Chronos could see.
constexpr io::Duration kMaxWaitForRun = std::chrono::minutes(10);
// For its answer, and for Marathon to tell it of the change.
constexpr io::Duration kMaxWaitForChronos = std::chrono::seconds(30);

// What Chronos says about a job whose runs should end.
struct RunsOfJob {
  enum class State { kEnded, kStopping, kUnconfirmed };

  State state = State::kEnded;
  std::string text = {};  // Why a run may go on.
};
using AskForRuns = absl::StatusOr<RunsOfJob> (*)(Session&, const std::string&);

std::string PathOfJob(const std::string& job) {
  return "/v1/scheduler/job/" + http::PercentEncode(job);
}

absl::StatusOr<RunsOfJob> RunsOfDeletedJob(Session& session,
                                           const std::string& job) {
  const absl::Status answer =
      session.Chronos({.target = PathOfJob(job) + "/runs"}).status();
  if (client::CodesOf(answer).contains(client::kRunsStoppingCode))
    return RunsOfJob{RunsOfJob::State::kStopping,
                     std::string(answer.message())};
  if (!answer.ok()) return answer;
  // Chronos itself has deleted any job but a project's, so one that exists has
  // been created since.
  if (wire::ServiceOfJob(job).empty()) return RunsOfJob{};
  return RunsOfJob{RunsOfJob::State::kUnconfirmed,
                   "Chronos still has the job " + job};
}

absl::StatusOr<RunsOfJob> RunsOfStoppedJob(Session& session,
                                           const std::string& job) {
  ASSIGN_OR_RETURN(const auto definition,
                   session.AskChronos<client::Job>({.target = PathOfJob(job)}));
  if (!definition.disabled)
    return RunsOfJob{RunsOfJob::State::kUnconfirmed,
                     "Chronos has not paused the job " + job};
  ASSIGN_OR_RETURN(const auto history,
                   session.AskChronos<client::RunList>(
                       {.target = PathOfJob(job) + "/runs"}));
  const auto run =
      std::ranges::find_if_not(history.runs, &client::Run::has_ended);
  if (run == history.runs.end()) return RunsOfJob{};
  std::string text =
      absl::StrCat("job ", job, " is paused, but its run has not ended yet");
  if (!run->attempts.empty()) {
    const std::string& agent_id = run->attempts.back().agent_id;
    absl::StrAppend(&text, "; if the agent ", agent_id,
                    " is off for good, run ",
                    problems::Advice(problems::Remedy::kGiveUpAgent, agent_id));
  }
  return RunsOfJob{RunsOfJob::State::kStopping, std::move(text)};
}

// Returns why a run of `job` may still go on at `deadline`, or else "".
std::string AwaitEndOfJob(Session& session, AskForRuns ask,
                          const std::string& job, io::Instant deadline) {
  io::Instant last_confirmed = session.clock().Now();
  for (bool has_said = false;; session.Sleep(Deployer::kPollInterval)) {
    const absl::StatusOr<RunsOfJob> runs = ask(session, job);
    const io::Instant now = session.clock().Now();
    if (runs.ok() ? runs->state == RunsOfJob::State::kEnded
                  : IsUnknownJob(runs.status()))
      return "";
    // A user may have rights only at Marathon.
    if (client::IsDenied(runs.status())) {
      session.Note(Printable(
          absl::StrCat("warning: a run of job ", job,
                       " may still be stopping: ", runs.status().message())));
      return "";
    }
    if (runs.ok() && runs->state == RunsOfJob::State::kStopping) {
      if (now >= deadline) return runs->text;
      if (!std::exchange(has_said, true))
        session.Progress(Printable(runs->text));
      last_confirmed = now;
    } else if (now >= deadline || now - last_confirmed >= kMaxWaitForChronos) {
      return runs.ok() ? runs->text + "; 'mesos status' shows why"
                       : absl::StrCat("a run of job ", job,
                                      " may go on: ", runs.status().message());
    }
  }
}

void AwaitEndOfJobs(Session& session, AskForRuns ask,
                    const std::vector<std::string>& jobs,
                    const DeployOptions& options, io::Instant began,
                    DeployResult& result) {
  if (options.dry_run || options.detach) return;
  const io::Instant deadline = options.wait
                                   ? began + *options.wait
                                   : session.clock().Now() + kMaxWaitForRun;
  for (const std::string& job : jobs) {
    const std::string cause = AwaitEndOfJob(session, ask, job, deadline);
    if (cause.empty()) continue;
    result.kind = DeployResult::Kind::kFailed;
    result.codes.emplace_back(client::kUnfinishedCode);
    result.message = Printable(cause);
    return;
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
  AwaitEndOfJobs(session, RunsOfDeletedJob, jobs, options, began, result);
}

void AwaitEndOfStoppedJobs(Session& session,
                           const std::vector<std::string>& jobs,
                           const DeployOptions& options, io::Instant began,
                           DeployResult& result) {
  AwaitEndOfJobs(session, RunsOfStoppedJob, jobs, options, began, result);
}

}  // namespace quorate::cli::commands
