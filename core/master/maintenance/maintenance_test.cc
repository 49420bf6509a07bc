#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/master/testing/requests.h"

namespace quorate::master::testing {
namespace {

using std::chrono::seconds;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;
using Call = TestFramework::Call;
using Event = TestFramework::Event;
using Message = wire::AgentMessage;

constexpr char kMachine[] = R"({"hostname":"HOST-10.0.0.2","ip":"10.0.0.2"})";

std::string Schedule(const std::string& machines, int start = 5) {
  return absl::StrCat(R"({"windows":[{"machine_ids":[)", machines,
                      R"(],"unavailability":{"start":{"nanoseconds":)", start,
                      "}}}]}");
}

// One agent with one running task, and an offer of the rest.
class MaintenanceTest : public ::testing::Test {
 protected:
  MaintenanceTest() {
    agent_.Register("cpus:2;mem:1024");
    framework_.info.set_checkpoint(true);
    framework_.info.set_failover_timeout(3600);
    framework_.Subscribe();
    const auto offers = framework_.TakeOffers();
    framework_.Launch(offers, {"t"}, "cpus:1;mem:32");
    wire::AgentTask& listed = *agent_.listing.add_tasks();
    *listed.mutable_framework_id() = framework_.info.id();
    *listed.mutable_task_info() =
        framework_.MakeTask(offers.at(0), "t", "cpus:1;mem:32");
    listed.set_state(mesos::v1::TASK_RUNNING);
    master_.Run(seconds(6));
    framework_.Take();
    agent_.Take();
  }

  std::string Post(const std::string& path, const std::string& body) {
    return Outcome(master_.Post(path, body));
  }
  std::string Ask(const std::string& type, const std::string& members = "") {
    return Outcome(master_.Send(AgentCall(type, agent_.id(), members)));
  }
  std::string Progress(Harness& master) {
    return master.Get("/maintenance/drains?agent_id=" + agent_.id()).body;
  }
  bool IsOffered(Harness& master) {
    return !master.context().cluster.offers().empty();
  }

  std::vector<Event> Take(Event::Type type) {
    std::vector<Event> events = framework_.Take();
    std::erase_if(events, [type](const Event& e) { return e.type() != type; });
    return events;
  }

  void EndTask() {
    agent_.SendUpdate(framework_.id(), "t", mesos::v1::TASK_KILLED);
    framework_.Acknowledge(framework_.TakeUpdates().at(0));
    agent_.listing.clear_tasks();
    master_.Run(seconds(1));
  }

  Harness master_;
  TestAgent agent_{master_, "10.0.0.2"};
  TestFramework framework_{master_};
};

TEST_F(MaintenanceTest, AScheduleReplacesOffersAndSendsInverseOffers) {
  ASSERT_EQ(Post("/maintenance/schedule", Schedule(kMachine)), "200 ");
  std::vector<Event::Type> types;
  for (const Event& event : framework_.Take()) {
    types.push_back(event.type());
    for (const auto& offer : event.offers().offers()) {
      EXPECT_EQ(offer.unavailability().start().nanoseconds(), 5);
    }
    for (const auto& offer : event.inverse_offers().inverse_offers()) {
      EXPECT_EQ(offer.agent_id().value(), agent_.id());
    }
  }
  EXPECT_THAT(types, ::testing::UnorderedElementsAre(
                         Event::RESCIND, Event::OFFERS, Event::INVERSE_OFFERS));
  EXPECT_THAT(master_.Get("/maintenance/schedule").body,
              HasSubstr(R"("hostname":"host-10.0.0.2")"));
  EXPECT_THAT(master_.Get("/maintenance/status").body, HasSubstr("UNKNOWN"));

  ASSERT_EQ(Post("/maintenance/schedule", "{}"), "200 ");
  EXPECT_EQ(Take(Event::RESCIND_INVERSE_OFFER).size(), 1);
  EXPECT_EQ(master_.Get("/maintenance/status").body, "{}");
}

TEST_F(MaintenanceTest, AnAnswerIsRecordedAndFiltersTheNextInverseOffer) {
  Post("/maintenance/schedule", Schedule(R"({"ip":"10.0.0.2"})"));
  Call call;
  call.set_type(Call::DECLINE_INVERSE_OFFERS);
  auto& decline = *call.mutable_decline_inverse_offers();
  *decline.add_inverse_offer_ids() =
      Take(Event::INVERSE_OFFERS).at(0).inverse_offers().inverse_offers(0).id();
  decline.mutable_filters()->set_refuse_seconds(10);
  framework_.Send(call);
  EXPECT_THAT(master_.Send(OperatorCall("GET_MAINTENANCE_STATUS")).body,
              HasSubstr(R"("status":"DECLINE")"));
  master_.Run(seconds(9));
  EXPECT_THAT(Take(Event::INVERSE_OFFERS), IsEmpty());
  master_.Run(seconds(5));
  EXPECT_EQ(Take(Event::INVERSE_OFFERS).size(), 1);

  // A new subscription is asked again; a framework without tasks is not.
  framework_.Subscribe();
  master_.Run(seconds(1));
  EXPECT_EQ(Take(Event::INVERSE_OFFERS).size(), 1);
  EndTask();
  EXPECT_EQ(Take(Event::RESCIND_INVERSE_OFFER).size(), 1);
}

TEST_F(MaintenanceTest, AMachineThatIsDownLosesItsAgentsUntilItIsUp) {
  const std::string list = absl::StrCat("[", kMachine, "]");
  Post("/maintenance/schedule", Schedule(kMachine));
  EXPECT_THAT(
      master_.Get("/maintenance/drains").body,
      AllOf(HasSubstr(R"("mode":"SCHEDULED")"), HasSubstr(agent_.id())));
  master_.registry().Hold();
  const auto down =
      master_.Ask({.method = "POST", .target = "/machine/down", .body = list});
  EXPECT_FALSE(down->response);
  EXPECT_FALSE(agent_.Next(Message::kShutdownAgent));
  master_.registry().Release();
  master_.Run();
  EXPECT_EQ(down->response.value().status, 200);
  EXPECT_TRUE(agent_.Next(Message::kShutdownAgent));
  EXPECT_FALSE(IsOffered(master_));
  // Until the agent confirms, it may be partitioned and run its task.
  EXPECT_THAT(framework_.TakeUpdates(), IsEmpty());
  Message farewell;
  *farewell.mutable_unregister_agent()->mutable_agent_id() = agent_.info.id();
  agent_.Send(farewell);
  EXPECT_EQ(framework_.TakeUpdates().at(0).state(), mesos::v1::TASK_LOST);
  EXPECT_THAT(master_.registry().state().admitted(), IsEmpty());

  Harness next({}, master_.registry().state());
  TestAgent again(next, "10.0.0.2");
  again.Register("cpus:2");
  const auto refusal = again.Next(Message::kShutdownAgent)->shutdown_agent();
  EXPECT_THAT(refusal.message(), HasSubstr("/machine/up"));
  EXPECT_TRUE(refusal.temporary());
  EXPECT_THAT(next.Get("/maintenance/drains").body,
              HasSubstr(R"("mode":"DOWN")"));
  EXPECT_THAT(Outcome(next.Post("/maintenance/schedule", "{}")),
              HasSubstr("cannot be removed"));
  EXPECT_EQ(next.Post("/machine/up", list).status, 200);
  EXPECT_EQ(next.Get("/maintenance/schedule").body, "{}");
  again.Register("cpus:2");
  EXPECT_TRUE(again.Next(Message::kAgentRegistered));
}

TEST_F(MaintenanceTest, ADisconnectedAgentOfADownMachineIsRefusedOnItsReturn) {
  Post("/maintenance/schedule", Schedule(kMachine));
  agent_.Break();
  Post("/machine/down", absl::StrCat("[", kMachine, "]"));
  EXPECT_THAT(framework_.TakeUpdates(), IsEmpty());
  agent_.Reregister();
  EXPECT_TRUE(agent_.Next(Message::kShutdownAgent));
}

TEST_F(MaintenanceTest, InvalidSchedulesAndTransitionsAreRefused) {
  for (const std::string machines :
       {"", "{}", R"({"ip":"10.0.0.256"})", R"({"ip":"10.0.0.02"})",
        R"({"hostname":"a"},{"hostname":"A"})"}) {
    EXPECT_THAT(Post("/maintenance/schedule", Schedule(machines)),
                StartsWith("400 "));
  }
  EXPECT_EQ(Post("/machine/up", R"([{"hostname":"nohost"}])"),
            R"(400 Machine '{"hostname":"nohost"}' is not part of a )"
            "maintenance schedule");
  Post("/maintenance/schedule", Schedule(R"({"hostname":"a"})"));
  EXPECT_THAT(Post("/machine/up", R"([{"hostname":"a"}])"),
              HasSubstr("not in DOWN mode"));
  EXPECT_EQ(Post("/machine/down", R"([{"hostname":"a"}])"), "200 ");
  EXPECT_THAT(Post("/machine/down", R"([{"hostname":"a"}])"),
              HasSubstr("not in DRAINING mode"));
  EXPECT_THAT(Post("/api/v1", R"({"type":"UPDATE_MAINTENANCE_SCHEDULE"})"),
              StartsWith("400 "));
}

TEST_F(MaintenanceTest, ConcurrentChangesSeeEachOther) {
  master_.registry().Hold();
  const auto schedule = master_.Ask({.method = "POST",
                                     .target = "/maintenance/schedule",
                                     .body = Schedule(R"({"hostname":"a"})")});
  const auto down = master_.Ask({.method = "POST",
                                 .target = "/machine/down",
                                 .body = R"([{"hostname":"a"}])"});
  const auto cancel = master_.Ask(
      {.method = "POST", .target = "/maintenance/schedule", .body = "{}"});
  master_.registry().Release();
  master_.Run();
  EXPECT_EQ(schedule->response.value().status, 200);
  EXPECT_EQ(down->response.value().status, 200);
  EXPECT_EQ(cancel->response.value().status, 400);
}

TEST_F(MaintenanceTest, DeactivationStopsOffersAndLeavesTasksAlone) {
  EXPECT_EQ(Ask("REACTIVATE_AGENT"), "400 Agent is not deactivated");
  ASSERT_EQ(Ask("DEACTIVATE_AGENT"), "200 ");
  EXPECT_EQ(Take(Event::RESCIND).size(), 1);
  agent_.Break();
  agent_.Reregister();
  master_.Run(seconds(3));
  EXPECT_FALSE(IsOffered(master_));
  EXPECT_FALSE(agent_.Next(Message::kDrainAgent));
  ASSERT_EQ(Ask("REACTIVATE_AGENT"), "200 ");
  EXPECT_TRUE(IsOffered(master_));
}

TEST_F(MaintenanceTest, ADrainEndsWhenTheLastUpdateIsAcknowledged) {
  ASSERT_EQ(Ask("DRAIN_AGENT", R"("max_grace_period":{"seconds":2})"), "200 ");
  EXPECT_EQ(agent_.Next(Message::kDrainAgent)
                ->drain_agent()
                .config()
                .max_grace_period()
                .nanoseconds(),
            2000000000);
  agent_.SendUpdate(framework_.id(), "t", mesos::v1::TASK_KILLED);
  master_.Run(seconds(3));
  EXPECT_THAT(Progress(master_), HasSubstr(R"("state":"DRAINING")"));
  EXPECT_THAT(Progress(master_), HasSubstr(R"("task_id":"t")"));
  EXPECT_THAT(Ask("REACTIVATE_AGENT"), StartsWith("400 Agent is still"));
  framework_.Acknowledge(framework_.TakeUpdates().at(0));
  master_.Run(seconds(3));
  EXPECT_THAT(Progress(master_), HasSubstr(R"("state":"DRAINED")"));
  EXPECT_FALSE(IsOffered(master_));
  ASSERT_EQ(Ask("REACTIVATE_AGENT"), "200 ");
  EXPECT_TRUE(IsOffered(master_));
  EXPECT_EQ(master_.Get("/maintenance/drains").body,
            R"({"agents":[],"machines":[],"full_disks":[]})");
}

TEST_F(MaintenanceTest, ADrainSurvivesASnapshotAndAFailover) {
  agent_.Break();
  ASSERT_EQ(Ask("DRAIN_AGENT"), "200 ");
  Post("/maintenance/schedule", Schedule(R"({"hostname":"a"})"));
  registry::RegistryState restored;
  for (const auto& part : master_.registry().state().ToParts(100)) {
    restored.Add(part);
  }
  Harness next({}, restored);
  EXPECT_THAT(next.Get("/maintenance/status").body, HasSubstr(R"("a")"));
  TestFramework framework(next);
  framework.Subscribe();
  next.Run(seconds(3));
  EXPECT_THAT(Progress(next), HasSubstr(R"("state":"DRAINING")"));
  TestAgent agent(next, "10.0.0.2");
  agent.info = agent_.info;
  agent.Reregister();
  EXPECT_TRUE(agent.Next(Message::kDrainAgent));
  next.Run(seconds(3));
  EXPECT_THAT(framework.TakeOffers(), IsEmpty());
  EXPECT_THAT(Progress(next), HasSubstr(R"("state":"DRAINED")"));
}

TEST_F(MaintenanceTest, AnUnreachableAgentKeepsItsDrain) {
  agent_.Break();
  master_.Run(seconds(100));
  ASSERT_EQ(master_.registry().state().unreachable().size(), 1);
  ASSERT_EQ(Ask("DRAIN_AGENT"), "200 ");
  agent_.Reregister();
  EXPECT_TRUE(agent_.Next(Message::kDrainAgent));
  EXPECT_FALSE(IsOffered(master_));
}

TEST_F(MaintenanceTest, MarkGoneRemovesTheAgentOnceItIsEmpty) {
  ASSERT_EQ(Ask("DRAIN_AGENT", R"("mark_gone":true)"), "200 ");
  ASSERT_EQ(Ask("DRAIN_AGENT"), "200 ");  // Does not take it back.
  master_.Run(seconds(1));
  EXPECT_THAT(master_.registry().state().gone(), IsEmpty());
  EndTask();
  EXPECT_THAT(Progress(master_), HasSubstr(R"("state":"GONE")"));
  EXPECT_THAT(master_.registry().state().deactivations(), IsEmpty());
  EXPECT_EQ(Ask("DRAIN_AGENT"), "400 The agent has been marked gone");
}

TEST_F(MaintenanceTest, ARefusedWriteHasNoEffect) {
  master_.registry().Refuse(absl::ResourceExhaustedError("busy"));
  EXPECT_THAT(Ask("DRAIN_AGENT"), StartsWith("503 "));
  EXPECT_THAT(Post("/maintenance/schedule", Schedule(kMachine)),
              StartsWith("503 "));
  EXPECT_THAT(framework_.Take(), IsEmpty());
  EXPECT_FALSE(agent_.Next(Message::kDrainAgent));
}

TEST_F(MaintenanceTest, InvalidDrainsAreRefused) {
  EXPECT_EQ(Outcome(master_.Send(AgentCall("DRAIN_AGENT", "x"))),
            "400 Unknown agent");
  EXPECT_THAT(Ask("DRAIN_AGENT", R"("max_grace_period":{"seconds":-1})"),
              StartsWith("400 'max_grace_period'"));
  Post("/maintenance/schedule", Schedule(kMachine));
  EXPECT_THAT(Ask("DRAIN_AGENT"), HasSubstr("maintenance schedule"));
  EXPECT_EQ(master_.Get("/maintenance/drains?agent_id=x").status, 404);
  EXPECT_THAT(master_.Get("/maintenance/drains?agent_id=Host-10.0.0.2").body,
              HasSubstr(R"("state":"ACTIVE")"));
  EXPECT_THAT(Progress(master_), Not(HasSubstr("start_time")));
}

}  // namespace
}  // namespace quorate::master::testing
