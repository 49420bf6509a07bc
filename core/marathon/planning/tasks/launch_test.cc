// Tests the way from a definition and an offer to an offer operation.

#include "core/marathon/planning/tasks/launch.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/testing/test_catalog.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/planning/tasks/reserve.h"
#include "core/resources/attributes.h"
#include "core/resources/operations.h"
#include "core/resources/resources.h"

namespace quorate::marathon {
namespace {

using mesos::v1::Offer;
using mesos::v1::TaskInfo;

constexpr char kUuid[] = "4c1f7b0e-ea1d-41f0-8de9-0242ac120002";
constexpr char kPlenty[] = "cpus:8;mem:4096;disk:100;ports:[31000-31001]";

Offer NewOffer(absl::string_view resources, absl::string_view attributes = "") {
  Offer offer;
  offer.mutable_agent_id()->set_value("S0");
  offer.set_hostname("h1");
  Resources::ParseText(resources)->ToProto(offer.mutable_resources(),
                                           Resources::Form::kClassic);
  EXPECT_TRUE(ParseAttributes(attributes, offer.mutable_attributes()).ok());
  return offer;
}

std::string Text(const ResourceList& resources) {
  return Resources::FromProto(resources)->ToText();
}

std::map<std::string, std::string> Variables(const TaskInfo& task) {
  std::map<std::string, std::string> variables;
  for (const auto& each : task.command().environment().variables()) {
    variables[each.name()] = each.has_secret()
                                 ? "secret " + each.secret().reference().name()
                                 : each.value();
  }
  return variables;
}

class LaunchTest : public testing::Test {
 protected:
  LaunchTest() {
    catalog_.rules.mesos_role = "web";
    catalog_.rules.features = {"secrets", "gpu_resources"};
  }

  void Define(absl::string_view fields) {
    ASSERT_EQ(catalog_.PutApp("/shop/db", absl::StrCat("{", fields, "}"),
                              UpdateMode::kReplace),
              "ok");
  }

  RunSpecPtr spec() const { return catalog_.catalog().FindSpec("/shop/db"); }

  // The names of the reasons, each followed by a space.
  std::string Reasons(const Offer& offer, const Spread& spread = {}) const {
    const Rejections reasons =
        Matcher(spec(), settings_)
            .Check(
                OpenOffer(std::make_shared<Offer>(offer), 0), spread,
                {.now = io::WallTime(io::Duration(100)), .home_region = "eu"});
    std::string names;
    for (size_t i = 0; i < kRejections; ++i) {
      if (!reasons[i]) continue;
      absl::StrAppend(&names, RejectionName(static_cast<Rejection>(i)), " ");
    }
    return names;
  }

  bool Allows(absl::string_view constraint, absl::string_view attributes,
              const std::map<std::string, int>& placed = {}) {
    Define(absl::StrCat("'cmd': 'run', 'constraints': [['rack', ", constraint,
                        "]]"));
    return Reasons(NewOffer(kPlenty, attributes), {{"rack", placed}}).empty();
  }

  Offer::Operation Launch(absl::string_view resources = kPlenty,
                          absl::string_view attributes = "") {
    EXPECT_EQ(Reasons(NewOffer(resources)), "");
    OpenOffer offer(std::make_shared<Offer>(NewOffer(resources, attributes)),
                    0);
    const Allocation allocation = Matcher(spec(), settings_).Take(offer);
    Offer::Operation operation;
    Agent agent = *offer.agent();
    if (!agent_ip_.empty()) agent.ip = agent_ip_;
    BuildLaunch(NewInstance(spec(), std::make_shared<Agent>(agent), allocation,
                            InstanceId(spec()->id, kUuid), {}),
                allocation,
                {.framework_id = "F",
                 .bridge_name = "bridge0",
                 .created_at = Version(),
                 .servers_have_agents = servers_have_agents_},
                &operation);
    EXPECT_TRUE(operation.IsInitialized());
    return operation;
  }

  TaskInfo LaunchTask(absl::string_view resources = kPlenty) {
    return Launch(resources).launch().task_infos(0);
  }

  TestCatalog catalog_;
  MatchSettings settings_;
  std::string agent_ip_;
  bool servers_have_agents_ = false;
};

TEST_F(LaunchTest, AHostPortDoesNotBypassItsRoute) {
  const std::string password = absl::StrCat(
      ", 'HAPROXY_0_BASIC_AUTH': 'u:$5$s$", std::string(43, 'a'), "'");
  const std::string list =
      ", 'HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL': '1.2.3.4'";
  const std::string redirect = ", 'HAPROXY_0_REDIRECT_TO_HTTPS': 'true'";
  const std::string no_port = ", 'HAPROXY_0_PORT': 'none'";
  constexpr char kOpen[] = "";
  constexpr char kHosts[] = "31000";
  constexpr char kListed[] = "31000,1.2.3.4";
  constexpr char kPrivate[] =
      "31000,10.0.0.0/8,100.64.0.0/10,172.16.0.0/12,192.168.0.0/16";
  const struct {
    std::string labels;
    const char* founded;
    const char* by_hand;
    const char* by_hand_in_public;
  } kCases[] = {
      {"", kOpen, kOpen, kOpen},
      {list, kListed, kListed, kListed},
      {password, kHosts, kPrivate, kOpen},
      {password + list, kHosts, kListed, kListed},
      {", 'HAPROXY_0_BASIC_AUTH': 'mistyped'", kHosts, kPrivate, kOpen},
      {", 'HAPROXY_0_SSL_CERT': '/a.pem'", kHosts, kPrivate, kOpen},
      {redirect + no_port, kHosts, kPrivate, kOpen},
      {redirect + no_port + list, kListed, kListed, kListed},
      // The service port takes plain HTTP anyway.
      {redirect, kPrivate, kPrivate, kOpen}};
  const auto restriction = [&](bool founded, const char* agent_ip) {
    servers_have_agents_ = founded;
    agent_ip_ = agent_ip;
    return Variables(LaunchTask(
        "cpus:8;mem:4096;ports:[31000-31000]"))["QUORATE_RESTRICTED_PORTS"];
  };
  for (const auto& each : kCases) {
    SCOPED_TRACE(each.labels);
    Define(absl::StrCat("'cmd': 'run', 'ports': [10000], 'labels': {",
                        "'HAPROXY_0_VHOST': 'a.test'", each.labels, "}"));
    EXPECT_EQ(restriction(true, "203.0.113.1"), each.founded);
    EXPECT_EQ(restriction(false, "10.0.0.1"), each.by_hand);
    EXPECT_EQ(restriction(false, "203.0.113.1"), each.by_hand_in_public);
  }
}

TEST_F(LaunchTest, EveryProtectedHostPortIsGuardedOnAPublicAgent) {
  agent_ip_ = "203.0.113.1";
  const auto guarded = [&](const std::string& labels) {
    Define(absl::StrCat("'cmd': 'run', 'ports': [10000], 'labels': {",
                        "'HAPROXY_0_VHOST': 'a.test'", labels, "}"));
    return Variables(LaunchTask(
        "cpus:8;mem:4096;ports:[31000-31000]"))["QUORATE_GUARDED_PORTS"];
  };
  const std::string list =
      ", 'HAPROXY_0_BACKEND_NETWORK_ALLOWED_ACL': '1.2.3.4'";
  EXPECT_EQ(guarded(""), "");
  EXPECT_EQ(guarded(list), "31000,1.2.3.4");
  EXPECT_EQ(guarded(", 'HAPROXY_0_SSL_CERT': '/a.pem'"), "31000");
  EXPECT_EQ(guarded(list + ", 'HAPROXY_0_BASIC_AUTH': 'any'"), "31000");
}

TEST_F(LaunchTest, TheNameOfAJoinedHostDoesNotChangeTemplates) {
  Define(
      "'cmd': 'run', 'labels': {'QUORATE_TEMPLATES': 'true'}, "
      "'env': {'NODE': 'queue@{{.Node.Hostname}}'}");
  const Offer::Operation operation = Launch(kPlenty, "quorate_host:alpha");
  EXPECT_EQ(Variables(operation.launch().task_infos(0))["NODE"], "queue@h1");
}

TEST(OpenOfferTest, ALonePortIsNoMoreLikelyThanAnyOther) {
  const auto offer =
      std::make_shared<Offer>(NewOffer("ports:[80-80,20001-20099]"));
  std::map<int, int> draws;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    ResourceList taken;
    ++draws[OpenOffer(offer, seed).TakePort(0, {"*"}, &taken)];
  }
  EXPECT_EQ(draws.size(), 100);
  EXPECT_EQ(draws[80], 2);
}

TEST_F(LaunchTest, NamesEveryMissingResource) {
  Define("'cmd': 'run', 'disk': 5, 'gpus': 1, 'ports': [0, 0]");
  EXPECT_EQ(Reasons(NewOffer("cpus:0.999;mem:127;ports:[1-1]")),
            "InsufficientCpus InsufficientMemory InsufficientDisk "
            "InsufficientGpus InsufficientPorts ");
  EXPECT_EQ(Reasons(NewOffer("cpus:1;mem:128;disk:5;gpus:1;ports:[1-2]")), "");
  Define("'cmd': 'run', 'ports': [80], 'requirePorts': true");
  EXPECT_EQ(Reasons(NewOffer(kPlenty)), "InsufficientPorts ");
}

TEST_F(LaunchTest, AvoidsMaintenanceRemoteRegionsAndGpuAgents) {
  Define("'cmd': 'run'");
  Offer offer = NewOffer(kPlenty);
  offer.mutable_unavailability()->mutable_start()->set_nanoseconds(150);
  EXPECT_EQ(Reasons(offer), "");
  settings_.draining_time = io::Duration(50);
  EXPECT_EQ(Reasons(offer), "AgentMaintenance ");

  offer = NewOffer(kPlenty);
  offer.mutable_domain()->mutable_fault_domain()->mutable_region()->set_name(
      "us");
  EXPECT_EQ(Reasons(offer), "UnfulfilledConstraint ");
  settings_.reserve_gpu_agents = true;
  EXPECT_EQ(Reasons(NewOffer(absl::StrCat(kPlenty, ";gpus:1"))),
            "DeclinedScarceResources ");
  Define("'cmd': 'run', 'constraints': [['@region', 'IS', 'us']]");
  EXPECT_EQ(Reasons(offer, {{"@region", {}}}), "");
}

TEST_F(LaunchTest, TakesReservedResourcesFirstAndOnlyIfAccepted) {
  Define("'cmd': 'run', 'ports': []");
  EXPECT_EQ(Text(LaunchTask("cpus:4;cpus(web):0.25;mem:200").resources()),
            Resources::ParseText("cpus:0.75;cpus(web):0.25;mem:128")->ToText());
  Define("'cmd': 'run', 'ports': [], 'acceptedResourceRoles': ['web']");
  EXPECT_EQ(Reasons(NewOffer(kPlenty)),
            "UnfulfilledRole InsufficientCpus InsufficientMemory ");
}

TEST_F(LaunchTest, EvaluatesConstraints) {
  EXPECT_TRUE(Allows("'UNIQUE'", "rack:a", {{"b", 1}}));
  EXPECT_FALSE(Allows("'UNIQUE'", "rack:a", {{"a", 1}}));
  EXPECT_FALSE(Allows("'UNIQUE'", "row:a"));
  EXPECT_TRUE(Allows("'CLUSTER'", "rack:a"));
  EXPECT_FALSE(Allows("'CLUSTER'", "rack:a", {{"b", 1}}));
  EXPECT_FALSE(Allows("'CLUSTER', 'b'", "rack:a"));
  EXPECT_TRUE(Allows("'CLUSTER'", "rack:a", {{"a", 2}, {"b", 1}}));
  EXPECT_FALSE(Allows("'CLUSTER'", "rack:b", {{"a", 2}, {"b", 1}}));
  EXPECT_TRUE(Allows("'GROUP_BY'", "rack:a", {{"a", 1}, {"b", 1}}));
  EXPECT_FALSE(Allows("'GROUP_BY'", "rack:a", {{"a", 2}, {"b", 1}}));
  EXPECT_FALSE(Allows("'GROUP_BY', '3'", "rack:a", {{"a", 1}, {"b", 1}}));
  EXPECT_TRUE(Allows("'LIKE', 'r[1-3]'", "rack:r2"));
  EXPECT_FALSE(Allows("'LIKE', 'r[1-3]'", "rack:r22"));
  EXPECT_FALSE(Allows("'UNLIKE', 'r.'", "rack:r2"));
  EXPECT_TRUE(Allows("'UNLIKE', 'r.'", "row:r2"));
  EXPECT_TRUE(Allows("'MAX_PER', '2'", "rack:a", {{"a", 1}}));
  EXPECT_FALSE(Allows("'MAX_PER', '2'", "rack:a", {{"a", 2}}));
  EXPECT_TRUE(Allows("'IS', '1.0'", "rack:1"));
  EXPECT_FALSE(Allows("'IS', 'a'", "rack:b"));
}

TEST_F(LaunchTest, BuildsACommandTask) {
  Define(R"('args': ['/bin/db', '-v'], 'user': 'www',
      'portDefinitions': [{'port': 5432, 'name': 'sql-main'}, {'port': 0}],
      'labels': {'team.name': 'data'}, 'taskKillGracePeriodSeconds': 9,
      'env': {'HOST': 'mine', 'KEY': {'secret': 'k'}},
      'secrets': {'k': {'source': 'db/key'}},
      'fetch': [{'uri': 'http://f/db.tgz', 'destPath': 'x.tgz'}],
      'healthChecks': [{'protocol': 'MESOS_HTTP', 'portIndex': 1}])");
  const TaskInfo task = LaunchTask();
  EXPECT_EQ(task.name(), "db.shop");
  EXPECT_EQ(task.task_id().value(),
            absl::StrCat("shop_db.instance-", kUuid, "._app.1"));
  EXPECT_EQ(ParseTaskId(task.task_id().value())->spec_id, "/shop/db");
  EXPECT_FALSE(task.command().shell());
  EXPECT_EQ(task.command().value(), "/bin/db");
  EXPECT_EQ(task.command().user(), "www");
  EXPECT_EQ(task.command().uris(0).output_file(), "x.tgz");
  EXPECT_EQ(task.kill_policy().grace_period().nanoseconds(), 9'000'000'000);
  EXPECT_EQ(task.health_check().http().port(), 31001);
  EXPECT_EQ(task.discovery().ports().ports(0).name(), "sql-main");
  EXPECT_FALSE(task.has_container());
  auto variables = Variables(task);
  for (const auto& [name, value] : std::map<std::string, std::string>{
           {"PORT", "31000"},
           {"PORT1", "31001"},
           {"PORTS", "31000,31001"},
           {"PORT_5432", "31000"},
           {"PORT_SQL_MAIN", "31000"},
           {"HOST", "mine"},
           {"KEY", "secret db/key"},
           {"MARATHON_APP_RESOURCE_MEM", "128.0"},
           {"MARATHON_APP_LABELS", "TEAM_NAME"},
           {"MARATHON_APP_LABEL_TEAM_NAME", "data"}}) {
    EXPECT_EQ(variables[name], value) << name;
  }
}

TEST_F(LaunchTest, MapsThePortsOfABridgedContainer) {
  constexpr char kRest[] = R"(', 'docker': {'image': 'db:1'}, 'portMappings': [
      {'containerPort': 80}, {'containerPort': 0, 'hostPort': 31000}]},
      'networks': [{'mode': 'container/bridge'}], 'args': ['-v'],
      'healthChecks': [{'protocol': 'MESOS_TCP'}])";
  Define(absl::StrCat("'container': {'type': 'DOCKER", kRest));
  TaskInfo task = LaunchTask();
  EXPECT_FALSE(task.command().has_value());
  EXPECT_EQ(task.container().docker().port_mappings(0).ShortDebugString(),
            "host_port: 31001 container_port: 80 protocol: \"tcp\"");
  EXPECT_EQ(task.container().docker().port_mappings(1).container_port(), 31000);
  EXPECT_EQ(task.health_check().tcp().port(), 80);
  EXPECT_EQ(Variables(task)["PORT_80"], "31001");

  Define(absl::StrCat("'container': {'type': 'MESOS", kRest));
  task = LaunchTask();
  EXPECT_EQ(task.container().mesos().image().docker().name(), "db:1");
  EXPECT_EQ(task.container().network_infos(0).name(), "bridge0");
  EXPECT_EQ(task.container().network_infos(0).port_mappings_size(), 2);
}

TEST_F(LaunchTest, MergesCommandChecks) {
  Define(R"('cmd': 'run', 'healthChecks': [
      {'protocol': 'COMMAND', 'command': {'value': 'a # first'}},
      {'protocol': 'COMMAND', 'command': {'value': 'b'}}])");
  EXPECT_EQ(LaunchTask().health_check().command().value(),
            "(\na # first\n) && (\nb\n)");
}

TEST_F(LaunchTest, GivesTheCommandToACustomExecutor) {
  Define("'args': ['a b'], 'executor': '/opt/run'");
  const TaskInfo task = LaunchTask();
  EXPECT_FALSE(task.has_command());
  EXPECT_EQ(task.executor().command().value(),
            "chmod ug+rx '/opt/run'; exec '/opt/run' 'a b'");
  EXPECT_EQ(Text(task.executor().resources()), "cpus:0.1;disk:10;mem:32");
}

TEST_F(LaunchTest, BuildsATaskGroup) {
  ASSERT_EQ(catalog_.PostPod(R"({'id': '/shop/db', 'volumes': [{'name': 'tmp'}],
      'networks': [{'mode': 'host'}], 'environment': {'A': 'pod', 'B': 'pod'},
      'containers': [
        {'name': 'log', 'resources': {'cpus': 1, 'mem': 8},
         'exec': {'command': {'shell': 'tail'}}, 'environment': {'B': 'own'},
         'volumeMounts': [{'name': 'tmp', 'mountPath': 'logs'}]},
        {'name': 'sql', 'resources': {'cpus': 2, 'mem': 8},
         'exec': {'command': {'shell': 'serve'}},
         'endpoints': [{'name': 'sql', 'hostPort': 0}],
         'healthCheck': {'tcp': {'endpoint': 'sql'}}}]})"),
            "ok");
  const Offer::Operation::LaunchGroup group = Launch().launch_group();
  EXPECT_EQ(group.executor().executor_id().value(),
            absl::StrCat("instance-shop_db.", kUuid));
  const TaskInfo& log = group.task_group().tasks(0);
  const TaskInfo& sql = group.task_group().tasks(1);
  EXPECT_EQ(Text(sql.resources()), "cpus:2;mem:8;ports:[31000-31000]");
  EXPECT_EQ(sql.health_check().tcp().port(), 31000);
  EXPECT_EQ(log.container().volumes(0).source().sandbox_path().path(),
            "volumes/tmp");
  EXPECT_EQ(Variables(log)["EP_HOST_SQL"], "31000");
  EXPECT_EQ(Variables(log)["A"] + Variables(log)["B"], "podown");
}

class ResidentTest : public LaunchTest {
 protected:
  void DefineVolumes(const std::vector<std::string>& persistent) {
    std::string volumes;
    for (size_t i = 0; i < persistent.size(); ++i) {
      absl::StrAppend(&volumes, i > 0 ? "," : "", "{'containerPath': 'v", i,
                      "', 'mode': 'RW', 'persistent': {", persistent[i], "}}");
    }
    Define(absl::StrCat("'cmd': 'run', 'disk': 10, 'ports': [0, 0], ",
                        "'container': {'type': 'MESOS', 'volumes': [", volumes,
                        "]}"));
  }

  // With MOUNT disks /m50 and /m70 and the PATH disk /p50, of those sizes.
  static Offer OfferWithDisks() {
    Offer offer = NewOffer(kPlenty);
    for (const auto& [root, size] :
         {std::pair{"/m70", 70}, {"/m50", 50}, {"/p50", 50}}) {
      mesos::v1::Resource& disk = *offer.add_resources();
      disk.set_name("disk");
      disk.set_type(mesos::v1::Value::SCALAR);
      disk.mutable_scalar()->set_value(size);
      auto& source = *disk.mutable_disk()->mutable_source();
      source.set_type(root[1] == 'm' ? source.MOUNT : source.PATH);
      root[1] == 'm' ? source.mutable_mount()->set_root(root)
                     : source.mutable_path()->set_root(root);
    }
    return offer;
  }

  // As the master would offer the resources afterwards.
  static OpenOffer Apply(const OpenOffer& before,
                         const Operations& operations) {
    Resources total = Resources::FromProto(before.offer()->resources()).value();
    for (const Offer::Operation& operation : operations) {
      total = ApplyOperation(total, operation).value();
    }
    const auto after = std::make_shared<Offer>(*before.offer());
    after->clear_resources();
    total.ToProto(after->mutable_resources(), Resources::Form::kClassic);
    return OpenOffer(after, 0);
  }
};

TEST_F(ResidentTest, AReservationServesItsInstanceAloneAndIsFreedWhole) {
  DefineVolumes({"'size': 90", "'type': 'mount', 'size': 20",
                 "'type': 'path', 'size': 30"});
  const std::string id = InstanceId(spec()->id, kUuid);
  const Matcher matcher(spec(), settings_);
  OpenOffer offer(std::make_shared<Offer>(OfferWithDisks()), /*seed=*/1);
  ASSERT_EQ(Reasons(*offer.offer()), "");
  Allocation first = matcher.Take(offer);
  EXPECT_EQ(first.volumes[1].disk().source().mount().root(), "/m50");
  Operations reserve;
  BuildReserve(*spec(), id, {.framework_id = "F", .principal = "p"}, first,
               &reserve);

  const OpenOffer reserved = Apply(offer, reserve);
  EXPECT_EQ(Reasons(*reserved.offer()), "InsufficientDisk InsufficientPorts ");
  ASSERT_TRUE(matcher.CheckReserved(reserved, id, {}).none());
  const Allocation second = matcher.TakeReserved(reserved, id);
  EXPECT_EQ(second.tasks[0].host_ports, first.tasks[0].host_ports);
  EXPECT_EQ(Text(second.tasks[0].resources), Text(first.tasks[0].resources));
  EXPECT_EQ(Text(second.volumes), Text(first.volumes));
  EXPECT_EQ(second.volumes[0].disk().persistence().id(),
            absl::StrCat("shop_db#v0#", kUuid));

  reserve.RemoveLast();
  EXPECT_TRUE(matcher.CheckReserved(Apply(offer, reserve), id, {}).any());

  Operations release;
  BuildRelease(reserved.reserved().at(id), &release);
  EXPECT_EQ(Text(Apply(reserved, release).offer()->resources()),
            Text(offer.offer()->resources()));
}

TEST_F(ResidentTest, AVolumeNeedsADiskOfItsKind) {
  const std::string mount = "'type': 'mount', 'size': 10";
  for (const std::vector<std::string>& volumes :
       {std::vector<std::string>{"'size': 91"},
        {"'type': 'path', 'size': 30", "'type': 'path', 'size': 21"},
        {mount, mount, mount},
        {mount + ", 'maxSize': 49"},
        {mount + ", 'profileName': 'fast'"},
        {mount + ", 'constraints': [['path', 'UNLIKE', '/m.*']]"}}) {
    ASSERT_EQ(catalog_.PutGroup("/shop", "{'apps': []}"), "ok");
    DefineVolumes(volumes);
    EXPECT_EQ(Reasons(OfferWithDisks()), "InsufficientDisk ") << volumes[0];
  }
}

TEST_F(ResidentTest, AResizeEqualsANewReservationOnEachKindOfDisk) {
  DefineVolumes({"'size': 40", "'type': 'mount', 'size': 20",
                 "'type': 'path', 'size': 30"});
  const Reservation record{.id = InstanceId(spec()->id, kUuid)};
  const auto reserve_anew = [&] {
    OpenOffer offer(std::make_shared<Offer>(OfferWithDisks()), /*seed=*/1);
    Allocation allocation = Matcher(spec(), settings_).Take(offer);
    Operations operations;
    BuildReserve(*spec(), record.id, {}, allocation, &operations);
    return Apply(offer, operations);
  };
  const OpenOffer before = reserve_anew();
  for (const int size : {10, 50, 51}) {
    ASSERT_EQ(catalog_.PutGroup("/shop", "{'apps': []}"), "ok");
    DefineVolumes({absl::StrCat("'size': ", size),
                   "'type': 'mount', 'size': 20",
                   absl::StrCat("'type': 'path', 'size': ", size)});
    ASSERT_EQ(
        catalog_.PutApp("/shop/db", absl::StrCat("{'mem': ", size * 3, "}")),
        "ok");
    OpenOffer offer = before;
    ResourceList resized;
    Operations operations;
    const Rejections lacking =
        BuildResize(*spec(), record, {}, offer, &resized, &operations);
    ASSERT_EQ(lacking.any(), size > 50);
    if (lacking.any()) continue;
    EXPECT_EQ(Text(Apply(before, operations).offer()->resources()),
              Text(reserve_anew().offer()->resources()));
  }
}

TEST_F(LaunchTest, AServiceGetsThePlainVariablesThatItsFileNeeds) {
  const auto variables = [&](const char* fields, const char* in_image = "") {
    Define(absl::StrCat(
        fields,
        ", 'networks': [{'mode': 'container/bridge'}], 'container': "
        "{'docker': {'image': 'db'}, 'portMappings': [{'containerPort': 80}]}, "
        "'labels': {'QUORATE_COMPOSE_SERVICE': 'db', 'QUORATE_IMAGE': 'name=db",
        in_image, "'}"));
    std::string found;
    for (const auto& [name, value] : Variables(LaunchTask())) {
      if (name == "PORT" || name == "HOST")
        absl::StrAppend(&found, name, "=", value, " ");
    }
    return found;
  };
  EXPECT_EQ(variables("'args': ['$HOSTNAME ${HOST:-::} ${PORT=1} ${ $']"), "");
  EXPECT_EQ(variables("'args': ['$HOST:${PORT}']"), "HOST=h1 PORT=31000 ");
  EXPECT_EQ(variables("'healthChecks': [{'protocol': 'COMMAND', "
                      "'command': {'value': 'ask ${PORT:?}'}}]"),
            "PORT=31000 ");
  EXPECT_EQ(
      variables("'args': ['$HOST:$PORT'], 'env': {'PORT': '1'}", " env=HOST"),
      "PORT=1 ");
}

}  // namespace
}  // namespace quorate::marathon
