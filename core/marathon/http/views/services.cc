#include "core/marathon/http/views/services.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/names.h"
#include "core/definitions/spec/policy.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/rules/handovers.h"
#include "core/marathon/http/views/tasks.h"
#include "core/marathon/state/ports.h"
#include "core/marathon/state/replicas.h"
#include "core/network/discovery/service.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon {
namespace {

// An instance as load balancers and name servers are told of it.
struct ListedInstance {
  const Instance* instance = nullptr;
  absl::string_view state;
  bool restarting = false;  // See MayServeUnannounced.
};

bool IsInService(const Instance& instance) {
  return instance.condition() == Condition::kRunning ? !instance.decommissioned
                                                     : instance.MayStillServe();
}

absl::string_view StateOf(const Instance& instance) {
  if (instance.decommissioned) return "stopping";
  const std::optional<bool> healthy = instance.healthy();
  if (healthy == false) return "unhealthy";
  if (instance.suspicion != Suspicion::kNone) return "suspected";
  if (instance.awaits_readiness &&
      Mutated(NamedBug("marathon.uptime_withholds_traffic")))
    return "starting";
  return instance.PassesChecks() ? "serving" : "starting";
}

// An instance that lacks one of its predecessor's ports may serve the others.
bool MayListen(const Instance& instance) {
  return instance.awaits_ports && IsInService(instance) &&
         instance.healthy().value_or(!HasHealthChecks(*instance.spec));
}

// True if its host is restarting it, and a load balancer without Marathon may
// use it once its port opens. An open port proves no health, so an instance
// with checks is only the last resort. It never proves the role of a primary.
bool MayServeUnannounced(const Instance& instance, bool app_is_served) {
  const TaskProcess& process = instance.tasks.front().process;
  const App* app = instance.spec->app();
  if (process.restarts == 0 || app == nullptr || instance.decommissioned ||
      HasPrimaryCheck(*instance.spec))
    return false;
  if (app_is_served &&
      ((HasHealthChecks(*instance.spec) && !process.lacks_check) ||
       !app->readiness_checks.empty()))
    return false;
  return process.state == TaskProcess::State::kDown ||
         (process.is_up() && instance.awaits_readiness);
}

// The instances that may get connections to the app.
Instances RoutedInstancesOf(const State& state, const std::string& id) {
  const Workload* workload = state.FindWorkload(id);
  if (workload == nullptr || !RoutesToPrimary(workload->instances))
    return InstancesOf(state, id);
  const Instance* primary = PrimaryOf(workload->instances);
  return primary ? Instances{primary} : Instances();
}

// True if it works, and the order to stop it cannot reach its agent.
bool OutlastsItsKill(const Instance& instance) {
  return instance.decommissioned && instance.suspicion != Suspicion::kNone &&
         instance.condition() == Condition::kRunning && instance.PassesChecks();
}

// The running instances. If none is known to serve, those that only the master
// or Marathon has lost count as serving, since no address would be worse. Those
// that cannot be stopped yet are the last resort, unless the user wants none.
std::vector<ListedInstance> ListInstances(const RunSpec& app,
                                          const Instances& all) {
  // A primary serves to its end, since no other instance can take its clients.
  if (all.size() == 1 && all.front()->tasks.front().promoted_at)
    return {{all.front(), "serving"}};
  const bool in_doubt = std::ranges::none_of(all, [](const Instance* each) {
    return each->condition() == Condition::kRunning && Serves(*each) &&
           each->unanswered_probes == 0;
  });
  const bool needs_last_resort =
      app.instances > 0 && std::ranges::none_of(all, [](const Instance* each) {
        return each->condition() == Condition::kRunning &&
               each->suspicion == Suspicion::kNone &&
               (Serves(*each) || each->MayStillServe());
      });
  std::vector<ListedInstance> listed;
  for (const Instance* instance : all) {
    if (in_doubt && (instance->MayStillServe() || MayListen(*instance) ||
                     (needs_last_resort && OutlastsItsKill(*instance)))) {
      listed.push_back({instance, "serving"});
    } else if (instance->condition() == Condition::kRunning) {
      listed.push_back({instance, StateOf(*instance)});
    }
  }
  return listed;
}

// True if ListInstances can count only lost instances as serving.
bool IsInDoubt(const Instances& all) {
  return std::ranges::none_of(all, [](const Instance* each) {
    return each->condition() == Condition::kRunning &&
           each->suspicion == Suspicion::kNone &&
           (Serves(*each) || MayListen(*each));
  });
}

// The port of an instance that serves wanted[index]: the one with that service
// port, or else the one at the same position if it has only been renumbered.
std::optional<size_t> PortFor(const std::vector<int>& own,
                              const std::vector<int>& wanted, size_t index) {
  if (index < own.size() && own[index] == wanted[index]) return index;
  const auto same = std::ranges::find(own, wanted[index]);
  if (same != own.end()) return same - own.begin();
  if (index < own.size() && std::ranges::count(wanted, own[index]) == 0)
    return index;
  return std::nullopt;
}

// A pod has no service ports; its endpoints have unique names instead.
std::optional<size_t> PortNamed(const std::vector<BoundPort>& ports,
                                const std::string& name) {
  for (size_t i = 0; i < ports.size(); ++i) {
    if (ports[i].declared.name == name) return i;
  }
  return std::nullopt;
}

// The first health check that connects to ports[index], or null.
const HealthCheckSpec* HealthCheckOfPort(const RunSpec& spec,
                                         const DeclaredPort& port,
                                         size_t index) {
  if (const Pod* pod = spec.pod()) {
    const auto& check = pod->containers[port.task].health_check;
    return check && check->endpoint == port.name ? &*check : nullptr;
  }
  for (const HealthCheckSpec& check : spec.app()->health_checks) {
    if (check.protocol == HealthCheckSpec::Protocol::kCommand ||
        check.protocol == HealthCheckSpec::Protocol::kImage)
      continue;
    if (check.port ? *check.port == port.number
                   : std::cmp_equal(check.port_index.value_or(0), index)) {
      return &check;
    }
  }
  return nullptr;
}

void WritePortCheck(const HealthCheckSpec& check, answers::PortCheck& out) {
  out.set_protocol(std::string(NameOf(check.protocol, kHealthProtocolNames)));
  out.set_path(check.path);
  out.set_grace_period_seconds(check.grace_period_seconds);
  out.set_interval_seconds(check.interval_seconds);
  out.set_timeout_seconds(check.timeout_seconds);
  out.set_max_consecutive_failures(check.max_consecutive_failures);
}

// Null on the host's network, and without an IPv4 address.
const std::string* ContainerIpOf(const Instance& instance) {
  if (instance.spec->network_mode() == NetworkSpec::Mode::kHost) return nullptr;
  for (const std::string& ip : instance.tasks.front().ip_addresses) {
    if (!absl::StrContains(ip, ':')) return &ip;
  }
  return nullptr;
}

// Adds none for a container that has neither a host port nor an IPv4 address.
void AddEndpoint(const ListedInstance& listed, const BoundPort& port,
                 answers::ServicePort& out) {
  const Instance& instance = *listed.instance;
  const std::string* ip =
      port.host ? &instance.agent->ip : ContainerIpOf(instance);
  if (ip == nullptr) return;
  answers::Endpoint& endpoint = *out.add_endpoints();
  endpoint.set_task_id(instance.tasks.front().id);
  endpoint.set_ip(*ip);
  endpoint.set_port(port.host.value_or(port.container));
  endpoint.set_state(std::string(listed.state));
  if (listed.restarting) endpoint.set_restarting(true);
}

void WriteServiceInstance(const ListedInstance& listed,
                          answers::ServiceInstance& out) {
  const Instance* const instance = listed.instance;
  out.set_task_id(instance->tasks.front().id);
  out.set_state(std::string(listed.state));
  out.set_agent_ip(instance->agent->ip);
  out.set_listed(!instance->decommissioned &&
                 instance->suspicion == Suspicion::kNone &&
                 ListsAllRunning(*instance->spec));
  if (const std::string* ip = ContainerIpOf(*instance)) {
    out.set_container_ip(*ip);
    out.set_bridged(instance->spec->network_mode() ==
                    NetworkSpec::Mode::kBridge);
  }
  for (const BoundPort& port : BoundPorts(*instance)) {
    answers::BoundPort& item = *out.add_ports();
    item.set_name(port.declared.name);
    *item.mutable_protocols() = answers::Strings(port.declared.protocols);
    if (port.host) item.set_host_port(*port.host);
    item.set_container_port(port.container);
  }
}

void PutServicePorts(const RunSpec& app, const Instances& instances,
                     bool is_served, answers::List<answers::ServicePort>& out) {
  const std::vector<DeclaredPort> declared = DeclaredPorts(app);
  std::vector<int> wanted = ServicePorts(app);
  wanted.resize(declared.size());
  for (size_t i = 0; i < wanted.size(); ++i) {
    answers::ServicePort& item = *out.Add();
    item.set_service_port(wanted[i]);
    item.set_name(declared[i].name);
    item.set_protocol(absl::StrJoin(declared[i].protocols, ","));
    if (const auto* check = HealthCheckOfPort(app, declared[i], i))
      WritePortCheck(*check, *item.mutable_health_check());
  }
  for (ListedInstance& listed : ListInstances(app, instances)) {
    const Instance* const instance = listed.instance;
    listed.restarting =
        listed.state != "serving" && MayServeUnannounced(*instance, is_served);
    const std::vector<int> own = ServicePorts(*instance->spec);
    const std::vector<BoundPort> ports = BoundPorts(*instance);
    for (size_t i = 0; i < wanted.size(); ++i) {
      const std::optional<size_t> port =
          app.pod() ? PortNamed(ports, declared[i].name)
                    : PortFor(own, wanted, i);
      if (port) AddEndpoint(listed, ports[*port], out[i]);
    }
  }
}

// The instances whose definitions ask the same of a load balancer.
struct RoutedVersion {
  const RunSpec* spec = nullptr;
  Instances instances;
  discovery::Service service;
};

// Those of `app` and of the instances in service, the oldest first. Empty if
// all have the configuration of `app`.
std::vector<RoutedVersion> RoutedVersions(const RunSpec& app,
                                          const Instances& instances) {
  const auto key = [](const RunSpec& spec) {
    return std::pair(spec.config, SettingsVersionOf(spec));
  };
  std::map<std::pair<Version, Version>, RoutedVersion> configs;
  for (const Instance* instance : instances) {
    if (!IsInService(*instance)) continue;
    RoutedVersion& config = configs[key(*instance->spec)];
    config.spec = instance->spec.get();
    config.instances.push_back(instance);
  }
  configs[key(app)].spec = &app;
  std::vector<RoutedVersion> versions;
  if (configs.size() == 1) return versions;
  for (auto& entry : configs) {
    RoutedVersion& config = entry.second;
    config.service = ServiceOf(*config.spec);
    const auto same = std::ranges::find_if(versions, [&](const auto& other) {
      return other.service.labels == config.service.labels &&
             other.service.ports == config.service.ports;
    });
    if (same == versions.end()) {
      versions.push_back(std::move(config));
    } else {
      same->instances.insert(same->instances.end(), config.instances.begin(),
                             config.instances.end());
    }
  }
  return versions;
}

}  // namespace

bool Serves(const Instance& instance) { return StateOf(instance) == "serving"; }

void PutServiceInstances(const State& state, const RunSpec& app,
                         answers::Service& out) {
  out.set_embeds_instances(true);
  for (const ListedInstance& listed :
       ListInstances(app, RoutedInstancesOf(state, app.id)))
    WriteServiceInstance(listed, *out.add_instances());
}

void WriteService(const State& state, const RunSpec& app,
                  answers::Service& out) {
  const Instances instances = RoutedInstancesOf(state, app.id);
  const bool is_served = std::ranges::any_of(
      instances,
      [](const Instance* each) { return IsInService(*each) && Serves(*each); });
  out.set_id(app.id);
  answers::AddEntries(app.labels, *out.mutable_labels());
  out.set_claims_since(std::chrono::floor<std::chrono::milliseconds>(
                           app.claims_since.time_since_epoch())
                           .count());
  for (const auto& [claim, since] : app.contested_claims) {
    answers::NumberEntry& entry = *out.add_contested_claims();
    entry.set_key(claim);
    entry.set_value(since.time_since_epoch() / std::chrono::milliseconds(1));
  }
  PutServicePorts(app, instances, is_served, *out.mutable_ports());
  out.set_gets_every_client(PoliciesOf(app).gets_every_client);
  const Workload& workload = *state.FindWorkload(app.id);
  if (!workload.deployment_id.empty() && PoliciesOf(app).must_answer)
    out.set_deploying(FormatTimestamp(app.version));
  // While another service is to get a route, each instance also stands for the
  // definition that has it.
  std::deque<Instance> doubles;
  Instances routed = instances;
  if (const RunSpecPtr kept = DefinitionWithKeptRoutes(state, workload)) {
    for (const Instance* each : instances) {
      if (each->spec->version == kept->version) continue;
      doubles.emplace_back(*each).spec = kept;
      routed.push_back(&doubles.back());
    }
  }
  const std::vector<RoutedVersion> versions = RoutedVersions(app, routed);
  if (versions.size() < 2 || Mutated(NamedBug("marathon.newest_routes_only")))
    return;
  for (const RoutedVersion& version : versions) {
    answers::ServiceVersion& item = *out.add_versions();
    answers::AddEntries(version.service.labels, *item.mutable_labels());
    item.set_in_doubt(IsInDoubt(version.instances));
    PutServicePorts(*version.spec, version.instances, is_served,
                    *item.mutable_ports());
  }
}

RunSpecPtr PublishedDefinition(const State& state, const Workload& workload) {
  if (RunSpecPtr spec = state.catalog.FindSpec(workload.id)) return spec;
  const bool serves = std::ranges::any_of(
      workload.instances.all(),
      [](const auto& entry) { return IsInService(entry.second); });
  return serves ? workload.active : nullptr;
}

}  // namespace quorate::marathon
