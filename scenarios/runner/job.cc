#include "scenarios/runner/job.h"

#include <glog/logging.h>

#include <cstdlib>
#include <ctime>
#include <optional>
#include <vector>

#include "absl/base/attributes.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "scenarios/runner/extra_fault.h"
#include "scenarios/runner/show.h"
#include "scenarios/runner/variation.h"
#include "sim/report/event_log.h"
#include "sim/report/marks.h"
#include "sim/report/narrator.h"
#include "sim/report/observer_list.h"

namespace quorate::scenarios {
namespace {

// --- Determinism -------------------------------------------------------------

std::string EventsOf(const Job& job, const Options& options) {
  std::string events;
  sim::EventLog log(
      [&](absl::string_view lines) { absl::StrAppend(&events, lines); });
  RunVaried(job, options, &log);
  log.Flush();
  return events;
}

// Returns the first differing event. A nondeterministic run usually differs
// again.
std::string Explain(const Job& job, const Options& options) {
  const std::string events = EventsOf(job, options);
  for (int i = 0; i < 5; ++i) {
    const auto difference =
        sim::FirstDifference(events, EventsOf(job, options));
    if (difference) return *difference;
  }
  return "Five more runs were all the same.";
}

void CheckAgain(const Options& options, Result& result) {
  const Job& job = result.job;
  const Outcome again = RunVaried(job, options, nullptr).outcome;
  if (again.trace_hash == result.trace_hash && again.cause == result.cause) {
    return;
  }
  const auto ended = [](const std::string& cause) {
    return cause.empty() ? "" : absl::StrCat(" and fails: ", cause);
  };
  result.ending = Ending::kNotDeterministic;
  result.cause = absl::StrFormat(
      "not deterministic: the trace is %016x with %d events%s, then %016x with "
      "%d events%s\n%s",
      result.trace_hash, result.events, ended(result.cause), again.trace_hash,
      again.events, ended(again.cause), Explain(job, options));
  result.report = Report(All()[job.scenario].name, job.seed, result.cause, {},
                         FlagsOf(job, options));
}

// --- Crashes -----------------------------------------------------------------

struct Running {
  Job job;
  const Options* options = nullptr;
  Show* show = nullptr;
};
std::optional<Running> running;
void (*report_crash)(const Result&) = nullptr;
std::string& FatalMessage() {
  static auto& message = *new std::string;
  return message;
}

// Keeps the message of a failed CHECK.
class FatalSink final : public google::LogSink {
 public:
  void send(google::LogSeverity severity, const char*, const char* file,
            int line, const google::LogMessageTime&, const char* message,
            size_t size) override {
    if (severity != google::FATAL) return;
    FatalMessage() =
        absl::StrCat(file, ":", line, ": ", absl::string_view(message, size));
  }
};

ABSL_ATTRIBUTE_NORETURN void OnFatal() {
  if (running && report_crash != nullptr) {
    Running died = *running;
    running.reset();  // What follows may fail as well.
    if (InjectedNow()) died.job.extra_fault = ToString(*InjectedNow());
    std::vector<std::string> last;
    if (const sim::World* world = RunningWorld()) {
      last = world->LastNotes();
      if (died.show != nullptr) {
        died.show->Write(*world, Ending::kCrash, FatalMessage());
      }
    }
    report_crash(
        Failed(died.job, *died.options, Ending::kCrash, FatalMessage(), last));
  }
  std::abort();
}

}  // namespace

Ending EndingOf(const Outcome& outcome) {
  if (!outcome.failure) return Ending::kPassed;
  switch (outcome.failure_kind) {
    case sim::FailureKind::kViolation:
      return Ending::kViolation;
    case sim::FailureKind::kExpectation:
      return Ending::kExpectation;
    case sim::FailureKind::kStuck:
      return Ending::kStuck;
  }
  return Ending::kViolation;
}

const char* NameOf(Ending ending) {
  switch (ending) {
    case Ending::kPassed:
      return "passed";
    case Ending::kExpectation:
      return "expectation";
    case Ending::kStuck:
      return "stuck";
    case Ending::kNotDeterministic:
      return "not deterministic";
    case Ending::kCrash:
      return "crash";
    case Ending::kViolation:
      return "violation";
  }
  return "";
}

int ExitCodeOf(Ending ending) {
  switch (ending) {
    case Ending::kPassed:
      return 0;
    case Ending::kViolation:
      return 1;
    case Ending::kStuck:
      return 3;
    case Ending::kExpectation:
      return 4;
    case Ending::kCrash:
      return 5;
    case Ending::kNotDeterministic:
      return 6;
  }
  return 1;
}

void OnCrash(void (*report)(const Result& result)) {
  report_crash = report;
  google::AddLogSink(new FatalSink);  // Never deleted.
  google::InstallFailureFunction(&OnFatal);
}

Result Failed(const Job& job, const Options& options, Ending ending,
              const std::string& cause,
              const std::vector<std::string>& last_events) {
  Result result;
  result.job = job;
  result.ending = ending;
  result.cause = cause;
  result.report = absl::StrCat(Report(All()[job.scenario].name, job.seed, cause,
                                      last_events, FlagsOf(job, options)),
                               HowToKeep(job, options));
  return result;
}

Result RunJob(const Job& job, const Options& options, bool shown,
              sim::WorldObserver* observer) {
  // Shared by all runs of this process, so that each mark is reported once.
  static auto& marks = *new sim::Marks;
  sim::ObserverList observers;
  observers.Add(&marks);
  if (observer != nullptr) observers.Add(observer);
  sim::Narrator narrator([](const std::string& line) {
    std::fprintf(stderr, "%s\n", line.c_str());
  });
  if (options.narrates) observers.Add(&narrator);
  std::optional<Show> show;
  if (shown) show.emplace(job, options, observers);
  running = Running{job, &options, show ? &*show : nullptr};
  const std::clock_t began = std::clock();
  const Varied varied = RunVaried(job, options, &observers);
  const Outcome& outcome = varied.outcome;
  running.reset();

  Result result;
  result.job = job;
  result.ending = EndingOf(outcome);
  result.cause = outcome.cause;
  result.report = outcome.failure.value_or("");
  result.trace_hash = outcome.trace_hash;
  result.events = outcome.events;
  result.steps = varied.steps;
  result.simulated = outcome.simulated;
  result.faults = outcome.faults;
  result.tolerated = outcome.tolerated;
  result.cpu_seconds =
      static_cast<double>(std::clock() - began) / CLOCKS_PER_SEC;
  result.marks = marks.TakeNew();
  if (show) show->Write(outcome, result.ending);
  if (options.check_determinism) CheckAgain(options, result);
  return result;
}

// --- Lines -------------------------------------------------------------------

namespace {

std::string FaultsText(const sim::FaultCounts& faults) {
  std::vector<uint64_t> counts;
  for (size_t i = 0; i < sim::kFaults; ++i) {
    counts.push_back(faults.of(static_cast<sim::Fault>(i)));
  }
  return absl::StrJoin(counts, " ");
}

// A line for each reason: the count, a space and the reason.
std::string ToleratedText(const std::map<std::string, uint64_t>& tolerated) {
  std::string text;
  for (const auto& [reason, count] : tolerated) {
    absl::StrAppend(&text, count, " ", reason, "\n");
  }
  return absl::CEscape(text);
}

bool ParseTolerated(absl::string_view field,
                    std::map<std::string, uint64_t>* tolerated) {
  std::string text;
  if (!absl::CUnescape(field, &text)) return false;
  for (absl::string_view line : absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (!absl::SimpleAtoi(parts.first, &(*tolerated)[parts.second])) {
      return false;
    }
  }
  return true;
}

constexpr size_t kFields = 13;  // and the marks

}  // namespace

std::string ToLine(const Result& result) {
  const std::vector<std::string> fields = {
      absl::StrCat(result.job.scenario),
      absl::StrCat(result.job.seed),
      absl::CEscape(result.job.extra_fault),
      absl::StrCat(static_cast<int>(result.ending)),
      absl::CEscape(result.cause),
      absl::CEscape(result.report),
      absl::StrCat(result.trace_hash),
      absl::StrCat(result.events),
      absl::StrCat(result.steps),
      absl::StrCat(result.simulated.count()),
      FaultsText(result.faults),
      ToleratedText(result.tolerated),
      absl::StrCat(result.cpu_seconds),
  };
  std::string line = absl::StrJoin(fields, "\t");
  for (const std::string& mark : result.marks) {
    absl::StrAppend(&line, "\t", absl::CEscape(mark));
  }
  return line;
}

absl::StatusOr<Result> FromLine(absl::string_view line) {
  const std::vector<std::string> fields = absl::StrSplit(line, '\t');
  Result result;
  int ending = 0;
  int64_t simulated = 0;
  const bool read = fields.size() >= kFields &&
                    absl::SimpleAtoi(fields[0], &result.job.scenario) &&
                    absl::SimpleAtoi(fields[1], &result.job.seed) &&
                    absl::CUnescape(fields[2], &result.job.extra_fault) &&
                    absl::SimpleAtoi(fields[3], &ending) &&
                    absl::CUnescape(fields[4], &result.cause) &&
                    absl::CUnescape(fields[5], &result.report) &&
                    absl::SimpleAtoi(fields[6], &result.trace_hash) &&
                    absl::SimpleAtoi(fields[7], &result.events) &&
                    absl::SimpleAtoi(fields[8], &result.steps) &&
                    absl::SimpleAtoi(fields[9], &simulated) &&
                    ParseTolerated(fields[11], &result.tolerated) &&
                    absl::SimpleAtod(fields[12], &result.cpu_seconds);
  if (!read) {
    return absl::InvalidArgumentError(absl::StrCat("not a result: ", line));
  }
  if (result.job.scenario >= All().size() || ending < 0 ||
      ending > static_cast<int>(kWorstEnding) || simulated < 0) {
    return absl::InvalidArgumentError(absl::StrCat("out of range: ", line));
  }
  result.ending = static_cast<Ending>(ending);
  result.simulated = io::Duration(simulated);
  const std::vector<absl::string_view> counts = absl::StrSplit(fields[10], ' ');
  for (size_t fault = 0; fault < counts.size(); ++fault) {
    uint64_t count = 0;
    if (counts.size() != sim::kFaults ||
        !absl::SimpleAtoi(counts[fault], &count)) {
      return absl::InvalidArgumentError(absl::StrCat("not faults: ", line));
    }
    result.faults.Add(static_cast<sim::Fault>(fault), count);
  }
  for (size_t i = kFields; i < fields.size(); ++i) {
    std::string mark;
    if (!absl::CUnescape(fields[i], &mark)) {
      return absl::InvalidArgumentError(absl::StrCat("not a mark: ", line));
    }
    result.marks.insert(mark);
  }
  return result;
}

}  // namespace quorate::scenarios
