// The commands of `mesos`. The program and the simulator both enter here.

#ifndef QUORATE_CORE_CLI_TABLE_COMMAND_TABLE_H_
#define QUORATE_CORE_CLI_TABLE_COMMAND_TABLE_H_

#include <string>
#include <vector>

#include "core/cli/commands/shell.h"

namespace quorate::cli::commands {

// `arguments` follow the word `mesos`. It ends through Shell::Exit.
[[noreturn]] void RunCommandLine(Shell& shell,
                                 std::vector<std::string> arguments);

// In the order of the help.
std::vector<std::string> CommandNames();

}  // namespace quorate::cli::commands

#endif  // QUORATE_CORE_CLI_TABLE_COMMAND_TABLE_H_
