#include "core/cli/commands/hosts/host_files.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kLockFile[] = "/run/mesos-host.lock";
// The directory of keys has this name while it is made or removed.
constexpr char kDraftKeys[] = "/etc/mesos-security.draft";
// What the work directories held before a trial. A null byte ends each path.
constexpr char kBeforeTrialFile[] = "host/before-trial";
// The master, Marathon and Chronos are in it, and read the same logins.
constexpr char kLoginsGroup[] = "mesos-logins";

absl::StatusOr<bool> IsPresent(io::LocalHost& host, const std::string& path) {
  const absl::Status found = host.disk().RealPath(path).status();
  if (absl::IsNotFound(found) || absl::IsPermissionDenied(found)) return false;
  RETURN_IF_ERROR(found);
  return true;
}

std::string ParentPath(const std::string& path) {
  return path.substr(0, std::max<size_t>(path.rfind('/'), 1));
}

// Makes the names of `files` durable, or their absence. An interrupted command
// may have made any directory above them.
absl::Status SyncNames(io::LocalHost& host, const hosts::Files& files) {
  std::set<std::string> directories;
  for (const auto& [path, content] : files) {
    for (std::string above = path; above != "/";)
      directories.insert(above = ParentPath(above));
  }
  for (const std::string& path : directories) {
    const absl::Status synced = host.disk().SyncDirectory(path);
    if (!absl::IsNotFound(synced)) RETURN_IF_ERROR(synced);
  }
  return absl::OkStatus();
}

absl::Status RemoveIfPresent(io::LocalHost& host, const std::string& path) {
  const absl::Status removed = host.disk().RemoveTree(path);
  return absl::IsNotFound(removed) ? absl::OkStatus() : removed;
}

// Each file is replaced whole, and durably after SyncNames. The programs skip
// the drafts as an editor's backups. Writing all before syncing any lets the
// syncs share a commit.
absl::Status ReplaceFiles(io::LocalHost& host, const hosts::Files& files,
                          uint32_t mode) {
  io::Disk& disk = host.disk();
  for (const auto& [path, content] : files) {
    RETURN_IF_ERROR(disk.MakeDirectories(ParentPath(path)));
    RETURN_IF_ERROR(host.WriteFile(path + "~", content, mode));
  }
  for (const auto& [path, content] : files) {
    ASSIGN_OR_RETURN(const auto draft,
                     disk.Open(path + "~", io::Disk::Mode::kReadWrite));
    RETURN_IF_ERROR(draft->Sync());
  }
  for (const auto& [path, content] : files)
    RETURN_IF_ERROR(disk.Rename(path + "~", path));
  return absl::OkStatus();
}

// Files that are created in it, also by a renewal, get the program's group.
absl::Status MakeKeyDirectory(io::LocalHost& host, const std::string& path) {
  std::string group = path.ends_with("/users") ? kLoginsGroup : "root";
  for (const HostService& service : ServicesOf(hosts::Role::kMaster)) {
    if (path.ends_with("/" + service.keys)) group = service.group;
  }
  RETURN_IF_ERROR(host.disk().MakeDirectories(path));
  const absl::Status owned = host.SetGroup(path, group);
  if (absl::IsNotFound(owned))
    return absl::NotFoundError(
        absl::StrCat(owned.message(), "; run systemd-sysusers"));
  RETURN_IF_ERROR(owned);
  return host.SetMode(path, group == "root" ? 0700 : 02750);
}

// The names in a work directory, without the archives of earlier clusters.
absl::StatusOr<std::vector<std::string>> ListData(io::LocalHost& host,
                                                  const HostService& service) {
  std::vector<std::string> names;
  if (service.state.empty()) return names;
  ASSIGN_OR_RETURN(const bool exists, IsPresent(host, service.state));
  if (!exists) return names;
  ASSIGN_OR_RETURN(names, host.disk().List(service.state));
  std::erase_if(names, [](const std::string& name) {
    return name.starts_with(kArchivePrefix) || name == "lost+found";
  });
  return names;
}

absl::StatusOr<std::string> ListDataOfHost(io::LocalHost& host) {
  std::string paths;
  for (const HostService& service : ServicesOf(hosts::Role::kMaster)) {
    ASSIGN_OR_RETURN(const auto names, ListData(host, service));
    for (const std::string& name : names)
      paths += service.state + "/" + name + '\0';
  }
  return paths;
}

// The directory itself stays, because it may be a mount point.
absl::Status ArchiveData(io::LocalHost& host, const HostService& service,
                         const std::string& archive) {
  ASSIGN_OR_RETURN(const auto names, ListData(host, service));
  const std::string aside = absl::StrCat(service.state, "/", archive);
  if (!names.empty()) RETURN_IF_ERROR(MakePrivateDirectory(host, aside));
  for (const std::string& name : names) {
    RETURN_IF_ERROR(host.disk().Rename(absl::StrCat(service.state, "/", name),
                                       absl::StrCat(aside, "/", name)));
  }
  return SyncNames(host, {{aside + "/*", ""}});
}

}  // namespace

std::string KeyPath(absl::string_view name) {
  return absl::StrCat(hosts::kDefaultDirectory, "/", name);
}

bool HasKeyFile(Session& session, absl::string_view name) {
  return session.Check(IsPresent(session.host(), KeyPath(name)));
}

absl::Status MakePrivateDirectory(io::LocalHost& host,
                                  const std::string& path) {
  RETURN_IF_ERROR(host.disk().MakeDirectories(path));
  RETURN_IF_ERROR(host.SetMode(path, 0700));
  return SyncNames(host, {{path, ""}});
}

absl::Status RemoveDurably(io::LocalHost& host, const std::string& path) {
  RETURN_IF_ERROR(RemoveIfPresent(host, path));
  return SyncNames(host, {{path, ""}});
}

std::string TimeInName(io::WallTime time) {
  return absl::FormatTime(
      "%Y%m%d-%H%M%S",
      absl::FromUnixSeconds(time.time_since_epoch() / std::chrono::seconds(1)),
      absl::UTCTimeZone());
}

absl::StatusOr<std::unique_ptr<io::FileLock>> LockHost(io::LocalHost& host) {
  if (!host.IsRoot()) {
    return absl::PermissionDeniedError(
        "this command changes the host's services; run it as root");
  }
  if (!host.units().IsAvailable()) {
    return absl::FailedPreconditionError(
        "this host does not run systemd; start the programs by hand, or try "
        "Quorate with mesos-local");
  }
  host.SetFileMask(022);  // The services must reach their directories.
  auto lock = host.disk().Lock(kLockFile);
  if (!absl::IsFailedPrecondition(lock.status())) return lock;
  return absl::FailedPreconditionError(
      "another 'mesos init', 'join' or 'leave' is running on this host; wait "
      "for it to end");
}

absl::StatusOr<std::optional<LocalMember>> ReadLocalMember(
    io::LocalHost& host) {
  ASSIGN_OR_RETURN(const bool is_member,
                   IsPresent(host, KeyPath(hosts::kIdentityFile)));
  if (!is_member) return std::nullopt;
  ASSIGN_OR_RETURN(const bool is_master, IsPresent(host, KeyPath("master")));
  const auto identity = client::DecodeText<hosts::Identity>(
      host.ReadFile(KeyPath(hosts::kIdentityFile)));
  RETURN_IF_ERROR(identity.status());
  const auto authority = host.ReadFile(KeyPath(hosts::kAuthorityFile));
  RETURN_IF_ERROR(authority.status());
  const auto masters = host.ReadFile(KeyPath(hosts::kMastersFile));
  RETURN_IF_ERROR(masters.status());
  const auto endpoints =
      hosts::ParseEndpoints(absl::StripAsciiWhitespace(*masters));
  RETURN_IF_ERROR(endpoints.status());
  return LocalMember{*identity,
                     is_master ? hosts::Role::kMaster : hosts::Role::kAgent,
                     *authority, *endpoints};
}

absl::Status InstallKeys(io::LocalHost& host, hosts::Files files) {
  ASSIGN_OR_RETURN(const bool is_member,
                   IsPresent(host, KeyPath(hosts::kIdentityFile)));
  const bool is_new = !is_member;
  const std::string root = is_new ? kDraftKeys : hosts::kDefaultDirectory;
  if (is_new) RETURN_IF_ERROR(RemoveIfPresent(host, root));
  if (is_new && files.contains(kTrialFile)) {
    ASSIGN_OR_RETURN(files[kBeforeTrialFile], ListDataOfHost(host));
  }
  hosts::Files all;
  hosts::Files open;
  hosts::Files secret;
  for (auto& [name, content] : files) {
    const std::string path = absl::StrCat(root, "/", name);
    all[path];
    ASSIGN_OR_RETURN(const bool exists, IsPresent(host, path));
    if (!absl::StrContains(name, '/')) {
      open[path] = std::move(content);
    } else if (!exists) {
      RETURN_IF_ERROR(MakeKeyDirectory(host, ParentPath(path)));
      secret[path] = std::move(content);
    }
  }
  RETURN_IF_ERROR(ReplaceFiles(host, secret, 0640));
  RETURN_IF_ERROR(ReplaceFiles(host, open, 0644));
  RETURN_IF_ERROR(SyncNames(host, all));
  if (!is_new) return absl::OkStatus();
  RETURN_IF_ERROR(host.disk().Rename(root, hosts::kDefaultDirectory));
  return host.disk().SyncDirectory(ParentPath(root));
}

absl::Status InstallSettings(io::LocalHost& host, const HostPlan& plan) {
  const hosts::Files all = AllSettings(plan);
  hosts::Files files = LogSettings(plan);
  for (const auto& file : all) {
    ASSIGN_OR_RETURN(const bool exists, IsPresent(host, file.first));
    if (!exists) files.insert(file);
  }
  RETURN_IF_ERROR(ReplaceFiles(host, files, 0644));
  return SyncNames(host, all);
}

absl::StatusOr<std::vector<std::string>> DeleteDataOfTrial(io::LocalHost& host,
                                                           hosts::Role role) {
  ASSIGN_OR_RETURN(const auto text, host.ReadFile(KeyPath(kBeforeTrialFile)));
  const std::set<std::string> earlier = absl::StrSplit(text, '\0');
  std::vector<std::string> kept;
  for (const HostService& service : ServicesOf(role)) {
    ASSIGN_OR_RETURN(const auto names, ListData(host, service));
    for (const std::string& name : names) {
      if (earlier.contains(service.state + "/" + name)) {
        kept.push_back(service.state + "/" + name);
        continue;
      }
      // A deletion must not follow a mount into files that belong to someone
      // else. The table of mounts has no symbolic links.
      ASSIGN_OR_RETURN(std::string path, host.disk().RealPath(service.state));
      path += "/" + name;
      RETURN_IF_ERROR(host.DetachMounts(path));
      RETURN_IF_ERROR(RemoveIfPresent(host, path));
    }
  }
  return kept;
}

absl::Status RemoveHostFiles(io::LocalHost& host, hosts::Role role,
                             const std::string& archive, bool keep_keys) {
  hosts::Files gone = AllSettings({.role = role, .cluster_network = "any"});
  gone.merge(FormerSettings(role));
  for (const auto& [path, content] : gone)
    RETURN_IF_ERROR(RemoveIfPresent(host, path));
  for (const HostService& service : ServicesOf(role)) {
    if (service.state.empty()) continue;
    if (!archive.empty()) RETURN_IF_ERROR(ArchiveData(host, service, archive));
    gone[service.state + "/*"];
  }
  RETURN_IF_ERROR(SyncNames(host, gone));
  RETURN_IF_ERROR(RemoveIfPresent(host, kDraftKeys));
  RETURN_IF_ERROR(host.disk().Rename(
      hosts::kDefaultDirectory,
      keep_keys ? absl::StrCat(hosts::kDefaultDirectory, ".", archive)
                : kDraftKeys));
  return RemoveDraftKeys(host).status();
}

absl::StatusOr<bool> RemoveDraftKeys(io::LocalHost& host) {
  ASSIGN_OR_RETURN(const bool exists, IsPresent(host, kDraftKeys));
  // The directory must not return under its former name with files missing.
  RETURN_IF_ERROR(SyncNames(host, {{kDraftKeys, ""}}));
  RETURN_IF_ERROR(RemoveDurably(host, kDraftKeys));
  return exists;
}

}  // namespace quorate::cli::commands
