#include "core/cli/migration/agent/agent_move.h"

#include <glog/logging.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/migration/agent/activity.h"
#include "core/cli/migration/agent/directories.h"
#include "core/cli/migration/agent/stored_reservations.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/protocol/work_dir/work_dir.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

using LayoutPhase = Layout::Phase;
using Volumes =
    std::map<std::string, std::string>;  // Persistence ids, by directory.

// A work directory, and the locks that keep others out of it.
class WorkDir {
 public:
  explicit WorkDir(io::Disk& disk) : disk_(disk) {}

  // A dry run creates no lock file.
  absl::Status Open(const std::string& path, bool dry_run) {
    ASSIGN_OR_RETURN(path_, disk_.RealPath(path));
    absl::StatusOr<Layout> layout = ReadLayout(disk_, path_);
    if (layout.ok() && !dry_run) {
      RETURN_IF_ERROR(
          Lock("/migration.lock", "another migration is at work in " + path_));
      // An earlier run may have died between a rename and its sync.
      RETURN_IF_ERROR(disk_.SyncDirectory(path_));
      layout = ReadLayout(disk_, path_);
    }
    if (layout.ok()) layout_ = *layout;
    return layout.status();
  }

  const std::string& path() const { return path_; }
  const Layout& layout() const { return layout_; }

  // Requires that no agent runs, and keeps Quorate's from starting.
  absl::Status LockOutAgent() {
    const absl::StatusOr<bool> has_lock =
        agent::Exists(disk_, path_ + "/meta/lock");
    if (!has_lock.ok() || !*has_lock) return has_lock.status();
    return Lock("/meta/lock",
                absl::StrCat("an agent still runs in ", path_,
                             "; end it and its tasks with /machine/down or "
                             "SIGUSR1, and disable its service"));
  }

  absl::Status CheckIdle(const Volumes& volumes) const {
    std::vector<std::string> real;
    for (const auto& [directory, id] : volumes) {
      real.push_back(disk_.RealPath(directory).value_or(directory));
    }
    ASSIGN_OR_RETURN(const bool is_mesos,
                     agent::IsMesosMeta(disk_, path_ + "/meta"));
    return migration::CheckIdle(disk_, path_, real, is_mesos);
  }

  Volumes VolumesOf(const Resources& resources) const {
    Resources::Protos protos;
    PersistentVolumes(resources).ToProto(&protos);
    Volumes volumes;
    for (const mesos::v1::Resource& volume : protos) {
      volumes[agent::VolumeDirectory(path_, volume)] =
          volume.disk().persistence().id();
    }
    return volumes;
  }

 private:
  absl::Status Lock(const std::string& name, const std::string& if_held) {
    auto lock = disk_.Lock(path_ + name);
    if (absl::IsFailedPrecondition(lock.status())) {
      return absl::FailedPreconditionError(if_held);
    }
    if (!lock.ok()) return lock.status();
    locks_.push_back(*std::move(lock));
    return absl::OkStatus();
  }

  io::Disk& disk_;
  std::string path_;
  Layout layout_;
  std::vector<std::unique_ptr<io::FileLock>> locks_;
};

absl::Status CheckVolumes(io::Disk& disk, const Volumes& volumes,
                          Report& report) {
  for (const auto& [directory, id] : volumes) {
    const auto names = disk.List(directory);
    if (!names.ok()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the directory of the volume ", id, " is missing (",
          names.status().message(),
          "); mount its disk or, if the data is lost, create the directory"));
    }
    report.push_back(absl::StrCat(
        "volume ", id, " stays in ", directory,
        names->empty() ? ", which is empty; is its disk mounted?" : ""));
  }
  return absl::OkStatus();
}

absl::Status CheckCovered(const Resources& configured,
                          const Resources& reserved) {
  const Resources needed = WithoutOperations(reserved);
  if (WithoutOperations(configured).Contains(needed)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "--resources is '", configured.ToText(), "' and lacks some of '",
      needed.ToText(),
      "', which the reservations and volumes use; give the old agent's "
      "--resources, with its PATH and MOUNT disks"));
}

// The residents of the Marathon that is being replaced.
absl::StatusOr<std::vector<Resident>> MovingResidents(
    const Resources& reserved, const AdoptAgentOptions& options) {
  const std::string& from = options.from_framework_id;
  std::vector<Resident> residents = ResidentsOf(reserved);
  std::set<std::string> frameworks;
  for (const Resident& each : residents) frameworks.insert(each.framework_id);
  if (from.empty() && frameworks.size() > 1) {
    return absl::FailedPreconditionError(
        absl::StrCat("several Marathons have reservations here: ",
                     absl::StrJoin(frameworks, ", "),
                     "; name the one that moves with --from_framework_id"));
  }
  if (!from.empty() && !frameworks.empty() && !frameworks.contains(from) &&
      !options.allow_unused_volumes) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the reservations here belong to ", absl::StrJoin(frameworks, ", "),
        ", not to ", from,
        "; correct --from_framework_id, or keep their volumes unused with "
        "--allow_unused_volumes"));
  }
  std::erase_if(residents, [&](const Resident& each) {
    return !from.empty() && each.framework_id != from;
  });
  return residents;
}

// A record that is away makes the app wait for this agent. Detaching also takes
// back a release from an earlier move, which would destroy the volume at its
// first offer, so it is needed even for an instance without an app.
absl::Status Announce(const Resident& resident,
                      const AdoptAgentOptions& options, bool dry_run,
                      Report& report) {
  RETURN_IF_ERROR(options.marathon(DetachRequest(resident, dry_run)).status());
  if (PersistentVolumes(resident.resources).empty()) return absl::OkStatus();
  const absl::Status added =
      options
          .marathon(AdoptionRequest(
              resident, {.host = options.hostname, .dry_run = dry_run}))
          .status();
  // Only a verdict on the instance says that its volumes would stay unused.
  if (added.ok() || absl::IsUnavailable(added) || client::IsDenied(added) ||
      client::HttpStatusOf(added) >= 500)
    return added;
  const std::string problem = absl::StrCat(
      resident.id, " could not return to its data: ", added.message());
  if (!options.allow_unused_volumes) {
    return absl::FailedPreconditionError(
        absl::StrCat(problem,
                     "\nImport an app that fits, or keep its volumes unused "
                     "with --allow_unused_volumes. Deleting the app in Quorate "
                     "destroys those of its volumes that have already moved"));
  }
  if (dry_run) report.push_back("warning: " + problem);
  return absl::OkStatus();
}

// Returns `reserved` with the labels of the new Marathon.
absl::StatusOr<Resources> HandOver(const Resources& reserved,
                                   const AdoptAgentOptions& options,
                                   Report& report) {
  ASSIGN_OR_RETURN(const auto residents, MovingResidents(reserved, options));
  if (residents.empty()) return reserved;
  ASSIGN_OR_RETURN(const std::string to, FrameworkIdOf(options.marathon));
  const std::string& from = residents.front().framework_id;
  if (from == to) {
    return absl::FailedPreconditionError(
        "the reservations already belong to this Marathon; name the new one "
        "with --marathon");
  }
  for (const Resident& each : residents) {
    RETURN_IF_ERROR(Announce(each, options, /*dry_run=*/true, report));
    report.push_back(absl::StrCat("instance ", each.id, " of ", each.app_id));
  }
  for (const Resident& each : residents) {
    if (!options.dry_run)
      RETURN_IF_ERROR(Announce(each, options, /*dry_run=*/false, report));
  }
  return Relabeled(reserved, from, to);
}

// A volume outlives its reservation if Quorate's `meta` is deleted.
bool HoldsData(io::Disk& disk, const std::string& directory) {
  const auto names = disk.List(directory);
  if (!names.ok()) return !absl::IsNotFound(names.status());
  return std::ranges::any_of(
      *names, [](const std::string& name) { return name != "lost+found"; });
}

absl::Status CheckChanges(const Volumes& before, const Volumes& now,
                          bool accepted, Report& report) {
  const size_t lines = report.size();
  for (const auto& [directory, id] : now) {
    const auto old = before.find(directory);
    if (old == before.end()) {
      report.push_back(absl::StrCat(
          "volume ", id, " was created under Quorate; its data stays in ",
          directory, ", but no cluster will use it"));
    } else if (old->second != id) {
      return absl::FailedPreconditionError(
          absl::StrCat(directory, " now holds the volume ", id,
                       ", which the old cluster would take for ", old->second,
                       "; copy its data elsewhere and destroy it first"));
    }
  }
  for (const auto& [directory, id] : before) {
    if (now.contains(directory)) continue;
    report.push_back(
        absl::StrCat("volume ", id,
                     " was destroyed under Quorate; the old cluster "
                     "will start with an empty ",
                     directory));
  }
  if (accepted || report.size() == lines) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the volumes have changed under Quorate; --accept_changes returns the "
      "agent all the same");
}

// The residents of `reserved` that have a volume among `existing`.
std::vector<Resident> ResidentsWithData(const WorkDir& work_dir,
                                        const Resources& reserved,
                                        const Volumes& existing) {
  std::vector<Resident> residents = ResidentsOf(reserved);
  std::erase_if(residents, [&](const Resident& resident) {
    return std::ranges::none_of(
        work_dir.VolumesOf(resident.resources),
        [&](const auto& volume) { return existing.contains(volume.first); });
  });
  return residents;
}

// The new Marathon's failure may be the reason for the return. A second
// adoption detaches again.
absl::Status DetachAll(const ReturnAgentOptions& options,
                       const Resources& reserved, Report& report) {
  for (const Resident& resident : ResidentsOf(reserved)) {
    const absl::Status status =
        options.marathon(DetachRequest(resident, options.dry_run)).status();
    if (status.ok()) continue;
    // The instance still runs.
    if (options.precheck && client::HttpStatusOf(status) == 409) continue;
    if (!absl::IsUnavailable(status)) return status;
    report.push_back(absl::StrCat(
        "warning: Quorate's Marathon has not been told: ", status.message()));
    break;
  }
  return absl::OkStatus();
}

// Mesos fails each launch on a volume without a directory.
absl::Status RecreateVolume(io::Disk& disk, std::string directory) {
  RETURN_IF_ERROR(disk.MakeDirectories(directory));
  for (size_t slash; (slash = directory.rfind('/')) > 0;) {
    directory.resize(slash);
    RETURN_IF_ERROR(disk.SyncDirectory(directory));
  }
  return absl::OkStatus();
}

// The adoption has not begun, or an earlier call has undone it.
absl::Status ReturnUnmoved(io::Disk& disk, const WorkDir& work_dir,
                           const ReturnAgentOptions& options, Report& report) {
  const Layout& layout = work_dir.layout();
  ASSIGN_OR_RETURN(const bool is_mesos,
                   agent::IsMesosMeta(disk, layout.old_meta));
  if (!is_mesos && !layout.was_returned) {
    return absl::FailedPreconditionError(absl::StrCat(
        work_dir.path(), " is Quorate's, and has no meta", kOldSuffix,
        ": it was not adopted, or the way back has been closed"));
  }
  report.push_back(absl::StrCat(work_dir.path(), layout.was_returned
                                                     ? " is already returned"
                                                     : " was never adopted"));
  // Quorate's agent may have run in another work directory.
  return is_mesos && !options.dry_run ? options.restore_host({})
                                      : absl::OkStatus();
}

}  // namespace

std::string HostnameOfOldAgent(io::Disk& disk, const std::string& work_dir) {
  constexpr size_t kLengthBytes = 4;
  const absl::StatusOr<Layout> layout = ReadLayout(disk, work_dir);
  if (!layout.ok()) return "";
  const std::string agents = layout->old_meta + "/slaves";
  std::set<std::string> names;
  for (const std::string& id :
       disk.List(agents).value_or(std::vector<std::string>())) {
    const std::string record =
        disk.ReadFile(absl::StrCat(agents, "/", id, "/slave.info"))
            .value_or("");
    mesos::v1::AgentInfo info;
    if (record.size() > kLengthBytes &&
        info.ParsePartialFromString(record.substr(kLengthBytes))) {
      names.insert(info.hostname());
    }
  }
  return names.size() == 1 ? *names.begin() : "";
}

absl::Status AdoptAgent(io::Disk& disk, const AdoptAgentOptions& options,
                        Report& report) {
  CHECK(options.dry_run || !options.precheck);
  WorkDir work_dir(disk);
  RETURN_IF_ERROR(work_dir.Open(options.work_dir, options.dry_run));
  const Layout& layout = work_dir.layout();
  if (layout.phase == LayoutPhase::kAdopted) {
    report.push_back(absl::StrCat(work_dir.path(), " is already adopted, and ",
                                  layout.old_meta, " is the way back"));
    return absl::OkStatus();
  }
  if (!options.precheck) RETURN_IF_ERROR(work_dir.LockOutAgent());
  ASSIGN_OR_RETURN(const auto stored, ReadReservations(disk, layout.old_meta));
  const Resources reserved = stored.value_or(Resources());
  const Volumes volumes = work_dir.VolumesOf(reserved);
  if (!options.precheck) RETURN_IF_ERROR(work_dir.CheckIdle(volumes));
  RETURN_IF_ERROR(CheckNoEarlierMove(disk, work_dir.path(), layout));
  RETURN_IF_ERROR(CheckVolumes(disk, volumes, report));
  RETURN_IF_ERROR(CheckCovered(options.resources, reserved));
  const absl::StatusOr<Resources> relabeled =
      HandOver(reserved, options, report);
  if (!relabeled.ok() || options.dry_run) return relabeled.status();
  return SwitchToQuorate(disk, work_dir.path(), layout,
                         EncodeReservations(*relabeled));
}

absl::Status ReturnAgent(io::Disk& disk, const ReturnAgentOptions& options,
                         Report& report) {
  CHECK(options.dry_run || !options.precheck);
  WorkDir work_dir(disk);
  RETURN_IF_ERROR(work_dir.Open(options.work_dir, options.dry_run));
  const Layout& layout = work_dir.layout();
  if (layout.phase == LayoutPhase::kOld)
    return ReturnUnmoved(disk, work_dir, options, report);
  if (!options.precheck) RETURN_IF_ERROR(work_dir.LockOutAgent());
  auto stored = ReadReservations(disk, layout.old_meta);
  if (!stored.ok()) return stored.status();
  const Resources before = stored->value_or(Resources());
  if (!layout.new_meta.empty())
    stored = ReadReservations(disk, layout.new_meta);
  if (!stored.ok()) return stored.status();
  const Resources now = stored->value_or(before);
  Volumes volumes = work_dir.VolumesOf(now);
  for (const auto& [directory, id] : work_dir.VolumesOf(before)) {
    if (HoldsData(disk, directory)) volumes.try_emplace(directory, id);
  }
  if (!options.precheck) RETURN_IF_ERROR(work_dir.CheckIdle(volumes));
  RETURN_IF_ERROR(CheckChanges(work_dir.VolumesOf(before), volumes,
                               options.accept_changes, report));
  RETURN_IF_ERROR(CheckKnown(options.old_marathon,
                             ResidentsWithData(work_dir, before, volumes)));
  RETURN_IF_ERROR(DetachAll(options, now, report));
  if (options.dry_run) return absl::OkStatus();
  std::vector<std::string> directories;
  for (const auto& [directory, id] : work_dir.VolumesOf(before)) {
    if (!volumes.contains(directory))
      RETURN_IF_ERROR(RecreateVolume(disk, directory));
    directories.push_back(directory);
  }
  RETURN_IF_ERROR(options.restore_host(directories));
  return SwitchBack(disk, work_dir.path(), layout);
}

}  // namespace quorate::migration
