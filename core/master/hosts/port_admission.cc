#include "core/master/hosts/port_admission.h"

#include <glog/logging.h>

namespace quorate::master {

void PortAdmission::OnReport(const std::string& agent_id,
                             const overlay::Report& report) {
  if (!report.guards_ports()) {
    agents_.erase(agent_id);
    return;
  }
  if (agents_.empty()) Refresh();
  agents_[agent_id] = report.guard_obstacle();
  send_(agent_id, sent_);
}

void PortAdmission::AddCaller(overlay::Address address) {
  if (callers_.size() < kMaxCallers) callers_.insert(address);
  LOG_IF(WARNING, !callers_.contains(address))
      << "too many load balancers; add " << overlay::AddressText(address)
      << " to --trusted_networks, so that it reaches guarded host ports";
}

// Nothing announces a change of the cluster's hosts, so this looks for one.
void PortAdmission::Refresh() {
  timer_ = context_.clock().RunAfter(kInterval, [this] {
    std::erase_if(agents_, [this](const auto& each) {
      return context_.cluster.FindAgent(each.first) == nullptr;
    });
    if (!agents_.empty()) Refresh();
  });
  overlay::Update update;
  overlay::Admitted& admitted = *update.mutable_admitted();
  if (context_.trusted_networks) {
    for (const std::string& network : context_.trusted_networks())
      admitted.add_networks(network);
  }
  admitted.mutable_callers()->Add(callers_.begin(), callers_.end());
  if (update.SerializeAsString() == sent_.SerializeAsString()) return;
  sent_ = std::move(update);
  for (const auto& [id, obstacle] : agents_) send_(id, sent_);
}

}  // namespace quorate::master
