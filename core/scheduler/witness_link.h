// Connects a framework's replicated log with its witnesses, through the Driver
// of the current term; see core/protocol/witness/changes.h.

#ifndef QUORATE_CORE_SCHEDULER_WITNESS_LINK_H_
#define QUORATE_CORE_SCHEDULER_WITNESS_LINK_H_

#include <functional>
#include <string>

namespace quorate::scheduler {

// The strings are the bytes of a witness::Changes.
struct WitnessLink {
  // The log's owner sets these two. If `check` returns false, the log lacks a
  // change: the driver stops, and the owner must end the term.
  std::string latest;
  std::function<bool(const std::string& seen)> check;
  // The driver sets this while it exists. The owner calls it, if it is set,
  // when `latest` has changed.
  std::function<void()> publish;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_WITNESS_LINK_H_
