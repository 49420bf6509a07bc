#include "core/cli/migration/rehearsal.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/chronos/job/job_reader.h"
#include "core/definitions/requests/group_edits.h"
#include "core/definitions/requests/spec_edits.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/problem.h"

namespace quorate::migration {

Rehearsal::Rehearsal(marathon::SpecRules rules, double now)
    : rules_(std::move(rules)),
      now_ms_(static_cast<int64_t>(std::clamp(now, 0.0, 1e10) * 1000)) {}

marathon::EditContext Rehearsal::Context() const {
  return {.catalog = catalog_, .rules = rules_};
}

absl::Status Rehearsal::Apply(const absl::StatusOr<marathon::Change>& change) {
  if (change.ok()) catalog_.Apply(*change);
  std::vector<std::string> problems;
  for (const marathon::Problem& each : marathon::ProblemsOf(change.status())) {
    problems.push_back(absl::StrCat(each.path, ": ", each.error));
  }
  if (problems.empty()) return change.status();
  return absl::InvalidArgumentError(absl::StrJoin(problems, "; "));
}

absl::Status Rehearsal::AddGroup(const json::Value& group) {
  return Apply(marathon::CreateGroup(Context(), marathon::kRootId, group));
}

absl::Status Rehearsal::AddApp(const json::Value& app) {
  return Apply(marathon::CreateApp(Context(), app));
}

absl::Status Rehearsal::AddPod(const json::Value& pod) {
  return Apply(marathon::CreatePod(Context(), pod));
}

absl::StatusOr<chronos::JobDefinition> Rehearsal::AddJob(
    const json::Value& job) {
  absl::StatusOr<chronos::JobDefinition> read =
      chronos::ReadJob(json::ToText(job), {}, now_ms_);
  if (!read.ok()) return read;
  for (const std::string& parent : read->parents()) {
    if (jobs_.contains(parent)) continue;
    return absl::InvalidArgumentError(
        absl::StrCat("its parent '", parent, "' is missing or refused"));
  }
  jobs_.insert(read->name());
  return read;
}

}  // namespace quorate::migration
