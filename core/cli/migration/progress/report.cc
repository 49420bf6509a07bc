#include "core/cli/migration/progress/report.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/json/copy.h"
#include "core/base/text/table.h"
#include "core/base/text/text.h"
#include "core/cli/migration/definitions.h"
#include "core/cli/migration/jobs/switch_plan.h"

namespace quorate::migration {
namespace {

using json::Value;
using Count = std::function<int64_t(const ClusterIndex&)>;

constexpr size_t kMaxListedLines = 20;

Value CountInEach(const Migration& migration, const Count& count) {
  return Value(Value::Object{{"exported", Value(count(migration.file))},
                             {"old", Value(count(migration.old))},
                             {"new", Value(count(migration.current))}});
}

Value Totals(const Migration& migration) {
  // Spare agents and their volumes have not moved.
  const auto on_hosts = [&](auto count) {
    return CountInEach(migration, [&](const ClusterIndex& cluster) {
      int64_t sum = 0;
      for (const auto& [host, agent] : migration.file.agents) {
        sum += count(cluster, host);
      }
      return sum;
    });
  };
  const Count instances = [](const ClusterIndex& cluster) {
    int64_t sum = 0;
    for (const auto& [id, app] : cluster.apps) sum += std::ssize(app.instances);
    return sum;
  };
  const Count jobs = [](const ClusterIndex& cluster) {
    return std::ranges::count_if(cluster.cluster.jobs, IsEnabled);
  };
  const Count quotas = [](const ClusterIndex& cluster) {
    return std::ssize(cluster.cluster.quotas);
  };
  return Value(Value::Object{
      {"agents", on_hosts([](const auto& cluster, const auto& host) {
         return cluster.agents.contains(host);
       })},
      {"volumes", on_hosts([](const auto& cluster, const auto& host) {
         return std::ssize(cluster.VolumesOn(host));
       })},
      {"instances", CountInEach(migration, instances)},
      {"jobs", CountInEach(migration, jobs)},
      {"quotas", CountInEach(migration, quotas)}});
}

std::string PlaceOf(const Migration& migration, const std::string& host) {
  if (migration.old.agents.contains(host)) return "old";
  if (migration.current.Serves(host)) return "new";
  return IsBetweenClusters(migration, host) ? "between" : "missing";
}

// By object, the part of it that a migration does not change.
std::map<std::string, std::string> Fingerprints(const ClusterIndex& index) {
  const Export& cluster = index.cluster;
  std::map<std::string, std::string> prints;
  for (const auto& [id, app] : index.apps) {
    prints[(app.is_pod ? "pod " : "app ") + id] = json::ToText(
        app.is_pod
            ? With(PortablePod(cluster, *app.definition), "scaling", {})
            : With(PortableApp(cluster, *app.definition), "instances", {}));
  }
  for (const auto& [name, job] : index.jobs) {
    Value::Object members = job->members();
    for (const char* key :
         {"schedule", "disabled", "description", "successCount", "errorCount",
          "errorsSinceLastSuccess", "lastSuccess", "lastError"}) {
      members.erase(key);
    }
    prints["job " + name] = json::ToText(Value(std::move(members)));
  }
  for (const auto& [kind, records] :
       {std::pair("the quota of ", &cluster.quotas),
        std::pair("the weight of ", &cluster.weights)}) {
    for (const Value& record : *records) {
      prints[absl::StrCat(kind, record["role"].AsString())] =
          json::ToText(record);
    }
  }
  return prints;
}

Value Differences(const Migration& migration) {
  Value::Array lines;
  const auto note = [&](const auto&... words) {
    lines.emplace_back(absl::StrCat(words...));
  };
  std::map<std::string, std::string> now = Fingerprints(migration.old);
  for (const auto& [object, print] : Fingerprints(migration.file)) {
    const auto found = now.extract(object);
    if (found.empty()) {
      note(object, " was deleted in the old cluster");
    } else if (found.mapped() != print) {
      note(object, " was changed in the old cluster");
    }
  }
  for (const auto& [object, print] : now) {
    note(object, " was added to the old cluster");
  }
  for (const auto& [id, app] : migration.old.apps) {
    if (migration.file.apps.contains(id) &&
        app.count > migration.file.App(id).count) {
      note(id, " was scaled up in the old cluster");
    }
  }
  for (const auto& [host, agent] : migration.old.agents) {
    const std::set<std::string> exported = migration.file.VolumesOn(host);
    if (!migration.file.agents.contains(host)) {
      note("agent ", host, " was added to the old cluster");
    }
    for (const std::string& id : migration.old.VolumesOn(host)) {
      if (!exported.contains(id)) note("volume ", id, " was added on ", host);
    }
  }
  for (const auto& [host, agent] : migration.file.agents) {
    const std::string place = PlaceOf(migration, host);
    if (place == "missing") note("agent ", host, " is in neither cluster");
    if (place != "old" && place != "new") continue;
    const std::set<std::string> present =
        (place == "old" ? migration.old : migration.current).VolumesOn(host);
    for (const std::string& id : migration.file.VolumesOn(host)) {
      if (!present.contains(id)) note("volume ", id, " is missing on ", host);
    }
  }
  return Value(std::move(lines));
}

void AddCountRow(const std::string& title, const Value& counts,
                 cli::Table& table) {
  table.Add({text::Escaped(title), absl::StrCat(counts["exported"].AsInt()),
             absl::StrCat(counts["old"].AsInt()),
             absl::StrCat(counts["new"].AsInt())});
}

// The totals, and the apps that run in both clusters or are short of instances.
std::vector<std::string> CountLines(const Value& report) {
  constexpr auto kRight = cli::Table::Align::kRight;
  cli::Table table(
      {{""}, {"EXPORTED", kRight}, {"OLD", kRight}, {"NEW", kRight}});
  for (const char* key : {"agents", "instances", "volumes", "jobs", "quotas"}) {
    AddCountRow(key, report["counts"][key], table);
  }
  size_t listed = 0;
  for (const auto& [id, counts] : report["apps"].members()) {
    const int64_t old = counts["old"].AsInt();
    const int64_t current = counts["new"].AsInt();
    if (((old > 0 && current > 0) ||
         old + current < counts["exported"].AsInt()) &&
        ++listed <= kMaxListedLines) {
      AddCountRow(id, counts, table);
    }
  }
  std::vector<std::string> lines = table.Lines();
  if (listed > kMaxListedLines) lines.emplace_back("--json lists all apps.");
  return lines;
}

Value CommandList(const std::vector<std::string>& commands) {
  return Value(Value::Array(commands.begin(), commands.end()));
}

Value StepAsJson(const NextStep& next) {
  return Value(Value::Object{{"description", Value(next.description)},
                             {"host", Value(next.host)},
                             {"commands", CommandList(next.commands)},
                             {"checks", CommandList(next.checks)},
                             {"check_host", Value(next.check_host)},
                             {"done", Value(next.done)}});
}

std::vector<std::string> UnreadableLines(absl::string_view cause) {
  return {"Quorate cannot be read: " + text::Escaped(cause),
          "The steps therefore end its tasks with their agents. If Quorate can "
          "be repaired, ask again after that, and they will move first."};
}

void AddCommandLines(const Value& list, std::vector<std::string>& lines) {
  const Value::Array& commands = list.items();
  for (const Value& command : commands) {
    lines.push_back(absl::StrCat(command.AsString(),
                                 &command == &commands.back() ? "" : " &&"));
  }
}

}  // namespace

Value ProgressReport(const Migration& migration, const NextStep& next) {
  Value::Object apps, agents;
  for (const auto& entry : migration.file.apps) {
    apps[entry.first] =
        CountInEach(migration, [&](const ClusterIndex& cluster) {
          return std::ssize(cluster.App(entry.first).instances);
        });
  }
  for (const auto& [host, agent] : migration.file.agents) {
    agents[host] = Value(PlaceOf(migration, host));
  }
  return Value(Value::Object{{"counts", Totals(migration)},
                             {"apps", Value(std::move(apps))},
                             {"agents", Value(std::move(agents))},
                             {"differences", Differences(migration)},
                             {"next", StepAsJson(next)}});
}

Value ReportWithoutQuorate(const std::string& cause, const NextStep& next) {
  return Value(
      Value::Object{{"unreadable", Value(cause)}, {"next", StepAsJson(next)}});
}

std::vector<std::string> ProgressLines(const Value& report) {
  std::vector<std::string> lines =
      report["unreadable"].is_null()
          ? CountLines(report)
          : UnreadableLines(report["unreadable"].AsString());
  const Value::Array& differences = report["differences"].items();
  if (!differences.empty())
    lines.insert(lines.end(), {"", "Since the export:"});
  for (size_t i = 0; i < std::min(differences.size(), kMaxListedLines); ++i) {
    lines.push_back("  " + text::Escaped(differences[i].AsString()));
  }
  if (differences.size() > kMaxListedLines) {
    lines.push_back(
        absl::StrCat("  --json lists all ", differences.size(), "."));
  }
  const Value& next = report["next"];
  lines.insert(lines.end(),
               {"", text::Escaped(next["description"].AsString())});
  if (!next["host"].AsString().empty()) {
    lines.push_back(absl::StrCat("On ", text::Escaped(next["host"].AsString()),
                                 ", as root:"));
  }
  for (std::string& line : lines) line.insert(0, line.empty() ? "#" : "# ");
  if (!next["checks"].items().empty()) {
    lines.push_back(absl::StrCat("# First, on ",
                                 text::Escaped(next["check_host"].AsString()),
                                 ", as root:"));
    AddCommandLines(next["checks"], lines);
    lines.insert(lines.end(),
                 {"#", "# Only if that succeeds, on this machine:"});
  }
  AddCommandLines(next["commands"], lines);
  return lines;
}

}  // namespace quorate::migration
