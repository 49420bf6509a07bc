// C5 for histories of real processes, where no log gives the order: searches
// for an order of the calls that agrees with real time and with a sequential
// model. This is Wing and Gong's search in Lowe's form, as in Porcupine. It
// takes calls in any order that real time allows, and memoizes each pair of
// taken calls and resulting state.
//
//   const Verdict verdict = CheckLinearizable(RegisterModel(), calls, {});
//
// A call whose outcome is unknown may take effect at any time after it began,
// or never. Models are compositional: calls of different keys do not touch each
// other, so each key is checked apart, which is what makes the search fast. The
// general problem is NP-complete; hence the limit.

#ifndef QUORATE_SIM_CHECKERS_LINEARIZABILITY_LINEARIZABILITY_H_
#define QUORATE_SIM_CHECKERS_LINEARIZABILITY_LINEARIZABILITY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::sim {

struct Call {
  uint64_t client = 0;
  std::string key;
  std::string kind;                   // "read", "write"
  std::string argument;               // "" for none
  std::optional<std::string> result;  // nullopt: unknown
  // Times on any clock that all clients share.
  int64_t begin = 0;
  std::optional<int64_t> end;  // nullopt: not answered
};

// The sequential specification of an object.
struct SequentialModel {
  std::string initial;  // the state of every key
  // Returns whether the call's result is possible in `state`, and sets the next
  // state. A call without a result matches any answer.
  std::function<bool(const std::string& state, const Call& call,
                     std::string* next)>
      step;
  // Returns why the model does not understand a call, or "" if it does.
  std::function<std::string(const Call& call)> refuse;
};

// write V -> ok; read -> V; cas FROM,TO -> ok or fail. Empty at first.
SequentialModel RegisterModel();
// put V -> ok; append V -> ok; get -> V. Empty at first.
SequentialModel KeyValueModel();
// An agent in the registry: admit, reachable, unreachable, remove -> ok, known
// or unknown; read -> none, admitted or unreachable.
SequentialModel AgentModel();
// The end of a log: append -> a position above all that were returned before
// the call began (concurrent appends may share one); end -> the highest
// position.
SequentialModel SequenceModel();
// "register", "kv", "agent", "sequence"; null for another name.
std::optional<SequentialModel> ModelNamed(absl::string_view name);

struct LinearizabilityVerdict {
  enum class Kind { kLinearizable, kViolation, kUnknown };
  Kind kind = Kind::kLinearizable;
  // For a violation, names the key and the call that fits nowhere after the
  // longest valid order. For kUnknown, names the key.
  std::string finding;
};

struct LinearizabilityOptions {
  // Polled during the search. Returning true ends it with kUnknown.
  std::function<bool()> give_up;
};

LinearizabilityVerdict CheckLinearizable(const SequentialModel& model,
                                         const std::vector<Call>& calls,
                                         const LinearizabilityOptions& options);

// A history, one call a line, either as JSON,
//   {"client":1,"key":"x","op":"write","value":"5","result":"ok",
//    "begin":10,"end":20}
// or as the same words in that order, with "-" for what is not there:
//   1 x write 5 ok 10 20
// Empty lines and those that begin with # are skipped. InvalidArgument, with
// the number of the line, for anything else.
absl::StatusOr<std::vector<Call>> ParseHistory(absl::string_view text);
// Formats a call in the plain form that ParseHistory reads.
std::string ToString(const Call& call);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_LINEARIZABILITY_LINEARIZABILITY_H_
