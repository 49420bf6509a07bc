// Commands that change a host are interrupted and repeated.

#include "scenarios/security/restore_scenarios.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "scenarios/scenario.h"

namespace quorate::scenarios {
namespace {

using hosts::Role;
using sim::JoinedCluster;
using sim::JoinedHost;

// An entry of one of the three logs.
struct StoredEntry {
  uint16_t port;
  http::Request put;
  std::string list;  // The route that then shows its name.
};

std::vector<StoredEntry> EntriesNamed(const std::string& name) {
  const http::Headers json = {{"Content-Type", "application/json"}};
  return {
      {hosts::kMasterPort,
       {.method = "PUT", .target = "/secrets/test/" + name, .body = "x"},
       "/secrets"},
      {hosts::kMarathonPort,
       {.method = "PUT",
        .target = "/v2/apps/" + name + "?force=true",
        .headers = json,
        .body = R"({"cmd": "true", "instances": 0})"},
       "/v2/apps"},
      {4400,
       {.method = "POST",
        .target = "/scheduler/iso8601",
        .headers = json,
        .body =
            R"({"command": "true", "disabled": true, "schedule": "R//P1D", "name": ")" +
            name + "\"}"},
       "/scheduler/jobs"}};
}

std::string AwaitBody(JoinedCluster& c, uint16_t port,
                      const http::Request& request) {
  http::Response response;
  c.Repeat(absl::StrCat(request.method, " ", request.target), [&] {
    response = c.Ask(request, "admin", port);
    return response.status / 100 == 2 ? absl::OkStatus()
                                      : absl::UnavailableError(response.body);
  });
  return response.body;
}

SCENARIO(Hosts, AnInterruptedCommandIsFinishedByRepeatingIt) {
  JoinedCluster c(world, /*interrupts=*/true);
  for (const Role role : {Role::kAgent, Role::kMaster}) {
    JoinedHost& host = c.Add(role);
    c.AwaitHealthy();
    c.Leave(host);
    c.Join(host, c.NewToken(role));
    c.AwaitHealthy();
  }
  LoseAndRestore(world, c, /*agents_are_lost=*/false);
}

// Among these steps is the one between moving the keys away and deleting them.
SCENARIO(Hosts, ALeaveIsFinishedAfterEachOfItsLastSteps) {
  JoinedCluster c(world);
  JoinedHost& host = c.Add(Role::kAgent);
  c.Remove(host, /*may_split=*/true);
  c.Repeat("the host has begun to leave",
           [&] { return host.Install({{"host/leaving", ""}}); });
  const auto disk = sim::FileSystem::Copy(*host.files().root());
  for (uint64_t call = 1; !world.failure(); ++call) {
    host.LosePower();
    host.files().Replace(sim::FileSystem::Copy(*disk));
    host.StartUnits();
    const sim::CommandExit exit = host.Mesos("leave", {.at_disk_call = call});
    c.Finish(host, "leave", "is in no cluster");
    c.ExpectCleared(host);
    if (exit.status.ok()) return;
  }
}

}  // namespace

void LoseAndRestore(sim::World& world, JoinedCluster& c, bool agents_are_lost) {
  if (world.failure()) return;
  constexpr char kFile[] = "/var/lib/cluster.backup";
  JoinedHost& host = *c.Masters().back();
  const std::string name = "from-" + host.name();
  for (const StoredEntry& entry : EntriesNamed(name))
    AwaitBody(c, entry.port, entry.put);
  c.Finish(host, absl::StrCat("backup --force ", kFile));
  host.LosePower();
  const auto file = host.files().Find(kFile, /*follow_last=*/true);
  REQUIRE_NOW(file.ok() && (*file)->mode == 0600);
  JoinedHost& founder =
      c.Restore(std::string((*file)->content), agents_are_lost);
  // What has been restored must not be restored again.
  founder.LosePower();
  founder.StartUnits();
  EXPECT_NOW(
      !founder.files()
           .Find(absl::StrCat(hosts::kDefaultDirectory, "/host/restoring"),
                 true)
           .ok());
  c.AwaitHealthy();
  for (const StoredEntry& entry : EntriesNamed(name))
    EXPECT_NOW(absl::StrContains(
        AwaitBody(c, entry.port, {.target = entry.list}), name));
}

}  // namespace quorate::scenarios
