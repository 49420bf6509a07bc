#include "prod/containers/volumes/mount_disk_step.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/stat.h>

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/resources/resources.h"
#include "io/status_macros.h"

namespace quorate::prod {
namespace {

// The "/." triggers an automount.
bool IsMountPoint(const std::string& path) {
  struct statx own, parent;
  if (statx(AT_FDCWD, (path + "/.").c_str(), 0, 0, &own) != 0 ||
      statx(AT_FDCWD, (path + "/..").c_str(), 0, 0, &parent) != 0)
    return false;
  return (own.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0 ||
         own.stx_dev_major != parent.stx_dev_major ||
         own.stx_dev_minor != parent.stx_dev_minor;
}

absl::Status CheckMounted(io::Disk& disk, const std::string& work_dir,
                          const std::string& root) {
  const std::string directory = work_dir + "/meta/resources";
  const std::string record = absl::StrCat(
      directory, "/mounted", absl::StrReplaceAll(root, {{"/", "+"}}));
  const bool was_mounted = disk.Stat(record).ok();
  if (IsMountPoint(root)) {
    if (was_mounted) return absl::OkStatus();
    RETURN_IF_ERROR(disk.MakeDirectories(directory));
    return disk.WriteFileDurably(record, "");
  }
  if (!was_mounted) {
    LOG(WARNING) << "no file system is mounted at the MOUNT disk " << root;
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "The MOUNT disk ", root, " is no longer mounted; mount it, or remove ",
      record, " to use the directory as it is"));
}

class MountDiskStep final : public agent::LaunchStep {
 public:
  MountDiskStep(io::Environment& environment, std::string work_dir,
                std::set<std::string> roots)
      : work_dir_(std::move(work_dir)),
        roots_(std::move(roots)),
        queue_(environment, "mount-disks") {}

  Stage stage() const override { return Stage::kUser; }

  void Prepare(agent::Launch& launch, Done done) override {
    UpdateVolumes(launch, {}, std::move(done));
  }

  void UpdateVolumes(const agent::Launch& launch,
                     const std::vector<mesos::v1::Resource>& /*before*/,
                     Done done) override {
    std::set<std::string> used;
    for (const auto* list :
         {&launch.config.resources, &launch.config.volumes}) {
      for (const mesos::v1::Resource& each : *list) {
        if (agent::IsPersistentVolume(each) && agent::IsMountDisk(each))
          used.insert(agent::DiskRoot(work_dir_, each));
      }
    }
    // A task that moves or backs up a volume gets it as an argument.
    for (const std::string& argument : launch.config.command.arguments()) {
      if (roots_.contains(argument)) used.insert(argument);
    }
    CheckAll(used, std::move(done));
  }

  void Recover(const std::vector<agent::Launch*>& /*live*/,
               Done done) override {
    CheckAll(roots_, std::move(done));
  }

 private:
  void CheckAll(const std::set<std::string>& roots, Done done) {
    if (roots.empty()) return done(absl::OkStatus());
    queue_.Run(
        [this, roots](io::Disk& disk) {
          absl::Status status;
          for (const std::string& root : roots)
            status.Update(CheckMounted(disk, work_dir_, root));
          return status;
        },
        std::move(done));
  }

  const std::string work_dir_;
  const std::set<std::string> roots_;
  agent::DiskQueue queue_;
};

}  // namespace

std::unique_ptr<agent::LaunchStep> NewMountDiskStep(
    io::Environment& environment, const std::string& work_dir,
    const std::string& resources) {
  Resources::Protos all;
  // The agent refuses to start with resources that are not valid.
  Resources::ParseText(resources).value_or(Resources()).ToProto(&all);
  std::set<std::string> roots;
  for (const mesos::v1::Resource& disk : all) {
    if (agent::IsMountDisk(disk)) roots.insert(agent::DiskRoot(work_dir, disk));
  }
  return std::make_unique<MountDiskStep>(environment, work_dir,
                                         std::move(roots));
}

}  // namespace quorate::prod
