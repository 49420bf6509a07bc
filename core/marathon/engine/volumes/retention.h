// Keeps the volumes of deleted apps and pods until they expire, or until the
// app is created again. The volumes stay reserved under their instance's label,
// so no other task gets them. The CPUs, memory and ports are freed.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RETENTION_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RETENTION_H_

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/planning/tasks/reserve.h"
#include "io/clock.h"

namespace quorate::marathon {

class Retention {
 public:
  // A new leader lets nothing expire for this long, since its state may be from
  // an old backup, or the cluster may have been down.
  static constexpr io::Duration kGrace = std::chrono::hours(1);

  using OnExpired = std::function<void(const std::string& id)>;

  Retention(Context& context, OfferDemand& demand, OnExpired on_expired)
      : context_(context),
        demand_(demand),
        on_expired_(std::move(on_expired)) {}

  // `reservation` was loaded from the store, and is retained.
  void Recover(const Reservation& reservation);
  // reservation.spec is the definition that was deleted.
  void Begin(Reservation& reservation);
  // Makes it an idle reservation again. Does nothing unless it is retained.
  void End(Reservation& reservation);

  // Appends the operation that frees all of `offered` but the volumes.
  void OnOffered(const Reservation& reservation, const ResourceList& offered,
                 Operations* operations);

 private:
  struct Entry {
    io::Timer expiry;
    bool wants_offers = true;
    // Since when offers have had nothing left to free.
    std::optional<io::Instant> trimmed_since;
  };

  void CheckAfter(const Reservation& reservation, io::Duration delay);
  void Check(const Reservation& reservation);

  Context& context_;
  OfferDemand& demand_;
  const OnExpired on_expired_;
  std::map<std::string, Entry> entries_;  // By reservation id.
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RETENTION_H_
