#include "core/protocol/schedules/schedule.h"

#include <algorithm>
#include <limits>

#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

constexpr int64_t kUnlimited = std::numeric_limits<int64_t>::max();

}  // namespace

absl::StatusOr<Schedule> Schedule::FromIso8601(absl::string_view text,
                                               absl::string_view zone,
                                               Millis posted) {
  ASSIGN_OR_RETURN(RepeatingInterval interval,
                   RepeatingInterval::Parse(text, zone, posted));
  return Schedule(std::move(interval), text, posted);
}

absl::StatusOr<Schedule> Schedule::FromCron(absl::string_view text,
                                            absl::string_view zone,
                                            Millis posted) {
  ASSIGN_OR_RETURN(Cron cron, Cron::Parse(text, zone));
  return Schedule(std::move(cron), text, posted);
}

const Recurrence& Schedule::recurrence() const {
  return std::visit([](const auto& rule) -> const Recurrence& { return rule; },
                    rule_);
}

const absl::TimeZone& Schedule::zone() const {
  return interval() ? interval()->zone() : std::get<Cron>(rule_).zone();
}

ScheduleCursor Schedule::Begin() const {
  if (interval() == nullptr) return {.next = recurrence().After(posted_)};
  return {.next = std::max(interval()->start(), posted_),
          .remaining = interval()->repetitions()};
}

Millis Schedule::FirstTimeWithin(Millis epsilon) const {
  if (interval() == nullptr || interval()->start() > posted_ - epsilon) {
    return posted_;
  }
  const std::optional<Millis> next = recurrence().After(posted_ - epsilon);
  return next ? std::max(*next, posted_) : interval()->start();
}

std::optional<Millis> Schedule::FirstTimeAsReplacement(Millis now) const {
  if (interval() == nullptr || interval()->start() > now - kMinute)
    return posted_;
  return recurrence().After(now);
}

DueTimes Schedule::TakeDue(Millis now, ScheduleCursor& cursor) const {
  const std::optional<Millis> first = cursor.due();
  if (!first || *first > now) return {};
  DueTimes due{
      .count = 1, .first = *first, .before_last = *first, .last = *first};
  const Recurrence::Span later = recurrence().Between(
      *first, now, cursor.remaining.value_or(kUnlimited) - 1);
  if (later.count > 0) {
    due.count += later.count;
    due.last = later.last;
  }
  if (later.count > 1) {
    due.before_last = recurrence().Between(*first, now, later.count - 1).last;
  }
  cursor.next = recurrence().After(due.last);
  if (cursor.remaining) *cursor.remaining -= due.count;
  cursor.advanced = true;
  return due;
}

void Schedule::Resume(Millis now, ScheduleCursor& cursor) const {
  if (cursor.due().value_or(now) >= now) return;
  cursor.next =
      interval() != nullptr && !cursor.advanced ? now : recurrence().After(now);
}

std::vector<Millis> Schedule::Preview(ScheduleCursor cursor, int limit) const {
  std::vector<Millis> times;
  while (times.size() < limit && cursor.due()) {
    times.push_back(TakeDue(*cursor.due(), cursor).last);
  }
  return times;
}

std::string Schedule::Text(const ScheduleCursor& cursor) const {
  if (interval() == nullptr || !cursor.advanced) return text_;
  return interval()->Format(cursor.next ? cursor.remaining : 0,
                            cursor.next.value_or(interval()->start()));
}

bool Schedule::IsContinuedBy(const Schedule& other,
                             const ScheduleCursor& cursor) const {
  const RepeatingInterval* ours = interval();
  const RepeatingInterval* theirs = other.interval();
  if (other.text_ == Text(cursor) || other.text_ == text_) {
    const bool starts_again =
        theirs != nullptr && !theirs->has_explicit_start() && !cursor.due();
    return !starts_again && zone() == other.zone();
  }
  if (ours == nullptr || theirs == nullptr || !cursor.advanced ||
      !theirs->has_explicit_start() || zone() != other.zone() ||
      ours->period() != theirs->period()) {
    return false;
  }
  // A client read the job, a run started, and the client posts what it read.
  ScheduleCursor earlier = Begin();
  TakeDue(theirs->start() - 1, earlier);
  return earlier.next == theirs->start() &&
         earlier.remaining == theirs->repetitions() &&
         theirs->start() <= cursor.next.value_or(kEndOfTime);
}

bool Schedule::RepeatsWithinASecond() const {
  return interval() != nullptr && interval()->repetitions().value_or(2) > 1 &&
         interval()->period().nominal() < kSecond;
}

}  // namespace quorate::chronos
