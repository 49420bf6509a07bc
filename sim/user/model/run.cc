#include "sim/user/model/run.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "glog/logging.h"
#include "sim/user/model/causes.h"
#include "sim/user/model/events.h"
#include "sim/user/model/phases.h"
#include "sim/user/model/slow_steps.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

// The last steps of a round are those beside its frozen fault.
constexpr int kRoundSteps = 30;
constexpr int kFrozenSteps = 8;
constexpr int kMaxSteps = 2 * kRoundSteps;
constexpr uint64_t kAllSteps = (uint64_t{1} << kMaxSteps) - 1;

struct Subject {
  const char* name;
  uint64_t percent;  // The share of the plans that have some of its steps.
  std::vector<Step> (*steps)();
  bool suits_second_user = false;
};

constexpr Subject kSubjects[] = {
    {"projects", 90, ProjectSteps, true},
    {"volumes", 60, VolumeSteps, true},
    {"secrets", 25, SecretSteps, true},
    {"jobs", 25, JobSteps, true},
    {"faults", 70, FaultSteps},
    {"hosts", 40, HostSteps, true},
    {"masters", 20, MasterHostSteps},
    {"reverts", 10, RevertSteps},
    {"users", 25, UserSteps, true},
    {"administration", 40, AdminSteps, true},
    {"mistakes", 80, MistakeSteps, true},
    {"cluster backups", 25, ClusterBackupSteps, true},
    {"commits", 30, CommitSteps, true},
    {"zookeeper", 100, ZooKeeperSteps},
    {"laws", 60, LawSteps}};

bool IsNoFault(const Subject& subject) { return subject.steps != FaultSteps; }

// How often each kind of step has met each state of the cluster.
using Pairs = std::map<std::pair<std::string, std::vector<bool>>, uint64_t>;

std::vector<bool> LookAround(Model& m) {
  using enum Condition;
  for (Project& project : m.projects) {
    if (project.open_commands > 0) Observe(m, project);
  }
  m.evidence.Collect();
  std::vector<bool> state = {m.checks.is_calm()};
  for (const Condition each : {kDeployment, kTransfer, kJobRun, kDefect,
                               kLostParty, kDrain, kNoSecret, kNoRegistry})
    state.push_back(m.evidence.Since(m.now(), {each}));
  return state;
}

// Each kind draws as many lots as its weight says, and the lowest lot wins. A
// kind that has already met the present state has a handicap.
void TakeStep(Model& m, const std::string& name,
              bool (*is_allowed)(const Subject&), Pairs& pairs) {
  const auto random = m.stack.world.NewRandom(name);
  const std::vector<bool> state = LookAround(m);
  std::map<uint64_t, Step> by_lot;
  for (const Subject& subject : kSubjects) {
    if (!is_allowed(subject)) continue;
    for (const Step& step : subject.steps()) {
      const uint64_t weight = m.stack.plan.at(step.knob);
      if (weight == 0) continue;
      const auto lots = random->Split(step.knob);
      uint64_t lowest = lots->Next();
      for (uint64_t i = 1; i < weight; ++i)
        lowest = std::min(lowest, lots->Next());
      by_lot.emplace((lowest >> 8) * (1 + pairs[{step.knob, state}]), step);
    }
  }
  for (const auto& [lot, step] : by_lot) {
    m.BeginStep(random->Split("choices"), /*is_careful=*/false);
    if (m.stack.world.failure() || !step.run(m)) continue;
    ++pairs[{step.knob, state}];
    CountJudged(m.stack.world, kStepIsTaken, false);
    break;
  }
}

// Once the work of a command is under way, a second user may take steps. The
// first command stands still meanwhile, as after Ctrl-Z.
void LetSecondUserWork(Model& m, Pairs& pairs) {
  using enum Condition;
  const auto has_arrived = [](const Project& project) {
    return project.requests.empty() || project.requests.back().commits > 0;
  };
  if (m.awaited_command().empty() || m.overlaps() ||
      !m.Has("second user", m.Knob("steps-second-user")) ||
      !std::ranges::all_of(m.projects, has_arrived) ||
      !(CommandLine(m, m.awaited_command()).Is("drain|rebalance|replace|run") ||
        m.evidence.Now({kDeployment, kTransfer},
                       CommandLine(m, m.awaited_command()).scope)))
    return;
  const int count = 1 + static_cast<int>(m.random().Split("second")->Below(3));
  m.Interject([&] {
    for (int i = 0; i < count; ++i) {
      TakeStep(
          m,
          absl::StrCat("second step ", i, " at ",
                       m.stack.world.elapsed() / 1ms),
          [](const Subject& each) { return each.suits_second_user; }, pairs);
    }
  });
}

// The plan's random faults last for at most its fault phase in each round.
void RunRound(Model& m, int first, Pairs& pairs) {
  Stack& stack = m.stack;
  const uint64_t steps = stack.plan.at("steps");
  const auto begin = [&](const char* phase, int number) {
    m.BeginStep(stack.world.NewRandom(absl::StrCat(phase, number)),
                /*is_careful=*/true);
  };
  const io::Instant end_of_faults = m.now() + m.Knob("fault-phase-ms") * 1ms;
  bool has_faults = m.now() < end_of_faults;
  bool is_frozen = false;
  if (has_faults) stack.faults.Begin();
  for (int number = first;
       number < first + kRoundSteps && !stack.world.failure(); ++number) {
    if (number == first + kRoundSteps - kFrozenSteps &&
        m.Knob("steps-freeze") != 0) {
      has_faults = false;
      begin("freeze ", number);
      for (is_frozen = true; !Freeze(m) && !stack.world.failure();)
        Checkpoint(m);
    }
    if (m.Knob("steps-revert-at") != 0) {
      begin("snapshot ", number);
      MayRevertAnyDisks(m, number + 1);
      if (m.is_outdated) return;
    }
    if ((steps >> number & 1) == 0) continue;
    if (has_faults) stack.faults.BeginOperation();
    TakeStep(
        m, absl::StrCat("step ", number),
        is_frozen ? IsNoFault : [](const Subject&) { return true; }, pairs);
    stack.world.RunFor(
        m.Draw(0, m.Chance(m.is_short() ? 90 : 70) ? 1500 : 15000) * 1ms);
    stack.faults.EndOperation();
    has_faults &= m.now() < end_of_faults;
    begin("pause ", number);
    if (!has_faults && !stack.faults.lasting() &&
        (stack.faults.active() || m.Chance(8)))
      Checkpoint(m);
  }
  begin("audit ", first);
  if (!stack.world.failure())
    Audit(m, /*is_last=*/steps >> (first + kRoundSteps) == 0);
}

}  // namespace

// These knobs change a whole run:
//
// * steps-short shortens outages, deadlines and clean-up timers.
// * steps-laws, steps-second-user and steps-ambush are the percentages of the
//   commands that meet a law's probe, a second user or an ambush.
// * steps-programs adds shutdown work, data formats, long jobs and a shared
//   path.
// * steps-expiry lets kept volumes expire.
// * steps-file-secrets adds secrets that the masters must collect.
// * steps-revert-at ends the run at that step, by reverting any servers and
//   agents to earlier snapshots while the faults go on. Each log must keep a
//   witnessed change or report its loss. Such a run lacks the checkers of the
//   masters' log and epochs.
// * steps-skip-days lets that many days pass at the end. No service may end
//   meanwhile.
// * steps-skip-away keeps nothing (0), a host (1), an agent (2), Marathon (3)
//   or Chronos (4) down for those days, which must remain a problem.
void DrawSteps(io::Random& random, bool has_steps, Plan& plan) {
  using Kind = Plan::Kind;
  const auto add = [&](Plan::Knob knob) {
    if (!has_steps) knob.value = knob.tame;
    plan.Add(knob);
  };
  const bool is_short = random.Below(8) != 0;
  add({"steps", Kind::kSet,
       kAllSteps >> (is_short && random.Below(3) == 0 ? 0 : kRoundSteps), 0,
       kAllSteps});
  add({"steps-short", Kind::kOption, is_short, 0, 1});
  add({"steps-expiry", Kind::kOption, random.Split("expiry")->Below(4) / 3, 0,
       1});
  constexpr uint64_t kSkippedDays[] = {2, 20, 100, 330};
  const auto skip = random.Split("skipped days");
  add({"steps-skip-days", Kind::kOption,
       skip->Below(3) == 0 ? kSkippedDays[skip->Below(4)] : 0, 0, 360});
  add({"steps-skip-away", Kind::kOption, skip->Below(5), 0, 4});
  const auto revert = random.Split("revert");
  add({"steps-revert-at", Kind::kOption,
       revert->Below(10) == 0 ? 1 + revert->Below(kRoundSteps) : 0, 0,
       kMaxSteps});
  add({"steps-lose-subscription", Kind::kOption,
       random.Split("lost subscription")->Below(4) / 3, 0, 1});
  // Few runs have these, because their names take a slow hash.
  add({"steps-file-secrets", Kind::kOption,
       random.Split("file secrets")->Below(6) / 5, 0, 1});
  add({"steps-advice", Kind::kOption, random.Split("advice")->Below(2), 0, 1});
  add({"steps-ambush", Kind::kOption, 30 * random.Split("ambush")->Below(3), 0,
       100});
  add({"steps-laws", Kind::kOption,
       15 + 15 * random.Split("laws' share")->Below(3), 0, 100});
  add({"steps-second-user", Kind::kOption,
       15 * random.Split("second user")->Below(3), 0, 100});
  add({"steps-programs", Kind::kOption, random.Split("programs")->Below(4) != 0,
       0, 1});
  add({"steps-variants", Kind::kOption, 1, 0, 1});
  add({"steps-freeze", Kind::kOption, 1, 0, 1});
  add({"steps-ports", Kind::kOption, 1, 0, 1});
  add({"steps-projects", Kind::kOption, 1 + random.Below(4) / 3, 1, 2});
  add({"steps-overlap", Kind::kOption, 25 * random.Below(4), 0, 100});
  add({"steps-stranger", Kind::kOption, 10 * (random.Below(4) / 3), 0, 100});
  add({"steps-group", Kind::kOption, random.Split("group")->Below(4) / 3, 0,
       1});
  add({"steps-primaries", Kind::kOption, 15, 0, 100});
  add({"steps-attributes", Kind::kOption, 1, 0, 1});
  add({"steps-reuse", Kind::kOption, 1, 0, 1});
  for (const Subject& subject : kSubjects) {
    const bool is_on =
        random.Split(subject.name)->Below(100) < subject.percent &&
        (subject.steps != ZooKeeperSteps || HasZooKeeper(plan));
    for (const Step& step : subject.steps()) {
      const bool has_step = is_on && random.Split(step.knob)->Below(100) < 60;
      add({step.knob, Kind::kWork,
           has_step ? static_cast<uint64_t>(step.weight) : 0, 0, 100});
    }
  }
}

void RunSteps(World& world, const Plan& knobs) {
  Plan plan = knobs;
  CHECK(plan.Set("init-settings", 1).ok());
  CHECK(plan.Set("agents", std::max<uint64_t>(plan.at("agents"), 3)).ok());
  Stack stack(world, plan);
  Model model(stack);
  WatchEvents(model);
  CheckRegistrations(model);
  SetUp(model);
  Pairs pairs;
  stack.mesos.on_wait = [&] { LetSecondUserWork(model, pairs); };
  for (int first = 0; plan.at("steps") >> first != 0; first += kRoundSteps) {
    RunRound(model, first, pairs);
    if (model.is_outdated) return;
  }
  SkipDays(model);
}

}  // namespace quorate::sim::stack::model
