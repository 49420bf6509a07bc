#include "sim/user/model/master_host.h"

#include "absl/strings/str_cat.h"
#include "core/chronos/chronos.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/framework/host/transfer.h"
#include "core/log/hosts/loss_acceptance.h"
#include "core/marathon/state/storage/keys.h"
#include "io/status_macros.h"

namespace quorate::sim::stack::model {
namespace {

constexpr char kUnpackedSuffix[] = ".restored";

LogServer ServerOf(MasterNode& node) {
  return {&node, backup::kMastersPart, node.address(), "/var/lib/mesos"};
}

LogServer ServerOf(FrameworkHostNode& node) {
  return {&node, node.options().name, node.address(),
          node.options().store.work_dir};
}

}  // namespace

bool LogServer::leads() const {
  return part == backup::kMastersPart
             ? static_cast<MasterNode*>(node)->leads()
             : static_cast<FrameworkHostNode*>(node)->leader() != nullptr;
}

double LogServer::Metric(const std::string& name) const {
  const auto metrics =
      part == backup::kMastersPart
          ? static_cast<MasterNode*>(node)->role()->log_metrics()
          : static_cast<FrameworkHostNode*>(node)->shell()->metrics();
  return metrics.at(name);
}

bool LogServer::ReportsLoss() const {
  return node->running() && Metric("log/missing_changes") != 0;
}

ProcessDisk LogServer::Disk() const {
  return {node->files(), [](io::Duration) { return absl::OkStatus(); },
          [] { return io::WallTime(); }};
}

MasterHost MasterHostOf(Product& product, size_t index) {
  return {ServerOf(*product.cluster.masters()[index]),
          ServerOf(*product.marathon.instances()[index]),
          ServerOf(*product.chronos.instances()[index])};
}

Snapshots::Snapshots(Product& product) {
  for (Node* node : product.nodes)
    disks_[node->name()] = FileSystem::Copy(*node->files().root());
}

void Snapshots::Revert(const LogServer& server) const {
  Node& node = *server.node;
  const bool has_run = node.running() && !node.asleep();
  node.Kill();
  node.files().Replace(FileSystem::Copy(*DiskOf(node)));
  node.world().Took(Fault::kDiskRolledBack, node.name());
  if (has_run) node.Restart();
}

SpareHost::SpareHost(World& world, Product& product, int number)
    : product_(product) {
  Cluster& cluster = product.cluster;
  const io::Endpoint address = {absl::StrCat("10.0.9.", number), kMasterPort};
  master::MasterOptions flags;
  cluster.masters()[0]->ChangeFlags([&](const auto& own) { flags = own; });
  flags.quorum = 0;
  flags.masters = {address};
  flags.registry_observer = nullptr;
  flags.image_registry = nullptr;
  flags.webhook_sender = webhook.NewSender();
  auto master = std::make_unique<MasterNode>(
      world, cluster.network(), cluster.zookeeper(),
      absl::StrCat("spare", number), address.ip, flags);
  servers_.push_back(ServerOf(*master));
  nodes_.push_back(std::move(master));
  for (const FrameworkHostGroup* group :
       {&product.marathon, &product.chronos}) {
    framework_host::FrameworkHostOptions options =
        group->instances()[0]->options();
    options.master.masters = {address};
    options.store.peers.clear();
    options.store.log_declares_quorum = false;
    auto node = std::make_unique<FrameworkHostNode>(
        world, cluster.network(), cluster.zookeeper(),
        absl::StrCat("spare", options.name, number), address.ip, options,
        group == &product.marathon ? product.marathon_factory
                                   : chronos::NewFactory({}));
    servers_.push_back(ServerOf(*node));
    nodes_.push_back(std::move(node));
  }
  PowerOff();
}

void SpareHost::Boot() {
  for (const auto& node : nodes_) {
    node->Restart();
    // A master exits when it loses the lead.
    node->on_ended = [](Node& ended, const Process::Ended&) {
      ended.world().After(std::chrono::seconds(1), "supervisor", [&ended] {
        if (ended.has_power()) ended.Restart();
      });
    };
  }
}

void SpareHost::PowerOff() {
  for (const auto& node : nodes_) {
    if (node->has_power()) node->LosePower();
  }
}

void SpareHost::Connect(bool is_connected) {
  Network& network = product_.cluster.network();
  for (const Node* other : product_.nodes) {
    for (const auto& [from, to] :
         {std::pair(ip(), other->ip()), std::pair(other->ip(), ip())}) {
      if (network.Reaches(from, to) == is_connected) continue;
      is_connected ? network.ClearFaults(from, to) : network.Cut(from, to);
    }
  }
}

absl::Status RunTool(Host& host,
                     const std::function<std::shared_ptr<void>(
                         io::Environment&, const ToolDone&)>& start) {
  struct Tool final : Program {
    std::shared_ptr<void> state;
  };
  if (!host.up()) return absl::UnavailableError("its host is down");
  absl::Status result = absl::UnavailableError("it has not ended");
  Process& process = host.Start("tool", [&](io::Environment& own) {
    auto tool = std::make_unique<Tool>();
    tool->state = start(own, [&](const absl::Status& status) {
      result = status;
      own.Exit(io::kExitOk, "done");
    });
    return tool;
  });
  host.world().RunUntil([&] { return !process.alive(); },
                        std::chrono::minutes(3));
  process.Terminate();
  return result;
}

absl::Status AcceptLoss(const LogServer& server) {
  return RunTool(*server.node, [&](io::Environment& own, const ToolDone& done) {
    return std::make_shared<log_tool::LossAcceptance>(
        own, log_tool::HostLog{server.part, server.address.port},
        server.address.ip, done);
  });
}

absl::Status Unpack(const backup::Parts& parts, const LogServer& server,
                    io::Random& random) {
  const std::string directory = server.work_dir + kUnpackedSuffix;
  ProcessDisk disk = server.Disk();
  if (disk.Stat(directory).ok()) RETURN_IF_ERROR(disk.RemoveTree(directory));
  if (server.part == backup::kMastersPart) {
    ASSIGN_OR_RETURN(const auto registry,
                     backup::RegistryBackup::Decode(parts.at(server.part)));
    log::Storage::Options sizes;
    static_cast<MasterNode*>(server.node)->ChangeFlags([&](const auto& flags) {
      sizes.segment_bytes = flags.log_segment_bytes;
      sizes.reserve_bytes = flags.log_reserve_bytes;
    });
    return log_tool::Create(disk, registry.LogContents(),
                            directory + "/replicated_log", random, sizes)
        .status();
  }
  auto options = static_cast<FrameworkHostNode*>(server.node)->options();
  options.store.work_dir = directory;
  ASSIGN_OR_RETURN(auto state,
                   backup::DecodeFramework(server.part, parts.at(server.part)));
  state[std::string(marathon::keys::kRestored)] = "";
  return RunTool(*server.node, [&](io::Environment& own, const ToolDone& done) {
    return std::shared_ptr(framework_host::WriteStore(
        own, options, state, /*overwrite=*/false, done));
  });
}

absl::Status ReplaceLog(const LogServer& server, bool is_unpacked) {
  if (server.node->running()) server.node->process()->Terminate();
  ProcessDisk disk = server.Disk();
  if (disk.Stat(server.work_dir).ok())
    RETURN_IF_ERROR(disk.RemoveTree(server.work_dir));
  if (is_unpacked)
    RETURN_IF_ERROR(
        disk.Rename(server.work_dir + kUnpackedSuffix, server.work_dir));
  return disk.SyncDirectory(
      server.work_dir.substr(0, server.work_dir.rfind('/')));
}

}  // namespace quorate::sim::stack::model
