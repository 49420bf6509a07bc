#include "prod/options/common.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/election/master_names.h"
#include "core/hosts/endpoints.h"
#include "io/status_macros.h"
#include "prod/options/ip_discovery.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::options {
namespace {

constexpr char kAnyIp[] = "0.0.0.0";

absl::Status CheckIp(const std::string& ip) {
  in_addr address;
  if (inet_pton(AF_INET, ip.c_str(), &address) == 1) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", ip, "' is not an IPv4 address such as 10.0.0.1"));
}

absl::Status CheckHostname(const std::string& name) {
  if (name.find_first_of(" \t\n\"'/,;#$") == name.npos) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "'", name, "' is not a host name such as master1.example.com"));
}

bool IsLoopback(absl::string_view ip) { return absl::StartsWith(ip, "127."); }

absl::StatusOr<std::string> BindIp(const AddressFlags& flags) {
  if (flags.ip_discovery_command.value_or("").empty()) {
    return flags.ip.value_or(kAnyIp);
  }
  absl::StatusOr<std::string> ip = DiscoverIp(*flags.ip_discovery_command);
  const absl::Status status = ip.ok() ? CheckIp(*ip) : ip.status();
  if (status.ok()) return ip;
  return absl::InvalidArgumentError(absl::StrCat(
      "--ip_discovery_command: ", flags::Printable(status.message())));
}

absl::Status CheckLevel(const std::string& level) {
  if (level == "INFO" || level == "WARNING" || level == "ERROR") {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", level, "' is not one of INFO, WARNING, ERROR"));
}

std::string MachineName() {
  char name[256] = "";
  return gethostname(name, sizeof(name) - 1) == 0 ? name : "localhost";
}

// The name of an address, or the address itself when it has none.
std::string NameOf(const std::string& ip) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  inet_pton(AF_INET, ip.c_str(), &address.sin_addr);
  char name[NI_MAXHOST];
  if (getnameinfo(reinterpret_cast<const sockaddr*>(&address), sizeof(address),
                  name, sizeof(name), nullptr, 0, NI_NAMEREQD) != 0) {
    return ip;
  }
  return name;
}

bool AsksForProtection(absl::string_view variable) {
  return variable == "MESOS_FIREWALL_RULES" || variable == "SSL_ENABLED";
}

}  // namespace

absl::Status CheckProtection(
    const std::map<std::string, std::string>& environment) {
  for (const auto& [variable, text] : environment) {
    const absl::string_view value = flags::Trim(text);
    if (!AsksForProtection(absl::AsciiStrToUpper(variable)) || value.empty() ||
        value == "0" || absl::EqualsIgnoreCase(value, "false")) {
      continue;
    }
    return absl::FailedPreconditionError(absl::StrCat(
        variable,
        " is set, but has no effect here; use --acls instead of firewall "
        "rules and LIBPROCESS_SSL_ENABLED for TLS, then unset it"));
  }
  return absl::OkStatus();
}

void AddressFlags::AddTo(flags::FlagSet* flags, uint16_t default_port) {
  port = default_port;
  flags
      ->Add(&ip, "ip",
            "IPv4 address to listen on. Without it the program listens on all "
            "addresses and advertises the one that this machine's name "
            "resolves to.")
      .FallbackVariable("LIBPROCESS_IP")
      .Check(CheckIp);
  flags
      ->Add(&ip_discovery_command, "ip_discovery_command",
            "Shell command that prints the IPv4 address to listen on, in place "
            "of --ip.")
      .ValueName("COMMAND")
      .Check([flags](const std::string& command) {
        const std::string other = flags->OriginOf("ip");
        if (command.empty() || other.empty() || other == "LIBPROCESS_IP")
          return absl::OkStatus();
        return absl::InvalidArgumentError(
            absl::StrCat(other, " gives the address too: set only one"));
      });
  flags->Add(&port, "port", "Port to listen on.")
      .FallbackVariable("LIBPROCESS_PORT");
  flags
      ->Add(&advertise_ip, "advertise_ip",
            "Address under which others reach this process, when that is not "
            "the one it listens on.")
      .FallbackVariable("LIBPROCESS_ADVERTISE_IP")
      .Check(CheckIp);
  flags
      ->Add(&advertise_port, "advertise_port",
            "Port under which others reach this process, when that is not the "
            "one it listens on.")
      .FallbackVariable("LIBPROCESS_ADVERTISE_PORT");
  flags
      ->Add(&hostname, "hostname",
            "Name under which this machine is shown and redirected to. "
            "Without it, what the advertised address resolves to.")
      .Check(CheckHostname);
  flags->Add(&hostname_lookup, "hostname_lookup",
             "Whether to look up --hostname when it is not given; otherwise "
             "the advertised address is used.");
}

void MembershipFlag::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&value, "log_membership",
            "How the replicated log gets its members. With 'declared', they "
            "follow the list or the quorum that all replicas are given. With "
            "'join', they change only through 'mesos join', 'mesos leave' and "
            "'mesos-log members', and the list serves only to find the log. "
            "'found' is the same, but an empty replica forms a log alone.")
      .Check([](const std::string& text) {
        return text == "declared" || text == "found" || text == "join"
                   ? absl::OkStatus()
                   : absl::InvalidArgumentError(
                         "expected declared, found or join");
      });
}

absl::Status MembershipFlag::Check(absl::string_view list,
                                   size_t replicas) const {
  if (!declared() && replicas == 0) {
    return absl::InvalidArgumentError(
        absl::StrCat("--log_membership=", value, " needs ", list));
  }
  if (value == "found" && replicas > 1) {
    return absl::InvalidArgumentError(
        absl::StrCat("with --log_membership=found, ", list,
                     " must name only this replica; the others use 'join'"));
  }
  return absl::OkStatus();
}

void LoggingFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&log_dir, "log_dir",
            "Directory for log files; created when missing. Without it, only "
            "standard error is logged to.")
      .Path()
      .Check(CheckAbsolutePath);
  flags
      ->Add(&logging_level, "logging_level",
            "Lowest level that is logged: INFO, WARNING or ERROR.")
      .Check(CheckLevel);
  flags->Add(&quiet, "quiet", "Whether to log nothing to standard error.");
}

absl::StatusOr<std::string> ResolveIp(const std::string& host) {
  addrinfo hints{};
  hints.ai_family = AF_INET;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (error != 0) {
    return absl::NotFoundError(
        absl::StrCat("cannot resolve '", host, "': ", gai_strerror(error)));
  }
  std::unique_ptr<addrinfo, void (*)(addrinfo*)> owner(found, freeaddrinfo);
  char text[INET_ADDRSTRLEN];
  const auto* address = reinterpret_cast<const sockaddr_in*>(found->ai_addr);
  inet_ntop(AF_INET, &address->sin_addr, text, sizeof(text));
  return std::string(text);
}

absl::StatusOr<Addresses> ResolveAddresses(const AddressFlags& flags) {
  ASSIGN_OR_RETURN(const std::string bind_ip, BindIp(flags));
  Addresses addresses;
  addresses.bind = {bind_ip, flags.port};
  addresses.advertise = addresses.bind;
  if (flags.advertise_ip.has_value()) {
    addresses.advertise.ip = *flags.advertise_ip;
  } else if (addresses.bind.ip == kAnyIp) {
    auto ip = ResolveIp(MachineName());
    if (!ip.ok()) {
      return absl::Status(
          ip.status().code(),
          absl::StrCat(ip.status().message(), "; give --ip or --advertise_ip"));
    }
    addresses.advertise.ip = *ip;
  }
  if (flags.advertise_port.has_value()) {
    addresses.advertise.port = *flags.advertise_port;
  }
  if (!flags.hostname.value_or("").empty()) {
    addresses.hostname = *flags.hostname;
  } else {
    addresses.hostname = flags.hostname_lookup ? NameOf(addresses.advertise.ip)
                                               : addresses.advertise.ip;
  }
  return addresses;
}

std::vector<std::string> AddressWarnings(const Addresses& addresses,
                                         absl::string_view exposure) {
  if (IsLoopback(addresses.bind.ip)) return {};
  std::vector<std::string> warnings;
  if (!exposure.empty()) {
    warnings.push_back(absl::StrCat(
        "listening on ", addresses.bind.ToString(),
        " without authentication: anyone in a private network or in "
        "--trusted_networks who reaches it can ",
        exposure, "; run `mesos security init`"));
  }
  if (IsLoopback(addresses.advertise.ip)) {
    warnings.push_back(absl::StrCat(
        "advertising the loopback address ", addresses.advertise.ip,
        " while listening on ", addresses.bind.ip,
        ": other machines cannot connect to it; set --ip or --advertise_ip"));
  }
  return warnings;
}

std::string DescribeAddresses(const Addresses& addresses) {
  return absl::StrCat("listens on ", addresses.bind.ToString(), ", advertises ",
                      addresses.advertise.ToString(), " as '",
                      addresses.hostname, "'");
}

absl::StatusOr<std::vector<io::Endpoint>> ResolveAll(
    const std::vector<election::HostAndPort>& hosts) {
  std::vector<io::Endpoint> endpoints;
  for (const election::HostAndPort& host : hosts) {
    ASSIGN_OR_RETURN(auto ip, ResolveIp(host.host));
    endpoints.push_back({std::move(ip), host.port});
  }
  return endpoints;
}

std::vector<election::NamedMaster> ResolveEach(
    const std::vector<election::HostAndPort>& hosts) {
  std::vector<election::NamedMaster> masters;
  masters.reserve(hosts.size());
  for (const election::HostAndPort& host : hosts) {
    masters.push_back(
        {host.host, host.port, ResolveIp(host.host).value_or("")});
  }
  return masters;
}

bool HasNames(const std::vector<election::NamedMaster>& masters) {
  return std::any_of(masters.begin(), masters.end(), [](const auto& master) {
    return master.host != master.ip;
  });
}

absl::StatusOr<election::MasterLocation> LocateMasters(
    absl::string_view master, io::Duration zk_session_timeout) {
  if (absl::StartsWith(master, "/")) {
    const std::string file(master);
    const absl::StatusOr<std::string> text = prod::ReadSmallFile(file);
    const auto listed =
        text.ok() ? hosts::ParseEndpoints(*text) : text.status();
    if (listed.ok())
      return election::MasterLocation{.masters = *listed, .file = file};
    return absl::InvalidArgumentError(
        absl::StrCat("cannot read the list of masters in ", file, ": ",
                     listed.status().message()));
  }
  ASSIGN_OR_RETURN(auto url, election::ParseMasterUrl(master));
  std::vector<election::NamedMaster> masters = ResolveEach(url.masters);
  election::MasterLocation location;
  location.zookeeper = std::move(url.zookeeper);
  location.zk_session_timeout = zk_session_timeout;
  location.masters = election::EndpointsOf(masters);
  if (HasNames(masters)) location.names = std::move(masters);
  return location;
}

absl::StatusOr<election::MasterLocation> ResolveMasters(
    absl::string_view master, io::Duration zk_session_timeout) {
  auto location = LocateMasters(master, zk_session_timeout);
  if (!location.ok() || location->zookeeper || !location->masters.empty()) {
    return location;
  }
  return absl::NotFoundError(absl::StrCat(
      "cannot resolve '", location->names.front().host, "'",
      location->names.size() > 1 ? " or any of the other masters" : ""));
}

absl::Status CheckAbsolutePath(const std::string& path) {
  if (absl::StartsWith(path, "/")) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "'", path, "' is not an absolute path: it must begin with '/'"));
}

}  // namespace quorate::options
