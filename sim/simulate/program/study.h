// All the rehearsals behind one report.
//
// The seeds of the command line give the ranges. If they find no harm, further
// seeds must confirm that, and so must the worst case of every guess.

#ifndef QUORATE_SIM_SIMULATE_PROGRAM_STUDY_H_
#define QUORATE_SIM_SIMULATE_PROGRAM_STUDY_H_

#include <cstddef>
#include <functional>
#include <vector>

#include "absl/status/statusor.h"
#include "sim/simulate/program/command_line.h"

namespace quorate::whatif {

// `total` may grow.
using OnStudyProgress = std::function<void(size_t done, size_t total)>;

// The rehearsals run in child processes.
absl::StatusOr<Report> RunStudy(
    const CommandLine& line, const Snapshot& snapshot,
    const std::vector<Event>& events,
    const OnStudyProgress& on_progress = [](size_t, size_t) {});

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_PROGRAM_STUDY_H_
