#include "core/master/leadership/problem_log.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::master {
namespace {

constexpr io::Duration kPollInterval = std::chrono::seconds(2);
constexpr int kPollsPerReminder = 30;
constexpr io::Duration kRest = kPollsPerReminder * kPollInterval;

}  // namespace

ProblemLog::ProblemLog(io::Clock& clock, std::function<Problems()> problems)
    : clock_(clock), problems_(std::move(problems)) {
  Wake();
}

void ProblemLog::Wake() {
  const io::Instant now = clock_.Now();
  if (std::exchange(watch_until_, now + kRest) <= now) PollLater();
}

void ProblemLog::PollLater() {
  timer_ = clock_.RunAfter(clock_.Now() < watch_until_ ? kPollInterval : kRest,
                           [this] { Poll(); });
}

void ProblemLog::Poll() {
  const Problems problems = problems_();
  if (!problems.empty()) watch_until_ = clock_.Now() + kRest;
  PollLater();
  std::vector<std::string> lines;
  for (const QuorumReport::Problem& problem : problems) {
    if (problem.severity != QuorumReport::Severity::kCritical) continue;
    lines.push_back(absl::StrCat("master ", problem.master, ": ", problem.what,
                                 ". Remedy: ", problem.remedy));
  }
  unchanged_polls_ = lines == lines_ ? unchanged_polls_ + 1 : 0;
  lines_ = std::move(lines);
  if (unchanged_polls_ % kPollsPerReminder != 1) return;
  for (const std::string& line : lines_) LOG(WARNING) << line;
}

}  // namespace quorate::master
