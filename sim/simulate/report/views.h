// A report for people. It has at least one outcome.

#ifndef QUORATE_SIM_SIMULATE_REPORT_VIEWS_H_
#define QUORATE_SIM_SIMULATE_REPORT_VIEWS_H_

#include <string>

#include "sim/simulate/report/report.pb.h"

namespace quorate::whatif {

// For a terminal. Long lists are cut short, with the worst entries first.
std::string ReportText(const Report& report);

// One page with a timeline for each app. It has no script and loads nothing.
std::string ReportPage(const Report& report);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_REPORT_VIEWS_H_
