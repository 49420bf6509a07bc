// Runs each command of kSimulatedRemedies as a message has it, in the state
// that printed the message.

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/crypto/secret.h"
#include "core/protocol/problems/remedies.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/restored_marathon.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/cluster/stack/other_balancer.h"
#include "sim/cluster/stack/product.h"
#include "sim/cluster/stack/stack.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

using problems::Remedy;

// Whether `line` is `pattern` with other text for each $0 and $1.
bool FillsPattern(absl::string_view line, absl::string_view pattern) {
  const std::vector<std::string> words = absl::StrSplit(line, ' ');
  const std::vector<std::string> wanted = absl::StrSplit(pattern, ' ');
  return std::ranges::equal(
      words, wanted, [](const std::string& word, const std::string& each) {
        return word.starts_with(each.substr(0, each.find('$')));
      });
}

// A summary of several objects has a placeholder, and the problems have names.
bool IsGeneral(absl::string_view line) {
  return absl::StrContains(line, " ID ") || absl::EndsWith(line, " NAME");
}

// An administrator who does what the messages say.
class AdvisedUser {
  const sim::Plan plan_;

 public:
  explicit AdvisedUser(sim::World& world, int hosts = 3)
      : plan_(sim::stack::CalmStackPlan(hosts)), stack(world, plan_) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
    stack.mesos.login = sim::stack::LoginOf("admin");
    stack.product.remote.images["registry.test/a:1"].command = "sleep 1000000";
    const auto& agents = stack.product.cluster.agents();
    sim::AddVolumeTasks({agents.begin(), agents.end()});
    for (sim::AgentNode* agent : agents) {
      sim::stack::AddHeldSecretsDirectory(*agent);
      agent->process()->Terminate();
      agent->Restart();
    }
    world.RunFor(30s);
  }
  // One run names all advice that fails.
  ~AdvisedUser() {
    if (!errors_.empty()) stack.transcript.FailExpectation(errors_);
  }

  const std::string& ip(int agent) {
    return stack.product.cluster.agents()[agent]->ip();
  }

  // These return the output, which must have `text`.
  std::string Does(const std::string& line, const std::string& text = "") {
    return Run(line, /*succeeds=*/true, text);
  }
  std::string Fails(const std::string& line, const std::string& text) {
    return Run(line, /*succeeds=*/false, text);
  }
  std::string Sees(const std::string& line) {
    return stack.mesos.Run(line).output;
  }

  // Returns the command that deploys the file. "$I" in it stands for an image.
  std::string Writes(const std::string& project, const std::string& file) {
    stack.mesos.files[absl::StrCat("/", project, "/compose.yaml")] =
        absl::StrReplaceAll(file, {{"$I", "image: registry.test/a:1"}});
    return "deploy /" + project;
  }

  // Returns the output of the command.
  std::string Follows(Remedy remedy, const std::string& message) {
    const std::string line = Finds(remedy, message);
    return line.empty() ? "" : Does(line);
  }
  // The same, but the user soon interrupts the command.
  void Begins(Remedy remedy, const std::string& message) {
    if (const std::string line = Finds(remedy, message); !line.empty())
      stack.mesos.Run(line, {.interrupt_after = 5s});
  }
  std::string Finds(Remedy remedy, const std::string& message) {
    followed_.insert(remedy);
    const std::vector<std::string> parts = absl::StrSplit(message, "'mesos ");
    for (size_t i = 1; i < parts.size(); ++i) {
      const std::string line = parts[i].substr(0, parts[i].find('\''));
      if (FillsPattern(line, CommandOf(remedy)) && !IsGeneral(line))
        return absl::StrReplaceAll(line, {{"HOST", ip(0)},
                                          {"NAME", "/saved"},
                                          {"USER", "dana"},
                                          {"KEY+=ENTRY", "networks+=/edge"}});
    }
    absl::StrAppend(&errors_, "expected '", CommandOf(remedy),
                    "' in: ", message, "\n");
    return "";
  }

  void RequireAllRemedies() {
    for (const auto& [remedy, pattern] : problems::kSimulatedRemedies) {
      if (!followed_.contains(remedy))
        absl::StrAppend(&errors_, "no step follows '", pattern, "'\n");
    }
  }

  // The host of an instance of `app`, or any host if none runs.
  sim::AgentNode& HostOf(const std::string& app) {
    const auto running = stack.instances.Running(app);
    if (!running.empty())
      return static_cast<sim::AgentNode&>(*running.front()->host);
    absl::StrAppend(&errors_, app, " does not run\n");
    return *stack.product.cluster.agents().front();
  }

  // Returns the command that deploys the app, which has `keys` and sleeps.
  std::string WritesApp(const std::string& id, const std::string& keys) {
    stack.mesos.files["/app.json"] = absl::StrCat(
        R"({"id":")", id, R"(","cpus":0.1,"mem":32,"cmd":"sleep 1000000",)",
        keys, "}");
    return "deploy /app.json";
  }

  // Neither the status nor the explanation of `app` may have `text`.
  void IsNotTold(const std::string& app, const std::string& text) {
    const std::string output = Sees("status") + Sees("why " + app);
    if (absl::StrContains(output, text))
      absl::StrAppend(&errors_, "did not expect '", text, "' in: ", output,
                      "\n");
  }

  sim::stack::Stack stack;
  sim::stack::OtherBalancer original{stack};

 private:
  std::string Run(const std::string& line, bool succeeds,
                  const std::string& text) {
    if (stack.world.failure()) return "";
    const sim::stack::Exit exit =
        stack.mesos.Run(line, {.input = absl::StrCat(++inputs_)});
    if (exit.status.ok() != succeeds || !absl::StrContains(exit.output, text))
      absl::StrAppend(&errors_, line, ": expected ",
                      succeeds ? "success" : "failure", " with '", text,
                      "', but got: ", exit.output, "\n");
    return exit.output;
  }

  std::set<Remedy> followed_;
  int inputs_ = 0;
  std::string errors_;
};

void FollowAdviceOnMounts(AdvisedUser& u) {
  std::string deploy =
      u.Writes("a",
               "{services: {web: {$I, volumes: ['x:/x', 'y:/y']}}, "
               "volumes: {x: {external: true}, y: {}}}");
  u.Follows(Remedy::kCreateExternalVolume, u.Fails(deploy, "does not exist"));
  u.Does("volume create /a/y --host=" + u.ip(1));
  u.stack.world.RunFor(10s);
  u.Follows(Remedy::kGatherVolumes, u.Fails(deploy, "could not start"));
  u.Does(deploy, "succeeded");

  deploy =
      u.Writes(
          "b",
          "{services: {one: {$I, profiles: [one], volumes: ['x:/x']}, "
          "two: {$I, profiles: [two], volumes: ['x:/x']}}, volumes: {x: {}}}") +
      " --compose-profile=";
  u.Does(deploy + "one");
  u.Follows(Remedy::kStopOtherWriter, u.Fails(deploy + "two", "beside"));
  u.Does(deploy + "two");
  u.Does("down b");

  const auto app = [&](const char* volume) {
    return u.WritesApp(
        "/db",
        absl::StrCat(
            R"("container":{"type":"MESOS","volumes":[{"containerPath":"data",)"
            R"("mode":"RW","external":{"name":")",
            volume, R"("}}]})"));
  };
  u.Does(app("rows"));
  u.Follows(Remedy::kCreateOtherVolume, u.Fails(app("other"), "new, empty"));
  u.Does(app("other"));
  u.Does("delete db");
}

void FollowAdviceOnVolumes(AdvisedUser& u) {
  u.Follows(Remedy::kUndeleteVolume, u.Does("volume delete /b/x"));
  u.Follows(Remedy::kPurgeDeletedVolume, u.Does("volume delete /b/x"));
  u.stack.world.RunFor(10s);
  u.Fails("volume restore /b/x", "");

  const auto web = u.stack.instances.Running("/a/web");
  if (web.empty()) return;
  const std::string home = web.front()->host->ip();
  u.Does("drain " + home);
  u.stack.world.RunFor(20s);
  u.Follows(Remedy::kReactivateHost,
            u.Follows(Remedy::kExplainApp, u.Sees("status")));
  u.Does("restart a", "succeeded");

  const std::string moved = u.Does("drain --move_volumes " + home);
  u.Does("drain --reactivate " + home);
  u.Follows(Remedy::kReturnToCopy, moved);
  u.Does("down a");
}

void FollowAdviceOnSecrets(AdvisedUser& u) {
  u.Does(u.Writes("c", "{services: {db: {$I}}}"));
  const std::string deploy = u.Writes("c",
                                      "{services: {db: {$I, secrets: [key]}}, "
                                      "secrets: {key: {external: true}}}");
  u.Follows(Remedy::kSetMissingSecret, u.Does(deploy + " --dry-run --force"));
  u.Does(deploy, "succeeded");
  u.Follows(Remedy::kReturnToEarlierSecret, u.Does("secret set c/key"));
  u.Fails("secret delete c/key", "is used by /c/db");
  u.Follows(Remedy::kUndeleteSecret, u.Does("secret delete --force c/key"));
  u.Does("restart c", "succeeded");
}

void FollowAdviceOnServices(AdvisedUser& u) {
  u.Does("stop c");
  u.Follows(Remedy::kStartProject, u.Fails("restart c", "No service"));
  u.Does("stop c/db");
  u.Follows(Remedy::kScaleStoppedService, u.Fails("restart c", "No service"));
  u.Does("restart c");
  u.Follows(Remedy::kDeleteGroup, u.Fails("delete /c", "is a group"));

  const auto release = [&](const char* number) {
    return u.Writes(
        "d",
        absl::StrCat("{services: {web: {$I, scale: 2, environment: [N=", number,
                     "], labels: [QUORATE_CANARY_INSTANCES=1]}}}"));
  };
  u.Does(release("1"));
  u.Does(release("2"));
  u.Follows(Remedy::kPromoteCanaries, u.Sees("why d/web"));
  u.Does("down d");

  u.stack.mesos.files["/once.json"] =
      R"({"id":"/once","cpus":0.1,"mem":32,"cmd":"sleep 20",)"
      R"("labels":{"QUORATE_MODE":"once","QUORATE_MAX_FAILURES":"1"}})";
  u.Does("deploy /once.json --detach");
  u.stack.world.RunFor(10s);
  // Its deployment would delete the app after the failure.
  const auto running = u.stack.mesos.Marathon({.target = "/v2/deployments"});
  for (const json::Value& each : running.value().items()) {
    // The answer has no body, and the next step shows whether it has worked.
    u.stack.mesos
        .Marathon(
            {.method = "DELETE",
             .target = absl::StrCat("/v2/deployments/", each["id"].AsString(),
                                    "?force=true")})
        .IgnoreError();
  }
  for (const auto* run : u.stack.instances.Running("/once"))
    sim::stack::Kiosk::Crash(*run);
  u.stack.world.RunFor(10s);
  u.Follows(Remedy::kRerunOneShot, u.Sees("why once"));
}

void FollowAdviceOnOperations(AdvisedUser& u) {
  const auto release = [&](const char* number) {
    return u.WritesApp(
        "/api",
        absl::StrCat(
            R"("instances":3,"constraints":[["hostname","GROUP_BY"]],)"
            R"("upgradeStrategy":{"maximumOverCapacity":0},"env":{"N":")",
            number, R"("})"));
  };
  const auto& agents = u.stack.product.cluster.agents();
  const auto switch_others = [&](const std::string& flag) {
    for (size_t i = 1; i + 1 < agents.size(); ++i)
      u.Does(absl::StrCat("drain ", flag, " ", agents[i]->ip()));
  };
  switch_others("--deactivate");
  u.Does(release("1"));
  u.Follows(Remedy::kListVersions, u.Fails("rollback api", ""));
  u.Does(release("2"));
  u.Does("rollback api --detach");
  u.Does("operations cancel rollback-1");
  u.Follows(Remedy::kFinishRollback, u.Fails("rollback api", "did not finish"));
  switch_others("--reactivate");
  u.Does("scale api 4");
  u.Follows(Remedy::kRebalance, u.Sees("show api"));

  for (const Remedy remedy :
       {Remedy::kCancelOperation, Remedy::kFollowOperation}) {
    const std::string host = u.HostOf("/api").ip();
    u.Follows(remedy, u.Fails("drain --wait=0secs " + host, "goes on"));
    if (remedy == Remedy::kFollowOperation)
      u.Does("drain --reactivate " + host);
  }
  u.Does("delete api");
}

void FollowAdviceOnTeams(AdvisedUser& u) {
  u.Does("team add ops");
  const std::string added = u.Does("user passwd dana");
  const std::string last = added.substr(added.rfind(' ') + 1);
  u.Follows(Remedy::kSetMember, u.Fails("team set ops deploy=dana", ""));
  u.stack.world.RunFor(30s);
  const auto as_dana = [&](const std::string& line, bool succeeds,
                           const std::string& text) {
    u.stack.mesos.login =
        crypto::BasicAuthorization({"dana", last.substr(0, last.find('\n'))});
    std::string output = succeeds ? u.Does(line, text) : u.Fails(line, text);
    u.stack.mesos.login = sim::stack::LoginOf("admin");
    return output;
  };
  const std::string deploy =
      u.Writes("ops",
               "{services: {a: {$I, networks: [edge]}}, networks: {edge: "
               "{external: true, name: /edge}}}");
  u.Follows(Remedy::kGrantToTeam, as_dana(deploy, false, "networks"));
  u.stack.world.RunFor(30s);
  as_dana(deploy, true, "knows the service only as a.ops");
  u.Does("down ops");
}

// The scenario plays the follower, whose program runs only on real hosts.
void FollowAdviceOnSources(AdvisedUser& u) {
  const std::string path = "/v2/quorate/sources/blog";
  u.Does("follow blog https://git.test/blog --detach");
  const json::Value source =
      u.stack.mesos.Marathon({.target = path}).value_or(json::Value());
  // The next step shows whether this has worked.
  u.stack.mesos
      .Marathon(
          {.method = "PUT",
           .target = path + "::report",
           .body = absl::StrCat(
               R"({"state":"failed","commit":"abc","log":"no FROM","request":)",
               source["request"].AsInt(), "}")})
      .IgnoreError();
  u.stack.world.RunFor(30s);
  u.Follows(Remedy::kShowBuildLog, u.Sees("status"));
  u.Does(u.Writes("blog", "{services: {web: {$I}}}"));
  u.Does("down blog");
}

// The scenario plays the follower, and a load balancer that could take the
// floating address.
void FollowAdviceAfterARestore(AdvisedUser& u) {
  const std::string source = "/v2/quorate/sources/news";
  const auto put = [&](const std::string& target, const std::string& body) {
    // The next step shows whether this has worked.
    u.stack.mesos.Marathon({.method = "PUT", .target = target, .body = body})
        .IgnoreError();
  };
  const auto report = [&](const char* keys) {
    put(source + "::report",
        absl::StrCat("{", keys, R"(,"request":)",
                     u.stack.mesos.Marathon({.target = source})
                         .value()["request"]
                         .AsInt(),
                     "}"));
  };
  const auto may_take_address = [&] {
    put("/v2/quorate/balancers/b", R"({"problems":[],"address":"192.0.2.8"})");
    return !u.stack.mesos.Marathon({.target = "/v2/quorate/services"})
                .value()["floatingPeers"]
                .items()
                .empty();
  };
  u.Does("follow news https://git.test/news --detach");
  report(R"("state":"deployed","commit":"abc")");
  put("/v2/quorate/floating-address",
      absl::StrCat(R"({"address":")", sim::stack::OtherBalancer::kAddress,
                   "\"}"));
  u.original.Start();
  RestoreMarathon(u.stack, [] {});
  report(R"("head":"def")");
  if (may_take_address()) u.stack.world.Fail("two clusters share an address");
  // The commands would wait for the programs that the scenario plays.
  u.Begins(Remedy::kDeployHead, u.Sees("status"));
  u.Begins(Remedy::kTakeFloatingAddress, u.Sees("status"));
  if (!may_take_address()) u.stack.world.Fail("the address is still withheld");
  u.IsNotTold("news/source.follower", "--now");
  u.IsNotTold("news/source.follower", "another load balancer");
  u.Does("follow news --stop");
  u.Does("balancer --forget=b --floating-address=none");
}

void FollowAdviceOnKeptData(AdvisedUser& u) {
  const auto app = [&](const char* path) {
    return u.WritesApp(
        "/g/kept",
        absl::StrCat(R"("role":"g",)"
                     R"("container":{"type":"MESOS","volumes":[{"mode":"RW",)"
                     R"("persistent":{"size":8},"containerPath":")",
                     path, R"("}]})"));
  };
  u.Does(app("data"));
  u.Follows(Remedy::kShowVolume,
            u.Fails("volume move /g/kept --instance=x", ""));
  u.Follows(Remedy::kUndeleteApp, u.Does("delete g/kept"));
  u.Does("delete g/kept");
  for (const auto& [path, remedy] :
       {std::pair("other", Remedy::kUndeleteInstance),
        std::pair("data", Remedy::kDestroyKeptData)}) {
    const std::string warning = u.Does(app(path));
    u.Does("delete g/kept");
    u.Follows(remedy, warning);
    if (remedy == Remedy::kUndeleteInstance) u.Does("delete g/kept");
  }
  u.Does(app("data"));
  u.Does("drain --mark_gone --leave_volumes --now " + u.HostOf("/g/kept").ip());
  u.stack.world.RunFor(20s);
  u.Follows(Remedy::kDestroyInstanceData, u.Sees("volume show /g/kept"));
  u.stack.world.RunFor(30s);
  u.HostOf("/g/kept");
  u.Does("delete g/kept");
}

void FollowAdviceOnBackups(AdvisedUser& u) {
  u.Does(u.Writes(
      "e", "{services: {db: {$I, volumes: ['x:/x']}}, volumes: {x: {}}}"));
  u.Does("volume move /e/x --detach");
  u.Follows(Remedy::kCancelTransfer, u.Fails("volume move /e/x", "not ended"));
  u.stack.world.RunFor(1min);
  u.Does(
      "volume backup /e --repository=s3:b --password_file=/key --every=1days");
  u.Follows(Remedy::kEndSchedule, u.Fails("volume unschedule /e/x", ""));

  u.stack.faults.PowerOff(u.HostOf("/e/db"), 6min);
  u.stack.world.RunFor(2min);
  u.Follows(Remedy::kRestoreLostVolume,
            u.Follows(Remedy::kShowVolume, u.Sees("why e/db")));
  u.stack.world.RunFor(6min);
  const std::string status = u.Sees("status");
  u.Follows(Remedy::kSalvageCopy, status);
  u.Does("down e");
  u.Does("volume delete /e/x");
  u.Does("volume delete /saved");
  u.Follows(Remedy::kSalvageCopy, u.Sees("status"));
  u.Follows(Remedy::kDestroyCopy, status);
}

// One volume has no backup, and the user of the other is pinned to the lost
// host.
void FollowAdviceAfterAFailedRestore(AdvisedUser& u) {
  u.Does(u.Writes("h", "{services: {db: {$I}}}"));
  const std::string host = u.HostOf("/h/db").ip();
  u.Does(u.Writes(
      "h", absl::StrReplaceAll(
               "{services: {db: {$I, volumes: ['x:/x'], $P}, cache: {$I, "
               "volumes: ['y:/y'], $P}}, volumes: {x: {}, y: {}}}",
               {{"$P", "deploy: {placement: {constraints: [node.hostname == " +
                           host + "]}}"}})));
  u.Does("volume backup /h/x --repository=s3:b --password_file=/key");
  const std::string agent = u.HostOf("/h/db").id();
  u.HostOf("/h/db").LosePower();
  u.stack.world.RunFor(2min);
  u.IsNotTold("h/cache", "volume restore /h/y");
  u.IsNotTold("h/cache", "volume delete");

  u.Fails("drain --mark_gone --now " + agent, "Restore them");
  u.Does("drain --mark_gone --leave_volumes --now " + agent);
  u.stack.world.RunFor(30s);
  u.IsNotTold("h/db", "mesos logs");
  u.Fails("status", "volume restore --lost");
  u.Sees("volume restore --lost --detach");
  u.IsNotTold("h/db", "'mesos volume restore");
  u.stack.world.RunFor(15min);
  u.IsNotTold("h/db", "'mesos volume restore");
  const std::string status = u.Fails("status", "its failed restore");
  u.Follows(Remedy::kListTransfers, status);
  u.Follows(Remedy::kGiveUpVolume, status);
  u.Does("down h");
}

void FollowAdviceOnReplicas(AdvisedUser& u) {
  u.Does(u.Writes("f",
                  "{services: {db: {$I, scale: 2, volumes: ['x:/x']}}, "
                  "volumes: {x: {name: 'f_x-{{.Task.Slot}}'}}}"));
  u.Follows(Remedy::kShowReplicas, u.Fails("replace f/db-3", "has 2"));
  u.HostOf("/f/db").LosePower();
  u.stack.world.RunFor(2min);
  u.Follows(Remedy::kReplaceReplica, u.Sees("status"));
  for (int replica = 0; replica < 2; ++replica) {
    u.Does("drain --mark_gone --leave_volumes --now " + u.HostOf("/f/db").ip());
    u.stack.world.RunFor(30s);
  }
  u.Follows(Remedy::kReplaceLastReplica, u.Sees("status"));
}

// A host with volumes is given up only with a further flag, so this comes
// first.
void FollowAdviceOnHosts(AdvisedUser& u) {
  u.stack.product.name_servers.front()->LosePower();
  u.stack.product.cluster.agents().back()->LosePower();
  u.stack.world.RunFor(2min);
  const std::string status = u.Fails("status", "");
  u.Follows(Remedy::kForgetBalancer, status);
  u.Follows(Remedy::kGiveUpAgent, status);
  u.stack.world.RunFor(1min);
  u.Does("status --ignore_apps");
}

SCENARIO(Remedies, EachEndsTheStateThatAdvisesIt) {
  AdvisedUser user(world, /*hosts=*/8);  // The steps give up six.
  for (const auto step :
       {FollowAdviceAfterARestore, FollowAdviceOnHosts, FollowAdviceOnMounts,
        FollowAdviceOnVolumes, FollowAdviceOnSecrets, FollowAdviceOnServices,
        FollowAdviceOnOperations, FollowAdviceOnTeams, FollowAdviceOnSources,
        FollowAdviceOnKeptData, FollowAdviceOnBackups,
        FollowAdviceAfterAFailedRestore, FollowAdviceOnReplicas}) {
    if (!world.failure()) step(user);
  }
  if (!world.failure()) user.RequireAllRemedies();
}

// Returns the command that deploys a project with a volume and a migration.
std::string WriteMigration(AdvisedUser& u, int number) {
  return u.Writes(
      "m", absl::StrCat("{services: {db: {$I, volumes: ['x:/x']}, "
                        "migrate: {$I, entrypoint: [/bin/sh, -c, 'sleep 2'], "
                        "depends_on: [db], environment: {N: ",
                        number,
                        "}}, web: {$I, depends_on: {migrate: {condition: "
                        "service_completed_successfully}}}}, volumes: {x: }}"));
}

constexpr char kRestore[] = "volume restore /m --backup=latest";
constexpr char kLack[] = "older than the last run of /m/migrate";

SCENARIO(Remedies, ACopyOnARetiredHostRaisesNoAlarm) {
  AdvisedUser u(world);
  u.Does(u.Writes("m",
                  "{services: {db: {$I, volumes: ['x:/x']}}, volumes: {x: }}"));
  u.Does("volume backup /m --repository=s3:b --password_file=/key");
  sim::AgentNode& host = u.HostOf("/m/db");
  // Marathon reads the list of agents every 10 s.
  world.RunFor(world.seed() % 5 * 2s);
  host.Kill();
  u.Does("drain --mark_gone --leave_volumes --now " + host.ip());
  u.Does("volume restore /m --backup=latest --detach");
  for (int second = 0; second < 30; ++second) {
    world.RunFor(1s);
    REQUIRE_NOW(!absl::StrContains(u.Sees("status --json"), "volume_diverged"));
  }
  u.Does("volume list --deleted --json", "laterWrites");
}

SCENARIO(Remedies, AMigrationWaitsForItsDataAndIsMissedInOlderData) {
  AdvisedUser u(world);
  const auto release = [&](int number) { return WriteMigration(u, number); };
  const auto runs = [&] {
    return std::ranges::count(u.stack.instances.history(), "/m/migrate",
                              &sim::stack::Instance::app);
  };
  u.Does(release(1));
  u.Does("volume backup /m --repository=s3:b --password_file=/key");
  u.Does("drain --mark_gone --leave_volumes --now " + u.HostOf("/m/db").ip());
  world.RunFor(30s);
  u.Does(release(2) + " --detach");
  world.RunFor(3min);
  u.Does("why m/migrate", "waiting for /m/db to run with its volumes");
  EXPECT_NOW(runs() == 1);
  u.Does(kRestore);
  world.RunFor(1min);
  EXPECT_NOW(runs() == 2);
  u.IsNotTold("m/migrate", kLack);

  // The fact follows the data, and outlasts a leader.
  const std::string restored = u.Does(kRestore, kLack);
  u.Follows(Remedy::kReturnToCopy, restored);
  u.IsNotTold("m/migrate", kLack);
  u.Does(kRestore, kLack);
  u.Does("volume move /m/x");
  sim::Node& leader = *u.stack.product.marathon.Leader();
  leader.Kill();
  leader.Restart();
  world.RunFor(30s);
  u.Follows(Remedy::kRerunOneShot, u.Sees("status"));
  u.IsNotTold("m/migrate", kLack);

  u.Does("volume backup /m");
  u.Does(release(3));
  u.Does(kRestore, kLack);
  u.Does("rollback m");
  u.IsNotTold("m/migrate", kLack);
}

SCENARIO(Remedies, AWrongClockNeitherHidesNorKeepsAMissingMigration) {
  AdvisedUser u(world);
  const auto with_clock_ahead = [&](io::Duration by, const std::string& line) {
    u.stack.faults.ShiftClock(*u.stack.product.marathon.Leader(), by, 1min);
    u.Does(line);
    world.RunFor(90s);
  };
  u.Does(WriteMigration(u, 1));
  u.Does("volume backup /m --repository=s3:b --password_file=/key");
  with_clock_ahead(1h, WriteMigration(u, 2));
  u.Does(kRestore, kLack);

  with_clock_ahead(2h, kRestore);
  u.Follows(Remedy::kRerunOneShot, u.Sees("status"));
  u.IsNotTold("m/migrate", kLack);
}

SCENARIO(Remedies, ARetirementMovesAVolumeThatIsStillArriving) {
  AdvisedUser u(world);
  u.Does(u.Writes("f",
                  "{services: {db: {$I, volumes: ['x:/x']}}, volumes: {x: }}"));
  const std::string target = u.ip(u.HostOf("/f/db").ip() == u.ip(1) ? 2 : 1);
  u.Does("volume move /f/x --detach --to=" + target);
  EXPECT_SOON(absl::StrContains(u.Sees("volume transfers"), "copying"), 10s);
  u.Does("drain --mark_gone --move_volumes " + target);
  EXPECT_NOW(u.HostOf("/f/db").ip() != target);
}

SCENARIO(Remedies, TheBackupOfAServiceRestoresItsOnlyReplica) {
  AdvisedUser u(world);
  u.Does(u.Writes("f",
                  "{services: {db: {$I, volumes: ['x:/x']}}, volumes: {x: "
                  "{name: 'f_x-{{.Task.Slot}}'}}}"));
  u.Does("volume backup /f --repository=s3:b --password_file=/key");
  u.Does("drain --mark_gone --leave_volumes --now " + u.HostOf("/f/db").ip());
  world.RunFor(30s);
  u.IsNotTold("f/db", "volume delete");
  u.Follows(Remedy::kRestoreLostVolume, u.Sees("status"));
}

SCENARIO(Remedies, TheFlagsThatMessagesNameHelp) {
  AdvisedUser u(world);
  const std::string deploy =
      u.Writes("a", "{services: {web: {image: registry.test/a:2}}}");
  u.Fails(deploy + " --dry-run", "--print checks the files");
  u.Does(deploy + " --print");
  u.stack.mesos.Deploy("app", R"({"id":"/app","cmd":"exit 1"})",
                       "--detach --no-verify");
  world.RunFor(30s);
  u.Fails("status", "'mesos status --ignore_apps'");
  u.Does("status --ignore_apps");
}

SCENARIO(Remedies, APurgeOfASecretNeedsEveryFramework) {
  AdvisedUser u(world);
  u.Does("secret set c/key");
  u.Does("secret set c/leaked");
  for (auto* marathon : u.stack.product.marathon.instances()) marathon->Kill();
  u.Fails("secret delete --purge c/key", "may be in use");
  EXPECT_NOW(absl::StrContains(
      u.stack.mesos
          .Master({.method = "DELETE",
                   .target = "/secrets/c/key?purge=true&unless_used=true"})
          .status()
          .message(),
      "marathon does not answer"));
  u.Fails("secret delete c/key", "may be in use");
  u.Does("secret delete --force c/key");
  u.Does("secret restore c/key");
  u.Does("secret delete --purge --force c/leaked");
}

SCENARIO(Remedies, TheApiWarnsThatItDestroysAVolume) {
  AdvisedUser u(world);
  u.Does("volume create /rows --host=" + u.ip(0));
  const auto warns = [&](const std::string& query) {
    const auto answer = u.stack.mesos.Marathon(
        {.method = "DELETE",
         .target = "/v2/quorate/named-volumes/rows?" + query});
    return answer.ok() && !(*answer)["warning"].is_null();
  };
  EXPECT_NOW(!warns("dryRun=true&keep=true"));
  EXPECT_NOW(warns("dryRun=true"));
}

SCENARIO(Remedies, TheMasterKeepsASecretThatIsInUse) {
  AdvisedUser u(world);
  u.Does("secret set c/key");
  u.Does(u.Writes("c",
                  "{services: {db: {$I, secrets: [key]}}, secrets: {key: "
                  "{external: true}}}"));
  u.stack.mesos.files["/job.json"] =
      R"({"name":"c-report","schedule":"R/2100-01-01T00:00:00Z/P1D","command":"true",)"
      R"("environmentVariables":[{"name":"KEY","secret":"c/key"}]})";
  u.Does("deploy /job.json");
  const auto users = u.stack.mesos.Master({.target = "/secrets?users=c/key"});
  EXPECT_NOW(
      users.value_or("") ==
      R"({"users":["/c/db","job:c-report"],"searched":["chronos","marathon"]})");
  EXPECT_NOW(
      !u.stack.mesos.Master({.target = "/secrets?users=c/key"}, "alice").ok());
  EXPECT_NOW(
      !u.stack.mesos
           .Master({.method = "DELETE",
                    .target = "/secrets/c/key?purge=true&unless_used=true"})
           .ok());
  u.Does("delete c-report");
  u.Does(u.Writes("c", "{services: {db: {$I}}}"));
  u.Fails("secret delete --purge c/key", "is used by version 1 of /c,");
  u.Does("secret list", "c/key");
  u.Does("down c");
  u.Does("secret delete --purge c/key");
  u.Fails("secret restore c/key", "");
}

}  // namespace
}  // namespace quorate::scenarios
