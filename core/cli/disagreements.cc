#include "core/cli/disagreements.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"

namespace quorate::cli {
namespace {

using Clusters = std::map<std::string, std::vector<StatusReport>>;

Problem SeveralClusters(const Clusters& clusters) {
  std::vector<std::string> parts;
  for (const auto& [id, reports] : clusters) {
    const std::string masters = absl::StrJoin(
        reports, ", ", [](std::string* out, const StatusReport& one) {
          absl::StrAppend(out, one.master.ToString(),
                          Leads(one) ? " (leads)" : "");
        });
    parts.push_back(absl::StrCat(masters, " of ", id));
  }
  return {"critical", "several clusters", "",
          absl::StrCat("these masters are of ", clusters.size(),
                       " clusters: ", absl::StrJoin(parts, "; ")),
          "list only one cluster's masters in --master; to merge them, give "
          "all masters the same complete --masters (or --zk), and give the "
          "joining ones an empty --work_dir"};
}

std::string EpochOf(const StatusReport& leader) {
  return absl::StrCat(leader.Decoded().epoch);
}

// `other` leads as well, in the same cluster.
Problem SecondLeader(const StatusReport& newest, const StatusReport& other) {
  const std::string master = other.master.ToString();
  if (TermOf(other) < TermOf(newest)) {
    return {"warning", "former leader", master,
            absl::StrCat("led in epoch ", EpochOf(other),
                         ", and has yet to find out that ",
                         newest.master.ToString(), " leads, in epoch ",
                         EpochOf(newest)),
            "wait a few seconds; if this persists, stop that master and check "
            "its connection to the others"};
  }
  return {"critical", "two leaders", master,
          absl::StrCat("leads in epoch ", EpochOf(other), ", and so does ",
                       newest.master.ToString()),
          "stop one of them, and keep the logs and work directories of both "
          "for a bug report"};
}

void AddLeaders(const std::vector<StatusReport>& reports,
                std::vector<Problem>* problems) {
  const StatusReport* newest = LeaderOf(reports);
  for (const StatusReport& one : reports) {
    if (!Leads(one) || &one == newest) continue;
    problems->push_back(SecondLeader(*newest, one));
  }
}

}  // namespace

Clusters ByCluster(const std::vector<StatusReport>& reports) {
  Clusters clusters;
  for (const StatusReport& one : reports) {
    const std::string id = one.Decoded().cluster_id;
    if (!id.empty()) clusters[id].push_back(one);
  }
  return clusters;
}

std::vector<Problem> DisagreementsOf(const std::vector<StatusReport>& reports) {
  std::vector<Problem> problems;
  const Clusters clusters = ByCluster(reports);
  if (clusters.size() > 1) problems.push_back(SeveralClusters(clusters));
  for (const auto& cluster : clusters) AddLeaders(cluster.second, &problems);
  std::stable_sort(problems.begin(), problems.end(),
                   [](const Problem& a, const Problem& b) {
                     return a.severity < b.severity;
                   });
  return problems;
}

bool IsCritical(const std::vector<Problem>& problems) {
  return std::any_of(problems.begin(), problems.end(), [](const Problem& one) {
    return one.severity == "critical";
  });
}

std::vector<std::string> LinesOf(const Problem& problem) {
  const std::string subject =
      problem.master.empty() ? "" : absl::StrCat(problem.master, " ");
  return {
      Printable(absl::StrCat(problem.severity, ": ", subject, problem.what)),
      Printable(absl::StrCat("  -> ", problem.remedy))};
}

void WriteProblem(const Problem& problem, json::JsonWriter& writer) {
  writer.StartObject();
  writer.Key("severity").String(problem.severity);
  writer.Key("kind").String(problem.kind);
  writer.Key("master").String(problem.master);
  writer.Key("what").String(problem.what);
  writer.Key("remedy").String(problem.remedy);
  writer.EndObject();
}

}  // namespace quorate::cli
