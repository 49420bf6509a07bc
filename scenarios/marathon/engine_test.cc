// The engine's invariants, table of agents and dispatcher. These are not
// scenarios, because they damage the leader's state on purpose.

#include "core/marathon/engine/engine.h"

#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/planning/open_offer.h"
#include "core/protocol/wire/agent_list.pb.h"
#include "scenarios/marathon/marathon_cluster.h"
#include "sim/models/provisioning/remote.h"
#include "sim/models/provisioning/steps.h"

namespace quorate::scenarios {
namespace {

using namespace std::chrono_literals;

class EngineTest : public ::testing::Test {
 protected:
  ~EngineTest() override { world_.EndScenario(); }

  marathon::Engine& engine() {
    return marathon::EngineOf(*c_.marathon.Leader()->leader());
  }
  marathon::State& state() { return const_cast<marathon::State&>(c_.state()); }

  void Deploy(const std::string& id, const std::string& fields) {
    const std::string deployment = c_.Put(id, fields);
    ASSERT_TRUE(world_.RunUntil([&] { return c_.Succeeded(deployment); }, 60s))
        << world_.failure().value_or(c_.WaitReason(id));
    world_.RunFor(500ms);
  }
  void DeployWithVolume(const std::string& id, const std::string& volume) {
    for (sim::AgentNode* agent : c_.cluster.agents()) {
      agent->ChangeFlags([&](agent::AgentOptions& flags) {
        sim::AddProvisioningSteps(*agent, remote_, {}, &flags);
      });
      agent->Kill();
      agent->Restart();
    }
    Deploy(id,
           absl::StrCat("'role': 'shop', 'container': {'type': 'MESOS', "
                        "'volumes': [{'containerPath': 'data', 'mode': 'RW', ",
                        volume, "}]}"));
  }

  // Expects that `rule` is broken while `field` has `value`, and only then.
  template <typename T>
  void ExpectBreaks(T& field, std::type_identity_t<T> value, const char* rule) {
    std::swap(field, value);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, rule,
                        engine().CheckInvariants().ToString());
    std::swap(field, value);
    EXPECT_EQ(engine().CheckInvariants(), absl::OkStatus());
  }

  sim::World world_{2};
  sim::Remote remote_;
  MarathonCluster c_{world_, /*agents=*/2};
};

TEST_F(EngineTest, ABrokenInvariantFailsTheSimulation) {
  Deploy("/web", "'instances': 1");
  ASSERT_EQ(world_.failure(), std::nullopt);
  state().WorkloadFor("/web").verifying = true;
  c_.Call("GET", "/v2/apps");
  EXPECT_PRED_FORMAT2(
      ::testing::IsSubstring,
      "breaks an invariant: a deployment leaves no state behind (/web)",
      world_.failure().value_or(""));
}

TEST_F(EngineTest, ChecksDeploymentsAndPlacement) {
  const std::string id =
      c_.Put("/stuck", "'constraints': [['rack', 'IS', 'none']]");
  Deploy("/web", "'instances': 1");
  marathon::Workload& web = state().WorkloadFor("/web");
  marathon::Workload& stuck = state().WorkloadFor("/stuck");
  ExpectBreaks(state().deployments.at(id).step, 9, "at one of its steps");
  ExpectBreaks(state().deployments.at(id).step, 0, "deployment is stored");
  ExpectBreaks(stuck.deployment_id, "", "locks all that it changes");
  ExpectBreaks(stuck.deploying, false, "a step waits for");
  ExpectBreaks(stuck.active, nullptr, "has activated");
  ExpectBreaks(stuck.rejection, "it has crashed", "a rejection ends");
  ExpectBreaks(web.deployment_id, id, "a lock belongs to");
  ExpectBreaks(web.active, nullptr, "runs the catalog's definition");
  ExpectBreaks(web.versions, {}, "is a kept version");
  ExpectBreaks(stuck.queue, nullptr, "matched with the queued definition");
  ExpectBreaks(stuck.queue->count, 2, "that the planner asks for");
  ExpectBreaks(stuck.suspended, true, "unless they are delayed or suspended");
  ExpectBreaks(web.destinations, {"a"}, "workload is stored");
}

TEST_F(EngineTest, ChecksInstancesAndModes) {
  Deploy("/web", "'instances': 1");
  marathon::Workload& web = state().WorkloadFor("/web");
  marathon::Instance& instance =
      *web.instances.Find(web.instances.all().begin()->first);
  ExpectBreaks(instance.decommissioned, true, "indexed by its availability");
  ExpectBreaks(instance.move_requested, true, "an instance is stored");
  ExpectBreaks(web.vacated, {"a"}, "only an app on every agent");
  ExpectBreaks(web.vacant, {"a"}, "a vacant agent is open");
  ExpectBreaks(web.finished_runs, 1, "always restarts");
}

TEST_F(EngineTest, ChecksReservations) {
  using marathon::Reservation;
  DeployWithVolume("/shop/db", "'persistent': {'size': 8}");
  ASSERT_EQ(state().reservations.size(), 1u);
  Reservation& reservation = state().reservations.begin()->second;
  ExpectBreaks(reservation.goal, Reservation::Goal::kRelease, "only Release");
  ExpectBreaks(reservation.expires_at, io::WallTime(), "reservation rests");
  ExpectBreaks(reservation.copy, Reservation::Copy::kReplaced,
               "only the current copy runs");
  ExpectBreaks(reservation.spec_id, "/gone", "of a deleted app is retained");
  ExpectBreaks(reservation.hold, "it is moved", "open, current reservation");
  ExpectBreaks(reservation.resized, true, "reservation is stored");
  auto doubled = state().reservations;
  doubled["twin"] = reservation;
  ExpectBreaks(state().reservations, doubled, "has one current copy");
}

TEST_F(EngineTest, ChecksNamedVolumes) {
  DeployWithVolume("/shop/db",
                   "'external': {'provider': 'local', 'name': 'data'}");
  ASSERT_EQ(state().volume_copies.size(), 1u);
  marathon::VolumeCopy& copy = state().volume_copies.begin()->second;
  ExpectBreaks(copy.expires_at, io::WallTime(), "does not expire");
  ExpectBreaks(copy.hold, "it is moved", "beside the open, current copy");
  ExpectBreaks(copy.revision, 1, "volume is stored");
  auto doubled = state().volume_copies;
  doubled["twin"] = copy;
  ExpectBreaks(state().volume_copies, doubled, "at most one current copy");
}

TEST_F(EngineTest, StoresACanaryThatWaitsForItsStep) {
  for (const int version : {1, 2}) {
    c_.Call("PUT", "/v2/groups/g",
            absl::Substitute(
                "{'apps': [{'id': 'db', 'cmd': 'sleep 999$0', 'constraints': "
                "[['rack', 'IS', 'r$0']]}, {'id': 'web', 'cmd': 'sleep 999$0', "
                "'instances': 2, 'dependencies': ['/g/db'], 'labels': "
                "{'QUORATE_CANARY_INSTANCES': '1'}}]}",
                version));
    world_.RunFor(15s);
  }
  const marathon::Workload& web = c_.workload("/g/web");
  EXPECT_TRUE(web.canary && !web.deploying);
  EXPECT_EQ(world_.failure(), std::nullopt);
}

TEST_F(EngineTest, KnowsAgentsWithoutOffers) {
  const marathon::AgentTable& table = state().agents;
  sim::AgentNode& agent = *c_.cluster.agents()[1];
  world_.RunFor(1s);
  const marathon::KnownAgent* known = table.Find(agent.id());
  ASSERT_NE(known, nullptr);
  EXPECT_TRUE(known->listed && !known->closed);
  EXPECT_EQ(known->agent->ip, agent.ip());
  EXPECT_EQ(known->agent->attributes.at("rack"), "r1");
  EXPECT_EQ(engine().GetAgentAddresses().size(), 2u);
  EXPECT_EQ(table.AnyHasPort(80), false);

  const double idle = known->free_cpus;
  Deploy("/web", "'constraints': [['rack', 'IS', 'r1']]");
  bool answered = false;
  engine().RefreshAgents([&] { answered = true; });
  ASSERT_TRUE(world_.RunUntil([&] { return answered; }, 1s));
  EXPECT_LT(known->free_cpus, idle);

  c_.client.Call(
      c_.cluster.AwaitLeader(1s).address(), "POST", "/api/v1",
      absl::StrCat(R"({"type":"DEACTIVATE_AGENT","deactivate_agent":)",
                   R"({"agent_id":{"value":")", agent.id(), "\"}}}"));
  ASSERT_TRUE(world_.RunUntil([&] { return known->closed; }, 11s));
  EXPECT_EQ(engine().GetAgentAddresses().size(), 1u);

  agent.Kill();
  ASSERT_TRUE(world_.RunUntil([&] { return !known->listed; }, 11s));
  EXPECT_TRUE(known->registered);
  EXPECT_FALSE(known->ports.empty());

  // A registration does not wait for the next poll.
  agent.ChangeFlags([](agent::AgentOptions& flags) {
    flags.resources += ";ports(edge):[80-80]";
    flags.work_dir += "-new";
  });
  agent.Restart();
  EXPECT_TRUE(world_.RunUntil([&] { return table.AnyHasPort(80) == true; }, 5s))
      << world_.failure().value_or("");
}

TEST(AgentListTest, HasTheFormatOfRelease31) {
  mesos::v1::scheduler::Event::Offers old;
  mesos::v1::Offer& entry = *old.add_offers();
  entry.mutable_agent_id()->set_value("a");
  entry.set_hostname("host");
  entry.mutable_unavailability()->mutable_start()->set_nanoseconds(0);
  auto& domain = *entry.mutable_domain()->mutable_fault_domain();
  domain.mutable_region()->set_name("north");
  domain.mutable_zone()->set_name("z");
  mesos::v1::Attribute& rack = *entry.add_attributes();
  rack.set_name("rack");
  rack.set_type(mesos::v1::Value::TEXT);
  wire::AgentList list;
  ASSERT_TRUE(list.ParseFromString(old.SerializePartialAsString()));
  ASSERT_EQ(list.connected_size(), 1);
  EXPECT_EQ(*marathon::AgentOf(list.connected(0)), *marathon::AgentOf(entry));
  EXPECT_TRUE(list.connected(0).has_unavailability());
  EXPECT_FALSE(list.detailed());
}

TEST(MessageDispatcherTest, SeparatesSendersAndDropsMalformedMessages) {
  marathon::MessageDispatcher messages;
  std::string handled;
  messages.FromMaster<wire::AgentList>(
      "list", [&](const wire::AgentList&) { handled += "list;"; });
  messages.FromAgent<std::string>(
      "text", [&](const std::string& id, const std::string& text) {
        handled += id + text;
      });
  const auto dispatch = [&](const char* from, const char* channel,
                            const char* data) {
    marathon::MessageDispatcher::Message message;
    message.mutable_agent_id()->set_value(from);
    message.mutable_executor_id()->set_value(channel);
    message.set_data(data);
    return messages.Dispatch(message);
  };
  EXPECT_FALSE(dispatch("a", "list", ""));
  EXPECT_FALSE(dispatch("", "text", ""));
  EXPECT_TRUE(dispatch("", "list", "\xff"));
  EXPECT_EQ(handled, "");
  EXPECT_TRUE(dispatch("", "list", ""));
  EXPECT_TRUE(dispatch("a", "text", "!"));
  EXPECT_EQ(handled, "list;a!");
}

}  // namespace

}  // namespace quorate::scenarios
