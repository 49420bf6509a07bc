#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/text/text.h"
#include "sim/simulate/report/views.h"
#include "sim/simulate/report/wording.h"

namespace quorate::whatif {
namespace {

using absl::StrAppend;
using absl::StrAppendFormat;

constexpr char kPageStyle[] =
#include "sim/simulate/report/page.css.inc"
    ;

// The share of a chart's width that shows the time before the first event.
constexpr double kLeadIn = 0.04;

std::string Html(absl::string_view plain) {
  return absl::StrReplaceAll(
      text::Escaped(plain),
      {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\"", "&quot;"}});
}

// The time axis of one outcome, which all its charts share.
class Axis {
 public:
  // It leaves out the end of the simulation, in which nothing has changed.
  explicit Axis(const Outcome& outcome) : outcome_(outcome) {
    double last = 0;
    for (const auto& event : outcome.events()) last = event.time();
    for (const AppResult& app : outcome.apps()) {
      last = std::max(last, app.timeline().rbegin()->time());
    }
    end_ = last > 0 ? last * 1.15 : std::max(outcome.seconds(), 1.0);
  }

  // In percent of the width.
  double X(double time) const {
    return 100 * (kLeadIn + (1 - kLeadIn) * time / end_);
  }

  void AddLabels(std::string& out) const {
    constexpr double kSteps[] = {1,   2,   5,    10,   20,   30,    60,   120,
                                 300, 600, 1800, 3600, 7200, 21600, 86400};
    const double* step = std::ranges::lower_bound(kSteps, end_ / 6);
    const double size = step == std::end(kSteps) ? end_ / 6 : *step;
    out += "<svg>";
    for (double time = 0; X(time) < 97; time += size) {
      StrAppendFormat(
          &out, R"(<text x="%.2f%%" y="30" text-anchor="middle">%s</text>)",
          X(time), TimeText(time));
    }
    double taken = -100;
    for (int i = 0; i < outcome_.events_size(); ++i) {
      const double x = X(outcome_.events(i).time());
      if (x - taken < 3) continue;
      taken = x;
      StrAppendFormat(&out,
                      R"(<text class="number" x="%.2f%%" y="12" )"
                      R"(text-anchor="middle">%d</text>)",
                      x, i + 1);
    }
    out += "</svg>";
  }

  void AddChart(const AppResult& app, std::string& out) const {
    int top = 1;
    for (const auto& point : app.timeline()) {
      top = std::max({top, point.healthy(), point.wanted()});
    }
    const auto steps = [&](int32_t (AppResult::Point::*value)() const) {
      std::string path;
      for (const auto& point : app.timeline()) {
        const double y = 100 - 100.0 * (point.*value)() / top;
        StrAppend(&path, path.empty() ? absl::StrFormat("M0 %.1f", y)
                                      : absl::StrFormat("H%.2fV%.1f",
                                                        X(point.time()), y));
      }
      return path + "H100";
    };
    const std::string healthy = steps(&AppResult::Point::healthy);
    StrAppend(&out,
              R"(<svg viewBox="0 0 100 100" preserveAspectRatio="none" )"
              R"(role="img" aria-label="healthy instances over time">)",
              R"(<path class="missing" d=")", steps(&AppResult::Point::wanted),
              R"(V100H0Z"/>)", R"(<path class="area" d=")", healthy,
              R"(V100H0Z"/>)", R"(<path class="wanted" d=")",
              steps(&AppResult::Point::wanted),
              R"("/><path class="healthy" d=")", healthy,
              R"("/><path class="event" d=")");
    for (const auto& event : outcome_.events()) {
      StrAppendFormat(&out, "M%.2f -15V115", X(event.time()));
    }
    out += R"("/></svg>)";
  }

 private:
  const Outcome& outcome_;
  double end_ = 1;
};

void AddHtmlSections(const std::vector<Section>& sections, std::string& out) {
  for (const Section& section : sections) {
    StrAppend(&out, "<h2>", Html(section.title), "</h2><ul>\n");
    for (const std::string& item : section.items) {
      StrAppend(&out, "<li>", Html(item), "</li>\n");
    }
    out += "</ul>\n";
  }
}

void AddHtmlApps(const Outcome& outcome, std::string& out) {
  const Axis axis(outcome);
  out += R"(<div class="apps"><table><thead><tr>)";
  for (const std::string& title : AppColumns()) {
    StrAppend(&out, "<th>", title, "</th>");
  }
  out += "<th>";
  axis.AddLabels(out);
  out += "</th></tr></thead><tbody>\n";
  for (const AppResult& app : outcome.apps()) {
    const std::vector<std::string> cells = AppRow(app, Medium::kPage);
    StrAppend(&out, R"(<tr class=")", Verdict_Name(app.verdict()),
              R"("><th scope="row">)", Html(cells[0]), "</th>");
    for (size_t i = 1; i < cells.size(); ++i) {
      StrAppend(&out, "<td>", Html(cells[i]), "</td>");
    }
    out += "<td>";
    axis.AddChart(app, out);
    out += "</td></tr>\n";
  }
  out += "</tbody></table></div>\n";
}

void AddHtmlOutcome(const Outcome& outcome, std::string& out) {
  if (!outcome.apps().empty()) AddHtmlApps(outcome, out);
  StrAppend(&out, R"(<p class="faint">)",
            outcome.apps().empty()
                ? ""
                : "The charts show the healthy (solid) and the wanted (dashed) "
                  "instances in each app's worst seed. Missing ones are red. ",
            Counted(outcome.unaffected_apps(), "app"), " unaffected in ",
            TimeText(outcome.seconds()), " of simulated time.</p>\n");
  out += "<h2>Events</h2><ol>\n";
  for (const auto& event : outcome.events()) {
    StrAppend(&out, "<li>at ", TimeText(event.time()), ": ", Html(event.text()),
              "</li>\n");
  }
  out += "</ol>\n";
  AddHtmlSections(Findings(outcome), out);
}

}  // namespace

std::string ReportPage(const Report& report) {
  const std::string question = Html(Question(report));
  std::string out = absl::StrCat(
      R"(<!doctype html><html lang="en"><meta charset="utf-8">)"
      R"(<meta name="viewport" content="width=device-width">)"
      R"(<meta http-equiv="Content-Security-Policy" )"
      R"(content="default-src 'none'; style-src 'unsafe-inline'">)",
      "\n<title>", question, "</title><style>", kPageStyle, "</style>\n<h1>",
      question, R"(</h1><p class="faint">)", Html(Subject(report)), "</p>\n",
      R"(<p class="answer )", Verdict_Name(report.verdict()), R"(">)",
      Html(Answer(report)), ".</p>\n");
  if (!report.has_each()) AddHtmlOutcome(report.outcomes(0), out);
  for (int i = 0; report.has_each() && i < report.outcomes_size(); ++i) {
    const Outcome& outcome = report.outcomes(i);
    const std::string summary = Summary(outcome);
    StrAppend(&out, i == 0 ? "<details open>" : "<details>",
              R"(<summary class=")", Verdict_Name(outcome.verdict()),
              R"("><b>)", Html(outcome.name()), "</b> ",
              summary.empty() ? "the simulated apps recover" : Html(summary),
              "</summary>\n");
    AddHtmlOutcome(outcome, out);
    out += "</details>\n";
  }
  AddHtmlSections(Caveats(report), out);
  return out + "</html>\n";
}

}  // namespace quorate::whatif
