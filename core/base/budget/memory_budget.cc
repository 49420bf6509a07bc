#include "core/base/budget/memory_budget.h"

#include <algorithm>
#include <utility>
#include <vector>

namespace quorate {

MemoryBudget::Share::Share(std::shared_ptr<MemoryBudget> budget, Holder holder)
    : budget_(std::move(budget)),
      holder_(std::move(holder)),
      place_(budget_->shares_.insert(budget_->shares_.end(), this)) {}

MemoryBudget::Share::~Share() {
  budget_->used_ -= bytes_;
  budget_->shares_.erase(place_);
}

void MemoryBudget::Share::Set(size_t bytes) {
  bytes = std::min(bytes, budget_->limit_ / 2);
  if (bytes < bytes_ || bytes_ == 0) {
    std::list<Share*>& shares = budget_->shares_;
    shares.splice(shares.end(), shares, place_);
  }
  budget_->used_ = budget_->used_ - bytes_ + bytes;
  bytes_ = bytes;
}

bool MemoryBudget::Enforce() {
  if (used_ <= limit_) return true;
  const std::vector<Share*> order(shares_.begin(), shares_.end());
  for (Share* share : order) {
    if (share->holder_.measure) share->Set(share->holder_.measure());
    // It is not known when a measured share has shrunk, so it keeps its rank.
    // Otherwise the newest, which has had no time to shrink, would come first.
    shares_.splice(shares_.end(), shares_, share->place_);
  }
  // The margin keeps these passes rare.
  const size_t target = limit_ - limit_ / 8;
  for (Share* share : order) {
    if (used_ <= target) break;
    if (share->bytes_ > 0 && share->holder_.evict) share->holder_.evict();
  }
  return used_ <= limit_;
}

}  // namespace quorate
