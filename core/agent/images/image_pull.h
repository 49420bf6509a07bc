// One pull: downloads an image, unpacks its new layers and records it.

#ifndef QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_
#define QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "core/agent/images/image.pb.h"
#include "core/agent/images/layer_unpacker.h"
#include "core/agent/images/store_files.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/environment.h"
#include "io/images.h"

namespace quorate::agent {

class ImagePull {
 public:
  using Done = std::function<void(absl::StatusOr<StoredImage>)>;

  // All of it outlives the pull.
  struct Context {
    io::Environment& environment;
    io::Images& backend;
    const StoreFiles& files;
    LayerUnpacker& unpacker;
    DiskQueue& queue;
  };

  // `record` has the reference, the key and the sequence number; `spec` lacks
  // the directories. `done` runs once, later, and may destroy the pull.
  // Destroying the pull earlier stops it.
  ImagePull(Context context, io::PullSpec spec, StoredImage record,
            io::Duration timeout, Done done);

 private:
  // Wraps a callback so that it is dropped once the pull is destroyed.
  template <typename Callback>
  auto WhileAlive(Callback callback);

  void Download();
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
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_IMAGE_PULL_H_
