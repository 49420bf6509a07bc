// Draws the knobs of FaultInjector.

#include <algorithm>
#include <chrono>

#include "sim/swarms/fault_injector.h"

namespace quorate::sim {
namespace {

constexpr uint64_t kShortDiskStallMs = 500;
// More than the failover timeout of frameworks.
constexpr uint64_t kLongestAbsenceSeconds = 3840;

uint64_t Milliseconds(io::Duration time) {
  return static_cast<uint64_t>(
      std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

// Every fault by itself is on or off, and of very different strength.
uint64_t DrawRate(io::Random& random, uint64_t most, uint64_t one_in) {
  if (random.Below(one_in) != 0) return 0;
  const uint64_t tenth = std::max<uint64_t>(1, most / 10);
  const bool strong = random.Below(3) == 0;
  return 1 + random.Below(strong ? most : tenth);
}

struct FaultKnob {
  const char* name;
  uint64_t most;  // in 1,000 seconds
};

constexpr FaultKnob kFaultKnobs[] = {
    {"kill", 300},        {"power-loss", 200},  {"rack-power-loss", 50},
    {"disk-death", 300},  {"pause", 300},       {"suspend", 100},
    {"slow-loop", 100},   {"partition", 300},   {"flap", 100},
    {"reset", 300},       {"half-open", 100},   {"first-bytes-lost", 100},
    {"slow-link", 100},   {"lossy-link", 100},  {"clog", 100},
    {"disk-stall", 200},  {"disk-full", 50},    {"read-error", 30},
    {"write-error", 30},  {"sync-error", 50},   {"clock-jump", 100},
    {"clock-drift", 100}, {"clock-freeze", 50},
};

// Faults that affect all hosts at once.
constexpr FaultKnob kCommonFaultKnobs[] = {
    {"all-disks-full", 50},
    {"all-clocks-wrong", 100},
};

// Draws rare faults. They use a separate stream, so that they do not shift the
// other knobs.
void DrawExtremes(io::Random& random, Plan& plan) {
  constexpr uint64_t kOneIn = 8;
  for (const FaultKnob& knob : kCommonFaultKnobs) {
    plan.Add({knob.name, Plan::Kind::kFault,
              DrawRate(random, knob.most, kOneIn), 0, 100 * knob.most});
  }
  const auto extreme = [&](const char* name, uint64_t tame, uint64_t most) {
    const uint64_t drawn = tame + 1 + random.Below(most - tame);
    const bool on = random.Below(25) == 0;
    plan.Add({name, Plan::Kind::kStrength, on ? drawn : tame, tame, 60000});
  };
  extreme("latency-ms", 0, 500);
  extreme("disk-stall-ms", kShortDiskStallMs, 30000);
  plan.Add({"late-link", Plan::Kind::kFault, DrawRate(random, 100, kOneIn), 0,
            10000});
  // A minute to an hour; short and long ones alike.
  const uint64_t shortest = uint64_t{60} << random.Below(6);
  const uint64_t absence = shortest + random.Below(shortest);
  plan.Add({"absence-s", Plan::Kind::kStrength,
            random.Below(20) == 0 ? absence : 0, 0, kLongestAbsenceSeconds});
}

}  // namespace

void FaultInjector::Draw(io::Random& random, Plan& plan) {
  // Few of many find what all at once would hide.
  constexpr uint64_t kOneIn[] = {16, 8, 4, 2};
  const uint64_t one_in = kOneIn[random.Below(std::size(kOneIn))];
  for (const FaultKnob& knob : kFaultKnobs) {
    plan.Add({knob.name, Plan::Kind::kFault,
              DrawRate(random, knob.most, one_in), 0, 100 * knob.most});
  }
  plan.Add({"jitter-us", Plan::Kind::kStrength,
            Milliseconds(DrawFaultDuration(random)) % 5000, 100, 500000});
  plan.Add({"spike-permille", Plan::Kind::kStrength,
            random.Below(3) == 0 ? random.Below(20) : 0, 0, 1000});
  const uint64_t longest_spike = random.Below(8) == 0 ? 30000 : 2000;
  plan.Add({"spike-ms", Plan::Kind::kStrength, 1 + random.Below(longest_spike),
            500, 60000});
  plan.Add(
      {"split-permille", Plan::Kind::kStrength, random.Below(200), 50, 1000});
  plan.Add({"stall-min-ms", Plan::Kind::kStrength, 1 + random.Below(5000), 5000,
            60000});
  plan.Add({"stall-more-ms", Plan::Kind::kStrength, random.Below(10000), 10000,
            60000});
  DrawExtremes(*random.Split("extremes"), plan);
}

void FaultInjector::DrawRestarts(io::Random& random, Plan& plan) {
  constexpr uint64_t kMost = 100;
  constexpr uint64_t kOneIn = 5;
  for (const char* name : {"other-flags", "upgrade", "address-reuse"}) {
    plan.Add({name, Plan::Kind::kFault, DrawRate(random, kMost, kOneIn), 0,
              100 * kMost});
  }
}

NetworkOptions FaultInjector::NetworkOf(const Plan& plan) {
  NetworkOptions options;
  options.jitter = std::chrono::microseconds(plan.at("jitter-us")) +
                   std::chrono::milliseconds(plan.at("latency-ms"));
  options.spike_probability =
      static_cast<double>(plan.at("spike-permille")) / 1000;
  options.spike = std::chrono::milliseconds(plan.at("spike-ms"));
  options.split_probability =
      static_cast<double>(plan.at("split-permille")) / 1000;
  options.min_stall = std::chrono::milliseconds(plan.at("stall-min-ms"));
  options.max_stall =
      options.min_stall + std::chrono::milliseconds(plan.at("stall-more-ms"));
  return options;
}

}  // namespace quorate::sim
