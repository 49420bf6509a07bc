// Reads what the command line, the environment and configuration directories
// say about flags, without interpreting the values. Internal to core/flags.
//
// Every error is InvalidArgument with a message for the operator.

#ifndef QUORATE_CORE_FLAGS_SETTINGS_H_
#define QUORATE_CORE_FLAGS_SETTINGS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/flags/flag_table.h"
#include "core/flags/flags.h"

namespace quorate::flags {

// Returns InvalidArgument with the concatenation of `parts` as its message.
template <typename... Parts>
absl::Status Invalid(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

struct Setting {
  enum class Source { kArgument, kFile, kVariable };

  std::string text;
  std::string origin;  // "--zk", "/etc/mesos/zk", "MESOS_zk"
  Source source = Source::kArgument;
};

// By the flag's canonical name.
using Settings = std::map<std::string, Setting>;

absl::StatusOr<Settings> ReadArguments(
    const FlagTable& table, const std::vector<std::string>& arguments,
    std::vector<std::string>* warnings);

absl::StatusOr<Settings> ReadVariables(
    const FlagTable& table, absl::string_view prefix,
    const std::map<std::string, std::string>& environment,
    std::vector<std::string>* warnings);

// `path` is one element of --config_dir: a directory with one file for each
// flag, or one such file. With a leading '-' it need not exist. The paths of
// editor and package leftovers are appended to `skipped`.
absl::StatusOr<Settings> ReadConfigPath(const FlagTable& table,
                                        absl::string_view path,
                                        const Sources& sources,
                                        std::vector<std::string>* warnings,
                                        std::vector<std::string>* skipped);

// The content of a file with a flag's value, as DecodeText returns it and
// without trailing line ends. The limit is 1 MiB.
absl::StatusOr<std::string> ReadValueFile(const std::string& path,
                                          const Sources& sources);

}  // namespace quorate::flags

#endif  // QUORATE_CORE_FLAGS_SETTINGS_H_
