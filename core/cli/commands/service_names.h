// The names that stand for more or less than one service: those of projects
// and of replicas.

#ifndef QUORATE_CORE_CLI_COMMANDS_SERVICE_NAMES_H_
#define QUORATE_CORE_CLI_COMMANDS_SERVICE_NAMES_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/cli/commands/session.h"
#include "core/cli/workloads/task_selection.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/answers/volumes.pb.h"

namespace quorate::cli::commands {

struct Replica {
  answers::Replica status;
  std::string service;
  bool shares_host = false;  // With another replica of the service.

  // A replica stays with its volumes, so the tasks that have ended on its host
  // count as its own.
  bool Ran(const TaskSummary& task) const;
};

absl::StatusOr<answers::ReplicaList> FetchReplicas(Session& session,
                                                   const std::string& id);

// The replica that `word` names, as "shop/db-2" does, or "db-2" in the
// project's directory. An app of that name has precedence.
std::optional<Replica> FindReplica(Session& session, const std::string& word);

// The id of a replica's service, or else `word`.
std::string ServiceIfReplica(Session& session, const std::string& word);

// For a command that changes all replicas of a service.
void FailIfReplica(Session& session, const std::string& word);

struct Services {
  std::vector<std::string> names;  // Such as "/shop/web" and "job:nightly".
  // By service, if only these of its replicas are meant.
  std::multimap<std::string, Replica> replicas;

  // A scheduled service stands for its job.
  void Add(const answers::Project& project);
  bool Includes(const TaskSummary& task) const;
};

// Each word names a project, a service, a replica, an app, a pod or a job.
// Fails otherwise.
Services FindServices(Session& session, const std::vector<std::string>& words);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_SERVICE_NAMES_H_
