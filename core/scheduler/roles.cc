#include "core/scheduler/roles.h"

#include <utility>

namespace quorate::scheduler {

void Roles::Want(const std::string& role) {
  if (!IsGranted(role)) pending_.insert(role);
}

void Roles::OnSubscribed() {
  DropGrants();
  for (const auto& [role, reason] : refused_) pending_.insert(role);
  asked_.reset();
  suspect_.reset();
}

void Roles::DropGrants() {
  granted_.erase(base_);
  pending_.merge(granted_);
  granted_ = {base_};
  limit_ = kNoLimit;
}

std::optional<Roles::Set> Roles::NextUpdate() {
  if (asked_ || pending_.empty()) return std::nullopt;
  asked_.emplace();
  for (const std::string& role : pending_) {
    if (suspect_ || asked_->size() == limit_) break;
    asked_->insert(role);
  }
  Set all = granted_;
  all.insert(asked_->begin(), asked_->end());
  return all;
}

void Roles::OnAnswer(const absl::Status& answer) {
  const Set asked = std::exchange(asked_, std::nullopt).value();
  if (absl::IsUnavailable(answer)) return;
  if (const auto suspect = std::exchange(suspect_, std::nullopt)) {
    // The master's ACLs have changed, and refuse a role that it had granted.
    if (!answer.ok() && granted_.size() > 1) return DropGrants();
    pending_.erase(suspect->first);
    refused_[suspect->first] = suspect->second;
    limit_ = kNoLimit;
  } else if (answer.ok()) {
    for (const std::string& role : asked) {
      pending_.erase(role);
      refused_.erase(role);
      granted_.insert(role);
    }
  } else if (asked.size() > 1) {
    limit_ = asked.size() / 2;
  } else {
    suspect_.emplace(*asked.begin(), answer.message());
  }
}

}  // namespace quorate::scheduler
