// The sentences and tables that the text and the page share. They are plain
// text, in which names are not escaped.

#ifndef QUORATE_SIM_SIMULATE_REPORT_WORDING_H_
#define QUORATE_SIM_SIMULATE_REPORT_WORDING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sim/simulate/report/report.pb.h"

namespace quorate::whatif {

struct Section {
  std::string title;
  std::vector<std::string> items;
};

// "1 agent" or "2 agents".
std::string Counted(int64_t count, absl::string_view noun);
// "81 s", "12 min" or "3.5 h".
std::string TimeText(double seconds);

// "What if: lose rack:3 (4 agents)".
std::string Question(const Report& report);
// "prod, exported at ...: 12 agents, 80 tasks, 9 apps and 3 jobs; 3 seeds".
std::string Subject(const Report& report);
std::string Answer(const Report& report);
// What goes wrong in `outcome`, in a few words.
std::string Summary(const Outcome& outcome);
// The gap for the harm that the worst case of the guesses has shown.
std::string DependenceOnGuesses(const Outcome& worst);

// The first column is the id.
std::vector<std::string> AppColumns();
// The text keeps its released words, which scripts may search for.
enum class Medium { kText, kPage };
std::vector<std::string> AppRow(const AppResult& app, Medium medium);

// All that `outcome` has besides the table of apps. No section is empty.
std::vector<Section> Findings(const Outcome& outcome);
// The gaps and the assumptions.
std::vector<Section> Caveats(const Report& report);

}  // namespace quorate::whatif

#endif  // QUORATE_SIM_SIMULATE_REPORT_WORDING_H_
