#include "core/log/paxos/missing_changes.h"

#include <algorithm>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/log/paxos/usage.h"
#include "core/protocol/witness/changes.h"

namespace quorate::log {
namespace {

bool IsAccepted(const Usage& usage, const witness::Change& change) {
  if (change.has_time() && change.time() < usage.accepted_before()) return true;
  return std::ranges::any_of(usage.accepted().changes(), [&](const auto& each) {
    return witness::Covers(each, change);
  });
}

}  // namespace

std::optional<witness::Change> LatestChange(const Usage& usage,
                                            uint32_t generation,
                                            uint64_t learned_upto) {
  const Usage::Mark& mark = LastMark(usage);
  if (usage.marks().empty() || mark.changed_at() != mark.position())
    return std::nullopt;
  witness::Change change;
  change.set_generation(generation);
  change.set_process(mark.process());
  change.set_mark(mark.position());
  change.set_is_complete(learned_upto > mark.position() + 1 && !IsCutOff(mark));
  change.set_time(mark.time());
  change.set_request(mark.request());
  return change;
}

bool HasChange(const Usage& usage, uint32_t generation,
               const witness::Change& change) {
  const auto last =
      std::ranges::find(usage.marks(), change.process(), &Usage::Mark::process);
  if (change.generation() != generation || last == usage.marks().end())
    return false;
  return last->position() == change.mark()
             ? !change.is_complete() || !IsCutOff(*last)
             : last->position() > change.mark();
}

bool Lacks(const Usage& usage, uint32_t generation,
           const witness::Change& change) {
  if (change.generation() < generation || IsAccepted(usage, change))
    return false;
  return change.generation() > generation ||
         (KnowsAllMarksFrom(usage, change.mark()) &&
          !HasChange(usage, generation, change));
}

std::vector<witness::Change> MissingChanges(const Usage& usage,
                                            uint32_t generation) {
  std::vector<witness::Change> missing;
  for (const witness::Change& change : usage.missing().changes()) {
    if (Lacks(usage, generation, change)) missing.push_back(change);
  }
  return missing;
}

std::string DescribeMissing(const std::vector<witness::Change>& missing) {
  const witness::Change& latest =
      *std::ranges::max_element(missing, {}, &witness::Change::time);
  return absl::StrCat(
      "it lacks a change that ", absl::CHexEscape(latest.witness()),
      " has seen (",
      witness::IsElection(latest)
          ? absl::StrCat("the election of epoch ", latest.mark())
          : DescribeRequest(latest.request(), latest.time()),
      "), and maybe others");
}

}  // namespace quorate::log
