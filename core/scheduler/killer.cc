#include "core/scheduler/killer.h"

#include <chrono>
#include <utility>

namespace quorate::scheduler {
namespace {

constexpr Backoff kKillBackoff{std::chrono::seconds(10),
                               std::chrono::minutes(1)};

}  // namespace

void Killer::Kill(const std::string& task_id, const std::string& agent_id,
                  io::Duration delay) {
  const auto [it, added] = targets_.try_emplace(task_id);
  if (!added) return;
  it->second.agent_id = agent_id;
  if (delay == io::Duration::zero())
    return Send(it->first, it->second, kKillBackoff);
  it->second.delayed = true;
  calls_.After([this, task_id, delay] {
    const auto target = targets_.find(task_id);
    if (target == targets_.end()) return;
    target->second.retry = clock_.RunAfter(delay, [this, target] {
      target->second.delayed = false;
      Send(target->first, target->second, kKillBackoff);
    });
  });
}

void Killer::Repeat(const std::string& task_id) {
  const auto target = targets_.find(task_id);
  if (target != targets_.end())
    Send(target->first, target->second, kKillBackoff);
}

void Killer::OnSubscribed() {
  for (auto& [task_id, target] : targets_) Send(task_id, target, kKillBackoff);
}

int64_t Killer::Attempts() const {
  int64_t attempts = 0;
  for (const auto& [task_id, target] : targets_) attempts += target.attempts;
  return attempts;
}

void Killer::Send(const std::string& task_id, Target& target, Backoff backoff) {
  if (target.delayed || !calls_.subscribed()) return;
  CallQueue::Call call;
  call.set_type(CallQueue::Call::KILL);
  call.mutable_kill()->mutable_task_id()->set_value(task_id);
  if (!target.agent_id.empty()) {
    call.mutable_kill()->mutable_agent_id()->set_value(target.agent_id);
  }
  calls_.Send(std::move(call));
  ++target.attempts;
  const io::Duration delay = backoff.Next();
  target.retry = clock_.RunAfter(delay, [this, &task_id, &target, backoff] {
    Send(task_id, target, backoff);
  });
}

}  // namespace quorate::scheduler
