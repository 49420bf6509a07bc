#include "sim/user/model/advice.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/steps.h"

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
  return m.Try(line).status.ok();
}

// A name without a slash needs Chronos too.
bool ReadAsAdvised(Model& m, const std::string& line) {
  // This command also fails when it has something to report.
  if (line.starts_with("status"))
    return !m.stack.mesos.Run(line).output.empty();
  return RunAsAdvised(m, line) || LacksChronos(m);
}

bool PlanAsAdvised(Model& m, const std::string& line) {
  return RunAsAdvised(m, line + " --dry-run");
}

// No message can know that a task has left no output, as after a power cut.
bool ReadOutputAsAdvised(Model& m, const std::string& line) {
  return RunAsAdvised(m, line) ||
         std::ranges::none_of(
             m.stack.instances.history(), [&](const Instance& each) {
               return each.Variable("MESOS_TASK_ID") == SubjectOfAdvice(line) &&
                      ((m.stack.faults.IsLost(*each.host) &&
                        !each.host->has_power()) ||
                       !each.ReadOnHost(each.spec.stdout_path).empty());
             });
}

bool RestoreAsAdvised(Model& m, const std::string& line) {
  for (auto& [name, volume] : m.data.volumes) {
    // Earlier advice may have given the named volume a new host.
    if (absl::StrContains(line, "--host_is_off") &&
        (volume.writer->ended || !m.IsInTouch(*volume.writer->host) ||
         (absl::StrContains(line, name + " ") &&
          volume.writer->started >= m.step_began())))
      PermitRestoreOfLost(m, volume);
  }
  // The user's own transfer may be in the way, and the command then names it.
  const bool has_transfer = m.evidence.Now({Condition::kTransfer});
  const Exit exit = m.Try(absl::StrReplaceAll(
      line, {{"NAME", absl::StrCat("/saved", m.Draw(0, 999999))}}));
  return exit.status.ok() ||
         (has_transfer && exit.codes.contains(client::kTransferRunsCode));
}

bool ReplaceAsAdvised(Model& m, const std::string& line) {
  const auto volume = m.data.volumes.find(SubjectOfAdvice(line));
  if (volume == m.data.volumes.end()) return PlanAsAdvised(m, line);
  ReplaceReplica(m, volume->second, line.ends_with("--force"));
  return !m.was_refused;
}

bool ChangeServiceAsAdvised(Model& m, const std::string& line) {
  const std::string id = SubjectOfAdvice(line);
  for (Project& project : m.projects) {
    if (project.IdOf(NameOf(id)) != id) continue;
    if (line.starts_with("rollback")) {
      UndoUpgrade(m, project, id);
    } else {
      RestartService(m, project, line);
    }
    return !m.was_refused;
  }
  return PlanAsAdvised(m, line);  // Commits decide about a followed project.
}

bool RebalanceAsAdvised(Model& m, const std::string& line) {
  RunRebalance(m, line);
  return !m.was_refused;
}

bool LeaveAdvice(Model&, const std::string&) { return true; }

// A pattern is a whole command, or its start before "*". The first match
// counts.
constexpr struct WayToFollow {
  const char* patterns;
  bool (*follow)(Model&, const std::string& line);
} kWaysToFollow[] = {
    // The user has to choose the arguments of these, which have steps.
    {"why|why NAME|deploy*|restart|volume move|volume backup|volume delete|"
     "volume delete --instance|volume show|backup|restore|alerts *",
     LeaveAdvice},
    // The next checkpoint asks for a commit that waits.
    {"follow news --now", LeaveAdvice},
    {"agents|apps|jobs|roles|status*|operations|follow *|replicas /*|"
     "volume list*|volume show /*|volume transfers*|why *",
     ReadAsAdvised},
    {"logs *", ReadOutputAsAdvised},
    {"rebalance*", RebalanceAsAdvised},
    {"restart /*|rollback /*", ChangeServiceAsAdvised},
    // The audit still has to read the data that this would destroy.
    {"volume delete /*", PlanAsAdvised},
    {"replace /*", ReplaceAsAdvised},
    {"volume restore /*|volume restore --lost*", RestoreAsAdvised},
    {"balancer --forget=*", RunAsAdvised},
    // The next checkpoint promotes, sets missing secrets and reactivates hosts.
    // It also brings the lost host back, so the user does not give that up.
    {"promote /*|secret set *|drain *|leave*", LeaveAdvice},
    // These need the hosts of `mesos init`, or files of the user.
    {"backup --schedule|cp *|help *|hosts|https*|init|join|keys|label "
     "*|recover|"
     "migrate *|reinitialize|security *|settings*|version",
     LeaveAdvice},
};

const WayToFollow* FindWayToFollow(const std::string& line) {
  for (const WayToFollow& way : kWaysToFollow) {
    for (absl::string_view pattern : absl::StrSplit(way.patterns, '|')) {
      if (absl::ConsumeSuffix(&pattern, "*") ? absl::StartsWith(line, pattern)
                                             : line == pattern)
        return &way;
    }
  }
  return nullptr;
}

}  // namespace

void RestartService(Model& m, Project& project, const std::string& line) {
  Apply(m, project, {line, [](State&) {}, AllServices(), /*restarts=*/true});
}

void FollowAdvice(Model& m) {
  const io::Instant began = m.now();
  const std::set<std::string> lines = ReadAdvice(m);
  for (const std::string& line : lines)
    m.checks.Always("the audit knows each advised command",
                    FindWayToFollow(line) != nullptr, line);
  for (const WayToFollow& way : kWaysToFollow) {
    for (const std::string& line : lines) {
      if (FindWayToFollow(line) != &way || m.stack.world.failure()) continue;
      const bool has_worked = way.follow(m, line);
      // The masters need some time to give up a silent agent.
      m.checks.Await("no message advises a command that has just failed",
                     way.follow == ReadOutputAsAdvised ? 150s : 10s, [&] {
                       return has_worked || !m.checks.IsCalmSince(began) ||
                                      !ReadAdvice(m).contains(line)
                                  ? ""
                                  : line;
                     });
    }
  }
}

}  // namespace quorate::sim::stack::model
