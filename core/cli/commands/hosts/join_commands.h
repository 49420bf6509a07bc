// `mesos init` and `mesos join`.

#ifndef QUORATE_CORE_CLI_COMMANDS_HOSTS_JOIN_COMMANDS_H_
#define QUORATE_CORE_CLI_COMMANDS_HOSTS_JOIN_COMMANDS_H_

#include <functional>
#include <string>

#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/session.h"
#include "core/hosts/setting_values.h"

namespace quorate::cli::commands {

void InitCluster(Session& session);
void JoinCluster(Session& session);

// `mesos restore` shares the following steps.

struct NewHostFlags {
  std::string ip;
  std::string name;
  bool check_kernel = true;
  settings::Values settings;  // Those that the cluster has, or begins with.

  void AddTo(Session& session) {
    session.AddFlag(&ip, "ip");
    session.AddFlag(&name, "name");
    session.AddFlag(&check_kernel, "check_kernel");
  }
};

// For a step after the first change to the host.
void RequireStep(Session& session, const absl::Status& status);

using MakeKeys = std::function<hosts::Files(const hosts::Identity&)>;
// Checks the host and installs its keys, unless it already has keys.
LocalMember PrepareFounder(Session& session, const NewHostFlags& flags,
                           const std::string& network,
                           const MakeKeys& make_keys);
// Starts the services, waits for them, and prints how to add hosts.
void StartFounder(Session& session, const LocalMember& member);

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_COMMANDS_HOSTS_JOIN_COMMANDS_H_
