#include <gmock/gmock.h>

#include <csignal>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/env_file.h"
#include "core/protocol/launch_spec/lint.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::launch_spec {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;
using Pairs = std::vector<std::pair<std::string, std::string>>;

DockerParameters Parsed(const Pairs& pairs) {
  EXPECT_THAT(LintDockerParameters(pairs), IsEmpty());
  DockerParameters parameters;
  for (const auto& [key, value] : pairs) {
    EXPECT_TRUE(AddDockerParameter(key, value, &parameters).ok()) << key;
  }
  return parameters;
}

TEST(DockerParameters, LogOptionsMayPrecedeTheirDriver) {
  const LogParameters log =
      Parsed({{"log-opt", "syslog-address=tcp://[::1]:601"},
              {"log-opt", "syslog-facility=local3"},
              {"log-opt", "tag={{ .Name }}/{{.ID}}"},
              {"log-driver", "syslog"}})
          .log;
  EXPECT_EQ(log.syslog_address->location, "::1");
  EXPECT_EQ(log.syslog_address->port, 601);
  EXPECT_EQ(log.syslog_facility, 19);
  EXPECT_EQ(ExpandLogTag(log.tag, "0123456789abcdef", "web", "image"),
            "web/0123456789ab");
}

TEST(DockerParameters, SizesHaveDockersUnits) {
  const DockerParameters parameters =
      Parsed({{"log-opt", "max-size=5m"}, {"memory-swap", "5m"}});
  EXPECT_EQ(parameters.log.max_bytes, 5000000);
  EXPECT_EQ(parameters.memory_swap_bytes, 5 << 20);
  EXPECT_EQ(Parsed({{"memory-swap", "-1"}}).memory_swap_bytes, -1);
}

TEST(DockerParameters, SignalsHaveNamesOrNumbers) {
  EXPECT_EQ(ParseSignal("quit"), SIGQUIT);
  EXPECT_EQ(ParseSignal("SIGRTMIN+3"), 37);
  EXPECT_EQ(ParseSignal("RTMAX-1"), 63);
  EXPECT_EQ(ParseSignal("9"), SIGKILL);
  for (const char* text : {"", "0", "65", "SIG", "RTMIN+31", "RTMAX+1"}) {
    EXPECT_EQ(ParseSignal(text), std::nullopt) << text;
  }
}

TEST(Lint, NamesEachMalformedParameter) {
  for (const auto& [key, value] :
       Pairs{{"log-driver", "gelf"},
             {"log-opt", "max-file=0"},
             {"log-opt", "tag={{.Labels}}"},
             {"log-opt", "syslog-address=tcp+tls://host"},
             {"log-opt", "syslog-address=udp://host:0"},
             {"memory-swap", "nan"},
             {"stop-timeout", "-2"},
             {"ip", "host"},
             {"net-alias", "a\n1.2.3.4 b"},
             {"restart", "always"},
             {"volume", "/a:/b:ro,rw"}}) {
    EXPECT_THAT(LintDockerParameters({{key, value}}),
                ElementsAre(HasSubstr("'" + key + "' has the value")))
        << value;
  }
}

TEST(Lint, GivesARemedyForEachProblem) {
  EXPECT_THAT(
      LintDockerParameters({{"link", "db:db"}, {"rm", ""}, {"cpus", "1"}}),
      ElementsAre(HasSubstr("DNS name"), HasSubstr("cpus limit")));
  EXPECT_THAT(LintDockerParameters({{"log-opt", "syslog-facility=user"}}),
              ElementsAre(HasSubstr("log-driver=syslog")));
}

TEST(Lint, RefusesLogFilesThatAreTooSmall) {
  EXPECT_THAT(LintDockerParameters({{"log-opt", "max-size=500"}}),
              ElementsAre(HasSubstr("at least 1k")));
  EXPECT_THAT(LintDockerParameters({{"log-opt", "max-size=1k"}}), IsEmpty());
}

TEST(Lint, AcceptsTheUrisThatSomeAgentCanFetch) {
  EXPECT_THAT(LintUri("https://host/a.tgz"), IsEmpty());
  EXPECT_THAT(LintUri("relative/a"), IsEmpty());
  EXPECT_THAT(
      LintUri("hdfs://u:secret@host/a"),
      ElementsAre(AllOf(HasSubstr("'hdfs'"), Not(HasSubstr("secret")))));
  EXPECT_THAT(LintUri("/a", "../a"), ElementsAre(HasSubstr("output_file")));
}

TEST(EnvFile, ValuesAreLiteral) {
  std::map<std::string, std::string> variables;
  EXPECT_TRUE(ParseEnvFile("\xef\xbb\xbf# c\r\n\n A=1\nHOME\nB='x=y' \r\nA=",
                           &variables)
                  .ok());
  EXPECT_THAT(variables, ElementsAre(Pair("A", ""), Pair("B", "'x=y' ")));
  EXPECT_THAT(ParseEnvFile("A=1\nexport B=secret\n", &variables).ToString(),
              AllOf(HasSubstr("line 2"), Not(HasSubstr("secret"))));
}

TEST(EnvFile, OtherEncodingsAndLineEndsAreRefused) {
  std::map<std::string, std::string> variables;
  EXPECT_THAT(ParseEnvFile("# c\rA=1\r", &variables).ToString(),
              HasSubstr("carriage return"));
  const std::string utf16 = {'A', 0, '=', 0, '1', 0};
  EXPECT_THAT(ParseEnvFile(utf16, &variables).ToString(), HasSubstr("UTF-16"));
}

}  // namespace
}  // namespace quorate::launch_spec
