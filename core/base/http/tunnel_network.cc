#include <algorithm>
#include <list>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/parser.h"
#include "core/base/http/serialize.h"
#include "core/base/http/tunnel.h"

namespace quorate::http {
namespace {

// Behind a load balancer's one address, the next attempt meets another server.
constexpr size_t kMaxRepeatedAttempts = 4;

absl::StatusCode CodeOfTunnelRefusal(int status) {
  if (status == 401) return absl::StatusCode::kUnauthenticated;
  if (status == 403) return absl::StatusCode::kPermissionDenied;
  return status == 429 || status >= 502 ? absl::StatusCode::kUnavailable
                                        : absl::StatusCode::kUnimplemented;
}

// Stands in until the owner of a new connection calls Start.
struct NoTunnelListener final : io::Connection::Listener {
  void OnData(absl::string_view) override {}
  void OnClosed(const absl::Status&) override {}
};

}  // namespace

// The attempts to make one connection.
class TunnelNetwork::Race final : public io::Connector {
 public:
  using Result = absl::StatusOr<std::unique_ptr<io::Connection>>;

  Race(TunnelNetwork& network, io::Endpoint to, io::Duration timeout,
       OnConnected on_connected)
      : network_(network),
        servers_(network.options_.servers),
        to_(std::move(to)),
        timeout_(timeout),
        on_connected_(std::move(on_connected)) {
    if (io::Network* direct = network.options_.direct) {
      direct_ =
          direct->Connect(to_, timeout, std::bind_front(&Race::OnDirect, this));
    }
    TryNextAfter(direct_ && !network.tunnel_won_last_ ? kWaitLimit
                                                      : io::Duration::zero());
    deadline_ = network.clock_.RunAfter(timeout, [this] {
      Fail(absl::DeadlineExceededError(absl::StrCat(
          "no tunnel to ", to_.ToString(), " was opened in time")));
    });
  }

 private:
  struct Attempt final : io::Connection::Listener {
    Attempt(Race& race, io::Endpoint server)
        : race(race), server(std::move(server)) {}

    void OnConnected(Result result) {
      if (!result.ok()) return Fail(result.status());
      connection = *std::move(result);
      connection->Start(this);
      std::string head =
          absl::StrCat("CONNECT ", race.to_.ToString(), " HTTP/1.1\r\n");
      AppendField("Host", race.to_.ToString(), &head);
      AppendField("Authorization", race.network_.options_.authorization(),
                  &head);
      connection->Write(head + "\r\n");
    }

    void OnData(absl::string_view bytes) override {
      for (;;) {
        const Parser::Event event = parser.Next(&bytes);
        if (event == Parser::Event::kNeedMore) return;
        if (event == Parser::Event::kError)
          return Fail(absl::UnavailableError(parser.error()));
        if (event == Parser::Event::kHead) status = parser.head().status;
        if (status == 200) return race.OnOpened(*this);
        if (event == Parser::Event::kBody)
          absl::StrAppend(&reason, parser.body());
        if (event == Parser::Event::kEnd) break;
      }
      // Another server may be able to check the login, or have room.
      race.is_refused_ |= status != 503 && status != 429;
      if (status == 503 &&
          race.limit_ < race.servers_.size() + kMaxRepeatedAttempts)
        ++race.limit_;
      Fail(absl::Status(CodeOfTunnelRefusal(status),
                        absl::StripAsciiWhitespace(reason)));
    }

    void OnEnd() override { OnClosed(absl::OkStatus()); }
    void OnClosed(const absl::Status&) override {
      Fail(absl::UnavailableError("the connection was closed"));
    }

    void Fail(const absl::Status& cause) {
      connection = nullptr;
      if (status != 0 || race.error_.ok()) {
        race.error_ = absl::Status(
            cause.code(),
            absl::StrCat("through ", server.ToString(), ": ", cause.message()));
      }
      ++race.failures_;
      race.OnFailure();
    }

    Race& race;
    const io::Endpoint server;
    std::unique_ptr<io::Connector> connector;
    std::unique_ptr<io::Connection> connection;
    Parser parser{Parser::Kind::kResponse, {.max_body_bytes = 4096}};
    int status = 0;
    std::string reason;
  };

  void TryNextAfter(io::Duration delay) {
    if (is_refused_ || attempts_.size() == limit_) return next_.Cancel();
    if (attempts_.size() >= servers_.size()) delay = kWaitLimit;
    next_ = network_.clock_.RunAfter(delay, [this] {
      Attempt& attempt = attempts_.emplace_back(
          *this, servers_[attempts_.size() % servers_.size()]);
      attempt.connector = network_.to_servers_.Connect(
          attempt.server, timeout_,
          std::bind_front(&Attempt::OnConnected, &attempt));
      TryNextAfter(kWaitLimit);
    });
  }

  void OnDirect(Result result) {
    if (result.ok()) {
      network_.tunnel_won_last_ = false;
      return Finish(std::move(result));
    }
    direct_error_ = result.status();
    OnFailure();
  }

  void OnOpened(Attempt& attempt) {
    static auto& no_listener = *new NoTunnelListener;
    attempt.connection->Start(&no_listener);
    std::vector<io::Endpoint>& servers = network_.options_.servers;
    std::iter_swap(servers.begin(), std::ranges::find(servers, attempt.server));
    network_.tunnel_won_last_ = true;
    Finish(std::move(attempt.connection));
  }

  void OnFailure() {
    const bool awaits_direct = direct_ && direct_error_.ok();
    if (!awaits_direct && (is_refused_ || failures_ == limit_))
      return Fail(error_);
    TryNextAfter(io::Duration::zero());
  }

  void Fail(const absl::Status& error) {
    Finish(direct_error_.ok() ? error : direct_error_);
  }

  void Finish(Result result) {
    next_.Cancel();
    deadline_.Cancel();
    direct_ = nullptr;
    attempts_.clear();
    // The call may destroy this.
    std::exchange(on_connected_, nullptr)(std::move(result));
  }

  TunnelNetwork& network_;
  const std::vector<io::Endpoint> servers_;
  const io::Endpoint to_;
  const io::Duration timeout_;
  OnConnected on_connected_;
  std::unique_ptr<io::Connector> direct_;
  absl::Status direct_error_;
  std::list<Attempt> attempts_;
  size_t limit_ = servers_.size();  // Of attempts.
  size_t failures_ = 0;
  bool is_refused_ = false;  // The other servers would answer the same.
  absl::Status error_;
  io::Timer next_, deadline_;
};

std::unique_ptr<io::Connector> TunnelNetwork::Connect(
    const io::Endpoint& to, io::Duration timeout, OnConnected on_connected) {
  return std::make_unique<Race>(*this, to, timeout, std::move(on_connected));
}

}  // namespace quorate::http
