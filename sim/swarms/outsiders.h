// Machines with public addresses that call on a cluster without logins.

#ifndef QUORATE_SIM_SWARMS_OUTSIDERS_H_
#define QUORATE_SIM_SWARMS_OUTSIDERS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "core/base/http/client.h"
#include "core/protocol/link/link.h"
#include "sim/cluster.h"

namespace quorate::sim {

// A host without faults. Each call has its own connection.
class Visitor {
 public:
  // `world` and `network` outlive the visitor.
  Visitor(World& world, Network& network, const std::string& ip);
  ~Visitor();

  // A request without an answer yields status 0.
  void Get(const io::Endpoint& server, const std::string& target,
           std::function<void(const http::Response&)> done);
  // Tries once to open a link, which it closes at once.
  void Dial(const io::Endpoint& server, const wire::Handshake& mine,
            std::function<void(const absl::Status&)> done);

 private:
  class Attempt;

  Host host_;
  Process& process_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<http::ClientConnection>> requests_;
  std::map<uint64_t, std::unique_ptr<Attempt>> attempts_;
};

// Fails the run if a master or an agent serves an untrusted address under any
// fault, or if a master that has --trusted_networks refuses the address in it.
class Outsiders {
 public:
  // The masters get the flag at their next start. Both arguments outlive this.
  Outsiders(World& world, Cluster& cluster);
  ~Outsiders() { Stop(); }

  void Stop() { *working_ = false; }

 private:
  void Visit(io::Random& random);

  World& world_;
  Cluster& cluster_;
  Visitor untrusted_;
  Visitor trusted_;
  std::map<std::string, const Process*> without_flag_;  // By the master's name.
  const std::shared_ptr<bool> working_ = std::make_shared<bool>(true);
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_SWARMS_OUTSIDERS_H_
