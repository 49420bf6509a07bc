// The old cluster is an original Mesos here. The end-to-end tests run the
// commands against a second Quorate.

#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/copy.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/progress/report.h"

namespace quorate::migration {
namespace {

// Single quotes stand for double quotes.
json::Value Json(absl::string_view text) {
  return json::Parse(absl::StrReplaceAll(text, {{"'", "\""}})).value();
}

json::Value TaskOn(const char* app, const char* id, const char* host) {
  return Json(absl::StrCat("{'state':'TASK_RUNNING','appId':'", app, "','id':'",
                           id, "','host':'", host, "'}"));
}

json::Value Counted(const json::Value& app, int64_t count) {
  return With(app, "instances", json::Value(count));
}

// The old cluster has /web on the hosts a and b, and /db on b.
class ProgressTest : public testing::Test {
 protected:
  ProgressTest() {
    file_.time = 1000;
    file_.cluster = Json("{'version':'1.11.0','address':'http://m:5050,x'}");
    file_.marathon = Json("{'version':'1.11.30','address':'http://old:8080'}");
    file_.agents = {
        Json("{'id':'S1','hostname':'a','pid':'slave(1)@10.0.0.1:5051'}"),
        Json(R"({'id':'S2','hostname':'b','reserved_resources_full':{'db':[
                {'disk':{'persistence':{'id':'db#data#1'}}}]}})")};
    file_.apps = {Json("{'id':'/web','instances':2}"),
                  Json(R"({'id':'/db','instances':1,
                    'container':{'volumes':[{'persistent':{'size':1}}]}})")};
    file_.instances = {TaskOn("/web", "web.1", "a"),
                       TaskOn("/web", "web.2", "b"),
                       TaskOn("/db", "db.1", "b")};
    old_ = file_;
    new_.cluster = Json("{'address':'http://q1:5050,http://q2:5050'}");
    new_.agents = {Json("{'id':'N0','hostname':'spare','active':true}")};
    new_.apps = {Counted(file_.apps[0], 0), Counted(file_.apps[1], 0)};
  }

  json::Value Report(bool back = false) const {
    const Migration migration{ClusterIndex(file_), ClusterIndex(old_),
                              ClusterIndex(new_)};
    return ProgressReport(migration,
                          (back ? StepBack : StepForward)(
                              migration, {migration, {"my file"}}, {}));
  }

  // The description and the commands, without curl's fixed options.
  std::string Next(bool back = false) const {
    const json::Value next = Report(back)["next"];
    std::string text(next["description"].AsString());
    for (const json::Value& command : next["commands"].items()) {
      absl::StrAppend(&text, "\n", command.AsString());
    }
    return absl::StrReplaceAll(text,
                               {{" -fsSL --netrc-optional", ""},
                                {" -H 'Content-Type: application/json'", ""}});
  }

  void Deactivate(size_t agent) {
    old_.agents[agent] =
        With(old_.agents[agent], "deactivated", json::Value(true));
  }

  Export file_, old_, new_;
};

#define EXPECT_HAS(text, part) EXPECT_PRED2(Has, text, part)
bool Has(const std::string& text, const std::string& part) {
  return absl::StrContains(text, part);
}

TEST_F(ProgressTest, LaunchesAreStoppedAsTheOldVersionAllows) {
  EXPECT_EQ(Next(),
            "Stop new launches on a.\ncurl -X POST http://m:5050/api/v1 -d "
            R"('{"deactivate_agent":{"agent_id":{"value":"S1"}},)"
            R"("type":"DEACTIVATE_AGENT"}')");
  old_.cluster = With(old_.cluster, "version", Json("'1.8.1'"));
  old_.windows = {Json(R"({'machine_ids':[{'hostname':'a'},{'hostname':'z'}],
      'unavailability':{'start':{'nanoseconds':4000000000000000001}}})")};
  EXPECT_HAS(
      Next(),
      R"(/maintenance/schedule -d '{"windows":[{"machine_ids":[{"hostname":"z"}],)"
      R"("unavailability":{"start":{"nanoseconds":4000000000000000001}}},)"
      R"({"machine_ids":[{"hostname":"a","ip":"10.0.0.1"}],)"
      R"("unavailability":{"start":{"nanoseconds":1000000000000}}}]}')");
  EXPECT_HAS(Next(), "Chronos ignores maintenance");
  old_.marathon = With(old_.marathon, "version", Json("'1.4.13'"));
  EXPECT_HAS(Next(), "this Marathon ignore maintenance");
  old_.windows = {Json(R"({'machine_ids':[{'hostname':'a'}],
      'unavailability':{'start':{'nanoseconds':1}}})")};
  EXPECT_HAS(Next(), "\nmesos scale /web 1");
  EXPECT_HAS(Next(/*back=*/true), R"(-d '{"windows":[]}')");
}

TEST_F(ProgressTest, AWindowThatIsOverStopsNoLaunches) {
  old_.cluster = With(old_.cluster, "version", Json("'1.8.1'"));
  old_.windows = {Json(R"({'machine_ids':[{'hostname':'a'}],'unavailability':
      {'start':{'nanoseconds':1},'duration':{'nanoseconds':2000000000000}}})")};
  EXPECT_HAS(Next(), "\nmesos scale /web 1");
  old_.time = 2001;
  EXPECT_HAS(Next(), "Stop new launches on a.");
}

TEST_F(ProgressTest, AWindowThatTheImportSkipsDoesNotHoldUpTheEnd) {
  old_.agents.clear();
  old_.instances.clear();
  std::swap(old_.apps, new_.apps);
  file_.windows = {Json(R"({'machine_ids':[{'hostname':'a'}],
      'unavailability':{'start':{'nanoseconds':2000000000000}}})")};
  new_.time = 1999;
  EXPECT_HAS(Next(), "--final");
  new_.time = 2001;
  EXPECT_HAS(Next(), "Everything has moved");
}

TEST_F(ProgressTest, AResidentInstanceThatIsGoneDoesNotRun) {
  old_.instances[2] = With(old_.instances[2], "state", Json("'TASK_GONE'"));
  EXPECT_EQ(Report()["apps"]["/db"]["old"].AsInt(-1), 0);
}

TEST_F(ProgressTest, AReturningAgentNeedsTheOldLoginIfTheOperatorDoes) {
  const Migration migration{ClusterIndex(file_), ClusterIndex(old_),
                            ClusterIndex(new_)};
  EXPECT_FALSE(
      Has(Commands(migration, {}).ReturnAgent("b").at(1), "credential"));
  EXPECT_HAS(Commands(migration, {.old_flags = {"--from_credential=f"}})
                 .ReturnAgent("b")
                 .at(1),
             "--from_credential=\"${FROM_CREDENTIAL:?");
}

TEST_F(ProgressTest, AnOldInstanceStopsOnlyAfterItsSuccessorIsHealthy) {
  Deactivate(0);
  new_.apps[0] = Counted(new_.apps[0], 1);
  EXPECT_HAS(Next(), "Wait until /web has 1 healthy");
  new_.instances = {TaskOn("/web", "web.3", "spare")};
  EXPECT_HAS(Next(),
             "'http://old:8080/v2/tasks/delete?scale=true' -d "
             R"('{"ids":["web.1"]}')");
  // The task is being killed. It is neither replaced nor stopped twice.
  old_.apps[0] = Counted(old_.apps[0], 1);
  old_.tasks = {Json("{'id':'web.1','slave_id':'S1'}")};
  EXPECT_HAS(Next(), "Wait for tasks on a to end");
  old_.tasks.clear();
  EXPECT_HAS(Next(), "/machine/down");
}

TEST_F(ProgressTest, AnAppThatMustNotRunTwiceStopsFirst) {
  Deactivate(0);
  file_.apps[0] = With(file_.apps[0], "labels",
                       Json("{'MARATHON_SINGLE_INSTANCE_APP':'true'}"));
  EXPECT_HAS(Next(), R"({"ids":["web.1"]})");
  old_.apps[0] = Counted(old_.apps[0], 1);
  old_.tasks = {Json("{'id':'web.1','slave_id':'S1'}")};
  EXPECT_HAS(Next(), "Wait for tasks");
  old_.instances.erase(old_.instances.begin());
  EXPECT_HAS(Next(), "\nmesos scale /web 1");
}

TEST_F(ProgressTest, AResidentAppIsNeverScaledBeyondItsAdoptedVolumes) {
  old_.agents.clear();
  old_.instances.clear();
  old_.apps = new_.apps;
  new_.apps[0] = file_.apps[0];
  EXPECT_HAS(Next(), "lacks volumes of /db");
  old_.down_machines = {Json("{'hostname':'b'}")};
  EXPECT_HAS(Next(), "adopt-agent --work_dir=\"${WORK_DIR:?");
  EXPECT_HAS(Next(), "echo q1:5050,q2:5050 |");
  new_.agents.push_back(With(With(file_.agents[1], "id", Json("'N1'")),
                             "active", json::Value(true)));
  new_.instances = {
      Json(R"({'appId':'/db','host':'b','slaveId':'','adopted':true,
      'localVolumes':[{'persistenceId':'db#data#1'}]})")};
  EXPECT_HAS(Next(), "\nmesos migrate adopt-instances N1");
  new_.instances[0] = With(new_.instances[0], "slaveId", Json("'N1'"));
  EXPECT_HAS(Next(), "\nmesos scale /db 1");
  new_.apps[1] = file_.apps[1];
  file_.quotas = {Json("{'role':'db'}")};
  EXPECT_HAS(Next(), "\nmesos migrate import 'my file' --final");
  new_.quotas = file_.quotas;
  EXPECT_TRUE(Report()["next"]["done"].AsBool());
}

TEST_F(ProgressTest, TheReplicasOfAResidentAppGoBackOneAtATime) {
  file_.apps = {Counted(file_.apps[1], 2)};
  file_.instances = {TaskOn("/db", "db.0", "a"), TaskOn("/db", "db.1", "b")};
  old_.apps = {Counted(file_.apps[0], 0)};
  old_.agents.clear();
  old_.instances.clear();
  new_.apps = {Counted(file_.apps[0], 1)};
  new_.agents = {With(file_.agents[1], "active", json::Value(true))};
  new_.instances = {file_.instances[1]};
  EXPECT_HAS(Next(/*back=*/true), "Wait for the old cluster to register a");
  old_.agents = {file_.agents[0]};
  EXPECT_HAS(Next(/*back=*/true), R"(/v2/apps/db -d '{"instances":1}')");
  old_.apps = new_.apps;
  EXPECT_HAS(Next(/*back=*/true), "that have returned are healthy");
  old_.instances = {file_.instances[0]};
  EXPECT_HAS(Next(/*back=*/true), R"({"ids":["db.1"]})");
}

TEST_F(ProgressTest, TheHostIsCheckedBeforeItsOutage) {
  file_.servers = {Json(R"({'type':'agent','id':'S2','address':'b','flags':
      {'resources':'[\n  {\'name\': \'cpus\'}\n]\n'}})")};
  EXPECT_EQ(Report()["next"]["check_host"].AsString(), "a");
  old_.agents = {file_.agents[1]};
  old_.apps = {file_.apps[1]};
  Deactivate(0);
  EXPECT_HAS(Next(), "Their outage begins");
  const std::string text = absl::StrJoin(ProgressLines(Report()), "\n");
  EXPECT_HAS(text, "# First, on b, as root:\n");
  EXPECT_HAS(text, "mesos-agent --check_config");
  EXPECT_HAS(text,
             R"('--resources=[{"name":"cpus"}]' --hostname=b --precheck)");
}

TEST_F(ProgressTest, TheWayBackSettlesAWindowFirstAndRestoresItLast) {
  file_.windows = {Json(R"({'machine_ids':[{'hostname':'b'}],
      'unavailability':{'start':{'nanoseconds':2000000000000}}})")};
  file_.apps = {file_.apps[1]};
  new_ = file_;
  new_.agents = {With(file_.agents[1], "active", json::Value(true))};
  old_.agents.pop_back();
  old_.apps = {Counted(file_.apps[0], 0)};
  old_.instances.clear();
  EXPECT_HAS(Next(/*back=*/true), R"(-d '{"windows":[]}')");
  new_.windows.clear();
  EXPECT_HAS(Next(/*back=*/true), "begins.\nmesos drain S2 --no-kill\ncurl");
  EXPECT_HAS(json::ToText(Report(/*back=*/true)["next"]["checks"]),
             "--precheck");

  std::swap(old_.apps, new_.apps);
  old_.agents = file_.agents;
  EXPECT_HAS(Next(/*back=*/true), "Wait until /db has 1 healthy");
  old_.instances = file_.instances;
  EXPECT_HAS(Next(/*back=*/true), json::ToText(file_.windows[0]));
  old_.windows = file_.windows;
  old_.time = 2001;  // The window stays when it begins.
  EXPECT_HAS(Next(/*back=*/true), "Everything is back");
  file_.agents[1] = With(file_.agents[1], "deactivated", json::Value(true));
  EXPECT_HAS(Next(/*back=*/true), "DEACTIVATE_AGENT");
}

TEST_F(ProgressTest, TheWayBackNeedsNoWorkingQuorate) {
  file_.apps[0] = With(file_.apps[0], "labels",
                       Json("{'MARATHON_SINGLE_INSTANCE_APP':'true'}"));
  file_.jobs = {Json("{'name':'report'}")};
  old_.jobs = {Json("{'name':'report','disabled':true}")};
  old_.apps = new_.apps;
  old_.instances.clear();
  old_.agents.pop_back();
  old_.down_machines = {Json("{'hostname':'b'}")};
  new_ = {};
  const auto next = [&] {
    const Migration migration{ClusterIndex(file_), ClusterIndex(old_),
                              ClusterIndex(new_)};
    const NextStep step =
        StepBackWithoutQuorate(migration, {migration, {"file"}}, {});
    return absl::StrJoin(ProgressLines(ReportWithoutQuorate("down", step)),
                         "\n");
  };
  EXPECT_HAS(next(), "# Quorate cannot be read: down\n");
  EXPECT_HAS(next(), "# On b, as root:\n");
  old_.agents = file_.agents;
  old_.down_machines.clear();
  EXPECT_HAS(next(), R"(/v2/apps/db -d '{"instances":1}')");
  // A spare agent may still run the app that allows no surplus.
  old_.apps[1] = file_.apps[1];
  EXPECT_HAS(next(), "# First, on each agent that Quorate still has");
  EXPECT_HAS(next(), R"(/v2/apps/web -d '{"instances":2}')");
  old_.apps = file_.apps;
  old_.instances = file_.instances;
  EXPECT_HAS(next(), "enable report in the old one");
  old_.jobs = file_.jobs;
  EXPECT_HAS(next(), "Everything is back");
}

TEST_F(ProgressTest, ItListsWhatDiffersFromTheExport) {
  old_.apps = {With(Counted(file_.apps[0], 3), "cmd", Json("'x'"))};
  old_.jobs = {Json("{'name':'j'}")};
  old_.agents = {With(file_.agents[1], "reserved_resources_full", {})};
  EXPECT_EQ(json::ToText(Report()["differences"]),
            json::ToText(Json(R"(['app /db was deleted in the old cluster',
                'app /web was changed in the old cluster',
                'job j was added to the old cluster',
                '/web was scaled up in the old cluster',
                'agent a is in neither cluster',
                'volume db#data#1 is missing on b'])")));
}

TEST_F(ProgressTest, UsersTextStaysText) {
  EXPECT_EQ(ShellWord("/a-b.c"), "/a-b.c");
  EXPECT_EQ(ShellWord(""), "''");
  EXPECT_EQ(ShellWord("it's $(x)"), R"('it'\''s $(x)')");
  EXPECT_EQ(ShellWord("a\n'\x1b\xff"), R"($'a\x0a\x27\x1b\xff')");
  old_.agents = {With(old_.agents[0], "hostname", Json("'a\\nreboot\\u001b'"))};
  Deactivate(0);
  int commands = 0;
  for (const std::string& line : ProgressLines(Report())) {
    EXPECT_TRUE(std::ranges::all_of(line, absl::ascii_isprint)) << line;
    commands += !line.starts_with("#");
  }
  EXPECT_EQ(commands, 2);
}

}  // namespace
}  // namespace quorate::migration
