// Executors that frameworks bring along.

#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <functional>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/client.h"
#include "core/protocol/api/executor.pb.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/subscription.h"
#include "sim/tests/agent/agent_world.h"

namespace quorate::sim {
namespace {

using mesos::v1::TaskStatus;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::Test;

using States = std::vector<std::string>;

int Count(const AgentWorld& w, wire::AgentMessage::KindCase kind) {
  return static_cast<int>(std::count_if(
      w.script.received.begin(), w.script.received.end(),
      [kind](const auto& message) { return message.kind_case() == kind; }));
}

// An executor of a framework: each task runs until it is killed.
class CustomExecutor final : public Program {
 public:
  using Call = mesos::v1::executor::Call;
  using Event = mesos::v1::executor::Event;

  CustomExecutor(io::Environment& environment,
                 std::map<std::string, std::string> variables,
                 std::vector<std::string>* received)
      : environment_(environment),
        variables_(std::move(variables)),
        agent_(*io::ParseEndpoint(variables_.at("MESOS_AGENT_ENDPOINT"))),
        received_(*received),
        calls_(environment.clock(), environment.network(), agent_, {}) {
    Subscribe({});
  }

  // With tasks that it has, of which nothing was acknowledged.
  void Subscribe(const std::vector<std::string>& tasks, bool finished = false) {
    Call call = MakeCall(Call::SUBSCRIBE);
    call.mutable_subscribe();
    for (const std::string& id : tasks) {
      auto& task = *call.mutable_subscribe()->add_unacknowledged_tasks();
      task.set_name(id);
      task.mutable_task_id()->set_value(id);
      task.mutable_agent_id()->set_value(variables_.at("MESOS_SLAVE_ID"));
      if (!finished) continue;
      *call.mutable_subscribe()
           ->add_unacknowledged_updates()
           ->mutable_status() =
          StatusOf(task.task_id(), mesos::v1::TASK_FINISHED);
    }
    stream_ = std::make_unique<scheduler::Subscription>(
        environment_, agent_, "/api/v1/executor", kMedia,
        api::SerializeBody(kMedia, call),
        scheduler::Subscription::Callbacks{
            .on_open = [](const http::Response&) {},
            .on_record = [this](absl::string_view record) { OnEvent(record); },
            .on_refused =
                [](const http::Response& answer) {
                  ADD_FAILURE() << answer.status << answer.body;
                },
            .on_closed = [](const absl::Status&) {}});
  }
  void Disconnect() { stream_.reset(); }
  void RepeatLastUpdate() { Send(last_update_); }

  bool silent = false;
  int repetitions = 0;  // How often each update is repeated.
  bool agent_may_die = false;

 private:
  static constexpr api::MediaType kMedia = api::MediaType::kJson;

  Call MakeCall(Call::Type type) const {
    Call call;
    call.set_type(type);
    call.mutable_executor_id()->set_value(variables_.at("MESOS_EXECUTOR_ID"));
    call.mutable_framework_id()->set_value(variables_.at("MESOS_FRAMEWORK_ID"));
    return call;
  }
  void Send(const Call& call) {
    calls_.Send(scheduler::ApiRequest("/api/v1/executor", kMedia,
                                      api::SerializeBody(kMedia, call)),
                [this](const auto& answer) {
                  if (agent_may_die && (!answer.ok() || answer->status == 503))
                    return;
                  ASSERT_TRUE(answer.ok());
                  EXPECT_EQ(answer->status, 202) << answer->body;
                });
  }
  void Update(const mesos::v1::TaskID& id, mesos::v1::TaskState state) {
    if (silent) return;
    Call call = MakeCall(Call::UPDATE);
    *call.mutable_update()->mutable_status() = StatusOf(id, state);
    last_update_ = call;
    Repeat(call, repetitions);
  }
  TaskStatus StatusOf(const mesos::v1::TaskID& id, mesos::v1::TaskState state) {
    TaskStatus status;
    *status.mutable_task_id() = id;
    status.set_state(state);
    status.set_source(TaskStatus::SOURCE_EXECUTOR);
    status.set_uuid(environment_.random().UuidBytes());
    return status;
  }
  void Repeat(const Call& call, int times) {
    Send(call);
    if (times == 0) return;
    repeat_ = environment_.clock().RunAfter(
        std::chrono::microseconds(50),
        [this, call, times] { Repeat(call, times - 1); });
  }
  void OnEvent(absl::string_view record) {
    Event event;
    ASSERT_TRUE(api::ParseBody(kMedia, record, &event).ok());
    const std::string type = Event::Type_Name(event.type());
    switch (event.type()) {
      case Event::LAUNCH: {
        const mesos::v1::TaskID& id = event.launch().task().task_id();
        received_.push_back("LAUNCH " + id.value());
        return Update(id, mesos::v1::TASK_RUNNING);
      }
      case Event::KILL:
        received_.push_back("KILL " + event.kill().task_id().value());
        return Update(event.kill().task_id(), mesos::v1::TASK_KILLED);
      case Event::MESSAGE: {
        received_.push_back("MESSAGE " + event.message().data());
        Call call = MakeCall(Call::MESSAGE);
        call.mutable_message()->set_data(event.message().data());
        return Send(call);
      }
      case Event::ACKNOWLEDGED:
        return;
      default:
        received_.push_back(type);
    }
  }

  io::Environment& environment_;
  const std::map<std::string, std::string> variables_;
  const io::Endpoint agent_;
  std::vector<std::string>& received_;
  http::ClientConnection calls_;
  std::unique_ptr<scheduler::Subscription> stream_;
  Call last_update_;
  io::Timer repeat_;
};

class CustomExecutorTest : public Test {
 protected:
  CustomExecutorTest() : w(1) {
    w.agent_host.containers().Register(
        "custom", [this](const io::ContainerSpec& spec) {
          ++launches;
          return [this,
                  variables = spec.environment](io::Environment& environment) {
            auto executor = std::make_unique<CustomExecutor>(
                environment, variables, &received);
            process = executor.get();
            process->agent_may_die = agent_may_die;
            return executor;
          };
        });
    w.Begin();
  }

  void Launch(const std::string& task_id,
              const std::function<void(wire::RunTask&)>& change = {}) {
    wire::AgentMessage message;
    wire::RunTask& run = *message.mutable_run_task();
    *run.mutable_term() = w.master().Term();
    *run.mutable_framework_info() = w.Framework();
    mesos::v1::TaskInfo& task = *run.mutable_task();
    task.set_name(task_id);
    task.mutable_task_id()->set_value(task_id);
    task.mutable_agent_id()->set_value("master-S0");
    mesos::v1::ExecutorInfo& info = *task.mutable_executor();
    info.mutable_executor_id()->set_value("custom-1");
    info.mutable_command()->set_shell(false);
    info.mutable_command()->set_value("/bin/custom");
    run.set_launch_executor(true);
    if (change) change(run);
    w.master().Send(message);
  }
  // For all that the master knows, the executor runs.
  static void Join(wire::RunTask& run) { run.set_launch_executor(false); }
  // Returns the number of executor exits that reach the master within a second.
  int Exits() {
    w.world.RunFor(seconds(1));
    return Count(w, wire::AgentMessage::kExecutorExited);
  }
  bool AwaitReceived(const std::string& what) {
    return w.RunUntil([&] {
      return std::find(received.begin(), received.end(), what) !=
             received.end();
    });
  }

  AgentWorld w;
  int launches = 0;
  std::vector<std::string> received;
  CustomExecutor* process = nullptr;
  bool agent_may_die = false;
};

TEST_F(CustomExecutorTest, OneExecutorRunsSeveralTasks) {
  Launch("a");
  Launch("b", Join);
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_RUNNING));
  Launch("c", Join);
  ASSERT_TRUE(w.AwaitState("c", mesos::v1::TASK_RUNNING));
  EXPECT_EQ(launches, 1);
  EXPECT_EQ(received,
            (States{"SUBSCRIBED", "LAUNCH a", "LAUNCH b", "LAUNCH c"}));
  w.Kill("b");
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_KILLED));
  // The executor keeps running without tasks until it is shut down.
  w.Kill("a");
  w.Kill("c");
  ASSERT_TRUE(w.AwaitState("c", mesos::v1::TASK_KILLED));
  w.world.RunFor(minutes(5));
  Launch("d", Join);
  ASSERT_TRUE(w.AwaitState("d", mesos::v1::TASK_RUNNING));
  EXPECT_EQ(launches, 1);
}

// A record that was written in part is the last one: others behind it would
// make it look damaged.
TEST_F(CustomExecutorTest, AfterAFailedWriteNothingIsWritten) {
  w.options.strict = true;
  agent_may_die = true;
  DiskFaults faults;
  faults.write_fails = 0.1;
  faults.stall = 0.5;  // So what is launched at once waits for it.
  int failures = 0;
  for (int round = 0; round < 50; ++round) {
    SCOPED_TRACE(round);
    w.agent_host.files().SetFaults(faults);
    for (int i = 0; i < 5; ++i) {
      Launch(absl::StrCat(round, "-", i), [round, i](wire::RunTask& run) {
        run.mutable_task()
            ->mutable_executor()
            ->mutable_executor_id()
            ->set_value(absl::StrCat(round));
        run.set_launch_executor(i == 0);
      });
    }
    w.RunUntil([&] { return w.agent() == nullptr; });
    w.agent_host.files().EndFaults();
    if (w.agent() != nullptr) continue;
    ++failures;
    EXPECT_EQ(w.agent_process->ended()->code, io::kExitDiskFailure);
    w.StartAgent();
    const bool registered = w.AwaitRegistered();
    ASSERT_NE(w.agent(), nullptr) << w.agent_process->ended()->message;
    ASSERT_TRUE(registered);
  }
  EXPECT_GT(failures, 10);
}

// Also while the acknowledgement of the last one is being written.
TEST_F(CustomExecutorTest, UpdatesMayComeAgainAtAnyTime) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  process->repetitions = 2000;
  w.Kill("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_KILLED));
  w.world.RunFor(seconds(5));
  EXPECT_TRUE(w.agent_process->alive());
  EXPECT_EQ(w.script.repetitions, 0);
}

// Also when another task has the id by then, waiting or running.
TEST_F(CustomExecutorTest, AnUpdateOfAFormerTaskIsNotTakenForOneOfTheNext) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  w.Kill("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_KILLED));
  w.world.RunFor(seconds(1));
  process->silent = true;
  Launch("a", Join);
  process->RepeatLastUpdate();
  w.world.RunFor(seconds(1));
  process->RepeatLastUpdate();
  w.world.RunFor(seconds(1));
  ASSERT_EQ(w.agent()->view().tasks.size(), 1u);
  EXPECT_EQ(w.agent()->view().tasks[0].state, "TASK_STAGING");
}

TEST_F(CustomExecutorTest, MessagesGoBothWays) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  wire::AgentMessage message;
  wire::FrameworkMessage& sent = *message.mutable_framework_message();
  *sent.mutable_term() = w.master().Term();
  sent.mutable_framework_id()->set_value("framework-1");
  sent.mutable_executor_id()->set_value("custom-1");
  sent.set_data("ping");
  w.master().Send(message);
  ASSERT_TRUE(AwaitReceived("MESSAGE ping"));
  ASSERT_TRUE(w.RunUntil(
      [&] { return Count(w, wire::AgentMessage::kExecutorMessage) == 1; }));
  EXPECT_EQ(w.script.received.back().executor_message().data(), "ping");
}

TEST_F(CustomExecutorTest, ShutDownIsRequestedAndThenEnforced) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  wire::AgentMessage message;
  *message.mutable_shutdown_executor()->mutable_term() = w.master().Term();
  message.mutable_shutdown_executor()->mutable_framework_id()->set_value(
      "framework-1");
  message.mutable_shutdown_executor()->mutable_executor_id()->set_value(
      "custom-1");
  w.master().Send(message);
  ASSERT_TRUE(AwaitReceived("SHUTDOWN"));
  // It does not care; what is launched meanwhile is dropped.
  Launch("late", Join);
  ASSERT_TRUE(w.AwaitState("late", mesos::v1::TASK_DROPPED));
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_FAILED, seconds(6)));
  ASSERT_TRUE(w.RunUntil(
      [&] { return Count(w, wire::AgentMessage::kExecutorExited) == 1; }));
  for (const auto& received : w.script.received) {
    if (!received.has_executor_exited()) continue;
    EXPECT_EQ(received.executor_exited().wait_status(), 9);
  }
}

TEST_F(CustomExecutorTest, ABrokenStreamLosesNoKill) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  process->Disconnect();
  w.world.RunFor(seconds(1));
  w.Kill("a");
  w.world.RunFor(seconds(1));
  EXPECT_EQ(received.back(), "LAUNCH a");
  process->Subscribe({"a"});
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_KILLED));
}

// A task whose launch was lost with the stream is dropped when the executor
// comes back without it.
TEST_F(CustomExecutorTest, ATaskThatTheExecutorNeverGotIsDropped) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  process->silent = true;  // It takes b, but says nothing of it.
  Launch("b");
  ASSERT_TRUE(AwaitReceived("LAUNCH b"));
  process->Disconnect();
  w.world.RunFor(seconds(1));
  process->Subscribe({"a"});
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_DROPPED));
  EXPECT_EQ(w.Last("b").reason(), TaskStatus::REASON_AGENT_RESTARTED);
  EXPECT_EQ(w.States("a"), States{"TASK_RUNNING"});
}

// What was said over an earlier connection may arrive after what was said over
// the latest.
TEST_F(CustomExecutorTest, ASubscriptionFromBeforeDropsNoTask) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  process->silent = true;
  Launch("b");
  ASSERT_TRUE(AwaitReceived("LAUNCH b"));
  process->Subscribe({"a"});
  w.world.RunFor(seconds(1));
  process->Subscribe({"a", "b"});
  w.world.RunFor(minutes(1));
  process->silent = false;
  w.Kill("b");
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_KILLED));
  EXPECT_EQ(w.States("b"), States{"TASK_KILLED"});
}

// The agent has forgotten the task. It must not consider the task running
// forever when the same subscription also reports its end.
TEST_F(CustomExecutorTest, ATaskThatIsForgottenMayHaveEnded) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  process->Disconnect();
  w.world.RunFor(seconds(1));
  process->Subscribe({"forgotten"}, true);
  ASSERT_TRUE(w.AwaitState("forgotten", mesos::v1::TASK_FINISHED));
  w.world.RunFor(seconds(1));
  EXPECT_EQ(w.agent()->view().tasks.size(), 1u);
}

// The agent had forgotten it, and its framework has launched it again
// elsewhere.
TEST_F(CustomExecutorTest, ATaskThatAnotherOneHasIsKilled) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  CustomExecutor* first = process;
  Launch("b", [](wire::RunTask& run) {
    run.mutable_task()->mutable_executor()->mutable_executor_id()->set_value(
        "custom-2");
  });
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_RUNNING));
  first->Disconnect();
  w.world.RunFor(seconds(1));
  first->Subscribe({"a", "b"});
  ASSERT_TRUE(AwaitReceived("KILL b"));
  w.world.RunFor(seconds(1));
  EXPECT_EQ(w.States("b"), States{"TASK_RUNNING"});
  w.Kill("b");
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_KILLED));
  EXPECT_EQ(std::count(received.begin(), received.end(), "KILL b"), 2);
}

// The master has given it resources.
TEST_F(CustomExecutorTest, OneThatCannotBeLaunchedHasEnded) {
  Launch("a", [](wire::RunTask& run) {
    run.mutable_task()
        ->mutable_executor()
        ->mutable_command()
        ->add_uris()
        ->set_value("http://x/y");
  });
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_FAILED));
  EXPECT_EQ(Exits(), 1);
}

// Again, while updates of its former run wait.
TEST_F(CustomExecutorTest, OneThatIsLaunchedAgainTooEarlyHasEnded) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  w.script.acknowledges = false;
  w.agent_host.containers().KillAny(SIGKILL);
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_FAILED));
  EXPECT_EQ(Exits(), 1);
  Launch("b");
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_DROPPED));
  EXPECT_EQ(Exits(), 2);
  // With the id of a task that waits as well.
  Launch("a");
  EXPECT_EQ(Exits(), 3);
}

// The word of its end and the launch have crossed. The master has not counted
// another one.
TEST_F(CustomExecutorTest, OneThatHasEndedIsNotBegunByTheNextTask) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  w.agent_host.containers().KillAny(SIGKILL);
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_FAILED));
  EXPECT_EQ(Exits(), 1);
  Launch("b", Join);
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_DROPPED));
  EXPECT_EQ(w.Last("b").reason(), TaskStatus::REASON_EXECUTOR_TERMINATED);
  EXPECT_EQ(Exits(), 1);
  EXPECT_EQ(launches, 1);
  Launch("b");
  ASSERT_TRUE(w.AwaitState("b", mesos::v1::TASK_RUNNING));
  EXPECT_EQ(launches, 2);
}

TEST_F(CustomExecutorTest, AnEndDuringRegistrationIsReported) {
  Launch("a");
  ASSERT_TRUE(w.AwaitState("a", mesos::v1::TASK_RUNNING));
  w.master_process->Kill();
  w.script.answers = false;
  w.StartMaster();
  ASSERT_TRUE(w.RunUntil(
      [&] { return Count(w, wire::AgentMessage::kReregisterAgent) == 1; }));
  // The master takes it for running.
  w.agent_host.containers().KillAny(SIGKILL);
  w.world.RunFor(std::chrono::milliseconds(100));
  ASSERT_EQ(Count(w, wire::AgentMessage::kReregisterAgent), 1);
  wire::AgentMessage answer;
  auto& reregistered = *answer.mutable_agent_reregistered();
  reregistered.mutable_agent_id()->set_value("master-S0");
  *reregistered.mutable_term() = w.master().Term();
  reregistered.set_ping_timeout_ns(io::Duration(minutes(1)).count());
  w.master().Send(answer);
  EXPECT_EQ(Exits(), 1);
  EXPECT_EQ(w.States("a").back(), "TASK_FAILED");
}

}  // namespace
}  // namespace quorate::sim
