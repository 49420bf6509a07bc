#include "core/cli/migration/agent/stored_reservations.h"

#include <cstdint>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/work_dir/ids.h"
#include "core/protocol/work_dir/records.h"
#include "core/protocol/work_dir/reservations.pb.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

constexpr char kMesosFile[] = "resources.info";
constexpr char kQuorateFile[] = "reservations";

absl::Status Unfinished(absl::string_view what) {
  return absl::FailedPreconditionError(absl::StrCat(
      what,
      "; start the agent that wrote it once more, let it finish, and stop it"));
}

// Each record is a length in the host's byte order, and a Resource.
absl::Status DecodeMesos(absl::string_view file, Resources::Protos* resources) {
  while (!file.empty()) {
    uint32_t length = 0;
    if (file.size() >= sizeof(length))
      std::memcpy(&length, file.data(), sizeof(length));
    if (length == 0 || length > file.size() - sizeof(length) ||
        !resources->Add()->ParsePartialFromArray(file.data() + sizeof(length),
                                                 static_cast<int>(length)) ||
        !resources->rbegin()->IsInitialized()) {
      return absl::DataLossError(absl::StrCat(
          "it is damaged or truncated in its last ", file.size(), " bytes"));
    }
    file.remove_prefix(sizeof(length) + length);
  }
  return absl::OkStatus();
}

absl::Status DecodeQuorate(absl::string_view file,
                           Resources::Protos* resources) {
  agent::ResourcesRecord record;
  RETURN_IF_ERROR(agent::DecodeRecord(file, &record));
  if (!record.destroyed_volumes().empty()) {
    return Unfinished("a volume is half deleted");
  }
  resources->Swap(record.mutable_resources());
  return absl::OkStatus();
}

absl::StatusOr<Resources> Decode(const std::string& name,
                                 absl::string_view file) {
  Resources::Protos protos;
  RETURN_IF_ERROR(name == kMesosFile ? DecodeMesos(file, &protos)
                                     : DecodeQuorate(file, &protos));
  for (mesos::v1::Resource& resource : protos) {
    resource.clear_allocation_info();
    const std::string& id = resource.disk().persistence().id();
    if (resource.has_shared() || resource.has_provider_id()) {
      return absl::FailedPreconditionError(
          absl::StrCat("Quorate has neither shared volumes nor resource "
                       "providers; copy the data of '",
                       id, "' elsewhere and destroy the volume"));
    }
    if (resource.disk().has_persistence())
      RETURN_IF_ERROR(agent::ValidateId(id));
  }
  return Resources::FromProto(protos);
}

}  // namespace

absl::StatusOr<std::optional<Resources>> ReadReservations(
    io::Disk& disk, const std::string& meta) {
  const std::string directory = meta + "/resources/";
  auto names = disk.List(meta + "/resources");
  if (absl::IsNotFound(names.status())) return std::nullopt;
  if (!names.ok()) return names.status();
  std::optional<Resources> found;
  for (const std::string& name : *names) {
    const std::string path = directory + name;
    if (absl::EndsWith(name, ".target")) {
      return Unfinished(path + " is an unfinished change, perhaps a deletion");
    }
    if (name != kMesosFile && name != kQuorateFile) continue;
    ASSIGN_OR_RETURN(const std::string file, disk.ReadFile(path));
    if (name == kMesosFile && file.empty()) continue;
    if (found) {
      return absl::FailedPreconditionError(
          absl::StrCat("both Mesos and Quorate have written to ", meta,
                       "; move ", kMesosFile, " or ", kQuorateFile, " out of ",
                       directory, ", whichever is out of date"));
    }
    const absl::StatusOr<Resources> decoded = Decode(name, file);
    if (!decoded.ok()) {
      return absl::Status(decoded.status().code(),
                          absl::StrCat(path, ": ", decoded.status().message()));
    }
    found = *decoded;
  }
  return found;
}

std::string EncodeReservations(const Resources& resources) {
  agent::ResourcesRecord record;
  record.set_agent_id("");
  resources.ToProto(record.mutable_resources());
  return agent::EncodeRecord(record);
}

}  // namespace quorate::migration
