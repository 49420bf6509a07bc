#include "core/resources/resource_flag.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/value.h"
#include "core/flags/text.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/resource_codec.h"
#include "core/resources/resources.h"

namespace quorate {
namespace {

using mesos::v1::Resource;
using mesos::v1::Value;

constexpr uint64_t kMaxPort = 65535;

struct Standard {
  const char* name;
  Value::Type type;
  const char* example;
};
constexpr Standard kStandard[] = {
    {"cpus", Value::SCALAR, "a number, as in cpus:4"},
    {"mem", Value::SCALAR, "a number of MB, as in mem:8192"},
    {"disk", Value::SCALAR, "a number of MB, as in disk:10000"},
    {"gpus", Value::SCALAR, "a number, as in gpus:1"},
    {"ports", Value::RANGES, "ranges, as in ports:[8080-8080,31000-32000]"},
};

absl::Status Invalid(const Resource& resource, absl::string_view problem) {
  return absl::InvalidArgumentError(
      absl::StrCat("resource '", resource.name(), "': ", problem));
}

absl::Status MergeRangesOf(Resource& resource) {
  if (!resource.has_ranges()) return absl::OkStatus();
  std::vector<Range> ranges;
  for (const Value::Range& range : resource.ranges().range()) {
    ranges.emplace_back(range.begin(), range.end());
  }
  absl::StatusOr<std::vector<Range>> merged = MergeRanges(std::move(ranges));
  if (!merged.ok()) return Invalid(resource, merged.status().message());
  resource.mutable_ranges()->Clear();
  for (const auto& [begin, end] : *merged) {
    Value::Range& range = *resource.mutable_ranges()->add_range();
    range.set_begin(begin);
    range.set_end(end);
  }
  return absl::OkStatus();
}

absl::Status CheckMeaning(const Resource& resource) {
  const std::string& name = resource.name();
  if (name.find_first_of("\"'#=,") != name.npos) {
    return Invalid(resource,
                   "a name cannot contain quotes, '#', '=' or ','; write "
                   "resources like cpus:4;mem:8192");
  }
  if (resource.has_revocable()) {
    return Invalid(resource,
                   "revocable resources are not supported; remove 'revocable'");
  }
  for (const Standard& standard : kStandard) {
    if (name == standard.name && resource.type() != standard.type) {
      return Invalid(resource, absl::StrCat("expected ", standard.example));
    }
  }
  if (name == "gpus" && ToMillis(resource.scalar().value()) % 1000 != 0) {
    return Invalid(resource, "expected a whole number");
  }
  for (const Value::Range& range : resource.ranges().range()) {
    if (name == "ports" && range.end() > kMaxPort) {
      return Invalid(resource, absl::StrCat("the highest port is ", kMaxPort));
    }
  }
  return absl::OkStatus();
}

// In the text form, for a resource that was parsed from it and is valid.
std::string TextOf(const Resource& resource) {
  std::string value = AmountOf(resource)->ToText();
  if (value == "0" && resource.type() != Value::SCALAR) {
    value = resource.type() == Value::RANGES ? "[]" : "{}";
  }
  return absl::StrCat(
      resource.name(),
      resource.has_role() ? absl::StrCat("(", resource.role(), ")") : "", ":",
      value);
}

std::string Print(const Resources::Protos& resources, bool as_json) {
  std::vector<std::string> items;
  for (const Resource& resource : resources) {
    items.push_back(as_json ? api::MessageToJson(resource) : TextOf(resource));
  }
  return as_json ? absl::StrCat("[", absl::StrJoin(items, ","), "]")
                 : absl::StrJoin(items, ";");
}

// The API's JSON parser drops such fields, as clients of newer versions need.
void WarnOfUnknownFields(const json::Value& value,
                         const google::protobuf::Descriptor& type,
                         std::vector<std::string>* warnings) {
  for (const json::Value& item : value.items()) {
    WarnOfUnknownFields(item, type, warnings);
  }
  for (const auto& [name, member] : value.members()) {
    const google::protobuf::FieldDescriptor* field = type.FindFieldByName(name);
    if (field == nullptr) {
      warnings->push_back(absl::StrCat("--resources: '", flags::Printable(name),
                                       "' is ignored: it is not a field of ",
                                       type.name()));
    } else if (field->message_type() != nullptr) {
      WarnOfUnknownFields(member, *field->message_type(), warnings);
    }
  }
}

}  // namespace

absl::StatusOr<std::string> NormalizeResourceFlag(absl::string_view text,
                                                  absl::string_view defaults) {
  Resources::Protos resources;
  Resources::Protos additions;
  absl::Status status = ParseResourceList(text, &resources);
  if (status.ok()) status = ParseResourceList(defaults, &additions);
  if (!status.ok()) return status;

  std::map<std::string, Value::Type> types;
  for (Resource& resource : resources) {
    status = MergeRangesOf(resource);
    if (!status.ok()) return status;
    if (types.try_emplace(resource.name(), resource.type()).first->second !=
        resource.type()) {
      return Invalid(resource, "it is given with two different types");
    }
  }
  for (const Resource& addition : additions) {
    if (!types.contains(addition.name())) *resources.Add() = addition;
  }
  status = Resources::FromProto(resources).status();
  for (const Resource& resource : resources) {
    if (status.ok()) status = CheckMeaning(resource);
  }
  if (!status.ok()) return status;
  std::string normal =
      Print(resources,
            absl::StartsWith(absl::StripLeadingAsciiWhitespace(text), "["));
  status = Resources::ParseText(normal).status();
  if (!status.ok()) return status;
  return normal;
}

std::vector<std::string> ResourceFlagWarnings(absl::string_view text) {
  Resources::Protos resources;
  if (!ParseResourceList(text, &resources).ok()) return {};
  std::vector<std::string> standard_names;
  for (const Standard& standard : kStandard) {
    standard_names.emplace_back(standard.name);
  }
  std::vector<std::string> warnings;
  if (const auto json = json::Parse(text); json.ok()) {
    WarnOfUnknownFields(*json, *Resource::descriptor(), &warnings);
  }
  for (const Resource& resource : resources) {
    const std::string lower = absl::AsciiStrToLower(resource.name());
    std::optional<std::string> meant = flags::Nearest(lower, standard_names, 1);
    if (lower == "memory" || lower == "ram") meant = "mem";
    if (lower == "cores") meant = "cpus";
    if (!meant || *meant == resource.name()) continue;
    warnings.push_back(absl::StrCat("--resources: '", resource.name(),
                                    "' is taken as a custom resource; did you "
                                    "mean '",
                                    *meant, "'?"));
  }
  return warnings;
}

}  // namespace quorate
