#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/flags/mesos/mesos_flags.h"
#include "io/status_macros.h"
#include "prod/cmd/agent/agent_options.h"
#include "prod/cmd/master/master_options.h"
#include "prod/options/common.h"

namespace quorate::options {
namespace {

absl::StatusOr<master::MasterOptions> Master(
    std::vector<std::string> arguments,
    std::map<std::string, std::string> environment = {}) {
  MasterFlags values;
  flags::FlagSet flags(MasterProgram());
  values.AddTo(&flags);
  RETURN_IF_ERROR(flags.Load({.arguments = std::move(arguments),
                              .environment = std::move(environment)}));
  return ToMasterOptions(values, flags);
}

TEST(MasterOptions, FromTheCommandLineAndTheEnvironment) {
  auto options =
      Master({"--ip=127.0.0.1", "--port=6050", "--work_dir=/var/lib/mesos",
              "--zk=zk://u:p@127.0.0.1:2181/mesos", "--hostname=m1"},
             {{"MESOS_QUORUM", "2"}, {"MESOS_PORT", "1"}});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->bind.ToString(), "127.0.0.1:6050");
  EXPECT_EQ(options->advertise.ToString(), "127.0.0.1:6050");
  EXPECT_EQ(options->hostname, "m1");
  EXPECT_EQ(options->quorum, 2);
  EXPECT_EQ(options->zk->path, "/mesos");
  EXPECT_EQ(options->zk->credentials, "u:p");
  EXPECT_EQ(options->flags.at("zk_session_timeout"), "10secs");
}

TEST(MasterOptions, LimitsOnLosingAgents) {
  auto options = Master({"--ip=127.0.0.1", "--hostname=m1", "--work_dir=/w"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->recovery_agent_removal_limit, 50);
  EXPECT_FALSE(options->agent_removal_rate_limit);
  EXPECT_FALSE(options->agent_unreachable_rate_limit);
  options = Master({"--ip=127.0.0.1", "--hostname=m1", "--work_dir=/w",
                    "--recovery_slave_removal_limit=12.5%",
                    "--agent_removal_rate_limit=1/10mins",
                    "--agent_unreachable_rate_limit=3/2hrs"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->recovery_agent_removal_limit, 12.5);
  EXPECT_EQ(options->agent_removal_rate_limit->permits, 1);
  EXPECT_EQ(options->agent_removal_rate_limit->period,
            std::chrono::minutes(10));
  EXPECT_EQ(options->agent_unreachable_rate_limit->permits, 3);
  EXPECT_EQ(options->flags.at("recovery_agent_removal_limit"), "12.5%");
}

TEST(MasterOptions, WeightsOfRoles) {
  const auto options = Master({"--work_dir=/w", "--weights=eng=2,ops=0.5"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->weights,
            (std::map<std::string, double>{{"eng", 2}, {"ops", 0.5}}));
}

TEST(MasterOptions, AdvertisesTheConfiguredAddress) {
  auto options =
      Master({"--ip=10.0.0.1", "--advertise_ip=192.168.0.1",
              "--advertise_port=80", "--hostname=m1", "--work_dir=/w"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->bind.ToString(), "10.0.0.1:5050");
  EXPECT_EQ(options->advertise.ToString(), "192.168.0.1:80");
}

// Each with a part of the message that tells the operator what is wrong.
TEST(MasterOptions, RefusesWhatCannotBeMeant) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
      {{}, "work_dir"},
      {{"--work_dir=relative"}, "absolute path"},
      {{"--work_dir=/w", "--zk=zk://h:2181/mesos"}, "--quorum"},
      {{"--work_dir=/w", "--quorum=2"}, "--zk"},
      {{"--work_dir=/w", "--quorum=0"}, "majority"},
      {{"--work_dir=/w", "--zk=http://h:2181/mesos", "--quorum=2"}, "zk://"},
      {{"--work_dir=/w", "--zk=zk://h:2181", "--quorum=2"}, "no path"},
      {{"--work_dir=/w", "--ip=here"}, "IPv4"},
      {{"--work_dir=/w", "--agent_reregister_timeout=1mins"}, "10mins"},
      {{"--work_dir=/w", "--agent_ping_timeout=1hrs"}, "15mins"},
      {{"--work_dir=/w", "--recovery_agent_removal_limit=50"}, "percentage"},
      {{"--work_dir=/w", "--recovery_agent_removal_limit=101%"}, "percentage"},
      {{"--work_dir=/w", "--agent_removal_rate_limit=10mins"}, "1/10mins"},
      {{"--work_dir=/w", "--weights=eng:2"}, "eng=2,ops=0.5"},
      {{"--work_dir=/w", "--agent_unreachable_rate_limit=0/1mins"}, "1/10mins"},
      {{"--work_dir=/w", "--port=70000"}, "port"},
      {{"--work_dir=/w", "--quorun=2"}, "quorum"},
      {{"--work_dir=/w", "--work_dir=/x"}, "work_dir"},
  };
  for (const auto& [arguments, part] : cases) {
    auto options = Master(arguments);
    ASSERT_FALSE(options.ok()) << arguments.back();
    EXPECT_NE(options.status().message().find(part), std::string::npos)
        << options.status();
  }
}

TEST(MasterOptions, AgreeWithTheTableOfMesosFlags) {
  MasterFlags values;
  flags::FlagSet flags(MasterProgram());
  values.AddTo(&flags);
  for (const std::string& name :
       flags::ImplementedMesosFlags(flags::MesosProgram::kMaster)) {
    EXPECT_TRUE(flags.Implements(name)) << name;
  }
  for (const auto& entry :
       flags::UnsupportedMesosFlags(flags::MesosProgram::kMaster)) {
    EXPECT_FALSE(flags.Implements(entry.name)) << entry.name;
  }
}

TEST(CommonOptions, UnsupportedProtectionIsRejected) {
  for (const char* variable : {"MESOS_FIREWALL_RULES", "SSL_ENABLED"}) {
    const absl::Status status = CheckProtection({{variable, "true"}});
    EXPECT_TRUE(absl::IsFailedPrecondition(status)) << variable;
    EXPECT_TRUE(absl::StrContains(status.message(), variable)) << status;
    EXPECT_TRUE(CheckProtection({{variable, "false"}}).ok()) << variable;
  }
  EXPECT_TRUE(CheckProtection({{"MESOS_QUORUM", "2"}, {"PATH", "/bin"}}).ok());
}

TEST(AgentOptions, DetectsWhatIsNotGiven) {
  const Machine machine{
      .cpus = 8, .memory = uint64_t{4} << 30, .disk = uint64_t{8} << 30};
  EXPECT_EQ(*CompleteResources("", machine),
            "cpus:8;mem:3072;disk:4096;ports:[31000-32000]");
  EXPECT_EQ(*CompleteResources("mem:100;cpus(eng):1", machine),
            "mem:100;cpus(eng):1;disk:4096;ports:[31000-32000]");
  EXPECT_EQ(*CompleteResources("", machine, /*up_to_host_reserve=*/true),
            "cpus:8;mem:3712;disk:4096;ports:[31000-32000]");
  EXPECT_FALSE(CompleteResources("cpus:many", machine).ok());
}

TEST(AgentOptions, RefusesWhatCannotBeMeant) {
  const std::string variables = "--executor_environment_variables=";
  for (const auto& [flag, part] : std::map<std::string, std::string>{
           {variables + "A=b", "expected a JSON object"},
           {variables + R"({"A":1})", "must be a string"},
           {variables + R"({"A=":"b"})", "not the name of a variable"},
           {"--attributes=\"rack:a\"", "write attributes like"},
           {"--resources=gpus:0.5", "whole number"},
           {"--reconfiguration_policy=any", "neither equal nor additive"},
           {"--zk=zk://127.0.0.1/c", "an agent takes the URL as --master"}}) {
    AgentFlags values;
    flags::FlagSet flags(AgentProgram());
    values.AddTo(&flags);
    const absl::Status status = flags.Load(
        {.arguments = {"--master=127.0.0.1:5050", "--work_dir=/w", flag}});
    EXPECT_TRUE(absl::StrContains(status.message(), part)) << status;
  }
}

TEST(AgentOptions, WarnsOfLikelyMistakes) {
  agent::AgentOptions options;
  options.bind = options.advertise = {"127.0.0.1", 5051};
  options.flags["resources"] = "cpu:1";
  options.attributes = "rack:a,zone:b;keys:[1-2,4-5]";
  const std::vector<std::string> warnings = AgentWarnings(options);
  ASSERT_EQ(warnings.size(), 2);
  EXPECT_TRUE(absl::StrContains(warnings[0], "did you mean 'cpus'"));
  EXPECT_TRUE(absl::StrContains(warnings[1], "'rack:a,zone:b' is one"));
}

TEST(AgentOptions, FromTheCommandLine) {
  AgentFlags values;
  flags::FlagSet flags(AgentProgram());
  values.AddTo(&flags);
  ASSERT_TRUE(
      flags
          .Load({.arguments = {"--master=127.0.0.1:5050", "--work_dir=/w",
                               "--ip=127.0.0.1", "--attributes=rack:a",
                               "--recover=cleanup", "--gc_delay=3days",
                               "--gc_disk_headroom=0.2"}})
          .ok());
  auto options = ToAgentOptions(
      values, flags, {.cpus = 1, .program_directory = "/usr/libexec"});
  ASSERT_TRUE(options.ok()) << options.status();
  EXPECT_EQ(options->master.masters,
            (std::vector<io::Endpoint>{{"127.0.0.1", 5050}}));
  EXPECT_EQ(options->launcher_dir, "/usr/libexec");
  EXPECT_FALSE(options->reconnect);
  EXPECT_EQ(options->gc_delay, std::chrono::hours(72));
  EXPECT_EQ(options->gc_disk_headroom, 0.2);
}

}  // namespace
}  // namespace quorate::options
