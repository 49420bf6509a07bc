// The agent's images: pulls them on demand and removes those that are unused.
//
// An image is cached under its reference and the credentials that pulled it, so
// a task cannot run a private image on the strength of another task's
// credentials. Layers are shared regardless.
//
// Collection waits until no pull is in progress, because a pull relies on
// layers that no image refers to yet.

#ifndef QUORATE_CORE_AGENT_IMAGES_IMAGE_STORE_H_
#define QUORATE_CORE_AGENT_IMAGES_IMAGE_STORE_H_

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/images/image.pb.h"
#include "core/agent/images/image_pull.h"
#include "core/agent/images/layer_unpacker.h"
#include "core/agent/images/reference.h"
#include "core/agent/images/store_files.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/agent/launch_steps/options.h"
#include "io/environment.h"
#include "io/images.h"

namespace quorate::agent {

class ImageStore {
 public:
  // Further pulls wait, in order.
  static constexpr size_t kMaxConcurrentPulls = 4;

  struct Request {
    ImageReference reference;
    std::string credentials;  // As in io::PullSpec.
    bool force_pull = false;
  };
  using OnImage = std::function<void(const absl::StatusOr<StoredImage>&)>;

  // The references outlive the store.
  ImageStore(io::Environment& environment, io::Images& backend,
             ImageOptions options);

  // Protects the layers of a container that survived an agent restart. Call it
  // before Open.
  void Retain(const std::string& container_id, StoredImage image);
  // Loads the store and starts collecting. Must succeed before Acquire.
  void Open(std::function<void(absl::Status)> done);
  bool is_open() const { return open_; }

  // Provides an image, whose layers stay until Release. Concurrent requests
  // share a pull. `done` may run before Acquire returns.
  void Acquire(const std::string& container_id, Request request, OnImage done);
  // Also abandons a pending Acquire. A pull without a container stops.
  void Release(const std::string& container_id);

  std::string LayerPath(const std::string& hex) const {
    return files_.Layer(hex);
  }

 private:
  struct Entry {
    StoredImage image;
    io::Instant last_use;
  };
  struct Pull {
    std::string key;
    Request request;
    std::map<std::string, OnImage> waiters;  // By container.
    std::unique_ptr<ImagePull> running;      // Null while it is queued.
  };

  // The current image of a key, or null.
  const Entry* Find(const std::string& key) const;
  void StartPulls();
  void OnPulled(const std::string& key,
                const absl::StatusOr<StoredImage>& image);

  void ScheduleCollection();
  void CollectIfDue();
  bool IsGarbage(const Entry& entry, bool disk_is_low) const;
  void Collect(bool disk_is_low);

  io::Environment& environment_;
  io::Images& backend_;
  const ImageOptions options_;
  std::set<std::string> excluded_;  // References that are never collected.
  bool open_ = false;
  uint64_t last_sequence_ = 0;
  std::map<std::string, Entry> images_;        // By StoreFiles::NameOf.
  std::map<std::string, StoredImage> in_use_;  // By container.
  std::list<Pull> pulls_;                      // The oldest first.

  io::Timer collection_timer_;
  // Present while a collection is due: whether the disk is low on space.
  std::optional<bool> due_collection_;
  bool has_leftovers_ = true;  // Files may exist that no image refers to.

  StoreFiles files_;
  DiskQueue queue_;
  DiskQueue trash_queue_;
  LayerUnpacker unpacker_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_IMAGE_STORE_H_
