// Spares the slow servers of ports in TCP mode.
//
// HAProxy cannot see an error there, so `leastconn` would send most connections
// to a server that fails at once. By default the servers therefore take turns,
// and one that has far more open connections than the median gets a low weight.
// Of two servers neither is spared: a slow one beside a sound one looks like a
// sound one beside one that fails.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_

#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/network/haproxy/config.h"

namespace quorate::haproxy {

// Only a port in TCP mode leaves its algorithm open.
inline bool SparesBacklogs(const Exposure& exposure) {
  return exposure.balance.empty();
}

// Follows the definition of a server.
std::string WeightOption(const Exposure& exposure);

class Backlogs {
 public:
  void SetConfig(const Config& running);

  // Returns the next commands for HAProxy's worker, which may be none. `info`
  // contains the output of `show info`.
  std::vector<std::string> NextCommands(absl::string_view info);
  // Takes their output. The weights are read from there, so a command may fail,
  // and a reload may reset them.
  void Judge(absl::string_view output);

 private:
  std::set<std::string> backends_;  // Those that could spare a server.
  std::set<std::string> sparing_;   // Those that do.
  std::string last_asked_;
  std::vector<std::string> changes_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_
