#include "core/cli/migration/residents.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/client/tasks.h"

namespace quorate::migration {
namespace {

using mesos::v1::Resource;

constexpr char kFrameworkLabel[] = "marathon_framework_id";
constexpr char kInstanceLabel[] = "marathon_task_id";

// `resource` is in the refined form.
std::string LabelOf(const Resource& resource, absl::string_view key) {
  if (resource.reservations().empty()) return "";
  for (const auto& label :
       resource.reservations().rbegin()->labels().labels()) {
    if (label.key() == key) return label.value();
  }
  return "";
}

// The result has no resources.
std::optional<Resident> OwnerOf(const Resource& resource) {
  const std::string label = LabelOf(resource, kInstanceLabel);
  const std::string framework_id = LabelOf(resource, kFrameworkLabel);
  const client::TaskId id = client::ParseTaskId(label);
  if (framework_id.empty() || !id.may_be_service() ||
      id.form == client::TaskId::Form::kMarathon ||
      !absl::EndsWith(label, id.instance)) {
    return std::nullopt;
  }
  return Resident{.id = id.InstanceId(),
                  .app_id = id.AppId(),
                  .framework_id = framework_id};
}

std::string Target(absl::string_view collection, const Resident& resident,
                   bool dry_run) {
  return absl::StrCat("/v2/quorate/", collection, "/",
                      http::PercentEncode(resident.id),
                      dry_run ? "?dryRun=true" : "");
}

}  // namespace

std::vector<Resident> ResidentsOf(const Resources& resources) {
  Resources::Protos all;
  resources.ToProto(&all);
  std::map<std::pair<std::string, std::string>, Resident> found;
  for (const Resource& resource : all) {
    const std::optional<Resident> owner = OwnerOf(resource);
    if (!owner) continue;
    Resources::Protos one;
    *one.Add() = resource;
    found.try_emplace({owner->id, owner->framework_id}, *owner)
        .first->second.resources += Resources::FromProto(one).value();
  }
  std::vector<Resident> residents;
  for (auto& [key, resident] : found) residents.push_back(std::move(resident));
  return residents;
}

Resources Relabeled(const Resources& resources, const std::string& from,
                    const std::string& to) {
  Resources::Protos all;
  resources.ToProto(&all);
  for (Resource& resource : all) {
    const std::optional<Resident> owner = OwnerOf(resource);
    if (!owner || owner->framework_id != from) continue;
    auto& labels = *resource.mutable_reservations()->rbegin()->mutable_labels();
    for (mesos::v1::Label& label : *labels.mutable_labels()) {
      if (label.key() == kFrameworkLabel) label.set_value(to);
      if (label.key() == kInstanceLabel) label.set_value(owner->id);
    }
  }
  return Resources::FromProto(all).value();
}

http::Request AdoptionRequest(const Resident& resident,
                              const AdoptionOptions& options) {
  http::Request request{
      .method = "PUT",
      .target = Target("reservations", resident, options.dry_run)};
  Resources::Protos resources;
  resident.resources.ToProto(&resources);
  json::JsonWriter writer(&request.body);
  writer.StartObject();
  writer.Key("host").String(options.host);
  writer.Key("slaveId").String(options.agent_id);
  writer.Key("spare").Bool(options.spare);
  writer.Key("resources").StartArray();
  for (const Resource& resource : resources)
    api::WriteMessage(resource, writer);
  writer.EndArray().EndObject();
  return request;
}

http::Request DetachRequest(const Resident& resident, bool dry_run) {
  return {.method = "POST", .target = Target("detach", resident, dry_run)};
}

}  // namespace quorate::migration
