#include "core/master/leadership/agent_survey.h"

#include <utility>

namespace quorate::master {

void AgentSurvey::Run(OnResult done) {
  waiting_.push_back(std::move(done));
  if (waiting_.size() > 1) return;
  const auto& admitted = context_.registry->state().admitted();
  const size_t stride = (admitted.size() + kSampleSize - 1) / kSampleSize;
  size_t index = 0;
  for (const auto& [id, agent] : admitted) {
    if (index++ % stride != 0) continue;
    // An entry may have no address.
    const absl::StatusOr<io::Endpoint> address =
        io::ParseEndpoint(agent.address());
    if (!address.ok()) continue;
    asked_.push_back(std::make_unique<http::ClientConnection>(
        context_.clock(), context_.environment.network(), *address,
        http::ClientOptions{}));
    asked_.back()->Send({.target = "/health"}, [this](const auto& response) {
      answered_ += response.ok();
    });
  }
  end_.Start(context_.clock(), kDuration, [this] { Finish(); });
}

std::optional<bool> AgentSurvey::ResultWithin(io::Duration age) const {
  return context_.clock().Now() - last_end_ <= age ? last_result_
                                                   : std::nullopt;
}

void AgentSurvey::Finish() {
  const bool reaches_most = 2 * std::exchange(answered_, 0) > asked_.size();
  asked_.clear();
  last_result_ = reaches_most;
  last_end_ = context_.clock().Now();
  for (const OnResult& done : std::exchange(waiting_, {})) done(reaches_most);
}

}  // namespace quorate::master
