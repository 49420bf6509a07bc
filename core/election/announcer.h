// Announces the leader to detectors, over links that they open to any master.
//
//   announcer.Accept(std::move(link));       // Purpose::kDetector
//   announcer.Announce(announcement);       // whenever it changes

#ifndef QUORATE_CORE_ELECTION_ANNOUNCER_H_
#define QUORATE_CORE_ELECTION_ANNOUNCER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/wire/link.h"
#include "io/clock.h"

namespace quorate::election {

class LeaderAnnouncement;

// The announcement is repeated at this interval.
inline constexpr io::Duration kAnnouncementInterval = std::chrono::seconds(5);
[[deprecated]] inline constexpr io::Duration kNewsInterval =
    kAnnouncementInterval;
// Further links are closed, and their detectors try another master.
inline constexpr size_t kMaxDetectors = 100000;

class Announcer {
 public:
  // `clock` must outlive the announcer.
  explicit Announcer(io::Clock& clock);
  ~Announcer();

  void Accept(std::unique_ptr<wire::Link> link);
  void Announce(const LeaderAnnouncement& announcement);

  size_t listeners() const { return links_.size(); }

 private:
  class DetectorLink;

  void Repeat();

  io::Clock& clock_;
  std::string announcement_;  // Serialized.
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<DetectorLink>> links_;
  io::Timer repeat_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_ELECTION_ANNOUNCER_H_
