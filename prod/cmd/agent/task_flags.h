// The agent's flags for the executors, the secrets and the output of tasks.

#ifndef QUORATE_PROD_CMD_AGENT_TASK_FLAGS_H_
#define QUORATE_PROD_CMD_AGENT_TASK_FLAGS_H_

#include <cstdint>
#include <string>

#include "core/agent/state/options.h"
#include "core/flags/flags.h"

namespace quorate::options {

struct TaskFlags {
  std::string command_executor = "agent";
  std::string secrets_dir;
  flags::Bytes container_log_max_size{10 << 20};
  int32_t container_log_max_files = 5;
  std::string container_log_syslog;

  void AddTo(flags::FlagSet* flags);
  void ApplyTo(agent::AgentOptions* options) const;
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_AGENT_TASK_FLAGS_H_
