// Reads of the state and the event stream, in slices of a few hundred bytes.

#include "core/master/snapshot/state_reads.h"

#include <gtest/gtest.h>

#include <deque>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/base/json/value.h"
#include "core/master/http/views.h"
#include "core/master/snapshot/event_stream.h"
#include "core/master/snapshot/record_cache.h"
#include "core/master/snapshot/testing/slow_client.h"
#include "core/master/state/subscriber.h"
#include "core/master/testing/harness.h"
#include "core/security/auth/acls.h"

namespace quorate::master {
namespace {

using api::MediaType;
using mesos::v1::TASK_FINISHED;
using mesos::v1::TASK_RUNNING;
using mesos::v1::master::Event;
using mesos::v1::master::Response;
using std::chrono::seconds;
using testing::SlowClient;
using testing::TestAgent;
using testing::TestFramework;

constexpr io::Duration kTurn = std::chrono::milliseconds(100);
constexpr int kAgents = 6;
constexpr char kTask[] = "cpus:0.1;mem:32";
constexpr char kAcls[] = R"({
  "view_frameworks": [{"principals": {"type": "NONE"},
                       "users": {"values": ["bob"]}}],
  "view_tasks": [{"principals": {"type": "NONE"},
                  "users": {"values": ["eve"]}}],
  "view_roles": [{"principals": {"type": "NONE"},
                  "roles": {"values": ["hidden"]}}],
  "view_flags": [{"principals": {"type": "NONE"}, "flags": {"type": "ANY"}}]})";

MasterOptions Options() {
  MasterOptions options;
  options.read_slice_bytes = 2000;
  options.read_slice_pause = kTurn;
  options.max_operator_event_stream_subscribers = 2;
  options.max_completed_tasks_per_framework = 3;
  options.max_agent_ping_timeouts = 1000;
  options.flags = {{"work_dir", "/hidden"}};
  return options;
}

http::Request Get(const std::string& target) {
  const http::Target parsed = *http::ParseTarget(target);
  return {.target = target, .path = parsed.path, .query = parsed.query};
}

http::Request Call(const std::string& type,
                   MediaType accept = MediaType::kJson) {
  return {.method = "POST",
          .headers = {{"Content-Type", "application/json"},
                      {"Accept", std::string(api::MediaTypeName(accept))}},
          .body = absl::StrCat(R"({"type":")", type, R"("})"),
          .path = "/api/v1"};
}

http::Request Restricted(http::Request request) {
  request.approver = std::make_shared<auth::Approver>(
      std::make_shared<auth::Acls>(auth::Acls::Parse(kAcls).value()), "guest");
  return request;
}

std::vector<Event> Events(const std::string& bytes,
                          MediaType type = MediaType::kJson) {
  std::vector<Event> events;
  http::RecordDecoder decoder;
  const auto parse = [&](absl::string_view record) {
    EXPECT_EQ(api::ParseBody(type, record, &events.emplace_back()),
              absl::OkStatus());
  };
  EXPECT_EQ(decoder.Feed(bytes, parse), absl::OkStatus());
  EXPECT_EQ(decoder.Finish(), absl::OkStatus());
  return events;
}

std::string Types(const std::vector<Event>& events) {
  std::string types;
  for (const Event& event : events) {
    absl::StrAppend(&types, types.empty() ? "" : " ",
                    Event::Type_Name(event.type()));
  }
  return types;
}

// Six agents with one running task each, "t0" to "t5".
class ReadsTest : public ::testing::Test {
 protected:
  ReadsTest() {
    framework_.Subscribe();
    for (int i = 0; i < kAgents; ++i) {
      AddAgent("cpus:4;mem:1024");
      const std::string id = absl::StrCat("t", i);
      framework_.Launch(framework_.TakeOffers(), {id}, kTask);
      agents_.back().SendUpdate(framework_.id(), id, TASK_RUNNING);
    }
    Turn();
  }

  TestAgent& AddAgent(const std::string& resources) {
    agents_.emplace_back(master_, absl::StrCat("10.0.1.", agents_.size()));
    agents_.back().Register(resources);
    return agents_.back();
  }

  // Slices run at the multiples of kTurn, and nothing else does.
  void Turn() {
    master_.Run(kTurn -
                master_.context().clock().Now().time_since_epoch() % kTurn);
  }
  void Turns(int count) {
    for (int i = 0; i < count; ++i) Turn();
  }

  SlowClient Begin(http::Request request, size_t window = SIZE_MAX) {
    SlowClient client(window);
    Turn();
    master_.endpoints().Route(std::move(request), client.NewResponder());
    return client;
  }

  std::string Finish(SlowClient& client) {
    std::string body;
    for (int i = 0; i < 1000 && !client.complete(); ++i) {
      body += client.Read();
      Turn();
    }
    EXPECT_TRUE(client.complete());
    EXPECT_EQ(client.status(), 200);
    return body + client.Read();
  }

  std::string Read(http::Request request) {
    SlowClient client = Begin(std::move(request));
    return Finish(client);
  }

  void FinishTask(int number) {
    const std::string id = absl::StrCat("t", number);
    framework_.Take();
    agents_[number].SendUpdate(framework_.id(), id, TASK_FINISHED);
    framework_.Acknowledge(framework_.TakeUpdates().at(0));
  }

  // Makes /state longer than StateReads::kMaxWholeBytes.
  void Enlarge() {
    TestFramework large(master_);
    large.info.set_name(std::string(StateReads::kMaxWholeBytes, 'x'));
    large.info.set_failover_timeout(1e6);
    large.suppressed_roles = {"*"};
    large.Subscribe();
  }

  // Adds what kAcls hides: each has "hidden" in its name.
  void AddHidden() {
    AddAgent("cpus:1;mem:96;cpus(hidden):1;cpus(shown):1");
    const mesos::v1::Offer offer = framework_.TakeOffers().back();
    TestFramework::Call call;
    call.set_type(TestFramework::Call::ACCEPT);
    *call.mutable_accept()->add_offer_ids() = offer.id();
    auto& operation = *call.mutable_accept()->add_operations();
    operation.set_type(mesos::v1::Offer::Operation::LAUNCH);
    auto& tasks = *operation.mutable_launch()->mutable_task_infos();
    tasks.Add(framework_.MakeTask(offer, "hidden", kTask));
    tasks.rbegin()->mutable_command()->set_user("eve");
    tasks.Add(framework_.MakeTask(offer, "hidden-in-executor", kTask));
    tasks.rbegin()->clear_command();
    mesos::v1::ExecutorInfo& executor = *tasks.rbegin()->mutable_executor();
    executor.mutable_executor_id()->set_value("custom");
    executor.mutable_command()->set_value("true");
    executor.mutable_command()->set_user("eve");
    tasks.Add(framework_.MakeTask(offer, "shown", kTask));
    framework_.Send(call);
    bob_.info.set_user("bob");
    bob_.info.set_name("hidden");
    bob_.Subscribe();
  }

  std::string StateNow() {
    return StateJson(master_.context(), master_.leadership_state().leader);
  }
  double Metric(const std::string& name) {
    return master_.context().metrics.Snapshot().at(name);
  }

  testing::Harness master_{Options()};
  TestFramework framework_{master_};
  TestFramework bob_{master_};
  std::deque<TestAgent> agents_;
};

TEST_F(ReadsTest, AnAnswerIsTheStateAtOneInstantAfterTheRequest) {
  // Each round changes other records, before and after the scan reaches them.
  for (int round = 0; round < kAgents; ++round) {
    AddAgent("cpus:1;mem:64");
    SlowClient client = Begin(Get("/state"));
    std::set<std::string> states = {StateNow()};
    ASSERT_EQ(client.status(), 0) << "it must take several slices";
    FinishTask(round);
    for (int turn = 0; client.status() == 0; ++turn) {
      ASSERT_LT(turn, 500) << "the snapshot does not catch up";
      const int other = kAgents - 1 - turn % kAgents;
      agents_[other].SendUpdate(
          framework_.id(), absl::StrCat("t", other),
          turn % 4 == 0 ? TASK_RUNNING : mesos::v1::TASK_KILLING);
      if (turn == 3) AddAgent("cpus:1;mem:64");
      Turn();
      states.insert(StateNow());
    }
    EXPECT_GT(states.size(), 1);
    EXPECT_TRUE(states.contains(Finish(client))) << round;
  }
}

TEST_F(ReadsTest, ASnapshotCatchesUpWhenEverythingKeepsChanging) {
  Cluster& cluster = master_.context().cluster;
  RecordCache cache(master_.context(), {Encoding::kJson, Detail::kTasks}, {});
  int slices = 0;
  for (Budget budget(1); cache.Refresh(budget) == nullptr; budget = Budget(1)) {
    ASSERT_LT(++slices, 500);
    for (const auto& [id, agent] : cluster.agents()) cache.OnAgentAdded(*agent);
  }
  EXPECT_GT(slices, kAgents);
}

TEST_F(ReadsTest, OnlyChangedRecordsAreEncodedAgain) {
  RecordCache cache(master_.context(), {Encoding::kJson, Detail::kTasks}, {});
  master_.context().cluster.AddObserver(&cache);
  Budget budget = Budget::Unlimited();
  const auto first = cache.Refresh(budget);
  EXPECT_EQ(cache.Refresh(budget), first);
  FinishTask(0);
  const auto second = cache.Refresh(budget);
  FinishTask(2);
  const auto third = cache.Refresh(budget);
  master_.context().cluster.RemoveObserver(&cache);
  EXPECT_NE(first->contents().workloads[0], second->contents().workloads[0]);
  EXPECT_EQ(first->contents().workloads[1], third->contents().workloads[1]);
  EXPECT_EQ(second->contents().histories[0]->completed.at(0),
            third->contents().histories[0]->completed.at(0));
}

TEST_F(ReadsTest, ConcurrentReadersShareOneSnapshot) {
  SlowClient state = Begin(Get("/state"));
  SlowClient again = Begin(Get("/state"));
  SlowClient tasks = Begin(Get("/tasks?offset=1&limit=2"));
  EXPECT_EQ(Finish(state), StateNow());
  EXPECT_EQ(Finish(again), StateNow());
  const json::Value page = *json::Parse(Finish(tasks));
  ASSERT_EQ(page["tasks"].items().size(), 2);
  EXPECT_EQ(page["tasks"][0]["id"].AsString(), "t1");
  EXPECT_EQ(Metric("master/http_cache_hits"), 2);
}

TEST_F(ReadsTest, ASlowClientGetsTheStateOfItsSnapshot) {
  Enlarge();
  const std::string before = StateNow();
  SlowClient client = Begin(Get("/state"), 5000);
  Turns(100);
  EXPECT_GT(client.unread(), 5000);
  EXPECT_LT(client.unread(), 5000 + 2 * Options().read_slice_bytes);
  FinishTask(0);
  EXPECT_EQ(Read(Get("/state")), StateNow());
  EXPECT_EQ(Finish(client), before);
}

TEST_F(ReadsTest, AStalledClientIsCutOffAndAllMemoryIsFreed) {
  Enlarge();
  SlowClient stalled = Begin(Get("/state"), 5000);
  SlowClient leaving = Begin(Get("/state"), 5000);
  Turns(100);
  leaving.Leave();
  EXPECT_EQ(Metric("master/state_reads"), 1);
  EXPECT_GT(Metric("master/state_read_bytes"), StateReads::kMaxWholeBytes);
  master_.Run(StateReads::kStallTimeout + StateReads::kCacheLifetime);
  EXPECT_TRUE(stalled.cut_off());
  EXPECT_EQ(Metric("master/state_reads_cut_off"), 1);
  EXPECT_EQ(Metric("master/state_read_bytes"), 0);
}

TEST_F(ReadsTest, TooManyReadsAreRefused) {
  std::deque<SlowClient> clients;
  for (size_t i = 0; i <= StateReads::kMaxReads; ++i) {
    master_.endpoints().Route(Get("/state"),
                              clients.emplace_back().NewResponder());
  }
  EXPECT_EQ(clients[StateReads::kMaxReads - 1].status(), 0);
  EXPECT_EQ(clients.back().status(), 503);
}

TEST_F(ReadsTest, JsonAndProtobufSayTheSame) {
  AddHidden();
  FinishTask(0);
  AddAgent("cpus:1;mem:64");  // Its offer stays outstanding.
  for (const char* type : {"GET_STATE", "GET_AGENTS", "GET_FRAMEWORKS",
                           "GET_TASKS", "GET_EXECUTORS"}) {
    Response json;
    Response binary;
    ASSERT_TRUE(api::ParseBody(MediaType::kJson, Read(Call(type)), &json).ok());
    ASSERT_TRUE(binary.ParseFromString(Read(Call(type, MediaType::kProtobuf))));
    EXPECT_EQ(Response::Type_Name(binary.type()), type);
    EXPECT_EQ(api::SerializeBody(MediaType::kJson, json),
              api::SerializeBody(MediaType::kJson, binary));
    if (!binary.has_get_state()) continue;
    const Response::GetState& state = binary.get_state();
    EXPECT_EQ(state.get_agents().agents_size(), kAgents + 2);
    EXPECT_EQ(state.get_tasks().tasks_size(), kAgents + 2);
    EXPECT_EQ(state.get_tasks().completed_tasks_size(), 1);
    int offers = 0;
    for (const auto& framework : state.get_frameworks().frameworks()) {
      offers += framework.offers_size();
    }
    EXPECT_EQ(offers, master_.context().cluster.offers().size());
  }
}

TEST_F(ReadsTest, AclsHideFrameworksTasksReservationsAndFlags) {
  AddHidden();
  for (const http::Request& request :
       {Get("/state"), Get("/state-summary"), Get("/slaves"),
        Get("/slaves?slave_id=" + agents_.back().id()), Get("/frameworks"),
        Get("/tasks"), Get("/roles"), Call("GET_STATE"), Call("GET_AGENTS"),
        Call("GET_TASKS"), Call("GET_ROLES")}) {
    SCOPED_TRACE(request.target + request.body);
    EXPECT_TRUE(absl::StrContains(Read(request), "hidden"));
    const std::string filtered = Read(Restricted(request));
    EXPECT_TRUE(json::Parse(filtered).ok()) << filtered;
    EXPECT_TRUE(absl::StrContains(filtered, "shown")) << filtered;
    EXPECT_FALSE(absl::StrContains(filtered, "hidden")) << filtered;
  }
  EXPECT_EQ(Read(Restricted(Get("/tasks?task_id=hidden"))), R"({"tasks":[]})");
}

TEST_F(ReadsTest, ReconciliationIsSentInSlices) {
  TestFramework::Call call;
  call.set_type(TestFramework::Call::RECONCILE);
  call.mutable_framework_id()->set_value(framework_.id());
  const size_t asked = 3 * Subscriber::kEventsPerTurn;
  for (size_t i = 0; i < asked; ++i) {
    call.mutable_reconcile()->add_tasks()->mutable_task_id()->set_value(
        absl::StrCat("t", i % (2 * kAgents)));
  }
  framework_.Take();
  SlowClient client;
  master_.endpoints().Route(
      {.method = "POST",
       .headers = {{"Content-Type", "application/x-protobuf"},
                   {"Mesos-Stream-Id", framework_.stream_id}},
       .body = call.SerializeAsString(),
       .path = "/api/v1/scheduler"},
      client.NewResponder());
  const size_t at_once = framework_.TakeUpdates().size();
  EXPECT_LE(at_once, Subscriber::kEventsPerTurn);
  Turn();
  EXPECT_EQ(at_once + framework_.TakeUpdates().size(), asked);
}

using EventStreamTest = ReadsTest;

TEST_F(EventStreamTest, ChangesDuringTheSnapshotFollowIt) {
  for (const MediaType type : {MediaType::kJson, MediaType::kProtobuf}) {
    const int task = type == MediaType::kJson ? 0 : 1;
    SlowClient client = Begin(Call("SUBSCRIBE", type), 100);
    Turns(50);
    ASSERT_GT(client.unread(), 0);
    agents_[task].SendUpdate(framework_.id(), absl::StrCat("t", task),
                             mesos::v1::TASK_KILLING);
    std::string bytes;
    for (int i = 0; i < 20; ++i, Turn()) bytes += client.Read();
    const std::vector<Event> events = Events(bytes, type);
    ASSERT_EQ(Types(events), "SUBSCRIBED HEARTBEAT TASK_UPDATED");
    const Event::Subscribed& first = events[0].subscribed();
    EXPECT_EQ(first.heartbeat_interval_seconds(), 15);
    EXPECT_EQ(first.get_state().get_tasks().tasks(task).state(), TASK_RUNNING);
    EXPECT_EQ(events[2].task_updated().state(), mesos::v1::TASK_KILLING);
    client.Leave();
  }
  EXPECT_EQ(Metric("master/operator_event_stream_subscribers"), 0);
  EXPECT_EQ(Metric("master/operator_event_stream_queued_bytes"), 0);
}

TEST_F(EventStreamTest, ReportsAgentsFrameworksAndTasksInOrder) {
  SlowClient client = Begin(Call("SUBSCRIBE"));
  Turns(50);
  const auto next = [&] {
    Turns(5);
    return Events(client.Read());
  };
  next();
  const std::string agent = AddAgent("cpus:1;mem:64").id();
  std::vector<Event> events = next();
  ASSERT_EQ(Types(events), "AGENT_ADDED");
  EXPECT_TRUE(events[0].agent_added().agent().active());
  framework_.Launch({framework_.TakeOffers().back()}, {"new"}, kTask);
  EXPECT_EQ(Types(next()), "TASK_ADDED");
  master_.Send(testing::MarkGone(agent));
  EXPECT_EQ(Types(next()), "TASK_UPDATED AGENT_REMOVED");
  bob_.Subscribe();
  events = next();
  ASSERT_EQ(Types(events), "FRAMEWORK_ADDED");
  EXPECT_TRUE(events[0].framework_added().framework().connected());
  bob_.Disconnect();
  EXPECT_EQ(Types(next()), "FRAMEWORK_UPDATED FRAMEWORK_REMOVED");
  master_.Run(seconds(15));
  EXPECT_EQ(Types(next()), "HEARTBEAT");
}

TEST_F(EventStreamTest, EachRecordIsAChunk) {
  SlowClient client = Begin(Call("SUBSCRIBE"));
  Turns(50);
  client.Read();
  const size_t before = client.chunks();
  AddHidden();
  Turns(20);
  EXPECT_EQ(Events(client.Read()).size(), 5);
  EXPECT_EQ(client.chunks() - before, 5);
}

TEST_F(EventStreamTest, AclsHideEvents) {
  SlowClient all = Begin(Call("SUBSCRIBE"));
  SlowClient guest = Begin(Restricted(Call("SUBSCRIBE")));
  Turns(50);
  all.Read();
  guest.Read();
  AddHidden();
  Turns(20);
  EXPECT_EQ(Types(Events(all.Read())),
            "AGENT_ADDED TASK_ADDED TASK_ADDED TASK_ADDED FRAMEWORK_ADDED");
  const std::string bytes = guest.Read();
  EXPECT_EQ(Types(Events(bytes)), "AGENT_ADDED TASK_ADDED");
  EXPECT_FALSE(absl::StrContains(bytes, "hidden")) << bytes;
}

TEST_F(EventStreamTest, TheOldestSubscriberMakesRoom) {
  SlowClient first = Begin(Call("SUBSCRIBE"));
  SlowClient second = Begin(Call("SUBSCRIBE"));
  SlowClient third = Begin(Call("SUBSCRIBE"));
  Turns(50);
  EXPECT_TRUE(first.cut_off());
  EXPECT_EQ(Types(Events(second.Read())), "SUBSCRIBED HEARTBEAT");
  EXPECT_EQ(Types(Events(third.Read())), "SUBSCRIBED HEARTBEAT");
}

// A cluster without a master, so that the test owns the reads and the stream.
class LimitsTest : public ::testing::Test {
 protected:
  LimitsTest() {
    context_.registry = &registry_;
    auto framework = std::make_unique<Framework>();
    framework->id = "f";
    framework->info.set_user("root");
    framework_ = &context_.cluster.AddFramework(std::move(framework));
  }

  void Rename(size_t bytes) {
    framework_->info.set_name(std::string(bytes, 'x'));
    context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, *framework_);
    environment_.clock().Run();
  }

  testing::HarnessEnvironment environment_;
  const MasterOptions options_{};
  testing::FakeRegistry registry_{environment_.clock()};
  Context context_{environment_, options_};
  Framework* framework_ = nullptr;
  StateReads reads_{context_};
};

TEST_F(LimitsTest, ASubscriberThatFallsBehindIsDisconnected) {
  EventStream stream(context_, reads_, /*max_log_bytes=*/10000);
  Rename(1);
  SlowClient slow(2000);
  SlowClient fast;
  stream.Subscribe({}, MediaType::kJson, slow.NewResponder());
  stream.Subscribe({}, MediaType::kJson, fast.NewResponder());
  environment_.clock().Run();
  fast.Read();
  for (int i = 0; i < 20; ++i) {
    Rename(1000);
    EXPECT_LE(stream.log_bytes(), 10000);
  }
  EXPECT_TRUE(slow.cut_off());
  EXPECT_EQ(Events(fast.Read()).size(), 20);
  EXPECT_EQ(stream.log_bytes(), 0);
}

TEST_F(LimitsTest, SlowClientsCannotRetainUnboundedMemory) {
  constexpr size_t kNameBytes = 1 << 20;
  std::deque<SlowClient> clients;
  for (size_t i = 0; i < StateReads::kMaxRetainedBytes / kNameBytes; ++i) {
    Rename(kNameBytes);
    reads_.Answer({}, {}, clients.emplace_back(1).NewResponder());
    environment_.clock().Run();
    ASSERT_LT(reads_.bytes(), StateReads::kMaxRetainedBytes + 4 * kNameBytes);
  }
  EXPECT_TRUE(clients.front().cut_off());
  EXPECT_FALSE(clients.back().cut_off());
}

}  // namespace
}  // namespace quorate::master
