#include "core/base/http/tunnel.h"

#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/testing/fakes.h"
#include "gtest/gtest.h"

namespace quorate::http {
namespace {

class TunnelTest : public ::testing::Test {
 protected:
  // Gives the first bytes to the server, as a master's port does.
  struct Sniffer final : io::Connection::Listener {
    void OnData(absl::string_view bytes) override {
      ASSERT_TRUE(TunnelServer::Wants(bytes));
      server->Adopt(std::move(connection), bytes);
    }
    void OnClosed(const absl::Status&) override {}

    TunnelServer* server = nullptr;
    std::unique_ptr<io::Connection> connection;
  };

  TunnelTest() {
    Listen(entry_, [this](auto connection) {
      Sniffer& sniffer = *sniffers_.emplace_back(std::make_unique<Sniffer>());
      sniffer.server = &server_;
      sniffer.connection = std::move(connection);
      sniffer.connection->Start(&sniffer);
    });
    Listen(silent_, [this](auto each) { held_.push_back(std::move(each)); });
    Listen(target_, [this](auto each) { far_end_.emplace(std::move(each)); });
  }

  void Listen(const io::Endpoint& at, io::Network::OnAccepted on_accepted) {
    acceptors_.push_back(*network_.Listen(at, std::move(on_accepted)));
  }

  absl::Status Connect(TunnelNetwork::Options options, const io::Endpoint& to) {
    options.authorization = [this] { return login_; };
    TunnelNetwork tunnels(clock_, network_, std::move(options));
    absl::Status status = absl::UnknownError("no result");
    const auto connector =
        tunnels.Connect(to, std::chrono::seconds(5), [&](auto connection) {
          status = connection.status();
          if (status.ok()) near_end_.emplace(*std::move(connection));
        });
    clock_.Advance(std::chrono::seconds(6));
    return status;
  }

  const io::Endpoint entry_{"203.0.113.1", 5050};
  const io::Endpoint silent_{"203.0.113.2", 5050};
  const io::Endpoint dead_{"203.0.113.3", 5050};
  const io::Endpoint target_{"10.0.0.2", 8080};
  std::string login_ = "right";
  int unready_ = 0;  // This many requests get status 503.
  testing::FakeClock clock_;
  testing::FakeNetwork network_{&clock_};
  TunnelServer server_{
      clock_, network_, [this](const Request& request, Responder responder) {
        if (unready_-- > 0) return responder.Send(Response::Text(503, "later"));
        responder.Send(request.headers.Get("Authorization") != "wrong"
                           ? Response()
                           : Response::Text(401, "wrong login"));
      }};
  std::vector<std::unique_ptr<io::Acceptor>> acceptors_;
  std::vector<std::unique_ptr<Sniffer>> sniffers_;
  std::vector<std::unique_ptr<io::Connection>> held_;
  std::optional<testing::RawPeer> near_end_, far_end_;
};

TEST_F(TunnelTest, CarriesBothDirectionsPastDeadAndSilentServers) {
  ASSERT_EQ(Connect({{dead_, silent_, entry_}}, target_), absl::OkStatus());
  const std::string large(3 * io::Connection::kHighWaterBytes, 'x');
  near_end_->Send(large);
  near_end_->CloseWrite();
  clock_.Advance(std::chrono::hours(1));
  EXPECT_EQ(far_end_->Take().size(), large.size());
  EXPECT_TRUE(far_end_->ended());
  far_end_->Send("answer");
  far_end_->CloseWrite();
  clock_.Advance(std::chrono::seconds(1));
  EXPECT_EQ(near_end_->Take(), "answer");
  EXPECT_TRUE(near_end_->ended());
  EXPECT_EQ(server_.tunnels(), 0);
}

TEST_F(TunnelTest, EndsWithItsClient) {
  ASSERT_EQ(Connect({{entry_}}, target_), absl::OkStatus());
  near_end_->Drop();
  clock_.Advance(std::chrono::seconds(1));
  EXPECT_TRUE(far_end_->ended());
  far_end_->Drop();
  clock_.Advance(std::chrono::minutes(6));
  EXPECT_EQ(server_.tunnels(), 0);
}

TEST_F(TunnelTest, ReportsARefusalWithoutWaitingForOtherServers) {
  EXPECT_EQ(Connect({{entry_, silent_}}, dead_).code(),
            absl::StatusCode::kUnavailable);
  login_ = "wrong";
  EXPECT_EQ(
      Connect({{entry_, silent_}}, target_),
      absl::UnauthenticatedError("through 203.0.113.1:5050: wrong login"));
  EXPECT_FALSE(far_end_.has_value());
  EXPECT_TRUE(held_.empty());
}

TEST_F(TunnelTest, AsksOneAddressAgainIfItsServerIsNotReady) {
  unready_ = 2;
  EXPECT_EQ(Connect({{entry_}}, target_), absl::OkStatus());
  unready_ = 100;
  EXPECT_EQ(Connect({{entry_}}, target_),
            absl::UnavailableError("through 203.0.113.1:5050: later"));
}

TEST_F(TunnelTest, TwoLoginsCannotLockOutAThird) {
  std::list<testing::RawPeer> clients;
  const auto open = [&](const char* login) {
    const auto connector =
        network_.Connect(entry_, std::chrono::seconds(1), [&](auto connection) {
          clients.emplace_back(*std::move(connection))
              .Send(absl::StrCat("CONNECT ", silent_.ToString(),
                                 " HTTP/1.1\r\nHost: a\r\nAuthorization: ",
                                 login, "\r\n\r\n"));
        });
    clock_.Advance(std::chrono::seconds(1));
    return clients.back().Take().starts_with("HTTP/1.1 200");
  };
  for (const char* login : {"ann", "bob"}) {
    for (size_t i = 0; i < TunnelServer::kMaxTunnelsPerLogin; ++i)
      ASSERT_TRUE(open(login));
    EXPECT_FALSE(open(login));
  }
  EXPECT_TRUE(open("admin"));
  EXPECT_FALSE(open("bob"));
  EXPECT_EQ(server_.tunnels(), TunnelServer::kMaxTunnels);
}

TEST_F(TunnelTest, IsUsedOnlyIfTheDirectWayFails) {
  ASSERT_EQ(Connect({.servers = {entry_}, .direct = &network_}, target_),
            absl::OkStatus());
  EXPECT_EQ(server_.tunnels(), 0);
  testing::FakeNetwork behind_firewall(&clock_);
  ASSERT_EQ(Connect({.servers = {entry_}, .direct = &behind_firewall}, target_),
            absl::OkStatus());
  EXPECT_EQ(server_.tunnels(), 1);
}

}  // namespace
}  // namespace quorate::http
