#include "prod/cmd/mesos/session/session.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/hosts/files.h"
#include "io/status_macros.h"
#include "prod/cmd/mesos/compose/image_builder.h"
#include "prod/cmd/mesos/compose/local_sources.h"
#include "prod/cmd/mesos/follow/branch_check.h"
#include "prod/cmd/mesos/follow/checkout.h"
#include "prod/environment.h"
#include "prod/options/common.h"
#include "prod/platform/runtime/posix.h"
#include "prod/platform/security/secret_files.h"
#include "prod/platform/tls/flags.h"
#include "prod/platform/tls/network.h"
#include "prod/program.h"

namespace quorate::prod {

void ProcessShell::StartLogging() {
  InitLogging("mesos", {.logging_level = "ERROR"});
}

void ProcessShell::Exit(int code) { std::_Exit(code); }

absl::Status ProcessShell::Write(int fd, absl::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t count = write(fd, bytes.data(), bytes.size());
    if (count >= 0) {
      bytes.remove_prefix(static_cast<size_t>(count));
    } else if (errno == EAGAIN) {
      // The shell may have left the stream non-blocking.
      pollfd wanted = {.fd = fd, .events = POLLOUT};
      poll(&wanted, 1, -1);
    } else if (errno == EPIPE) {
      return absl::CancelledError();
    } else if (errno != EINTR) {
      return absl::UnknownError(std::strerror(errno));
    }
  }
  return absl::OkStatus();
}

std::optional<std::string> ProcessShell::PromptForSecret() {
  if (isatty(STDIN_FILENO) != 1) return std::nullopt;
  return ReadHiddenLine();
}

// Standard input may carry a file, so this uses the terminal of standard error.
// Some CI systems provide a terminal at which nobody sits.
bool ProcessShell::IsInteractive() {
  return tcgetpgrp(kStderr) == getpgrp() && std::getenv("CI") == nullptr;
}

size_t ProcessShell::Columns(int fd) {
  constexpr size_t kAssumed = 100;
  winsize size = {};
  if (std::getenv("CI") != nullptr || ioctl(fd, TIOCGWINSZ, &size) != 0)
    return 0;
  return size.ws_col > 0 ? size.ws_col : kAssumed;
}

std::optional<bool> ProcessShell::Confirm(absl::string_view question) {
  constexpr int kTimeoutMillis = 120'000;
  if (!IsInteractive()) return std::nullopt;
  tcflush(kStderr, TCIFLUSH);  // Input that was typed ahead is no answer.
  pollfd terminal = {.fd = kStderr, .events = POLLIN, .revents = 0};
  char line[4096] = {};
  if (!Write(kStderr, absl::StrCat(question, " [y/N] ")).ok() ||
      poll(&terminal, 1, kTimeoutMillis) != 1 ||
      read(kStderr, line, sizeof(line) - 1) <= 0) {
    return false;
  }
  const std::string answer =
      absl::AsciiStrToLower(absl::StripAsciiWhitespace(line));
  return answer == "y" || answer == "yes";
}

absl::StatusOr<cli::compose::LoadOptions> ProcessShell::LoadOptions() {
  return ProcessLoadOptions();
}

std::string ProcessShell::HostName() {
  char host[256] = {};
  gethostname(host, sizeof(host) - 1);
  return host;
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

absl::Status ProcessShell::FindServers(
    const std::optional<std::string>& profile, Servers& servers) {
  RETURN_IF_ERROR(prod::FindServers(profile, servers));
  accepts_any_master_ = servers.route == Servers::Route::kTunnel;
  return absl::OkStatus();
}

absl::Status ProcessShell::StoreMasters(const std::string& path,
                                        const std::string& text) {
  return ReadSecretFile(path).value_or("") == text ? absl::OkStatus()
                                                   : ReplaceFile(path, text);
}

absl::StatusOr<std::string> ProcessShell::Authorization(
    const std::optional<std::string>& credential) {
  return ClientAuthorization(credential);
}

absl::StatusOr<io::Environment*> ProcessShell::NewEnvironment(bool force_tls) {
  absl::StatusOr<TlsOptions> tls = TlsOptionsFromEnvironment();
  RETURN_IF_ERROR(tls.status());
  tls->enabled |= force_tls;
  if (accepts_any_master_) tls->other_server_name = hosts::kNameOfAnyMaster;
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
