// What every program does before and around its role: flags, logging, signals.

#ifndef QUORATE_PROD_PROGRAM_H_
#define QUORATE_PROD_PROGRAM_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/flags/flags.h"
#include "prod/options/common.h"

namespace quorate::prod {

// Loads the flags from the command line, the environment and files. Shows
// --help and --version and ends with 0; ends with 1 and a message that says
// what to do for flags that cannot be used. Prints the warnings about flags,
// which InitLogging repeats in the log file. Raises the limit on open files.
void LoadFlags(int argc, char** argv, flags::FlagSet* flags);

// With --check_config: prints each value with its origin, then `notes`, prints
// `warnings` to standard error, and ends the process with 0. Call it when the
// options have been validated and before anything is changed on the machine.
void ExitIfCheckingConfig(const flags::FlagSet& flags,
                          const std::vector<std::string>& notes = {},
                          const std::vector<std::string>& warnings = {});

// Ends the process with 1 and "<program>: <message>" on standard error.
[[noreturn]] void FailUsage(const std::string& program,
                            absl::string_view message);

// Starts logging, to standard error and to a file below --log_dir. Returns the
// path of that file, or an empty string.
std::string InitLogging(const std::string& program,
                        const options::LoggingFlags& flags);

// This process' environment variables.
std::map<std::string, std::string> EnvironmentVariables();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PROGRAM_H_
