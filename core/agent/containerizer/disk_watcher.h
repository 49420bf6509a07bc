// Measures sandboxes and persistent volumes for disk/du, one at a time.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_DISK_WATCHER_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_DISK_WATCHER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "io/environment.h"

namespace quorate::agent {

class DiskWatcher {
 public:
  using OnMeasured = std::function<void(const std::string& id, uint64_t bytes)>;

  // `interval` is the pause between two rounds over all sandboxes.
  DiskWatcher(io::Environment& environment, io::Duration interval,
              OnMeasured on_measured);

  void Add(const std::string& id, std::string sandbox);
  // Also removes the volumes of the container.
  void Remove(const std::string& id);

  // Replaces the volume directories that are measured for a container. Each is
  // reported under VolumeKey.
  void SetVolumes(const std::string& id,
                  const std::set<std::string>& directories);
  // `directory` is absolute, and a container id has no '/'.
  static std::string VolumeKey(const std::string& id,
                               const std::string& directory) {
    return id + directory;
  }
  static std::string ContainerOf(const std::string& key) {
    return key.substr(0, key.find('/'));
  }

  // The latest measurement; absent before the first.
  std::optional<uint64_t> Used(const std::string& id) const;

 private:
  struct Sandbox {
    std::string path;
    std::optional<uint64_t> bytes;
  };

  void MeasureAfter(const std::string& previous_id);

  io::Environment& environment_;
  const io::Duration interval_;
  const OnMeasured on_measured_;
  std::map<std::string, Sandbox> sandboxes_;
  bool started_ = false;
  io::Timer next_round_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_DISK_WATCHER_H_
