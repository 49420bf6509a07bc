#include "core/cli/commands/operations_command.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/host_names.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kOperationsUsage[] =
    R"(usage: mesos operations [follow|cancel] ...
example: mesos operations

Lists the drains, removals of hosts, rebalancings, rollbacks and transfers of
volumes. The servers run them, so they go on if a command is interrupted.

  --all             also lists those that ended before the last 20

usage: mesos operations follow [flags] ID
example: mesos operations follow "$ID" --wait=10m

Shows the progress of an operation or a deployment. Exits with 0 if that
succeeds.

  --wait=TIME       exits with 3 if it takes longer; it goes on

usage: mesos operations cancel [flags] ID
example: mesos operations cancel "$ID"

Ends an operation. A drain or a removal puts its host back in service. What has
already moved or been replaced stays so. A deployment is rolled back.

  --wait=TIME       exits with 3 if it takes longer to end
)";

constexpr char kMasterOperations[] = "/maintenance/drains";
constexpr char kMarathonOperations[] = "/v2/quorate/operations";
constexpr io::Duration kOperationPoll = std::chrono::milliseconds(200);
constexpr io::Duration kCancelWait = std::chrono::minutes(1);
constexpr int kListedEnded = 20;

bool RunsOnMaster(const std::string& id) {
  return id.starts_with("drain-") || id.starts_with("leave-");
}

// A deployment has a UUID, and an operation its kind and a number.
bool IsDeploymentId(const std::string& id) {
  return id.size() == 36 && std::ranges::count(id, '-') == 4 &&
         id.find_first_not_of("0123456789abcdef-") == id.npos;
}

std::string WaysToGoOn(const answers::Operation& operation) {
  const std::string id = Printable(operation.id());
  return absl::StrCat(
      "\nUse ", problems::Advice(problems::Remedy::kFollowOperation, id),
      problems::AdviceUnless({.too_late = !operation.cancellable()}, ", or $",
                             problems::Remedy::kCancelOperation, id),
      ".");
}

answers::Operation ReadOperation(Session& session, const std::string& id,
                                 const std::string& agent_id = "") {
  const std::string query = absl::StrCat(
      "?operation=", http::PercentEncode(id),
      agent_id.empty() ? "" : "&agent_id=", http::PercentEncode(agent_id));
  const auto list = ThroughFailover(session, [&] {
    return RunsOnMaster(id) ? session.AskMaster<answers::OperationList>(
                                  {.target = kMasterOperations + query})
                            : session.AskMarathon<answers::OperationList>(
                                  {.target = kMarathonOperations + query});
  });
  if (!list.ok()) {
    session.Because({client::kUnavailableCode})
        .Fail(absl::StrCat("cannot follow ", Printable(id),
                           ", which may go on: ", list.status().message()));
  }
  if (list->operations().empty())
    session.Because({client::kNotFoundCode})
        .Fail(absl::StrCat("there is no operation '", Printable(id),
                           "'; see 'mesos operations'"));
  answers::Operation operation = list->operations(0);
  if (!agent_id.empty() && operation.step() == answers::kStoppingStep) {
    operation.clear_waiting();
    const auto report = WithHostNames(
        session, session.Check(client::Decode<client::DrainReport>(
                     client::SourceOf(*list))));
    for (const client::AgentDrain& agent : report.agents) {
      if (agent.state == "DRAINING")
        *operation.mutable_waiting() =
            answers::Strings(std::vector{ProgressLine(agent)});
    }
  }
  return operation;
}

[[noreturn]] void FailAsUnfinished(Session& session,
                                   const answers::Operation& operation) {
  std::string text = Printable(absl::StrCat(
      operation.id(), " goes on, and is still ", operation.step()));
  for (const std::string& line : operation.waiting())
    absl::StrAppend(&text, "\n  ", Printable(line));
  text += WaysToGoOn(operation);
  session.Because({client::kUnfinishedCode}).Fail(text, Session::kFailed);
}

json::Value OperationJson(const answers::Operation& operation) {
  return json::Parse(api::AnswerToJson(operation)).value();
}

std::vector<std::string> OperationLines(
    const std::vector<answers::Operation>& all) {
  if (all.empty()) return {"There are no operations."};
  Table table({{"ID"}, {"KIND"}, {"OF"}, {"STARTED (UTC)"}, {"STATE"}});
  for (const answers::Operation& each : all) {
    const std::string detail = HasEnded(each)           ? each.error()
                               : each.waiting().empty() ? each.step()
                                                        : each.waiting(0);
    std::vector<std::string> row = {
        each.id(), each.kind(), each.subject(),
        each.started().substr(0, each.started().rfind(':')),
        absl::StrCat(each.state(), detail.empty() ? "" : ": ", detail)};
    for (std::string& cell : row) cell = Printable(cell);
    table.Add(std::move(row));
  }
  return table.Lines();
}

void ListOperations(Session& session, bool with_old) {
  std::vector<answers::Operation> all;
  absl::Status missing;
  const auto add = [&](const auto& list) {
    if (list.ok())
      all.insert(all.end(), list->operations().begin(),
                 list->operations().end());
    // The original Marathon has none.
    if (!absl::IsNotFound(list.status())) missing.Update(list.status());
  };
  if (session.HasMaster())
    add(session.AskMaster<answers::OperationList>(
        {.target = kMasterOperations}));
  if (session.FindMarathon() != nullptr) {
    add(session.AskMarathon<answers::OperationList>(
        {.target = kMarathonOperations}));
  } else {
    missing.Update(session.search_error());
  }
  if (!missing.ok() && all.empty()) session.FailWith(missing);
  std::ranges::stable_sort(all, {}, &answers::Operation::started);
  auto ended = std::ranges::count_if(
      all, [](const auto& each) { return HasEnded(each); });
  std::erase_if(all, [&](const answers::Operation& each) {
    return !with_old && HasEnded(each) && ended-- > kListedEnded;
  });
  json::Value::Array items;
  for (const answers::Operation& each : all)
    items.push_back(OperationJson(each));
  session.Show(json::Value(json::Value::Object{
                   {"operations", json::Value(std::move(items))}}),
               OperationLines(all));
  if (missing.ok()) return;
  session.Note(absl::StrCat("the list is incomplete: ", missing.message()));
  session.Because(client::CausesOf(missing)).Exit(Session::kFailed);
}

}  // namespace

answers::Operation FollowOperation(Session& session, const std::string& id,
                                   const Following& how) {
  std::optional<io::Instant> deadline;
  for (std::vector<std::string> shown;; session.Sleep(kOperationPoll)) {
    answers::Operation operation = ReadOperation(session, id, how.agent_id);
    session.SetOngoingWork(
        HasEnded(operation) ? ""
                            : Printable(id) + " goes on without this command" +
                                  WaysToGoOn(operation));
    const bool kills = operation.step() == answers::kStoppingStep;
    const bool returns = HasEnded(operation) || (how.until_kills && kills);
    std::vector<std::string> lines = answers::ToVector(operation.notes());
    if (!returns)
      lines.insert(lines.end(), operation.waiting().begin(),
                   operation.waiting().end());
    for (const std::string& line : lines) {
      if (std::ranges::count(shown, line) == 0)
        session.Progress(Printable(line));
    }
    shown = std::move(lines);
    if (returns) return operation;
    if (!how.wait ||
        (how.waits_for_moves &&
         (operation.waiting().empty() || kills || !operation.cancellable())))
      continue;
    if (!deadline) deadline = session.clock().Now() + *how.wait;
    if (session.clock().Now() >= *deadline)
      FailAsUnfinished(session, operation);
  }
}

answers::Operation RunOnMaster(Session& session, json::Value::Object body,
                               const Following& how) {
  const bool leaves = body.contains("leave");
  const http::Request request{
      .method = "POST",
      .target = kMasterOperations,
      .headers = {{"Content-Type", "application/json"}},
      .body = json::ToText(json::Value(std::move(body)))};
  const auto started = ThroughFailover(
      session, [&] { return session.AskMaster<answers::Operation>(request); });
  const int status = client::HttpStatusOf(started.status());
  // With 404, an earlier request has removed the host since the caller saw it
  // listed.
  if ((status == 404 && leaves) || status == 501) {
    answers::Operation ended;
    ended.set_state(status == 404 ? "succeeded" : "unsupported");
    if (status == 501) ended.set_error(std::string(started.status().message()));
    return ended;
  }
  return FollowOperation(session, session.Check(started).id(), how);
}

void RequireNoneLeftDown(Session& session,
                         const answers::Operation& operation) {
  if (!operation.left_down().empty()) {
    session.Because({client::kNoRoomCode})
        .Fail(Printable(absl::StrCat(
                  operation.subject(),
                  " is drained, but a service is down for lack of room; add "
                  "a host",
                  problems::AdviceUnless({}, ", or run $",
                                         problems::Remedy::kReactivateHost,
                                         operation.subject()))),
              Session::kFailed);
  }
}

void RequireNoFailure(Session& session, const answers::Operation& operation) {
  if (!HasEnded(operation) || operation.state() == "succeeded") return;
  if (operation.state() == "cancelled")
    session.Because({client::kCancelledCode});
  session.Because(answers::ToVector(operation.codes()))
      .Fail(Printable(operation.error().empty()
                          ? absl::StrCat(operation.id(), " has ended as ",
                                         operation.state())
                          : operation.error()),
            operation.state() == "failed" ? Session::kFailed : Session::kError);
}

answers::Operation CancelOperation(Session& session,
                                   const answers::Operation& operation,
                                   io::Duration wait) {
  const std::string query = "?operation=" + http::PercentEncode(operation.id());
  session.Check(ThroughFailover(session, [&] {
    if (RunsOnMaster(operation.id()))
      return session.MasterJson(
          {.method = "DELETE", .target = kMasterOperations + query});
    return session.Marathon({.method = "DELETE",
                             .target = kMarathonOperations +
                                       client::IdPath(operation.subject()) +
                                       query});
  }));
  for (const io::Instant deadline = session.clock().Now() + wait;;
       session.Sleep(kOperationPoll)) {
    answers::Operation now = ReadOperation(session, operation.id());
    if (HasEnded(now) || session.clock().Now() >= deadline) return now;
  }
}

void ManageOperations(Session& session) {
  bool all = false;
  std::optional<io::Duration> wait;
  session.AddFlag(&all, "all");
  session.AddFlag(&wait, "wait");
  const std::vector<std::string> words =
      session.Parse({kOperationsUsage, 0, 2});
  if (words.empty() ? wait.has_value() : all)
    session.FailUsage(
        "--all is for the list, and --wait for follow and cancel");
  if (words.empty()) return ListOperations(session, all);
  if (words[0] != "follow" && words[0] != "cancel")
    session.FailUsage("the verb must be follow or cancel");
  if (words.size() == 1) session.FailUsage("ID is missing");
  if (IsDeploymentId(words[1])) {
    if (words[0] == "follow")
      FollowDeployment(session, words[1], {.wait = wait});
    UndoDeployment(session, words[1], {.wait = wait});
  }
  answers::Operation operation;
  if (words[0] == "follow") {
    operation = FollowOperation(session, words[1],
                                {.wait = wait, .waits_for_moves = false});
    RequireNoFailure(session, operation);
    RequireNoneLeftDown(session, operation);
  } else {
    operation = CancelOperation(session, ReadOperation(session, words[1]),
                                wait.value_or(kCancelWait));
    if (!HasEnded(operation)) FailAsUnfinished(session, operation);
    if (operation.state() != "cancelled") RequireNoFailure(session, operation);
  }
  session.Show(OperationJson(operation), OperationLines({operation}));
}

}  // namespace quorate::cli::commands
