// A cluster without logins whose masters and agents have public addresses.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/security/auth/config.h"
#include "scenarios/scenario.h"
#include "sim/cluster.h"
#include "sim/swarms/outsiders.h"

namespace quorate::scenarios {
namespace {

// Three masters at 203.0.113.1 to .3, and an agent at 198.51.100.1. The seed
// chooses whether ZooKeeper elects. The masters trust `networks`.
class PublicCluster {
 public:
  PublicCluster(sim::World& world, const std::vector<std::string>& networks)
      : world_(world),
        network_(world, {}),
        zookeeper_(world, network_, "zookeeper", "10.0.1.1"),
        ensemble_(world, {&zookeeper_}),
        untrusted_(world, network_, "192.0.2.9"),
        operator_(world, network_, "10.0.9.9") {
    const std::vector<io::Endpoint> addresses = {
        {"203.0.113.1", 5050}, {"203.0.113.2", 5050}, {"203.0.113.3", 5050}};
    if (world.NewRandom(kScenarioStream)->Below(2) == 0) {
      location_.masters = addresses;
    } else {
      location_.zookeeper.emplace().servers = {"10.0.1.1:2181"};
      location_.zookeeper->path = "/mesos";
    }
    for (const io::Endpoint& address : addresses) {
      master::MasterOptions flags;
      flags.masters = location_.masters;
      flags.zk = location_.zookeeper;
      flags.quorum = 2;
      flags.log_segment_bytes = flags.log_reserve_bytes = 256 << 10;
      masters_.push_back(std::make_unique<sim::MasterNode>(
          world, network_, ensemble_, absl::StrCat("master", masters_.size()),
          address.ip, std::move(flags)));
      masters_.back()->Supervise(1s);
    }
    Trust(networks);
    agent::AgentOptions flags;
    flags.master = location_;
    flags.resources = "cpus:4;mem:4096";
    agent_.emplace(world, network_, ensemble_, "agent", "198.51.100.1", flags);
    agent_->Restart();
  }
  ~PublicCluster() { world_.EndScenario(); }

  sim::Network& network() { return network_; }
  sim::AgentNode& agent() { return *agent_; }
  sim::Visitor& untrusted() { return untrusted_; }
  sim::Visitor& insider() { return operator_; }
  const auto& masters() { return masters_; }

  // Restarts the masters with these --trusted_networks.
  void Trust(const std::vector<std::string>& networks) {
    Secure({.trusted_networks = networks});
  }

  void Secure(const auth::Config& security) {
    const auto config = std::make_shared<const auth::Config>(security);
    for (const auto& master : masters_) {
      master->ChangeFlags([&](auto& flags) { flags.security = config; });
      master->Kill();
      master->Restart();
    }
  }

  // Returns any master if none leads in time.
  sim::MasterNode& AwaitLeader() {
    sim::MasterNode* leader = masters_[0].get();
    const auto find = [&] {
      for (const auto& master : masters_) {
        if (master->leads()) leader = master.get();
      }
      return leader->leads();
    };
    if (!world_.RunUntil(find, 60s)) world_.FailStuck("no master leads");
    return *leader;
  }

  bool IsRegistered() {
    for (const auto& master : masters_) {
      if (master->leads() && master->role()->view().agents[agent_->id()])
        return true;
    }
    return false;
  }

  http::Response Get(sim::Visitor& from, const io::Endpoint& server,
                     const std::string& target = "/version") {
    const auto answer = std::make_shared<std::optional<http::Response>>();
    from.Get(server, target, [answer](const auto& got) { *answer = got; });
    world_.RunUntil([&] { return answer->has_value(); }, 60s);
    return answer->value_or(http::Response::Text(0, "no answer"));
  }

  absl::Status Dial(sim::Visitor& from, const wire::Handshake& mine) {
    const auto outcome = std::make_shared<std::optional<absl::Status>>();
    from.Dial(AwaitLeader().address(), mine,
              [outcome](const auto& status) { *outcome = status; });
    world_.RunUntil([&] { return outcome->has_value(); }, 60s);
    return outcome->value_or(absl::UnknownError("no answer"));
  }

  bool HasProblem(const std::string& text) {
    return absl::StrContains(
        Get(operator_, AwaitLeader().address(), "/ui/problems").body, text);
  }

 private:
  sim::World& world_;
  sim::Network network_;
  sim::Host zookeeper_;
  sim::Ensemble ensemble_;
  election::MasterLocation location_;
  std::vector<std::unique_ptr<sim::MasterNode>> masters_;
  std::optional<sim::AgentNode> agent_;
  sim::Visitor untrusted_;
  sim::Visitor operator_;
};

// Every master and the agent refuse an untrusted address, and name the flag. So
// does the leader when that address poses as the agent or as a replica.
SCENARIO(Perimeter, AnUntrustedAddressIsRefusedEverywhere) {
  PublicCluster c(world, {"198.51.100.0/24"});
  EXPECT_SOON(c.IsRegistered(), 2min);
  world.RunFor(10s);  // The standbys learn of the leader.
  std::vector<io::Endpoint> servers = {c.agent().address()};
  for (const auto& master : c.masters()) servers.push_back(master->address());
  for (const io::Endpoint& server : servers) {
    const http::Response answer = c.Get(c.untrusted(), server);
    EXPECT_NOW(answer.status == 403);
    EXPECT_NOW(absl::StrContains(answer.body, "--trusted_networks=192.0.2.9"));
    EXPECT_NOW(c.Get(c.insider(), server).status == 200);
  }
  for (const auto purpose : {wire::Purpose::kAgent, wire::Purpose::kLog}) {
    wire::Handshake mine;
    mine.purpose = purpose;
    mine.address = c.agent().address();
    EXPECT_NOW(absl::StrContains(c.Dial(c.untrusted(), mine).message(),
                                 "--trusted_networks=192.0.2.9"));
  }
  EXPECT_NOW(c.Get(c.untrusted(), c.AwaitLeader().address()).status == 403);
}

// The masters find each other without the flag. A new agent is refused, which
// is a problem until the flag admits it.
SCENARIO(Perimeter, ANewAgentWaitsForTheFlag) {
  PublicCluster c(world, {});
  c.AwaitLeader();
  world.RunFor(1min);
  EXPECT_NOW(c.agent().id().empty());
  EXPECT_NOW(c.HasProblem("198.51.100.1 are refused"));

  c.Trust({"198.51.100.1"});
  EXPECT_SOON(c.IsRegistered(), 2min);
  world.RunFor(1min);
  EXPECT_NOW(!c.HasProblem("agent_refused"));
}

// An agent that registered while the cluster was open stays, as after an
// upgrade. While it is unreachable its address is not trusted, but it returns.
SCENARIO(Perimeter, ARegisteredAgentStaysWhenTheClusterCloses) {
  PublicCluster c(world, {"0.0.0.0/0"});
  EXPECT_SOON(c.IsRegistered(), 2min);
  EXPECT_NOW(c.Get(c.untrusted(), c.agent().address()).status == 200);
  const std::string id = c.agent().id();
  const auto is_listed = [&] {
    return absl::StrContains(
        c.Get(c.insider(), c.AwaitLeader().address(), "/trusted-networks").body,
        "198.51.100.1");
  };

  c.Trust({});
  EXPECT_SOON(c.IsRegistered(), 3min);
  world.RunFor(15s);
  EXPECT_NOW(c.Get(c.untrusted(), c.agent().address()).status == 403);
  EXPECT_NOW(is_listed());

  c.agent().Kill();
  world.RunFor(5min);
  EXPECT_NOW(!is_listed());
  c.agent().Restart();
  EXPECT_SOON(c.IsRegistered(), 2min);
  EXPECT_NOW(c.agent().id() == id);
}

// A master that has just started has not read its registry, and so cannot tell
// an untrusted address from a host of the cluster. It asks both to try again.
SCENARIO(Perimeter, AMasterWithoutALeaderForbidsNobodyForGood) {
  PublicCluster c(world, {});
  sim::MasterNode& master = c.AwaitLeader();
  for (const auto& each : c.masters()) each->PowerOff();
  master.Restart();
  world.RunFor(10s);
  EXPECT_NOW(c.Get(c.untrusted(), master.address()).status == 503);

  for (const auto& each : c.masters()) each->Restart();
  EXPECT_NOW(c.Get(c.untrusted(), c.AwaitLeader().address()).status == 403);
}

// An agent admits what the masters trust. Without masters it keeps their last
// answer, and after a restart it admits only the private ranges.
SCENARIO(Perimeter, AnAgentFollowsTheMastersFlag) {
  PublicCluster c(world, {"198.51.100.0/24"});
  sim::Visitor trusted(world, c.network(), "198.51.100.7");
  EXPECT_SOON(c.IsRegistered(), 2min);
  EXPECT_NOW(c.Get(trusted, c.agent().address()).status == 200);

  for (const auto& master : c.masters()) master->PowerOff();
  world.RunFor(1min);
  EXPECT_NOW(c.Get(trusted, c.agent().address()).status == 200);
  EXPECT_NOW(c.Get(c.untrusted(), c.agent().address()).status == 403);

  c.agent().Kill();
  c.agent().Restart();
  world.RunFor(10s);
  EXPECT_NOW(c.Get(trusted, c.agent().address()).status == 503);
  EXPECT_NOW(c.Get(c.insider(), c.agent().address()).status == 200);

  for (const auto& master : c.masters()) master->Restart();
  EXPECT_SOON(c.IsRegistered(), 3min);
  world.RunFor(15s);
  EXPECT_NOW(c.Get(trusted, c.agent().address()).status == 200);
}

// An agent without a login cannot read the list of masters that require one. It
// serves the leader and its own flag's addresses, and refuses others for good.
SCENARIO(Perimeter, AnAgentThatIsDeniedTheListUsesItsOwnFlag) {
  PublicCluster c(world, {});
  c.Secure({.credentials = auth::Source{"admin secret"},
            .http_readonly = true,
            .trusted_networks = {"198.51.100.0/24"}});
  EXPECT_SOON(c.IsRegistered(), 2min);
  world.RunFor(15s);
  const http::Response answer = c.Get(c.untrusted(), c.agent().address());
  EXPECT_NOW(answer.status == 403);
  EXPECT_NOW(absl::StrContains(answer.body, "this program"));

  sim::MasterNode& leader = c.AwaitLeader();
  sim::Process& process = *leader.process();
  http::ClientConnection connection(process.clock(), process.network(),
                                    c.agent().address(), {});
  int status = 0;
  connection.Send({.target = "/version"}, [&status](const auto& response) {
    status = response.ok() ? response->status : -1;
  });
  EXPECT_SOON(status != 0, 1min);
  EXPECT_NOW(status == 200);

  c.agent().ChangeFlags([](auto& flags) {
    flags.security = std::make_shared<const auth::Config>(
        auth::Config{.trusted_networks = {"192.0.2.9"}});
  });
  c.agent().Kill();
  c.agent().Restart();
  world.RunFor(10s);
  EXPECT_NOW(c.Get(c.untrusted(), c.agent().address()).status == 200);
}

}  // namespace
}  // namespace quorate::scenarios
