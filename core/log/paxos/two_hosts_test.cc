// Searches all that can happen to a host and its clone before they meet, and
// compares Judge with the manual's rules. Those rules read only what has
// happened, and none of the marks.

#include <array>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/rivalry.h"
#include "core/log/paxos/usage.h"
#include "gtest/gtest.h"

namespace quorate::log {
namespace {

constexpr std::array<const char*, 3> kLogs = {"master", "Marathon", "Chronos"};
constexpr uint64_t kOriginalProcess = 100;
constexpr uint64_t kCloneProcess = 200;

enum class Declared { kNothing, kMove, kCopy };

struct Host {
  auto Key() const {
    return std::tuple(changed, changed_since_declared, process % 100 != 0,
                      declared);
  }
  bool IsMovedAndUsed() const {
    return declared == Declared::kMove && changed != 0;
  }

  uint64_t process = 0;
  std::array<Usage, 3> logs = {};
  std::string steps = {};
  // What has happened since the fork. The masks have a bit for each log.
  int changed = 0;
  int changed_since_declared = 0;
  Declared declared = Declared::kNothing;
  // At the meeting.
  bool has_led_for_long = false;
  int stopped = 0;
};

void Mark(Host& host, size_t log, Declared declared) {
  Truncation truncation;
  truncation.set_to(0);
  Usage::Mark& mark = *truncation.mutable_usage()->add_marks() =
      LastMark(host.logs[log]);
  mark.set_position(mark.position() + 1);
  mark.set_process(host.process + 1000 * log);
  if (declared == Declared::kMove) mark.set_moved_at(mark.position());
  if (declared == Declared::kCopy) mark.set_copied_at(mark.position());
  if (declared == Declared::kNothing) {
    mark.set_changed_at(mark.position());
    mark.set_changes(mark.changes() + 1);
  }
  EntryProto entry;
  entry.set_type(TRUNCATE);
  entry.add_payload(truncation.SerializeAsString());
  RecordUsage(mark.position(), entry, host.logs[log]);
}

std::vector<Host> Successors(const Host& host) {
  std::vector<Host> all;
  for (size_t log = 0; log < kLogs.size(); ++log) {
    Host& next = all.emplace_back(host);
    Mark(next, log, Declared::kNothing);
    next.changed |= 1 << log;
    next.changed_since_declared |= 1 << log;
    absl::StrAppend(&next.steps, " changes ", kLogs[log], ";");
  }
  ++all.emplace_back(host).process;
  all.back().steps += " restarts;";
  for (const Declared declared : {Declared::kMove, Declared::kCopy}) {
    // A new address takes a restart, and only the clone can be a copy.
    if (host.declared != Declared::kNothing ||
        (declared == Declared::kCopy && host.process < kCloneProcess))
      continue;
    Host& next = all.emplace_back(host);
    ++next.process;
    for (size_t log = 0; log < kLogs.size(); ++log) Mark(next, log, declared);
    next.declared = declared;
    next.changed_since_declared = 0;
    next.steps += declared == Declared::kMove ? " moves;" : " is a copy;";
  }
  return all;
}

Claim ClaimOf(const Host& host) {
  Claim claim = {.boot_nonce = host.process};
  Standing& standing = claim.standing;
  standing.set_members(1);
  standing.set_alone(true);
  standing.set_leads(true);
  standing.set_has_leader(true);
  standing.set_length(LastMark(host.logs[0]).position());
  standing.set_seniority(host.has_led_for_long ? 3 : 0);
  standing.set_moved(host.process >= kCloneProcess ||
                     host.declared == Declared::kMove);
  standing.set_survey(host.stopped == 0 ? Standing::WHOLE : Standing::PARTIAL);
  *standing.add_usage() = host.logs[0];
  for (size_t log = 1; log < kLogs.size(); ++log) {
    if ((host.stopped >> log & 1) == 0)
      (*standing.add_usage() = host.logs[log]).set_log(kLogs[log]);
  }
  return claim;
}

// Every state in which a host with this process can come to the meeting.
std::vector<std::pair<Host, Claim>> AllStates(uint64_t process) {
  Host first = {.process = kOriginalProcess};
  for (size_t log = 0; log < kLogs.size(); ++log)
    Mark(first, log, Declared::kNothing);
  first.process = process;
  std::vector<std::pair<Host, Claim>> states;
  std::set seen = {first.Key()};
  for (std::deque<Host> open = {first}; !open.empty(); open.pop_front()) {
    Host host = open.front();
    for (const Host& next : Successors(host)) {
      if (seen.insert(next.Key()).second) open.push_back(next);
    }
    for (const int stopped : {0, 2, 4, 6}) {
      for (const bool has_led_for_long : {false, true}) {
        host.stopped = stopped;
        host.has_led_for_long = has_led_for_long;
        states.emplace_back(host, ClaimOf(host));
      }
    }
  }
  return states;
}

bool HasNeverStopped(const Host& host) {
  return host.process == kOriginalProcess;
}

bool IsIncompleteClone(const Host& host) {
  return host.process >= kCloneProcess && host.declared == Declared::kNothing &&
         host.stopped != 0;
}

// Whether the manual says that `host` goes on beside `other`.
bool MustGoOn(const Host& host, const Host& other) {
  if (host.declared == Declared::kCopy) return false;
  if (other.declared == Declared::kCopy) return true;
  const bool has_moved = host.declared == Declared::kMove;
  const bool other_has_moved = other.declared == Declared::kMove;
  if ((host.stopped | other.stopped) != 0) {
    if (has_moved && !other_has_moved &&
        (host.changed_since_declared & ~host.stopped) != 0)
      return true;
    if (IsIncompleteClone(host)) return false;
    if (IsIncompleteClone(other) && other.changed == 0 && host.stopped == 0)
      return true;
    return !other.IsMovedAndUsed() && !HasNeverStopped(other) &&
           (HasNeverStopped(host) ||
            (host.has_led_for_long && !other.has_led_for_long));
  }
  if ((host.changed != 0) != (other.changed != 0)) return host.changed != 0;
  if (host.changed != 0)
    return has_moved != other_has_moved ? has_moved : HasNeverStopped(host);
  return HasNeverStopped(host) ||
         (!HasNeverStopped(other) && has_moved && !other_has_moved);
}

std::optional<std::string> Deviation(const Host& host, Ruling ruling,
                                     const Host& other, Ruling of_other) {
  if ((ruling == Ruling::kGoOn) == (of_other == Ruling::kGoOn))
    return "not exactly one goes on";
  if (ruling != Ruling::kGoOn && MustGoOn(host, other))
    return "the wrong one goes on";
  const bool knows_all = (host.stopped | other.stopped) == 0;
  if (ruling == Ruling::kGiveWay && !knows_all)
    return "one gives way although a log has not answered";
  if (ruling == Ruling::kWait && knows_all && host.declared != Declared::kCopy)
    return "the loser only waits";
  return std::nullopt;
}

std::string Describe(const Host& host) {
  return absl::StrCat(host.steps, " stopped logs ", host.stopped,
                      host.has_led_for_long ? "; has led for long" : "");
}

TEST(TwoHostsTest, TheHistoryThatTheManualNamesGoesOn) {
  const auto originals = AllStates(kOriginalProcess);
  const auto clones = AllStates(kCloneProcess);
  ASSERT_GT(originals.size() * clones.size(), 100'000);
  for (const auto& [original, of_original] : originals) {
    for (const auto& [clone, of_clone] : clones) {
      const Ruling first = Judge(Relation::kFork, of_original, of_clone);
      const Ruling second = Judge(Relation::kFork, of_clone, of_original);
      auto deviation = Deviation(original, first, clone, second);
      if (!deviation) deviation = Deviation(clone, second, original, first);
      if (deviation) {
        FAIL() << *deviation << "\noriginal:" << Describe(original)
               << "\nclone:" << Describe(clone);
      }
    }
  }
}

}  // namespace
}  // namespace quorate::log
