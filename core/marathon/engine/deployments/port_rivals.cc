#include "core/marathon/engine/deployments/port_rivals.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/marathon/engine/deployments/definitions.h"
#include "core/marathon/engine/deployments/early_stops.h"

namespace quorate::marathon {
namespace {

// Connections in TIME_WAIT can keep a port from being bound for a minute.
constexpr io::Duration kPortTrial = std::chrono::seconds(75);

// The words in the commands of `spec`, and its images without their tags.
std::set<std::string> ProgramWords(const RunSpec& spec) {
  std::set<std::string> words;
  const auto add = [&](const std::string& shell, const auto& argv,
                       const std::optional<ImageSpec>& image) {
    std::string text = absl::StrCat(shell, " ", absl::StrJoin(argv, " "));
    std::ranges::replace_if(
        text, [](char c) { return !absl::ascii_isalnum(c); }, ' ');
    for (const absl::string_view word : absl::StrSplit(text, ' ')) {
      if (word.size() > 1 && word != "exec") words.emplace(word);
    }
    if (!image) return;
    const std::string& name = image->name;
    words.insert(name.substr(0, name.find_first_of(":@", name.rfind('/') + 1)));
  };
  if (const App* app = spec.app()) {
    add(app->cmd, app->args,
        app->container ? app->container->image : std::nullopt);
  } else {
    for (const PodContainer& each : spec.pod()->containers)
      add(each.shell, each.argv, each.image);
  }
  return words;
}

// True if half of the words of one program are also in the other. Interrupting
// an app with data costs more, so its words must all be the same.
bool LooksRenamed(const RunSpec& removed, const RunSpec& added) {
  const std::set<std::string> before = ProgramWords(removed);
  const std::set<std::string> after = ProgramWords(added);
  if (HasPersistentVolumes(removed)) return before == after;
  const auto shared = std::ranges::count_if(
      before, [&](const auto& word) { return after.contains(word); });
  return shared > 0 &&
         2 * shared >= std::min(std::ssize(before), std::ssize(after));
}

// False if `spec` has a network of its own, or shows that it listens on a port
// that Marathon assigns.
bool MayBindOwnPort(const RunSpec& spec) {
  if (spec.network_mode() != NetworkSpec::Mode::kHost) return false;
  const App* app = spec.app();
  if (app == nullptr) return PortNames(spec).empty();
  if (app->port_definitions.empty()) return true;
  const auto probes_assigned_port = [](const HealthCheckSpec& check) {
    return !check.port &&
           check.protocol != HealthCheckSpec::Protocol::kCommand &&
           check.protocol != HealthCheckSpec::Protocol::kImage;
  };
  const std::string command = app->cmd + absl::StrJoin(app->args, " ");
  return !absl::StrContains(command, "$PORT") &&
         !absl::StrContains(command, "${PORT") &&
         app->readiness_checks.empty() &&
         std::ranges::none_of(app->health_checks, probes_assigned_port);
}

// The removed definitions that `workload` may have been renamed from, if both
// may bind a port of their own. A failure must not interrupt unrelated apps.
std::vector<RunSpecPtr> PortRivalsOf(State& state, const Workload& workload) {
  if (!workload.deploying || !MayBindOwnPort(*workload.active)) return {};
  const Deployment& deployment = state.deployments.at(workload.deployment_id);
  const auto& specs = deployment.plan->change->specs;
  if (specs.at(workload.id).before) return {};
  std::vector<RunSpecPtr> rivals;
  for (const Workload* removed : StoppedLater(state, deployment)) {
    const RunSpecPtr& spec = specs.at(removed->id).before;
    if (spec && MayBindOwnPort(*spec) &&
        LooksRenamed(*spec, *workload.active)) {
      rivals.push_back(spec);
    }
  }
  return rivals;
}

bool RunsBeside(const Workload& rival, const Instance& crashed) {
  return std::ranges::any_of(rival.instances.all(), [&](const auto& entry) {
    return entry.second.agent->hostname == crashed.agent->hostname;
  });
}

// The highest number in both commands that can be a port, as a phrase. Lower
// ones may be parts of an address.
std::string SharedPortText(const RunSpec& removed, const RunSpec& added) {
  const std::set<std::string> after = ProgramWords(added);
  int port = 0;
  for (const std::string& word : ProgramWords(removed)) {
    if (int number = 0; after.contains(word) &&
                        absl::SimpleAtoi(word, &number) && number <= 65535)
      port = std::max(port, number);
  }
  return port > 255 || port == 80 ? absl::StrCat("port ", port) : "a port";
}

}  // namespace

std::string NamePortRival(Context& context, const Workload& workload,
                          const Instance& crashed) {
  if (!context.options.literal_deployments) return "";
  for (const RunSpecPtr& spec : PortRivalsOf(context.state, workload)) {
    if (!RunsBeside(context.state.WorkloadFor(spec->id), crashed)) continue;
    return absl::StrCat("; ", spec->id, " runs on that host, and may hold ",
                        SharedPortText(*spec, *workload.active),
                        " without declaring it; if so, remove it first");
  }
  return "";
}

bool BlamePortRivals(Context& context, Workload& workload,
                     const Instance& crashed) {
  // A trial that began without the flag goes on.
  if (context.options.literal_deployments && !workload.alone_since)
    return false;
  const std::vector<RunSpecPtr> rivals = PortRivalsOf(context.state, workload);
  if (rivals.empty()) return false;
  // That trial was of an earlier definition.
  if (workload.alone_since < workload.active->version)
    workload.alone_since.reset();
  if (workload.alone_since)
    return crashed.tasks.front().process.restarted_at.value_or(
               crashed.staged_at) < *workload.alone_since;
  bool present = false;
  bool stopped = false;
  for (const RunSpecPtr& spec : rivals) {
    Workload& rival = context.state.WorkloadFor(spec->id);
    const bool is_beside = RunsBeside(rival, crashed);
    if (is_beside && rival.active) {
      LOG(INFO) << "deployment " << workload.deployment_id << " stops "
                << rival.id << " early, since it may hold a port of "
                << workload.id;
      Activate(context, rival, nullptr);
      context.Touch(rival);
    }
    present |= is_beside;
    stopped |= !rival.active;
  }
  // This instance may have started before its rival ended.
  if (stopped && !present)
    workload.alone_since = std::max<io::WallTime>(context.clock.WallNow(),
                                                  workload.active->version);
  return stopped;
}

void RestartPortRivals(Context& context, const Workload& workload) {
  if (!workload.alone_since ||
      (workload.rejection.empty() && !workload.suspended &&
       context.clock.WallNow() - *workload.alone_since < kPortTrial)) {
    return;
  }
  for (const RunSpecPtr& spec : PortRivalsOf(context.state, workload)) {
    Workload& rival = context.state.WorkloadFor(spec->id);
    if (rival.active) continue;
    LOG(INFO) << "starting " << rival.id << " again, since " << workload.id
              << " also fails without it";
    Activate(context, rival, spec);
    context.Touch(rival);
  }
}

}  // namespace quorate::marathon
