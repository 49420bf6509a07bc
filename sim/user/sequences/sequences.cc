#include "sim/user/sequences/sequences.h"

#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "io/random.h"
#include "sim/user/sequences/site.h"

namespace quorate::sim::stack {
namespace {

using specification::Fate;
using specification::File;

constexpr int kFirstPort = 8401;
constexpr int kSecondPort = 8402;

// The present file, with a new program for `service`.
File Upgraded(Site& site, const std::string& service, SiteRelease release) {
  File file = site.expected.PresentFile();
  release.program = site.NewProgram();
  if (service == "web") {
    if (release.port == 0) release.port = site.ReleaseOf("web").port;
    release.has_host_name = site.ReleaseOf("web").has_host_name;
  }
  file[service].definition = site.Define(release);
  return file;
}

// The rules leave some results open while a service crashes or is stopped, so
// a command does nothing in such a state.
bool IsSound(const Site& site) { return !site.Crashes("web"); }
bool Serves(const Site& site) {
  return IsSound(site) && site.expected.services.at("web").replicas > 0;
}

void UpgradeWeb(Site& site) { site.Deploy(Upgraded(site, "web", {})); }

void UpgradeApi(Site& site) {
  if (IsSound(site)) site.Deploy(Upgraded(site, "api", {}));
}

// Every second edit takes the one before it back.
void EditInPlace(Site& site) {
  if (!IsSound(site)) return;
  File file = site.expected.PresentFile();
  SiteRelease release = site.ReleaseOf("web");
  release.has_host_name = !release.has_host_name;
  file["web"].definition = site.Define(release);
  site.Deploy(file);
}

void EditReplicas(Site& site) {
  File file = site.expected.PresentFile();
  file["web"].replicas = 3 - file["web"].replicas;
  if (IsSound(site)) site.Deploy(file);
}

void UpgradeWithoutPrimary(Site& site) {
  if (Serves(site))
    site.Deploy(Upgraded(site, "web", {.finds_primary = false}),
                Fate::kAreRolledBack);
}

void UpgradeDbAndBreakWeb(Site& site) {
  if (!IsSound(site)) return;
  File file = Upgraded(site, "web", {.crashes = true});
  file["db"] = Upgraded(site, "db", {.has_data = true}).at("db");
  site.Deploy(file, Fate::kAreRolledBack);
}

void UpgradeAndPause(Site& site) {
  if (Serves(site))
    site.Deploy(
        Upgraded(site, "web", {.crashes = true, .pauses_on_failure = true}),
        Fate::kStayFailed);
}

void UpgradeWithoutBalancer(Site& site) {
  if (!Serves(site)) return;
  site.stack.product.balancer.Kill();
  site.stack.world.RunFor(30s);
  site.Deploy(Upgraded(site, "web", {}), Fate::kStayFailed);
  site.stack.product.balancer.Restart();
  site.expected.ServeLate();
}

void ScaleAndRestart(Site& site) {
  if (!IsSound(site)) return;
  site.Run("scale site/web 3", site.expected.Scale("web", 3));
  site.Run("restart site", site.expected.Restart());
}

void StopOrStart(Site& site) {
  if (!IsSound(site)) return;
  site.expected.IsStopped() ? site.Run("start site", site.expected.Start())
                            : site.Run("stop site", site.expected.Stop());
}

// The file still asks for a replica of api.
void UpgradeBesideLastingStop(Site& site) {
  if (!Serves(site) || !site.expected.Has("api") ||
      site.expected.services.at("api").replicas == 0 ||
      site.expected.HasCommitUnderWay())
    return;
  site.Run("stop --keep-stopped site/api", specification::kSucceeded);
  UpgradeWeb(site);
  if (!site.stack.instances.Running("/site/api").empty())
    site.stack.transcript.Fail("a deployment ends a lasting stop");
  site.Run("start site/api", specification::kSucceeded);
  site.Run("restart site/api site/web", specification::kSucceeded);
}

void DeleteApi(Site& site) {
  site.Run("delete site/api", site.expected.Delete("api"));
}

void RollBackWeb(Site& site) {
  site.Run("rollback site/web", site.expected.RollBack("web"));
}

void RollBackProject(Site& site) {
  site.Run("rollback site", site.expected.RollBack());
}

void RollBackToThird(Site& site) {
  site.Run("rollback site 3", site.expected.RollBackTo(3));
}

void LosePortToOtherProject(Site& site) {
  if (!IsSound(site) || !site.expected.taken_ports.empty()) return;
  const int port = kFirstPort + kSecondPort - site.ReleaseOf("web").port;
  site.stack.mesos.files["/other/compose.yaml"] = absl::StrCat(
      "services: {web: {image: registry.test/a:1, ports: ['", port, ":80']}}");
  site.Run("deploy /other", specification::kSucceeded);
  site.expected.taken_ports.insert(port);
}

// The commit changes nothing until the project is started.
void PushWhileHeld(Site& site) {
  const File file = Upgraded(site, "api", {.is_built = true});
  site.Push(file, {});
  site.stack.world.RunFor(1min);
  site.Compare();
  site.Run("start site", site.expected.Start());
  site.expected.Push(file);
  site.EndBuilds();
}

// The next command meets the build of the first, while the second waits.
void PushTwoCommits(Site& site) {
  site.EndBuilds();
  if (!IsSound(site)) return;
  if (site.expected.HoldsCommits()) return PushWhileHeld(site);
  const File first = Upgraded(site, "api", {.is_built = true});
  const File second = Upgraded(site, "api", {.is_built = true});
  site.Push(first, {.build_time = 50s}, "deploying");
  site.Push(second, {});
  site.expected.Push(first);
  site.expected.Push(second);
}

void PushBrokenCommit(Site& site) {
  site.EndBuilds();
  if (site.expected.HoldsCommits()) return PushWhileHeld(site);
  site.Push(Upgraded(site, "api", {.is_built = true}), {.failing_builds = 99},
            "failed");
  site.expected.PushBroken();
}

// A knob has the position in this list, counted from 1.
constexpr void (*kCommands[])(Site&) = {UpgradeWeb,
                                        UpgradeApi,
                                        EditInPlace,
                                        EditReplicas,
                                        UpgradeWithoutPrimary,
                                        UpgradeAndPause,
                                        UpgradeWithoutBalancer,
                                        ScaleAndRestart,
                                        StopOrStart,
                                        DeleteApi,
                                        RollBackWeb,
                                        RollBackProject,
                                        RollBackToThird,
                                        LosePortToOtherProject,
                                        PushTwoCommits,
                                        PushBrokenCommit,
                                        UpgradeDbAndBreakWeb,
                                        UpgradeBesideLastingStop};
constexpr uint64_t kCommandCount = std::size(kCommands);
// The later commands are sequences themselves, and are only drawn.
constexpr uint64_t kEnumerated = 17;

constexpr const char* kCommandKnobs[] = {
    "command-1", "command-2",  "command-3",  "command-4",
    "command-5", "command-6",  "command-7",  "command-8",
    "command-9", "command-10", "command-11", "command-12"};

}  // namespace

Plan EnumerateThreeCommands(uint64_t seed) {
  Plan plan;
  for (int i = 0; i < 3; ++i, seed /= kEnumerated)
    plan.Add({kCommandKnobs[i], Plan::Kind::kOption, 1 + seed % kEnumerated, 0,
              kCommandCount});
  return plan;
}

Plan DrawTwelveCommands(uint64_t seed) {
  io::SeededRandom random(seed);
  Plan plan;
  for (const char* knob : kCommandKnobs)
    plan.Add({knob, Plan::Kind::kOption, 1 + random.Below(kCommandCount), 0,
              kCommandCount});
  return plan;
}

void RunCommands(World& world, const Plan& plan) {
  Site site(world);
  site.Deploy(
      {{"api", {site.Define({.program = site.NewProgram()})}},
       {"db", {site.Define({.program = site.NewProgram(), .has_data = true})}},
       {"web",
        {site.Define({.program = site.NewProgram(), .port = kFirstPort})}}});
  site.Deploy(Upgraded(site, "web", {.port = kSecondPort}));
  UpgradeApi(site);
  for (const Plan::Knob& knob : plan.knobs()) {
    if (knob.value == 0 || world.failure()) continue;
    const auto command = kCommands[knob.value - 1];
    command(site);
    if (command == PushTwoCommits) continue;
    site.EndBuilds();
    site.Compare();
  }
  if (world.failure() || !site.expected.HasCommitUnderWay()) return;
  site.EndBuilds();
  site.Compare();
}

}  // namespace quorate::sim::stack
