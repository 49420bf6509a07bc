// What the user of `./dev fuzz log` sees: the properties, one line of progress
// and a verdict. libFuzzer runs in a child process, so that the parent can
// minimize an input even if it crashes the replica.

#ifndef QUORATE_FUZZ_REPLICA_REPORT_H_
#define QUORATE_FUZZ_REPLICA_REPORT_H_

#include <string>

#include "fuzz/replica/steps.h"

namespace quorate::fuzz {

struct ReportOptions {
  std::string directory;  // Receives the failing input and libFuzzer's output.
  std::string replay_flags;
  bool verbose = false;  // Shows libFuzzer's output.
};

// The file to which libFuzzer must write a failing input.
std::string FailurePath(const ReportOptions& options);

// Returns only in the child, with the counts that the parent shows. The parent
// exits with 0 if no input has failed.
Counts& ForkAndReport(const ReportOptions& options);

// Prints the transcript and the verdict of one input, and returns the exit
// code.
int Replay(const std::string& path);

}  // namespace quorate::fuzz

#endif  // QUORATE_FUZZ_REPLICA_REPORT_H_
