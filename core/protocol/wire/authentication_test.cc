#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/testing/fakes.h"
#include "core/protocol/link/authenticator.h"
#include "core/protocol/link/challenge.h"
#include "core/protocol/link/frame.h"
#include "core/protocol/link/port.h"

namespace quorate::wire {
namespace {

using http::testing::FakeClock;
using http::testing::FakeNetwork;
using testing::HasSubstr;
using testing::Not;

struct FakeAuthenticator final : Authenticator {
  explicit FakeAuthenticator(uint64_t seed) : nonces(seed) {}

  std::optional<crypto::Credential> Own(Purpose) override { return own; }
  bool Checks(Purpose) override { return !known.empty(); }
  std::vector<crypto::Verifier> Verifiers(
      Purpose, const std::string& principal) override {
    return known[principal];
  }
  bool Required(Purpose) override { return required; }
  io::Random& random() override { return nonces; }

  void Accept(const std::string& principal, const std::string& secret) {
    known[principal].push_back(
        crypto::MakeVerifier(secret, "salt of " + secret));
  }

  std::optional<crypto::Credential> own;
  std::map<std::string, std::vector<crypto::Verifier>> known;
  bool required = false;
  io::SeededRandom nonces;
};

class LinkAuthenticationTest : public testing::Test,
                               public Dialer::Listener,
                               public Link::Listener {
 protected:
  // Returns the principal that the acceptor sees, or the dialer's refusal.
  std::string Connect() {
    dialer_.reset();
    link_.reset();
    port_.reset();
    port_ = *OpenPort(clock_, network_, address_,
                      {.on_link =
                           [this](std::unique_ptr<Link> link) {
                             link_ = std::move(link);
                             link_->Start(this);
                           },
                       .handshake =
                           [this](const Handshake&) {
                             return Handshake{.authenticator = &server_};
                           }});
    dialer_ = NewDialer(
        clock_, network_, address_,
        [this] { return Handshake{.authenticator = &client_}; }, {}, 1, this);
    clock_.Run();
    return dialer_->up() ? "up as '" + link_->peer().principal + "'" : refusal_;
  }

  void OnUp(const Handshake&) override {}
  void OnDown(const absl::Status&) override {}
  void OnClosed(const absl::Status&) override {}
  void OnMessage(absl::string_view payload) override {
    messages_.emplace_back(payload);
  }
  void OnRefused(const absl::Status& reason) override {
    refusal_ = std::string(reason.message());
  }

  const io::Endpoint address_{"10.0.0.1", 5050};
  FakeClock clock_;
  FakeNetwork network_{&clock_};
  FakeAuthenticator client_{1}, server_{2};
  std::string refusal_;
  std::vector<std::string> messages_;
  std::unique_ptr<Link> link_;
  std::unique_ptr<Port> port_;
  std::unique_ptr<Dialer> dialer_;
};

TEST_F(LinkAuthenticationTest, TheRightSecretOpensTheLink) {
  server_.Accept("agent", "secret");
  server_.required = client_.required = true;
  client_.own = {"agent", "secret"};
  ASSERT_EQ(Connect(), "up as 'agent'");
  dialer_->Send("ping");
  dialer_->Send("");
  clock_.Run();
  link_->Send("pong");
  clock_.Run();
  EXPECT_THAT(messages_, testing::ElementsAre("ping", "", "pong"));
}

TEST_F(LinkAuthenticationTest, EverySecretOfARotationWorks) {
  server_.Accept("agent", "old");
  server_.Accept("agent", "new");
  for (const char* secret : {"old", "new"}) {
    client_.own = {"agent", secret};
    EXPECT_EQ(Connect(), "up as 'agent'");
  }
}

TEST_F(LinkAuthenticationTest, AWrongCredentialIsRefusedEvenIfOptional) {
  server_.Accept("agent", "secret");
  for (const crypto::Credential& wrong :
       {crypto::Credential{"agent", "guess"}, {"nobody", "secret"}}) {
    client_.own = wrong;
    EXPECT_THAT(Connect(), HasSubstr("or wrong secret"));
    EXPECT_EQ(link_, nullptr);
  }
}

TEST_F(LinkAuthenticationTest, AnAnonymousDialerIsRefusedOnlyIfRequired) {
  server_.Accept("agent", "secret");
  EXPECT_EQ(Connect(), "up as ''");
  server_.required = true;
  EXPECT_THAT(Connect(), HasSubstr("authentication is required"));
  EXPECT_EQ(link_, nullptr);
}

TEST_F(LinkAuthenticationTest, AnAnonymousAcceptorIsRefusedOnlyIfRequired) {
  client_.own = {"agent", "secret"};
  EXPECT_EQ(Connect(), "up as ''");
  client_.required = true;
  EXPECT_THAT(Connect(), HasSubstr("does not authenticate itself"));
}

TEST_F(LinkAuthenticationTest, TheAcceptorMustProveItselfToo) {
  server_.Accept("agent", "secret");
  server_.known["agent"][0].server_key = "not derived from the secret";
  client_.own = {"agent", "secret"};
  EXPECT_THAT(Connect(), HasSubstr("could not prove"));
}

TEST_F(LinkAuthenticationTest, IterationsAreBoundedOnBothSides) {
  server_.Accept("agent", "secret");
  client_.own = {"agent", "secret"};
  for (const uint32_t iterations : {0U, 1U, crypto::kMaxIterations + 1}) {
    server_.known["agent"][0].iterations = iterations;
    EXPECT_THAT(Connect(), HasSubstr("out of bounds"));
  }
}

TEST_F(LinkAuthenticationTest, AProofIsGoodForOneExchangeAndOneTlsSession) {
  server_.Accept("agent", "the secret");
  client_.own = {"agent", "the secret"};
  Challenge dialer(&client_, Purpose::kAgent, "session 1");
  Challenge acceptor(&server_, Purpose::kAgent, "session 1");
  const std::string offer = dialer.Offer(EncodeHandshake({}));
  const std::string answer = *acceptor.Answer(offer, EncodeHandshake({}));
  const std::string proof = *dialer.OnFrame(answer);
  EXPECT_THAT(offer + proof, Not(HasSubstr("the secret")));
  // An offer is also a valid handshake.
  EXPECT_TRUE(DecodeHandshake(offer).ok());

  Challenge replayed(&server_, Purpose::kAgent, "session 1");
  ASSERT_TRUE(replayed.Answer(offer, EncodeHandshake({})).ok());
  EXPECT_FALSE(replayed.OnFrame(proof).ok());

  server_.nonces = io::SeededRandom(2);
  Challenge relayed(&server_, Purpose::kAgent, "session 2");
  ASSERT_EQ(*relayed.Answer(offer, EncodeHandshake({})), answer);
  EXPECT_FALSE(relayed.OnFrame(proof).ok());

  EXPECT_TRUE(acceptor.OnFrame(proof).ok());
}

TEST(FrameSignerTest, AcceptsOnlyTheNextFrameOfItsDirection) {
  FrameSigner signer("key", true);
  const std::string first = signer.Sign("one");
  const std::string second = signer.Sign("two");
  const auto accepts = [](FrameSigner verifier,
                          const std::vector<std::string>& frames) {
    for (absl::string_view frame : frames) {
      if (!verifier.Verify(&frame)) return false;
    }
    return true;
  };
  EXPECT_TRUE(accepts({"key", true}, {first, second}));
  EXPECT_FALSE(accepts({"key", true}, {second}));
  EXPECT_FALSE(accepts({"key", true}, {first, first}));
  EXPECT_FALSE(accepts({"key", true}, {"x" + first.substr(1)}));
  EXPECT_FALSE(accepts({"key", true}, {"short"}));
  EXPECT_FALSE(accepts({"key", false}, {first}));
  EXPECT_FALSE(accepts({"other", true}, {first}));
}

}  // namespace
}  // namespace quorate::wire
