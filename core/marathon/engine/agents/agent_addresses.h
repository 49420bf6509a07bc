// The addresses of the agents, masters and frameworks, which name servers
// publish. Marathon reads them on their behalf, because they have no
// credentials for the master.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_ADDRESSES_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_ADDRESSES_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/marathon/state/agent_table.h"
#include "io/environment.h"

namespace quorate::marathon {

class AgentAddresses {
 public:
  static constexpr size_t kMaxAddresses = 200;  // One DNS answer has no more.
  // The pause between two reads grows with their cost.
  static constexpr io::Duration kPause = std::chrono::seconds(10);
  static constexpr io::Duration kPausePerAgent = std::chrono::milliseconds(30);

  // `authorization` is as in EngineOptions, and may be null.
  AgentAddresses(io::Environment& environment,
                 std::function<std::string()> authorization)
      : environment_(environment), authorization_(std::move(authorization)) {}

  // Returns "ip:port" for each active agent. While `agents` is not detailed,
  // they come from the last good answer of `master`, which is asked again if
  // the pause is over.
  const std::vector<std::string>& Get(const io::Endpoint& master,
                                      const AgentTable& agents);
  // The IP addresses of "master0", "master1", ... and of the active frameworks,
  // by name. Get refreshes them as well.
  std::map<std::string, std::string> Servers() const;

 private:
  struct Server {
    std::string ip;  // Empty until it has been resolved.
    std::unique_ptr<io::Connector> lookup;
  };
  using ServersByName = std::map<std::string, Server>;
  using Reader = absl::Status (AgentAddresses::*)(const json::Value&);

  void Ask(const std::string& target, Reader read);
  absl::Status ReadSummary(const json::Value& summary);
  absl::Status ReadQuorum(const json::Value& quorum);
  void Locate(const std::map<std::string, std::string>& urls,
              ServersByName& servers);

  io::Environment& environment_;
  const std::function<std::string()> authorization_;
  std::vector<std::string> addresses_;
  io::Instant next_read_ = io::Instant::min();
  ServersByName masters_;
  ServersByName frameworks_;
  std::map<std::string, absl::Status> last_status_;  // By target.
  int unanswered_ = 0;
  std::unique_ptr<http::ClientConnection> connection_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_AGENT_ADDRESSES_H_
