#include "core/agent/networks/network_step.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/networks/cluster_attachment.h"
#include "core/agent/networks/cni.h"
#include "core/agent/networks/default_dns.h"
#include "core/agent/overlay/overlay_member.h"
#include "core/base/json/value.h"
#include "core/network/addresses/names.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"

namespace quorate::agent {
namespace {

using mesos::v1::NetworkInfo;
using Command = io::CniCall::Command;
using Kind = ContainerConfig::Kind;

constexpr char kCannotJoinCluster[] = "Cannot join the cluster network";

// The start of the executor's container id, which is a UUID.
std::string DefaultHostname(const std::string& id) {
  constexpr size_t kLength = 13;
  return id.substr(0, std::min(kLength, id.find('.')));
}

std::vector<Launch*> OwnersFirst(std::vector<Launch*> launches) {
  std::ranges::stable_partition(launches, [](const Launch* launch) {
    const absl::StatusOr<NetworkPlan> plan = PlanNetworks(launch->config);
    return plan.ok() && plan->own_namespace;
  });
  return launches;
}

bool IsKeptFromMetadata(const NetworkPlan& plan) {
  return !plan.networks.empty() &&
         std::ranges::count(plan.networks.front().labels().labels(),
                            overlay::kNoMetadataLabel,
                            &mesos::v1::Label::key) > 0;
}

std::string ExecutorOfSandbox(absl::string_view sandbox) {
  sandbox = sandbox.substr(0, sandbox.rfind("/runs/"));
  return std::string(sandbox.substr(sandbox.rfind('/') + 1));
}

std::vector<overlay::Address> Ipv4AddressesAmong(
    const std::vector<std::string>& texts) {
  std::vector<overlay::Address> addresses;
  for (const std::string& text : texts) {
    if (const auto address = overlay::ParseAddress(text))
      addresses.push_back(*address);
  }
  return addresses;
}

// CNI's bridge plugin lists the bridge, the host's end and the container's end.
overlay::BridgePorts BridgePortsOf(const NetworkRecord& record) {
  overlay::BridgePorts ports;
  for (const NetworkRecord::Attachment& each : record.attachments()) {
    if (each.plugins().empty() || each.plugins(0).type() != "bridge") continue;
    const auto result = json::Parse(each.result()).value_or(json::Value());
    const auto& links = result["interfaces"].items();
    const auto addresses = Ipv4AddressesAmong(AddressesOf(each.result()));
    if (links.size() > 1 && !addresses.empty())
      ports.emplace(links[1]["name"].AsString(), addresses.front());
  }
  return ports;
}

}  // namespace

NetworkStep::NetworkStep(io::Environment& environment,
                         const ProvisioningOptions& options,
                         std::unique_ptr<io::ContainerNetworks> backend)
    : NetworkStep(environment, options, std::move(backend), nullptr) {}

NetworkStep::~NetworkStep() = default;

NetworkStep::NetworkStep(io::Environment& environment,
                         const ProvisioningOptions& options,
                         std::unique_ptr<io::ContainerNetworks> backend,
                         std::unique_ptr<io::HostNetwork> host)
    : backend_(std::move(backend)),
      files_(*backend_, options),
      default_dns_(options.networks.default_dns),
      addresses_dir_(options.work_dir + "/provisioner/addresses"),
      overlay_(host ? std::make_unique<OverlayMember>(environment, options,
                                                      std::move(host))
                    : nullptr),
      plugins_(environment.clock(), *backend_),
      queue_(environment, "networks") {}

absl::Status NetworkStep::Check(const ContainerConfig& config) const {
  const absl::StatusOr<NetworkPlan> plan = PlanNetworks(config);
  if (plan.ok() && plan->own_namespace && config.kind == Kind::kDebug) {
    return absl::InvalidArgumentError(
        "A debug container runs in the network of its parent");
  }
  if (plan.ok() && !plan->cluster_networks.empty() && overlay_ == nullptr)
    return absl::UnimplementedError("This agent has no cluster networks");
  return plan.status();
}

// Other containers must not be sent to an alias throughout a long pull.
bool NetworkStep::MayOverlap(const Launch& launch, Stage earlier) const {
  if (earlier < Stage::kFetch || earlier > Stage::kVolumes) return false;
  if (launch.on_connected != nullptr) return true;
  const absl::StatusOr<NetworkPlan> plan = PlanNetworks(launch.config);
  return plan.ok() && plan->parameters.name.empty() &&
         plan->parameters.network_aliases.empty();
}

absl::Status NetworkStep::RestrictPorts(const Launch& launch) {
  if (overlay_ == nullptr || launch.config.kind == Kind::kDebug)
    return absl::OkStatus();
  const auto restricted =
      RestrictedPortsOf(launch, overlay::kRestrictedPortsVariable);
  if (!restricted.ok()) return restricted.status();
  const auto guarded =
      RestrictedPortsOf(launch, overlay::kGuardedPortsVariable);
  if (guarded.ok())
    overlay_->RestrictPorts(launch.config.id, *restricted, *guarded);
  return guarded.status();
}

void NetworkStep::Prepare(Launch& launch, Done done) {
  const absl::Status restricted = RestrictPorts(launch);
  if (!restricted.ok()) return done(restricted);
  if (launch.on_connected == nullptr) return Join(launch, std::move(done));
  Join(launch, [this, &launch, done = std::move(done)](absl::Status status) {
    if (const Namespace* network = Find(launch); network == nullptr) {
      status.Update(absl::FailedPreconditionError(
          "The container has no network for its downloads"));
    } else if (status.ok()) {
      launch.on_connected(network->path);
    }
    done(status);
  });
}

void NetworkStep::Join(Launch& launch, Done done) {
  if (launch.config.kind == Kind::kDebug) return done(absl::OkStatus());
  const absl::StatusOr<NetworkPlan> plan = PlanNetworks(launch.config);
  if (!plan.ok()) return done(plan.status());
  if (!plan->owner_task.empty()) {
    const absl::Status shared = ShareNamespace(launch, *plan);
    if (!shared.ok()) return done(shared);
  }
  if (!plan->own_namespace) return ProvideNames(launch, *plan, std::move(done));
  const absl::Status allowed = CheckHostPorts(launch, *plan);
  if (!allowed.ok()) return done(allowed);
  if (plan->cluster_networks.empty())
    return Create(launch, *plan, std::move(done));
  overlay_->Admit(
      launch.config.id, MembershipOfPlan(*plan, launch.config.sandbox),
      [this, &launch, plan = *plan,
       done = std::move(done)](const absl::Status& status) mutable {
        if (!status.ok())
          return done(launch_spec::Annotate(kCannotJoinCluster, status));
        plan.cluster_configuration =
            RenderCniNetwork(overlay_->config(), addresses_dir_);
        overlay_->CheckPortsAreFree(
            launch.config.id, UnofferedPortsOf(launch, plan),
            [this, &launch, plan, done](const absl::Status& free) {
              free.ok() ? Create(launch, plan, done) : done(free);
            });
      });
}

void NetworkStep::Create(Launch& launch, const NetworkPlan& plan, Done done) {
  with_files_.insert(launch.config.id);
  queue_.Run([this, id = launch.config.id,
              plan](io::Disk& disk) { return files_.Create(disk, id, plan); },
             [this, &launch, plan,
              done = std::move(done)](absl::StatusOr<NetworkRecord> record) {
               if (!record.ok()) return done(record.status());
               Attach(launch, plan, *std::move(record), done);
             });
}

void NetworkStep::Attach(Launch& launch, const NetworkPlan& plan,
                         NetworkRecord record, Done done) {
  const std::string& id = launch.config.id;
  const auto on_added = [this, &launch, id, plan, done = std::move(done)](
                            const NetworkRecord& added,
                            const absl::Status& status) {
    queue_.Run(
        [this, id, added](io::Disk& disk) {
          return files_.Save(disk, id, added);
        },
        [this, &launch, plan, added, status, done](const absl::Status& saved) {
          absl::Status result = status.ok() ? saved : status;
          if (result.ok()) result = AddNamespace(launch, plan, added);
          if (!result.ok()) return done(result);
          PublishAliases();
          Connect(launch, plan, added, done);
        });
  };
  plugins_.Run(Command::kAdd, id, files_.NamespacePath(id), std::move(record),
               on_added);
}

void NetworkStep::Connect(Launch& launch, const NetworkPlan& plan,
                          const NetworkRecord& record, Done done) {
  if (plan.cluster_networks.empty()) {
    if (overlay_ == nullptr || !IsKeptFromMetadata(plan))
      return AddNameFiles(launch, plan, std::move(done));
    return overlay_->AwaitRules([this, &launch, plan, done = std::move(done)](
                                    const absl::Status& status) {
      if (!status.ok())
        return done(
            launch_spec::Annotate("Cannot block the metadata service", status));
      AddNameFiles(launch, plan, done);
    });
  }
  auto task = LocalTaskOf(plan, record, files_.NamespacePath(launch.config.id),
                          DefaultDnsOf(launch));
  if (!task.ok()) return done(task.status());
  task->membership = MembershipOfPlan(plan, launch.config.sandbox);
  // The host and the namespace get their rules at the same time, because each
  // change mostly waits for the kernel.
  const Done on_either = [first =
                              std::make_shared<std::optional<absl::Status>>(),
                          done = std::move(done)](const absl::Status& status) {
    if (first->has_value()) return done((*first)->ok() ? status : **first);
    *first = status;
  };
  overlay_->Connect(launch.config.id, *std::move(task),
                    [on_either](const absl::Status& status) {
                      on_either(status.ok() ? status
                                            : launch_spec::Annotate(
                                                  kCannotJoinCluster, status));
                    });
  ProvideNames(launch, plan, on_either);
}

absl::Status NetworkStep::AddNamespace(const Launch& launch,
                                       const NetworkPlan& plan,
                                       const NetworkRecord& record) {
  const std::string& id = launch.config.id;
  Namespace& added = namespaces_[id];
  added.path = files_.NamespacePath(id);
  added.cluster_networks = plan.cluster_networks;
  added.sandbox = launch.config.sandbox;
  added.parameters = plan.parameters;
  added.hostname = plan.hostname.empty() ? DefaultHostname(id) : plan.hostname;
  const int count =
      std::min<int>(plan.networks.size(), record.attachments_size());
  for (int i = 0; i < count; ++i) {
    const std::string& result = record.attachments(i).result();
    const std::vector<std::string> addresses = AddressesOf(result);
    for (const NetworkInfo::IPAddress& ip : plan.networks[i].ip_addresses()) {
      if (!ip.has_ip_address() ||
          std::ranges::count(addresses, ip.ip_address()) > 0)
        continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "Network '", plan.networks[i].name(),
          "' did not assign the requested address ", ip.ip_address()));
    }
    NetworkInfo& network = added.networks.emplace_back(plan.networks[i]);
    network.clear_ip_addresses();
    for (const std::string& address : addresses) {
      NetworkInfo::IPAddress& ip = *network.add_ip_addresses();
      ip.set_ip_address(address);
      ip.set_protocol(absl::StrContains(address, ':') ? NetworkInfo::IPv6
                                                      : NetworkInfo::IPv4);
      added.addresses.push_back(address);
    }
    if (i > 0) continue;
    added.first_result = result;
    // All frameworks share the default bridge, so no task may define names
    // there. On cluster networks, the master gives out the names.
    if (network.name() == kBridgeNetwork || !plan.cluster_networks.empty())
      continue;
    std::vector<std::string> names = plan.parameters.network_aliases;
    if (!plan.parameters.name.empty()) names.push_back(plan.parameters.name);
    for (const std::string& address : addresses) {
      if (!names.empty()) added.aliases += AliasLine(address, names);
    }
  }
  if (overlay_ != nullptr && IsKeptFromMetadata(plan)) {
    overlay_->KeepFromMetadata(id, Ipv4AddressesAmong(added.addresses),
                               ExecutorOfSandbox(added.sandbox));
    overlay_->GuardBridgePorts(id, BridgePortsOf(record));
  }
  return absl::OkStatus();
}

// The path of a sandbox names the framework and the executor, whose id is that
// of a command task.
absl::Status NetworkStep::ShareNamespace(const Launch& launch,
                                         const NetworkPlan& plan) {
  const std::string& sandbox = launch.config.sandbox;
  const std::string prefix =
      absl::StrCat(sandbox.substr(0, sandbox.rfind("/executors/")),
                   "/executors/", plan.owner_task, "/runs/");
  for (const auto& [id, other] : namespaces_) {
    if (other.path != files_.NamespacePath(id) ||
        !other.sandbox.starts_with(prefix) ||
        !std::ranges::is_permutation(other.cluster_networks,
                                     plan.cluster_networks))
      continue;
    namespaces_[launch.config.id] = other;
    return absl::OkStatus();
  }
  // This path does not exist, so no restart ends up in the host's network.
  namespaces_[launch.config.id].path = files_.NamespacePath(launch.config.id);
  return absl::FailedPreconditionError(absl::StrCat(
      "Cannot join the network of task '", plan.owner_task,
      "', which does not run on this agent with the same networks"));
}

DefaultDns NetworkStep::DefaultDnsOf(const Launch& launch) const {
  const Namespace* network = Find(launch);
  if (network != nullptr && network->networks.empty()) return {};
  return SelectDefaultDns(
      default_dns_, launch_spec::IsDockerType(launch.config.container),
      network ? network->networks.front().name() : kHostNetworkEntry);
}

const NetworkStep::Namespace* NetworkStep::Find(const Launch& launch) const {
  for (const Launch* owner = &launch; owner != nullptr; owner = owner->parent) {
    const auto it = namespaces_.find(owner->config.id);
    if (it != namespaces_.end()) return &it->second;
  }
  return nullptr;
}

void NetworkStep::Enter(Launch& launch, const NetworkPlan& plan) const {
  const Namespace* network = Find(launch);
  if (network != nullptr) {
    launch.status.clear_network_infos();
    launch.status.mutable_network_infos()->Add(network->networks.begin(),
                                               network->networks.end());
  }
  if (launch.config.kind == Kind::kBuiltInExecutor) return;
  if (network != nullptr) {
    launch.isolation.network_namespace = network->path;
    launch.isolation.hostname = network->hostname;
    // The agent's address does not exist in the namespace.
    if (launch.spec.environment.contains("LIBPROCESS_IP")) {
      launch.spec.environment["LIBPROCESS_IP"] = "0.0.0.0";
    }
  }
  if (!plan.hostname.empty()) launch.isolation.hostname = plan.hostname;
}

// Each container adds the rules, because 3.1 may have made the namespace.
void NetworkStep::ProvideNames(Launch& launch, const NetworkPlan& plan,
                               Done done) {
  const Namespace* network = Find(launch);
  if (overlay_ == nullptr || network == nullptr ||
      network->cluster_networks.empty() || network->addresses.empty())
    return AddNameFiles(launch, plan, std::move(done));
  overlay_->RedirectNames(
      launch.config.id, network->path,
      overlay::ParseAddress(network->addresses.front()).value_or(0),
      [this, &launch, plan,
       done = std::move(done)](const absl::Status& status) {
        if (!status.ok())
          return done(launch_spec::Annotate(kCannotJoinCluster, status));
        AddNameFiles(launch, plan, done);
      });
}

void NetworkStep::AddNameFiles(Launch& launch, const NetworkPlan& plan,
                               Done done) {
  Enter(launch, plan);
  if (launch.config.kind == Kind::kBuiltInExecutor)
    return done(absl::OkStatus());
  const bool has_image = HasImage(launch.config.container);
  if (!has_image && launch.isolation.hostname.empty())
    return done(absl::OkStatus());
  NameSources sources{.hostname = launch.isolation.hostname,
                      .parameters = plan.parameters,
                      .default_dns = DefaultDnsOf(launch)};
  if (const Namespace* network = Find(launch)) {
    sources.host_network = false;
    sources.addresses = network->addresses;
    sources.cni_result = network->first_result;
    if (!plan.owner_task.empty()) sources.parameters = network->parameters;
    if (overlay_ != nullptr && !network->cluster_networks.empty())
      UseOwnResolver(overlay_->config(), sources);
    HostsReader& reader = AddHostsReader(launch.config.id, *network);
    reader.aliases = sources.aliases = AliasesFor(reader);
  }
  with_files_.insert(launch.config.id);
  queue_.Run(
      [this, id = launch.config.id, sources, has_image](io::Disk& disk) {
        return files_.WriteNameFiles(disk, id, sources, has_image);
      },
      [&launch, done = std::move(done)](
          const absl::StatusOr<std::vector<io::Mount>>& files) {
        if (!files.ok()) {
          return done(launch_spec::Annotate(
              "Cannot write the container's /etc/hosts and /etc/resolv.conf",
              files.status()));
        }
        // First, so that a volume can replace them.
        std::vector<io::Mount>& mounts = launch.isolation.mounts;
        mounts.insert(mounts.begin(), files->begin(), files->end());
        done(absl::OkStatus());
      });
}

NetworkStep::HostsReader& NetworkStep::AddHostsReader(
    const std::string& id, const Namespace& network) {
  HostsReader& reader = hosts_readers_[id];
  for (const NetworkInfo& joined : network.networks) {
    reader.networks.insert(joined.name());
  }
  return reader;
}

std::string NetworkStep::AliasesFor(const HostsReader& reader) const {
  std::string lines;
  for (const auto& [id, other] : namespaces_) {
    if (!other.aliases.empty() &&
        reader.networks.contains(other.networks.front().name())) {
      lines += other.aliases;
    }
  }
  return lines;
}

void NetworkStep::PublishAliases() {
  for (auto& [id, reader] : hosts_readers_) {
    const std::string aliases = AliasesFor(reader);
    if (std::exchange(reader.aliases, aliases) == aliases) continue;
    queue_.Run(
        [this, id = id, aliases](io::Disk& disk) {
          return files_.UpdateAliases(disk, id, aliases);
        },
        [this, id = id](const absl::Status& updated) {
          const auto it = hosts_readers_.find(id);
          if (updated.ok() || it == hosts_readers_.end()) return;
          it->second.aliases.reset();
          LOG(WARNING) << "failed to update the network aliases in /etc/hosts "
                       << "of container " << id << "; retrying when a "
                       << "container next joins a network: " << updated;
        });
  }
}

void NetworkStep::SetServing(const Launch& launch, bool serving) {
  if (overlay_) overlay_->SetServing(launch.config.id, serving);
}

void NetworkStep::Cleanup(const Launch& launch, Done done) {
  hosts_readers_.erase(launch.config.id);
  if (overlay_) overlay_->RestrictPorts(launch.config.id, {}, {});
  if (overlay_) overlay_->KeepFromMetadata(launch.config.id, {});
  if (overlay_) overlay_->GuardBridgePorts(launch.config.id, {});
  if (namespaces_.erase(launch.config.id) > 0) PublishAliases();
  const auto detach = [this, id = launch.config.id, done = std::move(done)] {
    with_files_.erase(id) == 0 ? done(absl::OkStatus()) : Detach(id, done);
  };
  overlay_ ? overlay_->Disconnect(launch.config.id, detach) : detach();
}

// The plugins run before the namespace goes, because without it they leave
// their NAT rules. After an error the files stay for the next recovery.
void NetworkStep::Detach(const std::string& id, Done done) {
  const auto remove = [this, id, done](const NetworkRecord&,
                                       const absl::Status& status) {
    if (!status.ok()) return done(status);
    queue_.Run([this, id](io::Disk& disk) { return files_.Remove(disk, id); },
               done);
  };
  queue_.Run(
      [this, id](io::Disk& disk) {
        const std::string path = files_.NamespacePath(id);
        return std::pair(files_.Load(disk, id),
                         backend_->HasNamespace(path) ? path : "");
      },
      [this, id, remove, done = std::move(done)](const auto& found) {
        const auto& [record, path] = found;
        if (!record.ok()) return done(record.status());
        plugins_.Run(Command::kDelete, id, path, *record, remove);
      });
}

void NetworkStep::DetachAll(std::set<std::string> ids, absl::Status status,
                            Done done) {
  if (ids.empty()) return done(std::move(status));
  const std::string id = std::move(ids.extract(ids.begin()).value());
  Detach(id, [this, ids = std::move(ids), status = std::move(status),
              done = std::move(done)](const absl::Status& detached) {
    DetachAll(ids, status.ok() ? detached : status, done);
  });
}

void NetworkStep::Recover(const std::vector<Launch*>& live, Done done) {
  using Records = std::map<std::string, absl::StatusOr<NetworkRecord>>;
  queue_.Run(
      [this, ids = IdsOf(live)](io::Disk& disk) {
        Records records;
        for (const std::string& id : ids) records[id] = files_.Load(disk, id);
        return std::pair(records, files_.List(disk));
      },
      [this, live, done = std::move(done)](const auto& found) {
        const auto& [records, listed] = found;
        absl::Status status = listed.status();
        std::set<std::string> orphans =
            listed.value_or(std::set<std::string>());
        for (Launch* launch : OwnersFirst(live)) {
          orphans.erase(launch->config.id);
          status.Update(RestrictPorts(*launch));
          status.Update(Restore(*launch, records.at(launch->config.id)));
        }
        PublishAliases();
        StartOverlay([this, orphans, status, done] {
          DetachAll(orphans, status, done);
        });
      });
}

void NetworkStep::StartOverlay(std::function<void()> done) {
  if (overlay_ == nullptr) return done();
  overlay_->Start(FindForwarders(default_dns_), std::move(done));
}

absl::Status NetworkStep::Restore(Launch& launch,
                                  const absl::StatusOr<NetworkRecord>& record) {
  with_files_.insert(launch.config.id);
  const absl::StatusOr<NetworkPlan> plan = PlanNetworks(launch.config);
  // Then an agent without this step has launched it, in the host's network.
  if (!plan.ok() ||
      (record.ok() && record->attachments_size() != plan->networks.size())) {
    return absl::OkStatus();
  }
  absl::Status status = record.status();
  if (plan->own_namespace) {
    status.Update(
        AddNamespace(launch, *plan, record.value_or(NetworkRecord())));
  }
  if (!plan->owner_task.empty()) {
    const absl::Status shared = ShareNamespace(launch, *plan);
    LOG_IF(WARNING, !shared.ok())
        << "container " << launch.config.id << ": " << shared.message();
  } else if (overlay_ != nullptr && record.ok() &&
             !plan->cluster_networks.empty()) {
    auto task =
        LocalTaskOf(*plan, *record, files_.NamespacePath(launch.config.id),
                    DefaultDnsOf(launch));
    status.Update(task.status());
    if (task.ok()) {
      task->membership = MembershipOfPlan(*plan, launch.config.sandbox);
      overlay_->Restore(launch.config.id, *std::move(task));
    }
  }
  Enter(launch, *plan);
  if (const Namespace* network = Find(launch)) {
    AddHostsReader(launch.config.id, *network);
  }
  return status;
}

}  // namespace quorate::agent
