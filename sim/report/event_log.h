// Writes every event of a run as a line, so that two runs that should be equal
// can be compared. The first differing line shows where they diverge.
//
//   EventLog log([&](absl::string_view lines) { file << lines; });
//   world.observer = &log;
//
// An event line has "E", the time in nanoseconds, the trace hash and the kind.
// Its notes follow as "N", the time and the fields of WorldObserver::Note.
// Columns are separated by tabs.

#ifndef QUORATE_SIM_REPORT_EVENT_LOG_H_
#define QUORATE_SIM_REPORT_EVENT_LOG_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "sim/world/world.h"

namespace quorate::sim {

class EventLog final : public WorldObserver {
 public:
  using Write = std::function<void(absl::string_view lines)>;

  // `write` receives batches of whole lines. Flush writes the last batch.
  explicit EventLog(Write write);
  ~EventLog() override;

  void OnEvent(io::Instant when, const char* kind, uint64_t hash) override;
  void OnNote(const Note& note) override;
  void Flush();

 private:
  const Write write_;
  std::string lines_;
};

// Compares the output of two EventLogs. Returns the first difference with the
// surrounding lines of both, or nullopt if they are equal.
std::optional<std::string> FirstDifference(absl::string_view one,
                                           absl::string_view other);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_REPORT_EVENT_LOG_H_
