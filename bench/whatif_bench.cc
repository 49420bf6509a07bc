// The CPU time of one what-if, the loss of a rack, against a bare load of the
// same export into the master's data structures.
//
//   whatif_bench [--agents=1000] [--write=FILE]
//
// It also runs a tenth of that size. Each agent has ten tasks, and each app has
// ten instances. Every second app has an HTTP check that Marathon runs once a
// minute; the others have a check on the agent. --write saves the larger
// export.

#include <glog/logging.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/floor/measure.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/master/state/cluster.h"
#include "sim/simulate/rehearsal.h"
#include "sim/simulate/testing/sample_export.h"

namespace quorate::bench {
namespace {

constexpr int kRacks = 20;
constexpr int kInstances = 10;

std::string ExportOf(int agents) {
  whatif::SampleExport sample;
  for (int i = 0; i < agents; ++i) {
    sample.AddAgent(absl::StrCat("node", i), absl::StrCat("r", i % kRacks), 16);
  }
  for (int app = 0; app < agents; ++app) {
    std::vector<std::string> hosts;
    for (int i = 0; i < kInstances; ++i) {
      hosts.push_back(absl::StrCat("node", (app + i) % agents));
    }
    sample.AddApp(absl::StrCat("/app", app), hosts,
                  absl::StrCat(R"("healthChecks":[{"protocol":")",
                               app % 2 ? "HTTP" : "MESOS_HTTP", R"("}])"));
  }
  return sample.Bytes();
}

void LoadBare(const std::string& bytes) {
  const migration::Export file = migration::ParseExport(bytes).value();
  master::Cluster cluster;
  auto framework = std::make_unique<master::Framework>();
  framework->id = "M";
  cluster.AddFramework(std::move(framework));
  for (const json::Value& record : file.agents) {
    auto agent = std::make_unique<master::Agent>();
    agent->info = migration::AgentInfoOf(record).value();
    agent->total = migration::TotalResourcesOf(record).value();
    agent->id = agent->address.ip = agent->info.id().value();
    cluster.AddAgent(std::move(agent));
  }
  const auto framework_id = std::make_shared<const std::string>("M");
  for (const json::Value& record : file.tasks) {
    const auto text = [&](const char* key) {
      return std::string(record[key].AsString());
    };
    mesos::v1::Task info;
    info.set_name(text("name"));
    info.set_state(mesos::v1::TASK_RUNNING);
    master::Task task{.info = master::PackedTask(
                          text("id"), framework_id,
                          std::make_shared<const std::string>(text("slave_id")),
                          &info)};
    task.role = text("role");
    task.resources = migration::SummaryResources(record["resources"]).value();
    task.resources.Allocate(task.role);
    cluster.AddTask(std::move(task));
  }
}

void LoseARack(const std::string& bytes) {
  const whatif::Snapshot snapshot =
      whatif::ReadSnapshot(migration::ParseExport(bytes).value());
  whatif::Rehearsal rehearsal(snapshot, {}, /*seed=*/1);
  absl::Status status = rehearsal.Start();
  if (status.ok()) {
    status = rehearsal.Play({{"lose", whatif::Event::Lose{{{"rack", "r3"}}}}});
  }
  if (!status.ok()) Die(status.message());
  const whatif::Outcome outcome = rehearsal.Judge().value();
  if (outcome.verdict() != whatif::FINE || outcome.apps().empty() ||
      !snapshot.gaps.empty()) {
    Die("the cluster did not lose instances and recover");
  }
}

// The best of three.
double CpuSeconds(const std::function<void()>& work) {
  double best = 1e9;
  for (int i = 0; i < 3; ++i) {
    const std::clock_t start = std::clock();
    work();
    best = std::min(best,
                    static_cast<double>(std::clock() - start) / CLOCKS_PER_SEC);
  }
  return best;
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  namespace bench = quorate::bench;
  FLAGS_minloglevel = google::GLOG_FATAL;
  const bench::Arguments arguments(argc, argv);
  const int agents = static_cast<int>(arguments.Number("agents", 1000));
  if (agents < 200) bench::Die("--agents must be at least 200");
  if (arguments.Has("write")) {
    std::ofstream file(arguments.Text("write"));
    if (!(file << bench::ExportOf(agents)).flush()) bench::Die("cannot write");
  }
  std::printf("agents   tasks  bare load  what-if  ratio\n");
  std::vector<double> costs;
  for (const int count : {agents / 10, agents}) {
    const std::string bytes = bench::ExportOf(count);
    const double bare = bench::CpuSeconds([&] { bench::LoadBare(bytes); });
    costs.push_back(bench::CpuSeconds([&] { bench::LoseARack(bytes); }));
    std::printf("%6d %7d %8.3f s %6.3f s %6.1f\n", count,
                count * bench::kInstances, bare, costs.back(),
                costs.back() / bare);
  }
  std::printf("ten times the cluster costs %.1f times as much\n",
              costs[1] / costs[0]);
}
