#include "prod/containers/volumes/merge_step.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/launches.h"
#include "core/volume_protocol/files/merged_uploads.h"
#include "core/volume_protocol/mount.h"
#include "core/volume_protocol/name.h"
#include "io/status_macros.h"
#include "prod/containers/volumes/merge_archive.h"

namespace quorate::prod {
namespace {

// The id of the copy that the container mounts at `target`, or "".
std::string CopyAt(const mesos::v1::ContainerInfo& container,
                   const std::string& target) {
  for (const mesos::v1::Volume& volume : container.volumes()) {
    const auto named = volumes::MountOf(volume);
    if (named && !target.empty() &&
        agent::NormalizePath(volume.container_path()).value_or("") == target)
      return named->resolved;
  }
  return "";
}

class MergeStep final : public agent::LaunchStep {
 public:
  MergeStep(io::Environment& environment, std::string work_dir)
      : work_dir_(std::move(work_dir)), queue_(environment, "merge") {}

  // The volumes are open and the archives have arrived, but nothing is mounted.
  Stage stage() const override { return Stage::kImage; }

  void Prepare(agent::Launch& launch, Done done) override {
    const std::vector<Merge> merges = TakeMerges(launch);
    if (merges.empty()) return done(absl::OkStatus());
    queue_.Run(
        [merges](io::Disk&) {
          for (const Merge& merge : merges) {
            const auto archive = volumes::DecodeArchive(*merge.archive);
            RETURN_IF_ERROR(agent::Annotate(
                absl::StrCat("Cannot update the files in '", merge.target, "'"),
                archive.ok() ? MergeArchive(*archive, merge.directory)
                             : archive.status()));
          }
          return absl::OkStatus();
        },
        std::move(done));
  }

 private:
  struct Merge {
    std::shared_ptr<const std::string> archive;
    std::string target;
    std::string directory;
  };

  std::vector<Merge> TakeMerges(agent::Launch& launch) const {
    std::vector<Merge> merges;
    mesos::v1::ContainerInfo& container = launch.config.container;
    for (int i = container.volumes_size() - 1; i >= 0; --i) {
      const mesos::v1::Volume& upload = container.volumes(i);
      const auto archive =
          launch.archives.find(upload.source().docker_volume().name());
      const std::string target =
          volumes::MergeTargetOf(upload.container_path());
      const std::string copy = CopyAt(container, target);
      if (archive == launch.archives.end() || copy.empty()) continue;
      merges.push_back(
          {archive->second, target, volumes::DataDirectory(work_dir_, copy)});
      container.mutable_volumes()->DeleteSubrange(i, 1);
    }
    return merges;
  }

  const std::string work_dir_;
  agent::DiskQueue queue_;
};

}  // namespace

std::unique_ptr<agent::LaunchStep> NewMergeStep(io::Environment& environment,
                                                const std::string& work_dir) {
  return std::make_unique<MergeStep>(environment, work_dir);
}

}  // namespace quorate::prod
