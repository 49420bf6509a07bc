#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/definitions/json/diff.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/json/text.h"
#include "core/definitions/json/write.h"
#include "core/definitions/testing/test_catalog.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

// The member `key` of an app that was posted with `fields`.
std::string Normalized(absl::string_view fields, absl::string_view key) {
  TestCatalog catalog;
  const std::string result =
      catalog.PostApp(absl::StrCat("{'id':'a','cmd':'true',", fields, "}"));
  return result == "ok" ? catalog.Get("/a", key) : result;
}

TEST(Normalization, FillsInDefaults) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostApp("{'id':'a','cmd':'true','env':null,'x':1}"), "ok");
  EXPECT_EQ(
      SpecToJson(*catalog.catalog().FindSpec("/a")),
      R"({"id":"/a","cmd":"true","instances":1,"cpus":1.0,"mem":128.0,)"
      R"("disk":0.0,"gpus":0,"executor":"","portDefinitions":[{"port":10000,)"
      R"("name":"default","protocol":"tcp"}],"requirePorts":false,)"
      R"("backoffSeconds":1,"backoffFactor":1.15,"maxLaunchDelaySeconds":300,)"
      R"("upgradeStrategy":{"maximumOverCapacity":1.0,)"
      R"("minimumHealthCapacity":1.0},"killSelection":"YOUNGEST_FIRST",)"
      R"("unreachableStrategy":{"inactiveAfterSeconds":0,)"
      R"("expungeAfterSeconds":0},"networks":[{"mode":"host"}],"labels":{},)"
      R"("role":"*","version":"1970-01-01T00:00:00.001Z"})");
}

TEST(Normalization, ExtractsOnlyArchivesAmongUris) {
  EXPECT_EQ(
      Normalized("'uris':['http://h/a.tgz?x=1','http://h/b.jar']", "fetch"),
      "[{'cache':false,'executable':false,'extract':true,"
      "'uri':'http://h/a.tgz?x=1'},{'cache':false,'executable':false,"
      "'extract':false,'uri':'http://h/b.jar'}]");
}

TEST(Normalization, ConvertsPorts) {
  EXPECT_EQ(
      Normalized("'ports':[0,10000]", "portDefinitions"),
      "[{'port':10001,'protocol':'tcp'},{'port':10000,'protocol':'tcp'}]");
  EXPECT_EQ(Normalized("'ports':[]", "portDefinitions"), "[]");
  EXPECT_EQ(Normalized("'portDefinitions':[{'port':2.0,'protocol':'UDP'}]",
                       "portDefinitions"),
            "[{'port':2,'protocol':'udp'}]");
}

TEST(Normalization, ConvertsDockerNetworks) {
  const std::string bridge =
      "'requirePorts':true,'ports':[1,2],'container':{'docker':{'image':'i',"
      "'network':'bridge','portMappings':[{'containerPort':80}]}}";
  EXPECT_EQ(Normalized(bridge, "networks"), "[{'mode':'container/bridge'}]");
  EXPECT_EQ(Normalized(bridge, "portDefinitions"), "null");
  EXPECT_EQ(Normalized(bridge, "requirePorts"), "false");
  EXPECT_EQ(Normalized(bridge, "container"),
            "{'docker':{'forcePullImage':false,'image':'i','parameters':[],"
            "'privileged':false},'portMappings':[{'containerPort':80,"
            "'hostPort':0,'labels':{},'protocol':'tcp','servicePort':10000},"
            "{'containerPort':0,'hostPort':0,'labels':{},'protocol':'tcp',"
            "'servicePort':10001}],'type':'DOCKER','volumes':[]}");
}

TEST(Normalization, ConvertsIpAddress) {
  const std::string fields =
      "'ipAddress':{'networkName':'n','discovery':{'ports':[{'name':'p',"
      "'number':7,'protocol':'udp'}]}}";
  EXPECT_EQ(Normalized(fields, "networks"),
            "[{'mode':'container','name':'n'}]");
  EXPECT_EQ(Normalized(fields, "container"),
            "{'portMappings':[{'containerPort':7,'labels':{},'name':'p',"
            "'protocol':'udp','servicePort':10000}],'type':'MESOS',"
            "'volumes':[]}");
}

TEST(Normalization, FillsInPortIndexOnlyBesidePortDefinitions) {
  const auto has_index = [](absl::string_view fields) {
    const std::string checks = Normalized(fields, "healthChecks");
    EXPECT_EQ(checks.front(), '[') << checks;
    return checks.find("'portIndex':0") != std::string::npos;
  };
  EXPECT_TRUE(has_index("'portDefinitions':[{},{}],'healthChecks':[{}]"));
  EXPECT_FALSE(has_index("'ports':[0],'healthChecks':[{}]"));
  EXPECT_FALSE(has_index("'ports':[],'healthChecks':[{'port':8080}]"));
}

// The stored form of format 1. Later releases must still read these bytes.
constexpr char kStoredApp[] =
    R"({"format":1,"app":{"id":"/g/a","cmd":"true","instances":3,"cpus":0.5,)"
    R"("mem":16.0,"disk":0.0,"gpus":0,"executor":"","portDefinitions":[)"
    R"({"port":10000,"protocol":"tcp"}],"requirePorts":false,"healthChecks":[)"
    R"({"protocol":"TCP","gracePeriodSeconds":300,"intervalSeconds":60,)"
    R"("timeoutSeconds":20,"delaySeconds":15,"maxConsecutiveFailures":3,)"
    R"("ipProtocol":"IPv4"}],"backoffSeconds":1,"backoffFactor":1.15,)"
    R"("maxLaunchDelaySeconds":300,"upgradeStrategy":{)"
    R"("maximumOverCapacity":1.0,"minimumHealthCapacity":1.0},)"
    R"("killSelection":"YOUNGEST_FIRST","unreachableStrategy":"disabled",)"
    R"("networks":[{"mode":"host"}],"labels":{},"role":"gone",)"
    R"("version":"2026-01-05T10:00:02.000Z","versionInfo":{)"
    R"("lastScalingAt":"2026-01-05T10:00:01.000Z",)"
    R"("lastConfigChangeAt":"2026-01-05T10:00:00.000Z"}}})";

TEST(StoredForm, ReadsFormatOne) {
  const absl::StatusOr<RunSpecPtr> spec = DecodeSpec(kStoredApp);
  ASSERT_TRUE(spec.ok()) << spec.status();
  EXPECT_EQ((*spec)->instances, 3);
  EXPECT_EQ(EncodeSpec(**spec), kStoredApp);
}

TEST(StoredForm, GivesEachClaimTheOnlyTimeOfAnOlderRecord) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostApp("{'id':'a','cmd':'true','labels':{'HAPROXY_GROUP':"
                            "'external','HAPROXY_0_VHOST':'a.test'}}"),
            "ok");
  RunSpec spec = *catalog.catalog().FindSpec("/a");
  EXPECT_TRUE(DecodeSpec(EncodeSpec(spec)).value()->contested_claims.empty());
  const Version since = spec.claims_since = spec.version;
  const std::map<std::string, Version> expected = {
      {"a.test/", since}, {"name", since}, {"port 10000", since}};
  EXPECT_EQ(DecodeSpec(EncodeSpec(spec)).value()->contested_claims, expected);
}

TEST(StoredForm, RejectsDamageAndNewerFormats) {
  for (const char* bytes : {"", "{", R"({"format":2})", R"({"format":1})"}) {
    EXPECT_TRUE(absl::IsDataLoss(DecodeSpec(bytes).status())) << bytes;
    EXPECT_TRUE(absl::IsDataLoss(DecodeGroup(bytes).status())) << bytes;
    EXPECT_TRUE(absl::IsDataLoss(DecodeChange(bytes).status())) << bytes;
  }
}

TEST(Normalization, ReadsTheAnswersOfOldReleases) {
  EXPECT_EQ(Normalized("'uris':['b','a'],'storeUrls':[],'ports':[7],"
                       "'portDefinitions':[{'port':7}],'ipAddress':null,"
                       "'fetch':[{'uri':'a','cache':true},{'uri':'b'}]",
                       "fetch"),
            "[{'cache':true,'executable':false,'extract':true,'uri':'a'},"
            "{'cache':false,'executable':false,'extract':true,'uri':'b'}]");
  EXPECT_EQ(Normalized("'upgradeStrategy':{'minimumHealthCapacity':0.5}",
                       "upgradeStrategy"),
            "{'maximumOverCapacity':1,'minimumHealthCapacity':0.5}");
  EXPECT_EQ(Normalized("'upgradeStrategy':{'maximumOverCapacity':0.5}",
                       "upgradeStrategy"),
            "{'maximumOverCapacity':0.5,'minimumHealthCapacity':1}");
}

// A pod on `network` with one endpoint that has no hostPort.
RunSpec PodOn(absl::string_view network) {
  TestCatalog catalog;
  EXPECT_EQ(catalog.PostPod(absl::StrCat(
                "{'id':'p','networks':[", network,
                "],'containers':[{'name':'c','resources':{},"
                "'exec':{'command':{'shell':'true'}},"
                "'endpoints':[{'name':'http','containerPort':80}]}]}")),
            "ok");
  return *catalog.catalog().FindSpec("/p");
}

std::optional<int> HostPortOf(const RunSpec& pod) {
  return pod.pod()->containers[0].endpoints[0].host_port;
}

TEST(Normalization, GivesAnEndpointAHostPortExceptOnAContainerNetwork) {
  EXPECT_EQ(HostPortOf(PodOn("{'mode':'host'}")), 0);
  EXPECT_EQ(HostPortOf(PodOn("{'mode':'container/bridge'}")), 0);
  EXPECT_EQ(HostPortOf(PodOn("{'name':'overlay'}")), std::nullopt);
}

TEST(StoredForm, KeepsAnEndpointWithoutAHostPort) {
  RunSpec pod = PodOn("{'mode':'container/bridge'}");
  std::get<Pod>(pod.body).containers[0].endpoints[0].host_port.reset();
  EXPECT_TRUE(*DecodeSpec(EncodeSpec(pod)).value() == pod);
}

TEST(StoredForm, KeepsBothSidesOfAChange) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostGroup("{'id':'g','apps':[{'id':'a','cmd':'a\\nb'},"
                              "{'id':'b','cmd':'true'}]}"),
            "ok");
  ASSERT_EQ(catalog.PutGroup("/g",
                             "{'dependencies':['/x'],'apps':["
                             "{'id':'a','cmd':'new'}]}"),
            "ok");
  const Change& change = catalog.last_change();
  const absl::StatusOr<Change> decoded = DecodeChange(EncodeChange(change));
  ASSERT_TRUE(decoded.ok()) << decoded.status();
  EXPECT_EQ(decoded->version, change.version);
  EXPECT_TRUE(*decoded->specs.at("/g/a").before ==
              *change.specs.at("/g/a").before);
  EXPECT_TRUE(*decoded->specs.at("/g/a").after ==
              *change.specs.at("/g/a").after);
  EXPECT_EQ(decoded->specs.at("/g/b").after, nullptr);
  EXPECT_TRUE(decoded->groups.at("/g").before == change.groups.at("/g").before);
  EXPECT_TRUE(decoded->groups.at("/g").after == change.groups.at("/g").after);
}

TEST(StoredForm, KeepsWhatAChangeMeans) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostGroup("{'id':'g','apps':[{'id':'a','cmd':'old'}]}"),
            "ok");
  Change change = catalog.last_change();
  change.declares_replicas = true;
  change.restored["/g/a"] = {change.version, Restored::Config::kUndone};
  change.restored["/g/equal"] = {change.version};
  // A request without a login differs from a change of Marathon's own.
  for (const auto& requester :
       {std::optional<std::string>(), {""}, {"alice"}}) {
    change.purpose = {
        Purpose::Kind::kRollback, requester, "/g/a", "/g", {3, true}};
    const absl::StatusOr<Change> decoded = DecodeChange(EncodeChange(change));
    ASSERT_TRUE(decoded.ok()) << decoded.status();
    EXPECT_TRUE(decoded->purpose == change.purpose);
    EXPECT_TRUE(decoded->restored == change.restored);
    EXPECT_TRUE(decoded->declares_replicas);
  }
}

TEST(StoredForm, RecognizesARollbackInARecordWithoutAMeaning) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostGroup("{'id':'g','apps':[{'id':'a','cmd':'old'}]}"),
            "ok");
  ASSERT_EQ(catalog.PutGroup("/g", "{'apps':[{'id':'a','cmd':'new'}]}"), "ok");
  const auto goes_back = [](const Change& change) {
    const std::string record = absl::StrReplaceAll(
        EncodeChange(change), {{R"("kind":"edit")", R"("other":0)"}});
    return DecodeChange(record).value().GoesBack("/g/a");
  };
  Change change = catalog.last_change();
  EXPECT_FALSE(goes_back(change));
  std::swap(change.specs["/g/a"].before, change.specs["/g/a"].after);
  EXPECT_TRUE(goes_back(change));
}

TEST(ChangedFields, NamesTheInnermostField) {
  TestCatalog catalog;
  ASSERT_EQ(catalog.PostApp("{'id':'a','cmd':'true','ports':[5]}"), "ok");
  ASSERT_EQ(catalog.PutApp("/a", "{'ports':[6],'env':{'K':'v'},'mem':0.5}"),
            "ok");
  const SpecChange& entry = catalog.last_change().specs.at("/a");
  EXPECT_EQ(ChangedFields(*entry.before, *entry.after),
            (std::vector<FieldChange>{{"/env/K", "", "\"v\""},
                                      {"/mem", "128", "0.5"},
                                      {"/portDefinitions(0)/port", "5", "6"}}));
}

TEST(ParseDocument, HandlesWindowsEncodings) {
  EXPECT_TRUE(ParseDocument("\xEF\xBB\xBF{}\r\n").ok());
  EXPECT_EQ(ParseDocument("\xFF\xFE{").status().message(),
            "the text is in UTF-16; save it as UTF-8");
}

}  // namespace
}  // namespace quorate::marathon
