#include "core/network/overlay/caller_filter.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::overlay {

void CallerFilter::SetCaller(const std::string& key, Party membership) {
  callers_.pending[key] = std::move(membership);
}

void CallerFilter::SetTask(const std::string& container_id, Party task) {
  tasks_.pending[container_id] = std::move(task);
}

void CallerFilter::Side::DropUnchanged() {
  std::erase_if(pending, [this](const auto& next) {
    const auto present = parties.find(next.first);
    return present != parties.end() && present->second == next.second;
  });
}

void CallerFilter::Side::ApplyPending() {
  for (const auto& [id, next] : pending) {
    const Party old = std::exchange(parties[id], next);
    for (const std::string& network : old.networks) {
      values[network].extract(old.value);
      if (values[network].empty()) values.erase(network);
    }
    for (const std::string& network : next.networks)
      values[network].insert(next.value);
    if (next.networks.empty()) parties.erase(id);
  }
}

std::vector<absl::string_view> CallerFilter::Side::PeersOf(
    const Party& other) const {
  std::vector<absl::string_view> peers;
  for (const std::string& network : other.networks) {
    if (const auto found = values.find(network); found != values.end())
      peers.insert(peers.end(), found->second.begin(), found->second.end());
  }
  return peers;
}

void CallerFilter::AddPairsOfTask(const Party& task, Pairs& pairs) const {
  for (const absl::string_view number : callers_.PeersOf(task))
    pairs.push_back(absl::StrCat(number, " . ", task.value));
}

CallerFilter::Pairs CallerFilter::PairsOfPending() const {
  Pairs pairs;
  for (const auto& [id, next] : tasks_.pending) {
    if (const auto task = tasks_.parties.find(id); task != tasks_.parties.end())
      AddPairsOfTask(task->second, pairs);
  }
  for (const auto& [key, next] : callers_.pending) {
    const auto caller = callers_.parties.find(key);
    if (caller == callers_.parties.end()) continue;
    for (const absl::string_view address : tasks_.PeersOf(caller->second))
      pairs.push_back(absl::StrCat(caller->second.value, " . ", address));
  }
  return pairs;
}

CallerFilter::Changes CallerFilter::TakeChanges() {
  callers_.DropUnchanged();
  tasks_.DropUnchanged();
  Changes changes{.before = PairsOfPending()};
  callers_.ApplyPending();
  tasks_.ApplyPending();
  changes.after = PairsOfPending();
  callers_.pending.clear();
  tasks_.pending.clear();
  return changes;
}

CallerFilter::Pairs CallerFilter::All() const {
  Pairs pairs;
  for (const auto& [id, task] : tasks_.parties) AddPairsOfTask(task, pairs);
  return pairs;
}

}  // namespace quorate::overlay
