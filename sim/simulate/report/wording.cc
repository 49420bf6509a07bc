#include "sim/simulate/report/wording.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"

namespace quorate::whatif {
namespace {

using absl::StrCat;
using Texts = std::vector<std::string>;

constexpr size_t kMaxNamed = 3;

// "a, b, c and 2 more".
std::string Listed(Texts names) {
  if (names.size() > kMaxNamed + 1) {
    names[kMaxNamed] = StrCat(names.size() - kMaxNamed, " more");
    names.resize(kMaxNamed + 1);
  }
  if (names.size() < 2) return absl::StrJoin(names, "");
  return StrCat(absl::StrJoin(names.begin(), names.end() - 1, ", "), " and ",
                names.back());
}

std::string CountRange(const SeedRange& range) {
  if (range.low() == range.high()) return StrCat(range.low());
  return StrCat(range.low(), "-", range.high());
}

// "81-93 s" or "81 s-12 min".
std::string TimeRange(const SeedRange& range) {
  std::string low = TimeText(range.low());
  const std::string high = TimeText(range.high());
  if (low == high) return low;
  if (low.back() == high.back()) low.resize(low.find(' '));
  return StrCat(low, "-", high);
}

Texts AppsWith(Verdict verdict, const Outcome& outcome) {
  Texts ids;
  for (const AppResult& app : outcome.apps()) {
    if (app.verdict() == verdict) ids.push_back(app.id());
  }
  return ids;
}

std::string Amount(const Room& room, double amount) {
  const bool megabytes = room.resource() == "mem" || room.resource() == "disk";
  return cli::TextOf(megabytes ? std::round(amount / 102.4) / 10 : amount);
}

std::string RoomText(const Room& room) {
  const bool megabytes = room.resource() == "mem" || room.resource() == "disk";
  std::string text =
      StrCat(room.resource(), ": ", Amount(room, room.free()), " of ",
             Amount(room, room.total()), megabytes ? " GB" : "",
             " free (before: ", Amount(room, room.free_before()), " of ",
             Amount(room, room.total_before()), "), at most ",
             Amount(room, room.most_free_on_one_agent()), " on one agent");
  if (room.reserved_unused() == 0) return text;
  return StrCat(text, "; ", Amount(room, room.reserved_unused()),
                " more reserved");
}

std::string JobText(const JobResult& job) {
  Texts parts;
  for (const auto& [count, what] :
       {std::pair(job.missed(), " missed"), std::pair(job.failed(), " failed"),
        std::pair(job.waiting(), " waiting"),
        std::pair(job.succeeded(), " succeeded")}) {
    if (count > 0) parts.push_back(StrCat(count, what));
  }
  return StrCat(job.name(), ": ", absl::StrJoin(parts, ", "), "; ",
                job.reason());
}

std::vector<Section> WithoutEmpty(std::vector<Section> sections) {
  std::erase_if(sections,
                [](const Section& each) { return each.items.empty(); });
  return sections;
}

}  // namespace

std::string Counted(int64_t count, absl::string_view noun) {
  return StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string TimeText(double seconds) {
  if (seconds < 300) return StrCat(std::llround(seconds), " s");
  if (seconds < 7200) return StrCat(std::llround(seconds / 60), " min");
  return StrCat(std::round(seconds / 360) / 10, " h");
}

std::string Question(const Report& report) {
  Texts events;
  for (const auto& event : report.outcomes(0).events()) {
    events.push_back(event.text());
  }
  if (report.has_each()) {
    // Only waits follow the loss that is tried.
    *std::find_if(events.rbegin(), events.rend(), [](const std::string& text) {
      return text.starts_with("lose ");
    }) = StrCat("lose each ", report.each());
  }
  return StrCat("What if: ", absl::StrJoin(events, "; "));
}

std::string Subject(const Report& report) {
  return StrCat(report.cluster().empty() ? "Export" : report.cluster(), " of ",
                report.exported_at(), ": ", Counted(report.agents(), "agent"),
                ", ", Counted(report.tasks(), "task"), ", ",
                Counted(report.apps(), "app"), ", ",
                Counted(report.jobs(), "job"), "; ",
                Counted(report.seeds(), "seed"));
}

std::string Summary(const Outcome& outcome) {
  Texts parts;
  const auto add = [&](const Texts& names, const char* one, const char* many) {
    if (names.empty()) return;
    parts.push_back(Listed(names) + (names.size() == 1 ? one : many));
  };
  add(AppsWith(BELOW_MINIMUM, outcome), " falls below its minimum",
      " fall below their minimums");
  add(AppsWith(DEGRADED, outcome), " stays incomplete", " stay incomplete");
  Texts jobs;
  for (const JobResult& job : outcome.jobs()) jobs.push_back(job.name());
  add(jobs, " loses runs", " lose runs");
  if (const int count = outcome.volumes_size()) {
    parts.push_back(Counted(count, "volume") + (count == 1 ? " is" : " are") +
                    " unavailable");
  }
  parts.insert(parts.end(), outcome.problems().begin(),
               outcome.problems().end());
  parts.insert(parts.end(), outcome.gaps().begin(), outcome.gaps().end());
  return absl::StrJoin(parts, "; ");
}

std::string DependenceOnGuesses(const Outcome& worst) {
  return StrCat("the export does not tell ",
                Listed({worst.guesses().begin(), worst.guesses().end()}),
                "; at worst, ", Summary(worst));
}

std::string Answer(const Report& report) {
  Texts fatal, degrading;
  for (const Outcome& outcome : report.outcomes()) {
    if (outcome.verdict() == BELOW_MINIMUM) fatal.push_back(outcome.name());
    if (outcome.verdict() == DEGRADED) degrading.push_back(outcome.name());
  }
  const Outcome& worst = report.outcomes(0);
  switch (report.verdict()) {
    case BELOW_MINIMUM:
      if (!report.has_each()) return Summary(worst);
      return StrCat(Counted(std::ssize(fatal), "single point"),
                    " of failure: ", Listed(fatal));
    case INCOMPLETE:
      if (!worst.guesses().empty()) return "Unknown, because " + Summary(worst);
      return "Unknown, because a part of the cluster was not simulated; no "
             "simulated app falls below its minimum";
    case DEGRADED:
      return StrCat("Every app keeps its minimum, but ",
                    report.has_each() ? "not everything recovers from losing " +
                                            Listed(degrading)
                                      : Summary(worst));
    case FINE:
      break;
  }
  const bool all_recover =
      std::all_of(worst.apps().begin(), worst.apps().end(),
                  [](const AppResult& app) { return app.has_recovered_at(); });
  return StrCat(
      report.has_each() ? "No single point of failure: every" : "Every",
      " app keeps its minimum and ",
      all_recover ? "ends with all its instances"
                  : "ends no worse than it began");
}

Texts AppColumns() {
  return {"APP", "BEFORE", "FEWEST", "FOR", "MINIMUM", "AFTER", "COMPLETE"};
}

Texts AppRow(const AppResult& app, Medium medium) {
  const bool is_page = medium == Medium::kPage;
  const bool stays =
      !app.has_recovered_at() && app.after().low() == app.fewest().low();
  return {app.id(),
          StrCat(app.before()),
          CountRange(app.fewest()),
          app.fewest().low() >= app.before() ? "-"
          : stays ? (is_page ? "until the end" : "the rest")
                  : TimeRange(app.seconds_at_fewest()),
          app.verdict() != BELOW_MINIMUM ? StrCat(app.minimum())
          : is_page                      ? StrCat("below ", app.minimum())
                                         : StrCat(app.minimum(), " MISSED"),
          StrCat(CountRange(app.after()), " of ", app.wanted()),
          app.has_recovered_at() ? "after " + TimeRange(app.recovered_at())
                                 : "never"};
}

std::vector<Section> Findings(const Outcome& outcome) {
  Section apps{"Incomplete apps"}, volumes{"Unavailable volumes"};
  Section jobs{"Runs of jobs"}, room{"Room left"};
  for (const AppResult& app : outcome.apps()) {
    if (!app.has_reason()) continue;
    apps.items.push_back(StrCat(app.id(),
                                app.verdict() == FINE ? ", as before: " : ": ",
                                app.reason()));
  }
  for (const VolumeResult& volume : outcome.volumes()) {
    if (!volume.has_megabytes()) {
      volumes.items.push_back(StrCat(volume.id(), " on ", volume.hostname()));
      continue;
    }
    volumes.items.push_back(
        StrCat(volume.has_app() ? volume.app() : "role " + volume.role(), ": ",
               cli::TextOf(volume.megabytes()), " MB on ", volume.hostname(),
               " (", volume.id(), ")"));
  }
  for (const JobResult& job : outcome.jobs())
    jobs.items.push_back(JobText(job));
  if (jobs.items.empty() && outcome.runs_succeeded() > 0) {
    jobs.items.push_back(
        StrCat(outcome.runs_succeeded(), " succeeded; none is missed"));
  }
  for (const Room& each : outcome.room()) room.items.push_back(RoomText(each));
  Section drains{"Drains"};
  if (outcome.has_drained_at())
    drains.items.push_back("finished after " + TimeText(outcome.drained_at()));
  return WithoutEmpty(
      {apps,
       drains,
       volumes,
       jobs,
       {"Other problems",
        {outcome.problems().begin(), outcome.problems().end()}},
       {"Not simulated", {outcome.gaps().begin(), outcome.gaps().end()}},
       room});
}

std::vector<Section> Caveats(const Report& report) {
  return WithoutEmpty(
      {{"Not simulated", {report.gaps().begin(), report.gaps().end()}},
       {"Assumptions",
        {report.assumptions().begin(), report.assumptions().end()}}});
}

}  // namespace quorate::whatif
