#include "prod/containers/runc/runtime_choice.h"

#include <glog/logging.h>
#include <linux/magic.h>
#include <sys/vfs.h>

#include <chrono>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "prod/containers/tools/tool_runner.h"

namespace quorate::prod {
namespace {

using CrunVersion = std::pair<int, int>;

// The oldest that is tested. Much older ones ignore the mount option "rro".
constexpr CrunVersion kOldestCrun = {1, 8};
constexpr io::Duration kVersionTimeout = std::chrono::seconds(10);

// Absent unless `program` runs, and is crun.
std::optional<CrunVersion> CrunVersionOf(const std::string& program) {
  const absl::StatusOr<std::string> path = FindTool(program);
  if (!path.ok()) return std::nullopt;
  EventLoop loop;
  ToolRunner tools(&loop);
  std::string output;
  const auto job = tools.Run(
      {.arguments = {*path, "--version"}}, [&](const ToolResult& result) {
        LOG_IF(WARNING, !result.status.ok())
            << *path << " --version has failed: " << result.status.message();
        output = result.output;
        loop.Stop();
      });
  const io::Timer timeout =
      loop.RunAfter(kVersionTimeout, [&] { loop.Stop(); });
  loop.Run();
  absl::string_view text = output;
  if (!absl::ConsumePrefix(&text, "crun version ")) return std::nullopt;
  const std::vector<absl::string_view> parts =
      absl::StrSplit(text, absl::ByAnyChar(".-\n"));
  CrunVersion version;
  return parts.size() > 1 && absl::SimpleAtoi(parts[0], &version.first) &&
                 absl::SimpleAtoi(parts[1], &version.second)
             ? version
             : CrunVersion();
}

// Null if there is none.
const char* ObstacleToCrun(CrunVersion version, bool has_cgroups) {
  if (version < kOldestCrun) return "it is older than 1.8";
  struct statfs info;
  if (statfs(kCgroupMount, &info) != 0 || info.f_type != CGROUP2_SUPER_MAGIC) {
    return "this machine does not have pure cgroup v2";
  }
  return has_cgroups ? nullptr : "the agent does not use cgroups";
}

}  // namespace

RuntimeChoice ChooseRuntime(const std::string& wanted, bool has_cgroups) {
  const bool automatic = wanted == kAutomaticRuntime;
  const std::string candidate = automatic ? "crun" : wanted;
  const std::string other = automatic ? "runc" : wanted;
  const std::optional<CrunVersion> version = CrunVersionOf(candidate);
  if (!version.has_value()) return {other, other};
  const char* const obstacle = ObstacleToCrun(*version, has_cgroups);
  if (obstacle == nullptr) return {candidate, other, /*is_crun=*/true};
  LOG_IF(INFO, automatic) << "using runc instead of crun, because " << obstacle;
  LOG_IF(WARNING, !automatic) << wanted << " is not supported, because "
                              << obstacle << "; omit --oci_runtime";
  return {other, other};
}

}  // namespace quorate::prod
