// One change as the checks see it, and what they have found.

#ifndef QUORATE_CORE_MARATHON_API_ADMISSION_REVIEW_H_
#define QUORATE_CORE_MARATHON_API_ADMISSION_REVIEW_H_

#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/api/admission/admission.h"

namespace quorate::marathon {

class Review : public Applicant {
 public:
  // Further warnings and consequences of a request are dropped.
  static constexpr size_t kMaxWarnings = 100;

  // Both outlive the review. `change` may hold definitions that are not valid.
  Review(const Applicant& applicant, const Change& change);

  // Does nothing if `error` is OK.
  void Refuse(const absl::Status& error);
  // `clause` need not name `id`, or end in a period.
  void Warn(const std::string& id, absl::string_view clause);
  // The same for a flaw in the files, which a strict request refuses. Warn is
  // for what the user may well intend.
  void Lint(const std::string& id, absl::string_view clause);
  // Refuses the deployment of a project, and warns on the other routes.
  void Object(const std::string& id, absl::string_view clause);
  // Adds to the plan's list of consequences, which no request refuses.
  void Announce(Consequence::Kind kind, const std::string& id,
                absl::string_view clause);

  // All refusals as one error, or else the findings, without the change.
  absl::StatusOr<Admitted> Verdict() &&;

  const State& state;
  const Change& change;
  // The entries of `change` that do more than scale, restart or remove.
  std::vector<SpecChange> defined;
  std::string code;  // That of the running check, which its findings get.

 private:
  absl::Status first_refusal_;
  Problems problems_;
  Problems flaws_;
  std::set<std::string> refusal_codes_;
  Admitted findings_;
  size_t warning_count_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_API_ADMISSION_REVIEW_H_
