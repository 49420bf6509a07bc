// mesos-agent: the agent of one machine.

#include <glog/logging.h>

#include <csignal>
#include <memory>

#include "core/agent/agent.h"
#include "core/protocol/work_dir/work_dir.h"
#include "prod/cmd/agent/agent_options.h"
#include "prod/cmd/agent/gpu_flags.h"
#include "prod/cmd/agent/isolation_flags.h"
#include "prod/cmd/agent/provisioning_flags.h"
#include "prod/cmd/agent/task_flags.h"
#include "prod/containers/permissions/permission_step.h"
#include "prod/containers/stdio/pipe_stdio.h"
#include "prod/containers/volumes/mount_disk_step.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/v0/v0_flags.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/systemd.h"
#include "prod/platform/security/secret_files.h"
#include "prod/platform/tls/flags.h"
#include "prod/program.h"

namespace quorate {
namespace {

template <typename T>
T ValueOrFail(absl::StatusOr<T> result) {
  if (!result.ok()) prod::FailUsage("mesos-agent", result.status().message());
  return *std::move(result);
}

// Finds flags that contradict each other. What the machine supports is only
// known after cgroups have been created, which --check_config must not do.
void CheckIsolationFlags(const options::IsolationFlags& flags) {
  const absl::Status status =
      flags
          .ToIsolationOptions(
              {.cpu = true, .memory = true, .pids = true, .namespaces = true},
              /*has_cgroups=*/true)
          .status();
  if (!status.ok()) prod::FailUsage("mesos-agent", status.message());
}

agent::AgentOptions ReadOptions(const options::AgentFlags& values,
                                const flags::FlagSet& flags) {
  const options::Machine machine = ValueOrFail(
      flags.check_requested() ? options::MeasureMachine(values.work_dir)
                              : options::InspectMachine(values.work_dir));
  agent::AgentOptions result =
      ValueOrFail(options::ToAgentOptions(values, flags, machine));
  if (!flags.check_requested()) {
    // This precedes every write to the directory.
    prod::PosixDisk disk;
    const absl::Status ours = agent::CheckWorkDir(disk, result.work_dir);
    if (!ours.ok()) prod::FailUsage("mesos-agent", ours.message());
    result.held_secrets_dir =
        ValueOrFail(prod::MakeHeldSecretsDir(result.runtime_dir));
  }
  return result;
}

// --work_dir itself stays open, since tasks reach their sandboxes through it.
void ProtectFiles(agent::AgentOptions* options) {
  for (const char* name : {"/meta", "/provisioner"}) {
    const absl::Status made =
        prod::MakeStateDirectory(options->work_dir + name);
    LOG_IF(WARNING, !made.ok()) << made.message();
  }
  options->launch_steps.push_back(
      [work_dir = options->work_dir,
       resources = options->resources](io::Environment& environment) {
        return std::make_unique<prod::PermissionStep>(environment, work_dir,
                                                      resources);
      });
  options->launch_steps.push_back(
      [work_dir = options->work_dir,
       resources = options->resources](io::Environment& environment) {
        return prod::NewMountDiskStep(environment, work_dir, resources);
      });
}

void Serve(prod::EventLoop& loop, prod::Environment& environment,
           prod::SystemdNotifier& systemd, agent::AgentOptions options) {
  agent::Agent agent(environment, std::move(options));
  loop.HandleSignals({SIGTERM, SIGINT, SIGUSR1, SIGPWR}, [&](int signal) {
    if (signal == SIGPWR) return agent.PrepareForPowerOff();
    if (signal == SIGUSR1) return agent.ShutDown();
    systemd.Stopping();
    environment.Exit(io::kExitOk, "stopping on a signal; tasks keep running");
  });
  const absl::Status started = agent.Start([&] { systemd.Ready(); });
  if (!started.ok()) environment.Exit(io::kExitFailure, started.message());
  environment.Run();
}

}  // namespace
}  // namespace quorate

int main(int argc, char** argv) {
  using namespace quorate;
  options::AgentFlags values;
  flags::FlagSet flags(options::AgentProgram());
  values.AddTo(&flags);
  options::IsolationFlags isolation_flags;
  isolation_flags.AddTo(&flags);
  options::TaskFlags task_flags;
  task_flags.AddTo(&flags);
  options::ProvisioningFlags provisioning_flags;
  provisioning_flags.AddTo(&flags);
  options::GpuFlags gpu_flags;
  gpu_flags.AddTo(&flags);
  prod::TlsFlags tls(prod::TlsFlags::kAgent);
  tls.AddTo(&flags);
  options::V0Flags v0_flags(options::V0Flags::kAgent);
  v0_flags.AddTo(&flags);
  prod::LoadFlags(argc, argv, &flags);
  agent::AgentOptions options = ReadOptions(values, flags);
  isolation_flags.docker_containerizer =
      provisioning_flags.ToOptions(options).images.docker_containerizer;
  options.security = ValueOrFail(values.security.ToConfig(
      {.work_dir = options.work_dir, .dry_run = flags.check_requested()}));
  options.v0 = ValueOrFail(v0_flags.ToOptions(tls.Options()));
  auto warnings = options::AgentWarnings(options);
  gpu_flags.AddStep(&options, &warnings);
  values.security.AddWarnings(*options.security, options.bind,
                              tls.Options().enabled, &warnings);
  if (flags.check_requested()) CheckIsolationFlags(isolation_flags);
  prod::ExitIfCheckingConfig(
      flags,
      {options::DescribeAddresses(
           {options.bind, options.advertise, options.hostname}),
       "offers " + options.resources},
      tls.WithExpiryWarning(warnings));
  auto containers = ValueOrFail(isolation_flags.ToContainerOptions(options));
  containers.fork_server = true;
  options.log_file = prod::InitLogging("mesos-agent", values.logging);
  for (const std::string& warning : warnings) LOG(WARNING) << warning;

  prod::EventLoop loop;
  prod::SystemdNotifier systemd(&loop, prod::EnvironmentVariables());
  prod::Environment environment(
      &loop,
      {.container_folder = options.runtime_dir + "/containers",
       .containers = std::move(containers),
       .tls = tls.AgentOptions(options.work_dir, options.bind.port,
                               &options.executor_environment_variables)});
  options.isolation =
      ValueOrFail(isolation_flags.Resolve(environment.containers()));
  task_flags.ApplyTo(&options);
  prod::PipeStdioProvider stdio(&loop);
  environment.containers().set_stdio(&stdio);
  provisioning_flags.set_ca_file(tls.Options().ca_file);
  provisioning_flags.AddSteps(&loop, &environment.containers(), &options);
  ProtectFiles(&options);
  Serve(loop, environment, systemd, std::move(options));
}
