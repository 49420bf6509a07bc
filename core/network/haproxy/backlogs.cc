#include "core/network/haproxy/backlogs.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::haproxy {
namespace {

// A spared server keeps a weight, since the others may fail at any time.
constexpr int kUsualWeight = 100;
constexpr int kSparedWeight = 1;
// All commands of one call must fit into one of HAProxy's buffers.
constexpr size_t kMaxBackendsAsked = 32;
constexpr size_t kMaxWeightChanges = 32;

struct ServerLoad {
  absl::string_view name;
  uint64_t connections = 0;
  int weight = 0;
  bool is_up = false;
};

// The servers other than fallbacks, by backend.
std::map<std::string, std::vector<ServerLoad>> ServerLoads(
    absl::string_view statistics) {
  enum { kBackend, kName, kOpen = 4, kStatus = 17, kWeight, kIsActive };
  std::map<std::string, std::vector<ServerLoad>> loads;
  for (const absl::string_view line : absl::StrSplit(statistics, '\n')) {
    const std::vector<absl::string_view> cells = absl::StrSplit(line, ',');
    ServerLoad server;
    if (cells.size() <= kIsActive ||
        !absl::SimpleAtoi(cells[kOpen], &server.connections) ||
        !absl::SimpleAtoi(cells[kWeight], &server.weight))
      continue;
    server.name = cells[kName];
    server.is_up = absl::StartsWith(cells[kStatus], "UP");
    if (cells[kIsActive] == "1")
      loads[std::string(cells[kBackend])].push_back(server);
  }
  return loads;
}

// Of two medians this is the higher one, so at most a minority is spared.
uint64_t MedianConnections(const std::vector<ServerLoad>& servers) {
  std::vector<uint64_t> counts;
  for (const ServerLoad& server : servers) {
    if (server.is_up) counts.push_back(server.connections);
  }
  std::ranges::sort(counts);
  return counts.empty() ? 0 : counts[counts.size() / 2];
}

}  // namespace

std::string WeightOption(const Exposure& exposure) {
  return SparesBacklogs(exposure) ? absl::StrCat(" weight ", kUsualWeight) : "";
}

void Backlogs::SetConfig(const Config& running) {
  backends_.clear();
  for (const auto& [name, proxy] : running) {
    if (SparesBacklogs(proxy.exposure) &&
        (proxy.servers.size() > 2 || sparing_.contains(name)))
      backends_.insert(name);
  }
  std::erase_if(sparing_,
                [this](const auto& name) { return !backends_.contains(name); });
}

std::vector<std::string> Backlogs::NextCommands(absl::string_view info) {
  std::vector<std::string> commands = std::exchange(changes_, {});
  const std::set<std::string>& asked =
      absl::StrContains(info, "\nCurrConns: 0\n") ? sparing_ : backends_;
  for (size_t i = 0; i < std::min(asked.size(), kMaxBackendsAsked); ++i) {
    const auto next = asked.upper_bound(last_asked_);
    last_asked_ = next == asked.end() ? *asked.begin() : *next;
    commands.push_back(absl::StrCat("show stat ", last_asked_, " 4 -1"));
  }
  return commands;
}

void Backlogs::Judge(absl::string_view output) {
  for (auto& [backend, servers] : ServerLoads(output)) {
    if (!backends_.contains(backend)) continue;
    sparing_.erase(backend);
    const uint64_t backlog = 3 * MedianConnections(servers) + 4;
    for (const ServerLoad& server : servers) {
      const int weight =
          server.connections >= backlog ? kSparedWeight : kUsualWeight;
      if (std::min(weight, server.weight) < kUsualWeight)
        sparing_.insert(backend);
      if (weight == server.weight || changes_.size() >= kMaxWeightChanges)
        continue;
      changes_.push_back(
          absl::StrCat("set weight ", backend, "/", server.name, " ", weight));
    }
  }
}

}  // namespace quorate::haproxy
