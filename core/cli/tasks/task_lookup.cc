#include "core/cli/tasks/task_lookup.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/client/tasks.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

using mesos::v1::Task;
using State = mesos::v1::master::Response::GetState;
// By task id and framework id. Of several runs with one id, the last counts.
using Matches = std::map<std::pair<std::string, std::string>, const Task*>;

constexpr size_t kMaxListed = 10;
constexpr size_t kMaxStateBytes = 1 << 30;

// True if `prefix`, with which `id` begins, may be meant as the name of another
// app or job, as "db" for a task of the app "db-prod".
bool MayBeAnotherName(absl::string_view prefix, absl::string_view id) {
  const client::TaskId parts = client::ParseTaskId(id);
  if (parts.is_run()) return !absl::StrContains(prefix, ':');
  return parts.is_service() && prefix.size() < parts.name.size();
}

Matches BestMatches(const State& state, const TaskQuery& query) {
  const auto& tasks = state.get_tasks();
  Matches matches;
  for (const bool whole : {true, false}) {
    for (const auto* list : {&tasks.tasks(), &tasks.unreachable_tasks(),
                             &tasks.completed_tasks()}) {
      for (const Task& task : *list) {
        const std::string& id = task.task_id().value();
        if ((whole ? id == query.task : absl::StartsWith(id, query.task)) &&
            IsOfFramework(state, task, query.framework)) {
          matches[{id, task.framework_id().value()}] = &task;
        }
      }
      if (!matches.empty()) return matches;
    }
  }
  return matches;
}

absl::Status Ambiguous(const std::string& query, const Matches& matches) {
  std::string text = absl::StrCat(matches.size(), " tasks match '", query,
                                  "'; give more of the id, or --framework=ID:");
  size_t listed = 0;
  for (const auto& [key, task] : matches) {
    if (listed++ == kMaxListed) {
      absl::StrAppend(&text, "\n  ...");
      break;
    }
    absl::StrAppend(&text, "\n  ", absl::Utf8SafeCHexEscape(key.first),
                    " of framework ", absl::Utf8SafeCHexEscape(key.second));
  }
  return absl::InvalidArgumentError(text);
}

absl::StatusOr<io::Endpoint> AgentOf(const State& state, const Task& task) {
  for (const auto& agent : state.get_agents().agents()) {
    if (agent.agent_info().id().value() != task.agent_id().value()) continue;
    return io::ParseEndpoint(agent.pid().substr(agent.pid().find('@') + 1));
  }
  return absl::UnavailableError(
      absl::StrCat("the task's agent ", task.agent_id().value(),
                   " is not registered with the leading master"));
}

}  // namespace

bool IsOfFramework(const State& state, const Task& task,
                   const std::string& framework) {
  const std::string& id = task.framework_id().value();
  if (framework.empty() || id == framework) return true;
  const auto& all = state.get_frameworks();
  for (const auto* list : {&all.frameworks(), &all.completed_frameworks()}) {
    for (const auto& each : *list) {
      if (each.framework_info().id().value() != id) continue;
      return each.framework_info().name() == framework;
    }
  }
  return false;
}

absl::StatusOr<FoundTask> FindTask(const State& state, const TaskQuery& query) {
  ASSIGN_OR_RETURN(const Task* const task, MatchTask(state, query));
  return LocateTask(state, *task);
}

absl::StatusOr<const Task*> MatchTask(const State& state,
                                      const TaskQuery& query) {
  const Matches matches = BestMatches(state, query);
  if (std::ranges::all_of(matches, [&](const auto& match) {
        return MayBeAnotherName(query.task, match.first.first);
      })) {
    return absl::NotFoundError(absl::StrCat(
        "no task id begins with ", matches.empty() ? "'" : "the whole name '",
        query.task, "'; 'mesos tasks --all' lists the tasks"));
  }
  if (matches.size() > 1) return Ambiguous(query.task, matches);
  return matches.begin()->second;
}

absl::StatusOr<FoundTask> LocateTask(const State& state, const Task& task) {
  FoundTask found{.task = task};
  ASSIGN_OR_RETURN(found.agent, AgentOf(state, found.task));
  for (const mesos::v1::TaskStatus& status : found.task.statuses()) {
    if (!status.container_status().has_container_id()) continue;
    found.container = status.container_status().container_id();
  }
  return found;
}

TaskLookup::TaskLookup(io::Environment& environment,
                       const election::MasterLocation& masters,
                       io::Duration timeout, TaskQuery query, Done done)
    : environment_(environment),
      timeout_(timeout),
      query_(std::move(query)),
      done_(std::move(done)) {
  if (!masters.zookeeper) {
    FindLeader(masters.masters);
    return;
  }
  zookeeper_ = std::make_unique<ZooKeeperMasters>(
      environment, *masters.zookeeper, timeout, [this](const auto& found) {
        if (!found.ok()) return done_(found.status());
        FindLeader(*found);
      });
}

void TaskLookup::FindLeader(const std::vector<io::Endpoint>& masters) {
  survey_ = std::make_unique<Survey>(
      environment_.clock(), environment_.network(),
      Survey::Options{.masters = masters,
                      .timeout = timeout_,
                      .until_leader = true,
                      .authorization = query_.authorization},
      [this](const std::vector<StatusReport>& reports) { AskLeader(reports); });
}

void TaskLookup::AskLeader(const std::vector<StatusReport>& reports) {
  const StatusReport* leader = LeaderOf(reports);
  if (leader == nullptr) return done_(NoLeader(reports));
  leader_ = std::make_unique<http::ClientConnection>(
      environment_.clock(), environment_.network(), leader->master,
      http::ClientOptions{.connect_timeout = timeout_,
                          .response_timeout = timeout_,
                          .max_body_bytes = kMaxStateBytes});
  mesos::v1::master::Call call;
  call.set_type(mesos::v1::master::Call::GET_STATE);
  leader_->Send(Authorized(OperatorRequest(call), query_.authorization),
                [this](const auto& response) {
                  mesos::v1::master::Response reply;
                  const absl::Status parsed = ParseReply(
                      "the master at " + leader_->server().ToString(), response,
                      &reply);
                  if (!parsed.ok()) return done_(parsed);
                  done_(FindTask(reply.get_state(), query_));
                });
}

}  // namespace quorate::cli
