// How Marathon's clients treat a server that answers late.

#include <gtest/gtest.h>

#include <cstdlib>
#include <list>
#include <memory>
#include <optional>
#include <string>

#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"
#include "core/cli/tasks/log_merger.h"
#include "core/framework/host/dispatcher.h"
#include "core/network/discovery/watcher.h"
#include "io/environment.h"

namespace quorate {
namespace {

using std::chrono::seconds;

class SlowServerTest : public testing::Test, public io::Environment {
 public:
  io::Clock& clock() override { return clock_; }
  io::Network& network() override { return network_; }
  // The clients use none of these.
  io::Random& random() override { std::abort(); }
  std::unique_ptr<io::WorkQueue> NewWorkQueue(absl::string_view) override {
    std::abort();
  }
  io::Disk& disk() override { std::abort(); }
  io::Coordination& coordination() override { std::abort(); }
  io::Containers& containers() override { std::abort(); }
  void Exit(int, absl::string_view) override { std::abort(); }

 protected:
  void Listen() {
    for (const io::Endpoint& at : {first_, second_}) {
      ports_.push_back(*network_.Listen(at, [this](auto connection) {
        server_.Adopt(std::move(connection), "");
      }));
    }
  }

  void AnswerLate(const http::Request& request, http::Responder responder) {
    auto late = std::make_shared<http::Responder>(std::move(responder));
    timers_.push_back(
        clock_.RunAfter(delay_, [this, late, path = request.path] {
          if (path == "/v2/events")
            return streams_.push_back(late->StartStream(200, {}));
          for (const auto& stream : streams_) stream->Write("\n");
          late->Send({.body = body_});
        }));
  }

  int ConnectsWithin(io::Duration time) {
    const int before = network_.connects();
    clock_.Advance(time);
    return network_.connects() - before;
  }

  const io::Endpoint first_{"10.0.0.1", 8080}, second_{"10.0.0.2", 8080};
  io::Duration delay_{};
  std::string body_ = R"({"services": []})";
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  std::list<std::unique_ptr<http::Stream>> streams_;
  std::list<io::Timer> timers_;
  http::Server server_{
      clock_, {}, std::bind_front(&SlowServerTest::AnswerLate, this)};
  std::list<std::unique_ptr<io::Acceptor>> ports_;
};

TEST_F(SlowServerTest, AWatcherBacksOffButNotInAFailover) {
  Listen();
  const discovery::Watcher watcher(
      clock_,
      {.marathons = {{first_.ip, 8080, &network_},
                     {second_.ip, 8080, &network_}}},
      [](const auto&) {});
  delay_ = seconds(2);
  clock_.Advance(seconds(10));
  EXPECT_EQ(ConnectsWithin(seconds(60)), 0);
  EXPECT_TRUE(watcher.following());
  delay_ = {};
  clock_.Advance(seconds(10));
  delay_ = seconds(1000);
  EXPECT_GE(ConnectsWithin(seconds(3)), 4);
  clock_.Advance(seconds(60));
  EXPECT_LE(ConnectsWithin(seconds(60)), 30);
  delay_ = {};
  clock_.Advance(seconds(6));
  EXPECT_TRUE(watcher.following());
}

struct Standby final : framework_host::Dispatcher::Delegate {
  bool leads() const override { return false; }
  void ServeAsLeader(http::Request, http::Responder) override { FAIL(); }
  std::optional<store::Instance> other_leader() const override {
    return leader;
  }
  std::string election_problem() const override { return ""; }
  bool awaits_operator() const override { return false; }
  http::Response Error(int status, absl::string_view text) const override {
    return http::Response::Text(status, text);
  }

  store::Instance leader;
};

TEST_F(SlowServerTest, AStandbyRedialsOnlyWhileItsClientWaits) {
  Standby standby;
  standby.leader.endpoint = first_;
  framework_host::Dispatcher dispatcher(
      *this, {"Via", "standby", seconds(10), seconds(30)}, &standby);
  http::Server server(
      clock_, {},
      std::bind_front(&framework_host::Dispatcher::Dispatch, &dispatcher));
  auto [client, accepted] = network_.MakePair();
  server.Adopt(std::move(accepted), "GET /v2/apps HTTP/1.1\r\n\r\n");
  EXPECT_GT(ConnectsWithin(seconds(1)), 0);
  client->CloseWrite();
  EXPECT_EQ(ConnectsWithin(seconds(20)), 0);
}

TEST_F(SlowServerTest, LogsComeFromAHostThatAcceptsConnections) {
  Listen();
  delay_ = seconds(12);
  body_ = R"({"next": 2, "lines": [{"time": 1, "base64": "YQo="}]})";
  for (const bool accepts : {true, false}) {
    std::string output;
    cli::LogMerger merger(clock_, {.slow_timeout = seconds(30)},
                          {[] {}, [](const auto&) {}});
    merger.Add(
        {.environment = this,
         .place = cli::LogReader::Relay{first_, "task"},
         .authorization = [] { return ""; },
         .on_lines = [&](auto, const auto& lines) { output += lines.data; },
         .on_done =
             [&](const auto& end) { output += end.ok() ? "done" : "failed"; }});
    merger.Resume();
    clock_.Run();
    if (!accepts) ports_.clear();
    clock_.Advance(seconds(accepts ? 40 : 6));
    EXPECT_EQ(output, accepts ? "a\na\ndone" : "failed");
  }
}

}  // namespace
}  // namespace quorate
