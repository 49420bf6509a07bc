#include "core/network/haproxy/backlogs.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace quorate::haproxy {
namespace {

constexpr char kBusyInfo[] = "\nCurrConns: 9\n";
constexpr char kIdleInfo[] = "\nCurrConns: 0\n";

struct StatRow {
  int connections = 0;
  int weight = 100;
  const char* status = "UP";
  int requests = 0;
  int answers = 0;
  int retries = 0;
};

std::string StatisticsOf(const std::vector<StatRow>& rows) {
  std::string text = "# pxname,svname,qcur,qmax,scur\n";
  for (size_t i = 0; i < rows.size(); ++i) {
    const StatRow& row = rows[i];
    absl::StrAppend(&text, "a,s", i, ",0,0,", row.connections, ",,,",
                    row.requests, ",,,,,,,,", row.retries, ",,", row.status,
                    ",", row.weight, ",1", std::string(21, ','), row.answers,
                    std::string(10, ','), "\n");
  }
  return text;
}

Proxy ProxyOfThree(const char* balance) {
  Proxy proxy;
  proxy.exposure.balance = balance;
  proxy.servers = {{"10.0.0.1", 1}, {"10.0.0.2", 1}, {"10.0.0.3", 1}};
  return proxy;
}

TEST(BacklogsTest, OnlyAMinorityFarAboveTheMedianIsSpared) {
  const std::pair<std::vector<StatRow>, const char*> cases[] = {
      {{{4}, {0}, {0}}, "set weight a/s0 1;"},
      {{{3}, {0}, {0}}, ""},
      {{{33}, {10}, {9}}, ""},
      {{{0}, {50}, {50}}, ""},  // The first one fails at once.
      {{{0}, {0}, {50}, {50}}, ""},
      {{{50}, {0}, {0, 100, "DOWN"}}, ""},
      {{{50, 1}, {0}, {0}}, ""},
      {{{0, 1}, {0}, {0}}, "set weight a/s0 100;"},
      {{{50, 1}, {0}, {0, 100, "MAINT"}}, "set weight a/s0 100;"}};
  for (const auto& [rows, changes] : cases) {
    Backlogs backlogs;
    backlogs.SetConfig(
        {{"a", ProxyOfThree("")}, {"b", ProxyOfThree("roundrobin")}});
    backlogs.Judge(StatisticsOf(rows));
    EXPECT_EQ(absl::StrJoin(backlogs.NextCommands(kBusyInfo), ";"),
              absl::StrCat(changes, "show stat a 4 -1"))
        << StatisticsOf(rows);
  }
}

// Each server has had 100 requests since the first look.
std::string ChangesAfter(Backlogs& backlogs, const std::vector<int>& drops,
                         int first_weight = 1) {
  std::vector<StatRow> rows;
  for (const int count : drops)
    rows.push_back(
        {0, rows.empty() ? first_weight : 1, "UP", 100, 100 - count});
  backlogs.Judge(StatisticsOf(rows));
  std::vector<std::string> commands = backlogs.NextCommands(kBusyInfo);
  commands.pop_back();
  return absl::StrJoin(commands, ";");
}

Backlogs BacklogsOfSite() {
  Proxy proxy = ProxyOfThree("leastconn");
  proxy.exposure.http = true;
  Backlogs backlogs;
  backlogs.SetConfig({{"a", proxy}});
  backlogs.Judge(StatisticsOf({{0, 1}, {0, 1}, {0, 1}}));
  return backlogs;
}

TEST(BacklogsTest, AtMostHalfOfTheServersArePausedForDroppingMostRequests) {
  const std::pair<std::vector<int>, const char*> cases[] = {
      {{51, 0, 0}, "set weight a/s0 0"},
      {{100, 0}, "set weight a/s0 0"},
      {{50, 0, 0}, ""},
      {{100, 100, 0}, ""},
      {{100}, ""}};
  for (const auto& [drops, changes] : cases) {
    Backlogs backlogs = BacklogsOfSite();
    EXPECT_EQ(ChangesAfter(backlogs, drops), changes)
        << absl::StrJoin(drops, " ");
  }
}

TEST(BacklogsTest, OtherRequestsWithoutAnAnswerAreNoDrops) {
  const StatRow sound = {0, 1, "UP", 100, 100};
  for (const StatRow& row :
       {StatRow{100, 1, "UP", 100, 0}, StatRow{0, 1, "UP", 100, 0, 100},
        StatRow{0, 1, "no check", 100, 0}}) {
    Backlogs backlogs = BacklogsOfSite();
    backlogs.Judge(StatisticsOf({row, sound}));
    EXPECT_EQ(backlogs.NextCommands(kBusyInfo).size(), 1)
        << StatisticsOf({row});
  }
}

TEST(BacklogsTest, APauseEndsInTimeOrWithTheOtherServers) {
  Backlogs backlogs = BacklogsOfSite();
  ChangesAfter(backlogs, {100, 0});
  Backlogs alone = backlogs;
  EXPECT_EQ(ChangesAfter(alone, {100}, 0), "set weight a/s0 100%");
  for (int look = 1; look < 20; ++look)
    EXPECT_EQ(ChangesAfter(backlogs, {100, 0}, 0), "");
  EXPECT_EQ(ChangesAfter(backlogs, {100, 0}, 0), "set weight a/s0 100%");
}

TEST(BacklogsTest, AnIdleHaproxyIsAskedOnlyUntilItsWeightsAreRestored) {
  Backlogs backlogs;
  backlogs.SetConfig({{"a", ProxyOfThree("")}});
  EXPECT_EQ(backlogs.NextCommands(kIdleInfo).size(), 0);
  backlogs.Judge(StatisticsOf({{0, 1}, {0}, {0}}));
  EXPECT_EQ(backlogs.NextCommands(kIdleInfo).size(), 2);
  backlogs.Judge(StatisticsOf({{0}, {0}, {0}}));
  EXPECT_EQ(backlogs.NextCommands(kIdleInfo).size(), 0);
}

TEST(BacklogsTest, ManyBackendsAreAskedInTurn) {
  Config config;
  for (int i = 0; i < 50; ++i) config[absl::StrCat(i)] = ProxyOfThree("");
  Backlogs backlogs;
  backlogs.SetConfig(config);
  std::set<std::string> asked;
  for (const size_t count : {32, 50}) {
    for (const std::string& command : backlogs.NextCommands(kBusyInfo))
      asked.insert(command);
    EXPECT_EQ(asked.size(), count);
  }
}

TEST(BacklogsTest, ABackendWithALoweredWeightIsAlwaysAsked) {
  Config config = {{"a", ProxyOfThree("")}};
  for (int i = 0; i < 99; ++i) config[absl::StrCat(i)] = ProxyOfThree("");
  Backlogs backlogs;
  backlogs.SetConfig(config);
  backlogs.Judge(StatisticsOf({{50, 1}, {0}, {0}}));
  for (int look = 0; look < 3; ++look)
    EXPECT_EQ(backlogs.NextCommands(kBusyInfo).back(), "show stat a 4 -1");
}

}  // namespace
}  // namespace quorate::haproxy
