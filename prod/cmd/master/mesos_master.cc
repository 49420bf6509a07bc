// mesos-master: one master of a cluster.

#include <glog/logging.h>

#include <csignal>

#include "core/master/master.h"
#include "prod/cmd/master/curl_sender.h"
#include "prod/cmd/master/docker_registry.h"
#include "prod/cmd/master/master_options.h"
#include "prod/environment.h"
#include "prod/event_loop.h"
#include "prod/options/v0/v0_flags.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/systemd.h"
#include "prod/platform/security/secret_files.h"
#include "prod/platform/system/linux_system.h"
#include "prod/platform/tls/flags.h"
#include "prod/program.h"
#include "prod/web/bundles.h"

namespace quorate {
namespace {

std::shared_ptr<const auth::Source> ReadAuthorities(
    const prod::TlsOptions& tls) {
  if (!tls.enabled || tls.ca_file.empty()) return nullptr;
  absl::StatusOr<std::string> text = prod::ReadSecretFile(tls.ca_file);
  if (!text.ok()) prod::FailUsage("mesos-master", text.status().message());
  return std::make_shared<const auth::Source>(
      auth::Source{*std::move(text), tls.ca_file});
}

}  // namespace
}  // namespace quorate

int main(int argc, char** argv) {
  using namespace quorate;
  options::MasterFlags values;
  flags::FlagSet flags(options::MasterProgram());
  values.AddTo(&flags);
  prod::TlsFlags tls(prod::TlsFlags::kMaster);
  tls.AddTo(&flags);
  options::V0Flags v0_flags(options::V0Flags::kMaster);
  v0_flags.AddTo(&flags);
  prod::LoadFlags(argc, argv, &flags);
  auto options = options::ToMasterOptions(values, flags);
  if (!options.ok()) {
    prod::FailUsage("mesos-master", options.status().message());
  }
  const auto v0 = v0_flags.ToOptions(tls.Options());
  if (!v0.ok()) prod::FailUsage("mesos-master", v0.status().message());
  options->v0 = *v0;
  auto warnings = options::MasterWarnings(values, *options);
  values.security.AddWarnings(*options->security, options->bind,
                              tls.Options().enabled, &warnings);
  prod::ExitIfCheckingConfig(
      flags,
      {options::DescribeAddresses(
          {options->bind, options->advertise, options->hostname})},
      tls.WithExpiryWarning(warnings));
  options->log_file = prod::InitLogging("mesos-master", values.logging);
  for (const std::string& warning : warnings) LOG(WARNING) << warning;
  if (options->in_memory_disk == nullptr) {
    // Not --work_dir itself, which an agent may share.
    const absl::Status made =
        prod::MakeStateDirectory(options->work_dir + "/replicated_log");
    LOG_IF(WARNING, !made.ok()) << made.message();
  }

  prod::EventLoop loop;
  prod::SystemdNotifier systemd(&loop, prod::EnvironmentVariables());
  prod::Environment environment(
      &loop, {.container_folder = options->work_dir + "/containers",
              .tls = tls.Options()});
  options->authorities = ReadAuthorities(tls.Options());
  options->web_ui = &prod::MasterUi();
  options->system = prod::LinuxSystem();
  options->webhook_sender = prod::NewCurlSender();
  if (options->in_memory_disk == nullptr) {
    options->image_registry = [program = prod::NewDockerRegistry(
                                   &loop, options->work_dir + "/built_images")](
                                  io::Environment&) { return program; };
  }
  loop.HandleSignals({SIGTERM, SIGINT}, [&](int) {
    systemd.Stopping();
    environment.Exit(io::kExitOk, "stopping on a signal");
  });
  master::Master master(environment, *std::move(options));
  if (absl::Status started = master.Start(); !started.ok()) {
    environment.Exit(io::kExitFailure, started.message());
  }
  systemd.Ready();
  environment.Run();
}
