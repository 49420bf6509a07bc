#include "core/agent/checkpoint/older_records.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/resources/resources.h"
#include "io/status_macros.h"

namespace quorate::agent {

absl::Status CheckLayout(io::Disk& disk, const Paths& paths,
                         const std::string& agent_id) {
  const std::string frameworks = paths.MetaFrameworks(agent_id);
  const auto ids = disk.List(frameworks);
  if (absl::IsNotFound(ids.status())) return absl::OkStatus();
  if (!ids.ok()) return ids.status();
  for (const std::string& id : *ids) {
    const std::string path = absl::StrCat(frameworks, "/", id, "/executors");
    const auto found = disk.Stat(path);
    if (absl::IsNotFound(found.status())) continue;
    if (!found.ok()) return found.status();
    return absl::FailedPreconditionError(absl::StrCat(
        path,
        " was written by an earlier version, whose tasks this one cannot take "
        "over. Let that version finish them, or give them up and the agent's "
        "id: rm -f ",
        paths.MetaAgents(), "/latest"));
  }
  return absl::OkStatus();
}

absl::StatusOr<std::vector<OlderLog>> ReadOlderLogs(
    io::Disk& disk, const std::string& directory,
    const std::vector<std::string>& names) {
  std::vector<OlderLog> logs;
  for (const std::string& name : names) {
    // WriteFileDurably has not finished such a file, so it was never
    // acknowledged.
    if (name.ends_with(".tmp")) continue;
    const std::string path = absl::StrCat(directory, "/", name);
    ASSIGN_OR_RETURN(std::string content, disk.ReadFile(path));
    logs.push_back({path, name, std::move(content)});
  }
  return logs;
}

mesos::v1::AgentInfo WithDetectedResources(
    mesos::v1::AgentInfo stored, const mesos::v1::AgentInfo& now,
    const std::map<std::string, std::string>& flags,
    const std::string& default_role) {
  const auto flag = flags.find("resources");
  if (flag == flags.end() || !flag->second.starts_with('[')) return stored;
  const auto given = Resources::ParseText(flag->second, default_role);
  const auto had = Resources::FromProto(stored.resources());
  if (given.ok() && had.ok() && *given == *had)
    *stored.mutable_resources() = now.resources();
  return stored;
}

}  // namespace quorate::agent
