#include "core/cli/commands/migrate/move_commands.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"
#include "core/cli/commands/migrate/clusters.h"
#include "core/cli/migration/file/records.h"
#include "core/cli/migration/jobs/job_switch.h"
#include "core/cli/migration/progress/report.h"
#include "core/protocol/client/cluster.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

using migration::JobSwitch;

constexpr char kMigrateStatusUsage[] =
    R"(usage: mesos migrate status [flags] FILE
example: mesos migrate status old.jsonl --agent=node7

Reads both clusters, shows what has moved and what differs from the export FILE,
and prints the commands of the next step. It changes nothing. Run them in bash,
and ask again. curl takes the passwords of the servers from ~/.netrc.

  --agent=HOST      moves only this agent
  --back            prints the steps of the way back, also if Quorate is down
  --skip=APP        leaves the count of an app to you; may be repeated
  --from-master=URLS, --from-marathon=URLS, --from-chronos=URLS
                    the old cluster, if it is not where FILE says
  --from-credential=FILE
                    your credential for the old cluster, which otherwise gets
                    none
  --from-marathon-credential=FILE, --from-chronos-credential=FILE
                    for a service there that has another login
)";

constexpr char kMigrateJobsUsage[] =
    R"(usage: mesos migrate jobs [flags] FILE [JOB...]
example: mesos migrate jobs old.jsonl report

Disables jobs in the old Chronos and enables them in the new one, with their
present definition and schedule. Jobs that dependencies connect switch together,
when none of them runs or is about to. Without JOB, switches all jobs. Exits
with 3 if some remain.

If it is interrupted, some jobs may run nowhere until you repeat it, in either
direction. Their latest due run is then made up for, unless its epsilon has
passed, the job has a 'cron', or you undo the switch.

  --back            switches from the new Chronos to the old one
  --wait=TIME       for a quiet moment (10mins)
  --margin=TIME     no job may be due within this time, or within half its
                    period (1mins); it must exceed the skew of the clocks
  --force           also switches jobs that run, wait for some of their parents
                    or have a run pending in Chronos 2; a run may then be missed
  --from-chronos=URLS
                    the old Chronos, if it is not where FILE says
  --from-credential=FILE
                    your credential for the old cluster
)";

// Picks the flags that name the clusters out of this command line.
migration::CommandLine CommandLineOf(const Session& session,
                                     const std::string& file) {
  const std::set<std::string> names = {"--master",     "--marathon",
                                       "--chronos",    "--profile",
                                       "--credential", "--timeout"};
  const std::vector<std::string>& arguments = session.arguments();
  migration::CommandLine line{.file =
                                  file.starts_with('-') ? "./" + file : file};
  for (size_t i = 0; i < arguments.size(); ++i) {
    std::string flag = arguments[i];
    const std::string name = flag.substr(0, flag.find('='));
    const bool is_old =
        name.starts_with("--from_") || name.starts_with("--from-");
    if (!is_old && !names.contains(name)) continue;
    if (flag == name && i + 1 < arguments.size()) {
      absl::StrAppend(&flag, "=", arguments[++i]);
    }
    (is_old ? line.old_flags : line.flags).push_back(std::move(flag));
  }
  return line;
}

// A step that is derived from a part of a cluster could stop the wrong tasks.
absl::Status CheckComplete(const migration::Export& file,
                           const migration::Export& cluster, const char* side) {
  for (const auto& omission :
       client::AllAs<migration::Omission>(cluster.omissions)) {
    const absl::string_view object = omission.object;
    if (!omission.flags_of.empty()) continue;
    return absl::UnavailableError(
        text::Escaped(absl::StrCat("cannot read ", object, " in the ", side,
                                   " cluster: ", omission.error)));
  }
  for (const auto& [name, is_missing] :
       {std::pair("Marathon",
                  !file.marathon.is_null() && cluster.marathon.is_null()),
        std::pair("Chronos",
                  !file.jobs.empty() && cluster.chronos.is_null())}) {
    if (!is_missing) continue;
    return absl::UnavailableError(
        absl::StrCat("the ", side, " cluster has no ", name,
                     "; start it, or name it with its flag"));
  }
  if (cluster.recovered_agents.empty()) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(
      "the ", side,
      " cluster has had a failover, and still waits for agents; try again "
      "later"));
}

absl::StatusOr<migration::Export> ReadNewCluster(Session& session,
                                                 const migration::Export& file,
                                                 const migration::Export& old) {
  ASSIGN_OR_RETURN(migration::Export current, ReadThisCluster(session));
  if (client::As<client::MasterState>(current.cluster).id ==
          client::As<client::MasterState>(old.cluster).id ||
      (!old.marathon.is_null() &&
       client::As<migration::Source>(current.marathon).framework_id ==
           client::As<migration::Source>(old.marathon).framework_id)) {
    session.Fail(
        "--master and --marathon must name the new cluster, not the old one");
  }
  RETURN_IF_ERROR(CheckComplete(file, current, "new"));
  return current;
}

}  // namespace

void MigrateStatus(Session& session) {
  OldCluster old_cluster(session);
  migration::StepOptions options;
  std::vector<std::string> skipped;
  bool back = false;
  session.AddFlag(&options.host, "agent");
  session.AddFlag(&back, "back");
  session.AddListFlag(&skipped, "skip");
  const std::string path = session.Parse({kMigrateStatusUsage, 2, 2})[1];
  const migration::Export file = LoadExport(session, path);
  old_cluster.Open(file);
  const migration::Export old = old_cluster.Read();
  if (const absl::Status whole = CheckComplete(file, old, "old"); !whole.ok())
    session.Fail(whole.message());
  absl::StatusOr<migration::Export> current =
      ReadNewCluster(session, file, old);
  const absl::Status read = current.status();
  // Quorate's failure is a likely reason to go back, and a wrong login is not.
  if (!read.ok() && (!back || absl::IsUnauthenticated(read) ||
                     absl::IsPermissionDenied(read)))
    FailWithHint(session, read);
  if (!read.ok()) current = migration::Export();
  const migration::Migration clusters{migration::ClusterIndex(file),
                                      migration::ClusterIndex(old),
                                      migration::ClusterIndex(*current)};
  if (options.host && !clusters.file.agents.contains(*options.host) &&
      !clusters.old.agents.contains(*options.host)) {
    session.Fail(absl::StrCat("--agent: no old agent has the host name '",
                              text::Escaped(*options.host), "'"));
  }
  for (const std::string& name : skipped) {
    const std::string id = name.starts_with('/') ? name : "/" + name;
    if (!clusters.file.apps.contains(id)) {
      session.Fail(
          absl::StrCat("--skip: the export has no app ", text::Escaped(id)));
    }
    options.skipped.insert(id);
  }
  const migration::Commands commands(clusters, CommandLineOf(session, path));
  const auto next = back ? migration::StepBack : migration::StepForward;
  const json::Value report =
      read.ok() ? ProgressReport(clusters, next(clusters, commands, options))
                : ReportWithoutQuorate(
                      std::string(read.message()),
                      StepBackWithoutQuorate(clusters, commands, options));
  session.Show(report, migration::ProgressLines(report));
}

void MigrateJobs(Session& session) {
  OldCluster old_cluster(session);
  JobSwitch::Options options;
  std::optional<flags::Duration> wait;
  std::optional<flags::Duration> margin;
  bool back = false;
  session.AddFlag(&back, "back");
  session.AddFlag(&options.rules.force, "force");
  session.AddFlag(&wait, "wait");
  session.AddFlag(&margin, "margin");
  const std::vector<std::string> words =
      session.Parse({kMigrateJobsUsage, 2, SIZE_MAX});
  options.jobs = {words.begin() + 2, words.end()};
  options.wait = wait.value_or(options.wait);
  options.rules.margin = margin.value_or(options.rules.margin);
  if (options.rules.margin <= io::Duration::zero()) {
    session.FailUsage("--margin must be more than 0");
  }
  const migration::Export file = LoadExport(session, words[1]);
  old_cluster.Open(file);
  const JobSwitch::Server old{old_cluster.chronos(),
                              client::As<migration::Source>(file.chronos).api};
  const JobSwitch::Server current{session.chronos()};
  std::optional<JobSwitch> job_switch;
  const JobSwitch::Outcome outcome = session.Check(
      session.Await<absl::StatusOr<JobSwitch::Outcome>>([&](auto done) {
        job_switch.emplace(session.clock(), back ? current : old,
                           back ? old : current, options,
                           JobSwitch::Callbacks{[&](const std::string& line) {
                                                  session.Progress(line);
                                                },
                                                done});
      }));
  json::Value::Array switched;
  for (const std::string& name : outcome.switched) switched.emplace_back(name);
  json::Value::Object remaining;
  std::vector<std::string> lines = {
      absl::StrCat("jobs switched: ", switched.size())};
  for (const auto& [name, reason] : outcome.remaining) {
    remaining.emplace(name, reason);
    lines.push_back("not switched: " + reason);
  }
  session.Show(
      json::Value(json::Value::Object{{"switched", json::Value(switched)},
                                      {"remaining", json::Value(remaining)}}),
      lines);
  session.Exit(remaining.empty() ? Session::kOk : Session::kFailed);
}

}  // namespace quorate::cli::commands
