// Scenarios: scripted tests of a simulated cluster, each run with many seeds.
//
//   SCENARIO(Log, SurvivesCrashes) {
//     sim::LogCluster log(world, 3);
//     ...
//     EXPECT_SOON(log.Converged(), 10s);
//   }
//
// A scenario draws what it needs from `world`. It fails when an expectation
// does not hold or a checker has called World::Fail; the failure prints the
// cause, the faults and leaders before it, and the command that replays it.

#ifndef QUORATE_SCENARIOS_SCENARIO_H_
#define QUORATE_SCENARIOS_SCENARIO_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sim/swarms/plan/plan.h"
#include "sim/world/world.h"

namespace quorate::scenarios {

using std::chrono_literals::operator""h;
using std::chrono_literals::operator""min;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""us;

// Names of random streams, for World::NewRandom. A name seeds its stream, so
// changing one would silently turn every line of a seeds.txt that depends on it
// into a different run.
//
// The choices that a scenario leaves to its seed.
inline constexpr char kScenarioStream[] = "story";
// The steps of a phase of random faults.
inline constexpr char kFaultPhaseStream[] = "storm";
// The latencies of the network.
inline constexpr char kNetworkStream[] = "weather";

// A scripted scenario, which sets `script`, or a swarm, which sets `draw` to
// draw a plan from the seed and `swarm` to run that plan.
struct Scenario {
  std::string name;  // "Log.SurvivesCrashes"
  std::function<void(sim::World&)> script;
  std::function<sim::Plan(uint64_t seed)> draw;
  std::function<void(sim::World&, const sim::Plan&)> swarm;
  // Where the scenario is defined. The comment above that line describes it.
  const char* file = __builtin_FILE();
  int line = __builtin_LINE();
};

// Returns all scenarios that are linked into this program, sorted by name.
const std::vector<Scenario>& All();
// Returns the scenario with this name, or null.
const Scenario* FindScenario(absl::string_view name);

class Registration {
 public:
  explicit Registration(Scenario scenario);
};

struct Outcome {
  // The report of a failed run, with the last events and the replay command.
  std::optional<std::string> failure;
  std::string cause;  // Only the cause of the failure.
  sim::FailureKind failure_kind = sim::FailureKind::kViolation;
  sim::FaultCounts faults;
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  io::Duration simulated{};
  // Failures that checkers accepted, by reason.
  std::map<std::string, uint64_t> tolerated;
  // The number of EXPECT_SAFE conditions that held.
  uint64_t safety_checks = 0;
};

struct RunOptions {
  // Must outlive the run; may be null.
  sim::WorldObserver* observer = nullptr;
  // Replaces the plan that the seed draws, unless it is null.
  const sim::Plan* plan = nullptr;
  // Called before the run begins.
  std::function<void(sim::World&)> prepare;
  // Returns the flags that a replay needs besides the seed. Called after a
  // failure.
  std::function<std::string()> replay_flags;
};

Outcome Run(const Scenario& scenario, uint64_t seed,
            const RunOptions& options = {});

// Returns the world of the running scenario, or null between runs. Crash
// handlers use it to report the last events.
const sim::World* RunningWorld();

// Formats a failure: the cause, the lines of a sim::Summary, the last events
// and the replay command. `replay_flags` is empty or begins with a space.
std::string Report(const std::string& scenario, uint64_t seed,
                   const std::string& cause,
                   const std::vector<std::string>& last_events,
                   const std::string& replay_flags = "",
                   const std::vector<std::string>& summary = {});
std::string ReplayCommand(const std::string& scenario, uint64_t seed);
// World::RunUntil, which also shows the wait among the steps of the run.
inline bool AwaitStep(sim::World& world, absl::string_view text,
                      const std::function<bool()>& condition,
                      io::Duration at_most) {
  sim::OpenSpan step(world, "user");
  step.Begin(absl::StrCat("awaits ", text));
  return world.RunUntil(condition, at_most);
}

// Sets the program that replay commands name; the default is ./dev sim.
void SetReplayProgram(const std::string& program);

}  // namespace quorate::scenarios

#define SCENARIO(suite, name)                                                  \
  static void Scenario_##suite##_##name(quorate::sim::World& world);           \
  static const quorate::scenarios::Registration registration_##suite##_##name( \
      {#suite "." #name, Scenario_##suite##_##name, nullptr, nullptr});        \
  static void Scenario_##suite##_##name(                                       \
      [[maybe_unused]] quorate::sim::World& world)

// A condition that holds under any fault. A failure ends the scenario.
#define EXPECT_SAFE(condition)                                         \
  do {                                                                 \
    if (world.failure()) return;                                       \
    if (!(condition)) {                                                \
      return world.Fail(absl::StrCat(__FILE__, ":", __LINE__,          \
                                     ": does not hold: " #condition)); \
    }                                                                  \
    world.CountSafetyCheck();                                          \
    if (world.failure()) return;                                       \
  } while (false)

// Conditions that hold unless a major extra fault disturbs the scenario. A miss
// ends the scenario; after such a fault, it ends only after its last
// EXPECT_SAFE.
#define EXPECT_NOW(condition)                                              \
  do {                                                                     \
    if (world.failure()) return;                                           \
    if (!(condition)) {                                                    \
      world.FailExpectation(absl::StrCat(__FILE__, ":", __LINE__,          \
                                         ": does not hold: " #condition)); \
      if (!world.defers_misses()) return;                                  \
    }                                                                      \
  } while (false)

#define EXPECT_SOON(condition, time)                                        \
  do {                                                                      \
    if (!quorate::scenarios::AwaitStep(                                     \
            world, #condition, [&] { return (condition); }, (time))) {      \
      world.FailStuck(absl::StrCat(__FILE__, ":", __LINE__,                 \
                                   ": not within " #time ": " #condition)); \
      if (world.failure() || !world.defers_misses()) return;                \
    }                                                                       \
  } while (false)

// Lets `time` pass, and checks the condition after each event.
#define EXPECT_THROUGHOUT(condition, time)                                    \
  do {                                                                        \
    if (quorate::scenarios::AwaitStep(                                        \
            world, #time ", while " #condition, [&] { return !(condition); }, \
            (time))) {                                                        \
      world.FailExpectation(absl::StrCat(__FILE__, ":", __LINE__,             \
                                         ": does not hold throughout " #time  \
                                         ": " #condition));                   \
      if (!world.defers_misses()) return;                                     \
    }                                                                         \
    if (world.failure()) return;                                              \
  } while (false)

// As EXPECT_NOW, but a miss always ends the scenario. Use it for a condition
// that later steps or safety checks depend on, such as a non-null pointer.
#define REQUIRE_NOW(condition)                                       \
  do {                                                               \
    if (world.failure()) return;                                     \
    if (!(condition)) {                                              \
      world.DeferMissesUntil(0);                                     \
      return world.FailExpectation(absl::StrCat(                     \
          __FILE__, ":", __LINE__, ": does not hold: " #condition)); \
    }                                                                \
  } while (false)

// As EXPECT_SOON, but a miss always ends the scenario.
#define REQUIRE_SOON(condition, time)                                       \
  do {                                                                      \
    if (!quorate::scenarios::AwaitStep(                                     \
            world, #condition, [&] { return (condition); }, (time))) {      \
      world.DeferMissesUntil(0);                                            \
      return world.FailStuck(absl::StrCat(                                  \
          __FILE__, ":", __LINE__, ": not within " #time ": " #condition)); \
    }                                                                       \
  } while (false)

#endif  // QUORATE_SCENARIOS_SCENARIO_H_
