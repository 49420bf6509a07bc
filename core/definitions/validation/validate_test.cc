#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/testing/test_catalog.h"
#include "gtest/gtest.h"

namespace quorate::marathon {
namespace {

// `fields` override those of a minimal valid definition.
struct Case {
  const char* fields;
  const char* expected;  // "ok", or the paths of the problems.
};

std::string PostApp(absl::string_view fields, SpecRules rules = {}) {
  TestCatalog catalog;
  catalog.rules = std::move(rules);
  const std::string result =
      catalog.PostApp(absl::StrCat("{'id':'a','cmd':'true',", fields, "}"));
  EXPECT_EQ(catalog.Ids().empty(), result != "ok");
  return result;
}

constexpr Case kApps[] = {
    // Types.
    {"'cpus':'2','instances':2.5", "/cpus /instances"},
    {"'instances':1e10", "/instances"},
    {"'requirePorts':'true'", "/requirePorts"},
    {"'env':{'A':25,'B':true,'C':null}", "/env/A /env/B /env/C"},
    {"'labels':{'a':1},'args':'x'", "/args /labels/a"},
    {"'healthChecks':[null]", "/healthChecks(0)"},
    {"'cmd':'a\\u0000b'", "/cmd"},
    {"'killSelection':'oldest_first'", "ok"},
    {"'killSelection':'random'", "/killSelection"},
    // Ids.
    {"'id':'//a.b//c--d/'", "ok"},
    {"'id':null", "/id"},
    {"'id':''", "/id"},
    {"'id':'A_b'", "/id"},
    {"'id':'a..b'", "/id"},
    {"'id':'a/tasks'", "/id"},
    {"'dependencies':['No']", "/dependencies(0)"},
    {"'dependencies':['a']", "/dependencies"},
    // Commands and resources.
    {"'cmd':null", "/"},
    {"'cmd':'x'", "/cmd"},
    {"'args':['x']", "/"},
    {"'args':[]", "ok"},
    {"'cpus':0,'mem':-1,'instances':-1", "/cpus /instances /mem"},
    {"'mem':1e300", "/mem"},
    {"'gpus':1", "/gpus"},
    {"'resourceLimits':{'cpus':'unlimited','mem':1}", "/resourceLimits/mem"},
    {"'env':{'A=B':''}", "/env/A=B"},
    {"'env':{'A':{'secret':'s'}}", "/env/A/secret"},
    {"'uris':['a'],'fetch':[{'uri':'b'}]", "/uris"},
    {"'fetch':[{'uri':'b','destPath':'../x'}]", "/fetch(0)/destPath"},
    // Modes and indexes.
    {"'labels':{'QUORATE_AWAIT_START':'/b'}", "/labels/QUORATE_AWAIT_START"},
    {"'labels':{'QUORATE_MODE':'global'}", "/labels/QUORATE_MODE"},
    {"'labels':{'QUORATE_INDEX':'true'}", "/labels/QUORATE_INDEX"},
    {"'labels':{'QUORATE_RESTARTED_AT':'1'}", "ok"},
    {"'labels':{'QUORATE_MODE':'once'},'healthChecks':[{'portIndex':0}]",
     "/labels/QUORATE_MODE"},
    {"'labels':{'QUORATE_MODE':'once','QUORATE_DEPLOY_ON_FAILURE':'stop'}",
     "/labels/QUORATE_MODE"},
    {"'labels':{'QUORATE_MODE':'once','QUORATE_RESTART':'always'}",
     "/labels/QUORATE_RESTART"},
    {"'labels':{'QUORATE_MODE':'every-agent'}", "ok"},
    {"'labels':{'QUORATE_MODE':'every-agent'},'instances':2", "/instances"},
    {"'labels':{'QUORATE_MODE':'every-agent'},'constraints':[['r','UNIQUE']]",
     "/labels/QUORATE_MODE"},
    {"'labels':{'QUORATE_MODE':'every-agent','QUORATE_CANARY_INSTANCES':'1'}",
     "/labels/QUORATE_MODE"},
    {"'labels':{'QUORATE_INDEXED':'true'},'instances':1001", "/instances"},
    {"'labels':{'QUORATE_TEMPLATES':'true'},'env':{'A':'{{.Task.Slot}}'}",
     "/labels/QUORATE_INDEXED"},
    {"'labels':{'QUORATE_PRIMARY_CHECK':'true'}",
     "/labels/QUORATE_PRIMARY_CHECK"},
    {"'container':{'type':'MESOS','volumes':[{'containerPath':'d','mode':'RW','"
     "external':{'name':'d{{.Task.Slot}}'}}]},'instances':3",
     "/labels/QUORATE_INDEXED"},
    {"'container':{'type':'MESOS','volumes':[{'containerPath':'d','mode':'RW','"
     "external':{'name':'d{{.Task.Slot}}'}}]},'instances':51,'labels':{'"
     "QUORATE_INDEXED':'true'}",
     "/instances"},
    // Placement.
    {"'constraints':[['r','LIKE','.*'],['r','GROUP_BY']]", "ok"},
    {"'constraints':[['r','LIKE','*']]", "/constraints(0)"},
    {"'constraints':[['r','MAX_PER','0']]", "/constraints(0)"},
    {"'constraints':[['r','MAX_PER',2]]", "/constraints(0)(2)"},
    {"'constraints':[['r','unique']]", "/constraints(0)(1)"},
    {"'constraints':[['r']]", "/constraints(0)"},
    {"'acceptedResourceRoles':[]", "/acceptedResourceRoles"},
    {"'acceptedResourceRoles':['public']", "/acceptedResourceRoles"},
    {"'role':'web'", "/role"},
    {"'id':'/web/a','role':'web','acceptedResourceRoles':['web']", "ok"},
    // Networks and containers.
    {"'ports':[1,1]", "/portDefinitions"},
    {"'ports':[65536]", "/portDefinitions(0)/port"},
    {"'ports':[1],'portDefinitions':[{'port':2}]", "/ports"},
    {"'portDefinitions':[{'name':'a'},{'name':'a'}]",
     "/portDefinitions(1)/name"},
    {"'networks':[{}]", "/networks(0)/name"},
    {"'networks':[{'mode':'host'},{'name':'n'}]", "/networks"},
    {"'networks':[{'mode':'host'}],'ipAddress':{}", "/networks"},
    {"'container':{}", "/container/docker"},
    {"'container':{'docker':{'image':''}}", "/container/docker/image"},
    {"'container':{'docker':{'image':'i','network':'NONE'}}",
     "/container/docker/network"},
    {"'container':{'portMappings':[{}],'docker':{'image':'i',"
     "'portMappings':[{}]}}",
     "/container/docker/portMappings"},
    {"'container':{'type':'MESOS','volumes':[{'containerPath':'a',"
     "'hostPath':'b'}]}",
     "/container/volumes(0)/mode"},
    {"'container':{'type':'MESOS','docker':{'image':'i','privileged':true}}",
     "/container/docker/privileged"},
    {"'container':{'docker':{'image':'i','pullConfig':{'secret':'s'}}}",
     "/container/docker/pullConfig /container/docker/pullConfig/secret"},
    // Checks.
    {"'ports':[],'healthChecks':[{'protocol':'COMMAND','command':{'value':'x'}}"
     ","
     "{'protocol':'COMMAND','command':{'value':'y'}}]",
     "ok"},
    {"'ports':[],'healthChecks':[{}]", "/healthChecks(0)"},
    {"'healthChecks':[{'portIndex':1}]", "/healthChecks(0)"},
    {"'healthChecks':[{'protocol':'COMMAND'}]", "/healthChecks(0)"},
    {"'healthChecks':[{'command':{'value':'x'}}]", "/healthChecks(0)/command"},
    {"'healthChecks':[{'path':'/\\r\\nX: y'}]", "/healthChecks(0)/path"},
    {"'healthChecks':[{'protocol':'MESOS_TCP'},{'protocol':'MESOS_HTTP'}]",
     "/healthChecks"},
    {"'readinessChecks':[{'portName':'default'}]", "ok"},
    {"'readinessChecks':[{}]", "/readinessChecks(0)/portName"},
    {"'check':{'tcp':{},'http':{}}", "/check"},
    {"'check':{'http':{'scheme':'HTTPS'}}", "/check/http/scheme"},
    {"'healthChecks':[{'protocol':'COMMAND','command':{'value':'x'}},"
     "{'protocol':'COMMAND','command':{'value':'y'},'timeoutSeconds':60}]",
     "/healthChecks(1)"},
    // Strategies.
    {"'upgradeStrategy':{'minimumHealthCapacity':2,'maximumOverCapacity':0}",
     "/upgradeStrategy/minimumHealthCapacity"},
    {"'unreachableStrategy':{'inactiveAfterSeconds':5}",
     "/unreachableStrategy/expungeAfterSeconds"},
    {"'labels':{'MARATHON_SINGLE_INSTANCE_APP':'true'},'instances':2,"
     "'upgradeStrategy':{'minimumHealthCapacity':0,'maximumOverCapacity':0}",
     "/instances"},
    {"'labels':{'QUORATE_DEPLOY_DEADLINE_SECONDS':'60',"
     "'QUORATE_DEPLOY_ON_FAILURE':'stop','QUORATE_MAX_FAILURES':'3'}",
     "ok"},
    {"'labels':{'QUORATE_MAX_FAILURES':'0'}", "/labels/QUORATE_MAX_FAILURES"},
    {"'labels':{'QUORATE_DEPLOY_DEADLINE':'9'}",
     "/labels/QUORATE_DEPLOY_DEADLINE"},
    {"'labels':{'QUORATE_CANARY_INSTANCES':'2','QUORATE_CANARY_PROMOTE_SECONDS'"
     ":'60',"
     "'QUORATE_DEPLOY_MIN_UPTIME_SECONDS':'0'}",
     "ok"},
    {"'labels':{'QUORATE_CANARY_INSTANCES':'0'}",
     "/labels/QUORATE_CANARY_INSTANCES"},
    {"'labels':{'QUORATE_CANARY_INSTANCES':'10%'}",
     "/labels/QUORATE_CANARY_INSTANCES"},
    {"'labels':{'QUORATE_CANARIES':'1'}", "/labels/QUORATE_CANARIES"},
    {"'labels':{'QUORATE_CANARY_PROMOTE_SECONDS':'60'}",
     "/labels/QUORATE_CANARY_PROMOTE_SECONDS"},
    {"'labels':{'QUORATE_CANARY_INSTANCES':'1','QUORATE_DEPLOY_ON_FAILURE':'"
     "stop'}",
     "/labels/QUORATE_DEPLOY_ON_FAILURE"},
    {"'labels':{'QUORATE_DEPLOY_MIN_UPTIME_SECONDS':'5s'}",
     "/labels/QUORATE_DEPLOY_MIN_UPTIME_SECONDS"},
};

TEST(AppValidation, ReportsThePathOfEachProblem) {
  for (const Case& one : kApps) {
    EXPECT_EQ(PostApp(one.fields), one.expected) << one.fields;
  }
}

TEST(AppValidation, FollowsTheFlags) {
  SpecRules rules;
  rules.mesos_role = "db";
  rules.default_network_name = "overlay";
  rules.features = {"secrets", "gpu_resources"};
  for (const char* fields :
       {"'gpus':1", "'networks':[{}]", "'acceptedResourceRoles':['db']",
        "'env':{'A':{'secret':'s'}},'secrets':{'s':{'source':'x'}}",
        "'container':{'type':'MESOS','volumes':[{'containerPath':'data',"
        "'mode':'RW','persistent':{'size':1}}]}"}) {
    EXPECT_NE(PostApp(fields), "ok") << fields;
    EXPECT_EQ(PostApp(fields, rules), "ok") << fields;
  }
}

TEST(AppValidation, LimitsSizes) {
  const auto label_of = [](size_t bytes) {
    return absl::StrCat("'labels':{'a':'", std::string(bytes, 'x'), "'}");
  };
  EXPECT_EQ(PostApp(label_of(1 << 20)), "ok");
  EXPECT_EQ(PostApp(label_of(2 << 20)), "/");
  std::string hosts = "host";
  for (int i = 0; i < 1000; ++i) absl::StrAppend(&hosts, "|host-", i * 7919);
  EXPECT_EQ(PostApp("'constraints':[['hostname','LIKE','" + hosts + "']]"),
            "ok");
  EXPECT_EQ(PostApp(absl::StrCat("'id':'", std::string(179, 'a'), "'")), "ok");
  EXPECT_EQ(PostApp(absl::StrCat("'id':'", std::string(180, 'a'), "'")), "/id");
}

// `count` constraints with the JSON string `pattern`.
std::string Patterns(int count, absl::string_view pattern) {
  std::string text = "'constraints':[";
  for (int i = 0; i < count; ++i) {
    absl::StrAppend(&text, i > 0 ? "," : "", "['r','LIKE','", pattern, "']");
  }
  return text + "]";
}

TEST(AppValidation, ThePatternsOfADefinitionShareOneBudget) {
  EXPECT_EQ(PostApp(Patterns(500, "rack-[1-3].*")), "ok");
  EXPECT_EQ(PostApp(Patterns(1, R"(\\pL{10})")), "ok");
  EXPECT_EQ(PostApp(Patterns(3, R"(\\pL{10})")),
            "/constraints(1) /constraints(2)");
  EXPECT_EQ(PostApp(Patterns(1, R"(\\pL{300})")), "/constraints(0)");
  // One class has few instructions however many members it has.
  std::string members;
  for (int i = 0; i < 200; ++i) members += R"(\\PL)";
  EXPECT_EQ(PostApp(Patterns(1, "(?i)[" + members + "]")), "/constraints(0)");
}

TEST(AppValidation, ThePatternsOfARequestShareOneBudget) {
  const auto put = [](int count) {
    std::string apps;
    for (int i = 0; i < count; ++i) {
      absl::StrAppend(&apps, i > 0 ? "," : "", "{'id':'a", i, "','cmd':'true',",
                      Patterns(10, "a{1000}"), "}");
    }
    return TestCatalog().PutApps("[" + apps + "]", UpdateMode::kReplace);
  };
  EXPECT_EQ(put(45), "ok");
  EXPECT_NE(put(55).find("(54)/constraints(0)"), std::string::npos);
}

// These override the fields of the pod's only container.
constexpr Case kPodContainers[] = {
    {"'endpoints':[{'name':'e','hostPort':0}],"
     "'healthCheck':{'http':{'endpoint':'e'}},"
     "'volumeMounts':[{'name':'v','mountPath':'m'}]",
     "ok"},
    {"'endpoints':[{'name':'e','hostPort':0}],"
     "'check':{'http':{'endpoint':'e','scheme':'HTTPS'}}",
     "/containers(0)/check/http/scheme"},
    {"'name':'Upper'", "/containers(0)/name"},
    {"'resources':null", "/containers(0)/resources"},
    {"'exec':null", "/containers(0)"},
    {"'exec':{'command':{}}", "/containers(0)/exec/command"},
    {"'endpoints':[{'name':'e'}]", "ok"},
    {"'healthCheck':{'tcp':{'endpoint':'e'}}",
     "/containers(0)/healthCheck/tcp/endpoint"},
    {"'healthCheck':{'exec':{'command':{'shell':'x'}},'intervalSeconds':5}",
     "/containers(0)/healthCheck/timeoutSeconds"},
    {"'volumeMounts':[{'name':'w','mountPath':'m'}]",
     "/containers(0)/volumeMounts(0)/name"},
};

TEST(PodValidation, ReportsThePathOfEachProblem) {
  for (const Case& one : kPodContainers) {
    EXPECT_EQ(
        TestCatalog().PostPod(absl::StrCat(
            "{'id':'p','volumes':[{'name':'v'}],'containers':[{'name':'c',"
            "'resources':{},'exec':{'command':{'shell':'true'}},",
            one.fields, "}]}")),
        one.expected)
        << one.fields;
  }
  EXPECT_EQ(TestCatalog().PostPod("{'id':'p','containers':[]}"), "/containers");
}

}  // namespace
}  // namespace quorate::marathon
