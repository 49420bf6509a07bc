#include "core/scheduler/offer_demand.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace quorate::scheduler {
namespace {

// This is about twenty times what a framework needs to answer an offer.
constexpr io::Duration kRevivePausePerOffer = std::chrono::milliseconds(2);
// This bounds the rate of REVIVEs that bring no offers.
constexpr io::Duration kMinRevivePause = std::chrono::milliseconds(5);
// The most quiet time that counts towards later pauses.
constexpr io::Duration kMaxReviveCredit = std::chrono::seconds(2);
// The original Marathon always pauses this long.
constexpr io::Duration kMaxRevivePause = std::chrono::seconds(5);

}  // namespace

void OfferDemand::Set(const std::string& role, bool wanted) {
  const auto [it, added] = roles_.try_emplace(role);
  if (std::exchange(it->second.wanted, wanted) == wanted && !added) return;
  it->second.needs_revive = wanted;
  FlushSoon();
}

void OfferDemand::Revive(const std::string& role) {
  const auto it = roles_.find(role);
  if (it == roles_.end()) return;
  it->second.needs_revive = true;
  FlushSoon();
}

void OfferDemand::OnSubscribed() {
  for (auto& [name, role] : roles_) {
    role.suppressed = false;
    // Filters of the previous subscription may still be in effect.
    role.needs_revive = true;
  }
  FlushSoon();
}

bool OfferDemand::OnUpdateFramework(const std::string& role) {
  Role& state = roles_[role];
  if (!IsGranted(role)) {
    state.suppressed = !state.wanted;
    state.needs_revive = true;
  }
  return state.suppressed;
}

bool OfferDemand::IsGranted(const std::string& role) const {
  return !options_.is_granted || options_.is_granted(role);
}

void OfferDemand::FlushSoon() {
  if (std::exchange(flush_scheduled_, true)) return;
  flush_ = clock_.RunAfter(io::Duration::zero(), [this] {
    flush_scheduled_ = false;
    if (!calls_.subscribed()) return;
    SendSuppress();
    SendRevive();
  });
}

void OfferDemand::SendSuppress() {
  CallQueue::Call call;
  for (auto& [name, role] : roles_) {
    if (role.wanted || role.suppressed || !IsGranted(name)) continue;
    role.suppressed = true;
    call.mutable_suppress()->add_roles(name);
  }
  if (!call.has_suppress()) return;
  call.set_type(CallQueue::Call::SUPPRESS);
  calls_.Send(std::move(call));
}

void OfferDemand::SendRevive() {
  const io::Instant now = clock_.Now();
  if (pause_start_.has_value() && RestedAt() > now) {
    revive_pause_ = clock_.RunAfter(RestedAt() - now, [this] { FlushSoon(); });
    return;
  }
  CallQueue::Call call;
  for (auto& [name, role] : roles_) {
    if (!IsGranted(name)) continue;
    if (!std::exchange(role.needs_revive, false) || !role.wanted) continue;
    role.suppressed = false;
    call.mutable_revive()->add_roles(name);
  }
  if (!call.has_revive()) return;
  call.set_type(CallQueue::Call::REVIVE);
  calls_.Send(std::move(call));
  const bool has_minimum = options_.min_revive_interval > io::Duration::zero();
  const io::Instant earliest = has_minimum ? now : now - kMaxReviveCredit;
  pause_start_ = pause_start_ ? std::max(earliest, RestedAt()) : earliest;
  offers_since_revive_ = 0;
}

io::Instant OfferDemand::RestedAt() const {
  const io::Duration pause =
      std::clamp<io::Duration>(offers_since_revive_ * kRevivePausePerOffer,
                               kMinRevivePause, kMaxRevivePause);
  return *pause_start_ + std::max(pause, options_.min_revive_interval);
}

}  // namespace quorate::scheduler
