#include <algorithm>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/cli/migration/check/parts.h"
#include "core/cli/migration/file/facts.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/cli/migration/file/records.h"
#include "core/cli/migration/residents.h"
#include "core/definitions/spec/residency.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/instances.h"

namespace quorate::migration {
namespace {

using absl::StrCat;
using json::Value;

constexpr char kBringItBack[] = "bring the agent back, and export again";

// Empty if the resource is supported.
absl::string_view UnsupportedKind(const client::DiskUse& resource) {
  return resource.shared         ? "shared volume"
         : resource.mode == "RO" ? "read-only volume"
         : resource.has_provider ? "disk of a CSI plugin or resource provider"
                                 : "";
}

// Empty if `spec` asks for `volume`, whose id is "app#path or name#uuid".
std::string VolumeMismatch(const marathon::RunSpec& spec,
                           const mesos::v1::Resource& volume) {
  const std::string& role = volume.reservations().rbegin()->role();
  if (role != spec.role) {
    return StrCat("it is reserved for the role '", role, "', but ", spec.id,
                  " has '", spec.role, "'");
  }
  const std::vector<std::string> id =
      absl::StrSplit(volume.disk().persistence().id(), '#');
  for (const marathon::VolumeSpec* wanted :
       marathon::PersistentVolumesOf(spec)) {
    if (id.size() != 3 ||
        id[1] != (spec.app() ? wanted->container_path : wanted->name)) {
      continue;
    }
    const double size = volume.scalar().value();
    const auto least = static_cast<double>(wanted->persistent->size);
    // A MOUNT disk is taken whole.
    if (wanted->persistent->type == "mount" ? size >= least : size == least) {
      return "";
    }
    return StrCat("it has ", size, " MiB, but ", spec.id, " asks for ", least);
  }
  return StrCat(spec.id, " has no such volume");
}

class VolumeChecker {
 public:
  VolumeChecker(const Export& file, const marathon::Catalog& accepted,
                Findings& out)
      : file_(file), accepted_(accepted), out_(out) {
    for (const Export::Records* list : {&file.apps, &file.pods}) {
      for (const Value& spec : *list) spec_ids_.insert(IdOf(spec));
    }
  }

  void CheckAgent(const Value& record);
  // Follows all calls of CheckAgent.
  void CheckAbsentAgents();

 private:
  void CheckKinds(const std::vector<client::DiskUse>& resources,
                  const std::string& host);
  void CheckResident(const Resident& resident, const std::string& host);

  const Export& file_;
  const Source marathon_ = client::As<Source>(file_.marathon);
  const marathon::Catalog& accepted_;
  Findings& out_;
  std::set<absl::string_view> spec_ids_;
  std::set<std::string> volume_ids_;
  std::map<std::string, std::string> host_of_resident_;
};

void VolumeChecker::CheckAgent(const Value& record) {
  const auto agent = client::As<client::Agent>(record);
  const std::string& host = agent.hostname;
  CheckKinds(agent.unreserved, host);
  for (const auto& [role, list] : agent.reserved) CheckKinds(list, host);
  const std::vector<std::string> ids = agent.VolumeIds();
  volume_ids_.insert(ids.begin(), ids.end());
  if (!ids.empty() && agent.is_disconnected()) {
    out_.Block("agent " + host, "it has volumes, and is disconnected",
               kBringItBack);
  }
  const absl::StatusOr<Resources> total = TotalResourcesOf(record);
  if (!total.ok()) {
    return out_.Block(
        "agent " + host,
        StrCat("its resources are refused: ", total.status().message()),
        "correct its --resources or its reservations, and export again");
  }
  for (const Resident& resident : ResidentsOf(*total)) {
    CheckResident(resident, host);
  }
}

void VolumeChecker::CheckKinds(const std::vector<client::DiskUse>& resources,
                               const std::string& host) {
  for (const client::DiskUse& resource : resources) {
    const absl::string_view kind = UnsupportedKind(resource);
    if (kind.empty()) continue;
    const absl::string_view id = resource.volume_id;
    out_.Block(StrCat(id.empty() ? "a disk" : "volume ", id, " on ", host),
               StrCat("a ", kind, " is not supported"),
               "copy its data to an ordinary volume or a host path, and "
               "destroy it");
  }
}

void VolumeChecker::CheckResident(const Resident& resident,
                                  const std::string& host) {
  if (std::ranges::count(marathon_.released, resident.id) > 0) {
    return out_.Warn(StrCat("reservation ", resident.id, " on ", host),
                     "its app was deleted or its volumes were replaced, so it "
                     "is not imported",
                     "before its agent moves, use 'mesos volume restore' and "
                     "export again, or 'mesos volume delete'");
  }
  const bool has_app = resident.framework_id == marathon_.framework_id &&
                       spec_ids_.contains(resident.app_id);
  const auto [first, is_first] = host_of_resident_.emplace(resident.id, host);
  if (!is_first) {
    out_.Block(
        "instance " + resident.id,
        StrCat("it has reservations on both ", first->second, " and ", host),
        "find out which has the data, and release the other");
  }
  Resources::Protos protos;
  resident.resources.ToProto(&protos);
  bool has_volume = false;
  for (const mesos::v1::Resource& resource : protos) {
    if (!resource.disk().has_persistence()) continue;
    has_volume = true;
    // A definition that was refused is a blocker already.
    const marathon::RunSpecPtr spec = accepted_.FindSpec(resident.app_id);
    const std::string mismatch =
        !has_app ? StrCat("the exported Marathon has no app ", resident.app_id,
                          " that owns it")
        : spec   ? VolumeMismatch(*spec, resource)
                 : "";
    if (mismatch.empty()) continue;
    out_.Block(
        StrCat("volume ", resource.disk().persistence().id(), " on ", host),
        mismatch,
        "back up its data; then destroy it, or restore the definition "
        "that it was made for");
  }
  if (!has_app && !has_volume) {
    out_.Warn(StrCat("reservation ", resident.id, " on ", host),
              "no app owns it, so its resources stay unused",
              "release it with the master's /unreserve");
  }
}

void VolumeChecker::CheckAbsentAgents() {
  const auto check = [this](const auto& instance) {
    for (const client::LocalVolume& volume : instance.volumes) {
      if (volume_ids_.contains(volume.id)) continue;
      out_.Block(StrCat("volume ", volume.id, " on ", instance.host),
                 "no registered agent has it: its agent is unreachable, or "
                 "ACLs hide its role",
                 kBringItBack);
    }
  };
  std::ranges::for_each(client::AllAs<client::AppTask>(file_.instances), check);
  std::ranges::for_each(client::AllAs<client::PodInstance>(file_.pod_instances),
                        check);
  for (const auto& agent :
       client::AllAs<client::Agent>(file_.recovered_agents)) {
    out_.Block(StrCat("agent ", agent.hostname),
               "it has not returned since the masters' failover, so its "
               "volumes are not known",
               kBringItBack);
  }
  if (const int64_t count =
          client::As<client::MasterState>(file_.cluster).unreachable_agents) {
    out_.Warn(StrCat("unreachable agents (", count, ")"),
              "their tasks and reservations are not in the export",
              "if any is to move, " + std::string(kBringItBack));
  }
}

}  // namespace

void CheckVolumes(const Export& file, const marathon::Catalog& accepted,
                  Findings& out) {
  VolumeChecker checker(file, accepted, out);
  for (const Value& agent : file.agents) checker.CheckAgent(agent);
  checker.CheckAbsentAgents();
  const auto facts = client::As<MarathonFacts>(file.marathon);
  for (const VolumeFacts& volume : facts.named_volumes) {
    out.Warn(StrCat("named volume ", volume.name, " on ", volume.host),
             "its data is not in the export, so the imported apps wait for it",
             "move its agent, or use 'mesos volume backup' here and 'mesos "
             "volume restore --backup' there");
  }
}

}  // namespace quorate::migration
