#include "core/master/ui/agent_proxy.h"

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

class AgentProxyTest : public ::testing::Test {
 protected:
  std::unique_ptr<RawPeer> Ask(absl::string_view target,
                               absl::string_view headers = "") {
    auto [client, server] = network_.MakePair();
    auto browser = std::make_unique<RawPeer>(std::move(client));
    master_.Adopt(std::move(server), "");
    browser->Send(absl::StrCat("GET ", target, " HTTP/1.1\r\nHost: h\r\n",
                               headers, "\r\n"));
    clock_.Run();
    return browser;
  }

  void Answer(absl::string_view bytes) {
    agents_.back()->Send(bytes);
    clock_.Run();
  }

  const io::Endpoint agent_{"10.0.0.2", 5051};
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  std::vector<std::unique_ptr<RawPeer>> agents_;  // One for each connection.
  std::unique_ptr<io::Acceptor> acceptor_ =
      *network_.Listen(agent_, [this](auto connection) {
        agents_.push_back(std::make_unique<RawPeer>(std::move(connection)));
      });
  AgentProxy proxy_{clock_, network_};
  http::Server master_{
      clock_, {}, [this](const http::Request& request, auto responder) {
        proxy_.Forward(agent_, request.path, request, std::move(responder));
      }};
};

TEST_F(AgentProxyTest, PassesOnTheCallersCredentialAndOnlyKnownParameters) {
  const auto browser = Ask("/files/read?path=/a%20b%0d%0a&offset=3&jsonp=f",
                           "Authorization: Basic YQ==\r\nCookie: c=1\r\n");
  const std::string request = agents_.back()->Take();
  EXPECT_TRUE(
      StartsWith(request, "GET /files/read?path=%2Fa%20b%0D%0A&offset=3 "))
      << request;
  EXPECT_TRUE(StrContains(request, "Authorization: Basic YQ==\r\n"));
  EXPECT_FALSE(StrContains(request, "Cookie"));
  Answer("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}");
  EXPECT_TRUE(absl::EndsWith(browser->Take(), "\r\n\r\n{}"));
  EXPECT_EQ(proxy_.requests(), 0);
}

TEST_F(AgentProxyTest, NoResponseCanBecomeAPageOfTheMaster) {
  for (const char* status : {"200 OK", "404 Not Found"}) {
    for (const absl::string_view path : AgentProxy::kPaths) {
      const auto browser = Ask(absl::StrCat(path, "?path=/s/x.html"));
      Answer(absl::StrCat("HTTP/1.1 ", status,
                          "\r\nContent-Type: text/html\r\nSet-Cookie: c=1\r\n"
                          "Content-Length: 3\r\n\r\n<b>"));
      const std::string response = browser->Take();
      if (StartsWith(status, "404") && !StartsWith(path, "/files/")) {
        // A client would take a 404 for a master without this route.
        EXPECT_TRUE(StrContains(response, "it answered with status 404"));
        EXPECT_FALSE(StrContains(response, "<b>"));
        continue;
      }
      EXPECT_TRUE(StartsWith(response, absl::StrCat("HTTP/1.1 ", status)));
      EXPECT_FALSE(StrContains(response, "text/html")) << response;
      EXPECT_FALSE(StrContains(response, "Set-Cookie"));
      EXPECT_TRUE(StrContains(response, "nosniff"));
    }
  }
}

TEST_F(AgentProxyTest, DoesNotPassOnARedirect) {
  const auto browser = Ask("/containers");
  Answer(
      "HTTP/1.1 302 Found\r\nLocation: //elsewhere\r\nContent-Length: "
      "1\r\n\r\nx");
  EXPECT_TRUE(StartsWith(browser->Take(), "HTTP/1.1 502"));
}

TEST_F(AgentProxyTest, NamesAnAgentThatCannotBeReached) {
  acceptor_ = nullptr;
  const std::string response = Ask("/containers")->Take();
  EXPECT_TRUE(StartsWith(response, "HTTP/1.1 502"));
  EXPECT_TRUE(StrContains(response, "10.0.0.2:5051"));
}

TEST_F(AgentProxyTest, CutsADownloadThatStalls) {
  const auto browser = Ask("/files/download?path=/s/big");
  Answer("HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\npart");
  EXPECT_TRUE(StrContains(browser->Take(), "attachment; filename*=UTF-8''big"));
  clock_.Advance(AgentProxy::kTimeout);
  EXPECT_TRUE(browser->ended());
  EXPECT_EQ(proxy_.requests(), 0);
}

TEST_F(AgentProxyTest, WaitsForASlowCallerAndLosesNothing) {
  const auto browser = Ask("/files/download?path=/s/big");
  browser->PauseReading();
  const std::string body(16 << 20, 'x');
  Answer(absl::StrCat("HTTP/1.1 200 OK\r\nContent-Length: ", body.size(),
                      "\r\n\r\n"));
  for (size_t at = 0; at < body.size(); at += 1 << 20) {
    Answer(absl::string_view(body).substr(at, 1 << 20));
  }
  clock_.Advance(2 * AgentProxy::kTimeout);
  EXPECT_EQ(proxy_.requests(), 1);
  browser->ResumeReading();
  clock_.Run();
  EXPECT_TRUE(absl::EndsWith(browser->Take(), body));
}

TEST_F(AgentProxyTest, LimitsRequestsAndEndsThoseThatGetNoAnswer) {
  std::vector<std::unique_ptr<RawPeer>> browsers;
  while (browsers.size() < AgentProxy::kMaxRequests) {
    browsers.push_back(Ask("/containers"));
  }
  EXPECT_TRUE(StartsWith(Ask("/containers")->Take(), "HTTP/1.1 503"));
  clock_.Advance(AgentProxy::kTimeout);
  EXPECT_TRUE(StartsWith(browsers.front()->Take(), "HTTP/1.1 502"));
  EXPECT_EQ(proxy_.requests(), 0);
}

}  // namespace
}  // namespace quorate::master::ui
