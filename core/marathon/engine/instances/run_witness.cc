#include "core/marathon/engine/instances/run_witness.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/protocol/volumes/inquiry.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::marathon {
namespace {

// The id of a question is "KIND REQUEST ROUND", with one of these kinds.
constexpr char kOfTask[] = "runs";
constexpr char kOfAgent[] = "hears";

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
  uint64_t number = 0;
  std::string agent_id;
  std::string task_id;
  std::function<void()> done;
  int round = 0;
  int errors = 0;
  int answers_of_agent = 0;
  io::Timer next_round = {};
};

// The answer precedes the task's first status. The question may be lost, so it
// is repeated when the task starts.
void RunWitness::OnLaunch(const Instance& instance) {
  if (!instance.awaits_readiness) return;
  if (silent_from_.size() >= AgentTable::kMaxAgents) silent_from_.clear();
  silent_from_.try_emplace(instance.agent->id, context_.clock.Now());
  if (NeverAnswers(instance.agent->id)) Send(instance.agent->id, kOfAgent, "");
}

bool RunWitness::NeverAnswers(const std::string& agent_id) const {
  const auto found = silent_from_.find(agent_id);
  return found != silent_from_.end() && found->second <= context_.clock.Now();
}

std::shared_ptr<void> RunWitness::Confirm(const Instance& instance,
                                          std::function<void()> done) {
  const auto task =
      std::ranges::find(instance.tasks, Condition::kRunning, &Task::condition);
  if (task == instance.tasks.end() || NeverAnswers(instance.agent->id))
    return nullptr;
  while (!requests_.empty() && requests_.begin()->second.expired())
    requests_.erase(requests_.begin());
  auto request = std::make_shared<Request>(
      Request{next_request_++, instance.agent->id, task->id, std::move(done)});
  requests_[request->number] = request;
  Ask(*request);
  return request;
}

void RunWitness::Ask(Request& request) {
  if (request.round > 0 && NeverAnswers(request.agent_id) &&
      !context_.state.agents.IsSuspected(request.agent_id))
    return Finish(request);
  if (calls_.subscribed())
    silent_from_.try_emplace(request.agent_id,
                             context_.clock.Now() + kTimeForFirstAnswer);
  const std::string id =
      absl::StrCat(" ", request.number, " ", ++request.round);
  Send(request.agent_id, kOfTask + id, request.task_id);
  if (request.round > 1) Send(request.agent_id, kOfAgent + id, "");
  request.next_round = context_.clock.RunAfter(
      kWitnessPause * std::min(request.round, kMaxWitnessPauses),
      [this, &request] { Ask(request); });
}

void RunWitness::OnAnswer(const std::string& agent_id,
                          const volumes::Answer& answer) {
  silent_from_[agent_id] = io::Instant::max();
  const std::vector<absl::string_view> id = absl::StrSplit(answer.id(), ' ');
  uint64_t number = 0;
  if (id.size() != 3 || !absl::SimpleAtoi(id[1], &number) ||
      !requests_.contains(number))
    return;
  const std::shared_ptr<Request> request = requests_.at(number).lock();
  if (request == nullptr || request->agent_id != agent_id) return;
  if (id[0] == kOfTask && !answer.has_error()) return Finish(*request);
  // An agent that was stalled answers many rounds at once.
  if (id[2] != absl::StrCat(request->round)) return;
  if (id[0] == kOfTask ? ++request->errors >= kRoundsWithError
                       : ++request->answers_of_agent >= kRoundsWithoutTask)
    Finish(*request);
}

void RunWitness::Finish(Request& request) {
  request.next_round.Cancel();
  requests_.erase(request.number);
  std::exchange(request.done, nullptr)();
}

void RunWitness::Send(const std::string& agent_id, const std::string& id,
                      const std::string& task_id) {
  volumes::Question question;
  question.set_id(id);
  if (!task_id.empty()) question.set_sockets_of(task_id);
  calls_.SendNow(PrivateMessage(agent_id, volumes::kInquiryChannel,
                                question.SerializeAsString()));
}

}  // namespace quorate::marathon
