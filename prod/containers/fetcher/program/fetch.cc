#include "prod/containers/fetcher/program/fetch.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/network/addresses/names.h"
#include "io/status_macros.h"
#include "prod/containers/fetcher/program/download.h"
#include "prod/containers/fetcher/program/extract.h"
#include "prod/containers/tools/files.h"

namespace quorate::prod {
namespace {

using Action = io::FetchTarget::Action;
using User = std::optional<io::UserIds>;

constexpr char kResolvConf[] = "/etc/resolv.conf";

absl::Status SwitchTo(const User& user) {
  if (!user.has_value()) return absl::OkStatus();
  const pid_t parent = getppid();
  if (setgroups(user->groups.size(), user->groups.data()) != 0 ||
      setgid(user->gid) != 0 || setuid(user->uid) != 0) {
    return ErrnoStatus(errno, "cannot switch to the task's user");
  }
  // The switch has cleared the signal.
  if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent) {
    return absl::CancelledError("the agent has ended");
  }
  return absl::OkStatus();
}

// The host's name servers may be out of the task's reach, so this process gets
// a resolv.conf of its own. The file is removed with the namespace's directory.
absl::Status JoinNetwork(const std::string& path) {
  const UniqueFd network(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!network || setns(network.get(), CLONE_NEWNET) != 0)
    return ErrnoStatus(errno, "cannot join the task's network");
  const std::string names = path + ".resolv.conf";
  const UniqueFd file(open(names.c_str(), O_WRONLY | O_CREAT, 0644));
  if (!file) return ErrnoStatus(errno, names);
  RETURN_IF_ERROR(
      WriteAll(file.get(),
               absl::StrCat("nameserver ", overlay::kResolverAddress, "\n")));
  if (access(kResolvConf, F_OK) != 0) return absl::OkStatus();
  if (unshare(CLONE_NEWNS) != 0 ||
      mount(nullptr, "/", nullptr, MS_REC | MS_SLAVE, nullptr) != 0 ||
      mount(names.c_str(), kResolvConf, nullptr, MS_BIND, nullptr) != 0)
    return ErrnoStatus(errno, "cannot use the task's name server");
  return absl::OkStatus();
}

absl::Status FillCache(const FetchRequest& request, const User& user) {
  const std::filesystem::path path = request.cache_file;
  absl::Status status = MakePrivateDirectory(path.parent_path());
  if (!status.ok()) return status;
  const UniqueFd out(open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600));
  if (!out) return ErrnoStatus(errno, request.cache_file);
  status = SwitchTo(user);
  return status.ok() ? Download(request.source, out.get()) : status;
}

// Creates `path` below the current directory with the content that `fill`
// writes, and returns it for reading. The file gets its name last, so it never
// writes through an existing link and a failure leaves no partial file.
absl::StatusOr<UniqueFd> Produce(const std::filesystem::path& path, mode_t mode,
                                 const std::function<absl::Status(int)>& fill) {
  ASSIGN_OR_RETURN(
      const auto parent,
      MakeDirectoriesBeneath(AT_FDCWD, path.parent_path().native()));
  const std::string partial = absl::StrCat(".fetching-", getpid());
  absl::StatusOr<UniqueFd> file =
      OpenBeneath(parent.get(), partial, O_RDWR | O_CREAT | O_EXCL, mode);
  if (!file.ok()) return file;
  absl::Status status = fill(file->get());
  if (status.ok() && renameat(parent.get(), partial.c_str(), parent.get(),
                              path.filename().c_str()) != 0) {
    status = ErrnoStatus(errno, path.native());
  }
  if (!status.ok()) {
    unlinkat(parent.get(), partial.c_str(), 0);
    return status;
  }
  lseek(file->get(), 0, SEEK_SET);
  return file;
}

// `file` is the cache file, if there is one.
absl::Status FillSandbox(const FetchRequest& request, UniqueFd file) {
  const io::FetchTarget& target = request.target;
  const uint64_t max_bytes = request.source.max_bytes;
  const bool unpack =
      target.action == Action::kExtract || target.action == Action::kDecompress;
  if (!file || !unpack) {
    const mode_t mode = target.action == Action::kCopyExecutable ? 0755 : 0644;
    absl::StatusOr<UniqueFd> copy = Produce(target.file, mode, [&](int out) {
      return file ? CopyFile(file.get(), out, max_bytes)
                  : Download(request.source, out);
    });
    if (!copy.ok() || !unpack) return copy.status();
    file = *std::move(copy);
  }
  if (target.action == Action::kExtract)
    return ExtractArchive(file.get(), max_bytes);
  return Produce(
             std::filesystem::path(target.file).replace_extension(), 0644,
             [&](int out) { return Decompress(file.get(), out, max_bytes); })
      .status();
}

}  // namespace

absl::Status CarryOut(const FetchRequest& request) {
  umask(022);
  ASSIGN_OR_RETURN(const User user, FindOtherUser(request.source.user));
  if (!request.source.network_namespace.empty())
    RETURN_IF_ERROR(JoinNetwork(request.source.network_namespace));
  if (request.target.sandbox.root.empty()) return FillCache(request, user);

  UniqueFd cached;
  if (!request.cache_file.empty()) {
    cached.reset(open(request.cache_file.c_str(), O_RDONLY));
    if (!cached) return ErrnoStatus(errno, request.cache_file);
  }
  ASSIGN_OR_RETURN(const auto sandbox,
                   OpenInSandbox(request.target.sandbox, O_DIRECTORY));
  if ((user.has_value() && fchown(sandbox.get(), user->uid, user->gid) != 0) ||
      fchdir(sandbox.get()) != 0) {
    return ErrnoStatus(errno, "cannot give the sandbox to the task's user");
  }
  const absl::Status switched = SwitchTo(user);
  return switched.ok() ? FillSandbox(request, std::move(cached)) : switched;
}

}  // namespace quorate::prod
