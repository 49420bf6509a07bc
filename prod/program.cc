#include "prod/program.h"

#include <fcntl.h>
#include <glog/logging.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/hosts/setting_values.h"
#include "core/hosts/settings.h"
#include "io/environment.h"
#include "prod/log_output.h"
#include "prod/platform/runtime/descriptors.h"
#include "prod/platform/runtime/posix.h"

extern char** environ;

namespace quorate::prod {
namespace {

// More than any flag's value needs.
constexpr size_t kMaxFlagFileBytes = 1 << 20;

// Stops a little after the limit; the flag set refuses what exceeds it.
absl::StatusOr<std::string> ReadFlagFile(const std::string& path) {
  const UniqueFd fd(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd) return absl::NotFoundError(std::strerror(errno));
  std::string content;
  char buffer[4096];
  while (content.size() <= kMaxFlagFileBytes) {
    const ssize_t count =
        Retry([&] { return read(fd.get(), buffer, sizeof(buffer)); });
    if (count < 0) return absl::UnavailableError(std::strerror(errno));
    if (count == 0) break;
    content.append(buffer, count);
  }
  return content;
}

absl::StatusOr<std::vector<std::string>> ListDirectory(
    const std::string& path) {
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    names.push_back(entry->path().filename().string());
  }
  if (!error) return names;
  return absl::Status(ErrnoStatus(error.value(), path).code(), error.message());
}

// The warnings of LoadFlags, which runs before there is a log file.
std::vector<std::string>& FlagWarnings() {
  static auto& warnings = *new std::vector<std::string>;
  return warnings;
}

// Earlier releases left their log files readable for all.
void CloseLogFiles(const std::string& directory, const std::string& program) {
  for (const std::string& name :
       ListDirectory(directory).value_or(std::vector<std::string>())) {
    if (!name.starts_with(program + ".")) continue;
    const std::string path = absl::StrCat(directory, "/", name);
    const UniqueFd file(
        open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
    struct stat info;
    if (file && fstat(file.get(), &info) == 0 && S_ISREG(info.st_mode) &&
        info.st_uid == geteuid() &&
        fchmod(file.get(), info.st_mode & (S_IRWXU | S_IRGRP)) != 0) {
      std::perror(path.c_str());
    }
  }
}

// Adds the values of `mesos settings` for this program from the file `path`.
void AddClusterValues(const settings::Program& program, const std::string& path,
                      flags::Sources& sources) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path);
  // A directory that was secured by hand may be closed to this user.
  if (!text.ok() && access(path.c_str(), F_OK) != 0) return;
  if (!text.ok()) FailUsage(program.unit, text.status().message());
  for (const auto& [name, value] : settings::ParseValues(*text)) {
    if (settings::FindProgram(name) == &program)
      sources.cluster[name.substr(name.find('.') + 1)] = value;
  }
  sources.presets = {"enable_features=secrets"};  // Version 3.1 wrote this.
  for (const auto& written :
       {hosts::PolicyFlags(program.name, ""), hosts::FormerFlags(program.name),
        hosts::SecurityFlags(program.name)}) {
    for (const std::string& flag : written)
      sources.presets.push_back(flag.substr(2) +
                                (flag.find('=') == flag.npos ? "=true" : ""));
  }
}

// Writes what settings::Daemons::RunningFlags returns.
void PublishFlags(const flags::FlagSet& flags, const std::string& directory) {
  const std::string path = directory + "/flags";
  const std::string draft = path + "~";
  std::ofstream file(draft);
  file << std::chrono::steady_clock::now().time_since_epoch().count() << "\n"
       << flags.Report();
  file.close();
  if (!file || std::rename(draft.c_str(), path.c_str()) != 0)
    std::perror(path.c_str());
}

// The last component of argv[0].
std::string NameOf(const char* path) {
  return std::filesystem::path(path).filename().string();
}

}  // namespace

std::map<std::string, std::string> EnvironmentVariables() {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const std::string text = *entry;
    const size_t equals = text.find('=');
    if (equals != std::string::npos) {
      variables[text.substr(0, equals)] = text.substr(equals + 1);
    }
  }
  return variables;
}

void FailUsage(const std::string& program, absl::string_view message) {
  std::fprintf(stderr, "%s: %s\nTry '%s --help'.\n", program.c_str(),
               std::string(message).c_str(), program.c_str());
  std::exit(io::kExitFailure);
}

void LoadFlags(int argc, char** argv, flags::FlagSet* flags) {
  const std::string program = NameOf(argv[0]);
  const auto environment = EnvironmentVariables();
  RaiseDescriptorLimit();
  // Without a working directory, relative paths are refused.
  std::error_code no_directory;
  flags::Sources sources{
      .arguments = std::vector<std::string>(argv + 1, argv + argc),
      .environment = environment,
      .read_file = ReadFlagFile,
      .list_directory = ListDirectory,
      .working_directory =
          std::filesystem::current_path(no_directory).string()};
  const settings::Program* daemon =
      environment.contains(settings::kFileVariable)
          ? settings::FindProgram(program)
          : nullptr;
  if (daemon != nullptr) {
    const std::string& file = environment.at(settings::kFileVariable);
    AddClusterValues(*daemon, file, sources);
  }
  absl::Status status = flags->Load(sources);
  if (!status.ok()) FailUsage(program, status.message());
  if (flags->help_requested() || flags->version_requested()) {
    std::fputs(
        (flags->help_requested() ? flags->HelpText() : flags->VersionText())
            .c_str(),
        stdout);
    std::exit(io::kExitOk);
  }
  status = options::CheckProtection(environment);
  if (!status.ok()) FailUsage(program, status.message());
  for (const std::string& warning : flags->warnings()) {
    std::fprintf(stderr, "%s: %s\n", program.c_str(), warning.c_str());
  }
  FlagWarnings() = flags->warnings();
  if (daemon != nullptr && !flags->check_requested() &&
      environment.contains("RUNTIME_DIRECTORY"))
    PublishFlags(*flags, environment.at("RUNTIME_DIRECTORY"));
}

void ExitIfCheckingConfig(const flags::FlagSet& flags,
                          const std::vector<std::string>& notes,
                          const std::vector<std::string>& warnings) {
  if (!flags.check_requested()) return;
  for (const std::string& warning : warnings) {
    std::fprintf(stderr, "%s: %s\n", program_invocation_short_name,
                 warning.c_str());
  }
  std::fputs(flags.Report().c_str(), stdout);
  for (const std::string& note : notes) std::puts(note.c_str());
  std::exit(io::kExitOk);
}

std::string InitLogging(const std::string& program,
                        const options::LoggingFlags& flags) {
  FLAGS_minloglevel = flags.logging_level == "ERROR"     ? google::ERROR
                      : flags.logging_level == "WARNING" ? google::WARNING
                                                         : google::INFO;
  FLAGS_logbufsecs = 0;
  std::string file;
  if (flags.log_dir.has_value()) {
    std::error_code error;
    std::filesystem::create_directories(*flags.log_dir, error);
    if (error) {
      FailUsage(program, absl::StrCat("cannot create --log_dir=",
                                      *flags.log_dir, ": ", error.message()));
    }
    FLAGS_log_dir = *flags.log_dir;
    FLAGS_logfile_mode = 0640;
    CloseLogFiles(*flags.log_dir, program);
    // The link that glog keeps at the newest file.
    file = absl::StrCat(*flags.log_dir, "/", program, ".INFO");
  }
  // glog keeps the pointer.
  static std::string& name = *new std::string(program);
  google::InitGoogleLogging(name.c_str());
  EscapeLogOutput(/*to_files=*/flags.log_dir.has_value());
  // Standard error has had these already.
  for (const std::string& warning : FlagWarnings()) LOG(WARNING) << warning;
  if (!flags.quiet) LogToStderr();
  return file;
}

}  // namespace quorate::prod
