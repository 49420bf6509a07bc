// Passes reads of sandboxes and container usage on to an agent, so that a
// browser needs to reach only a master.
//
// The request keeps its Authorization header, so the user of this class puts
// a ticket in place of a password. Tasks control the content of sandboxes, so
// no response may be rendered as a page of the master.

#ifndef QUORATE_CORE_MASTER_UI_AGENT_PROXY_H_
#define QUORATE_CORE_MASTER_UI_AGENT_PROXY_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>

#include "absl/strings/string_view.h"
#include "core/base/http/server.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::master::ui {

class AgentProxy {
 public:
  // The only paths of an agent that can be reached.
  static constexpr absl::string_view kPaths[] = {
      "/containers", "/files/browse", "/files/download",
      "/files/read", "/flags",        "/metrics"};
  static constexpr size_t kMaxRequests = 256;
  // How long the agent may stay silent while the caller waits for it.
  static constexpr io::Duration kTimeout = std::chrono::seconds(20);

  // `clock` and `network` outlive the proxy. Destruction cuts all requests.
  AgentProxy(io::Clock& clock, io::Network& network);
  ~AgentProxy();

  // Sends a GET of `path`, one of kPaths, with the request's parameters `path`,
  // `offset` and `length`. Answers 502 if the agent does not answer properly,
  // or 424 for /flags, and 503 if kMaxRequests are in progress.
  void Forward(const io::Endpoint& agent, absl::string_view path,
               const http::Request& request, http::Responder responder);

  size_t requests() const { return exchanges_.size(); }

 private:
  struct Exchange;

  // Drops a request, and answers with `status` if it has no response yet.
  void End(uint64_t id, int status, absl::string_view cause);

  io::Clock& clock_;
  io::Network& network_;
  uint64_t next_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Exchange>> exchanges_;
};

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_AGENT_PROXY_H_
