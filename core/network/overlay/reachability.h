// Decides which instances a host can reach, from the answers to its probes.
// Pure.
//
//   reachability.Watch(address);  // For each address that the host calls.
//   for (Address next : reachability.NextRound(answers)) SendProbe(next);
//   plan.SetVerdicts(reachability.Verdicts());
//
// Load must not look like a failure. Kernels therefore answer the probes, and
// silence is counted in rounds, which do not pass while this process stalls.
//
// The host of a withdrawn or ended instance writes that state into the sequence
// number of its answer. ICMP errors cannot carry the state, because the kernel
// limits their rate.

#ifndef QUORATE_CORE_NETWORK_OVERLAY_REACHABILITY_H_
#define QUORATE_CORE_NETWORK_OVERLAY_REACHABILITY_H_

#include <chrono>
#include <map>
#include <vector>

#include "core/network/addresses/addresses.h"
#include "io/clock.h"
#include "io/host_network.h"

namespace quorate::overlay {

// From the best to the worst.
enum class Reach {
  kServing,
  kWithdrawn,  // Its host asks for no new connections.
  kSilent,     // Only its host answers, so the instance may just ignore pings.
  kDown,       // Its host is silent, or says that the instance has ended.
  kLost,       // Its connections are reset if another instance can take them.
  kGivenUp,    // Its connections are reset.
};

// Lists what is not kServing. The first address of a subnet stands for all of
// its addresses.
using ReachMap = std::map<Address, Reach>;

class Reachability {
 public:
  static constexpr io::Duration kRound = std::chrono::milliseconds(400);
  static constexpr int kRoundsToAvoid = 3;
  static constexpr int kRoundsToLose = 6;
  static constexpr int kRoundsToGiveUp = 25;
  static constexpr int kRoundsToForget = 400;
  // A host's instances take turns if there are more than this.
  static constexpr int kProbesPerHost = 16;

  // Probes an instance or a gateway for the next kRoundsToForget rounds.
  void Watch(Address address);
  bool empty() const { return peers_.empty(); }

  // Ends a round with its answers. Returns the addresses to probe next.
  std::vector<Address> NextRound(const std::vector<io::ProbeAnswer>& answers);
  ReachMap Verdicts() const;

 private:
  struct Target {
    io::ProbeAnswer::State state = io::ProbeAnswer::State::kServing;
    int repeats = 0;     // Consecutive answers with that state.
    int unanswered = 0;  // Includes the probe of the current round.
    int misses = 0;      // Does not include it.
    int age = 0;         // Rounds since the last Watch.
  };
  struct Peer {
    std::map<Address, Target> targets;
    Address last_turn = 0;
    int unanswered = 0;  // Rounds, including the current one.
  };

  void OnAnswer(const io::ProbeAnswer& answer);
  static void AddProbes(Address subnet, Peer& peer,
                        std::vector<Address>& probes);
  static Reach VerdictOn(const Target& target);

  std::map<Address, Peer> peers_;  // By subnet.
};

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_OVERLAY_REACHABILITY_H_
