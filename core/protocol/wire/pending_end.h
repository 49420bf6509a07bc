// An extension of the scheduler API, by which a framework can tell that a
// TASK_RUNNING is out of date.
//
// A task's updates arrive in order, and reconciliation repeats the last one
// that was forwarded. After an outage, a task may therefore be reported as
// running and healthy although the master knows that it has ended. If the
// framework has the label below in its FrameworkInfo, such a status has that
// label too, with the terminal state that will follow. Other masters ignore the
// label.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_PENDING_END_H_
#define QUORATE_CORE_PROTOCOL_WIRE_PENDING_END_H_

#include <algorithm>
#include <optional>

#include "core/protocol/api/mesos.pb.h"

namespace quorate::wire {

inline constexpr char kPendingEnd[] = "quorate/pending-end";

// Adds the label to a status for `framework`, whose task has ended as `end`.
// A status that is repeated may have it already.
inline void MarkPendingEnd(const mesos::v1::FrameworkInfo& framework,
                           mesos::v1::TaskState end,
                           mesos::v1::TaskStatus& status) {
  const auto has_key = [](const auto& each) {
    return each.key() == kPendingEnd;
  };
  if (status.state() != mesos::v1::TASK_RUNNING ||
      std::ranges::none_of(framework.labels().labels(), has_key) ||
      std::ranges::any_of(status.labels().labels(), has_key)) {
    return;
  }
  mesos::v1::Label& label = *status.mutable_labels()->add_labels();
  label.set_key(kPendingEnd);
  label.set_value(mesos::v1::TaskState_Name(end));
}

inline std::optional<mesos::v1::TaskState> PendingEndOf(
    const mesos::v1::TaskStatus& status) {
  for (const mesos::v1::Label& label : status.labels().labels()) {
    mesos::v1::TaskState end{};
    if (label.key() == kPendingEnd &&
        mesos::v1::TaskState_Parse(label.value(), &end)) {
      return end;
    }
  }
  return std::nullopt;
}

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_PENDING_END_H_
