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
// A server that has been paused needs two looks to be paused again, so it gets
// requests for a tenth of the time.
constexpr int kLooksOfPause = 20;
constexpr uint64_t kMinDrops = 3;

}  // namespace

struct Backlogs::Server {
  std::string name;
  uint64_t connections = 0;
  uint64_t requests = 0;
  uint64_t drops = 0;
  int weight = 0;
  bool is_up = false;
};

std::string WeightOption(const Exposure& exposure) {
  return SparesBacklogs(exposure) ? absl::StrCat(" weight ", kUsualWeight) : "";
}

void Backlogs::SetConfig(const Config& running) {
  backends_.clear();
  auto counters = std::exchange(counters_, {});
  for (const auto& [name, proxy] : running) {
    const bool is_http = PrefersLeastBusy(proxy.exposure);
    if (!is_http && !SparesBacklogs(proxy.exposure)) continue;
    if (proxy.servers.size() < (is_http ? 2 : 3) && !sparing_.contains(name))
      continue;
    backends_.insert(name);
    if (is_http) counters_[name] = std::move(counters[name]);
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
  for (const auto& [backend, servers] : Parse(output)) {
    if (!backends_.contains(backend)) continue;
    sparing_.erase(backend);
    counters_.contains(backend) ? PauseDropping(backend, servers)
                                : SpareSlow(backend, servers);
  }
}

// Returns the servers other than fallbacks, by backend.
std::map<std::string, Backlogs::Servers> Backlogs::Parse(
    absl::string_view statistics) {
  enum { kBackend, kName, kOpen = 4, kTotal = 7, kDrops = 14 };
  enum { kStatus = 17, kWeight, kIsActive };
  std::map<std::string, Servers> backends;
  for (const absl::string_view line : absl::StrSplit(statistics, '\n')) {
    const std::vector<absl::string_view> cells = absl::StrSplit(line, ',');
    Server server;
    if (cells.size() <= kIsActive || cells[kIsActive] != "1" ||
        !absl::SimpleAtoi(cells[kOpen], &server.connections) ||
        !absl::SimpleAtoi(cells[kTotal], &server.requests) ||
        !absl::SimpleAtoi(cells[kDrops], &server.drops) ||
        !absl::SimpleAtoi(cells[kWeight], &server.weight))
      continue;
    server.name = std::string(cells[kName]);
    server.is_up = absl::StartsWith(cells[kStatus], "UP");
    backends[std::string(cells[kBackend])].push_back(std::move(server));
  }
  return backends;
}

void Backlogs::SpareSlow(const std::string& backend, const Servers& servers) {
  std::vector<uint64_t> counts;
  for (const Server& server : servers) {
    if (server.is_up) counts.push_back(server.connections);
  }
  std::ranges::sort(counts);
  // Of two medians this is the higher one, so at most a minority is spared.
  const uint64_t median = counts.empty() ? 0 : counts[counts.size() / 2];
  for (const Server& server : servers) {
    const int weight =
        server.connections >= 3 * median + 4 ? kSparedWeight : kUsualWeight;
    if (std::min(weight, server.weight) < kUsualWeight)
      sparing_.insert(backend);
    if (weight != server.weight)
      SetWeight(backend, server, absl::StrCat(weight));
  }
}

void Backlogs::PauseDropping(const std::string& backend,
                             const Servers& servers) {
  auto& counters = counters_.at(backend);
  const auto before = std::exchange(counters, {});
  int excess = 0;  // Of the dropping servers over the others.
  for (const Server& server : servers) {
    Counters& now = counters[server.name] = {server.requests, server.drops};
    if (const auto old = before.find(server.name); old != before.end()) {
      const auto& [requests, drops, paused_looks] = old->second;
      const bool drops_most = now.drops >= drops + kMinDrops &&
                              2 * (now.drops - drops) > now.requests - requests;
      now.paused_looks =
          drops_most ? kLooksOfPause : std::max(paused_looks - 1, 0);
    }
    if (server.is_up) excess += now.paused_looks > 0 ? 1 : -1;
  }
  for (const Server& server : servers) {
    const bool pauses = excess <= 0 && counters[server.name].paused_looks > 0;
    if (pauses || server.weight == 0) sparing_.insert(backend);
    // A template may have given the server its own weight.
    if (pauses != (server.weight == 0))
      SetWeight(backend, server, pauses ? "0" : "100%");
  }
}

void Backlogs::SetWeight(const std::string& backend, const Server& server,
                         absl::string_view weight) {
  if (changes_.size() >= kMaxWeightChanges) return;
  changes_.push_back(
      absl::StrCat("set weight ", backend, "/", server.name, " ", weight));
}

}  // namespace quorate::haproxy
