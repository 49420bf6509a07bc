#include "core/protocol/work_dir/work_dir.h"

#include <cstdint>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// Mesos writes a length and a payload. Quorate has a checksum between them.
bool IsMesosRecord(const std::string& file) {
  uint32_t length = 0;
  if (file.size() <= sizeof(length)) return false;
  std::memcpy(&length, file.data(), sizeof(length));
  return length == file.size() - sizeof(length);
}

}  // namespace

absl::StatusOr<bool> Exists(io::Disk& disk, const std::string& path) {
  const absl::Status found = disk.Stat(path).status();
  if (found.ok() || absl::IsNotFound(found)) return found.ok();
  return found;
}

absl::StatusOr<bool> IsMesosMeta(io::Disk& disk, const std::string& meta) {
  const absl::StatusOr<bool> has_started = Exists(disk, meta + "/address");
  if (!has_started.ok()) return has_started;
  if (*has_started) return false;
  const auto ids = disk.List(meta + "/slaves");
  if (!ids.ok() && !absl::IsNotFound(ids.status())) return ids.status();
  bool has_mesos_agent = false;
  for (size_t i = 0; ids.ok() && i < ids->size(); ++i) {
    const auto info =
        disk.ReadFile(absl::StrCat(meta, "/slaves/", (*ids)[i], "/slave.info"));
    if (absl::IsNotFound(info.status())) continue;
    if (!info.ok()) return info.status();
    if (info->empty()) continue;
    if (!IsMesosRecord(*info)) return false;
    has_mesos_agent = true;
  }
  if (has_mesos_agent) return true;
  return Exists(disk, meta + "/resources/resources.info");
}

absl::Status CheckWorkDir(io::Disk& disk, const std::string& work_dir) {
  for (const auto& [marker, step] :
       {std::pair(kIncomingMeta, "'mesos migrate adopt-agent'"),
        std::pair(kOutgoingMeta, "'mesos migrate return-agent'")}) {
    ASSIGN_OR_RETURN(const bool unfinished, Exists(disk, work_dir + marker));
    if (!unfinished) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the migration of --work_dir=", work_dir,
                     " is unfinished; run ", step, " again"));
  }
  const std::string marker = work_dir + "/meta/retired";
  ASSIGN_OR_RETURN(const bool retired, Exists(disk, marker));
  if (retired) {
    return absl::FailedPreconditionError(
        absl::StrCat("this agent was marked as gone. Disable its service or, "
                     "to let it join as a new agent with its volumes, remove ",
                     marker));
  }
  const absl::StatusOr<bool> is_mesos = IsMesosMeta(disk, work_dir + "/meta");
  if (!is_mesos.ok() || !*is_mesos) return is_mesos.status();
  return absl::FailedPreconditionError(absl::StrCat(
      "--work_dir=", work_dir,
      " belongs to a Mesos agent, and this is Quorate's. Move the agent with "
      "'mesos migrate adopt-agent', which keeps its volumes, or reinstall the "
      "package mesos to go on with Mesos"));
}

}  // namespace quorate::agent
