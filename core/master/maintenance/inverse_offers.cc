#include "core/master/maintenance/inverse_offers.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/master/allocator/allocator.h"
#include "core/master/state/events.h"

namespace quorate::master {

using mesos::v1::scheduler::Event;

void InverseOffers::Reset(const Agent& agent) {
  if (const auto former = agents_.extract(agent.id); !former.empty()) {
    for (const auto& [id, request] : former.mapped()) Rescind(id, request);
  }
  if (!agent.unavailability) return;
  if (agents_.empty()) {
    timer_ = context_.clock().RunAfter(io::Duration::zero(), [this] { Run(); });
  }
  agents_[agent.id];
}

void InverseOffers::Run() {
  Events events;  // By framework.
  for (auto next = agents_.begin(); next != agents_.end();) {
    const auto at = next++;
    const Agent* agent = context_.cluster.FindAgent(at->first);
    if (agent != nullptr && agent->unavailability) {
      Update(*agent, at->second, events);
      continue;
    }
    for (const auto& [id, request] : at->second) Rescind(id, request);
    agents_.erase(at);
  }
  for (auto& [framework_id, event] : events) {
    event.set_type(Event::INVERSE_OFFERS);
    Send(*context_.cluster.FindFramework(framework_id), event);
  }
  if (agents_.empty()) return;
  timer_ = context_.clock().RunAfter(context_.options.allocation_interval,
                                     [this] { Run(); });
}

void InverseOffers::Update(const Agent& agent, Requests& requests,
                           Events& events) {
  const io::Instant now = context_.clock().Now();
  const auto& timeout = context_.options.offer_timeout;
  std::set<std::string> users;
  for (const auto& [id, tasks] : agent.tasks) users.insert(id);
  for (const auto& [id, executors] : agent.executors) users.insert(id);
  for (auto next = requests.begin(); next != requests.end();) {
    const auto at = next++;
    if (users.count(at->first) == 0 ||
        (timeout && now - at->second.sent >= *timeout)) {
      Rescind(at->first, at->second);
    }
    if (context_.cluster.FindFramework(at->first) == nullptr)
      requests.erase(at);
  }
  for (const std::string& id : users) {
    Framework* framework = context_.cluster.FindFramework(id);
    if (framework == nullptr || !framework->connected()) continue;
    const auto [at, is_new] = requests.try_emplace(id);
    Request& request = at->second;
    if (is_new) {
      request.status.set_status(Status::UNKNOWN);
      request.status.mutable_framework_id()->set_value(id);
      *request.status.mutable_timestamp() =
          MakeTime(context_.clock().WallNow());
    } else if (framework->inverse_offers.count(request.offer_id) > 0 ||
               now < request.filtered_until) {
      continue;
    }
    mesos::v1::InverseOffer offer = Make(agent, *framework);
    request.offer_id = offer.id().value();
    request.sent = now;
    *events[id].mutable_inverse_offers()->add_inverse_offers() =
        std::move(offer);
  }
}

// Without resources: it asks for all that the framework has on the agent.
mesos::v1::InverseOffer InverseOffers::Make(const Agent& agent,
                                            Framework& framework) {
  mesos::v1::InverseOffer offer;
  offer.mutable_id()->set_value(absl::StrCat(context_.id(), "-I", next_id_++));
  offer.mutable_framework_id()->set_value(framework.id);
  offer.mutable_agent_id()->set_value(agent.id);
  *offer.mutable_unavailability() = *agent.unavailability;
  FillUrl(context_, agent, offer.mutable_url());
  framework.inverse_offers[offer.id().value()] = offer;
  context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, framework);
  return offer;
}

void InverseOffers::Rescind(const std::string& framework_id,
                            const Request& request) {
  Framework* framework = context_.cluster.FindFramework(framework_id);
  if (framework == nullptr ||
      framework->inverse_offers.erase(request.offer_id) == 0) {
    return;
  }
  context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, *framework);
  Event event;
  event.set_type(Event::RESCIND_INVERSE_OFFER);
  event.mutable_rescind_inverse_offer()->mutable_inverse_offer_id()->set_value(
      request.offer_id);
  Send(*framework, event);
}

void InverseOffers::Answer(Framework& framework, const Ids& ids,
                           Status::Status answer,
                           const mesos::v1::Filters& filters) {
  for (const mesos::v1::OfferID& id : ids) {
    const auto offer = framework.inverse_offers.extract(id.value());
    if (offer.empty()) continue;
    context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, framework);
    Request& request =
        agents_.at(offer.mapped().agent_id().value()).at(framework.id);
    request.status.set_status(answer);
    *request.status.mutable_timestamp() = MakeTime(context_.clock().WallNow());
    request.filtered_until =
        context_.clock().Now() +
        allocator::FilterDuration(filters.refuse_seconds());
  }
}

std::vector<InverseOffers::Status> InverseOffers::StatusesOf(
    const std::string& agent_id) const {
  std::vector<Status> statuses;
  const auto known = agents_.find(agent_id);
  if (known == agents_.end()) return statuses;
  for (const auto& [id, request] : known->second) {
    statuses.push_back(request.status);
  }
  return statuses;
}

}  // namespace quorate::master
