// Why the offers for an app or pod that waits in the launch queue were not
// used.

#ifndef QUORATE_CORE_MARATHON_STATE_OFFER_STATISTICS_H_
#define QUORATE_CORE_MARATHON_STATE_OFFER_STATISTICS_H_

#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "io/clock.h"

namespace mesos::v1 {
class Offer;
}

namespace quorate::marathon {

// In the order in which /v2/queue lists them.
enum class Rejection {
  kUnfulfilledRole,
  kUnfulfilledConstraint,
  kNoCorrespondingReservationFound,
  kAgentMaintenance,
  kInsufficientCpus,
  kInsufficientMemory,
  kInsufficientDisk,
  kInsufficientGpus,
  kInsufficientPorts,
  kDeclinedScarceResources,
};
inline constexpr size_t kRejections = 10;

// Indexed by Rejection. An offer matches if no bit is set.
using Rejections = std::bitset<kRejections>;

// "InsufficientCpus".
absl::string_view RejectionName(Rejection rejection);

struct UnusedOffer {
  std::shared_ptr<const mesos::v1::Offer> offer;
  Rejections reasons;
  io::WallTime time;
};

// Offers pass the reasons in order, like a funnel: `processed` reached this
// reason, and `declined` of them stopped here.
struct RejectionCount {
  int64_t declined = 0;
  int64_t processed = 0;
};
using RejectionSummary = std::array<RejectionCount, kRejections>;

struct OfferStatistics {
  // The last unused offer is kept for at most this many agents.
  static constexpr size_t kMaxAgents = 100;

  void RecordUsed(const std::string& agent_id, io::WallTime time);
  void RecordUnused(const std::string& agent_id, UnusedOffer unused);

  // Covers the offers in `last_unused`.
  RejectionSummary SummaryOfLastOffers() const;
  // Covers all offers.
  RejectionSummary SummaryOfLaunchAttempt() const;

  int64_t processed = 0;
  int64_t unused = 0;
  std::optional<io::WallTime> last_used_at;
  std::optional<io::WallTime> last_unused_at;
  std::map<std::string, UnusedOffer> last_unused;  // By agent id.
  std::array<int64_t, kRejections> by_first_reason = {};
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_STATE_OFFER_STATISTICS_H_
