// One pull: downloads an image, unpacks its new layers and records it.

#ifndef QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_
#define QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "core/agent/images/image.pb.h"
#include "core/agent/images/layer_unpacker.h"
#include "core/agent/images/store_files.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/options.h"
#include "core/base/outside_call.h"
#include "io/environment.h"
#include "io/images.h"

namespace quorate::agent {

class ImagePull {
 public:
  using Done = std::function<void(absl::StatusOr<StoredImage>)>;

  // Everything that the context refers to outlives the pull.
  struct Context {
    io::Environment& environment;
    io::Images& backend;
    const StoreFiles& files;
    LayerUnpacker& unpacker;
    DiskQueue& queue;
  };

  // `record` has the reference, the key and the sequence number; `spec` lacks
  // the directories. `done` runs once, later, and may destroy the pull.
  // Destroying the pull earlier stops it. The pull fails after `timeout`, and
  // when no data has arrived for `stall_timeout` in two downloads. It repeats a
  // download after a passing fault.
  ImagePull(Context context, io::PullSpec spec, StoredImage record,
            io::Duration timeout, Done done,
            io::Duration stall_timeout = FetcherOptions().stall_timeout);

  // Has no id and no layers until the download is complete. From then on, the
  // caller must not remove those layers.
  const StoredImage& record() const { return record_; }
  // The name of the pull's directory in staging/.
  const std::string& staging_name() const { return staging_name_; }
  // For example "12.3 MB downloaded so far".
  std::string Progress() const;

  // The removal of these layers has been queued. The download may have skipped
  // some because they were present, and is then repeated.
  void OnLayersRemoved(const std::set<std::string>& layers);

 private:
  // Wraps a callback so that it is dropped once the pull is destroyed.
  template <typename Callback>
  auto WhileAlive(Callback callback);

  void MakeStaging();
  void Download();
  void DownloadAgain(io::Duration pause, std::string fault);
  void ExpectData();
  void ReadManifest();
  void UnpackFrom(int layer);
  void Record();
  void Finish(absl::StatusOr<StoredImage> result);

  const Context context_;
  io::PullSpec spec_;
  StoredImage record_;
  Done done_;
  std::unique_ptr<io::Job> download_;
  io::Timer deadline_;
  const io::Duration stall_timeout_;
  io::Timer stall_;
  bool has_stalled_ = false;
  Attempts attempts_;
  io::Timer retry_;
  std::string last_fault_;  // Set while `retry_` runs.
  std::string staging_name_;
  std::set<std::string> removed_layers_;  // Since the download began.
  uint64_t downloaded_bytes_ = 0;
  int unpacked_layers_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_
