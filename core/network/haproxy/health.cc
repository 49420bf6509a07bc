#include "core/network/haproxy/health.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/network/haproxy/syntax.h"

namespace quorate::haproxy {
namespace {

// The pause before a retransmission starts at 200 ms, and doubles each time.
constexpr uint32_t kRetransmissionsToWatch = 3;
constexpr uint32_t kRetransmissionsToGiveUp = 6;

// A peer that only reads slowly causes window probes, but no retransmissions.
std::set<std::string> SilentServerNames(absl::string_view sockets,
                                        uint32_t retransmissions) {
  enum Column { kAddress = 3, kPort = 4, kState = 5, kRetransmissions = 10 };
  constexpr char kEstablished[] = "01";
  std::set<std::string> names;
  for (const absl::string_view line : absl::StrSplit(sockets, '\n')) {
    const std::vector<absl::string_view> words =
        absl::StrSplit(line, absl::ByAnyChar(" :"), absl::SkipEmpty());
    uint32_t count = 0;
    uint32_t address = 0;
    uint32_t port = 0;
    if (words.size() <= kRetransmissions || words[kState] != kEstablished ||
        !absl::SimpleHexAtoi(words[kRetransmissions], &count) ||
        count < retransmissions ||
        !absl::SimpleHexAtoi(words[kAddress], &address) ||
        !absl::SimpleHexAtoi(words[kPort], &port))
      continue;
    const auto bytes = std::bit_cast<std::array<uint8_t, 4>>(address);
    names.insert(
        ServerName({absl::StrJoin(bytes, "."), static_cast<uint16_t>(port)}));
  }
  return names;
}

bool AwaitsFirstCheck(const std::vector<absl::string_view>& server) {
  enum Column { kCheckStatus = 10, kCheckState = 13 };
  constexpr char kInitializing[] = "1";
  constexpr int kEnabled = 4;
  int state = 0;
  return server.size() > kCheckState && server[kCheckStatus] == kInitializing &&
         absl::SimpleAtoi(server[kCheckState], &state) &&
         (state & kEnabled) != 0;
}

bool IsBackendOfApp(absl::string_view name) {
  return name != "successor" && name != kHooksBackend;
}

struct ServerCount {
  int listed = 0;
  int up = 0;
  bool serves_all = false;  // Every backend with servers has one that is up.
};

ServerCount CountServers(absl::string_view servers, bool was_fit) {
  enum Column {
    kBackend = 1,
    kName = 3,
    kOperationalState = 5,
    kAdminState = 6
  };
  constexpr int kInMaintenance = 1;
  std::map<absl::string_view, bool> reached;  // By backend.
  int listed = 0;
  int up = 0;
  for (const absl::string_view line : absl::StrSplit(servers, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    int admin = 0;
    if (words.size() <= kAdminState || !IsBackendOfApp(words[kBackend]) ||
        absl::EndsWith(words[kName], kFallbackSuffix) ||
        !absl::SimpleAtoi(words[kAdminState], &admin) ||
        (admin & kInMaintenance) != 0)
      continue;
    const bool is_up = words[kOperationalState] != "0" &&
                       (was_fit || !AwaitsFirstCheck(words));
    ++listed;
    up += is_up ? 1 : 0;
    reached[words[kBackend]] |= is_up;
  }
  return {listed, up,
          std::ranges::all_of(reached, [](auto each) { return each.second; })};
}

}  // namespace

std::vector<std::string> DeadServers(absl::string_view servers,
                                     absl::string_view sockets) {
  enum Column { kBackend = 1, kName = 3, kOperationalState = 5 };
  const std::set<std::string> silent =
      SilentServerNames(sockets, kRetransmissionsToGiveUp);
  std::vector<std::string> dead;
  for (const absl::string_view line : absl::StrSplit(servers, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    if (words.size() <= kOperationalState) continue;
    absl::string_view name = words[kName];
    const bool is_fallback = absl::ConsumeSuffix(&name, kFallbackSuffix);
    if (!silent.contains(std::string(name))) continue;
    // A fallback has no check, and is listed after the server that it copies.
    if (is_fallback ? std::ranges::count(
                          dead, absl::StrCat(words[kBackend], "/", name)) > 0
                    : words[kOperationalState] == "0")
      dead.push_back(absl::StrCat(words[kBackend], "/", words[kName]));
  }
  return dead;
}

bool HasSilentServer(absl::string_view servers, absl::string_view sockets) {
  const std::set<std::string> silent =
      SilentServerNames(sockets, kRetransmissionsToWatch);
  return std::ranges::any_of(silent, [&](const std::string& name) {
    return absl::StrContains(servers, absl::StrCat(" ", name, " "));
  });
}

bool HasServers(absl::string_view servers) {
  enum Column { kBackendId = 0, kBackend = 1, kAdminState = 6 };
  for (const absl::string_view line : absl::StrSplit(servers, '\n')) {
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
    int id = 0;
    if (words.size() > kAdminState &&
        absl::SimpleAtoi(words[kBackendId], &id) &&
        IsBackendOfApp(words[kBackend]))
      return true;
  }
  return false;
}

bool CanServe(absl::string_view servers, bool follows_marathon, bool was_fit) {
  const ServerCount count = CountServers(servers, was_fit);
  if (count.up == 0) return count.listed == 0 && follows_marathon;
  return follows_marathon || 2 * count.up >= count.listed || count.serves_all;
}

bool Fitness::Judge(absl::string_view servers, bool follows_marathon,
                    io::Instant now) {
  const bool can_serve = CanServe(servers, follows_marathon, fit_);
  if (!can_serve) earliest_return_ = now + kRoundOfChecks;
  fit_ = can_serve && (fit_ || now >= earliest_return_ ||
                       CountServers(servers, /*was_fit=*/false).serves_all);
  return fit_;
}

}  // namespace quorate::haproxy
