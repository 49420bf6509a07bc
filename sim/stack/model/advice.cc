#include "sim/stack/model/advice.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// The commands that the user is shown, without the word `mesos`.
std::set<std::string> ReadAdvice(Model& m) {
  std::string text = m.stack.mesos.Run("status").output;
  for (const Project& project : m.projects) {
    for (const auto& [name, service] : project.state)
      text += m.stack.mesos.Run("why " + project.IdOf(name)).output;
  }
  const std::vector<std::string> parts = absl::StrSplit(text, "'mesos ");
  std::set<std::string> lines;
  for (size_t i = 1; i < parts.size(); ++i) {
    // A long summary may be cut within a command.
    const size_t end = parts[i].find_first_of("'\n");
    if (end != std::string::npos && parts[i][end] == '\'')
      lines.insert(parts[i].substr(0, end));
  }
  return lines;
}

std::string SubjectOfAdvice(const std::string& line) {
  return std::vector<std::string>(absl::StrSplit(line, ' ')).at(1);
}

// The following functions return whether the command has worked.

bool RunAsAdvised(Model& m, const std::string& line) {
  return m.Succeeds(line, ~Facts{0});
}

// A name without a slash needs Chronos too.
bool ReadAsAdvised(Model& m, const std::string& line) {
  return RunAsAdvised(m, line) || FactsOfJobs(m) != 0;
}

bool PlanAsAdvised(Model& m, const std::string& line) {
  return RunAsAdvised(m, line + " --dry-run");
}

// The simulator lacks this command, which reads from the task's agent.
bool ReadOutputAsAdvised(Model& m, const std::string& line) {
  return std::ranges::none_of(
      m.stack.instances.history(), [&](const Instance& each) {
        return m.stack.faults.IsLost(*each.host) && !each.host->has_power() &&
               each.Variable("MESOS_TASK_ID") == SubjectOfAdvice(line);
      });
}

bool RestoreAsAdvised(Model& m, const std::string& line) {
  for (auto& [name, volume] : m.data.volumes) {
    if (absl::StrContains(line, "--host_is_off") &&
        (volume.writer->ended || !m.IsInTouch(*volume.writer->host)))
      PermitRestoreOfLost(m, volume);
  }
  return RunAsAdvised(
      m, absl::StrReplaceAll(
             line, {{"NAME", absl::StrCat("/saved", m.Draw(0, 999999))}}));
}

bool ReplaceAsAdvised(Model& m, const std::string& line) {
  const auto volume = m.data.volumes.find(SubjectOfAdvice(line));
  if (volume == m.data.volumes.end()) return PlanAsAdvised(m, line);
  ReplaceReplica(m, volume->second, line.ends_with("--force"));
  return !m.was_refused;
}

// The next checkpoint promotes, sets missing secrets and reactivates hosts. It
// also brings the lost host back, so the user does not give that up.
constexpr struct {
  const char* start;
  bool (*follow)(Model&, const std::string& line);
} kWaysToFollow[] = {
    {"apps", ReadAsAdvised},
    {"follow ", ReadAsAdvised},
    {"volume show /", ReadAsAdvised},
    {"volume transfers", ReadAsAdvised},
    {"why /", ReadAsAdvised},
    {"logs ", ReadOutputAsAdvised},
    {"rebalance", PlanAsAdvised},
    {"restart /", PlanAsAdvised},
    {"rollback /", PlanAsAdvised},
    {"volume delete /", PlanAsAdvised},
    {"replace /", ReplaceAsAdvised},
    {"volume restore /", RestoreAsAdvised},
    {"volume restore --lost", RestoreAsAdvised},
    {"balancer --forget=", RunAsAdvised},
};

}  // namespace

void FollowAdvice(Model& m) {
  const io::Instant began = m.now();
  const std::set<std::string> lines = ReadAdvice(m);
  for (const auto& [start, follow] : kWaysToFollow) {
    for (const std::string& line : lines) {
      if (!line.starts_with(start) || m.stack.world.failure()) continue;
      const bool has_worked = follow(m, line);
      // The masters need some time to give up a silent agent.
      m.checks.Await("no message advises a command that has just failed",
                     follow == ReadOutputAsAdvised ? 150s : 10s, [&] {
                       return has_worked || !m.checks.IsCalmSince(began) ||
                                      !ReadAdvice(m).contains(line)
                                  ? ""
                                  : line;
                     });
    }
  }
}

}  // namespace quorate::sim::stack::model
