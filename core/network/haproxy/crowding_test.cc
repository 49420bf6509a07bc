#include "core/network/haproxy/crowding.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"

namespace quorate::haproxy {
namespace {

// What a HAProxy answers whose ports have these connections, and a limit of 100
// each and 125 in all.
std::string AnswerOfPorts(const Crowding& crowding, int first, int second = 0) {
  std::string output =
      absl::StrCat("\nMaxconn: 125\nCurrConns: ", first + second, "\n");
  if (crowding.NextCommands().back() != "show stat -1 1 -1") return output;
  return absl::StrCat(output, "# pxname,svname,qcur,qmax,scur,smax,slim,stot\n",
                      "a,FRONTEND,,,", first, ",100,100,7\n", "b,FRONTEND,,,",
                      second, ",100,100,7\n");
}

TEST(CrowdingTest, APortAndTheSumHaveTheirOwnLimits) {
  const struct {
    int first;
    int second;
    Crowding::State state;
  } cases[] = {{55, 55, {false, false}},
               {5, 90, {true, false}},
               {60, 60, {true, false}},
               {5, 100, {true, true}},
               {60, 65, {true, true}}};
  for (const auto& [first, second, expected] : cases) {
    Crowding crowding(100);
    Crowding::State state;
    for (int time = 0; time < 10; ++time) {
      state = crowding.Judge(AnswerOfPorts(crowding, first, second),
                             io::Instant() + std::chrono::seconds(time));
    }
    EXPECT_EQ(state, expected) << first << " and " << second;
  }
}

TEST(CrowdingTest, AFullTcpPortLeavesTheKeepAliveOfTheSitesAlone) {
  const std::string output =
      absl::StrCat("\nMaxconn: 125\nCurrConns: 100\na,FRONTEND,,,100,100,100",
                   std::string(69, ','), "tcp,\n");
  EXPECT_EQ(Crowding(100).Judge(output, io::Instant()),
            (Crowding::State{.crowded = false, .full = true}));
}

TEST(CrowdingTest, ItIsFullOnlyIfTheReloadHasNotHelped) {
  const struct {
    int second;
    int connections;
    bool crowded;
    bool full;
  } steps[] = {{0, 89, false, false},   {1, 100, true, false},
               {5, 100, true, false},   {6, 99, true, false},
               {7, 100, true, true},    {66, 0, true, true},
               {67, 0, true, false},    {3606, 0, true, false},
               {3607, 0, false, false}, {3608, 50, false, false},
               {3609, 90, true, false}, {3610, 100, true, false}};
  Crowding crowding(100);
  for (const auto& step : steps) {
    const Crowding::State state =
        crowding.Judge(AnswerOfPorts(crowding, step.connections),
                       io::Instant() + std::chrono::seconds(step.second));
    EXPECT_EQ(state.crowded, step.crowded) << step.second;
    EXPECT_EQ(state.full, step.full) << step.second;
  }
}

}  // namespace
}  // namespace quorate::haproxy
