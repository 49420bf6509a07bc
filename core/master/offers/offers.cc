#include "core/master/offers/offers.h"

#include <glog/logging.h>

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/allocator/allocator.h"
#include "core/api/local_message.h"
#include "core/base/logging.h"
#include "core/base/planted.h"
#include "core/master/offers/whitelist.h"
#include "core/master/state/events.h"
#include "core/master/state/subscriber.h"

namespace quorate::master {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

// Between allocations: what becomes available at nearly the same time, as when
// many tasks end together, is offered together.
constexpr io::Duration kRest = std::chrono::milliseconds(5);

}  // namespace

Offers::Offers(Context& context)
    : context_(context),
      allocator_(
          std::make_unique<allocator::Allocator>(allocator::Allocator::Options{
              .interval = context.options.allocation_interval})) {
  context_.cluster.OnAvailable([this] { Poke(); });
  if (context.options.whitelist.empty()) return;
  whitelist_ = std::make_unique<Whitelist>(
      context.environment, context.options.whitelist, [this] {
        seen_changes_ = 0;  // Any agent's supply may have changed.
        Poke();
      });
}

Offers::~Offers() = default;

void Offers::Start() {
  started_ = true;
  Run();
}

void Offers::Poke() {
  if (!started_ || std::exchange(poked_, true)) return;
  poke_timer_ = context_.clock().RunAfter(
      last_run_ + kRest - context_.clock().Now(), [this] { Run(); });
}

void Offers::SetWeight(const std::string& role, double weight) {
  allocator_->SetWeight(role, weight);
  Poke();
}

void Offers::SetQuota(const std::string& role, const allocator::Quota& quota) {
  allocator_->SetQuota(role, quota);
  Poke();
}

void Offers::Run() {
  poked_ = false;
  last_run_ = context_.clock().Now();
  std::map<std::string, std::vector<const Offer*>> made;  // By framework.
  UpdateSupplies();
  for (allocator::Grant& grant :
       allocator_->Run(Demands(), context_.clock().Now())) {
    const Offer& offer = Make(std::move(grant));
    made[offer.framework_id].push_back(&offer);
  }
  // The allocator knows what it has granted.
  seen_changes_ = context_.cluster.changes();
  for (const auto& [framework_id, offers] : made) {
    Send(*context_.cluster.FindFramework(framework_id), offers);
  }
  interval_timer_ = context_.clock().RunAfter(
      context_.options.allocation_interval, [this] { Run(); });
}

void Offers::Send(Framework& framework,
                  const std::vector<const Offer*>& offers) const {
  api::LocalMessage<Event> event;
  event->set_type(Event::OFFERS);
  for (const Offer* offer : offers) {
    Describe(*offer, framework, event->mutable_offers()->add_offers());
  }
  LOG_IF(INFO, LogsInfo()) << "sending " << offers.size()
                           << " offers to framework " << framework.id;
  framework.subscriber->Send(*event);
}

void Offers::UpdateSupplies() {
  const Cluster& cluster = context_.cluster;
  for (const Agent* agent : cluster.ChangedSince(seen_changes_)) {
    // What is on a disconnected agent counts for those who have it.
    const bool gives =
        agent->connected() &&
        (whitelist_ == nullptr || whitelist_->Allows(agent->info.hostname()));
    allocator_->SetSupply(
        {.agent_id = agent->id,
         .available = gives ? Cluster::Available(*agent) : Resources(),
         .has_gpus = agent->total.Scalar("gpus") > 0,
         .total = agent->total,
         .held = agent->held});
  }
  seen_changes_ = cluster.changes();
}

std::vector<allocator::Demand> Offers::Demands() const {
  std::vector<allocator::Demand> demands;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (!framework->connected()) continue;
    if (framework->reregistered_time && Planted(Bug::kReturnedUnserved)) {
      continue;
    }
    const bool takes_gpus =
        framework->Has(FrameworkInfo::Capability::GPU_RESOURCES);
    for (std::string& role : framework->roles()) {
      if (framework->suppressed_roles.count(role) > 0) continue;
      demands.push_back({id, std::move(role), takes_gpus});
    }
  }
  return demands;
}

Offer& Offers::Make(allocator::Grant grant) {
  Offer offer;
  offer.id = absl::StrCat(context_.id(), "-O", next_offer_++);
  offer.framework_id = std::move(grant.framework_id);
  offer.agent_id = std::move(grant.agent_id);
  offer.role = std::move(grant.role);
  offer.resources = std::move(grant.resources);
  Offer& made = context_.cluster.AddOffer(std::move(offer));
  if (context_.options.offer_timeout) {
    made.timeout = context_.clock().RunAfter(
        *context_.options.offer_timeout,
        [this, id = made.id] { Rescind(std::string(id)); });
  }
  return made;
}

void Offers::Describe(const Offer& offer, const Framework& framework,
                      mesos::v1::Offer* out) const {
  const Agent& agent = *context_.cluster.FindAgent(offer.agent_id);
  mesos::v1::Offer& proto = *out;
  proto.mutable_id()->set_value(offer.id);
  proto.unsafe_arena_set_allocated_framework_id(
      api::Borrow(framework.info.id()));
  proto.mutable_agent_id()->set_value(offer.agent_id);
  proto.set_hostname(agent.info.hostname());
  mesos::v1::URL& url = *proto.mutable_url();
  url.set_scheme("http");
  url.mutable_address()->set_hostname(agent.info.hostname());
  url.mutable_address()->set_ip(agent.address.ip);
  url.mutable_address()->set_port(agent.address.port);
  url.set_path("/slave(1)");
  *proto.mutable_attributes() = agent.info.attributes();
  if (agent.info.has_domain()) *proto.mutable_domain() = agent.info.domain();

  offer.resources.ToProto(
      proto.mutable_resources(),
      framework.Has(FrameworkInfo::Capability::RESERVATION_REFINEMENT)
          ? Resources::Form::kRefined
          : Resources::Form::kClassic);
  if (framework.Has(FrameworkInfo::Capability::MULTI_ROLE)) {
    auto* const allocation = proto.mutable_allocation_info();
    allocation->set_role(offer.role);
    for (mesos::v1::Resource& resource : *proto.mutable_resources()) {
      resource.unsafe_arena_set_allocated_allocation_info(allocation);
    }
  }
  auto executors = agent.executors.find(framework.id);
  if (executors != agent.executors.end()) {
    for (const auto& [id, executor] : executors->second) {
      proto.add_executor_ids()->set_value(id);
    }
  }
}

void Offers::Decline(Framework& framework, const Call::Decline& call) {
  for (const mesos::v1::OfferID& id : call.offer_ids()) {
    const Offer* offer = context_.cluster.FindOffer(id.value());
    if (offer == nullptr || offer->framework_id != framework.id) continue;
    Refuse(*offer, offer->resources, call.filters().refuse_seconds());
    Discard(id.value());
  }
}

void Offers::Refuse(const Offer& offer, const Resources& refused,
                    double seconds) {
  allocator_->Refuse(offer.framework_id, offer.role, offer.agent_id, refused,
                     seconds, context_.clock().Now());
}

void Offers::Revive(Framework& framework,
                    const std::vector<std::string>& roles) {
  for (const std::string& role : roles.empty() ? framework.roles() : roles) {
    framework.suppressed_roles.erase(role);
    allocator_->Revive(framework.id, role);
  }
  Poke();
}

void Offers::Suppress(Framework& framework,
                      const std::vector<std::string>& roles) {
  const std::vector<std::string> all = framework.roles();
  const std::set<std::string> known(all.begin(), all.end());
  for (const std::string& role : roles.empty() ? all : roles) {
    if (known.count(role) > 0) framework.suppressed_roles.insert(role);
  }
}

void Offers::Rescind(const std::string& offer_id) {
  const Offer* offer = context_.cluster.FindOffer(offer_id);
  if (offer == nullptr) return;
  SendRescind(*context_.cluster.FindFramework(offer->framework_id), offer_id);
  Discard(offer_id);
}

void Offers::RescindAll(Agent& agent) {
  const std::set<std::string> ids = agent.offers;
  for (const std::string& id : ids) Rescind(id);
}

void Offers::RescindAll() {
  std::vector<std::string> ids;
  for (const auto& [id, offer] : context_.cluster.offers()) ids.push_back(id);
  for (const std::string& id : ids) Rescind(id);
}

void Offers::Discard(const std::string& offer_id) {
  context_.cluster.RemoveOffer(offer_id);
}

void Offers::DiscardAll(Framework& framework) {
  const std::set<std::string> ids = framework.offers;
  for (const std::string& id : ids) Discard(id);
}

void Offers::RescindForeign(Framework& framework) {
  const std::vector<std::string> all = framework.roles();
  const std::set<std::string> known(all.begin(), all.end());
  const std::set<std::string> ids = framework.offers;
  for (const std::string& id : ids) {
    if (known.count(context_.cluster.FindOffer(id)->role) == 0) Rescind(id);
  }
  allocator_->KeepRoles(framework.id, known);
}

size_t Offers::refusals() const { return allocator_->refusals(); }

void Offers::Forget(const Framework& framework) {
  allocator_->ForgetFramework(framework.id);
}

void Offers::Forget(const Agent& agent) {
  allocator_->RemoveSupply(agent.id);
  allocator_->ForgetAgent(agent.id);
}

}  // namespace quorate::master
