#include "core/marathon/engine/agents/network_publisher.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "core/base/mutation.h"
#include "core/marathon/engine/private_messages.h"
#include "core/marathon/spec/encoding.h"
#include "core/marathon/spec/policy.h"
#include "core/overlay/addresses.h"
#include "core/overlay/names.h"
#include "core/overlay/overlay.pb.h"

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

// The names of an earlier version last as long as its instances.
std::optional<overlay::Service> OverlayServiceOf(const State& state,
                                                 const std::string& id,
                                                 bool was_published) {
  const Workload* workload = state.FindWorkload(id);
  if (workload == nullptr) return std::nullopt;
  std::map<Version, const RunSpec*> specs;
  const auto add = [&specs](const RunSpecPtr& spec) {
    if (!spec || !IsOnClusterNetwork(*spec)) return false;
    specs[spec->last_config_change_at] = spec.get();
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
  for (const NetworkSpec& network : specs.rbegin()->second->networks) {
    service.add_networks(network.name);
  }
  std::set<std::string> names;
  for (const auto& [version, spec] : specs) AddOverlayNames(*spec, names);
  service.mutable_names()->Add(names.begin(), names.end());
  return service;
}

}  // namespace

std::pair<int, uint32_t> NetworkPublisher::StateOf(const Instance& instance) {
  if (!IsOnClusterNetwork(*instance.spec)) return {};
  return {static_cast<int>(BackendRankOf(instance)),
          OverlayAddressOf(instance).value_or(0)};
}

void NetworkPublisher::Flush() {
  // Serialized messages can be merged by concatenation.
  std::string batch;
  for (const std::string& id : std::exchange(touched_, {})) {
    overlay::Publication change;
    if (auto service =
            OverlayServiceOf(context_.state, id, published_.contains(id))) {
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

void NetworkPublisher::PublishAll(bool asked) {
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
  Call call = PrivateMessage(kToMaster, overlay::kPublicationId, publication);
  calls_.Send(std::move(call), [this](const absl::Status& answer) {
    if (answer.ok()) return;
    LOG(WARNING) << "the master refused the services of the cluster network: "
                 << answer.message();
    retry_ = context_.clock.RunAfter(kPublicationRetry,
                                     [this] { PublishAll(/*asked=*/true); });
  });
}

}  // namespace quorate::marathon
