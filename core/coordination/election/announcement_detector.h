// Detects the leader without ZooKeeper. The detector holds a link to one
// master, which announces the leader, and moves on to the next master when the
// link breaks or is silent, or when that master knows no leader. If there are
// other masters, it does not stay connected to the leader, because they notice
// first when the leader falls silent.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCEMENT_DETECTOR_H_
#define QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCEMENT_DETECTOR_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/backoff.h"
#include "core/coordination/election/election.h"
#include "core/protocol/link/link.h"
#include "io/random.h"

namespace quorate::election {

class LeaderAnnouncement;

class AnnouncementDetector final : public Detector,
                                   public wire::Dialer::Listener {
 public:
  // `on_failure`, if given, runs whenever a master fails to name a leader.
  AnnouncementDetector(io::Environment& environment,
                       const MasterLocation& location, std::string cluster_id,
                       OnLeader on_leader,
                       std::function<void()> on_failure = nullptr);

  // Replaces the masters from the next connection on. `masters` must not be
  // empty.
  void SetMasters(std::vector<io::Endpoint> masters);

 private:
  void OnUp(const wire::Handshake& peer) override;
  void OnMessage(absl::string_view payload) override;
  void OnDown(const absl::Status& reason) override;
  void OnUnreachable(const absl::Status& reason) override;

  void Ask();
  void AskNext(const std::string& why);
  void LeaveLeader(const LeaderAnnouncement& announcement);
  void WaitFor(io::Duration wait_limit, const char* what);
  void OnAnnouncement(const LeaderAnnouncement& announcement);

  io::Environment& environment_;
  MasterLocation location_;
  std::vector<io::Endpoint> next_masters_;  // Empty unless a change is pending.
  const std::string cluster_id_;
  const OnLeader on_leader_;
  const std::function<void()> on_failure_;
  const std::unique_ptr<io::Random> random_;

  size_t asked_;  // An index into location_.masters.
  // False once the current master is abandoned; its dialer exists a moment
  // longer, and its callbacks are ignored.
  bool asking_ = false;
  // The number of consecutive masters that announced no leader. Leaving the
  // leader subtracts one.
  int fruitless_ = 0;
  // The pause after no master has announced a leader.
  Backoff pause_;
  // True while the current master's latest announcement names a leader.
  bool knows_leader_ = false;
  bool has_announcement_ = false;  // From the current master.
  std::unique_ptr<wire::Dialer> dialer_;
  io::Timer wait_limit_;
  // Consecutive masters that did not answer the handshake in time.
  int slow_masters_ = 0;
  // The time over which all detectors of the last master spread their moves.
  io::Duration spread_{};
  // True while the current master is the leader and `leave_` is running.
  bool leaving_ = false;
  io::Timer leave_;
  // The leader that the detector has left, until another master announces a
  // leader. If none does, the detector stays longer before it tries again.
  std::optional<size_t> left_;

  // The cluster of the current master, and the generation and epoch of the
  // newest term that was announced in that cluster.
  std::string peer_cluster_;
  std::pair<uint32_t, uint64_t> newest_;
  // The leader last reported to the caller, serialized; empty for no leader.
  std::optional<std::string> reported_;
};
}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_ANNOUNCEMENT_DETECTOR_H_
