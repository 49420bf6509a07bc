// The names of cluster networks, and the DNS names of the apps on them.
//
//   NamesOn("/shop/back", "/shop/db", "sql")
//       // db.shop.back.shop, db.back.shop and sql.back.shop

#ifndef QUORATE_CORE_NETWORK_ADDRESSES_NAMES_H_
#define QUORATE_CORE_NETWORK_ADDRESSES_NAMES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::overlay {

inline constexpr char kDomain[] = "quorate.internal";
// A label of a network in a definition: further names, separated by commas.
inline constexpr char kAliasesLabel[] = "aliases";
// A label of a task's NetworkInfo: the names of services, separated by commas,
// that give this task its own address instead of the service's.
inline constexpr char kOwnNamesLabel[] = "quorate/own-names";
// Another such label: the id of the task's service. Only a task with it can be
// seen under that service's address.
inline constexpr char kServiceLabel[] = "quorate/service";
// The master adds this label, whose value does not matter, to keep a team's
// task from the service that gives out the host's cloud credentials.
inline constexpr char kNoMetadataLabel[] = "quorate/no-metadata";
// A value of the Docker parameter `network` that names a namespace to join.
inline constexpr char kSharedNetworkPrefix[] = "container:";
// The service that has the name "udp-53" may publish that port. Every name on a
// network has a dot, so this is none of them.
inline constexpr char kUdpPortPrefix[] = "udp-";
// Where a task asks for names, as under Docker.
inline constexpr char kResolverAddress[] = "127.0.0.11";
// An instance may stop as soon as the hosts have dropped its name.
inline constexpr int kTtlSeconds = 0;
// The executor id of a scheduler's MESSAGE call that holds a Publication, and
// of the event that asks for a complete one. Both have an empty agent id.
inline constexpr char kPublicationId[] = "quorate/network";

inline constexpr size_t kMaxNetworksPerTask = 8;
inline constexpr size_t kMaxAliases = 16;
inline constexpr size_t kMaxInstances = 1024;  // Further ones get no traffic.
// musl ignores a longer search list in resolv.conf.
inline constexpr size_t kMaxSearchBytes = 247;

// The name of a CNI network cannot have a slash.
inline bool IsClusterNetwork(absl::string_view name) {
  return !name.empty() && name.front() == '/';
}

inline bool IsPort(int64_t number) { return number > 0 && number <= 65535; }

// Whether `network` is at or below the group of the app.
bool IsOwnNetwork(absl::string_view network, absl::string_view app_id);

// Checks all networks of one task. OK if none is a cluster network.
absl::Status CheckNetworks(const std::vector<std::string>& networks);
absl::Status CheckAliases(absl::string_view label);
// Whether a service may have `name`, which is relative to kDomain.
bool IsServiceName(absl::string_view name);

// "back.shop.quorate.internal" for "/shop/back".
std::string SearchDomainOf(absl::string_view network);

// An app has its short name only on the networks of its own group, so that the
// `db` of one project cannot shadow another's on a network that both have
// joined.
std::vector<std::string> NamesOn(absl::string_view network,
                                 absl::string_view app_id,
                                 absl::string_view aliases);

}  // namespace quorate::overlay

#endif  // QUORATE_CORE_NETWORK_ADDRESSES_NAMES_H_
