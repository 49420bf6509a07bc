#include "prod/cmd/bridge/process.h"

#include <glog/logging.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>

#include "absl/strings/match.h"
#include "prod/platform/disk/disk.h"

namespace quorate::prod::bridge {
namespace {

std::vector<char*> Pointers(std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (std::string& text : strings) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

}  // namespace

std::unique_ptr<io::FileLock> LockWorkDir(const char* name, io::Disk& disk,
                                          const std::string& path) {
  const absl::Status made = MakeStateDirectory(path);
  auto lock = made.ok() ? disk.Lock(path + "/lock") : made;
  if (made.ok() && absl::IsFailedPrecondition(lock.status())) {
    lock = absl::FailedPreconditionError(
        absl::StrCat("another ", name, " uses it"));
  }
  return ValueOrFail(name, std::move(lock), "--work_dir=" + path);
}

Invocation::Invocation(int argc, char** argv) : arguments_(argv, argv + argc) {
  // After a package upgrade, /proc/self/exe is the deleted old program.
  std::error_code error;
  program_ = std::filesystem::read_symlink("/proc/self/exe", error);
  for (const auto& [name, value] : EnvironmentVariables()) {
    environment_.push_back(absl::StrCat(name, "=", value));
  }
}

void Invocation::Load(const flags::Program& program,
                      flags::FlagSet* flags) const {
  const auto has = [](const auto& texts, absl::string_view prefix) {
    return std::ranges::any_of(texts, [&](const std::string& text) {
      return absl::StartsWithIgnoreCase(text, prefix);
    });
  };
  const std::string directory = absl::StrCat("/etc/", program.name, "/conf");
  std::vector<std::string> arguments = arguments_;
  std::error_code error;
  if (!has(arguments, "--config_dir") &&
      !has(environment_,
           absl::StrCat(program.environment_prefix, "CONFIG_DIR=")) &&
      std::filesystem::is_directory(directory, error)) {
    arguments.push_back("--config_dir=" + directory);
  }
  LoadFlags(static_cast<int>(arguments.size()), Pointers(arguments).data(),
            flags);
}

void Invocation::Repeat() {
  LOG(INFO) << "restarting after SIGHUP; the server keeps running";
  execve(program_.c_str(), Pointers(arguments_).data(),
         Pointers(environment_).data());
  PLOG(ERROR) << "failed to execute " << program_;
}

}  // namespace quorate::prod::bridge
