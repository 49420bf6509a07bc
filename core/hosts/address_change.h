// Gives a joined host a new address. Its name, its keys, its agent's id and its
// votes stay.
//
// The host asks the leader, replaces its files, restarts its daemons, and asks
// again until the answer is complete. Every step can be repeated. A master's
// host that finds no leader signs its own certificate, because the election may
// need it; the second question then records the address.

#ifndef QUORATE_CORE_HOSTS_ADDRESS_CHANGE_H_
#define QUORATE_CORE_HOSTS_ADDRESS_CHANGE_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/hosts/files.h"
#include "core/protocol/client/channel.h"

namespace quorate::hosts {

class AddressChange {
 public:
  struct Granted {
    std::string certificate;
    std::vector<io::Endpoint> masters;
    bool agent_connected = false;  // At the new address.
  };

  // `network` verifies servers with the cluster's authority. It and `clock`
  // outlive this object.
  AddressChange(io::Clock& clock, io::Network& network, Identity identity,
                Role role, std::string new_ip,
                std::vector<io::Endpoint> masters);

  // Unavailable without a leader, and Aborted while the host's agent answers at
  // the former address. Other errors are final.
  void Ask(std::function<void(absl::StatusOr<Granted>)> done);
  absl::StatusOr<Granted> GrantLocally(const Pki& pki,
                                       const SharedFiles& shared,
                                       io::WallTime now) const;

  // The certificate, the list of masters and the identity.
  Files FilesFor(const Granted& granted) const;
  // Unavailable until the leader sees the host's daemons at the new address.
  absl::Status CheckComplete(const Granted& granted) const;

 private:
  absl::StatusOr<Granted> Decode(const absl::StatusOr<std::string>& body) const;
  std::vector<io::Endpoint> WithNewAddress(
      std::vector<io::Endpoint> masters) const;

  Identity identity_;  // It has the new address.
  const Role role_;
  const std::string former_ip_;
  const std::vector<io::Endpoint> masters_;
  const std::unique_ptr<client::Channel> channel_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_ADDRESS_CHANGE_H_
