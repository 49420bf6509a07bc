#include "core/cli/commands/migrate/import_command.h"

#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"
#include "core/cli/commands/migrate/clusters.h"
#include "core/cli/commands/migrate/progress_bar.h"
#include "core/cli/migration/importing/importer.h"

namespace quorate::cli::commands {
namespace {

using migration::ImportStep;

constexpr char kImportUsage[] = R"(usage: mesos migrate import FILE [flags]
example: mesos migrate import old.jsonl --dry-run

Creates the weights, groups, apps, pods and jobs of an export in this cluster.
Nothing is launched: apps and pods get no instances, and jobs are disabled.
Service ports, roles and the counters of jobs are kept. Marathon also learns of
each resident instance, which then waits for its volumes.

What exists already is never changed or deleted, so the command can be repeated
at any time. The exit status is 3 if something was refused.

flags
  --dry-run  only shows what would happen
  --final    imports the quotas and the future maintenance windows instead; use
             it when the last agent has moved
)";

// Indexed by ImportStep::Outcome.
constexpr const char* kOutcomeNames[] = {"created", "kept", "skipped",
                                         "refused"};

absl::StatusOr<std::vector<ImportStep>> RunImporter(
    Session& session, const migration::Export& file,
    migration::Importer::Options options) {
  ProgressBar bar(session, "importing");
  options.on_progress = std::bind_front(&ProgressBar::Update, &bar);
  std::optional<migration::Importer> importer;
  return session.Await<absl::StatusOr<std::vector<ImportStep>>>(
      [&](auto done) { importer.emplace(file, std::move(options), done); });
}

void ShowSteps(Session& session, const std::vector<ImportStep>& steps,
               bool dry_run) {
  using json::Value;
  Value::Array items;
  std::vector<std::string> lines;
  size_t counts[std::size(kOutcomeNames)] = {};
  for (const ImportStep& step : steps) {
    const auto index = static_cast<size_t>(step.outcome);
    const std::string outcome = kOutcomeNames[index];
    ++counts[index];
    items.emplace_back(Value::Object{{"kind", Value(step.kind)},
                                     {"name", Value(step.name)},
                                     {"outcome", Value(outcome)},
                                     {"detail", Value(step.detail)}});
    // A dry run lists what it would create; otherwise only surprises appear.
    if (step.detail.empty() &&
        !(dry_run && step.outcome == ImportStep::Outcome::kCreated)) {
      continue;
    }
    lines.push_back(text::Escaped(absl::StrCat(
        step.kind, " ", step.name, dry_run ? " would be " : " was ", outcome,
        step.detail.empty() ? "" : ": ", step.detail)));
  }
  std::string summary = dry_run ? "dry run: " : "";
  for (size_t i = 0; i < std::size(counts); ++i) {
    absl::StrAppend(&summary, i > 0 ? ", " : "", counts[i], " ",
                    kOutcomeNames[i]);
  }
  lines.push_back(summary);
  session.Show(Value(Value::Object{{"dry_run", Value(dry_run)},
                                   {"steps", Value(std::move(items))}}),
               lines);
}

}  // namespace

void MigrateImport(Session& session) {
  migration::Importer::Options options;
  bool is_final = false;
  session.AddFlag(&options.dry_run, "dry_run");
  session.AddFlag(&is_final, "final");
  const std::string path = session.Parse({kImportUsage, 2, 2})[1];
  const migration::Export file = LoadExport(session, path);
  if (!file.omissions.empty()) {
    session.Note("the export is incomplete; see 'mesos migrate check'");
  }
  if (is_final) options.phase = migration::Phase::kFinal;
  options.transport = TransportOf(session);
  options.cluster = AddressOfThisCluster(session);
  const absl::StatusOr<std::vector<ImportStep>> steps =
      RunImporter(session, file, options);
  if (!steps.ok()) FailWithHint(session, steps.status());
  ShowSteps(session, *steps, options.dry_run);
  const bool refused = std::ranges::count(*steps, ImportStep::Outcome::kRefused,
                                          &ImportStep::outcome) > 0;
  session.Exit(refused ? Session::kFailed : Session::kOk);
}

}  // namespace quorate::cli::commands
