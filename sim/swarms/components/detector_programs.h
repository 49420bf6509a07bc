// The programs of Swarm.Detectors. The swarm itself decides who leads.

#ifndef QUORATE_SIM_SWARMS_COMPONENTS_DETECTOR_PROGRAMS_H_
#define QUORATE_SIM_SWARMS_COMPONENTS_DETECTOR_PROGRAMS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/coordination/election/announcer.h"
#include "core/coordination/election/election.h"
#include "core/protocol/link/port.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {

inline constexpr uint16_t kAnnouncerPort = 5050;
// Only the master of another cluster announces this epoch.
inline constexpr uint64_t kForeignEpoch = 1'000'000;

// A term of leadership. Epoch 0 stands for no leader.
struct AnnouncedTerm {
  uint64_t epoch = 0;
  std::string ip;
  // Masters announce the epoch minus this, as the term of this generation.
  uint32_t generation = 0;
  // A master that ZooKeeper has told of the leader may not know its term yet.
  bool hides_epoch = false;
};

// A master that only announces the leader. It listens only if it has a cluster
// id, which is empty if it has no log yet.
class AnnouncingMaster final : public Program {
 public:
  AnnouncingMaster(io::Environment& environment, const std::string& ip,
                   const std::optional<std::string>& cluster_id);

  void Announce(const AnnouncedTerm& term);
  size_t listeners() const { return announcer_.listeners(); }

 private:
  election::Announcer announcer_;
  std::unique_ptr<wire::Port> port_;
};

// Runs `count` detectors. The run fails if one of them repeats a report,
// returns to an earlier leader, or follows another cluster.
class DetectingClient final : public Program {
 public:
  // If the location has a file, the client keeps it equal to `masters`.
  DetectingClient(io::Environment& environment, Host& host, uint64_t count,
                  const election::MasterLocation& location,
                  const std::string& cluster_id,
                  const std::vector<io::Endpoint>& masters);

  // Whether the latest report of every detector names this term.
  bool Follows(const AnnouncedTerm& term) const;
  uint64_t reports() const { return reports_; }

 private:
  struct Watch {
    std::optional<AnnouncedTerm> term;
    uint64_t newest_epoch = 0;
    std::unique_ptr<election::Detector> detector;
  };

  void OnLeader(Watch& watch,
                const std::optional<mesos::v1::MasterInfo>& leader);
  void KeepFile(const std::string& path);

  io::Environment& environment_;
  Host& host_;
  const std::vector<io::Endpoint>& masters_;
  std::string written_;
  uint64_t reports_ = 0;
  io::Timer timer_;
  std::vector<Watch> watches_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_COMPONENTS_DETECTOR_PROGRAMS_H_
