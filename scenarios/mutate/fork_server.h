// Runs seeds for `./dev mutate`, each in a forked process, so that a mutant can
// neither end the server nor leave state for the next run.
//
// A request is a line on standard input. MUTANT is 0 for none:
//
//   SWARM SEED MUTANT CPU_SECONDS
//
// The answer is a line on standard output, with tabs between its fields.
// SWITCHES is the result of ReachedSwitches:
//
//   CPU_SECONDS ENDING TRACE_HASH SWITCHES CAUSE
//
// The server adds two endings to those of the run: "crash", and "hang" for a
// run that exceeds its CPU time or blocks.

#ifndef QUORATE_SCENARIOS_MUTATE_FORK_SERVER_H_
#define QUORATE_SCENARIOS_MUTATE_FORK_SERVER_H_

#include <cstdint>
#include <functional>
#include <string>

namespace quorate::mutate {

struct RunEnd {
  std::string ending;  // "passed", or the kind of failure.
  uint64_t trace_hash = 0;
  std::string cause;
};

using RunSeed = std::function<RunEnd(const std::string& swarm, uint64_t seed)>;

// Answers requests until the input ends, and returns the exit code.
int Serve(const RunSeed& run);

}  // namespace quorate::mutate

#endif  // QUORATE_SCENARIOS_MUTATE_FORK_SERVER_H_
