#include "core/definitions/spec/file_mounts.h"

#include <algorithm>

#include "absl/strings/strip.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/replacement.h"
#include "core/definitions/spec/service_policies.h"
#include "core/protocol/volumes/file_options.h"

namespace quorate::marathon {

bool IsFiles(const VolumeSpec& volume) {
  return volume.external &&
         volume.external->provider == volumes::kFilesProvider;
}

std::optional<std::string> SecretOf(const ExternalVolume& files) {
  absl::string_view key = files.name;
  if (!absl::ConsumePrefix(&key, volumes::kSecretFilePrefix))
    return std::nullopt;
  return std::string(key);
}

std::map<std::string, std::string> UploadsOf(const RunSpec& spec) {
  std::map<std::string, std::string> uploads;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsFiles(volume) && !SecretOf(*volume.external))
      uploads.emplace(volume.external->name, volume.container_path);
  }
  return uploads;
}

WritableUploads WritableUploadsOf(const RunSpec& spec) {
  WritableUploads uploads;
  for (const VolumeSpec& volume : VolumesOf(spec)) {
    if (IsFiles(volume) && !volume.read_only && !RunsOnce(spec) &&
        PoliciesOf(spec).reports_written_files)
      uploads.emplace(volume.container_path, volume.external->name);
  }
  return uploads;
}

bool ContinuesAnyOf(const RunSpec& spec, const WritableUploads& uploads) {
  return !uploads.empty() &&
         std::ranges::any_of(WritableUploadsOf(spec), [&](const auto& own) {
           return std::ranges::count(uploads, own) > 0;
         });
}

bool InheritsFiles(const RunSpec& before, const RunSpec& after) {
  return ContinuesAnyOf(after, WritableUploadsOf(before)) ||
         !NeedsNewInstances(before, after);
}

std::string UploadName(const std::string& app_id, const std::string& digest) {
  return app_id + "@" + digest;
}

bool IsSharedUpload(const std::string& app_id, size_t bytes) {
  return bytes >= 64 << 10 && ParentId(app_id) != kRootId;
}

}  // namespace quorate::marathon
