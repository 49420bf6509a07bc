// Checks that the surveyed masters form one cluster under one leader. Each may
// be healthy by itself: masters that were started without --masters each lead a
// cluster of their own.
//
//   for (const Problem& problem : DisagreementsOf(reports)) ...

#ifndef QUORATE_CORE_CLI_DISAGREEMENTS_H_
#define QUORATE_CORE_CLI_DISAGREEMENTS_H_

#include <map>
#include <string>
#include <vector>

#include "core/base/json/writer.h"
#include "core/cli/survey.h"

namespace quorate::cli {

// Has the same fields as a problem in /quorum.
struct Problem {
  std::string severity;  // "note", "warning", "critical"
  std::string kind;
  std::string master;  // The affected master, or empty.
  std::string what;
  std::string remedy;
};

// "several clusters" and "two leaders" are critical; a "former leader", which
// has yet to find out that another leads in a newer epoch, is a warning.
std::vector<Problem> DisagreementsOf(const std::vector<StatusReport>& reports);

bool IsCritical(const std::vector<Problem>& problems);

// Formats the problem and its remedy as two lines.
std::vector<std::string> LinesOf(const Problem& problem);
void WriteProblem(const Problem& problem, json::JsonWriter& writer);

// Groups the reports by cluster id. Omits masters that did not respond or do
// not belong to a cluster yet.
std::map<std::string, std::vector<StatusReport>> ByCluster(
    const std::vector<StatusReport>& reports);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_DISAGREEMENTS_H_
