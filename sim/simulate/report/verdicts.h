// From timelines to verdicts, and from the outcomes of several seeds to one.

#ifndef QUORATE_SIM_SIMULATE_REPORT_VERDICTS_H_
#define QUORATE_SIM_SIMULATE_REPORT_VERDICTS_H_

#include <vector>

#include "sim/simulate/report/minimum.h"
#include "sim/simulate/report/report.pb.h"

namespace quorate::whatif {

// Fills in `app` from its id and its timeline, which is not empty and lasts
// until `end`. `deploying` is true if its deployment has not finished.
//
// The events are not blamed for what came before them: an app need not keep
// more instances than it has had, or regain those that were already missing.
void JudgeApp(const Minimum& minimum, double end, bool deploying,
              AppResult& app);

// Sets the verdict from the other fields, and puts the worst apps first.
void JudgeOutcome(Outcome& outcome);

// Takes the worst of each part. `seeds` is not empty.
Outcome MergeSeeds(const std::vector<Outcome>& seeds);

// Sets the verdict from the other fields, and puts the worst outcomes first.
void JudgeReport(Report& report);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_REPORT_VERDICTS_H_
