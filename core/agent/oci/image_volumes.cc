#include "core/agent/oci/image_volumes.h"

#include <algorithm>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/agent/launch_steps/launches.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/scratch_paths.h"
#include "core/protocol/launch_spec/values.h"

namespace quorate::agent {
namespace {

constexpr char kImageVolumesVariable[] =
    "MARATHON_APP_LABEL_QUORATE_IMAGE_VOLUMES";
constexpr size_t kMaxVolumeListBytes = 512;

bool CoversPath(const std::string& directory, const std::string& path) {
  return absl::StartsWith(
      path + "/",
      launch_spec::NormalizePath(directory).value_or(directory) + "/");
}

bool KeepsFilesOf(const OciContainer& oci, const std::string& path) {
  return std::ranges::any_of(oci.mounts, [&](const io::Mount& mount) {
    return !mount.read_only &&
           (CoversPath(mount.target, path) || CoversPath(path, mount.target));
  });
}

}  // namespace

bool IsMounted(const OciContainer& oci, const std::string& path) {
  const auto covers = [&path](const std::string& target) {
    return CoversPath(target, path);
  };
  return std::ranges::any_of(oci.mounts, covers, &io::Mount::target) ||
         std::ranges::any_of(oci.tmpfs, covers,
                             &launch_spec::DockerParameters::Tmpfs::path);
}

absl::StatusOr<std::string> CheckImageVolumes(const StoredImage& image,
                                              const OciContainer& oci) {
  std::vector<std::string> unmounted;
  bool keeps_files = false;
  for (const std::string& volume : image.volumes()) {
    const std::string path =
        launch_spec::NormalizePath("/" + volume).value_or("/");
    if (launch_spec::IsScratchPath(path)) continue;
    keeps_files |= KeepsFilesOf(oci, path);
    if (!IsMounted(oci, path)) unmounted.push_back(absl::CHexEscape(path));
  }
  std::string list =
      absl::StrJoin(unmounted, ", ").substr(0, kMaxVolumeListBytes);
  const auto policy = oci.environment.find(kImageVolumesVariable);
  if (list.empty() || keeps_files || policy == oci.environment.end() ||
      policy->second != "require-mount")
    return list;
  return absl::FailedPreconditionError(absl::StrCat(
      "The data in the image's VOLUME would be lost with each instance; mount "
      "it (in a Compose file, 'volumes: [",
      list, "]'), or set the label QUORATE_IMAGE_VOLUMES=discard"));
}

}  // namespace quorate::agent
