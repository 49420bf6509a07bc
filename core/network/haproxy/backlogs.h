// Lowers the weights of servers that would otherwise get too many requests.
//
// In TCP mode HAProxy cannot see an error, so `leastconn` would send most
// connections to a server that fails at once. By default the servers therefore
// take turns, and one that has far more open connections than the median gets a
// low weight. Of two servers neither is spared: a slow one beside a sound one
// looks like a sound one beside one that fails.
//
// In HTTP mode error_delay.h holds a server's errors, but HAProxy cannot hold
// its own answer to a dropped connection. A server that drops most requests is
// therefore paused with the weight 0. At most half of the servers are, because
// the cause may be one broken URL.

#ifndef QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_
#define QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_

#include <cstdint>
#include <map>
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

inline bool PrefersLeastBusy(const Exposure& exposure) {
  return exposure.http && exposure.balance == "leastconn";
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
  struct Server;
  // HAProxy's counters of one server. Its counter of errors omits the requests
  // of HTTP/2 and of reused connections, so drops are derived from these.
  struct Counters {
    // Whether most requests since `before` have ended without an answer.
    bool DropsMost(const Counters& before) const;

    int64_t open = 0;
    int64_t requests = 0;  // Without failed connections and aborting clients.
    int64_t answers = 0;
    int paused_looks = 0;  // Further looks for which it is paused.
  };
  using Servers = std::vector<Server>;

  static std::map<std::string, Servers> Parse(absl::string_view statistics);
  void SpareSlow(const std::string& backend, const Servers& servers);
  void PauseDropping(const std::string& backend, const Servers& servers);
  void SetWeight(const std::string& backend, const Server& server,
                 absl::string_view weight);

  std::set<std::string> backends_;  // Those that could spare a server.
  std::set<std::string> sparing_;   // Those that do.
  // For those in HTTP mode at the last look, by backend and server.
  std::map<std::string, std::map<std::string, Counters>> counters_;
  std::string last_asked_;
  std::vector<std::string> changes_;
};

}  // namespace quorate::haproxy

#endif  // QUORATE_CORE_NETWORK_HAPROXY_BACKLOGS_H_
