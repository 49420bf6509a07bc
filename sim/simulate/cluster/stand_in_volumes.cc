#include "sim/simulate/cluster/stand_in_volumes.h"

#include "core/protocol/volumes/channel.h"

namespace quorate::whatif {

StandInVolumes::StandInVolumes(const marathon::Agent& agent) {
  self_.set_hostname(agent.hostname);
  self_.set_ip(agent.ip);
  self_.set_port(agent.port);
}

std::optional<wire::AgentMessage> StandInVolumes::Answer(
    const wire::FrameworkMessage& message) {
  volumes::Request request;
  if (message.executor_id().value() != volumes::kChannel ||
      !request.ParseFromString(message.data())) {
    return std::nullopt;
  }
  for (const volumes::Copy& order : request.copies()) {
    volumes::Copy& copy = copies_[order.id()] = order;
    copy.set_owned(true);
    if (copy.state() == volumes::Copy::DESTROYED) copy.clear_revision();
  }
  volumes::Report report;
  *report.add_agents() = self_;
  for (const auto& [id, copy] : copies_) *report.add_copies() = copy;
  wire::AgentMessage answer;
  *answer.mutable_executor_message() = message;
  answer.mutable_executor_message()->set_data(report.SerializeAsString());
  return answer;
}

}  // namespace quorate::whatif
