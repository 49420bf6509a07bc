#include "core/agent/lifecycle/power_off.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <optional>

#include "core/protocol/wire/evacuation.pb.h"
#include "core/protocol/wire/power_off.h"

namespace quorate::agent {
namespace {

using std::chrono::seconds;

// This outlasts an election of the masters or of Marathon.
constexpr io::Duration kMarathonSilence = seconds(5);
constexpr io::Duration kTimeToMove = seconds(45);
constexpr io::Duration kTimeToStop = seconds(30);
constexpr io::Duration kTimeToWithdraw = seconds(3);
// A task that outlasts its grace period by so much is left to the init system.
constexpr io::Duration kTimeAfterGrace = seconds(30);
constexpr io::Duration kTimeToReport = seconds(2);

// Returns no value if all tasks have ended.
std::optional<io::Duration> LongestGrace(const Workload& workload) {
  std::optional<io::Duration> longest;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      for (const auto& [id, task] : executor->tasks) {
        if (task.phase == Task::Phase::kTerminated) continue;
        const auto& grace = task.info.kill_policy().grace_period();
        longest = std::max(longest.value_or(io::Duration::zero()),
                           io::Duration(grace.nanoseconds()));
      }
    }
  }
  return longest;
}

}  // namespace

void PowerOff::Start() {
  if (started()) return;
  LOG(INFO) << "the host is shutting down: moving and stopping all tasks";
  Advance();
  Poll();
}

void PowerOff::Poll() {
  while (IsStepOver()) Advance();
  if (step_ == Step::kDone) return context_.on_done();
  wire::PowerOffNotice notice;
  notice.set_stopping(step_ >= Step::kStopping);
  wire::AgentMessage envelope;
  wire::FrameworkMessage& out = *envelope.mutable_executor_message();
  out.mutable_framework_id()->set_value("");
  out.mutable_executor_id()->set_value(wire::kPowerOff);
  out.set_data(notice.SerializeAsString());
  context_.send(envelope);
  poll_ = context_.clock.RunAfter(wire::kPowerOffRepeat, [this] { Poll(); });
}

void PowerOff::Advance() {
  step_ = static_cast<Step>(static_cast<int>(step_) + 1);
  began_ = context_.clock.Now();
  busy_.clear();
  longest_grace_ = LongestGrace(context_.workload).value_or(seconds(0));
  if (step_ == Step::kMoving) last_answer_ = began_;
  if (step_ == Step::kWithdrawing) context_.withdraw();
  if (step_ == Step::kKilling && !context_.drain.record())
    context_.drain.Start({});
}

bool PowerOff::IsStepOver() const {
  const io::Duration elapsed = context_.clock.Now() - began_;
  const bool empty = !LongestGrace(context_.workload);
  switch (step_) {
    case Step::kRecovering:
      return !context_.recovering();
    case Step::kMoving:
      // Even an empty agent sends one notice.
      return !AwaitsMarathon() ||
             elapsed >= (empty ? wire::kPowerOffRepeat : kTimeToMove);
    case Step::kStopping:
      return empty || !AwaitsMarathon() || elapsed >= kTimeToStop;
    case Step::kWithdrawing:
      return empty || elapsed >= kTimeToWithdraw;
    case Step::kKilling:
      // A drain kills in two rounds.
      return empty || (elapsed - kTimeAfterGrace) / 2 >= longest_grace_;
    case Step::kReporting:
      return context_.workload.frameworks().empty() || elapsed >= kTimeToReport;
    default:
      return false;
  }
}

bool PowerOff::AwaitsMarathon() const {
  return context_.clock.Now() - last_answer_ < kMarathonSilence &&
         (busy_.empty() ||
          std::ranges::any_of(
              busy_, [](const auto& each) { return each.second; }));
}

bool PowerOff::OnMessage(const wire::FrameworkMessage& message) {
  if (message.executor_id().value() != wire::kPowerOff) return false;
  wire::PowerOffNotice answer;
  if (started() && answer.ParseFromString(message.data()) &&
      answer.stopping() == (step_ >= Step::kStopping)) {
    last_answer_ = context_.clock.Now();
    busy_[message.framework_id().value()] = answer.busy();
  }
  return true;
}

}  // namespace quorate::agent
