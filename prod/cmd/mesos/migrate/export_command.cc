#include "prod/cmd/mesos/migrate/export_command.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/text.h"
#include "core/cli/migration/file/records.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/migrate/clusters.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/secret_files.h"

namespace quorate::prod {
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
  std::error_code ignored;  // Creating the file reports any other error.
  const auto status = std::filesystem::symlink_status(path, ignored);
  if (!std::filesystem::exists(status)) return;
  if (!std::filesystem::is_regular_file(status)) {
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

absl::Status WriteExport(const std::string& path,
                         const migration::Export& cluster, bool replace) {
  ASSIGN_OR_RETURN(const std::string bytes, migration::EncodeExport(cluster));
  if (!replace) return CreateFile(path, bytes);
  const std::string next = absl::StrCat(path, ".", NewSecret().substr(0, 8));
  RETURN_IF_ERROR(CreateFile(next, bytes));
  if (std::rename(next.c_str(), path.c_str()) == 0) return absl::OkStatus();
  const absl::Status error = ErrnoStatus(errno, "cannot replace " + path);
  unlink(next.c_str());
  return error;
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
        session.Check(ClientAuthorization(marathon_credential));
  }
  if (chronos_credential) {
    options.cluster.chronos.authorization =
        session.Check(ClientAuthorization(chronos_credential));
  }
  absl::StatusOr<migration::Export> cluster = ReadCluster(session, options);
  if (!cluster.ok()) FailWithHint(session, cluster.status());
  cluster->cluster = WithoutPasswords(cluster->cluster);
  cluster->marathon = WithoutPasswords(cluster->marathon);
  for (json::Value& server : cluster->servers)
    server = WithoutPasswords(server);
  const absl::Status written = WriteExport(path, *cluster, force);
  if (!written.ok()) session.Fail(text::Escaped(written.message()));
  ShowSummary(session, path, *cluster);
  session.Exit(cluster->omissions.empty() ? Session::kOk : Session::kFailed);
}

}  // namespace quorate::prod
