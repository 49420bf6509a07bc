#include <gtest/gtest.h>

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "io/status_macros.h"
#include "prod/cmd/master/master_options.h"
#include "prod/options/common.h"
#include "prod/options/ip_discovery.h"

namespace quorate::options {
namespace {

// A name with an empty label is rejected without asking a name server.
constexpr char kNoRecord[] = "no..record";

absl::StatusOr<master::MasterOptions> MasterWithWorkDir(
    std::vector<std::string> arguments,
    std::map<std::string, std::string> environment = {}) {
  arguments.insert(arguments.end(), {"--work_dir=/w", "--no-hostname_lookup"});
  MasterFlags values;
  flags::FlagSet flags(MasterProgram());
  values.AddTo(&flags);
  RETURN_IF_ERROR(flags.Load({.arguments = std::move(arguments),
                              .environment = std::move(environment)}));
  return ToMasterOptions(values, flags);
}

// "bind advertise", or the error.
std::string AddressesOf(std::vector<std::string> arguments,
                        std::map<std::string, std::string> environment = {}) {
  const auto options =
      MasterWithWorkDir(std::move(arguments), std::move(environment));
  if (!options.ok()) return std::string(options.status().message());
  return options->bind.ToString() + " " + options->advertise.ToString();
}

TEST(AddressFlagsTest, LibprocessVariablesHaveTheLowestPrecedence) {
  const std::map<std::string, std::string> variables = {
      {"LIBPROCESS_IP", "127.0.0.1"},
      {"LIBPROCESS_PORT", "1"},
      {"LIBPROCESS_ADVERTISE_IP", "127.0.0.2"},
      {"LIBPROCESS_ADVERTISE_PORT", "2"}};
  EXPECT_EQ(AddressesOf({}, variables), "127.0.0.1:1 127.0.0.2:2");
  EXPECT_EQ(AddressesOf({"--ip=127.0.0.3 ", "--advertise_port=4"}, variables),
            "127.0.0.3:1 127.0.0.2:4");
  EXPECT_EQ(AddressesOf({"--ip_discovery_command=echo 127.0.0.5"}, variables),
            "127.0.0.5:1 127.0.0.2:2");
}

TEST(AddressFlagsTest, AFailedDiscoveryStopsTheStart) {
  const std::string flag = "--ip_discovery_command";
  EXPECT_EQ(AddressesOf({flag + "=echo 127.0.0.1; exit 3"}),
            flag + ": the command exited with 3");
  EXPECT_EQ(AddressesOf({flag + "=true"}),
            flag + ": the command printed nothing");
  EXPECT_EQ(AddressesOf({flag + "=echo 127.0.0.1; echo 127.0.0.2"}),
            flag +
                ": '127.0.0.1\\n127.0.0.2' is not an IPv4 address such as "
                "10.0.0.1");
  EXPECT_EQ(AddressesOf({flag + "=true"}, {{"MESOS_IP", "127.0.0.1"}}),
            flag + ": MESOS_IP gives the address too: set only one");
  EXPECT_TRUE(absl::IsDeadlineExceeded(
      DiscoverIp("sleep 600", std::chrono::milliseconds(1)).status()));
  EXPECT_TRUE(absl::StrContains(DiscoverIp("seq 2000").status().message(),
                                "more than 4096 bytes"));
}

TEST(AddressFlagsTest, AHostNameIsOneWord) {
  for (const char* bad : {"--hostname=a b", "--hostname=\"a\""}) {
    EXPECT_TRUE(absl::StrContains(AddressesOf({bad}), "is not a host name"));
  }
}

TEST(MasterNamesTest, AnUnresolvedMasterStillCountsForTheQuorum) {
  const auto options = MasterWithWorkDir(
      {"--ip=127.0.0.1",
       absl::StrCat("--masters=127.0.0.1:5050, 127.0.0.2:5050,", kNoRecord,
                    ":5050,")});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->quorum, 2);
  EXPECT_EQ(options->masters.size(), 2);
  ASSERT_EQ(options->master_names.size(), 3);
  EXPECT_EQ(options->master_names[2].ip, "");
}

TEST(MasterNamesTest, AMasterMayBeTheOneWhoseNameDoesNotResolve) {
  const auto masters = [](int port) {
    return absl::StrCat("--masters=127.0.0.2:5050,127.0.0.3:5050,", kNoRecord,
                        ":", port);
  };
  EXPECT_TRUE(MasterWithWorkDir({"--ip=127.0.0.1", masters(5050)}).ok());
  EXPECT_TRUE(absl::StrContains(AddressesOf({"--ip=127.0.0.1", masters(1)}),
                                "does not name this master"));
}

TEST(MasterNamesTest, OnlyADaemonWaitsWhenNoNameResolves) {
  const std::string master = absl::StrCat(kNoRecord, ":5050");
  EXPECT_TRUE(absl::IsNotFound(ResolveMasters(master, {}).status()));
  EXPECT_EQ(LocateMasters(master, {})->names.size(), 1);
  EXPECT_EQ(
      ResolveMasters(absl::StrCat(master, ",127.0.0.1:1"), {})->masters.size(),
      1);
}

}  // namespace
}  // namespace quorate::options
