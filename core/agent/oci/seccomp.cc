#include "core/agent/oci/seccomp.h"

#include <algorithm>
#include <cerrno>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/json/copy.h"
#include "core/base/json/value.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

struct Target {
  absl::string_view architecture;
  std::set<std::string> capabilities;
  bool omits_x32 = false;
};

// The calls that Docker allows only with a capability, in part, or never.
constexpr std::pair<const char*, const char*> kRestrictedCalls[] = {
    {"", "keyctl pivot_root socket"},
    {"CAP_SYS_ADMIN",
     "clone clone3 fsconfig fsmount fsopen fspick mount mount_setattr "
     "move_mount open_tree setns umount umount2 unshare"},
    {"CAP_SYS_BOOT", "reboot"},
    {"CAP_SYS_NICE", "get_mempolicy mbind set_mempolicy"},
    {"CAP_SYS_PTRACE", "pidfd_getfd"},
    {"CAP_SYSLOG", "syslog"},
};
// The flags of clone that create namespaces.
constexpr uint64_t kNamespaceFlags = 0x7e020000;

std::set<std::string> RestrictedCalls(const Target& target) {
  std::set<std::string> names;
  for (const auto& [capability, calls] : kRestrictedCalls) {
    if (*capability != '\0' && target.capabilities.contains(capability))
      continue;
    names.merge(std::set<std::string>(absl::StrSplit(calls, ' ')));
  }
  return names;
}

// The address families that Docker denies: AF_ALG and AF_VSOCK.
constexpr int kDeniedFamilies[] = {38, 40};
constexpr int kLastFamily = 45;  // AF_MCTP.

// Writes a rule for one call whose first argument compares by `op` to `value`.
// With an `error` of 0, it allows the call.
void WriteCase(const char* name, const char* op, uint64_t value, int error,
               json::JsonWriter& writer) {
  writer.StartObject().Key("names").StartArray().String(name).EndArray();
  writer.Key("action").String(error == 0 ? "SCMP_ACT_ALLOW" : "SCMP_ACT_ERRNO");
  if (error != 0) writer.Key("errnoRet").Int(error);
  writer.Key("args").StartArray();
  writer.StartObject().Key("index").Int(0).Key("value").Uint(value);
  writer.Key("valueTwo").Int(0).Key("op").String(op);
  writer.EndObject().EndArray().EndObject();
}

// The allowed range is closed, because a filter compares 64 bits of the family,
// and the kernel reads only the lower 32.
void WriteSocketRules(json::JsonWriter& writer) {
  WriteCase("socket", "SCMP_CMP_LT", kDeniedFamilies[0], 0, writer);
  for (int family = kDeniedFamilies[0]; family <= kLastFamily; ++family) {
    const bool is_denied = std::ranges::count(kDeniedFamilies, family) > 0;
    WriteCase("socket", "SCMP_CMP_EQ", family, is_denied ? EPERM : 0, writer);
  }
}

void WriteDenial(const std::vector<std::string>& names, int error,
                 json::JsonWriter& writer) {
  json::WriteStrings(names, writer.StartObject().Key("names"));
  writer.Key("action").String("SCMP_ACT_ERRNO").Key("errnoRet").Int(error);
  writer.EndObject();
}

void WriteRestrictions(std::set<std::string> names, json::JsonWriter& writer) {
  if (names.erase("socket") > 0) WriteSocketRules(writer);
  if (names.erase("clone") > 0)
    WriteCase("clone", "SCMP_CMP_MASKED_EQ", kNamespaceFlags, 0, writer);
  // A filter cannot see the flags of clone3. ENOSYS makes callers use clone.
  if (names.erase("clone3") > 0) WriteDenial({"clone3"}, ENOSYS, writer);
  if (!names.empty()) WriteDenial({names.begin(), names.end()}, EPERM, writer);
}

// Writes nothing if all of the rule's calls are among `except`.
void WriteRule(const json::Value& rule, const std::set<std::string>& except,
               json::JsonWriter& writer) {
  std::vector<std::string> names;
  for (const json::Value& name : rule["names"].items()) {
    names.emplace_back(name.AsString());
  }
  if (!rule["names"].is_array()) names.emplace_back(rule["name"].AsString());
  // The profile's own denials of certain sockets stay.
  const bool denies = rule["action"].AsString() == "SCMP_ACT_ERRNO";
  std::erase_if(names, [&](const auto& name) {
    return except.contains(name) && !(denies && name == "socket");
  });
  if (names.empty()) return;
  json::WriteStrings(names, writer.StartObject().Key("names"));
  json::CopyMembers(rule, {"includes", "excludes", "comment", "name", "names"},
                    writer);
  writer.EndObject();
}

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
      if (target.omits_x32 && name.AsString() == "SCMP_ARCH_X32") continue;
      json::CopyJson(name, writer);
    }
  }
  writer.EndArray();
}

}  // namespace

absl::StatusOr<std::string> ConvertSeccompProfile(
    absl::string_view profile, absl::string_view architecture,
    uint64_t capabilities, bool restrict_as_docker) {
  return ConvertSeccompProfileFor(profile,
                                  {.architecture = std::string(architecture)},
                                  capabilities, restrict_as_docker);
}

absl::StatusOr<std::string> ConvertSeccompProfileFor(
    absl::string_view profile, const io::RuntimeHost& host,
    uint64_t capabilities, bool restrict_as_docker, bool deny_socketcall) {
  ASSIGN_OR_RETURN(const auto parsed, json::Parse(profile));
  if (parsed["defaultAction"].AsString().empty()) {
    return absl::InvalidArgumentError("it has no \"defaultAction\"");
  }
  const json::Value& rules = parsed["syscalls"];
  if (!rules.is_array() && !rules.is_null()) {
    return absl::InvalidArgumentError("\"syscalls\" is not an array");
  }
  Target target{.architecture = host.architecture,
                .omits_x32 = restrict_as_docker && host.lacks_x32};
  for (int number = 0; number < 64; ++number) {
    if (capabilities >> number & 1) {
      target.capabilities.insert(launch_spec::CapabilityName(number));
    }
  }
  std::set<std::string> restricted;
  if (restrict_as_docker) restricted = RestrictedCalls(target);
  std::string result;
  json::JsonWriter writer(&result);
  writer.StartObject();
  json::CopyMembers(parsed, {"archMap", "architectures", "syscalls"}, writer);
  WriteArchitectures(parsed, target, writer);
  writer.Key("syscalls").StartArray();
  // libseccomp copies each rule for socket to socketcall, without the family.
  // Only an earlier rule without conditions overrides those copies.
  std::set<std::string> replaced = restricted;
  if (deny_socketcall) {
    WriteDenial({"socketcall"}, EPERM, writer);
    replaced.insert("socketcall");
  }
  for (const json::Value& rule : rules.items()) {
    if (!rule["names"].is_array() && !rule["name"].is_string()) {
      return absl::InvalidArgumentError("a rule has no \"names\"");
    }
    if (Applies(rule, target)) WriteRule(rule, replaced, writer);
  }
  WriteRestrictions(std::move(restricted), writer);
  writer.EndArray().EndObject();
  return result;
}

}  // namespace quorate::agent
