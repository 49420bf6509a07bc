// Runs the command executor or a custom executor in a simulated container,
// optionally with faults.
//
//   host.containers().Register("mesos-executor", [&](const auto& spec) {
//     return NewExecutorProgram(spec, {.repeats = 0.1});
//   });
//
// The executor never lies. Its reports about its tasks are true even if they
// are late or repeated, and its garbage is invalid to every receiver.

#ifndef QUORATE_SIM_CLUSTER_NODES_EXECUTOR_PROGRAM_H_
#define QUORATE_SIM_CLUSTER_NODES_EXECUTOR_PROGRAM_H_

#include "io/containers.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// All faults are off by default, and draw no random numbers while off.
struct ExecutorFaults {
  // The probability that an executor is slow: it subscribes late, perhaps too
  // late, and pauses now and then.
  double slow = 0;
  // The probability that a request is repeated a moment later on another
  // connection.
  double repeats = 0;
  // The probability that an executor sends an invalid request every few
  // seconds.
  double garbage = 0;
};

// `spec` comes from the agent's launch. Its program selects the executor.
ProgramFactory NewExecutorProgram(const io::ContainerSpec& spec,
                                  const ExecutorFaults& faults);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_NODES_EXECUTOR_PROGRAM_H_
