#include "core/cli/migration/check/report.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/base/text/text.h"

namespace quorate::migration {
namespace {

constexpr size_t kMaxObjectsNamed = 8;

std::string Heading(const std::vector<const Finding*>& alike) {
  std::string text = alike[0]->blocks ? "BLOCKER" : "warning";
  for (size_t i = 0; i < std::min(alike.size(), kMaxObjectsNamed); ++i) {
    absl::StrAppend(&text, i == 0 ? "  " : ", ", alike[i]->object);
  }
  if (alike.size() > kMaxObjectsNamed) {
    absl::StrAppend(&text, " and ", alike.size() - kMaxObjectsNamed,
                    " more, which --json lists");
  }
  return text;
}

}  // namespace

std::vector<std::string> FindingsAsLines(const std::vector<Finding>& findings) {
  std::vector<std::vector<const Finding*>> paragraphs;
  std::map<std::tuple<bool, absl::string_view, absl::string_view>, size_t>
      index;
  for (const Finding& finding : findings) {
    const auto [entry, is_new] = index.try_emplace(
        {finding.blocks, finding.reason, finding.remedy}, paragraphs.size());
    if (is_new) paragraphs.emplace_back();
    paragraphs[entry->second].push_back(&finding);
  }
  std::vector<std::string> lines;
  for (const std::vector<const Finding*>& alike : paragraphs) {
    lines.push_back(text::Escaped(Heading(alike)));
    lines.push_back("  reason: " + text::Escaped(alike[0]->reason));
    lines.push_back("  remedy: " + text::Escaped(alike[0]->remedy));
    lines.emplace_back();
  }
  const auto blockers = std::ranges::count_if(findings, &Finding::blocks);
  lines.push_back(absl::StrCat(
      "blockers: ", blockers, ", warnings: ", std::ssize(findings) - blockers));
  return lines;
}

std::string FindingsAsJson(const std::vector<Finding>& findings) {
  std::string text;
  json::JsonWriter writer(&text);
  writer.StartObject();
  for (const bool blocks : {true, false}) {
    writer.Key(blocks ? "blockers" : "warnings").StartArray();
    for (const Finding& finding : findings) {
      if (finding.blocks != blocks) continue;
      writer.StartObject().Key("object").String(finding.object);
      writer.Key("reason").String(finding.reason);
      writer.Key("remedy").String(finding.remedy).EndObject();
    }
    writer.EndArray();
  }
  writer.EndObject();
  return text;
}

}  // namespace quorate::migration
