#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/cli/setup/arguments.h"
#include "core/cli/setup/packed_login.h"
#include "core/cli/setup/settings.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

std::string Split(const std::vector<std::string>& arguments,
                  bool flags_first = false) {
  const auto split = SplitArguments(arguments, {"master"}, flags_first);
  if (!split.ok()) return std::string(split.status().message());
  return absl::StrJoin(split->flags, " ") + " | " +
         absl::StrJoin(split->words, " ");
}

TEST(Arguments, FlagsMayBeWrittenInTheUsualWays) {
  EXPECT_EQ(Split({"a", "--master", "m", "--dry-run", "-", "-f"}),
            "--master=m --dry_run --follow | a -");
  EXPECT_EQ(Split({"--no-dry-run", "--var=a-b", "--", "-x", "--"}),
            "--no-dry_run --var=a-b | -x --");
  EXPECT_EQ(Split({"--master", "--json"}), "--master --json | ");
  EXPECT_EQ(Split({"-fx"}), "unknown flag in '-fx'");
  EXPECT_EQ(absl::StrJoin(SplitArguments({"-itu", "ann", "-eA=1", "-e=B=2"},
                                         {"user", "env"}, true)
                              ->flags,
                          " "),
            "--interactive --tty --user=ann --env=A=1 --env=B=2");
}

TEST(Arguments, TheCommandOfExecKeepsItsFlags) {
  EXPECT_EQ(Split({"-it", "web", "--", "ls", "-l", "--"}, true),
            "--interactive --tty | web ls -l --");
}

std::string ProfileError(const std::string& text) {
  return std::string(ParseProfile(text, "/d", "/h").status().message());
}

TEST(Profile, IsReadAsAShellWould) {
  EXPECT_EQ(ParseProfile("\xEF\xBB\xBF# Production\r\n"
                         "export MESOS_MASTER = \"a, b\"  # Both.\r\n\r\n"
                         "MESOS_CREDENTIAL=me.json # Mine.\r\n"
                         "LIBPROCESS_SSL_CA_FILE=~/ca.pem",
                         "/d", "/h")
                .value(),
            (Variables{{"MESOS_MASTER", "a, b"},
                       {"MESOS_CREDENTIAL", "/d/me.json"},
                       {"LIBPROCESS_SSL_CA_FILE", "/h/ca.pem"}}));
}

TEST(Profile, ARefusalNamesTheLineAndTheCause) {
  EXPECT_EQ(ProfileError("\nmaster=a"),
            "line 2: unknown variable 'MASTER'; did you mean MESOS_MASTER?");
  EXPECT_EQ(ProfileError("MESOS_TOKEN=a\nMESOS_TOKEN=b"),
            "line 2: MESOS_TOKEN is set twice");
  EXPECT_EQ(ProfileError("MESOS_TOKEN='a"),
            "line 1: the closing quote is missing");
  EXPECT_TRUE(ProfileError("master: a").starts_with("line 1: expected NAME="));
  EXPECT_TRUE(
      ProfileError("\n# M\xFCller").starts_with("line 2 is not in UTF-8"));
  EXPECT_EQ(ProfileError("# M\xC3\xBCller"), "");
}

Variables OnHost(const Variables& files) {
  return HostVariables(
      [&](const std::string& path) -> std::optional<std::string> {
        if (!files.contains(path)) return std::nullopt;
        return files.at(path);
      });
}

TEST(HostVariables, FollowTheServicesOwnPrecedence) {
  EXPECT_EQ(OnHost({{"/etc/default/mesos-master", "#MESOS_MASTERS=a:1\n"}}),
            Variables());
  EXPECT_EQ(
      OnHost(
          {{"/etc/default/mesos-master", "MESOS_IP=a\nMESOS_MASTERS=a:1,b:1\n"},
           {"/etc/default/marathon", "MARATHON_PEERS=a:2,b:2"}}),
      (Variables{{"MESOS_MASTER", "a:1,b:1"}, {"MESOS_MARATHON", "a:2,b:2"}}));
  EXPECT_EQ(OnHost({{"/etc/default/mesos-agent", "MESOS_MASTER=a:1"},
                    {"/etc/mesos/zk", "zk://z/mesos\n"}}),
            (Variables{{"MESOS_MASTER", "zk://z/mesos"}}));
  EXPECT_EQ(OnHost({{"/etc/default/mesos-agent", "MESOS_MASTER=file:///m"},
                    {"/m", "a:1\n"}}),
            (Variables{{"MESOS_MASTER", "a:1"}}));
}

TEST(NormalizeMasters, AddsThePortAndDropsTheScheme) {
  EXPECT_EQ(NormalizeMasters("http://a/, b:1 https://c:2"), "a:5050,b:1,c:2");
  EXPECT_EQ(NormalizeMasters("zk://a,b/mesos"), "zk://a,b/mesos");
}

TEST(FrameworkUrl, ALoginGoesOnlyToTheFrameworksOwnPrincipal) {
  const json::Value answer = *json::Parse(R"({"get_frameworks":{"frameworks":[
      {"framework_info":{"name":"marathon","principal":"x","webui_url":"a"}},
      {"framework_info":{"name":"marathon","principal":"marathon",
                         "webui_url":"b"}},
      {"framework_info":{"name":"chronos","principal":"x","webui_url":"c"}}
  ]}})");
  EXPECT_EQ(TrustedFrameworkUrl(answer, "marathon", true).value_or(""), "b");
  EXPECT_EQ(TrustedFrameworkUrl(answer, "chronos", false).value_or(""), "c");
  EXPECT_TRUE(absl::IsPermissionDenied(
      TrustedFrameworkUrl(answer, "chronos", true).status()));
}

TEST(FrameworkUrl, DisregardsADisconnectedNamesake) {
  const json::Value answer = json::Parse(R"({"get_frameworks":{"frameworks":[
      {"framework_info":{"name":"marathon","principal":"marathon",
                         "webui_url":"old"},"connected":false},
      {"framework_info":{"name":"marathon","principal":"marathon",
                         "webui_url":"new"},"connected":true}]}})")
                                 .value();
  EXPECT_EQ(FrameworkUrl(answer, "marathon"), "new");
  EXPECT_EQ(TrustedFrameworkUrl(answer, "marathon", true).value_or(""), "new");
}

TEST(FrameworkUrl, NeedsExactlyOneFrameworkOfTheName) {
  const json::Value answer = json::Parse(R"({"get_frameworks":{"frameworks":[
      {"framework_info":{"name":"marathon-user","webui_url":"http://a"}},
      {"framework_info":{"name":"marathon","webui_url":"http://b"}},
      {"framework_info":{"name":"chronos","webui_url":"http://c"}},
      {"framework_info":{"name":"chronos","webui_url":"http://d"}}]}})")
                                 .value();
  EXPECT_EQ(FrameworkUrl(answer, "marathon"), "http://b");
  EXPECT_EQ(FrameworkUrl(answer, "chronos"), "");
}

TEST(PackedLoginTest, SurvivesItsTextAndRefusesAnyPart) {
  const PackedLogin login = {"-----END CERTIFICATE-----\n",
                             "qtk_" + std::string(64, 'a'), "a.example:5050"};
  const std::string text = login.ToString();
  const auto parsed = PackedLogin::Parse(text + "\n");
  ASSERT_EQ(parsed.status(), absl::OkStatus());
  EXPECT_EQ(parsed->authority, login.authority);
  EXPECT_EQ(parsed->token, login.token);
  EXPECT_EQ(parsed->addresses, login.addresses);
  for (size_t size = 0; size <= text.find('@') + 1; ++size)
    EXPECT_FALSE(PackedLogin::Parse(text.substr(0, size)).ok()) << size;
}

}  // namespace
}  // namespace quorate::cli
