#include "prod/containers/cgroups/cgroup_root.h"

#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/containers/cgroups/cgroup.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {
namespace {

constexpr io::Duration kFirstRetry = std::chrono::milliseconds(10);
constexpr io::Duration kLastRetry = std::chrono::seconds(10);

bool Exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

std::string ParentOf(const std::string& path) {
  return path.substr(0, path.rfind('/'));
}

// Only the machine's root cgroup, which has no type, is exempt from the rule.
bool MayDistributeControllers(const std::string& unified) {
  return Exists(unified + "/cgroup.procs") &&
         (!Exists(unified + "/cgroup.type") ||
          ReadCgroupFile(unified, "cgroup.procs").empty());
}

std::set<std::string> ControllersOf(const std::string& unified) {
  return absl::StrSplit(ReadCgroupFile(unified, "cgroup.controllers"),
                        absl::ByAnyChar(" \n"));
}

// systemd passes a controller down only to units that have asked for it. Like
// runc, this enables the missing ones in the ancestors, as far as permitted.
void RequestController(const std::string& unified, absl::string_view name) {
  const std::string parent = ParentOf(unified);
  const std::set<std::string> available = ControllersOf(unified);
  if (available.count(std::string(name)) > 0 ||
      !MayDistributeControllers(parent)) {
    return;
  }
  RequestController(parent, name);
  // The caller sees whether the controller has become available.
  WriteCgroupFile(parent, "cgroup.subtree_control", absl::StrCat("+", name))
      .IgnoreError();
}

// On v2, a container's memory.low counts only up to that of its parent. Some of
// the memory stays unprotected, because the kernel shares out the protection
// that requests leave over, and protecting everything would protect nothing.
absl::Status ProtectRequests(const CgroupPaths& root) {
  if (root.memory.empty() || !root.IsV2(root.memory)) return absl::OkStatus();
  const int64_t bytes = sysconf(_SC_PHYS_PAGES) / 4 * 3 * sysconf(_SC_PAGESIZE);
  return WriteCgroupFile(root.memory, "memory.low", absl::StrCat(bytes));
}

}  // namespace

CgroupRoot::CgroupRoot(EventLoop* loop, const CgroupOptions& options,
                       const std::string& owner, std::string list_file)
    : loop_(loop), list_file_(std::move(list_file)) {
  const std::string list = ReadSmallFile(list_file_).value_or("");
  for (absl::string_view line : absl::StrSplit(list, '\n')) {
    // Whatever else the file says, only this agent's cgroups may be killed.
    if (absl::EndsWith(line, "-" + owner)) roots_.emplace(line);
  }
  Detect(options, owner);
}

void CgroupRoot::Note(absl::string_view problem) {
  if (problem_.empty()) problem_ = std::string(problem);
}

void CgroupRoot::Detect(const CgroupOptions& options,
                        const std::string& owner) {
  const bool absolute = absl::StartsWith(options.root, "/");
  CgroupPaths base =
      FindCgroups(ReadSmallFile("/proc/self/mountinfo").value_or(""),
                  ReadSmallFile("/proc/self/cgroup").value_or(""),
                  absolute ? options.root : "");
  if (options.v1_only) base.unified.clear();
  if (base.empty()) return Note("no cgroup file system is mounted");
  if (!base.unified.empty()) DetectV2Controllers(options, &base);
  paths_ =
      base.Child(absl::StrCat(absolute ? "mesos" : options.root, "-", owner));
  DropUnwritable();
  if (!paths_.unified.empty()) paths_.cpuacct = paths_.freezer = "";
  if (paths_.cpu.empty()) Note("the cpu controller is not available");
  if (paths_.memory.empty()) Note("the memory controller is not available");
  if (paths_.pids.empty()) Note("the pids controller is not available");
}

void CgroupRoot::DetectV2Controllers(const CgroupOptions& options,
                                     CgroupPaths* base) {
  if (!base->cpu.empty() && !base->memory.empty() && !base->pids.empty())
    return;
  std::string unified = base->unified;
  if (!Exists(unified)) return;
  if (options.need_limits && !absl::StartsWith(options.root, "/") &&
      !MayDistributeControllers(unified)) {
    unified = ParentOf(unified);
  }
  if (!MayDistributeControllers(unified)) {
    return Note(absl::StrCat(
        "cgroup ", base->unified,
        " has processes, so its children cannot have controllers; set "
        "--cgroups_root to a cgroup without processes"));
  }
  CgroupPaths paths = *base;
  paths.unified = unified;
  for (const auto& [name, path] :
       {std::pair("cpu", &paths.cpu), std::pair("memory", &paths.memory),
        std::pair("pids", &paths.pids)}) {
    if (!path->empty()) continue;  // A hierarchy of v1 has it.
    if (options.need_limits) RequestController(unified, name);
    if (ControllersOf(unified).count(name) > 0) *path = unified;
  }
  const absl::Status enabled = EnableControllers(paths);
  if (!enabled.ok()) return Note(enabled.message());
  *base = paths;
}

void CgroupRoot::DropUnwritable() {
  for (const std::string& directory : paths_.Directories()) {
    const std::string parent = ParentOf(directory);
    // On v2, a move also needs write access to the common ancestor's list.
    if (access(parent.c_str(), W_OK) == 0 &&
        access((parent + "/cgroup.procs").c_str(), W_OK) == 0) {
      continue;
    }
    const int error = errno;
    Note(ErrnoStatus(error, absl::StrCat("cannot create cgroups in ", parent))
             .message());
    for (std::string* field : paths_.Fields()) {
      if (*field == directory) field->clear();
    }
  }
}

absl::Status CgroupRoot::Create() {
  const std::vector<std::string> directories = paths_.Directories();
  std::set<std::string> roots = roots_;
  roots.insert(directories.begin(), directories.end());
  if (roots != roots_ || !Exists(list_file_)) {
    RETURN_IF_ERROR(PosixDisk().WriteFileDurably(
        list_file_, absl::StrCat(absl::StrJoin(roots, "\n"), "\n")));
    roots_ = std::move(roots);
  }
  for (const std::string& directory : directories) {
    if (mkdir(directory.c_str(), 0755) == 0 || errno == EEXIST) continue;
    const int error = errno;
    return ErrnoStatus(error, absl::StrCat("creating cgroup ", directory));
  }
  if (EnableControllers(paths_).ok()) return ProtectRequests(paths_);
  // The cgroup above may be new, as after a restart of its systemd unit.
  CgroupPaths above = paths_;
  for (std::string* path : above.Fields()) *path = ParentOf(*path);
  RETURN_IF_ERROR(EnableControllers(above));
  RETURN_IF_ERROR(EnableControllers(paths_));
  return ProtectRequests(paths_);
}

void CgroupRoot::RemoveIfEmpty() {
  // The kernel refuses while there are containers.
  for (const std::string& root : roots_) rmdir(root.c_str());
}

void CgroupRoot::RemoveOrphans(const std::set<std::string>& keep) {
  for (std::string& directory : paths_.Directories()) {
    if (Exists(directory)) roots_.insert(std::move(directory));
  }
  std::vector<std::string> pending(roots_.begin(), roots_.end());
  while (!pending.empty()) {
    const std::string parent = std::move(pending.back());
    pending.pop_back();
    for (const std::string& name : ChildCgroups(parent)) {
      if (!absl::StartsWith(name, kContainerCgroupPrefix)) continue;
      std::string path = absl::StrCat(parent, "/", name);
      const bool orphan = keep.count(path) == 0;
      LOG_IF(INFO, orphan) << "removing orphaned cgroup " << path;
      (orphan ? orphans_ : pending).push_back(std::move(path));
    }
  }
  RetryOrphans({kFirstRetry, kLastRetry});
}

void CgroupRoot::RetryOrphans(Backoff backoff) {
  const io::Duration pause = backoff.Next();
  std::erase_if(orphans_, [pause](const std::string& orphan) {
    KillCgroupTree(orphan);
    const absl::Status removed = RemoveCgroupTree(orphan);
    LOG_IF(WARNING, !removed.ok() && pause == kLastRetry) << removed;
    return removed.ok();
  });
  if (orphans_.empty()) return RemoveIfEmpty();
  retry_ = loop_->RunAfter(pause, [this, backoff] { RetryOrphans(backoff); });
}

}  // namespace quorate::prod
