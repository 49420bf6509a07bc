#include "prod/containers/runc/runc.h"

#include <fcntl.h>
#include <glob.h>
#include <glog/logging.h>
#include <linux/magic.h>
#include <linux/openat2.h>
#include <sys/fsuid.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <sys/utsname.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/launch_spec/confinement.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"
#include "prod/containers/containers.h"
#include "prod/containers/runc/access_list.h"
#include "prod/containers/runc/direct_exec.h"
#include "prod/containers/runc/exec_plan.h"
#include "prod/containers/runc/fill_volume.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;
using Words = std::vector<std::string>;

// If present, its target is a state directory that containers share.
constexpr char kRootLink[] = "/runtime-root";
// The link's target is the runtime that the bundle belongs to.
constexpr char kProgramLink[] = "/runtime-program";
constexpr size_t kMaxFileBytes = 1 << 20;
// O_NONBLOCK: the file may be a FIFO.
constexpr int kReadFlags = O_RDONLY | O_NONBLOCK | O_NOCTTY;
constexpr uint64_t kInRoot = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
constexpr char kHybridMount[] = "/sys/fs/cgroup/unified";

struct RuntimeState {
  std::string root;
  std::string name;  // The container's name below `root`.
};

RuntimeState StateOf(const std::string& bundle) {
  const auto shared = PosixDisk().ReadLink(bundle + kRootLink);
  if (!shared.ok()) return {bundle + "/runtime", "container"};
  return {*shared, bundle.substr(bundle.rfind('/') + 1)};
}

std::string Architecture() {
  utsname system;
  const std::string machine = uname(&system) == 0 ? system.machine : "";
  if (machine == "x86_64") return "amd64";
  return machine == "aarch64" ? "arm64" : machine;
}

uint64_t BoundingSet() {
  uint64_t set = 0;
  for (int number = 0; number < 64; ++number) {
    if (prctl(PR_CAPBSET_READ, number) == 1) set |= uint64_t{1} << number;
  }
  return set;
}

// It may be loaded or removed while the agent runs. One file has both profiles,
// and an older file, which denies no socket, lacks the open one.
bool HasAppArmorProfile() {
  const UniqueFd list(
      open("/sys/kernel/security/apparmor/profiles", O_RDONLY | O_CLOEXEC));
  return list && absl::StrContains(
                     "\n" + ReadAll(list.get(), kMaxFileBytes).value_or(""),
                     absl::StrCat("\n", kAppArmorProfile,
                                  launch_spec::kOpenProfileSuffix, " ("));
}

// The root of cgroup v2 has no limits, so its children are searched too.
bool KernelCountsSwap() {
  glob_t found = {};
  const int result = glob(
      "/sys/fs/cgroup/{memory/memory.memsw.limit_in_bytes,"
      "memory.swap.max,*/memory.swap.max}",
      GLOB_BRACE | GLOB_NOSORT, nullptr, &found);
  globfree(&found);
  return result == 0;
}

std::string Hostname() {
  utsname system;
  return uname(&system) == 0 ? system.nodename : "";
}

uint64_t MaxOpenFiles() {
  rlimit limit;
  return getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_max : 0;
}

// On the hybrid layout, runc moves a container to the top of the unified
// hierarchy, out of the cgroup that measures and kills it. The container stays
// where it is if runc does not see that hierarchy.
void HideUnifiedHierarchy(const std::string& bundle, io::Isolation* isolation) {
  struct statfs info;
  if (statfs(kHybridMount, &info) != 0 || info.f_type != CGROUP2_SUPER_MAGIC) {
    return;
  }
  const io::SandboxPath empty{bundle, "empty"};
  // If this fails, so does the mount, and the launch reports that.
  mkdir(empty.ToString().c_str(), 0555);
  isolation->mounts.push_back({io::Guard(empty), kHybridMount, true});
}

absl::StatusOr<std::string> ReadRegularFile(
    const absl::StatusOr<UniqueFd>& file, const std::string& name) {
  if (!file.ok()) return file.status();
  struct stat info;
  if (fstat(file->get(), &info) != 0) return ErrnoStatus(errno, name);
  if (!S_ISREG(info.st_mode) || info.st_size > kMaxFileBytes) {
    return absl::FailedPreconditionError(
        absl::StrCat(name, " is not a regular file of at most 1 MB"));
  }
  return ReadAll(file->get(), kMaxFileBytes);
}

// Changes the identity that the calling thread has for file access. glibc's
// setgroups would change every thread.
bool TakeFileIdentity(const io::UserIds& user) {
  if (syscall(SYS_setgroups, user.groups.size(), user.groups.data()) != 0) {
    return false;
  }
  setfsgid(user.gid);
  setfsuid(user.uid);
  // These calls report no errors, but return the current id.
  return static_cast<gid_t>(setfsgid(user.gid)) == user.gid &&
         static_cast<uid_t>(setfsuid(user.uid)) == user.uid;
}

absl::StatusOr<UniqueFd> OpenAs(const std::optional<io::UserIds>& user,
                                const io::SandboxPath& path) {
  absl::StatusOr<UniqueFd> file =
      absl::PermissionDeniedError("cannot switch to the task's user");
  // The way to the sandbox is closed to the user.
  absl::StatusOr<UniqueFd> sandbox = UniqueFd();
  if (!path.relative.empty()) sandbox = OpenInSandbox({path.root, ""}, O_PATH);
  if (!sandbox.ok()) return sandbox.status();
  const int dumpable = prctl(PR_GET_DUMPABLE);
  // The identity ends with the thread.
  std::thread([&] {
    if (user.has_value() && !TakeFileIdentity(*user)) return;
    file = path.relative.empty()
               ? OpenResolving(AT_FDCWD, path.root, kReadFlags,
                               RESOLVE_NO_MAGICLINKS)
               : OpenBeneath(sandbox->get(), path.relative, kReadFlags);
  }).join();
  // A thread's change of identity turns off core dumps for the whole process.
  prctl(PR_SET_DUMPABLE, dumpable);
  // A thread may read parts of /proc/self whatever its identity is.
  struct statfs info;
  if (file.ok() &&
      (fstatfs(file->get(), &info) != 0 || info.f_type == PROC_SUPER_MAGIC)) {
    return absl::PermissionDeniedError("files in /proc are not read");
  }
  return file;
}

absl::StatusOr<UniqueFd> MakeDirectoriesInRoot(int root,
                                               const std::string& path) {
  std::string walked = "/";
  auto current = OpenResolving(root, walked, O_DIRECTORY, kInRoot);
  for (absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (!current.ok()) break;
    const std::string name(part);
    absl::StrAppend(&walked, name, "/");
    const bool created = mkdirat(current->get(), name.c_str(), 0755) == 0;
    if (!created && errno != EEXIST) return ErrnoStatus(errno, walked);
    current = OpenResolving(root, walked, O_DIRECTORY, kInRoot);
    // The umask may have removed bits.
    if (created && current.ok() && fchmod(current->get(), 0755) != 0) {
      return ErrnoStatus(errno, walked);
    }
  }
  return current;
}

void AddIfDevice(const std::string& path, const struct stat& info,
                 std::vector<io::DeviceNode>* nodes) {
  if (!S_ISCHR(info.st_mode) && !S_ISBLK(info.st_mode)) return;
  nodes->push_back({path, S_ISBLK(info.st_mode), major(info.st_rdev),
                    minor(info.st_rdev), info.st_mode & 0777, info.st_gid});
}

class Runc final : public io::ContainerRuntime {
 public:
  Runc(EventLoop* loop, RuntimeChoice choice, std::string init,
       const std::string& runtime_dir, ProcessContainers* containers)
      : tools_(loop),
        choice_(std::move(choice)),
        crun_root_(absl::StrCat(runtime_dir, "/crun-", BootId())),
        containers_(containers),
        host_{Architecture(), BoundingSet(), std::move(init), Hostname(),
              MaxOpenFiles()},
        direct_(host_.init_program) {}

  absl::StatusOr<io::RuntimeHost> Host() override {
    absl::Status status = FindTool(choice_.program).status();
    status.Update(FindTool(host_.init_program).status());
    if (!status.ok()) return status;
    io::RuntimeHost host = host_;
    host.counts_swap = KernelCountsSwap();
    if (HasAppArmorProfile()) host.apparmor_profile = kAppArmorProfile;
    return host;
  }

  // runc resolves a relative path beside its own cgroup, and crun at the top of
  // the hierarchy, where the agent would neither limit nor find the container.
  std::string CgroupPath(const io::ContainerSpec& spec,
                         const std::string& name) override {
    if (!choice_.is_crun) return name;
    const std::string above = containers_->CgroupFor(spec).unified;
    return absl::StrCat(absl::StripPrefix(above, kCgroupMount), "/", name);
  }

  absl::Status ClaimBundle(const std::string& bundle) override {
    if (choice_.is_crun) {
      RETURN_IF_ERROR(MakeStateDirectory(crun_root_));
      RETURN_IF_ERROR(PosixDisk().Symlink(crun_root_, bundle + kRootLink));
    }
    return PosixDisk().Symlink(choice_.program, bundle + kProgramLink);
  }

  void RunBundle(const std::string& bundle, io::ContainerSpec* spec,
                 io::Isolation* isolation) override {
    Rewrite(bundle, {"run", "--bundle", bundle}, bundle + "/pid", spec,
            isolation);
    HideUnifiedHierarchy(bundle, isolation);
  }

  void JoinBundle(const std::string& bundle, const std::string& process_file,
                  io::ContainerSpec* spec, io::Isolation* isolation) override {
    Rewrite(bundle, {"exec", "--process", process_file}, process_file + ".pid",
            spec, isolation);
    if (isolation->terminal) return;
    const absl::Status direct =
        direct_.Rewrite(bundle, process_file, *isolation, spec);
    isolation->enter_parent = direct.ok();  // This saves it a cgroup.
    LOG_IF(INFO, !direct.ok() && reported_.insert(bundle).second)
        << "checks of container " << spec->parent << " start through "
        << spec->program << ", which is slower, because " << direct.message();
  }

  std::unique_ptr<io::Job> Delete(const std::string& bundle,
                                  io::Job::Done done) override {
    reported_.erase(bundle);
    // After a failed deletion, only crun's state outlasts the bundle.
    if (access(bundle.c_str(), F_OK) != 0 && errno == ENOENT) {
      const absl::Status removed =
          PosixDisk().RemoveTree(crun_root_ + bundle.substr(bundle.rfind('/')));
      return tools_.Report(
          absl::IsNotFound(removed) ? absl::OkStatus() : removed,
          std::move(done));
    }
    const auto [root, name] = StateOf(bundle);
    if (access(absl::StrCat(root, "/", name).c_str(), F_OK) != 0) {
      return tools_.Report(
          errno == ENOENT ? absl::OkStatus() : ErrnoStatus(errno, bundle),
          std::move(done));
    }
    Words arguments = Command(bundle);
    arguments.insert(arguments.end(), {"delete", "--force", name});
    return tools_.Run({.arguments = arguments},
                      [done = std::move(done)](const ToolResult& result) {
                        done(WithLoggedMessage(result.status, result.errors));
                      });
  }

  absl::StatusOr<std::string> ReadImageFile(const std::string& bundle,
                                            const std::string& path) override {
    const UniqueFd root(open((bundle + "/rootfs").c_str(), O_PATH | O_CLOEXEC));
    if (!root) return ErrnoStatus(errno, bundle + "/rootfs");
    return ReadRegularFile(OpenResolving(root.get(), path, kReadFlags, kInRoot),
                           absl::StrCat("The image's ", path));
  }

  absl::StatusOr<std::string> ReadFileAs(const io::SandboxPath& path,
                                         const std::string& user) override {
    ASSIGN_OR_RETURN(const auto ids, FindOtherUser(user));
    return ReadRegularFile(OpenAs(ids, path), path.ToString());
  }

  absl::StatusOr<std::string> MakeImageDirectory(
      const std::string& bundle, const std::string& path) override {
    const UniqueFd root(open((bundle + "/rootfs").c_str(), O_PATH | O_CLOEXEC));
    if (!root) return ErrnoStatus(errno, bundle + "/rootfs");
    ASSIGN_OR_RETURN(const auto directory,
                     MakeDirectoriesInRoot(root.get(), path));
    std::error_code error;
    const fs::path real = fs::read_symlink(
        absl::StrCat("/proc/self/fd/", directory.get()), error);
    if (error) return ErrnoStatus(error.value(), path);
    return real.string();
  }

  absl::Status FillVolume(const std::string& bundle, const std::string& path,
                          const std::string& volume) override {
    return FillVolumeFrom(bundle + "/rootfs", path, volume);
  }

  absl::StatusOr<io::UserIds> FindHostUser(const std::string& name) override {
    return FindUser(name);
  }

  absl::StatusOr<std::vector<io::DeviceNode>> ListDevices(
      const std::string& path) override {
    struct stat top;
    if (stat(path.c_str(), &top) != 0) return ErrnoStatus(errno, path);
    std::vector<io::DeviceNode> nodes;
    AddIfDevice(path, top, &nodes);
    if (!S_ISDIR(top.st_mode)) return nodes;
    std::error_code error;
    for (fs::recursive_directory_iterator it(path, error), end;
         !error && it != end; it.increment(error)) {
      struct stat info;
      if (lstat(it->path().c_str(), &info) != 0)
        continue;  // The entry has been removed meanwhile.
      if (info.st_dev != top.st_dev)
        it.disable_recursion_pending();  // /dev/shm
      AddIfDevice(it->path(), info, &nodes);
    }
    if (error) return ErrnoStatus(error.value(), path);
    return nodes;
  }

  absl::Status GrantAccess(const io::SandboxPath& path,
                           const io::UserIds& user) override {
    ASSIGN_OR_RETURN(const UniqueFd file, OpenInSandbox(path, O_PATH));
    const UniqueFd directory(openat(file.get(), ".", O_DIRECTORY | O_CLOEXEC));
    if (directory) return GrantDirectory(directory.get(), user);
    return errno == ENOTDIR ? absl::OkStatus()
                            : ErrnoStatus(errno, path.ToString());
  }

  absl::Status GiveDirectory(const io::SandboxPath& path,
                             const io::UserIds& user, uint32_t from) override {
    ASSIGN_OR_RETURN(const UniqueFd file, OpenInSandbox(path, O_PATH));
    struct stat info;
    if (fstat(file.get(), &info) != 0)
      return ErrnoStatus(errno, path.ToString());
    if (!S_ISDIR(info.st_mode) || (info.st_uid != 0 && info.st_uid != from)) {
      return GrantAccess(path, user);
    }
    return fchownat(file.get(), "", user.uid, user.gid, AT_EMPTY_PATH) == 0
               ? absl::OkStatus()
               : ErrnoStatus(errno, "chown " + path.ToString());
  }

 private:
  Words Command(const std::string& bundle) const {
    const std::string program = PosixDisk()
                                    .ReadLink(bundle + kProgramLink)
                                    .value_or(choice_.former_program);
    return {FindTool(program).value_or(program), "--root",
            StateOf(bundle).root};
  }

  void Rewrite(const std::string& bundle, const Words& verb,
               const std::string& pid_file, io::ContainerSpec* spec,
               io::Isolation* isolation) const {
    Words arguments = Command(bundle);
    isolation->runtime_log = pid_file + ".log";
    arguments.insert(arguments.end(), {"--log", isolation->runtime_log});
    arguments.insert(arguments.end(), verb.begin(), verb.end());
    // With a terminal the runtime stays, to relay between two pseudoterminals.
    if (!isolation->terminal) {
      arguments.insert(arguments.end(), {"--detach", "--pid-file", pid_file});
      isolation->pid_file = pid_file;
    }
    arguments.push_back(StateOf(bundle).name);
    spec->program = arguments.front();
    spec->arguments = std::move(arguments);
    // The runtime is root and must not see the task's variables, LD_PRELOAD for
    // one. runc works in sequence, so further threads only slow its start.
    spec->environment = {{"GOMAXPROCS", "1"},
                         {"PATH", "/usr/sbin:/usr/bin:/sbin:/bin"}};
    isolation->runtime = true;
    isolation->enter_parent = false;
  }

  ToolRunner tools_;
  const RuntimeChoice choice_;
  // crun copies config.json, which may hold secrets, into its state. Its
  // containers share this directory, where it caches seccomp filters unsynced.
  const std::string crun_root_;
  ProcessContainers* const containers_;  // May be null, except for crun.
  const io::RuntimeHost host_;
  DirectExec direct_;
  std::set<std::string> reported_;  // Bundles that need the runtime for exec.
};

}  // namespace

std::unique_ptr<io::ContainerRuntime> NewRunc(EventLoop* loop,
                                              std::string program,
                                              const std::string& launcher_dir) {
  RuntimeChoice choice{.program = std::move(program)};
  choice.former_program = choice.program;
  return NewOciRuntime(loop, std::move(choice), launcher_dir,
                       /*runtime_dir=*/"", /*containers=*/nullptr);
}

std::unique_ptr<io::ContainerRuntime> NewOciRuntime(
    EventLoop* loop, RuntimeChoice choice, const std::string& launcher_dir,
    const std::string& runtime_dir, ProcessContainers* containers) {
  return std::make_unique<Runc>(loop, std::move(choice),
                                launcher_dir + "/mesos-init", runtime_dir,
                                containers);
}

}  // namespace quorate::prod
