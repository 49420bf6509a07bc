#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cli/migration/progress/next_step.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/apps.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/maintenance.h"

namespace quorate::migration {
namespace {

// Each method returns no step if its part of the work is done.
class WayForward {
 public:
  using Step = std::optional<NextStep>;

  WayForward(const Migration& migration, const Commands& commands,
             const StepOptions& options)
      : migration_(migration),
        file_(migration.file),
        old_(migration.old),
        current_(migration.current),
        commands_(commands),
        options_(options),
        apps_(MovingApps(migration, options)) {}

  NextStep Next() const {
    if (Step step = Import()) return *step;
    if (Step step = AdoptAgent()) return *step;
    if (Step step = AdoptInstances()) return *step;
    const std::optional<std::string> host = NextHost();
    const bool is_leaving = host && TakesNoTasks(*host);
    if (Step step = RaiseCounts(is_leaving ? *host : "")) return *step;
    if (is_leaving) return EmptyHost(*host);
    if (host) return BeginHost(*host);
    if (!options_.host) return Finish();
    return {.description = *options_.host + " is not in the old cluster.",
            .done = true};
  }

 private:
  Step Import() const {
    std::vector<std::string> missing;
    for (const auto& [id, app] : file_.apps) {
      if (old_.apps.contains(id) && !current_.apps.contains(id) &&
          !options_.skipped.contains(id)) {
        missing.push_back(id);
      }
    }
    if (missing.empty()) return std::nullopt;
    return NextStep{absl::StrCat("Import ", ListSome(missing), "."),
                    {commands_.Import(/*is_final=*/false)}};
  }

  Step AdoptAgent() const {
    for (const auto& [host, machine] : old_.down_machines) {
      if (!IsBetweenClusters(migration_, host) ||
          options_.host.value_or(host) != host) {
        continue;
      }
      return NextStep{
          "Replace the agent by Quorate's. Its volumes stay in place.",
          commands_.AdoptAgent(host), host};
    }
    return std::nullopt;
  }

  // True if the record of a resident instance names an agent that is here.
  bool IsAdopted(const answers::Reservation& record) const {
    const std::string& host = record.host();
    return current_.Serves(host) &&
           current_.AgentOn(host).id == record.agent_id();
  }

  Step AdoptInstances() const {
    for (const auto& [id, app] : current_.apps) {
      for (const json::Value* idle : app.idle) {
        const auto record = client::As<answers::Reservation>(*idle);
        const std::string& host = record.host();
        if (record.adopted() && !IsAdopted(record) && current_.Serves(host) &&
            HasVolumeOf(record, host)) {
          return NextStep{
              absl::StrCat("Tell Marathon about the volumes on ", host, "."),
              {commands_.AdoptInstances(host)}};
        }
      }
    }
    return std::nullopt;
  }

  bool HasVolumeOf(const answers::Reservation& record,
                   const std::string& host) const {
    return !record.local_volumes().empty() &&
           current_.VolumesOn(host).contains(
               record.local_volumes(0).persistence_id());
  }

  bool CanDeactivate() const {
    return IsAtLeast(
        client::As<client::MasterState>(old_.cluster.cluster).version, 1, 9);
  }

  bool TakesNoTasks(const std::string& host) const {
    return CanDeactivate() ? old_.AgentOn(host).deactivated
                           : IsInMaintenance(old_, host);
  }

  // A host whose move has begun comes first, and then one without volumes.
  std::optional<std::string> NextHost() const {
    if (options_.host) {
      return old_.agents.contains(*options_.host) ? options_.host
                                                  : std::nullopt;
    }
    std::set<std::tuple<bool, bool, std::string>> ranked;
    for (const auto& [host, agent] : old_.agents) {
      ranked.emplace(!TakesNoTasks(host), !old_.VolumesOn(host).empty(), host);
    }
    if (ranked.empty()) return std::nullopt;
    return std::get<std::string>(*ranked.begin());
  }

  // How many of the app's old count go with `host`. A task that is being
  // stopped is still listed, but no longer counted. A pod cannot stop a chosen
  // instance and lower its count, so it moves as a whole.
  static int64_t Leaving(const IndexedApp& old, const std::string& host) {
    const int64_t here = old.CountOn(host);
    if (old.is_pod) return here > 0 ? old.count : 0;
    const int64_t elsewhere = std::ssize(old.instances) - here;
    return std::clamp<int64_t>(old.count - elsewhere, 0, here);
  }

  // What the new cluster must run before `host` is emptied.
  int64_t WantedCount(const std::string& id, const std::string& host) const {
    const IndexedApp& old = old_.App(id);
    const IndexedApp& current = current_.App(id);
    const int64_t total = file_.App(id).count;
    if (!file_.App(id).stops_first) {
      const int64_t leaving =
          old_.agents.empty() ? old.count : Leaving(old, host);
      return std::max(total - old.count, int64_t{0}) + leaving;
    }
    const int64_t free =
        total - std::max<int64_t>(old.count, std::ssize(old.instances));
    if (!old.resident) return free;
    // A further instance would start without its data.
    return std::min<int64_t>(
        free, std::ssize(current.instances) +
                  std::ranges::count_if(current.idle, [&](const auto* idle) {
                    const auto record = client::As<answers::Reservation>(*idle);
                    return IsAdopted(record) && !record.spare();
                  }));
  }

  Step RaiseCounts(const std::string& host) const {
    NextStep step{"Start instances in the new cluster."};
    for (const std::string& id : apps_) {
      const int64_t wanted = WantedCount(id, host);
      if (current_.App(id).count >= wanted) continue;
      if (current_.App(id).deploying) return AwaitDeployment(id, "new");
      step.commands.push_back(commands_.Scale(id, wanted));
    }
    return step.commands.empty() ? Step() : step;
  }

  static NextStep AwaitDeployment(const std::string& id, const char* side) {
    return {absl::StrCat("Wait for the deployment of ", id, " in the ", side,
                         " cluster.")};
  }

  Step SwitchJobs() const {
    if (!HasJobsToSwitch(old_, current_)) return std::nullopt;
    return NextStep{"Switch the jobs, which need an agent in their cluster.",
                    {commands_.SwitchJobs(/*back=*/false)}};
  }

  int64_t CountResidentTasks(const std::string& host) const {
    int64_t resident_tasks = 0;
    for (const std::string& id : apps_) {
      const IndexedApp& old = old_.App(id);
      if (!old.resident) continue;
      resident_tasks += old.CountOn(host) * old.tasks_per_instance;
    }
    return resident_tasks;
  }

  void AddChecks(const std::string& host, NextStep& step) const {
    step.checks = commands_.CheckAdoption(host);
    step.check_host = host;
  }

  NextStep BeginHost(const std::string& host) const {
    if (std::ranges::none_of(current_.cluster.agents, [](const auto& agent) {
          return client::As<client::Agent>(agent).is_active();
        })) {
      return {"Add a spare agent to the new cluster."};
    }
    if (old_.agents.size() == 1) {
      if (Step step = SwitchJobs()) return *step;
    }
    NextStep step{absl::StrCat("Stop new launches on ", host, ".")};
    // With volumes, the checks directly precede the outage.
    if (CountResidentTasks(host) == 0) AddChecks(host, step);
    if (CanDeactivate()) {
      step.commands = {commands_.SetActive(host, false)};
      return step;
    }
    step.commands = {commands_.Schedule(host, /*from_now=*/true)};
    const std::string version =
        client::As<client::MarathonInfo>(old_.cluster.marathon).version;
    absl::StrAppend(
        &step.description, " Chronos ",
        IsAtLeast(version, 1, 7) ? "ignores" : "and this Marathon ignore",
        " maintenance, so also take the host out of the file of "
        "the masters' --whitelist.");
    return step;
  }

  // Stops the old instances of the resident apps, or of the others.
  Step StopInstances(const std::string& host, bool resident) const {
    NextStep step{absl::StrCat(
        "Stop the old instances on ", host,
        resident ? " that have volumes, which stay. Their outage begins."
                 : ".")};
    std::vector<std::string> tasks;
    for (const std::string& id : apps_) {
      const IndexedApp& old = old_.App(id);
      if (old.resident != resident || old.CountOn(host) == 0) continue;
      if (old.deploying) return AwaitDeployment(id, "old");
      if (Leaving(old, host) == 0) continue;
      if (Step wait = AwaitHealth(id, host)) return wait;
      if (old.is_pod) step.commands.push_back(commands_.ScaleOld(id, 0));
      for (const IndexedApp::Instance& instance : old.instances) {
        if (!old.is_pod && instance.host == host) tasks.push_back(instance.id);
      }
    }
    if (!tasks.empty())
      step.commands.push_back(commands_.StopTasks(old_, tasks));
    if (resident) AddChecks(host, step);
    return step.commands.empty() ? Step() : step;
  }

  Step AwaitHealth(const std::string& id, const std::string& host) const {
    const IndexedApp& current = current_.App(id);
    const int64_t wanted = WantedCount(id, host);
    if (current.deploying) return AwaitDeployment(id, "new");
    if (current.healthy >= wanted) return std::nullopt;
    return NextStep{
        absl::StrCat("Wait until ", id, " has ", wanted,
                     " healthy instances in the new cluster; it has ",
                     current.healthy, ".")};
  }

  NextStep EmptyHost(const std::string& host) const {
    if (Step step = StopInstances(host, /*resident=*/false)) return *step;
    // Resident instances stop last, which keeps their outage short.
    const std::vector<std::string> tasks = old_.TasksOn(host);
    if (std::ssize(tasks) <= CountResidentTasks(host)) {
      if (Step step = StopInstances(host, /*resident=*/true)) return *step;
    }
    if (!tasks.empty()) {
      return {absl::StrCat("Wait for tasks on ", host, " to end. It runs ",
                           ListSome(tasks),
                           ". Move those of other frameworks, and of apps that "
                           "are skipped or not in the export, by hand.")};
    }
    return {absl::StrCat("Take ", host, " out of the old cluster."),
            {commands_.Schedule(host, /*from_now=*/true),
             commands_.MachineDown(host)}};
  }

  bool LacksQuotasOrWindows() const {
    std::set<std::string> roles;
    for (const auto& quota :
         client::AllAs<client::Quota>(current_.cluster.quotas)) {
      roles.insert(quota.role);
    }
    const auto name = [](const client::Machine& machine) {
      return machine.hostname.empty() ? machine.ip
                                      : absl::AsciiStrToLower(machine.hostname);
    };
    std::set<std::string> scheduled;
    for (const auto& window :
         client::AllAs<client::Window>(current_.cluster.windows)) {
      for (const client::Machine& machine : window.machines)
        scheduled.insert(name(machine));
    }
    // The import skips the windows that have begun.
    const auto is_missing = [&](const client::Window& window) {
      return static_cast<double>(window.start_ns) >
                 current_.cluster.time * 1e9 &&
             std::ranges::any_of(window.machines, [&](const auto& machine) {
               return !scheduled.contains(name(machine));
             });
    };
    return std::ranges::any_of(
               client::AllAs<client::Quota>(file_.cluster.quotas),
               [&](const client::Quota& quota) {
                 return !roles.contains(quota.role);
               }) ||
           std::ranges::any_of(
               client::AllAs<client::Window>(file_.cluster.windows),
               is_missing);
  }

  NextStep Finish() const {
    if (Step step = SwitchJobs()) return *step;
    NextStep lower{
        "Give up the instances that the old cluster waits to launch."};
    std::vector<std::string> short_of_data;
    for (const std::string& id : apps_) {
      if (old_.App(id).count > 0) {
        if (old_.App(id).deploying) return AwaitDeployment(id, "old");
        lower.commands.push_back(commands_.ScaleOld(id, 0));
      } else if (current_.App(id).count < file_.App(id).count) {
        short_of_data.push_back(id);
      }
    }
    if (!lower.commands.empty()) return lower;
    if (!short_of_data.empty()) {
      return {absl::StrCat("The new cluster lacks volumes of ",
                           ListSome(short_of_data),
                           ". Move their agents, or set their counts by hand "
                           "and name them with --skip.")};
    }
    if (LacksQuotasOrWindows()) {
      return {"Import the quotas and the maintenance schedule.",
              {commands_.Import(/*is_final=*/true)}};
    }
    return {
        .description =
            "Everything has moved. Point clients, DNS and monitoring at "
            "Quorate, and remove --old_marathon from marathon-haproxy. Then "
            "stop the old Marathon, Chronos and masters, but keep their state.",
        .done = true};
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

NextStep StepForward(const Migration& migration, const Commands& commands,
                     const StepOptions& options) {
  return WayForward(migration, commands, options).Next();
}

}  // namespace quorate::migration
