// A client of the operator API that checks the event stream: folding it must
// give every state that GET_STATE reports.
//
//   sim::EventWatcher watcher(world, cluster.network(), find_leader);
//
// The watcher subscribes at the leader, in JSON or protobuf, and keeps asking
// the same master for GET_STATE. Each answer must equal the fold at some point
// between the request and a heartbeat that was certainly sent after the answer.
// It subscribes anew now and then, and whenever the stream breaks.

#ifndef QUORATE_SIM_CHECKERS_EVENTS_EVENT_WATCHER_H_
#define QUORATE_SIM_CHECKERS_EVENTS_EVENT_WATCHER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "io/network.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {

class EventWatcher {
 public:
  // The address of the leading master, if there is one.
  using FindLeader = std::function<std::optional<io::Endpoint>()>;

  struct Counts {
    uint64_t snapshots = 0;
    uint64_t matches = 0;  // Answers of GET_STATE that the fold has reached.
    std::map<std::string, uint64_t> events;  // By type.
  };

  // `world` and `network` outlive the watcher. A violation fails the world.
  EventWatcher(World& world, Network& network, FindLeader find_leader);

  Host& host() { return host_; }
  const Counts& counts() const { return counts_; }

 private:
  Counts counts_;
  Host host_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_EVENTS_EVENT_WATCHER_H_
