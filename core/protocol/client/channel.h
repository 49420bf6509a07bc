// Finds the instance of a service that answers, and sends requests to it. The
// clients of the masters, Marathon and Chronos differ only in their options and
// in how they word errors.
//
// It stays with an instance until that is unavailable: it does not answer, or
// answers 502, 503 or 504. Then it turns to the next one.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_CHANNEL_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_CHANNEL_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::client {

struct Origin {
  bool tls = false;
  std::string host;
  uint16_t port = 0;

  std::string Address() const;  // "host:port"
  std::string Url() const;
};

// Reads "[http[s]://]host[:port]" items, separated by commas. `defaults` has
// the scheme and the port of a bare host. With `scheme_sets_port`, a URL
// without a port has 80 or 443.
absl::StatusOr<std::vector<Origin>> ParseOrigins(absl::string_view text,
                                                 const Origin& defaults,
                                                 bool scheme_sets_port = true);

struct Transport {
  io::Clock* clock = nullptr;
  std::function<io::Network&(bool tls)> network;
  io::Duration timeout = std::chrono::seconds(30);  // For each attempt.
};

// Uses `network` for every origin.
Transport TransportOver(io::Clock& clock, io::Network& network,
                        io::Duration timeout);

bool MeansUnavailable(int http_status);

// Whether a channel has refused a server for its release.
bool IsTooOld(const absl::Status& error);

class Channel {
 public:
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(30);

  enum class Retry {
    kNever,  // For a change, which may have taken effect without an answer.
    kEachInstance,
    // Also goes on for kWaitLimit if the service has ever answered.
    kThroughFailover,
  };

  using OnLocated = std::function<void(const absl::StatusOr<Origin>&)>;
  struct Options {
    std::vector<Origin> origins = {};
    // Replaces `origins` for a service that can be asked for its leader.
    std::function<void(OnLocated)> locate = nullptr;
    std::string authorization = {};  // The header's value, or empty.
    // Otherwise a 307 is the result, and the next request goes elsewhere.
    bool follows_redirects = false;
    io::Duration connect_timeout = std::chrono::seconds(5);
    size_t max_body_bytes = 256 << 20;
  };

  // Receives the result of the last attempt. `from` has no host if `locate` has
  // failed.
  using Done =
      std::function<void(const Origin& from, absl::StatusOr<http::Response>)>;

  Channel(Transport transport, Options options);

  // Abandons a request that is under way. `done` runs in a later turn, and may
  // destroy the channel.
  void Send(http::Request request, Retry retry, Done done);

  // After a 401, the request is repeated if `reload` returns another value for
  // Options::authorization. A long command then outlives a change of password.
  using ReloadLogin = std::function<std::string()>;
  void set_reload_login(ReloadLogin reload) { reload_ = std::move(reload); }

  // Before its first request, each instance is asked for its Build at `path`.
  // If its release is too old, the result is an error for which IsTooOld holds,
  // and the request is not sent. A server that names no release is served.
  void CheckReleaseAt(std::string path) { release_path_ = std::move(path); }

  // Where the next request goes, and the position in Options::origins that has
  // led there.
  const Origin& origin() const { return origin_; }
  size_t position() const { return position_; }
  // Whether that instance has answered the latest request.
  bool is_in_touch() const { return connection_ != nullptr && !done_; }

 private:
  void Attempt();
  void Connect();
  void OnRelease(absl::StatusOr<http::Response> response);
  void SendRequest();
  void OnResponse(absl::StatusOr<http::Response> response);
  bool FollowRedirect(const http::Response& response);
  bool RetryWithNewLogin(const http::Response& response);
  void OnUnavailable(absl::StatusOr<http::Response> response);
  void Finish(const Origin& from, absl::StatusOr<http::Response> response);

  const Transport transport_;
  Options options_;
  ReloadLogin reload_;
  std::string release_path_;
  std::set<std::string> checked_;  // The addresses whose release has passed.
  Origin origin_;
  size_t position_ = 0;
  bool has_answered_ = false;
  std::unique_ptr<io::Connector> lookup_;
  std::unique_ptr<http::ClientConnection> connection_;
  io::Timer timer_;

  // The current request.
  http::Request request_;
  Retry retry_ = Retry::kNever;
  Done done_;
  io::Instant deadline_;
  bool has_sent_ = false;  // It was handed to the present connection.
  size_t failures_ = 0;
  size_t redirects_ = 0;
  std::optional<std::pair<Origin, absl::StatusOr<http::Response>>>
      last_refusal_;
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_CHANNEL_H_
