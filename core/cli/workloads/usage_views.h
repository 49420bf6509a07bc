// What `mesos stats` makes of the agents' answers to /containers?usage=.

#ifndef QUORATE_CORE_CLI_WORKLOADS_USAGE_VIEWS_H_
#define QUORATE_CORE_CLI_WORKLOADS_USAGE_VIEWS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "core/base/json/value.h"

namespace quorate::cli {

// The sum of the answers about one service or one host. A quantity that no
// agent has measured is absent.
struct UsageTotal {
  using Quantities = std::map<std::string, double>;

  // Leaves out the periods that begin at `until_ms` or later.
  void Add(const json::Value& answer, int64_t until_ms);
  json::Value ToJson(const std::string& name) const;

  Quantities now;
  Quantities capacity;                    // Only of a host.
  std::map<int64_t, Quantities> history;  // By milliseconds since 1970.
};

std::vector<std::string> ServiceUsageLines(
    const std::map<std::string, UsageTotal>& services);
std::vector<std::string> HostUsageLines(
    const std::map<std::string, UsageTotal>& hosts);
std::vector<std::string> UsageHistoryLines(const UsageTotal& total,
                                           absl::TimeZone zone);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_USAGE_VIEWS_H_
