#include "core/cli/status/problems.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli {

ProblemSummary SummarizeProblems(
    const absl::StatusOr<client::Answer<client::ProblemList>>& list,
    io::WallTime now, bool apps_count, std::vector<Part>& parts) {
  constexpr size_t kMaxShown = 30;
  constexpr char kUnknown[] = "problems   unknown      ";
  if (!list.ok()) {
    return {
        client::IsDenied(list.status()) ? Health::kHealthy : Health::kDegraded,
        {kUnknown + Printable(list.status().message())}};
  }
  const size_t count = list->problems.size();
  ProblemSummary summary{
      list->unknown.size() > list->older ? Health::kDegraded : Health::kHealthy,
      {"problems   " + (count > 0               ? absl::StrCat(count)
                        : list->unknown.empty() ? "none"
                                                : "unknown")}};
  bool has_failed_app = false;
  for (const client::ListedProblem& each : list->problems) {
    const bool of_user =
        each.subject.starts_with("app:") || each.subject.starts_with("job:");
    // A notice can last for months, and must not hold up an upgrade.
    const bool is_notice =
        each.kind == "certificate_expiring" || each.kind == "token_expiring";
    if (!of_user && !is_notice) summary.health = Health::kDegraded;
    has_failed_app |= of_user && apps_count && each.severity == "critical";
    if (summary.lines.size() > kMaxShown) continue;
    const std::string text =
        Printable(absl::StrCat(each.summary, "; ", each.remedy));
    for (Part& part : parts) std::erase(part.details, text);
    const io::Duration age =
        now - io::WallTime(std::chrono::seconds(each.since));
    summary.lines.push_back(
        absl::StrCat("    ", Printable(each.severity), " for ",
                     TextOf(std::max(age, io::Duration())), ": ", text));
  }
  if (count > kMaxShown)
    summary.lines.push_back("    'mesos status --json' lists all");
  for (const std::string& each : list->unknown)
    summary.lines.push_back("    unknown: " + Printable(each));
  if (has_failed_app && summary.health == Health::kHealthy &&
      WorstHealth(parts) == Health::kHealthy)
    summary.lines.push_back(
        "    only apps fail; 'mesos status --ignore_apps' checks the servers "
        "alone");
  if (has_failed_app) summary.health = Health::kDegraded;
  return summary;
}

void AddTrial(const json::Value& trial, std::vector<Part>& parts,
              const std::set<std::string>& started) {
  constexpr size_t kMaxApps = 20;
  if (trial.is_null()) return;
  Part part{"trial", Health::kHealthy,
            "a separate copy of a cluster, which only reads its repositories"};
  size_t apps = 0;
  for (size_t i = 0; i < trial["pauses"].items().size(); ++i) {
    const std::string id(trial["ids"][i].AsString());
    if (!id.empty() && (started.contains(id) || ++apps > kMaxApps)) continue;
    part.details.push_back(absl::StrCat("  ", trial["pauses"][i].AsString()));
  }
  if (apps > kMaxApps)
    part.details.push_back(
        absl::StrCat("  ", apps - kMaxApps, " more projects and apps"));
  if (!part.details.empty())
    part.details.insert(part.details.begin(),
                        "what the restore has paused, and how to start it:");
  parts.insert(parts.begin(), std::move(part));
}

void AddCrowdedApps(const std::vector<std::string>& crowded, Part& part) {
  const size_t count = crowded.size();
  if (count == 0) return;
  part.details.push_back(
      absl::StrCat("all replicas share one host: ", crowded[0],
                   count > 1 ? absl::StrCat(" and ", count - 1, " more") : "",
                   "; 'mesos rebalance' spreads them"));
}

}  // namespace quorate::cli
