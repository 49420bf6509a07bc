#include "core/cli/deploy/lines.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/definitions/json/diff.h"
#include "core/definitions/json/text.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli {
namespace {

using json::Value;

// A key of a Compose file has a text, and a path has JSON.
std::string FieldValue(const std::string& path, const Value& value) {
  constexpr size_t kMaxBytes = 200;
  if (value.is_null()) return "(unset)";
  return Printable(
      marathon::Abbreviate(!path.starts_with('/') && value.is_string()
                               ? std::string(value.AsString())
                               : marathon::ToText(value),
                           kMaxBytes));
}

std::vector<std::string> WarningsAbout(const std::string& id,
                                       std::vector<std::string> warnings) {
  for (std::string& line : warnings)
    line = Printable(absl::StrCat("warning: ", id, ": ", line));
  return warnings;
}

// Empty if the app has no check, or only that of an image without one.
std::string HealthyCountText(const answers::AppSummary& app) {
  const int64_t passed = app.healthy() - app.unchecked();
  return !app.has_health_checks() || (app.unchecked() > 0 && passed <= 0)
             ? ""
             : absl::StrCat(passed);
}

std::string NoteOf(const answers::AppSummary& app) {
  std::string note = Printable(app.reason());
  const size_t count = app.warnings().size();
  if (count == 0) return note;
  return absl::StrCat(count, count == 1 ? " warning" : " warnings", " below",
                      note.empty() ? "" : "; ", note);
}

}  // namespace

std::vector<std::string> AppsLines(const answers::AppList& answer) {
  constexpr auto kRight = Table::Align::kRight;
  Table table({{"ID"},
               {"KIND"},
               {"STATUS"},
               {"RUNNING", kRight},
               {"HEALTHY", kRight},
               {"NOTE"}});
  for (const answers::AppSummary& app : answer.apps()) {
    table.Add({Printable(app.id()), Printable(app.kind()),
               Printable(app.status()),
               app.status().empty()
                   ? "?"
                   : absl::StrCat(app.running(), "/", app.instances()),
               HealthyCountText(app), NoteOf(app)});
  }
  std::vector<std::string> lines = table.Lines();
  for (const answers::AppSummary& app : answer.apps()) {
    for (std::string& line : WarningLines(app))
      lines.push_back(std::move(line));
  }
  return lines;
}

std::vector<std::string> WarningLines(const answers::AppSummary& app) {
  return WarningsAbout(app.id(), answers::ToVector(app.warnings()));
}

std::vector<std::string> WarningLines(const client::Change& change) {
  std::vector<std::string> lines = WarningsAbout(change.id, change.warnings);
  if (change.DestroysVolumes()) {
    lines.push_back(absl::StrCat("warning: ", Printable(change.id),
                                 ": deleting it destroys its persistent "
                                 "volumes, because this Marathon keeps none"));
  } else if (change.resident && change.kind == "delete") {
    const std::string id = Printable(change.id);
    lines.push_back(absl::StrCat(
        "warning: ", id, ": its persistent volumes are kept for ",
        TextOf(io::Duration(
            std::chrono::seconds(change.volume_retention_seconds))),
        "; ", problems::Advice(problems::Remedy::kUndeleteApp, id),
        " brings it back"));
  }
  return lines;
}

std::vector<std::string> JoinWarnings(const std::vector<std::string>& lines) {
  const std::string prefix = "warning: ";
  std::vector<std::string> joined;
  std::map<std::string, size_t> by_text;
  for (const std::string& line : lines) {
    const size_t end = line.find(": ", prefix.size());
    if (!line.starts_with(prefix + "/") || end == line.npos) {
      joined.push_back(line);
      continue;
    }
    const auto [known, is_new] =
        by_text.emplace(line.substr(end), joined.size());
    if (is_new) {
      joined.push_back(line);
      continue;
    }
    std::string& first = joined[known->second];
    first.insert(first.size() - known->first.size(),
                 ", " + line.substr(prefix.size(), end - prefix.size()));
  }
  return joined;
}

std::string FieldChangeLine(const client::FieldChange& field) {
  if (!field.file.empty()) return "  new content in " + Printable(field.file);
  if (field.before.is_null() && field.after.is_null())
    return "  " + Printable(field.path);
  if (marathon::HoldsVariables(field.path))
    return absl::StrCat("  ", Printable(field.path), ": ",
                        field.before.is_null()  ? "added"
                        : field.after.is_null() ? "removed"
                                                : "changed");
  return absl::StrCat("  ", Printable(field.path), ": ",
                      FieldValue(field.path, field.before), " -> ",
                      FieldValue(field.path, field.after));
}

std::vector<std::string> ChangeLines(const client::DryRun& dry_run) {
  std::vector<std::string> lines;
  for (const client::Change& group : dry_run.groups) {
    lines.push_back(
        absl::StrCat(Printable(group.kind), " group ", Printable(group.id)));
  }
  for (const client::Change& change : dry_run.changes) {
    const std::string kind = Printable(change.kind);
    const bool updates =
        kind == "restart" ||
        std::ranges::any_of(change.fields, [](const auto& field) {
          return !field.path.ends_with("/instances");
        });
    lines.push_back(
        absl::StrCat(updates ? "update" : kind, " ", Printable(change.id),
                     kind == "restart" ? " (replaces all instances)" : "",
                     kind == "scale" ? " (no restart)" : ""));
    for (const client::FieldChange& field :
         change.keys.empty() ? change.fields : change.keys) {
      lines.push_back(FieldChangeLine(field));
    }
  }
  return lines;
}

std::vector<std::string> StopLines(const client::DryRun& dry_run,
                                   bool is_of_file) {
  std::vector<std::string> lines;
  for (const std::string& id : dry_run.left_stopped) {
    lines.push_back(Printable(absl::StrCat(
        "note: ", id, " stays stopped; ",
        problems::Advice(problems::Remedy::kStartProject, id), " starts it")));
  }
  std::vector<std::string> started;
  for (const client::Change& change : dry_run.changes) {
    if (std::ranges::any_of(change.keys, [](const client::FieldChange& key) {
          return key.path == "replicas" && key.before.AsString() == "0";
        }))
      started.push_back(change.id);
  }
  if (is_of_file && !started.empty())
    lines.push_back(Printable(absl::StrCat(
        "note: this starts ", SomeOf(started),
        "; a stop with --keep-stopped lasts through deployments")));
  return lines;
}

std::string SomeOf(const std::vector<std::string>& ids) {
  constexpr size_t kShown = 5;
  if (ids.size() <= kShown + 1) return absl::StrJoin(ids, ", ");
  return absl::StrCat(absl::StrJoin(ids.begin(), ids.begin() + kShown, ", "),
                      " and ", ids.size() - kShown, " more");
}

std::string LockText(const answers::DeploymentProgress& running) {
  return Printable(absl::StrCat(
      "deployment ", running.id(),
      running.rollback_of().empty() ? "" : ", a rollback", ", which ",
      running.user().empty() ? "began" : running.user() + " began", " ",
      TextOf(io::Duration(std::chrono::seconds(running.age_seconds()))),
      " ago, is still running on ",
      SomeOf(answers::ToVector(running.affected()))));
}

std::vector<std::string> StepLines(const client::DryRun& dry_run) {
  std::vector<std::string> lines;
  for (const client::Step& step : dry_run.steps) {
    std::vector<std::string> actions;
    for (const client::StepAction& action : step.actions) {
      actions.push_back(
          absl::StrCat(Printable(action.name), " ", Printable(action.id)));
    }
    lines.push_back(absl::StrCat("step ", lines.size() + 1, ": ",
                                 absl::StrJoin(actions, ", ")));
  }
  for (const std::string& id : dry_run.locked_by) {
    lines.push_back(absl::StrCat("locked by deployment ", Printable(id)));
  }
  return lines;
}

std::string SummaryLine(const answers::AppSummary& summary) {
  std::string line =
      absl::StrCat(Printable(summary.id()), ": ", summary.running(), " of ",
                   summary.instances(), " running");
  if (const std::string count = HealthyCountText(summary); !count.empty()) {
    absl::StrAppend(&line, ", ", count, " healthy");
  }
  for (const auto& [count, word] :
       {std::pair(summary.unhealthy(), "unhealthy"),
        std::pair(summary.staged(), "staged"),
        std::pair(summary.outdated(), "outdated")}) {
    if (count > 0) {
      absl::StrAppend(&line, ", ", count, " ", word);
    }
  }
  if (!summary.reason().empty()) {
    absl::StrAppend(&line, "; ", Printable(summary.reason()));
  }
  return line;
}

}  // namespace quorate::cli
