#include "core/definitions/json/diff.h"

#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/json/value.h"
#include "core/definitions/json/text.h"
#include "core/definitions/json/write.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/problem.h"

namespace quorate::marathon {
namespace {

using json::Value;

std::string TextOrEmpty(const Value& value) {
  return value.is_null() ? "" : ToText(value);
}

void Compare(const Value& before, const Value& after, const std::string& path,
             std::vector<FieldChange>& changes) {
  if (path == "/version") return;
  std::set<std::string> keys;
  for (const Value* side : {&before, &after}) {
    for (const auto& [key, member] : side->members()) keys.insert(key);
  }
  const auto has_members_only = [](const Value& value) {
    return value.is_object() || value.is_null();
  };
  if (!keys.empty() && has_members_only(before) && has_members_only(after)) {
    for (const std::string& key : keys) {
      Compare(before[key], after[key], absl::StrCat(path, "/", key), changes);
    }
  } else if (before.is_array() && after.is_array() &&
             before.items().size() == after.items().size()) {
    for (size_t i = 0; i < before.items().size(); ++i) {
      Compare(before[i], after[i], ItemPath(path, i), changes);
    }
  } else {
    FieldChange change{path, TextOrEmpty(before), TextOrEmpty(after)};
    if (change.before != change.after) changes.push_back(std::move(change));
  }
}

}  // namespace

// Containers that were added or removed count as one field, with all they have.
bool HoldsVariables(absl::string_view path) {
  if (path == "/containers") return true;
  if (absl::StartsWith(path, "/containers("))
    path.remove_prefix(path.find(')') + 1);
  absl::ConsumePrefix(&path, "/");
  const absl::string_view key = path.substr(0, path.find_first_of("/(."));
  return key == "env" || key == "environment" ||
         key == "environmentVariables" || key == "post_start";
}

std::vector<FieldChange> ChangedFields(const RunSpec& before,
                                       const RunSpec& after) {
  std::vector<FieldChange> changes;
  Compare(json::Parse(SpecToJson(before)).value(),
          json::Parse(SpecToJson(after)).value(), "", changes);
  for (const auto& [old_digest, path] : UploadsOf(before)) {
    for (FieldChange& change : changes) {
      if (change.before != ToText(Value(old_digest))) continue;
      for (const auto& [digest, new_path] : UploadsOf(after)) {
        if (new_path == path && change.after == ToText(Value(digest)))
          change.file = path;
      }
    }
  }
  return changes;
}

}  // namespace quorate::marathon
