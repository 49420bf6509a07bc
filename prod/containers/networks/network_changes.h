// Tells whether an action that only inspects the host could find anything new,
// so that a host on which nothing changes starts no process for it.

#ifndef QUORATE_PROD_CONTAINERS_NETWORKS_NETWORK_CHANGES_H_
#define QUORATE_PROD_CONTAINERS_NETWORKS_NETWORK_CHANGES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "io/host_network.h"
#include "prod/containers/networks/nftables_reader.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

class NetworkChanges {
 public:
  // `directory` has the state of host_network.sh. `nftables` outlives this.
  NetworkChanges(std::string directory, NftablesReader& nftables)
      : directory_(std::move(directory)), nftables_(nftables) {}

  // Returns a text that changes with anything that the action reads. It has no
  // value for an action that changes the host, or if a change could be missed.
  std::optional<std::string> InputsOf(const io::HostCall& call);

 private:
  // This number grows with changes of the host's links, addresses and routes.
  std::optional<uint64_t> RoutingGeneration();
  bool Runs(const char* daemon) const;

  const std::string directory_;
  NftablesReader& nftables_;
  UniqueFd routing_events_;
  uint64_t routing_generation_ = 0;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_NETWORKS_NETWORK_CHANGES_H_
