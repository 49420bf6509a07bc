// The launch step that provides a container's image. It creates the bundle
// directory with the mounted root file system and a copy of the image's record.

#ifndef QUORATE_CORE_AGENT_IMAGES_IMAGE_STEP_H_
#define QUORATE_CORE_AGENT_IMAGES_IMAGE_STEP_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/images/image_inspector.h"
#include "core/agent/images/image_store.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/options.h"
#include "io/environment.h"
#include "io/images.h"

namespace quorate::agent {

// The record that ImageStep has put into a bundle. Blocks.
absl::StatusOr<StoredImage> ReadBundleImage(io::Disk& disk,
                                            const std::string& bundle);

class ImageStep final : public LaunchStep {
 public:
  ImageStep(io::Environment& environment, ProvisioningOptions options,
            std::unique_ptr<io::Images> backend);

  Stage stage() const override { return Stage::kImage; }
  std::set<Feature> features() const override {
    return {Feature::kImage, Feature::kDockerType};
  }
  absl::Status Check(const ContainerConfig& config) const override;
  bool MayOverlap(const Launch& launch, Stage earlier) const override;
  void Prepare(Launch& launch, Done done) override;
  void Cancel(const Launch& launch) override;
  void Cleanup(const Launch& launch, Done done) override;
  void Recover(const std::vector<Launch*>& live, Done done) override;
  void AddMetrics(metrics::Metrics& metrics) override;
  absl::StatusOr<std::string> PullAhead(const std::string& id,
                                        const Launch& future) override;
  ImageInspector* image_inspector() override { return &inspector_; }
  void OnDiskFull() override {
    if (store_.is_open()) store_.CollectNow();
  }

 private:
  struct Acquisition {
    Launch* launch = nullptr;
    Done done;
    io::Timer progress;
  };
  struct EarlyPull {
    std::optional<absl::Status> result;
    io::Timer abandoned;
  };

  // Loads the images of the surviving containers, then opens the store. It is
  // repeated for each launch until it has succeeded.
  void Open(Done done);
  void ReportProgressAfter(const std::string& id, io::Duration delay);
  void FindRootChanges(std::vector<Launch*> launches,
                       std::function<void()> done);
  void RecoverHealth(const std::vector<Launch*>& live);
  void AcquireAndMount(const Launch& launch);
  // Does not call back once the launch or early pull `id` has been given up.
  void Acquire(const std::string& id, const Launch& launch,
               const ImageStore::OnImage& done);
  void GrantImage(const Launch& launch);
  void Mount(const std::string& id, const StoredImage& image);
  void Finish(const std::string& id, const absl::Status& status);
  absl::Status RemoveBundle(io::Disk& disk, const std::string& id) const;
  void SweepKeptRoots();

  io::Clock& clock_;
  const ProvisioningOptions options_;
  const std::unique_ptr<io::Images> backend_;
  // The containers with an image that survived the agent's restart.
  std::set<std::string> survivors_;
  std::map<std::string, Acquisition>
      acquiring_;  // Launches that can be cancelled.
  std::map<std::string, EarlyPull> early_pulls_;
  uint64_t removal_errors_ = 0;
  io::Timer sweep_;
  ImageStore store_;
  ImageInspector inspector_{clock_, *backend_, options_.images, store_};
  DiskQueue queue_;
  // A container can leave many files. KeptRoots runs only on this queue.
  DiskQueue removal_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_IMAGE_STEP_H_
