#include "core/definitions/requests/admission.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "core/definitions/catalog/claims.h"
#include "core/definitions/json/ignored_keys.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/anonymous_volumes.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/labels.h"
#include "core/definitions/spec/residency.h"
#include "core/definitions/validation/validate.h"
#include "core/security/rights/caller.h"

namespace quorate::marathon {
namespace {

template <auto Read>
void TraceReader(const json::Value& definition, json::ReadTrace& trace) {
  Problems reported_elsewhere;
  Field field(definition, reported_elsewhere);
  Read(field.TraceInto(&trace), {});
}

// The service port 0 stands for the one that the stored definition has.
bool Redefines(RunSpec spec, const RunSpec& stored) {
  const std::vector<int> held = ServicePorts(stored);
  size_t next = 0;
  const auto fill = [&](int& port) {
    if (port == 0 && next < held.size()) port = held[next];
    ++next;
  };
  if (App* app = std::get_if<App>(&spec.body)) {
    for (PortDefinition& each : app->port_definitions) fill(each.port);
    if (app->container) {
      for (PortMapping& each : app->container->port_mappings)
        fill(each.service_port);
    }
  }
  return ConfigDiffers(spec, stored);
}

}  // namespace

void Admission::SetRole(RunSpec& spec, const std::string& path) {
  const RunSpecPtr stored = context_.catalog.FindSpec(spec.id);
  const rights::Caller* caller = context_.caller;
  const std::string& common = context_.rules.mesos_role;
  const std::string team_role =
      caller ? caller->RoleOfJob(spec.id, common) : common;
  if (stored && (spec.role.empty() || spec.role == stored->role)) {
    spec.role = stored->role;
    // An app that is older than its team moves with a member's first change,
    // which the team's bounds would otherwise refuse.
    if (caller && !caller->MayAll(rights::Right::kDeploy) &&
        spec.role == common && !HasPersistentVolumes(*stored) &&
        Redefines(spec, *stored))
      spec.role = team_role;
    return;
  }
  const absl::string_view top = TopLevelGroup(spec.id);
  const std::string group_role(top.empty() ? top : top.substr(1));
  const GroupSpec* group = draft_.view().FindGroup(top);
  const bool enforced = group != nullptr && group->enforce_role;
  const std::string& usual = enforced ? group_role : common;
  if (spec.role.empty()) spec.role = enforced ? group_role : team_role;
  if (!enforced && spec.role == team_role) return;
  if (spec.role == usual || spec.role == group_role) return;
  invalid_.Add(
      absl::StrCat(path, "/role"),
      enforced ? absl::StrCat("must be '", usual, "', because the group ", top,
                              " has enforceRole")
               : absl::StrCat("must be '", usual,
                              "' (--mesos_role) or the name of the top-level "
                              "group that holds the definition"));
}

void Admission::Admit(RunSpec& spec, const std::string& path,
                      const json::Value& source) {
  if (malformed()) return;
  if (!admitted_.emplace(spec.id, path).second) {
    invalid_.Add(absl::StrCat(path, "/id"),
                 absl::StrCat("'", spec.id, "' occurs twice in the request"));
  }
  SetRole(spec, path);
  for (NetworkSpec& network : spec.networks) {
    if (network.mode == NetworkSpec::Mode::kContainer && network.name.empty()) {
      network.name = context_.rules.default_network_name;
    }
  }
  const RunSpecPtr stored = context_.catalog.FindSpec(spec.id);
  if (stored && context_.keep_instances) spec.instances = stored->instances;
  ReplicateVolumesIfScaled(spec);
  if (stored && !ConfigDiffers(spec, *stored)) {
    ValidateInstances(spec, path, invalid_);
  } else if (!Check(spec, path)) {
    is_whole_ = false;
  }
  if (is_whole_) Report(draft_.Put(spec), path);
  if (context_.notes != nullptr) NoteWarnings(spec, path, source);
}

bool Admission::Check(const RunSpec& spec, const std::string& path) {
  if (SpecToJson(spec).size() > kMaxDefinitionBytes) {
    invalid_.Add(
        path,
        "a definition may have at most 2 MiB; use 'fetch' for large files");
    return false;
  }
  Validate(spec, context_.rules, path, invalid_, patterns_);
  const auto is_id = [](const std::string& id) { return ValidateId(id).ok(); };
  // More ports than this would take long to assign.
  constexpr size_t kMaxPorts = 4096;
  return spec.id != kRootId && is_id(spec.id) &&
         std::ranges::all_of(spec.dependencies, is_id) &&
         (invalid_.empty() || ServicePorts(spec).size() <= kMaxPorts) &&
         CheckRoutes(spec, path);
}

void Admission::NoteWarnings(const RunSpec& spec, const std::string& path,
                             const json::Value& source) {
  std::vector<std::string> found = UnknownLabels(spec.labels);
  for (const auto& [place, text] : malformed_.warnings()) {
    absl::string_view key = place;
    if (!absl::ConsumePrefix(&key, path + "/")) continue;
    found.push_back(
        absl::StrCat("'", absl::StrReplaceAll(key, {{"/", "."}}), "' ", text));
  }
  if (context_.notes->names_unknown_keys) {
    for (std::string& each : DescribeIgnoredKeys(
             source, spec.app() ? TraceReader<ReadApp> : TraceReader<ReadPod>,
             HasVersionTime(source), /*searches_format=*/false))
      found.push_back(std::move(each));
  }
  if (!found.empty()) context_.notes->warnings[spec.id] = std::move(found);
}

bool Admission::CheckRoutes(const RunSpec& spec, const std::string& path) {
  const size_t routes = CountRoutes(spec);
  routes_ += routes;
  if (routes <= kMaxRoutesOfDefinition && routes_ <= kMaxRoutesOfRequest)
    return true;
  invalid_.Add(absl::StrCat(path, "/labels"),
               "name too many pairs of a virtual host and a path; a definition "
               "may have 5,000 and a request 200,000");
  return false;
}

void Admission::CheckReservations(const Change& change) {
  for (const auto& [id, entry] : change.specs) {
    const auto admitted = admitted_.find(id);
    if (admitted == admitted_.end() || !entry.before || !entry.after ||
        VolumeLayout(*entry.before) == VolumeLayout(*entry.after)) {
      continue;
    }
    const std::string layout = VolumeLayout(*entry.before);
    invalid_.Add(
        admitted->second,
        layout.empty()
            ? "persistent volumes cannot be added to an app or pod; delete it "
              "and create it again"
            : absl::StrCat("must remain ", layout,
                           ", or it would lose its persistent volumes; its "
                           "resources, its ports and the size of a root or "
                           "path volume can change"));
  }
}

void Admission::Report(const absl::Status& status, const std::string& path) {
  is_whole_ &= status.ok();
  for (const Problem& problem : ProblemsOf(status)) {
    invalid_.Add(absl::StrCat(path, problem.path), problem.error);
  }
}

absl::StatusOr<Change> Admission::Finish() && {
  if (malformed()) return malformed_.ToStatus("Invalid JSON");
  if (!is_whole_) return invalid_.ToStatus();
  absl::StatusOr<Change> change = std::move(draft_).Finish(context_.rules);
  // With requirePorts, the host ports are known only once the draft has
  // replaced each port 0.
  if (change.ok()) CheckReservations(*change);
  Report(change.status(), "");
  if (invalid_.empty()) return change;
  if (change.ok() && context_.notes != nullptr)
    context_.notes->invalid_change = *std::move(change);
  return invalid_.ToStatus();
}

}  // namespace quorate::marathon
