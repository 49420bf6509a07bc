// Unpacks each downloaded layer once, however many pulls need it.

#ifndef QUORATE_CORE_AGENT_IMAGES_LAYER_UNPACKER_H_
#define QUORATE_CORE_AGENT_IMAGES_LAYER_UNPACKER_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/agent/images/store_files.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "io/images.h"
#include "io/random.h"

namespace quorate::agent {

class LayerUnpacker {
 public:
  using Done = std::function<void(const absl::Status&)>;

  // The arguments outlive the unpacker, but `queue` must drop its callbacks.
  LayerUnpacker(io::Images& backend, io::Random& random,
                const StoreFiles& files, DiskQueue& queue)
      : backend_(backend), random_(random), files_(files), queue_(queue) {}

  // Calls back when the layer of the blob `hex` is in the store. The work
  // cannot be cancelled.
  void Ensure(const std::string& hex, Done done);

  bool idle() const { return layers_.empty(); }

 private:
  struct Layer {
    std::unique_ptr<io::Job> job;
    std::vector<Done> waiters;
  };

  void Unpack(const std::string& hex);
  void OnUnpacked(const std::string& hex, const std::string& staged,
                  const absl::Status& status);
  void Finish(const std::string& hex, const absl::Status& status);

  io::Images& backend_;
  io::Random& random_;
  const StoreFiles& files_;
  DiskQueue& queue_;
  std::map<std::string, Layer> layers_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_IMAGES_LAYER_UNPACKER_H_
