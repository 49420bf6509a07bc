// The offer filters of one agent: which taker has declined which resources, and
// until when.
//
//   filters.Add(taker, refused, until);
//   filters.VisitRefusing(offer, [](uint32_t taker) { ... });
//
// Most takers decline the same resources, namely all that were free. Each
// distinct set of resources is stored, and compared with an offer, only once.

#ifndef QUORATE_CORE_MASTER_ALLOCATOR_OFFER_FILTERS_H_
#define QUORATE_CORE_MASTER_ALLOCATOR_OFFER_FILTERS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "core/resources/resources.h"
#include "io/clock.h"

namespace quorate::allocator {

class OfferFilters {
 public:
  // Adds a filter. If the taker already has one for the same resources, the
  // later expiry counts. Returns false if an older filter of the taker was
  // dropped because it had too many.
  bool Add(uint32_t taker, const Resources& refused, io::Instant until);
  // These return whether they removed any filter.
  bool Forget(uint32_t taker);
  bool DropExpired(io::Instant now);

  // Calls visit(taker) for each filter that covers all of `offer`, so a taker
  // may be visited more than once.
  template <typename Visit>
  void VisitRefusing(const Resources& offer, const Visit& visit) {
    for (Pattern& pattern : patterns_) {
      pattern.holds_all = pattern.uses > 0 && pattern.refused.Contains(offer);
    }
    for (const Filter& filter : filters_) {
      if (patterns_[filter.pattern].holds_all) visit(filter.taker);
    }
  }

  // Returns the last expiry among the taker's filters that cover all of
  // `offer`.
  std::optional<io::Instant> RefusedUntil(uint32_t taker,
                                          const Resources& offer) const;
  // Calls visit(taker) once for each filter.
  template <typename Visit>
  void VisitTakers(const Visit& visit) const {
    for (const Filter& filter : filters_) visit(filter.taker);
  }

  bool empty() const { return filters_.empty(); }
  size_t size() const { return filters_.size(); }
  // No filter expires before this time.
  io::Instant next_end() const { return next_end_; }

 private:
  struct Pattern {
    Resources refused;
    uint32_t uses = 0;
    bool holds_all = false;
  };
  struct Filter {
    uint32_t taker;
    uint32_t pattern;
    io::Instant until;
  };
  using Iterator = std::vector<Filter>::iterator;

  std::pair<Iterator, Iterator> Of(uint32_t taker);
  uint32_t PatternOf(const Resources& refused);
  // Releases one filter's reference to the pattern.
  void Unuse(uint32_t pattern);

  // Sorted by taker, and then from oldest to newest.
  std::vector<Filter> filters_;
  std::vector<Pattern> patterns_;  // A pattern without uses can be reused.
  io::Instant next_end_ = io::Instant::max();
};
}  // namespace quorate::allocator

#endif  // QUORATE_CORE_MASTER_ALLOCATOR_OFFER_FILTERS_H_
