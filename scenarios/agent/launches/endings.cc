#include "scenarios/agent/launches/endings.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/wire/evacuation.pb.h"
#include "core/protocol/wire/power_off.h"

namespace quorate::scenarios {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

bool IsRegistration(const wire::AgentMessage& message) {
  return message.has_register_agent() || message.has_reregister_agent();
}

}  // namespace

void Endings::EndAllTasks(bool restarts) {
  tasks_ = ledger_.Live();
  const uint64_t way = random_.Below(8);
  if (way == 0) {
    for (DrawnTask* task : tasks_) ledger_.Kill(*task);
    return ledger_.Settle();
  }
  for (DrawnTask* task : tasks_) task->may_end = true;
  w_.script.received.clear();
  if (way <= 2) return Drain(/*marks_gone=*/way == 1, restarts);
  if (way <= 4) return Retire(/*by_signal=*/way == 3);
  if (way == 5) return RemoveFramework();
  PowerOff();
}

void Endings::Drain(bool marks_gone, bool restarts) {
  operator_.Send(absl::StrCat(
      "drain_agent { $TERM config { max_grace_period { nanoseconds: "
      "4000000000 } mark_gone: ",
      marks_gone ? "true" : "false", " } }"));
  w_.world.RunFor(random_.Between(100ms, 1s));
  if (restarts) operator_.Restart();
  w_.world.RunFor(10s);
  ExpectDrained(marks_gone ? mesos::v1::TASK_GONE_BY_OPERATOR
                           : mesos::v1::TASK_KILLED);
}

void Endings::RemoveFramework() {
  w_.ShutDownFramework();
  w_.world.RunFor(15s);
  ExpectStopped();
}

// The agent leaves the cluster, and its next process is a new agent.
void Endings::Retire(bool by_signal) {
  if (by_signal) {
    w_.agent_process->Run([this] { w_.agent()->ShutDown(); });
  } else {
    operator_.Send("shutdown_agent { $TERM message: 'removed' }");
  }
  AwaitExit(by_signal ? io::kExitOk : io::kExitFailure);
  ExpectStopped();
  const std::vector<wire::AgentMessage>& received = w_.script.received;
  Expect(
      std::ranges::any_of(received, &wire::AgentMessage::has_unregister_agent),
      "the agent leaves without telling the master");
  Expect(std::ranges::none_of(received, IsRegistration),
         "the agent registers while it shuts down");
  operator_.Restart();
  Expect(std::ranges::any_of(received, &wire::AgentMessage::has_register_agent),
         "the agent keeps its id after it has left");
}

// The tasks run on while Marathon replaces them, or may be holding an election.
void Endings::PowerOff() {
  const bool has_marathon = random_.Below(2) == 0;
  const io::Instant end =
      w_.world.now() + (has_marathon ? random_.Between(1s, 40s) : 4s);
  wire::PowerOffNotice answer;
  answer.set_busy(true);
  w_.agent_process->Run([this] { w_.agent()->PrepareForPowerOff(); });
  while (w_.world.now() < end && !w_.world.failure()) {
    w_.world.RunFor(wire::kPowerOffRepeat);
    if (!has_marathon) continue;
    operator_.Send(absl::StrCat(
        "framework_message { $TERM framework_id { value: 'framework-1' } "
        "sender: 'test' executor_id { value: '",
        wire::kPowerOff, "' } data: '",
        absl::CEscape(answer.SerializeAsString()), "' }"));
  }
  for (const DrawnTask* task : tasks_) {
    if (ledger_.Observe(*task)["status.state"] != "TASK_RUNNING")
      ledger_.Fail(*task, "is stopped before it can be replaced");
  }
  AwaitExit(io::kExitOk);
  ExpectDrained(mesos::v1::TASK_KILLED);
  ExpectStopped();
  operator_.Restart();
  Expect(std::ranges::none_of(w_.script.received,
                              &wire::AgentMessage::has_register_agent),
         "the agent loses its id when its host shuts down");
}

void Endings::ExpectDrained(mesos::v1::TaskState state) {
  ledger_.Live();
  for (const DrawnTask* task : tasks_) {
    if (task->status->state() != state ||
        task->status->reason() != mesos::v1::TaskStatus::REASON_AGENT_DRAINING)
      ledger_.Fail(*task,
                   "is not drained: " + task->status->ShortDebugString());
  }
}

// The master expects no update from a framework or an agent that it removes.
void Endings::ExpectStopped() {
  for (DrawnTask* task : tasks_) {
    if (ledger_.Observe(*task)["running"] != "no")
      ledger_.Fail(*task, "outlives the shutdown");
    task->ended = true;
  }
}

void Endings::AwaitExit(int code) {
  w_.RunUntil([this] { return !w_.agent_process->alive(); });
  const auto& ended = w_.agent_process->ended();
  Expect(ended && ended->code == code,
         absl::StrCat("the agent does not exit with code ", code));
}

void Endings::Expect(bool holds, const std::string& otherwise) {
  if (!holds) w_.world.Fail(otherwise);
}

}  // namespace quorate::scenarios
