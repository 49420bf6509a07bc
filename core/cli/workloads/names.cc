#include "core/cli/workloads/names.h"

#include <algorithm>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/base/text/table.h"
#include "core/definitions/spec/id.h"
#include "core/flags/text.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/client/jobs.h"
#include "io/status_macros.h"

namespace quorate::cli {
namespace {

std::string BareName(absl::string_view name) {
  return std::string(
      absl::StripPrefix(absl::StripPrefix(name, kJobPrefix), "/"));
}

// The names that contain `word`, or else the one that is the fewest slips away.
std::vector<std::string> SimilarNames(const std::string& word,
                                      const std::vector<std::string>& names) {
  constexpr size_t kMaxSuggestions = 5;
  const std::string bare = BareName(word);
  std::vector<std::string> similar;
  std::vector<std::string> bare_names;
  for (const std::string& name : names) {
    bare_names.push_back(BareName(name));
    if (similar.size() < kMaxSuggestions &&
        absl::StrContains(bare_names.back(), bare)) {
      similar.push_back(name);
    }
  }
  if (!similar.empty()) return similar;
  const auto near = flags::Nearest(bare, bare_names, bare.size() > 4 ? 2 : 1);
  if (!near) return {};
  return {names[std::ranges::find(bare_names, *near) - bare_names.begin()]};
}

}  // namespace

std::string Workload::Path() const {
  if (is_job()) return "/v1/scheduler/job/" + http::PercentEncode(id);
  return (is_pod() ? "/v2/pods" : "/v2/apps") + client::IdPath(id);
}

std::vector<Workload> ListWorkloads(const json::Value& apps,
                                    const json::Value& jobs) {
  std::vector<Workload> all;
  for (const json::Value& item : apps["apps"].items()) {
    const auto app = client::As<answers::AppSummary>(item);
    all.push_back(
        {app.kind() == "pod" ? Workload::Kind::kPod : Workload::Kind::kApp,
         Printable(app.id()), item});
  }
  for (const json::Value& item : jobs["jobs"].items()) {
    const auto job = client::As<client::JobSummary>(item);
    all.push_back({Workload::Kind::kJob, Printable(job.name), item});
  }
  return all;
}

bool MayBeApp(absl::string_view word) {
  return !absl::StartsWith(word, kJobPrefix);
}

bool MayBeJob(absl::string_view word) { return !absl::StrContains(word, '/'); }

absl::StatusOr<std::string> ResolveName(
    const std::string& word, const std::vector<std::string>& full_names) {
  const std::string app = marathon::ResolveId(word);
  const std::string job = kJobPrefix + BareName(word);
  const bool is_app = MayBeApp(word) && std::ranges::count(full_names, app) > 0;
  const bool is_job = MayBeJob(word) && std::ranges::count(full_names, job) > 0;
  if (is_app && is_job) {
    return absl::InvalidArgumentError(Printable(absl::StrCat(
        "'", word, "' is both an app and a job; write ", app, " or ", job)));
  }
  if (is_app || is_job) return is_app ? app : job;
  const std::vector<std::string> similar = SimilarNames(word, full_names);
  return absl::NotFoundError(Printable(absl::StrCat(
      "no app, pod or job is named '", word, "'; ",
      similar.empty() ? "'mesos apps' and 'mesos jobs' list them"
                      : absl::StrCat("did you mean ",
                                     absl::StrJoin(similar, " or "), "?"))));
}

absl::StatusOr<Workload> FindWorkload(const std::string& word,
                                      const std::vector<Workload>& workloads) {
  std::vector<std::string> names;
  names.reserve(workloads.size());
  for (const Workload& each : workloads) names.push_back(each.FullName());
  ASSIGN_OR_RETURN(const std::string name, ResolveName(word, names));
  return workloads[std::ranges::find(names, name) - names.begin()];
}

}  // namespace quorate::cli
