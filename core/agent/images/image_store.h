// The agent's images: pulls them on demand and removes those that are unused.
//
// An image is cached under its reference and its holder, so a task cannot run a
// private image on the strength of another task's credentials. The holder is
// the cluster or the team whose login has pulled it, and otherwise the
// credentials themselves. An app, a pod or a job that has run an image holds it
// too. Layers are shared regardless.
//
// Unused images are removed even while pulls are in progress. Other files that
// no image refers to wait until there is no pull, which may have added them.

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
#include "core/agent/images/credentials.h"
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
  // Further pulls wait, in order. A registry that hangs leaves room for others.
  static constexpr size_t kMaxConcurrentPulls = 12;
  static constexpr size_t kMaxPullsPerRegistry = 4;

  struct Request {
    ImageReference reference;
    std::string credentials;  // As in io::PullSpec.
    bool force_pull = false;
    // The task needs the HEALTHCHECK, which a converted manifest has lost.
    bool with_health = false;
    std::string tagged_reference;  // See StoredImage.
    ImageRights rights = {};
  };
  using OnImage = std::function<void(const absl::StatusOr<StoredImage>&)>;

  // The references outlive the store.
  ImageStore(io::Environment& environment, io::Images& backend,
             ImageOptions options,
             io::Duration stall_timeout = FetcherOptions().stall_timeout);

  // Protects the layers of a container that survived an agent restart. Call it
  // before Open.
  void Retain(const std::string& container_id, StoredImage image);
  // Loads the store and starts collecting. Must succeed before Acquire.
  void Open(std::function<void(absl::Status)> done);
  bool is_open() const { return open_; }
  // Collects without waiting for the interval. Requires an open store.
  void CollectNow();

  // Provides an image, whose layers stay until Release. Concurrent requests
  // share a pull. `done` may run before Acquire returns.
  void Acquire(const std::string& container_id, Request request, OnImage done);
  // Lets ImageRights::workload use the container's image from now on, with any
  // credentials. `with_health` is as in the container's request.
  void GrantToWorkload(const std::string& container_id,
                       const std::string& workload, bool with_health);
  // Also abandons a pending Acquire. A pull without a container stops.
  void Release(const std::string& container_id);

  // The latest image under `reference` that any task may use, or null.
  const StoredImage* FindCopy(const ImageReference& reference) const;
  // The latest image under `reference` that a task with the Docker
  // configuration `all` may use, or null.
  const StoredImage* FindCopy(const ImageReference& reference,
                              const std::string& all,
                              const ImageRights& rights = {}) const;

  // A sentence on the pull that the container waits for; empty if there is
  // none.
  std::string Progress(const std::string& container_id) const;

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
  // Removes the files of all images but `images`. `layers` are in use, and
  // `unused_layers` belonged to the images that were just dropped.
  void Prune(const std::set<std::string>& images,
             const std::set<std::string>& layers,
             const std::set<std::string>& unused_layers);

  io::Environment& environment_;
  io::Images& backend_;
  const ImageOptions options_;
  const io::Duration stall_timeout_;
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
