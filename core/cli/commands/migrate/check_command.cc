#include "core/cli/commands/migrate/check_command.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

#include "core/cli/commands/migrate/clusters.h"
#include "core/cli/commands/migrate/flag_verdicts.h"
#include "core/cli/migration/check/check.h"
#include "core/cli/migration/check/report.h"

namespace quorate::cli::commands {
namespace {

constexpr char kCheckUsage[] = R"(usage: mesos migrate check FILE
example: mesos migrate check old.jsonl

Lists what in an export would not work in Quorate (blockers), and what to expect
of the move (warnings), each with its remedy. It reads only the file. The exit
status is 3 if there is a blocker.
)";

}  // namespace

void MigrateCheck(Session& session) {
  const std::string path = session.Parse({kCheckUsage, 2, 2})[1];
  const migration::Export file = LoadExport(session, path);
  std::vector<migration::Finding> findings =
      migration::CheckExport(file, JudgeMesosFlag);
  std::ranges::move(JudgeFlagCombinations(file), std::back_inserter(findings));
  std::ranges::stable_partition(findings, &migration::Finding::blocks);
  if (session.json()) {
    session.Print(migration::FindingsAsJson(findings));
  } else {
    session.Print(migration::FindingsAsLines(findings));
  }
  session.Exit(std::ranges::any_of(findings, &migration::Finding::blocks)
                   ? Session::kFailed
                   : Session::kOk);
}

}  // namespace quorate::cli::commands
