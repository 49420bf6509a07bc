// What the main functions of the bridges have in common.

#ifndef QUORATE_PROD_CMD_BRIDGE_PROCESS_H_
#define QUORATE_PROD_CMD_BRIDGE_PROCESS_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/flags/flags.h"
#include "io/disk.h"
#include "prod/program.h"

namespace quorate::prod::bridge {

// Ends the program `name` with a message unless there is a value.
template <typename T>
T ValueOrFail(const char* name, absl::StatusOr<T> value,
              absl::string_view context) {
  if (value.ok()) return *std::move(value);
  FailUsage(name, absl::StrCat(context, ": ", value.status().message()));
}

// Creates the directory. Ends the program `name` if another one uses it.
std::unique_ptr<io::FileLock> LockWorkDir(const char* name, io::Disk& disk,
                                          const std::string& path);

// How this process was started.
class Invocation {
 public:
  Invocation(int argc, char** argv);

  // Without --config_dir, this also reads /etc/NAME/conf if that exists.
  void Load(const flags::Program& program, flags::FlagSet* flags) const;
  // Executes the program's file again. Returns only if that fails.
  void Repeat();

 private:
  std::string program_;
  std::vector<std::string> arguments_;
  std::vector<std::string> environment_;
};

}  // namespace quorate::prod::bridge

#endif  // QUORATE_PROD_CMD_BRIDGE_PROCESS_H_
