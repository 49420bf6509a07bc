#include "core/marathon/engine/agents/network_publisher.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/networking.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/service_policies.h"
#include "core/marathon/engine/agents/instance_names.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/state/replicas.h"
#include "core/network/addresses/addresses.h"
#include "core/network/addresses/names.h"
#include "core/network/addresses/public_address.h"
#include "core/network/overlay/overlay.pb.h"

namespace quorate::marathon {
namespace {

constexpr size_t kMaxPublicationBytes = 256 << 10;
constexpr io::Duration kPublicationRetry = std::chrono::seconds(5);

// Connections go to the instances of the first rank that has any.
enum class BackendRank {
  kServing,
  kUnproven,  // It has no checks and is new, so it may not listen yet.
  kDraining,
  kInDoubt,
  kStarting,  // Or unhealthy.
  kNone,
};

BackendRank BackendRankOf(const Instance& instance) {
  using enum BackendRank;
  const bool running = instance.condition() == Condition::kRunning;
  if (instance.decommissioned &&
      !Mutated(NamedBug("network.stopping_instances_serve"))) {
    return running && instance.PassesChecks() ? kDraining : kNone;
  }
  if (instance.condition() > Condition::kRunning ||
      instance.suspicion != Suspicion::kNone) {
    return instance.MayStillServe() ? kInDoubt : kNone;
  }
  if (!running || !instance.PassesChecks()) return kStarting;
  return instance.awaits_readiness && !instance.healthy() ? kUnproven
                                                          : kServing;
}

std::optional<overlay::Address> OverlayAddressOf(const Instance& instance) {
  for (const Task& task : instance.tasks) {
    if (!task.ip_addresses.empty())
      return overlay::ParseAddress(task.ip_addresses.front());
  }
  return std::nullopt;
}

void AddOverlayNames(const RunSpec& spec, std::set<std::string>& names) {
  for (const NetworkSpec& network : spec.networks) {
    for (const std::string& name :
         overlay::NamesOn(network.name, spec.id, AliasesOn(network))) {
      names.insert(name);
    }
  }
}

void RouteToPrimary(const InstanceSet& instances, overlay::Service& service) {
  service.set_exclusive(true);
  service.clear_backends();
  if (const Instance* primary = PrimaryOf(instances)) {
    if (const auto address = OverlayAddressOf(*primary))
      service.add_backends(*address);
  }
}

// Scaling and new settings take effect without a launch, so this reads the
// latest definition, and not that of an instance.
void ChooseAddresses(const RunSpec& spec, overlay::Service& service) {
  if (NamesInstances(spec)) return service.set_names_instances(true);
  if (PoliciesOf(spec).calls_from_its_address && IsReplicated(spec) &&
      spec.instances <= 1 && !HasPrimaryCheck(spec) &&
      NetworkOwnerOf(spec).empty())
    service.set_single(true);
}

// The names of an earlier version last as long as its instances.
std::optional<overlay::Service> OverlayServiceOf(const State& state,
                                                 const std::string& id,
                                                 bool was_published) {
  const Workload* workload = state.FindWorkload(id);
  if (workload == nullptr) return std::nullopt;
  std::map<Version, const RunSpec*> specs;
  const auto add = [&specs](const RunSpecPtr& spec) {
    if (!spec || !IsOnClusterNetwork(*spec)) return false;
    specs[spec->config] = spec.get();
    return true;
  };
  add(state.catalog.FindSpec(id));
  add(workload->active);
  if (specs.empty() && !was_published) return std::nullopt;
  overlay::Service service;
  BackendRank best = BackendRank::kStarting;
  for (const auto& [key, instance] : workload->instances.all()) {
    const std::optional<overlay::Address> address = OverlayAddressOf(instance);
    if (!add(instance.spec) || !address) continue;
    const BackendRank rank = BackendRankOf(instance);
    if (rank < best) service.clear_backends();
    best = std::min(best, rank);
    if (rank == best &&
        std::cmp_less(service.backends_size(), overlay::kMaxInstances))
      service.add_backends(*address);
    if (rank != BackendRank::kNone && !instance.decommissioned &&
        std::cmp_less(service.instances_size(), overlay::kMaxInstances))
      service.add_instances(*address);
  }
  if (specs.empty()) return std::nullopt;
  service.set_id(id);
  AddInstanceNames(*workload, service);
  const RunSpecPtr latest =
      workload->active ? workload->active : state.catalog.FindSpec(id);
  ChooseAddresses(latest ? *latest : *specs.rbegin()->second, service);
  for (const auto& [published, target] :
       PublishedUdpPortsOf(*specs.rbegin()->second)) {
    overlay::Service::UdpPort& port = *service.add_udp_ports();
    port.set_published(published);
    port.set_target(target);
  }
  if (RoutesToPrimary(workload->instances))
    RouteToPrimary(workload->instances, service);
  for (const NetworkSpec& network : specs.rbegin()->second->networks) {
    service.add_networks(network.name);
  }
  std::set<std::string> names;
  for (const auto& [version, spec] : specs) AddOverlayNames(*spec, names);
  service.mutable_names()->Add(names.begin(), names.end());
  return service;
}

// Separates the id of an app from an index, and occurs in no id.
constexpr char kReplicaMark[] = "#";

// The host name of a replica's container, if it differs from the others'.
std::string OwnHostnameOf(const RunSpec& spec, int index) {
  if (!UsesTemplates(spec) || !spec.app() || !spec.app()->container) return "";
  for (const auto& [key, value] : spec.app()->container->parameters) {
    if (key == "hostname" && absl::StrContains(value, kSlotTemplate))
      return absl::StrReplaceAll(value, {{kSlotTemplate, absl::StrCat(index)}});
  }
  return "";
}

// A replica has its address before it runs and while it is unhealthy, because
// the members of a database must meet in order to become healthy.
overlay::Service ReplicaServiceOf(const Workload& workload, const RunSpec& spec,
                                  int index) {
  overlay::Service service;
  service.set_id(absl::StrCat(spec.id, kReplicaMark, index));
  for (const NetworkSpec& network : spec.networks) {
    service.add_networks(network.name);
    for (const std::string& name :
         overlay::NamesOn(network.name, ReplicaName(spec.id, index),
                          OwnHostnameOf(spec, index))) {
      if (overlay::IsServiceName(name)) service.add_names(name);
    }
  }
  service.set_exclusive(true);
  if (NamesInstances(spec)) service.set_names_instances(true);
  std::map<BackendRank, overlay::Address> ranked;
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.index != index || instance.address_reused ||
        !IsOnClusterNetwork(*instance.spec))
      continue;
    if (const auto address = OverlayAddressOf(instance))
      ranked.emplace(BackendRankOf(instance), *address);
  }
  if (!ranked.empty()) {
    service.add_backends(ranked.begin()->second);
    service.add_instances(ranked.begin()->second);
  }
  return service;
}

using ServicesById = std::map<std::string, std::optional<overlay::Service>>;

void AddReplicaServices(const State& state, const std::string& id,
                        ServicesById& services) {
  const Workload* workload = state.FindWorkload(id);
  if (workload == nullptr) return;
  const RunSpecPtr spec =
      workload->active ? workload->active : state.catalog.FindSpec(id);
  if (!spec || !IsIndexed(*spec) || !IsReplicated(*spec) ||
      !IsOnClusterNetwork(*spec))
    return;
  int count = spec->instances;
  for (const auto& [key, instance] : workload->instances.all())
    count = std::max(count, instance.index);
  for (int index = 1; index <= std::min(count, kMaxReplicas); ++index) {
    // An app of that name has precedence.
    if (state.FindWorkload(ReplicaName(id, index))) continue;
    const overlay::Service service = ReplicaServiceOf(*workload, *spec, index);
    services[service.id()] = service;
  }
}

}  // namespace

std::pair<int, uint32_t> NetworkPublisher::StateOf(const Instance& instance) {
  if (!IsOnClusterNetwork(*instance.spec)) return {};
  return {static_cast<int>(BackendRankOf(instance)),
          OverlayAddressOf(instance).value_or(0)};
}

void NetworkPublisher::Flush() {
  // An id without a value has no service any longer.
  ServicesById services;
  std::set<std::string> apps;
  for (const std::string& id : std::exchange(touched_, {})) {
    services[id] =
        OverlayServiceOf(context_.state, id, published_.contains(id));
    apps.insert(id);
    // The app /db-2 takes its name from a replica of /db, or gives it back.
    if (absl::ascii_isdigit(id.back()))
      apps.insert(id.substr(0, id.rfind('-')));
  }
  for (const std::string& id : apps) {
    const std::string prefix = id + kReplicaMark;
    for (auto it = published_.lower_bound(prefix);
         it != published_.end() && it->first.starts_with(prefix); ++it)
      services.try_emplace(it->first);
    AddReplicaServices(context_.state, id, services);
  }
  // Serialized messages can be merged by concatenation.
  std::string batch;
  for (auto& [id, service] : services) {
    overlay::Publication change;
    if (service) {
      const std::string bytes = service->SerializeAsString();
      if (std::exchange(published_[id], bytes) == bytes) continue;
      *change.add_services() = *std::move(service);
    } else if (const auto old = published_.extract(id);
               old && !old.mapped().empty()) {
      change.add_removed(id);
    }
    change.AppendToString(&batch);
    if (batch.size() >= kMaxPublicationBytes) Send(std::exchange(batch, ""));
  }
  if (!batch.empty()) Send(batch);
}

void NetworkPublisher::NoteCaller(const std::string& ip) {
  if (!overlay::IsPublicAddress(ip)) return;
  overlay::Publication publication;
  publication.set_caller(overlay::ParseAddress(ip).value_or(0));
  Send(publication.SerializeAsString());
}

void NetworkPublisher::PublishAll(bool asked) {
  NoteCaller(context_.options.own_ip);
  for (auto& [id, bytes] : published_) bytes.clear();
  for (const auto& [id, workload] : context_.state.workloads) {
    published_[id].clear();
    Touch(id);
  }
  Flush();
  if (published_.empty() && !asked) return;
  overlay::Publication list;
  list.set_complete(true);
  for (const auto& [id, bytes] : published_) list.add_all(id);
  Send(list.SerializeAsString());
}

void NetworkPublisher::Send(const std::string& publication) {
  mesos::v1::scheduler::Call call =
      PrivateMessage(kToMaster, overlay::kPublicationId, publication);
  calls_.Send(std::move(call), [this](const absl::Status& answer) {
    if (answer.ok()) return;
    LOG(WARNING) << "the master refused the services of the cluster network: "
                 << answer.message();
    retry_ = context_.clock.RunAfter(kPublicationRetry,
                                     [this] { PublishAll(/*asked=*/true); });
  });
}

}  // namespace quorate::marathon
