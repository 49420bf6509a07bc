// The administrator drains, shuts down and replaces hosts, and restarts and
// restores the servers.

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/backup/cluster_backup.h"
#include "core/framework_host/transfer.h"
#include "core/marathon/storage/keys.h"
#include "io/status_macros.h"
#include "sim/cluster/agent_disks.h"
#include "sim/disk/process_disk.h"
#include "sim/stack/features/features.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

void CheckEmpty(Model& m, const Host& host, const char* occasion) {
  for (const Instance& each : m.stack.instances.history()) {
    if (each.host == &host && each.app.starts_with('/') &&
        m.stack.Breaks("a host that was emptied has no process", {}, m.now(),
                       !each.ended))
      m.Fail(occasion, ", but a process runs on its host\n", each.ToString());
  }
}

void PlanToEmptyAHost(Model& m) {
  if (m.IsAtRest()) {
    for (const Project& project : m.projects)
      m.traffic.Plan(project, project.state);
  }
  m.DisturbAll();
}

// The host stays drained until the next checkpoint.
bool Drain(Model& m) {
  if (m.stack.drained != nullptr) return false;
  const AgentNode& host = m.AnyHost();
  if (m.is_authorized()) {
    PlanToEmptyAHost(m);
    m.stack.drained = &host;
    m.Obstruct([&m, &host] {
      m.Succeeds("drain --reactivate " + host.ip(),
                 "the drain may have failed");
      m.stack.drained = nullptr;
    });
  }
  const bool is_at_once = m.Has("now", 25);
  if (is_at_once) {
    m.traffic.EndPlans();
    m.Succeeds("drain --deactivate " + host.ip());
  }
  const int seconds = m.Draw(1, 60);
  if (m.Run(is_at_once
                ? "drain --now " + host.ip()
                : absl::StrCat("drain --wait=", seconds, "secs ", host.ip(),
                               m.Chance(40) ? " --move_volumes" : ""))
          .status.ok())
    CheckEmpty(m, host, "a drain exits with 0");
  return true;
}

bool ShutDown(Model& m) {
  AgentNode& host = m.AnyHost();
  if (!host.up() || !host.running() || m.stack.drained != nullptr) return false;
  m.Note(host.name() + " shuts down");
  const io::Instant began = m.now();
  PlanToEmptyAHost(m);
  host.process()->Later(0s, "SIGPWR",
                        [&host] { host.role()->PrepareForPowerOff(); });
  m.stack.drained = &host;
  const bool has_ended =
      m.stack.world.RunUntil([&] { return !host.running(); }, 4min);
  m.stack.drained = nullptr;
  if (m.stack.Breaks("a shutdown ends",
                     has_ended ? Path() : Path().Program(host), began,
                     !has_ended))
    m.Fail("a shutdown does not end");
  if (has_ended && host.ended()->message.ends_with("shut down now"))
    CheckEmpty(m, host, "an agent lets its host shut down");
  m.stack.faults.PowerOff(host, m.Seconds(1, 120));
  return true;
}

// The new host has the address of the retired one, and only the packages'
// files.
void Exchange(Model& m, AgentNode& host) {
  CheckEmpty(m, host, "an agent has left");
  m.stack.transcript.Add(host.name(), " is exchanged for a new host");
  m.stack.faults.PowerOff(host, 20s);
  const FileSystem::NodePtr disk = FileSystem::Copy(*host.files().root());
  std::erase_if(disk->children,
                [](const auto& each) { return each.first != "usr"; });
  RestoreDisk(m.stack.product.cluster, host, disk);
  m.Prepare(host);
  for (auto& [name, volume] : m.data.volumes) volume.replaced.clear();
}

// A host without a master leaves with its volumes. That may happen long after
// the command has ended.
bool ReplaceHost(Model& m) {
  AgentNode& host = m.AnyHost();
  if (m.stack.drained != nullptr || !m.is_authorized() ||
      m.stack.product.hosts.Beside(host).size() > 1)
    return false;
  const char* exemption = m.IsAtRest() ? nullptr : "other work has not ended";
  for (const auto& [name, volume] : m.data.volumes) {
    if (volume.replica > 0) exemption = "another replica may have that host";
  }
  const std::string id = host.id();
  const bool has_data = std::ranges::any_of(m.data.volumes, [&](auto& each) {
    return !each.second.writer->ended && each.second.writer->host == &host;
  });
  if (has_data && m.IsAtRest() &&
      m.Run("drain --mark_gone " + host.ip()).status.ok())
    m.Fail("a host is retired with the only copy of a volume");
  PlanToEmptyAHost(m);
  m.stack.drained = &host;
  const auto is_exchanged = std::make_shared<bool>(false);
  m.on_tick = [&m, &host, is_exchanged] {
    if (*is_exchanged || !m.stack.product.cluster.checks().IsGone(host)) return;
    *is_exchanged = true;
    Exchange(m, host);
  };
  m.Obstruct([&m, &host, id, is_exchanged] {
    m.Await("a host is active again, or a new one has joined", 5min, [&] {
      if (!*is_exchanged) m.Run("drain --reactivate " + host.ip());
      const json::Value agent =
          json::Parse(m.stack.mesos
                          .Master({.target = "/maintenance/drains?agent_id=" +
                                             host.ip()})
                          .value_or(""))
              .value_or(json::Value())["agents"][size_t{0}];
      return agent["state"].AsString() == "ACTIVE" &&
                     agent["connected"].AsBool() &&
                     (agent["agent_id"].AsString() != id) == *is_exchanged
                 ? ""
                 : host.name();
    });
    m.on_tick = nullptr;
    m.stack.drained = nullptr;
  });
  m.Succeeds("drain --mark_gone --move_volumes " + host.ip(), exemption);
  return true;
}

bool HandOver(Model& m) {
  m.stack.outages.NoteMarathonFailover();
  m.Ask("/v2/leader", "DELETE");
  m.stack.outages.NoteMarathonFailover();
  return true;
}

bool RestartAndCompare(Model& m) {
  if (!m.IsAtRest()) return false;
  // A process that has just started is not yet shown as ready.
  m.stack.world.RunFor(10s);
  m.Note("a program restarts, and all routes are compared");
  CompareAfterRestart(m.stack, m.client, m.random());
  return true;
}

absl::StatusOr<std::string> BackUpCluster(Model& m) {
  Product& product = m.stack.product;
  backup::Parts parts;
  parts[backup::kMastersPart] =
      m.stack.mesos.Master({.target = backup::kBackupRoute}).value_or("");
  m.client.set_authorization(LoginOf("admin"));
  for (const auto* group : {&product.marathon, &product.chronos}) {
    const FrameworkHostNode& any = *group->instances().front();
    parts[any.options().name] =
        m.client.Call(any.address(), "GET", backup::kBackupRoute).body;
  }
  return backup::EncodeCluster(parts);
}

// Does the work of `marathon restore` beside the running instances.
absl::Status Unpack(World& world, const std::string& file,
                    FrameworkHostNode& node) {
  struct Tool final : Program {
    std::unique_ptr<framework_host::Transfer> transfer;
  };
  framework_host::FrameworkHostOptions options = node.options();
  options.store.work_dir += ".restored";
  ASSIGN_OR_RETURN(auto state, backup::DecodeFramework(options.name, file));
  if (options.name == "Marathon") state.emplace(marathon::keys::kRestored, "");
  if (!node.up()) return absl::UnavailableError("its host is down");
  absl::Status result = absl::UnavailableError("it has not ended");
  Process& process = node.Start("restore", [&](io::Environment& own) {
    own.disk().RemoveTree(options.store.work_dir).IgnoreError();
    auto tool = std::make_unique<Tool>();
    tool->transfer =
        framework_host::WriteStore(own, options, state, /*overwrite=*/false,
                                   [&](const absl::Status& status) {
                                     result = status;
                                     own.Exit(io::kExitOk, "restored");
                                   });
    return tool;
  });
  world.RunUntil([&] { return !process.alive(); }, 30s);
  process.Terminate();
  return result;
}

// No time passes, so no fault can start an instance on an empty disk.
absl::Status ReplaceStores(const FrameworkHostGroup& group) {
  for (FrameworkHostNode* node : group.instances()) {
    node->process()->Terminate();
    ProcessDisk disk(
        node->files(), [](io::Duration) { return absl::OkStatus(); },
        [] { return io::WallTime(); });
    const std::string& directory = node->options().store.work_dir;
    RETURN_IF_ERROR(disk.RemoveTree(directory));
    if (node == group.instances().front())
      RETURN_IF_ERROR(disk.Rename(directory + ".restored", directory));
    RETURN_IF_ERROR(
        disk.SyncDirectory(directory.substr(0, directory.rfind('/'))));
  }
  for (FrameworkHostNode* node : group.instances()) node->Restart();
  return absl::OkStatus();
}

// Marathon and Chronos return to a backup, which may name the former copy of a
// volume. No other process has a cause to start or end. The masters keep their
// log, which the cluster's checkers require.
bool RestoreCluster(Model& m) {
  if (!m.is_authorized() || !m.IsAtRest()) return false;
  m.Note("the cluster is backed up");
  const io::Instant began = m.now();
  const auto backups = m.data.backed_up_at;
  const absl::StatusOr<std::string> file = BackUpCluster(m);
  Volume* const volume = m.AnyVolume([](const Volume& each) {
    return each.replica == 0 && !each.is_persistent;
  });
  if (volume != nullptr && m.Chance(50)) {
    m.Disturb(volume->app);
    m.Succeeds("volume move " + volume->name);
  }
  Product& product = m.stack.product;
  absl::Status status = file.status();
  for (const auto* group : {&product.marathon, &product.chronos}) {
    if (status.ok())
      status = Unpack(m.stack.world, *file, *group->instances().front());
  }
  // The model does not forget the backups of volumes that Marathon would.
  if (m.HasFaultSince(began) || backups != m.data.backed_up_at) return true;
  m.Note("Marathon and Chronos are restored");
  m.stack.outages.AddGeneral("the restored logs are growing", 90s);
  m.shown_events.clear();
  for (const auto* group : {&product.marathon, &product.chronos}) {
    if (status.ok()) status = ReplaceStores(*group);
  }
  if (!status.ok()) m.Fail("a backup is of no use\n", status.message());
  m.stack.world.RunFor(1min);
  return true;
}

}  // namespace

std::vector<Step> HostSteps() {
  return {{"step-drain", 2, Drain},
          {"step-shut-down", 2, ShutDown},
          {"step-replace-host", 1, ReplaceHost},
          {"step-hand-over", 1, HandOver},
          {"step-fail-over", 2, RestartAndCompare},
          {"step-restore-cluster", 1, RestoreCluster}};
}

}  // namespace quorate::sim::stack::model
