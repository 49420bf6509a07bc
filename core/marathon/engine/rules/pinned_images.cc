#include "core/marathon/engine/rules/pinned_images.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"

namespace quorate::marathon {
namespace {

void AddDigest(const std::string& digest, mesos::v1::TaskInfo& task) {
  if (digest.empty()) return;
  std::string* name = nullptr;
  if (task.container().docker().force_pull_image()) {
    name = task.mutable_container()->mutable_docker()->mutable_image();
  } else if (!task.container().mesos().image().cached()) {
    auto& image = *task.mutable_container()->mutable_mesos()->mutable_image();
    name = image.mutable_docker()->mutable_name();
  }
  if (name != nullptr && !absl::StrContains(*name, '@'))
    absl::StrAppend(name, "@", digest);
}

void PinImagesOf(ConfigId config, Workload& workload) {
  for (const auto& [id, instance] : workload.instances.all()) {
    if (instance.spec->config != config ||
        instance.condition() != Condition::kRunning ||
        !instance.PassesChecks() ||
        std::ranges::all_of(instance.tasks, &std::string::empty,
                            &Task::image_digest)) {
      continue;
    }
    workload.pinned_images = {.config = config};
    for (const Task& task : instance.tasks)
      workload.pinned_images->digests.push_back(task.image_digest);
    return;
  }
}

}  // namespace

std::string ImageDigestOf(const mesos::v1::TaskStatus& status) {
  for (const mesos::v1::Label& label : status.labels().labels()) {
    absl::string_view hex = label.value();
    if (label.key() == "QUORATE_IMAGE_DIGEST" &&
        absl::ConsumePrefix(&hex, "sha256:") && hex.size() == 64 &&
        std::ranges::all_of(hex, absl::ascii_isxdigit)) {
      return label.value();
    }
  }
  return "";
}

void PinReplacedImages(const Change& change, State& state) {
  for (const auto& [id, entry] : change.specs) {
    if (change.Upgrades(id))
      PinImagesOf(entry.before->config, state.WorkloadFor(id));
  }
}

void UsePinnedImages(const Workload& workload, const RunSpec& spec,
                     mesos::v1::Offer::Operation& launch) {
  const std::optional<PinnedImages>& pinned = workload.pinned_images;
  if (!pinned || pinned->config != spec.config) return;
  auto& tasks = spec.pod() ? *launch.mutable_launch_group()
                                  ->mutable_task_group()
                                  ->mutable_tasks()
                           : *launch.mutable_launch()->mutable_task_infos();
  for (int i = 0; i < tasks.size() && i < std::ssize(pinned->digests); ++i) {
    AddDigest(pinned->digests[i], tasks[i]);
  }
}

void UnpinMissingImages(const std::string& failure, Workload& workload) {
  // This is the registry's error code MANIFEST_UNKNOWN.
  if (!workload.pinned_images ||
      !absl::StrContains(failure, "manifest unknown"))
    return;
  for (std::string& digest : workload.pinned_images->digests) {
    if (digest.empty() || !absl::StrContains(failure, digest)) continue;
    LOG(WARNING) << workload.id
                 << " returns to its tag, because the registry no longer has "
                 << digest;
    digest.clear();
  }
}

}  // namespace quorate::marathon
