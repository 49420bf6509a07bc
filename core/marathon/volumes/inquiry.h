// A question to an agent, which is repeated for as long as it is polled.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_INQUIRY_H_
#define QUORATE_CORE_MARATHON_VOLUMES_INQUIRY_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/marathon/volumes/transfer_context.h"
#include "core/protocol/volumes/inquiry.pb.h"

namespace quorate::marathon {

class Inquiry {
 public:
  static constexpr io::Duration kInterval = std::chrono::milliseconds(500);
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(45);

  Inquiry(const TransferContext& context, AgentPtr agent,
          volumes::Question question);

  // Fails when there has been no answer without an error for kWaitLimit.
  absl::Status Poll();
  // Ignores the answers to other inquiries, and those of other agents.
  void OnAnswer(const std::string& agent_id, const volumes::Answer& answer);
  // The latest answer without an error, or null.
  const volumes::Answer* answer() const {
    return answer_ ? &*answer_ : nullptr;
  }
  bool refused() const { return !refusal_.empty(); }
  const std::string& refusal() const { return refusal_; }
  const Agent& agent() const { return *agent_; }
  // The time since the last answer, or else since the first question.
  io::Duration silence() const { return context_.Now() - heard_at_; }

  // Adds `changes` to the question, forgets the answer, and asks at once.
  void Amend(const volumes::Question& changes);

 private:
  void Ask();

  const TransferContext& context_;
  const AgentPtr agent_;
  volumes::Question question_;
  std::optional<volumes::Answer> answer_;
  std::string refusal_;
  io::Instant heard_at_;
  io::Instant next_question_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_INQUIRY_H_
