#include "sim/checkers/storage/volume_safety.h"

#include <algorithm>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/master/state/cluster.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "core/resources/operations.h"

namespace quorate::sim {
namespace {

using mesos::v1::Resource;

constexpr char kWorkDir[] = "/var/lib/mesos";  // AgentNode's.
constexpr char kMarker[] = "marker-";

Resources::Protos VolumesOf(const Resources& resources) {
  Resources::Protos volumes;
  PersistentVolumes(resources).ToProto(&volumes);
  return volumes;
}

const std::string& IdOf(const Resource& volume) {
  return volume.disk().persistence().id();
}

}  // namespace

void VolumeSafety::OnCreated(AgentNode& agent, const Resource& volume,
                             const bool* wanted) {
  if (!*wanted) return;
  const std::string& id = IdOf(volume);
  const Known& known =
      volumes_[id] = {&agent, agent::VolumeDirectory(kWorkDir, volume), wanted};
  const auto directory = agent.files().Find(known.directory, true);
  if (!directory.ok()) {
    return world_.Fail(absl::StrCat("volume ", id,
                                    " is reported as created, and ",
                                    agent.name(), " has no ", known.directory));
  }
  for (const auto& [name, file] : (*directory)->children) {
    if (!absl::StartsWith(name, kMarker)) continue;
    return world_.Fail(
        absl::StrCat("the new volume ", id, " holds the old file ", name));
  }
  // Directly, so that it is durable and no injected fault interferes.
  const auto marker = std::make_shared<FileSystem::Node>();
  marker->names = 1;
  (*directory)->children[kMarker + id] = marker;
}

void VolumeSafety::OnOffer(const std::string& role,
                           const mesos::v1::Offer& offer) {
  for (const Resource& resource : offer.resources()) CheckRole(role, resource);
}

void VolumeSafety::CheckRole(const std::string& role,
                             const Resource& resource) {
  if (resource.reservations().empty()) return;
  const std::string& owner = resource.reservations().rbegin()->role();
  if (absl::StartsWith(role + "/", owner + "/")) return;
  world_.Fail(absl::StrCat("role ", role, " gets ", resource.name(),
                           " that is reserved for role ", owner));
}

void VolumeSafety::CheckHolders(MasterNode& leader) {
  std::map<std::string, std::string> holders;  // By volume.
  for (const auto& [framework_id, framework] :
       leader.role()->cluster().frameworks()) {
    for (const auto& [task_id, task] : framework->tasks) {
      if (master::IsTerminal(task.info.state())) continue;
      for (const Resource& volume : VolumesOf(task.resources)) {
        CheckRole(task.role, volume);
        const auto [holder, is_first] = holders.emplace(IdOf(volume), task_id);
        if (is_first) continue;
        return world_.Fail(
            absl::StrCat(leader.name(), " gives volume ", IdOf(volume),
                         " to two tasks: ", holder->second, " and ", task_id));
      }
    }
  }
}

bool VolumeSafety::HasData(const std::string& id, const Known& volume) const {
  return volume.agent->files()
      .Find(absl::StrCat(volume.directory, "/", kMarker, id), true)
      .ok();
}

void VolumeSafety::CheckAgents() {
  for (const auto& [id, volume] : volumes_) {
    if (!*volume.wanted) continue;
    if (!HasData(id, volume)) {
      return world_.Fail(absl::StrCat(volume.agent->name(),
                                      " has lost the data of volume ", id));
    }
    const agent::Agent* agent = volume.agent->role();
    if (agent == nullptr || !agent->registered()) continue;
    const Resources::Protos held = VolumesOf(agent->total());
    if (std::none_of(
            held.begin(), held.end(),
            [&id = id](const Resource& each) { return IdOf(each) == id; })) {
      return world_.Fail(absl::StrCat(volume.agent->name(), " has lost volume ",
                                      id, ", which it reported as created"));
    }
  }
}

std::string VolumeSafety::Undeleted() const {
  std::string ids;
  for (const auto& [id, volume] : volumes_) {
    if (!*volume.wanted && HasData(id, volume)) absl::StrAppend(&ids, " ", id);
  }
  return ids;
}

}  // namespace quorate::sim
