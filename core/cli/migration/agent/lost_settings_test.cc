#include "core/cli/migration/agent/lost_settings.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace quorate::migration {
namespace {

using Values = std::map<std::string, std::string>;

LostSettings Lost(const AgentSettings& old, const AgentSettings& next) {
  return FindLostSettings(
      old, next, [](const std::string& flag) { return flag != "modules"; });
}

TEST(LostSettingsTest, WhatOnlyTheWrapperPassedOnIsLost) {
  const LostSettings lost =
      Lost({.arguments = {"--ip=10.0.0.5", "--no-switch_user", "--strict"},
            .variables = {"IP=10.0.0.5", "MESOS_ATTRIBUTES=zone:a=b",
                          "LIBPROCESS_SSL_ENABLED=1"}},
           {.variables = {"IP=10.0.0.5"}});
  EXPECT_EQ(lost.flags, (Values{{"attributes", "zone:a=b"},
                                {"ip", "10.0.0.5"},
                                {"strict", "true"},
                                {"switch_user", "false"}}));
  EXPECT_EQ(lost.variables, (Values{{"LIBPROCESS_SSL_ENABLED", "1"}}));
}

TEST(LostSettingsTest, AValueThatOnlyAShellExpandsIsLost) {
  EXPECT_EQ(Lost({.variables = {"MESOS_HOSTNAME=node7"}},
                 {.variables = {"MESOS_HOSTNAME=$(hostname)"}})
                .flags,
            (Values{{"hostname", "node7"}}));
}

TEST(LostSettingsTest, FilesAndPlainVariablesAreKept) {
  const LostSettings lost =
      Lost({.arguments = {"--master=zk://old/mesos", "--log_dir=/var/log/mesos",
                          "--isolation=network/port_mapping",
                          "--no-switch_user", "--port=5052", "--modules=x"},
            .variables = {"MESOS_PORT=1", "MESOS_gc_delay=2days",
                          "LIBPROCESS_IP=10.0.0.5"}},
           {.variables = {"MESOS_GC_DELAY=2days", "MESOS_PORT=5052",
                          "LIBPROCESS_IP=10.0.0.5"},
            .files = {"isolation", "?no-switch_user"}});
  EXPECT_EQ(lost.flags, Values());
  EXPECT_EQ(lost.variables, Values());
}

}  // namespace
}  // namespace quorate::migration
