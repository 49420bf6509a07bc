#include "core/coordination/election/master_names.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

namespace quorate::election {

MasterNames::MasterNames(io::Environment& environment,
                         std::vector<NamedMaster> masters,
                         std::function<void()> on_change)
    : environment_(environment),
      masters_(std::move(masters)),
      on_change_(std::move(on_change)) {
  for (const NamedMaster& master : masters_) {
    LOG_IF(WARNING, master.ip.empty())
        << "cannot resolve master '" << master.host
        << "'; continuing without it and retrying in the background";
  }
  LookUpDue();
}

std::vector<io::Endpoint> EndpointsOf(const std::vector<NamedMaster>& masters) {
  std::vector<io::Endpoint> endpoints;
  for (const NamedMaster& master : masters) {
    io::Endpoint endpoint{master.ip, master.port};
    if (!master.ip.empty() &&
        std::count(endpoints.begin(), endpoints.end(), endpoint) == 0) {
      endpoints.push_back(std::move(endpoint));
    }
  }
  return endpoints;
}

void MasterNames::Refresh() {
  refresh_wanted_ = true;
  if (!resting_) LookUpDue();
}

void MasterNames::LookUpDue() {
  const bool all = std::exchange(refresh_wanted_, false);
  resting_ = false;
  for (size_t i = 0; i < masters_.size(); ++i) {
    const NamedMaster& master = masters_[i];
    if (master.host == master.ip || (!all && !master.ip.empty())) continue;
    resting_ = true;
    if (lookups_.contains(i)) continue;
    lookups_[i] = environment_.network().Resolve(
        master.host, [this, i](const auto& ips) { OnResolved(i, ips); });
  }
  if (!resting_) return;
  rest_ =
      environment_.clock().RunAfter(kLookupInterval, [this] { LookUpDue(); });
}

void MasterNames::OnResolved(
    size_t index, const absl::StatusOr<std::vector<std::string>>& ips) {
  const auto finished = lookups_.extract(index);
  NamedMaster& master = masters_[index];
  // Name servers rotate the addresses of a name that has several.
  if (!ips.ok() || std::count(ips->begin(), ips->end(), master.ip) > 0) return;
  master.ip = ips->front();
  LOG(INFO) << "master '" << master.host << "' now resolves to " << master.ip;
  on_change_();
}

}  // namespace quorate::election
