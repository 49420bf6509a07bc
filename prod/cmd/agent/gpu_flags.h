// mesos-agent's flag for GPUs.

#ifndef QUORATE_PROD_CMD_AGENT_GPU_FLAGS_H_
#define QUORATE_PROD_CMD_AGENT_GPU_FLAGS_H_

#include <string>
#include <vector>

#include "core/agent/state/options.h"
#include "core/flags/flags.h"

namespace quorate::options {

class GpuFlags {
 public:
  void AddTo(flags::FlagSet* flags);

  // If the agent offers GPUs, appends the step that assigns them. Missing
  // devices are only a warning, because their files may be generated later.
  void AddStep(agent::AgentOptions* agent,
               std::vector<std::string>* warnings) const;

 private:
  std::string directories_ = "/etc/cdi:/var/run/cdi";
};

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_AGENT_GPU_FLAGS_H_
