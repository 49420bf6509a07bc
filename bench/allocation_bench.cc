// How long the master's allocation takes: a full cycle, in which every agent
// has changed, and one after 1 % of them have, beside a bare loop of dominant
// resource fairness.
//
//   ./dev bench allocation_bench [--agents=10000] [--frameworks=200]
//
// "granted": every agent is free and is offered. "refused": every
// framework has refused every agent, so that each is looked at in vain. "set"
// is the part in which the allocator receives the changes.

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <functional>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/floor/measure.h"
#include "core/master/allocator/allocator.h"

namespace quorate::bench {
namespace {

using allocator::Allocator;
using allocator::Demand;

constexpr int kRounds = 5;

struct Setting {
  uint64_t agents;
  uint64_t frameworks;
};

// Returns the CPU time of the work, in milliseconds.
template <typename Work>
double Time(const Work& work) {
  const std::clock_t begin = std::clock();
  work();
  return static_cast<double>(std::clock() - begin) * 1e3 / CLOCKS_PER_SEC;
}

double Median(std::vector<double> times) {
  std::sort(times.begin(), times.end());
  return times[times.size() / 2];
}

// The least that fairness can take: the framework with the least share gets the
// next agent, and its share is taken anew.
double BareLoop(const Setting& setting) {
  using Place = std::pair<double, uint64_t>;
  volatile double least = 0;
  std::vector<double> times;
  for (int round = 0; round < kRounds; ++round) {
    std::vector<int64_t> cpus(setting.frameworks), mem(setting.frameworks);
    std::priority_queue<Place, std::vector<Place>, std::greater<>> line;
    for (uint64_t i = 0; i < setting.frameworks; ++i) line.emplace(0, i);
    const auto agents = static_cast<double>(setting.agents);
    times.push_back(Time([&] {
      for (uint64_t i = 0; i < setting.agents; ++i) {
        const uint64_t next = line.top().second;
        line.pop();
        cpus[next] += 4;
        mem[next] += 4096;
        line.emplace(std::max(static_cast<double>(cpus[next]) / (4 * agents),
                              static_cast<double>(mem[next]) / (4096 * agents)),
                     next);
      }
      least = line.top().first;
    }));
  }
  return Median(std::move(times));
}

struct Cost {
  double set;
  double run;
  double all() const { return set + run; }
};

class Cycles {
 public:
  explicit Cycles(const Setting& setting)
      : all_(*Resources::ParseText(
            "cpus:4;mem:4096;disk:4096;ports:[31000-32000]")) {
    for (uint64_t i = 0; i < setting.agents; ++i) {
      agents_.push_back({.agent_id = absl::StrCat("4a1c8f0e-S", i),
                         .available = all_,
                         .total = all_});
    }
    for (uint64_t i = 0; i < setting.frameworks; ++i) {
      demands_.push_back({absl::StrCat("4a1c8f0e-", i), "*"});
    }
  }

  void RefuseAll() {
    for (const Demand& demand : demands_) {
      for (const allocator::Supply& agent : agents_) {
        allocator_.Refuse(demand.framework_id, demand.role, agent.agent_id,
                          all_, 3600, io::Instant());
      }
    }
  }

  // When that many agents have changed, and are free.
  Cost Run(uint64_t agents, size_t expected_grants) {
    std::vector<double> sets, runs;
    for (int round = 0; round < kRounds; ++round) {
      sets.push_back(Time([&] {
        for (uint64_t i = 0; i < agents; ++i) allocator_.SetSupply(agents_[i]);
      }));
      size_t grants = 0;
      runs.push_back(Time(
          [&] { grants = allocator_.Run(demands_, io::Instant()).size(); }));
      if (grants != expected_grants) Die("the allocator granted otherwise");
    }
    return {Median(std::move(sets)), Median(std::move(runs))};
  }

 private:
  const Resources all_;
  std::vector<allocator::Supply> agents_;
  std::vector<Demand> demands_;
  Allocator allocator_{{}};
};

void Line(const char* name, const Cost& full, const Cost& part, double floor) {
  std::printf("%-8s %8.3f %8.3f %8.1f %10.3f %10.1f\n", name, full.set,
              full.run, full.all() / floor, part.all(),
              full.all() / part.all());
}

void Main(const Arguments& arguments) {
  const Setting setting = {arguments.Number("agents", 10000),
                           arguments.Number("frameworks", 200)};
  const uint64_t few = std::max<uint64_t>(1, setting.agents / 100);
  const double floor = BareLoop(setting);
  std::printf("bare loop: %.3f ms\n", floor);
  std::printf("%-8s %8s %8s %8s %10s %10s\n", "", "set ms", "run ms", "x bare",
              "1 % ms", "full / 1 %");
  Cycles cycles(setting);
  // The first run, which sees every agent for the first time, is not measured.
  cycles.Run(setting.agents, setting.agents);
  const Cost granted = cycles.Run(setting.agents, setting.agents);
  Line("granted", granted, cycles.Run(few, few), floor);
  cycles.RefuseAll();
  Line("refused", cycles.Run(setting.agents, 0), cycles.Run(few, 0), floor);
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  quorate::bench::Main(quorate::bench::Arguments(argc, argv));
  return 0;
}
