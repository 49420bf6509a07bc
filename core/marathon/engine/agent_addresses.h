// The addresses of the master's agents, which name servers publish. Marathon
// reads them on their behalf, because they have no credentials for the master.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENT_ADDRESSES_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENT_ADDRESSES_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/http/client.h"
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

  // Returns "ip:port" for each active agent of the last good answer. Asks
  // `master` again if the pause is over.
  const std::vector<std::string>& Get(const io::Endpoint& master);

 private:
  absl::Status Read(const http::Response& response);

  io::Environment& environment_;
  const std::function<std::string()> authorization_;
  std::vector<std::string> addresses_;
  io::Instant next_read_ = io::Instant::min();
  absl::Status last_status_;
  std::unique_ptr<http::ClientConnection> connection_;  // Only during a read.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENT_ADDRESSES_H_
