// The simulated network and its faults, beyond what contract_test.cc shows.

#include "sim/world/network.h"

#include <memory>
#include <optional>
#include <string>

#include "gtest/gtest.h"
#include "sim/tests/support/talk.h"
#include "sim/world/machine.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

TEST(NetworkTest, AShortCutDelaysWhatIsSent) {
  Talk talk(1);
  talk.network.Cut("10.0.0.1", "10.0.0.2");
  talk.client_end->Write("hello");
  talk.world.RunFor(2s);
  EXPECT_EQ(talk.server_sink.received, "");
  talk.network.ClearAllFaults();
  talk.world.RunFor(2s);
  EXPECT_EQ(talk.server_sink.received, "hello");
  EXPECT_FALSE(talk.client_sink.closed);
  EXPECT_EQ(talk.Count(Fault::kSegmentStalled), 1);
  EXPECT_EQ(talk.Count(Fault::kOneWayCut), 1);
  EXPECT_EQ(talk.Count(Fault::kLinkFlapped), 1);
}

NetworkOptions Patient() {
  NetworkOptions patient;
  patient.min_stall = patient.max_stall = 60s;
  return patient;
}

// TCP sends again after 0.2, 0.6, 1.4, 3, 6.2, 12.6 and 25.4 s.
TEST(NetworkTest, AfterALongCutItStaysSilentAboutAsLong) {
  for (const bool both : {false, true}) {
    Talk talk(1, Patient());
    talk.network.Cut("10.0.0.1", "10.0.0.2");
    if (both) talk.network.Cut("10.0.0.2", "10.0.0.1");
    talk.client_end->Write("hello");
    talk.world.RunFor(13s);
    talk.network.ClearAllFaults();
    // This changes nothing: the kernel still waits for the first
    // acknowledgement.
    talk.client_end->Write(" again");
    talk.world.RunFor(5s);
    EXPECT_EQ(talk.server_sink.received, "");
    talk.world.RunFor(8s);
    EXPECT_EQ(talk.server_sink.received, "hello again");
    EXPECT_FALSE(talk.client_sink.closed);
    talk.network.Cut("10.0.0.1", "10.0.0.2");
    talk.client_end->Write("!");
    talk.world.RunFor(1s);
    talk.network.ClearAllFaults();
    talk.world.RunFor(1s);
    EXPECT_EQ(talk.server_sink.received, "hello again!");
  }
}

// Only the peer's host has to answer. Its process may be paused as long as the
// window has room.
TEST(NetworkTest, AnUrgentConnectionBreaksSoonerWithASilentHost) {
  for (const bool back : {false, true}) {
    Talk talk(1, Patient());
    talk.client_end->Prioritize();
    talk.server.Pause();
    talk.client_end->Write("hello");
    talk.world.RunFor(20s);
    EXPECT_FALSE(talk.client_sink.closed);
    talk.network.Cut(back ? "10.0.0.2" : "10.0.0.1",
                     back ? "10.0.0.1" : "10.0.0.2");
    talk.client_end->Write("hello?");
    talk.world.RunFor(2900ms);
    EXPECT_FALSE(talk.client_sink.closed);
    talk.world.RunFor(200ms);
    EXPECT_TRUE(talk.client_sink.closed);
  }
}

TEST(NetworkTest, AnUrgentConnectionWaitsNoLongerForRoomOrForAClog) {
  for (const bool clogged : {false, true}) {
    Talk talk(1, Patient());
    talk.world.RunFor(20s);
    talk.client_end->Write("hel");
    talk.client_end->Prioritize();
    talk.client_end->Write("lo");
    talk.world.RunFor(20s);
    ASSERT_FALSE(talk.client_sink.closed);
    if (clogged) {
      talk.network.Clog("10.0.0.1", "10.0.0.2", 10s);
    } else {
      talk.server.Pause();
    }
    talk.client_end->Write(std::string(1 << 20, 'x'));
    talk.world.RunFor(2900ms);
    EXPECT_FALSE(talk.client_sink.closed);
    talk.world.RunFor(200ms);
    EXPECT_TRUE(talk.client_sink.closed);
  }
}

// Data from the other end also acknowledges what that end has received.
TEST(NetworkTest, AnySegmentAfterACutAcknowledges) {
  NetworkOptions hasty = Patient();
  hasty.min_stall = hasty.max_stall = 3s;
  Talk talk(1, hasty);
  talk.network.Cut("10.0.0.2", "10.0.0.1");
  talk.client_end->Write("request");
  talk.world.RunFor(2s);
  ASSERT_EQ(talk.server_sink.received, "request");
  talk.network.ClearAllFaults();
  talk.server_end->Write("response");
  talk.world.RunFor(10s);
  EXPECT_EQ(talk.client_sink.received, "response");
  EXPECT_FALSE(talk.client_sink.closed);
}

TEST(NetworkTest, ALongCutBreaksBothEnds) {
  Talk talk(1);
  talk.network.Cut("10.0.0.1", "10.0.0.2");
  talk.client_end->Write("hello");
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return talk.client_sink.closed.has_value(); }, 31s));
  EXPECT_EQ(talk.server_sink.received, "");
  EXPECT_GE(talk.world.elapsed(), talk.network.options().min_stall);
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
  // The other end, which sent nothing, finds out later.
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return talk.server_sink.closed.has_value(); }, 31s));
  EXPECT_EQ(talk.Count(Fault::kConnectionBroken), 1);
}

TEST(NetworkTest, ConnectingOverACutTimesOut) {
  for (const bool back : {false, true}) {
    Talk talk(1);
    talk.network.Cut(back ? "10.0.0.2" : "10.0.0.1",
                     back ? "10.0.0.1" : "10.0.0.2");
    absl::Status status;
    auto connector = talk.client.network().Connect(
        {"10.0.0.2", 80}, 3s, [&](auto result) { status = result.status(); });
    talk.world.RunFor(4s);
    EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
  }
}

TEST(NetworkTest, ConnectingOutlastsAShortCut) {
  Talk talk(1);
  talk.network.Cut("10.0.0.1", "10.0.0.2");
  absl::Status status = absl::UnknownError("not yet");
  auto connector = talk.client.network().Connect(
      {"10.0.0.2", 80}, 5s, [&](auto result) { status = result.status(); });
  talk.world.RunFor(500ms);
  talk.network.ClearAllFaults();
  talk.world.RunFor(600ms);
  EXPECT_TRUE(status.ok()) << status;
}

// Data arrives although no acknowledgement returns. The sender cannot know
// that, and eventually gives up.
TEST(NetworkTest, OneDirectionMayBeDead) {
  Talk talk(1);
  talk.network.Cut("10.0.0.2", "10.0.0.1");
  talk.client_end->Write("hello");
  talk.server_end->Write("lost");
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "hello");
  EXPECT_EQ(talk.client_sink.received, "");
  EXPECT_EQ(talk.Count(Fault::kOneWayCut), 2);
  talk.client_end->Write(", ping");
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "hello, ping");
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return talk.client_sink.closed.has_value(); }, 31s));
  EXPECT_GE(talk.world.elapsed(), talk.network.options().min_stall);
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return talk.server_sink.closed.has_value(); }, 31s));
}

TEST(NetworkTest, WithoutAnswersAWindowIsSentAndNoMore) {
  Talk talk(1, Patient());
  talk.network.Cut("10.0.0.2", "10.0.0.1");
  const std::string much(1 << 20, 'x');
  talk.client_end->Write(much);
  talk.world.RunFor(10s);
  const size_t window = talk.server_sink.received.size();
  EXPECT_GT(window, 0u);
  EXPECT_LT(window, much.size());
  EXPECT_EQ(talk.client_end->queued_bytes(), much.size() - window);
  talk.world.RunFor(10s);
  EXPECT_EQ(talk.server_sink.received.size(), window);
  talk.network.ClearAllFaults();
  talk.world.RunFor(10s);
  EXPECT_EQ(talk.server_sink.received, much);
  EXPECT_FALSE(talk.client_sink.closed);
}

TEST(NetworkTest, AFullWindowIsNotCutIntoEverSmallerSegments) {
  NetworkOptions options;
  options.split_probability = 0.5;
  Talk talk(1, options);
  const std::string much(8 << 20, 'x');
  const uint64_t events = talk.world.events();
  talk.client_end->Write(much);
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return talk.server_sink.received.size() == much.size(); }, 60s));
  EXPECT_LT(talk.world.events() - events, much.size() / 200);
}

// A cut breaks nothing while no data is sent.
TEST(NetworkTest, AnIdleConnectionSurvivesADeadDirection) {
  Talk talk(1);
  talk.network.Cut("10.0.0.2", "10.0.0.1");
  talk.world.RunFor(60s);
  talk.network.ClearAllFaults();
  talk.client_end->Write("hello");
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "hello");
  EXPECT_FALSE(talk.client_sink.closed);
}

TEST(NetworkTest, LatencyAndSpikes) {
  NetworkOptions options;
  options.latency = 10ms;
  options.jitter = 0ms;
  options.split_probability = 0;
  Talk talk(1, options);
  const io::Instant sent = talk.world.now();
  talk.client_end->Write("x");
  EXPECT_TRUE(talk.world.RunUntil(
      [&] { return !talk.server_sink.received.empty(); }, 1s));
  EXPECT_EQ(talk.world.now() - sent, 10ms);
}

TEST(NetworkTest, AKilledPeerResetsAndALostHostIsSilent) {
  Talk killed(1);
  killed.server.Run([&] { killed.server_end->Write("last words"); });
  killed.world.RunFor(100ms);
  // Its memory is the process'; here the test holds it.
  killed.server.Kill();
  killed.server_end.reset();
  EXPECT_EQ(killed.client_sink.received, "last words");

  Talk lost(1);
  lost.b.LosePower();
  lost.server_end.reset();
  lost.acceptor.reset();
  lost.world.RunFor(4s);
  EXPECT_FALSE(lost.client_sink.closed);
  lost.world.RunFor(30s);
  EXPECT_TRUE(lost.client_sink.closed);
}

TEST(NetworkTest, AMachineWithoutPowerSendsNothingAgain) {
  for (const bool closed_before : {false, true}) {
    for (const io::Duration before : {0ms, 1000ms}) {
      Talk talk(1, Patient());
      talk.network.Cut("10.0.0.2", "10.0.0.1");
      talk.server_end->Write("stalled");
      if (closed_before) talk.server_end.reset();
      talk.world.RunFor(before);
      talk.b.LosePower();
      talk.server_end.reset();
      talk.acceptor.reset();
      talk.world.RunFor(1s);
      talk.b.Boot();
      talk.network.ClearAllFaults();
      talk.world.RunFor(50s);
      EXPECT_FALSE(talk.client_sink.closed);
      talk.world.RunFor(60s);
      EXPECT_TRUE(talk.client_sink.closed);
      EXPECT_EQ(talk.client_sink.received, "");
    }
  }
}

TEST(NetworkTest, AMachineThatHasBootedResetsWhatItDoesNotKnow) {
  Talk talk(1, Patient());
  talk.b.LosePower();
  talk.server_end.reset();
  talk.acceptor.reset();
  talk.b.Boot();
  talk.network.Cut("10.0.0.2", "10.0.0.1");
  talk.client_end->Write("still there?");
  talk.world.RunFor(1s);
  EXPECT_FALSE(talk.client_sink.closed);
  talk.network.ClearAllFaults();
  talk.world.RunFor(5s);
  EXPECT_TRUE(talk.client_sink.closed);
}

// Latency that is the same for every segment.
NetworkOptions Steady() {
  NetworkOptions options;
  options.latency = 10ms;
  options.jitter = 0ms;
  options.split_probability = 0;
  return options;
}

constexpr char kA[] = "10.0.0.1";
constexpr char kB[] = "10.0.0.2";

// How long a message of the client takes.
io::Duration TimeOf(Talk& talk, const std::string& message) {
  const io::Instant sent = talk.world.now();
  const size_t before = talk.server_sink.received.size();
  talk.client_end->Write(message);
  EXPECT_TRUE(talk.world.RunUntil(
      [&] {
        return talk.server_sink.received.size() == before + message.size();
      },
      300s));
  return talk.world.now() - sent;
}

TEST(LinkTest, ASpikeIsCounted) {
  NetworkOptions options = Steady();
  options.spike_probability = 1;
  options.spike = 100ms;
  Talk talk(1, options);
  const uint64_t before = talk.Count(Fault::kLatencySpike);
  EXPECT_GT(TimeOf(talk, "x"), 10ms);
  EXPECT_EQ(talk.Count(Fault::kLatencySpike), before + 1);
}

TEST(LinkTest, LatencyIsAddedInOneDirection) {
  Talk talk(1, Steady());
  talk.network.SetLink(kB, kA, {.latency = 1s});
  EXPECT_EQ(TimeOf(talk, "x"), 10ms);
  talk.network.SetLink(kA, kB, {.latency = 1s});
  EXPECT_EQ(TimeOf(talk, "x"), 1010ms);
  talk.network.SetLink(kA, kB, {});
  EXPECT_EQ(TimeOf(talk, "x"), 10ms);
}

TEST(LinkTest, WhatIsLostIsRepeatedAfterATimeThatDoubles) {
  Talk talk(1, Steady());
  talk.network.SetLink(kA, kB, {.loss = 0.3});
  bool twice = false;
  for (int i = 0; i < 200; ++i) {
    const uint64_t before = talk.Count(Fault::kSegmentStalled);
    const io::Duration time = TimeOf(talk, "x");
    const uint64_t lost = talk.Count(Fault::kSegmentStalled) - before;
    EXPECT_EQ(time, 10ms + 200ms * ((1 << lost) - 1));
    twice = twice || lost == 2;
  }
  EXPECT_TRUE(twice);
  EXPECT_GT(talk.Count(Fault::kSegmentStalled), 40);
  EXPECT_LT(talk.Count(Fault::kSegmentStalled), 140);
}

TEST(LinkTest, WhatIsBehindALostSegmentWaitsAndKeepsItsPlace) {
  Talk talk(1, Steady());
  talk.network.SetLink(kA, kB, {.loss = 0.3});
  std::string all;
  for (char c = 'a'; c <= 'z'; ++c) {
    talk.client_end->Write(std::string(1, c));
    all += c;
    talk.world.RunFor(1ms);
  }
  talk.world.RunFor(300s);
  EXPECT_EQ(talk.server_sink.received, all);
}

TEST(LinkTest, ASlowLinkTakesTimeForEachByte) {
  Talk talk(1, Steady());
  talk.network.SetLink(kA, kB, {.bytes_per_second = 1000});
  EXPECT_EQ(TimeOf(talk, std::string(1960, 'x')), 2010ms);
  // The second waits for the first.
  talk.client_end->Write(std::string(1960, 'x'));
  talk.client_end->Write(std::string(960, 'x'));
  talk.world.RunFor(3009ms);
  EXPECT_EQ(talk.server_sink.received.size(), 2 * 1960);
  talk.world.RunFor(1ms);
  EXPECT_EQ(talk.server_sink.received.size(), 2 * 1960 + 960);
  EXPECT_EQ(talk.Count(Fault::kSlowLink), 1);
}

TEST(LinkTest, AClogBreaksNothing) {
  Talk talk(1, Steady());
  talk.network.Clog(kA, kB, 60s);
  EXPECT_EQ(TimeOf(talk, "x"), 60010ms);
  EXPECT_EQ(TimeOf(talk, "x"), 10ms);
  EXPECT_EQ(talk.Count(Fault::kClog), 1);
  EXPECT_FALSE(talk.client_sink.closed);
}

TEST(LinkTest, ClearedLinksDeliverSoonWhatWasLate) {
  Talk talk(1, Steady());
  talk.network.SetLink(kA, kB, {.bytes_per_second = 1000});
  talk.client_end->Write(std::string(100'000, 'x'));
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "");
  talk.network.ClearLinks();
  talk.world.RunFor(10ms);
  EXPECT_EQ(talk.server_sink.received.size(), 100'000);
}

TEST(LinkTest, ALinkThatIsNoLongerSlowDeliversSoonWhatWasLate) {
  Talk talk(1, Steady());
  talk.network.SetLink(kA, kB, {.bytes_per_second = 1000});
  talk.client_end->Write(std::string(100'000, 'x'));
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "");
  talk.network.SetLink(kA, kB, {});
  talk.world.RunFor(10ms);
  EXPECT_EQ(talk.server_sink.received.size(), 100'000);
  talk.network.SetLink(kA, kB, {.bytes_per_second = 1000});
  EXPECT_EQ(TimeOf(talk, std::string(1960, 'x')), 2010ms);
}

TEST(LinkTest, OptionsThatAreOffLeaveTheTraceAsItIs) {
  const auto trace = [](bool touch) {
    Talk talk(1);
    if (touch) {
      talk.network.SetLink(kA, kB, {});
      talk.network.ClearAllFaults();
      talk.network.ClearLinks();
      talk.network.ClearFaults(kA, kB);
    }
    talk.client_end->Write("hello");
    talk.world.RunFor(1s);
    return talk.world.trace_hash();
  };
  EXPECT_EQ(trace(false), trace(true));
}

TEST(LinkTest, AFlappingLinkDelaysDataUntilItIsHealed) {
  Talk talk(1, Steady());
  talk.network.Flap(kA, kB);
  std::string all;
  for (int i = 0; i < 100; ++i) {
    talk.client_end->Write("x");
    talk.world.RunFor(1s);
  }
  EXPECT_GT(talk.Count(Fault::kLinkFlapped), 5);
  EXPECT_EQ(talk.Count(Fault::kOneWayCut), talk.Count(Fault::kSegmentStalled));
  talk.network.ClearFaults(kA, kB);
  talk.world.RunFor(1s);
  const uint64_t flapped = talk.Count(Fault::kLinkFlapped);
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(talk.network.Reaches(kA, kB));
    talk.world.RunFor(1s);
  }
  EXPECT_EQ(talk.Count(Fault::kLinkFlapped), flapped);
}

// ---- Connections ----

TEST(ConnectionTest, AResetLosesDataInFlightAndNotifiesBothEnds) {
  Talk talk(1, Steady());
  talk.client_end->Write("lost");
  EXPECT_EQ(talk.network.ResetConnections(kB, kA), 1);
  EXPECT_EQ(talk.network.ResetConnections(kB, kA), 0);
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "");
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
  EXPECT_TRUE(absl::IsUnavailable(*talk.server_sink.closed));
  EXPECT_EQ(talk.Count(Fault::kConnectionReset), 1);
}

TEST(ConnectionTest, OtherHostsKeepTheirConnections) {
  Talk talk(1);
  EXPECT_EQ(talk.network.ResetConnections(kA, "10.0.0.3"), 0);
  talk.client_end->Write("hello");
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "hello");
}

TEST(ConnectionTest, AnEndThatIsGoneIsNoticedBySending) {
  Talk talk(1, Steady());
  EXPECT_EQ(talk.network.HalfOpenConnections(kB, kA), 1);
  talk.world.RunFor(1s);
  EXPECT_TRUE(talk.server_sink.closed);
  EXPECT_FALSE(talk.client_sink.closed);
  talk.client_end->Write("ping");
  talk.world.RunFor(20ms);
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
  EXPECT_EQ(talk.server_sink.received, "");
  EXPECT_EQ(talk.Count(Fault::kConnectionHalfOpen), 1);
}

TEST(ConnectionTest, AnEndThatIsGoneIsNoticedByKeepAlive) {
  Talk talk(1);
  talk.network.HalfOpenConnections(kB, kA);
  talk.world.RunFor(4s);
  EXPECT_FALSE(talk.client_sink.closed);
  talk.world.RunFor(27s);
  EXPECT_TRUE(talk.client_sink.closed);
}

TEST(ConnectionTest, TheFirstBytesOfTheNextConnectionAreLostWithIt) {
  Talk talk(1, Steady());
  talk.network.LoseFirstBytes(kA, kB);
  // Not of one that is there.
  talk.client_end->Write("old");
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.server_sink.received, "old");
  EXPECT_FALSE(talk.client_sink.closed);
  Talk::Pair next = talk.Connect();
  next.client->Write("lost");
  talk.world.RunFor(1s);
  EXPECT_EQ(next.server_sink->received, "");
  EXPECT_TRUE(next.client_sink->closed);
  EXPECT_TRUE(next.server_sink->closed);
  Talk::Pair third = talk.Connect();
  third.client->Write("hello");
  talk.world.RunFor(1s);
  EXPECT_EQ(third.server_sink->received, "hello");
  EXPECT_EQ(talk.Count(Fault::kFirstBytesLost), 1);
}

TEST(ConnectionTest, AChosenSegmentIsLostWithItsConnection) {
  Talk talk(1, Steady());
  talk.network.loses_segment = [](Process&, Process&, absl::string_view bytes) {
    return bytes == "b";
  };
  for (const char* bytes : {"a", "b"}) {
    talk.client_end->Write(bytes);
    talk.world.RunFor(1s);
  }
  EXPECT_EQ(talk.server_sink.received, "a");
  EXPECT_TRUE(talk.client_sink.closed);
}

// A connection to a port of the server's own, from its SYN on.
struct Call {
  explicit Call(Talk& talk)
      : acceptor(*talk.server.network().Listen({kB, 81},
                                               [this](auto accepted) {
                                                 server = std::move(accepted);
                                                 server->Start(&server_sink);
                                               })),
        connector(
            talk.client.network().Connect({kB, 81}, 5s, [this](auto connected) {
              ASSERT_TRUE(connected.ok()) << connected.status();
              client = *std::move(connected);
              client->Start(&client_sink);
            })) {}

  Sink client_sink, server_sink;
  std::unique_ptr<io::Connection> client, server;
  std::unique_ptr<io::Acceptor> acceptor;
  std::unique_ptr<io::Connector> connector;
};

TEST(ConnectionTest, APausedServerReceivesDataWhenItResumes) {
  Talk talk(1, Steady());
  talk.server.Pause();
  Call call(talk);
  talk.world.RunFor(1s);
  ASSERT_TRUE(call.client);
  call.client->Write("hello");
  talk.world.RunFor(1s);
  EXPECT_FALSE(call.client_sink.closed);
  EXPECT_FALSE(call.server);
  talk.server.Resume();
  talk.world.RunFor(1s);
  EXPECT_EQ(call.server_sink.received, "hello");
  EXPECT_FALSE(call.client_sink.closed);
}

// Its word that it ends does not overtake the one that it has accepted.
TEST(ConnectionTest, AnImmediateCloseReachesTheClient) {
  for (uint64_t seed = 1; seed <= 20; ++seed) {
    Talk talk(seed);
    const auto acceptor =
        *talk.server.network().Listen({kB, 81}, [](auto) { /* Drops it. */ });
    Sink sink;
    std::unique_ptr<io::Connection> client;
    const auto connector =
        talk.client.network().Connect({kB, 81}, 5s, [&](auto connected) {
          client = *std::move(connected);
          client->Start(&sink);
        });
    talk.world.RunFor(1s);
    EXPECT_TRUE(sink.ended || sink.closed) << seed;
  }
}

TEST(ConnectionTest, ASlowServerLosesNoConnection) {
  Talk talk(1, Steady());
  talk.server.SetSlowLoop(500ms);
  Call call(talk);
  talk.world.RunFor(30ms);
  ASSERT_TRUE(call.client);
  ASSERT_FALSE(call.server);
  call.client->Write("hello");
  talk.world.RunFor(2s);
  EXPECT_EQ(call.server_sink.received, "hello");
  EXPECT_FALSE(call.client_sink.closed);
}

TEST(ConnectionTest, AnUnacceptedClientNoticesTheServersDeath) {
  Talk talk(1, Steady());
  talk.server.Pause();
  Call call(talk);
  talk.world.RunFor(1s);
  talk.server.Kill();
  talk.world.RunFor(1s);
  ASSERT_TRUE(call.client_sink.closed);
  EXPECT_TRUE(absl::IsUnavailable(*call.client_sink.closed));
}

TEST(ConnectionTest, AServerNoticesAClientThatGaveUp) {
  for (const bool dies : {false, true}) {
    Talk talk(1, Steady());
    Call call(talk);
    talk.world.RunFor(15ms);
    ASSERT_TRUE(call.server);
    if (dies) {
      talk.client.Kill();
    } else {
      call.connector.reset();
    }
    talk.world.RunFor(1s);
    EXPECT_FALSE(call.client);
    EXPECT_TRUE(call.server_sink.closed);
  }
}

// As Linux has it: what was received before a reset can still be read.
TEST(ConnectionTest, WhatCameBeforeAResetIsReadAfterAPause) {
  for (const bool ends : {false, true}) {
    Talk talk(1, Steady());
    talk.client.Pause();
    talk.server_end->Write("last");
    talk.world.RunFor(1s);
    talk.server_end->Write(" words");
    if (ends) talk.server_end->CloseWrite();
    talk.world.RunFor(1s);
    talk.network.ResetConnections(kA, kB);
    talk.world.RunFor(1s);
    talk.client.Resume();
    talk.world.RunFor(1s);
    EXPECT_EQ(talk.client_sink.received, "last words");
    EXPECT_EQ(talk.client_sink.ended, ends);
    EXPECT_TRUE(talk.client_sink.closed);
  }
}

// As the kernel closes what a process had open, however that ended.
TEST(ConnectionTest, ADeadPeerHasSaidEverything) {
  Talk talk(1, Steady());
  talk.server_end->Write("last words");
  talk.server_end.reset();
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.client_sink.received, "last words");
  EXPECT_TRUE(talk.client_sink.ended);
  EXPECT_FALSE(talk.client_sink.closed);
  talk.client_end->Write("ping");
  talk.world.RunFor(1s);
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
}

TEST(ConnectionTest, AnsweringADeadPeersFinWithAFinCloses) {
  Talk talk(1, Steady());
  talk.server_end.reset();
  talk.world.RunFor(1s);
  talk.client_end->CloseWrite();
  talk.world.RunFor(1s);
  EXPECT_TRUE(talk.client_sink.closed->ok()) << *talk.client_sink.closed;
}

// The FIN that it missed is retransmitted ever more rarely, but its own data is
// answered at once.
TEST(ConnectionTest, AWokenHostNoticesThatItsPeerHasDied) {
  Talk talk(1, {.min_stall = 1000s, .max_stall = 1000s});
  talk.a.Suspend();
  talk.world.RunFor(1s);
  talk.server_end.reset();
  talk.world.RunFor(100s);
  talk.a.Wake();
  talk.client_end->Write("are you there?");
  talk.world.RunFor(100ms);
  EXPECT_TRUE(talk.client_sink.closed);
}

TEST(ConnectionTest, APeerThatDiesWithoutReadingEverythingResets) {
  Talk talk(1, Steady());
  talk.server_end->PauseReading();
  talk.client_end->Write("not read");
  talk.world.RunFor(1s);
  talk.server_end.reset();
  talk.world.RunFor(1s);
  EXPECT_FALSE(talk.client_sink.ended);
  EXPECT_TRUE(absl::IsUnavailable(*talk.client_sink.closed));
}

// An end that does not read receives only an error.
TEST(ConnectionTest, AnEndThatDoesNotReadLosesTheLastBytes) {
  Talk talk(1, Steady());
  talk.client_end->PauseReading();
  talk.server_end->Write("last words");
  talk.world.RunFor(1s);
  talk.network.ResetConnections(kA, kB);
  talk.world.RunFor(1s);
  EXPECT_TRUE(talk.client_sink.closed);
  talk.client_end->ResumeReading();
  talk.world.RunFor(1s);
  EXPECT_EQ(talk.client_sink.received, "");
}

// A connection may end before it has a listener.
TEST(ConnectionTest, ALateListenerIsNotifiedOfTheClose) {
  Talk talk(1, Steady());
  Talk::Pair pair = talk.Connect(false);
  talk.network.ResetConnections(kA, kB);
  talk.world.RunFor(1s);
  EXPECT_TRUE(pair.client_sink->closed);
  EXPECT_FALSE(pair.server_sink->closed);
  pair.server->Start(pair.server_sink.get());
  talk.world.RunFor(1s);
  EXPECT_TRUE(pair.server_sink->closed);
  // Once is enough.
  Sink another;
  pair.server->Start(&another);
  talk.world.RunFor(1s);
  EXPECT_FALSE(another.closed);
}

TEST(ConnectionTest, AnotherProgramAtAnAddressIsCounted) {
  Talk talk(1);
  talk.server.Kill();
  talk.acceptor.reset();
  talk.server_end.reset();
  Process& same = talk.b.Start(
      "idle", [](io::Environment&) { return std::make_unique<Program>(); });
  talk.acceptor = *same.network().Listen({kB, 80}, [](auto) {});
  const auto connect = [&] {
    talk.connector = talk.client.network().Connect({kB, 80}, 5s, [](auto) {});
    talk.world.RunFor(1s);
  };
  connect();
  EXPECT_EQ(talk.Count(Fault::kAddressReused), 0);
  talk.acceptor.reset();
  Process& other = talk.b.Start(
      "other", [](io::Environment&) { return std::make_unique<Program>(); });
  talk.acceptor = *other.network().Listen({kB, 80}, [](auto) {});
  connect();
  EXPECT_EQ(talk.Count(Fault::kAddressReused), 1);
}

}  // namespace
}  // namespace quorate::sim
