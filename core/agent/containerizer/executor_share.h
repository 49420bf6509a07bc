// What a command executor adds to the resources of its task, as in Mesos.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_EXECUTOR_SHARE_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_EXECUTOR_SHARE_H_

namespace quorate::agent {

inline constexpr double kExecutorCpus = 0.1;
inline constexpr double kExecutorMemory = 32;  // In megabytes.

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_EXECUTOR_SHARE_H_
