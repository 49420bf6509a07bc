// What `./dev sim` is asked to do.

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

  // Stories run again with a fault more at each of their steps.
  bool at_each_step() const { return extra_fault == "each"; }
  // Whether a run is to be shown in a file.
  bool shows() const { return trace || html || events; }
  // There is one run only of each story.
  bool one_run() const { return seed && !at_each_step(); }
};

flags::Program SimProgram();
void AddFlags(Options& options, flags::FlagSet& flags);

// "Log,Storm.OfThree": whether the name is one of these, or begins with one
// that is no whole name; "all": any.
bool Chosen(const std::string& name, const std::string& wanted);

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_RUNNER_OPTIONS_H_
