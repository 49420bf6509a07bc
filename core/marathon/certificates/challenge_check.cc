#include "core/marathon/certificates/challenge_check.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/haproxy/settings.h"
#include "core/http/client.h"
#include "core/http/url.h"
#include "io/transport/transport.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kCheckTimeout = std::chrono::seconds(10);
constexpr char kCheckToken[] = "check";

class ChallengeCheck final : public io::Job {
 public:
  ChallengeCheck(io::Environment& environment, std::string name,
                 const http::Url& at, const std::string& thumbprint, Done done)
      : clock_(environment.clock()),
        network_(io::WithoutTls(environment.network())),
        name_(std::move(name)),
        expected_(absl::StrCat(kCheckToken, ".", thumbprint)),
        done_(std::move(done)) {
    timeout_ = clock_.RunAfter(kCheckTimeout,
                               [this] { Fail("no answer within 10 s"); });
    // The lookup may end at once, and `done` must not.
    lookup_ = http::ResolveEndpoint(
        network_, at.host, at.EffectivePort(80), environment.random().Next(),
        [this](const absl::StatusOr<io::Endpoint>& server) {
          next_ = clock_.RunAfter(io::Duration::zero(), [this, server] {
            server.ok() ? Fetch(*server) : Fail(server.status().message());
          });
        });
  }

 private:
  void Fetch(const io::Endpoint& server) {
    connection_.emplace(clock_, network_, server,
                        http::ClientOptions{.max_body_bytes = 1 << 20});
    connection_->Send(
        {.target = absl::StrCat(haproxy::kChallengePath, kCheckToken),
         .headers = {{"Host", name_}}},
        [this, server](const absl::StatusOr<http::Response>& response) {
          if (!response.ok()) return Fail(response.status().message());
          if (response->body == expected_) return Finish(absl::OkStatus());
          Fail(absl::StrCat(server.ToString(), " answered ", response->status,
                            " without the cluster's proof"));
        });
  }

  void Fail(absl::string_view cause) {
    Finish(absl::UnavailableError(absl::StrCat(
        "Marathon cannot fetch the challenge (", cause,
        "); point the name's DNS record at the load balancers, and open their "
        "port 80")));
  }

  void Finish(const absl::Status& status) {
    if (done_) std::exchange(done_, nullptr)(status);
  }

  io::Clock& clock_;
  io::Network& network_;
  const std::string name_;
  const std::string expected_;
  Done done_;
  std::unique_ptr<io::Connector> lookup_;
  std::optional<http::ClientConnection> connection_;
  io::Timer next_;
  io::Timer timeout_;
};

}  // namespace

std::unique_ptr<io::Job> CheckChallenge(io::Environment& environment,
                                        const std::string& name,
                                        const std::string& address,
                                        const std::string& thumbprint,
                                        io::Job::Done done) {
  return std::make_unique<ChallengeCheck>(environment, name,
                                          address.empty()
                                              ? http::Url{.host = name}
                                              : http::ParseUrl(address).value(),
                                          thumbprint, std::move(done));
}

}  // namespace quorate::marathon
