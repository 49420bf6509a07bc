#include "core/cli/commands/migrate/export_command.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/text.h"
#include "core/cli/commands/migrate/clusters.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/migration/file/records.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kExportUsage[] = R"(usage: mesos export FILE [flags]
example: mesos export cluster.jsonl

Writes the hosts, instances, roles, services and jobs of a cluster to FILE, for
'mesos simulate' and 'mesos migrate'. The cluster may be Quorate, or Mesos 1.4
to 1.11 with Marathon 1.4 to 1.11 and Chronos 2.5 or 3. The command only reads.

The file has one JSON record on each line. Only its owner may read it, because
definitions may hold passwords. A part that cannot be read is recorded in the
file, and the exit status is then 3.

flags
  --force                     replaces FILE if it exists
  --no-agent-flags            does not ask each host for its flags
  --marathon-credential=FILE  for a Marathon that does not take --credential
  --chronos-credential=FILE   the same for Chronos

For operators of Mesos: your credential also goes to Marathon and Chronos. If
the masters authenticate frameworks, name them with --marathon and --chronos
unless their principals are 'marathon' and 'chronos'. Agents get it only if the
masters cannot read their flags for you, as Mesos' cannot.
)";

constexpr size_t kMaxOmissionsShown = 10;

// Fails before the cluster is read, if it can.
void CheckDestination(Session& session, const std::string& path, bool force) {
  const auto info = session.host().disk().Stat(FromRoot(session.host(), path));
  if (!info.ok()) return;  // Creating the file reports any other error.
  if (info->type != io::FileInfo::Type::kFile) {
    session.Fail(absl::StrCat(text::Escaped(path), " is not a regular file"));
  }
  if (force) return;
  // During a migration, it alone has the original numbers of instances.
  session.Fail(absl::StrCat(text::Escaped(path),
                            " exists; name another file, or use --force"));
}

// Mesos and Marathon show these two kinds of password among their settings.
json::Value WithoutPasswords(const json::Value& settings) {
  const absl::string_view text = settings.AsString();
  if (const size_t at = text.rfind('@');
      at != text.npos && absl::StartsWith(text, "zk://")) {
    return json::Value(absl::StrCat("zk://hidden:hidden", text.substr(at)));
  }
  if (!settings.is_object()) return settings;
  json::Value::Object members = settings.members();
  for (auto& [name, value] : members) {
    value = name == "docker_config" && absl::StrContains(value.AsString(), '{')
                ? json::Value(std::string("{}"))
                : WithoutPasswords(value);
  }
  return json::Value(std::move(members));
}

absl::Status WriteExport(Session& session, const std::string& path,
                         const migration::Export& cluster, bool replace) {
  ASSIGN_OR_RETURN(const std::string bytes, migration::EncodeExport(cluster));
  io::LocalHost& host = session.host();
  if (!replace) return host.CreateFile(path, bytes, 0600);
  const std::string next = absl::StrCat(
      path, ".", session.environment().random().Uuid().substr(0, 8));
  RETURN_IF_ERROR(host.CreateFile(next, bytes, 0600));
  const absl::Status renamed =
      host.disk().Rename(FromRoot(host, next), FromRoot(host, path));
  if (renamed.ok()) return renamed;
  const absl::Status removed = host.disk().Remove(FromRoot(host, next));
  return absl::Status(
      renamed.code(),
      absl::StrCat("cannot replace ", path, ": ", ReasonOf(renamed),
                   removed.ok() ? "" : "; delete " + next));
}

void ShowSummary(Session& session, const std::string& path,
                 const migration::Export& cluster) {
  const std::pair<const char*, size_t> counts[] = {
      {"agents", cluster.agents.size()},
      {"frameworks", cluster.frameworks.size()},
      {"tasks", cluster.tasks.size()},
      {"apps", cluster.apps.size()},
      {"pods", cluster.pods.size()},
      {"jobs", cluster.jobs.size()}};
  json::Value::Object answer = {{"file", json::Value(path)},
                                {"omissions", json::Value(cluster.omissions)}};
  std::vector<std::string> parts;
  for (const auto& [name, count] : counts) {
    answer.emplace(name, json::Value(static_cast<int64_t>(count)));
    parts.push_back(absl::StrCat(name, " ", count));
  }
  session.Show(json::Value(std::move(answer)),
               {absl::StrCat("wrote ", text::Escaped(path), ": ",
                             absl::StrJoin(parts, ", "))});
  const size_t omitted = cluster.omissions.size();
  for (size_t i = 0; i < std::min(omitted, kMaxOmissionsShown); ++i) {
    const auto omission = client::As<migration::Omission>(cluster.omissions[i]);
    session.Note(text::Escaped(
        absl::StrCat("cannot read ", omission.object, ": ", omission.error)));
  }
  if (omitted > kMaxOmissionsShown) {
    session.Note(absl::StrCat("'mesos migrate check' lists ",
                              omitted - kMaxOmissionsShown, " more"));
  }
}

}  // namespace

void ExportCluster(Session& session) {
  bool force = false;
  migration::Exporter::Options options;
  std::optional<std::string> marathon_credential;
  std::optional<std::string> chronos_credential;
  session.AddFlag(&force, "force");
  session.AddFlag(&options.agent_flags, "agent_flags");
  session.AddFlag(&marathon_credential, "marathon_credential");
  session.AddFlag(&chronos_credential, "chronos_credential");
  const std::string path = session.Parse({kExportUsage, 1, 1})[0];
  CheckDestination(session, path, force);
  options.transport = TransportOf(session);
  options.cluster = AddressOfThisCluster(session);
  if (marathon_credential) {
    options.cluster.marathon.authorization =
        session.Check(ClientAuthorization(session.host(), marathon_credential));
  }
  if (chronos_credential) {
    options.cluster.chronos.authorization =
        session.Check(ClientAuthorization(session.host(), chronos_credential));
  }
  absl::StatusOr<migration::Export> cluster = ReadCluster(session, options);
  if (!cluster.ok()) FailWithHint(session, cluster.status());
  cluster->cluster = WithoutPasswords(cluster->cluster);
  cluster->marathon = WithoutPasswords(cluster->marathon);
  for (json::Value& server : cluster->servers)
    server = WithoutPasswords(server);
  const absl::Status written = WriteExport(session, path, *cluster, force);
  if (!written.ok()) session.Fail(text::Escaped(written.message()));
  ShowSummary(session, path, *cluster);
  session.Exit(cluster->omissions.empty() ? Session::kOk : Session::kFailed);
}

}  // namespace quorate::cli::commands
