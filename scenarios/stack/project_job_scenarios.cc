// The versions of a project: their files, and the jobs that Chronos runs.

#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "scenarios/scenario.h"
#include "sim/cluster/stack/kiosk.h"
#include "sim/swarms/stack/stack_swarm.h"

namespace quorate::scenarios {
namespace {

struct NightlySite {
  explicit NightlySite(sim::World& world)
      : plan(QuietPlan()), stack(world, plan) {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  static sim::Plan QuietPlan() {
    const sim::Plan drawn = sim::stack::DrawStackPlan(0);
    sim::Plan plan;
    for (sim::Plan::Knob knob : drawn.knobs()) {
      if (std::string(knob.name) == "init-settings") knob.tame = 1;
      knob.value = knob.tame;
      plan.Add(knob);
    }
    return plan;
  }

  // A web service, and a job that is due each minute and reads a config.
  static std::string Release(int number, bool works = true) {
    using sim::stack::Kiosk;
    const std::string keys =
        absl::StrCat("environment: {REVISION: '", number, "'}, ");
    return absl::StrCat(
        Kiosk::Service("web", works ? Kiosk::kForever : "sleep 2; exit 1",
                       keys + "restart: always, deploy: {update_config: "
                              "{failure_action: pause}}"),
        Kiosk::Service("nightly", "sleep 3",
                       keys + "x-schedule: '* * * * *', configs: [note], "
                              "volumes: ['out:/out']"),
        "\nvolumes: {out: {}}\nconfigs: {note: {content: note ", number,
        "}}\n");
  }

  void Check(const sim::stack::Exit& exit, bool succeeds = true) {
    if (exit.status.ok() != succeeds)
      stack.transcript.FailExpectation("unexpected end of ", exit.command, ": ",
                                       exit.output);
  }
  void Shows(const std::string& line, const std::string& text) {
    const std::string output = kiosk.Run(line).output;
    if (!absl::StrContains(output, text))
      stack.transcript.FailExpectation("'", line, "' lacks '", text,
                                       "': ", output);
  }
  // The releases in which the job starts during the next two and a half
  // minutes.
  void Runs(const std::string& expected) {
    stack.world.RunFor(5s);
    const io::Instant began = stack.world.now();
    stack.world.RunFor(150s);
    std::set<int> releases;
    for (const sim::stack::Instance& each : stack.instances.history()) {
      if (each.app == "nightly@kiosk" && each.started >= began)
        releases.insert(each.revision);
    }
    if (const auto found = absl::StrJoin(releases, " "); found != expected)
      stack.transcript.FailExpectation("the job runs '", found, "', not '",
                                       expected, "'");
  }

  const sim::Plan plan;
  sim::stack::Stack stack;
  sim::stack::Kiosk kiosk{stack};
};

SCENARIO(ProjectJobs, FollowTheVerifiedVersionOfTheirProject) {
  NightlySite s(world);
  s.Check(s.kiosk.Deploy(s.Release(1)));
  s.Runs("1");
  s.Check(s.kiosk.Deploy(s.Release(2), "--commit=abc123"));
  s.Shows("history kiosk", "admin  abc123");
  s.Check(s.kiosk.Deploy(s.Release(3, /*works=*/false)), false);
  // A deployment of the job alone does not hide that it is held back.
  s.Check(s.kiosk.Run("deploy /kiosk --service=nightly"), false);
  s.Runs("2");
  s.Shows("files kiosk 2", "note 2");
  s.Check(s.kiosk.Deploy(s.Release(4)));
  // The release that never worked is passed over.
  s.Check(s.kiosk.Run("rollback kiosk/web"));
  s.Shows("show kiosk/web --json", R"("REVISION":"2")");
  s.Shows("files kiosk", "were not deployed from these files");
  s.Check(s.kiosk.Run("rollback kiosk 1"));
  s.Shows("files kiosk", "note 1");
  s.Runs("1");
  s.Check(s.kiosk.Run("delete job:nightly@kiosk"), false);
  s.Check(s.kiosk.Run("stop kiosk"));
  s.Runs("");
  s.Check(s.kiosk.Run("start kiosk"));
  s.Runs("1");
  s.Check(s.kiosk.Run("down kiosk"));
  s.Runs("");
  s.Shows("jobs --json", R"("jobs":[])");
}

// The rollback removes the service that never started, and what is left must
// not pass for a version that has worked.
SCENARIO(ProjectJobs, DoNotOutliveAFailedFirstDeployment) {
  using sim::stack::Kiosk;
  NightlySite s(world);
  const std::string services = absl::StrCat(
      Kiosk::Service("migrate", "sleep 5; exit 1", "restart: 'no'"),
      Kiosk::Service(
          "web", Kiosk::kForever,
          "depends_on: {migrate: {condition: service_completed_successfully}}"),
      Kiosk::Service("nightly", "sleep 3", "x-schedule: '* * * * *'"));
  s.Check(s.kiosk.Deploy(services), false);
  s.Runs("");
}

SCENARIO(ProjectJobs, CatchUpWithWhatChronosHasMissed) {
  NightlySite s(world);
  s.Check(s.kiosk.Deploy(s.Release(1)));
  for (sim::Node* node : s.stack.product.chronos.instances()) node->Kill();
  s.Check(s.kiosk.Deploy(s.Release(2)), false);
  for (sim::Node* node : s.stack.product.marathon.instances()) node->Kill();
  for (sim::Node* node : s.stack.product.marathon.instances()) node->Restart();
  world.RunFor(4min);
  s.Shows("status", "is not scheduled as its project says");
  s.Shows("files kiosk", "note 2");
  // The same files renew the deadline, which has long passed.
  const io::Instant repeated = world.now();
  s.Check(s.kiosk.Deploy(s.Release(2)), false);
  EXPECT_NOW(world.now() - repeated > 25s);
  for (sim::Node* node : s.stack.product.chronos.instances()) node->Restart();
  world.RunFor(1min);
  s.Runs("2");
}

SCENARIO(ProjectJobs, WaitForThePromotionOfCanaries) {
  NightlySite s(world);
  const auto release = [&](int number) {
    return absl::StrReplaceAll(
        s.Release(number),
        {{"{failure_action: pause}}",
          "{order: start-first}}, labels: [QUORATE_CANARY_INSTANCES=1]"}});
  };
  s.Check(s.kiosk.Deploy(release(1)));
  s.Check(s.kiosk.Deploy(release(2)));
  s.Runs("1");
  s.Check(s.kiosk.Run("promote kiosk/web"));
  s.Runs("2");
}

// The run ends only after its grace period. YAML halves the quotes.
constexpr char kStubbornRun[] = "trap '''' TERM; sleep 1000";

SCENARIO(Commands, TheDeletionOfAJobAwaitsItsRun) {
  NightlySite s(world);
  s.stack.mesos.files["/job.json"] =
      R"({"name": "kiosk-bill", "command": "trap '' TERM; sleep 1000",
          "schedule": "R/2999-01-01T00:00:00Z/P1D"})";
  const auto runs = [&] {
    return !s.stack.instances.Running("kiosk-bill").empty();
  };
  for (const bool has_limit : {false, true}) {
    s.Check(s.kiosk.Run("deploy /job.json"));
    s.Check(s.kiosk.Run("run job:kiosk-bill --detach"));
    EXPECT_SOON(runs(), 1min);
    world.RunFor(2s);
    const sim::stack::Exit exit = s.kiosk.Run(absl::StrCat(
        "delete job:kiosk-bill", has_limit ? " --wait=300ms" : ""));
    EXPECT_NOW(exit.code == (has_limit ? 3 : 0));
    EXPECT_NOW(absl::StrContains(exit.output, "has not ended yet"));
    EXPECT_NOW(runs() == has_limit);
  }
}

SCENARIO(ProjectJobs, HaveEndedWhenTheirServiceIsStoppedOrDeleted) {
  NightlySite s(world);
  const std::string web = s.kiosk.Service("web", "sleep 1000000", "init: true");
  const std::string nightly =
      s.kiosk.Service("nightly", kStubbornRun,
                      "x-schedule: '0 3 1 1 *', stop_grace_period: 40s");
  const auto runs = [&] {
    return !s.stack.instances.Running("nightly@kiosk").empty();
  };
  for (const std::string way :
       {"stop kiosk", "stop kiosk/nightly", "delete /kiosk/nightly",
        "down kiosk", "delete --group kiosk", ""}) {
    s.Check(s.kiosk.Deploy(web + nightly));
    s.Check(s.kiosk.Run("run job:nightly@kiosk --detach"));
    EXPECT_SOON(runs(), 1min);
    world.RunFor(2s);
    // A stop that has given up must wait again when it is repeated.
    if (way.starts_with("stop")) {
      const sim::stack::Exit early = s.kiosk.Run(way + " --wait=10s");
      EXPECT_NOW(early.code == 3);
      EXPECT_NOW(absl::StrContains(early.output, "--mark_gone --now"));
    }
    s.Check(way.empty() ? s.kiosk.Deploy(web, "--remove-orphans")
                        : s.kiosk.Run(way));
    EXPECT_NOW(!runs());
  }
}

}  // namespace
}  // namespace quorate::scenarios
