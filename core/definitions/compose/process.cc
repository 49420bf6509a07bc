#include "core/definitions/compose/process.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "core/definitions/compose/names.h"
#include "core/definitions/compose/scheduling.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/service.h"

namespace quorate::cli::compose {
namespace {

using marathon::HealthCheckSpec;
using KeyAndParameter = std::pair<const char*, const char*>;

constexpr KeyAndParameter kScalarParameters[] = {
    {"ipc", "ipc"},
    {"memswap_limit", "memory-swap"},
    {"pid", "pid"},
    {"shm_size", "shm-size"},
    {"stop_signal", "stop-signal"}};

constexpr KeyAndParameter kListParameters[] = {{"cap_add", "cap-add"},
                                               {"cap_drop", "cap-drop"},
                                               {"dns", "dns"},
                                               {"dns_opt", "dns-option"},
                                               {"dns_search", "dns-search"},
                                               {"group_add", "group-add"},
                                               {"security_opt", "security-opt"},
                                               {"tmpfs", "tmpfs"}};

// Fills in Swarm's placeholders for the service, and has Marathon fill in those
// for the instance. Other text in braces is the program's own.
std::string WithPlaceholders(const Context& context, const Field& field,
                             App& app) {
  const std::string written = field.Text();
  absl::string_view rest = written;
  std::string text;
  for (size_t end = rest.find("}}"); end != rest.npos; end = rest.find("}}")) {
    const absl::string_view piece = rest.substr(0, end + 2);
    rest.remove_prefix(piece.size());
    const size_t open = std::min(piece.rfind("{{"), end);
    std::string value(piece.substr(open));
    const std::string name = absl::StrReplaceAll(value, {{" ", ""}});
    if (name == "{{.Service.Name}}") {
      value = absl::StrCat(context.project.name, "_", app.compose.service);
    } else if (name ==
               R"({{index.Service.Labels"com.docker.stack.namespace"}})") {
      value = context.project.name;
    } else if (IsOneOf(name, {"{{.Task.Slot}}", "{{.Task.ID}}", "{{.Node.ID}}",
                              "{{.Node.Hostname}}"})) {
      value = name;
      app.task.placeholders = true;
      if (name == "{{.Task.Slot}}" && app.mode != ServiceMode::kEveryAgent)
        app.task.indexed = true;
    } else if (name.starts_with("{{.Task.") || name.starts_with("{{.Node.") ||
               absl::StrContains(name, ".Service.")) {
      field.Warn(value +
                 " stays as written; use .Service.Name, .Task.Slot, .Task.ID, "
                 ".Node.ID or .Node.Hostname");
    }
    absl::StrAppend(&text, piece.substr(0, open), value);
  }
  return absl::StrCat(text, rest);
}

void TranslateLogging(const Field& logging, App& app) {
  const Field options = logging["options"];
  const std::string driver = logging["driver"].Text("json-file");
  launch_spec::DockerParameters parsed;
  if (!launch_spec::AddDockerParameter("log-driver", driver, &parsed).ok()) {
    return logging["driver"].Warn(
        "has no effect, and 'mesos logs' has the output; use syslog or "
        "journald to send it elsewhere");
  }
  if (logging.present()) app.AddParameter(logging, "log-driver", driver);
  for (const Field& option : options.Members()) {
    const std::string value = absl::StrCat(option.key(), "=", option.Text());
    launch_spec::DockerParameters with = parsed;
    absl::Status valid =
        launch_spec::AddDockerParameter("log-opt", value, &with);
    valid.Update(launch_spec::CheckLogOptions(with.log));
    if (valid.ok()) {
      app.AddParameter(option, "log-opt", value);
    } else {
      option.Warn(absl::StrCat("has no effect; ", valid.message()));
    }
  }
}

void TranslateHostSettings(const Field& service, App& app) {
  // Every container has these two values.
  service["cgroup"].Choice({"private"});
  service["userns_mode"].Choice({"host"});
  if (const Field name = service["domainname"]; !name.Text().empty())
    app.AddParameter(name, "sysctl", "kernel.domainname=" + name.Text());
  for (const Field& setting : service["sysctls"].Members()) {
    app.AddParameter(setting, "sysctl",
                     absl::StrCat(setting.key(), "=", setting.Text()));
  }
  for (const Field& limit : service["ulimits"].Members()) {
    app.AddParameter(limit, "ulimit",
                     absl::StrCat(limit.key(), "=",
                                  limit.node().is_map()
                                      ? absl::StrCat(limit["soft"].Text(), ":",
                                                     limit["hard"].Text())
                                      : limit.Text()));
  }
  for (const Field& device : service["devices"].Items()) {
    if (IsGpuDevice(device.node())) continue;
    app.AddParameter(
        device, "device",
        device.node().is_map()
            ? absl::StrCat(device["source"].Text(), ":",
                           device["target"].Or(device["source"]).Text(), ":",
                           device["permissions"].Text("rwm"))
            : device.Text());
  }
}

void TranslateInputAndHosts(const Field& service, App& app) {
  if (service["tty"].Bool()) app.task.tty = true;
  // A terminal stays open in any case.
  if (const Field open = service["stdin_open"];
      open.Bool() && !service["tty"].Bool())
    app.AddParameter(open, "interactive", "true");
  for (const Field& host : service["extra_hosts"].Items()) {
    app.AddParameter(host, "add-host",
                     absl::StrReplaceAll(host.Text(), {{"[", ""}, {"]", ""}}));
  }
}

// Returns false for the image's own check.
bool ReadHealthCommand(const Field& test, HealthCheckSpec& check) {
  const std::vector<std::string> words =
      test.node().is_text() ? std::vector<std::string>{"CMD-SHELL", test.Text()}
                            : test.Words();
  if (words.empty()) return false;
  if (words.size() < 2 || !IsOneOf(words[0], {"CMD", "CMD-SHELL"})) {
    test.Refuse("must be [CMD, PROGRAM, ...], [CMD-SHELL, TEXT] or [NONE]");
  } else if (words[0] == "CMD-SHELL") {
    check.command = words[1];
  } else {
    check.argv = {words.begin() + 1, words.end()};
  }
  return true;
}

void TranslateHealthCheck(const Field& field, App& app) {
  const Field test = field["test"];
  const int64_t interval = field["interval"].Seconds(0);
  const int64_t timeout = field["timeout"].Seconds(0);
  const int64_t retries = field["retries"].Count(0);
  const int64_t start_period = field["start_period"].Seconds(0);
  const int64_t start_interval = field["start_interval"].Seconds(5);
  const std::vector<Node>& words = test.node().items;
  if (field["disable"].Bool() || (!words.empty() && words[0].text == "NONE"))
    return;
  if (app.mode == ServiceMode::kOnce) {
    if (field.present())
      field.Warn("has no effect on a service that runs once; remove it");
    return;
  }
  HealthCheckSpec& check = app.task.health_checks.emplace_back();
  const bool has_command = ReadHealthCommand(test, check);
  const auto given_or = [&](int64_t given, int usual) {
    if (given > 0) return static_cast<int>(given);
    return has_command ? usual : HealthCheckSpec::kAsInImage;
  };
  check.protocol = has_command ? HealthCheckSpec::Protocol::kCommand
                               : HealthCheckSpec::Protocol::kImage;
  check.interval_seconds = given_or(interval, 30);
  check.timeout_seconds = given_or(timeout, 30);
  const Field restarts = field["x-restart"];
  check.max_consecutive_failures =
      restarts.present() && !restarts.Bool() ? 0 : given_or(retries, 3);
  check.grace_period_seconds = given_or(start_period, 0);
  check.delay_seconds = 0;
  if (!has_command) return;
  // Docker's first probe is after one interval, so an earlier one must not
  // count.
  check.grace_period_seconds += check.interval_seconds;
  check.delay_seconds =
      std::min(check.interval_seconds, static_cast<int>(start_interval));
}

void TranslateHook(const Field& field, App& app, launch_spec::Hook& hook) {
  if (app.mode == ServiceMode::kOnce)
    field.Refuse(
        "needs a service that keeps running; move it into the command");
  for (const std::string& word : field["command"].Words())
    hook.add_command(word);
  if (hook.command().empty())
    field["command"].Refuse("is missing; name the program that the hook runs");
  if (!field["user"].Text().empty()) hook.set_user(field["user"].Text());
  if (const Field directory = field["working_dir"]; !directory.Text().empty()) {
    if (!directory.Text().starts_with('/'))
      directory.Refuse("must be an absolute path");
    hook.set_working_dir(directory.Text());
  }
  for (const Field& variable : field["environment"].Members()) {
    if (variable.present())
      hook.add_environment(absl::StrCat(variable.key(), "=", variable.Text()));
  }
  if (field["privileged"].Bool() && !app.container().privileged)
    field["privileged"].Refuse(
        "a hook has the capabilities of its service; remove this key, and give "
        "the service cap_add or privileged if 'user: root' is not enough");
}

void TranslateHooks(const Field& service, App& app) {
  launch_spec::Hooks hooks;
  for (const Field& each : service["post_start"].Items())
    TranslateHook(each, app, *hooks.add_post_start());
  for (const Field& each : service["pre_stop"].Items())
    TranslateHook(each, app, *hooks.add_pre_stop());
  const absl::StatusOr<std::string> text = launch_spec::FormatHooks(hooks);
  if (!text.ok()) service.Refuse(text.status().message());
  app.task.hooks = text.value_or("");
}

}  // namespace

void TranslateCommand(const Field& service, const Field& step, App& app) {
  const auto replace = [&](const Field& field, const std::string& key,
                           const std::string& value) {
    app.RemoveParameter(key);
    app.AddParameter(field, key, value);
  };
  const Field entrypoint = step["entrypoint"].Or(service["entrypoint"]);
  std::vector<std::string> words = entrypoint.Words();
  if (entrypoint.present())
    replace(entrypoint, "entrypoint", words.empty() ? "" : words[0]);
  if (!words.empty()) words.erase(words.begin());
  for (std::string& word : step["command"].Words())
    words.push_back(std::move(word));
  app.task.args = std::move(words);
  for (const auto& [key, parameter] :
       {KeyAndParameter{"user", "user"},
        KeyAndParameter{"working_dir", "workdir"}}) {
    if (!step[key].Text().empty())
      replace(step[key], parameter, step[key].Text());
  }
  if (step["privileged"].present())
    app.container().privileged = step["privileged"].Bool();
}

void TranslateEnvironment(const Context& context, const Field& environment,
                          App& app) {
  const DeployedApp* deployed = context.options.cluster.project.Find(app.id);
  for (const Field& variable : environment.Members()) {
    const std::string& name = variable.key();
    const std::string value = WithPlaceholders(context, variable, app);
    if (variable.present()) app.task.env[name] = {value};
    if (const auto& image = app.task.resolved_image;
        !variable.present() && image &&
        std::ranges::count(image->variables, name) > 0)
      app.AddParameter(variable, "unsetenv", name);
    const std::string& unset =
        variable.present() ? variable.node().unset : name;
    if (!unset.empty() && deployed != nullptr && deployed->env.contains(name) &&
        deployed->env.at(name).AsString() != value) {
      variable.Refuse(absl::StrCat("would lose its deployed value, because ",
                                   unset, " is not set; restore .env, or set ",
                                   unset, "= to make it empty"));
    }
  }
}

void TranslateProcess(const Context& context, const Field& service, App& app) {
  TranslateCommand(service, service, app);
  TranslateEnvironment(context, service["environment"], app);
  for (const auto& [key, parameter] : kScalarParameters) {
    if (!service[key].Text().empty())
      app.AddParameter(service[key], parameter, service[key].Text());
  }
  for (const auto& [key, parameter] : kListParameters) {
    for (const Field& item : service[key].Items())
      app.AddParameter(item, parameter, item.Text());
  }
  if (const Field name = service["hostname"]; !name.Text().empty())
    app.AddParameter(name, "hostname", WithPlaceholders(context, name, app));
  if (service["init"].Bool()) app.AddParameter(service, "init", "true");
  if (service["read_only"].Bool())
    app.AddParameter(service, "read-only", "true");
  TranslateInputAndHosts(service, app);
  app.task.kill_grace_period_seconds = service["stop_grace_period"].Seconds(10);
  TranslateHostSettings(service, app);
  TranslateHooks(service, app);
  TranslateLogging(service["logging"], app);
  TranslateHealthCheck(service["healthcheck"], app);
}

}  // namespace quorate::cli::compose
