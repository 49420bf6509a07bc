// The input drives whole replicas of the log through faults; see
// replica/steps.h. Besides libFuzzer's flags, the program takes:
//
//   --report=DIRECTORY  reports as in replica/report.h
//   --verbose           also shows libFuzzer's output, or the replicas' logs in
//                       a replay
//   --replay=FILE       prints the transcript of one input
//   --mutation=NAME     enables a planted bug

#include <glog/logging.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string>
#include <vector>

#include "absl/base/config.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/enable_mutation.h"
#include "fuzz/pieces.h"
#include "fuzz/replica/report.h"
#include "fuzz/replica/steps.h"
#include "io/random.h"
#include "scenarios/tools/mutations.h"

namespace quorate::fuzz {
namespace {

Counts unshown_counts;
Counts* counts = &unshown_counts;

[[noreturn]] void FailUsage(const std::string& message) {
  std::fprintf(stderr, "%s\n", message.c_str());
  std::exit(2);
}

std::string DrawSteps(io::Random& random, size_t steps) {
  std::string bytes(steps * kStepBytes, '\0');
  for (char& byte : bytes) byte = static_cast<char>(random.Next());
  return bytes;
}

// Changes one field, or inserts, repeats or removes whole steps. A state that
// is worth exploring is the end of a prefix, so some mutations replace the
// rest.
void MutateSteps(std::string& input, io::Random& random) {
  const size_t at = kStepBytes * (1 + random.Below(input.size() / kStepBytes));
  const size_t steps = 1 + random.Below(4);
  switch (random.Below(8)) {
    case 0:
    case 1:
      input[random.Below(input.size())] = static_cast<char>(random.Next());
      return;
    case 2:
    case 3:
      input.insert(at, DrawSteps(random, steps));
      return;
    case 4:
      input.insert(kStepBytes * (1 + random.Below(input.size() / kStepBytes)),
                   input.substr(at, steps * kStepBytes));
      return;
    case 5:
      input.erase(at, steps * kStepBytes);
      return;
    default:
      input.replace(at, input.size(), DrawSteps(random, random.Below(40)));
  }
}

// Returns the arguments for libFuzzer.
std::vector<std::string> TakeOwnFlags(int argc, char** argv) {
  std::vector<std::string> rest;
  ReportOptions options;
  std::string replayed;
  for (int i = 0; i < argc; ++i) {
    absl::string_view argument = argv[i];
    if (const auto name = scenarios::ParseMutationFlag(argument)) {
      const scenarios::Mutation* mutation = scenarios::FindMutation(*name);
      if (mutation == nullptr)
        FailUsage(absl::StrCat("no mutation is called '", *name,
                               "'; './dev sim --mutations' lists them"));
      EnableMutation(mutation->bug);
      options.replay_flags = absl::StrCat(" --mutation=\"", *name, "\"");
    } else if (absl::ConsumePrefix(&argument, "--report=")) {
      options.directory = std::string(argument);
    } else if (absl::ConsumePrefix(&argument, "--replay=")) {
      replayed = std::string(argument);
    } else if (argument == "--verbose") {
      options.verbose = true;
    } else if (absl::StartsWith(argument, "--")) {
      FailUsage(absl::StrCat("unknown flag ", argument,
                             "; use --seconds, --verbose, --replay, "
                             "--mutation, or a flag of libFuzzer"));
    } else {
      rest.emplace_back(argument);
    }
  }
#ifdef ABSL_HAVE_ADDRESS_SANITIZER
  options.replay_flags += " --sanitize";
#endif
  if (!replayed.empty()) {
    if (options.verbose) FLAGS_minloglevel = google::GLOG_INFO;
    std::exit(Replay(replayed));
  }
  // The user's flags come later, and override these.
  rest.insert(rest.begin() + 1,
              {absl::StrCat("-max_len=", kMaxSteps * kStepBytes),
               "-mutate_depth=1", "-use_counters=0", "-timeout=20"});
  if (options.directory.empty()) return rest;
  rest.push_back("-exact_artifact_path=" + FailurePath(options));
  counts = &ForkAndReport(options);
  return rest;
}

}  // namespace
}  // namespace quorate::fuzz

// Replaces libFuzzer's hook in memcmp, which costs a sixth of the time. The
// replicas compare no bytes of the input, so it would learn nothing there.
void IgnoreComparison() asm("__wrap___sanitizer_weak_hook_memcmp");
void IgnoreComparison() {}

extern "C" int LLVMFuzzerInitialize(int* argc, char*** argv) {
  FLAGS_minloglevel = google::GLOG_FATAL;
  // Without TZ, every log line looks up the time zone, even a discarded one.
  setenv("TZ", "UTC0", 1);
  static auto& arguments =
      *new std::vector<std::string>(quorate::fuzz::TakeOwnFlags(*argc, *argv));
  static auto& pointers = *new std::vector<char*>;
  for (std::string& each : arguments) pointers.push_back(each.data());
  *argc = static_cast<int>(pointers.size());
  pointers.push_back(nullptr);
  *argv = pointers.data();
  return 0;
}

extern "C" size_t LLVMFuzzerCustomMutator(uint8_t* data, size_t size,
                                          size_t max_size, unsigned seed) {
  using namespace quorate::fuzz;
  quorate::io::SeededRandom random(seed);
  std::string input(ToView(data, size - size % kStepBytes));
  if (input.empty() || random.Below(16) == 0) input = DrawSteps(random, 40);
  for (uint64_t n = 1 + random.Below(3); n > 0; --n) MutateSteps(input, random);
  input.resize(std::min(input.size(), max_size));
  std::ranges::copy(input, data);
  return input.size();
}

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  using namespace quorate::fuzz;
  FLAGS_minloglevel = google::GLOG_FATAL;
  const auto failure =
      RunSteps(ToView(data, size), *counts, /*narrates=*/false);
  CHECK(!failure) << *failure;
  return 0;
}
