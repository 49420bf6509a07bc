#include "core/network/haproxy/health.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/network/haproxy/config.h"

namespace quorate::haproxy {
namespace {

// Each letter is a server that is up, down or in maintenance.
std::string ServerStates(const char* backend, const std::string& letters) {
  std::string text = "1\n9 successor 1 http - 2 0 0\n10 hooks 1 port - 2 0 0\n";
  for (const char each : letters) {
    absl::StrAppend(&text, "3 ", backend, " 1 name 10.0.0.1 ",
                    each == 'u' ? 2 : 0, each == 'm' ? " 1" : " 0", " 1\n");
  }
  return text;
}

TEST(BalancerHealth, FailsOnlyIfAnotherBalancerMayDoBetter) {
  const auto serves = [](const char* web, const char* api, bool follows) {
    return CanServe(ServerStates("web", web) + ServerStates("api", api),
                    follows);
  };
  EXPECT_TRUE(serves("", "m", true));
  EXPECT_FALSE(serves("", "", false));
  EXPECT_FALSE(serves("dd", "d", true));
  EXPECT_TRUE(serves("udd", "d", true));
  EXPECT_FALSE(serves("udd", "d", false));
  EXPECT_TRUE(serves("udd", "udd", false));
  EXPECT_TRUE(serves("ummm", "d", false));
}

TEST(BalancerHealth, ReturnsOnlyAfterEveryServerWasCheckedAgain) {
  Fitness fitness;
  const auto is_fit = [&](int second, const char* web, const char* db) {
    return fitness.Judge(ServerStates("web", web) + ServerStates("db", db),
                         /*follows_marathon=*/true,
                         io::Instant(std::chrono::seconds(second)));
  };
  EXPECT_TRUE(is_fit(0, "u", "d"));
  EXPECT_FALSE(is_fit(1, "d", "d"));
  EXPECT_FALSE(is_fit(2, "u", "d"));
  EXPECT_TRUE(is_fit(4, "u", "d"));
  EXPECT_FALSE(is_fit(5, "d", "d"));
  EXPECT_TRUE(is_fit(6, "ud", "u"));
}

TEST(BalancerHealth, OnlyTheServersOfAppsNeedWatching) {
  const std::string head = "# be_id be_name srv_id srv_name srv_addr a b c\n";
  EXPECT_FALSE(HasServers(head + ServerStates("web", "")));
  EXPECT_TRUE(HasServers(head + ServerStates("web", "d")));
  EXPECT_TRUE(HasServers(head + ServerStates("web", "m")));
}

TEST(BalancerHealth, AServerIsDeadOnlyIfItIsDownAndAcknowledgesNothing) {
  const auto dead = [](int server_state, const char* socket_state,
                       int retransmissions) {
    return DeadServers(
        absl::StrCat("3 web 1 10.0.0.200_80 10.0.0.200 ", server_state, " 0\n"),
        absl::StrCat("  sl  local_address\n   0: 0100000A:9C40 C800000A:0050 ",
                     socket_state, " 00000001:00000000 01:00000A00 0000000",
                     retransmissions, "  0\n"));
  };
  EXPECT_EQ(dead(0, "01", 6), std::vector<std::string>{"web/10.0.0.200_80"});
  EXPECT_TRUE(dead(2, "01", 7).empty());
  EXPECT_TRUE(dead(0, "01", 5).empty());
  EXPECT_TRUE(dead(0, "04", 7).empty());
}

TEST(BalancerHealth, ASilentServerIsWatchedButASilentClientIsNot) {
  constexpr char kUp[] = "3 db 1 10.0.0.1_80 10.0.0.1 2 0\n";
  EXPECT_TRUE(HasSilentServer(kUp, "0: 0:1 0100000A:0050 01 1:0 01:0 3 0"));
  EXPECT_FALSE(HasSilentServer(kUp, "0: 0:1 0100000A:0050 01 1:0 01:0 2 0"));
  EXPECT_FALSE(HasSilentServer(kUp, "0: 0:1 0200000A:0050 01 1:0 01:0 3 0"));
}

TEST(Primary, ItsSuccessorEndsItsSessions) {
  Config running = {{"db", {.servers = {{"10.0.0.1", 1}}}}};
  Config wanted = {{"db", {.has_primary = true}}};
  EXPECT_EQ(UpdateServers(wanted, running).back(),
            "disable server db/10.0.0.1_1");
  wanted["db"].servers = {{"10.0.0.2", 1}};
  EXPECT_EQ(UpdateServers(wanted, running).back(),
            "shutdown sessions server db/10.0.0.1_1");
}

TEST(BalancerHealth, AFallbackHasTheStateOfItsServer) {
  const std::string fallback = "3 db 2 10.0.0.1_80.fallback 10.0.0.1 2 0\n";
  const std::string down = "3 db 1 10.0.0.1_80 10.0.0.1 0 0\n" + fallback;
  const std::string up = "3 db 1 10.0.0.1_80 10.0.0.1 2 0\n" + fallback;
  constexpr char kSilent[] = "0: 0200000A:9C40 0100000A:0050 01 1:0 01:0 7 0";
  EXPECT_FALSE(CanServe(down, /*follows_marathon=*/true));
  EXPECT_EQ(DeadServers(down, kSilent).size(), 2);
  EXPECT_EQ(DeadServers(up, kSilent).size(), 0);
}

}  // namespace
}  // namespace quorate::haproxy
