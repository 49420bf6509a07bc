// The arguments of mesos-simulate.

#ifndef QUORATE_SIM_SIMULATE_PROGRAM_COMMAND_LINE_H_
#define QUORATE_SIM_SIMULATE_PROGRAM_COMMAND_LINE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/simulate/rehearsal.h"

namespace quorate::whatif {

extern const char kUsage[];

struct CommandLine {
  bool help = false;
  bool version = false;
  std::string export_file;
  // The names and values of the event flags, including "events", in order.
  std::vector<std::pair<std::string, std::string>> events;
  cli::TemplateVariables variables;
  std::optional<std::string> each;
  RehearsalOptions options;
  int seeds = 0;
  uint32_t first_seed = 1;
  std::optional<int> parallel;
  bool json = false;
  std::optional<std::string> html;
};

// InvalidArgument for a wrong command line. The events are not parsed yet.
absl::StatusOr<CommandLine> ParseCommandLine(
    const std::vector<std::string>& arguments);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_PROGRAM_COMMAND_LINE_H_
