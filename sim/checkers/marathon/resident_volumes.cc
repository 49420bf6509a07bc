#include "sim/checkers/marathon/resident_volumes.h"

#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

using Goal = marathon::Reservation::Goal;

constexpr char kVolumesDirectory[] = "/var/lib/mesos/volumes/roles/db";

}  // namespace

void ResidentVolumes::Adopt(const std::string& instance_id, Host& host,
                            const std::string& path) {
  volumes_[instance_id] = {.host = &host,
                           .path = path,
                           .directory = host.files().Find(path, true).value(),
                           .adopted = true};
}

void ResidentVolumes::OnStarted(const std::string& instance_id, Host& host,
                                const io::ContainerSpec& spec) {
  const std::string& task = spec.environment.at("MESOS_TASK_ID");
  // Simulated containers have no mounts, so a pod's volume is looked up in the
  // sandbox of its executor.
  const bool pod = spec.environment.contains("MARATHON_CONTAINER_ID");
  absl::StatusOr<std::string> path = host.files().RealPath(
      spec.directory + (pod ? "/../../volumes/data" : "/data"));
  // That is where the original Marathon puts it.
  if (pod && !path.ok())
    path = host.files().RealPath(spec.directory + "/../../data");
  if (!path.ok() || !absl::StartsWith(*path, kVolumesDirectory)) {
    return world_.Fail(absl::StrCat("task ", task, " has no volume"));
  }
  const FileSystem::NodePtr directory = *host.files().Find(*path, true);
  Volume& volume =
      volumes_.try_emplace(instance_id, Volume{&host, *path, directory})
          .first->second;
  if (volume.directory != directory) {
    world_.Fail(
        absl::StrCat("task ", task, " has not got its instance's data"));
  }
  one_writer_.Takes("the volume of " + instance_id,
                    {host.name(), spec.id, task}, OneWriter::Overlap::kNever);
}

void ResidentVolumes::Check(const marathon::State& state) {
  for (auto& [id, volume] : volumes_) {
    if (releasable_.contains(id) && !volume.adopted) continue;
    const auto record = state.reservations.find(id);
    const bool kept = record != state.reservations.end() &&
                      record->second.goal != Goal::kRelease;
    if (!kept && !volume.adopted) {
      world_.Fail(absl::StrCat("the volume of ", id, " was released unasked"));
    } else if (!volume.host->files().Find(volume.path, true).ok()) {
      world_.Fail(absl::StrCat("the volume of ", id, " was destroyed unasked"));
    }
  }
}

std::string ResidentVolumes::Unsettled(const marathon::State& state) const {
  for (const auto& [id, volume] : volumes_) {
    if (volume.adopted) continue;
    const auto record = state.reservations.find(id);
    if ((record == state.reservations.end() ||
         record->second.goal == Goal::kRelease) &&
        volume.host->files().Find(volume.path, true).ok()) {
      return absl::StrCat(volume.path, " has leaked on ", volume.host->name());
    }
  }
  return "";
}

}  // namespace quorate::sim
