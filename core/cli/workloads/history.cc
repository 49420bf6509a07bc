#include "core/cli/workloads/history.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/definitions/json/diff.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/text.h"
#include "core/protocol/client/apps.h"

namespace quorate::cli {
namespace {

using json::Value;

bool IsPodDefinition(const Value& definition) {
  return definition["containers"].is_array();
}

marathon::RunSpec SpecOf(const Value& definition) {
  marathon::Problems problems;  // Marathon has accepted the definition.
  const marathon::Field field(definition, problems);
  return IsPodDefinition(definition) ? marathon::ReadPod(field)
                                     : marathon::ReadApp(field);
}

Value WithMember(const Value& object, const std::string& key, Value member) {
  Value::Object members = object.members();
  members[key] = std::move(member);
  return Value(std::move(members));
}

// The part of `text` in which it first differs from `other`.
std::string Excerpt(const std::string& text, const std::string& other) {
  constexpr size_t kMaxBytes = 40;
  constexpr size_t kContextBytes = 16;
  if (text.empty()) return "(unset)";
  const size_t common = std::ranges::mismatch(text, other).in1 - text.begin();
  if (common < 2 * kContextBytes) return marathon::Abbreviate(text, kMaxBytes);
  size_t begin = common - kContextBytes;
  while ((text[begin] & 0xC0) == 0x80) ++begin;  // Within a UTF-8 character.
  return "..." + marathon::Abbreviate(text.substr(begin), kMaxBytes);
}

std::string ChangeText(const Value& before, const Value& after) {
  constexpr size_t kMaxFields = 3;
  const auto fields = marathon::ChangedFields(SpecOf(before), SpecOf(after));
  std::vector<std::string> parts;
  for (const marathon::FieldChange& field : fields) {
    if (parts.size() == kMaxFields) {
      parts.push_back(
          absl::StrCat("and ", fields.size() - kMaxFields, " more"));
      break;
    }
    if (!field.file.empty()) {
      parts.push_back("new content in " + field.file);
      continue;
    }
    if (marathon::HoldsVariables(field.path)) {
      parts.push_back(absl::StrCat(field.path, ": ",
                                   field.before.empty()  ? "added"
                                   : field.after.empty() ? "removed"
                                                         : "changed"));
      continue;
    }
    parts.push_back(absl::StrCat(field.path, ": ",
                                 Excerpt(field.before, field.after), " -> ",
                                 Excerpt(field.after, field.before)));
  }
  return parts.empty() ? "restart" : absl::StrJoin(parts, ", ");
}

}  // namespace

std::vector<std::string> HistoryLines(const Value::Array& versions) {
  Table table({{"VERSION"}, {"INSTANCES", Table::Align::kRight}, {"CHANGE"}});
  for (size_t i = 0; i < versions.size(); ++i) {
    table.Add({client::As<client::Definition>(versions[i]).version,
               absl::StrCat(SpecOf(versions[i]).instances),
               i + 1 < versions.size()
                   ? ChangeText(versions[i + 1], versions[i])
                   : "(the oldest that is kept)"});
  }
  return table.Lines();
}

Value WithInstances(const Value& definition, int64_t instances) {
  if (!IsPodDefinition(definition)) {
    return WithMember(definition, "instances", Value(instances));
  }
  return WithMember(
      definition, "scaling",
      WithMember(definition["scaling"], "instances", Value(instances)));
}

Value WithLabel(const Value& definition, const std::string& name,
                const std::string& text) {
  return WithMember(definition, "labels",
                    WithMember(definition["labels"], name, Value(text)));
}

}  // namespace quorate::cli
