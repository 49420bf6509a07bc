#include <gtest/gtest.h>

#include <map>
#include <string>

#include "absl/strings/str_join.h"
#include "core/chronos/testing/test_engine.h"
#include "core/resources/resources.h"

namespace quorate::chronos {
namespace {

using mesos::v1::TaskInfo;

TaskInfo TaskOf(absl::string_view job) {
  TestEngine e;
  e.Post(job);
  return e.Offer("cpus:1;mem:999;disk:999;ports:[80-80,31000-31009]").at(0);
}

std::string ResourcesOf(const TaskInfo& task) {
  return Resources::FromProto(task.resources()).value().ToText();
}

TEST(MatchingTest, HighPriorityGoesFirstAndSmallJobsFillTheRest) {
  TestEngine e;
  e.Post("{'name':'a','cpus':0.6}");
  e.Post("{'name':'b','cpus':0.3}");
  e.Post("{'name':'c','cpus':0.7,'highPriority':true}");
  const auto tasks = e.Offer("cpus:1;mem:999;disk:999");
  ASSERT_EQ(tasks.size(), 2);
  EXPECT_EQ(tasks[0].name(), "ChronosTask:c");
  EXPECT_EQ(tasks[1].name(), "ChronosTask:b");
}

TEST(MatchingTest, ReservedResourcesAreUsedFirst) {
  TestEngine e;
  e.Post("{'name':'a','cpus':1.5}");
  const auto tasks = e.Offer("cpus:4;cpus(batch):1;mem:999;disk:999");
  EXPECT_EQ(ResourcesOf(tasks.at(0)),
            Resources::ParseText("cpus:0.5;cpus(batch):1;mem:128;disk:256")
                ->ToText());
}

TEST(MatchingTest, AnAgentWithFreeGpusIsTheLastChoiceOfOtherJobs) {
  constexpr char kOffer[] = "cpus:4;mem:999;disk:999;gpus:2";
  TestEngine e;
  e.Post("{'name':'plain'}");
  e.Post("{'name':'train','gpus':1}");
  const auto first = e.Offer(kOffer);
  ASSERT_EQ(first.size(), 1);
  EXPECT_EQ(first[0].name(), "ChronosTask:train");
  e.AdvanceBy(10'000);
  const auto later = e.Offer(kOffer);
  ASSERT_EQ(later.size(), 1);
  EXPECT_EQ(later[0].name(), "ChronosTask:plain");
}

TEST(MatchingTest, Constraints) {
  const std::pair<const char*, bool> cases[] = {
      {"['rack','EQUALS','r12']", true},   {"['rack','EQUALS','r1']", false},
      {"['rack','LIKE','r[0-9]+']", true}, {"['rack','LIKE','r1']", false},
      {"['rack','UNLIKE','r.*']", false},  {"['zone','UNLIKE','.*']", true},
      {"['zone','LIKE','.*']", false},     {"['level','EQUALS','2.0']", true},
      {"['level','LIKE','2']", true},      {"['hostname','LIKE','h.*']", true}};
  for (const auto& [constraint, allowed] : cases) {
    TestEngine e;
    e.Post(std::string("{'name':'a','constraints':[") + constraint + "]}");
    EXPECT_EQ(e.Offer("cpus:1;mem:999;disk:999", "rack:r12;level:2").size(),
              allowed)
        << constraint;
  }
}

TEST(TaskBuilderTest, ShellCommandGetsArgumentsAndEnvironment) {
  const TaskInfo task = TaskOf(
      "{'name':'a','command':'du','arguments':['-s','/var;'],'owner':'o',"
      "'maxCompletionTime':5,'runAsUser':'u',"
      "'environmentVariables':[{'name':'HOST','value':'mine'}]}");
  EXPECT_EQ(task.command().value(), "du -s /var");
  EXPECT_EQ(task.command().user(), "u");
  EXPECT_EQ(task.task_id().value(), "ct:1798761600000:0:a:-s__var_");
  EXPECT_EQ(task.max_completion_time().nanoseconds(), 5'000'000'000);
  std::map<std::string, std::string> environment;
  for (const auto& variable : task.command().environment().variables()) {
    environment[variable.name()] = variable.value();
  }
  EXPECT_EQ(environment["HOST"], "mine");
  EXPECT_EQ(environment["mesos_task_id"], task.task_id().value());
  EXPECT_EQ(environment["CHRONOS_JOB_OWNER"], "o");
  EXPECT_EQ(environment["CHRONOS_JOB_RUN_TIME"], "1798761600000");
  EXPECT_EQ(environment["CHRONOS_RESOURCE_MEM"], "128.0");
}

TEST(TaskBuilderTest, ArgumentsWithoutAShellArriveUnchanged) {
  const TaskInfo task = TaskOf(
      "{'name':'a','command':'/bin/x','shell':false,'arguments':['a b;']}");
  EXPECT_FALSE(task.command().shell());
  EXPECT_EQ(absl::StrJoin(task.command().arguments(), "|"), "/bin/x|a b;");
}

TEST(TaskBuilderTest, ArgumentsOfAManualRunReplaceThoseOfTheJob) {
  TestEngine e;
  e.Post("{'name':'a','schedule':'R0//P1D','arguments':['own']}");
  e.Call("PUT", "/job/a?arguments=-v%3B+" + std::string(999, 'x'));
  const TaskInfo task = e.Offer().at(0);
  EXPECT_EQ(task.command().value(), "true -v " + std::string(999, 'x'));
  EXPECT_EQ(task.task_id().value().size(), 255);
}

TEST(TaskBuilderTest, OnlyACommandThatIsAUrlIsFetched) {
  EXPECT_EQ(TaskOf("{'name':'a','command':'httpd -f'}").command().uris_size(),
            0);
  const TaskInfo task = TaskOf(
      "{'name':'a','command':'http://h/x.sh -v','fetch':[{'uri':'/f.tgz'}]}");
  EXPECT_EQ(task.command().value(), "./chronos-command -v");
  EXPECT_EQ(task.command().uris(0).value(), "http://h/x.sh");
  EXPECT_TRUE(task.command().uris(0).executable());
  EXPECT_TRUE(task.command().uris(1).extract());
}

TEST(TaskBuilderTest, Containers) {
  const TaskInfo docker = TaskOf(
      "{'name':'a','container':{'image':'i','network':'BRIDGE','volumes':"
      "[{'hostPath':'/h','containerPath':'/c','mode':'ro'}]}}");
  EXPECT_EQ(docker.container().docker().image(), "i");
  EXPECT_EQ(docker.container().docker().network(),
            mesos::v1::ContainerInfo::DockerInfo::BRIDGE);
  EXPECT_EQ(docker.container().volumes(0).mode(), mesos::v1::Volume::RO);

  const TaskInfo mesos = TaskOf(
      "{'name':'a','container':{'type':'MESOS','image':'i','networkInfos':"
      "[{'name':'n','portMappings':[{'containerPort':80},"
      "{'hostPort':31000,'containerPort':81}]}]}}");
  EXPECT_EQ(mesos.container().mesos().image().docker().name(), "i");
  const auto& ports = mesos.container().network_infos(0).port_mappings();
  EXPECT_EQ(ports.at(0).host_port(), 31001);
  EXPECT_EQ(ports.at(1).host_port(), 31000);
  EXPECT_NE(ResourcesOf(mesos).find("ports:[31000-31001]"), std::string::npos);
}

TEST(TaskBuilderTest, CustomExecutorGetsTheCommandAsData) {
  const TaskInfo task =
      TaskOf("{'name':'a','executor':'/bin/e','executorFlags':'-q'}");
  EXPECT_FALSE(task.has_command());
  EXPECT_EQ(task.executor().command().value(), "/bin/e -q");
  EXPECT_EQ(task.data(), "true");
}

}  // namespace
}  // namespace quorate::chronos
