// The command line of `./dev sim`.

#ifndef QUORATE_SCENARIOS_RUNNER_OPTIONS_H_
#define QUORATE_SCENARIOS_RUNNER_OPTIONS_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/flags/flags.h"

namespace quorate::scenarios {

struct Options {
  std::string scenario;
  std::optional<uint64_t> seed;
  std::optional<uint64_t> first_seed;
  uint64_t seeds = 200;
  std::string set;
  std::string extra_fault;
  uint64_t extra_fault_steps = 0;
  std::string seeds_file;
  std::optional<uint32_t> shrink_seconds;
  std::optional<uint32_t> minutes;
  std::optional<uint32_t> jobs;
  flags::Duration run_timeout = std::chrono::minutes(10);
  bool keep_going = false;
  bool check_determinism = false;
  bool list = false;
  bool verbose = false;
  bool json = false;
  std::optional<std::string> trace;
  std::optional<std::string> html;
  std::optional<std::string> events;
  std::optional<std::string> hashes;
  std::optional<std::string> diff;

  // True if each scenario is rerun with an extra fault at each of its steps.
  bool at_each_step() const { return extra_fault == "each"; }
  // Whether a run prints its steps. No flag sets this.
  bool narrates = false;

  std::optional<std::string> hunt;
  std::optional<std::string> report;
  std::string commit;
  std::optional<uint32_t> shard;

  // True if a run is to be written to a file.
  bool shows() const { return trace || html || events; }
  // True if each scenario runs only once.
  bool one_run() const { return seed && !at_each_step(); }
};

flags::Program SimProgram();
void AddFlags(Options& options, flags::FlagSet& flags);

// True if `wanted` selects the scenario `name`. `wanted` is "all" or a list
// such as "Log.,Swarm.Cluster". An item that is the full name of a scenario
// selects only that one; any other item is a prefix.
bool Chosen(const std::string& name, const std::string& wanted);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_OPTIONS_H_
