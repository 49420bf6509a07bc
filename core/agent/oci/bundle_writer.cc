#include "core/agent/oci/bundle_writer.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/images/image_step.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/oci/architecture.h"
#include "core/agent/oci/image_volumes.h"
#include "core/agent/oci/seccomp.h"
#include "core/agent/volumes/volume_plan.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/env_file.h"
#include "core/protocol/launch_spec/values.h"
#include "core/protocol/volumes/name.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr char kDockerMarker[] = "/.dockerenv";

// The container has its own terminals.
bool IsTerminalDevice(const std::string& path) {
  return absl::StartsWith(path, "/dev/pts/") || path == "/dev/ptmx" ||
         path == "/dev/console";
}

absl::Status MakeMountPoint(io::Disk& disk, const io::Mount& pin) {
  ASSIGN_OR_RETURN(const auto source, disk.Stat(io::Unguard(pin.source)));
  if (source.type == io::FileInfo::Type::kDirectory) {
    return disk.MakeDirectories(pin.target);
  }
  const absl::Status made =
      disk.MakeDirectories(pin.target.substr(0, pin.target.rfind('/')));
  return made.ok() ? WriteFile(disk, pin.target, "") : made;
}

// The runtime reports a source that is missing.
void FindMountedFiles(io::Disk& disk, OciContainer* oci) {
  for (const io::Mount& mount : oci->mounts) {
    if (!mount.read_only) continue;
    const auto real = disk.RealPath(mount.source);
    const auto info = real.ok() ? disk.Stat(*real) : real.status();
    if (info.ok() && info->type != io::FileInfo::Type::kDirectory) {
      oci->mounted_files.insert(mount.source);
    }
  }
}

// An ACL that has approved `name` has not approved root or its group.
absl::Status CheckImageOnlyUser(const std::string& name,
                                const io::UserIds& ids) {
  if (ids.uid == 0) {
    return absl::PermissionDeniedError(
        absl::StrCat("The user '", name,
                     "' has uid 0 in the image; name the user root instead"));
  }
  if (ids.gid == 0 || std::ranges::count(ids.groups, 0U) > 0) {
    return absl::PermissionDeniedError(absl::StrCat(
        "The user '", name,
        "' has no account on the agent and would be in group 0; give it other "
        "groups in the image, or name a user that the agent has"));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::vector<std::string>> BundleWriter::WriteConfig(
    ContainerPlan plan, const RuntimeOptions& options,
    const io::RuntimeHost& host) {
  ASSIGN_OR_RETURN(const StoredImage image, ReadBundleImage(disk_, bundle_));
  RETURN_IF_ERROR(AddEnvFiles(&plan));
  RETURN_IF_ERROR(ApplyImage(image, options, &plan));
  RETURN_IF_ERROR(CheckArchitecture(disk_, image.platform(), host.architecture,
                                    bundle_ + "/rootfs", plan.oci));
  ASSIGN_OR_RETURN(unmounted_volumes_, CheckImageVolumes(image, plan.oci));
  if (launch_spec::IsDockerType(plan.config.container)) {
    RETURN_IF_ERROR(AddDockerDefaults(image, host, &plan));
  }
  RETURN_IF_ERROR(AddDevices(&plan));
  RETURN_IF_ERROR(AddSeccomp(host, &plan));
  for (const io::Mount& pin : plan.pins) {
    RETURN_IF_ERROR(MakeMountPoint(disk_, pin));
  }
  RETURN_IF_ERROR(AddUser(image, &plan));
  RETURN_IF_ERROR(launch_spec::Annotate("Cannot initialize a named volume",
                                        InitializeNamedVolumes(plan)));
  FindMountedFiles(disk_, &plan.oci);
  stop_signal_ = plan.stop_signal;

  std::vector<std::string> command = plan.oci.arguments;
  if (plan.init) {
    std::vector<std::string>& arguments = plan.oci.arguments;
    if (plan.stop_signal != 0) arguments.insert(arguments.begin(), "--forward");
    arguments.insert(arguments.begin(), kInitPath);
  }
  RETURN_IF_ERROR(WriteFile(disk_, bundle_ + kConfigFile, OciConfig(plan.oci)));
  return command;
}

absl::Status BundleWriter::AddEnvFiles(ContainerPlan* plan) {
  std::map<std::string, std::string> variables;
  for (const io::SandboxPath& path : plan->env_files) {
    const auto text = runtime_.ReadFileAs(path, plan->config.user);
    RETURN_IF_ERROR(launch_spec::Annotate(
        absl::StrCat("Cannot read the env-file ", path.ToString(),
                     " as the task's user"),
        text.ok() ? launch_spec::ParseEnvFile(*text, &variables)
                  : text.status()));
  }
  plan->oci.environment.merge(variables);
  return absl::OkStatus();
}

absl::Status BundleWriter::AddDockerDefaults(const StoredImage& image,
                                             const io::RuntimeHost& host,
                                             ContainerPlan* plan) {
  OciContainer& oci = plan->oci;
  oci.environment.emplace("HOSTNAME",
                          oci.hostname.empty() ? host.hostname : oci.hostname);
  for (const std::string& volume : image.volumes()) {
    const std::string context =
        absl::StrCat("Cannot provide the image's VOLUME '", volume, "'");
    const absl::StatusOr<std::string> path =
        launch_spec::NormalizePath("/" + volume);
    if (!path.ok()) return launch_spec::Annotate(context, path.status());
    if (*path == "/" || IsMounted(oci, *path)) continue;
    const auto directory = runtime_.MakeImageDirectory(bundle_, *path);
    if (absl::IsNotFound(directory.status())) {
      LOG(WARNING) << "container " << plan->config.id << " runs without a "
                   << "VOLUME of image " << image.reference()
                   << ", whose path has a dangling link: "
                   << directory.status();
      continue;
    }
    if (!directory.ok())
      return launch_spec::Annotate(context, directory.status());
    // A mount of its own keeps the directory writable.
    if (oci.read_only_root) oci.mounts.push_back({*directory, *path});
  }
  // Entry points test for this file to tell that they are in a container.
  oci.mounts.push_back({bundle_ + kDockerMarker, kDockerMarker, true});
  return WriteFile(disk_, bundle_ + kDockerMarker, "");
}

absl::Status BundleWriter::AddUser(const StoredImage& image,
                                   ContainerPlan* plan) {
  const UserChoice choice = ChooseUser(*plan, image);
  ASSIGN_OR_RETURN(const auto user, Resolve(choice, plan->parameters.groups));
  plan->oci.user = user;
  std::vector<uint32_t>& groups = plan->oci.user.groups;
  if (plan->config.service && std::ranges::count(groups, user.gid) == 0)
    groups.insert(groups.begin(), user.gid);
  plan->oci.environment.emplace("HOME", user.home);
  if (user.uid == 0) {
    const std::string& approved = plan->config.requested_user();
    LOG_IF(WARNING, !approved.empty() && approved != "root")
        << "container " << plan->config.id << " runs as root inside image "
        << image.reference() << ", although its task's user is '" << approved
        << "'; --docker_enforce_task_user prevents that for type DOCKER";
    return absl::OkStatus();
  }
  // The agent has given the volumes to the task's user on the host. In a pod,
  // other containers may run as that user, unless it is only a substitute.
  const ContainerConfig& config = plan->config;
  uint32_t former = 0;
  if (!plan->owned.empty() && !config.user.empty() &&
      (!config.volumes.empty() || !config.image_user.empty())) {
    ASSIGN_OR_RETURN(const auto on_host, runtime_.FindHostUser(config.user));
    former = on_host.uid;
  }
  for (const io::SandboxPath& path : plan->owned) {
    RETURN_IF_ERROR(runtime_.GiveDirectory(path, user, former));
  }
  for (const io::SandboxPath& path : plan->writable) {
    RETURN_IF_ERROR(runtime_.GrantAccess(path, user));
  }
  return absl::OkStatus();
}

// A volume with files keeps its owner and gets no ACL, because a database
// refuses a directory that others can enter.
absl::Status BundleWriter::InitializeNamedVolumes(const ContainerPlan& plan) {
  ASSIGN_OR_RETURN(const auto all, PlanVolumes(plan.config));
  for (const VolumePlan& volume : all) {
    if (!volume.initialize) continue;
    const std::string path = volumes::DataDirectory(work_dir_, volume.source);
    if (!volume.nocopy && volume.target.starts_with('/')) {
      const absl::Status filled =
          runtime_.FillVolume(bundle_, volume.target, path);
      if (filled.ok()) continue;
      if (!absl::IsNotFound(filled)) return filled;
    }
    ASSIGN_OR_RETURN(const auto files, disk_.List(path));
    if (files.empty() && !volume.read_only && plan.oci.user.uid != 0)
      RETURN_IF_ERROR(
          runtime_.GiveDirectory({path, ""}, plan.oci.user, /*from=*/0));
  }
  return absl::OkStatus();
}

absl::Status BundleWriter::WriteProcess(OciExec exec, const std::string& user,
                                        const std::string& path) {
  if (!user.empty()) {
    ASSIGN_OR_RETURN(exec.user,
                     Resolve({user, /*on_host=*/user != "root"}, {}));
  }
  if (!exec.image_user.empty()) {
    ASSIGN_OR_RETURN(auto ids, Resolve({exec.image_user}, {}));
    exec.environment.emplace("HOME", ids.home);
    exec.user = std::move(ids);
  }
  if (exec.follows_entrypoint) {
    ASSIGN_OR_RETURN(const StoredImage image, ReadBundleImage(disk_, bundle_));
    std::vector<std::string>& words = exec.arguments;
    if (words.empty()) words.assign(image.cmd().begin(), image.cmd().end());
    words.insert(words.begin(), image.entrypoint().begin(),
                 image.entrypoint().end());
    if (words.empty())
      return absl::InvalidArgumentError(
          "The image has neither an ENTRYPOINT nor a CMD; give a command");
  }
  ASSIGN_OR_RETURN(const auto config, disk_.ReadFile(bundle_ + kConfigFile));
  ASSIGN_OR_RETURN(const std::string process, OciExecProcess(config, exec));
  return WriteFile(disk_, path, process);
}

absl::StatusOr<io::UserIds> BundleWriter::Resolve(
    const UserChoice& user, const std::vector<std::string>& groups) {
  AccountFiles files;
  for (const auto& [path, content] : {std::pair("/etc/passwd", &files.passwd),
                                      std::pair("/etc/group", &files.group)}) {
    const auto text = runtime_.ReadImageFile(bundle_, path);
    if (!text.ok() && !absl::IsNotFound(text.status())) return text.status();
    *content = text.value_or("");
  }
  absl::StatusOr<io::UserIds> ids = absl::NotFoundError("");
  if (user.on_host) ids = runtime_.FindHostUser(user.name);
  const bool from_image = absl::IsNotFound(ids.status());
  if (from_image) ids = ResolveImageUser(user.name, files);
  if (!ids.ok()) return ids;
  for (const std::string& group : groups) {
    ASSIGN_OR_RETURN(const uint32_t gid, ResolveImageGroup(group, files));
    ids->groups.push_back(gid);
  }
  if (user.on_host && from_image) {
    RETURN_IF_ERROR(CheckImageOnlyUser(user.name, *ids));
  }
  return ids;
}

absl::Status BundleWriter::AddDevices(ContainerPlan* plan) {
  std::vector<launch_spec::DockerParameters::Device> wanted =
      plan->parameters.devices;
  if (plan->oci.privileged) wanted.push_back({"/dev", "/dev", "rwm"});
  for (const launch_spec::DockerParameters::Device& device : wanted) {
    auto nodes = runtime_.ListDevices(device.host_path);
    if (nodes.ok() && nodes->empty()) {
      nodes = absl::InvalidArgumentError(device.host_path + " is not a device");
    }
    if (!nodes.ok())
      return launch_spec::Annotate("Cannot add a device", nodes.status());
    for (io::DeviceNode& node : *nodes) {
      node.path.replace(0, device.host_path.size(), device.container_path);
      if (IsTerminalDevice(node.path)) continue;
      plan->oci.devices.push_back({std::move(node), device.access});
    }
  }
  return absl::OkStatus();
}

absl::Status BundleWriter::AddSeccomp(const io::RuntimeHost& host,
                                      ContainerPlan* plan) {
  if (plan->seccomp_profile.empty()) return absl::OkStatus();
  absl::StatusOr<std::string> profile = disk_.ReadFile(plan->seccomp_profile);
  if (profile.ok()) {
    profile = ConvertSeccompProfileFor(
        *profile, host, plan->oci.capabilities.bounding, plan->restrict_seccomp,
        plan->deny_socketcall);
  }
  if (!profile.ok()) {
    return launch_spec::Annotate(
        absl::StrCat("Cannot use the seccomp profile ", plan->seccomp_profile,
                     " (see the agent's --seccomp_config_dir)"),
        profile.status());
  }
  plan->oci.seccomp = *std::move(profile);
  return absl::OkStatus();
}

}  // namespace quorate::agent
