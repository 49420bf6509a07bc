#include "core/coordination/registry/registry_backup.h"

#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/store/backup_file.h"
#include "io/status_macros.h"

namespace quorate::backup {

std::string RegistryBackup::Encode() const {
  registry::Batch batch;
  *batch.mutable_snapshot()->mutable_registry() = state.ToProto();
  return store::EncodeBackup(kMastersPart,
                             {{"cluster_id", cluster_id},
                              {"generation", absl::StrCat(generation)},
                              {"registry", batch.SerializeAsString()}});
}

absl::StatusOr<RegistryBackup> RegistryBackup::Decode(absl::string_view bytes) {
  ASSIGN_OR_RETURN(store::State keys, store::DecodeBackup(kMastersPart, bytes));
  ASSIGN_OR_RETURN(const auto batch, registry::ParseBatch(keys["registry"]));
  RegistryBackup backup{.cluster_id = keys["cluster_id"]};
  if (backup.cluster_id.empty() || !batch.has_snapshot() ||
      !absl::SimpleAtoi(keys["generation"], &backup.generation)) {
    return absl::DataLossError("the backup of the masters is incomplete");
  }
  backup.state.Add(batch.snapshot());
  return backup;
}

absl::Status RegistryBackup::GiveUpAgents(io::WallTime now) {
  std::vector<std::string> ids;
  for (const auto& [id, agent] : state.admitted()) ids.push_back(id);
  for (const auto& [id, since] : state.unreachable()) ids.push_back(id);
  for (const std::string& id : ids) {
    registry::Operation operation;
    registry::MarkAgentGone& mark = *operation.mutable_mark_agent_gone();
    mark.mutable_id()->set_value(id);
    mark.mutable_timestamp()->set_nanoseconds(now.time_since_epoch().count());
    RETURN_IF_ERROR(state.Apply(operation));
  }
  return absl::OkStatus();
}

log_tool::Contents RegistryBackup::LogContents() const {
  log_tool::Contents contents{cluster_id, generation};
  for (registry::Snapshot& part :
       state.ToParts(registry::Registrar::Options().snapshot_part_bytes)) {
    registry::Batch batch;
    *batch.mutable_snapshot() = std::move(part);
    contents.payloads.push_back(batch.SerializeAsString());
  }
  return contents;
}

}  // namespace quorate::backup
