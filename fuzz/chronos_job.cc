// Chronos jobs and schedules. The input is tried as a job in JSON, and as
// "SCHEDULE\nZONE" in both notations. Due times must increase, skipping them
// must agree with stepping, and a job that was read must read back the same.

#include <glog/logging.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_split.h"
#include "core/chronos/job/job_reader.h"
#include "core/chronos/job/job_writer.h"
#include "core/protocol/schedules/schedule.h"
#include "fuzz/pieces.h"

namespace quorate::fuzz {
namespace {

using chronos::Millis;
using chronos::Schedule;

constexpr Millis kNow = 1798761600123;

void CheckSchedule(const absl::StatusOr<Schedule>& schedule) {
  if (!schedule.ok()) return;
  chronos::ScheduleCursor cursor = schedule->Begin();
  const std::vector<Millis> times = schedule->Preview(cursor, 8);
  if (times.empty()) return;
  CHECK_GE(times.front(), kNow);
  CHECK_LE(times.back(), chronos::kEndOfTime);
  for (size_t i = 1; i < times.size(); ++i) CHECK_LT(times[i - 1], times[i]);
  const chronos::DueTimes due = schedule->TakeDue(times.back(), cursor);
  CHECK_EQ(due.count, times.size());
  CHECK_EQ(due.last, times.back());
  CHECK(!schedule->Text(cursor).empty());
}

void CheckJob(absl::string_view text) {
  const auto job = chronos::ReadJob(text, {}, kNow);
  if (!job.ok()) return;
  std::string written;
  json::JsonWriter out(&written);
  chronos::WriteJobMembers(*job, job->schedule(), out.StartObject());
  out.EndObject();
  const auto again = chronos::ReadJob(written, {}, kNow);
  CHECK(again.ok()) << again.status() << " " << written;
  CHECK(again->SerializeAsString() == job->SerializeAsString()) << written;
}

void CheckAll(absl::string_view text) {
  const std::pair<absl::string_view, absl::string_view> lines =
      absl::StrSplit(text, '\n');
  CheckSchedule(Schedule::FromIso8601(lines.first, lines.second, kNow));
  CheckSchedule(Schedule::FromCron(lines.first, lines.second, kNow));
  CheckJob(text);
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  quorate::fuzz::CheckAll(quorate::fuzz::ToView(data, size));
  return 0;
}
