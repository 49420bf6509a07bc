#include "core/marathon/planning/tasks/environment.h"

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/base/json/writer.h"
#include "core/definitions/spec/modes.h"
#include "core/marathon/planning/tasks/ids.h"

namespace quorate::marathon {
namespace {

// A label with a name or a value of this size gets no variable.
constexpr size_t kMaxLabelBytes = 512;

// Upper case, with an underscore for each run of other characters.
std::string VariableName(absl::string_view text) {
  std::string name;
  bool replaced = false;
  for (const char c : text) {
    const bool valid = absl::ascii_isalnum(c) || c == '_';
    if (valid || !replaced) name += valid ? absl::ascii_toupper(c) : '_';
    replaced = !valid;
  }
  return name;
}

void Set(Env& env, std::string name, const absl::AlphaNum& value) {
  env.insert_or_assign(std::move(name),
                       EnvValue{.text = std::string(value.Piece())});
}

void Override(Env& env, const Env& own, const Instance& instance, size_t task) {
  for (const auto& [name, value] : own) {
    EnvValue& added = env[name] = value;
    if (!added.is_secret) ExpandTemplates(instance, task, added.text);
  }
}

void AddResources(Env& env, absl::string_view prefix,
                  const ResourceSpec& resources) {
  Set(env, absl::StrCat(prefix, "CPUS"), json::DoubleToText(resources.cpus));
  Set(env, absl::StrCat(prefix, "MEM"), json::DoubleToText(resources.mem));
  Set(env, absl::StrCat(prefix, "DISK"), json::DoubleToText(resources.disk));
  Set(env, absl::StrCat(prefix, "GPUS"), resources.gpus);
}

void AddLabels(Env& env, const Labels& labels) {
  std::vector<std::string> names;
  for (const auto& [key, value] : labels) {
    // A variable cannot hold a NUL.
    if (key.size() >= kMaxLabelBytes || value.size() >= kMaxLabelBytes ||
        value.find('\0') != std::string::npos) {
      continue;
    }
    names.push_back(VariableName(key));
    Set(env, "MARATHON_APP_LABEL_" + names.back(), value);
  }
  Set(env, "MARATHON_APP_LABELS", absl::StrJoin(names, " "));
}

void AddAppPorts(Env& env, absl::string_view prefix,
                 const std::vector<BoundPort>& ports) {
  std::vector<int> numbers;
  for (const BoundPort& port : ports) {
    const int number = port.published();
    const int declared = port.declared.number;
    Set(env, absl::StrCat(prefix, "PORT", numbers.size()), number);
    Set(env, absl::StrCat(prefix, "PORT_", declared != 0 ? declared : number),
        number);
    if (!port.declared.name.empty()) {
      // Marathon keeps the dashes, but a shell cannot read such a variable.
      const std::string& name = port.declared.name;
      Set(env, absl::StrCat(prefix, "PORT_", absl::AsciiStrToUpper(name)),
          number);
      Set(env, absl::StrCat(prefix, "PORT_", VariableName(name)), number);
    }
    numbers.push_back(number);
  }
  if (numbers.empty()) return;
  Set(env, absl::StrCat(prefix, "PORT"), numbers.front());
  Set(env, absl::StrCat(prefix, "PORTS"), absl::StrJoin(numbers, ","));
}

void AddEndpoints(Env& env, const std::vector<BoundPort>& ports) {
  for (const BoundPort& port : ports) {
    const std::string name = VariableName(port.declared.name);
    Set(env, "ENDPOINT_" + name, port.published());
    if (port.host) Set(env, "EP_HOST_" + name, *port.host);
    Set(env, "EP_CONTAINER_" + name, port.container);
  }
}

}  // namespace

void ExpandTemplates(const Instance& instance, size_t task, std::string& text) {
  if (text.find("{{") == text.npos || !UsesTemplates(*instance.spec)) return;
  const Agent& agent = *instance.agent;
  const std::string slot =
      instance.index > 0 ? absl::StrCat(instance.index) : agent.id;
  // Tasks dial the host name and name their data after it, so it equals HOST.
  absl::StrReplaceAll({{kSlotTemplate, slot},
                       {"{{.Task.ID}}", instance.tasks[task].id},
                       {"{{.Node.ID}}", agent.id},
                       {"{{.Node.Hostname}}", agent.hostname}},
                      &text);
}

Env TaskEnvironment(const Instance& instance, size_t task,
                    const std::vector<BoundPort>& ports,
                    absl::string_view prefix, bool enforce_role) {
  const RunSpec& spec = *instance.spec;
  Env env;
  Set(env, absl::StrCat(prefix, "HOST"), instance.agent->hostname);
  Set(env, "MESOS_TASK_ID", instance.tasks[task].id);
  Set(env, "MARATHON_APP_ID", spec.id);
  if (instance.index > 0) Set(env, "QUORATE_INSTANCE_INDEX", instance.index);
  Set(env, "MARATHON_APP_VERSION", FormatTimestamp(spec.version));
  Set(env, "MARATHON_APP_ENFORCE_GROUP_ROLE", enforce_role ? "TRUE" : "FALSE");
  if (const App* app = spec.app()) {
    if (app->container && app->container->image) {
      Set(env, "MARATHON_APP_DOCKER_IMAGE", app->container->image->name);
    }
    AddResources(env, "MARATHON_APP_RESOURCE_", app->resources);
    AddLabels(env, spec.labels);
    AddAppPorts(env, prefix, ports);
    Override(env, spec.env, instance, task);
    return env;
  }
  const PodContainer& container = spec.pod()->containers[task];
  Set(env, "MESOS_EXECUTOR_ID", PodExecutorId(instance.id));
  Set(env, "MARATHON_CONTAINER_ID", container.name);
  AddResources(env, "MARATHON_CONTAINER_RESOURCE_", container.resources);
  Labels labels = container.labels;
  labels.insert(spec.labels.begin(), spec.labels.end());
  AddLabels(env, labels);
  AddEndpoints(env, ports);
  Override(env, spec.env, instance, task);
  Override(env, container.env, instance, task);
  return env;
}

}  // namespace quorate::marathon
