#include "core/marathon/state/offer_statistics.h"

#include <bit>
#include <utility>

namespace quorate::marathon {
namespace {

size_t FirstReason(const Rejections& reasons) {
  return std::countr_zero(reasons.to_ulong());
}

RejectionSummary Funnel(int64_t processed,
                        const std::array<int64_t, kRejections>& declined) {
  RejectionSummary summary;
  for (size_t i = 0; i < kRejections; ++i) {
    summary[i] = {.declined = declined[i], .processed = processed};
    processed -= declined[i];
  }
  return summary;
}

}  // namespace

absl::string_view RejectionName(Rejection rejection) {
  static constexpr std::array<absl::string_view, kRejections> kNames = {
      "UnfulfilledRole",
      "UnfulfilledConstraint",
      "NoCorrespondingReservationFound",
      "AgentMaintenance",
      "InsufficientCpus",
      "InsufficientMemory",
      "InsufficientDisk",
      "InsufficientGpus",
      "InsufficientPorts",
      "DeclinedScarceResources"};
  return kNames.at(static_cast<size_t>(rejection));
}

void OfferStatistics::RecordUsed(const std::string& agent_id,
                                 io::WallTime time) {
  ++processed;
  last_used_at = time;
  last_unused.erase(agent_id);
}

void OfferStatistics::RecordUnused(const std::string& agent_id,
                                   UnusedOffer offer) {
  ++processed;
  ++unused;
  ++by_first_reason.at(FirstReason(offer.reasons));
  last_unused_at = offer.time;
  if (last_unused.size() < kMaxAgents || last_unused.contains(agent_id)) {
    last_unused.insert_or_assign(agent_id, std::move(offer));
  }
}

RejectionSummary OfferStatistics::SummaryOfLastOffers() const {
  std::array<int64_t, kRejections> declined = {};
  for (const auto& [agent_id, offer] : last_unused) {
    ++declined.at(FirstReason(offer.reasons));
  }
  return Funnel(static_cast<int64_t>(last_unused.size()), declined);
}

RejectionSummary OfferStatistics::SummaryOfLaunchAttempt() const {
  return Funnel(processed, by_first_reason);
}

}  // namespace quorate::marathon
