// Collects the verdicts of the parts' CheckInvariants, whose rules hold between
// two turns.

#ifndef QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INVARIANTS_H_
#define QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INVARIANTS_H_

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/coordination/store/store.h"
#include "core/marathon/state/state.h"

namespace quorate::marathon {

class Invariants {
 public:
  // `rule` states what is true of the object with the id `subject`. Returns
  // `holds`.
  bool Require(bool holds, absl::string_view subject, const char* rule) {
    if (!holds)
      status_.Update(
          absl::InternalError(absl::StrCat(rule, " (", subject, ")")));
    return holds;
  }

  // Names the first broken rule.
  const absl::Status& status() const { return status_; }

 private:
  absl::Status status_;
};

// Checks that a new leader would load `state` from `stored`.
void CheckStored(const State& state, const store::State& stored,
                 Invariants& check);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_ENGINE_CONTEXT_INVARIANTS_H_
