// Runs the command of a check without the help of an agent.

#ifndef QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_PROBE_H_
#define QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_PROBE_H_

#include <memory>

#include "core/framework/executor/probe.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/containers.h"

namespace quorate::executor {

// Sets the program and the arguments, and adds the command's variables.
void SetCommand(const mesos::v1::CommandInfo& command, io::ContainerSpec* spec);

// Runs `command` in the container that `spec` describes, and drops its output.
std::unique_ptr<Probe> NewCommandProbe(io::Containers& containers,
                                       io::ContainerSpec spec,
                                       const mesos::v1::CommandInfo& command,
                                       Probe::Done done);

}  // namespace quorate::executor

#endif  // QUORATE_CORE_FRAMEWORK_EXECUTOR_COMMAND_PROBE_H_
