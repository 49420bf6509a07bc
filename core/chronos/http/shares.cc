#include "core/chronos/http/shares.h"

#include <algorithm>

#include "core/chronos/engine/job_editor.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"

namespace quorate::chronos {

absl::Status CheckShares(const rights::Caller& caller, const JobTable& table,
                         const JobDefinition& job) {
  constexpr char kRemedy[] = "delete unused jobs first";
  const Job* const old = table.Find(job.name());
  RETURN_IF_ERROR(caller.CheckShare(
      {job.name()}, {"jobs", JobEditor::kMaxJobs, kRemedy}, table.jobs().size(),
      old == nullptr ? 1 : 0, [&](const rights::Team& team) {
        return std::ranges::count_if(table.jobs(), [&](const auto& entry) {
          return team.Owns(entry.first);
        });
      }));
  const absl::StatusOr<Constraints> compiled = Constraints::Compile(job);
  RETURN_IF_ERROR(compiled.status());
  const size_t size = SizeOf(job, *compiled);
  const size_t growth = size - std::min(size, old == nullptr ? 0 : old->bytes);
  return caller.CheckShare(
      {job.name()}, {"bytes of jobs", kMaxBytesOfAllJobs, kRemedy},
      table.bytes(), growth, [&](const rights::Team& team) {
        size_t bytes = 0;
        for (const auto& [name, each] : table.jobs()) {
          if (team.Owns(name)) bytes += each.bytes;
        }
        return bytes;
      });
}

absl::Status CheckRunShare(const rights::Caller& caller, const JobTable& table,
                           const Job& job) {
  if (job.open_runs.empty() || caller.MayAll(rights::Right::kAdminister)) {
    return absl::OkStatus();
  }
  const auto count = [&](const rights::Team* team) {
    size_t runs = 0;
    for (const auto& [name, each] : table.jobs()) {
      if (each.open_runs.size() > 1 && (!team || team->Owns(name))) {
        runs += each.open_runs.size() - 1;
      }
    }
    return runs;
  };
  return caller.CheckShare(
      {job.name()},
      {"unfinished runs", kMaxFurtherRuns, "wait for some, or kill them"},
      count(nullptr), 1,
      [&](const rights::Team& team) { return count(&team); });
}

}  // namespace quorate::chronos
