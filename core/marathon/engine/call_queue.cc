#include "core/marathon/engine/call_queue.h"

#include <chrono>
#include <utility>

namespace quorate::marathon {

void CallQueue::Send(Call call, scheduler::Driver::OnAnswer on_answer) {
  if (!subscribed()) return;
  Count(call);
  calls_.emplace_back(std::move(call), std::move(on_answer));
  context_.journal.After([this] {
    ++released_;
    if (!driver_full_) Drain();
  });
}

void CallQueue::Acknowledge(const mesos::v1::TaskStatus& status) {
  if (!status.has_uuid()) return;
  Call call;
  call.set_type(Call::ACKNOWLEDGE);
  Call::Acknowledge& acknowledge = *call.mutable_acknowledge();
  *acknowledge.mutable_agent_id() = status.agent_id();
  *acknowledge.mutable_task_id() = status.task_id();
  acknowledge.set_uuid(status.uuid());
  Send(std::move(call));
}

void CallQueue::Count(const Call& call) {
  counters_.revives += call.type() == Call::REVIVE;
  counters_.suppresses += call.type() == Call::SUPPRESS;
  for (const auto& operation : call.accept().operations()) {
    counters_.launches += operation.has_launch();
    counters_.group_launches += operation.has_launch_group();
    counters_.reservations += operation.has_reserve();
    counters_.tasks += operation.launch().task_infos_size() +
                       operation.launch_group().task_group().tasks_size();
  }
}

void CallQueue::Drain() {
  constexpr io::Duration kRetry = std::chrono::milliseconds(20);
  for (; released_ > 0; --released_, calls_.pop_front()) {
    const auto& [call, on_answer] = calls_.front();
    driver_full_ = absl::IsResourceExhausted(driver_.Send(call, on_answer));
    if (driver_full_) {
      retry_ = context_.clock.RunAfter(kRetry, [this] { Drain(); });
      return;
    }
  }
}

}  // namespace quorate::marathon
