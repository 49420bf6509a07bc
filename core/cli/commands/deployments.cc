#include "core/cli/commands/deployments.h"

#include <algorithm>
#include <deque>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/ending_runs.h"
#include "core/cli/tasks/log_reader.h"
#include "core/cli/workloads/line_splitter.h"
#include "core/definitions/json/object.h"
#include "core/definitions/json/text.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"

namespace quorate::cli::commands {

namespace {

// The output is read with the user's own rights. The deployment's outcome,
// which more users may see, only names the task.
void ShowFailedTask(Session& session, const std::string& task_id,
                    const std::string& agent_id) {
  constexpr uint64_t kLines = 40;
  bool has_heading = false;
  const auto print = [&](const std::vector<std::string>& lines) {
    for (const std::string& line : lines) {
      if (!std::exchange(has_heading, true))
        session.Progress(Printable("the last output of task " + task_id + ":"));
      session.Progress("  " + Printable(line));
    }
  };
  Session::Client& relay = session.marathon();
  LineSplitter lines[2];  // Of stdout and stderr.
  std::optional<LogReader> reader;
  const absl::Status read = session.Await<absl::Status>([&](auto done) {
    reader.emplace(
        session.EnvironmentOf(relay),
        LogReader::Relay{relay.server(), task_id, agent_id},
        LogReader::Options{.tail = kLines,
                           .timeout = session.timeout(),
                           .authorization = session.authorization()},
        LogReader::Callbacks{
            [&](io::Stdio::Stream stream, absl::string_view bytes) {
              print(lines[stream == io::Stdio::Stream::kErr].Feed(bytes));
            },
            done});
  });
  for (LineSplitter& rest : lines) print(rest.Flush());
  if (!read.ok())
    print({absl::StrCat("(it cannot be read: ", read.message(), ")")});
}

// On a terminal, shows only the latest line of each app of the current step.
class StepDisplay {
 public:
  explicit StepDisplay(Session& session) : session_(session) {}

  void Print(const std::string& line) {
    session_.Progress(line);
    Redraw();
  }

  void Update(int64_t step, const std::string& id, const std::string& line) {
    constexpr size_t kMaxApps = 6;
    if (!session_.HasLiveProgress()) return session_.Progress(line);
    if (std::exchange(step_, step) != step) apps_.clear();
    std::erase_if(apps_, [&](const auto& app) { return app.first == id; });
    apps_.emplace_back(id, line);
    if (apps_.size() > kMaxApps) apps_.erase(apps_.begin());
    Redraw();
  }

 private:
  void Redraw() {
    std::vector<std::string> lines;
    for (const auto& [id, latest] : apps_) lines.push_back(latest);
    std::ranges::sort(lines);
    if (!lines.empty()) session_.LiveProgress(absl::StrJoin(lines, "\n"));
  }

  Session& session_;
  int64_t step_ = 0;
  // The ids and their lines, in the order of their last changes.
  std::vector<std::pair<std::string, std::string>> apps_;
};

std::vector<std::string> JobsWhere(bool client::Change::* ends_runs,
                                   const DeployResult& result) {
  std::vector<std::string> jobs;
  const auto plan = client::As<client::DryRun>(result.dry_run);
  for (const client::Change& change : plan.changes) {
    if (change.*ends_runs) jobs.push_back(wire::JobOfService(change.id));
  }
  return jobs;
}

// Waits for the runs of the jobs that a deployment has deleted or stopped.
void AwaitJobsOf(Session& session, const DeployOptions& options,
                 io::Instant began, std::vector<std::string> stopped,
                 DeployResult& result) {
  const auto deleted = JobsWhere(&client::Change::deletes_job, result);
  for (std::string& job : JobsWhere(&client::Change::stops_job, result))
    stopped.push_back(std::move(job));
  // A project keeps its jobs until its new version is verified.
  if ((deleted.empty() && stopped.empty()) ||
      result.kind != DeployResult::Kind::kSucceeded ||
      AwaitsItsPromotion(session, result.deployment_id) ||
      session.FindChronos() == nullptr)
    return;
  AwaitEndOfDeletedJobs(session, deleted, options, began, result);
  if (result.kind == DeployResult::Kind::kSucceeded)
    AwaitEndOfStoppedJobs(session, stopped, options, began, result);
}

void NoteOngoing(Session& session, const DefinitionFile& change,
                 const std::optional<std::string>& id, bool undoes_failure) {
  using problems::Remedy;
  if (!id) return session.SetOngoingWork("");
  if (id->empty())
    return session.SetOngoingWork(
        "the cluster may have accepted the change; 'mesos apps' shows whether "
        "it is being deployed");
  const bool is_rollback =
      undoes_failure || change.target.starts_with("/v2/quorate/rollback/");
  session.SetOngoingWork(absl::StrCat(
      is_rollback ? "the rollback" : "the deployment",
      " goes on without this command\n  ",
      problems::Advice(Remedy::kFollowOperation, *id), " follows it",
      problems::AdviceUnless({.too_late = is_rollback}, "\n  $ undoes it",
                             Remedy::kCancelOperation, *id)));
}

}  // namespace

ChangeFlags::ChangeFlags(Session& session) : session_(session) {
  session.AddFlag(&options_.dry_run, "dry_run");
  session.AddFlag(&options_.force, "force");
  session.AddFlag(&options_.queue, "queue");
  session.AddFlag(&options_.verify, "verify");
  session.AddFlag(&options_.detach, "detach");
  session.AddFlag(&options_.wait, "wait");
}

const DeployOptions& ChangeFlags::options() const {
  if (options_.wait && *options_.wait <= io::Duration::zero()) {
    session_.FailUsage("--wait must be more than 0; --detach does not wait");
  }
  if (options_.force && options_.queue == true)
    session_.FailUsage(
        "--queue waits for another deployment, and --force does not; choose "
        "one");
  return options_;
}

std::string ChangeFlags::Usage(const char* usage) {
  return absl::StrCat(
      usage,
      R"(  --dry-run         shows what would change, and changes nothing
  --queue           first waits for a deployment of the same services to end
  --force           does not wait for a deployment of the same services
  --no-verify       counts a new instance as soon as it runs and is healthy, and
                    does not roll back when it fails
  --detach          returns as soon as the deployment has started
  --wait=TIME       exits with 3 after this time; the deployment goes on
)");
}

DeployResult RunDeployment(Session& session, const DefinitionFile& change,
                           const DeployOptions& options,
                           const std::vector<std::string>& paused_jobs) {
  Session::Client& client = session.marathon();
  const io::Instant began = session.clock().Now();
  DeployOptions asking = options;
  if (!options.dry_run && options.follow.empty())
    asking.request_id = session.environment().random().Uuid();
  if (!asking.confirm) {
    asking.confirm = [&](absl::string_view question) {
      return session.shell().Confirm(question).value_or(true);
    };
  }
  std::deque<answers::TaskFailure> crashes;
  asking.on_crash = [&](const auto& crash) { crashes.push_back(crash); };
  std::optional<DeployResult> result;
  StepDisplay progress(session);
  asking.on_progress = std::bind_front(&StepDisplay::Update, &progress);
  if (!options.on_ongoing)
    asking.on_ongoing =
        std::bind_front(NoteOngoing, std::ref(session), std::cref(change));
  Deployer deployer(
      session.clock(), client, change, asking,
      [&](const std::string& line) { progress.Print(line); },
      [&](const DeployResult& end) { result = end; });
  // The deployer goes on while the output of a crash is read.
  for (;; crashes.pop_front()) {
    session.shell().RunLoopUntil([&] { return result || !crashes.empty(); });
    if (result) break;
    ShowFailedTask(session, crashes.front().task_id(),
                   crashes.front().agent_id());
  }
  if (result->kind == DeployResult::Kind::kOutdated) return *std::move(result);
  if (!options.on_ongoing && !result->deployment_id.empty())
    session.SetOngoingWork(
        "the cluster has the change, and goes on without this command; 'mesos "
        "apps' shows its state");
  AwaitJobsOf(session, options, began, paused_jobs, *result);
  if (result->kind != DeployResult::Kind::kSucceeded)
    session.Because(result->codes);
  if (result->kind == DeployResult::Kind::kError) session.Fail(result->message);
  if (!result->task_id.empty())
    ShowFailedTask(session, result->task_id, result->agent_id);
  return *std::move(result);
}

bool AwaitsItsPromotion(Session& session, const std::string& deployment_id) {
  if (deployment_id.empty()) return false;
  const auto progress = session.AskMarathon<answers::DeploymentProgress>(
      {.target = "/v2/quorate/deployments/" + deployment_id});
  return progress.ok() && !HasEnded(*progress);
}

DeployResult PreviewSilently(Session& session, const DefinitionFile& file,
                             DeployOptions options) {
  options.dry_run = true;
  options.on_queued = [&](const std::string& line) { session.Progress(line); };
  Session::Client& client = session.marathon();
  std::optional<Deployer> preview;
  return session.Await<DeployResult>([&](auto done) {
    preview.emplace(
        session.clock(), client, file, options, [](const std::string&) {},
        done);
  });
}

json::Value ReportResult(Session& session, const DeployResult& result) {
  const bool succeeded = result.kind == DeployResult::Kind::kSucceeded;
  if (!succeeded) {
    session.Note(result.message);
  } else if (!session.json()) {
    session.Show({}, {result.message});
  }
  return session.Check(
      json::Parse(marathon::ObjectText([&](marathon::ObjectWriter& out) {
        out.Put("succeeded", succeeded).Put("message", result.message);
        out.PutIfSet("deploymentId", result.deployment_id);
        out.PutIfSet("warnings", result.warnings);
        if (!succeeded) out.PutIfSet("codes", result.codes);
        out.Key("plan").Raw(marathon::ToText(result.dry_run));
      })));
}

void ExitWith(Session& session, const DeployResult& result) {
  if (result.kind != DeployResult::Kind::kSucceeded)
    session.Because(result.codes);
  session.Show(ReportResult(session, result), {});
  session.Exit(result.kind == DeployResult::Kind::kSucceeded
                   ? Session::kOk
                   : Session::kFailed);
}

void UndoDeployment(Session& session, const std::string& id,
                    DeployOptions options) {
  const auto running =
      session.Check(session.AskMarathon<answers::DeploymentProgress>(
          {.target = "/v2/quorate/deployments" + client::IdPath(id)}));
  if (running.affected().empty())
    session.Because({client::kSupersededCode})
        .Fail(Printable(absl::StrCat(
            "deployment ", id,
            HasEnded(running) ? " has ended already" : " names no service",
            "; 'mesos history' lists the versions that 'mesos rollback' can "
            "restore")));
  options.verify = true;
  ExitWith(
      session,
      RunDeployment(session,
                    {absl::StrCat("/v2/quorate/rollback",
                                  client::IdPath(running.affected(0)),
                                  "?deployment=", http::PercentEncode(id), "&"),
                     "", answers::ToVector(running.affected()), "POST"},
                    options));
}

void FollowDeployment(Session& session, const std::string& id,
                      DeployOptions options) {
  options.follow = id;
  ExitWith(session, RunDeployment(session, {}, options));
}

}  // namespace quorate::cli::commands
