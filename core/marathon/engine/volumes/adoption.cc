#include "core/marathon/engine/volumes/adoption.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/problem.h"
#include "core/definitions/spec/residency.h"
#include "core/marathon/planning/matcher.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/client/causes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using mesos::v1::Resource;

absl::Status Misfit(const RunSpec& spec, absl::string_view cause) {
  return InvalidField("/resources",
                      absl::StrCat("do not fit ", spec.id, ": ", cause));
}

// The middle of "<app>#<name>#<uuid>".
std::string NameInVolumeId(const std::string& id) {
  const size_t first = id.find('#');
  const size_t last = id.rfind('#');
  return first == last ? "" : id.substr(first + 1, last - first - 1);
}

bool IsLike(const Resource& disk, const PersistentVolume& volume) {
  const Resource::DiskInfo::Source& source = disk.disk().source();
  const std::string type =
      disk.disk().has_source()
          ? absl::AsciiStrToLower(
                Resource::DiskInfo::Source::Type_Name(source.type()))
          : "root";
  const auto size = static_cast<double>(volume.size);
  // A volume takes all of a MOUNT disk.
  return type == volume.type &&
         (type == "mount" ? disk.scalar().value() >= size
                          : disk.scalar().value() == size);
}

// Requires a one-to-one match between the volumes of `spec` and `resources`.
absl::StatusOr<VolumeIds> MatchVolumes(const RunSpec& spec,
                                       const ResourceList& resources) {
  const std::vector<const VolumeSpec*> volumes = PersistentVolumesOf(spec);
  VolumeIds ids;
  for (const Resource& resource : resources) {
    if (!resource.disk().has_persistence()) continue;
    const std::string& id = resource.disk().persistence().id();
    const std::string name = NameInVolumeId(id);
    const auto volume = std::ranges::find(volumes, name, NameOfVolume);
    if (volume == volumes.end() || !ids.emplace(name, id).second) {
      return Misfit(spec, absl::StrCat("it has no place for the volume ", id));
    }
    const PersistentVolume& wanted = *(*volume)->persistent;
    if (!IsLike(resource, wanted)) {
      return Misfit(spec, absl::StrCat(id, " is not a ", wanted.type,
                                       " volume of ", wanted.size, " MB"));
    }
  }
  if (ids.empty() || ids.size() < volumes.size()) {
    return Misfit(spec, "they lack one of its persistent volumes");
  }
  return ids;
}

// Asks the matcher, so that what is adopted can also be launched.
absl::Status CheckLaunchable(const RunSpecPtr& spec, const Adoption& adoption,
                             ResourceList resources, const VolumeIds& ids) {
  for (Resource& resource : resources) {
    auto& labels = *resource.mutable_reservation()->mutable_labels();
    labels.Clear();
    mesos::v1::Label& label = *labels.add_labels();
    label.set_key(kInstanceIdLabel);
    label.set_value(adoption.instance_id);
  }
  const auto offer = std::make_shared<mesos::v1::Offer>();
  offer->mutable_resources()->Swap(&resources);
  const Rejections reasons = Matcher(spec, {}).CheckReserved(
      OpenOffer(offer, /*seed=*/0), adoption.instance_id, {}, &ids);
  if (!reasons[static_cast<size_t>(
          Rejection::kNoCorrespondingReservationFound)]) {
    return absl::OkStatus();
  }
  return Misfit(*spec,
                absl::StrCat("it needs more CPUs, memory, disk or ports than ",
                             adoption.resources.ToText()));
}

absl::StatusOr<VolumeIds> CheckFit(const RunSpecPtr& spec,
                                   const Adoption& adoption) {
  const Resources& all = adoption.resources;
  const auto by_role = all.Reserved();
  if (!by_role.contains(spec->role) || by_role.at(spec->role) != all) {
    return Misfit(
        *spec, absl::StrCat("they are not reserved for its role ", spec->role));
  }
  ResourceList resources;
  all.ToProto(&resources, Resources::Form::kClassic);
  absl::StatusOr<VolumeIds> ids = MatchVolumes(*spec, resources);
  if (!ids.ok()) return ids;
  RETURN_IF_ERROR(CheckLaunchable(spec, adoption, std::move(resources), *ids));
  return ids;
}

// A record whose shape is not that of the active definition would be resized,
// so the definition must not be about to change its shape.
absl::StatusOr<RunSpecPtr> SpecOfInstance(const std::string& id,
                                          const State& state) {
  const std::optional<TaskIdParts> parts = ParseTaskId(TaskId(id, ""));
  const auto is_plain = [](char c) {
    return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
  };
  if (!parts || !std::ranges::all_of(id, is_plain)) {
    return absl::InvalidArgumentError(
        "An instance id has the form <app id with "
        "underscores>.instance-<uuid>");
  }
  const RunSpecPtr spec = state.catalog.FindSpec(parts->spec_id);
  if (!spec) {
    return absl::NotFoundError(absl::StrCat(
        "There is no app or pod '", parts->spec_id, "'; import it first"));
  }
  const RunSpecPtr& active = state.FindWorkload(spec->id)->active;
  if (!active || ReservationShape(*active) != ReservationShape(*spec)) {
    return client::Because(
        client::kNotRunningCode,
        absl::FailedPreconditionError(absl::StrCat(
            spec->id,
            " is still being created; try again after its deployment")));
  }
  return active;
}

absl::StatusOr<Reservation> Amended(Reservation known,
                                    const Reservation& adopted) {
  if (known.goal == Reservation::Goal::kRelease || known.retained())
    return known;
  for (const VolumeSpec* volume : PersistentVolumesOf(*adopted.spec)) {
    const std::string id = VolumeId(known.id, *volume, known.volume_ids.get());
    if (id == VolumeId(known.id, *volume, adopted.volume_ids.get())) continue;
    return absl::AlreadyExistsError(
        absl::StrCat(known.id, " already has the volume ", id, " on ",
                     known.agent->hostname));
  }
  if (!adopted.away() && adopted.agent->id != known.agent->id)
    known.agent = adopted.agent;
  return known;
}

}  // namespace

absl::StatusOr<Reservation> RecordFor(const Adoption& adoption,
                                      const State& state, io::WallTime now) {
  ASSIGN_OR_RETURN(const RunSpecPtr spec,
                   SpecOfInstance(adoption.instance_id, state));
  ASSIGN_OR_RETURN(VolumeIds ids, CheckFit(spec, adoption));
  const Reservation record{
      .id = adoption.instance_id,
      .spec_id = spec->id,
      .role = spec->role,
      .shape = ReservationShape(*spec),
      .agent = std::make_shared<const Agent>(
          Agent{.id = adoption.agent_id, .hostname = adoption.hostname}),
      .created_at = now,
      .goal = Reservation::Goal::kKeep,
      .incarnation = 1,
      .has_data = true,
      .spec = spec,
      .volume_ids = std::make_shared<const VolumeIds>(std::move(ids)),
      .spare = adoption.spare};
  const auto known = state.reservations.find(record.id);
  if (known == state.reservations.end()) return record;
  return Amended(known->second, record);
}

}  // namespace quorate::marathon
