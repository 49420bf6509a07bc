#include "core/allocator/offer_filters.h"

#include <algorithm>

#include "core/allocator/limits.h"

namespace quorate::allocator {

std::pair<OfferFilters::Iterator, OfferFilters::Iterator> OfferFilters::Of(uint32_t taker) {
  const auto begin = std::lower_bound(
      refusals_.begin(), refusals_.end(), taker,
      [](const Refusal& refusal, uint32_t t) { return refusal.taker < t; });
  const auto end = std::find_if(begin, refusals_.end(), [taker](const auto& r) {
    return r.taker != taker;
  });
  return {begin, end};
}

uint32_t OfferFilters::PatternOf(const Resources& refused) {
  const auto same = std::find_if(
      patterns_.begin(), patterns_.end(), [&refused](const Pattern& pattern) {
        return pattern.uses > 0 && pattern.refused == refused;
      });
  if (same != patterns_.end()) return same - patterns_.begin();
  auto unused =
      std::find_if(patterns_.begin(), patterns_.end(),
                   [](const Pattern& pattern) { return pattern.uses == 0; });
  if (unused == patterns_.end()) unused = patterns_.emplace(unused);
  unused->refused = refused;
  return unused - patterns_.begin();
}

void OfferFilters::Unuse(uint32_t pattern) {
  if (--patterns_[pattern].uses == 0) patterns_[pattern].refused = Resources();
}

bool OfferFilters::Add(uint32_t taker, const Resources& refused,
                   io::Instant until) {
  next_end_ = std::min(next_end_, until);
  const uint32_t pattern = PatternOf(refused);
  ++patterns_[pattern].uses;
  auto [begin, end] = Of(taker);
  const auto same = std::find_if(
      begin, end, [pattern](const auto& r) { return r.pattern == pattern; });
  const bool too_many =
      same == end && static_cast<size_t>(end - begin) >= kMaxFiltersPerAgent;
  if (same != end) until = std::max(until, same->until);
  if (same == end && !too_many) {
    refusals_.insert(end, {taker, pattern, until});
    return true;
  }
  // In place of that one, as the latest.
  const auto old = too_many ? begin : same;
  Unuse(old->pattern);
  std::rotate(old, old + 1, end);
  *(end - 1) = {taker, pattern, until};
  return !too_many;
}

bool OfferFilters::Forget(uint32_t taker) {
  const auto [begin, end] = Of(taker);
  if (begin == end) return false;
  for (auto refusal = begin; refusal != end; ++refusal) Unuse(refusal->pattern);
  refusals_.erase(begin, end);
  return true;
}

std::optional<io::Instant> OfferFilters::RefusedUntil(
    uint32_t taker, const Resources& offer) const {
  std::optional<io::Instant> until;
  for (const Refusal& refusal : refusals_) {
    if (refusal.taker == taker && (!until || *until < refusal.until) &&
        patterns_[refusal.pattern].refused.Contains(offer)) {
      until = refusal.until;
    }
  }
  return until;
}

bool OfferFilters::DropExpired(io::Instant now) {
  next_end_ = io::Instant::max();
  const size_t dropped =
      std::erase_if(refusals_, [this, now](const Refusal& refusal) {
        if (refusal.until <= now) {
          Unuse(refusal.pattern);
          return true;
        }
        next_end_ = std::min(next_end_, refusal.until);
        return false;
      });
  return dropped > 0;
}

}  // namespace quorate::allocator
