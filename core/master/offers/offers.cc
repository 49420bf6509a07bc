#include "core/master/offers/offers.h"

#include <glog/logging.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/logging.h"
#include "core/base/mutation.h"
#include "core/master/allocator/allocator.h"
#include "core/master/allocator/quota_book.h"
#include "core/master/offers/constraints.h"
#include "core/master/offers/whitelist.h"
#include "core/master/state/agent_attributes.h"
#include "core/master/state/events.h"
#include "core/master/state/subscriber.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/volumes/inquiry_channel.h"

namespace quorate::master {
namespace {

using mesos::v1::FrameworkInfo;
using mesos::v1::scheduler::Call;
using mesos::v1::scheduler::Event;

// A sustained stream of changes causes one allocation per kRest, so that the
// resources of many tasks that end together are offered together. The few
// allocations that a single launch needs do not wait.
constexpr io::Duration kRest = std::chrono::milliseconds(5);
constexpr int kBurst = 8;
// For an allocation while every framework has suppressed its offers.
constexpr io::Duration kRestWithoutDemand = kRest / 10;

constexpr char kRuns[] = "allocator/mesos/allocation_runs";
constexpr char kRunTime[] = "allocator/mesos/allocation_run_ms";
constexpr char kRunLatency[] = "allocator/mesos/allocation_run_latency_ms";

double ToMilliseconds(io::Duration duration) {
  return std::chrono::duration<double, std::milli>(duration).count();
}

allocator::Minimums MinimumsOf(const MasterOptions& options) {
  allocator::Minimums minimums;
  for (const auto& amounts : options.min_allocatable_resources) {
    minimums.emplace_back();
    for (const auto& [name, millis] : amounts)
      minimums.back().Add(name, millis);
  }
  return minimums;
}

allocator::Minimums MinimumsOf(const mesos::v1::OfferFilters& filters) {
  allocator::Minimums minimums;
  for (const auto& amounts : filters.min_allocatable_resources().quantities()) {
    minimums.emplace_back();
    for (const auto& entry : amounts.quantities()) {
      minimums.back().Add(
          entry.first,
          ToMillis(std::min(entry.second.value(), Resources::kMaxScalar)));
    }
  }
  return minimums;
}

bool IsRemote(const Agent& agent, const MasterOptions& options) {
  const mesos::v1::DomainInfo& domain = agent.info.domain();
  return domain.has_fault_domain() && !options.region.empty() &&
         domain.fault_domain().region().name() != options.region;
}

// An agent with a full disk takes no launches. Its dynamic reservations and
// volumes are still offered, so that frameworks can destroy them to make space.
Resources Offerable(const Agent& agent) {
  if (!agent.full_disk) return Cluster::Available(agent);
  return Cluster::Available(agent).Select([](const mesos::v1::Resource& each) {
    return each.disk().has_persistence() ||
           (!each.reservations().empty() &&
            each.reservations().rbegin()->type() ==
                mesos::v1::Resource::ReservationInfo::DYNAMIC);
  });
}

}  // namespace

Offers::Offers(Context& context)
    : context_(context),
      allocator_(
          std::make_unique<allocator::Allocator>(allocator::Allocator::Options{
              .interval = context.options.allocation_interval,
              .minimums = MinimumsOf(context.options)})),
      reoffer_backoff_(kRest, context.options.allocation_interval) {
  AddMetrics();
  context_.cluster.OnAvailable([this] {
    if (!is_declining_unfiltered_) Poke();
  });
  if (context.options.whitelist.empty()) return;
  whitelist_ = std::make_unique<Whitelist>(
      context.environment, context.options.whitelist, [this] {
        seen_changes_ = 0;  // Any agent's supply may have changed.
        Poke();
      });
}

Offers::~Offers() = default;

void Offers::AddMetrics() {
  metrics::Metrics& metrics = context_.metrics;
  metrics.AddCounter(kRuns, "Allocation cycles.");
  // Monitors take a constant count for a stalled allocator, so each reading
  // makes an idle one run.
  metrics.BeforeSnapshot([this] {
    if (started_) RunWithin(context_.options.allocation_interval);
  });
  metrics.AddTimer(kRunTime, "The duration of an allocation cycle.");
  metrics.AddTimer(kRunLatency,
                   "The time from a change to the allocation that it causes.");
  metrics.AddFamily(
      "allocator/mesos/offer_filters/roles/{role}/active",
      metrics::Kind::kGauge, "Offer filters of the role.",
      [this](const metrics::Metrics::Emit& emit) {
        for (const auto& [role, count] : allocator_->FiltersByRole()) {
          emit({role}, static_cast<double>(count));
        }
      });
}

void Offers::Start() {
  started_ = true;
  Run();
}

void Offers::Poke() {
  if (!started_) return;
  if (!poke_time_) poke_time_ = context_.clock().Now();
  reoffer_backoff_.Reset();
  RunWithin(io::Duration::zero());
}

void Offers::RunWithin(io::Duration delay) {
  const io::Instant now = context_.clock().Now();
  const io::Instant due = std::max(now + delay, rested_ - (kBurst - 1) * kRest);
  if (due >= next_run_) return;
  next_run_ = due;
  timer_ = context_.clock().RunAfter(due - now, [this] { Run(); });
}

void Offers::SetWeight(const std::string& role, double weight) {
  allocator_->SetWeight(role, weight);
  Poke();
}

void Offers::SetQuota(const std::string& role, const allocator::Quota& quota) {
  allocator_->SetQuota(role, quota);
  Poke();
}

void Offers::PauseQuotaRoles(bool paused) {
  pauses_quota_roles_ = paused;
  Poke();
}

bool Offers::IsPaused(const std::string& role) const {
  return pauses_quota_roles_ &&
         context_.registry->state().quotas().contains(
             std::string(allocator::TopLevel(role))) &&
         !Mutated(NamedBug("master.quota_ignores_missing_agents"));
}

void Offers::Run() {
  const io::Instant start = context_.clock().Now();
  const std::vector<allocator::Demand> demands = Demands();
  rested_ =
      std::max(rested_, start) + (demands.empty() ? kRestWithoutDemand : kRest);
  ++context_.metrics.AddCounter(kRuns);
  context_.metrics.AddTimer(kRunLatency)
      .Record(ToMilliseconds(start - poke_time_.value_or(start)));
  poke_time_.reset();
  next_run_ = io::Instant::max();
  std::map<std::string, std::vector<const Offer*>> made;  // By framework.
  UpdateSupplies();
  for (allocator::Grant& grant :
       allocator_->Run(demands, context_.clock().Now())) {
    const Offer& offer = Make(std::move(grant));
    made[offer.framework_id].push_back(&offer);
  }
  // The allocator knows what it has granted.
  seen_changes_ = context_.cluster.changes();
  for (const auto& [framework_id, offers] : made) {
    Send(*context_.cluster.FindFramework(framework_id), offers);
  }
  context_.metrics.AddTimer(kRunTime).Record(
      ToMilliseconds(context_.clock().Now() - start));
  // A new demand calls Poke, so without one only filters need another run.
  const io::Duration interval = context_.options.allocation_interval;
  if (!demands.empty() || pauses_quota_roles_) {
    RunWithin(interval);
  } else if (allocator_->refusals() > 0) {
    RunWithin(std::max(interval, allocator_->next_filter_end() - start));
  }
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
    // The resources in use on a disconnected agent still count towards the
    // shares of their holders.
    const bool gives =
        agent->connected() && !agent->suspected && IsWhitelisted(*agent) &&
        !withheld_.contains(agent->id) &&
        (!agent->deactivated || Mutated(Bug::kDrainedAgentOffered));
    allocator_->SetSupplyFrom(
        {.agent_id = agent->id,
         .available = gives ? Offerable(*agent) : Resources(),
         .has_gpus = agent->total.Scalar("gpus") > 0,
         .total = agent->total,
         .held = agent->held,
         .is_remote = IsRemote(*agent, context_.options)});
  }
  seen_changes_ = cluster.changes();
}

std::vector<allocator::Demand> Offers::Demands() const {
  std::vector<allocator::Demand> demands;
  for (const auto& [id, framework] : context_.cluster.frameworks()) {
    if (!framework->connected()) continue;
    if (framework->reregistered_time && Mutated(Bug::kReturnedUnserved)) {
      continue;
    }
    for (std::string& role : framework->roles()) {
      if (framework->suppressed_roles.count(role) > 0 || IsPaused(role))
        continue;
      demands.push_back(DemandOf(*framework, std::move(role)));
    }
  }
  return demands;
}

allocator::Demand Offers::DemandOf(const Framework& framework,
                                   std::string role) const {
  using Capability = FrameworkInfo::Capability;
  allocator::Demand demand{
      .framework_id = framework.id,
      .role = std::move(role),
      .takes_gpus = framework.Has(Capability::GPU_RESOURCES),
      .takes_remote = framework.Has(Capability::REGION_AWARE),
      .takes_refinements = framework.Has(Capability::RESERVATION_REFINEMENT)};
  const auto roles = requirements_.find(framework.id);
  if (roles == requirements_.end()) return demand;
  const auto own = roles->second.find(demand.role);
  if (own != roles->second.end()) demand.requirements = own->second;
  return demand;
}

bool Offers::IsWhitelisted(const Agent& agent) const {
  return whitelist_ == nullptr || whitelist_->Allows(agent.info.hostname());
}

const allocator::Allocator& Offers::CurrentAllocator() {
  UpdateSupplies();
  return *allocator_;
}

void Offers::SetRequirements(
    Framework& framework,
    const mesos::v1::scheduler::OfferConstraints& constraints) {
  auto predicates = CompileConstraints(constraints, framework.info);
  CHECK(predicates.ok()) << predicates.status();
  framework.offer_constraints.reset();
  if (!predicates->empty()) {
    framework.offer_constraints =
        std::make_shared<mesos::v1::scheduler::OfferConstraints>(constraints);
  }
  context_.cluster.Notify(&ClusterObserver::OnFrameworkChanged, framework);
  requirements_.erase(framework.id);
  const auto& filters = framework.info.offer_filters();
  for (const std::string& role : framework.roles()) {
    allocator::Requirements own;
    if (const auto filter = filters.find(role);
        filter != filters.end() &&
        filter->second.has_min_allocatable_resources()) {
      own.minimums = MinimumsOf(filter->second);
    }
    if (auto predicate = predicates->extract(role); !predicate.empty()) {
      own.accepts = [this, holds = std::move(predicate.mapped())](
                        const std::string& agent_id) {
        const Agent* agent = context_.cluster.FindAgent(agent_id);
        return agent != nullptr && holds(agent->info);
      };
    }
    if (!own.minimums && !own.accepts) continue;
    requirements_[framework.id][role] =
        std::make_shared<allocator::Requirements>(std::move(own));
  }
}

void Offers::OfferToVolumeReader(const std::string& framework_id,
                                 const std::string& request) {
  const std::pair<std::string, std::string> words =
      absl::StrSplit(request, ' ');
  const auto& [agent_id, role] = words;
  Framework& framework = *context_.cluster.FindFramework(framework_id);
  const Agent* agent = context_.cluster.FindAgent(agent_id);
  // An agent that is still draining would kill the task.
  if (!started_ || !framework.connected() || agent == nullptr ||
      !agent->connected() || agent->suspected || !IsWhitelisted(*agent) ||
      withheld_.contains(agent_id) || IsPaused(role) ||
      (!agent->deactivated && !agent->full_disk) ||
      (agent->drain_info &&
       agent->drain_info->state() == mesos::v1::DRAINING) ||
      std::ranges::count(framework.roles(), role) == 0 ||
      std::ranges::any_of(agent->offers, [](const std::string& id) {
        return id.ends_with(volumes::kReaderOfferSuffix);
      }))
    return;
  // No role's guarantee counts on such an agent, so only the limits apply.
  allocator::Scalars most = {{"cpus", 100}, {"mem", 64'000}};
  const std::string top(allocator::TopLevel(role));
  const auto& quotas = context_.registry->state().quotas();
  if (const auto quota = quotas.find(top); quota != quotas.end()) {
    allocator::Scalars used = CurrentAllocator().Consumption(top);
    for (const auto& limit : quota->second.limits()) {
      const std::string& name = limit.resource();
      if (!most.contains(name)) continue;
      most[name] = std::min(most[name], limit.thousandths() - used[name]);
      if (most[name] <= 0) return;
    }
  }
  allocator::Grant grant;
  grant.framework_id = framework_id;
  grant.agent_id = agent_id;
  grant.role = role;
  grant.resources = Cluster::Available(*agent)
                        .Unreserved()
                        .Select([](const mesos::v1::Resource& each) {
                          return each.name() == "cpus" ||
                                 each.name() == "mem" || each.name() == "ports";
                        })
                        .AtMost(most);
  if (!grant.resources.empty())
    Send(framework, {&Make(std::move(grant), volumes::kReaderOfferSuffix)});
}

Offer& Offers::Make(allocator::Grant grant, const char* id_suffix) {
  Offer offer;
  offer.id = absl::StrCat(context_.id(), "-O", next_offer_++, id_suffix);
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
  FillUrl(context_, agent, proto.mutable_url());
  if (agent.unavailability)
    *proto.mutable_unavailability() = *agent.unavailability;
  FillAttributes(context_, agent.id, agent.info, proto.mutable_attributes());
  if (agent.info.has_domain()) *proto.mutable_domain() = agent.info.domain();

  offer.resources.ToProto(
      proto.mutable_resources(),
      framework.Has(FrameworkInfo::Capability::RESERVATION_REFINEMENT)
          ? Resources::Form::kRefined
          : Resources::Form::kClassic);
  // Frameworks such as Spark use resources in the order of the offer.
  std::stable_partition(proto.mutable_resources()->pointer_begin(),
                        proto.mutable_resources()->pointer_end(),
                        [](const mesos::v1::Resource* resource) {
                          return resource->reservations_size() > 0 ||
                                 resource->role() != "*";
                        });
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
  const double seconds = call.filters().refuse_seconds();
  is_declining_unfiltered_ =
      allocator::FilterDuration(seconds) == io::Duration::zero();
  for (const mesos::v1::OfferID& id : call.offer_ids()) {
    const Offer* offer = context_.cluster.FindOffer(id.value());
    if (offer == nullptr || offer->framework_id != framework.id) continue;
    Refuse(*offer, offer->resources, seconds);
    Discard(id.value());
  }
  if (std::exchange(is_declining_unfiltered_, false) && started_) {
    RunWithin(reoffer_backoff_.Next());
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

void Offers::Reconsider(Agent& agent) {
  RescindAll(agent);
  allocator_->ForgetAgent(agent.id);
  context_.cluster.NoteChange(agent);
  Poke();
}

void Offers::Withhold(Agent& agent, io::Duration time) {
  if (!withheld_.contains(agent.id)) Reconsider(agent);
  withheld_[agent.id] = context_.clock().RunAfter(time, [this, id = agent.id] {
    if (Agent* back = context_.cluster.FindAgent(id)) Reconsider(*back);
    withheld_.erase(withheld_.find(id));
  });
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
  framework.inverse_offers.clear();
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
  requirements_.erase(framework.id);
}

void Offers::Forget(const Agent& agent) {
  allocator_->RemoveSupply(agent.id);
  allocator_->ForgetAgent(agent.id);
}

}  // namespace quorate::master
