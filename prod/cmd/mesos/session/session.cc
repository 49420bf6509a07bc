#include "prod/cmd/mesos/session/session.h"

#include <glog/logging.h>
#include <unistd.h>

#include <cstdlib>

#include "io/status_macros.h"
#include "prod/cmd/mesos/compose/image_builder.h"
#include "prod/cmd/mesos/compose/local_sources.h"
#include "prod/cmd/mesos/follow/branch_check.h"
#include "prod/cmd/mesos/follow/checkout.h"
#include "prod/environment.h"
#include "prod/options/common.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/certificates.h"
#include "prod/platform/security/trust.h"
#include "prod/platform/tls/flags.h"
#include "prod/platform/tls/network.h"
#include "prod/program.h"

namespace quorate::prod {

void ProcessShell::StartLogging() {
  InitLogging("mesos", {.logging_level = "ERROR"});
}

const hosts::Pki& ProcessShell::pki() { return OpenSslPki(); }

hosts::Trust ProcessShell::Trust(io::Network& plain,
                                 const std::string& other_server_name) {
  return TlsTrust(loop_, plain, other_server_name);
}

std::unique_ptr<io::Environment> ProcessShell::NewTlsEnvironment(
    const std::optional<TlsFiles>& files) {
  // Without a value, the variables would apply.
  EnvironmentOptions options{.tls = TlsOptions()};
  if (files)
    options.tls = TlsOptions{.enabled = true,
                             .cert_file = files->certificate,
                             .key_file = files->key,
                             .ca_file = files->authority};
  return std::make_unique<Environment>(&loop_, options);
}

void ProcessShell::LogProgress() { FLAGS_minloglevel = google::INFO; }

void ProcessShell::Exit(int code) { std::_Exit(code); }

absl::StatusOr<cli::compose::LoadOptions> ProcessShell::LoadOptions() {
  return ProcessLoadOptions();
}

absl::StatusOr<std::string> ProcessShell::BuildAndPush(
    const std::string& builder, const std::string& repository,
    const cli::compose::Build& build) {
  return prod::BuildAndPush(loop_, builder, repository, build);
}

absl::StatusOr<cli::commands::ExportedImage> ProcessShell::BuildAndExport(
    const std::string& builder, const std::string& repository,
    const cli::compose::Build& build) {
  return prod::BuildAndExport(loop_, builder, repository, build);
}

std::shared_ptr<cli::compose::BuildSources> ProcessShell::NewBuildSources() {
  return std::make_shared<LocalSources>(loop_);
}

absl::StatusOr<std::map<std::string, std::string>>
ProcessShell::UnfetchedPaths() {
  const char* tree = std::getenv("QUORATE_SOURCE_ROOT");
  return tree == nullptr ? Shell::UnfetchedPaths() : prod::UnfetchedPaths(tree);
}

absl::StatusOr<bool> ProcessShell::IsCommitOnBranch() {
  const char* file = std::getenv(kBranchCheckVariable);
  if (file == nullptr) return true;
  ASSIGN_OR_RETURN(const std::string description, ReadSmallFile(file));
  return RunBranchCheck(loop_, description);
}

absl::StatusOr<bool> ProcessShell::IsTlsConfigured() {
  ASSIGN_OR_RETURN(const TlsOptions tls, TlsOptionsFromEnvironment());
  return tls.enabled;
}

absl::StatusOr<io::Environment*> ProcessShell::NewEnvironment(
    bool force_tls, const std::string& other_server_name) {
  absl::StatusOr<TlsOptions> tls = TlsOptionsFromEnvironment();
  RETURN_IF_ERROR(tls.status());
  tls->enabled |= force_tls;
  tls->other_server_name = other_server_name;
  environments_.push_back(
      std::make_unique<Environment>(&loop_, EnvironmentOptions{.tls = *tls}));
  return environments_.back().get();
}

absl::StatusOr<std::unique_ptr<io::Network>> ProcessShell::NewTls(
    io::Network& plain) {
  ASSIGN_OR_RETURN(const TlsOptions tls, TlsOptionsFromEnvironment());
  return NewTlsNetwork(loop_, plain, tls);
}

absl::StatusOr<std::string> ProcessShell::ResolveIp(const std::string& host) {
  return options::ResolveIp(host);
}

absl::StatusOr<election::MasterLocation> ProcessShell::ResolveMasters(
    const std::string& masters, io::Duration timeout) {
  return options::ResolveMasters(masters, timeout);
}

}  // namespace quorate::prod
