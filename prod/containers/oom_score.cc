#include "prod/containers/oom_score.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "prod/containers/tools/files.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr double kMaxOomScore = 1000;

std::string OomScorePath(pid_t pid) {
  return absl::StrCat("/proc/", pid, "/oom_score_adj");
}

// 0 for a process that has ended.
int OomScoreOf(pid_t pid) {
  int score = 0;
  return absl::SimpleAtoi(ReadSmallFile(OomScorePath(pid)).value_or(""), &score)
             ? score
             : 0;
}

int WantedOomScore(const io::ContainerLimits& limits, pid_t parent) {
  if (!limits.memory_soft_bytes) return parent == 0 ? 0 : OomScoreOf(parent);
  if (limits.memory_bytes == limits.memory_soft_bytes) return 0;
  const double total = static_cast<double>(sysconf(_SC_PHYS_PAGES)) *
                       static_cast<double>(sysconf(_SC_PAGESIZE));
  const double share = static_cast<double>(*limits.memory_soft_bytes) / total;
  return static_cast<int>(std::max(kMaxOomScore * (1 - share), 1.0));
}

}  // namespace

absl::Status AdjustOomScore(pid_t pid, const io::ContainerLimits& limits,
                            pid_t parent) {
  return AdjustOomScore(pid, limits, parent, /*unlimited_first=*/false);
}

absl::Status AdjustOomScore(pid_t pid, const io::ContainerLimits& limits,
                            pid_t parent, bool unlimited_first) {
  int score = WantedOomScore(limits, parent);
  // The kernel adds up to kMaxOomScore for the size of a process.
  if (unlimited_first && limits.memory_bytes) score /= 100;
  // A score of 0 takes away the protection that was inherited from the agent.
  if (score <= OomScoreOf(pid)) return absl::OkStatus();
  const std::string path = OomScorePath(pid);
  const UniqueFd file(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (!file) return ErrnoStatus(errno, path);
  return WriteAll(file.get(), absl::StrCat(score));
}

}  // namespace quorate::prod
