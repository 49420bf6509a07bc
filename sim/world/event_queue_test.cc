#include "sim/world/event_queue.h"

#include <cstdint>
#include <functional>
#include <iterator>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "io/random.h"

namespace quorate::sim {
namespace {

using std::chrono_literals::operator""s;

class EventQueueTest : public ::testing::Test {
 protected:
  uint64_t Add(
      io::Duration when, const char* kind,
      std::function<void()> callback = [] {}) {
    return queue_.Add(io::Instant(when), kind, std::move(callback), nullptr);
  }
  // Its kind; empty when none is due by then.
  std::string RunNext(io::Duration until) {
    std::string kind;
    queue_.RunNext(io::Instant(until), [&](EventQueue::Event& event) {
      kind = event.kind;
      event.callback();
    });
    return kind;
  }

  EventQueue queue_;
};

TEST_F(EventQueueTest, EventsRunInOrderOfTimeAndThenOfAdding) {
  Add(3s, "d");
  Add(2s, "b");
  Add(1s, "a");
  Add(2s, "c");
  EXPECT_EQ(RunNext(0s), "");
  EXPECT_EQ(RunNext(2s), "a");
  EXPECT_EQ(RunNext(2s), "b");
  Add(2s, "last of 2 s");
  EXPECT_EQ(RunNext(2s), "c");
  EXPECT_EQ(RunNext(2s), "last of 2 s");
  EXPECT_EQ(RunNext(2s), "");
  EXPECT_EQ(RunNext(io::Duration::max()), "d");
  EXPECT_EQ(RunNext(io::Duration::max()), "");
}

TEST_F(EventQueueTest, WhatIsCancelledDoesNotRun) {
  queue_.Cancel(0);
  const uint64_t first = Add(1s, "cancelled");
  queue_.Cancel(first);
  // Has the place of the other one, and not its id.
  uint64_t second = 0;
  second = Add(1s, "a", [&] { queue_.Cancel(second); });
  queue_.Cancel(first);
  const uint64_t third = Add(1s, "cancelled when it is due");
  EXPECT_EQ(RunNext(1s), "a");
  queue_.Cancel(second);
  queue_.Cancel(third);
  EXPECT_EQ(RunNext(io::Duration::max()), "");
  Add(1s, "b");
  EXPECT_EQ(RunNext(1s), "b");
}

TEST_F(EventQueueTest, WhatAnEventHoldsMayCancelOthers) {
  const uint64_t other = Add(1s, "other");
  std::shared_ptr<void> last(nullptr, [&](void*) { queue_.Cancel(other); });
  queue_.Cancel(Add(1s, "holder", [held = std::move(last)] {}));
  EXPECT_EQ(RunNext(1s), "");
}

TEST_F(EventQueueTest, AlsoWhenTheQueueEnds) {
  auto queue = std::make_unique<EventQueue>();
  uint64_t other = 0;
  int cancelled = 0;
  std::shared_ptr<void> last(nullptr,
                             [&cancelled, &other, queue = queue.get()](void*) {
                               queue->Cancel(other);
                               ++cancelled;
                             });
  queue->Add(io::Instant(1s), "holder", [held = std::move(last)] {}, nullptr);
  other = queue->Add(io::Instant(2s), "other", [] {}, nullptr);
  queue.reset();
  EXPECT_EQ(cancelled, 1);
}

TEST_F(EventQueueTest, ManyEventsKeepTheirOrderWhileTimePasses) {
  io::SeededRandom random(1);
  io::Duration now{};
  // The ids of those that wait, in the order in which they have to run.
  std::map<std::pair<io::Duration, int>, uint64_t> waiting;
  const auto run_due = [&] {
    while (!RunNext(now).empty()) {
    }
    ASSERT_TRUE(waiting.empty() || waiting.begin()->first.first > now);
  };
  for (int i = 0; i < 20'000; ++i) {
    // Short and long ones alike, and many that are the same.
    const io::Duration when =
        now + io::Duration(int64_t{1} << random.Below(40));
    waiting[{when, i}] = Add(when, "x", [&waiting, when, i] {
      ASSERT_EQ(waiting.begin()->first, std::make_pair(when, i));
      waiting.erase(waiting.begin());
    });
    if (random.Below(4) == 0) {
      const auto cancelled =
          random.Below(2) == 0 ? waiting.begin() : std::prev(waiting.end());
      queue_.Cancel(cancelled->second);
      waiting.erase(cancelled);
    }
    if (random.Below(8) == 0) now += io::Duration(random.Below(1 << 24));
    ASSERT_NO_FATAL_FAILURE(run_due());
  }
  now += std::chrono::hours(1);
  ASSERT_NO_FATAL_FAILURE(run_due());
  EXPECT_TRUE(waiting.empty());
}

}  // namespace
}  // namespace quorate::sim
