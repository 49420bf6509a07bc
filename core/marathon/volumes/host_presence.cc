#include "core/marathon/volumes/host_presence.h"

#include <algorithm>

#include "core/marathon/engine/volumes/reservations.h"
#include "core/protocol/volumes/channel.h"
#include "core/scheduler/call_queue.h"

namespace quorate::marathon {

HostPresence::Verdict HostPresence::Poll(const AgentPtr& agent) {
  constexpr io::Duration kFresh = std::chrono::seconds(2);
  constexpr io::Duration kMasterInterval = std::chrono::seconds(5);
  if (!inquiry_ || inquiry_->agent().id != agent->id) {
    inquiry_ =
        std::make_unique<HostInquiry>(context_, agent, volumes::Question());
    known_to_master_.reset();
  }
  const bool asks = inquiry_->PollOrFail().ok();
  if (inquiry_->silence() < kFresh)
    return inquiry_->answer() ? Verdict::kAnswers : Verdict::kUnknown;
  if (context_.Now() >= next_question_) {
    next_question_ = context_.Now() + kMasterInterval;
    context_.calls.Send(volumes::CallOf("", {}));
    if (!asks) inquiry_->Amend({});
  }
  const auto succeeds_it = [&](const auto& each) {
    return each.second.listed && each.first != agent->id &&
           IsSameAgent(*each.second.agent, *agent);
  };
  if (known_to_master_ == false ||
      std::ranges::any_of(context_.engine.state.agents.all(), succeeds_it))
    return Verdict::kGone;
  return inquiry_->silence() > wait_limit_ ? Verdict::kSilent
                                           : Verdict::kUnknown;
}

void HostPresence::OnAgents(const volumes::Report& report) {
  if (!inquiry_) return;
  known_to_master_ = std::ranges::count(report.agents(), inquiry_->agent().id,
                                        &volumes::Report::Agent::id) > 0;
}

}  // namespace quorate::marathon
