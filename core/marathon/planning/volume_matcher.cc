#include "core/marathon/planning/volume_matcher.h"

#include <algorithm>
#include <functional>
#include <numeric>

#include "core/definitions/spec/residency.h"

namespace quorate::marathon {

using Source = mesos::v1::Resource::DiskInfo::Source;

VolumeMatcher::VolumeMatcher(const RunSpec& spec) {
  for (const VolumeSpec* volume : PersistentVolumesOf(spec)) {
    const PersistentVolume& persistent = *volume->persistent;
    volumes_.push_back({persistent, Constraints(persistent.constraints)});
    if (persistent.type == "root") root_millis_ += volumes_.back().millis();
  }
}

bool VolumeMatcher::Volume::Accepts(const OpenOffer::Disk& disk) const {
  const Source& source = disk.resource->disk().source();
  const bool mount = spec.type == "mount";
  if (source.type() != (mount ? Source::MOUNT : Source::PATH) ||
      source.profile() != spec.profile_name || disk.millis_left < millis() ||
      (spec.max_size && disk.millis_left > *spec.max_size * 1000)) {
    return false;
  }
  const std::string& path =
      mount ? source.mount().root() : source.path().root();
  return constraints.Allow({.attributes = {{"path", path}}}, {});
}

// The largest volume chooses first, and takes the smallest disk that fits.
auto VolumeMatcher::Choose(const OpenOffer& offer) const
    -> std::optional<std::vector<Choice>> {
  std::vector<size_t> order(volumes_.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::stable_sort(order, std::greater<>(),
                           [&](size_t i) { return volumes_[i].millis(); });
  std::vector<OpenOffer::Disk> disks = offer.disks();
  std::vector<Choice> choices(volumes_.size());
  for (const size_t i : order) {
    const Volume& volume = volumes_[i];
    choices[i].millis = volume.millis();
    if (volume.spec.type == "root") continue;
    OpenOffer::Disk* best = nullptr;
    for (OpenOffer::Disk& disk : disks) {
      if (volume.Accepts(disk) &&
          (!best || disk.millis_left < best->millis_left)) {
        best = &disk;
      }
    }
    if (best == nullptr) return std::nullopt;
    // A MOUNT disk cannot be divided.
    if (volume.spec.type == "mount") choices[i].millis = best->millis_left;
    choices[i].disk = best - disks.data();
    best->millis_left -= choices[i].millis;
  }
  return choices;
}

bool VolumeMatcher::Fits(const OpenOffer& offer, int64_t sandbox_millis) const {
  return volumes_.empty() ||
         (offer.Millis("disk", {"*"}) >= root_millis_ + sandbox_millis &&
          Choose(offer).has_value());
}

ResourceList VolumeMatcher::Take(OpenOffer& offer) const {
  ResourceList taken;
  if (volumes_.empty()) return taken;
  const std::vector<Choice> choices = Choose(offer).value();
  for (size_t i = 0; i < volumes_.size(); ++i) {
    if (volumes_[i].spec.type != "root") {
      offer.TakeDisk(choices[i].disk, choices[i].millis, &taken);
      continue;
    }
    // An offer may list the root disk in several parts.
    ResourceList parts;
    offer.TakeScalar("disk", choices[i].millis, {"*"}, &parts);
    mesos::v1::Resource& disk = *taken.Add() = parts[0];
    disk.mutable_scalar()->set_value(
        static_cast<double>(volumes_[i].spec.size));
  }
  return taken;
}

}  // namespace quorate::marathon
