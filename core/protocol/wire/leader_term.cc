#include "core/protocol/wire/leader_term.h"

#include <tuple>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::wire {

std::string TermText(const LeaderTerm& term) {
  return absl::StrCat(absl::BytesToHexString(term.cluster_id()), "/",
                      term.generation(), "/", term.epoch());
}

std::optional<LeaderTerm> ParseTerm(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '/');
  uint32_t generation = 0;
  uint64_t epoch = 0;
  if (parts.size() != 3 || !absl::SimpleAtoi(parts[1], &generation) ||
      !absl::SimpleAtoi(parts[2], &epoch)) {
    return std::nullopt;
  }
  LeaderTerm term;
  term.set_cluster_id(absl::HexStringToBytes(parts[0]));
  term.set_generation(generation);
  term.set_epoch(epoch);
  if (TermText(term) != text) return std::nullopt;
  return term;
}

bool IsOlder(const LeaderTerm& a, const LeaderTerm& b) {
  return a.cluster_id() == b.cluster_id() &&
         std::tuple(a.generation(), a.epoch()) <
             std::tuple(b.generation(), b.epoch());
}

std::string DescribeStaleTerm(const LeaderTerm& term,
                              const LeaderTerm& newest) {
  if (term.generation() == newest.generation()) {
    return absl::StrCat("stale epoch ", term.epoch(), "; epoch ",
                        newest.epoch(), " has already been accepted");
  }
  return absl::StrCat("stale generation ", term.generation(), "; generation ",
                      newest.generation(), " has already been accepted; ",
                      StaleGenerationRemedy(newest.generation()));
}

std::string StaleGenerationRemedy(uint32_t accepted) {
  return absl::StrCat(
      "if that master has the log that you want, stop all masters and run "
      "'mesos-log force --after_generation=",
      accepted, "' on its log; otherwise stop it");
}

bool IsEarlier(const Launch& a, const Launch& b) {
  return std::tuple(a.generation(), a.epoch(), a.number()) <
         std::tuple(b.generation(), b.epoch(), b.number());
}

}  // namespace quorate::wire
