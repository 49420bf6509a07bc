// Gets each request to the leader: this instance, another one, or the one that
// an election is about to produce.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_DISPATCHER_H_
#define QUORATE_CORE_FRAMEWORK_HOST_DISPATCHER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/http/server.h"
#include "core/coordination/store/instance.h"
#include "core/framework/host/relay.h"
#include "io/environment.h"

namespace quorate::framework_host {

// A request waits for up to `leader_wait` while no leader is known or the
// leader cannot be reached. It is sent again only if that is safe: its method
// is GET or HEAD, or no connection to the leader was established.
class Dispatcher {
 public:
  // Requests that wait or are being proxied. Further ones get a 503.
  static constexpr size_t kMaxRequests = 10000;

  class Delegate {
   public:
    virtual ~Delegate() = default;
    virtual bool leads() const = 0;
    virtual void ServeAsLeader(http::Request request,
                               http::Responder responder) = 0;
    virtual std::optional<store::Instance> other_leader() const = 0;
    // Why no leader is known. May be empty.
    virtual std::string election_problem() const = 0;
    // Whether that problem lasts until an operator acts.
    virtual bool awaits_operator() const = 0;
    virtual http::Response Error(int status,
                                 absl::string_view message) const = 0;
  };
  struct Options {
    std::string via_header;  // "X-Marathon-Via"
    std::string address;     // This instance's "hostname:port".
    io::Duration leader_wait{};
    io::Duration proxy_timeout{};
  };

  // `environment` and `delegate` outlive the dispatcher.
  Dispatcher(io::Environment& environment, Options options, Delegate* delegate);
  ~Dispatcher();

  void Dispatch(http::Request request, http::Responder responder);
  // The delegate's answers may have changed.
  void OnLeaderChanged();

  uint64_t proxied() const { return proxied_; }
  uint64_t failed() const { return failed_; }

 private:
  struct Pending {
    http::Request request;
    http::Responder responder;
    io::Instant deadline;
    // The leader through which the request came back to this instance.
    std::optional<io::Endpoint> loops_through = std::nullopt;
    std::string last_error = {};
    store::Instance relayed_to = {};
    std::unique_ptr<Relay> relay = nullptr;
    io::Timer timer = {};
    bool abandoning = false;
  };

  void Advance(uint64_t id);
  void AdvanceAfter(uint64_t id, io::Duration delay);
  void StartRelay(uint64_t id, const store::Instance& leader);
  void OnRelayEnd(uint64_t id, const absl::Status& status);
  void Fail(uint64_t id, absl::string_view message);

  io::Environment& environment_;
  const Options options_;
  Delegate* const delegate_;

  uint64_t next_id_ = 0;
  std::map<uint64_t, Pending> pending_;
  uint64_t proxied_ = 0;
  uint64_t failed_ = 0;
};

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_DISPATCHER_H_
