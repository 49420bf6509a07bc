// Finds a task by its id, or by the beginning of its id, at the leading master.

#ifndef QUORATE_CORE_CLI_TASKS_TASK_LOOKUP_H_
#define QUORATE_CORE_CLI_TASKS_TASK_LOOKUP_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "core/cli/survey.h"
#include "core/cli/zookeeper_masters.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/master.pb.h"
#include "core/protocol/exec/operator_call.h"
#include "io/environment.h"

namespace quorate::cli {

struct TaskQuery {
  std::string task;                // An id or the beginning of one.
  std::string framework;           // An id or a name. Empty: any framework.
  std::string authorization = {};  // The header's value, or empty.
};

struct FoundTask {
  mesos::v1::Task task;
  io::Endpoint agent;
  // Without a value until the task's executor has reported on it.
  mesos::v1::ContainerID container;
};

// Prefers a whole id to a prefix, and then a task that has not ended to one
// that has. A prefix does not count if it may be the name of something else, as
// "db" is for a task of "db-prod". The error says what matched, if that is not
// exactly one task.
absl::StatusOr<FoundTask> FindTask(
    const mesos::v1::master::Response::GetState& state, const TaskQuery& query);

// The two steps of FindTask. The task lives as long as `state`.
absl::StatusOr<const mesos::v1::Task*> MatchTask(
    const mesos::v1::master::Response::GetState& state, const TaskQuery& query);
absl::StatusOr<FoundTask> LocateTask(
    const mesos::v1::master::Response::GetState& state,
    const mesos::v1::Task& task);

// True if `framework` is empty, or is the id or the name of the task's.
bool IsOfFramework(const mesos::v1::master::Response::GetState& state,
                   const mesos::v1::Task& task, const std::string& framework);

using exec::OperatorRequest;
using exec::ParseReply;

class TaskLookup {
 public:
  using Done = std::function<void(const absl::StatusOr<FoundTask>&)>;

  // `environment` outlives the lookup. `timeout` is for each server.
  TaskLookup(io::Environment& environment,
             const election::MasterLocation& masters, io::Duration timeout,
             TaskQuery query, Done done);

 private:
  void FindLeader(const std::vector<io::Endpoint>& masters);
  void AskLeader(const std::vector<StatusReport>& reports);

  io::Environment& environment_;
  const io::Duration timeout_;
  const TaskQuery query_;
  const Done done_;
  std::unique_ptr<ZooKeeperMasters> zookeeper_;
  std::unique_ptr<Survey> survey_;
  std::unique_ptr<http::ClientConnection> leader_;
};

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_TASKS_TASK_LOOKUP_H_
