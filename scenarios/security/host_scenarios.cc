// Hosts join with tokens, renew their certificates, and are removed.

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/base/http/tunnel.h"
#include "core/coordination/registry/registrar.h"
#include "core/hosts/calls.h"
#include "core/hosts/joiner.h"
#include "core/master/host_operations/operation_store.h"
#include "scenarios/scenario.h"
#include "scenarios/security/address_scenarios.h"
#include "scenarios/security/key_scenarios.h"
#include "scenarios/security/restore_scenarios.h"
#include "scenarios/security/setting_scenarios.h"
#include "sim/swarms/fault_injector.h"
#include "sim/user/hosts/joined_cluster.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::scenarios {
namespace {

using hosts::Role;
using sim::JoinedCluster;
using sim::JoinedHost;
using std::chrono::days;

bool IsRefused(const absl::StatusOr<hosts::Files>& joined, const char* reason) {
  return absl::StrContains(joined.status().message(), reason);
}

// `client` asks `master` for a tunnel.
absl::Status OpenTunnel(JoinedHost& client, JoinedHost& master,
                        const io::Endpoint& to,
                        const char* password = "password") {
  return client.Run([&](sim::Process& process, const JoinedHost::Done& done) {
    const auto tunnels = std::make_shared<http::TunnelNetwork>(
        process.clock(), process.network(),
        http::TunnelNetwork::Options{
            {{master.ip(), hosts::kMasterPort}}, [password] {
              return crypto::BasicAuthorization({"guest", password});
            }});
    return sim::MakeWith<std::unique_ptr<io::Connector>>(
        tunnels, tunnels->Connect(
                     to, 10s, [done](auto result) { done(result.status()); }));
  });
}

// Each master leads a user to every member's agent, and to no other port.
void ExpectTunnels(sim::World& world, JoinedCluster& c) {
  JoinedHost& client = c.NewHost();
  for (JoinedHost* master : c.Masters()) {
    for (JoinedHost* member : c.members()) {
      c.Repeat("a tunnel opens", [&] {
        return OpenTunnel(client, *master, {member->ip(), 5051});
      });
    }
    for (const io::Endpoint& to :
         {io::Endpoint{master->ip(), 22}, io::Endpoint{client.ip(), 5051}}) {
      const absl::Status opened = OpenTunnel(client, *master, to);
      if (!absl::IsPermissionDenied(opened))
        world.Fail(absl::StrCat("a tunnel to ", to.ToString(), " gives ",
                                opened.ToString()));
    }
  }
}

SCENARIO(Hosts, EveryMasterOpensTunnelsForUsers) {
  JoinedCluster c(world);
  c.Add(Role::kMaster);
  JoinedHost& agent = c.Add(Role::kAgent);
  c.AwaitHealthy();
  ExpectTunnels(world, c);
  JoinedHost& client = c.NewHost();
  JoinedHost& master = *c.Masters().front();
  const io::Endpoint to = {agent.ip(), 5051};
  EXPECT_NOW(absl::IsUnauthenticated(OpenTunnel(client, master, to, "wrong")));
  c.Remove(agent);
  world.RunFor(10s);
  EXPECT_NOW(absl::IsPermissionDenied(OpenTunnel(client, master, to)));
}

// A join needs a valid token of this cluster and a correct clock. A host that
// has joined does not depend on its token.
SCENARIO(Hosts, OnlyAValidTokenAdmits) {
  JoinedCluster c(world);
  const hosts::JoinToken token = c.NewToken(Role::kAgent);
  c.Join(c.NewHost(), token);
  JoinedHost& host = c.NewHost();
  hosts::JoinToken wrong = token;
  wrong.authority_hash = hosts::HexHash("another");
  EXPECT_NOW(IsRefused(c.TryJoin(host, wrong), "another cluster"));
  wrong = token;
  wrong.role = Role::kMaster;
  EXPECT_NOW(IsRefused(c.TryJoin(host, wrong), "is wrong"));
  host.clock().SetWallOffset(-3h);
  EXPECT_NOW(c.TryJoin(host, token).ok() && c.clock_corrections() > 0);

  const hosts::JoinToken revoked = c.NewToken(Role::kAgent);
  const http::Request revoke{
      .method = "DELETE",
      .target = "/join-tokens/" + hosts::JoinTokenId(revoked.secret)};
  EXPECT_NOW(c.Ask(revoke, "guest").status == 403);
  EXPECT_NOW(c.Ask(revoke).status == 200);
  EXPECT_NOW(IsRefused(c.TryJoin(host, revoked), "was revoked"));
  c.PowerOff(27h);
  c.AwaitHealthy();
  EXPECT_NOW(IsRefused(c.TryJoin(host, token), "expired at"));
}

SCENARIO(Hosts, ARepeatedRequestGetsItsFirstToken) {
  JoinedCluster c(world);
  const auto create = [&](const char* id) {
    const http::Response response =
        c.Ask({.method = "POST",
               .target = "/join-tokens",
               .headers = {{"Quorate-Request-Id", id}},
               .body = R"({"role": "agent"})"});
    const auto body = json::Parse(response.body).value_or(json::Value());
    return hosts::ParseJoinToken(body["token"].AsString())
        .value_or(hosts::JoinToken());
  };
  const hosts::JoinToken first = create("a");
  REQUIRE_NOW(!first.secret.empty());
  c.PowerOff(1min);
  c.AwaitHealthy();
  EXPECT_NOW(create("a").secret == first.secret);
  EXPECT_NOW(create("b").secret != first.secret);
  c.Join(c.NewHost(), first);
  c.Ask({.method = "DELETE",
         .target = "/join-tokens/" + hosts::JoinTokenId(first.secret)});
  EXPECT_NOW(create("a").secret != first.secret);
}

// Requests that are malformed, too large or not permitted change nothing.
SCENARIO(Hosts, BadRequestsAreRefused) {
  JoinedCluster c(world);
  const auto post = [&](const char* target, std::string body,
                        const char* principal = "admin") {
    return c
        .Ask({.method = "POST", .target = target, .body = std::move(body)},
             principal)
        .status;
  };
  EXPECT_NOW(post("/join-tokens", R"({"role": "agent"})", "guest") == 403);
  for (const char* body :
       {"", "[]", R"({"role": "root"})", R"({"role": "agent", "lifetime": 5})",
        R"({"role": "agent", "lifetime_seconds": 1e18})"}) {
    EXPECT_NOW(post("/join-tokens", body) == 400);
  }
  EXPECT_NOW(post("/join", std::string(20000, ' ')) == 413);
  EXPECT_NOW(post("/join/renew", R"({"name": "host1", "password": ""})") ==
             403);
  const http::Request remove{.method = "DELETE", .target = "/hosts/host1"};
  EXPECT_NOW(c.Ask(remove, "guest").status == 403);
  EXPECT_NOW(
      absl::StrContains(c.Ask(remove).body, "still a member of the log"));
  JoinedHost& host = c.NewHost();
  const hosts::JoinToken token = c.NewToken(Role::kAgent);
  for (const char* name :
       {"", "host1/x", "a,IP:10.0.2.1", "10.0.2.1", "Host"}) {
    host.identity->enrollment.name = name;
    EXPECT_NOW(IsRefused(c.TryJoin(host, token), "a host's name must be"));
  }
  c.AwaitHealthy();
}

// The leader names the ports of a new host that it cannot reach.
SCENARIO(Hosts, TheCheckFindsABlockedPort) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  const hosts::JoinToken token = c.NewToken(Role::kMaster);
  hosts::Joiner::Checked checked;
  const absl::Status status = c.RunWithCorrectClocks(
      host, [&](sim::Process& process, const JoinedHost::Done& done) {
        auto joiner = std::make_shared<hosts::Joiner>(
            process.clock(), sim::ModelTrust(process), token);
        joiner->Check({5051, 8080}, [&checked, done](const auto& result) {
          if (result.ok()) checked = *result;
          done(result.status());
        });
        return joiner;
      });
  EXPECT_NOW(status.ok() && checked.address == host.ip() &&
             checked.agent_connected);
  EXPECT_NOW(checked.blocked_ports == std::vector<uint64_t>{8080});
}

// A reinstalled host gets its name back, but no token takes over a live host.
SCENARIO(Hosts, ANameBelongsToOneHost) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  const hosts::JoinToken token = c.NewToken(Role::kAgent);
  JoinedHost& other = c.NewHost();
  const auto join_as = [&](const std::string& name, JoinedHost& caller) {
    caller.identity = c.NewIdentity(name, caller.ip());
    return c.TryJoin(caller, token);
  };
  EXPECT_NOW(c.TryJoin(host, token).ok());
  EXPECT_NOW(IsRefused(join_as(host.name(), other), "has this name"));
  EXPECT_NOW(IsRefused(join_as(other.name(), host), "has this address"));
  EXPECT_NOW(IsRefused(join_as(host.name(), host), "is connected"));
  EXPECT_NOW(IsRefused(join_as("host1", *c.members().front()), "is a master"));
  other.identity = c.NewIdentity(other.name(), "10.0.2.99");
  EXPECT_NOW(IsRefused(c.TryJoin(other, token), "calls from 10.0.2.3"));

  host.Reinstall();
  c.Join(host, token);
  c.AwaitHealthy();
}

// A host that was removed while it was cut off is shut down when it returns,
// and only a new token admits it again.
SCENARIO(Hosts, ARemovedHostStaysOut) {
  JoinedCluster c(world);
  const hosts::JoinToken token = c.NewToken(Role::kAgent);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  const sim::Process* agent = host.process(JoinedHost::kAgent);
  REQUIRE_NOW(agent != nullptr);
  c.network().Cut(c.members().front()->ip(), host.ip());
  world.RunFor(2min);
  c.Remove(host);
  c.network().ClearAllFaults();
  EXPECT_SOON(
      agent->ended() && absl::StrContains(agent->ended()->message, "gone"),
      3min);
  host.WipeAgent();
  EXPECT_NOW(IsRefused(c.TryJoin(host, token), "was removed after"));
  c.PowerOff(days(60));
  world.RunFor(30s);
  c.AwaitHealthy();
  c.Join(host, c.NewToken(Role::kAgent));
  c.AwaitHealthy();
}

using master::HostOperation;

JoinedHost* LeadingHost(JoinedCluster& c) {
  for (JoinedHost* host : c.Masters()) {
    if (host->master() != nullptr && host->master()->leads()) return host;
  }
  return nullptr;
}

// The newest one, which is empty while no master leads.
HostOperation StoredRemoval(JoinedCluster& c) {
  if (LeadingHost(c) == nullptr) return {};
  const auto all = master::ReadOperations(LeadingHost(c)->master()->registry());
  return all.empty() ? HostOperation() : all.rbegin()->second;
}

bool RemovalHasReached(JoinedCluster& c, int step) {
  const HostOperation removal = StoredRemoval(c);
  return master::HasEnded(removal) ||
         (!removal.steps().empty() && removal.steps(0) >= step);
}

http::Request RemovalOf(const JoinedHost& host) {
  return {.method = "POST",
          .target = "/maintenance/drains",
          .body = R"({"leave": ")" + host.name() + "\"}"};
}

SCENARIO(Hosts, ARemovalGoesOnAfterAFailoverAtEachStep) {
  JoinedCluster c(world);
  c.Add(Role::kMaster);
  JoinedHost& host = c.Add(Role::kMaster);
  c.AwaitHealthy();
  EXPECT_NOW(c.Ask(RemovalOf(host), "guest").status == 403);
  EXPECT_NOW(c.Ask(RemovalOf(host)).status == 200);
  for (int step = 0; step <= HostOperation::REVOKE; ++step) {
    EXPECT_SOON(RemovalHasReached(c, step), 5min);
    JoinedHost* leader = LeadingHost(c);
    REQUIRE_NOW(leader != nullptr);
    leader->process(JoinedHost::kMaster)->Kill();
    leader->StartUnits();
  }
  EXPECT_SOON(master::HasEnded(StoredRemoval(c)), 5min);
  // To a leader whose clock is ahead, the removal looks abandoned.
  if (world.faults().of(sim::Fault::kClockJump) > 0 &&
      absl::StrContains(StoredRemoval(c).error(), "request it again"))
    EXPECT_NOW(c.Ask(RemovalOf(host)).status == 200);
  EXPECT_SOON(StoredRemoval(c).state() == HostOperation::SUCCEEDED, 5min);
  EXPECT_NOW(c.Ask(RemovalOf(host)).status == 404);
  c.Remove(host);
  c.AwaitHealthy();
}

SCENARIO(Hosts, ARemovalCanBeCancelledUntilItChangesALog) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kMaster);
  for (int step = 0; step <= HostOperation::LEAVE_LOGS; ++step) {
    c.AwaitHealthy();
    EXPECT_NOW(c.Ask(RemovalOf(host)).status == 200);
    EXPECT_SOON(RemovalHasReached(c, step), 5min);
    const int status = c.Ask({.method = "DELETE",
                              .target = "/maintenance/drains?operation=" +
                                        master::IdOf(StoredRemoval(c))})
                           .status;
    EXPECT_SOON(master::HasEnded(StoredRemoval(c)), 5min);
    // The last step that can be cancelled may be over when the request arrives.
    if (status == 409 && step >= HostOperation::AWAIT_HOSTS) break;
    // A console that an extra fault has suspended or cut off sends nothing.
    if (status == 503 && StoredRemoval(c).state() == HostOperation::SUCCEEDED)
      break;
    REQUIRE_NOW(StoredRemoval(c).state() == HostOperation::CANCELLED);
    EXPECT_NOW(LeadingHost(c)->master()->registry().deactivations().empty());
  }
  EXPECT_NOW(StoredRemoval(c).state() == HostOperation::SUCCEEDED);
  c.Remove(host);
  c.AwaitHealthy();
}

// The leader refuses a new link from a master that was removed.
SCENARIO(Hosts, ARemovedMasterIsRefused) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kMaster);
  c.Remove(host);
  host.LosePower();
  world.RunFor(1min);
  host.StartUnits();
  const std::string id = hosts::JoinTokenId(c.NewToken(Role::kAgent).secret);
  world.RunFor(30s);
  REQUIRE_NOW(host.master() != nullptr);
  EXPECT_NOW(!host.master()->registry().join_tokens().contains(id));
}

// A removed master stays out after its replacement has taken its name, and
// still learns that it must stop.
SCENARIO(Hosts, ARemovalOutlastsItsName) {
  JoinedCluster c(world);
  const hosts::JoinToken early = c.NewToken(Role::kMaster);
  JoinedHost& old = c.Add(Role::kMaster);
  c.Remove(old);
  old.LosePower();
  JoinedHost& successor = c.NewHost();
  successor.identity = c.NewIdentity(old.name(), successor.ip());
  EXPECT_NOW(c.TryJoin(successor, c.NewToken(Role::kAgent)).ok());
  world.RunFor(1min);
  old.StartUnits();
  const std::string id = hosts::JoinTokenId(c.NewToken(Role::kAgent).secret);
  world.RunFor(30s);
  REQUIRE_NOW(old.master() != nullptr);
  EXPECT_NOW(!old.master()->registry().join_tokens().contains(id));

  const absl::Status renewal = old.Run([&](sim::Process& process,
                                           const JoinedHost::Done& done) {
    const std::shared_ptr<io::Network> tls =
        sim::NewModelTls(process, sim::kOwnAuthorities, /*mutual=*/false);
    auto channel = sim::MakeWith<std::unique_ptr<client::Channel>>(
        tls, hosts::NewLeaderChannel(process.clock(), *tls, early.masters));
    (*channel)->Send(
        hosts::JsonPost("/join/renew",
                        {{"name", json::Value(old.name())},
                         {"password", json::Value(old.identity->Password())}}),
        client::Channel::Retry::kEachInstance,
        [done](const client::Origin& from, const auto& response) {
          done(hosts::BodyOf(from, response).status());
        });
    return channel;
  });
  EXPECT_NOW(absl::IsPermissionDenied(renewal));
  old.identity = c.NewIdentity("another", old.ip());
  EXPECT_NOW(IsRefused(c.TryJoin(old, early), "was removed after"));
  EXPECT_NOW(c.TryJoin(old, c.NewToken(Role::kMaster)).ok());
}

SCENARIO(Hosts, AReleaseBeforeThePreviousOneIsAProblem) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  host.LosePower();
  world.RunFor(5s);
  const auto report = [&](const std::string& release, bool is_problem) {
    const http::Request renewal = hosts::JsonPost(
        "/join/renew", {{"name", json::Value(host.name())},
                        {"password", json::Value(host.identity->Password())},
                        {"release", json::Value(release)}});
    EXPECT_NOW(c.Ask(renewal).status == 200);
    const http::Response list = c.Ask({.target = "/ui/problems?fresh=true"});
    EXPECT_NOW(list.status == 200);
    for (const char* text : {"release_too_old", "stop Quorate on all hosts"})
      EXPECT_NOW(absl::StrContains(list.body, text) == is_problem);
  };
  report("3.5.0", /*is_problem=*/false);
  report("3.4.1", /*is_problem=*/true);
  report("", /*is_problem=*/true);
  host.StartUnits();
  EXPECT_SOON(host.registered(), 3min);
  world.RunFor(1min);
  EXPECT_NOW(!absl::StrContains(
      c.Ask({.target = "/ui/problems?fresh=true"}).body, "release_too_old"));
}

// An agent outlives all the masters that it was started with.
SCENARIO(Hosts, AnAgentFollowsTheMasters) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  const sim::Process* agent = host.process(JoinedHost::kAgent);
  c.Add(Role::kMaster);
  c.Add(Role::kMaster);
  for (JoinedHost* old : c.Masters()) {
    c.Add(Role::kMaster);
    c.Remove(*old);
    old->LosePower();
    c.AwaitHealthy();
  }
  EXPECT_NOW(host.process(JoinedHost::kAgent) == agent);
  c.PowerOff(1min);
  c.AwaitHealthy();
}

// A new master gets the logins as they are now, also if a shared file has been
// spoiled since, and that file does not stop the renewals.
SCENARIO(Hosts, ANewMasterGetsTheCurrentFiles) {
  JoinedCluster c(world);
  JoinedHost& founder = *c.members().front();
  c.AddLogin("alice");
  const std::string logins = sim::HostFile(founder, "users/credentials.json");
  EXPECT_NOW(
      founder.Install({{"master/certificate_lifetime_seconds", "soon"}}).ok());
  EXPECT_NOW(sim::HostFile(c.Add(Role::kMaster), "users/credentials.json") ==
             logins);
  c.PowerOff(days(100));
  c.AwaitHealthy();
}

// Certificates are renewed for three years without a restart, and again after
// the cluster was off for a year.
SCENARIO(Hosts, CertificatesAreRenewedForYears) {
  JoinedCluster c(world);
  c.Add(Role::kMaster);
  c.Add(Role::kMaster);
  JoinedHost& host = c.Add(Role::kAgent);
  const sim::Process* agent = host.process(JoinedHost::kAgent);
  for (int month = 0; month < 39; ++month) {
    c.Sleep(days(29));
    EXPECT_NOW(host.CertificateRemaining() > 0s);
    c.AwaitHealthy();
  }
  EXPECT_NOW(host.process(JoinedHost::kAgent) == agent);
  c.PowerOff(days(365));
  EXPECT_NOW(host.CertificateRemaining() < 0s);
  c.AwaitHealthy();
}

// Swarm.Hosts: in each round, up to a year passes, and then a host joins and
// another may be removed, under faults and while certificates are due. A round
// may also replace the keys, begin with the loss of all masters but one, or end
// with the loss of all. Most runs interrupt their commands.

sim::Plan DrawHostPlan(uint64_t seed) {
  io::SeededRandom random(seed);
  sim::Plan plan;
  plan.Add({"rounds", sim::Plan::Kind::kSize, 4 + random.Below(5), 1, 100});
  plan.Add({"fault-phase-ms", sim::Plan::Kind::kTime,
            5000 + random.Below(30000), 0, 300000});
  sim::FaultInjector::Draw(random, plan);
  sim::FaultInjector::DrawRestarts(random, plan);
  plan.Add({"key-rotations", sim::Plan::Kind::kSize, random.Below(3), 0, 3});
  plan.Add({"lost-majorities", sim::Plan::Kind::kSize, random.Below(3), 0, 3});
  plan.Add({"setting-changes", sim::Plan::Kind::kSize, random.Below(3), 0, 3});
  plan.Add({"address-changes", sim::Plan::Kind::kSize, random.Below(3), 0, 3});
  plan.Add({"split-recoveries", sim::Plan::Kind::kSize, random.Below(2), 0, 3});
  plan.Add(
      {"leaves-in-rotations", sim::Plan::Kind::kSize, random.Below(3), 0, 3});
  plan.Add(
      {"interruptions", sim::Plan::Kind::kSize, random.Below(4) > 0, 0, 1});
  plan.Add({"restores", sim::Plan::Kind::kSize, random.Below(2), 0, 3});
  return plan;
}

// The faults of processes strike one of the host's units.
sim::FaultInjector::Victim HostVictim(JoinedHost* host, io::Random& random) {
  const auto unit =
      static_cast<JoinedHost::Unit>(1 + random.Below(JoinedHost::kUnits - 1));
  return {.host = host,
          .process =
              [host, unit] {
                return host->process(
                    host->process(unit) == nullptr ? JoinedHost::kIdle : unit);
              },
          .start = [host] { host->StartUnits(); }};
}

// A former master that cannot reach the survivor may see a majority of the old
// generation, so the operator goes on until all are of one generation.
void RejoinAll(JoinedCluster& c) {
  c.Repeat("the former masters join again", [&c] {
    std::set<std::string> generations;
    for (JoinedHost* host : c.Masters()) {
      RecoverOn(c, *host, /*may_force=*/false);
      generations.insert(GenerationOn(*host));
    }
    return generations.size() == 1 && !generations.contains("")
               ? absl::OkStatus()
               : absl::UnavailableError("their generations differ");
  });
}

// All masters but one lose power, or are cut off. They return after the
// recovery, and have yet to join again.
void LoseMajority(sim::World& world, const sim::Plan& plan, JoinedCluster& c,
                  io::Random& random) {
  const uint64_t chance = plan.at("split-recoveries");
  const bool splits = chance > 0 && random.Below(3) < chance;
  while (splits && c.Masters().size() < 3 && !world.failure())
    c.Add(Role::kMaster);
  if (splits && c.Masters().size() == c.members().size()) c.Add(Role::kAgent);
  c.AwaitHealthy();
  std::vector<JoinedHost*> lost = c.Masters();
  JoinedHost* const survivor = lost[random.Below(lost.size())];
  if (splits && !world.failure()) {
    return RecoverInPartition(
        world, c, *survivor,
        **std::ranges::find(c.members(), Role::kAgent, &JoinedHost::role));
  }
  std::erase(lost, survivor);
  for (JoinedHost* host : lost) host->LosePower();
  RecoverOn(c, *survivor, /*may_force=*/true);
  for (JoinedHost* host : lost) host->StartUnits();
}

// Returns the host that it has removed, or null.
JoinedHost* RunHostRound(sim::World& world, const sim::Plan& plan,
                         JoinedCluster& c, io::Random& random) {
  // These two knobs give the chance of a round, in thirds.
  const bool rotates = random.Below(3) < plan.at("key-rotations");
  const bool recovers = random.Below(3) < plan.at("lost-majorities");
  if (recovers) LoseMajority(world, plan, c, random);
  std::optional<MovedHost> moved;
  if (const uint64_t chance = plan.at("address-changes");
      chance > 0 && !recovers && random.Below(3) < chance) {
    c.AwaitHealthy();
    moved = MoveHost(c, *c.members()[random.Below(c.members().size())]);
  }
  const uint64_t leaves = plan.at("leaves-in-rotations");
  JoinedHost* const early =
      rotates && !recovers && !moved && leaves > 0 && random.Below(3) < leaves
          ? &c.Add(Role::kMaster)
          : nullptr;
  JoinedHost& joining = c.NewHost();
  sim::FaultInjector injector(world, c.network(), plan);
  for (JoinedHost* host : c.members()) injector.Add(HostVictim(host, random));
  injector.Add(HostVictim(&joining, random));
  c.network().SetOptions(sim::FaultInjector::NetworkOf(plan));
  injector.Begin();
  const std::chrono::milliseconds phase(plan.at("fault-phase-ms"));
  const io::Instant end = world.now() + phase;
  world.After(phase, "faults end", [&c, &injector] {
    c.network().SetOptions({});
    injector.End();
  });
  world.RunFor(random.Between(0s, phase / 2));
  if (recovers) RejoinAll(c);
  if (moved) Readdress(c, *moved);
  if (random.Below(3) < plan.at("setting-changes"))
    BeginRandomChange(c, random);
  const auto leave = [&] {
    if (early == nullptr) return;
    world.RunFor(random.Between(0s, 30s));
    c.Remove(*early);
  };
  const hosts::Files former_keys =
      rotates ? RotateKeys(c, leave) : hosts::Files();
  if (early != nullptr) ExpectKeysWithheld(world, c, *early);
  c.Join(joining,
         c.NewToken(random.Below(3) == 0 ? Role::kAgent : Role::kMaster));
  JoinedHost* leaving = c.members()[random.Below(c.members().size())];
  // Every host's list then has a master that remains.
  if (leaving->role == Role::kMaster && c.Masters().size() < 3)
    leaving = nullptr;
  if (leaving != nullptr)
    random.Below(2) == 0 ? c.Remove(*leaving) : c.Leave(*leaving);
  world.RunFor(std::max<io::Duration>(end - world.now(), 0s) + 1s);
  injector.AwaitDisks();
  if (plan.at("setting-changes") > 0) AwaitSettings(world, c);
  c.AwaitHealthy();
  if (rotates) ExpectKeysReplaced(world, c, former_keys);
  if (early != nullptr) early->LosePower();
  return leaving;
}

void RunHostSwarm(sim::World& world, const sim::Plan& plan) {
  JoinedCluster c(world, plan.at("interruptions") > 0);
  const auto random = world.NewRandom(kScenarioStream);
  JoinedHost* removed = nullptr;
  for (uint64_t round = 0; round < plan.at("rounds") && !world.failure();
       ++round) {
    const days absence(1 + random->Below(365));
    random->Below(2) == 0 ? c.Sleep(absence) : c.PowerOff(absence);
    // A removed host runs for one more round.
    JoinedHost* const earlier =
        std::exchange(removed, RunHostRound(world, plan, c, *random));
    if (earlier != nullptr) earlier->LosePower();
    if (random->Below(3) >= plan.at("restores")) continue;
    const bool agents_are_lost = random->Below(2) == 0;
    LoseAndRestore(world, c, agents_are_lost);
  }
  if (!world.failure()) ExpectTunnels(world, c);
}

const Registration host_swarm({"Swarm.Hosts", nullptr, DrawHostPlan,
                               RunHostSwarm});

}  // namespace

}  // namespace quorate::scenarios
