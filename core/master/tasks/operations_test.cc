#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/master/tasks/operation_validation.h"
#include "core/master/testing/requests.h"

namespace quorate::master::testing {
namespace {

using mesos::v1::OperationStatus;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using Call = TestFramework::Call;
using Capability = mesos::v1::FrameworkInfo::Capability;
using Message = wire::AgentMessage;

constexpr char kTotal[] = "cpus:4;mem:1024;disk:1000";
constexpr char kEng[] = R"({"type":"DYNAMIC","role":"eng"})";

std::string Reserved(const std::string& name, double value,
                     const std::string& stack = kEng,
                     const std::string& more = "") {
  return absl::StrCat(R"({"name":")", name,
                      R"(","type":"SCALAR","scalar":{"value":)", value,
                      R"(},"reservations":[)", stack, "]", more, "}");
}

std::string Volume(double size = 100, const std::string& path = "data") {
  return Reserved(
      "disk", size, kEng,
      absl::StrCat(R"(,"disk":{"persistence":{"id":"v"},"volume":)",
                   R"({"mode":"RW","container_path":")", path, R"("}})"));
}

Resources Of(const std::string& list) {
  return *Resources::ParseText(absl::StrCat("[", list, "]"));
}

// `id` may be empty.
std::string Operation(const std::string& type, const std::string& list,
                      const std::string& id = "") {
  const bool volumes = type == "CREATE" || type == "DESTROY";
  return absl::StrCat(
      R"({"type":")", type, R"(",)",
      id.empty() ? "" : absl::StrCat(R"("id":{"value":")", id, R"("},)"),
      R"(")", absl::AsciiStrToLower(type), R"(":{")",
      volumes ? "volumes" : "resources", R"(":[)", list, "]}}");
}

class OperationsTest : public ::testing::Test {
 protected:
  OperationsTest() {
    agent_.Register(kTotal);
    framework_.info.set_roles(0, "eng");
    framework_.info.set_checkpoint(true);
    framework_.info.set_failover_timeout(3600);
    AddCapability(framework_, Capability::RESERVATION_REFINEMENT);
  }

  const Agent& known() {
    return *master_.context().cluster.FindAgent(agent_.id());
  }

  // Accepts the framework's outstanding offers.
  void Accept(const std::vector<std::string>& operations) {
    Call call;
    call.set_type(Call::ACCEPT);
    call.mutable_accept()->mutable_filters()->set_refuse_seconds(refuse_);
    for (const std::string& id :
         master_.context().cluster.FindFramework(framework_.id())->offers) {
      call.mutable_accept()->add_offer_ids()->set_value(id);
    }
    for (const std::string& json : operations) {
      *call.mutable_accept()->add_operations() =
          FromJson<mesos::v1::Offer::Operation>(json);
    }
    framework_.Take();
    ASSERT_EQ(framework_.Send(call).status, 202);
  }

  std::string Launch(const std::string& id, const std::string& list) {
    return absl::StrCat(
        R"({"type":"LAUNCH","launch":{"task_infos":[{"name":"t","task_id":)",
        R"({"value":")", id, R"("},"agent_id":{"value":")", agent_.id(),
        R"("},"command":{"value":"true"},"resources":[)", list, "]}]}}");
  }

  wire::ApplyOperation NextOperation() {
    return agent_.Next(Message::kApplyOperation).value().apply_operation();
  }

  OperationStatus StatusOf(const wire::ApplyOperation& apply,
                           mesos::v1::OperationState state) {
    OperationStatus status;
    status.set_state(state);
    status.mutable_uuid()->set_value(apply.operation_uuid());
    status.mutable_agent_id()->set_value(agent_.id());
    if (apply.info().has_id())
      *status.mutable_operation_id() = apply.info().id();
    return status;
  }

  void Report(const wire::ApplyOperation& apply,
              mesos::v1::OperationState state = mesos::v1::OPERATION_FINISHED) {
    Message message;
    auto& update = *message.mutable_operation_status_update();
    if (apply.has_framework_id()) {
      *update.mutable_framework_id() = apply.framework_id();
    }
    update.set_operation_uuid(apply.operation_uuid());
    *update.mutable_status() = StatusOf(apply, state);
    agent_.Send(message);
  }

  void List(TestAgent& agent, const wire::ApplyOperation& apply,
            mesos::v1::OperationState state) {
    mesos::v1::Operation& listed = *agent.listing.add_operations();
    if (apply.has_framework_id()) {
      *listed.mutable_framework_id() = apply.framework_id();
    }
    *listed.mutable_info() = apply.info();
    listed.mutable_uuid()->set_value(apply.operation_uuid());
    *listed.mutable_latest_status() = StatusOf(apply, state);
  }

  static std::vector<OperationStatus> TakeStatuses(TestFramework& framework) {
    std::vector<OperationStatus> statuses;
    for (const auto& event : framework.Take()) {
      if (!event.has_update_operation_status()) continue;
      statuses.push_back(event.update_operation_status().status());
    }
    return statuses;
  }

  // "a FINISHED", for each status.
  static std::string States(TestFramework& framework) {
    std::string text;
    for (const OperationStatus& status : TakeStatuses(framework)) {
      absl::StrAppend(&text, text.empty() ? "" : ", ",
                      status.operation_id().value(), " ",
                      OperationState_Name(status.state()).substr(10));
    }
    return text;
  }

  std::string Refusal(const std::string& operation) {
    const Resources before = known().total;
    Accept({operation});
    EXPECT_EQ(known().total, before);
    const std::vector<OperationStatus> statuses = TakeStatuses(framework_);
    if (statuses.size() != 1) return "no single status";
    EXPECT_EQ(statuses[0].state(), mesos::v1::OPERATION_ERROR);
    return statuses[0].message();
  }

  void Acknowledge(const OperationStatus& status) {
    Call call;
    call.set_type(Call::ACKNOWLEDGE_OPERATION_STATUS);
    auto& body = *call.mutable_acknowledge_operation_status();
    *body.mutable_agent_id() = status.agent_id();
    *body.mutable_operation_id() = status.operation_id();
    body.set_uuid(status.uuid().value());
    ASSERT_EQ(framework_.Send(call).status, 202);
  }

  // Sends an operator's request, lets the agent finish it, and returns the
  // status code.
  int Complete(http::Request request) {
    const auto answer = master_.Ask(std::move(request));
    if (!answer->response) Report(NextOperation());
    return answer->response.value().status;
  }

  http::Request ReserveCall(const std::string& list) {
    return AgentCall("RESERVE_RESOURCES", agent_.id(),
                     absl::StrCat(R"("resources":[)", list, "]"));
  }

  http::Request Form(const std::string& path, const std::string& key,
                     const std::string& list) {
    return {.method = "POST",
            .target = path,
            .body = absl::StrCat("slaveId=", agent_.id(), "&", key, "=",
                                 http::PercentEncode("[" + list + "]"))};
  }

  Harness master_;
  TestAgent agent_{master_, "10.0.0.2"};
  TestFramework framework_{master_};
  double refuse_ = 0;
};

TEST_F(OperationsTest, OneAcceptReservesCreatesAndLaunchesInOrder) {
  framework_.Subscribe();
  agent_.Take();
  Accept(
      {Operation("RESERVE", Reserved("disk", 100) + "," + Reserved("cpus", 1)),
       Operation("CREATE", Volume()),
       Launch("t", Volume() + "," + Reserved("cpus", 1))});
  const std::vector<Message> sent = agent_.Take();
  ASSERT_EQ(sent.size(), 3);
  EXPECT_TRUE(sent[0].apply_operation().info().has_reserve());
  EXPECT_TRUE(sent[1].apply_operation().info().has_create());
  EXPECT_TRUE(sent[2].has_run_task());
  EXPECT_EQ(known().used, Of(Volume() + "," + Reserved("cpus", 1)));
  EXPECT_EQ(known().offered, *Resources::ParseText("cpus:3;mem:1024;disk:900"));

  // Without an id, the master acknowledges the status itself.
  Report(sent[0].apply_operation());
  EXPECT_TRUE(agent_.Next(Message::kAcknowledgeOperationStatus));
  EXPECT_EQ(known().operations.size(), 1);
  EXPECT_EQ(States(framework_), "");
}

TEST_F(OperationsTest, AVolumeServesOneTaskAtATimeInsideItsSandbox) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("disk", 100)),
          Operation("CREATE", Volume()), Launch("out", Volume(100, "../x")),
          Launch("first", Volume(100, "other")), Launch("second", Volume())});
  const auto updates = framework_.TakeUpdates();
  ASSERT_EQ(updates.size(), 2);
  EXPECT_THAT(updates[0].message(), HasSubstr("container_path"));
  EXPECT_THAT(updates[1].message(), StartsWith("Task 'second' uses more"));
  EXPECT_THAT(Refusal(Operation("DESTROY", Volume(), "d")),
              HasSubstr("not left in the offers"));
  EXPECT_THAT(
      Outcome(master_.Send(Form("/destroy-volumes", "volumes", Volume()))),
      StartsWith("409 Tasks on agent"));
}

TEST_F(OperationsTest, AStatusIsRepeatedUntilTheFrameworkAcknowledgesIt) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a")});
  const wire::ApplyOperation apply = NextOperation();
  EXPECT_THAT(master_.Send(OperatorCall("GET_OPERATIONS")).body,
              HasSubstr("OPERATION_PENDING"));
  EXPECT_THAT(Refusal(Operation("RESERVE", Reserved("cpus", 1), "a")),
              HasSubstr("Another operation with this ID"));
  Report(apply);
  Report(apply);
  const std::vector<OperationStatus> statuses = TakeStatuses(framework_);
  ASSERT_EQ(statuses.size(), 2);
  EXPECT_FALSE(agent_.Next(Message::kAcknowledgeOperationStatus));

  // The agent repeats it at once for a framework that returns.
  framework_.Subscribe();
  EXPECT_TRUE(agent_.Next(Message::kFrameworkReturned));
  Acknowledge(statuses[0]);
  EXPECT_TRUE(agent_.Next(Message::kAcknowledgeOperationStatus));
  EXPECT_THAT(known().operations, IsEmpty());
  const auto metrics = master_.context().metrics.Snapshot();
  EXPECT_EQ(metrics.at("master/operations/reserve/finished"), 1);
  EXPECT_EQ(metrics.at("master/operations/error"), 1);
  EXPECT_EQ(metrics.at("master/operations/pending"), 0);
}

TEST_F(OperationsTest, ReconciliationGivesTheLatestStatusWithoutAUuid) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a"),
          Operation("RESERVE", Reserved("cpus", 1), "b")});
  Report(NextOperation());
  framework_.Take();
  Call call;
  call.set_type(Call::RECONCILE_OPERATIONS);
  auto& asked = *call.mutable_reconcile_operations();
  framework_.Send(call);
  EXPECT_EQ(States(framework_), "a FINISHED, b PENDING");
  asked.add_operations()->mutable_operation_id()->set_value("a");
  asked.add_operations()->mutable_operation_id()->set_value("c");
  framework_.Send(call);
  const std::vector<OperationStatus> statuses = TakeStatuses(framework_);
  ASSERT_EQ(statuses.size(), 2);
  EXPECT_FALSE(statuses[0].has_uuid());
  EXPECT_EQ(statuses[1].state(), mesos::v1::OPERATION_UNKNOWN);
}

TEST_F(OperationsTest, AnOperationLostWithTheLinkIsDroppedAndUndone) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "kept"),
          Operation("RESERVE", Reserved("mem", 64), "lost")});
  List(agent_, NextOperation(), mesos::v1::OPERATION_FINISHED);
  const Resources durable = *Resources::ParseText("cpus:3;mem:1024;disk:1000") +
                            Of(Reserved("cpus", 1));
  durable.ToProto(agent_.listing.mutable_total_resources());
  agent_.Break();
  agent_.Reregister();
  EXPECT_EQ(States(framework_), "lost DROPPED");
  EXPECT_EQ(known().total, durable);
  EXPECT_EQ(known().offered, durable);
  EXPECT_EQ(known().operations.size(), 1);
}

TEST_F(OperationsTest, ALaunchOnTheResultOfALostOperationIsDroppedWithIt) {
  AddCapability(framework_, Capability::PARTITION_AWARE);
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1)),
          Launch("reserved", Reserved("cpus", 1)),
          Launch("plain", Reserved("cpus", 1, ""))});
  agent_.Break();
  agent_.Reregister();
  const auto updates = framework_.TakeUpdates();
  ASSERT_EQ(updates.size(), 1);
  EXPECT_EQ(updates[0].task_id().value(), "reserved");
  EXPECT_EQ(updates[0].state(), mesos::v1::TASK_DROPPED);
  EXPECT_EQ(known().used, *Resources::ParseText("cpus:1"));
  EXPECT_EQ(
      agent_.Next(Message::kReconcileTasks)->reconcile_tasks().task_ids_size(),
      1);
}

TEST_F(OperationsTest, ARepeatedRegistrationKeepsOperationsInFlight) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a")});
  agent_.Reregister();
  EXPECT_EQ(States(framework_), "");
  EXPECT_TRUE(known().total.Contains(Of(Reserved("cpus", 1))));
}

TEST_F(OperationsTest, ANewLeaderLearnsReservationsAndStatusesFromTheAgent) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a")});
  Harness next({}, master_.registry().state());
  TestAgent agent(next, "10.0.0.2");
  agent.info = agent_.info;
  List(agent, NextOperation(), mesos::v1::OPERATION_FINISHED);
  known().total.ToProto(agent.listing.mutable_total_resources());
  agent.Reregister();
  TestFramework framework(next);
  framework.info = framework_.info;
  framework.Subscribe();
  EXPECT_EQ(next.context().cluster.FindAgent(agent.id())->offered,
            known().total);
  Call call;
  call.set_type(Call::RECONCILE_OPERATIONS);
  call.mutable_reconcile_operations();
  framework.Send(call);
  EXPECT_EQ(States(framework), "a FINISHED");
}

TEST_F(OperationsTest, PendingOperationsEndWithTheirAgent) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a")});
  master_.Send(MarkGone(agent_.id()));
  EXPECT_EQ(States(framework_), "a GONE_BY_OPERATOR");
}

TEST_F(OperationsTest, ReservationsOutliveTheirFramework) {
  framework_.Subscribe();
  Accept({Operation("RESERVE", Reserved("cpus", 1), "a"),
          Operation("RESERVE", Reserved("cpus", 1), "b")});
  const wire::ApplyOperation first = NextOperation(), second = NextOperation();
  Report(first);
  Call call;
  call.set_type(Call::TEARDOWN);
  framework_.Send(call);
  Report(second);
  EXPECT_THAT(known().operations, IsEmpty());
  TestFramework other(master_);
  other.Subscribe();
  EXPECT_EQ(known().offered,
            *Resources::ParseText("cpus:2;mem:1024;disk:1000"));
}

TEST_F(OperationsTest, AFrameworkReservesOnlyForItsRoleAndPrincipal) {
  framework_.info.set_principal("alice");
  framework_.Subscribe();
  const auto reserve = [](const std::string& role, const std::string& by) {
    return Operation(
        "RESERVE",
        Reserved("cpus", 1,
                 absl::StrCat(R"({"type":"DYNAMIC","role":")", role,
                              R"(","principal":")", by, R"("})")),
        "a");
  };
  EXPECT_THAT(Refusal(reserve("ops", "alice")), HasSubstr("for role 'ops'"));
  EXPECT_THAT(Refusal(reserve("engine", "alice")), HasSubstr("role 'engine'"));
  EXPECT_THAT(Refusal(reserve("eng", "bob")), HasSubstr("must be 'alice'"));
  Accept({reserve("eng/ci", "alice")});
  EXPECT_EQ(known().total.Reserved().count("eng/ci"), 1);
  EXPECT_EQ(known().offered.Scalar("cpus"), 3);
}

TEST_F(OperationsTest, FiltersDoNotHideWhatWasJustReserved) {
  framework_.Subscribe();
  refuse_ = 3600;
  Accept({Operation("RESERVE", Reserved("cpus", 1))});
  EXPECT_EQ(framework_.TakeOffers().size(), 1);
}

TEST_F(OperationsTest, RefinedReservationsAreKeptFromOlderFrameworks) {
  const std::string stack =
      absl::StrCat(kEng, R"(,{"type":"DYNAMIC","role":"eng/ci"})");
  ASSERT_EQ(Complete(ReserveCall(Reserved("cpus", 2))), 202);
  ASSERT_EQ(Complete(ReserveCall(Reserved("cpus", 1, stack))), 202);
  TestFramework older(master_);
  older.info.set_roles(0, "eng/ci");
  older.Subscribe();
  EXPECT_EQ(known().offered.Scalar("cpus"), 3);
  framework_.info.set_roles(0, "eng/ci");
  framework_.Subscribe();
  const auto offers = framework_.TakeOffers();
  ASSERT_EQ(offers.size(), 1);
  EXPECT_EQ(offers[0].resources(0).reservations_size(), 2);
}

TEST_F(OperationsTest, UnusedReservationsCountAgainstTheQuotaLimit) {
  ASSERT_EQ(master_
                .Send(OperatorCall("UPDATE_QUOTA", R"("quota_configs":[
                    {"role":"eng","limits":{"cpus":{"value":3}}}])"))
                .status,
            200);
  ASSERT_EQ(Complete(ReserveCall(Reserved(
                "cpus", 2, R"({"type":"DYNAMIC","role":"eng/other"})"))),
            202);
  framework_.Subscribe();
  EXPECT_EQ(known().offered.Scalar("cpus"), 1);
}

TEST_F(OperationsTest, UnacknowledgedOperationsAreBounded) {
  framework_.Subscribe();
  std::vector<std::string> operations;
  for (size_t i = 0; i <= kMaxOpenOperations; ++i) {
    operations.push_back(
        Operation("RESERVE", Reserved("mem", 0.5), absl::StrCat(i)));
  }
  Accept(operations);
  EXPECT_EQ(States(framework_), absl::StrCat(kMaxOpenOperations, " ERROR"));
}

TEST_F(OperationsTest, AnOperatorTakesResourcesOutOfOffersAndWaitsForTheAgent) {
  framework_.Subscribe();
  framework_.Take();
  const auto answer = master_.Ask(ReserveCall(Reserved("cpus", 1)));
  EXPECT_TRUE(framework_.Take().at(0).has_rescind());
  EXPECT_FALSE(answer->response);
  Report(NextOperation());
  EXPECT_EQ(answer->response.value().status, 202);
  EXPECT_THAT(Outcome(master_.Send(ReserveCall(Reserved("cpus", 4)))),
              StartsWith("409 The agent does not have cpus:4"));
  EXPECT_THAT(framework_.TakeOffers(), ::testing::SizeIs(0));
}

TEST_F(OperationsTest, AnOperatorLearnsOfFailureLossAndSilence) {
  const auto failed = master_.Ask(ReserveCall(Reserved("cpus", 1)));
  List(agent_, NextOperation(), mesos::v1::OPERATION_FAILED);
  const auto lost = master_.Ask(ReserveCall(Reserved("cpus", 1)));
  agent_.Break();
  EXPECT_THAT(Outcome(master_.Send(ReserveCall(Reserved("cpus", 1)))),
              ::testing::MatchesRegex("503 .* is not connected.*"));
  agent_.Reregister();
  EXPECT_THAT(Outcome(failed->response.value()),
              StartsWith("409 The agent could"));
  EXPECT_THAT(Outcome(lost->response.value()),
              StartsWith("503 The operation was"));
  EXPECT_EQ(known().total, *Resources::ParseText(kTotal));

  const auto silent = master_.Ask(ReserveCall(Reserved("cpus", 1)));
  master_.Run(std::chrono::seconds(30));
  EXPECT_THAT(Outcome(silent->response.value()), HasSubstr("may still take"));
}

TEST_F(OperationsTest, ClassicEndpointsAndResizing) {
  const std::string disk = Reserved("disk", 300);
  EXPECT_EQ(Complete(Form("/master/reserve", "resources", disk)), 202);
  EXPECT_EQ(Complete(Form("/create-volumes", "volumes", Volume())), 202);
  EXPECT_EQ(Complete(AgentCall(
                "GROW_VOLUME", agent_.id(),
                absl::StrCat(R"("volume":)", Volume(), R"(,"addition":)",
                             Reserved("disk", 50)))),
            202);
  EXPECT_EQ(Complete(AgentCall("SHRINK_VOLUME", agent_.id(),
                               absl::StrCat(R"("volume":)", Volume(150),
                                            R"(,"subtract":{"value":30})"))),
            202);
  EXPECT_EQ(Complete(Form("/unreserve", "resources", disk)), 409);
  EXPECT_EQ(Complete(Form("/destroy-volumes", "volumes", Volume(120))), 202);
  EXPECT_EQ(Complete(Form("/unreserve/", "resources", disk)), 202);
  EXPECT_EQ(known().total, *Resources::ParseText(kTotal));
}

TEST_F(OperationsTest, MalformedOperatorRequestsAreRefused) {
  EXPECT_EQ(master_.Get("/reserve").status, 405);
  EXPECT_THAT(Outcome(master_.Post("/reserve", "resources=[]")),
              StartsWith("400 Missing 'slaveId'"));
  EXPECT_EQ(master_.Send(Form("/reserve", "resources", "{")).status, 400);
  EXPECT_EQ(master_.Send(Form("/reserve", "resources", "")).status, 400);
  EXPECT_EQ(Outcome(master_.Send(AgentCall("CREATE_VOLUMES", "nobody"))),
            "400 No agent found with specified ID");
  EXPECT_THAT(Outcome(master_.Post("/api/v1", R"({"type":"GROW_VOLUME"})")),
              ::testing::MatchesRegex("400 .*'grow_volume.*present"));
}

}  // namespace
}  // namespace quorate::master::testing
