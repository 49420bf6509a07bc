#include "core/cli/commands/hosts/backup_repository.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/outside_call.h"
#include "core/cli/commands/hosts/backup_command.h"
#include "core/cli/commands/hosts/client_removal.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/units.h"
#include "core/coordination/backup/cluster_repository.h"
#include "core/coordination/backup/location.h"
#include "core/coordination/store/backup_file.h"
#include "core/security/auth/cipher.h"
#include "core/security/auth/key_file.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kFileInSnapshot[] = "cluster.backup";
// The store of docker-registry, below a master's work directory.
constexpr char kImageStore[] = "built_images/docker/registry/v2";

absl::Status CheckForRefusal(absl::string_view errors) {
  if (!IsResticRefused(errors)) return absl::OkStatus();
  errors = absl::StripAsciiWhitespace(errors);
  return absl::PermissionDeniedError(
      absl::StrCat("restic failed: ", errors.substr(errors.rfind('\n') + 1)));
}

// Each store words its refusal differently.
bool IsRemovalRefused(absl::string_view errors) {
  return std::ranges::any_of(
      std::vector<absl::string_view>(absl::StrSplit(errors, '\n')),
      [](absl::string_view line) {
        return absl::StrContains(line, "Remove(<snapshot/") &&
               !IsPassingFault(line) && !absl::StrContains(line, "(50") &&
               !absl::StrContains(line, "(429");
      });
}

store::State ReadKeys(Session& session, const registry::RegistryState& state) {
  const std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  const auto is_this_host = [&](const auto& entry) {
    return entry.second.password_hash() ==
           member->identity.enrollment.password_hash;
  };
  if (!member || member->role != hosts::Role::kMaster ||
      std::ranges::none_of(state.hosts(), is_this_host)) {
    session.Fail(
        "this cluster cannot be restored without its keys; run 'mesos backup' "
        "as root on one of its master hosts");
  }
  io::Disk& disk = session.host().disk();
  store::State keys = {{kSharedFilesKey, session.Check(disk.ReadFile(
                                             KeyPath(hosts::kSharedFile)))}};
  hosts::Files generated = AllSettings({.role = member->role});
  generated.merge(FormerSettings(member->role));
  for (const HostService& service : ServicesOf(member->role)) {
    if (service.settings.empty()) continue;
    for (const std::string& name : session.Check(disk.List(service.settings))) {
      const std::string path = absl::StrCat(service.settings, "/", name);
      if (generated.contains(path)) continue;
      std::string value =
          session.Check(disk.Stat(path)).type == io::FileInfo::Type::kDirectory
              ? "(a directory)"
              : session.Check(disk.ReadFile(path));
      absl::StripAsciiWhitespace(&value);
      if (name == kClusterNetworkKey) {
        keys[kClusterNetworkKey] = value;
      } else {
        absl::StrAppend(&keys[kAddedSettingsKey], path, ": ", value, "\n");
      }
    }
  }
  return keys;
}

// No route reveals a secret, but a master host has the keys.
std::string OpenStoredSecret(Session& session,
                             const registry::RegistryState& state,
                             const std::string& name) {
  const auto secret = state.secrets().find(name);
  if (secret == state.secrets().end())
    session.Fail("there is no secret " + name + "; see 'mesos secret list'");
  for (const std::string& key : session.Check(auth::ParseKeyFile(session.Check(
           session.host().disk().ReadFile(KeyPath("master/secrets.key")))))) {
    if (auto value = session.shell().cipher().Open(
            {key, secret->second.nonce(), name}, secret->second.sealed()))
      return *std::move(value);
  }
  session.Fail("this host lacks the key of the secret " + name +
               "; see 'mesos keys'");
}

std::string LocalImageStore() {
  const auto services = ServicesOf(hosts::Role::kMaster);
  return absl::StrCat(
      std::ranges::find(services, hosts::kMasterPort, &HostService::port)
          ->state,
      "/", kImageStore);
}

// Adds the paths to back up, relative to `directory`. The list of images is
// copied first, so that it names none whose blobs restic has missed.
absl::Status StageImages(Session& session, const std::string& directory,
                         std::vector<std::string>& paths) {
  const std::string staged = absl::StrCat(directory, "/", kImageStore);
  RETURN_IF_ERROR(MakePrivateDirectory(session.host(), staged));
  RETURN_IF_ERROR(
      RunHostTool(session, {"rsync", "-r", "--exclude=_uploads",
                            LocalImageStore() + "/repositories", staged})
          .status());
  RETURN_IF_ERROR(session.host().disk().Symlink(LocalImageStore() + "/blobs",
                                                staged + "/blobs"));
  paths.push_back(absl::StrCat(kImageStore, "/repositories"));
  paths.push_back(absl::StrCat(kImageStore, "/blobs/sha256"));
  return absl::OkStatus();
}

// A directory for restic's cache, or for a backup's file, which has the
// cluster's keys.
struct BackupStaging {
  ~BackupStaging() {
    host.disk().RemoveTree(path).IgnoreError();  // /run is in memory.
  }

  io::LocalHost& host;
  const char* const use = "backup";
  const std::string path =
      absl::StrCat("/run/mesos-", use, "-", host.ProcessId());
  const std::string file = absl::StrCat(path, "/", kFileInSnapshot);
};

class ResticProgram final : public backup::Restic {
 public:
  // No volume's repository begins with '_'.
  ResticProgram(Session& session, const std::string& location,
                std::vector<std::string> variables)
      : session_(session), variables_(std::move(variables)) {
    variables_.push_back("RESTIC_REPOSITORY=" +
                         backup::RepositoryBelow(location, "_cluster"));
  }

  absl::StatusOr<std::vector<Snapshot>> List() const override {
    const io::Programs::Result result =
        Run({"snapshots", "--no-lock", "--json", "--tag=cluster"});
    RETURN_IF_ERROR(WithAdvice(result));
    ASSIGN_OR_RETURN(const json::Value all, json::Parse(result.output));
    std::vector<Snapshot> found;
    for (const json::Value& each : all.items()) {
      found.push_back({std::string(each["short_id"].AsString()),
                       std::string(each["time"].AsString().substr(0, 19))});
      for (const json::Value& tag : each["tags"].items()) {
        const std::pair<std::string, std::string> parts =
            absl::StrSplit(tag.AsString(), '=');
        found.back().tags.insert(parts);
      }
    }
    return found;
  }

  // The file may be longer than a tool's output.
  absl::StatusOr<std::string> Read(const std::string& id) const override {
    const BackupStaging staging{session_.host()};
    RETURN_IF_ERROR(MakePrivateDirectory(session_.host(), staging.path));
    RETURN_IF_ERROR(Download(id, kFileInSnapshot, staging.path));
    return staging.host.disk().ReadFile(staging.file);
  }

  absl::Status Download(const std::string& id, const std::string& part,
                        const std::string& target) const {
    return WithAdvice(Run({"restore", "--no-lock", "--verify",
                           "--include=/" + part, "--target=" + target, id}));
  }

  absl::Status Check(int64_t part, int64_t parts) const override {
    return Run({"check", "--quiet", "--no-lock",
                absl::StrCat("--read-data-subset=", part, "/", parts)})
        .status;
  }

  absl::Status Create() override {
    const io::Programs::Result result = Run({"init"});
    return absl::StrContains(result.errors, "already") ? absl::OkStatus()
                                                       : WithAdvice(result);
  }

  absl::Status RemoveStaleLocks() override {
    return WithAdvice(Run({"unlock"}));
  }

  absl::Status Upload(const std::string& bytes, Tags tags,
                      const std::string& parent) override {
    const BackupStaging staging{session_.host()};
    RETURN_IF_ERROR(MakePrivateDirectory(session_.host(), staging.path));
    RETURN_IF_ERROR(staging.host.disk().WriteFileDurably(staging.file, bytes));
    std::vector<std::string> words = {"backup", "--quiet", "--host=cluster",
                                      kFileInSnapshot};
    if (HasBuiltImages(session_.host())) {
      RETURN_IF_ERROR(StageImages(session_, staging.path, words));
      tags[backup::kImagesTag];
    }
    words.emplace_back("--tag=cluster");
    for (const auto& [name, value] : tags)
      absl::StrAppend(&words.back(), ",", name, value.empty() ? "" : "=",
                      value);
    if (!parent.empty()) words.push_back("--parent=" + parent);
    return WithAdvice(Run(std::move(words), staging.path));
  }

  absl::Status Forget(const std::vector<std::string>& ids,
                      bool prunes) override {
    std::vector<std::string> words = {"forget", "--quiet"};
    words.insert(words.end(), ids.begin(), ids.end());
    const io::Programs::Result result = Run(std::move(words));
    // Some versions of restic succeed although they have removed nothing.
    if (IsRemovalRefused(result.errors)) {
      RETURN_IF_ERROR(RemoveStaleLocks());
      return absl::PermissionDeniedError(result.errors);
    }
    absl::Status status = result.status;
    if (status.ok() && prunes) status = Run({"prune", "--quiet"}).status;
    return status.ok() ? status : absl::AbortedError(status.message());
  }

 private:
  io::Programs::Result Run(std::vector<std::string> words,
                           std::string directory = "/") const {
    const auto path = session_.host().programs().Find("restic");
    if (!path.ok())
      session_.Fail(
          "restic is not installed; run 'apt install restic', or your system's "
          "equivalent");
    // Without a cache, restic fetches each directory alone. A new one hides no
    // damage.
    const BackupStaging cache{session_.host(), "restic"};
    if (absl::Status made = MakePrivateDirectory(session_.host(), cache.path);
        !made.ok())
      return {.status = std::move(made)};
    words.insert(words.begin(), {*path, "--cache-dir=" + cache.path});
    return session_.host().programs().Run({.arguments = std::move(words),
                                           .environment = variables_,
                                           .directory = std::move(directory),
                                           .check_errors = &CheckForRefusal});
  }

  static absl::Status WithAdvice(const io::Programs::Result& result) {
    if (result.status.ok()) return result.status;
    if (absl::StrContains(result.errors, "wrong password"))
      return absl::PermissionDeniedError(
          "the password does not open the repository");
    if (backup::IsSshRefused(result.errors))
      return absl::PermissionDeniedError(absl::StrCat(
          "ssh cannot log in; ", backup::kSshRemedy, ": ", result.errors));
    return {result.status.code(),
            absl::StrCat(result.status.message(),
                         "\nCheck --repository, and the keys for it.")};
  }

  Session& session_;
  std::vector<std::string> variables_;
};

class LocalBackupHost final : public BackupHost {
 public:
  explicit LocalBackupHost(Session& session) : session_(session) {}

  std::string Name() override {
    const std::optional<LocalMember> member =
        session_.Check(ReadLocalMember(session_.host()));
    return member ? member->identity.enrollment.name : "";
  }
  int64_t UnixSeconds() override {
    return session_.clock().WallNow().time_since_epoch() /
           std::chrono::seconds(1);
  }
  absl::StatusOr<std::string> AskAboutSchedule(
      const http::Request& request) override {
    return session_.Master(request);
  }
  void AddKeys(const registry::RegistryState& state,
               store::State& parts) override {
    parts[kKeysPart] =
        store::EncodeBackup(kKeysPart, ReadKeys(session_, state));
  }
  bool HasImage(const wire::BuiltImage& image) override {
    return session_.host().Exists(absl::StrCat(
        LocalImageStore(), "/repositories/", image.project, "/_manifests/tags/",
        absl::StripPrefix(image.digest, "sha256:")));
  }

  backup::Restic& Open(const RepositoryAccess& access,
                       const registry::RegistryState& state) override {
    std::vector<std::string> variables;
    for (const std::string& each : access.secret_env) {
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(each, absl::MaxSplits('=', 1));
      variables.push_back(absl::StrCat(
          parts.first, "=", OpenStoredSecret(session_, state, parts.second)));
    }
    // restic ignores the final line break of a password file.
    variables.push_back(
        access.secret.empty()
            ? "RESTIC_PASSWORD_FILE=" + access.password_file
            : absl::StrCat(
                  "RESTIC_PASSWORD=",
                  absl::StripSuffix(
                      OpenStoredSecret(session_, state, access.secret), "\n")));
    return restic_.emplace(session_, access.repository, std::move(variables));
  }

 private:
  Session& session_;
  std::optional<ResticProgram> restic_;
};

}  // namespace

std::shared_ptr<BackupHost> NewBackupHost(Session& session) {
  if (auto other = session.shell().OtherBackupHost()) return other;
  return std::make_shared<LocalBackupHost>(session);
}

bool HasBuiltImages(io::LocalHost& host) {
  return host.Exists(LocalImageStore() + "/blobs/sha256");
}

DownloadedBackup DownloadBackup(Session& session, const std::string& repository,
                                const std::string& password_file,
                                const std::string& id,
                                const std::string& directory) {
  std::vector<std::string> variables;
  for (const auto& [name, value] : session.host().Variables()) {
    if (!name.starts_with("RESTIC_PASSWORD") &&
        !name.starts_with("RESTIC_REPOSITORY"))
      variables.push_back(absl::StrCat(name, "=", value));
  }
  variables.push_back("RESTIC_PASSWORD_FILE=" + password_file);
  ResticProgram restic(session, repository, std::move(variables));
  const auto note = [&](absl::string_view text) { session.Note(text); };
  const backup::Restic::Snapshot chosen =
      session.Check(backup::ClusterRepository(restic, note).Choose(id));
  RequireOk(session, restic.Download(chosen.id, kFileInSnapshot, directory));
  DownloadedBackup found{absl::StrCat(directory, "/", kFileInSnapshot)};
  if (chosen.tags.contains(backup::kImagesTag)) {
    found.download_images = [&session, restic, chosen](const std::string& to) {
      RequireOk(session, restic.Download(chosen.id, kImageStore, to));
    };
  }
  return found;
}

}  // namespace quorate::cli::commands
