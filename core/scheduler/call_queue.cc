#include "core/scheduler/call_queue.h"

#include <chrono>
#include <utility>

namespace quorate::scheduler {

void CallQueue::Send(Call call, Driver::OnAnswer on_answer) {
  if (!subscribed()) return;
  Count(call);
  Entry entry{std::move(call), std::move(on_answer), driver_.subscriptions()};
  when_durable_([this, entry = std::move(entry)]() mutable {
    Release(std::move(entry));
  });
}

void CallQueue::SendNow(Call call) {
  if (!subscribed()) return;
  Count(call);
  Release({std::move(call), nullptr, driver_.subscriptions()});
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

void CallQueue::Release(Entry entry) {
  backlog_.push_back(std::move(entry));
  if (backlog_.size() == 1) Drain();
}

void CallQueue::Drain() {
  constexpr io::Duration kRetry = std::chrono::milliseconds(20);
  for (; !backlog_.empty(); backlog_.pop_front()) {
    Entry& entry = backlog_.front();
    if (entry.subscription != driver_.subscriptions()) continue;
    if (driver_.full()) {
      retry_ = clock_.RunAfter(kRetry, [this] { Drain(); });
      return;
    }
    // The only other error means that the subscription has ended.
    driver_.Send(std::move(entry.call), std::move(entry.on_answer))
        .IgnoreError();
  }
}

}  // namespace quorate::scheduler
