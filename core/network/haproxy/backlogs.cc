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
constexpr int64_t kMinDrops = 3;

}  // namespace

struct Backlogs::Server {
  std::string name;
  Counters counters;
  int64_t weight = 0;
  bool is_up = false;
};

bool Backlogs::Counters::DropsMost(const Counters& before) const {
  // A reload resets the counters.
  if (answers < before.answers || requests < before.requests) return false;
  const int64_t begun = requests - before.requests;
  const int64_t drops = begun - (answers - before.answers) -
                        std::max<int64_t>(open - before.open, 0);
  return drops >= kMinDrops && 2 * drops > begun;
}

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
  // A lowered weight must follow the other servers at once, so those backends
  // do not wait for their turn.
  std::set<std::string> asked;
  if (sparing_.size() <= kMaxBackendsAsked / 2) asked = sparing_;
  const std::set<std::string>& others =
      absl::StrContains(info, "\nCurrConns: 0\n") ? sparing_ : backends_;
  while (asked.size() < std::min(others.size(), kMaxBackendsAsked)) {
    const auto next = others.upper_bound(last_asked_);
    last_asked_ = next == others.end() ? *others.begin() : *next;
    asked.insert(last_asked_);
  }
  for (const std::string& backend : asked)
    commands.push_back(absl::StrCat("show stat ", backend, " 4 -1"));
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
  enum { kBackend, kName, kOpen = 4, kTotal = 7, kRefused = 13, kRetries = 15 };
  enum { kRedispatches = 16, kStatus, kWeight, kIsActive };
  enum { kFirstAnswers = 39, kLastAnswers = 44, kClientAborts = 49 };
  std::map<std::string, Servers> backends;
  for (const absl::string_view line : absl::StrSplit(statistics, '\n')) {
    const std::vector<absl::string_view> cells = absl::StrSplit(line, ',');
    if (cells.size() <= kClientAborts || cells[kIsActive] != "1") continue;
    // A counter of HTTP is empty in TCP mode.
    const auto at = [&](int column) {
      int64_t number = 0;
      return absl::SimpleAtoi(cells[column], &number) ? number : 0;
    };
    Server server = {std::string(cells[kName]),
                     {},
                     at(kWeight),
                     absl::StartsWith(cells[kStatus], "UP")};
    server.counters.open = at(kOpen);
    server.counters.requests = at(kTotal) - at(kRefused) - at(kRetries) -
                               at(kRedispatches) - at(kClientAborts);
    for (int column = kFirstAnswers; column <= kLastAnswers; ++column)
      server.counters.answers += at(column);
    backends[std::string(cells[kBackend])].push_back(std::move(server));
  }
  return backends;
}

void Backlogs::SpareSlow(const std::string& backend, const Servers& servers) {
  std::vector<int64_t> counts;
  for (const Server& server : servers) {
    if (server.is_up) counts.push_back(server.counters.open);
  }
  std::ranges::sort(counts);
  // Of two medians this is the higher one, so at most a minority is spared.
  const int64_t median = counts.empty() ? 0 : counts[counts.size() / 2];
  for (const Server& server : servers) {
    const int weight =
        server.counters.open >= 3 * median + 4 ? kSparedWeight : kUsualWeight;
    if (std::min<int64_t>(weight, server.weight) < kUsualWeight)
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
    Counters& now = counters[server.name] = server.counters;
    if (const auto old = before.find(server.name); old != before.end()) {
      now.paused_looks = now.DropsMost(old->second)
                             ? kLooksOfPause
                             : std::max(old->second.paused_looks - 1, 0);
    }
    if (!server.is_up) continue;
    if (now.paused_looks > 0) {
      ++excess;
    } else if (server.weight > 0) {
      --excess;
    }
  }
  for (const Server& server : servers) {
    const bool pauses =
        server.is_up && excess <= 0 && counters[server.name].paused_looks > 0;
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
