#include "prod/cmd/mesos/follow/confinement.h"

#include <fcntl.h>
#include <grp.h>
#include <link.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/keyctl.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstddef>
#include <filesystem>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/compose/builders.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {

namespace fs = std::filesystem;

namespace {

// The ids lie above those that useradd and systemd give out. Followers share
// them, since none can name the files or processes of another.
constexpr uid_t kFirstConfinedId = 0x70000000;
constexpr int kConfinedIds = 65536;

// What git, ssh and buildah need. The follower has the rights of "others".
constexpr const char* kVisiblePaths[] = {"/usr",
                                         "/bin",
                                         "/sbin",
                                         "/lib",
                                         "/lib64",
                                         "/dev/full",
                                         "/dev/null",
                                         "/dev/random",
                                         "/dev/tty",
                                         "/dev/urandom",
                                         "/dev/zero",
                                         "/etc/alternatives",
                                         "/etc/containers/certs.d",
                                         "/etc/containers/policy.json",
                                         "/etc/containers/registries.conf",
                                         "/etc/containers/registries.conf.d",
                                         "/etc/containers/registries.d",
                                         "/etc/gitconfig",
                                         "/etc/hosts",
                                         "/etc/ld.so.cache",
                                         "/etc/mesos-agent/docker_registry",
                                         "/etc/mesos-agent/insecure_registries",
                                         "/etc/pki/ca-trust",
                                         "/etc/pki/tls/certs",
                                         "/etc/resolv.conf",
                                         "/etc/services",
                                         "/etc/ssh/ssh_known_hosts",
                                         "/etc/ssl/certs"};

absl::Status Checked(int64_t result, absl::string_view what) {
  return result < 0 ? ErrnoStatus(errno, what) : absl::OkStatus();
}

// `target` is a path in the new root, which is the directory "root" so far.
absl::Status MountInRoot(const std::string& source, const std::string& target,
                         uint64_t flags, const char* options = nullptr) {
  const fs::path path = "root" + target;
  std::error_code error;
  const bool is_file =
      (flags & MS_BIND) != 0 && !fs::is_directory(source, error);
  fs::create_directories(is_file ? path.parent_path() : path, error);
  if (error) return ErrnoStatus(error.value(), target);
  if (is_file)
    RETURN_IF_ERROR(Checked(mknod(path.c_str(), S_IFREG, 0), target));
  return Checked(
      mount(source.c_str(), path.c_str(), source.c_str(), flags, options),
      "cannot mount " + target);
}

absl::Status ShowHostPaths(const std::string& program) {
  std::vector<std::string> paths(std::begin(kVisiblePaths),
                                 std::end(kVisiblePaths));
  // A program that is not from a package has its libraries elsewhere.
  paths.push_back(program);
  dl_iterate_phdr(
      [](dl_phdr_info* library, size_t, void* out) {
        if (library->dlpi_name[0] == '/')
          static_cast<decltype(paths)*>(out)->emplace_back(library->dlpi_name);
        return 0;
      },
      &paths);
  for (const std::string& path : paths) {
    const std::string target = "root" + path;
    if (access(path.c_str(), F_OK) != 0 || access(target.c_str(), F_OK) == 0)
      continue;
    RETURN_IF_ERROR(MountInRoot(path, path, MS_BIND));
    RETURN_IF_ERROR(
        Checked(mount(nullptr, target.c_str(), nullptr,
                      MS_REMOUNT | MS_BIND | MS_RDONLY | MS_NOSUID, nullptr),
                path));
  }
  return absl::OkStatus();
}

absl::Status MakeOwnFiles() {
  // Only subdirectories are shown, because the agent writes to the sandbox.
  for (const std::string path :
       {"/follower", "/run", "/tmp", "/var", "/var/tmp"}) {
    const std::string source = "confined" + path;
    RETURN_IF_ERROR(MakePrivateDirectory(source));
    RETURN_IF_ERROR(Checked(
        chown(source.c_str(), kFirstConfinedId, kFirstConfinedId), source));
    RETURN_IF_ERROR(MountInRoot(source, path, MS_BIND));
  }
  constexpr uint64_t kInert = MS_NOSUID | MS_NODEV | MS_NOEXEC;
  RETURN_IF_ERROR(MountInRoot("proc", "/proc", kInert));
  RETURN_IF_ERROR(MountInRoot("sysfs", "/sys", kInert | MS_RDONLY));
  RETURN_IF_ERROR(MountInRoot("tmpfs", "/dev/shm", kInert));
  RETURN_IF_ERROR(
      MountInRoot("devpts", "/dev/pts", MS_NOSUID, "ptmxmode=0666"));
  for (const auto& [link, target] : {std::pair("root/dev/ptmx", "pts/ptmx"),
                                     {"root/dev/fd", "/proc/self/fd"},
                                     {"root/dev/stdin", "fd/0"},
                                     {"root/dev/stdout", "fd/1"},
                                     {"root/dev/stderr", "fd/2"}})
    RETURN_IF_ERROR(Checked(symlink(target, link), link));
  return absl::OkStatus();
}

// The mounts precede the user namespace, which therefore cannot undo them.
absl::Status EnterNamespaces(const std::string& program) {
  umask(022);
  RETURN_IF_ERROR(
      Checked(unshare(CLONE_NEWNS), "cannot make a mount namespace"));
  RETURN_IF_ERROR(
      Checked(mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr),
              "cannot make the mounts private"));
  RETURN_IF_ERROR(MountInRoot("tmpfs", "/", MS_NOSUID, "mode=755"));
  RETURN_IF_ERROR(MakeOwnFiles());
  RETURN_IF_ERROR(ShowHostPaths(program));
  RETURN_IF_ERROR(WriteFileWithMode("root/etc/passwd",
                                    "root:x:0:0::/follower:/bin/sh\n", 0644));
  RETURN_IF_ERROR(
      WriteFileWithMode("root/etc/nsswitch.conf", "hosts: files dns\n", 0644));
  if (chdir("root") != 0 || syscall(SYS_pivot_root, ".", ".") != 0 ||
      umount2(".", MNT_DETACH) != 0 || chdir("/follower") != 0)
    return ErrnoStatus(errno, "cannot change the root directory");
  return Checked(
      unshare(CLONE_NEWUSER | CLONE_NEWNS | CLONE_NEWIPC | CLONE_NEWUTS),
      "cannot make a user namespace");
}

// A change of user closes /proc/self/fd, where children find the keys, unless
// the process is made dumpable again.
absl::Status SwitchIds(uid_t user, gid_t group) {
  if (setgroups(0, nullptr) != 0 || setresgid(group, group, group) != 0 ||
      setresuid(user, user, user) != 0 || prctl(PR_SET_DUMPABLE, 1) != 0)
    return ErrnoStatus(errno, "cannot change the user");
  return absl::OkStatus();
}

// Parent and child tell each other how their steps have ended.
absl::Status SendOutcome(const UniqueFd& peer, absl::Status status) {
  status.Update(WriteAll(peer.get(), absl::StrCat(status.message(), "\n")));
  return status;
}

absl::Status AwaitOutcome(const UniqueFd& peer) {
  char text[4096];
  const ssize_t size =
      Retry([&] { return read(peer.get(), text, sizeof(text)); });
  if (size <= 0) return absl::UnavailableError("the confined process has died");
  return size == 1 ? absl::OkStatus()
                   : absl::UnavailableError(absl::string_view(text, size - 1));
}

// It cannot if the sandbox is itself on an overlay, or before Linux 5.11.
bool CanMountOverlay() {
  for (const char* path : {"/run/lower", "/run/upper", "/run/work"}) {
    if (!MakePrivateDirectory(path).ok()) return false;
  }
  return mount("overlay", "/run/lower", "overlay", 0,
               "lowerdir=/run/lower,upperdir=/run/upper,workdir=/run/"
               "work,userxattr") == 0 &&
         umount("/run/lower") == 0;
}

absl::Status ChooseStorageDriver() {
  return WriteFileWithMode(
      "/run/storage.conf",
      absl::StrCat("[storage]\ngraphroot = '/var/storage'\n",
                   "runroot = '/run/storage'\ndriver = ",
                   CanMountOverlay() ? "'overlay'\n" : "'vfs'\n"),
      0644);
}

// Builds get buildah's seccomp profile, which allows these two families. A
// 32-bit program has another number for the call. Its socketcall hides the
// family, so that opens no socket at all.
absl::Status DenyUnsafeSockets() {
#ifdef __x86_64__
  constexpr uint32_t kAbi32 = AUDIT_ARCH_I386, kSocket32 = 359;
#else
  constexpr uint32_t kAbi32 = AUDIT_ARCH_ARM, kSocket32 = 281;
#endif
  constexpr uint32_t kSocketcall32 = 102, kOpensSocket = 1;
  constexpr uint32_t kX32Bit = 0x40000000;
  constexpr uint16_t kLoad = BPF_LD | BPF_W | BPF_ABS;
  constexpr uint16_t kIfEqual = BPF_JMP | BPF_JEQ | BPF_K;
  sock_filter filter[] = {{kLoad, 0, 0, offsetof(seccomp_data, arch)},
                          {kIfEqual, 0, 5, kAbi32},
                          {kLoad, 0, 0, offsetof(seccomp_data, nr)},
                          {kIfEqual, 6, 0, kSocket32},
                          {kIfEqual, 0, 9, kSocketcall32},
                          {kLoad, 0, 0, offsetof(seccomp_data, args)},
                          {kIfEqual, 6, 7, kOpensSocket},
                          {kLoad, 0, 0, offsetof(seccomp_data, nr)},
                          {BPF_ALU | BPF_AND | BPF_K, 0, 0, ~kX32Bit},
                          {kIfEqual, 0, 4, SYS_socket},
                          {kLoad, 0, 0, offsetof(seccomp_data, args)},
                          {kIfEqual, 1, 0, AF_ALG},
                          {kIfEqual, 0, 1, AF_VSOCK},
                          {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ERRNO | EPERM},
                          {BPF_RET | BPF_K, 0, 0, SECCOMP_RET_ALLOW}};
  const sock_fprog program = {std::size(filter), filter};
  return Checked(syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                         SECCOMP_FILTER_FLAG_SPEC_ALLOW, &program),
                 "cannot install a seccomp filter");
}

// A team may use the host's proxies, but must not learn their passwords.
std::string ProxiesWithoutPasswords() {
  std::string lines;
  for (const auto& [name, url] : cli::compose::ProxiesIn(
           ReadSmallFile("/etc/default/quorate").value_or(""))) {
    if (!absl::StrContains(url, '@'))
      absl::StrAppend(&lines, name, "=", url, "\n");
  }
  return lines;
}

absl::Status ConfineChild(const UniqueFd& parent, const std::string& program) {
  RETURN_IF_ERROR(SendOutcome(parent, EnterNamespaces(program)));
  RETURN_IF_ERROR(AwaitOutcome(parent));
  // This drops the agent's keyring. It fails where there are no keyrings.
  syscall(SYS_keyctl, KEYCTL_JOIN_SESSION_KEYRING, nullptr);
  absl::Status status = SwitchIds(0, 0);
  status.Update(Checked(prctl(PR_SET_PDEATHSIG, SIGKILL), "prctl"));
  status.Update(ChooseStorageDriver());
  status.Update(DenyUnsafeSockets());
  return SendOutcome(parent, status);
}

absl::Status MapIdsOfChild(const UniqueFd& child, pid_t pid) {
  RETURN_IF_ERROR(AwaitOutcome(child));
  for (const char* map : {"/uid_map", "/gid_map"}) {
    const std::string path = absl::StrCat("/proc/", pid, map);
    const UniqueFd file(open(path.c_str(), O_WRONLY | O_CLOEXEC));
    if (!file || !WriteAll(file.get(), absl::StrCat("0 ", kFirstConfinedId, " ",
                                                    kConfinedIds))
                      .ok())
      return ErrnoStatus(errno, "cannot give ids to a user namespace");
  }
  RETURN_IF_ERROR(SendOutcome(child, absl::OkStatus()));
  return AwaitOutcome(child);
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ContinueConfined(
    const std::string& program) {
  int ends[2];
  RETURN_IF_ERROR(
      Checked(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends),
              "socketpair"));
  UniqueFd parent(ends[0]);
  UniqueFd child(ends[1]);
  const UniqueFd own(open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC));
  if (!own || unshare(CLONE_NEWPID) != 0)
    return ErrnoStatus(errno, "cannot make a pid namespace");
  const pid_t pid = fork();
  if (pid == 0) {
    child.reset();
    const std::string proxies = ProxiesWithoutPasswords();
    if (!ConfineChild(parent, program).ok()) _exit(1);
    return std::vector<std::string>{"XDG_RUNTIME_DIR=/run",
                                    "CONTAINERS_STORAGE_CONF=/run/storage.conf",
                                    "QUORATE_HOST_PROXIES=" + proxies};
  }
  absl::Status status = Checked(pid, "fork");
  parent.reset();
  status.Update(Checked(setns(own.get(), CLONE_NEWPID), "setns"));
  if (status.ok()) status = MapIdsOfChild(child, pid);
  child.reset();
  int end = 0;
  if (pid > 0) Retry([&] { return waitpid(pid, &end, 0); });
  RETURN_IF_ERROR(status);
  _exit(WIFEXITED(end) ? WEXITSTATUS(end) : 128 + WTERMSIG(end));
}

absl::Status ContinueAsNobody() {
  // An agent that does not switch users has started the task as its own.
  if (geteuid() != 0) return absl::OkStatus();
  ASSIGN_OR_RETURN(const io::UserIds user, FindUser("nobody"));
  RETURN_IF_ERROR(Checked(chown(".", user.uid, user.gid),
                          "cannot give the sandbox to nobody"));
  return SwitchIds(user.uid, user.gid);
}

}  // namespace quorate::prod
