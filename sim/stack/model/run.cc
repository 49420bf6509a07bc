#include "sim/stack/model/run.h"

#include <algorithm>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "glog/logging.h"
#include "sim/stack/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr int kMaxSteps = 30;
constexpr uint64_t kAllSteps = (uint64_t{1} << kMaxSteps) - 1;

struct Subject {
  const char* name;
  uint64_t percent;  // The share of the plans that have some of its steps.
  std::vector<Step> (*steps)();
};

constexpr Subject kSubjects[] = {
    {"projects", 80, ProjectSteps}, {"volumes", 60, VolumeSteps},
    {"secrets", 25, SecretSteps},   {"jobs", 25, JobSteps},
    {"faults", 70, FaultSteps},     {"hosts", 40, HostSteps},
    {"users", 25, UserSteps}};

// Each kind draws as many lots as its weight says, and the lowest lot wins.
void TakeStep(Model& model, int number) {
  const auto random =
      model.stack.world.NewRandom(absl::StrCat("step ", number));
  std::map<uint64_t, Step> by_lot;
  for (const Subject& subject : kSubjects) {
    for (const Step& step : subject.steps()) {
      const auto lots = random->Split(step.knob);
      for (uint64_t i = model.stack.plan.at(step.knob); i > 0; --i)
        by_lot.emplace(lots->Next(), step);
    }
  }
  model.LookAround();
  for (const auto& [lot, step] : by_lot) {
    model.BeginStep(random->Split("choices"));
    if (model.stack.world.failure() || step.run(model)) return;
  }
}

}  // namespace

void DrawSteps(io::Random& random, bool has_steps, Plan& plan) {
  using Kind = Plan::Kind;
  const auto add = [&](Plan::Knob knob) {
    if (!has_steps) knob.value = knob.tame;
    plan.Add(knob);
  };
  add({"steps", Kind::kSet, kAllSteps >> random.Below(21), 0, kAllSteps});
  add({"steps-projects", Kind::kOption, 1 + random.Below(4) / 3, 1, 2});
  add({"steps-overlap", Kind::kOption, 25 * random.Below(4), 0, 100});
  add({"steps-stranger", Kind::kOption, 10 * (random.Below(4) / 3), 0, 100});
  add({"steps-group", Kind::kOption, random.Split("group")->Below(4) / 3, 0,
       1});
  add({"steps-primaries", Kind::kOption, 15, 0, 100});
  add({"steps-attributes", Kind::kOption, 1, 0, 1});
  for (const Subject& subject : kSubjects) {
    const bool is_on = random.Split(subject.name)->Below(100) < subject.percent;
    for (const Step& step : subject.steps()) {
      const bool has_step = is_on && random.Split(step.knob)->Below(100) < 60;
      add({step.knob, Kind::kWork,
           has_step ? static_cast<uint64_t>(step.weight) : 0, 0, 100});
    }
  }
}

bool RaiseSteps(std::span<const FormerScript> scripts, const Plan& plan,
                Plan& steps) {
  constexpr uint64_t kWeight = 8;
  bool has_script = false;
  for (const FormerScript& script : scripts) {
    if (plan.at(script.knob) == 0) continue;
    has_script = true;
    for (const absl::string_view knob : absl::StrSplit(script.steps, ' ')) {
      const uint64_t least = knob == "steps-primaries" ? 100 : kWeight;
      CHECK(steps.Set(knob, std::max(steps.at(knob), least)).ok());
    }
  }
  if (has_script && steps.at("steps") == 0) {
    CHECK(steps.Set("steps", kAllSteps >> 18).ok());
    CHECK(steps.Set("steps-attributes", 1).ok());
  }
  return has_script;
}

// The plan's random faults last for its fault phase, which has no checkpoint.
void RunSteps(World& world, const Plan& knobs) {
  Plan plan = knobs;
  CHECK(plan.Set("init-settings", 1).ok());
  CHECK(plan.Set("agents", std::max<uint64_t>(plan.at("agents"), 3)).ok());
  Stack stack(world, plan);
  Model model(stack);
  const io::Instant end_of_faults =
      world.now() + std::chrono::milliseconds(plan.at("fault-phase-ms"));
  bool has_faults = world.now() < end_of_faults;
  if (has_faults) stack.faults.Begin();
  // A fault's effects outlast it, as with a health check that it has failed.
  const auto end_faults = [&] {
    stack.faults.End();
    model.DisturbAll();
  };
  for (int number = 0; number < kMaxSteps && !world.failure(); ++number) {
    if ((plan.at("steps") >> number & 1) == 0) continue;
    if (has_faults) stack.faults.BeginOperation();
    TakeStep(model, number);
    world.RunFor(model.Draw(0, model.Chance(70) ? 2000 : 15000) * 1ms);
    stack.faults.EndOperation();
    if (has_faults && world.now() >= end_of_faults) {
      has_faults = false;
      end_faults();
    }
    if (!has_faults && !model.overlaps() && model.Chance(30))
      model.Checkpoint();
  }
  if (has_faults) end_faults();
  model.Finish();
}

}  // namespace quorate::sim::stack::model
