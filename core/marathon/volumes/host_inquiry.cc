#include "core/marathon/volumes/host_inquiry.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {

HostInquiry::HostInquiry(const TransferContext& context, AgentPtr agent,
                         volumes::Question question,
                         std::function<void(const volumes::Answer&)> on_answer)
    : Inquiry(context.inquiries, agent->id, std::move(question),
              {.timeout = kWaitLimit, .on_answer = std::move(on_answer)}),
      agents_(context.engine.state.agents),
      agent_(std::move(agent)) {}

absl::Status HostInquiry::PollOrFail() {
  constexpr io::Duration kPause = std::chrono::milliseconds(500);
  // A refused question may have overtaken the creation of its volume or task.
  if (Poll(refused() && !awaits_answer() ? kPause / 10 : kPause))
    return absl::OkStatus();
  return client::Because(
      client::Causes{client::kSilentHostCode, "host=" + agent_->name()},
      absl::UnavailableError(
          absl::StrCat("on ", agent_->name(), ", ",
                       refused() ? refusal()
                       : agents_.IsRemoved(agent_->id)
                           ? "the agent has left the cluster; restore its "
                             "volumes from a backup"
                           : "the agent does not answer; start it, or "
                             "upgrade it if it is older than Marathon")));
}

}  // namespace quorate::marathon
