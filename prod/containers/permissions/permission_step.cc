#include "prod/containers/permissions/permission_step.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/resources/resources.h"
#include "io/status_macros.h"
#include "prod/containers/permissions/modes.h"
#include "prod/containers/runc/access_list.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

struct PlannedVolume {
  std::string path;
  std::string role_directory;  // Its parent; empty for a MOUNT disk.
  bool inherited = false;      // From an enclosing container.
  bool stays_open = false;     // A running image may have it mounted.
};

// What one container needs. Only the agent can create or replace these paths.
struct Plan {
  std::string user;
  bool in_image = false;
  bool nested = false;
  bool uses_host_path = false;  // `user` must reach the sandbox on the host.
  std::string sandbox;          // Of the outermost container.
  std::vector<PlannedVolume> volumes = {};
};

bool IsInImage(const agent::Launch& launch) {
  return agent::HasImage(launch.config.container) ||
         launch.config.task_has_image ||
         (launch.parent != nullptr && IsInImage(*launch.parent));
}

// Root in an image can leave a setuid program in its sandbox, so not even the
// task's own user gets there without a need.
bool UsesHostPath(const agent::Launch& launch) {
  const bool is_host_process =
      !agent::HasImage(launch.config.container) &&
      launch.config.kind != agent::ContainerConfig::Kind::kDebug;
  return is_host_process ||
         (launch.parent != nullptr && UsesHostPath(*launch.parent));
}

std::string ParentDirectory(const std::string& path) {
  return std::filesystem::path(path).parent_path();
}

bool IsWithin(const std::string& path, const std::string& directory) {
  std::error_code error;
  const std::filesystem::path relative =
      std::filesystem::relative(path, directory, error);
  return !relative.empty() && *relative.begin() != "..";
}

Plan PlanFor(const std::string& work_dir, const agent::Launch& launch) {
  Plan plan{.user = launch.config.user,
            .in_image = IsInImage(launch),
            .nested = launch.parent != nullptr,
            .uses_host_path = UsesHostPath(launch),
            .sandbox = agent::SandboxOf(launch).root};
  for (const agent::Launch* each = &launch; each; each = each->parent) {
    for (const mesos::v1::Resource& volume : each->config.volumes) {
      if (!agent::IsPersistentVolume(volume)) continue;
      const std::string path = agent::VolumeDirectory(work_dir, volume);
      plan.volumes.push_back({.path = path,
                              .role_directory = agent::IsMountDisk(volume)
                                                    ? ""
                                                    : ParentDirectory(path),
                              .inherited = each != &launch});
    }
  }
  return plan;
}

// 0 for a missing directory, which the step that needs it reports.
mode_t ModeOf(const std::string& path) {
  struct stat info;
  return stat(path.c_str(), &info) == 0 ? info.st_mode & ALLPERMS : 0;
}

// Any other permissions are the owner's choice, and are never changed.
bool IsOpenByDefault(mode_t mode) { return (mode & S_IRWXO) == kOthersRead; }

absl::Status CloseToOthers(const std::string& path, mode_t mark = 0) {
  const mode_t mode = ModeOf(path);
  if (!IsOpenByDefault(mode) ||
      chmod(path.c_str(), (mode & ~S_IRWXO) | mark) == 0) {
    return absl::OkStatus();
  }
  // An agent that is not root may use a disk that belongs to another user.
  if (errno == EPERM || errno == EROFS) {
    PLOG(WARNING) << "other users can read " << path << ": chmod";
    return absl::OkStatus();
  }
  return ErrnoStatus(errno, "chmod " + path);
}

absl::Status OpenToOthers(const std::string& path) {
  const mode_t mode = Reopened(ModeOf(path));
  return chmod(path.c_str(), mode) == 0 ? absl::OkStatus()
                                        : ErrnoStatus(errno, "chmod " + path);
}

// Calls `use` with the open directory, unless it is missing.
template <typename Use>
absl::Status WithDirectory(const std::string& path, Use use) {
  const UniqueFd directory(open(path.c_str(), O_DIRECTORY | O_CLOEXEC));
  if (directory) return use(directory.get());
  return errno == ENOENT || errno == ENOTDIR ? absl::OkStatus()
                                             : ErrnoStatus(errno, path);
}

// An open directory gets the entry too, since it may be closed later.
absl::Status Admit(const io::UserIds& user, const std::string& path) {
  absl::Status granted = WithDirectory(
      path, [&](int directory) { return GrantReading(directory, user); });
  if (!absl::IsUnimplemented(granted)) return granted;
  if ((ModeOf(path) & S_IXOTH) != 0) return absl::OkStatus();
  LOG(WARNING) << "other users can read " << path
               << ", because its file system has no POSIX ACLs";
  return OpenToOthers(path);
}

// Keeps `users`, who pass through `role_directory` to reach their own volumes,
// out of the open volumes in it.
absl::Status ExcludeFromVolumes(io::Disk& disk,
                                const std::string& role_directory,
                                const std::vector<io::UserIds>& users) {
  const auto names = disk.List(role_directory);
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const std::string path = absl::StrCat(role_directory, "/", name);
    const mode_t mode = ModeOf(path);
    if (!IsOpenByDefault(mode) && !IsMarkedClosed(mode)) continue;
    RETURN_IF_ERROR(WithDirectory(path, [&](int volume) {
      absl::Status status;
      for (const io::UserIds& user : users)
        status.Update(Exclude(volume, user));
      return status;
    }));
  }
  return absl::OkStatus();
}

// Unimplemented on a file system without ACLs.
absl::Status CloseRoleDirectory(io::Disk& disk, const std::string& path) {
  return WithDirectory(path, [&](int directory) {
    ASSIGN_OR_RETURN(const auto admitted, NamedUsers(directory));
    RETURN_IF_ERROR(ExcludeFromVolumes(disk, path, admitted));
    return CloseToOthers(path);
  });
}

absl::Status PrepareForImage(io::Disk& disk, const PlannedVolume& volume) {
  if (!volume.role_directory.empty()) {
    absl::Status closed = CloseRoleDirectory(disk, volume.role_directory);
    if (absl::IsUnimplemented(closed)) {
      LOG(WARNING) << "other users can read " << volume.path
                   << ", because its file system has no POSIX ACLs";
    } else if (!closed.ok()) {
      return closed;
    }
  }
  return IsMarkedClosed(ModeOf(volume.path)) ? OpenToOthers(volume.path)
                                             : absl::OkStatus();
}

absl::Status PrepareForHost(io::Disk& disk, const PlannedVolume& volume,
                            const std::optional<io::UserIds>& user) {
  if (!volume.inherited && !volume.stays_open) {
    RETURN_IF_ERROR(CloseToOthers(volume.path, kClosedMark));
  }
  if (!user) return absl::OkStatus();
  const mode_t mode = ModeOf(volume.path);
  if (volume.inherited && (IsOpenByDefault(mode) || IsMarkedClosed(mode))) {
    RETURN_IF_ERROR(Admit(*user, volume.path));
  }
  if (volume.role_directory.empty()) return absl::OkStatus();
  if ((ModeOf(volume.role_directory) & S_IXOTH) == 0) {
    const absl::Status excluded =
        ExcludeFromVolumes(disk, volume.role_directory, {*user});
    if (!absl::IsUnimplemented(excluded)) RETURN_IF_ERROR(excluded);
  }
  return Admit(*user, volume.role_directory);
}

absl::Status CarryOutPlan(io::Disk& disk, const Plan& plan) {
  // The launch itself reports a user who does not exist.
  const auto user = FindOtherUser(plan.user).value_or(std::nullopt);
  const std::string runs = ParentDirectory(plan.sandbox);
  absl::Status status;
  if (!plan.nested) {
    status = CloseToOthers(plan.in_image ? runs : plan.sandbox);
  }
  for (const std::string& path : {runs, plan.sandbox}) {
    // The outermost container's user owns the sandbox.
    const bool is_entered =
        plan.uses_host_path && (plan.nested || path == runs);
    if (user && is_entered && (ModeOf(path) & S_IXOTH) == 0) {
      status.Update(Admit(*user, path));
    }
  }
  for (const PlannedVolume& volume : plan.volumes) {
    status.Update(plan.in_image ? PrepareForImage(disk, volume)
                                : PrepareForHost(disk, volume, user));
  }
  return status;
}

// Closes the directories `depth` levels below `path` that are not in `spared`.
absl::Status CloseBelow(io::Disk& disk, const std::string& path, int depth,
                        mode_t mark, const std::set<std::string>& spared) {
  if (depth == 0) {
    return spared.contains(path) ? absl::OkStatus() : CloseToOthers(path, mark);
  }
  const auto names = disk.List(path);
  // Nothing is there yet, or garbage collection has just removed it.
  if (absl::IsNotFound(names.status())) return absl::OkStatus();
  if (!names.ok()) return names.status();
  absl::Status status;
  for (const std::string& name : *names) {
    const std::string child = absl::StrCat(path, "/", name);
    struct stat info;
    if (lstat(child.c_str(), &info) != 0 || !S_ISDIR(info.st_mode)) continue;
    status.Update(CloseBelow(disk, child, depth - 1, mark, spared));
  }
  return status;
}

}  // namespace

PermissionStep::PermissionStep(io::Environment& environment,
                               std::string work_dir,
                               const std::string& resources)
    : work_dir_(std::move(work_dir)), queue_(environment, "permissions") {
  depths_ = {{work_dir_ + "/volumes/roles", 2}};  // ROLE/ID
  Resources::Protos all;
  // The agent refuses to start with resources that are not valid.
  Resources::ParseText(resources).value_or(Resources()).ToProto(&all);
  for (const mesos::v1::Resource& disk : all) {
    if (!disk.disk().has_source()) continue;
    const std::string root = agent::DiskRoot(work_dir_, disk);
    if (!agent::IsMountDisk(disk)) {
      depths_[root + "/volumes/roles"] = 2;
    } else if (!IsWithin(work_dir_, root)) {
      // Otherwise it can hold no volume, and all tasks pass through it.
      depths_[root] = 0;
    }
  }
}

void PermissionStep::Prepare(agent::Launch& launch, Done done) {
  UpdateVolumes(launch, {}, std::move(done));
}

void PermissionStep::UpdateVolumes(
    const agent::Launch& launch, const std::vector<mesos::v1::Resource>& before,
    Done done) {
  Plan plan = PlanFor(work_dir_, launch);
  for (PlannedVolume& volume : plan.volumes) {
    volume.stays_open = std::ranges::any_of(before, [&](const auto& old) {
      return agent::VolumeDirectory(work_dir_, old) == volume.path;
    });
  }
  queue_.Run([plan](io::Disk& disk) { return CarryOutPlan(disk, plan); },
             std::move(done));
}

void PermissionStep::Recover(const std::vector<agent::Launch*>& live,
                             Done done) {
  std::vector<Plan> plans;
  std::set<std::string> used;
  std::set<std::string> mounted;
  for (const agent::Launch* launch : live) {
    const Plan& plan = plans.emplace_back(PlanFor(work_dir_, *launch));
    used.insert(plan.sandbox);
    for (const PlannedVolume& volume : plan.volumes) {
      used.insert(volume.path);
      if (plan.in_image) mounted.insert(volume.path);
    }
  }
  for (Plan& plan : plans) {
    for (PlannedVolume& volume : plan.volumes) {
      volume.stays_open = mounted.contains(volume.path);
    }
  }
  // A running task is admitted to a role's directory before an image closes it,
  // and to a sandbox after its executor has closed it.
  std::ranges::stable_sort(plans, {}, [](const Plan& plan) {
    return std::pair(plan.in_image, plan.nested);
  });
  queue_.Run(
      [this, plans, used](io::Disk& disk) {
        absl::Status status;
        for (const Plan& plan : plans) status.Update(CarryOutPlan(disk, plan));
        // ID/frameworks/ID/executors/ID/runs/ID
        status.Update(CloseBelow(disk, work_dir_ + "/slaves", 7, 0, used));
        for (const auto& [path, depth] : depths_) {
          status.Update(CloseBelow(disk, path, depth, kClosedMark, used));
        }
        return status;
      },
      std::move(done));
}

}  // namespace quorate::prod
