// Flags that several programs share, and what they mean on this machine.

#ifndef QUORATE_PROD_OPTIONS_COMMON_H_
#define QUORATE_PROD_OPTIONS_COMMON_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/coordination/election/election.h"
#include "core/flags/flags.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::options {

struct AddressFlags {
  std::optional<std::string> ip;
  uint16_t port = 0;
  std::optional<std::string> advertise_ip;
  std::optional<uint16_t> advertise_port;
  std::optional<std::string> hostname;
  bool hostname_lookup = true;
  std::optional<std::string> ip_discovery_command;

  void AddTo(flags::FlagSet* flags, uint16_t default_port);
};

// Where to listen, and how others reach this process.
struct Addresses {
  io::Endpoint bind;
  io::Endpoint advertise;
  std::string hostname;
};

// Without --ip, the process listens everywhere and advertises the address that
// this machine's name resolves to. Runs --ip_discovery_command. An error names
// the flag that helps.
absl::StatusOr<Addresses> ResolveAddresses(const AddressFlags& flags);

// Warns of a port without authentication that other machines can reach, and of
// an advertised address that they cannot. `exposure` continues "anyone who
// reaches it can".
std::vector<std::string> AddressWarnings(const Addresses& addresses,
                                         absl::string_view exposure);

// For --check_config: the addresses and the host name in effect.
std::string DescribeAddresses(const Addresses& addresses);

struct LoggingFlags {
  std::optional<std::string> log_dir;
  std::string logging_level = "INFO";
  bool quiet = false;

  void AddTo(flags::FlagSet* flags);
};

// --log_membership, of each program with a replicated log.
struct MembershipFlag {
  std::string value = "declared";

  void AddTo(flags::FlagSet* flags);
  bool declared() const { return value == "declared"; }
  bool may_form() const { return value != "join"; }
  // `replicas` is the length of the program's flag `list`, or 0 without it.
  absl::Status Check(absl::string_view list, size_t replicas) const;
};

// Returns the first IPv4 address of a name, or the address itself.
absl::StatusOr<std::string> ResolveIp(const std::string& host);

// Resolves all hosts and keeps their order.
absl::StatusOr<std::vector<io::Endpoint>> ResolveAll(
    const std::vector<election::HostAndPort>& hosts);

// Each host with its address, or without one if its name does not resolve.
std::vector<election::NamedMaster> ResolveEach(
    const std::vector<election::HostAndPort>& hosts);

// Whether any of `masters` was given by name.
bool HasNames(const std::vector<election::NamedMaster>& masters);

// Parses and resolves --master. Names that do not resolve are left to the
// detector, which keeps trying them; a daemon can therefore start before its
// name service.
absl::StatusOr<election::MasterLocation> LocateMasters(
    absl::string_view master, io::Duration zk_session_timeout);

// Like LocateMasters(), for a command that a user waits for: returns NotFound
// if no name resolves.
absl::StatusOr<election::MasterLocation> ResolveMasters(
    absl::string_view master, io::Duration zk_session_timeout);

// Returns FailedPrecondition if these variables ask for authentication,
// authorization or TLS that is not provided, so that an operator who migrates a
// cluster does not mistake it for protected.
absl::Status CheckProtection(
    const std::map<std::string, std::string>& environment);

// A flag validator that requires an absolute path.
absl::Status CheckAbsolutePath(const std::string& path);

}  // namespace quorate::options

#endif  // QUORATE_PROD_OPTIONS_COMMON_H_
