#include "core/master/ui/framework_proxy.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/testing/fakes.h"

namespace quorate::master::ui {
namespace {

using absl::StartsWith;
using absl::StrContains;
using http::testing::RawPeer;

std::string ChosenHost(std::vector<NamedFramework> named,
                       const auth::Config& security = {}) {
  const auto url = ChooseFramework(std::move(named), "marathon", security,
                                   /*relay_without_logins=*/true);
  return url.ok() ? url->host : "none";
}

TEST(ChooseFrameworkTest, OnlyItsAuthenticatedPrincipalGetsALogin) {
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}}), "b");
  auth::Config security;
  security.http_readwrite = true;
  EXPECT_EQ(ChosenHost({{"marathon", "http://a"}}, security), "none");
  security.frameworks = true;
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}}, security), "none");
  EXPECT_EQ(ChosenHost({{"", "http://c"}}, security), "none");
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}, {"marathon", "http://a", false}},
                       security),
            "a");
}

TEST(ChooseFrameworkTest, AMasterWithoutLoginsRelaysOnlyIfItIsToldTo) {
  const std::vector<NamedFramework> named = {{"marathon", "http://a"}};
  auth::Config security;
  EXPECT_TRUE(StrContains(
      ChooseFramework(named, "marathon", security, false).status().message(),
      "--relay_without_logins"));
  security.frameworks = true;
  EXPECT_TRUE(ChooseFramework(named, "marathon", security, false).ok());
}

TEST(ChooseFrameworkTest, NeedsOneUsableAddress) {
  EXPECT_EQ(ChosenHost({}), "none");
  EXPECT_EQ(ChosenHost({{"", "http://a"}, {"", "http://b"}}), "none");
  EXPECT_EQ(ChosenHost({{"", "http://a", false}, {"", "http://b"}}), "b");
  EXPECT_EQ(ChosenHost({{"", "http://a/prefix"}}), "none");
}

class FrameworkProxyTest : public ::testing::Test {
 protected:
  explicit FrameworkProxyTest(bool with_logins = false)
      : proxy_(clock_, network_, with_logins) {}

  // Answers the latest connection, and returns its request.
  std::string Answer(absl::string_view status) {
    RawPeer& peer = *accepted_.at(accepted_.size() - 1);
    peer.Send(
        absl::StrCat("HTTP/1.1 ", status, "\r\nContent-Length: 0\r\n\r\n"));
    clock_.Run();
    return peer.Take();
  }

  std::unique_ptr<RawPeer> Ask(absl::string_view line,
                               absl::string_view rest = "\r\n") {
    auto [client, server] = network_.MakePair();
    auto browser = std::make_unique<RawPeer>(std::move(client));
    master_.Adopt(std::move(server), "");
    browser->Send(absl::StrCat(line, " HTTP/1.1\r\nHost: h\r\n", rest));
    clock_.Run();
    return browser;
  }

  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  std::vector<std::unique_ptr<RawPeer>> accepted_;
  std::unique_ptr<io::Acceptor> acceptor_ =
      *network_.Listen({"10.0.0.2", 8080}, [this](auto connection) {
        accepted_.push_back(std::make_unique<RawPeer>(std::move(connection)));
      });
  FrameworkProxy proxy_;
  http::Server master_{clock_, {}, [this](auto request, auto responder) {
                         proxy_.Forward(
                             "marathon", *http::ParseUrl("10.0.0.2:8080"),
                             std::move(request), std::move(responder));
                       }};
};

class SecuredFrameworkProxyTest : public FrameworkProxyTest {
 protected:
  SecuredFrameworkProxyTest() : FrameworkProxyTest(/*with_logins=*/true) {}
};

TEST_F(SecuredFrameworkProxyTest, StopsWhenTheFrameworkAsksForNoLogin) {
  auto browser = Ask("GET /ui/marathon/v2/apps");
  Answer("401 Unauthorized");
  EXPECT_TRUE(StartsWith(Answer("200 OK"), "GET /v2/apps "));
  browser = Ask("GET /ui/marathon/v2/pods");
  EXPECT_TRUE(StartsWith(Answer("200 OK"), "GET /v2/pods "));
  clock_.Advance(FrameworkProxy::kLoginCheckInterval);
  browser = Ask("DELETE /ui/marathon/v2/apps/a");
  EXPECT_TRUE(StartsWith(Answer("200 OK"), "GET /v2/leader "));
  EXPECT_TRUE(StartsWith(browser->Take(), "HTTP/1.1 501"));
  EXPECT_EQ(accepted_.size(), 4);
}

TEST_F(FrameworkProxyTest, AMasterWithoutLoginsNeitherPassesOnNorAsksForOne) {
  const auto browser =
      Ask("GET /ui/marathon/v2/apps", "Authorization: Bearer t\r\n\r\n");
  EXPECT_FALSE(StrContains(Answer("401 Unauthorized"), "Bearer"));
  EXPECT_TRUE(StartsWith(browser->Take(), "HTTP/1.1 501"));
}

TEST_F(SecuredFrameworkProxyTest, PassesOnTheLoginAndNeverReturnsAPage) {
  const auto browser = Ask(
      "PUT /ui/marathon/v2/apps/a?force=true",
      "Authorization: Bearer t\r\nCookie: c\r\nContent-Length: 2\r\n\r\n{}");
  EXPECT_FALSE(StrContains(Answer("401 Unauthorized"), "Bearer"));
  const std::string request = accepted_.at(1)->Take();
  EXPECT_TRUE(StartsWith(request, "PUT /v2/apps/a?force=true ")) << request;
  EXPECT_TRUE(StrContains(request, "Authorization: Bearer t\r\n"));
  EXPECT_TRUE(absl::EndsWith(request, "{}"));
  EXPECT_FALSE(StrContains(request, "Cookie"));
  accepted_[1]->Send(
      "HTTP/1.1 201 Created\r\nContent-Type: text/html\r\n"
      "Marathon-Deployment-Id: d\r\nContent-Length: 3\r\n\r\n<b>");
  clock_.Run();
  const std::string response = browser->Take();
  EXPECT_TRUE(StartsWith(response, "HTTP/1.1 201")) << response;
  EXPECT_TRUE(StrContains(response, "Marathon-Deployment-Id: d\r\n"));
  EXPECT_FALSE(StrContains(response, "text/html"));
  EXPECT_EQ(proxy_.requests(), 0);
}

TEST_F(FrameworkProxyTest, RefusesPathsOutsideTheApis) {
  EXPECT_TRUE(StartsWith(Ask("GET /ui/marathon/ui/marathon/v2/apps")->Take(),
                         "HTTP/1.1 404"));
  EXPECT_TRUE(accepted_.empty());
}

TEST_F(FrameworkProxyTest, AChangeWithoutAnAnswerIsInDoubtAndNotRepeated) {
  const auto browser = Ask("DELETE /ui/marathon/v2/apps/a");
  clock_.Advance(FrameworkProxy::kTimeout);
  EXPECT_TRUE(StrContains(browser->Take(), "may or may not"));
  EXPECT_EQ(accepted_.size(), 1);
  acceptor_ = nullptr;
  EXPECT_TRUE(StrContains(Ask("DELETE /ui/marathon/v2/apps/a")->Take(),
                          "check that it runs"));
  EXPECT_EQ(proxy_.requests(), 0);
}

}  // namespace
}  // namespace quorate::master::ui
