#include "prod/cmd/agent/task_flags.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "core/protocol/launch_spec/log_parameters.h"

namespace quorate::options {
namespace {

constexpr uint64_t kMinLogBytes = 4 << 10;
constexpr int32_t kMaxLogFiles = 1000;

absl::Status CheckDirectory(const std::string& path) {
  std::error_code error;
  if (path.empty() || std::filesystem::is_directory(path, error)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError(
      absl::StrCat("'", path, "' is not a directory; create it first"));
}

absl::Status CheckExecutor(const std::string& place) {
  if (place == "agent" || place == "process") return absl::OkStatus();
  return absl::InvalidArgumentError("must be 'agent' or 'process'");
}

absl::Status CheckSize(const flags::Bytes& size) {
  if (size.count == 0 || size.count >= kMinLogBytes) return absl::OkStatus();
  return absl::InvalidArgumentError("must be 0B, or at least 4KB");
}

absl::Status CheckFiles(const int32_t& files) {
  if (files >= 1 && files <= kMaxLogFiles) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("must be between 1 and ", kMaxLogFiles));
}

absl::Status CheckSyslog(const std::string& url) {
  launch_spec::LogParameters log;
  if (url.empty() || launch_spec::AddLogOption("syslog-address=" + url, &log))
    return absl::OkStatus();
  return absl::InvalidArgumentError(
      "must be udp://HOST[:PORT], tcp://HOST[:PORT] or unix:///PATH");
}

}  // namespace

void TaskFlags::AddTo(flags::FlagSet* flags) {
  flags
      ->Add(&command_executor, "command_executor",
            "Where the executor of a new command task runs: 'agent', or "
            "'process' for a process of its own.")
      .Check(CheckExecutor);
  flags
      ->Add(&secrets_dir, "secrets_dir",
            "Directory with the secrets that tasks may reference. The "
            "reference db/password is the file of that name below it.")
      .Path()
      .Check(CheckDirectory);
  flags
      ->Add(&container_log_max_size, "container_log_max_size",
            "Size at which the stdout and stderr of tasks and executors are "
            "rotated. 0B turns rotation off.")
      .Check(CheckSize);
  flags
      ->Add(&container_log_max_files, "container_log_max_files",
            "Files that are kept of each rotated stream, including the "
            "current one.")
      .Check(CheckFiles);
  flags
      ->Add(&container_log_syslog, "container_log_syslog",
            "Also sends the output of new containers to this syslog server: "
            "udp://HOST[:PORT], tcp://HOST[:PORT] or unix:///dev/log. A "
            "container with the log driver syslog, journald or none keeps it.")
      .Check(CheckSyslog);
}

void TaskFlags::ApplyTo(agent::AgentOptions* options) const {
  options->executor_processes = command_executor == "process";
  options->secrets_dir = secrets_dir;
  options->container_log_max_bytes = container_log_max_size.count;
  options->container_log_max_files = container_log_max_files;
  options->container_log_syslog = container_log_syslog;
}

}  // namespace quorate::options
