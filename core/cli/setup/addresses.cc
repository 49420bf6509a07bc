#include "core/cli/setup/addresses.h"

#include <algorithm>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::cli {
namespace {

constexpr const char* kDefaultNetworks[] = {"10.200.0.0/14", "172.20.0.0/14",
                                            "100.80.0.0/14"};
constexpr char kClusterDevice[] = "quorate";
// The bridges of container engines and hypervisors lead to no other host.
constexpr const char* kLocalDevices[] = {"docker", "br-",    "virbr",
                                         "cni",    "podman", "lxcbr",
                                         "lxdbr",  "mesos",  kClusterDevice};
// Shorter prefixes are default routes, or the halves into which VPNs split one.
constexpr int kMinPrefixBits = 8;
constexpr int kMaxPrefixBits = 22;

bool LeadsToOtherHosts(const io::InterfaceAddress& address) {
  return !address.ip.starts_with("127.") &&
         !address.ip.starts_with("169.254.") &&
         std::ranges::none_of(kLocalDevices, [&](const char* prefix) {
           return address.device.starts_with(prefix);
         });
}

std::optional<io::HostRoute> ParseNetwork(const std::string& text) {
  const std::vector<std::string> parts =
      absl::StrSplit(text, absl::ByAnyChar("./"));
  std::vector<uint32_t> n(5);
  if (parts.size() != n.size()) return std::nullopt;
  for (size_t i = 0; i < n.size(); ++i) {
    if (!absl::SimpleAtoi(parts[i], &n[i]) || n[i] > 255) return std::nullopt;
  }
  const uint32_t base = n[0] << 24 | n[1] << 16 | n[2] << 8 | n[3];
  if (text != absl::StrCat(n[0], ".", n[1], ".", n[2], ".", n[3], "/", n[4]) ||
      n[4] < kMinPrefixBits || n[4] > kMaxPrefixBits || base << n[4] != 0) {
    return std::nullopt;
  }
  return io::HostRoute{"", base, static_cast<int>(n[4])};
}

}  // namespace

absl::StatusOr<std::string> ChooseAddress(
    const std::vector<io::InterfaceAddress>& addresses,
    const std::string& wanted) {
  std::vector<std::string> choices;
  std::string last;
  const std::vector<std::string> of_tasks = TaskDevices(addresses);
  for (const io::InterfaceAddress& address : addresses) {
    if (address.ip == wanted && !wanted.starts_with("127.")) return wanted;
    if (!LeadsToOtherHosts(address) ||
        std::ranges::count(of_tasks, address.device) > 0)
      continue;
    choices.push_back(absl::StrCat(address.ip, " on ", address.device));
    last = address.ip;
  }
  if (choices.empty()) {
    return absl::FailedPreconditionError(
        "this host has no IPv4 address that other hosts can reach; give it "
        "one, or try Quorate with mesos-local");
  }
  if (wanted.empty() && choices.size() == 1) return last;
  return absl::FailedPreconditionError(absl::StrCat(
      wanted.empty() ? "this host has several addresses"
                     : "other hosts cannot reach this one at " + wanted,
      "; choose one with --ip: ", absl::StrJoin(choices, ", ")));
}

absl::StatusOr<std::string> ChooseClusterNetwork(
    const std::vector<io::HostRoute>& routes, const std::string& wanted) {
  if (wanted.empty()) {
    absl::StatusOr<std::string> chosen;
    for (const char* candidate : kDefaultNetworks) {
      chosen = ChooseClusterNetwork(routes, candidate);
      if (chosen.ok()) break;
    }
    return chosen;
  }
  const std::optional<io::HostRoute> network = ParseNetwork(wanted);
  if (!network) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the cluster's network must be like ", kDefaultNetworks[0],
        ", with a prefix from /", kMinPrefixBits, " to /", kMaxPrefixBits));
  }
  for (const io::HostRoute& route : routes) {
    const int bits = std::min(route.prefix_bits, network->prefix_bits);
    if (bits >= kMinPrefixBits &&
        (route.destination ^ network->destination) >> (32 - bits) == 0) {
      return absl::FailedPreconditionError(
          absl::StrCat("the cluster's network ", wanted,
                       " overlaps a route of this host on ", route.device));
    }
  }
  return wanted;
}

std::vector<std::string> TaskDevices(
    const std::vector<io::InterfaceAddress>& addresses) {
  std::vector<std::string> devices;
  for (const io::InterfaceAddress& gateway : addresses) {
    if (!gateway.device.starts_with(kClusterDevice)) continue;
    for (const io::InterfaceAddress& each : addresses) {
      if (each.ip == gateway.ip && each.device.starts_with("veth"))
        devices.push_back(each.device);
    }
  }
  return devices;
}

}  // namespace quorate::cli
