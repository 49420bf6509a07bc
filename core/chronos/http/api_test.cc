#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "core/chronos/http/notifier.h"
#include "core/chronos/http/shares.h"
#include "core/chronos/testing/test_engine.h"
#include "core/security/rights/rules.h"

namespace quorate::chronos {
namespace {

std::string Names(const json::Value& jobs) {
  std::string names;
  for (const json::Value& job : jobs.items()) {
    names += std::string(job["name"].AsString());
  }
  return names;
}

TEST(ApiTest, JobReadsBackWithDefaultsAndProperTypes) {
  TestEngine e;
  e.Post(
      "{'name':7,'schedule':'R/2030-1-1/P1D','cpus':'0.5','disk':0,"
      "'shell':'false','runAsUser':null,'parents':[],'successCount':9,"
      "'unknown':{},'container':{'type':'docker'}}");
  EXPECT_EQ(
      absl::StrReplaceAll(e.Call("GET", "/job/7").body, {{"\"", "'"}}),
      "{'name':'7','schedule':'R/2030-1-1/P1D','scheduleTimeZone':'',"
      "'description':'','owner':'','ownerName':'','disabled':false,"
      "'concurrent':false,'softError':false,'highPriority':false,'retries':2,"
      "'maxCompletionTime':0,'dataProcessingJobType':false,'command':'true',"
      "'shell':false,'arguments':[],'environmentVariables':[],"
      "'runAsUser':'root','executor':'','executorFlags':'','taskInfoData':'',"
      "'cpus':0.5,'mem':128.0,'disk':256.0,'uris':[],'fetch':[],"
      "'constraints':[],'successCount':9,'errorCount':0,"
      "'errorsSinceLastSuccess':0,'lastSuccess':'','lastError':''}");
}

TEST(ApiTest, ADryRunListsTheChangedFieldsAndStoresNothing) {
  TestEngine e;
  const auto compare = [&](const std::string& fields) {
    return e.Call(
        "POST", "/dry-run",
        R"({"name":"a","command":"true","schedule":"R//PT1H")" + fields + "}");
  };
  EXPECT_EQ(compare("").status, 400);
  e.Post("{'name':'a','schedule':'R//PT1H'}");
  EXPECT_EQ(compare(R"(,"mem":64)").body,
            R"({"fields":[{"path":"/mem","before":128,"after":64}]})");
  EXPECT_EQ(compare(R"(,"mem":"x")").status, 400);
  EXPECT_EQ(compare("").body, R"({"fields":[]})");
}

TEST(ApiTest, AChangeOfAnotherVersionIsRefused) {
  TestEngine e;
  const auto post = [&](const std::string& stamp, const std::string& command) {
    return e
        .Call("POST", "/iso8601?ifVersion=" + stamp,
              R"({"name":"a","cron":"* * * * *","command":")" + command + "\"}")
        .status;
  };
  EXPECT_EQ(post("none", "first"), 204);
  EXPECT_EQ(post("none", "second"), 409);
  const std::string stamp(e.Get("/job/a?embed=stamp")["stamp"].AsString());
  e.AdvanceBy(2 * kMinute);  // A run makes no version.
  EXPECT_EQ(post(stamp, "second"), 204);
  EXPECT_EQ(post(stamp, "third"), 409);
  EXPECT_EQ(e.Call("PUT", "/job/a?ifVersion=" + stamp).status, 409);
  EXPECT_EQ(e.Call("DELETE", "/job/a?ifVersion=" + stamp).status, 409);
  EXPECT_EQ(e.Get("/job/a")["command"].AsString(), "second");
}

TEST(ApiTest, ARunOfAnIdleJobIsNeverRecordedAsMissed) {
  TestEngine e;
  e.Post("{'name':'a','cron':'0 3 29 2 *','retries':0}");
  EXPECT_EQ(e.Call("PUT", "/job/a?ifIdle=true").status, 204);
  EXPECT_EQ(e.Launch(), "a");
  EXPECT_EQ(e.Call("PUT", "/job/a?ifIdle=true").status, 409);
  EXPECT_EQ(e.Outcomes("a"), "running");
}

TEST(ApiTest, OnlyANewJobTakesThePostedCounters) {
  TestEngine e;
  e.Post(
      "{'name':'a','successCount':41,'errorCount':'3',"
      "'errorsSinceLastSuccess':1,'lastSuccess':'2026-01-05T03:00:09.000Z',"
      "'lastError':'2026-01-06T04:00:00.500+01:00'}");
  e.Post("{'name':'a','successCount':7,'lastSuccess':''}");
  const json::Value job = e.Get("/job/a");
  EXPECT_EQ(job["successCount"].AsInt(), 41);
  EXPECT_EQ(job["errorCount"].AsInt(), 3);
  EXPECT_EQ(job["errorsSinceLastSuccess"].AsInt(), 1);
  EXPECT_EQ(job["lastSuccess"].AsString(), "2026-01-05T03:00:09.000Z");
  EXPECT_EQ(job["lastError"].AsString(), "2026-01-06T03:00:00.500Z");
}

TEST(ApiTest, WhatCannotBeHonouredGivesAWarning) {
  const auto warnings = [](const std::string& fields) {
    TestEngine e;
    const http::Response response = e.Call(
        "POST", "/iso8601",
        absl::StrReplaceAll("{'name':'a','command':'true'," + fields + "}",
                            {{"'", "\""}}));
    EXPECT_EQ(response.status, 204) << response.body;
    return response.headers.GetJoined("Warning").value_or("");
  };
  const auto parameter = [](const std::string& key) {
    return "'container':{'image':'i','parameters':[{'key':'" + key +
           "','value':'db:db'}]}";
  };
  EXPECT_EQ(warnings("'uris':['https://example.com/a']," + parameter("label")),
            "");
  for (const auto& [fields, expected] :
       {std::pair<std::string, std::string>{parameter("link"), "link"},
        {"'uris':['hdfs://a/b']", "hdfs"},
        {"'fetch':[{'uri':'hdfs://a/b'}]", "hdfs"},
        {"'schedule':'R//PT0.001S'", "use PT1S or more"},
        {"'lastError':'yesterday'", "'lastError'"},
        {parameter("a\\r\\nb"), "299 - \"job a is stored"}}) {
    const std::string text = warnings(fields);
    EXPECT_TRUE(absl::StrContains(text, expected)) << text;
    EXPECT_EQ(text.find_first_of("\r\n"), std::string::npos);
  }
}

TEST(ApiTest, EachWarningAndInvalidFieldHasACode) {
  const auto codes = [](const std::string& fields) {
    TestEngine e;
    const std::string job = R"({"name":"a","command":"true",)" + fields + "}";
    return e.Call("POST", "/iso8601", job)
        .headers.Get("Quorate-Codes")
        .value_or("");
  };
  EXPECT_EQ(codes(R"("mem":"x")"), "field=mem, invalid");
  EXPECT_EQ(codes(R"("schedule":"R//PT0.001S","lastError":"x")"),
            "invalid-counters, short-period");
}

TEST(ApiTest, DockerJobGetsNoDefaultUser) {
  TestEngine e;
  e.Post("{'name':'a','container':{'type':'DOCKER','image':'i'}}");
  e.Post("{'name':'b','container':{'type':'MESOS','image':'i'}}");
  const auto tasks = e.Offer();
  EXPECT_FALSE(tasks.at(0).command().has_user());
  EXPECT_EQ(tasks.at(1).command().user(), "root");
}

TEST(ApiTest, PreviewListsDueTimesAndStoresNothing) {
  TestEngine e;
  const store::State before = e.stored();
  EXPECT_EQ(e.Call("GET", "/preview?schedule=R2/2030-01-01T00:00:00Z/P1D").body,
            R"({"next":["2030-01-01T00:00:00.000Z",)"
            R"("2030-01-02T00:00:00.000Z"]})");
  EXPECT_EQ(
      e.Call("GET",
             "/preview?cron=0+12+*+*+*&scheduleTimeZone=Asia/Tokyo&limit=1")
          .body,
      R"({"next":["2027-01-01T12:00:00.000+09:00"]})");
  EXPECT_EQ(e.stored(), before);
}

TEST(ApiTest, PreviewNamesTheParameterThatIsWrong) {
  TestEngine e;
  for (const auto& [query, message] :
       {std::pair("", "either"),
        std::pair("cron=@daily&schedule=R//P1D", "either"),
        std::pair("cron=61+*+*+*+*", "'cron': "),
        std::pair("schedule=soon", "'schedule': "),
        std::pair("cron=@daily&scheduleTimeZone=Mars", "'scheduleTimeZone': "),
        std::pair("cron=@daily&limit=1001", "'limit': ")}) {
    const http::Response response =
        e.Call("GET", std::string("/preview?") + query);
    EXPECT_EQ(response.status, 400) << query;
    EXPECT_TRUE(absl::StrContains(response.body, message)) << response.body;
  }
}

TEST(ApiTest, SummaryListsRecentOutcomesOnlyOnRequest) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R/2030-1-1/P1D'}");
  e.Call("PUT", "/job/a");
  e.Launch();
  e.Report("a", mesos::v1::TASK_FINISHED);
  e.Call("PUT", "/job/a");
  EXPECT_FALSE(
      absl::StrContains(e.Call("GET", "/jobs/summary").body, "recent"));
  EXPECT_TRUE(absl::StrContains(e.Call("GET", "/jobs/summary?recent=5").body,
                                R"("recent":["queued","succeeded"])"));
}

TEST(ApiTest, PostingBackWhatWasReadStoresTheSame) {
  TestEngine e;
  e.Post(
      "{'name':'a','cron':'@daily','scheduleTimeZone':'PST','epsilon':'PT5M',"
      "'async':false,'constraints':[['r','like','x.*']],"
      "'fetch':[{'uri':'/u','extract':false,'output_file':'o'}],"
      "'container':{'image':'i','network':'USER','networkName':'n',"
      "'parameters':[{'key':'k','value':'v'}],'networkInfos':[{'name':'n',"
      "'protocol':'IPv6','labels':[{'key':'l'}],'portMappings':[{'hostPort':1,"
      "'containerPort':'2','protocol':'udp'}]}],'volumes':[{'containerPath':"
      "'/"
      "c','external':{'name':'e','provider':'p','options':[{'key':'o'}]}}]}}");
  const store::State before = e.stored();
  e.AdvanceBy(1);
  EXPECT_EQ(e.Call("POST", "/iso8601", e.Call("GET", "/job/a").body).status,
            204);
  EXPECT_EQ(e.stored(), before);
}

TEST(ApiTest, BadJobIsRefusedWithItsFieldAndChangesNothing) {
  const std::pair<const char*, const char*> cases[] = {
      {"'name':null", "'name': a value is required"},
      {"'name':'a b'", "'name'"},
      {"'name':'..'", "'name'"},
      {"'command':''", "'command'"},
      {"'command':'a\\u0000'", "NUL"},
      {"'schedule':'0 3 * * *'", "'schedule'"},
      {"'schedule':''", "'schedule': is empty"},
      {"'cron':''", "'cron': is empty"},
      {"'cron':'0 25 * * *'", "hour field"},
      {"'cron':'@daily','schedule':'R//P1D'", "only one of"},
      {"'cron':'@daily','scheduleTimeZone':'Paris'", "'scheduleTimeZone'"},
      {"'parents':['a']", "/dependency"},
      {"'epsilon':'PT0S'", "'epsilon'"},
      {"'mem':'1GB'", "'mem'"},
      {"'cpus':-1", "'cpus'"},
      {"'cpus':'nan'", "'cpus'"},
      {"'retries':1.5", "'retries'"},
      {"'shell':'maybe'", "'shell'"},
      {"'arguments':'-v'", "'arguments': expected an array"},
      {"'uris':['/a'],'fetch':[{'uri':'/b'}]", "'uris'"},
      {"'fetch':['/a']", "'fetch[0]': expected an object"},
      {"'constraints':[['a','UNIQUE']]", "'constraints[0]'"},
      {"'constraints':[['a','CLUSTER','b']]", "EQUALS, LIKE or UNLIKE"},
      {"'constraints':[['a','LIKE','*']]", "regular expression"},
      {R"('constraints':[['a','LIKE','\\pL{300}']])", "too large"},
      {"'environmentVariables':[{'name':'a=b'}]", "contains '='"},
      {"'container':{'image':'i','volumes':[{}]}",
       "'container.volumes[0].containerPath'"},
      {"'container':{'type':'DOCKER','docker':{'image':'i'}}",
       "'container.image'"},
      {"'image':'i'", "'container.image'"},
      {"'shedule':'R//P1D'", "did you mean 'schedule'?"},
      {"'cronExpression':'0 3 * * *'", "did you mean 'cron'?"},
      {"'Corn':'@daily'", "did you mean 'cron'?"},
      {"'parent':['b']", "did you mean 'parents'?"},
      {"'a':", "not valid JSON"}};
  TestEngine e;
  e.Post("{'name':'a'}");
  const store::State before = e.stored();
  for (const auto& [fields, cause] : cases) {
    const std::string job =
        std::string("{'name':'a','command':'x',") + fields + "}";
    const http::Response response =
        e.Call("POST", "/iso8601", absl::StrReplaceAll(job, {{"'", "\""}}));
    EXPECT_EQ(response.status, 400) << fields;
    EXPECT_TRUE(absl::StrContains(response.body, cause)) << response.body;
  }
  EXPECT_EQ(e.stored(), before);
}

TEST(ApiTest, KeysThatNameNoScheduleOrImageAreIgnored) {
  TestEngine e;
  const http::Response response = e.Call("POST", "/iso8601", R"({
      "name":"a", "command":"x", "scheduler":"airflow", "cronitor":"d3x0c1",
      "docker":false, "container":{"privileged":false}})");
  EXPECT_EQ(response.status, 204) << response.body;
}

TEST(ApiTest, PathsMethodsAndContentTypes) {
  TestEngine e;
  e.Post("{'name':'stat'}");
  EXPECT_EQ(e.Call({.target = "/scheduler/jobs/"}).status, 200);
  EXPECT_EQ(e.Call("GET", "/job/stat/runs").status, 200);
  EXPECT_EQ(e.Call("GET", "/job/stat/stat").status, 200);
  EXPECT_EQ(e.Call("GET", "/job/other").body,
            R"({"message":"Job 'other' not found","status":"Bad Request"})");
  EXPECT_EQ(e.Call("GET", "/nothing").status, 404);
  EXPECT_EQ(e.Call("POST", "/job/stat").headers.Get("Allow"),
            "GET, PUT, DELETE");
  http::Request post{.method = "POST",
                     .target = "/scheduler/iso8601",
                     .body = "\xEF\xBB\xBF{\"name\":\"b\",\"command\":\"x\"}"};
  post.headers.Set("Content-Type", "application/x-www-form-urlencoded");
  EXPECT_EQ(e.Call(post).status, 415);
  post.headers.Set("Content-Type", "application/json; charset=utf-8");
  EXPECT_EQ(e.Call(post).status, 204);
}

TEST(ApiTest, Search) {
  TestEngine e;
  e.Post("{'name':'a','command':'Backup b'}");
  e.Post("{'name':'b','command':'sleep'}");
  e.Post("{'name':'c','command':'backup'}");
  EXPECT_EQ(Names(e.Get("/jobs/search?command=BACK")), "ac");
  EXPECT_EQ(Names(e.Get("/jobs/search?name=b")), "b");
  EXPECT_EQ(Names(e.Get("/jobs/search?any=b&offset=1&limit=1")), "b");
  EXPECT_EQ(e.Call("GET", "/jobs/search?limit=-1").status, 400);
}

TEST(ApiTest, SummaryGraphAndHistory) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R//P1D'}");
  e.Post("{'name':'b.1','parents':['a']}");
  e.Launch();
  EXPECT_EQ(e.Get("/jobs/summary")["jobs"][0]["state"].AsString(), "1 running");
  e.Report("a", mesos::v1::TASK_FINISHED);
  EXPECT_EQ(e.Call("GET", "/graph/csv").body,
            "node,a,success,idle\nnode,b.1,fresh,queued\nlink,a,b.1\n");
  EXPECT_EQ(e.Call("GET", "/graph/dot").body,
            "digraph G {\n  \"a\";\n  \"a\" -> \"b.1\";\n  \"b.1\";\n}\n");
  EXPECT_EQ(
      e.Get("/job/a/runs")["runs"][0]["attempts"][0]["sandbox"]["path"]
          .AsString(),
      "/frameworks/framework1/executors/ct:1798761600000:0:a:/runs/latest");
}

TEST(ApiTest, Statistics) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R0//P1D'}");
  e.Post("{'name':'b','schedule':'R0//P1D'}");
  for (const Millis seconds : {1, 9, 2}) {
    e.Call("PUT", "/job/b");
    e.Launch();
    e.AdvanceBy(seconds * kSecond);
    e.Report("b", mesos::v1::TASK_FINISHED);
  }
  const json::Value statistics = e.Get("/job/stat/b");
  EXPECT_EQ(statistics["histogram"]["median"].AsDouble(), 2);
  EXPECT_EQ(statistics["histogram"]["99thPercentile"].AsDouble(), 9);
  EXPECT_EQ(statistics["histogram"]["count"].AsInt(), 3);
  EXPECT_EQ(statistics["taskStatHistory"][1]["duration"].AsDouble(), 9);
  EXPECT_EQ(e.Call("GET", "/stats/mean").body,
            R"([{"jobNameLabel":"b","time":4.0},)"
            R"({"jobNameLabel":"a","time":0.0}])");
  EXPECT_EQ(e.Call("GET", "/stats/mode").status, 400);
}

TEST(WebhookTest, ParsesUrls) {
  const Webhook webhook =
      ParseWebhook("http://u:p%40@hooks.test:81?k=v").value();
  EXPECT_EQ(webhook.host, "hooks.test");
  EXPECT_EQ(webhook.port, 81);
  EXPECT_EQ(webhook.target, "/?k=v");
  EXPECT_EQ(webhook.authorization, "Basic dTpwQA==");
  for (const char* url : {"hooks.test", "https://h", "http://", "http://h:0",
                          "http://h:x", "http://h/a b"}) {
    EXPECT_FALSE(ParseWebhook(url).ok()) << url;
  }
}

TEST(SharesTest, OneTeamGetsHalfOfTheJobsAndOfTheRuns) {
  const auto rules =
      std::make_shared<const rights::Rules>(rights::Rules::Parse(R"({"teams": {
          "shop": {"jobs": ["shop-"], "deploy": ["alice"]},
          "pay": {"jobs": ["pay-"], "deploy": ["bob"]}}})")
                                                .value());
  const rights::Caller alice(rules, "alice");
  const rights::Caller bob(rules, "bob");
  const auto named = [](const std::string& name) {
    JobDefinition job;
    job.set_name(name);
    job.add_parents("parent");
    return job;
  };
  JobTable table;
  Job& shop = table.Define(named("shop-0"));
  while (CheckRunShare(alice, table, shop).ok() &&
         shop.open_runs.size() < kMaxFurtherRuns) {
    shop.open_runs.try_emplace(shop.open_runs.size());
  }
  EXPECT_EQ(shop.open_runs.size(), 5001);
  for (int i = 1; i < 50'000; ++i)
    table.Define(named("shop-" + std::to_string(i)));
  EXPECT_TRUE(
      absl::StrContains(CheckShares(alice, table, named("shop-x")).message(),
                        "Too many jobs: the team shop"));
  EXPECT_TRUE(CheckShares(alice, table, named("shop-1")).ok());
  EXPECT_TRUE(CheckShares(bob, table, named("pay-x")).ok());
  Job& pay = table.Define(named("pay-x"));
  pay.open_runs.try_emplace(0);
  EXPECT_TRUE(CheckRunShare(bob, table, pay).ok());
}

}  // namespace
}  // namespace quorate::chronos
