#include "core/master/ui/framework_proxy.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/http/testing/fakes.h"

namespace quorate::master::ui {
namespace {

using absl::StartsWith;
using absl::StrContains;
using http::testing::RawPeer;

std::string ChosenHost(std::vector<NamedFramework> named, bool login = true) {
  const auto url = ChooseFramework(std::move(named), "marathon", login);
  return url.ok() ? url->host : "none";
}

TEST(ChooseFrameworkTest, AnotherPrincipalGetsNoLogin) {
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}}), "none");
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}, {"", "http://c"}}), "none");
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}}, false), "b");
  EXPECT_EQ(ChosenHost({{"bob", "http://b"}, {"marathon", "http://a", false}}),
            "a");
}

TEST(ChooseFrameworkTest, NeedsOneUsableAddress) {
  EXPECT_EQ(ChosenHost({}), "none");
  EXPECT_EQ(ChosenHost({{"", "http://a"}, {"", "http://b"}}), "none");
  EXPECT_EQ(ChosenHost({{"", "http://a", false}, {"", "http://b"}}), "b");
  EXPECT_EQ(ChosenHost({{"", "http://a/prefix"}}), "none");
}

class FrameworkProxyTest : public ::testing::Test {
 protected:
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
  FrameworkProxy proxy_{clock_, network_};
  http::Server master_{clock_, {}, [this](auto request, auto responder) {
                         proxy_.Forward(
                             "marathon", *http::ParseUrl("10.0.0.2:8080"),
                             std::move(request), std::move(responder));
                       }};
};

TEST_F(FrameworkProxyTest, PassesOnTheLoginAndNeverReturnsAPage) {
  const auto browser = Ask(
      "PUT /ui/marathon/v2/apps/a?force=true",
      "Authorization: Bearer t\r\nCookie: c\r\nContent-Length: 2\r\n\r\n{}");
  const std::string request = accepted_.at(0)->Take();
  EXPECT_TRUE(StartsWith(request, "PUT /v2/apps/a?force=true ")) << request;
  EXPECT_TRUE(StrContains(request, "Authorization: Bearer t\r\n"));
  EXPECT_TRUE(absl::EndsWith(request, "{}"));
  EXPECT_FALSE(StrContains(request, "Cookie"));
  accepted_[0]->Send(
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
