// Announces the leader to detectors, over links that they open to any master.
//
//   announcer.Accept(std::move(link));       // Purpose::kDetector
//   announcer.Announce(announcement);       // whenever it changes
//
// Many detectors are told a slice at a time. That keeps the turns of the event
// loop short, and keeps their agents from all dialing a new leader at once.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCER_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "core/protocol/link/link.h"
#include "io/clock.h"

namespace quorate::election {

class LeaderAnnouncement;

// The announcement is repeated at this interval.
inline constexpr io::Duration kAnnouncementInterval = std::chrono::seconds(5);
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
  void BeginRound();
  void SendSlice();
  std::string Payload() const;

  io::Clock& clock_;
  std::string announcement_;  // Serialized.
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<DetectorLink>> links_;
  io::Timer repeat_;
  // Each link gets one announcement in each round. A new round goes on from
  // `cursor_`, so that frequent changes starve no link.
  uint64_t round_ = 0;
  uint64_t cursor_ = 0;
  io::Timer slice_;
};

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCER_H_
