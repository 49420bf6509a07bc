// Starts and removes the container of `mesos run SERVICE COMMAND`.

#ifndef QUORATE_CORE_CLI_COMMANDS_ONE_OFF_H_
#define QUORATE_CORE_CLI_COMMANDS_ONE_OFF_H_

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/cli/commands/compose_deploy.h"
#include "core/cli/commands/session.h"
#include "core/definitions/spec/service.h"
#include "core/protocol/launch_spec/exec_request.h"

namespace quorate::cli::commands {

class OneOff {
 public:
  // Declares its flags. This object outlives session.Parse().
  explicit OneOff(Session& session);

  // Returns the id of a running copy of the service `name`, and puts the
  // service's entry point into `command`. Marathon keeps the copy only while
  // this object exists and the event loop runs.
  std::string Start(const std::string& name, launch_spec::ExecRequest& command);
  void Remove();

 private:
  marathon::Service FromFiles(const std::string& name);
  marathon::Service FromCluster(const std::string& name);
  void CheckNeighbours(const marathon::Service& service, bool has_command);
  void AddEntrypoint(const marathon::TaskTemplate& task,
                     launch_spec::ExecRequest& command);
  void RenewLater();

  Session& session_;
  ComposeDeploy compose_;
  std::optional<std::string> entrypoint_;
  std::optional<size_t> entrypoint_words_;  // Known only from the files.
  bool needs_dependencies_ = true;
  bool removes_ = true;
  std::shared_ptr<const std::map<std::string, std::string>> uploads_;
  std::string id_;
  std::optional<Session::Client> renewals_;
  io::Timer next_renewal_;
};

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_ONE_OFF_H_
