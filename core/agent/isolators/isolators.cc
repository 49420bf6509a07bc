#include "core/agent/isolators/isolators.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace quorate::agent {
namespace {

constexpr std::pair<const char*, bool IsolationOptions::*> kIsolators[] = {
    {"cgroups/cpu", &IsolationOptions::cpu},
    {"cgroups/mem", &IsolationOptions::memory},
    {"cgroups/pids", &IsolationOptions::pids},
    {"disk/du", &IsolationOptions::disk},
    {"namespaces/pid", &IsolationOptions::pid_namespace},
    {"namespaces/ipc", &IsolationOptions::ipc_namespace},
    {"posix/rlimits", &IsolationOptions::rlimits},
    {"linux/capabilities", &IsolationOptions::capabilities},
    {"linux/nnp", &IsolationOptions::no_new_privileges},
};

// Isolators of Mesos for things that this agent does whenever a task asks.
constexpr absl::string_view kAlwaysOn[] = {
    "posix/cpu",        "posix/mem",           "filesystem/posix",
    "filesystem/linux", "docker/runtime",      "network/cni",
    "volume/host_path", "volume/sandbox_path", "volume/secret",
    "linux/seccomp",    "environment_secret"};

std::vector<std::string> Entries(const std::string& list) {
  std::vector<std::string> entries;
  for (absl::string_view entry :
       absl::StrSplit(list, ',', absl::SkipWhitespace())) {
    entries.emplace_back(absl::StripAsciiWhitespace(entry));
  }
  return entries;
}

}  // namespace

absl::Status ParseIsolation(const std::string& list,
                            const io::IsolationSupport& support,
                            IsolationOptions* options) {
  for (const std::string& entry : Entries(list)) {
    const auto* const known =
        std::find_if(std::begin(kIsolators), std::end(kIsolators),
                     [&](const auto& each) { return entry == each.first; });
    if (known != std::end(kIsolators)) {
      options->*known->second = true;
    } else if (entry == "cgroups/all") {
      options->cpu = options->memory = options->pids = true;
    } else if (entry == "posix/disk") {
      options->disk = true;
    } else if (entry == "auto") {
      options->cpu |= support.cpu;
      options->memory |= support.memory;
      options->pids |= support.pids;
      options->disk = true;
    } else if (std::ranges::count(kAlwaysOn, entry) == 0) {
      return absl::InvalidArgumentError(absl::StrCat(
          "this agent does not implement the isolator '", entry,
          "'; it has auto, cgroups/all, ",
          absl::StrJoin(kIsolators, ", ", [](std::string* out, auto each) {
            out->append(each.first);
          })));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckIsolatorList(const std::string& list) {
  IsolationOptions options;
  return ParseIsolation(list, {}, &options);
}

absl::Status CheckNeededIsolators(const std::string& list,
                                  const IsolationOptions& options) {
  const std::pair<bool, const char*> conflicts[] = {
      {options.cpu_quota && !options.cpu && !options.docker_cpu &&
           !ListsIsolator(list, "auto"),
       "--cgroups_enable_cfs requires cgroups/cpu in --isolation"},
      {options.enforce_disk_quota && !options.disk,
       "--enforce_container_disk_quota requires disk/du in --isolation"},
      {(options.effective_capabilities || options.bounding_capabilities) &&
           !options.capabilities,
       "--effective_capabilities and --bounding_capabilities require "
       "linux/capabilities in --isolation"}};
  for (const auto& [applies, message] : conflicts) {
    if (applies) return absl::InvalidArgumentError(message);
  }
  return absl::OkStatus();
}

bool ListsIsolator(const std::string& list, const std::string& name) {
  return std::ranges::count(Entries(list), name) > 0;
}

std::vector<std::string> IsolatorsIn(const IsolationOptions& options) {
  std::vector<std::string> names;
  for (const auto& [name, field] : kIsolators) {
    if (options.*field) names.emplace_back(name);
  }
  return names;
}

}  // namespace quorate::agent
