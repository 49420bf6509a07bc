#include "sim/report/check_counts.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"

namespace quorate::sim {
namespace {

// An entry has three fields: the phase, the check, and the reason or nothing.
constexpr char kSeparator[] = "\t";
constexpr char kUnderFaults[] = "faults";
// These stand in place of the phase.
constexpr char kCovered[] = "covered";
constexpr char kNeedless[] = "needless";

}  // namespace

void CountJudged(World& world, absl::string_view check, bool under_faults) {
  CountExempted(world, check, "", under_faults);
}

void CountExempted(World& world, absl::string_view check,
                   absl::string_view reason, bool under_faults) {
  world.Tolerate(absl::StrCat(under_faults ? kUnderFaults : "none", kSeparator,
                              check, kSeparator, reason));
}

void CountCovered(World& world, absl::string_view check,
                  absl::string_view reason, bool has_failed) {
  world.Tolerate(absl::StrCat(has_failed ? kCovered : kNeedless, kSeparator,
                              check, kSeparator, reason));
}

bool CheckCounts::Add(absl::string_view entry, uint64_t count) {
  const std::vector<std::string> fields = absl::StrSplit(entry, kSeparator);
  if (fields.size() != 3) return false;
  if (fields[1] == kStepIsTaken) {
    steps_ += count;
    return true;
  }
  Counts& counts = checks_[fields[1]];
  if (fields[0] == kCovered || fields[0] == kNeedless) {
    counts.covered[fields[2]] += fields[0] == kCovered ? count : 0;
    return true;
  }
  const bool judged = fields[2].empty();
  (judged ? counts.judged : counts.exempted[fields[2]]) += count;
  if (fields[0] == kUnderFaults) {
    (judged ? counts.judged_under_faults : counts.exempted_under_faults) +=
        count;
  }
  return true;
}

std::string CheckCounts::Table() const {
  std::string plain;
  std::string table;
  for (const auto& [check, counts] : checks_) {
    if (counts.exempted.empty()) {
      if (plain.empty()) plain = "    judged  under faults  check\n";
      absl::StrAppendFormat(&plain, "%10d %13d  %s\n", counts.judged,
                            counts.judged_under_faults, check);
      continue;
    }
    if (table.empty()) {
      table =
          "    judged   exempted   failures  judged under faults  check, and "
          "its exemptions\n";
    }
    uint64_t exempted = 0;
    std::string reasons;
    for (const auto& [reason, count] : counts.exempted) {
      exempted += count;
      const auto covered = counts.covered.find(reason);
      absl::StrAppendFormat(
          &reasons, "%21d %10s %24s%s\n", count,
          covered == counts.covered.end() ? "?" : absl::StrCat(covered->second),
          "", reason);
    }
    const uint64_t all =
        counts.judged_under_faults + counts.exempted_under_faults;
    const std::string share =
        all == 0 ? "-"
                 : absl::StrCat(100 * counts.judged_under_faults / all, " %");
    absl::StrAppendFormat(&table, "%10d %10d %31s  %s\n%s", counts.judged,
                          exempted, share, check, reasons);
  }
  return plain + table;
}

void CheckCounts::Write(json::JsonWriter& json) const {
  json.StartObject();
  for (const auto& [check, counts] : checks_) {
    json.Key(check).StartObject().Key("judged").Uint(counts.judged);
    json.Key("judged_under_faults").Uint(counts.judged_under_faults);
    json.Key("exempted_under_faults").Uint(counts.exempted_under_faults);
    json.Key("exempted").StartObject();
    for (const auto& [reason, count] : counts.exempted)
      json.Key(reason).Uint(count);
    json.EndObject().Key("covered").StartObject();
    for (const auto& [reason, count] : counts.covered)
      json.Key(reason).Uint(count);
    json.EndObject().EndObject();
  }
  json.EndObject();
}

}  // namespace quorate::sim
