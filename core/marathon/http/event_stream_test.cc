#include "core/marathon/http/event_stream.h"

#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/http/testing/fakes.h"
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

  std::string Received(RawPeer& peer) {
    clock_.Run();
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

}  // namespace
}  // namespace quorate::marathon
