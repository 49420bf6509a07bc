#include "core/marathon/engine/instances/withdrawal_watch.h"

#include <algorithm>
#include <chrono>

#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/policy.h"
#include "core/network/addresses/addresses.h"

namespace quorate::marathon {
namespace {

constexpr io::Duration kRoutesPoll = std::chrono::milliseconds(50);
// In a larger cluster, asking every agent would cost more than it saves.
constexpr size_t kMaxAskedAgents = 50;
// A load balancer reports every 20 s, so a new leader may not know it earlier.
constexpr io::Duration kTimeToKnowBalancers = std::chrono::seconds(25);
constexpr io::Duration kBalancerReportLifetime = std::chrono::seconds(60);
constexpr size_t kMaxReportingBalancers = 256;

}  // namespace

void WithdrawalWatch::Watch(const Instance& instance, bool is_replaced,
                            io::Instant until) {
  const Task& task = instance.tasks.front();
  Withdrawal withdrawal{.until = until,
                        .is_balanced = UsesBalancers(*instance.spec)};
  if (is_replaced && IsOnClusterNetwork(*instance.spec)) {
    const AgentTable& agents = context_.state.agents;
    if (!agents.detailed() || task.ip_addresses.empty()) return;
    withdrawal.address =
        overlay::ParseAddress(task.ip_addresses.front()).value_or(0);
    withdrawal.agent_ids = {instance.agent->id};
    for (const auto& [id, agent] : agents.all()) {
      if (agent.registered) withdrawal.agent_ids.insert(id);
      if (withdrawal.agent_ids.size() > kMaxAskedAgents) return;
    }
  }
  withdrawals_[task.id] = std::move(withdrawal);
  // Instances that are withdrawn together share their questions.
  if (withdrawals_.size() == 1)
    poll_ = context_.clock.RunAfter(io::Duration::zero(), [this] { Poll(); });
}

void WithdrawalWatch::OnBalancerReport(const std::string& name,
                                       std::set<std::string> task_ids) {
  if (reports_.size() >= kMaxReportingBalancers && !reports_.contains(name))
    return;
  reports_[name] = {
      std::move(task_ids),
      context_.clock.RunAfter(kBalancerReportLifetime, [this, name] {
        reports_.erase(reports_.find(name));
      })};
  Conclude();
}

void WithdrawalWatch::OnAnswer(const std::string& agent_id,
                               const volumes::Answer& answer) {
  const std::set<uint32_t> unrouted(answer.unrouted().begin(),
                                    answer.unrouted().end());
  for (auto& [id, withdrawal] : withdrawals_) {
    if (unrouted.contains(withdrawal.address))
      withdrawal.agent_ids.erase(agent_id);
  }
  Conclude();
}

bool WithdrawalWatch::HaveBalancersDropped(const std::string& task_id) const {
  return context_.clock.Now() - started_at_ >= kTimeToKnowBalancers &&
         !reports_.empty() && reports_.size() < kMaxReportingBalancers &&
         std::ranges::all_of(
             reports_,
             [&](const auto& each) {
               return each.second.task_ids.contains(task_id);
             });
}

void WithdrawalWatch::Conclude() {
  std::erase_if(withdrawals_, [this](const auto& each) {
    const auto& [id, withdrawal] = each;
    if (withdrawal.until <= context_.clock.Now()) return true;
    if (!withdrawal.agent_ids.empty() ||
        (withdrawal.is_balanced && !HaveBalancersDropped(id)))
      return false;
    on_out_of_use_(id);
    return true;
  });
}

void WithdrawalWatch::Poll() {
  Conclude();
  std::map<std::string, volumes::Question> questions;  // By agent id.
  for (const auto& [id, withdrawal] : withdrawals_) {
    for (const std::string& agent_id : withdrawal.agent_ids)
      questions[agent_id].add_routes_to(withdrawal.address);
  }
  for (auto& [agent_id, question] : questions) {
    const Inquiry::Options options = {
        .on_answer =
            std::bind_front(&WithdrawalWatch::OnAnswer, this, agent_id)};
    Inquiry& inquiry =
        routes_.try_emplace(agent_id, inquiries_, agent_id, question, options)
            .first->second;
    inquiry.question() = std::move(question);
    inquiry.Ask();
  }
  if (withdrawals_.empty()) return routes_.clear();
  poll_ = context_.clock.RunAfter(kRoutesPoll, [this] { Poll(); });
}

}  // namespace quorate::marathon
