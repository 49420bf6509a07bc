// Sends requests to one of several instances of Marathon, or of Chronos.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_FRAMEWORK_CLIENT_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_FRAMEWORK_CLIENT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/http/client.h"
#include "core/base/json/value.h"
#include "core/protocol/client/channel.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::client {

struct Service {
  const char* name;
  uint16_t port;  // The default.
};
inline constexpr Service kMarathon = {"Marathon", 8080};
inline constexpr Service kChronos = {"Chronos", 4400};

class FrameworkClient {
 public:
  using Done = std::function<void(absl::StatusOr<json::Value>)>;

  // `servers` is not empty. `timeout` applies to each attempt.
  // `authorization` is the value of that header, or empty.
  FrameworkClient(io::Clock& clock, io::Network& network,
                  std::vector<io::Endpoint> servers, io::Duration timeout,
                  std::string authorization = "", Service service = kMarathon);

  // Both pass the body of a 2xx response to `done`, as null if it is empty, and
  // allow one request at a time. Errors have a message for the user, possibly
  // of several lines: Unavailable if there was no response or no leader,
  // NotFound for 404, Aborted if a deployment holds a lock, and InvalidArgument
  // for the rest. refusal.h tells these apart further.

  // For a request that changes nothing. Tries each instance once. If the
  // request accepts text/plain, the result is the body as a string.
  void Read(http::Request request, Done done);
  // Makes one attempt, at an instance that has answered. After Unavailable the
  // change may or may not be stored. The answer to an accepted change is
  // {"deploymentId": ...} on every route.
  void Write(http::Request request, Done done);

  const std::vector<io::Endpoint>& servers() const { return servers_; }
  // The instance that the next request goes to.
  const io::Endpoint& server() const { return servers_[channel_->position()]; }
  // The texts of the Warning headers of the last response.
  const std::vector<std::string>& warnings() const { return warnings_; }

  void set_reload_login(Channel::ReloadLogin reload) {
    reload_ = std::move(reload);
    channel_->set_reload_login(reload_);
  }

  // Refuses each instance whose release is too old, with FailedPrecondition.
  void CheckReleases();

  // After a request without any response, `relocate` is asked where the service
  // is now; an empty list means that this is unknown. If the service has moved,
  // a read is repeated there, and later requests go there. `relocate` must not
  // call back once it is destroyed.
  using OnRelocated = std::function<void(std::vector<io::Endpoint>)>;
  void set_relocate(std::function<void(OnRelocated)> relocate) {
    relocate_ = std::move(relocate);
  }

 private:
  void Open(std::vector<io::Endpoint> servers);
  void Exchange(http::Request request, Channel::Retry retry,
                Channel::Done done);
  void Send(http::Request request, Channel::Retry retry, Done done);

  const Transport transport_;
  const std::string authorization_;
  std::vector<io::Endpoint> servers_;
  const Service service_;
  std::optional<Channel> channel_;  // Leads to `servers_`.
  Channel::ReloadLogin reload_;
  std::function<void(OnRelocated)> relocate_;
  std::string release_path_;
  uint64_t exchanges_ = 0;
  std::vector<std::string> warnings_;
};

// `id` as a URL path, with each segment percent-encoded.
std::string IdPath(absl::string_view id);

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_FRAMEWORK_CLIENT_H_
