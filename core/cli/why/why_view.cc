#include "core/cli/why/why_view.h"

#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/table.h"

namespace quorate::cli {
namespace {

std::string Agents(uint64_t count) {
  return absl::StrCat(count, count == 1 ? " agent" : " agents");
}

void AddReason(const json::Value& reason, std::vector<std::string>& lines) {
  std::string title = absl::StrCat("  ", reason["reason"].AsString());
  const uint64_t agents = reason["agents"].AsUint();
  if (agents > 0) absl::StrAppend(&title, ": ", Agents(agents));
  std::vector<absl::string_view> hosts;
  for (const json::Value& example : reason["examples"].items()) {
    hosts.push_back(example["hostname"].AsString());
  }
  if (!hosts.empty()) {
    absl::StrAppend(&title, " (", absl::StrJoin(hosts, ", "),
                    agents > hosts.size() ? ", ...)" : ")");
  }
  lines.push_back(title);
  lines.push_back(absl::StrCat("    ", reason["message"].AsString()));
  for (const json::Value& holder : reason["frameworks"].items()) {
    lines.push_back(absl::StrCat("    held by ", holder["name"].AsString(),
                                 " (", holder["id"].AsString(), ") on ",
                                 Agents(holder["agents"].AsUint())));
  }
}

}  // namespace

std::vector<std::string> WhyLines(const json::Value& report) {
  std::vector<std::string> lines = {
      absl::StrCat("framework ", report["name"].AsString(), " (",
                   report["framework_id"].AsString(), ")")};
  if (report["roles"].items().empty()) {
    lines.emplace_back(report["summary"].AsString());
  }
  for (const json::Value& role : report["roles"].items()) {
    lines.push_back(absl::StrCat("role ", role["role"].AsString()));
    for (const json::Value& reason : role["reasons"].items()) {
      AddReason(reason, lines);
    }
  }
  if (const uint64_t omitted = report["roles_omitted"].AsUint(); omitted > 0) {
    lines.push_back(
        absl::StrCat(omitted, " more roles; select one with --role=ROLE"));
  }
  for (std::string& line : lines) line = Printable(line);
  return lines;
}

}  // namespace quorate::cli
