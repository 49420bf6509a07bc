#include "core/executor/containers/agent_call.h"

#include <utility>

#include "core/api/media.h"
#include "core/scheduler/subscription.h"

namespace quorate::executor {

http::Request AgentRequest(const mesos::v1::agent::Call& call) {
  constexpr api::MediaType kMedia = api::MediaType::kProtobuf;
  return scheduler::ApiRequest("/api/v1", kMedia,
                               api::SerializeBody(kMedia, call));
}

AgentCall::AgentCall(io::Environment& environment, const io::Endpoint& agent,
                     const mesos::v1::agent::Call& call, Done done)
    : clock_(environment.clock()),
      request_(AgentRequest(call)),
      done_(std::move(done)),
      connection_(clock_, environment.network(), agent, kLongCall) {
  Send();
}

void AgentCall::Send() {
  connection_.Send(request_, [this](const auto& response) {
    if (!response.ok() || response->status == 500 || response->status == 503) {
      retry_ = clock_.RunAfter(kRetryInterval, [this] { Send(); });
      return;
    }
    std::exchange(done_, nullptr)(*response);
  });
}

}  // namespace quorate::executor
