#include "core/cli/commands/migrate/agent_commands.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/migrate/clusters.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/migration/agent/agent_move.h"
#include "core/cli/migration/file/mesos_objects.h"
#include "core/protocol/client/cluster.h"
#include "core/resources/resource_flag.h"

namespace quorate::cli::commands {
namespace {

constexpr char kAdoptAgentUsage[] =
    R"(usage: mesos migrate adopt-agent --work-dir=PATH [flags]
example: sudo mesos migrate adopt-agent --work-dir=/var/lib/mesos --precheck

Takes over the stopped agent of this host with its reservations and volumes, and
announces its resident instances to the new Marathon. The volumes stay where
they are. The old agent's directories are renamed to *.mesos and never written
to. Run it as root; it can be repeated after any interruption.

  --work-dir=PATH   the old agent's, which becomes the new agent's
  --resources=TEXT  those that the new agent will have, as for mesos-agent
  --default-role=ROLE
                    the same
  --hostname=NAME   the same; by default that of the old agent's checkpoint
  --from-framework-id=ID
                    the old Marathon, if several have reservations here
  --allow-unused-volumes
                    go on if an instance has no app or does not fit its app;
                    its volumes are kept, and nothing runs on them
  --dry-run         make all checks, and change nothing
  --precheck        the same while the agent and its tasks still run
)";

constexpr char kAdoptInstancesUsage[] =
    R"(usage: mesos migrate adopt-instances [flags] AGENT
example: mesos migrate adopt-instances node7

Gives Marathon the resident instances of an adopted agent that has registered,
and prints the commands that start them. AGENT is an id, a host name or
host:port. It can be repeated.

  --dry-run         check that the instances fit their apps, and change nothing
)";

constexpr char kReturnAgentUsage[] =
    R"(usage: mesos migrate return-agent --work-dir=PATH [flags]
example: sudo mesos migrate return-agent --work-dir=/var/lib/mesos --precheck

Gives the stopped agent of this host back to the old cluster, with the data that
its volumes hold now. It refuses if the old Marathon would destroy one of them.
Quorate's directories are renamed to *.quorate. Run it as root, before removing
Quorate's package; it can be repeated after any interruption.

  --work-dir=PATH   the agent's
  --runtime-dir=PATH
                    the same, by default /var/run/mesos; Quorate's files are
                    removed from it, because Mesos would not start
  --from-marathon=WHERE
                    the old Marathon; needed if there are resident instances
  --from-credential=FILE
                    for the old Marathon
  --accept-changes  go on although volumes were created or destroyed under
                    Quorate; no cluster will use the created ones
  --dry-run         make all checks, and change nothing
  --precheck        the same while the agent and its tasks still run
)";

std::string RequireWorkDir(Session& session,
                           const std::optional<std::string>& flag) {
  if (flag.value_or("").empty())
    session.FailUsage("name the agent's --work_dir");
  return FromRoot(session.host(), *flag);
}

migration::Ask AskNewMarathon(Session& session) {
  return
      [&session](const http::Request& request) -> absl::StatusOr<json::Value> {
        Session::Client* marathon = session.FindMarathon();
        if (marathon != nullptr) return session.Send(*marathon, request);
        return absl::UnavailableError(
            "no Marathon is found; name the new one with --marathon");
      };
}

// Messages hold text from files and servers, and may have several lines.
void FinishStep(Session& session, const absl::Status& status, bool dry_run,
                migration::Report report, const migration::Report& next = {}) {
  if (status.ok() && dry_run) {
    report.push_back("dry run: nothing was changed");
  } else if (status.ok()) {
    report.insert(report.end(), next.begin(), next.end());
  }
  json::Value::Array items;
  std::vector<std::string> lines;
  for (const std::string& entry : report) {
    items.emplace_back(entry);
    for (const absl::string_view line : absl::StrSplit(entry, '\n')) {
      lines.push_back(Printable(line));
    }
  }
  if (status.ok()) {
    return session.Show(json::Value(json::Value::Object{
                            {"report", json::Value(std::move(items))}}),
                        lines);
  }
  for (const std::string& line : lines) session.Progress(line);
  std::string error;
  for (const absl::string_view line : absl::StrSplit(status.message(), '\n')) {
    absl::StrAppend(&error, error.empty() ? "" : "\n", Printable(line));
  }
  session.Fail(error);
}

const json::Value& FindActiveAgent(Session& session, const json::Value& agents,
                                   const std::string& name) {
  std::vector<const json::Value*> found;
  for (const json::Value& record : agents.items()) {
    const auto agent = client::As<client::Agent>(record);
    const absl::string_view host = agent.hostname;
    if (agent.is_active() && (name == agent.id || name == host ||
                              name == absl::StrCat(host, ":", agent.port))) {
      found.push_back(&record);
    }
  }
  if (found.size() == 1) return *found.front();
  session.Fail(Printable(
      found.empty()
          ? absl::StrCat("this cluster has no active agent '", name,
                         "'; start it after 'mesos migrate adopt-agent'")
          : absl::StrCat("several agents run on ", name, "; add the port")));
}

}  // namespace

void MigrateAdoptAgent(Session& session) {
  migration::AdoptAgentOptions step{.marathon = AskNewMarathon(session)};
  std::optional<std::string> work_dir;
  std::string resources;
  std::string default_role = "*";
  session.AddFlag(&work_dir, "work_dir");
  session.AddFlag(&resources, "resources");
  session.AddFlag(&default_role, "default_role");
  session.AddFlag(&step.from_framework_id, "from_framework_id");
  session.AddFlag(&step.allow_unused_volumes, "allow_unused_volumes");
  session.AddFlag(&step.dry_run, "dry_run");
  session.AddFlag(&step.precheck, "precheck");
  session.AddFlag(&step.hostname, "hostname");
  session.Parse({kAdoptAgentUsage, 1, 1});
  step.dry_run |= step.precheck;
  step.work_dir = RequireWorkDir(session, work_dir);
  const absl::StatusOr<std::string> complete = NormalizeResourceFlag(
      resources, session.Check(session.shell().tools().DefaultAgentResources(
                     step.work_dir)));
  const absl::StatusOr<Resources> parsed =
      complete.ok() ? Resources::ParseText(*complete, default_role)
                    : complete.status();
  if (!parsed.ok()) {
    session.FailUsage(absl::StrCat("--resources: ", parsed.status().message()));
  }
  step.resources = *parsed;
  io::Disk& disk = session.host().disk();
  if (step.hostname.empty())
    step.hostname = migration::HostnameOfOldAgent(disk, step.work_dir);
  if (step.hostname.empty()) step.hostname = session.host().Name();
  migration::Report report;
  const absl::Status status = migration::AdoptAgent(disk, step, report);
  FinishStep(
      session, status, step.dry_run, std::move(report),
      {absl::StrCat("next: start mesos-agent with --work_dir=", step.work_dir,
                    ", the same --resources and the new cluster's --master"),
       "next: mesos migrate adopt-instances " + step.hostname});
}

void MigrateAdoptInstances(Session& session) {
  migration::AdoptionOptions step;
  session.AddFlag(&step.dry_run, "dry_run");
  const std::string name = session.Parse({kAdoptInstancesUsage, 2, 2}).back();
  const json::Value answer =
      session.Check(session.AskMaster<client::AgentList>({.target = "/slaves"}))
          .source;
  const json::Value& record = FindActiveAgent(session, answer["slaves"], name);
  const auto agent = client::As<client::Agent>(record);
  step.host = agent.hostname;
  step.agent_id = agent.id;
  const Resources total = session.Check(migration::TotalResourcesOf(record));
  migration::Report report;
  const absl::Status status =
      migration::AdoptInstances(AskNewMarathon(session), total, step, report);
  FinishStep(session, status, step.dry_run, std::move(report));
}

void MigrateReturnAgent(Session& session) {
  OldCluster old(session);
  migration::ReturnAgentOptions step{.old_marathon =
                                         [&](const http::Request& request) {
                                           return session.Send(old.marathon(),
                                                               request);
                                         },
                                     .marathon = AskNewMarathon(session)};
  std::optional<std::string> work_dir;
  session.AddFlag(&work_dir, "work_dir");
  session.AddFlag(&step.accept_changes, "accept_changes");
  session.AddFlag(&step.dry_run, "dry_run");
  session.AddFlag(&step.precheck, "precheck");
  std::string runtime_dir = "/var/run/mesos";
  session.AddFlag(&runtime_dir, "runtime_dir");
  session.Parse({kReturnAgentUsage, 1, 1});
  step.dry_run |= step.precheck;
  step.work_dir = RequireWorkDir(session, work_dir);
  old.Open({});
  io::Disk& disk = session.host().disk();
  migration::Report report;
  step.restore_host = [&](const std::vector<std::string>& volumes) {
    return session.shell().tools().CleanUpAfterAgent(
        step.work_dir, FromRoot(session.host(), runtime_dir), volumes, report);
  };
  const absl::Status status = migration::ReturnAgent(disk, step, report);
  FinishStep(
      session, status, step.dry_run, std::move(report),
      {"next: the remaining commands of 'mesos migrate status --back', which "
       "reinstall and start Mesos"});
}

}  // namespace quorate::cli::commands
