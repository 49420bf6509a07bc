// A cluster loses masters: it recovers from a lost majority, and replaces the
// keys that a removed master knew.

#include "scenarios/security/key_scenarios.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/auth/ticket_guard.h"
#include "core/base/crypto/secret.h"
#include "core/coordination/registry/registrar.h"
#include "core/hosts/calls.h"
#include "core/hosts/key_plan.h"
#include "core/hosts/recovery_relay.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/security/auth/key_file.h"
#include "scenarios/scenario.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::scenarios {
namespace {

using hosts::Role;
using sim::CommandExit;
using sim::HostFile;
using sim::JoinedCluster;
using sim::JoinedHost;
using sim::SendFrom;

constexpr size_t kLogins = 7;  // Those of `mesos init`, and the guest.
constexpr char kReplicaSecrets[] = "master/replica_credential.json";

json::Value JsonOf(const std::string& text) {
  return json::Parse(text).value_or(json::Value());
}

// Repeats the request until it succeeds with `wanted` in the answer.
void AwaitAnswer(JoinedCluster& c, const http::Request& request,
                 const std::string& wanted = "") {
  c.Repeat(absl::StrCat(request.method, " ", request.target, " ", wanted), [&] {
    const http::Response response = c.Ask(request);
    return response.status / 100 == 2 &&
                   absl::StrContains(response.body, wanted)
               ? absl::OkStatus()
               : absl::UnavailableError(response.body);
  });
}

void StoreMarker(JoinedCluster& c, const std::string& name) {
  AwaitAnswer(
      c, {.method = "PUT", .target = "/secrets/test/" + name, .body = "x"});
}

bool HasMarker(JoinedHost& host, const std::string& name) {
  return host.master() != nullptr &&
         host.master()->registry().secrets().contains("test/" + name);
}

bool HostLeads(JoinedHost* host) {
  return host->master() != nullptr && host->master()->leads();
}

hosts::Files SharedFilesOf(JoinedHost& host) {
  return hosts::DecodeFiles(JsonOf(HostFile(host, hosts::kSharedFile))).value();
}

std::vector<JoinedHost*> GrowToThreeMasters(JoinedCluster& c) {
  c.Add(Role::kMaster);
  c.Add(Role::kMaster);
  c.Add(Role::kAgent);
  c.AwaitHealthy();
  return c.Masters();
}

bool RecoverySays(JoinedHost& host, const std::string& line,
                  const char* words) {
  return absl::StrContains(host.Mesos(line).output, words);
}

void Separate(JoinedCluster& c, JoinedHost& one, JoinedHost& other) {
  c.network().Cut(one.ip(), other.ip());
  c.network().Cut(other.ip(), one.ip());
}

// Returns the error with which `master` answers a Marathon on `host`.
std::string AnswerToMarathon(JoinedHost& host, const JoinedHost& master) {
  http::Request request = hosts::JsonPost("/api/v1/scheduler", {});
  const std::string secret = HostFile(host, "marathon/secret");
  request.headers.Set("Authorization",
                      crypto::BasicAuthorization(
                          {"marathon", secret.substr(0, secret.find('\n'))}));
  return SendFrom(host, master, request).status().ToString();
}

bool HasRetired(JoinedHost& host, const hosts::Files& former) {
  const auto has = [&host](const char* path, absl::string_view text) {
    return absl::StrContains(HostFile(host, path), text);
  };
  if (has(hosts::kAuthorityFile, former.at(hosts::kAuthorityFile)))
    return false;
  if (host.role == Role::kAgent) return true;
  const json::Value replicas = JsonOf(former.at(kReplicaSecrets));
  const json::Value logins = JsonOf(HostFile(host, "users/credentials.json"));
  const auto is_kept = [&](const char* path) {
    return HostFile(host, path).starts_with(former.at(path));
  };
  return !has(kReplicaSecrets,
              replicas["credentials"].items()[0]["secret"].AsString()) &&
         logins["credentials"].items().size() == kLogins &&
         !is_kept(hosts::kAuthorityKeyFile) && !is_kept("marathon/secret") &&
         !is_kept("master/secrets.key");
}

SCENARIO(Recover, ASurvivorGoesOnAndTheOthersRejoin) {
  JoinedCluster c(world);
  const auto masters = GrowToThreeMasters(c);
  StoreMarker(c, "kept");
  JoinedHost& survivor = *masters[2];
  EXPECT_SOON(HasMarker(survivor, "kept"), 3min);
  masters[0]->LosePower();
  EXPECT_NOW(RecoverySays(survivor, "recover --yes", "nothing was changed"));
  masters[1]->LosePower();
  EXPECT_NOW(RecoverySays(survivor, "recover", "has 1 of 3 members"));
  RecoverOn(c, survivor, /*may_force=*/true);
  StoreMarker(c, "new");
  masters[0]->StartUnits();
  masters[1]->StartUnits();
  for (JoinedHost* host : masters) RecoverOn(c, *host, /*may_force=*/false);
  c.AwaitHealthy();
  survivor.LosePower();
  StoreMarker(c, "last");
  EXPECT_NOW(HasMarker(*masters[0], "kept") && HasMarker(*masters[0], "new"));
}

// While C is down, A and B elect a leader. B returns to a snapshot, and elects
// one with C instead. No user's change is lost, and A has another history.
SCENARIO(Recover, AMasterWithAnotherHistoryRejoins) {
  JoinedCluster c(world);
  const auto masters = GrowToThreeMasters(c);
  StoreMarker(c, "kept");
  const auto run_only = [&](const std::vector<JoinedHost*>& hosts) {
    for (JoinedHost* host : hosts) host->StartUnits();
    world.RunFor(10s);
  };
  world.RunFor(10s);
  // The fourth host stays off, so it witnesses neither election.
  for (JoinedHost* host : c.members()) host->LosePower();
  const auto disk = sim::FileSystem::Copy(*masters[1]->files().root());
  run_only({masters[0], masters[1]});
  for (JoinedHost* host : masters) host->LosePower();
  masters[1]->files().Replace(disk);
  run_only({masters[1], masters[2]});
  REQUIRE_SOON(std::ranges::any_of(masters, HostLeads), 1min);
  run_only(c.members());

  // A may also have noticed B's revert, which leaves no majority. A refusal
  // then names the host on which to begin.
  for (JoinedHost* host : masters) {
    const absl::Status status = host->Mesos("recover --yes").status;
    EXPECT_NOW(status.ok() ||
               absl::StrContains(status.message(), "there first"));
  }
  for (JoinedHost* host : masters) RecoverOn(c, *host, /*may_force=*/false);
  c.AwaitHealthy();
  masters[1]->LosePower();
  StoreMarker(c, "last");
  EXPECT_NOW(HasMarker(*masters[0], "kept"));
}

// Two former masters return together and elect a leader. They reach the agent,
// whose renewer has missed the recovery, but at first not the survivor.
SCENARIO(Recover, AnOldMajorityGetsNoAgentAndYields) {
  JoinedCluster c(world);
  auto old = GrowToThreeMasters(c);
  JoinedHost& survivor = *old.back();
  JoinedHost& agent = *c.members().back();
  old.pop_back();
  StoreMarker(c, "kept");
  for (JoinedHost* host : old) host->LosePower();
  RecoverOn(c, survivor, /*may_force=*/true);
  StoreMarker(c, "new");
  world.RunFor(2min);
  EXPECT_SOON(agent.registered(), 3min);
  for (JoinedHost* host : c.members()) {
    if (host != &survivor) Separate(c, *host, survivor);
  }
  world.RunFor(10s);
  // Even an agent that looks for the old masters does not follow them.
  hosts::Files files = hosts::ListFiles(
      {{old[0]->ip(), hosts::kMasterPort}, {old[1]->ip(), hosts::kMasterPort}});
  files[hosts::kRecoveryFile] = "";
  EXPECT_NOW(agent.Install(files).ok());
  agent.LosePower();
  for (JoinedHost* host : c.members()) host->StartUnits();
  EXPECT_SOON(std::ranges::any_of(old, HostLeads), 3min);
  StoreMarker(c, "lost");
  EXPECT_NOW(!world.RunUntil([&] { return agent.registered(); }, 2min));

  c.network().ClearAllFaults();
  EXPECT_SOON(std::ranges::none_of(old, HostLeads), 3min);
  EXPECT_SOON(agent.registered(), 5min);
  EXPECT_NOW(
      absl::StrContains(AnswerToMarathon(*old[0], survivor), "mesos recover"));
  EXPECT_NOW(!absl::StrContains(AnswerToMarathon(survivor, survivor),
                                "mesos recover"));
  for (JoinedHost* host : old) RecoverOn(c, *host, /*may_force=*/false);
  c.AwaitHealthy();
  for (JoinedHost* host : c.Masters())
    EXPECT_NOW(HasMarker(*host, "new") && !HasMarker(*host, "lost"));
}

SCENARIO(Recover, AnAgentBetweenTheSidesPreventsOrEndsASplit) {
  JoinedCluster c(world);
  const auto masters = GrowToThreeMasters(c);
  JoinedHost& agent = *c.members().back();
  for (const JoinedHost* master : masters) {
    const auto forged =
        SendFrom(agent, *master,
                 hosts::JsonPost("/join/recovery",
                                 {{"recovery", json::Value("4000000000 00")}}));
    EXPECT_NOW(absl::IsUnauthenticated(forged.status()));
  }
  RecoverInPartition(world, c, *masters[2], agent);
  for (JoinedHost* host : masters) RecoverOn(c, *host, /*may_force=*/false);
  c.AwaitHealthy();
  EXPECT_SOON(HostFile(agent, hosts::kRecoveryFile).empty(), 3min);
}

// No link tells these two of the new generation, because they were removed and
// their keys are void. They must stop all the same, first on the word of an
// agent that has restarted meanwhile, and cannot be recovered.
SCENARIO(Recover, ARemovedMajorityLearnsThatItMustStop) {
  JoinedCluster c(world);
  auto old = GrowToThreeMasters(c);
  JoinedHost& survivor = *old.back();
  old.pop_back();
  for (JoinedHost* host : old) host->LosePower();
  RecoverOn(c, survivor, /*may_force=*/true);
  for (JoinedHost* host : old) c.Remove(*host, /*may_split=*/true);
  ExpectKeysReplaced(world, c, RotateKeys(c));
  JoinedHost& agent = *c.members().back();
  agent.LosePower();
  Separate(c, agent, survivor);
  for (JoinedHost* host : old) {
    Separate(c, *host, survivor);
    host->StartUnits();
  }
  EXPECT_SOON(std::ranges::any_of(old, HostLeads), 3min);
  world.RunFor(30s);
  agent.StartUnits();
  EXPECT_SOON(std::ranges::none_of(old, HostLeads), 3min);
  c.network().ClearAllFaults();
  for (JoinedHost* host : old) EXPECT_SOON(host->knows_its_removal(), 3min);
  old[1]->LosePower();
  EXPECT_NOW(
      RecoverySays(*old[0], "recover --yes", "was removed from its cluster"));
  c.AwaitHealthy();
}

// Each survivor is lost soon after its recovery, and the next one knows nothing
// of that. The agent has seen them all.
SCENARIO(Recover, TheLatestRecoveryGetsTheAgents) {
  JoinedCluster c(world);
  auto masters = GrowToThreeMasters(c);
  JoinedHost& agent = *c.members().back();
  const hosts::Files list = {
      {hosts::kMastersFile, HostFile(agent, hosts::kMastersFile)}};
  for (JoinedHost* host : masters) host->LosePower();
  std::ranges::reverse(masters);
  for (JoinedHost* host : masters) {
    EXPECT_NOW(agent.Install(list).ok());
    agent.LosePower();
    agent.StartUnits();
    host->StartUnits();
    EXPECT_NOW(RecoverySays(*host, "recover", "deposes them"));
    RecoverOn(c, *host, /*may_force=*/true);
    // Generations follow the clock; the manual has the remedy for a wrong one.
    if (world.faults().of(sim::Fault::kClockJump) > 0) return;
    EXPECT_SOON(agent.registered(), 3min);
    host->LosePower();
    world.RunFor(20s);
  }
}

SCENARIO(Keys, AReplacementAndAChangeOfSettingsTakeTurns) {
  JoinedCluster c(world);
  const hosts::Files former = SharedFilesOf(*GrowToThreeMasters(c).front());
  StoreMarker(c, "kept");
  http::Request change{.method = "POST",
                       .target = "/ui/settings",
                       .body = R"({"set": {"master.cluster": "blue"}})"};
  AwaitAnswer(c, change);
  AwaitAnswer(c, {.method = "POST", .target = "/ui/keys"});
  AwaitAnswer(c, {.target = "/ui/keys"}, "switching");
  EXPECT_NOW(absl::StrContains(c.Ask({.target = "/ui/settings"}).body,
                               R"("state":"done")"));
  change.body = R"({"set": {"master.cluster": "green"}})";
  EXPECT_NOW(absl::StrContains(c.Ask(change).body, "keys are being replaced"));
  ExpectKeysReplaced(world, c, former);
  AwaitAnswer(c, change);
}

SCENARIO(Keys, ARemovedMasterStopsReadingAndNothingRestarts) {
  JoinedCluster c(world);
  GrowToThreeMasters(c);
  JoinedHost& removed = c.Add(Role::kMaster);
  c.Remove(removed);
  c.AwaitHealthy();
  const hosts::JoinToken token = c.NewToken(Role::kMaster);
  const auto masters = c.Masters();
  const auto leader = std::ranges::find_if(masters, HostLeads);
  REQUIRE_NOW(leader != masters.end());
  const uint64_t epoch = (*leader)->master()->epoch();
  AwaitAnswer(c, {.target = "/ui/keys"}, R"("removed_holders":["host5"])");
  EXPECT_NOW(c.Ask({.method = "POST", .target = "/ui/keys"}, "guest").status ==
             403);
  const hosts::Files former = RotateKeys(c);
  ExpectKeysReplaced(world, c, former);
  EXPECT_NOW(HostLeads(*leader) && (*leader)->master()->epoch() == epoch);
  AwaitAnswer(c, {.target = "/ui/keys"}, R"("removed_holders":[])");
  StoreMarker(c, "later");
  world.RunFor(30s);
  EXPECT_NOW(removed.master() != nullptr && !HasMarker(removed, "later"));
  EXPECT_NOW(SharedFilesOf(removed) == former);
  EXPECT_NOW(absl::StrContains(AnswerToMarathon(removed, **leader), "401"));
  EXPECT_NOW(!c.TryJoin(c.NewHost(), token).ok());
  c.Add(Role::kMaster);
  ExpectKeysReplaced(world, c, former);
}

// The master that returns is needed for a majority, so no leader can help it.
SCENARIO(Keys, HostsThatWereOffFollowWithoutALeader) {
  JoinedCluster c(world);
  const auto masters = GrowToThreeMasters(c);
  JoinedHost& agent = *c.members().back();
  StoreMarker(c, "kept");
  agent.LosePower();
  masters[2]->LosePower();
  hosts::Files former;
  for (int i = 0; i < hosts::kMaxMissedRotations; ++i) former = RotateKeys(c);
  masters[0]->LosePower();
  c.PowerOff(std::chrono::days(100));
  agent.StartUnits();
  masters[2]->StartUnits();
  EXPECT_SOON(agent.registered(), 5min);
  masters[0]->StartUnits();
  ExpectKeysReplaced(world, c, former);
}

SCENARIO(Keys, AFormerLeadersTicketKeyExpires) {
  JoinedCluster c(world);
  sim::Process* const process = c.NewHost().process(JoinedHost::kIdle);
  REQUIRE_NOW(process != nullptr);
  const auth::Config config;
  auth::Settings settings(config);
  agent::TicketGuard guard(*process, settings);
  const auto admits = [&](const wire::SubscribeToTokens& leader) {
    http::Request request;
    request.headers.Set(
        "Authorization",
        "Bearer " +
            auth::SignTicket(leader.ticket_key(),
                             {.principal = "admin",
                              .granted = true,
                              .expires = process->clock().Now() + 1min}));
    return guard.Authenticate(request).ok();
  };
  wire::SubscribeToTokens former;
  wire::SubscribeToTokens current;
  guard.Describe(former);
  guard.Describe(current);
  EXPECT_NOW(admits(former) && admits(current));
  world.RunFor(auth::kTicketLifetime + 1min);
  EXPECT_NOW(!admits(former) && admits(current));
}

SCENARIO(Keys, AReplacementOutlastsPowerCutsAndARemoval) {
  JoinedCluster c(world);
  JoinedHost& removed = *GrowToThreeMasters(c).back();
  StoreMarker(c, "kept");
  AwaitAnswer(c, {.method = "POST", .target = "/ui/keys"});
  EXPECT_NOW(c.Ask({.method = "POST",
                    .target = "/join-tokens",
                    .body = R"({"role": "agent"})"})
                 .status == 409);
  const auto random = world.NewRandom(kScenarioStream);
  for (const char* step : {"distributing", "switching"}) {
    AwaitAnswer(c, {.target = "/ui/keys"}, step);
    world.RunFor(random->Between(0s, 5s));
    c.PowerOff(1s);
  }
  EXPECT_SOON(!HostFile(removed, hosts::kChainFile).empty(), 5min);
  c.Remove(removed);
  AwaitAnswer(c, {.target = "/ui/keys"}, R"("running":false)");
  ExpectKeysReplaced(world, c, SharedFilesOf(removed));
}

}  // namespace

hosts::Files RotateKeys(JoinedCluster& c,
                        const std::function<void()>& meanwhile) {
  if (c.Masters().empty()) return {};  // The founding has failed.
  hosts::Files former = SharedFilesOf(*c.Masters().front());
  StoreMarker(c, "kept");
  AwaitAnswer(c, {.method = "POST", .target = "/ui/keys"});
  meanwhile();
  AwaitAnswer(c, {.target = "/ui/keys"}, R"("running":false)");
  return former;
}

void ExpectKeysWithheld(sim::World& world, JoinedCluster& c,
                        JoinedHost& removed) {
  constexpr char kKeyFile[] = "master/secrets.key";
  if (world.failure() || !absl::StrContains(c.Ask({.target = "/ui/keys"}).body,
                                            R"("removed_holders":[])"))
    return;
  const std::string keys = HostFile(*c.Masters().front(), kKeyFile);
  const std::string newest = auth::ParseKeyFile(keys).value().front();
  const auto known = auth::ParseKeyFile(HostFile(removed, kKeyFile)).value();
  EXPECT_NOW(std::ranges::count(known, newest) == 0);
}

void ExpectKeysReplaced(sim::World& world, JoinedCluster& c,
                        const hosts::Files& former) {
  if (world.failure()) return;
  for (JoinedHost* host : c.members())
    EXPECT_SOON(HasRetired(*host, former), 5min);
  world.RunFor(5s);
  c.AwaitHealthy();
  AwaitAnswer(c, {.target = "/secrets"}, "kept");
  EXPECT_NOW(c.Ask({.method = "POST", .target = "/secrets"}).body ==
             R"({"rekeyed":0,"remaining":0})");
}

std::string GenerationOn(JoinedHost& host) {
  const auto body =
      SendFrom(host, host, {.target = "/join/authority?key_version=0"});
  return body.ok() ? absl::StrCat(JsonOf(*body)["generation"].AsInt()) : "";
}

void RecoverInPartition(sim::World& world, JoinedCluster& c,
                        JoinedHost& survivor, JoinedHost& agent) {
  std::vector<JoinedHost*> old = c.Masters();
  std::erase(old, &survivor);
  const auto old_side_leads = [&] {
    return std::ranges::any_of(old, HostLeads);
  };
  for (JoinedHost* host : old) Separate(c, *host, survivor);
  world.RunFor(45s);
  EXPECT_SOON(old_side_leads() && agent.registered(), 3min);
  if (survivor.Mesos("recover --yes").status.ok())
    return world.Fail("a recovery has deposed a leader that an agent follows");
  // Through a removed master that still follows the leader, the survivor would
  // learn that the log works, and rightly give way.
  for (const auto& host : c.hosts()) {
    if (host.get() != &survivor) Separate(c, *host, survivor);
  }
  if (!RecoverOn(c, survivor, /*may_force=*/true))
    return c.network().ClearAllFaults();
  EXPECT_SOON(HostLeads(&survivor) && old_side_leads(), 3min);
  c.network().ClearFaults(agent.ip(), survivor.ip());
  c.network().ClearFaults(survivor.ip(), agent.ip());
  EXPECT_SOON(!old_side_leads(), 3min);
  world.RunFor(10s);
  if (world.RunUntil(old_side_leads, 30s))
    return world.Fail(
        "former masters lead, although an agent reaches both sides");
  EXPECT_SOON(agent.registered(), 5min);
  c.network().ClearAllFaults();
}

bool RecoverOn(JoinedCluster& c, JoinedHost& host, bool may_force) {
  bool lacks_state = false;
  c.Repeat("mesos recover on " + host.name(), [&] {
    CommandExit exit = c.Attempt(host, "recover");
    if (absl::StrContains(exit.output, "add --yes") &&
        (may_force || !absl::StrContains(exit.output, "are given up")))
      exit = c.Attempt(host, "recover --yes");
    lacks_state = absl::StrContains(exit.output, "lacks the snapshot");
    if (lacks_state) return absl::OkStatus();
    // Hosts that are cut off from this one are no reason to repeat it.
    return absl::StrContains(exit.output, " is a master.") ? absl::OkStatus()
                                                           : exit.status;
  });
  return !lacks_state;
}

}  // namespace quorate::scenarios
