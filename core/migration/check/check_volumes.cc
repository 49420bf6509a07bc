#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/marathon/spec/residency.h"
#include "core/migration/check/parts.h"
#include "core/migration/file/mesos_objects.h"
#include "core/migration/residents/residents.h"

namespace quorate::migration {
namespace {

using absl::StrCat;
using json::Value;

constexpr char kBringItBack[] = "bring the agent back, and export again";

// Empty if the resource is supported.
absl::string_view UnsupportedKind(const Value& resource) {
  const Value& disk = resource["disk"];
  return !resource["shared"].is_null()               ? "shared volume"
         : disk["volume"]["mode"].AsString() == "RO" ? "read-only volume"
         : !resource["provider_id"].is_null()
             ? "disk of a CSI plugin or resource provider"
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
      for (const Value& spec : *list) spec_ids_.insert(spec["id"].AsString());
    }
  }

  void CheckAgent(const Value& agent);
  // Follows all calls of CheckAgent.
  void CheckAbsentAgents();

 private:
  void CheckKinds(const Value& resources, const std::string& host);
  void CheckResident(const Resident& resident, const std::string& host);

  const Export& file_;
  const marathon::Catalog& accepted_;
  Findings& out_;
  std::set<absl::string_view> spec_ids_;
  std::set<absl::string_view> volume_ids_;
  std::map<std::string, std::string> host_of_resident_;
};

void VolumeChecker::CheckAgent(const Value& agent) {
  const std::string host(agent["hostname"].AsString(agent["id"].AsString()));
  bool has_volumes = false;
  CheckKinds(agent["unreserved_resources_full"], host);
  for (const auto& [role, list] : agent["reserved_resources_full"].members()) {
    CheckKinds(list, host);
    for (const Value& resource : list.items()) {
      const Value& id = resource["disk"]["persistence"]["id"];
      has_volumes |= id.is_string();
      if (id.is_string()) volume_ids_.insert(id.AsString());
    }
  }
  if (has_volumes && !agent["active"].AsBool(true) &&
      !agent["deactivated"].AsBool()) {
    out_.Block("agent " + host, "it has volumes, and is disconnected",
               kBringItBack);
  }
  const absl::StatusOr<Resources> total = TotalResourcesOf(agent);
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

void VolumeChecker::CheckKinds(const Value& resources,
                               const std::string& host) {
  for (const Value& resource : resources.items()) {
    const absl::string_view kind = UnsupportedKind(resource);
    if (kind.empty()) continue;
    const absl::string_view id =
        resource["disk"]["persistence"]["id"].AsString();
    out_.Block(StrCat(id.empty() ? "a disk" : "volume ", id, " on ", host),
               StrCat("a ", kind, " is not supported"),
               "copy its data to an ordinary volume or a host path, and "
               "destroy it");
  }
}

void VolumeChecker::CheckResident(const Resident& resident,
                                  const std::string& host) {
  const bool has_app =
      resident.framework_id == file_.marathon["frameworkId"].AsString() &&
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
  for (const Export::Records* list : {&file_.instances, &file_.pod_instances}) {
    for (const Value& instance : *list) {
      for (const Value& volume : instance["localVolumes"].items()) {
        const absl::string_view id = volume["persistenceId"].AsString();
        if (volume_ids_.contains(id)) continue;
        out_.Block(
            StrCat("volume ", id, " on ",
                   instance["host"].AsString(
                       instance["agentHostname"].AsString())),
            "no registered agent has it: its agent is unreachable, or ACLs "
            "hide its role",
            kBringItBack);
      }
    }
  }
  for (const Value& agent : file_.recovered_agents) {
    out_.Block(StrCat("agent ", agent["hostname"].AsString()),
               "it has not returned since the masters' failover, so its "
               "volumes are not known",
               kBringItBack);
  }
  if (const int64_t count = file_.cluster["unreachable_slaves"].AsInt()) {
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
}

}  // namespace quorate::migration
