#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/base/text/text.h"
#include "sim/simulate/report/views.h"
#include "sim/simulate/report/wording.h"

namespace quorate::whatif {
namespace {

constexpr size_t kMaxTextRows = 20;
constexpr size_t kTextWidth = 80;

// Continues with `indent` after each break.
void AddWrapped(std::string line, absl::string_view indent,
                absl::string_view sentence, std::string& out) {
  const std::string safe = text::Escaped(sentence);
  bool first = true;
  for (const absl::string_view word : absl::StrSplit(safe, ' ')) {
    if (!std::exchange(first, false)) {
      if (line.size() + 1 + word.size() <= kTextWidth) {
        line += ' ';
      } else {
        absl::StrAppend(&out, std::exchange(line, std::string(indent)), "\n");
      }
    }
    absl::StrAppend(&line, word);
  }
  absl::StrAppend(&out, line, "\n");
}

void AddRest(size_t count, std::string& out) {
  if (count <= kMaxTextRows) return;
  absl::StrAppend(&out, "  and ", count - kMaxTextRows,
                  " more; --json and --html list all\n");
}

void AddSections(const std::vector<Section>& sections, std::string& out) {
  for (const Section& section : sections) {
    absl::StrAppend(&out, "\n", section.title, "\n");
    for (size_t i = 0; i < section.items.size() && i < kMaxTextRows; ++i) {
      AddWrapped("  ", "    ", section.items[i], out);
    }
    AddRest(section.items.size(), out);
  }
}

void AddOutcome(const Outcome& outcome, std::string& out) {
  std::vector<cli::Table::Column> columns;
  for (const std::string& title : AppColumns()) columns.push_back({title});
  cli::Table table(columns);
  const size_t count = outcome.apps().size();
  for (size_t i = 0; i < count && i < kMaxTextRows; ++i) {
    table.Add(AppRow(outcome.apps(static_cast<int>(i)), Medium::kText));
  }
  out += '\n';
  for (const std::string& line : table.Lines()) {
    if (count > 0) absl::StrAppend(&out, text::Escaped(line), "\n");
  }
  AddRest(count, out);
  absl::StrAppend(&out, Counted(outcome.unaffected_apps(), "app"),
                  " unaffected in ", TimeText(outcome.seconds()),
                  " of simulated time\n");
  AddSections(Findings(outcome), out);
}

void AddEach(const Report& report, std::string& out) {
  Section fatal{"Single points of failure"}, other{"Other harmful losses"};
  int harmless = 0;
  for (const Outcome& outcome : report.outcomes()) {
    const std::string summary = Summary(outcome);
    if (summary.empty()) {
      ++harmless;
      continue;
    }
    (outcome.verdict() == BELOW_MINIMUM ? fatal : other)
        .items.push_back(absl::StrCat(outcome.name(), ": ", summary));
  }
  for (const Section& section : {fatal, other}) {
    if (!section.items.empty()) AddSections({section}, out);
  }
  absl::StrAppend(&out, "\nThe simulated apps recover from ", harmless, " of ",
                  report.outcomes_size(), " losses.\n");
}

}  // namespace

std::string ReportText(const Report& report) {
  std::string out;
  AddWrapped("", "  ", Question(report), out);
  AddWrapped("", "  ", Subject(report), out);
  report.has_each() ? AddEach(report, out)
                    : AddOutcome(report.outcomes(0), out);
  AddSections(Caveats(report), out);
  out += '\n';
  AddWrapped("Result: ", "  ", Answer(report) + ".", out);
  return out;
}

}  // namespace quorate::whatif
