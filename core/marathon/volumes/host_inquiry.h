// A transfer's question to the host of a volume.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_HOST_INQUIRY_H_
#define QUORATE_CORE_MARATHON_VOLUMES_HOST_INQUIRY_H_

#include <chrono>
#include <functional>

#include "absl/status/status.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/marathon/volumes/transfer_context.h"

namespace quorate::marathon {

class HostInquiry : public Inquiry {
 public:
  static constexpr io::Duration kWaitLimit = std::chrono::seconds(45);

  HostInquiry(const TransferContext& context, AgentPtr agent,
              volumes::Question question,
              std::function<void(const volumes::Answer&)> on_answer = nullptr);

  // Polls. After kWaitLimit it fails, with the advice for the user.
  absl::Status PollOrFail();
  const Agent& agent() const { return *agent_; }

 private:
  const AgentTable& agents_;
  const AgentPtr agent_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_HOST_INQUIRY_H_
