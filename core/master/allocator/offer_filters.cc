#include "core/master/allocator/offer_filters.h"

#include <algorithm>

#include "core/master/allocator/limits.h"

namespace quorate::allocator {

std::pair<OfferFilters::Iterator, OfferFilters::Iterator> OfferFilters::Of(
    uint32_t taker) {
  const auto begin = std::lower_bound(
      filters_.begin(), filters_.end(), taker,
      [](const Filter& filter, uint32_t t) { return filter.taker < t; });
  const auto end = std::find_if(begin, filters_.end(), [taker](const auto& r) {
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
    filters_.insert(end, {taker, pattern, until});
    return true;
  }
  // The new filter replaces this one and becomes the newest.
  const auto old = too_many ? begin : same;
  Unuse(old->pattern);
  std::rotate(old, old + 1, end);
  *(end - 1) = {taker, pattern, until};
  return !too_many;
}

bool OfferFilters::Forget(uint32_t taker) {
  const auto [begin, end] = Of(taker);
  if (begin == end) return false;
  for (auto filter = begin; filter != end; ++filter) Unuse(filter->pattern);
  filters_.erase(begin, end);
  return true;
}

std::optional<io::Instant> OfferFilters::RefusedUntil(
    uint32_t taker, const Resources& offer) const {
  std::optional<io::Instant> until;
  for (const Filter& filter : filters_) {
    if (filter.taker == taker && (!until || *until < filter.until) &&
        patterns_[filter.pattern].refused.Contains(offer)) {
      until = filter.until;
    }
  }
  return until;
}

bool OfferFilters::DropExpired(io::Instant now) {
  next_end_ = io::Instant::max();
  const size_t dropped =
      std::erase_if(filters_, [this, now](const Filter& filter) {
        if (filter.until <= now) {
          Unuse(filter.pattern);
          return true;
        }
        next_end_ = std::min(next_end_, filter.until);
        return false;
      });
  return dropped > 0;
}

}  // namespace quorate::allocator
