#include "core/cli/commands/migrate/migrate_command.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/cli/commands/migrate/agent_commands.h"
#include "core/cli/commands/migrate/check_command.h"
#include "core/cli/commands/migrate/import_command.h"
#include "core/cli/commands/migrate/move_commands.h"
#include "core/cli/commands/migrate/settings_command.h"
#include "core/flags/text.h"

namespace quorate::cli::commands {
namespace {

struct MigrationStep {
  const char* name;
  const char* summary;
  void (*run)(Session&);
};

// In the order of a migration.
// clang-format off
const std::vector<MigrationStep> kSteps = {
    {"check", "lists the blockers and warnings of an export", MigrateCheck},
    {"import", "creates its definitions here, and launches nothing", MigrateImport},
    {"status", "shows what has moved, and prints the next commands", MigrateStatus},
    {"check-settings", "finds the settings that this host's agent would lose", MigrateCheckSettings},
    {"adopt-agent", "takes over this host's agent with its volumes", MigrateAdoptAgent},
    {"adopt-instances", "gives Marathon an agent's resident instances", MigrateAdoptInstances},
    {"return-agent", "gives this host's agent back to the old cluster", MigrateReturnAgent},
    {"jobs", "switches jobs from one Chronos to the other", MigrateJobs},
};
// clang-format on

std::string MigrateUsage() {
  std::string text = R"(usage: mesos migrate STEP [arguments] [flags]
example: mesos migrate check old.jsonl

Moves a Mesos, Marathon and Chronos installation to this cluster, one agent at a
time. Begin with 'mesos export FILE' against the old cluster.

steps
)";
  for (const MigrationStep& step : kSteps) {
    absl::StrAppendFormat(&text, "  %-15s  %s\n", step.name, step.summary);
  }
  return text + "\n'mesos migrate STEP --help' explains one step.";
}

}  // namespace

void Migrate(Session& session) {
  for (const std::string& argument : session.arguments()) {
    for (const MigrationStep& step : kSteps) {
      if (argument == step.name) return step.run(session);
    }
  }
  const std::string usage = MigrateUsage();
  const std::vector<std::string> words =
      session.Parse({usage.c_str(), 1, SIZE_MAX});
  session.FailUsage(
      absl::StrCat("there is no step '", flags::Printable(words[0]), "'"));
}

}  // namespace quorate::cli::commands
