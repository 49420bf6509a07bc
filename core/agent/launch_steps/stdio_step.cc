#include "core/agent/launch_steps/stdio_step.h"

#include <glog/logging.h>
#include <sys/wait.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/launch_steps/log_plan.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/endless_input.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using Kind = ContainerConfig::Kind;

// For a relay to write the last output after its container has ended.
constexpr io::Duration kRelayTimeout = std::chrono::seconds(5);

// The nested-container calls refuse names that begin with an underscore.
std::string RelayId(const std::string& id) { return id + "._log"; }

// The sandbox's path from the executor's directory on, which is the part that
// tasks can change.
std::string SandboxSuffix(const ContainerConfig& config) {
  const size_t start =
      config.sandbox.find(config.id.substr(0, config.id.find('.')));
  CHECK_NE(start, std::string::npos) << config.sandbox;
  return config.sandbox.substr(start);
}

class StdioStep final : public LaunchStep {
 public:
  StdioStep(io::Environment& environment, StdioOptions options,
            Consoles& consoles)
      : environment_(environment),
        options_(std::move(options)),
        consoles_(consoles) {}

  Stage stage() const override { return Stage::kStdio; }
  std::set<Feature> features() const override { return {Feature::kTerminal}; }

  absl::Status Check(const ContainerConfig& config) const override {
    return Plan(config).status();
  }

  void Prepare(Launch& launch, Done done) override {
    const ContainerConfig& config = launch.config;
    const bool terminal = config.container.has_tty_info();
    launch.isolation.terminal = terminal;
    if (config.kind == Kind::kDebug) {
      const auto it = consoles_.find(config.id);
      if (it != consoles_.end()) {
        launch.isolation.stdio = it->second->stdio().container_ends();
      }
      return done(absl::OkStatus());
    }
    const absl::StatusOr<LogPlan> plan = Plan(config);
    if (!plan.ok()) return done(plan.status());
    // Plan has checked the parameters.
    if (launch_spec::ParseDockerParameters(config.container)->interactive)
      launch.spec.stdin_path = io::kEndlessInput;
    if (!terminal && IsCopiedBySupervisor(config, *plan)) {
      launch.isolation.logs = {plan->max_bytes,
                               plan->discard ? 0 : plan->max_files};
      return done(absl::OkStatus());
    }
    if (!terminal && plan->discard) {
      launch.spec.stdout_path = launch.spec.stderr_path = "/dev/null";
    }
    if (!terminal && !NeedsPipes(config, *plan)) return done(absl::OkStatus());
    auto console = OpenConsole(environment_.containers(), config.container);
    if (!console.ok()) return done(console.status());
    launch.isolation.stdio = (*console)->stdio().container_ends();
    if (!terminal) launch.isolation.stdio[0] = -1;
    if (config.kind == Kind::kBuiltInExecutor) {
      launch.spec.environment.emplace("QUORATE_LOG_RELAY", "1");
    }
    relays_[config.id].starting = *console;
    // An agent that crashed during this launch may have left a relay, which has
    // ended with its input.
    environment_.containers().Wait(
        RelayId(config.id),
        [this, id = config.id,
         spec = RelaySpec(launch, *plan, (*console)->stdio()),
         alive = std::weak_ptr<bool>(alive_),
         done = std::move(done)](const io::ContainerExit&) {
          if (!alive.expired()) StartRelay(id, spec, done);
        });
  }

  void OnStarted(const Launch& launch) override {
    const auto it = relays_.find(launch.config.id);
    if (it == relays_.end()) return;
    std::shared_ptr<Console> console = std::move(it->second.starting);
    if (console == nullptr || !launch.config.container.has_tty_info()) return;
    console->Start({});
    consoles_[launch.config.id] = std::move(console);
  }

  void PrepareRestart(Launch& launch, Done done) override {
    Cleanup(launch, [this, &launch,
                     done = std::move(done)](const absl::Status& status) {
      status.ok() ? Prepare(launch, done) : done(status);
    });
  }

  // Waits for the relay, so that the output is complete when the task ends.
  void Cleanup(const Launch& launch, Done done) override {
    const std::string& id = launch.config.id;
    const auto it = relays_.find(id);
    if (it == relays_.end()) return done(absl::OkStatus());
    it->second.starting.reset();
    if (const auto node = consoles_.extract(id)) node.mapped()->Close();
    if (it->second.ended) {
      relays_.erase(it);
      return done(absl::OkStatus());
    }
    it->second.cleaned_up = std::move(done);
    it->second.timeout =
        environment_.clock().RunAfter(kRelayTimeout, [this, id] {
          LOG(WARNING) << "killing the log relay of container " << id;
          environment_.containers().Destroy(RelayId(id));
        });
    if (!it->second.watched) WatchRelay(id);
  }

  // The previous agent may have had other flags. Waiting for a relay that does
  // not exist returns at once.
  void Recover(const std::vector<Launch*>& live, Done done) override {
    for (const Launch* launch : live) {
      relays_[launch->config.id];
      if (CanRelayPipes()) WatchRelay(launch->config.id);
    }
    done(absl::OkStatus());
  }

 private:
  struct Relay {
    std::shared_ptr<Console> starting;  // Until the container has started.
    bool watched = false;
    bool ended = false;
    Done cleaned_up;  // Set while Cleanup waits for the end.
    io::Timer timeout;
  };

  absl::StatusOr<LogPlan> Plan(const ContainerConfig& config) const {
    return PlanLogs(config, {.max_bytes = options_.max_log_bytes,
                             .max_files = options_.max_log_files,
                             .syslog = options_.syslog});
  }

  bool CanRelayPipes() const {
    const io::StdioProvider* provider = environment_.containers().stdio();
    return provider != nullptr && provider->CanHandOverOutput();
  }

  bool NeedsPipes(const ContainerConfig& config, const LogPlan& plan) const {
    if (plan.discard || config.tasks_are_nested || !CanRelayPipes())
      return false;
    return plan.max_bytes > 0 || !plan.driver.empty() ||
           HasImage(config.container);
  }

  bool IsCopiedBySupervisor(const ContainerConfig& config,
                            const LogPlan& plan) const {
    if (config.kind != Kind::kTask || !CanRelayPipes()) return false;
    return plan.discard || (plan.driver.empty() && NeedsPipes(config, plan));
  }

  void WatchRelay(const std::string& id) {
    relays_.at(id).watched = true;
    environment_.containers().Wait(
        RelayId(id), [this, id, alive = std::weak_ptr<bool>(alive_)](
                         const io::ContainerExit& exit) {
          if (!alive.expired()) OnRelayEnded(id, exit.wait_status.value_or(0));
        });
  }

  // A relay exits with 0 when the container has closed its output.
  void OnRelayEnded(const std::string& id, int wait_status) {
    LOG_IF(WARNING, wait_status != 0)
        << "the log relay of container " << id << " "
        << (WIFSIGNALED(wait_status)
                ? absl::StrCat("was killed by signal ", WTERMSIG(wait_status))
                : absl::StrCat("exited with status ", WEXITSTATUS(wait_status)))
        << "; further output is lost, and writing it raises SIGPIPE";
    Relay& relay = relays_.at(id);
    relay.ended = true;
    const Done done = std::exchange(relay.cleaned_up, nullptr);
    if (done == nullptr) return;
    relays_.erase(id);
    done(absl::OkStatus());
  }

  void StartRelay(const std::string& id, const io::ContainerSpec& spec,
                  const Done& done) {
    environment_.containers().Launch(
        spec, [this, id, alive = std::weak_ptr<bool>(alive_),
               done](const auto& info) {
          if (alive.expired()) return;
          if (info.ok()) {
            WatchRelay(id);
            return done(absl::OkStatus());
          }
          done(absl::Status(info.status().code(),
                            absl::StrCat("cannot start the log relay: ",
                                         info.status().message())));
        });
  }

  io::ContainerSpec RelaySpec(const Launch& launch, const LogPlan& plan,
                              const io::Stdio& stdio) const {
    const auto [out, err] = stdio.output_ends();
    io::ContainerSpec spec;
    spec.id = RelayId(launch.config.id);
    spec.program = options_.launcher_dir + "/mesos-executor";
    spec.arguments = {"mesos-executor",
                      "relay",
                      err < 0 ? "1" : "2",
                      absl::StrCat(plan.max_bytes),
                      absl::StrCat(plan.max_files),
                      SandboxSuffix(launch.config)};
    spec.arguments.insert(spec.arguments.end(), plan.driver.begin(),
                          plan.driver.end());
    spec.directory = launch.spec.directory;
    spec.stdout_path = spec.stderr_path = "/dev/null";
    // The sandbox of a container with an image passes to the image's user, who
    // is not known yet. Its relay keeps the agent's rights.
    if (!HasImage(launch.config.container)) spec.user = launch.config.user;
    spec.isolation =
        std::make_shared<io::Isolation>(io::Isolation{.stdio = {out, err, -1}});
    return spec;
  }

  io::Environment& environment_;
  const StdioOptions options_;
  Consoles& consoles_;
  std::map<std::string, Relay> relays_;  // By the id of the relayed container.
  // Callbacks of the containers may outlive this step.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace

std::unique_ptr<LaunchStep> NewStdioStep(io::Environment& environment,
                                         StdioOptions options,
                                         Consoles& consoles) {
  return std::make_unique<StdioStep>(environment, std::move(options), consoles);
}

io::WindowSize ToWindowSize(const mesos::v1::TTYInfo& info) {
  if (!info.has_window_size()) return {.rows = 24, .columns = 80};
  const auto narrow = [](uint32_t n) {
    return static_cast<uint16_t>(std::min<uint32_t>(n, UINT16_MAX));
  };
  return {.rows = narrow(info.window_size().rows()),
          .columns = narrow(info.window_size().columns())};
}

absl::StatusOr<std::shared_ptr<Console>> OpenConsole(
    io::Containers& containers, const mesos::v1::ContainerInfo& container) {
  if (containers.stdio() == nullptr) {
    return absl::UnimplementedError("this agent has no pipes or terminals");
  }
  std::optional<io::WindowSize> terminal;
  if (container.has_tty_info()) terminal = ToWindowSize(container.tty_info());
  ASSIGN_OR_RETURN(auto stdio, containers.stdio()->Open(terminal));
  return std::make_shared<Console>(std::move(stdio));
}

}  // namespace quorate::agent
