#include "prod/containers/networks/network_changes.h"

#include <fcntl.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <sys/file.h>
#include <unistd.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "prod/containers/networks/netlink_events.h"

namespace quorate::prod {
namespace {

// The kernel announces no change of these rules.
bool MayHaveLegacyRules() {
  const auto tables = ReadSmallFile("/proc/net/ip_tables_names");
  return tables.ok() ? absl::StrContains(*tables, "filter")
                     : !absl::IsNotFound(tables.status());
}

}  // namespace

std::optional<std::string> NetworkChanges::InputsOf(const io::HostCall& call) {
  if (call.action != "check" && call.action != "firewall") return std::nullopt;
  const absl::StatusOr<uint32_t> rules = nftables_.Generation();
  if (!rules.ok()) return std::nullopt;
  if (call.action == "firewall") {
    // The kernel announces no new socket on a published UDP port.
    if (MayHaveLegacyRules() ||
        access((directory_ + "/udp.taken").c_str(), F_OK) == 0 ||
        access((directory_ + "/reset.passed").c_str(), F_OK) != 0)
      return std::nullopt;
    return absl::StrCat(*rules, " ", absl::StrJoin(call.arguments, " "));
  }
  const std::optional<uint64_t> routing = RoutingGeneration();
  const auto forwards = ReadSmallFile("/proc/sys/net/ipv4/ip_forward");
  if (!routing || !forwards.ok() || !Runs("guard") || !Runs("resolver"))
    return std::nullopt;
  return absl::StrCat(*rules, " ", *routing, " ", *forwards);
}

std::optional<uint64_t> NetworkChanges::RoutingGeneration() {
  if (!routing_events_) {
    routing_events_ = SubscribeToNetlink(
        NETLINK_ROUTE, RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV4_ROUTE);
  }
  if (!routing_events_) return std::nullopt;
  const std::optional<uint64_t> events = DiscardNetlinkEvents(routing_events_);
  if (!events) return std::nullopt;
  return routing_generation_ += *events;
}

// A daemon of the script holds a lock on its pid file.
bool NetworkChanges::Runs(const char* daemon) const {
  const std::string path = absl::StrCat(directory_, "/", daemon, ".pid");
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  return file && flock(file.get(), LOCK_SH | LOCK_NB) != 0 &&
         errno == EWOULDBLOCK;
}

}  // namespace quorate::prod
