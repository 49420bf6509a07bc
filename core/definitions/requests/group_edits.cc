#include "core/definitions/requests/group_edits.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/definitions/catalog/edits.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/read_parts.h"
#include "core/definitions/requests/admission.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/validation/validate.h"
#include "core/protocol/client/codes.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// Applies a group's definition, with its nested groups, to a draft.
class GroupReader {
 public:
  explicit GroupReader(Admission& admission) : admission_(admission) {}

  void Apply(const Field& field, const std::string& id);
  void ApplySettings(const Field& field, const std::string& id);

 private:
  // A member of the group with its position in the request.
  struct Member {
    RunSpec spec;
    Field field;
  };
  struct Subgroup {
    std::string id;
    Field field;
  };

  std::vector<Member> ReadMembers(const Field& field, const std::string& id);
  std::vector<Subgroup> ReadSubgroups(const Field& field,
                                      const std::string& id);
  void RemoveUnlisted(const Field& field, const std::string& id,
                      const std::set<std::string>& specs,
                      const std::set<std::string>& groups);
  bool CheckId(const std::string& id, const std::string& path);
  bool CheckChild(const std::string& id, const std::string& parent,
                  const std::string& path);

  Admission& admission_;
};

bool GroupReader::CheckId(const std::string& id, const std::string& path) {
  const absl::Status status = ValidateId(id);
  if (!status.ok()) admission_.invalid().Add(path, status.message());
  return status.ok();
}

bool GroupReader::CheckChild(const std::string& id, const std::string& parent,
                             const std::string& path) {
  if (id != kRootId && ParentId(id) == parent) return true;
  admission_.invalid().Add(
      absl::StrCat(path, "/id"),
      absl::StrCat("'", id, "' is not a direct child of the group '", parent,
                   "'; use a relative id without slashes"));
  return false;
}

void GroupReader::ApplySettings(const Field& field, const std::string& id) {
  if (!CheckId(id, field["id"].path())) return;
  const GroupSpec* stored = admission_.draft().view().FindGroup(id);
  GroupSpec group = stored != nullptr ? *stored : GroupSpec();
  group.id = id;
  if (const Field list = field["dependencies"]; list.present()) {
    group.dependencies = ReadDependencies(list, id);
    // The draft is still searched for cycles, which needs valid ids.
    std::erase_if(group.dependencies, [&](const std::string& other) {
      return !CheckId(other, list.path());
    });
  }
  field["enforceRole"].Read(group.enforce_role);
  if (group.enforce_role && (id == kRootId || ParentId(id) != kRootId)) {
    admission_.invalid().Add(field["enforceRole"].path(),
                             "may be set only on a top-level group");
  }
  admission_.Report(admission_.draft().PutGroup(std::move(group)),
                    field.path());
}

std::vector<GroupReader::Member> GroupReader::ReadMembers(
    const Field& field, const std::string& id) {
  const ReadOptions options = {.id_base = id, .dependency_base = id};
  std::vector<Member> members;
  for (const Field& app : field["apps"].Items()) {
    members.push_back({ReadApp(app, options), app});
  }
  for (const Field& pod : field["pods"].Items()) {
    members.push_back({ReadPod(pod, options), pod});
  }
  return members;
}

std::vector<GroupReader::Subgroup> GroupReader::ReadSubgroups(
    const Field& field, const std::string& id) {
  std::vector<Subgroup> subgroups;
  for (const Field& group : field["groups"].Items()) {
    std::string child;
    if (!group["id"].Required().Read(child)) continue;
    child = ResolveId(child, id);
    if (CheckChild(child, id, group.path()))
      subgroups.push_back({child, group});
    if (group["scaleBy"].present()) {
      admission_.invalid().Add(group["scaleBy"].path(),
                               "may not be set in a nested group");
    }
  }
  return subgroups;
}

void GroupReader::RemoveUnlisted(const Field& field, const std::string& id,
                                 const std::set<std::string>& specs,
                                 const std::set<std::string>& groups) {
  Draft& draft = admission_.draft();
  for (const RunSpecPtr& spec : draft.view().SpecsBelow(id)) {
    if (ParentId(spec->id) == id && !specs.contains(spec->id) &&
        field[spec->app() ? "apps" : "pods"].present()) {
      draft.RemoveSpec(spec->id);
    }
  }
  if (!field["groups"].present()) return;
  std::vector<std::string> unlisted;
  for (const GroupSpec* group : draft.view().GroupsBelow(id)) {
    if (ParentId(group->id) == id && !groups.contains(group->id)) {
      unlisted.push_back(group->id);
    }
  }
  for (const std::string& group : unlisted) draft.RemoveGroup(group);
}

void GroupReader::Apply(const Field& field, const std::string& id) {
  if (!field.IsObject()) return;
  ApplySettings(field, id);
  std::vector<Member> members = ReadMembers(field, id);
  const std::vector<Subgroup> subgroups = ReadSubgroups(field, id);
  std::set<std::string> specs;
  std::set<std::string> groups;
  for (const Member& member : members) specs.insert(member.spec.id);
  for (const Subgroup& group : subgroups) {
    if (groups.insert(group.id).second) continue;
    admission_.invalid().Add(
        group.field["id"].path(),
        absl::StrCat("'", group.id, "' occurs twice in the request"));
  }
  RemoveUnlisted(field, id, specs, groups);
  for (Member& member : members) {
    if (CheckChild(member.spec.id, id, member.field.path())) {
      admission_.Admit(member.spec, member.field.path(), member.field.value());
    }
  }
  for (const Subgroup& group : subgroups) Apply(group.field, group.id);
}

// InvalidArgument if `body` has one of the group's fields other than `key`.
absl::Status CheckAlone(const json::Value& body, absl::string_view key) {
  for (const char* other : kGroupKeys) {
    if (other == key || body[other].is_null()) continue;
    return InvalidField(absl::StrCat("/", key),
                        absl::StrCat("may not be combined with '", other,
                                     "'; remove one of the two"));
  }
  return absl::OkStatus();
}

absl::StatusOr<Change> Define(const EditContext& context, const std::string& id,
                              const json::Value& body) {
  const std::string target = TargetGroup(id, body);
  if (!IsWithin(target, id)) {
    return InvalidField(
        "/id", absl::StrCat("'", target, "' is outside the group '", id,
                            "' that the URL names"));
  }
  Admission admission(context);
  const Field field = admission.Open(body);
  std::string checked_for_type;
  field["id"].Read(checked_for_type);
  GroupReader(admission).Apply(field, target);
  return std::move(admission).Finish();
}

absl::StatusOr<Change> ScaleGroup(const EditContext& context,
                                  const std::string& id,
                                  const json::Value& body) {
  Admission admission(context);
  double factor = 1;
  admission.Open(body)["scaleBy"].Read(factor);
  if (factor < 0) return InvalidField("/scaleBy", "must not be negative");
  for (const RunSpecPtr& stored : context.catalog.SpecsBelow(id)) {
    if (!stored->app()) continue;
    // The margin keeps 30 * 0.1, which is slightly above 3, from becoming 4.
    const double scaled = std::ceil(stored->instances * factor * (1 - 1e-12));
    RunSpec spec = *stored;
    spec.instances = static_cast<int>(std::min(scaled, kMaxInstances + 1.0));
    admission.Admit(spec, spec.id);
  }
  return std::move(admission).Finish();
}

absl::StatusOr<Change> RestoreGroup(const EditContext& context,
                                    const std::string& id,
                                    const json::Value& body) {
  Problems problems;
  Version version;
  if (!Field(body, problems)["version"].Read(version)) {
    return problems.ToStatus("Invalid JSON");
  }
  std::optional<Change> since = context.changes_since(version);
  if (!since) return GroupNotFound(id, version);
  const Change rewind = Inverse(*since);
  if (Overlay(context.catalog, rewind).FindGroup(id) == nullptr) {
    return GroupNotFound(id, version);
  }
  const auto is_outside = [&](const auto& entry) {
    return !IsWithin(entry.first, id);
  };
  std::erase_if(since->specs, is_outside);
  std::erase_if(since->groups, is_outside);
  return Revert(context.catalog, *since, context.version, context.revision_of);
}

}  // namespace

absl::Status GroupNotFound(const std::string& id) {
  return absl::NotFoundError(absl::StrCat("Group '", id, "' does not exist"));
}

absl::Status GroupNotFound(const std::string& id, Version version) {
  return absl::NotFoundError(absl::StrCat(
      "Group '", id, "' does not exist in version ", FormatTimestamp(version)));
}

std::string TargetGroup(const std::string& id, const json::Value& body) {
  const absl::string_view named = body["id"].AsString();
  if (ResolveId(named, ParentId(id)) == id || ResolveId(named) == id) return id;
  return ResolveId(named, id);
}

absl::StatusOr<Change> CreateGroup(const EditContext& context,
                                   const std::string& id,
                                   const json::Value& body) {
  for (const char* key : {"scaleBy", "version"}) {
    if (body[key].is_null()) continue;
    return InvalidField(absl::StrCat("/", key),
                        "applies only to an existing group; remove it");
  }
  absl::StatusOr<Change> change = Define(context, id, body);
  const std::string target = TargetGroup(id, body);
  if (context.catalog.FindSpec(target)) {
    return client::WithCodes(
        absl::AlreadyExistsError(absl::StrCat("An app or pod with the path ",
                                              target, " already exists.")),
        {"id-taken"});
  }
  if (change.ok() && context.catalog.FindGroup(target) != nullptr) {
    return absl::AlreadyExistsError(
        absl::StrCat("Group ", target,
                     " is already created. Use PUT to change this group."));
  }
  return change;
}

absl::StatusOr<Change> UpdateGroup(const EditContext& context,
                                   const std::string& id,
                                   const json::Value& body) {
  const bool scales = !body["scaleBy"].is_null();
  if (!scales && body["version"].is_null()) return Define(context, id, body);
  RETURN_IF_ERROR(CheckAlone(body, scales ? "scaleBy" : "version"));
  if (!scales) return RestoreGroup(context, id, body);
  if (context.catalog.FindGroup(id) == nullptr) return GroupNotFound(id);
  return ScaleGroup(context, id, body);
}

absl::StatusOr<Change> PatchGroup(const EditContext& context,
                                  const std::string& id,
                                  const json::Value& body) {
  if (context.catalog.FindGroup(id) == nullptr) return GroupNotFound(id);
  RETURN_IF_ERROR(CheckAlone(body, "enforceRole"));
  Admission admission(context);
  const Field field = admission.Open(body);
  field["enforceRole"].Required();
  GroupReader(admission).ApplySettings(field, id);
  return std::move(admission).Finish();
}

absl::StatusOr<Change> DeleteGroup(const EditContext& context,
                                   const std::string& id) {
  if (context.catalog.FindGroup(id) == nullptr) return GroupNotFound(id);
  Draft draft(context.catalog, context.version);
  draft.RemoveGroup(id);
  return std::move(draft).Finish(context.rules);
}

}  // namespace quorate::marathon
