// Finds out whether anything may still run on the host of a volume.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_HOST_PRESENCE_H_
#define QUORATE_CORE_MARATHON_VOLUMES_HOST_PRESENCE_H_

#include <chrono>
#include <memory>
#include <optional>
#include <string>

#include "core/marathon/volumes/host_inquiry.h"
#include "core/protocol/volumes/messages.pb.h"

namespace quorate::marathon {

class HostPresence {
 public:
  enum class Verdict {
    kUnknown,
    kAnswers,
    kSilent,  // It may only be cut off.
    // Its agent has left or was marked as gone, or another one has its address.
    kGone,
  };

  // `wait_limit` is the time after which an agent is silent.
  HostPresence(const TransferContext& context, io::Duration wait_limit)
      : context_(context), wait_limit_(wait_limit) {}

  // The agent differs between calls if it has registered with a new id.
  Verdict Poll(const AgentPtr& agent);
  // Takes the master's list of the agents that may hold data.
  void OnAgents(const volumes::Report& report);

 private:
  const TransferContext& context_;
  const io::Duration wait_limit_;
  std::unique_ptr<HostInquiry> inquiry_;
  std::optional<bool> known_to_master_;
  io::Instant next_question_ = io::Instant::min();
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_HOST_PRESENCE_H_
