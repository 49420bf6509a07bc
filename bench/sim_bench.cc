// How fast a cluster is simulated: simulated seconds in a second, events in a
// second and memory, beside a bare event loop that runs as many events. One
// thread; each line in a process of its own. Seconds are those of the
// processor, so that what else runs on the machine matters little.
//
//   ./dev bench sim_bench [--seconds=1000] [--rounds=3]
//                         [--agents=100,1000,10000]
//                         [--load=idle,threads,faults,light,storm]
//                         [--refuse=5]
//
// The loads: "idle" has no tasks, and the framework wants no offers until it
// has some; "threads" launches 10 tasks in a second, which run in an executor
// that the framework has on each agent; "faults" adds 3 faults of each kind in
// 1,000 seconds (of machines, processes, links, disks and clocks; see
// sim/swarms/fault_injector.h); "light" launches as many commands, each with an
// executor of its own; "storm" is "light" with 20 faults of each kind.
// The framework refuses what it does not use for as long
// as frameworks that say nothing. The sizes after the first are simulated for
// 60 seconds, unless --seconds says otherwise.

#include <glog/logging.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <functional>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "bench/floor/measure.h"
#include "sim/cluster.h"
#include "sim/swarms/fault_injector.h"

namespace quorate::bench {
namespace {

using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""s;

constexpr int kMasters = 5;
constexpr uint64_t kSeed = 1;

struct Load {
  const char* name;
  bool launches = true;
  bool has_executor = false;
  uint64_t faults = 0;  // For each kind, in 1,000 seconds.
};

constexpr Load kLoads[] = {
    {.name = "idle", .launches = false},
    {.name = "threads", .has_executor = true},
    {.name = "faults", .has_executor = true, .faults = 3},
    {.name = "light"},
    {.name = "storm", .faults = 20},
};

const Load& FindLoad(absl::string_view name) {
  for (const Load& load : kLoads) {
    if (load.name == name) return load;
  }
  Die(absl::StrCat("--load: there is no '", name, "'"));
}

struct Result {
  double simulated_s = 0;
  double processor_s = 0;
  double events = 0;
  double faults = 0;  // that took effect
  double megabytes = 0;
  double floor_s = 0;  // A bare loop with as many events.
};

double ProcessorSeconds() {
  timespec time;
  CHECK_EQ(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time), 0);
  return static_cast<double>(time.tv_sec) +
         static_cast<double>(time.tv_nsec) * 1e-9;
}

// -----------------------------------------------------------------------------

// What any simulator has to do: a heap of callbacks, of which each plans the
// next one.
double BareLoop(int nodes, uint64_t events) {
  struct Event {
    uint64_t when;
    uint64_t id;
    std::function<void()> run;
    bool operator>(const Event& other) const {
      return when != other.when ? when > other.when : id > other.id;
    }
  };
  std::priority_queue<Event, std::vector<Event>, std::greater<>> queue;
  uint64_t now = 0;
  uint64_t id = 0;
  std::function<void(int)> tick = [&](int node) {
    const uint64_t delay = 1 + (id * 7919 + static_cast<uint64_t>(node)) % 1000;
    queue.push({now + delay, ++id, [&tick, node] { tick(node); }});
  };
  for (int node = 0; node < nodes; ++node) tick(node);
  const double begin = ProcessorSeconds();
  for (uint64_t i = 0; i < events; ++i) {
    Event event = queue.top();
    queue.pop();
    now = event.when;
    event.run();
  }
  return ProcessorSeconds() - begin;
}

sim::Plan PlanOf(const Load& load) {
  io::SeededRandom random(kSeed);
  sim::Plan plan;
  sim::FaultInjector::Draw(random, plan);
  sim::FaultInjector::DrawRestarts(random, plan);
  for (const sim::Plan::Knob& knob : plan.knobs()) {
    if (knob.kind != sim::Plan::Kind::kFault) continue;
    if (!plan.Set(knob.name, load.faults).ok()) Die(knob.name);
  }
  return plan;
}

void AddVictims(sim::Cluster& cluster, sim::FaultInjector& injector) {
  const auto victim = [](sim::Node& node) {
    return sim::FaultInjector::Victim{
        .host = &node,
        .process = [&node] { return node.process(); },
        .start = [&node] { node.Restart(); }};
  };
  const auto add_server = [&](auto& node) {
    sim::FaultInjector::Victim server = victim(node);
    server.set_protocol = [&node](const wire::Versions& versions) {
      node.SetProtocol(versions);
    };
    server.address = node.address();
    injector.Add(std::move(server));
  };
  for (sim::MasterNode* master : cluster.masters()) add_server(*master);
  for (sim::AgentNode* agent : cluster.agents()) add_server(*agent);
  for (sim::Host* server : cluster.zookeepers()) {
    injector.Add({.host = server, .process = nullptr, .start = [server] {
                    server->Boot();
                  }});
  }
  injector.Add(victim(cluster.framework()));
}

void LaunchForEver(sim::World& world, sim::Cluster& cluster, int next) {
  cluster.framework().Launch(absl::StrCat("t", next), "sleep 3");
  world.After(100ms, "bench launches", [&world, &cluster, next] {
    LaunchForEver(world, cluster, next + 1);
  });
}

struct Setting {
  std::chrono::seconds seconds;
  uint64_t rounds;
  double refuse_seconds;
};

Result Simulate(const Load& load, int agents, const Setting& setting) {
  sim::World world(kSeed);
  world.max_events = UINT64_MAX;
  const sim::Plan plan = PlanOf(load);
  sim::Cluster cluster(world,
                       {.masters = kMasters,
                        .quorum = 3,
                        .agents = agents,
                        .framework = {.refuse_seconds = setting.refuse_seconds,
                                      .suppresses = !load.launches,
                                      .has_executor = load.has_executor}});
  sim::FaultInjector injector(world, cluster.network(), plan);
  cluster.AwaitRegistered(600s);
  if (world.failure()) Die(*world.failure());
  if (load.faults > 0) {
    AddVictims(cluster, injector);
    injector.Begin();
  }
  if (load.launches) LaunchForEver(world, cluster, 0);
  const uint64_t events = world.events();
  const uint64_t faults = world.faults().total();
  const double begin = ProcessorSeconds();
  world.RunFor(setting.seconds);
  Result result;
  result.processor_s = ProcessorSeconds() - begin;
  result.simulated_s = static_cast<double>(setting.seconds.count());
  result.events = static_cast<double>(world.events() - events);
  result.faults = static_cast<double>(world.faults().total() - faults);
  if (world.failure()) Die(*world.failure());
  return result;
}

// In a process of its own, for its memory.
Result Measure(const Load& load, int agents, const Setting& setting) {
  int ends[2];
  if (pipe(ends) != 0) Die("pipe failed");
  const pid_t child = fork();
  if (child < 0) Die("fork failed");
  if (child == 0) {
    Result result = Simulate(load, agents, setting);
    rusage usage;
    getrusage(RUSAGE_SELF, &usage);
    result.megabytes = static_cast<double>(usage.ru_maxrss) / 1024;
    result.floor_s =
        BareLoop(agents + kMasters, static_cast<uint64_t>(result.events));
    if (write(ends[1], &result, sizeof(result)) != sizeof(result)) _exit(1);
    _exit(0);
  }
  close(ends[1]);
  Result result;
  const ssize_t got = read(ends[0], &result, sizeof(result));
  close(ends[0]);
  int status = 0;
  waitpid(child, &status, 0);
  if (got != sizeof(result) || status != 0) Die("a measurement failed");
  return result;
}

double Median(std::vector<Result>& results,
              const std::function<double(const Result&)>& figure) {
  std::vector<double> values;
  for (const Result& result : results) values.push_back(figure(result));
  std::sort(values.begin(), values.end());
  return values[values.size() / 2];
}

void Line(const Load& load, int agents, const Setting& setting) {
  std::vector<Result> results;
  for (uint64_t round = 0; round < setting.rounds; ++round) {
    results.push_back(Measure(load, agents, setting));
  }
  const double speed = Median(
      results, [](const Result& r) { return r.simulated_s / r.processor_s; });
  const double events =
      Median(results, [](const Result& r) { return r.events / r.processor_s; });
  const double floor =
      Median(results, [](const Result& r) { return r.events / r.floor_s; });
  const double memory =
      Median(results, [](const Result& r) { return r.megabytes; });
  std::printf("%-7s %7d %7.0f %14.0f %12.0f %14.0f %8.2f %9.0f\n", load.name,
              agents, results[0].faults, speed, events, floor, events / floor,
              memory);
  std::fflush(stdout);
}

void Main(const Arguments& arguments) {
  Setting setting = {
      .seconds = std::chrono::seconds(arguments.Number("seconds", 1000)),
      .rounds = std::max<uint64_t>(1, arguments.Number("rounds", 3)),
      .refuse_seconds = static_cast<double>(arguments.Number("refuse", 5))};
  std::vector<int> sizes;
  const std::string agents =
      arguments.Has("agents") ? arguments.Text("agents") : "100,1000,10000";
  for (absl::string_view size : absl::StrSplit(agents, ',')) {
    sizes.push_back(0);
    if (!absl::SimpleAtoi(size, &sizes.back()) || sizes.back() < 1) {
      Die("--agents is a list of numbers, as in 100,1000");
    }
  }
  std::printf("%-7s %7s %7s %14s %12s %14s %8s %9s\n", "load", "agents",
              "faults", "simulated s/s", "events/s", "bare events/s", "ratio",
              "MiB");
  const std::string loads = arguments.Has("load")
                                ? arguments.Text("load")
                                : "idle,threads,faults,light,storm";
  for (absl::string_view load : absl::StrSplit(loads, ',')) {
    Line(FindLoad(load), sizes.front(), setting);
  }
  // Many agents take their time.
  if (!arguments.Has("seconds")) setting.seconds = 60s;
  for (size_t i = 1; i < sizes.size(); ++i) {
    Line(FindLoad("light"), sizes[i], setting);
  }
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  FLAGS_minloglevel = google::FATAL;
  // Each line that is not logged asks for the time zone all the same.
  setenv("TZ", "UTC0", 1);
  quorate::bench::Main(quorate::bench::Arguments(argc, argv));
  return 0;
}
