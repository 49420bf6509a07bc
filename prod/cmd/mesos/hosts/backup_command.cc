#include "prod/cmd/mesos/hosts/backup_command.h"

#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/backup/cluster_backup.h"
#include "core/backup/registry_backup.h"
#include "core/store/backup_file.h"
#include "prod/cmd/mesos/hosts/host_files.h"

namespace quorate::prod {
namespace {

constexpr char kBackupUsage[] = R"(usage: mesos backup [flags] FILE

Writes the state of the masters, Marathon and Chronos to FILE while they run. In
a cluster from 'mesos init', run it as root on a master host: FILE then also has
the cluster's keys and logins. 'mesos volume backup' saves the data of volumes.

  --no-with_marathon, --no-with_chronos
           for a cluster that does not run this framework
  --force  replace FILE if it exists
)";

std::string FetchFramework(Session& session, Session::Client* client,
                           const std::string& name) {
  const absl::StatusOr<json::Value> answer =
      client == nullptr
          ? absl::NotFoundError(absl::StrCat("it was not found. ",
                                             session.search_error().message()))
          : session.Send(*client, {.target = backup::kBackupRoute,
                                   .headers = {{"Accept", "text/plain"}}});
  if (answer.ok()) return std::string(answer->AsString());
  session.Fail(
      absl::StrCat("cannot back up ", name, ": ", answer.status().message(),
                   "\nNothing was written. If the cluster has no ", name,
                   ", add --no-with_", absl::AsciiStrToLower(name), "."));
}

store::State ReadKeys(Session& session, const registry::RegistryState& state) {
  const std::optional<LocalMember> member = session.Check(ReadLocalMember());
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
  io::Disk& disk = session.environment().disk();
  store::State keys = {{kSharedFilesKey, session.Check(disk.ReadFile(
                                             KeyPath(hosts::kSharedFile)))}};
  const hosts::Files generated = AllSettings({.role = member->role});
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

}  // namespace

void BackUpCluster(Session& session) {
  bool force = false;
  bool with_marathon = true;
  bool with_chronos = true;
  session.AddFlag(&force, "force");
  session.AddFlag(&with_marathon, "with_marathon");
  session.AddFlag(&with_chronos, "with_chronos");
  const std::string word = session.Parse({kBackupUsage, 1, 1}).front();
  if (word.empty()) session.FailUsage("the name of the file is empty");
  const std::string file = std::filesystem::absolute(word).lexically_normal();
  if (!force && PathExists(file))
    session.Fail(file + " exists; add --force to replace it");

  backup::Parts parts;
  if (with_marathon)
    parts["Marathon"] =
        FetchFramework(session, session.FindMarathon(), "Marathon");
  if (with_chronos)
    parts["Chronos"] =
        FetchFramework(session, session.FindChronos(), "Chronos");
  // The registry is read last, so that it has the agents and the secrets that
  // the frameworks refer to.
  const auto masters = session.Master({.target = backup::kBackupRoute});
  if (absl::IsNotFound(masters.status())) {
    session.Fail(
        "the leading master is too old for this command; upgrade it, or use "
        "'mesos-log backup'");
  }
  parts[backup::kMastersPart] = session.Check(masters);
  const auto registry = session.Check(backup::RegistryBackup::Decode(*masters));
  if (!registry.state.hosts().empty()) {
    if (!with_marathon || !with_chronos)
      session.FailUsage(
          "a cluster from 'mesos init' cannot be restored without Marathon and "
          "Chronos; omit the flag");
    parts[kKeysPart] =
        store::EncodeBackup(kKeysPart, ReadKeys(session, registry.state));
  } else if (!registry.state.secrets().empty()) {
    session.Note(
        "the secrets in this backup need the masters' --secrets_key, which it "
        "does not have");
  }

  umask(S_IRWXG | S_IRWXO);
  const absl::Status written = session.environment().disk().WriteFileDurably(
      file, session.Check(backup::EncodeCluster(parts)));
  if (!written.ok()) session.Fail(written.message());
  std::vector<std::string> names;
  for (const auto& [name, bytes] : parts) names.push_back(name);
  session.Show(
      json::Value(json::Value::Object{{"file", json::Value(file)}}),
      {absl::StrCat("saved ", absl::StrJoin(names, ", "), " to ", file),
       "Keep it secret, and outside the cluster. It does not have the data of "
       "volumes; see 'mesos volume backups'."});
}

}  // namespace quorate::prod
