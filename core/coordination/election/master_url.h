// Parses the flags that give the masters' addresses.

#ifndef QUORATE_CORE_COORDINATION_ELECTION_MASTER_URL_H_
#define QUORATE_CORE_COORDINATION_ELECTION_MASTER_URL_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/network.h"

namespace quorate::election {

// zk://[user:password@]host1:port1,host2:port2/path
struct ZooKeeperUrl {
  std::vector<std::string> servers;  // "host:port", port 2181 when left out
  std::string credentials;           // "user:password" or empty
  std::string path;                  // "/mesos"; never "/" alone
};

// The URL with its password, if any, replaced by "****": for messages.
std::string WithoutPassword(absl::string_view url);

// Errors name the part that is wrong and show a correct example.
absl::StatusOr<ZooKeeperUrl> ParseZooKeeperUrl(absl::string_view text);

// "host:port". The host may be a name; the program's main resolves it.
struct HostAndPort {
  std::string host;
  uint16_t port = 0;

  friend bool operator==(const HostAndPort&, const HostAndPort&) = default;
};

// A master as it was given, with the address that its host last resolved to.
struct NamedMaster {
  std::string host;
  uint16_t port = 0;
  std::string ip;  // Empty if unknown; equal to `host` if that is an address.
};

// Parses a master's --masters, "host1:port1,host2:port2". Each master may
// appear only once.
absl::StatusOr<std::vector<HostAndPort>> ParseMasters(absl::string_view text);

// The --master flag of agents and frameworks: a ZooKeeper URL, or a list of
// some or all masters in the form of --masters.
struct MasterUrl {
  std::optional<ZooKeeperUrl> zookeeper;
  std::vector<HostAndPort> masters;
};
absl::StatusOr<MasterUrl> ParseMasterUrl(absl::string_view text);

}  // namespace quorate::election

#endif  // QUORATE_CORE_COORDINATION_ELECTION_MASTER_URL_H_
