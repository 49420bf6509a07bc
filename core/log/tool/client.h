// Sends admin requests to the running replicas of a log: to any that answers,
// or to the leader if the request needs it.

#ifndef QUORATE_CORE_LOG_TOOL_CLIENT_H_
#define QUORATE_CORE_LOG_TOOL_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/log/paxos/log.pb.h"
#include "core/protocol/link/link.h"
#include "io/environment.h"

namespace quorate::log_tool {

class Client final : public wire::Dialer::Listener {
 public:
  struct Options {
    std::vector<io::Endpoint> servers;
    // The client tries the next server after this long without an answer.
    io::Duration wait_limit = std::chrono::seconds(3);
    // A query fails with DeadlineExceeded after this time.
    io::Duration timeout = std::chrono::seconds(10);
    // The timeout for a membership change, which is slow, and for an append,
    // which must outlast a leader failover.
    io::Duration long_timeout = std::chrono::seconds(90);
    // May be null; outlives the client.
    wire::Authenticator* authenticator = nullptr;
    // Unless it is 0, each request tells the replica that this generation of
    // its log exists. A replica of an earlier one then stops voting.
    uint32_t known_generation = 0;
  };
  using OnReply = std::function<void(absl::StatusOr<log::AdminReply>)>;

  // `environment` outlives the client.
  Client(io::Environment& environment, Options options);
  ~Client() override;

  // Sends a request; only one may be outstanding. It is resent to other servers
  // while there is no answer or the server does not lead. A rejection by the
  // leader is passed on as the reply. A query fails with Unavailable as soon as
  // every server has proved unreachable.
  void Ask(log::AdminRequest request, OnReply done);

  void OnUp(const wire::Handshake& peer) override;
  void OnMessage(absl::string_view payload) override;
  void OnDown(const absl::Status& reason) override;
  void OnUnreachable(const absl::Status& reason) override;

 private:
  class Network;

  bool Lasts() const {
    return request_.has_change_members() || request_.has_append();
  }
  void OnNoLink(const absl::Status& reason);
  void Dial(const io::Endpoint& server);
  void TryNext();
  void Send();
  void OnAdminReply(const log::AdminReply& reply);
  void Finish(absl::StatusOr<log::AdminReply> reply);

  io::Environment& environment_;
  const Options options_;
  const std::string id_;
  std::unique_ptr<io::Random> random_;
  const std::unique_ptr<Network> network_;
  size_t next_server_ = 0;
  io::Endpoint server_;
  // The servers that could not be reached, with the reasons.
  std::map<io::Endpoint, std::string> unreachable_;
  std::unique_ptr<wire::Dialer> dialer_;
  log::AdminRequest request_;
  OnReply done_;
  std::string last_problem_;
  io::Timer wait_limit_;
  io::Timer deadline_;
  io::Timer redial_;
  io::Timer refused_;
  bool redialing_ = false;
};

// Returns the status of the replica that was asked, with the members' states as
// the leader sees them. If `leader` is null, silent members are "unknown",
// because a follower learns about the other members only from the leader.
log::LogStatusProto WholeView(log::LogStatusProto asked,
                              const log::LogStatusProto* leader);

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_TOOL_CLIENT_H_
