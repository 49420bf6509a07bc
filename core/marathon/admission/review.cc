#include "core/marathon/admission/review.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/json/text.h"

namespace quorate::marathon {

Review::Review(const Applicant& applicant, const Change& change)
    : Applicant(applicant), state(engine.state()), change(change) {
  for (const auto& [id, entry] : change.specs) {
    if (entry.after &&
        (!entry.before || ConfigDiffers(*entry.before, *entry.after)))
      defined.push_back(entry);
  }
}

void Review::Refuse(const absl::Status& error) {
  if (error.ok() || error == first_refusal_) return;
  const std::vector<Problem> problems = ProblemsOf(error);
  for (const Problem& each : problems) problems_.Add(each.path, each.error);
  if (problems.empty() && !first_refusal_.ok())
    problems_.Add("/", error.message());
  first_refusal_.Update(error);
}

void Review::Warn(const std::string& id, absl::string_view clause) {
  constexpr size_t kMaxBytes = 1000;
  if (++warning_count_ > kMaxWarnings) return;
  std::string& text = warnings_[id].emplace_back(Abbreviate(clause, kMaxBytes));
  if (!text.ends_with('.') && !text.ends_with('?')) text += '.';
}

void Review::Object(const std::string& id, absl::string_view clause) {
  if (!intent.project) return Warn(id, clause);
  Refuse(absl::FailedPreconditionError(absl::StrCat(id, ": ", clause)));
}

absl::StatusOr<SentencesById> Review::Verdict() && {
  if (intent.strict) {
    Problems all;
    for (const auto& [id, sentences] : warnings_) {
      for (const std::string& each : sentences)
        all.Add("/", absl::StrCat(id, ": ", each));
    }
    Refuse(
        all.ToStatus("--strict (strict=true) refuses a change with warnings"));
  }
  if (first_refusal_.ok()) return std::move(warnings_);
  return problems_.AttachTo(first_refusal_);
}

}  // namespace quorate::marathon
