// Turns what the checks find at each moment into the list of problems, and
// decides when people are told. It has no clock and no store.
//
// A problem is *listed* while it is found, once its grace has passed. It is
// *announced* kGathering later, together with all others that are listed by
// then. Its end is announced when it has not been found for kSettling, so a
// problem that comes and goes is one message.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_TRACKER_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_TRACKER_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/protocol/problems/problems.pb.h"
#include "io/clock.h"

namespace quorate::problems {

inline constexpr char kHostDown[] = "host_down";
inline constexpr char kHostDrained[] = "host_drained";

// Whether the problem is that of a host that does not answer.
inline bool IsSilentHost(const std::string& kind) {
  return kind == kHostDown || kind == kHostDrained;
}

// Stands for one reporter of a source among the silent ones.
inline std::string ReporterKey(const std::string& source,
                               const std::string& reporter) {
  return source + " " + reporter;
}

class Tracker {
 public:
  static constexpr io::Duration kGathering = std::chrono::seconds(8);
  static constexpr io::Duration kSettling = std::chrono::seconds(30);
  static constexpr size_t kMaxTracked = 10'000;
  // Limits each of the two lists of one announcement.
  static constexpr size_t kMaxAnnounced = 500;

  struct Changes {
    std::vector<Entry> began;
    std::vector<Entry> ended;
  };

  // Takes over a problem that an earlier leader has announced.
  void Restore(const Entry& entry, io::Instant now);

  // A problem of one of the `silent` sources or reporters stays as it is unless
  // it is found.
  void Update(std::vector<Entry> found, const std::set<std::string>& silent,
              io::Instant now, int64_t unix_seconds);

  // What is due to be announced. It stays due until it is passed to Commit.
  Changes Due(io::Instant now) const;
  void Commit(const Changes& changes, io::Instant now);

  // In both lists, dead hosts come first, and then the other critical problems.
  std::vector<Entry> Listed() const;
  std::vector<Entry> Announced() const;
  bool empty() const { return tracked_.empty(); }
  bool full() const { return tracked_.size() >= kMaxTracked; }

 private:
  struct Tracked {
    bool listed() const { return present && listed_at; }

    Entry entry;
    io::Instant first_found;
    io::Instant last_found;
    std::optional<io::Instant> listed_at = {};
    bool present = true;
    bool announced = false;
  };

  void FindCauses(io::Instant now);

  std::map<std::string, Tracked> tracked_;  // By id.
};

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_TRACKER_H_
