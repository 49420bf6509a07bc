// Takes the resources for a launch on an existing reservation, which it first
// resizes if the definition has changed. The operations are computed from the
// offer alone, so the next launch repairs those that were lost.

#ifndef QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESIZER_H_
#define QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESIZER_H_

#include <chrono>
#include <map>
#include <string>

#include "core/marathon/engine/context/context.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/planning/tasks/reserve.h"
#include "io/clock.h"

namespace quorate::marathon {

class Resizer {
 public:
  // The instance is down while it waits for room on its agent, so a verified
  // deployment fails after this time.
  static constexpr io::Duration kWaitForRoom = std::chrono::seconds(15);

  explicit Resizer(Context& context) : context_(context) {}

  // Like Matcher::CheckReserved and Matcher::TakeReserved. `id` is a known
  // reservation. A lack of room starts the wait for it.
  Rejections Check(const std::string& id, const Matcher& matcher,
                   const MatchContext& match, const OpenOffer& offer);
  Allocation Take(const std::string& id, const Matcher& matcher,
                  const LaunchSettings& settings, OpenOffer& offer,
                  Operations* operations);

 private:
  void AwaitRoom(const Reservation& reservation, Rejections reasons);

  Context& context_;
  std::map<std::string, io::Timer> deadlines_;  // By reservation id.
  // Since when offers have had too little of an unchanged reservation.
  std::map<std::string, io::Instant> incomplete_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_VOLUMES_RESIZER_H_
