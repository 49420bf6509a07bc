#include "core/cli/deploy/definitions.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/cli/deploy/app_files.h"
#include "gtest/gtest.h"

namespace quorate::cli {
namespace {

absl::StatusOr<std::vector<Definition>> Read(const std::string& text,
                                             TemplateVariables variables = {}) {
  return ReadDefinitions("file", text, variables);
}

// The first definition as JSON, or the error.
std::string Sent(const std::string& text, TemplateVariables variables = {}) {
  const auto definitions = Read(text, variables);
  if (!definitions.ok()) return std::string(definitions.status().message());
  return json::ToText(definitions->front().value);
}

std::string Ignored(const std::string& text) {
  return absl::StrJoin(Read(text).value().front().ignored, "\n");
}

TEST(Yaml, TextStaysTextWhereTheParserWantsText) {
  EXPECT_EQ(
      Sent("id: 007\ncmd: true\ncpus: .5\ntty: true\nuser:\n"
           "constraints: [[rack, GROUP_BY, 3]]\nlabels: {A: 1e3}\n"
           "env: {COUNTRY: NO, EMPTY: , N: null, VERSION: 1.10}"),
      R"({"cmd":"true","constraints":[["rack","GROUP_BY","3"]],"cpus":0.5,)"
      R"("env":{"COUNTRY":"NO","EMPTY":"","N":"null","VERSION":"1.10"},)"
      R"("id":"007","labels":{"A":"1e3"},"tty":true,"user":null})");
  EXPECT_EQ(Sent("name: j\ncommand: a\n"
                 "environmentVariables: [{name: V, value: 1.10}]"),
            R"({"command":"a","environmentVariables":)"
            R"([{"name":"V","value":"1.10"}],"name":"j"})");
  EXPECT_EQ(Sent("id: g\napps: [{id: a, env: {V: 1.10}}]"),
            R"({"apps":[{"env":{"V":"1.10"},"id":"a"}],"id":"g"})");
}

// An app with this item of `files` as it is sent, or the error.
std::string Packed(const std::string& item) {
  Definition group =
      Read("id: g\napps: [{id: a, files: [" + item + "]}]").value().front();
  std::map<std::string, std::string> uploads;
  const absl::Status packed = PackFiles(group, nullptr, uploads);
  return packed.ok() ? json::ToText(group.value)
                     : std::string(packed.message());
}

TEST(AppFiles, BecomeVolumesOrAreRefusedWithTheirPlace) {
  for (const auto& [item, part] : std::map<std::string, std::string>{
           {"{containerPath: /a, secret: s, mode: 0440, uid: 7}",
            R"("name":"secret:s","options":{"mode":"0440","uid":"7"})"},
           {"{containerPath: /a, content: '', writable: true}", R"("RW")"},
           {"{containerPath: /a}", "a: /files(0): must have exactly one"},
           {"{content: a}", "/files(0)/containerPath"},
           {"{containerPath: /a, content: a, mode: 4755}", "must be octal"},
           {"{containerPath: /a, content: a, uid: -1}", "must be a number"},
           {"{containerPath: /a, content: a, gid: www}", "must be a number"},
           {"{containerPath: /a, secret: s, writable: true}", "be writable"}}) {
    EXPECT_TRUE(absl::StrContains(Packed(item), part)) << Packed(item);
  }
  EXPECT_TRUE(absl::StrContains(Ignored("id: a\nfiles: [{writeable: true}]"),
                                "did you mean 'writable'"));
}

TEST(AppFiles, AFileThatASecretCoversIsUploadedEmpty) {
  Definition app = Read(
                       "id: a\nfiles: [{containerPath: /tls, source: tls}, "
                       "{containerPath: /tls/key, secret: s}]")
                       .value()
                       .front();
  const auto read = [](const std::string&) {
    return volumes::Archive{
        {"", {.type = volumes::FileEntry::Type::kDirectory}},
        {"cert", {.data = "public"}},
        {"key", {.data = "private"}}};
  };
  std::map<std::string, std::string> uploads;
  ASSERT_TRUE(PackFiles(app, read, uploads).ok());
  const auto archive = volumes::DecodeArchive(uploads.begin()->second).value();
  EXPECT_EQ(archive.at("cert").data, "public");
  EXPECT_EQ(archive.at("key").data, "");
}

TEST(AppFiles, NoEntryOfAnArchiveLiesOutsideIt) {
  using Type = volumes::FileEntry::Type;
  const auto with_file = [](const std::string& path) {
    volumes::Archive archive = {
        {"", {.type = Type::kDirectory}},
        {"d", {.type = Type::kDirectory}},
        {"link", {.type = Type::kLink, .data = "/etc"}}};
    archive[path].data = std::string("\0\xff", 2);
    return volumes::DecodeArchive(volumes::EncodeArchive(archive));
  };
  EXPECT_EQ(with_file("d/a").value().at("d/a").data, std::string("\0\xff", 2));
  for (const char* path : {"..", "../a", "/a", "d/..", "d//a", "d/", "link/a"})
    EXPECT_FALSE(with_file(path).ok()) << path;
  for (const char* text : {"", "[]", "[1]", R"([{"path":"","link":"/etc"}])",
                           R"([{"path":"","mode":"0644","data":"?"}])",
                           R"([{"path":"","mode":"0644","date":""}])"})
    EXPECT_FALSE(volumes::DecodeArchive(text).ok()) << text;
}

TEST(Yaml, JsonKeepsItsTypes) {
  EXPECT_EQ(Sent(R"({"id":"a","cpus":"1","env":{"A":1}})"),
            R"({"cpus":"1","env":{"A":1},"id":"a"})");
}

TEST(Yaml, ExpandsAnchorsAndMergeKeys) {
  const std::string text = "x-base: &b {cmd: a, mem: 1}\n<<: *b\nid: a\nmem: 2";
  EXPECT_TRUE(absl::StartsWith(Sent(text), R"({"cmd":"a","id":"a","mem":2,)"));
  EXPECT_EQ(Ignored(text), "");
}

TEST(Yaml, ARefusalNamesTheCause) {
  std::string bomb = "a0: &a0 [x, x, x, x, x, x, x, x]\n";
  for (int i = 1; i < 12; ++i) {
    const std::string alias = absl::StrCat("*a", i - 1);
    absl::StrAppend(&bomb, "a", i, ": &a", i, " [",
                    absl::StrJoin(std::vector(8, alias), ", "), "]\n");
  }
  const std::pair<std::string, std::string> cases[] = {
      {"id: a\nid: b", "line 2: the key 'id' occurs twice"},
      {"id: a\nenv:\n\tA: b", "not tabs"},
      {"id: a\ncmd: echo a: b", "line 2"},
      {"id: !secret a", "tag !secret"},
      {"id: &a [*a]", "no anchor &a"},
      {"id: {{name}}", "put quotes"},
      {absl::StrCat("id: ", std::string(100000, '[')), "64 levels"},
      {bomb, "1,000,000 values"},
      {"id: caf\xE9", "not in UTF-8"},
      {std::string("i\0d\0", 4), "UTF-16"},
      {"# Nothing.", "empty"},
      {"```yaml\nid: a\n```", "Markdown"},
      {"id:\xC2\xA0x\ncmd: y", "line 1 has a no-break space"},
      {"command: a\ncron: '@daily'", "'name': a value is required"},
      {"words", "expected an app"},
      {"{\"id\": \"a\",}", "trailing commas"},
      {"id: a\n---\nname: j\ncommand: a\ncron: x", "definition 2: 'cron'"}};
  for (const auto& [text, cause] : cases) {
    EXPECT_TRUE(absl::StrContains(Sent(text), cause)) << Sent(text);
  }
}

TEST(Yaml, FollowsTheCoreSchema) {
  EXPECT_EQ(Sent("id: a\nmem: 0x100\ndisk: 0o17\ninstances: !!int '3'\n"
                 "labels: !!map {'<<': b, HEX: 0x10}"),
            R"({"disk":15,"id":"a","instances":3,)"
            R"("labels":{"<<":"b","HEX":"0x10"},"mem":256})");
  EXPECT_TRUE(absl::StrContains(Sent("id: a\nmem: !!int 1.5"), "2002:int"));
}

TEST(Yaml, BoundsDirectivesMergesAndVariables) {
  std::string tags;
  std::string merges = "{k: [";
  std::string uses = "id: a\ncmd: x";
  for (int i = 0; i < 100'000; ++i) {
    absl::StrAppend(&tags, "%TAG !t", i, "! a\n");
    merges += "1,";
    uses += "${var.v}";
  }
  merges += "1]}";
  for (int i = 0; i < 60; ++i) merges = absl::StrCat("{<<: ", merges, "}");
  EXPECT_TRUE(absl::StrContains(Sent(tags + "---\nid: a"), "%TAG directives"));
  EXPECT_TRUE(absl::StrContains(Sent("id: " + merges), "merge keys"));
  EXPECT_TRUE(absl::StrContains(
      Sent(uses, {{{"v", std::string(100'000, 'x')}}}), "64 MiB"));
}

TEST(Variables, AreValuesAndNeverSyntax) {
  EXPECT_EQ(
      Sent(R"({"id":"a","instances":"${var.n}","env":{"N":"${var.n}"},)"
           R"("cmd":"${HOME} $${var.n} ${var.text}"})",
           {{{"n", "03"}, {"text", "\",${var.n}"}}}),
      R"({"cmd":"${HOME} ${var.n} \",${var.n}","env":{"N":"03"},"id":"a",)"
      R"("instances":3})");
  EXPECT_TRUE(absl::StrContains(Sent("id: ${var.x}"), "pass --var=x=VALUE"));
}

TEST(Variables, CannotRemoveASegmentOfAGroupsId) {
  const auto sent = [](const std::string& id) {
    return Sent("apps: []\nid: " + id, {{{"env", ""}}});
  };
  EXPECT_TRUE(absl::StrContains(sent("/${var.env}"), "${var.env} is empty"));
  EXPECT_TRUE(absl::StrContains(sent("/shop/${var.env}"), "is empty"));
  EXPECT_EQ(sent("/shop${var.env}"), R"({"apps":[],"id":"/shop"})");
}

TEST(Variables, AreTextInJsonUnlessOneIsGiven) {
  const std::string text = R"({"cmd":"${var.x} $${var.y} ${var.","id":"a"})";
  EXPECT_EQ(Sent(text), text);
  EXPECT_TRUE(absl::StrContains(Ignored(text), "sent as written"));
  EXPECT_TRUE(absl::StrContains(Sent(text, {{{"z", "1"}}}), "has no value"));
}

TEST(IgnoredKeys, ComeWithTheKeyThatWasMeant) {
  EXPECT_EQ(Ignored(R"({"id":"a","command":"x","memory":1,"instance":3,
      "healthcheck":[],"enviroment":{},"image":"i","owner":"me","nil":null,
      "env":{"ANY":"x"},"readinessChecks":[{"port_name":"p"}]})"),
            "/a: the key 'command' is ignored; did you mean 'cmd'?\n"
            "/a: the key 'enviroment' is ignored; did you mean 'env'?\n"
            "/a: the key 'healthcheck' is ignored; did you mean "
            "'healthChecks'?\n"
            "/a: the key 'image' is ignored; did you mean "
            "'container.docker.image'?\n"
            "/a: the key 'instance' is ignored; did you mean 'instances'?\n"
            "/a: the key 'memory' is ignored; did you mean 'mem'?\n"
            "/a: the key 'owner' is ignored\n"
            "/a: the key 'readinessChecks[0].port_name' is ignored; did you "
            "mean 'portName'?");
  EXPECT_EQ(Ignored("id: g\ngroups: [{id: h, apps: [{id: a, cpu: 1}]}]"),
            "/g: the key 'groups[0].apps[0].cpu' is ignored; did you mean "
            "'cpus'?");
  EXPECT_EQ(Ignored("id: p\ncontainers: []\ninstances: 2"),
            "/p: the key 'instances' is ignored; did you mean "
            "'scaling.instances'?");
  EXPECT_EQ(Ignored("name: j\ncommand: a\nparents: [p]\nshedule: x"),
            "j: the key 'shedule' is ignored; did you mean 'schedule'?");
  EXPECT_EQ(Ignored(R"({"id":"a","mem":1,"mem":2})"),
            "the key 'mem' occurs twice, and only the last counts");
}

TEST(IgnoredKeys, InAnAnswerOfTheServerOnlySlipsCount) {
  EXPECT_EQ(Ignored(R"({"app":{"id":"a","version":"2026-01-01T00:00:00.000Z",
      "tasksRunning":1,"tasks":[],"cpu":2}})"),
            "/a: the key 'cpu' is ignored; did you mean 'cpus'?");
}

TEST(PlanDeploy, JoinsAppsAndPutsParentsFirst) {
  const DeployPlan plan =
      PlanDeploy(Read("- {name: late, command: a, parents: [early]}\n"
                      "- {id: a}\n- {id: p, containers: []}\n- {id: b}\n"
                      "- {name: early, command: a}")
                     .value())
          .value();
  ASSERT_EQ(plan.deployments.size(), 2u);
  EXPECT_EQ(plan.deployments[0].target, "/v2/pods/p?");
  EXPECT_EQ(plan.deployments[1].ids, (std::vector<std::string>{"/a", "/b"}));
  ASSERT_EQ(plan.jobs.size(), 2u);
  EXPECT_EQ(plan.jobs[0].name, "early");
}

TEST(PlanDeploy, RefusesDefinitionsThatContradictEachOther) {
  const std::pair<std::string, std::string> cases[] = {
      {"id: a\n---\nid: /a", "defined twice"},
      {"{id: g, apps: []}\n---\nid: g/a", "belongs to the group /g"},
      {"name: j\ncommand: a\nparents: [j]", "cycle"}};
  for (const auto& [text, cause] : cases) {
    const absl::Status status =
        PlanDeploy(Read(absl::StrCat("---\n", text)).value()).status();
    EXPECT_TRUE(absl::StrContains(status.message(), cause)) << status;
  }
}

}  // namespace
}  // namespace quorate::cli
