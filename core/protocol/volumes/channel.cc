#include "core/protocol/volumes/channel.h"

namespace quorate::volumes {

mesos::v1::scheduler::Call CallOf(const std::string& agent_id,
                                  const Request& request) {
  mesos::v1::scheduler::Call call;
  call.set_type(call.MESSAGE);
  auto& message = *call.mutable_message();
  message.mutable_agent_id()->set_value(agent_id);
  message.mutable_executor_id()->set_value(kChannel);
  message.set_data(request.SerializeAsString());
  return call;
}

std::optional<Report> ReportOf(const mesos::v1::scheduler::Event& event) {
  if (event.message().executor_id().value() != kChannel) return std::nullopt;
  Report report;
  if (!report.ParseFromString(event.message().data())) return std::nullopt;
  return report;
}

}  // namespace quorate::volumes
