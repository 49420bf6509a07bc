// The three logs of a founded cluster, while master hosts join and leave.

#include <algorithm>
#include <array>
#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/log/hosts/replica_change.h"
#include "core/protocol/link/port.h"
#include "scenarios/scenario.h"
#include "sim/log_cluster.h"

namespace quorate::scenarios {
namespace {

using Goal = log_tool::ReplicaChange::Goal;

constexpr std::array<uint16_t, 3> kHostLogPorts = {4400, 8080, 5050};

// A replica that appends an entry every second while it leads.
class WritingReplica final : public sim::Program,
                             private log::LogNode::Listener {
 public:
  WritingReplica(io::Environment& environment, const log::LogOptions& options,
                 const std::vector<io::Endpoint>& peers,
                 std::set<std::string>& acknowledged)
      : environment_(environment),
        acknowledged_(acknowledged),
        node_(environment, options, this) {
    port_ =
        wire::OpenPort(
            environment.clock(), environment.network(), options.address,
            {.on_http = [](auto, const auto&) {},
             .on_link = [this](auto link) { node_.Accept(std::move(link)); },
             .handshake = [this](auto&) { return node_.MyHandshake(); }})
            .value();
    node_.Start();
    node_.SetPeers(peers);
  }

  log::LogStatus status() const { return node_.status(); }
  const std::set<std::string>& entries() const { return entries_; }

 private:
  void OnCommitted(uint64_t, absl::string_view entry) override {
    entries_.emplace(entry);
  }
  void OnLeading(uint64_t) override { AppendLater(); }
  void OnLostLeadership(const absl::Status&) override { timer_.Cancel(); }

  void AppendLater() {
    timer_ = environment_.clock().RunAfter(1s, [this] {
      AppendLater();
      const std::string entry = environment_.random().UuidBytes();
      node_.Append(entry, [this, entry](const auto& position) {
        if (position.ok()) acknowledged_.insert(entry);
      });
    });
  }

  io::Environment& environment_;
  std::set<std::string>& acknowledged_;
  std::set<std::string> entries_;
  log::LogNode node_;
  std::unique_ptr<wire::Port> port_;
  io::Timer timer_;
};

// The part of `mesos join` and `mesos leave` that changes the logs.
struct HostCommand final : sim::Program {
  std::optional<log_tool::HostLogsChange> change;
  std::optional<absl::Status> result;
};

class MasterHosts {
 public:
  explicit MasterHosts(sim::World& world)
      : world_(world),
        network_(world, {}),
        console_(world, network_, "console", "10.0.1.1") {}

  sim::Network& network() { return network_; }
  sim::Host& host(int i) { return *machines_[i].host; }
  // The hosts that are installed and not retired.
  const std::vector<int>& present() const { return present_; }

  // The first host founds the logs. A later one knows those that are present,
  // unless `known` names others.
  int Install(const std::vector<std::string>& known = {}) {
    const int i = static_cast<int>(machines_.size());
    machines_.emplace_back().host =
        std::make_unique<sim::Host>(world_, network_, absl::StrCat("host", i),
                                    absl::StrCat("10.0.0.", i + 1));
    present_.push_back(i);
    Reinstall(i, known);
    return i;
  }

  // Starts the host with an empty disk.
  void Reinstall(int i, const std::vector<std::string>& known = {}) {
    if (machines_[i].installation > 0) host(i).LosePower();
    machines_[i].installation = ++installations_;
    machines_[i].known = known.empty() ? Addresses() : known;
    Boot(i);
  }

  void Retire(int i) {
    host(i).LosePower();
    std::erase(present_, i);
  }

  void KillReplica(int i, size_t log) { machines_[i].replicas[log]->Kill(); }

  // Starts those of the host's replicas that do not run.
  void Boot(int i) {
    Machine& machine = machines_[i];
    host(i).Boot();
    for (size_t log = 0; log < kHostLogPorts.size(); ++log) {
      if (machine.replicas[log] && machine.replicas[log]->alive()) continue;
      const uint16_t port = kHostLogPorts[log];
      log::LogOptions options = sim::LogClusterOptions::SmallLog();
      options.directory = absl::StrCat("/", machine.installation, "-", port);
      options.quorum = 0;
      options.auto_initialize = machine.installation == 1;
      options.builtin_election = true;
      options.address = {host(i).ip(), port};
      std::vector<io::Endpoint> peers;
      for (const std::string& ip : machine.known) peers.push_back({ip, port});
      machine.replicas[log] = &host(i).Start(
          options.address.ToString(), [=, this](io::Environment& environment) {
            return std::make_unique<WritingReplica>(environment, options, peers,
                                                    acknowledged_[log]);
          });
    }
  }

  sim::Process& Begin(Goal goal, int i) {
    return console_.Start("mesos", [=, this](io::Environment& environment) {
      auto command = std::make_unique<HostCommand>();
      std::vector<log_tool::HostLog> logs;
      for (const uint16_t port : kHostLogPorts) {
        logs.push_back({.name = absl::StrCat("log ", port), .port = port});
      }
      command->change.emplace(
          environment, logs,
          log_tool::ReplicaChange::Options{goal, host(i).ip(), Addresses()},
          [&result = command->result](auto status) { result = status; });
      return command;
    });
  }

  // Kills the command if it has not ended within `limit`.
  absl::Status Await(sim::Process& process, io::Duration limit = 3min) {
    std::optional<absl::Status> result;
    world_.RunUntil(
        [&] {
          auto* command = static_cast<HostCommand*>(process.program());
          if (command != nullptr) result = command->result;
          return result.has_value();
        },
        limit);
    process.Kill();
    return result.value_or(absl::CancelledError("interrupted"));
  }

  absl::Status Run(Goal goal, int i) { return Await(Begin(goal, i)); }
  bool Grow(size_t size) {
    while (present_.size() < size) {
      if (!Run(Goal::kAdd, Install()).ok()) return false;
    }
    return true;
  }

  // Whether, within a minute, exactly the present hosts vote in every log, hold
  // all that was acknowledged so far, and have written more.
  bool BecomesWhole() {
    const auto before = acknowledged_;
    for (int second = 0; second < 60; ++second) {
      world_.RunFor(1s);
      bool whole = true;
      for (size_t log = 0; log < before.size(); ++log) {
        whole &= acknowledged_[log].size() > before[log].size();
        for (const int i : present_) whole &= Holds(i, log, before[log]);
      }
      if (whole) return true;
    }
    return false;
  }

 private:
  struct Machine {
    std::unique_ptr<sim::Host> host;
    int installation = 0;
    std::vector<std::string> known;  // The masters at its installation.
    std::array<sim::Process*, kHostLogPorts.size()> replicas{};
  };

  std::vector<std::string> Addresses() {
    std::vector<std::string> ips;
    for (const int i : present_) ips.push_back(host(i).ip());
    return ips;
  }

  bool Holds(int i, size_t log, const std::set<std::string>& entries) {
    const auto* replica =
        static_cast<WritingReplica*>(machines_[i].replicas[log]->program());
    return replica != nullptr && replica->status().voting &&
           replica->status().members.size() == present_.size() &&
           std::ranges::includes(replica->entries(), entries);
  }

  sim::World& world_;
  sim::Network network_;
  std::array<std::set<std::string>, kHostLogPorts.size()> acknowledged_;
  sim::Host console_;
  std::deque<Machine> machines_;
  std::vector<int> present_;
  int installations_ = 0;
};

// Hosts join, leave, die and lose their disks. Each command is disturbed and
// interrupted several times before it may run in peace.
class HostChurn {
 public:
  HostChurn(sim::World& world, const sim::Plan& plan)
      : world_(world),
        plan_(plan),
        random_(world.NewRandom("host churn")),
        hosts_(world) {}

  void Run() {
    for (uint64_t step = 0; step < plan_.at("changes"); ++step) {
      ChangeOneHost();
      if (world_.failure()) return;
      if (!hosts_.BecomesWhole()) {
        return world_.Fail("the logs lack entries or have the wrong members");
      }
    }
  }

 private:
  int AnyHost() {
    return hosts_.present()[random_->Below(hosts_.present().size())];
  }

  void ChangeOneHost() {
    const size_t size = hosts_.present().size();
    if (size < 2 || (size < 5 && random_->Below(2) == 0)) {
      const int added = hosts_.Install();
      if (size == 0 || random_->Below(4) != 0) return Repeat(Goal::kAdd, added);
      // The operator interrupts the join and takes the host out again.
      Disturb(Goal::kAdd, added).IgnoreError();
      return Repeat(Goal::kRemove, added);
    }
    const int i = AnyHost();
    const uint64_t kind = size < 3 ? 0 : random_->Below(3);
    if (kind == 1) hosts_.Retire(i);
    if (kind == 2) hosts_.Reinstall(i);
    Repeat(kind == 2 ? Goal::kAdd : Goal::kRemove, i);
  }

  void Repeat(Goal goal, int i) {
    absl::Status status = absl::CancelledError();
    for (uint64_t n = 0; n < plan_.at("interruptions") && !status.ok(); ++n) {
      status = Disturb(goal, i);
    }
    if (!status.ok()) {
      world_.RunFor(20s);  // Links that were cut come back.
      status = hosts_.Run(goal, i);
    }
    if (!status.ok()) return world_.Fail(status.ToString());
    if (goal == Goal::kRemove) hosts_.Retire(i);
  }

  absl::Status Disturb(Goal goal, int i) {
    sim::Process& command = hosts_.Begin(goal, i);
    world_.RunFor(random_->Between(1ms, 3s));
    sim::Host& victim = hosts_.host(AnyHost());
    const int other = AnyHost();
    switch (random_->Below(4)) {
      case 0:
        victim.LosePower();
        break;
      case 1:
        hosts_.KillReplica(other, random_->Below(kHostLogPorts.size()));
        break;
      case 2:
        hosts_.network().Cut(victim.ip(), hosts_.host(other).ip());
        break;
      default:
        for (const int each : hosts_.present()) hosts_.host(each).LosePower();
    }
    absl::Status status = hosts_.Await(command, random_->Between(1ms, 4s));
    hosts_.network().ClearAllFaults();
    for (const int each : hosts_.present()) hosts_.Boot(each);
    return status;
  }

  sim::World& world_;
  const sim::Plan& plan_;
  const std::unique_ptr<io::Random> random_;
  MasterHosts hosts_;
};

sim::Plan DrawHostChurn(uint64_t seed) {
  sim::Plan plan;
  plan.Add({"changes", sim::Plan::Kind::kSize, 6 + seed % 7, 1, 200});
  plan.Add({"interruptions", sim::Plan::Kind::kStrength, seed % 5, 0, 100});
  return plan;
}

const Registration host_churn({"Swarm.HostLogs", nullptr, DrawHostChurn,
                               [](sim::World& world, const sim::Plan& plan) {
                                 HostChurn(world, plan).Run();
                               }});

}  // namespace

// Two hosts that join at once do not know each other, and must still form a
// quorum when the only host that they know has gone.
SCENARIO(HostLogs, HostsThatJoinAtOnceOutliveTheFounder) {
  MasterHosts hosts(world);
  REQUIRE_NOW(hosts.Grow(1));
  sim::Process& first = hosts.Begin(Goal::kAdd, hosts.Install());
  sim::Process& second = hosts.Begin(Goal::kAdd, hosts.Install({"10.0.0.1"}));
  EXPECT_NOW(hosts.Await(first).ok() && hosts.Await(second).ok());
  EXPECT_NOW(hosts.BecomesWhole());
  hosts.Retire(0);
  EXPECT_NOW(hosts.Run(Goal::kRemove, 0).ok());
  EXPECT_NOW(hosts.BecomesWhole());
}

SCENARIO(HostLogs, ALeaveThatOneLogCannotAffordChangesNone) {
  MasterHosts hosts(world);
  REQUIRE_NOW(hosts.Grow(3));
  hosts.KillReplica(1, kHostLogPorts.size() - 1);
  world.RunFor(10s);
  const absl::Status refusal = hosts.Run(Goal::kRemove, 2);
  EXPECT_NOW(absl::IsFailedPrecondition(refusal));
  EXPECT_NOW(absl::StrContains(refusal.message(), "10.0.0.2:5050: silent"));
  hosts.Boot(1);
  EXPECT_NOW(hosts.BecomesWhole());
}

SCENARIO(HostLogs, OfTheLastTwoHostsOnlyOneLeaves) {
  MasterHosts hosts(world);
  REQUIRE_NOW(hosts.Grow(2));
  sim::Process& first = hosts.Begin(Goal::kRemove, 0);
  sim::Process& second = hosts.Begin(Goal::kRemove, 1);
  const bool first_left = hosts.Await(first).ok();
  EXPECT_NOW(hosts.Await(second).ok() != first_left);
  hosts.Retire(first_left ? 0 : 1);
  EXPECT_NOW(hosts.BecomesWhole());
}

}  // namespace quorate::scenarios
