// The API of Mesos has a task's exit status only in the text of its last
// update. Our executors add it to a TASK_FAILED as a label.

#ifndef QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXIT_STATUS_H_
#define QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXIT_STATUS_H_

#include <string>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::launch_spec {

inline constexpr char kExitStatusLabel[] = "QUORATE_EXIT_STATUS";

inline bool HasExitedWith(const mesos::v1::TaskStatus& status, int code) {
  const std::string number = std::to_string(code);
  for (const mesos::v1::Label& label : status.labels().labels()) {
    if (label.key() == kExitStatusLabel) return label.value() == number;
  }
  return false;
}

}  // namespace quorate::launch_spec

#endif  // QUORATE_CORE_PROTOCOL_LAUNCH_SPEC_EXIT_STATUS_H_
