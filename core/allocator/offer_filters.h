// Who has refused what of one agent, and until when.
//
//   refusals.Add(taker, refused, until);
//   refusals.Visit(offer, [](uint32_t taker) { ... });
//
// Most of those who refuse something of an agent refuse the same: all that was
// free. Such resources are kept, and compared with an offer, once.

#ifndef QUORATE_CORE_ALLOCATOR_OFFER_FILTERS_H_
#define QUORATE_CORE_ALLOCATOR_OFFER_FILTERS_H_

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
  // Of what is refused again the longer time counts. False if an older refusal
  // of the same taker had to go because there were too many.
  bool Add(uint32_t taker, const Resources& refused, io::Instant until);
  // These return whether there were any.
  bool Forget(uint32_t taker);
  bool DropExpired(io::Instant now);

  // Calls visit(taker) for those who refuse all of `offer`; perhaps twice.
  template <typename Visit>
  void VisitRefusing(const Resources& offer, const Visit& visit) {
    for (Pattern& pattern : patterns_) {
      pattern.holds_all = pattern.uses > 0 && pattern.refused.Contains(offer);
    }
    for (const Refusal& refusal : refusals_) {
      if (patterns_[refusal.pattern].holds_all) visit(refusal.taker);
    }
  }

  // When the last refusal of `taker` ends that covers all of `offer`.
  std::optional<io::Instant> RefusedUntil(uint32_t taker,
                                          const Resources& offer) const;
  // Calls visit(taker) once for each refusal.
  template <typename Visit>
  void VisitTakers(const Visit& visit) const {
    for (const Refusal& refusal : refusals_) visit(refusal.taker);
  }

  bool empty() const { return refusals_.empty(); }
  size_t size() const { return refusals_.size(); }
  // None of them ends before.
  io::Instant next_end() const { return next_end_; }

 private:
  struct Pattern {
    Resources refused;
    uint32_t uses = 0;
    bool holds_all = false;
  };
  struct Refusal {
    uint32_t taker;
    uint32_t pattern;
    io::Instant until;
  };
  using Iterator = std::vector<Refusal>::iterator;

  std::pair<Iterator, Iterator> Of(uint32_t taker);
  uint32_t PatternOf(const Resources& refused);
  // No refusal names it any more.
  void Unuse(uint32_t pattern);

  std::vector<Refusal> refusals_;  // By taker, the latest last.
  std::vector<Pattern> patterns_;  // Those without uses are free.
  io::Instant next_end_ = io::Instant::max();
};

}  // namespace quorate::allocator

#endif  // QUORATE_CORE_ALLOCATOR_OFFER_FILTERS_H_
