#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/cli/migration/jobs/switch_plan.h"
#include "core/cli/migration/progress/host_steps.h"
#include "core/cli/migration/progress/next_step.h"

namespace quorate::migration {
namespace {

// An agent returns first, and its instances follow, so the old cluster always
// has the room that it had for them. Each method returns no step if its part of
// the work is done.
class WayBack {
 public:
  using Step = std::optional<NextStep>;

  WayBack(const Migration& migration, const Commands& commands,
          const StepOptions& options, std::vector<std::string> apps)
      : migration_(migration),
        file_(migration.file),
        old_(migration.old),
        current_(migration.current),
        commands_(commands),
        options_(options),
        apps_(std::move(apps)) {}

  NextStep Next() const {
    std::optional<std::string> moved;
    std::vector<std::string> missing;
    for (const auto& [host, agent] : file_.agents) {
      if (options_.host.value_or(host) != host) continue;
      if (old_.agents.contains(host)) {
        if (Step step = ResumeLaunches(host)) return *step;
      } else if (IsBetweenClusters(migration_, host)) {
        return ReturnAgent(host);
      } else if (!current_.Serves(host)) {
        missing.push_back(host);
      } else if (!moved) {
        moved = host;
      }
    }
    if (Step step = ShiftInstances()) return *step;
    // Before the new cluster's last agents go.
    if (!options_.host && !old_.agents.empty() &&
        HasJobsToSwitch(current_, old_)) {
      return {"Switch the jobs back.", {commands_.SwitchJobs(/*back=*/true)}};
    }
    if (!missing.empty()) {
      return AwaitRegistration(missing);
    }
    if (moved) return EmptyHost(*moved);
    return Finish();
  }

  NextStep NextWithoutQuorate() const {
    std::optional<std::string> away;
    std::vector<std::string> missing;
    for (const auto& [host, agent] : file_.agents) {
      if (options_.host.value_or(host) != host) continue;
      if (old_.agents.contains(host)) {
        if (Step step = ResumeLaunches(host)) return *step;
      } else if (!IsBetweenClusters(migration_, host)) {
        missing.push_back(host);
      } else if (!away) {
        away = host;
      }
    }
    if (Step step = RaiseCounts(/*exclusive=*/false)) return *step;
    if (!missing.empty()) return AwaitRegistration(missing);
    if (away) return ReturnAgent(*away);
    if (options_.host) return Finish();
    // These must not start while a spare agent may still run them.
    if (Step step = RaiseCounts(/*exclusive=*/true)) {
      step->checks = {StopQuorateAgent()};
      step->check_host = "each agent that Quorate still has";
      return *step;
    }
    if (Step step = EnableJobs()) return *step;
    return Finish();
  }

 private:
  static NextStep AwaitRegistration(const std::vector<std::string>& hosts) {
    return {
        absl::StrCat("Wait for the old cluster to register ", ListSome(hosts),
                     ", where mesos-slave must run, or go on with --agent.")};
  }

  // An exclusive app allows no surplus instance, and has no volume that would
  // tie its instances to their hosts.
  Step RaiseCounts(bool exclusive) const {
    NextStep step{"Start instances in the old cluster."};
    for (const std::string& id : apps_) {
      const IndexedApp& exported = file_.App(id);
      const int64_t home = exported.count - CountAway(id);
      if ((exported.stops_first && !exported.resident) != exclusive ||
          old_.App(id).count >= home) {
        continue;
      }
      if (old_.App(id).deploying) {
        return NextStep{absl::StrCat("Wait for the deployment of ", id,
                                     " in the old cluster.")};
      }
      step.commands.push_back(commands_.ScaleOld(id, home));
    }
    return step.commands.empty() ? Step() : step;
  }

  Step EnableJobs() const {
    std::vector<std::string> disabled;
    for (const auto& [name, job] : old_.jobs) {
      if (file_.jobs.contains(name) && IsEnabled(*file_.jobs.at(name)) &&
          !IsEnabled(*job)) {
        disabled.push_back(name);
      }
    }
    if (disabled.empty()) return std::nullopt;
    return NextStep{
        absl::StrCat("Switch the jobs back. If Quorate's Chronos does not "
                     "answer, stop it, and enable ",
                     ListSome(disabled), " in the old one by hand."),
        {commands_.SwitchJobs(/*back=*/true)}};
  }

  NextStep Finish() const {
    if (Step step = AwaitHealth()) return *step;
    if (Step step = RestoreMaintenance()) return *step;
    return {.description = options_.host
                               ? *options_.host + " is in the old cluster."
                               : "Everything is back in the old cluster.",
            .done = true};
  }

  // Undoes only what the export does not show.
  Step ResumeLaunches(const std::string& host) const {
    NextStep step{absl::StrCat("Allow launches on ", host, " again.")};
    if (old_.AgentOn(host).deactivated && !file_.AgentOn(host).deactivated) {
      step.commands.push_back(commands_.SetActive(host, true));
    }
    if (IsInMaintenance(old_, host) && !HasExportedWindow(host)) {
      step.commands.push_back(commands_.Schedule(host, /*from_now=*/false));
    }
    return step.commands.empty() ? Step() : step;
  }

  bool HasExportedWindow(const std::string& host) const {
    const auto exported = WindowOf(file_, host);
    const auto present = WindowOf(old_, host);
    return exported && present && exported->start_ns == present->start_ns;
  }

  Step AwaitHealth() const {
    for (const std::string& id : apps_) {
      const IndexedApp& exported = file_.App(id);
      if (options_.host && exported.CountOn(*options_.host) == 0) continue;
      const int64_t wanted =
          std::min(exported.healthy, exported.count) - CountAway(id);
      if (old_.App(id).healthy >= wanted) continue;
      return NextStep{absl::StrCat(
          "Wait until ", id, " has ", wanted,
          " healthy instances in the old cluster, or name it with --skip.")};
    }
    return std::nullopt;
  }

  // This comes last, because it could keep instances from starting.
  Step RestoreMaintenance() const {
    for (const auto& [host, agent] : file_.agents) {
      if (options_.host.value_or(host) != host) continue;
      NextStep step{absl::StrCat("Restore the maintenance state that ", host,
                                 " had before the move.")};
      if (const auto window = WindowOf(file_, host);
          window && !WindowOf(old_, host))
        step.commands.push_back(commands_.RestoreWindow(host, *window));
      if (file_.AgentOn(host).deactivated && !old_.AgentOn(host).deactivated)
        step.commands.push_back(commands_.SetActive(host, false));
      if (!step.commands.empty()) return step;
    }
    return std::nullopt;
  }

  NextStep ReturnAgent(const std::string& host) const {
    return {"Give the agent back to Mesos. Its volumes stay in place.",
            commands_.ReturnAgent(host), host};
  }

  // The exported instances of the hosts that are not in the old cluster.
  int64_t CountAway(const std::string& id) const {
    const IndexedApp& exported = file_.App(id);
    if (old_.agents.empty()) return exported.count;
    return std::min<int64_t>(
        exported.count,
        std::ranges::count_if(exported.instances, [&](const auto& instance) {
          return !old_.agents.contains(instance.host);
        }));
  }

  Step ShiftInstances() const {
    NextStep raise{"Start instances in the old cluster."};
    NextStep lower{"Stop instances in the new cluster."};
    Step wait;
    for (const std::string& id : apps_) {
      const IndexedApp& old = old_.App(id);
      const IndexedApp& current = current_.App(id);
      const int64_t away = CountAway(id);
      const int64_t home = file_.App(id).count - away;
      const bool must_raise = old.count < home;
      const bool must_lower = current.count > away;
      if (!must_raise && !must_lower) continue;
      const bool stops_first = file_.App(id).stops_first;
      const bool can_raise =
          !stops_first ||
          (!must_lower && std::ssize(current.instances) <= away);
      const bool can_lower = stops_first || old.healthy >= home;
      if (must_raise && can_raise && !old.deploying) {
        raise.commands.push_back(commands_.ScaleOld(id, home));
      } else if (must_lower && can_lower && !old.deploying &&
                 !current.deploying) {
        lower.commands.push_back(commands_.Scale(id, away));
      } else {
        wait = {absl::StrCat("Wait for ", id, ": the old cluster has ",
                             old.healthy, " of ", home,
                             " healthy instances, and the new one runs ",
                             current.instances.size(), ".")};
      }
    }
    if (!raise.commands.empty()) return raise;
    return lower.commands.empty() ? wait : lower;
  }

  NextStep EmptyHost(const std::string& host) const {
    if (WindowOf(current_, host)) {
      return {absl::StrCat("Take ", host,
                           " out of the new cluster's maintenance schedule."),
              {commands_.Unschedule(host)}};
    }
    NextStep step{.checks = commands_.CheckReturn(host), .check_host = host};
    std::vector<std::string> tasks;
    for (const auto& [id, app] : current_.apps) {
      if (!app.resident || app.CountOn(host) == 0) continue;
      if (app.deploying || std::ssize(app.instances) > app.count) {
        return {absl::StrCat("Wait for the deployment of ", id,
                             " in the new cluster.")};
      }
      const IndexedApp& old = old_.App(id);
      if (old.healthy < old.count && !options_.skipped.contains(id)) {
        return {absl::StrCat("Wait until the instances of ", id,
                             " that have returned are healthy.")};
      }
      if (app.is_pod) step.commands.push_back(commands_.Scale(id, 0));
      for (const IndexedApp::Instance& instance : app.instances) {
        if (!app.is_pod && instance.host == host) tasks.push_back(instance.id);
      }
    }
    if (!tasks.empty())
      step.commands.push_back(commands_.StopTasks(current_, tasks));
    if (!step.commands.empty()) {
      step.description = absl::StrCat("Move the other instances off ", host,
                                      ", and stop those that have volumes, "
                                      "which stay. Their outage begins.");
      step.commands.insert(step.commands.begin(),
                           commands_.Drain(host) + " --no-kill");
      return step;
    }
    if (current_.TasksOn(host).empty() && !current_.AgentOn(host).is_active()) {
      return ReturnAgent(host);
    }
    // The step that has deactivated the agent had the checks.
    if (current_.AgentOn(host).deactivated) step = {};
    step.description = absl::StrCat("Move the tasks on ", host,
                                    " to other agents of the new cluster.");
    step.commands = {commands_.Drain(host)};
    return step;
  }

  const Migration& migration_;
  const ClusterIndex& file_;
  const ClusterIndex& old_;
  const ClusterIndex& current_;
  const Commands& commands_;
  const StepOptions& options_;
  const std::vector<std::string> apps_;
};

}  // namespace

NextStep StepBack(const Migration& migration, const Commands& commands,
                  const StepOptions& options) {
  return WayBack(migration, commands, options, MovingApps(migration, options))
      .Next();
}

NextStep StepBackWithoutQuorate(const Migration& migration,
                                const Commands& commands,
                                const StepOptions& options) {
  std::vector<std::string> apps;
  for (const auto& [id, app] : migration.file.apps) {
    if (migration.old.apps.contains(id) && !options.skipped.contains(id))
      apps.push_back(id);
  }
  return WayBack(migration, commands, options, std::move(apps))
      .NextWithoutQuorate();
}

}  // namespace quorate::migration
