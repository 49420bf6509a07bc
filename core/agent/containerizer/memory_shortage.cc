#include "core/agent/containerizer/memory_shortage.h"

#include <glog/logging.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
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

std::string MemoryUserRole(const Launch* launch) {
  while (launch->parent != nullptr) launch = launch->parent;
  const auto& resources = launch->config.resources;
  return resources.empty() ? "" : resources.front().allocation_info().role();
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
      users.emplace_back(used->mem_rss_bytes(), id);
  }
  std::ranges::sort(users, std::greater());
  users.resize(std::min(users.size(), kMaxMemoryUsersNamed));
  // For a launch without a limit, the message blames the machine.
  Termination end = OutOfMemory(Launch(), peak_bytes);
  for (size_t i = 0; i < users.size(); ++i) {
    const Launch* other = containerizer.Find(users[i].second);
    const uint64_t megabytes = users[i].first >> 20;
    std::string name = MemoryUserName(other->config);
    LOG(WARNING) << "the host is out of memory, and " << name << " uses "
                 << megabytes << "MB";
    if (MemoryUserRole(other) != MemoryUserRole(&victim))
      name = "a task of another role";
    absl::StrAppend(&end.message, i == 0 ? "; the largest other users: " : ", ",
                    name, " ", megabytes, "MB");
  }
  return end;
}

bool EndedByOomKill(const Launch& launch, const io::ContainerExit& exit) {
  if (!exit.out_of_memory) return false;
  if (!launch.isolation.survives_oom_kill) return true;
  const int status = exit.wait_status.value_or(SIGKILL);
  return status == SIGKILL || status == W_EXITCODE(128 + SIGKILL, 0);
}

}  // namespace quorate::agent
