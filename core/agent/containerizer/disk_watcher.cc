#include "core/agent/containerizer/disk_watcher.h"

#include <glog/logging.h>

#include <utility>

namespace quorate::agent {

DiskWatcher::DiskWatcher(io::Environment& environment, io::Duration interval,
                         OnMeasured on_measured)
    : environment_(environment),
      interval_(interval),
      on_measured_(std::move(on_measured)) {}

void DiskWatcher::Add(const std::string& id, std::string sandbox) {
  sandboxes_[id].path = std::move(sandbox);
  if (!std::exchange(started_, true)) MeasureAfter("");
}

void DiskWatcher::Remove(const std::string& id) {
  sandboxes_.erase(id);
  SetVolumes(id, {});
}

void DiskWatcher::SetVolumes(const std::string& id,
                             const std::set<std::string>& directories) {
  auto it = sandboxes_.lower_bound(VolumeKey(id, "/"));
  while (it != sandboxes_.end() && ContainerOf(it->first) == id) {
    it = directories.contains(it->second.path) ? std::next(it)
                                               : sandboxes_.erase(it);
  }
  for (const std::string& directory : directories) {
    Add(VolumeKey(id, directory), directory);
  }
}

std::optional<uint64_t> DiskWatcher::Used(const std::string& id) const {
  const auto it = sandboxes_.find(id);
  return it == sandboxes_.end() ? std::nullopt : it->second.bytes;
}

void DiskWatcher::MeasureAfter(const std::string& previous_id) {
  const auto next = sandboxes_.upper_bound(previous_id);
  if (next == sandboxes_.end()) {
    started_ = !sandboxes_.empty();
    if (!started_) return;
    next_round_ =
        environment_.clock().RunAfter(interval_, [this] { MeasureAfter(""); });
    return;
  }
  environment_.containers().MeasureDirectory(
      next->second.path,
      [this, id = next->first, alive = std::weak_ptr<bool>(alive_)](
          const absl::StatusOr<uint64_t>& bytes) {
        if (alive.expired()) return;
        const auto it = sandboxes_.find(id);
        if (it != sandboxes_.end() && bytes.ok()) {
          it->second.bytes = *bytes;
          on_measured_(id, *bytes);
        } else if (it != sandboxes_.end()) {
          LOG(WARNING) << "failed to measure " << it->second.path << ": "
                       << bytes.status();
        }
        MeasureAfter(id);
      });
}

}  // namespace quorate::agent
