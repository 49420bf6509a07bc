#include "prod/cmd/mesos/hosts/host_files.h"

#include <fcntl.h>
#include <grp.h>
#include <mntent.h>
#include <sys/file.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
namespace {

namespace fs = std::filesystem;

constexpr char kLockFile[] = "/run/mesos-host.lock";
constexpr char kDraftKeys[] = "/etc/mesos-security.draft";
// What the work directories held before a trial. A null byte ends each path.
constexpr char kBeforeTrialFile[] = "host/before-trial";
// The master, Marathon and Chronos are in it, and read the same logins.
constexpr char kLoginsGroup[] = "mesos-logins";

absl::Status SyncPath(const std::string& path) {
  const UniqueFd file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file && fsync(file.get()) == 0) return absl::OkStatus();
  return ErrnoStatus(errno, "cannot sync " + path);
}

absl::Status MovePath(const std::string& from, const std::string& to) {
  if (rename(from.c_str(), to.c_str()) == 0) return absl::OkStatus();
  return ErrnoStatus(errno, absl::StrCat("cannot move ", from, " to ", to));
}

absl::Status RemoveTree(const std::string& path) {
  std::error_code error;
  fs::remove_all(path, error);
  return error ? ErrnoStatus(error.value(), "cannot remove " + path)
               : absl::OkStatus();
}

absl::Status MakeDirectory(const std::string& path) {
  std::error_code error;
  fs::create_directories(path, error);
  return error ? ErrnoStatus(error.value(), "cannot create " + path)
               : absl::OkStatus();
}

// Each file is replaced whole. The programs skip the drafts as an editor's
// backups. Writing all before syncing any lets the syncs share a commit.
absl::Status ReplaceFiles(const hosts::Files& files, mode_t mode) {
  std::set<std::string> directories;
  for (const auto& [path, content] : files) {
    const auto [directory, is_new] =
        directories.insert(fs::path(path).parent_path());
    if (is_new) RETURN_IF_ERROR(MakeDirectory(*directory));
    RETURN_IF_ERROR(WriteFileWithMode(path + "~", content, mode));
  }
  for (const auto& [path, content] : files)
    RETURN_IF_ERROR(SyncPath(path + "~"));
  for (const auto& [path, content] : files) {
    RETURN_IF_ERROR(MovePath(path + "~", path));
  }
  for (const std::string& path : directories) RETURN_IF_ERROR(SyncPath(path));
  return absl::OkStatus();
}

// Files that are created in it, also by a renewal, get the program's group.
absl::Status MakeKeyDirectory(const fs::path& path) {
  std::string name = path.filename() == "users" ? kLoginsGroup : "root";
  for (const HostService& service : ServicesOf(hosts::Role::kMaster)) {
    if (service.keys == path.filename()) name = service.group;
  }
  const group* const entry = getgrnam(name.c_str());
  if (entry == nullptr) {
    return absl::NotFoundError(absl::StrCat(
        "the group ", name, " does not exist; run systemd-sysusers"));
  }
  RETURN_IF_ERROR(MakeDirectory(path));
  if (chown(path.c_str(), 0, entry->gr_gid) != 0 ||
      chmod(path.c_str(), name == "root" ? 0700 : 02750) != 0) {
    return ErrnoStatus(errno, "cannot protect " + path.string());
  }
  return absl::OkStatus();
}

// The names in a work directory, without the archives of earlier clusters.
absl::StatusOr<std::vector<std::string>> ListData(const fs::path& directory) {
  std::vector<std::string> names;
  if (!PathExists(directory)) return names;
  std::error_code error;
  for (fs::directory_iterator entry(directory, error), end; entry != end;
       entry.increment(error)) {
    names.push_back(entry->path().filename());
  }
  if (error) return ErrnoStatus(error.value(), directory.string());
  std::erase_if(names, [](const std::string& name) {
    return name.starts_with(kArchivePrefix) || name == "lost+found";
  });
  return names;
}

absl::StatusOr<std::string> ListDataOfHost() {
  std::string paths;
  for (const HostService& service : ServicesOf(hosts::Role::kMaster)) {
    ASSIGN_OR_RETURN(const auto names, ListData(service.state));
    for (const std::string& name : names)
      paths += service.state + "/" + name + '\0';
  }
  return paths;
}

// The directory itself stays, because it may be a mount point.
absl::Status Archive(const fs::path& directory, const std::string& archive) {
  if (!PathExists(directory) || archive.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const auto names, ListData(directory));
  for (const std::string& name : names) {
    RETURN_IF_ERROR(MakePrivateDirectory(directory / archive));
    RETURN_IF_ERROR(MovePath(directory / name, directory / archive / name));
  }
  return SyncPath(directory);
}

// A deletion must not follow a mount into files that belong to someone else.
absl::Status DetachMounts(const std::string& tree) {
  FILE* const table = setmntent("/proc/self/mounts", "re");
  if (table == nullptr) return ErrnoStatus(errno, "cannot list the mounts");
  std::vector<std::string> mounts;
  while (const mntent* entry = getmntent(table)) {
    if (absl::StartsWith(absl::StrCat(entry->mnt_dir, "/"), tree + "/"))
      mounts.insert(mounts.begin(), entry->mnt_dir);
  }
  endmntent(table);
  for (const std::string& path : mounts) {
    if (umount2(path.c_str(), MNT_DETACH | UMOUNT_NOFOLLOW) != 0)
      return ErrnoStatus(errno, "cannot unmount " + path);
  }
  return absl::OkStatus();
}

}  // namespace

std::string KeyPath(absl::string_view name) {
  return absl::StrCat(hosts::kDefaultDirectory, "/", name);
}

bool PathExists(const std::string& path) {
  return access(path.c_str(), F_OK) == 0;
}

absl::StatusOr<UniqueFd> LockHost() {
  if (geteuid() != 0) {
    return absl::PermissionDeniedError(
        "this command changes the host's services; run it as root");
  }
  if (!PathExists("/run/systemd/system")) {
    return absl::FailedPreconditionError(
        "this host does not run systemd; start the programs by hand, or try "
        "Quorate with mesos-local");
  }
  UniqueFd lock(open(kLockFile, O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (!lock) return ErrnoStatus(errno, kLockFile);
  if (flock(lock.get(), LOCK_EX | LOCK_NB) != 0) {
    return absl::FailedPreconditionError(
        "another 'mesos init', 'join' or 'leave' is running on this host; wait "
        "for it to end");
  }
  umask(S_IWGRP | S_IWOTH);  // The services must reach their directories.
  return lock;
}

absl::StatusOr<std::optional<LocalMember>> ReadLocalMember() {
  if (!PathExists(KeyPath(hosts::kIdentityFile))) return std::nullopt;
  const auto identity = client::DecodeText<hosts::Identity>(
      ReadSecretFile(KeyPath(hosts::kIdentityFile)));
  RETURN_IF_ERROR(identity.status());
  const auto authority = ReadSecretFile(KeyPath(hosts::kAuthorityFile));
  RETURN_IF_ERROR(authority.status());
  const auto masters = ReadSecretFile(KeyPath(hosts::kMastersFile));
  RETURN_IF_ERROR(masters.status());
  const auto endpoints =
      hosts::ParseEndpoints(absl::StripAsciiWhitespace(*masters));
  RETURN_IF_ERROR(endpoints.status());
  return LocalMember{*identity,
                     PathExists(KeyPath("master")) ? hosts::Role::kMaster
                                                   : hosts::Role::kAgent,
                     *authority, *endpoints};
}

absl::Status InstallKeys(hosts::Files files) {
  const bool is_new = !PathExists(KeyPath(hosts::kIdentityFile));
  const fs::path root = is_new ? kDraftKeys : hosts::kDefaultDirectory;
  if (is_new) RETURN_IF_ERROR(RemoveTree(root));
  if (is_new && files.contains(kTrialFile)) {
    ASSIGN_OR_RETURN(files[kBeforeTrialFile], ListDataOfHost());
  }
  hosts::Files open;
  hosts::Files secret;
  for (auto& [name, content] : files) {
    const fs::path path = root / name;
    if (!absl::StrContains(name, '/')) {
      open[path] = std::move(content);
    } else if (!PathExists(path)) {
      RETURN_IF_ERROR(MakeKeyDirectory(path.parent_path()));
      secret[path] = std::move(content);
    }
  }
  RETURN_IF_ERROR(ReplaceFiles(secret, 0640));
  RETURN_IF_ERROR(ReplaceFiles(open, 0644));
  if (!is_new) return absl::OkStatus();
  RETURN_IF_ERROR(MovePath(root, hosts::kDefaultDirectory));
  return SyncPath(root.parent_path());
}

absl::Status InstallSettings(const HostPlan& plan) {
  hosts::Files files = LogSettings(plan);
  for (const auto& file : AllSettings(plan)) {
    if (!PathExists(file.first)) files.insert(file);
  }
  return ReplaceFiles(files, 0644);
}

absl::StatusOr<std::vector<std::string>> DeleteDataOfTrial(hosts::Role role) {
  ASSIGN_OR_RETURN(const auto text, ReadSmallFile(KeyPath(kBeforeTrialFile)));
  const std::set<std::string> earlier = absl::StrSplit(text, '\0');
  std::vector<std::string> kept;
  for (const HostService& service : ServicesOf(role)) {
    ASSIGN_OR_RETURN(const auto names, ListData(service.state));
    for (const std::string& name : names) {
      if (earlier.contains(service.state + "/" + name)) {
        kept.push_back(service.state + "/" + name);
        continue;
      }
      // The table of mounts has no symbolic links.
      std::error_code error;
      const fs::path path = fs::canonical(service.state, error) / name;
      if (error) return ErrnoStatus(error.value(), service.state);
      RETURN_IF_ERROR(DetachMounts(path));
      RETURN_IF_ERROR(RemoveTree(path));
    }
  }
  return kept;
}

absl::Status RemoveHostFiles(hosts::Role role, const std::string& archive,
                             bool keep_keys) {
  hosts::Files settings = AllSettings({.role = role, .cluster_network = "any"});
  settings.merge(FormerSettings(role));
  for (const auto& [path, content] : settings)
    RETURN_IF_ERROR(RemoveTree(path));
  for (const HostService& service : ServicesOf(role)) {
    RETURN_IF_ERROR(Archive(service.state, archive));
  }
  if (keep_keys) {
    return MovePath(hosts::kDefaultDirectory,
                    absl::StrCat(hosts::kDefaultDirectory, ".", archive));
  }
  RETURN_IF_ERROR(RemoveTree(kDraftKeys));
  RETURN_IF_ERROR(MovePath(hosts::kDefaultDirectory, kDraftKeys));
  return RemoveTree(kDraftKeys);
}

}  // namespace quorate::prod
