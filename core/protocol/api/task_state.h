// Classifies the states of a task.

#ifndef QUORATE_CORE_PROTOCOL_API_TASK_STATE_H_
#define QUORATE_CORE_PROTOCOL_API_TASK_STATE_H_

#include "core/protocol/api/mesos.pb.h"

namespace quorate::api {

// True if the task has ended and no other state can follow. TASK_UNREACHABLE
// and TASK_UNKNOWN are not terminal, because the task may still be running.
constexpr bool IsTerminal(mesos::v1::TaskState state) {
  switch (state) {
    case mesos::v1::TASK_FINISHED:
    case mesos::v1::TASK_FAILED:
    case mesos::v1::TASK_KILLED:
    case mesos::v1::TASK_ERROR:
    case mesos::v1::TASK_LOST:
    case mesos::v1::TASK_DROPPED:
    case mesos::v1::TASK_GONE:
    case mesos::v1::TASK_GONE_BY_OPERATOR:
      return true;
    case mesos::v1::TASK_STAGING:
    case mesos::v1::TASK_STARTING:
    case mesos::v1::TASK_RUNNING:
    case mesos::v1::TASK_KILLING:
    case mesos::v1::TASK_UNREACHABLE:
    case mesos::v1::TASK_UNKNOWN:
      return false;
  }
  return false;
}

}  // namespace quorate::api

#endif  // QUORATE_CORE_PROTOCOL_API_TASK_STATE_H_
