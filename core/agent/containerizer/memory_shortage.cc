#include "core/agent/containerizer/memory_shortage.h"

#include <algorithm>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/agent/containerizer/limits.h"

namespace quorate::agent {
namespace {

constexpr size_t kMaxMemoryUsersNamed = 3;

// The id of its executor, without the instance that Marathon appends.
std::string MemoryUserName(const ContainerConfig& config) {
  // A sandbox is at .../EXECUTOR/runs/CONTAINER.
  const std::vector<std::string> parts = absl::StrSplit(config.sandbox, '/');
  if (parts.size() < 3) return config.id;
  const std::string& executor = parts[parts.size() - 3];
  return executor.substr(0, executor.find(".instance-"));
}

}  // namespace

Termination HostOutOfMemory(const Containerizer& containerizer,
                            const Launch& victim, uint64_t peak_bytes) {
  std::vector<std::pair<uint64_t, std::string>> users;
  for (const std::string& id : containerizer.Running()) {
    const Launch* other = containerizer.Find(id);
    if (other->parent != nullptr || victim.config.id.starts_with(id)) continue;
    // One that has just ended has no statistics.
    if (const auto used = containerizer.Statistics(id); used.ok())
      users.emplace_back(used->mem_rss_bytes(), MemoryUserName(other->config));
  }
  std::ranges::sort(users, std::greater());
  users.resize(std::min(users.size(), kMaxMemoryUsersNamed));
  // For a launch without a limit, the message blames the machine.
  Termination end = OutOfMemory(Launch(), peak_bytes);
  for (size_t i = 0; i < users.size(); ++i) {
    absl::StrAppend(&end.message, i == 0 ? "; the largest other users: " : ", ",
                    users[i].second, " ", users[i].first >> 20, "MB");
  }
  return end;
}

}  // namespace quorate::agent
