#include "core/network/overlay/routing.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace quorate::overlay {

void Routing::OnChange(const Entry& before, const Entry& after) {
  for (const Address backend : before.service().backends()) {
    services_[backend].erase(before.key());
    if (services_[backend].empty()) services_.erase(backend);
  }
  for (const Address backend : after.service().backends()) {
    services_[backend].insert(after.key());
  }
}

std::set<std::string> Routing::SetVerdicts(ReachMap verdicts) {
  ReachMap changed;
  std::ranges::set_symmetric_difference(verdicts_, verdicts,
                                        std::inserter(changed, changed.end()));
  verdicts_ = std::move(verdicts);
  std::set<std::string> keys;
  for (const auto& [address, reach] : changed) {
    for (const Address backend : BackendsAt(address)) {
      keys.insert(services_.at(backend).begin(), services_.at(backend).end());
    }
  }
  return keys;
}

std::vector<Address> Routing::BackendsIn(Address subnet) const {
  std::vector<Address> backends;
  for (auto it = services_.upper_bound(subnet);
       it != services_.end() && SubnetOf(it->first) == subnet; ++it) {
    backends.push_back(it->first);
  }
  return backends;
}

std::vector<Address> Routing::BackendsAt(Address address_or_subnet) const {
  if (address_or_subnet == SubnetOf(address_or_subnet))
    return BackendsIn(address_or_subnet);
  if (IsBackend(address_or_subnet)) return {address_or_subnet};
  return {};
}

Reach Routing::ReachOf(Address address) const {
  const auto find = [this](Address key) {
    const auto found = verdicts_.find(key);
    return found == verdicts_.end() ? Reach::kServing : found->second;
  };
  return std::max(find(address), find(SubnetOf(address)));
}

Reach Routing::WorstInUse(const Service& service) const {
  Reach worst = Reach::kGivenUp;
  for (const Address backend : service.backends()) {
    const Reach reach = ReachOf(backend);
    if (reach == Reach::kServing) return reach;
    // Where only some hosts answer, their silent instances are the best guess.
    if (reach <= Reach::kSilent) worst = std::min(worst, reach);
  }
  return worst;
}

std::vector<Address> Routing::Choose(const Service& service) const {
  const Reach worst = WorstInUse(service);
  std::vector<Address> chosen;
  std::ranges::copy_if(service.backends(), std::back_inserter(chosen),
                       [&](Address each) { return ReachOf(each) <= worst; });
  return chosen;
}

Routing::Exclusions Routing::Exclude(const Table& table) const {
  Exclusions exclusions;
  for (const auto& [address, verdict] : verdicts_) {
    if (verdict == Reach::kGivenUp) exclusions.reset.push_back(address);
    if (verdict == Reach::kSilent) continue;
    for (const Address backend : BackendsAt(address)) {
      const bool replaced = std::ranges::all_of(
          services_.at(backend), [&](const std::string& key) {
            return ReachOf(backend) > WorstInUse(table[key].service());
          });
      if (!replaced) continue;
      exclusions.refused.push_back(backend);
      if (verdict >= Reach::kLost) exclusions.reset.push_back(backend);
    }
  }
  return exclusions;
}

}  // namespace quorate::overlay
