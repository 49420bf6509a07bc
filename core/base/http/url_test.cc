#include "core/base/http/url.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/base/http/testing/fakes.h"

namespace quorate::http {
namespace {

TEST(UrlTest, SplitsAUrl) {
  const Url url = ParseUrl("https://u:p%40@a-b.test:81?k=v@w#f").value();
  EXPECT_EQ(url.scheme, "https");
  EXPECT_EQ(url.user_info, "u:p@");
  EXPECT_EQ(url.host, "a-b.test");
  EXPECT_EQ(url.port, 81);
  EXPECT_EQ(url.target, "/?k=v@w");
  EXPECT_TRUE(ParseUrl("http://a:1/")->is_origin());
  EXPECT_FALSE(ParseUrl("a/b")->is_origin());
  EXPECT_FALSE(ParseUrl("@a")->is_origin());
}

TEST(UrlTest, DefaultsToThePortOfTheSchemeAndThenOfTheService) {
  EXPECT_EQ(ParseUrl("https://a:1")->EffectivePort(8080), 1);
  EXPECT_EQ(ParseUrl("https://a")->EffectivePort(8080), 443);
  EXPECT_EQ(ParseUrl("http://a/")->EffectivePort(8080), 80);
  EXPECT_EQ(ParseUrl("//a")->EffectivePort(8080), 8080);
  EXPECT_EQ(ParseUrl("a")->EffectivePort(8080), 8080);
}

TEST(UrlTest, RejectsMalformedUrls) {
  for (const char* text : {"", "http://", "ftp://a", "a:", "a:0", "a:65536",
                           "a:1:2", "[::1]:80", "a,b", "a/b c", "%zz@a"}) {
    EXPECT_FALSE(ParseUrl(text)) << text;
  }
}

// Holds a lookup until the test answers it.
struct ManualResolver : io::Network {
  absl::StatusOr<std::unique_ptr<io::Acceptor>> Listen(const io::Endpoint&,
                                                       OnAccepted) override {
    return absl::UnimplementedError("");
  }
  std::unique_ptr<io::Connector> Connect(const io::Endpoint&, io::Duration,
                                         OnConnected) override {
    return nullptr;
  }
  std::unique_ptr<io::Connector> Resolve(const std::string&,
                                         const OnResolved& done) override {
    answer = done;
    return std::make_unique<io::Connector>();
  }
  OnResolved answer;
};

TEST(UrlTest, ResolvesAddressesAndNames) {
  std::string result;
  const auto note = [&](const absl::StatusOr<io::Endpoint>& server) {
    result = server.ok() ? server->ToString() : server.status().ToString();
  };
  testing::FakeClock clock;
  testing::FakeNetwork nameless(&clock);
  EXPECT_FALSE(ResolveEndpoint(nameless, "10.0.0.1", 80, 0, note));
  EXPECT_EQ(result, "10.0.0.1:80");
  EXPECT_FALSE(ResolveEndpoint(nameless, "a", 80, 0, note));
  EXPECT_EQ(result, "NOT_FOUND: there is no name service");

  ManualResolver resolver;
  auto lookup = ResolveEndpoint(resolver, "a", 80, /*attempt=*/3, note);
  resolver.answer(std::vector<std::string>{"10.0.0.1", "10.0.0.2"});
  EXPECT_EQ(result, "10.0.0.2:80");
  lookup = ResolveEndpoint(resolver, "b", 80, 0, note);
  resolver.answer(absl::NotFoundError("b"));
  EXPECT_EQ(result, "NOT_FOUND: b");
}

}  // namespace
}  // namespace quorate::http
