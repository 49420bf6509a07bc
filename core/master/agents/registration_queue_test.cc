#include "core/master/agents/registration_queue.h"

#include <gtest/gtest.h>

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/base/http/testing/fakes.h"

namespace quorate::master {
namespace {

using Messages = std::vector<std::string>;

class FakeLink final : public wire::Link {
 public:
  explicit FakeLink(Listener** listener) : listener_(listener) {}
  void Start(Listener* listener) override { *listener_ = listener; }
  bool Send(absl::string_view) override { return true; }
  const wire::Handshake& peer() const override { return peer_; }
  uint32_t version() const override { return 1; }
  io::Endpoint peer_address() const override { return {}; }

 private:
  Listener** const listener_;
  wire::Handshake peer_;
};

struct End final : wire::Link::Listener {
  void OnMessage(absl::string_view payload) override {
    received.emplace_back(payload);
    on_message();
  }
  void OnClosed(const absl::Status&) override { received.emplace_back("end"); }

  wire::Link::Listener* network = nullptr;
  std::unique_ptr<wire::Link> link;
  Messages received;
  std::function<void()> on_message = [] {};
};

class RegistrationQueueTest : public ::testing::Test {
 protected:
  void Connect(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      End& end = ends_.emplace_back();
      end.link = queue_.Wrap(std::make_unique<FakeLink>(&end.network));
      end.link->Start(&end);
    }
  }
  void Run() { clock_.Advance(std::chrono::milliseconds(1)); }

  http::testing::FakeClock clock_;
  RegistrationQueue queue_{clock_};
  std::deque<End> ends_;
};

TEST_F(RegistrationQueueTest, AFewAgentsDoNotWait) {
  Connect(RegistrationQueue::kFewLinks);
  ends_[0].network->OnMessage("a");
  EXPECT_EQ(ends_[0].received, Messages{"a"});
}

TEST_F(RegistrationQueueTest, OtherWorkRunsBetweenTheRegistrationsOfMany) {
  Connect(100);
  size_t delivered = 0;
  for (End& end : ends_) {
    end.on_message = [&delivered] { ++delivered; };
    end.network->OnMessage("a");
    end.network->OnMessage("a");
  }
  size_t before_other_work = 0;
  const io::Timer other = clock_.RunAfter(
      io::Duration::zero(), [&] { before_other_work = delivered; });
  Run();
  EXPECT_EQ(before_other_work, RegistrationQueue::kMessagesPerTurn);
  for (const End& end : ends_) EXPECT_EQ(end.received, Messages{"a"});
  EXPECT_EQ(queue_.bytes(), 0);
}

TEST_F(RegistrationQueueTest, LaterMessagesKeepTheirOrderAndDoNotWait) {
  Connect(100);
  for (const char* message : {"a", "b", "b"}) {
    ends_[0].network->OnMessage(message);
  }
  EXPECT_EQ(ends_[0].received, (Messages{"a", "b", "b"}));
}

TEST_F(RegistrationQueueTest, ALinkThatEndsLeavesTheQueue) {
  Connect(100);
  for (int i = 0; i < 3; ++i) ends_[i].network->OnMessage("a");
  ends_[0].network->OnClosed(absl::UnavailableError("reset"));
  ends_[1].link.reset();
  Run();
  EXPECT_EQ(ends_[0].received, Messages{"end"});
  EXPECT_EQ(ends_[1].received, Messages{});
  EXPECT_EQ(ends_[2].received, Messages{"a"});
  EXPECT_EQ(queue_.bytes(), 0);
}

}  // namespace
}  // namespace quorate::master
