#include "core/network/haproxy/hook_port.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/http/testing/fakes.h"
#include "core/network/haproxy/config.h"

namespace quorate::haproxy {
namespace {

class HookPortTest : public testing::Test {
 protected:
  // Sends a request's head on a new connection.
  std::string Begin(const std::string& line, const std::string& header) {
    const auto attempt = network_.Connect(
        {"127.0.0.1", number_}, std::chrono::seconds(1),
        [this](auto made) { peer_.emplace(std::move(made).value()); });
    clock_.Advance(std::chrono::seconds(1));
    return Send(absl::StrCat(line, " HTTP/1.1\r\n", header, "\r\n\r\n"));
  }
  // Returns the answer's status, or "" while there is none.
  std::string Send(const std::string& bytes, int seconds = 0) {
    peer_.value().Send(bytes);
    clock_.Advance(std::chrono::seconds(seconds));
    const std::string answer = peer_.value().Take();
    return answer.empty() ? "" : answer.substr(sizeof("HTTP/1.1"), 3);
  }

  const std::string post_ = "POST /_quorate/hooks/shop/secret";
  std::vector<std::string> calls_;
  http::testing::FakeClock clock_;
  http::testing::FakeNetwork network_{&clock_};
  HookPort port_{clock_, [this](const std::string& call) {
                   calls_.push_back(call);
                   return calls_.size() == 1;
                 }};
  const uint16_t number_ = port_.Listen(network_).value();
  std::optional<http::testing::RawPeer> peer_;
};

TEST_F(HookPortTest, AnswersAtTheEndOfALargeAndSlowBody) {
  EXPECT_EQ(Begin(post_, "Content-Length: 26214400"), "");
  for (int i = 1; i <= 25; ++i)
    EXPECT_EQ(Send(std::string(1 << 20, 'x'), 20), i == 25 ? "202" : "");
  EXPECT_EQ(calls_, std::vector<std::string>{"shop/secret"});
  EXPECT_EQ(Begin(post_, "Content-Length: 0"), "429");
}

TEST(HookRules, LeaveOtherMethodsAndPathsToTheServices) {
  Settings settings;
  settings.http_port = 80;
  ClientSettings clients;
  clients.hook_port = 9000;
  const std::string text = Render(Config(), settings, clients);
  for (const char* line :
       {"acl hook path_reg '^/_quorate/hooks/[^/]+/[^/]+$'\n",
        "del-header Content-Encoding if METH_POST hook\n",
        "use_backend hooks if METH_POST hook\n"})
    EXPECT_NE(text.find(line), std::string::npos) << line;
}

TEST_F(HookPortTest, PassesNothingElseOn) {
  for (const char* line :
       {"GET /_quorate/hooks/shop/secret", "POST /v2/apps",
        "POST /_quorate/hooks/../../v2/apps", "POST /_quorate/hooks/a/%ff"})
    EXPECT_EQ(Begin(line, "Content-Length: 0"), "404") << line;
  EXPECT_EQ(Begin(post_, "Content-Length: 26214401"), "413");
  Begin(post_, "Transfer-Encoding: chunked");
  EXPECT_EQ(Send("2000000\r\n" + std::string(26 << 20, 'x')), "413");
  Begin(post_, "Content-Length: 2");
  EXPECT_EQ(Send("x", 31), "408");
  Begin(post_, "Transfer-Encoding: chunked");
  EXPECT_EQ(Send("no chunk"), "400");
  EXPECT_TRUE(calls_.empty());
}

}  // namespace
}  // namespace quorate::haproxy
