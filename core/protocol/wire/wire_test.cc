#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "core/base/http/testing/fakes.h"
#include "core/protocol/link/frame.h"
#include "core/protocol/link/link.h"
#include "core/protocol/link/port.h"

namespace quorate::wire {
namespace {

using http::testing::FakeClock;
using http::testing::FakeNetwork;
using http::testing::RawPeer;
using std::chrono::seconds;

const io::Endpoint kServer{"10.0.0.1", 5050};

TEST(Frame, AnySplitGivesTheSamePayloads) {
  const std::string stream = EncodeFrame("one") + EncodeFrame("") +
                             EncodeFrame(std::string(1000, 'x'));
  for (size_t piece = 1; piece < 40; ++piece) {
    FrameDecoder decoder;
    std::vector<std::string> got;
    for (size_t at = 0; at < stream.size(); at += piece) {
      decoder.Add(absl::string_view(stream).substr(at, piece));
      absl::string_view payload;
      while (*decoder.Next(&payload)) got.emplace_back(payload);
    }
    EXPECT_EQ(got,
              (std::vector<std::string>{"one", "", std::string(1000, 'x')}));
  }
}

TEST(Frame, EveryFlippedBitIsNoticed) {
  const std::string good = EncodeFrame("payload");
  for (size_t bit = 0; bit < good.size() * 8; ++bit) {
    std::string bad = good;
    bad[bit / 8] = static_cast<char>(bad[bit / 8] ^ (1 << (bit % 8)));
    FrameDecoder decoder;
    decoder.Add(bad);
    absl::string_view payload;
    auto next = decoder.Next(&payload);
    // A length that grew waits for more; everything else is an error.
    EXPECT_TRUE(!next.ok() || !*next) << bit;
  }
}

TEST(Frame, BoundsTheLength) {
  FrameDecoder decoder(10);
  decoder.Add(EncodeFrame(std::string(11, 'x')).substr(0, 8));
  absl::string_view payload;
  EXPECT_EQ(decoder.Next(&payload).status().code(),
            absl::StatusCode::kDataLoss);
}

// Records the callbacks that it receives.
struct Recorder final : public Dialer::Listener, public Link::Listener {
  void OnUp(const Handshake& peer) override {
    log += "up " + peer.node_id + ";";
  }
  void OnDown(const absl::Status&) override { log += "down;"; }
  void OnRefused(const absl::Status& reason) override {
    refusal = std::string(reason.message());
  }
  void OnMessage(absl::string_view payload) override {
    log += "message " + std::string(payload) + ";";
  }
  void OnClosed(const absl::Status&) override { log += "closed;"; }
  std::string log;
  std::string refusal;
};

class WireTest : public testing::Test {
 protected:
  WireTest() { Open(); }

  void Open() {
    auto port = OpenPort(
        clock_, network_, kServer,
        {.on_http =
             [this](std::unique_ptr<io::Connection> connection,
                    std::string first) {
               http_first_ = std::move(first);
               http_ = std::move(connection);
             },
         .on_link =
             [this](std::unique_ptr<Link> link) {
               link_ = std::move(link);
               link_->Start(&server_);
             },
         .handshake = [this](const Handshake&) -> absl::StatusOr<Handshake> {
           return Handshake{.versions = versions_,
                            .cluster_id = cluster_,
                            .node_id = "server"};
         }});
    ASSERT_TRUE(port.ok());
    port_ = *std::move(port);
  }

  std::unique_ptr<Dialer> Dial(std::string cluster, Versions versions = {},
                               Dialer::Options options = {}) {
    return NewDialer(
        clock_, network_, kServer,
        [cluster, versions] {
          return Handshake{
              .versions = versions, .cluster_id = cluster, .node_id = "client"};
        },
        options, 1, &client_);
  }

  std::unique_ptr<RawPeer> Connect() {
    std::unique_ptr<RawPeer> peer;
    auto connector = network_.Connect(
        kServer, seconds(1),
        [&](absl::StatusOr<std::unique_ptr<io::Connection>> connection) {
          peer = std::make_unique<RawPeer>(*std::move(connection));
        });
    clock_.Run();
    return peer;
  }

  FakeClock clock_;
  FakeNetwork network_{&clock_};
  std::string cluster_ = "cluster-one";
  Versions versions_;
  std::string http_first_;
  std::unique_ptr<io::Connection> http_;
  Recorder server_;
  Recorder client_;
  std::unique_ptr<Link> link_;
  std::unique_ptr<Port> port_;
};

TEST_F(WireTest, MessagesBothWays) {
  auto dialer = Dial("cluster-one");
  clock_.Advance(seconds(1));
  ASSERT_TRUE(dialer->up());
  EXPECT_EQ(link_->peer().node_id, "client");
  EXPECT_TRUE(dialer->Send("ping"));
  EXPECT_TRUE(link_->Send("pong"));
  clock_.Run();
  EXPECT_EQ(server_.log, "message ping;");
  EXPECT_EQ(client_.log, "up server;message pong;");
}

TEST_F(WireTest, AMessageThatIsTooLargeIsDropped) {
  auto dialer = Dial("cluster-one");
  clock_.Advance(seconds(1));
  EXPECT_FALSE(dialer->Send(std::string(kMaxFrameBytes + 1, 'x')));
  EXPECT_TRUE(dialer->Send("small"));
  clock_.Run();
  EXPECT_EQ(server_.log, "message small;");
  EXPECT_TRUE(dialer->up());
}

TEST_F(WireTest, ANodeWithoutAClusterMayTalkToAny) {
  auto dialer = Dial("");
  clock_.Advance(seconds(1));
  EXPECT_TRUE(dialer->up());
}

TEST_F(WireTest, RefusesAnotherCluster) {
  auto dialer = Dial("cluster-two");
  clock_.Advance(seconds(10));
  EXPECT_FALSE(dialer->up());
  EXPECT_EQ(link_, nullptr);
  EXPECT_EQ(client_.log, "");
  EXPECT_THAT(client_.refusal,
              testing::HasSubstr("belongs to another cluster"));
  // The other is gone, and ours is back.
  cluster_ = "cluster-two";
  clock_.Advance(seconds(10));
  EXPECT_TRUE(dialer->up());
  EXPECT_EQ(client_.refusal, "");
}

TEST_F(WireTest, SpeaksTheHighestVersionInCommon) {
  struct Case {
    Versions client, server;
    uint32_t common;
  };
  for (const Case& c : {Case{{1, 1}, {1, 1}, 1}, Case{{1, 2}, {1, 1}, 1},
                        Case{{1, 2}, {2, 5}, 2}, Case{{3, 7}, {1, 9}, 7},
                        Case{{1, 1}, {2, 3}, 0}, Case{{4, 5}, {2, 3}, 0}}) {
    link_.reset();
    versions_ = c.server;
    auto dialer = Dial("cluster-one", c.client);
    clock_.Advance(seconds(1));
    EXPECT_EQ(dialer->version(), c.common);
    EXPECT_EQ(link_ == nullptr ? 0 : link_->version(), c.common);
    EXPECT_EQ(dialer->up(), c.common != 0);
  }
}

// Sends a greeting and a handshake, and then the start of a frame of `bytes`.
std::unique_ptr<RawPeer> StallInFrame(FakeClock& clock, FakeNetwork& network,
                                      Purpose purpose, size_t bytes) {
  std::unique_ptr<RawPeer> peer;
  const auto connector = network.Connect(kServer, seconds(1), [&](auto made) {
    peer = std::make_unique<RawPeer>(*std::move(made));
  });
  clock.Run();
  peer->Send(std::string(kGreeting) +
             EncodeFrame(EncodeHandshake({.purpose = purpose})));
  clock.Run();
  // The header of a frame of 64 MiB.
  peer->Send(std::string("\0\0\0\4\0\0\0\0", 8) + std::string(bytes, 'x'));
  clock.Run();
  return peer;
}

TEST_F(WireTest, DetectorMaySendOnlySmallFrames) {
  EXPECT_TRUE(StallInFrame(clock_, network_, Purpose::kDetector, 1)->ended());
}

TEST_F(WireTest, LinksShareOneBudgetAndTheOldestStalledOneIsClosed) {
  std::vector<std::unique_ptr<RawPeer>> peers;
  std::vector<std::unique_ptr<Link>> links;
  for (int i = 0; i < 5; ++i) {
    peers.push_back(StallInFrame(clock_, network_, Purpose::kAgent, 52 << 20));
    links.push_back(std::move(link_));
  }
  EXPECT_TRUE(peers[0]->ended());
  EXPECT_FALSE(peers[1]->ended());
  EXPECT_EQ(server_.log, "closed;");
  EXPECT_FALSE(links[0]->Send("late"));
  EXPECT_TRUE(links[4]->Send("served"));
}

TEST_F(WireTest, VersionErrorNamesTheSideToUpgrade) {
  EXPECT_EQ(CommonVersion({2, 3}, {1, 1}).status().message(),
            "the peer speaks version 1 of the protocol, this program the "
            "versions 2 to 3: upgrade the peer to a release that speaks "
            "version 2; one that speaks version 1 as well can be rolled out "
            "node by node");
  versions_ = {3, 4};
  auto dialer = Dial("cluster-one", {1, 2});
  clock_.Advance(seconds(1));
  EXPECT_THAT(client_.refusal,
              testing::HasSubstr("upgrade this program to a release that "
                                 "speaks version 3"));
}

TEST_F(WireTest, LinksWithThePreviousReleaseInBothDirections) {
  constexpr Versions kOfRelease35{1, 4};
  for (const bool dials : {true, false}) {
    versions_ = dials ? kOfRelease35 : Versions();
    auto dialer = Dial("cluster-one", dials ? Versions() : kOfRelease35);
    clock_.Advance(seconds(1));
    EXPECT_EQ(dialer->version(), 4u);
  }
}

TEST_F(WireTest, TheRefusalOfAnOlderReleaseNamesTheUpgradePath) {
  versions_ = {1, 3};
  auto dialer = Dial("cluster-one");
  clock_.Advance(seconds(1));
  EXPECT_FALSE(dialer->up());
  EXPECT_THAT(client_.refusal,
              testing::HasSubstr("older than 3.5. Upgrade every host to "
                                 "Quorate 3.5 first, or stop Quorate"));
}

TEST_F(WireTest, ARangeThatIsNoneIsNoHandshake) {
  EXPECT_FALSE(DecodeHandshake(EncodeHandshake({.versions = {2, 1}})).ok());
}

TEST_F(WireTest, DialsAgainAfterALoss) {
  auto dialer = Dial("cluster-one");
  clock_.Advance(seconds(1));
  link_.reset();
  clock_.Advance(seconds(3));
  EXPECT_TRUE(dialer->up());
  EXPECT_EQ(client_.log, "up server;down;up server;");
}

// One that was good is not waited for, so that a broken connection is not taken
// for a dead peer.
TEST_F(WireTest, MayDialAtOnceAfterALongLink) {
  auto dialer = Dial("cluster-one", {}, {.redials_at_once = true});
  clock_.Advance(seconds(10));
  for (const bool good : {true, false}) {
    link_.reset();
    clock_.Run();
    EXPECT_EQ(dialer->up(), good);
  }
}

TEST_F(WireTest, HttpAndLinksShareThePort) {
  auto peer = Connect();
  peer->Send("GET / HTTP/1.1\r\n");
  clock_.Run();
  ASSERT_NE(http_, nullptr);
  EXPECT_EQ(http_first_, "GET / HTTP/1.1\r\n");
}

TEST_F(WireTest, AGreetingInPiecesIsALink) {
  auto peer = Connect();
  const std::string hello = std::string(kGreeting) +
                            EncodeFrame(EncodeHandshake({.node_id = "slow"})) +
                            EncodeFrame("early");
  for (char c : hello) {
    peer->Send(std::string(1, c));
    clock_.Run();
  }
  ASSERT_NE(link_, nullptr);
  EXPECT_EQ(link_->peer().node_id, "slow");
  EXPECT_EQ(server_.log, "message early;");
}

TEST_F(WireTest, GarbageAfterTheGreetingClosesTheConnection) {
  for (const char* garbage :
       {"\xff\xff\xff\xff\xff\xff\xff\xff", "\1\0\0\0\0\0\0\0x"}) {
    auto peer = Connect();
    peer->Send(std::string(kGreeting) + std::string(garbage, 9));
    clock_.Run();
    EXPECT_TRUE(peer->ended());
    EXPECT_EQ(link_, nullptr);
  }
}

TEST_F(WireTest, ABadFrameEndsTheLink) {
  auto peer = Connect();
  peer->Send(std::string(kGreeting) + EncodeFrame(EncodeHandshake({})));
  clock_.Run();
  ASSERT_NE(link_, nullptr);
  std::string bad = EncodeFrame("message");
  bad.back() = 'X';
  peer->Send(bad + EncodeFrame("after"));
  clock_.Run();
  EXPECT_EQ(server_.log, "closed;");
}

TEST_F(WireTest, ASilentConnectionIsKeptForHttp) {
  auto peer = Connect();
  clock_.Advance(seconds(11));
  EXPECT_NE(http_, nullptr);
  EXPECT_FALSE(peer->ended());
}

TEST_F(WireTest, AHandshakeMustEndInTime) {
  auto peer = Connect();
  peer->Send(kGreeting);
  clock_.Advance(seconds(9));
  EXPECT_FALSE(peer->ended());
  clock_.Advance(seconds(2));
  EXPECT_TRUE(peer->ended());
}

}  // namespace
}  // namespace quorate::wire
