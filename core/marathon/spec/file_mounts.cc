#include "core/marathon/spec/file_mounts.h"

#include "absl/strings/strip.h"
#include "core/marathon/spec/id.h"
#include "core/volume_protocol/files/file_options.h"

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

std::string UploadName(const std::string& app_id, const std::string& digest) {
  return app_id + "@" + digest;
}

bool IsSharedUpload(const std::string& app_id, size_t bytes) {
  return bytes >= 64 << 10 && ParentId(app_id) != kRootId;
}

}  // namespace quorate::marathon
