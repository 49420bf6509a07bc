#include "core/cli/status/network.h"

#include "absl/strings/str_cat.h"
#include "core/base/text/table.h"
#include "core/protocol/client/refusal.h"

namespace quorate::cli {

void AddNetwork(
    const absl::StatusOr<client::Answer<client::NetworkReport>>& report,
    std::vector<Part>& parts) {
  constexpr size_t kMaxShown = 8;
  if (absl::IsNotFound(report.status())) return;  // The original Mesos.
  if (client::IsDenied(report.status())) return;  // A team's member.
  if (!report.ok()) {
    return parts.back().details.push_back("the network is not shown: " +
                                          Printable(report.status().message()));
  }
  if (report->range.empty() && report->problems.empty() &&
      report->warnings.empty())
    return;
  Part part{"network",
            report->problems.empty() ? Health::kHealthy : Health::kDegraded,
            "off"};
  if (!report->range.empty()) {
    part.summary = absl::StrCat(
        Printable(report->range), report->encrypted ? ", encrypted, " : ", ",
        "subnets: ", report->subnets.size(), ", apps: ", report->services,
        report->encrypted ? "" : "; not encrypted");
  }
  for (const Lines* lines : {&report->problems, &report->warnings}) {
    for (const std::string& line : *lines)
      part.details.push_back(Printable(line));
  }
  if (const size_t count = part.details.size(); count > kMaxShown) {
    part.details.resize(kMaxShown);
    part.details.push_back(
        absl::StrCat("the master's /network lists all ", count));
  }
  parts.push_back(std::move(part));
}

}  // namespace quorate::cli
