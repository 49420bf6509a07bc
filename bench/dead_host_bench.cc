// How long the instances of a dead host are missing, in the simulator's virtual
// time, and which pauses of an agent cause a replacement.
//
//   ./dev bench dead_host_bench [--seeds=10]

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <vector>

#include "bench/floor/measure.h"
#include "scenarios/marathon/faults/served_app.h"

namespace quorate::bench {
namespace {

struct HostLoss {
  const char* name;
  bool replace_on_suspicion = true;
  bool leaders_die = false;
  sim::StoreKind store = sim::StoreKind::kLog;
};

// Runs `measure` on a healthy app, with the agent of one of its instances.
template <typename Measure>
void WithApp(const HostLoss& loss, int seed, Measure measure) {
  sim::World world(seed);
  scenarios::ServedApp served(world, {.instances = 3},
                              loss.replace_on_suspicion, loss.store);
  if (!world.failure()) measure(served, *served.AgentOf(served.app));
  if (world.failure()) Die(*world.failure());
}

void MeasureLoss(const HostLoss& loss, int seeds) {
  std::vector<double> times;
  for (int seed = 1; seed <= seeds; ++seed) {
    WithApp(loss, seed,
            [&](scenarios::ServedApp& served, sim::AgentNode& agent) {
              agent.LosePower();
              if (loss.leaders_die) served.LoseLeaders();
              const std::chrono::duration<double> time =
                  served.TimeToRestore(std::chrono::minutes(20));
              if (!served.IsRestored()) Die("the app was not restored");
              times.push_back(time.count());
            });
  }
  std::ranges::sort(times);
  std::printf("%-48s median %5.1f s, maximum %5.1f s\n", loss.name,
              times[times.size() / 2], times.back());
}

void MeasurePause(int seconds, int seeds) {
  int replaced = 0;
  for (int seed = 1; seed <= seeds; ++seed) {
    WithApp({"pause"}, seed,
            [&](scenarios::ServedApp& served, sim::AgentNode& agent) {
              agent.PauseFor(std::chrono::seconds(seconds));
              served.world.RunFor(std::chrono::seconds(30));
              replaced += served.marathon.started() > served.original.size();
            });
  }
  std::printf("a pause of %2d s starts a replacement in %d of %d runs\n",
              seconds, replaced, seeds);
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  namespace bench = quorate::bench;
  FLAGS_minloglevel = google::GLOG_FATAL;
  const int seeds =
      static_cast<int>(bench::Arguments(argc, argv).Number("seeds", 10));
  if (seeds < 1) bench::Die("--seeds must be at least 1");
  const bench::HostLoss losses[] = {
      {.name = "a host"},
      {.name = "a host and both leaders", .leaders_die = true},
      {.name = "a host and both leaders, with ZooKeeper",
       .leaders_die = true,
       .store = quorate::sim::StoreKind::kZooKeeper},
      {.name = "a host, without the flag", .replace_on_suspicion = false},
      {.name = "a host and both leaders, without the flag",
       .replace_on_suspicion = false,
       .leaders_die = true}};
  for (const bench::HostLoss& loss : losses) bench::MeasureLoss(loss, seeds);
  for (const int seconds : {5, 7, 11}) bench::MeasurePause(seconds, seeds);
}
