#include "core/marathon/ingress/challenge_check.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/base/http/url.h"
#include "core/network/haproxy/settings.h"
#include "io/transport/transport.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kCheckTimeout = std::chrono::seconds(10);
constexpr char kCheckToken[] = "check";
constexpr int kMaxRedirects = 10;  // That is Let's Encrypt's limit.

class ChallengeCheck final : public io::Job {
 public:
  ChallengeCheck(io::Environment& environment, AcmeClient* client,
                 std::string name, const http::Url& at,
                 const std::string& thumbprint, Done done)
      : environment_(environment),
        client_(client),
        url_{.scheme = "http", .host = std::move(name), .target = path_},
        expected_(absl::StrCat(kCheckToken, ".", thumbprint)),
        done_(std::move(done)) {
    timeout_ = clock_.RunAfter(kCheckTimeout,
                               [this] { Fail("no answer within 10 s"); });
    LookUp(at);
  }

 private:
  void LookUp(const http::Url& at) {
    // The lookup may end at once, and `done` must not.
    lookup_ = http::ResolveEndpoint(
        network_, at.host, at.EffectivePort(80), environment_.random().Next(),
        [this](const absl::StatusOr<io::Endpoint>& server) {
          next_ = clock_.RunAfter(io::Duration::zero(), [this, server] {
            server.ok() ? Fetch(*server) : Fail(server.status().message());
          });
        });
  }

  void Fetch(const io::Endpoint& server) {
    connection_.emplace(clock_, network_, server,
                        http::ClientOptions{.max_body_bytes = 1 << 20});
    connection_->Send(
        {.target = url_.target,
         .headers = {{"Host", url_.host}, {"User-Agent", kChallengeUserAgent}}},
        [this, server](const absl::StatusOr<http::Response>& response) {
          if (!response.ok()) return Fail(response.status().message());
          OnAnswer(
              server.ToString(),
              {response->status, response->headers.Get("Location").value_or(""),
               response->body});
        });
  }

  void FetchOverTls() {
    const std::string origin = "https://" + url_.host;
    const auto on_fetched = [this, origin](const auto& answer) {
      answer.ok() ? OnAnswer(origin, *answer) : Fail(answer.status().message());
    };
    if (client_ != nullptr)
      fetch_ = client_->FetchOverTls(origin + url_.target, on_fetched);
    if (!fetch_) Fail("it cannot follow the redirect to " + origin);
  }

  void OnAnswer(const std::string& server, const FetchedChallenge& answer) {
    if (answer.body == expected_) return Finish(absl::OkStatus());
    if (answer.status / 100 != 3 || answer.location.empty())
      return Fail(absl::StrCat(server, " answered ", answer.status,
                               " without the cluster's proof"));
    if (++redirects_ > kMaxRedirects)
      return Fail(server + " redirects in a loop");
    const bool is_path =
        answer.location.starts_with('/') && !answer.location.starts_with("//");
    auto next =
        http::ParseUrl(is_path ? url_.host + answer.location : answer.location);
    if (next && next->scheme.empty()) next->scheme = url_.scheme;
    // The server dials only the standard ports. No other path has the proof,
    // and an untrusted server must not choose what Marathon requests.
    if (!next || next->target != path_ ||
        next->EffectivePort(0) != (next->scheme == "https" ? 443 : 80))
      return Fail(server + " redirects to another path or port");
    url_ = *std::move(next);
    next_ = clock_.RunAfter(io::Duration::zero(), [this] {
      url_.scheme == "https" ? FetchOverTls() : LookUp(url_);
    });
  }

  void Fail(absl::string_view cause) {
    Finish(absl::UnavailableError(absl::StrCat(
        "Marathon cannot fetch the challenge (", cause,
        "); point the name's DNS record at the load balancers, and open their "
        "port 80. If only Marathon cannot reach them by that name, repeat "
        "'mesos https enable' with --check-address")));
  }

  void Finish(const absl::Status& status) {
    if (done_) std::exchange(done_, nullptr)(status);
  }

  io::Environment& environment_;
  io::Clock& clock_ = environment_.clock();
  io::Network& network_ = io::WithoutTls(environment_.network());
  AcmeClient* const client_;
  const std::string path_ = absl::StrCat(haproxy::kChallengePath, kCheckToken);
  http::Url url_;
  int redirects_ = 0;
  const std::string expected_;
  Done done_;
  std::unique_ptr<io::Connector> lookup_;
  std::optional<http::ClientConnection> connection_;
  std::unique_ptr<io::Job> fetch_;
  io::Timer next_;
  io::Timer timeout_;
};

}  // namespace

std::unique_ptr<io::Job> CheckChallenge(io::Environment& environment,
                                        const std::string& name,
                                        const std::string& address,
                                        const std::string& thumbprint,
                                        io::Job::Done done,
                                        AcmeClient* client) {
  return std::make_unique<ChallengeCheck>(environment, client, name,
                                          address.empty()
                                              ? http::Url{.host = name}
                                              : http::ParseUrl(address).value(),
                                          thumbprint, std::move(done));
}

}  // namespace quorate::marathon
