// What a user of Compose types and reads in the directory of a project.

#include <functional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/copy.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/built_blog.h"
#include "scenarios/stack/kiosk_site.h"
#include "sim/cluster/stack/git_server.h"

namespace quorate::scenarios {
namespace {

// The working directory has the project /shop.
struct HabitSite : KioskSite {
  using Exit = sim::stack::Exit;
  using Parts = std::vector<std::string>;

  explicit HabitSite(sim::World& world) : KioskSite(world, 2) {
    stack.mesos.login = sim::stack::LoginOf("admin");
  }

  // The tag "bad" has a program that exits with 1.
  std::string Service(const std::string& name, const std::string& tag,
                      const std::string& keys = "") {
    const std::string image = absl::StrCat("registry.test/", name, ":", tag);
    stack.product.remote.images[image].command =
        tag == "bad" ? "exit 1" : sim::stack::Kiosk::kForever;
    return absl::StrCat("\n  ", name, ": {image: '", image, "', ", keys, "}");
  }
  void Write(const std::string& services) {
    stack.mesos.files["/compose.yaml"] = "name: shop\nservices:" + services;
  }
  void WriteRelease(const std::string& tag) {
    Write(Service("db", "1") + Service("web", tag, "depends_on: [db]") +
          Service("worker", tag == "bad" ? "1" : tag, "scale: 2"));
  }

  Exit Does(const std::string& line, const Parts& parts = {}, int code = 0,
            const sim::stack::RunOptions& options = {}) {
    Exit exit = stack.mesos.Run(line, options);
    if (exit.code != code)
      stack.transcript.FailExpectation("expected exit ", code, " from ", line,
                                       ", and got ", exit.code, ":\n",
                                       exit.output);
    Has(exit.output, parts);
    return exit;
  }
  // Does not tell one blank from the several that align a table.
  void Has(const std::string& output, const Parts& parts,
           bool is_wanted = true) {
    const std::string text =
        absl::StrJoin(absl::StrSplit(output, ' ', absl::SkipEmpty()), " ");
    for (const std::string& part : parts) {
      if (absl::StrContains(text, part) != is_wanted)
        stack.transcript.FailExpectation(
            is_wanted ? "expected '" : "did not expect '", part, "' in:\n",
            output);
    }
  }
  void Lacks(const std::string& output, const Parts& parts) {
    Has(output, parts, false);
  }
  // The numbers of instances of db, web and worker, such as "112".
  void Runs(const std::string& expected) {
    std::string counts;
    for (const char* name : {"/shop/db", "/shop/web", "/shop/worker"})
      absl::StrAppend(&counts, stack.instances.Running(name).size());
    Has("<" + counts + ">", {"<" + expected + ">"});
  }
  // The words that follow `lead` up to the next quote or blank.
  static std::string After(const std::string& text, const std::string& lead) {
    const size_t found = text.find(lead);
    if (found == text.npos) return "missing";
    const size_t begin = found + lead.size();
    return text.substr(begin, text.find_first_of("' \n", begin) - begin);
  }
};

SCENARIO(Habits, AHistorySaysWhatWasReleasedAndByWhom) {
  HabitSite s(world);
  s.WriteRelease("1");
  s.Does("deploy");
  s.WriteRelease("2");
  s.Does("deploy --message", {}, 0, {.last_word = "fix the cart & more"});
  s.WriteRelease("bad");
  s.Does("deploy web -m", {}, 3, {.last_word = "risky"});
  const std::string plain =
      s.Does("history",
             {"VERSION TIME USER COMMIT STATE CHANGE IMAGES MESSAGE\n 2 ",
              "admin - current from 1: /shop/web, /shop/worker web:2, worker:2 "
              "fix the cart & more\n",
              "db:1, web:1, worker:1 -\n"})
          .output;
  s.Lacks(plain, {"risky"});
  s.Does("history --all",
         {"MESSAGE\n - ", "admin - failed /shop/web web:bad risky\n 2 "});
  s.Does("history", {" failed "}, 0, {.has_terminal = true});
  const std::string service =
      s.Does(
           "history web",
           {"VERSION INSTANCES CHANGE STATE IMAGE USER MESSAGE\n",
            " 1 image current web:2 ", " 1 image failed web:bad admin risky\n",
            " 1 image - web:2 admin fix the cart & more\n"})
          .output;

  s.Does("history shop 1",
         {"from version 1 to version 2 of /shop:\nupdate /shop/web\n"
          " image: registry.test/web:1 -> registry.test/web:2\nupdate "
          "/shop/worker\n"});
  s.Does(
      "history shop 2 1 --json",
      {R"({"after":"registry.test/web:1","before":"registry.test/web:2","path":"image"})"});
  s.Does("history shop 2 2", {"nothing differs"});
  s.Does("history shop 7", {"/shop has no version '7'; 'mesos history /shop'"},
         1);
  const std::vector<std::string> rows =
      absl::StrSplit(service, '\n', absl::SkipEmpty());
  s.Does("history web " + HabitSite::After(rows.back(), ""),
         {"image: registry.test/web:1 -> registry.test/web:2"});
}

SCENARIO(Habits, APlanUsesTheKeysOfTheFile) {
  HabitSite s(world);
  s.Write(
      s.Service("web", "1", "ports: ['8001:80'], environment: {A: one, B: x}"));
  s.Does("deploy --no-verify");
  s.Write(s.Service("web", "2",
                    "ports: ['8001:80'], environment: {A: hunter2, C: x}, "
                    "scale: 2"));
  s.Does("deploy --dry-run",
         {"update /shop/web (replaces all instances)\n image: "
          "registry.test/web:1 -> registry.test/web:2\n"
          " environment.A: changed\n environment.B: removed\n environment.C: "
          "added\n replicas: 1 -> 2\nstep"});
  s.Write(s.Service("web", "1",
                    "ports: ['8002:80'], environment: {A: one, B: x}, "
                    "mem_limit: 256m, cap_add: [NET_ADMIN], "
                    "working_dir: /srv, command: [serve, 'a b'], restart: "
                    "on-failure, labels: [team=red], "
                    "volumes: ['data:/data'], healthcheck: {test: 'true', "
                    "start_period: 9s}") +
          "\nvolumes: {data: {}}");
  const std::string plan =
      s.Does("deploy --dry-run",
             {" ports[80]: 8001 -> 8002\n",
              " deploy.resources.limits.memory: (unset) -> 256M\n",
              " cap_add: (unset) -> NET_ADMIN\n",
              " working_dir: (unset) -> /srv\n",
              " command: (unset) -> serve 'a b'\n",
              " restart: always -> on-failure\n",
              " labels.team: (unset) -> red\n", " volumes[/data]: (unset) -> ",
              " healthcheck.start_period: (unset) -> 9s\n",
              " deploy.update_config.order: start-first -> stop-first\n"})
          .output;
  s.Lacks(plan, {"\n /", "QUORATE_", "HAPROXY_"});
}

SCENARIO(Habits, CommandsTakeServicesAsInCompose) {
  HabitSite s(world);
  s.Does("ps /", {"SERVICE INSTANCE"});
  s.WriteRelease("1");
  s.Does("deploy web");
  s.Runs("110");
  s.Does("deploy");
  s.Does("scale web=2 worker=3");
  s.Runs("123");
  s.Does("scale web=3");
  s.Does("stop web worker");
  s.Runs("100");
  s.Does("start", {"/shop/web stays stopped; 'mesos start /shop/web'"});
  s.Does("start worker");
  s.Runs("103");
  const size_t starts = s.starts();
  s.Does("restart web worker");
  s.Runs("133");
  EXPECT_NOW(s.starts() == starts + 6);
  s.Does("stop");
  s.Does("start web");
  s.Runs("130");
  s.Does("start");
  s.Runs("133");
  s.Does("stop web wroker", {"the project shop has no service 'wroker'"}, 1);
  s.Does("scale web=1 web=2", {"named twice"}, 1);
  s.Runs("133");

  s.WriteRelease("2");
  s.stack.mesos.files["/worker/package.json"] = "{}";
  s.Lacks(s.Does("deploy worker", {"worker:2"}).output, {"web:2"});
  s.Does("deploy -f /compose.yaml web", {"web:2"});
}

SCENARIO(Habits, ALastingStopSurvivesDeploymentsAndRollbacks) {
  HabitSite s(world);
  const std::string note =
      "note: /shop/worker stays stopped; 'mesos start /shop/worker' starts it";
  s.WriteRelease("1");
  s.Does("deploy");
  s.Does("stop worker");
  s.Does("deploy",
         {"note: this starts /shop/worker; a stop with --keep-stopped"});
  s.Does("stop worker");
  s.Does("stop --keep-stopped worker");
  s.Does("deploy", {note, "nothing to change"});
  s.Does("show", {"/shop/worker is kept stopped"});
  s.WriteRelease("2");
  s.Does("deploy --strict", {note, "worker:2"});
  s.WriteRelease("bad");
  s.Does("deploy", {note}, 3);
  s.Runs("110");
  s.stack.faults.PowerOff(*s.stack.product.cluster.masters().front(), 5s);
  world.RunFor(2min);
  s.Does("rollback shop", {note, "worker:1"});
  s.Does("history", {"admin - current -"});
  s.Does("stop");
  s.Does("start", {note});
  s.Does("stop");
  s.WriteRelease("3");
  s.Does("deploy", {note});
  s.Runs("110");
  s.Does("start worker");
  s.Runs("112");
  s.Does("ps worker", {"worker:3"});
  s.Does("stop worker");
  s.Lacks(s.Does("deploy").output, {note});
  s.Runs("112");

  s.Does("stop --keep-stopped");
  s.WriteRelease("4");
  s.Does("deploy", {note});
  s.Runs("000");
  s.Does("start");
  s.Runs("112");
}

SCENARIO(Habits, AStartThatIsUndoneReturnsToTheLastingStop) {
  HabitSite s(world);
  s.WriteRelease("1");
  s.Does("deploy");
  s.Does("stop --keep-stopped web");
  const std::string id =
      HabitSite::After(s.Does("start web --detach").output, "deployment ");
  s.Does("operations cancel " + id);
  s.Does("deploy", {"/shop/web stays stopped"});
  s.Runs("102");
}

SCENARIO(Habits, AJobThatIsKeptStoppedDoesNotRun) {
  HabitSite s(world);
  const auto write = [&](const char* tag) {
    s.Write(
        s.Service("web", tag) +
        s.Service(
            "report", tag,
            "x-schedule: '* * * * *', entrypoint: [/bin/sh, -c, 'sleep 1']"));
  };
  const auto runs_soon = [&] {
    const io::Instant began = world.now();
    world.RunFor(150s);
    return s.latest().app == "report@shop" && s.latest().started > began;
  };
  write("1");
  s.Does("deploy");
  s.Does("stop --keep-stopped report");
  write("2");
  s.Does("deploy", {"/shop/report stays stopped"});
  EXPECT_NOW(!runs_soon());
  s.Does("start report");
  EXPECT_NOW(runs_soon());
}

SCENARIO(Habits, ACommitLeavesAServiceStopped) {
  using sim::stack::GitServer;
  BuiltBlog s(world);
  GitServer git(s.stack);
  s.stack.instances.on_started = std::bind_front(&GitServer::OnStarted, &git);
  s.stack.instances.on_ended = std::bind_front(&GitServer::OnEnded, &git);
  git.commits = {{GitServer::ComposeOf(1)}};
  s.Run("follow blog https://git.test/blog --branch=live --every=1secs");
  s.Run("stop --keep-stopped blog/web");
  git.commits.push_back({GitServer::ComposeOf(2)});
  world.RunFor(2min);
  s.Expect(s.Run("follow blog"), "deployed, commit c2");
  s.Expect(s.Run("follow blog"), "/blog/web stays stopped");
  EXPECT_NOW(s.stack.instances.Running("/blog/web").empty());
  s.Run("start blog/web");
  EXPECT_NOW(s.stack.instances.history().back().revision == 2);
  s.stack.instances.on_started =
      s.stack.instances.on_ended = [](const auto&) {};
}

SCENARIO(Habits, ACommandNamesTheDeploymentInItsWayOrWaitsForIt) {
  HabitSite s(world);
  const auto write = [&](const char* tag) {
    s.Write(s.Service("web", tag, "deploy: {update_config: {monitor: 50s}}"));
  };
  write("1");
  const std::string id =
      HabitSite::After(s.Does("deploy --detach").output, "deployment ");
  world.RunFor(12s);
  write("2");
  const std::string lock = absl::StrCat(
      "deployment ", id,
      ", which admin began 12 s ago, is still running on /shop/web; ");
  EXPECT_NOW(s.Does("deploy", {lock + "wait for it with --queue"}, 1)
                 .codes.contains("locked"));
  s.Does("scale web=2 --queue --wait=5s", {"nothing was changed"}, 1);
  s.Does("deploy --queue",
         {"/shop/web; waiting for it\nupdate /shop/web", "succeeded"});
  s.Does("history", {"current from 1: /shop/web web:2"});
}

SCENARIO(Habits, AQueuedScalingDoesNotRestoreAPodThatWasRolledBack) {
  HabitSite s(world);
  const auto deploy = [&](const std::string& command, const char* flags) {
    s.stack.mesos.files["/pod.json"] = absl::StrCat(
        R"({"id": "/pod", "containers": [{"name": "main", "resources": )",
        R"({"cpus": 0.1, "mem": 32}, "exec": {"command": {"shell": ")", command,
        R"("}}}]})");
    s.Does(absl::StrCat("deploy /pod.json ", flags));
  };
  const auto stored = [&] {
    return s.stack.mesos.Marathon({.target = "/v2/pods/pod"})
        .value_or(json::Value());
  };
  const auto command = [&] { return json::ToText(stored()["containers"]); };
  deploy("sleep 1000000", "");
  deploy("sleep 3; exit 1", "--detach");
  s.Has(command(), {"exit 1"});
  s.Does("scale pod 2 --queue", {"waiting for it", "succeeded"});
  s.Lacks(command(), {"exit 1"});
  EXPECT_NOW(stored()["scaling"]["instances"].AsInt() == 2);

  deploy("sleep 2000000", "--detach");
  s.Does("restart pod --queue", {"waiting for it", "succeeded"});
  s.Has(command(), {"sleep 2000000"});
}

SCENARIO(Habits, AQueuedCommandCopiesNothingFromAFailedDeployment) {
  HabitSite s(world);
  const auto labels = [&] {
    return json::ToText(s.stack.mesos.Marathon({.target = "/v2/apps/shop/web"})
                            .value_or(json::Value())["app"]["labels"]);
  };
  s.Write(s.Service("web", "1", "pull_policy: always"));
  s.Does("deploy");
  auto& image = s.stack.product.remote.images["registry.test/web:1"];
  s.Write(s.Service("web", "1",
                    "pull_policy: always, labels: [broken=yes], entrypoint: "
                    "[/bin/sh, -c, 'sleep 3; exit 1']"));
  s.Does("deploy --detach");
  s.Has(labels(), {"broken"});
  image.layers.emplace_back("second");
  s.Does(
      "restart web --queue",
      {"waiting for it", " image: registry.test/web:1@sha256:", "succeeded"});
  s.Lacks(labels(), {"broken"});

  // Without --pull, a deployment keeps the digest of the deployed service.
  s.Write(s.Service("web", "1"));
  s.Does("deploy");
  const std::string digest =
      HabitSite::After(labels(), "digest=").substr(0, 40);
  image.layers.emplace_back("third");
  s.Write(
      s.Service("web", "1", "entrypoint: [/bin/sh, -c, 'sleep 3; exit 1']"));
  s.Does("deploy --pull --detach");
  s.Lacks(labels(), {digest});
  s.Write(s.Service("web", "1", "environment: {A: b}"));
  s.Does("deploy --queue", {"waiting for it", "succeeded"});
  s.Has(labels(), {digest});
}

SCENARIO(Habits, ARestartSaysThatTheFilesHaveChanged) {
  HabitSite s(world);
  const auto write = [&](const char* tag) {
    s.Write(
        s.Service(
            "web", tag,
            "env_file: web.env, environment: {HOST: '{{.Node.Hostname}}'}") +
        s.Service("db", "1"));
  };
  s.stack.mesos.files["/web.env"] = "A=1\nB=2\n";
  write("1");
  s.Does("deploy");
  s.Lacks(s.Does("restart").output, {"deployed"});
  for (const char* edit : {"A=1\nB=3\n", "A=1\n"}) {
    s.stack.mesos.files["/web.env"] = edit;
    s.Does("restart web",
           {"the variables of web differ from what is deployed"});
  }
  s.Lacks(s.Does("restart db").output, {"deployed"});
  write("2");
  s.Does("restart",
         {"compose.yaml differs from what is deployed", "'mesos deploy'"});
  s.Does("deploy");
  s.Lacks(s.Does("restart web db").output, {"deployed"});
}

SCENARIO(Habits, AnInterruptedCommandSaysWhatGoesOn) {
  HabitSite s(world);
  const auto write = [&](const char* tag) {
    s.Write(s.Service("web", tag,
                      "volumes: ['data:/data'], stop_grace_period: 30s, "
                      "entrypoint: [/bin/sh, -c, "
                      "\"trap '' TERM; sleep 1000000\"]") +
            "\nvolumes: {data: {x-shared: true}}");
  };
  const auto interrupt = [&](const char* line, const HabitSite::Parts& parts) {
    return HabitSite::After(
        s.Does(line, parts, 130, {.interrupt_after = 3s}).output,
        "mesos operations follow ");
  };
  write("1");
  s.Does("operations follow " + interrupt("deploy", {"the deployment goes on"}),
         {"succeeded"});
  write("2");
  const std::string id = interrupt("deploy", {"'mesos operations cancel "});
  s.Does("operations cancel " + id, {"web:2 -> registry.test/web:1"});
  s.Does("ps", {"web:1"});
  s.Does("operations cancel " + id, {"has ended already"}, 1);

  s.Does("operations cancel " + interrupt("down", {"goes on"}));
  s.Runs("010");
  interrupt(
      "down -v",
      {"the volumes of /shop are not all deleted yet; repeat this command"});
  s.Does("down -v", {"delete volume /shop/data"});
}

// The simulated files have no times, so their lines have that of the last
// change.
SCENARIO(Habits, ATailCountsBothStreamsAndASearchKnowsUmlauts) {
  HabitSite s(world);
  s.Write(s.Service("web", "1",
                    "entrypoint: [/bin/sh, -c, 'echo Ärger; echo two; echo "
                    "three; sleep 1000000']"));
  s.Does("deploy");
  sim::Host& host = *s.latest().host;
  const std::string& errors = s.latest().spec.stderr_path;
  sim::AppendToFile(host.files(), errors, "oops1\noops2\n");
  host.files().Find(errors, true).value()->modified = host.clock().WallNow();
  s.Lacks(s.Does("logs web --tail=2", {"oops1", "oops2"}).output, {"three"});
  EXPECT_NOW(s.Does("logs web --tail=3").standard_output == "three\n");
  s.Does("logs web --tail=99", {"Ärger", "oops1"});
  EXPECT_NOW(s.Does("logs web --search=ärger").standard_output == "Ärger\n");
  EXPECT_NOW(s.Does("logs web --search=t.o").standard_output.empty());
}

}  // namespace
}  // namespace quorate::scenarios
