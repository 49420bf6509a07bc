// mesos-master: one master of a cluster.

#include <glog/logging.h>

#include <csignal>

#include "core/master/master.h"
#include "prod/cmd/master/master_options.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/program.h"
#include "prod/runtime/systemd.h"

int main(int argc, char** argv) {
  using namespace quorate;
  options::MasterFlags values;
  flags::FlagSet flags(options::MasterProgram());
  values.AddTo(&flags);
  prod::LoadFlags(argc, argv, &flags);
  auto options = options::ToMasterOptions(values, flags);
  if (!options.ok()) {
    prod::FailUsage("mesos-master", options.status().message());
  }
  const auto warnings = options::MasterWarnings(values, *options);
  prod::ExitIfCheckingConfig(
      flags,
      {options::DescribeAddresses(
          {options->bind, options->advertise, options->hostname})},
      warnings);
  options->log_file = prod::InitLogging("mesos-master", values.logging);
  for (const std::string& warning : warnings) LOG(WARNING) << warning;

  prod::EventLoop loop;
  prod::SystemdNotifier systemd(&loop, prod::EnvironmentVariables());
  prod::Environment environment(
      &loop, {.container_folder = options->work_dir + "/containers"});
  loop.HandleSignals({SIGTERM, SIGINT}, [&](int) {
    systemd.Stopping();
    environment.Exit(io::kExitOk, "told to stop");
  });
  master::Master master(environment, *std::move(options));
  if (absl::Status started = master.Start(); !started.ok()) {
    environment.Exit(io::kExitFailure, started.message());
  }
  systemd.Ready();
  environment.Run();
}
