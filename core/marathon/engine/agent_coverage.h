// Tells the apps that run on every agent which agents there are. Offers alone
// cannot, since a full agent makes none, so this polls the master for as long
// as such an app exists.

#ifndef QUORATE_CORE_MARATHON_ENGINE_AGENT_COVERAGE_H_
#define QUORATE_CORE_MARATHON_ENGINE_AGENT_COVERAGE_H_

#include <map>
#include <set>
#include <string>

#include "core/api/scheduler.pb.h"
#include "core/marathon/engine/call_queue.h"
#include "core/marathon/engine/context.h"
#include "core/marathon/engine/offer_demand.h"
#include "core/marathon/placement/open_offer.h"

namespace quorate::marathon {

class AgentCoverage {
 public:
  AgentCoverage(Context& context, CallQueue& calls, OfferDemand& demand)
      : context_(context), calls_(calls), demand_(demand) {}

  // Updates Workload::agents, and touches the workload with each later list.
  void Select(Workload& workload);
  // Updates Workload::vacant and Workload::vacated.
  void FindVacancies(Workload& workload);

  void OnSubscribed(const std::string& home_region);
  void OnDisconnected();
  // Returns true if `event` is the master's list.
  bool OnEvent(const mesos::v1::scheduler::Event& event);

 private:
  void Poll();
  void OnOffers(const mesos::v1::scheduler::Event::Offers& offers);
  void Put(const mesos::v1::Offer& offer);
  void OnListChanged();

  Context& context_;
  CallQueue& calls_;
  OfferDemand& demand_;
  std::string home_region_;
  std::map<std::string, OpenOffer> listed_;  // By agent id.
  std::set<std::string> followers_;          // The ids of the apps.
  bool polling_ = false;
  io::Timer poll_;
};

// Names the agents that lack their instance. Empty for other kinds of apps.
std::string CoverageReason(const Workload& workload);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_AGENT_COVERAGE_H_
