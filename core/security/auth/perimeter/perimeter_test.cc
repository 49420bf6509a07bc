#include "core/security/auth/perimeter/perimeter.h"

#include <gtest/gtest.h>

namespace quorate::auth {
namespace {

TEST(Perimeter, ParsesAddressesAndNetworks) {
  const auto networks = ParseNetworks("203.0.113.0/25, 198.51.100.7\n");
  ASSERT_TRUE(networks.ok()) << networks.status();
  for (const char* ip : {"203.0.113.0", "203.0.113.127", "198.51.100.7"})
    EXPECT_TRUE(NetworksContain(*networks, ip)) << ip;
  for (const char* ip : {"203.0.113.128", "198.51.100.70", "", "::1"})
    EXPECT_FALSE(NetworksContain(*networks, ip)) << ip;
  EXPECT_TRUE(NetworksContain(*ParseNetworks("0.0.0.0/0"), "192.0.2.1"));
  EXPECT_TRUE(ParseNetworks("")->empty());
}

TEST(Perimeter, RefusesWhatMightMeanMoreThanItSays) {
  for (const char* text : {"203.0.113.7/24", "203.0.113.7/0", "203.0.113", "*",
                           "example.com", "203.0.113.0/33", "::/0"}) {
    EXPECT_FALSE(ParseNetworks(text).ok()) << text;
  }
}

TEST(Perimeter, OneAnonymousKindOfCallerKeepsThePortClosed) {
  const Config all{.http_readonly = true,
                   .http_readwrite = true,
                   .frameworks = true,
                   .executors = true};
  const struct {
    bool Config::* missing;
    bool master, agent, framework;
  } cases[] = {{&Config::http_readonly, false, false, false},
               {&Config::http_readwrite, false, false, false},
               {&Config::frameworks, false, true, true},
               {&Config::executors, true, false, true},
               {&Config::agents, true, true, true}};
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    Config config = all;
    config.*each.missing = false;
    EXPECT_EQ(RequiresLogins(config, Server::kMaster), each.master);
    EXPECT_EQ(RequiresLogins(config, Server::kAgent), each.agent);
    EXPECT_EQ(RequiresLogins(config, Server::kFramework), each.framework);
  }
}

}  // namespace
}  // namespace quorate::auth
