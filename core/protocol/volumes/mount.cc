#include "core/protocol/volumes/mount.h"

namespace quorate::volumes {

void SetSource(const Mount& mount, mesos::v1::Volume::Source* source) {
  source->Clear();
  source->set_type(mesos::v1::Volume::Source::DOCKER_VOLUME);
  auto& volume = *source->mutable_docker_volume();
  volume.set_driver(kDriver);
  volume.set_name(mount.name);
  const auto add = [&volume](const char* key, const std::string& value) {
    auto& option = *volume.mutable_driver_options()->add_parameter();
    option.set_key(key);
    option.set_value(value);
  };
  if (!mount.copy.empty()) add("copy", mount.copy);
  if (!mount.lock.empty()) add("lock", mount.lock);
  if (!mount.resolved.empty()) add("resolved", mount.resolved);
  if (mount.wait) add("wait", "true");
  if (mount.initialize) add("initialize", "true");
  if (mount.nocopy) add(kNoCopy, "true");
  if (!mount.subpath.empty()) add(kSubpath, mount.subpath);
}

std::optional<Mount> MountOf(const mesos::v1::Volume& volume) {
  const auto& source = volume.source().docker_volume();
  if (source.driver() != kDriver) return std::nullopt;
  Mount mount{.name = source.name()};
  for (const auto& option : source.driver_options().parameter()) {
    const bool is_set = option.value() == "true";
    if (option.key() == "copy") mount.copy = option.value();
    if (option.key() == "lock") mount.lock = option.value();
    if (option.key() == "resolved") mount.resolved = option.value();
    if (option.key() == "wait") mount.wait = is_set;
    if (option.key() == "initialize") mount.initialize = is_set;
    if (option.key() == kNoCopy) mount.nocopy = is_set;
    if (option.key() == kSubpath) mount.subpath = option.value();
  }
  return mount;
}

}  // namespace quorate::volumes
