#include "core/log/paxos/usage.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "core/protocol/witness/changes.h"

namespace quorate::log {
namespace {

using Mark = Usage::Mark;

// Messages name this many of the latest marks, so no merge drops them.
constexpr size_t kNamedMarks = 5;

void MergeMarks(const Usage& added, Usage& usage) {
  std::map<uint64_t, Mark, std::greater<>> latest_first;
  for (Mark& mark : *usage.mutable_marks())
    latest_first[mark.position()].Swap(&mark);
  for (const Mark& mark : added.marks()) latest_first[mark.position()] = mark;
  usage.clear_marks();
  std::set<uint64_t> processes;
  for (auto& [position, mark] : latest_first) {
    if (usage.marks_size() == kMaxMarks) break;
    if (processes.insert(mark.process()).second ||
        usage.marks_size() < kNamedMarks)
      usage.add_marks()->Swap(&mark);
  }
}

void AddLeader(uint64_t process, Usage& usage) {
  auto& leaders = *usage.mutable_leaders();
  leaders.erase(std::remove(leaders.begin(), leaders.end(), process),
                leaders.end());
  leaders.Add(process);
  if (leaders.size() > kMaxRecordedLeaders) leaders.erase(leaders.begin());
}

// The latest mark that both histories are known to have.
const Mark& LastSharedMark(const Usage& a, const Usage& b) {
  const Mark* shared = &Mark::default_instance();
  for (const Mark& one : a.marks()) {
    for (const Mark& other : b.marks()) {
      const Mark& earlier = one.position() < other.position() ? one : other;
      if (one.process() == other.process() &&
          earlier.position() > shared->position())
        shared = &earlier;
    }
  }
  return *shared;
}

// In a stored log, the count begins anew where release 3.3 has truncated it.
uint64_t ChangesAfter(const Mark& shared, const Usage& usage) {
  const Mark& last = LastMark(usage);
  if (last.changed_at() <= shared.position()) return 0;
  return last.changes() > shared.changes() ? last.changes() - shared.changes()
                                           : 1;
}

const Usage& CounterpartOf(const Usage& usage, const Standing& other) {
  const auto found = std::ranges::find(other.usage(), usage.log(), &Usage::log);
  return found == other.usage().end() ? Usage::default_instance() : *found;
}

}  // namespace

void RecordUsage(uint64_t position, const EntryProto& entry, Usage& usage) {
  if (entry.type() == LEADER && !usage.marks().empty() &&
      usage.marks(0).term_ended_at() <= usage.marks(0).position())
    usage.mutable_marks(0)->set_term_ended_at(position);
  if (BallotProto ballot; entry.type() == LEADER &&
                          ballot.ParseFromString(entry.payload(1)) &&
                          ballot.has_boot_nonce())
    AddLeader(ballot.boot_nonce(), usage);
  Truncation truncation;
  if (entry.type() != TRUNCATE || !truncation.ParseFromString(entry.payload(0)))
    return;
  MergeMarks(truncation.usage(), usage);
  for (const uint64_t process : truncation.usage().leaders())
    AddLeader(process, usage);
  for (const auto& change : truncation.usage().missing().changes())
    witness::Add(change, *usage.mutable_missing(), kMaxLosses);
  if (truncation.usage().epoch_offset() > usage.epoch_offset())
    usage.set_epoch_offset(truncation.usage().epoch_offset());
  if (truncation.usage().accepted_before() > usage.accepted_before())
    usage.set_accepted_before(truncation.usage().accepted_before());
  for (const auto& change : truncation.usage().accepted().changes()) {
    witness::Add(change, *usage.mutable_accepted(), kMaxLosses);
    auto& missing = *usage.mutable_missing()->mutable_changes();
    missing.erase(std::remove_if(missing.begin(), missing.end(),
                                 std::bind_front(witness::Covers, change)),
                  missing.end());
  }
}

const Mark& LastMark(const Usage& usage) {
  return usage.marks().empty() ? Mark::default_instance() : usage.marks(0);
}

bool IsUsage(const Usage& usage) {
  return usage.marks_size() <= kMaxMarks &&
         usage.log().size() <= kMaxRequestBytes &&
         usage.leaders_size() <= kMaxRecordedLeaders &&
         usage.missing().changes_size() <= kMaxLosses &&
         usage.accepted().changes_size() <= kMaxLosses &&
         std::ranges::all_of(usage.marks(), [](const Mark& mark) {
           return mark.request().size() <= kMaxRequestBytes;
         });
}

bool IsCutOff(const Mark& mark) {
  return mark.term_ended_at() == mark.position() + 1;
}

// A record that has dropped a process still has all others but the named marks.
bool KnowsAllMarksFrom(const Usage& usage, uint64_t position) {
  return usage.marks_size() + kNamedMarks <= kMaxMarks ||
         usage.marks().rbegin()->position() <= position;
}

// From its oldest mark on, a record has the last mark of every process.
bool LacksLastMark(const Usage& other, uint64_t learned_upto,
                   const Usage& own) {
  const Mark& last = LastMark(own);
  return !other.marks().empty() &&
         other.marks().rbegin()->position() < last.position() &&
         learned_upto > last.position() &&
         LastSharedMark(own, other).position() < last.position();
}

Use UseSinceFork(const Standing& own, const Standing& other) {
  Use use;
  for (const Usage& usage : own.usage()) {
    const Usage& counterpart = CounterpartOf(usage, other);
    const Mark& shared = LastSharedMark(usage, counterpart);
    const Mark& last = LastMark(usage);
    if (!usage.has_log()) {
      use.moved = last.moved_at() > shared.position();
      use.is_copy =
          last.copied_at() > std::max(shared.position(), last.moved_at());
    } else if (!counterpart.has_log() && other.survey() != Standing::WHOLE) {
      if (use.moved && last.has_moved_at() &&
          last.changed_at() > last.moved_at())
        ++use.changes;
      continue;
    }
    use.changes += ChangesAfter(shared, usage);
  }
  return use;
}

bool HasLed(uint64_t boot_nonce, const Usage& usage) {
  return std::ranges::count(usage.leaders(), boot_nonce) > 0 ||
         std::ranges::count(usage.marks(), boot_nonce, &Mark::process) > 0;
}

std::string DescribeRequest(const std::string& request, int64_t time) {
  return absl::CHexEscape(request).substr(0, kMaxRequestBytes) +
         absl::FormatTime(" at %Y-%m-%dT%H:%M:%SZ", absl::FromUnixSeconds(time),
                          absl::UTCTimeZone());
}

std::string DescribeOwnChanges(const Standing& own, const Standing& other) {
  if (own.usage().empty())
    return "it may have changes that the other lacks, and has not recorded "
           "which";
  uint64_t changes = 0;
  bool is_certain = true;
  std::multimap<int64_t, std::string, std::greater<>> requests;
  for (const Usage& usage : own.usage()) {
    const Mark& shared = LastSharedMark(usage, CounterpartOf(usage, other));
    changes += ChangesAfter(shared, usage);
    // A log that was made from a backup has its changes without their marks.
    is_certain &= shared.position() > 0 || ChangesAfter(shared, usage) == 0;
    for (const Mark& mark : usage.marks()) {
      if (mark.position() > shared.position() &&
          mark.changed_at() == mark.position())
        requests.emplace(mark.time(), mark.request());
    }
  }
  if (changes == 0)
    return "it has recorded no user's change that the other lacks";
  std::vector<std::string> latest;
  for (const auto& [time, request] : requests) {
    if (latest.size() == kNamedMarks) break;
    latest.push_back(DescribeRequest(request, time));
  }
  return absl::StrCat(
      is_certain ? "only it has " : "the other may lack its ", changes,
      changes == 1 ? " change by a user (" : " changes by users (",
      absl::StrJoin(latest, ", "),
      changes > latest.size() ? ", and earlier ones)" : ")");
}

}  // namespace quorate::log
