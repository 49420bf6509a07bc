#include "core/agent/oci/cdi.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/agent/launch_steps/disk_queue.h"
#include "core/base/json/copy.h"
#include "core/protocol/launch_spec/annotate.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr size_t kMaxCdiBytes = 4 << 20;
constexpr size_t kMaxCdiDevices = 1000;
constexpr absl::string_view kHookStages[] = {
    "prestart",       "createRuntime", "createContainer",
    "startContainer", "poststart",     "poststop"};

std::string ScalarText(const json::Value& value) {
  if (value.is_null() || value.is_string())
    return std::string(value.AsString());
  return json::ToText(value);
}

absl::Status CdiRule(bool holds, absl::string_view rule) {
  return holds ? absl::OkStatus() : absl::InvalidArgumentError(rule);
}

absl::Status ReadNode(const json::Value& node, DeviceEdits& edits) {
  const std::string path = ScalarText(node["path"]);
  DeviceEdits::Node& added = edits.nodes[path] = {
      ScalarText(node["hostPath"]), ScalarText(node["permissions"])};
  if (added.host_path.empty()) added.host_path = path;
  if (added.access.empty()) added.access = "rwm";
  return CdiRule(
      path.starts_with('/') && added.host_path.starts_with('/') &&
          added.access.find_first_not_of("rwm") == std::string::npos,
      "a device node needs absolute paths, and permissions from 'rwm'");
}

absl::Status ReadMount(const json::Value& mount, DeviceEdits& edits) {
  io::Mount& added = edits.mounts.emplace_back(io::Mount{
      ScalarText(mount["hostPath"]), ScalarText(mount["containerPath"])});
  for (const json::Value& option : mount["options"].items()) {
    added.read_only |= option.AsString() == "ro";
  }
  const std::string type = ScalarText(mount["type"]);
  return CdiRule(added.source.starts_with('/') &&
                     added.target.starts_with('/') &&
                     (type.empty() || type == "bind" || type == "none"),
                 "only bind mounts between absolute paths are supported");
}

absl::Status ReadHook(const json::Value& hook, DeviceEdits& edits) {
  const std::string stage = ScalarText(hook["hookName"]);
  const std::string path = ScalarText(hook["path"]);
  int timeout = 0;
  RETURN_IF_ERROR(CdiRule(
      std::ranges::count(kHookStages, stage) > 0 && path.starts_with('/') &&
          (hook["timeout"].is_null() ||
           absl::SimpleAtoi(ScalarText(hook["timeout"]), &timeout)),
      "a hook needs the hookName of an OCI hook, an absolute path, and a "
      "timeout in whole seconds if any"));
  json::JsonWriter out(&edits.hooks[stage].emplace_back());
  out.StartObject().Key("path").String(path);
  for (const char* key : {"args", "env"}) {
    if (hook[key].items().empty()) continue;
    out.Key(key).StartArray();
    for (const json::Value& item : hook[key].items())
      out.String(ScalarText(item));
    out.EndArray();
  }
  if (timeout > 0) out.Key("timeout").Int(timeout);
  out.EndObject();
  return absl::OkStatus();
}

absl::Status ReadVariable(const json::Value& variable, DeviceEdits& edits) {
  const std::string text = ScalarText(variable);
  const size_t sign = text.find('=');
  edits.environment[text.substr(0, sign)] = text.substr(sign + 1);
  return CdiRule(sign != 0 && sign != text.npos, "'env' takes NAME=VALUE");
}

absl::Status ReadGroup(const json::Value& group, DeviceEdits& edits) {
  uint32_t gid = 0;
  const bool is_number = absl::SimpleAtoi(ScalarText(group), &gid);
  if (gid != 0) edits.groups.push_back(absl::StrCat(gid));  // As CDI requires.
  return CdiRule(is_number, "'additionalGids' takes numbers");
}

absl::Status ReadEdits(const json::Value& owner, DeviceEdits& edits) {
  const std::map<std::string, decltype(&ReadNode)> readers = {
      {"deviceNodes", ReadNode},
      {"mounts", ReadMount},
      {"hooks", ReadHook},
      {"env", ReadVariable},
      {"additionalGids", ReadGroup}};
  for (const auto& [key, list] : owner["containerEdits"].members()) {
    if (!list.is_array() &&
        (ScalarText(list).empty() || ScalarText(list) == "null"))
      continue;
    RETURN_IF_ERROR(
        CdiRule(readers.contains(key) && list.is_array(),
                absl::StrCat("the edit '", key,
                             "' is not supported; only the lists deviceNodes, "
                             "mounts, hooks, env and additionalGids are")));
    for (const json::Value& item : list.items())
      RETURN_IF_ERROR(readers.at(key)(item, edits));
  }
  return absl::OkStatus();
}

absl::Status ReadCdiFile(io::Disk& disk, const CdiFiles& files,
                         const std::string& path,
                         std::map<std::string, Gpu>& gpus) {
  const absl::StatusOr<std::string> real = disk.RealPath(path);
  RETURN_IF_ERROR(real.status());
  const absl::StatusOr<io::FileInfo> info = disk.Stat(*real);
  RETURN_IF_ERROR(info.status());
  RETURN_IF_ERROR(CdiRule(info->size <= kMaxCdiBytes, "it exceeds 4 MiB"));
  const absl::StatusOr<std::string> text = disk.ReadFile(*real);
  RETURN_IF_ERROR(text.status());
  if (absl::StripAsciiWhitespace(*text).empty()) return absl::OkStatus();
  const absl::StatusOr<json::Value> file =
      path.ends_with(".json")
          ? json::Parse(absl::StripPrefix(*text, "\xEF\xBB\xBF"))
          : files.parse_yaml(*text);
  RETURN_IF_ERROR(file.status());
  const std::string kind = ScalarText((*file)["kind"]);
  RETURN_IF_ERROR(CdiRule(!kind.empty(), "it has no 'kind'"));
  if (!kind.ends_with("/gpu")) return absl::OkStatus();
  DeviceEdits shared;
  RETURN_IF_ERROR(ReadEdits(*file, shared));
  for (const json::Value& device : (*file)["devices"].items()) {
    const std::string name = ScalarText(device["name"]);
    Gpu gpu{.name = absl::StrCat(kind, "=", name), .shared = shared};
    RETURN_IF_ERROR(ReadEdits(device, gpu.own));
    RETURN_IF_ERROR(
        CdiRule(!name.empty() && !absl::StrContains(gpu.name, ',') &&
                    !gpu.own.nodes.empty(),
                "each device needs a name without commas, and deviceNodes"));
    RETURN_IF_ERROR(
        CdiRule(gpus.size() < kMaxCdiDevices, "there are over 1000 devices"));
    gpus[gpu.name] = gpu;
  }
  return absl::OkStatus();
}

std::set<std::string> HostPathsOf(const Gpu& gpu) {
  std::set<std::string> paths;
  for (const auto& [path, node] : gpu.own.nodes) paths.insert(node.host_path);
  return paths;
}

}  // namespace

absl::StatusOr<std::vector<Gpu>> ReadGpus(io::Disk& disk,
                                          const CdiFiles& files) {
  std::map<std::string, Gpu> listed;
  for (const std::string& directory : files.directories) {
    const auto names = ListIfPresent(disk, directory);
    RETURN_IF_ERROR(names.status());
    for (const std::string& name : *names) {
      if (!name.ends_with(".json") && !name.ends_with(".yaml")) continue;
      const std::string path = absl::StrCat(directory, "/", name);
      RETURN_IF_ERROR(
          launch_spec::Annotate("Cannot use the CDI file " + path,
                                ReadCdiFile(disk, files, path, listed)));
    }
  }
  std::map<std::set<std::string>, const Gpu*> distinct;
  for (const auto& [name, gpu] : listed)
    distinct.emplace(HostPathsOf(gpu), &gpu);
  std::vector<Gpu> gpus;
  for (const auto& [paths, gpu] : distinct) {
    const auto is_part = [&whole = paths](const auto& other) {
      return std::ranges::includes(whole, other.first);
    };
    if (std::ranges::count_if(distinct, is_part) == 1) gpus.push_back(*gpu);
  }
  std::ranges::sort(gpus, {}, &Gpu::name);
  return gpus;
}

void MergeEdits(const DeviceEdits& from, DeviceEdits& to) {
  const auto append = [](const auto& more, auto& all, const auto& key) {
    for (const auto& each : more) {
      if (std::ranges::count(all, std::invoke(key, each), key) == 0)
        all.push_back(each);
    }
  };
  to.nodes.insert(from.nodes.begin(), from.nodes.end());
  for (const auto& [name, value] : from.environment)
    to.environment[name] = value;
  append(from.mounts, to.mounts, &io::Mount::target);
  append(from.groups, to.groups, std::identity());
  for (const auto& [stage, hooks] : from.hooks)
    append(hooks, to.hooks[stage], std::identity());
}

}  // namespace quorate::agent
