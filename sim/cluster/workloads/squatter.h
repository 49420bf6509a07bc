// An unrelated program at an address where clients expect a Quorate process. It
// is silent, sends foreign bytes, or belongs to another cluster.
//
//   host.Start("squatter", SquatterAt({host.ip(), 5050}, "SSH-2.0\r\n"));
//
// The program exits if the address is in use.

#ifndef QUORATE_SIM_CLUSTER_WORKLOADS_SQUATTER_H_
#define QUORATE_SIM_CLUSTER_WORKLOADS_SQUATTER_H_

#include <memory>
#include <string>
#include <vector>

#include "core/protocol/link/port.h"
#include "io/network.h"
#include "io/random.h"
#include "sim/world/machine.h"

namespace quorate::sim {

// Sends `answer`, which may be empty, to every client that connects.
ProgramFactory SquatterAt(const io::Endpoint& at, const std::string& answer);

// Returns the answers that a squatter may send.
const std::vector<std::string>& SquatterAnswers();

// A program that speaks Quorate's protocol but belongs to another cluster.
class ForeignClusterPeer final : public Program {
 public:
  ForeignClusterPeer(io::Environment& environment, const io::Endpoint& at);

  // Whether any peer has established a link with it.
  bool fooled() const { return !links_.empty(); }

 private:
  std::vector<std::unique_ptr<wire::Link>> links_;
  std::unique_ptr<wire::Port> port_;
};

// Starts a random kind of squatter under its own process name.
Process& StartSquatter(Host& host, const io::Endpoint& at, io::Random& random);
// Whether a process from StartSquatter runs on `host`.
bool IsSquatted(const Host& host);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CLUSTER_WORKLOADS_SQUATTER_H_
