#include "core/marathon/api/admission/review.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/text.h"
#include "core/protocol/client/codes.h"

namespace quorate::marathon {
namespace {

std::string WarningSentence(absl::string_view clause) {
  constexpr size_t kMaxBytes = 1000;
  std::string text = Abbreviate(clause, kMaxBytes);
  if (!text.ends_with('.') && !text.ends_with('?')) text += '.';
  return text;
}

}  // namespace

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
  refusal_codes_.insert(code);
  refusal_codes_.merge(client::CodesOf(error));
  const std::vector<Problem> problems = ProblemsOf(error);
  for (const Problem& each : problems) problems_.Add(each.path, each.error);
  if (problems.empty() && !first_refusal_.ok())
    problems_.Add("/", error.message());
  first_refusal_.Update(error);
}

void Review::Warn(const std::string& id, absl::string_view clause) {
  if (++warning_count_ > kMaxWarnings) return;
  findings_.warnings[id].push_back(WarningSentence(clause));
  findings_.warning_codes[id].push_back(code);
}

void Review::Lint(const std::string& id, absl::string_view clause) {
  if (!intent.strict) return Warn(id, clause);
  refusal_codes_.insert(code);
  flaws_.Add("/", absl::StrCat(id, ": ", WarningSentence(clause)));
}

void Review::Object(const std::string& id, absl::string_view clause) {
  if (!intent.project) return Warn(id, clause);
  Refuse(absl::FailedPreconditionError(absl::StrCat(id, ": ", clause)));
}

void Review::Announce(Consequence::Kind kind, const std::string& id,
                      absl::string_view clause) {
  if (findings_.consequences.size() < kMaxWarnings)
    findings_.consequences.push_back({kind, id, WarningSentence(clause), code});
}

absl::StatusOr<Admitted> Review::Verdict() && {
  code = "strict";
  Refuse(flaws_.ToStatus("--strict (strict=true) refuses these warnings"));
  if (first_refusal_.ok()) return std::move(findings_);
  return client::WithCodes(problems_.AttachTo(first_refusal_), refusal_codes_);
}

}  // namespace quorate::marathon
