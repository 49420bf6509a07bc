// How often, and how soon, a watcher hands on Marathon's changes.

#include "core/network/discovery/watcher.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/base/http/server.h"
#include "core/base/http/testing/fakes.h"

namespace quorate::discovery {
namespace {

using std::chrono::milliseconds;

// A Marathon with `count` apps, and a watcher that follows it.
class WatchedSites {
 public:
  explicit WatchedSites(int count) : count_(count) { Pass(milliseconds(1)); }

  void Pass(io::Duration time) { clock_.Advance(time); }
  void Change() {
    ++version_;
    events_->Write("data: {\"eventType\": \"group_change_success\"}\n\n");
  }
  void ChangeFirstSite() {
    events_->Write(R"(data: {"eventType": "quorate_change_event",)"
                   R"( "runSpecId": "/a0"})"
                   "\n\n");
    Change();
  }
  void ChangeRepeatedly(int times, io::Duration interval) {
    for (int i = 0; i < times; ++i) {
      Change();
      Pass(interval);
    }
  }

  bool is_current() const {
    return watcher_.services().at("/a0").since == version_;
  }
  // The sum over all calls of `on_change`.
  size_t services_handed_on() const { return handed_on_; }
  int services_sent() const { return sent_; }

  std::string deploying;  // The version that all sites wait for, or none.

 private:
  void Answer(const http::Request& request, http::Responder responder) {
    if (request.path == "/v2/events") {
      events_ = responder.StartStream(200, {});
      return;
    }
    // A query names the first sites, after the id "/".
    const int count = request.target == request.path
                          ? count_
                          : std::ranges::count(request.target, '&');
    sent_ += count;
    std::string list;
    for (int i = 0; i < count; ++i) {
      absl::StrAppend(&list, i == 0 ? "" : ",", R"({"id": "/a)", i,
                      R"(", "ports": [], "claimsSince": )", version_,
                      R"(, "deploying": ")", deploying, "\"}");
    }
    responder.Send({.body = absl::StrCat(R"({"services": [)", list, "]}")});
  }

  const int count_;
  int version_ = 1;
  int sent_ = 0;
  size_t handed_on_ = 0;
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  std::unique_ptr<http::Stream> events_;
  http::Server server_{
      clock_, {}, std::bind_front(&WatchedSites::Answer, this)};
  const std::unique_ptr<io::Acceptor> port_ = *network_.Listen(
      {"10.0.0.1", 8080},
      [this](auto connection) { server_.Adopt(std::move(connection), ""); });
  Watcher watcher_{clock_,
                   {.marathons = {{"10.0.0.1", 8080, &network_}}},
                   [this](const Services& all) { handed_on_ += all.size(); }};
};

TEST(WatcherTest, ChangingTenTimesTheSitesCostsTenTimesAsMuch) {
  const auto work = [](int count) {
    WatchedSites sites(count);
    sites.ChangeRepeatedly(count, milliseconds(5));
    sites.Pass(milliseconds(250));
    EXPECT_TRUE(sites.is_current());
    return sites.services_handed_on();
  };
  EXPECT_LE(work(1000), 11 * work(100));
}

TEST(WatcherTest, OnlyAChangeThatNamesNoAppNeedsAllServices) {
  WatchedSites sites(1000);
  sites.ChangeFirstSite();
  sites.Pass(milliseconds(1));
  EXPECT_TRUE(sites.is_current());
  EXPECT_EQ(sites.services_sent(), 1001);
  sites.Change();
  sites.Pass(milliseconds(1));
  EXPECT_EQ(sites.services_sent(), 2001);
}

TEST(WatcherTest, TheChangesOfOneDeploymentArriveAtOnceAmongManySites) {
  WatchedSites sites(1000);
  sites.ChangeRepeatedly(100, milliseconds(5));
  sites.Pass(milliseconds(2500));
  for (int i = 0; i < 5; ++i) {
    sites.Change();
    sites.Pass(milliseconds(1));
    EXPECT_TRUE(sites.is_current()) << i;
  }
}

TEST(WatcherTest, ALargeDeploymentIsPolledNoMoreThanASmallOne) {
  for (const int count : {20, 200}) {
    WatchedSites sites(count);
    sites.deploying = "1";
    sites.Change();
    sites.Pass(milliseconds(20250));
    EXPECT_EQ(sites.services_sent() - 2 * count, 800) << count;
  }
}

TEST(WatcherTest, NoChangeWaitsForMoreThanHalfASecond) {
  WatchedSites sites(5000);
  sites.ChangeRepeatedly(19, milliseconds(50));
  EXPECT_FALSE(sites.is_current());
  sites.Pass(milliseconds(450));
  EXPECT_TRUE(sites.is_current());
}

}  // namespace
}  // namespace quorate::discovery
