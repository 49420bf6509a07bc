#include "core/agent/oci/seccomp.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/agent/docker/docker_parameters.h"
#include "core/json/copy.h"
#include "core/json/value.h"

namespace quorate::agent {
namespace {

struct Target {
  absl::string_view architecture;
  std::set<std::string> capabilities;
};

std::string SeccompArchitecture(absl::string_view architecture) {
  if (architecture == "amd64") return "SCMP_ARCH_X86_64";
  if (architecture == "arm64") return "SCMP_ARCH_AARCH64";
  return "SCMP_ARCH_" + absl::AsciiStrToUpper(architecture);
}

// Conditions on the kernel version are taken to hold: those of Docker's profile
// name kernels older than any that the agent runs on.
bool Applies(const json::Value& rule, const Target& target) {
  const auto is_architecture = [&](const json::Value& name) {
    return name.AsString() == target.architecture;
  };
  const auto is_held = [&](const json::Value& name) {
    return target.capabilities.contains(std::string(name.AsString()));
  };
  const json::Value& includes = rule["includes"];
  const json::Value& excludes = rule["excludes"];
  return (includes["arches"].items().empty() ||
          std::ranges::any_of(includes["arches"].items(), is_architecture)) &&
         std::ranges::all_of(includes["caps"].items(), is_held) &&
         std::ranges::none_of(excludes["arches"].items(), is_architecture) &&
         std::ranges::none_of(excludes["caps"].items(), is_held) &&
         excludes["minKernel"].AsString().empty();
}

void WriteArchitectures(const json::Value& profile, const Target& target,
                        json::JsonWriter& writer) {
  writer.Key("architectures").StartArray();
  for (const json::Value& name : profile["architectures"].items()) {
    json::CopyJson(name, writer);
  }
  const std::string own = SeccompArchitecture(target.architecture);
  for (const json::Value& entry : profile["archMap"].items()) {
    if (entry["architecture"].AsString() != own) continue;
    writer.String(own);
    for (const json::Value& name : entry["subArchitectures"].items()) {
      json::CopyJson(name, writer);
    }
  }
  writer.EndArray();
}

}  // namespace

absl::StatusOr<std::string> ConvertSeccompProfile(
    absl::string_view profile, absl::string_view architecture,
    uint64_t capabilities) {
  const auto parsed = json::Parse(profile);
  if (!parsed.ok()) return parsed.status();
  if ((*parsed)["defaultAction"].AsString().empty()) {
    return absl::InvalidArgumentError("it has no \"defaultAction\"");
  }
  const json::Value& rules = (*parsed)["syscalls"];
  if (!rules.is_array() && !rules.is_null()) {
    return absl::InvalidArgumentError("\"syscalls\" is not an array");
  }
  Target target{.architecture = architecture};
  for (int number = 0; number < 64; ++number) {
    if (capabilities >> number & 1) {
      target.capabilities.insert(CapabilityName(number));
    }
  }
  std::string result;
  json::JsonWriter writer(&result);
  writer.StartObject();
  json::CopyMembers(*parsed, {"archMap", "architectures", "syscalls"}, writer);
  WriteArchitectures(*parsed, target, writer);
  writer.Key("syscalls").StartArray();
  for (const json::Value& rule : rules.items()) {
    if (!rule["names"].is_array() && !rule["name"].is_string()) {
      return absl::InvalidArgumentError("a rule has no \"names\"");
    }
    if (!Applies(rule, target)) continue;
    writer.StartObject();
    json::CopyMembers(rule, {"includes", "excludes", "comment", "name"},
                      writer);
    if (rule["names"].is_null()) {
      writer.Key("names").StartArray().String(rule["name"].AsString());
      writer.EndArray();
    }
    writer.EndObject();
  }
  writer.EndArray().EndObject();
  return result;
}

}  // namespace quorate::agent
