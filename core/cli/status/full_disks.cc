#include "core/cli/status/full_disks.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"

namespace quorate::cli {

Lines FullDiskLines(const DrainAnswer& report) {
  // A master without the route knows of no full disks.
  if (absl::IsNotFound(report.status())) return {};
  if (!report.ok()) {
    return {"full disks are not shown: " +
            Printable(report.status().message())};
  }
  Lines lines;
  for (const client::FullDisk& disk : report->full_disks) {
    const std::string remedy =
        disk.task_id.empty()
            ? "make space"
            : absl::StrCat("task ", disk.task_id, " uses ", disk.task_usage,
                           "; stop it or make space");
    lines.push_back(Printable(absl::StrCat("disk full on ", disk.hostname, ": ",
                                           disk.shortage, "; ", remedy)));
  }
  return lines;
}

void AddFullDisks(const DrainAnswer& report, Part& agents) {
  constexpr size_t kMaxShown = 5;
  Lines lines = FullDiskLines(report);
  if (const size_t count = lines.size(); count > kMaxShown) {
    lines.resize(kMaxShown);
    lines.push_back(
        absl::StrCat("'mesos agents' lists all ", count, " full disks"));
  }
  agents.details.insert(agents.details.end(), lines.begin(), lines.end());
  if (report.ok() && !lines.empty())
    agents.health = std::max(agents.health, Health::kDegraded);
}

}  // namespace quorate::cli
