#include "core/cli/migration/file/mesos_objects.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/protocol/api/json.h"
#include "core/protocol/client/cluster.h"
#include "core/resources/attributes.h"
#include "io/status_macros.h"

namespace quorate::migration {
namespace {

absl::Status ToMessage(const json::Value& value,
                       google::protobuf::Message* message) {
  const absl::Status status = api::JsonToMessage(json::ToText(value), message);
  return status.ok() ? status : absl::InvalidArgumentError(status.message());
}

absl::Status AppendResources(const json::Value::Array& list,
                             Resources::Protos& protos) {
  for (const json::Value& item : list) {
    mesos::v1::Resource* resource = protos.Add();
    RETURN_IF_ERROR(ToMessage(item, resource));
    resource->clear_shared();
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<mesos::v1::AgentInfo> AgentInfoOf(const json::Value& record) {
  const auto agent = client::As<client::Agent>(record);
  mesos::v1::AgentInfo info;
  info.mutable_id()->set_value(agent.id);
  info.set_hostname(agent.hostname);
  info.set_port(static_cast<int32_t>(agent.port));
  for (const auto& [name, value] : agent.attributes) {
    if (absl::StartsWith(value.AsString(), "[")) {
      RETURN_IF_ERROR(ParseAttributes(absl::StrCat(name, ":", value.AsString()),
                                      info.mutable_attributes()));
      continue;
    }
    mesos::v1::Attribute& attribute = *info.add_attributes();
    attribute.set_name(name);
    if (value.is_number()) {
      attribute.set_type(mesos::v1::Value::SCALAR);
      attribute.mutable_scalar()->set_value(value.AsDouble());
    } else {
      attribute.set_type(mesos::v1::Value::TEXT);
      attribute.mutable_text()->set_value(std::string(value.AsString()));
    }
  }
  const json::Value domain = client::As<client::AgentMessages>(record).domain;
  if (domain.is_object()) {
    RETURN_IF_ERROR(ToMessage(domain, info.mutable_domain()));
  }
  return info;
}

absl::StatusOr<Resources> TotalResourcesOf(const json::Value& record) {
  const auto agent = client::As<client::AgentMessages>(record);
  Resources::Protos protos;
  for (const auto& [role, list] : agent.reserved) {
    RETURN_IF_ERROR(AppendResources(list, protos));
  }
  RETURN_IF_ERROR(AppendResources(agent.unreserved, protos));
  absl::StatusOr<Resources> total = Resources::FromProto(protos);
  if (!total.ok() || agent.unreserved_summary.is_null()) return total;
  // Old releases list only the reserved resources in full.
  const absl::StatusOr<Resources> rest =
      SummaryResources(agent.unreserved_summary);
  if (!rest.ok()) return rest;
  return *total + *rest;
}

absl::StatusOr<Resources> SummaryResources(const json::Value& summary) {
  std::string text;
  for (const auto& [name, value] : summary.members()) {
    if (absl::EndsWith(name, "_revocable")) continue;
    absl::StrAppend(
        &text, name, ":",
        value.is_string() ? std::string(value.AsString()) : json::ToText(value),
        ";");
  }
  return Resources::ParseText(text);
}

}  // namespace quorate::migration
