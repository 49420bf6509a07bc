#include "core/coordination/backup/cluster_backup.h"

#include "absl/strings/str_cat.h"
#include "core/coordination/store/backup_file.h"
#include "io/status_macros.h"

namespace quorate::backup {
namespace {

constexpr char kWholeCluster[] = "a cluster";

absl::Status VerifyParts(const Parts& parts) {
  if (!parts.contains(kMastersPart))
    return absl::DataLossError("the backup lacks the masters' registry");
  for (const auto& [name, bytes] : parts) {
    const absl::Status read = store::DecodeBackup(name, bytes).status();
    if (!read.ok())
      return {read.code(), absl::StrCat(name, ": ", read.message())};
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> EncodeCluster(const Parts& parts) {
  RETURN_IF_ERROR(VerifyParts(parts));
  return store::EncodeBackup(kWholeCluster, parts);
}

absl::StatusOr<Parts> DecodeCluster(absl::string_view bytes) {
  absl::StatusOr<Parts> parts = store::DecodeBackup(kWholeCluster, bytes);
  if (!parts.ok()) return parts;
  RETURN_IF_ERROR(VerifyParts(*parts));
  return parts;
}

absl::StatusOr<store::State> DecodeFramework(const std::string& framework,
                                             absl::string_view bytes) {
  const auto parts = store::DecodeBackup(kWholeCluster, bytes);
  if (!parts.ok()) return store::DecodeBackup(framework, bytes);
  const auto part = parts->find(framework);
  if (part == parts->end()) {
    return absl::NotFoundError(
        absl::StrCat("this backup was taken without ", framework));
  }
  return store::DecodeBackup(framework, part->second);
}

}  // namespace quorate::backup
