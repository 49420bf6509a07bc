#include "core/framework/executor/agent_call.h"

#include <utility>

#include "core/protocol/api/media.h"
#include "core/protocol/api/subscription.h"

namespace quorate::executor {

http::Request AgentRequest(const ContainerContext& context,
                           const mesos::v1::agent::Call& call) {
  constexpr api::MediaType kMedia = api::MediaType::kProtobuf;
  return scheduler::ApiRequest("/api/v1", kMedia,
                               api::SerializeBody(kMedia, call),
                               context.authorization);
}

AgentCall::AgentCall(const ContainerContext& context,
                     const mesos::v1::agent::Call& call, Done done)
    : clock_(context.environment.clock()),
      request_(AgentRequest(context, call)),
      done_(std::move(done)),
      connection_(clock_, context.environment.network(), context.agent,
                  kLongCall) {
  Send();
}

void AgentCall::Send() {
  connection_.Send(request_, [this](const auto& response) {
    if (!response.ok() || response->status == 408 || response->status == 500 ||
        response->status == 503) {
      retry_ = clock_.RunAfter(kRetryInterval, [this] { Send(); });
      return;
    }
    std::exchange(done_, nullptr)(*response);
  });
}

}  // namespace quorate::executor
