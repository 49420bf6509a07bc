#include "core/cli/workloads/history.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/base/text/terminal.h"
#include "core/cli/deploy/lines.h"
#include "core/definitions/json/diff.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/service_keys.h"
#include "core/definitions/json/text.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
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

// The value of a key is a text, which needs no quotes.
std::string ShownValue(const std::string& path, const std::string& json_text) {
  if (path.starts_with('/') || json_text.empty()) return json_text;
  return std::string(json::Parse(json_text).value().AsString());
}

// "web:42". An image without a tag, such as a built one, has only its digest.
std::string ImageTag(absl::string_view image) {
  constexpr size_t kShownDigits = 12;
  const std::string name = ShortImageName(image);
  if (absl::StrContains(name, ':') || !absl::StrContains(image, '@'))
    return name;
  return absl::StrCat(name, "@",
                      image.substr(image.rfind(':') + 1, kShownDigits));
}

std::string ChangeText(const Value& before, const Value& after) {
  constexpr size_t kMaxFields = 3;
  const auto fields = marathon::ChangedKeys(SpecOf(before), SpecOf(after));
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
    // The image has its own column.
    if (field.path == "image" || field.before == field.after) {
      parts.push_back(field.path);
      continue;
    }
    if (marathon::HoldsVariables(field.path)) {
      parts.push_back(absl::StrCat(field.path, ": ",
                                   field.before.empty()  ? "added"
                                   : field.after.empty() ? "removed"
                                                         : "changed"));
      continue;
    }
    const std::string from = ShownValue(field.path, field.before);
    const std::string to = ShownValue(field.path, field.after);
    parts.push_back(absl::StrCat(field.path, ": ", Excerpt(from, to), " -> ",
                                 Excerpt(to, from)));
  }
  return parts.empty() ? "restart" : absl::StrJoin(parts, ", ");
}

std::string StateText(bool is_current, absl::string_view failure) {
  return absl::StrCat(is_current ? "current" : "",
                      is_current && !failure.empty() ? ", " : "", failure);
}

// The revision that the definition of this version has introduced, if any.
const answers::Revision& RevisionMadeBy(const Value& definition,
                                        const answers::RevisionList& list) {
  for (const answers::AppRevisions& app : list.apps()) {
    for (const answers::Revision& each : app.revisions()) {
      if (app.id() == definition["id"].AsString() &&
          each.revision() == definition["version"].AsString())
        return each;
    }
  }
  return answers::Revision::default_instance();
}

struct ProjectRow {
  std::string version, time, user, commit, state, change;
  std::set<std::string> images;
  std::string message;
};

ProjectRow RowOfVersion(const answers::ProjectVersion& version,
                        bool is_current) {
  ProjectRow row = {.version = absl::StrCat(version.version()),
                    .time = version.time(),
                    .user = version.user(),
                    .commit = version.commit().substr(0, 12),
                    .state = StateText(
                        is_current, version.interrupted() ? "interrupted" : ""),
                    .message = version.message().empty() ? version.subject()
                                                         : version.message()};
  if (version.previous() != 0)
    row.change = absl::StrCat("from ", version.previous(), ": ",
                              absl::StrJoin(version.changed(), ", "));
  for (const answers::TextEntry& image : version.images()) {
    if (version.previous() == 0 ||
        std::ranges::count(version.changed(), image.key()) > 0)
      row.images.insert(ImageTag(image.value()));
  }
  return row;
}

// The revisions of one deployment share their id, which is its time.
std::map<std::string, ProjectRow> RowsOfFailures(
    const answers::Project& project, const answers::RevisionList& list) {
  std::set<std::pair<std::string, std::string>> listed;
  for (const answers::ProjectVersion& version : project.versions()) {
    for (const answers::TextEntry& each : version.revisions())
      listed.emplace(each.key(), each.value());
  }
  const std::string oldest =
      project.versions().empty() ? "" : project.versions().rbegin()->time();
  std::map<std::string, ProjectRow> rows;
  for (const answers::AppRevisions& app : list.apps()) {
    for (const answers::Revision& each : app.revisions()) {
      if (each.outcome() != "failed" || each.revision() < oldest ||
          listed.contains({app.id(), each.revision()}))
        continue;
      ProjectRow& row = rows.try_emplace(each.revision(),
                                         ProjectRow{.time = each.revision(),
                                                    .user = each.user(),
                                                    .state = "failed",
                                                    .message = each.message()})
                            .first->second;
      absl::StrAppend(&row.change, row.change.empty() ? "" : ", ", app.id());
      if (!each.image().empty()) row.images.insert(ImageTag(each.image()));
    }
  }
  return rows;
}

void AddPrintable(std::vector<std::string> cells, Table& table) {
  for (std::string& cell : cells) cell = Printable(cell);
  table.Add(std::move(cells));
}

Value ValueOfChange(const marathon::FieldChange& change) {
  Value::Object field = {{"path", Value(change.path)}};
  if (!change.file.empty()) field["file"] = Value(change.file);
  if (!change.before.empty())
    field["before"] = json::Parse(change.before).value();
  if (!change.after.empty()) field["after"] = json::Parse(change.after).value();
  return Value(std::move(field));
}

}  // namespace

std::vector<std::string> HistoryLines(const Value::Array& versions,
                                      const answers::RevisionList& revisions) {
  Table table({{"VERSION"},
               {"INSTANCES", Table::Align::kRight},
               {"CHANGE"},
               {"STATE"},
               {"IMAGE"},
               {"USER"},
               {"MESSAGE"}});
  for (size_t i = 0; i < versions.size(); ++i) {
    const answers::Revision& revision = RevisionMadeBy(versions[i], revisions);
    AddPrintable(
        {client::As<client::Definition>(versions[i]).version,
         absl::StrCat(SpecOf(versions[i]).instances),
         i + 1 < versions.size() ? ChangeText(versions[i + 1], versions[i])
                                 : "(the oldest that is kept)",
         StateText(i == 0, revision.outcome() == "failed" ? "failed" : ""),
         ImageTag(versions[i]["container"]["docker"]["image"].AsString()),
         revision.user(), revision.message()},
        table);
  }
  return table.Lines();
}

std::vector<std::string> ProjectHistoryLines(
    const answers::Project& project, const answers::RevisionList& revisions) {
  std::vector<ProjectRow> rows;
  for (const answers::ProjectVersion& each : project.versions())
    rows.push_back(RowOfVersion(each, each.version() == project.version()));
  // Marathon's timestamps are ordered like their texts.
  for (const auto& [time, failure] : RowsOfFailures(project, revisions))
    rows.insert(
        std::ranges::find_if(
            rows, [&](const ProjectRow& row) { return row.time < time; }),
        failure);
  Table table({{"VERSION", Table::Align::kRight},
               {"TIME"},
               {"USER"},
               {"COMMIT"},
               {"STATE"},
               {"CHANGE"},
               {"IMAGES"},
               {"MESSAGE"}});
  for (const ProjectRow& row : rows) {
    AddPrintable(
        {row.version, row.time, row.user, row.commit, row.state, row.change,
         SomeOf({row.images.begin(), row.images.end()}), row.message},
        table);
  }
  return table.Lines();
}

Value CompareDefinitions(const Value::Array& before,
                         const Value::Array& after) {
  std::map<std::string, std::pair<Value, Value>> by_id;
  for (const Value& each : before)
    by_id[std::string(each["id"].AsString())].first = each;
  for (const Value& each : after)
    by_id[std::string(each["id"].AsString())].second = each;
  Value::Array changes;
  for (const auto& [id, sides] : by_id) {
    const auto& [from, to] = sides;
    const std::string kind = from.is_null() ? "create"
                             : to.is_null() ? "delete"
                                            : "update";
    Value::Array keys;
    if (kind == "update") {
      for (const auto& change : marathon::ChangedKeys(SpecOf(from), SpecOf(to)))
        keys.push_back(ValueOfChange(change));
      if (keys.empty()) continue;
    }
    changes.emplace_back(Value::Object{{"id", Value(id)},
                                       {"change", Value(kind)},
                                       {"keys", Value(std::move(keys))}});
  }
  return Value(std::move(changes));
}

std::vector<std::string> ComparisonLines(const Value& changes) {
  client::DryRun plan;
  for (const Value& each : changes.items())
    plan.changes.push_back(client::As<client::Change>(each));
  return ChangeLines(plan);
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
