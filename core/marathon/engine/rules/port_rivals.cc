#include "core/marathon/engine/rules/port_rivals.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/marathon/engine/rules/holds.h"

namespace quorate::marathon {
namespace {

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

// True if half of the words of one program are also in the other. Removing an
// app with data costs more, so its words must all be the same.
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
// may bind a port of their own.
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
  for (const RunSpecPtr& spec : PortRivalsOf(context.state, workload)) {
    if (!RunsBeside(context.state.WorkloadFor(spec->id), crashed)) continue;
    return absl::StrCat("; ", spec->id, " runs on that host, and may hold ",
                        SharedPortText(*spec, *workload.active),
                        " without declaring it; if so, remove it first");
  }
  return "";
}

}  // namespace quorate::marathon
