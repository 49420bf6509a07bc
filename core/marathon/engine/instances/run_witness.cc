#include "core/marathon/engine/instances/run_witness.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::marathon {
namespace {

constexpr io::Duration kWitnessPause = std::chrono::milliseconds(200);
constexpr int kMaxWitnessPauses = 10;
// By then the master suspects a host that is silent.
constexpr io::Duration kTimeForFirstAnswer = std::chrono::seconds(30);
// An agent that cannot look at the task has reported its exit after so many
// rounds: with an error about it, or with an answer only about itself.
constexpr int kRoundsWithError = 3;
constexpr int kRoundsWithoutTask = 15;

}  // namespace

struct RunWitness::Request {
  Request(Inquiries& inquiries, const std::string& agent,
          const std::string& task_id, std::function<void()> on_done)
      : agent_id(agent),
        done(std::move(on_done)),
        of_task(inquiries, agent, {},
                {.on_answer = [this](auto&) { Judge(); }}),
        of_agent(inquiries, agent, {},
                 {.on_answer = [this](auto&) { Judge(); }}) {
    of_task.question().set_sockets_of(task_id);
  }

  void Judge() {
    if (of_task.answer() != nullptr ||
        of_task.answered_rounds() >= kRoundsWithError ||
        of_agent.answered_rounds() >= kRoundsWithoutTask)
      Finish();
  }

  // `done` may destroy the request.
  void Finish() {
    next_round.Cancel();
    if (done) std::exchange(done, nullptr)();
  }

  const std::string agent_id;
  std::function<void()> done;
  Inquiry of_task;
  Inquiry of_agent;
  int round = 0;
  io::Timer next_round;
};

// The answer precedes the task's first status. The question may be lost, so it
// is repeated when the task starts.
void RunWitness::OnLaunch(const Instance& instance) {
  if (!instance.awaits_readiness) return;
  const std::string& agent_id = instance.agent->id;
  if (silent_from_.size() >= AgentTable::kMaxAgents) silent_from_.clear();
  silent_from_.try_emplace(agent_id, context_.clock.Now());
  if (NeverAnswers(agent_id)) Inquiry(inquiries_, agent_id, {}, {}).Ask();
}

bool RunWitness::NeverAnswers(const std::string& agent_id) const {
  const auto found = silent_from_.find(agent_id);
  return !inquiries_.HasAnswered(agent_id) && found != silent_from_.end() &&
         found->second <= context_.clock.Now();
}

std::shared_ptr<void> RunWitness::Confirm(const Instance& instance,
                                          std::function<void()> done) {
  const auto task =
      std::ranges::find(instance.tasks, Condition::kRunning, &Task::condition);
  if (task == instance.tasks.end() || NeverAnswers(instance.agent->id))
    return nullptr;
  auto request = std::make_shared<Request>(inquiries_, instance.agent->id,
                                           task->id, std::move(done));
  Ask(*request);
  return request;
}

void RunWitness::Ask(Request& request) {
  if (request.round > 0 && NeverAnswers(request.agent_id) &&
      !context_.state.agents.IsSuspected(request.agent_id))
    return request.Finish();
  if (inquiries_.can_ask())
    silent_from_.try_emplace(request.agent_id,
                             context_.clock.Now() + kTimeForFirstAnswer);
  request.of_task.Ask();
  if (++request.round > 1) request.of_agent.Ask();
  request.next_round = context_.clock.RunAfter(
      kWitnessPause * std::min(request.round, kMaxWitnessPauses),
      [this, &request] { Ask(request); });
}

}  // namespace quorate::marathon
