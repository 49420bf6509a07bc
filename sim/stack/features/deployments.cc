// The operator deploys, scales, restarts, promotes, rolls back and deletes,
// with --force, --detach and --no-verify, and with mistakes.
//
// * After exit status 0, the hosts run what the command asked for.
// * A correct file can always be deployed with --force.
// * Without a deployment, every app runs its stored revision and no other.
// * The database is down for at most kLongestGap when it is replaced.

#include <algorithm>
#include <functional>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "sim/stack/features/features.h"

namespace quorate::sim::stack {
namespace {

// A withdrawal, a stop, a launch and the start of the process.
constexpr io::Duration kLongestGap = 10s;
constexpr char kLocked[] = "another deployment holds the app";
constexpr char kExitIsTrue[] = "after exit status 0, all instances run";
constexpr char kNoneIsLeft[] = "after exit status 0, no old instance runs";

using Promises = std::map<std::string, Shop::Promise>;

struct Flags {
  std::string ToString() const {
    return absl::StrCat(force ? " --force" : "", verify ? "" : " --no-verify",
                        detach ? " --detach" : "",
                        impatient ? " --wait=1mins" : "");
  }

  bool force = false;
  bool verify = true;
  bool detach = false;
  bool impatient = false;
};

class Deployments final : public Feature {
 public:
  using Feature::Feature;

  void SetUp() override {
    ExpectSuccess(stack_.mesos.Run(absl::StrCat("secret set ", kSecret),
                                   {.user = "admin", .input = "1"}),
                  {});
    Repair();
  }

  std::vector<Operation> Operations() override {
    const auto bind = [this](auto method) {
      return std::bind_front(method, this);
    };
    return {
        {"deploy", bind(&Deployments::Upgrade)},
        {"bad-deploy", bind(&Deployments::DeployDefect)},
        {"wrong-host", bind(&Deployments::DeployWrongHost)},
        {"omit-app", bind(&Deployments::DeployWithoutApp)},
        {"scale", bind(&Deployments::ScaleAny)},
        {"stop-app", [this](io::Random& r) { Scale(AnyApp(r), 0, r); }},
        {"restart-app", bind(&Deployments::Restart)},
        {"delete-app", bind(&Deployments::Delete)},
        {"roll-back", bind(&Deployments::RollBack)},
        {"promote", [this](io::Random& r) { Promote(DrawFlags(r).force); }}};
  }

  void OnSettled(const Apps& apps) override {
    for (const auto& [id, app] : apps) {
      Path path = stack_.HostsOf(id);
      // `drain --now` ends instances before their successors have started.
      if (stack_.shop.is_drained_at_once) path.Drains();
      if (app.defect == App::Defect::kNone &&
          Breaks("a settled app runs", path, now(), !stack_.Runs(id, app)))
        Fail("no deployment is listed, but ", Difference(id, app));
    }
  }

  void Repair() override {
    const Exit exit = Deploy(stack_.shop.file, {.force = true});
    ExpectSuccess(exit, WholeShop());
    if (!exit.held()) return;
    const Exit promotion = Promote(/*force=*/false);
    ExpectSuccess(promotion, WholeShop());
    for (const auto& [id, app] : stack_.shop.file)
      CheckResult(promotion, id, stack_.shop.file);
  }

 private:
  Path WholeShop() const {
    return Path::Command().Launches().And(stack_.HostsOf("/shop/"));
  }

  static std::string AnyApp(io::Random& random) {
    constexpr const char* kIds[] = {kWeb, kWeb, kApi, kApi, kDb};
    return kIds[random.Below(std::size(kIds))];
  }

  Flags DrawFlags(io::Random& random) const {
    const auto draw = [&](const char* knob, uint64_t one_in) {
      return random.Below(one_in) == 0 && stack_.plan.at(knob) != 0;
    };
    return {.force = draw("force", 2),
            .verify = !draw("no-verify", 3),
            .detach = draw("detach", 3)};
  }

  void Upgrade(io::Random& random) {
    ++revision_;
    for (auto& [id, app] : stack_.shop.file) {
      if (random.Below(3) >= (app.has_volume ? 1 : 2)) continue;
      app.revision = revision_;
      if (stack_.plan.at("resize") != 0) app.memory = 32 << revision_ % 3;
    }
    const Flags flags = DrawFlags(random);
    const bool is_unlocked = flags.force || stack_.SettledApps();
    const bool was_steady = stack_.shop.promises[kDb].steady;
    const Exit exit = Deploy(stack_.shop.file, flags);
    ExpectSuccess(exit, WholeShop().Unless(!is_unlocked, kLocked));
    if (was_steady && ClaimsCompletion(exit, flags)) CheckGap(exit);
  }

  void Break(App& app, io::Random& random) {
    app.revision = ++revision_;
    app.defect =
        random.Below(2) == 0 ? App::Defect::kExits : App::Defect::kNeverListens;
  }

  void DeployMistake(const Apps& apps, io::Random& random) {
    Flags flags = DrawFlags(random);
    flags.impatient = true;
    Deploy(apps, flags);
  }

  void DeployDefect(io::Random& random) {
    Apps apps = stack_.shop.file;
    Break(apps.at(AnyApp(random)), random);
    DeployMistake(apps, random);
  }

  void DeployWrongHost(io::Random& random) {
    Apps apps = stack_.shop.file;
    apps.at(kWeb).revision = ++revision_;
    apps.at(kWeb).labels["HAPROXY_0_VHOST"] = "wwww.shop.test";
    stack_.transcript.Add("r", revision_, " has a wrong virtual host");
    DeployMistake(apps, random);
  }

  void DeployWithoutApp(io::Random& random) {
    Apps apps = stack_.shop.file;
    apps.erase(random.Below(2) == 0 ? kDb : kApi);
    if (random.Below(2) == 0) Break(apps.at(kWeb), random);
    DeployMistake(apps, random);
  }

  Exit Deploy(const Apps& apps, const Flags& flags) {
    const Promises before = stack_.shop.promises;
    for (const auto& [id, unused] : stack_.shop.file) {
      const auto app = apps.find(id);
      stack_.shop.Allow(id, app == apps.end() ? 0 : app->second.instances);
      if (app != apps.end() && app->second.has_volume &&
          !stack_.Runs(id, app->second))
        stack_.shop.AllowGap(id);
    }
    std::vector<std::string> words;
    for (const auto& [id, app] : apps) {
      words.push_back(
          absl::StrCat(id, "=", app.instances, "*r", app.revision,
                       app.defect == App::Defect::kNone ? "" : "(broken)"));
    }
    stack_.transcript.Add("shop.json has ", absl::StrJoin(words, ","));
    Exit exit = stack_.mesos.Deploy("shop", GroupJson(apps), flags.ToString());
    RestoreIfRefused(exit, before);
    if (!ClaimsCompletion(exit, flags)) return exit;
    for (const auto& [id, unused] : stack_.shop.file) {
      CheckResult(exit, id, apps);
    }
    return exit;
  }

  void ScaleAny(io::Random& random) {
    const std::string id = AnyApp(random);
    App& app = stack_.shop.file.at(id);
    if (!app.has_volume) app.instances = 1 + static_cast<int>(random.Below(4));
    Scale(id, app.instances, random);
  }

  // A command that a lock has refused changes nothing.
  void RestoreIfRefused(const Exit& exit, const Promises& before) {
    if (exit.code == 1 && absl::StrContains(exit.message, "is still running"))
      stack_.shop.promises = before;
  }

  // Runs a command about one app. `allow` lowers what the user is promised.
  Exit Change(const std::string& id, const std::string& line,
              const Flags& flags, const std::function<void()>& allow) {
    const bool was_sound = stack_.IsSound();
    const Promises before = stack_.shop.promises;
    stack_.shop.Allow(id, stack_.shop.promises[id].instances);
    allow();
    Exit exit = stack_.mesos.Run(line + flags.ToString());
    RestoreIfRefused(exit, before);
    // An app may have no earlier version, and others may depend on it.
    if (line.starts_with("scale") || line.starts_with("restart")) {
      ExpectSuccess(exit, Path::Command()
                              .Launches()
                              .And(stack_.HostsOf(id))
                              .Unless(!was_sound, kUnsound));
    }
    return exit;
  }

  // Canaries may run beside the requested instances.
  void Scale(const std::string& id, int count, io::Random& random) {
    const Flags flags = DrawFlags(random);
    const Exit exit = Change(id, absl::StrCat("scale ", id, " ", count), flags,
                             [&] { stack_.shop.Allow(id, count); });
    if (!exit.status.ok() || flags.detach) return;
    Path path = stack_.HostsOf(id);
    // At a hold, the command does not wait for withdrawn instances to end.
    if (exit.held()) {
      stack_.world.RunFor(4s);
      path.Marathon();
    }
    const auto healthy = std::ssize(stack_.instances.Healthy(id));
    if (Breaks(kExitIsTrue, path, exit.began,
               healthy != count && !(exit.held() && healthy == count + 1)))
      FailExit(exit, absl::StrCat(healthy, " instances are healthy"));
  }

  void Restart(io::Random& random) {
    const std::string id = AnyApp(random);
    const Flags flags = DrawFlags(random);
    const bool was_steady = stack_.shop.promises[id].steady;
    const Exit exit = Change(id, "restart " + id, flags, [&] {
      if (id == kDb) stack_.shop.AllowGap(id);
    });
    if (!ClaimsCompletion(exit, flags)) return;
    CheckNoneLeft(exit, id, [&](const Instance& each) {
      return each.started < exit.began;
    });
    if (id == kDb && was_steady) CheckGap(exit);
    CheckStoredResult(exit, id);
  }

  void Delete(io::Random& random) {
    const std::string id = AnyApp(random);
    const Flags flags = DrawFlags(random);
    const Exit exit =
        Change(id, "delete " + id, flags, [&] { stack_.shop.Allow(id, 0); });
    if (ClaimsCompletion(exit, flags)) CheckResult(exit, id, {});
  }

  void RollBack(io::Random& random) {
    const std::string id = AnyApp(random);
    const Flags flags = DrawFlags(random);
    const Exit exit = Change(id, "rollback " + id, flags, [&] {
      if (id == kDb) stack_.shop.AllowGap(id);
    });
    if (ClaimsCompletion(exit, flags)) CheckStoredResult(exit, id);
  }

  Exit Promote(bool force) {
    Exit exit = stack_.mesos.Run(
        absl::StrCat("promote ", kWeb, force ? " --force" : ""));
    if (ClaimsCompletion(exit, {})) CheckStoredResult(exit, kWeb);
    return exit;
  }

  static bool ClaimsCompletion(const Exit& exit, const Flags& flags) {
    return exit.status.ok() && !flags.detach && !exit.held();
  }

  void CheckStoredResult(const Exit& exit, const std::string& id) {
    const absl::StatusOr<Apps> stored = stack_.StoredApps();
    if (stored.ok()) CheckResult(exit, id, *stored);
  }

  // Under faults, instances may have died or be out of reach, but the revision
  // must have worked at some time.
  void CheckResult(const Exit& exit, const std::string& id, const Apps& apps) {
    const App app = apps.contains(id) ? apps.at(id) : App{.instances = 0};
    const auto worked = [&](const Instance& each) {
      return each.app == id && each.revision == app.revision &&
             each.listening_since;
    };
    CheckNoneLeft(exit, id, [&](const Instance& each) {
      return each.revision != app.revision || app.instances == 0;
    });
    if (Breaks(kExitIsTrue, stack_.HostsOf(id), exit.began,
               !stack_.Runs(id, app)) ||
        std::ranges::count_if(stack_.instances.history(), worked) <
            app.instances)
      FailExit(exit, Difference(id, app));
  }

  // An old instance may run on only if its own agent is out of reach. An idle
  // agent is so for up to 30 s after its master's host has rebooted.
  void CheckNoneLeft(const Exit& exit, const std::string& id,
                     const std::function<bool(const Instance&)>& is_old) {
    Instances::List old = stack_.instances.Running(id);
    std::erase_if(old, [&](const Instance* each) { return !is_old(*each); });
    if (old.empty()) Breaks(kNoneIsLeft, false);
    for (const Instance* each : old) {
      if (Breaks(kNoneIsLeft, Path().Program(*each->host).Masters(),
                 now() - Outages::kReplacement, true))
        FailExit(exit, each->ToString() + " still runs");
    }
  }

  void CheckGap(const Exit& exit) {
    const io::Duration gap = stack_.instances.LongestGap(kDb, exit.began);
    if (!stack_.shop.promises[kDb].may_stop &&
        Breaks("the database is down briefly", Path().Marathon().App(kDb),
               exit.began, gap > kLongestGap))
      Fail("the database was down for ", gap / 1s, " s (", exit.command, ")");
  }

  void FailExit(const Exit& exit, const std::string& truth) {
    Fail("a command exits with 0, but ", truth, " (", exit.command, ")");
  }

  std::string Difference(const std::string& id, const App& app) const {
    std::vector<std::string> words;
    for (const Instance* each : stack_.instances.Running(id)) {
      words.push_back(absl::StrCat("r", each->revision,
                                   each->healthy() ? "" : " (not healthy)"));
    }
    return absl::StrCat(id, " runs [", absl::StrJoin(words, ", "),
                        "] instead of ", app.instances, " of r", app.revision);
  }

  int revision_ = 1;
};

}  // namespace

std::unique_ptr<Feature> NewDeployments(Stack& stack) {
  return std::make_unique<Deployments>(stack);
}

}  // namespace quorate::sim::stack
