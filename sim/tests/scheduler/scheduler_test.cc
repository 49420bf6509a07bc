// The framework side of the scheduler API against scripted masters.

#include "core/scheduler/scheduler.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/base/http/server.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/wire/subscribe_attempt.h"
#include "core/scheduler/call_queue.h"
#include "core/scheduler/execute.h"
#include "core/scheduler/offer_demand.h"
#include "sim/world/machine.h"
#include "sim/world/network.h"
#include "sim/world/world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskState;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr uint16_t kPort = 5050;

// What a master answers, and what it was asked; outlives its process.
struct MasterScript {
  int subscribe_status = 200;
  std::string text;      // The body of a rejection.
  std::string location;  // The target of a redirect.
  bool heartbeats = true;
  bool answers_calls = true;  // Calls other than SUBSCRIBE.
  int call_status = 202;
  std::string term;
  std::string framework_id = "framework-1";
  std::string leader_ip;  // If set, SUBSCRIBED names this master.

  std::vector<Call> calls;  // SUBSCRIBE as well.
  std::vector<std::string> stream_ids;
  std::vector<std::string> attempts;
  std::set<std::string> content_types;
  int streams_left = 0;  // By the framework, and not for a newer one.
};

class SchedulerMaster final : public Program {
 public:
  SchedulerMaster(io::Environment& environment, const std::string& ip,
                  MasterScript* script)
      : environment_(environment),
        script_(*script),
        server_(environment.clock(), {},
                [this](http::Request request, http::Responder responder) {
                  Handle(request, std::move(responder));
                }) {
    auto acceptor = environment.network().Listen(
        {ip, kPort}, [this](std::unique_ptr<io::Connection> connection) {
          server_.Adopt(std::move(connection), "");
        });
    EXPECT_TRUE(acceptor.ok());
    acceptor_ = *std::move(acceptor);
  }

  void Send(const Event& event) {
    ASSERT_NE(stream_, nullptr);
    stream_->Write(http::EncodeRecord(api::SerializeBody(media_, event)));
  }
  void SendOffer(const std::string& id, double cpus) {
    Event event;
    event.set_type(Event::OFFERS);
    auto& offer = *event.mutable_offers()->add_offers();
    offer.mutable_id()->set_value(id);
    offer.mutable_framework_id()->set_value(script_.framework_id);
    offer.mutable_agent_id()->set_value("agent-1");
    offer.set_hostname("host");
    for (const auto& [name, value] :
         {std::pair("cpus", cpus), std::pair("mem", 1000.0)}) {
      auto& resource = *offer.add_resources();
      resource.set_name(name);
      resource.set_type(mesos::v1::Value::SCALAR);
      resource.mutable_scalar()->set_value(value);
      resource.mutable_allocation_info()->set_role("*");
    }
    Send(event);
  }
  void SendUpdate(TaskState state, const std::string& uuid,
                  std::optional<mesos::v1::TaskStatus::Reason> reason = {}) {
    Event event;
    event.set_type(Event::UPDATE);
    auto& status = *event.mutable_update()->mutable_status();
    status.mutable_task_id()->set_value("hello");
    status.mutable_agent_id()->set_value("agent-1");
    status.set_state(state);
    status.set_source(mesos::v1::TaskStatus::SOURCE_MASTER);
    if (!uuid.empty()) status.set_uuid(uuid);
    if (reason.has_value()) status.set_reason(*reason);
    Send(event);
  }
  void EndStream() { stream_.reset(); }

 private:
  void Handle(const http::Request& request, http::Responder responder) {
    const std::string type = request.headers.Get("Content-Type").value_or("");
    script_.content_types.insert(type);
    const auto negotiation = api::NegotiateContentType(type);
    ASSERT_TRUE(negotiation.type.has_value());
    Call call;
    ASSERT_TRUE(api::ParseBody(*negotiation.type, request.body, &call).ok());
    script_.calls.push_back(call);
    if (call.type() == Call::SUBSCRIBE) {
      script_.attempts.push_back(
          request.headers.Get(wire::kAttemptHeader).value_or(""));
      return Subscribe(*negotiation.type, std::move(responder));
    }
    script_.stream_ids.push_back(
        request.headers.Get("Mesos-Stream-Id").value_or(""));
    if (!script_.answers_calls) {
      unanswered_.push_back(std::move(responder));
      return;
    }
    responder.Send(http::Response::Text(script_.call_status, script_.text));
    if (call.type() == Call::TEARDOWN) stream_.reset();
  }

  void Subscribe(api::MediaType media, http::Responder responder) {
    if (script_.subscribe_status != 200) {
      http::Response refusal =
          http::Response::Text(script_.subscribe_status, script_.text);
      if (!script_.location.empty()) {
        refusal.headers.Set("Location", script_.location);
      }
      return responder.Send(refusal);
    }
    media_ = media;
    stream_ = responder.StartStream(
        200, {{"Content-Type", std::string(api::MediaTypeName(media))},
              {"Mesos-Stream-Id", absl::StrCat("stream-", ++streams_)},
              {"Quorate-Reign", script_.term}});
    stream_->OnClosed([this] { ++script_.streams_left; });
    Event event;
    event.set_type(Event::SUBSCRIBED);
    event.mutable_subscribed()->mutable_framework_id()->set_value(
        script_.framework_id);
    event.mutable_subscribed()->set_heartbeat_interval_seconds(15);
    if (!script_.leader_ip.empty()) {
      auto& leader = *event.mutable_subscribed()->mutable_master_info();
      leader.set_id("leader");
      leader.set_ip(0);
      leader.set_port(kPort);
      leader.mutable_address()->set_ip(script_.leader_ip);
      leader.mutable_address()->set_port(kPort);
    }
    Send(event);
    Heartbeat();
  }

  void Heartbeat() {
    if (stream_ == nullptr || !script_.heartbeats) return;
    Event event;
    event.set_type(Event::HEARTBEAT);
    Send(event);
    heartbeat_ =
        environment_.clock().RunAfter(seconds(15), [this] { Heartbeat(); });
  }

  io::Environment& environment_;
  MasterScript& script_;
  http::Server server_;
  std::unique_ptr<io::Acceptor> acceptor_;
  std::unique_ptr<http::Stream> stream_;
  std::vector<http::Responder> unanswered_;
  api::MediaType media_ = api::MediaType::kJson;
  int streams_ = 0;
  io::Timer heartbeat_;
};

// The scheduler's callbacks, as text.
struct Callbacks {
  std::vector<std::string> log;
};

class Recorder final : public Program, public scheduler::Scheduler {
 public:
  Recorder(io::Environment& environment,
           const scheduler::DriverOptions& options, Callbacks* callbacks)
      : callbacks_(*callbacks),
        driver(environment, options, this),
        clock(environment.clock()) {
    driver.Start();
  }

  void OnEvent(const Event& event) override {
    callbacks_.log.push_back(Event::Type_Name(event.type()));
    if (event.type() == Event::UPDATE) {
      driver.Acknowledge(event.update().status());
    }
  }
  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo&) override {
    callbacks_.log.push_back("subscribed " + id.value());
  }
  void OnDisconnected() override { callbacks_.log.push_back("disconnected"); }
  void OnError(const std::string& message) override {
    callbacks_.log.push_back("error " + message);
  }
  void OnCallRefused(Call::Type type, const absl::Status& reason) override {
    callbacks_.log.push_back(
        absl::StrCat(Call::Type_Name(type), " ", reason.ToString()));
  }

 private:
  Callbacks& callbacks_;

 public:
  scheduler::Driver driver;
  io::Clock& clock;
};

class SchedulerTest : public testing::Test {
 protected:
  SchedulerTest()
      : world_(1),
        network_(world_, NetworkOptions{}),
        first_(world_, network_, "m1", "10.0.0.1"),
        second_(world_, network_, "m2", "10.0.0.2"),
        host_(world_, network_, "client", "10.0.0.9") {
    options_.master.masters = {{"10.0.0.1", kPort}};
    options_.framework.set_user("root");
    options_.framework.set_name("test");
  }

  SchedulerMaster& StartMaster(Host& host, MasterScript* script) {
    master_process_ =
        &host.Start("master", [&host, script](io::Environment& environment) {
          return std::make_unique<SchedulerMaster>(environment, host.ip(),
                                                   script);
        });
    world_.RunFor(milliseconds(1));
    return *static_cast<SchedulerMaster*>(master_process_->program());
  }
  Recorder& StartRecorder() {
    Process& process =
        host_.Start("client", [this](io::Environment& environment) {
          return std::make_unique<Recorder>(environment, options_, &callbacks_);
        });
    world_.RunFor(milliseconds(1));
    return *static_cast<Recorder*>(process.program());
  }
  bool AwaitCallback(const std::string& what, int times = 1,
                     io::Duration at_most = seconds(30)) {
    return world_.RunUntil(
        [&] {
          return std::count(callbacks_.log.begin(), callbacks_.log.end(),
                            what) >= times;
        },
        at_most);
  }

  World world_;
  Network network_;
  Host first_;
  Host second_;
  Host host_;
  MasterScript script_;
  Callbacks callbacks_;
  scheduler::DriverOptions options_;
  Process* master_process_ = nullptr;
};

TEST_F(SchedulerTest, SubscribesAndCallsInJson) {
  options_.media = api::MediaType::kJson;
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  master.SendUpdate(mesos::v1::TASK_RUNNING, "0123456789abcdef");
  ASSERT_TRUE(AwaitCallback("UPDATE"));
  ASSERT_TRUE(
      world_.RunUntil([&] { return script_.calls.size() == 2; }, seconds(5)));
  const Call& acknowledge = script_.calls[1];
  EXPECT_EQ(acknowledge.type(), Call::ACKNOWLEDGE);
  EXPECT_EQ(acknowledge.framework_id().value(), "framework-1");
  EXPECT_EQ(acknowledge.acknowledge().uuid(), "0123456789abcdef");
  EXPECT_EQ(script_.stream_ids, std::vector<std::string>{"stream-1"});
  EXPECT_EQ(script_.content_types, std::set<std::string>{"application/json"});
  // Without uuid there is nothing to acknowledge.
  master.SendUpdate(mesos::v1::TASK_RUNNING, "");
  ASSERT_TRUE(AwaitCallback("UPDATE", 2));
  world_.RunFor(seconds(1));
  EXPECT_EQ(script_.calls.size(), 2u);
}

TEST_F(SchedulerTest, SpeaksProtobufByDefault) {
  StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  EXPECT_EQ(script_.content_types,
            std::set<std::string>{"application/x-protobuf"});
}

TEST_F(SchedulerTest, ComesBackWithItsIdWhenTheMasterDies) {
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  master_process_->Kill();
  ASSERT_TRUE(AwaitCallback("disconnected"));
  EXPECT_FALSE(recorder.driver.subscribed());
  EXPECT_TRUE(absl::IsUnavailable(recorder.driver.Send(Call())));
  world_.RunFor(seconds(20));
  StartMaster(first_, &script_);
  ASSERT_TRUE(AwaitCallback("subscribed framework-1", 2));
  const Call& again = script_.calls.back();
  EXPECT_EQ(again.framework_id().value(), "framework-1");
  EXPECT_EQ(again.subscribe().framework_info().id().value(), "framework-1");
  EXPECT_EQ(callbacks_.log,
            (std::vector<std::string>{"subscribed framework-1", "disconnected",
                                      "subscribed framework-1"}));
}

// A follower that forwards calls to the leader does not keep their order.
TEST_F(SchedulerTest, PipelinesCallsOnlyToTheLeaderItself) {
  script_.answers_calls = false;
  script_.leader_ip = first_.ip();
  SchedulerMaster& master = StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  const auto arrivals_of_three = [&] {
    script_.calls.clear();
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(recorder.driver.Send(Call()).ok());
    world_.RunFor(seconds(1));
    return script_.calls.size();
  };
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  EXPECT_EQ(arrivals_of_three(), 3);
  script_.leader_ip = second_.ip();
  master.EndStream();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1", 2));
  EXPECT_EQ(arrivals_of_three(), 1);
}

TEST_F(SchedulerTest, ThePauseBetweenRevivesGrowsWithTheOffers) {
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  scheduler::CallQueue calls(recorder.clock, recorder.driver,
                             [](const auto& send) { send(); });
  scheduler::OfferDemand demand(recorder.clock, calls,
                                {.min_revive_interval = milliseconds(250)});
  const auto await_revive = [&] {
    const int64_t before = calls.counters().revives;
    demand.Revive("*");
    EXPECT_TRUE(world_.RunUntil(
        [&] { return calls.counters().revives > before; }, seconds(60)));
  };
  const auto pause_after = [&](int offers) {
    const io::Instant start = recorder.clock.Now();
    demand.OnOffers(offers);
    await_revive();
    return std::chrono::duration<double>(recorder.clock.Now() - start).count();
  };
  demand.Set("*", /*wanted=*/true);
  await_revive();
  EXPECT_NEAR(pause_after(10), 0.25, 0.05);
  EXPECT_NEAR(pause_after(500), 1, 0.05);
  EXPECT_NEAR(pause_after(50000), 5, 0.05);
  EXPECT_NEAR(pause_after(0), 0.25, 0.05);
}

TEST_F(SchedulerTest, WithoutAMinimumOnlySustainedRevivesWait) {
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  scheduler::CallQueue calls(recorder.clock, recorder.driver,
                             [](const auto& send) { send(); });
  scheduler::OfferDemand demand(recorder.clock, calls, {});
  demand.Set("*", /*wanted=*/true);
  const auto seconds_for = [&](int revives, int offers_each) {
    const io::Instant start = recorder.clock.Now();
    for (int i = 0; i < revives; ++i) {
      const int64_t before = calls.counters().revives;
      demand.Revive("*");
      EXPECT_TRUE(world_.RunUntil(
          [&] { return calls.counters().revives > before; }, seconds(60)));
      demand.OnOffers(offers_each);
    }
    return std::chrono::duration<double>(recorder.clock.Now() - start).count();
  };
  EXPECT_LT(seconds_for(10, 100), 0.05);
  EXPECT_NEAR(seconds_for(11, 100), 2, 0.1);
  world_.RunFor(seconds(3));
  EXPECT_LT(seconds_for(10, 100), 0.05);
}

// A framework without failover_timeout is removed when its stream ends: the new
// one is there before.
TEST_F(SchedulerTest, SubscribesAnewWhenACallIsNotAnswered) {
  script_.answers_calls = false;
  SchedulerMaster& master = StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  ASSERT_TRUE(recorder.driver.Send(Call()).ok());
  ASSERT_TRUE(AwaitCallback("disconnected", 1, seconds(60)));
  // Events on the old stream are ignored.
  master.SendOffer("o", 1);
  ASSERT_TRUE(AwaitCallback("subscribed framework-1", 2));
  EXPECT_EQ(script_.streams_left, 0);
  EXPECT_EQ(script_.calls.back().framework_id().value(), "framework-1");
  master.SendOffer("p", 1);
  ASSERT_TRUE(AwaitCallback("OFFERS"));
  EXPECT_EQ(callbacks_.log,
            (std::vector<std::string>{"subscribed framework-1", "disconnected",
                                      "subscribed framework-1", "OFFERS"}));
}

TEST_F(SchedulerTest, SoManyCallsMayWait) {
  script_.answers_calls = false;
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  for (int i = 0; i < 10000; ++i) {
    ASSERT_TRUE(recorder.driver.Send(Call()).ok());
  }
  EXPECT_TRUE(absl::IsResourceExhausted(recorder.driver.Send(Call())));
  EXPECT_TRUE(recorder.driver.subscribed());
}

TEST_F(SchedulerTest, AnsweredCallsDoNotCount) {
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  for (int turn = 0; turn < 3; ++turn) {
    for (int i = 0; i < 4000; ++i) {
      ASSERT_TRUE(recorder.driver.Send(Call()).ok()) << turn << " " << i;
    }
    world_.RunFor(seconds(20));
  }
  EXPECT_EQ(script_.calls.size(), 12001u);
}

TEST_F(SchedulerTest, FollowsARedirect) {
  MasterScript standby;
  standby.subscribe_status = 307;
  standby.location = "//10.0.0.2:5050/master/api/v1/scheduler";
  StartMaster(first_, &standby);
  StartMaster(second_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  EXPECT_EQ(standby.calls.size(), 1u);
  EXPECT_EQ(script_.calls.size(), 1u);
}

TEST_F(SchedulerTest, LeavesAMasterWithAStaleTerm) {
  script_.term = "00ff/0/9";
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  script_.term = "00ff/0/8";
  master.EndStream();
  EXPECT_FALSE(AwaitCallback("subscribed framework-1", 2));
  EXPECT_GT(script_.calls.size(), 2u);
  script_.term = "00ff/1/3";
  EXPECT_TRUE(AwaitCallback("subscribed framework-1", 2));
  master.EndStream();
  // Another cluster counts anew.
  script_.term = "00aa/0/1";
  EXPECT_TRUE(AwaitCallback("subscribed framework-1", 3));
}

TEST_F(SchedulerTest, RedirectsInACircleEndInTimeout) {
  script_.subscribe_status = 307;
  script_.location = "//10.0.0.1:5050/";
  StartMaster(first_, &script_);
  StartRecorder();
  world_.RunFor(seconds(60));
  EXPECT_LT(script_.calls.size(), 200u);
  script_.subscribe_status = 200;
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
}

TEST_F(SchedulerTest, WaitsForAMasterThatIsNotReady) {
  script_.subscribe_status = 503;
  script_.text = "No leader elected";
  StartMaster(first_, &script_);
  StartRecorder();
  world_.RunFor(seconds(60));
  EXPECT_TRUE(callbacks_.log.empty());
  EXPECT_GT(script_.calls.size(), 10u);
  EXPECT_LT(script_.calls.size(), 30u);
  script_.subscribe_status = 200;
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
}

TEST_F(SchedulerTest, ARefusalIsFinal) {
  script_.subscribe_status = 400;
  script_.text = "no user";
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("error 400 no user"));
  EXPECT_EQ(recorder.driver.failure(), scheduler::Failure::kRefused);
  world_.RunFor(seconds(60));
  EXPECT_EQ(script_.calls.size(), 1u);
}

TEST_F(SchedulerTest, AnErrorEventIsFinal) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  Event event;
  event.set_type(Event::ERROR);
  event.mutable_error()->set_message("Framework failed over");
  master.Send(event);
  ASSERT_TRUE(AwaitCallback("error Framework failed over"));
  EXPECT_EQ(recorder.driver.failure(), scheduler::Failure::kReplaced);
  world_.RunFor(seconds(60));
  EXPECT_EQ(script_.calls.size(), 1u);
}

TEST_F(SchedulerTest, ARefusedCallReachesTheFramework) {
  script_.call_status = 403;
  script_.text = "no";
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  Call call;
  call.set_type(Call::REVIVE);
  std::optional<absl::Status> answer;
  ASSERT_TRUE(
      recorder.driver
          .Send(call, [&](const absl::Status& status) { answer = status; })
          .ok());
  ASSERT_TRUE(recorder.driver.Send(call).ok());
  ASSERT_TRUE(AwaitCallback("REVIVE PERMISSION_DENIED: no"));
  EXPECT_EQ(answer, absl::PermissionDeniedError("no"));
  EXPECT_EQ(callbacks_.log.size(), 2u);
}

TEST_F(SchedulerTest, EachSubscribeIsMarkedAsLaterThanTheLast) {
  script_.subscribe_status = 503;
  StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(world_.RunUntil([&] { return script_.attempts.size() == 2; },
                              seconds(30)));
  const auto first = wire::SubscribeAttempt::Parse(script_.attempts[0]);
  const auto second = wire::SubscribeAttempt::Parse(script_.attempts[1]);
  ASSERT_TRUE(first && second);
  EXPECT_TRUE(first->Precedes(*second));
}

TEST_F(SchedulerTest, AStallMissesNeitherHeartbeatsNorAnswers) {
  StartMaster(first_, &script_);
  Recorder& recorder = StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  ASSERT_TRUE(recorder.driver.Send(Call()).ok());
  ASSERT_TRUE(
      world_.RunUntil([&] { return script_.calls.size() == 2; }, seconds(5)));
  Process& client = *host_.processes().back();
  client.Pause();
  world_.RunFor(seconds(100));
  client.Resume();
  world_.RunFor(seconds(100));
  EXPECT_EQ(callbacks_.log, std::vector<std::string>{"subscribed framework-1"});
}

TEST_F(SchedulerTest, WithoutHeartbeatsItSubscribesAnew) {
  script_.heartbeats = false;
  StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  world_.RunFor(seconds(74));
  EXPECT_EQ(script_.calls.size(), 1u);
  world_.RunFor(seconds(2));
  EXPECT_EQ(script_.calls.size(), 2u);
}

TEST_F(SchedulerTest, WhatIsNotRecordIoBreaksTheStreamOnly) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartRecorder();
  ASSERT_TRUE(AwaitCallback("subscribed framework-1"));
  Event broken;  // Not an event: no type, and an unset required field.
  broken.mutable_rescind();
  master.Send(broken);
  ASSERT_TRUE(AwaitCallback("disconnected"));
  ASSERT_TRUE(AwaitCallback("subscribed framework-1", 2));
}

// -----------------------------------------------------------------------------
// mesos-execute

class ExecuteTest : public SchedulerTest {
 protected:
  ExecuteTest() {
    execute_.master = options_.master;
    execute_.name = "hello";
    execute_.command = "echo hello";
    execute_.user = "root";
  }

  class Main final : public Program {
   public:
    Main(io::Environment& environment, const scheduler::ExecuteOptions& options,
         std::vector<std::string>* lines)
        : execute_(environment, options, [lines](const std::string& line) {
            lines->push_back(line);
          }) {
      const absl::Status started = execute_.Start();
      if (!started.ok()) {
        environment.Exit(io::kExitFailure, started.message());
      }
    }

   private:
    scheduler::Execute execute_;
  };

  Process& StartExecute() {
    return host_.Start("execute", [this](io::Environment& environment) {
      return std::make_unique<Main>(environment, execute_, &lines_);
    });
  }
  const Call* FindCall(Call::Type type) {
    for (const Call& call : script_.calls) {
      if (call.type() == type) return &call;
    }
    return nullptr;
  }
  bool AwaitCall(Call::Type type) {
    return world_.RunUntil([&] { return FindCall(type) != nullptr; },
                           seconds(60));
  }
  bool AwaitEnd(Process& process) {
    return world_.RunUntil([&] { return process.ended().has_value(); },
                           seconds(60));
  }

  scheduler::ExecuteOptions execute_;
  std::vector<std::string> lines_;
};

TEST_F(ExecuteTest, RunsACommandOnTheFirstOfferThatSuffices) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  Process& execute = StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  master.SendOffer("small", 0.5);
  master.SendOffer("large", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  const Call& decline = *FindCall(Call::DECLINE);
  EXPECT_EQ(decline.decline().offer_ids(0).value(), "small");
  const Call& accept = *FindCall(Call::ACCEPT);
  EXPECT_EQ(accept.accept().offer_ids(0).value(), "large");
  const auto& task = accept.accept().operations(0).launch().task_infos(0);
  EXPECT_EQ(task.task_id().value(), "hello");
  EXPECT_EQ(task.command().value(), "echo hello");
  EXPECT_EQ(task.resources_size(), 2);
  EXPECT_EQ(task.resources(0).allocation_info().role(), "*");
  master.SendUpdate(mesos::v1::TASK_RUNNING, "0123456789abcdef");
  master.SendUpdate(mesos::v1::TASK_RUNNING, "0123456789abcdef");
  master.SendUpdate(mesos::v1::TASK_FINISHED, "fedcba9876543210");
  ASSERT_TRUE(AwaitEnd(execute));
  EXPECT_EQ(execute.ended()->code, 0) << execute.ended()->message;
  EXPECT_NE(FindCall(Call::ACKNOWLEDGE), nullptr);
  EXPECT_NE(FindCall(Call::TEARDOWN), nullptr);
  ASSERT_EQ(lines_.size(), 4u);
  EXPECT_EQ(lines_[0], "Subscribed with ID framework-1");
  EXPECT_EQ(lines_[1], "Submitted task 'hello' to agent 'agent-1'");
  EXPECT_TRUE(absl::StartsWith(
      lines_[2], "Received status update TASK_RUNNING for task 'hello'"));
  EXPECT_TRUE(absl::StartsWith(
      lines_[3], "Received status update TASK_FINISHED for task 'hello'"));
}

TEST_F(ExecuteTest, SaysOnceWhatTheOffersLack) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  for (const char* id : {"a", "b", "c"}) {
    master.SendOffer(id, 0.25);
    world_.RunFor(seconds(5));
  }
  ASSERT_EQ(lines_.size(), 2u);
  EXPECT_EQ(lines_[1],
            "Waiting for a suitable offer: the offer from 'host' lacks "
            "cpus:0.75; it has cpus:0.25;mem:1000");
}

TEST_F(ExecuteTest, SaysThatNoOfferHasCome) {
  StartMaster(first_, &script_);
  StartExecute();
  world_.RunFor(seconds(20));
  ASSERT_EQ(lines_.size(), 2u);
  EXPECT_TRUE(absl::StrContains(lines_[1], "no agent has offered"));
}

TEST_F(ExecuteTest, FailsWithItsTask) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  Process& execute = StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  master.SendOffer("large", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  master.SendUpdate(mesos::v1::TASK_FAILED, "fedcba9876543210");
  ASSERT_TRUE(AwaitEnd(execute));
  EXPECT_EQ(execute.ended()->code, 1);
}

TEST_F(ExecuteTest, ReconcilesAfterAFailover) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  master.SendOffer("large", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  master.SendUpdate(mesos::v1::TASK_RUNNING, "0123456789abcdef");
  world_.RunFor(seconds(1));
  master_process_->Kill();
  world_.RunFor(seconds(5));
  SchedulerMaster& next = StartMaster(first_, &script_);
  ASSERT_TRUE(AwaitCall(Call::RECONCILE));
  next.SendUpdate(mesos::v1::TASK_FINISHED, "fedcba9876543210");
  ASSERT_TRUE(AwaitCall(Call::TEARDOWN));
}

// The leader that took the launch died before it passed it on.
TEST_F(ExecuteTest, ALostLaunchIsRepeated) {
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  master.SendOffer("first", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  ASSERT_TRUE(AwaitCall(Call::RECONCILE));  // No update has arrived.
  script_.calls.clear();
  master.SendUpdate(mesos::v1::TASK_GONE, "",
                    mesos::v1::TaskStatus::REASON_RECONCILIATION);
  world_.RunFor(seconds(1));
  master.SendOffer("second", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  EXPECT_EQ(FindCall(Call::ACCEPT)->accept().offer_ids(0).value(), "second");
}

TEST_F(ExecuteTest, KillsWhenItsTimeIsUp) {
  execute_.kill_after = seconds(5);
  SchedulerMaster& master = StartMaster(first_, &script_);
  StartExecute();
  ASSERT_TRUE(AwaitCall(Call::SUBSCRIBE));
  master.SendOffer("large", 2);
  ASSERT_TRUE(AwaitCall(Call::ACCEPT));
  ASSERT_TRUE(AwaitCall(Call::KILL));
  EXPECT_EQ(FindCall(Call::KILL)->kill().task_id().value(), "hello");
}

TEST_F(ExecuteTest, RefusesWhatCannotBe) {
  for (const auto& [environment, resources, text] :
       {std::tuple("[1]", "cpus:1", "JSON object"),
        std::tuple("{\"A\":1}", "cpus:1", "'A'"),
        std::tuple("", "cpus:x", "cpus")}) {
    execute_.environment = environment;
    execute_.resources = resources;
    Process& execute = StartExecute();
    ASSERT_TRUE(AwaitEnd(execute));
    EXPECT_EQ(execute.ended()->code, 1);
    EXPECT_TRUE(absl::StrContains(execute.ended()->message, text))
        << execute.ended()->message;
  }
}

}  // namespace
}  // namespace quorate::sim
