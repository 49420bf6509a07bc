// The offers that the launcher is answering, and those that it remembers.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_POOL_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_POOL_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "core/marathon/planning/open_offer.h"
#include "core/protocol/api/scheduler.pb.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "io/clock.h"

namespace quorate::marathon {

// True for an offer that only a task that reads a volume may use.
inline bool IsForVolumeReader(const mesos::v1::Offer& offer) {
  return offer.id().value().ends_with(volumes::kReaderOfferSuffix);
}

// One offer, and its answer so far.
struct OfferSlot {
  OpenOffer offer;
  io::Instant arrived_at;
  size_t position = 0;  // In its event.
  mesos::v1::scheduler::Call accept = {};
  int launches = 0;
  bool open = false;  // It is in an OfferPool.
  double room = 0;    // Its key there.

  const std::string& role() const {
    return offer.offer()->allocation_info().role();
  }
  auto* operations() { return accept.mutable_accept()->mutable_operations(); }
};

// What was left of the latest offer of each agent, by agent id.
using LatestOffers = std::map<std::string, std::shared_ptr<OfferSlot>>;

// The offers of one event and one role that may take more instances. Those with
// the least room, the product of cpus and memory, come first.
class OfferPool {
 public:
  struct FullestFirst {
    using is_transparent = void;
    bool operator()(const OfferSlot* a, const OfferSlot* b) const {
      return a->room != b->room ? a->room < b->room : a->position < b->position;
    }
    bool operator()(const OfferSlot* a, double room) const {
      return a->room < room;
    }
  };
  // tidy-allow(pointer-order): FullestFirst compares sizes and positions
  using Slots = std::set<OfferSlot*, FullestFirst>;

  // Adds `slot`, or moves it to its place after a launch.
  void Put(OfferSlot& slot) {
    if (slot.open) slots_.erase(&slot);
    slot.open = true;
    slot.room = slot.offer.Left("cpus") * slot.offer.Left("mem");
    slots_.insert(&slot);
  }
  void Close(OfferSlot& slot) {
    slot.open = false;
    slots_.erase(&slot);
  }

  const Slots& slots() const { return slots_; }

 private:
  Slots slots_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENTS_OFFER_POOL_H_
