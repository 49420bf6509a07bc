#include "core/network/haproxy/crowding.h"

#include <gtest/gtest.h>

#include <chrono>

#include "absl/strings/str_cat.h"

namespace quorate::haproxy {
namespace {

TEST(CrowdingTest, ItIsFullOnlyIfTheReloadHasNotHelped) {
  const struct {
    int second;
    int connections;
    bool crowded;
    bool full;
  } steps[] = {
      {0, 89, false, false},   {1, 100, true, false},   {5, 100, true, false},
      {6, 99, true, false},    {7, 100, true, true},    {66, 0, true, true},
      {67, 0, true, false},    {3606, 0, true, false},  {3607, 0, false, false},
      {3608, 90, true, false}, {3609, 100, true, false}};
  Crowding crowding(100);
  for (const auto& step : steps) {
    const Crowding::State state = crowding.Judge(
        absl::StrCat("Maxconn: 125\nCurrConns: ", step.connections, "\n"),
        io::Instant() + std::chrono::seconds(step.second));
    EXPECT_EQ(state.crowded, step.crowded) << step.second;
    EXPECT_EQ(state.full, step.full) << step.second;
  }
}

}  // namespace
}  // namespace quorate::haproxy
