#include "core/cli/why_view.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"

namespace quorate::cli {
namespace {

std::string Agents(uint64_t count) {
  return absl::StrCat(count, count == 1 ? " agent" : " agents");
}

void AddReason(const client::OfferObstacle& reason,
               std::vector<std::string>& lines) {
  std::string title = absl::StrCat("  ", reason.reason);
  const uint64_t agents = reason.agents;
  if (agents > 0) absl::StrAppend(&title, ": ", Agents(agents));
  std::vector<absl::string_view> hosts;
  hosts.reserve(reason.examples.size());
  for (const client::ExampleAgent& example : reason.examples) {
    hosts.push_back(example.hostname);
  }
  if (!hosts.empty()) {
    absl::StrAppend(&title, " (", absl::StrJoin(hosts, ", "),
                    agents > hosts.size() ? ", ...)" : ")");
  }
  lines.push_back(title);
  lines.push_back(absl::StrCat("    ", reason.message));
  for (const client::OfferHolder& holder : reason.holders) {
    lines.push_back(absl::StrCat("    held by ", holder.name, " (", holder.id,
                                 ") on ", Agents(holder.agents)));
  }
}

}  // namespace

std::vector<std::string> WhyLines(const client::OfferReport& report) {
  std::vector<std::string> lines = {
      absl::StrCat("framework ", report.name, " (", report.framework_id, ")")};
  if (report.roles.empty()) {
    lines.emplace_back(report.summary);
  }
  for (const client::RoleObstacles& role : report.roles) {
    lines.push_back(absl::StrCat("role ", role.role));
    for (const client::OfferObstacle& reason : role.reasons) {
      AddReason(reason, lines);
    }
  }
  if (const uint64_t omitted = report.roles_omitted; omitted > 0) {
    lines.push_back(
        absl::StrCat(omitted, " more roles; select one with --role=ROLE"));
  }
  for (std::string& line : lines) line = Printable(line);
  return lines;
}

}  // namespace quorate::cli
