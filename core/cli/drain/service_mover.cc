#include "core/cli/drain/service_mover.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/cli/drain/drain_client.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/client/tasks.h"

namespace quorate::cli {
namespace {

using Lines = std::vector<std::string>;

// How long a Marathon that is slow or has no leader has for its first answer.
// A failover on ZooKeeper takes 10 s by default.
constexpr io::Duration kFailoverTimeout = std::chrono::seconds(30);

// A task that has ended is listed until its last update is acknowledged.
bool IsRun(const client::DrainingTask& task) {
  return client::IsLive(task.state) && client::ParseTaskId(task.id).is_run();
}

bool IsService(const client::DrainingTask& task) {
  return client::IsLive(task.state) &&
         client::ParseTaskId(task.id).is_service();
}

// A failing instance may recover, so only Marathon decides when it is killed.
Lines MovingLines(const answers::Drain& services) {
  std::map<absl::string_view, std::pair<int, absl::string_view>> apps;
  for (const answers::DrainingInstance& instance : services.instances()) {
    if (instance.state() == "resident") continue;
    auto& [count, reason] = apps[instance.app_id()];
    ++count;
    reason = instance.reason();
  }
  Lines lines;
  for (const auto& [id, app] : apps) {
    const auto& [count, reason] = app;
    lines.push_back(absl::StrCat(id, ": ", count, " left on the agent",
                                 reason.empty() ? "" : "; ", reason));
  }
  return lines;
}

Lines ResidentLines(const answers::Drain& services) {
  Lines lines;
  for (const answers::DrainingInstance& instance : services.instances()) {
    if (instance.state() != "resident") continue;
    lines.push_back(absl::StrCat(
        instance.app_id(),
        ": cannot move, because its persistent volume is on the agent; ",
        instance.id(), " is stopped last"));
  }
  return lines;
}

Lines DescribeOtherMarathons(const client::AgentDrain& agent,
                             const answers::Drain& services) {
  std::set<std::string> lines;
  for (const client::DrainingTask& task : agent.tasks) {
    const absl::string_view framework = task.framework_id;
    if (!IsService(task) || framework == services.framework_id()) continue;
    lines.insert(absl::StrCat(
        "framework ", framework,
        " is another Marathon; drain again with its address in --marathon"));
  }
  return {lines.begin(), lines.end()};
}

absl::Status CannotMove(const absl::Status& cause) {
  return {cause.code(),
          absl::StrCat(
              "cannot move the agent's services (--now kills them instead): ",
              cause.message())};
}

}  // namespace

bool MayRunServices(const client::AgentDrain& agent) {
  // The report counts the tasks that the user may not see.
  const std::vector<client::DrainingTask>& tasks = agent.tasks;
  return agent.task_count > tasks.size() ||
         std::ranges::any_of(tasks, IsService);
}

std::string DrainTarget(absl::string_view agent_id) {
  return absl::StrCat("/v2/quorate/drains/", http::PercentEncode(agent_id));
}

ServiceMover::ServiceMover(io::Clock& clock, LeaderClient& leader,
                           client::FrameworkClient* marathon, Options options,
                           Callbacks callbacks)
    : clock_(clock),
      leader_(leader),
      marathon_(marathon),
      options_(std::move(options)),
      callbacks_(std::move(callbacks)),
      start_(clock.Now()) {
  Poll();
}

void ServiceMover::Poll() {
  leader_.Send(ReportRequest(options_.agent),
               [this](const auto& body) { OnReport(body); });
}

void ServiceMover::OnReport(const absl::StatusOr<std::string>& body) {
  absl::StatusOr<client::AgentDrain> agent = DecodeAgentReport(body);
  if (!agent.ok())
    return OnError(agent.status(), "a leading master", master_answered_);
  master_answered_ = clock_.Now();
  agent_ = *std::move(agent);
  options_.agent = agent_.id;
  if (agent_.state == "DEACTIVATED") {
    deactivated_ = true;
  } else if (agent_.state != "ACTIVE") {
    return callbacks_.on_done(Outcome{});
  } else if (deactivated_) {
    return callbacks_.on_done(
        absl::AbortedError("the agent has been reactivated"));
  }
  if (agent_.scheduled) {
    return callbacks_.on_done(absl::FailedPreconditionError(
        "the agent is part of a maintenance schedule; take its machine out of "
        "the schedule before draining it"));
  }
  // Marathon is asked first, so that nothing changes if it refuses.
  MayRunServices(agent_) ? AskMarathon("GET") : Advance({});
}

void ServiceMover::AskMarathon(const std::string& method) {
  if (marathon_ == nullptr)
    return callbacks_.on_done(Outcome{Outcome::State::kNeedsMarathon});
  // Both requests may be repeated, so each Marathon instance is tried.
  marathon_->Read({.method = method, .target = DrainTarget(options_.agent)},
                  [this](const absl::StatusOr<json::Value>& body) {
                    const auto services = client::Decode<answers::Drain>(body);
                    if (!services.ok())
                      return OnMarathonError(services.status());
                    marathon_answered_ = clock_.Now();
                    Advance(*services);
                  });
}

void ServiceMover::OnMarathonError(const absl::Status& error) {
  if (!marathon_answered_ && absl::IsUnavailable(error) &&
      clock_.Now() - start_ < kFailoverTimeout) {
    Show({"waiting for Marathon"});
    return PollLater();
  }
  OnError(CannotMove(error), "Marathon", marathon_answered_);
}

void ServiceMover::Advance(const answers::Drain& services) {
  if (!deactivated_) return Deactivate();
  const auto stays = [](const answers::DrainingInstance& instance) {
    return instance.state() == "staying";
  };
  if (std::ranges::any_of(services.instances(), stays))
    return AskMarathon("PUT");
  FinishOrPoll(services);
}

void ServiceMover::Deactivate() {
  leader_.Send(ChangeRequest({.agent = options_.agent,
                              .action = DrainClient::Action::kDeactivate}),
               [this](const absl::StatusOr<std::string>& body) {
                 if (body.ok()) return Poll();
                 OnError(body.status(), "a leading master", master_answered_);
               });
}

void ServiceMover::FinishOrPoll(const answers::Drain& services) {
  const io::Duration elapsed = clock_.Now() - start_;
  Lines lines = MovingLines(services);
  // A new master knows no tasks of an agent until that has registered again.
  if (!agent_.connected) lines.emplace_back("waiting for the agent to connect");
  for (const client::DrainingTask& task : agent_.tasks) {
    if (!IsRun(task) || (options_.run_limit && elapsed >= *options_.run_limit))
      continue;
    lines.push_back(
        absl::StrCat("waiting for the Chronos run ", task.id,
                     " to end; --max-grace-period limits the wait"));
  }
  const bool waits = !lines.empty();
  const Lines stuck = DescribeOtherMarathons(agent_, services);
  std::ranges::copy(stuck, std::back_inserter(lines));
  std::ranges::move(ResidentLines(services), std::back_inserter(lines));
  Show(std::move(lines));
  if (waits && (!options_.limit || elapsed < *options_.limit))
    return PollLater();
  using State = Outcome::State;
  const State state = waits           ? State::kWaiting
                      : stuck.empty() ? State::kDone
                                      : State::kStuck;
  callbacks_.on_done(Outcome{state, shown_});
}

void ServiceMover::OnError(const absl::Status& error, absl::string_view server,
                           const std::optional<io::Instant>& last_answer) {
  if (!absl::IsUnavailable(error) || !last_answer ||
      clock_.Now() - *last_answer > DrainClient::kMaxOutage) {
    return callbacks_.on_done(error);
  }
  Show({absl::StrCat("waiting for ", server)});
  PollLater();
}

void ServiceMover::Show(std::vector<std::string> lines) {
  for (std::string& line : lines) {
    line = Printable(line);
    if (std::ranges::count(shown_, line) == 0) callbacks_.on_progress(line);
  }
  shown_ = std::move(lines);
}

void ServiceMover::PollLater() {
  timer_ = clock_.RunAfter(DrainClient::kPollInterval, [this] { Poll(); });
}

}  // namespace quorate::cli
