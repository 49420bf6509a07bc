#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/gzip.h"
#include "core/base/http/router.h"
#include "core/base/http/testing/fakes.h"
#include "core/base/web/change_stream.h"
#include "core/base/web/site.h"

namespace quorate::web {
namespace {

using absl::StrContains;
using http::testing::RawPeer;

class WebTest : public ::testing::Test {
 protected:
  WebTest() {
    router_.Add("GET", "/events", [this](auto, http::Responder responder) {
      changes_.Subscribe(std::move(responder));
    });
  }

  void Serve(absl::string_view root) {
    AddSite({.page = page_, .script = script_, .style = "damaged"}, root,
            [this](absl::string_view path, http::Handler handler) {
              router_.Add("GET", path, std::move(handler));
            });
  }

  std::unique_ptr<RawPeer> Open(absl::string_view target,
                                absl::string_view headers = "") {
    auto [client, server] = network_.MakePair();
    auto peer = std::make_unique<RawPeer>(std::move(client));
    server_.Adopt(std::move(server), "");
    peer->Send(absl::StrCat("GET ", target, " HTTP/1.1\r\nHost: h\r\n", headers,
                            "\r\n"));
    clock_.Run();
    return peer;
  }

  const std::string page_ = http::Gzip("<p>page");
  const std::string script_ = http::Gzip("run()");
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  ChangeStream changes_{clock_};
  http::Router router_{"master"};
  http::Server server_{clock_, {}, [this](auto request, auto responder) {
                         router_.Route(std::move(request),
                                       std::move(responder));
                       }};
};

TEST_F(WebTest, ServesThePageUnderAStrictPolicy) {
  Serve("/");
  const std::string response = Open("/")->Take();
  EXPECT_TRUE(absl::StartsWith(response, "HTTP/1.1 200")) << response;
  EXPECT_TRUE(absl::EndsWith(response, "<p>page"));
  EXPECT_TRUE(StrContains(response, "default-src 'none'; script-src 'self';"));
  EXPECT_FALSE(StrContains(response, "unsafe"));
}

TEST_F(WebTest, SendsTheCompressedBytesToAClientThatAcceptsThem) {
  Serve("/");
  const std::string response =
      Open("/static/ui.js", "Accept-Encoding: gzip\r\n")->Take();
  EXPECT_TRUE(StrContains(response, "Content-Encoding: gzip\r\n"));
  EXPECT_TRUE(absl::EndsWith(response, script_));
}

TEST_F(WebTest, AnETagMatchesOnlyItsOwnFile) {
  Serve("/");
  const std::string first = Open("/")->Take();
  const size_t begin = first.find("W/\"");
  const std::string condition = absl::StrCat(
      "If-None-Match: ", first.substr(begin, first.find('\r', begin) - begin),
      "\r\n");
  EXPECT_TRUE(absl::StartsWith(Open("/", condition)->Take(), "HTTP/1.1 304"));
  EXPECT_TRUE(
      absl::EndsWith(Open("/static/ui.js", condition)->Take(), "run()"));
}

TEST_F(WebTest, RedirectsToARootBelowTheTop) {
  Serve("/ui/");
  for (const char* target : {"/", "/ui"}) {
    EXPECT_TRUE(StrContains(Open(target)->Take(), "Location: ui/\r\n"))
        << target;
  }
  EXPECT_TRUE(absl::EndsWith(Open("/ui/")->Take(), "<p>page"));
  EXPECT_TRUE(absl::EndsWith(Open("/ui/static/ui.js")->Take(), "run()"));
}

TEST_F(WebTest, ReportsADamagedFile) {
  Serve("/");
  EXPECT_TRUE(absl::StartsWith(Open("/static/ui.css")->Take(), "HTTP/1.1 500"));
}

TEST_F(WebTest, ABurstOfChangesBecomesOneEvent) {
  const auto peer = Open("/events");
  EXPECT_TRUE(StrContains(peer->Take(), "event: changed"));
  for (int i = 0; i < 100; ++i) changes_.Notify();
  clock_.Advance(4 * ChangeStream::kInterval);
  const std::string events = peer->Take();
  EXPECT_TRUE(StrContains(events, "event: changed"));
  EXPECT_EQ(events.find("event:"), events.rfind("event:"));
}

TEST_F(WebTest, AQuietStreamCarriesOnlyHeartbeats) {
  const auto peer = Open("/events");
  peer->Take();
  clock_.Advance(ChangeStream::kHeartbeat);
  EXPECT_EQ(peer->Take(), "3\r\n:\n\n\r\n");
}

TEST_F(WebTest, LimitsSubscribersAndForgetsThoseThatLeave) {
  std::vector<std::unique_ptr<RawPeer>> peers;
  while (peers.size() < ChangeStream::kMaxSubscribers) {
    peers.push_back(Open("/events"));
  }
  EXPECT_TRUE(absl::StartsWith(Open("/events")->Take(), "HTTP/1.1 503"));
  peers.clear();
  clock_.Advance(ChangeStream::kInterval);
  EXPECT_EQ(changes_.subscribers(), 0);

  const auto peer = Open("/events");
  peer->Take();
  changes_.Notify();
  clock_.Advance(ChangeStream::kInterval);
  EXPECT_TRUE(StrContains(peer->Take(), "event: changed"));
}

}  // namespace
}  // namespace quorate::web
