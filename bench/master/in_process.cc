// One master without sockets and without its log, for cluster sizes that the
// limit on descriptors does not allow.
//
//   in_process --agents=50000 --state=state.json
//
// The agents register with a new leader, with ten tasks each; then one client
// reads /state, which is written to that file. It prints one JSON object. All
// times are CPU times.

#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <fstream>
#include <memory>
#include <numeric>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "bench/floor/measure.h"
#include "core/master/snapshot/testing/slow_client.h"
#include "core/master/testing/harness.h"

namespace quorate::bench {
namespace {

using master::testing::Harness;

constexpr int kTasksPerAgent = 10;
constexpr io::Duration kTurn = std::chrono::milliseconds(1);
constexpr uint64_t kAgentsPerTurn = 100;

template <typename Work>
double Milliseconds(const Work& work) {
  const std::clock_t begin = std::clock();
  work();
  return static_cast<double>(std::clock() - begin) * 1e3 / CLOCKS_PER_SEC;
}

double ResidentKib() {
  double size = 0;
  double resident = 0;
  std::ifstream("/proc/self/statm") >> size >> resident;
  return resident * static_cast<double>(sysconf(_SC_PAGESIZE)) / 1024;
}

// Discards what the master sends.
class MuteLink final : public wire::Link {
 public:
  explicit MuteLink(io::Endpoint address) {
    peer_.purpose = wire::Purpose::kAgent;
    peer_.address = std::move(address);
  }

  void Deliver(absl::string_view payload) { listener_->OnMessage(payload); }

  void Start(Listener* listener) override { listener_ = listener; }
  bool Send(absl::string_view) override { return true; }
  const wire::Handshake& peer() const override { return peer_; }
  uint32_t version() const override { return peer_.versions.newest; }
  io::Endpoint peer_address() const override { return peer_.address; }

 private:
  wire::Handshake peer_;
  Listener* listener_ = nullptr;
};

mesos::v1::AgentInfo AgentInfo(uint64_t number) {
  mesos::v1::AgentInfo info;
  info.mutable_id()->set_value(
      absl::StrCat("4a1c8f0e-0d38-4a2f-8e28-d3b35e17d7b0-S", number));
  info.set_hostname(absl::StrCat("10.", number >> 16, ".", (number >> 8) & 255,
                                 ".", number & 255));
  Resources::ParseText("cpus:1;mem:320;disk:1")
      ->ToProto(info.mutable_resources());
  return info;
}

std::string Reregistration(const mesos::v1::AgentInfo& info) {
  wire::AgentMessage message;
  wire::ReregisterAgent& listing = *message.mutable_reregister_agent();
  *listing.mutable_agent_info() = info;
  listing.set_version(kVersion);
  mesos::v1::FrameworkInfo& framework = *listing.add_frameworks();
  framework.mutable_id()->set_value("agents");
  framework.set_user("nobody");
  framework.set_name("agents");
  framework.set_checkpoint(true);
  framework.set_failover_timeout(86400);
  Resources resources = *Resources::ParseText("cpus:0.1;mem:32");
  resources.Allocate("*");
  for (int i = 0; i < kTasksPerAgent; ++i) {
    wire::AgentTask& task = *listing.add_tasks();
    *task.mutable_framework_id() = framework.id();
    mesos::v1::TaskInfo& task_info = *task.mutable_task_info();
    task_info.set_name("claimed");
    task_info.mutable_task_id()->set_value(
        absl::StrCat(info.id().value(), "-", i));
    *task_info.mutable_agent_id() = info.id();
    resources.ToProto(task_info.mutable_resources());
    task.set_state(mesos::v1::TASK_RUNNING);
    mesos::v1::TaskStatus& status = *task.add_statuses();
    *status.mutable_task_id() = task_info.task_id();
    status.set_state(mesos::v1::TASK_RUNNING);
  }
  return message.SerializeAsString();
}

class NewLeader {
 public:
  explicit NewLeader(uint64_t agents) {
    std::vector<mesos::v1::AgentInfo> admitted;
    for (uint64_t i = 0; i < agents; ++i) admitted.push_back(AgentInfo(i));
    master::MasterOptions options;
    options.read_slice_pause = kTurn;
    master_ = std::make_unique<Harness>(options, admitted);
  }

  // Harness::Run would check the invariants, which takes longer than a turn.
  double Turn() {
    auto& clock =
        static_cast<http::testing::FakeClock&>(master_->context().clock());
    return Milliseconds([&] { clock.Advance(kTurn); });
  }

  double Register(uint64_t agents) {
    double total = 0;
    for (uint64_t i = 0; i < agents; ++i) {
      const mesos::v1::AgentInfo info = AgentInfo(i);
      const std::string message = Reregistration(info);
      auto link =
          std::make_unique<MuteLink>(io::Endpoint{info.hostname(), 5051});
      total += Milliseconds([&, &agent = *link] {
        master_->agents().Accept(std::move(link));
        agent.Deliver(message);
      });
      if (i % kAgentsPerTurn == 0) total += Turn();
    }
    for (int turns = 0; master_->context().cluster.agents().size() < agents;
         ++turns) {
      if (turns == 10000) Die("the agents have not all registered");
      total += Turn();
    }
    return total;
  }

  // Returns the time of each turn.
  std::vector<double> ReadState(std::ostream& out) {
    master::testing::SlowClient client(io::Connection::kHighWaterBytes);
    std::vector<double> turns = {Milliseconds([&] {
      master_->endpoints().Route({.target = "/state", .path = "/state"},
                                 client.NewResponder());
    })};
    while (!client.complete()) {
      if (client.cut_off()) Die("the read was cut off");
      out << client.Read();
      turns.push_back(Turn());
    }
    out << client.Read();
    return turns;
  }

 private:
  std::unique_ptr<Harness> master_;
};

void Main(const Arguments& arguments) {
  FLAGS_minloglevel = google::ERROR;
  const uint64_t agents = arguments.Number("agents", 50000);
  const double small = NewLeader(1000).Register(1000);
  const double idle_kib = ResidentKib();
  NewLeader leader(agents);
  const double large = leader.Register(agents);
  const double kib = (ResidentKib() - idle_kib) / static_cast<double>(agents);
  std::ofstream state(arguments.Text("state"));
  const std::vector<double> turns = leader.ReadState(state);
  if (!state.flush()) Die("--state cannot be written");
  std::printf(R"({"register_1000_ms":%f,"register_ms":%f,"kib_per_agent":%f,)"
              R"("state_ms":%f,"longest_turn_ms":%f})"
              "\n",
              small, large, kib,
              std::accumulate(turns.begin(), turns.end(), 0.0),
              *std::max_element(turns.begin(), turns.end()));
}

}  // namespace
}  // namespace quorate::bench

int main(int argc, char** argv) {
  quorate::bench::Main(quorate::bench::Arguments(argc, argv));
  return 0;
}
