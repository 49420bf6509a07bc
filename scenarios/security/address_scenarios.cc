// Hosts that get new addresses.

#include "scenarios/security/address_scenarios.h"

#include <memory>
#include <ranges>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/hosts/address_change.h"
#include "scenarios/scenario.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::scenarios {
namespace {

using hosts::Role;
using sim::JoinedCluster;
using sim::JoinedHost;
using MasterAddresses = std::vector<io::Endpoint>;

MasterAddresses StoredMastersOf(JoinedHost& host) {
  return hosts::ParseEndpoints(sim::HostFile(host, hosts::kMastersFile))
      .value();
}

// The first request of `mesos hosts readdress`, which may name any address.
absl::Status AskForAddress(JoinedHost& host, const std::string& ip,
                           const MasterAddresses& masters) {
  return host.Run([&](sim::Process& process, const JoinedHost::Done& done) {
    const std::shared_ptr<io::Network> tls =
        sim::NewModelTls(process, sim::kOwnAuthorities, /*mutual=*/false);
    auto change = sim::MakeWith<hosts::AddressChange>(
        tls, process.clock(), *tls, *host.identity, Role::kAgent, ip, masters);
    change->Ask([done](const auto& grant) { done(grant.status()); });
    return change;
  });
}

void FinishReaddress(JoinedCluster& c, const MovedHost& moved,
                     const std::string& flags) {
  JoinedHost& host = *moved.host;
  c.Finish(host, "hosts readdress" + flags);
  host.identity->enrollment.ip = host.ip();
  host.role = moved.role;
  c.Repeat(host.name() + " is known at its address", [&] {
    if (!host.registered()) return absl::UnavailableError("its agent is away");
    if (host.agent()->id() != moved.agent_id)
      host.world().Fail("an agent has lost its id at a new address");
    return absl::OkStatus();
  });
}

// The masters find each other after a restart, although none is left at an
// address in their flags.
SCENARIO(Hosts, EachHostMovesInTurn) {
  JoinedCluster c(world);
  for (const Role role : {Role::kAgent, Role::kMaster, Role::kMaster}) {
    c.Add(role);
    c.AwaitHealthy();
    for (JoinedHost* host : std::vector(c.members())) {
      Readdress(c, MoveHost(c, *host));
      c.AwaitHealthy();
    }
  }
  c.PowerOff(1min);
  c.AwaitHealthy();
  EXPECT_NOW(absl::StrContains(c.Ask({.target = "/hosts"}).body,
                               R"("former_ips":["10.0.2.1",)"));
  EXPECT_NOW(c.Ask({.target = "/maintenance/drains?agent_id=host1"}).status ==
             200);
}

SCENARIO(Hosts, AMaintenanceWindowFollowsItsHost) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  const auto machines = [](const std::string& ip) {
    return absl::StrCat(R"("machine_ids":[{"hostname":")", ip, R"("}])");
  };
  const std::string schedule = absl::StrCat(
      R"({"windows":[{)", machines(host.ip()),
      R"(,"unavailability":{"start":{"nanoseconds":4000000000000000000}}}]})");
  const std::string target = "/maintenance/schedule";
  EXPECT_NOW(
      c.Ask({.method = "POST", .target = target, .body = schedule}).status ==
      200);
  const MovedHost moved = MoveHost(c, host);
  Readdress(c, moved);
  c.Repeat("the window has the new address", [&] {
    const std::string body = c.Ask({.target = target}).body;
    return absl::StrContains(body, machines(moved.host->ip()))
               ? absl::OkStatus()
               : absl::UnavailableError(body);
  });
}

SCENARIO(Hosts, AllMastersMoveAtOnce) {
  JoinedCluster c(world);
  c.Add(Role::kMaster);
  c.Add(Role::kMaster);
  c.AwaitHealthy();
  std::vector<MovedHost> all;
  std::vector<std::string> ips;
  for (JoinedHost* host : c.Masters()) {
    all.push_back(MoveHost(c, *host));
    ips.push_back(all.back().host->ip());
  }
  const std::string flags = " --masters=" + absl::StrJoin(ips, ",");
  // The first one takes its address, and then waits in vain for a majority.
  EXPECT_NOW(
      !c.Attempt(*all.front().host, "hosts readdress" + flags).status.ok());
  for (const MovedHost& each : std::views::reverse(all))
    FinishReaddress(c, each, flags);
  c.AwaitHealthy();
}

SCENARIO(Hosts, AnAddressIsNotTakenFromAnother) {
  JoinedCluster c(world);
  JoinedHost& founder = *c.members().front();
  JoinedHost& host = c.Add(Role::kAgent);
  c.AwaitHealthy();
  const auto ask = [&](JoinedHost& caller, const std::string& ip) {
    return AskForAddress(caller, ip, StoredMastersOf(founder));
  };
  JoinedHost& copy = c.Copy(host);
  EXPECT_NOW(absl::IsAborted(ask(copy, copy.ip())));
  EXPECT_NOW(absl::StrContains(ask(host, "10.0.2.99").message(), "calls from"));
  EXPECT_NOW(absl::StrContains(ask(host, "soon").message(), "IPv4"));
  EXPECT_NOW(
      absl::StrContains(ask(founder, host.ip()).message(), "has the address"));
  c.AwaitHealthy();
  c.Remove(host);
  EXPECT_NOW(absl::IsPermissionDenied(ask(copy, copy.ip())));
}

}  // namespace

MovedHost MoveHost(JoinedCluster& c, JoinedHost& host) {
  const Role role = *host.role;
  const std::string id = host.agent() == nullptr ? "" : host.agent()->id();
  return {&c.Relocate(host), role, id};
}

void Readdress(JoinedCluster& c, const MovedHost& moved) {
  JoinedHost& host = *moved.host;
  FinishReaddress(c, moved, "");
  if (moved.role != Role::kMaster || c.Masters().size() > 1) return;
  for (JoinedHost* other : c.members()) {
    if (other != &host)
      c.Finish(*other, "hosts readdress --masters=" + host.ip());
  }
}

}  // namespace quorate::scenarios
