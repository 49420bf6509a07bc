#include "sim/user/model/laws.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/marathon/state/state.h"
#include "core/protocol/client/causes.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/records.h"

namespace quorate::sim::stack::model {
namespace {

// A stop, the copy of the last changes, and a start.
constexpr io::Duration kTimeToSwitchVolume = 20s;

struct Invocation {
  CommandLine command;
  std::string input;
  bool is_mistake;
};

// The manual says that each run of these has an effect.
bool ActsEachTime(const CommandLine& command) {
  if (command.Is("rollback")) return command.argument.empty();
  return command.Is("restart|replace|run|backup|volume backup|user passwd") ||
         command.Has("--in=") ||
         (command.Is("follow") && command.Has("--now")) ||
         command.Has("--backup=") || command.Has("--copy=") ||
         (command.Is("volume move") && !command.Has("--to="));
}

bool HasDryRun(const CommandLine& command) {
  return command.Is(
             "deploy|rollback|scale|restart|stop|start|down|delete|replace|"
             "rebalance|volume delete") &&
         !command.Has("--dry-run");
}

// Where the work may wait, the user soon goes on to the next step.
bool MayWait(Model& m, const CommandLine& command) {
  const Project& project = m.ProjectOf(command.scope);
  State wanted = project.state;
  if (!project.requests.empty() && project.requests.back().effect)
    project.requests.back().effect(wanted);
  return project.IsDefective(wanted) ||
         IsExplained(m, command, {client::kUnfinishedCode}, m.now());
}

void CheckAdvice(Model& m, const CommandLine& command, const Exit& exit) {
  if (command.Has(" --force"))
    m.checks.Always("a refusal asks for no flag that was given",
                    !absl::StrContains(exit.message, "add --force"),
                    exit.command, ": ", exit.message);
  m.checks.Always("a refusal does not advise its own command",
                  !absl::StrContains(exit.message, "'" + exit.command + "'"),
                  exit.message);
}

// The records may change while the command runs, so they are read twice.
void CheckCause(Model& m, const Invocation& call, const Exit& exit,
                Codes refusals) {
  refusals.merge(RefusalsOf(m, call.command));
  m.evidence.Collect();
  const Codes codes =
      exit.was_interrupted() ? Codes{client::kUnfinishedCode} : exit.codes;
  const bool is_true =
      (call.is_mistake && IsRefusal(exit)) ||
      std::ranges::any_of(
          codes, [&](const auto& each) { return refusals.contains(each); }) ||
      IsExplained(m, call.command, codes, exit.began);
  m.checks.Always("a command succeeds, or states a true cause", is_true,
                  exit.command, ": ", exit.message, "\nthe codes are [",
                  absl::StrJoin(codes, " "), "], and the evidence is ",
                  m.evidence.ToString(exit.began));
}

Exit Execute(Model& m, const Invocation& call, const std::string& flag = "") {
  m.evidence.CollectOtherWork();
  const Codes refusals = RefusalsOf(m, call.command);
  RunOptions options = {.input = call.input};
  if (m.is_short() && !m.is_careful() && MayWait(m, call.command))
    options.interrupt_after = m.Has("waits", 30) ? 50s : 15s;
  const Exit exit = m.Type(call.command.text + flag, options);
  if (!m.is_authorized())
    m.checks.Always("a user without rights is refused", !exit.status.ok(),
                    exit.command, ": ", exit.output);
  if (IsRefusal(exit)) CheckAdvice(m, call.command, exit);
  if (!exit.status.ok()) CheckCause(m, call, exit, refusals);
  return exit;
}

// The record of such a copy goes when its agent has removed the files.
bool IsDestroyingCopy(Model& m) {
  const marathon::State* const state = StateOfMarathon(m.stack);
  return state == nullptr ||
         std::ranges::any_of(state->volume_copies, [](const auto& each) {
           return each.second.goal == marathon::VolumeCopy::Goal::kDestroy;
         });
}

// Whether nothing but a command can change the records or the processes.
bool IsQuiet(Model& m) {
  using enum Condition;
  return m.checks.is_calm() && !m.on_tick && !m.has_former_server &&
         !IsDestroyingCopy(m) &&
         (!m.IsObstructed() || m.obstructed_at >= m.step_began()) &&
         std::ranges::none_of(m.projects, &Project::has_lost_request) &&
         !m.evidence.Now(
             {kDeployment, kTransfer, kShortage, kDefect, kLostParty});
}

// The records and the processes of one quiet moment.
class Baseline {
 public:
  explicit Baseline(Model& m)
      : m_(m),
        time_(m.now()),
        last_process_(m.stack.instances.last_change()),
        records_(AllRecords(m.stack)) {}

  void Require(const char* law, const Exit& exit) const {
    if (!m_.checks.IsCalmSince(time_)) return;
    const std::string keys = ChangedKeys(records_, AllRecords(m_.stack),
                                         m_.Knob("steps-expiry") != 0);
    m_.checks.Always(
        law, keys.empty() && m_.stack.instances.last_change() == last_process_,
        exit.command, " changes ", keys.empty() ? "a process" : keys, "\n",
        exit.output);
  }

 private:
  Model& m_;
  const io::Instant time_;
  const io::Instant last_process_;
  const Records records_;
};

// The lines that announce what happens to an object.
std::set<std::string> PlanIn(const Exit& exit) {
  std::set<std::string> plan;
  for (const absl::string_view line : absl::StrSplit(exit.output, '\n')) {
    for (const char* word : {"create /", "update /", "delete /", "scale /",
                             "restart /", "return to ", "outage: "}) {
      if (absl::StartsWith(line, word)) plan.emplace(line);
    }
  }
  return plan;
}

// A dry run builds no image, and says that it cannot tell the result.
void CheckAgreement(Model& m, const Exit& dry, const Exit& real) {
  const bool builds = absl::StrContains(dry.output, "build");
  m.checks.WhenCalm(
      "a dry run and the real run agree", dry.began,
      IsRefusal(dry) == IsRefusal(real) &&
          (IsRefusal(dry) ? dry.codes == real.codes
                          : builds || PlanIn(dry) == PlanIn(real)),
      dry.command, ":\n", dry.output, "but then:\n", real.output);
}

// This also holds while a job's run has the volume.
void CheckOutages(Model& m, const CommandLine& command, const Exit& exit) {
  if (!command.Is("volume move|volume backup|volume restore") ||
      m.evidence.ShowsHindrance(exit.began, command.scope) ||
      m.evidence.Since(exit.began, {Condition::kDeployment}, command.scope))
    return;
  const auto& history = m.stack.instances.history();
  for (const Instance& each : history) {
    if (!each.app.starts_with('/') || !each.ended || *each.ended < exit.began ||
        *each.ended + kTimeToSwitchVolume > m.now())
      continue;
    const auto succeeds = [&](const Instance& next) {
      return next.app == each.app && next.started >= *each.ended &&
             next.started <= *each.ended + kTimeToSwitchVolume;
    };
    m.checks.WhenCalm("a transfer stops its services briefly", exit.began,
                      std::ranges::any_of(history, succeeds), each.ToString());
  }
}

void CutAllPower(Model& m) {
  m.Note("all hosts lose their power");
  for (const Node* node : m.stack.product.nodes)
    m.stack.faults.PowerOff(*node, 2s);
  const OnWorkingHosts working(m);
  for (int i = 0; i < 12 && !IsQuiet(m); ++i) m.stack.world.RunFor(5s);
}

}  // namespace

Exit RunUnderLaws(Model& m, const std::string& line, const std::string& input,
                  bool is_mistake) {
  const Invocation call = {CommandLine(m, line), input, is_mistake};
  const int percent = m.Knob("steps-laws");
  std::optional<Baseline> before;
  if (IsQuiet(m)) before.emplace(m);
  std::optional<Exit> dry;
  if (before && HasDryRun(call.command) && m.Has("dry run", percent)) {
    dry = Execute(m, call, " --dry-run");
    before->Require("a dry run changes nothing", *dry);
  }
  m.ambush.Prepare(call.command.Is("drain"), m.Knob("steps-ambush"));
  const bool was_alone = !m.overlaps();
  const Exit exit = Execute(m, call);
  if (was_alone && m.overlaps()) return exit;  // A second user has worked.
  if (dry) CheckAgreement(m, *dry, exit);
  if (before && (IsRefusal(exit) || call.command.Has("--dry-run")))
    before->Require("a refused command changes nothing", exit);
  if (before) CheckOutages(m, call.command, exit);
  if (!exit.status.ok() || exit.held() || m.overlaps()) return exit;

  const bool cuts_power = m.MayCutPower() && m.Has("power cut", percent / 5);
  if (cuts_power) CutAllPower(m);
  if ((cuts_power || m.Has("repetition", percent)) &&
      !ActsEachTime(call.command) && IsQuiet(m)) {
    const Baseline after(m);
    after.Require("a repeated command changes nothing", Execute(m, call));
  }
  return exit;
}

}  // namespace quorate::sim::stack::model
