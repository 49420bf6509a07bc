#include "core/marathon/volumes/inquiry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/scheduler/call_queue.h"

namespace quorate::marathon {

Inquiry::Inquiry(const TransferContext& context, AgentPtr agent,
                 volumes::Question question)
    : context_(context),
      agent_(std::move(agent)),
      question_(std::move(question)),
      heard_at_(context.Now()),
      next_question_(heard_at_) {
  question_.set_id(context.engine.random.Uuid());
}

absl::Status Inquiry::Poll() {
  const io::Instant now = context_.Now();
  if (now - heard_at_ > kWaitLimit) {
    return client::Because(
        client::Causes{client::kSilentHostCode, "host=" + agent_->name()},
        absl::UnavailableError(
            absl::StrCat("on ", agent_->name(), ", ",
                         refused() ? refusal_
                         : context_.engine.state.agents.IsRemoved(agent_->id)
                             ? "the agent has left the cluster; restore its "
                               "volumes from a backup"
                             : "the agent does not answer; start it, or "
                               "upgrade it if it is older than Marathon")));
  }
  if (now >= next_question_) Ask();
  return absl::OkStatus();
}

void Inquiry::Amend(const volumes::Question& changes) {
  question_.MergeFrom(changes);
  answer_.reset();
  Ask();
}

void Inquiry::Ask() {
  next_question_ = context_.Now() + kInterval;
  context_.calls.Send(PrivateMessage(agent_->id, volumes::kInquiryChannel,
                                     question_.SerializeAsString()));
}

void Inquiry::OnAnswer(const std::string& agent_id,
                       const volumes::Answer& answer) {
  if (answer.id() != question_.id() || agent_id != agent_->id) return;
  refusal_ = answer.error();
  if (refused()) {
    // The question may have overtaken the creation of its volume or task.
    next_question_ = context_.Now() + kInterval / 10;
    return;
  }
  answer_ = answer;
  heard_at_ = context_.Now();
}

}  // namespace quorate::marathon
