// Why a framework gets no offers for a role. Each agent counts under the first
// obstacle between it and the framework.

#ifndef QUORATE_CORE_MASTER_OFFERS_DIAGNOSIS_H_
#define QUORATE_CORE_MASTER_OFFERS_DIAGNOSIS_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/master/offers/offers.h"
#include "core/master/state/context.h"

namespace quorate::master {

enum class Obstacle {
  // Of the framework or the master.
  kDisconnected,
  kSuppressed,
  kRecovering,
  kNoAgents,
  // Of one agent. The first two are no obstacles.
  kOffered,
  kEligible,
  kFiltered,
  kHeldByOthers,
  kQuotaLimit,
  kQuotaHeadroom,
  kReservedForOthers,
  kBelowMinimum,
  kNothingFree,
  kConstraints,
  kRemoteRegion,
  kGpus,
  kDeactivated,
  kNotWhitelisted,
  kAgentDisconnected,
  kDiskFull,
};

struct Finding {
  static constexpr size_t kMaxExamples = 5;

  Obstacle obstacle = Obstacle::kEligible;
  size_t agents = 0;
  std::vector<const Agent*> examples;
  // With kFiltered: when the first agent is free of its filters.
  std::optional<io::Instant> until;
  // With kHeldByOthers: by framework id, on how many of the agents it holds an
  // offer.
  std::map<std::string, size_t> holders;
};

// Never empty; the finding with the most agents comes first. Costs one look at
// each agent. The result is valid until the cluster changes.
std::vector<Finding> Diagnose(Context& context, Offers& offers,
                              const Framework& framework,
                              const std::string& role);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_OFFERS_DIAGNOSIS_H_
