// The program behind `./dev sim`. It runs many seeds in several processes, or
// replays one.

#ifndef QUORATE_SCENARIOS_RUNNER_RUNNER_H_
#define QUORATE_SCENARIOS_RUNNER_RUNNER_H_

#include <string>
#include <vector>

namespace quorate::scenarios {

// Returns the exit code. `arguments` excludes the program name.
int RunnerMain(const std::vector<std::string>& arguments);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_RUNNER_H_
