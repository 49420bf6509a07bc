#include "core/agent/networks/network_files.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/networks/cni.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kRecordFile[] = "/record";
// A container can write to its own file.
constexpr uint64_t kMaxHostsBytes = 4 << 20;

}  // namespace

NetworkFiles::NetworkFiles(io::ContainerNetworks& backend,
                           const ProvisioningOptions& options)
    : backend_(backend),
      options_(options.networks),
      work_dir_(options.work_dir),
      records_dir_(options.work_dir + "/provisioner/networks"),
      runtime_dir_(options.runtime_dir + "/networks") {}

absl::StatusOr<NetworkRecord> NetworkFiles::Create(
    io::Disk& disk, const std::string& id, const NetworkPlan& plan) const {
  NetworkRecord record;
  for (mesos::v1::NetworkInfo network : plan.networks) {
    const std::string context =
        absl::StrCat("Cannot join network '", network.name(), "'");
    absl::StatusOr<std::string> configuration = plan.cluster_configuration;
    if (plan.cluster_networks.empty()) {
      configuration = FindCniNetwork(disk, options_, network.name());
    } else {
      network.set_name("cluster");
      network.clear_port_mappings();  // They are in the agent's own table.
    }
    if (!configuration.ok())
      return launch_spec::Annotate(context, configuration.status());
    auto attachment =
        PlanAttachment(*configuration, network,
                       absl::StrCat("eth", record.attachments_size()));
    if (!attachment.ok())
      return launch_spec::Annotate(context, attachment.status());
    *record.add_attachments() = *std::move(attachment);
  }
  absl::Status status = disk.MakeDirectories(Directory(id));
  if (status.ok()) status = backend_.CreateNamespace(NamespacePath(id));
  if (status.ok() && !plan.networks.empty()) {
    status = disk.MakeDirectories(RecordDirectory(id));
    for (const std::string& parent :
         {records_dir_, work_dir_ + "/provisioner", work_dir_}) {
      status.Update(disk.SyncDirectory(parent));
    }
    if (status.ok()) status = Save(disk, id, record);
  }
  if (!status.ok())
    return launch_spec::Annotate("Cannot create a network namespace", status);
  return record;
}

absl::Status NetworkFiles::Save(io::Disk& disk, const std::string& id,
                                const NetworkRecord& record) const {
  if (record.attachments().empty()) return absl::OkStatus();
  return disk.WriteFileDurably(RecordDirectory(id) + kRecordFile,
                               record.SerializeAsString());
}

absl::StatusOr<NetworkRecord> NetworkFiles::Load(io::Disk& disk,
                                                 const std::string& id) const {
  const std::string path = RecordDirectory(id) + kRecordFile;
  ASSIGN_OR_RETURN(const std::string bytes, ReadIfPresent(disk, path));
  NetworkRecord record;
  if (record.ParseFromString(bytes)) return record;
  return absl::DataLossError(absl::StrCat(
      path, " is damaged; release the container's addresses, then remove it"));
}

absl::StatusOr<std::vector<io::Mount>> NetworkFiles::WriteNameFiles(
    io::Disk& disk, const std::string& id, NameSources sources,
    bool has_image) const {
  for (const auto& [path, content] :
       {std::pair("/etc/hosts", &sources.hosts),
        std::pair("/etc/resolv.conf", &sources.resolv_conf),
        std::pair("/run/systemd/resolve/resolv.conf",
                  &sources.upstream_resolv_conf)}) {
    ASSIGN_OR_RETURN(*content, ReadIfPresent(disk, path));
  }
  const std::string resolv_conf = ResolvConf(sources);
  LOG_IF(WARNING, !sources.addresses.empty() &&
                      !absl::StrContains(resolv_conf, "nameserver "))
      << "container " << id << " has no name server, because the host has none "
      << "outside its loopback; set the agent's --default_container_dns";
  std::vector<std::pair<std::string, std::string>> files = {
      {"hosts", HostsFile(sources)}, {"resolv.conf", resolv_conf}};
  if (!sources.hostname.empty()) {
    files.emplace_back("hostname", sources.hostname + "\n");
  } else {
    // The image's file would name the machine that built it.
    ASSIGN_OR_RETURN(const auto hostname, ReadIfPresent(disk, "/etc/hostname"));
    if (!hostname.empty()) files.emplace_back("hostname", hostname);
  }
  absl::Status status = disk.MakeDirectories(Directory(id));
  std::vector<io::Mount> mounts;
  for (const auto& [name, content] : files) {
    const io::Mount mount{absl::StrCat(Directory(id), "/", name),
                          "/etc/" + name, sources.parameters.read_only};
    if (!has_image && absl::IsNotFound(disk.RealPath(mount.target).status()))
      continue;
    status.Update(backend_.WritePublicFile(mount.source, content));
    mounts.push_back(mount);
  }
  if (!status.ok()) return status;
  return mounts;
}

absl::Status NetworkFiles::UpdateAliases(io::Disk& disk, const std::string& id,
                                         const std::string& aliases) const {
  const auto path = disk.RealPath(Directory(id) + "/hosts");
  if (absl::IsNotFound(path.status())) return absl::OkStatus();
  if (!path.ok()) return path.status();
  ASSIGN_OR_RETURN(const auto file, disk.OpenReal(*path));
  std::string hosts;
  RETURN_IF_ERROR(file->ReadAt(0, kMaxHostsBytes + 1, &hosts));
  if (hosts.size() > kMaxHostsBytes) {
    return absl::ResourceExhaustedError("the file is larger than 4 MB");
  }
  const std::string updated = WithAliases(hosts, aliases);
  if (updated == hosts) return absl::OkStatus();
  const absl::Status written = backend_.WritePublicFile(*path, updated);
  // The container has this very file mounted, so it is changed in place. A
  // full disk can tear its last line, but has room for the former content.
  if (!written.ok()) RETURN_IF_ERROR(backend_.WritePublicFile(*path, hosts));
  return written;
}

absl::StatusOr<std::set<std::string>> NetworkFiles::List(io::Disk& disk) const {
  std::set<std::string> ids;
  for (const std::string& directory : {records_dir_, runtime_dir_}) {
    ASSIGN_OR_RETURN(const auto names, ListIfPresent(disk, directory));
    ids.insert(names.begin(), names.end());
  }
  return ids;
}

absl::Status NetworkFiles::Remove(io::Disk& disk, const std::string& id) const {
  absl::Status status = backend_.RemoveNamespace(NamespacePath(id));
  if (status.ok()) status = RemoveIfPresent(disk, Directory(id));
  if (status.ok()) status = RemoveIfPresent(disk, RecordDirectory(id));
  return status;
}

}  // namespace quorate::agent
