#include "core/marathon/http/event_stream.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/http/testing/fakes.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

using http::testing::RawPeer;

class EventStreamTest : public testing::Test {
 protected:
  std::unique_ptr<RawPeer> Subscribe(std::set<std::string> types = {}) {
    types_ = std::move(types);
    auto [client, served] = network_.MakePair();
    server_.Adopt(std::move(served), "GET / HTTP/1.1\r\nHost: h\r\n\r\n");
    auto peer = std::make_unique<RawPeer>(std::move(client));
    clock_.Run();
    return peer;
  }

  void Publish(absl::string_view type, const std::string& text = "") {
    events_.Publish(type, io::WallTime(),
                    [&](ObjectWriter& out) { out.Put("text", text); });
  }

  void Settle() { clock_.Advance(std::chrono::seconds(1)); }

  std::string Received(RawPeer& peer) {
    Settle();
    return peer.Take();
  }

  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  std::set<std::string> types_;
  std::vector<bool> demand_;
  http::Server server_{
      clock_, {}, [this](const http::Request&, http::Responder to) {
        events_.Subscribe("peer", types_, std::move(to));
      }};
  EventStream events_{clock_, /*max_outstanding=*/4,
                      [this](bool on) { demand_.push_back(on); }};
};

TEST_F(EventStreamTest, KeepsEachEventOnOneLine) {
  const auto peer = Subscribe();
  EXPECT_TRUE(
      absl::StrContains(Received(*peer), "event: event_stream_attached\n"));
  Publish("a", "x\n\nevent: b");
  EXPECT_TRUE(absl::StrContains(
      Received(*peer),
      "event: a\ndata: {\"text\":\"x\\n\\nevent: b\",\"eventType\":\"a\","
      "\"timestamp\":\"1970-01-01T00:00:00.000Z\"}\n\n"));
  clock_.Advance(EventStream::kHeartbeat);
  EXPECT_TRUE(absl::StrContains(Received(*peer), ":\n\n"));
}

TEST_F(EventStreamTest, SendsOwnEventsOnlyOnRequest) {
  const auto plain = Subscribe();
  const auto selective = Subscribe({"quorate_x"});
  plain->Take();
  selective->Take();
  Publish("quorate_x");
  EXPECT_EQ(Received(*plain), "");
  EXPECT_NE(Received(*selective), "");
  Publish("other");
  EXPECT_NE(Received(*plain), "");
  EXPECT_EQ(Received(*selective), "");
}

TEST_F(EventStreamTest, DropsAStalledSubscriberButNotOneBehindABurst) {
  const auto stalled = Subscribe();
  const auto reading = Subscribe();
  stalled->PauseReading();
  for (int burst = 0; burst < 20; ++burst) {
    for (int i = 0; i < 100; ++i) Publish("a", std::string(10000, 'x'));
    clock_.Run();
  }
  EXPECT_EQ(events_.dropped(), 1);
  EXPECT_TRUE(absl::StrContains(Received(*reading), "event_stream_detached"));
  EXPECT_FALSE(reading->ended());

  reading->Drop();
  clock_.Run();
  EXPECT_EQ(events_.subscribers(), 0u);
  EXPECT_EQ(demand_, (std::vector{true, false}));
}

TEST_F(EventStreamTest, StalledSubscribersShareFramesAndCanCatchUp) {
  std::vector<std::unique_ptr<RawPeer>> peers;
  for (int i = 0; i < 100; ++i) peers.push_back(Subscribe());
  for (const auto& peer : peers) peer->PauseReading();
  peers.back()->Take();
  for (char c = 'A'; c < 'G'; ++c) Publish("a", std::string(1 << 20, c));
  Settle();
  EXPECT_EQ(events_.dropped(), 0);
  EXPECT_LT(events_.buffered_bytes(), 40u << 20);

  peers.back()->ResumeReading();
  const std::string received = Received(*peers.back());
  for (char c = 'A'; c < 'G'; ++c) {
    EXPECT_EQ(std::ranges::count(received, c), 1 << 20) << c;
  }
  peers.clear();
  Settle();
  EXPECT_EQ(events_.buffered_bytes(), 0u);
}

TEST_F(EventStreamTest, DropsTheSlowestSubscriberWhenTheBudgetIsSpent) {
  // Neither of the stalled two is far behind, but they keep the log from being
  // trimmed.
  const auto slowest = Subscribe({"a"});
  const auto slow = Subscribe({"b"});
  const auto reading = Subscribe({"c"});
  slowest->PauseReading();
  slow->PauseReading();
  const std::string text(5 << 20, 'x');
  Publish("a", text);
  for (int i = 0; i < 26; ++i) {
    if (i == 20) Publish("b", text);
    Publish("c", text);
    EXPECT_GT(Received(*reading).size(), text.size());
    EXPECT_LE(events_.buffered_bytes(), EventStream::kMaxTotalBytes);
  }
  EXPECT_EQ(events_.dropped(), 1);
  slow->ResumeReading();
  EXPECT_GT(Received(*slow).size(), text.size());
  EXPECT_FALSE(slow->ended());
}

TEST_F(EventStreamTest, DropsASubscriberThatReadsNothingForAMinute) {
  const auto stalled = Subscribe();
  const auto slow = Subscribe();
  stalled->PauseReading();
  for (const int dropped : {0, 1, 1}) {
    slow->PauseReading();
    Publish("a", std::string(2 << 20, 'x'));
    for (int second = 0; second < 50; ++second) Settle();
    slow->ResumeReading();
    Settle();
    EXPECT_EQ(events_.dropped(), dropped);
  }
  EXPECT_FALSE(slow->ended());
}

}  // namespace
}  // namespace quorate::marathon
