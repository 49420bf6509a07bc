// The files and the standard input of a simulated user.

#ifndef QUORATE_SIM_USER_SHELL_TERMINAL_FILES_H_
#define QUORATE_SIM_USER_SHELL_TERMINAL_FILES_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cli/commands/shell.h"
#include "io/status_macros.h"

namespace quorate::sim {

class TerminalFiles final : public cli::commands::UserFiles {
 public:
  TerminalFiles(const cli::compose::Files& files, std::string input)
      : files_(files), input_(std::move(input)) {}

  Kind KindOf(const std::string& path) const override {
    return files_.KindOf(path);
  }
  absl::StatusOr<std::string> Read(const std::string& path) const override {
    return files_.Read(path);
  }
  std::vector<Access> AccessOf(const std::string& path) const override {
    return files_.AccessOf(path);
  }
  absl::StatusOr<std::string> ReadUpTo(const std::optional<std::string>& path,
                                       size_t limit) const override {
    const absl::StatusOr<std::string> bytes = path ? Read(*path) : input_;
    RETURN_IF_ERROR(bytes.status());
    return bytes->substr(0, limit);
  }
  bool IsRegularFile(const std::string& path) const override {
    return KindOf(path) == Kind::kFile;
  }
  absl::StatusOr<std::vector<std::string>> List(
      const std::string&) const override {
    return absl::UnimplementedError(
        "the simulated terminal lists no directory");
  }
  absl::StatusOr<volumes::Archive> Pack(
      const std::string& path) const override {
    const absl::StatusOr<std::string> bytes = Read(path);
    RETURN_IF_ERROR(bytes.status());
    return volumes::Archive{{"", {.data = *bytes}}};
  }
  std::string RealPrefix(const std::string& path) const override {
    return KindOf(path) == Kind::kMissing ? "" : path + "/";
  }

 private:
  const cli::compose::Files& files_;
  const std::string input_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_USER_SHELL_TERMINAL_FILES_H_
