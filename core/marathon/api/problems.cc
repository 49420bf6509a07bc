#include "core/marathon/api/problems.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/engine/rules/holds.h"
#include "core/marathon/engine/rules/missing_migrations.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/http/views/warnings.h"
#include "core/marathon/ingress/balancer_reports.h"
#include "core/marathon/ingress/floating_address.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/project_jobs.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/projects.h"
#include "core/marathon/projects/routes/sources.h"
#include "core/marathon/state/obstacles.h"
#include "core/marathon/volumes/file_store.h"
#include "core/marathon/volumes/parts.h"
#include "core/marathon/volumes/routes/routes.h"
#include "core/marathon/volumes/routes/transfers.h"
#include "core/marathon/volumes/transfers.h"
#include "core/network/haproxy/problems.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/problems/volumes.h"
#include "core/security/auth/secret_name.h"

namespace quorate::marathon {
namespace {

using Found = std::vector<problems::Problem>;

constexpr io::Duration kRelaunchGrace = std::chrono::seconds(10);
// A deployment, a move, a replacement or an order usually ends within this
// time.
constexpr io::Duration kChangeGrace = std::chrono::minutes(2);
// By then a new leader has had the volumes on filling disks measured.
constexpr io::Duration kMeasuringTime = std::chrono::minutes(5);

bool IsBeingChanged(const Call& call, const Workload& workload) {
  return !workload.deployment_id.empty() ||
         std::ranges::any_of(call.volumes.transfers.all(),
                             [&](const auto& each) {
                               const std::string& volume = each.second.volume();
                               return !each.second.has_finished_at() &&
                                      (volume == workload.id ||
                                       UsesVolume(*workload.active, volume));
                             });
}

// True if an upgrade of the last hour has made the service's revision, and a
// rollback would undo it.
bool WasJustUpgraded(const Call& call, const Workload& workload) {
  const RevisionTree& tree = call.state().revisions.at(workload.id);
  return call.clock.WallNow() - tree.head < std::chrono::hours(1) &&
         !tree.periods.empty() && tree.periods.rbegin()->first == tree.head &&
         !ProjectOf(workload.active).empty() &&
         handlers::CanRestoreEarlierVersion(call, workload.id);
}

void AddAppProblem(const Call& call, const Workload& workload,
                   const ServiceSummary& summary, Found& out) {
  if (!workload.active || RunsOnce(*workload.active) || workload.Wanted() == 0)
    return;
  const bool lacks_primary = summary.primary == ServiceSummary::kMissing;
  if (summary.serving >= workload.Wanted() && summary.crash.empty() &&
      !lacks_primary)
    return;
  const std::string& id = workload.id;
  problems::Problem problem{
      .subject = "app:" + id,
      .remedy = "see " + problems::Advice(problems::Remedy::kExplainApp, id),
      .owner = id,
      .host = summary.silent_host};
  std::string reason = call.engine.WaitReason(workload);
  if (summary.serving == 0 || lacks_primary) {
    problem.kind = "app_down";
    problem.severity = problems::Severity::kCritical;
    problem.summary =
        id + (summary.serving == 0 ? " is down" : " has no primary");
    if (!summary.is_failing)
      problem.grace =
          IsBeingChanged(call, workload) ? kChangeGrace : kRelaunchGrace;
  } else if (summary.primary == ServiceSummary::kUnhealthy) {
    // It gets all connections, however many standbys are healthy.
    problem.kind = "app_down";
    problem.severity = problems::Severity::kCritical;
    problem.summary = absl::StrCat("the primary of ", id, " is unhealthy");
    problem.grace = kRelaunchGrace;
  } else if (!summary.crash.empty()) {
    problem.kind = "app_failing";
    problem.summary = id + " keeps failing";
    reason = summary.crash;
  } else {
    problem.kind = "app_degraded";
    problem.summary = absl::StrCat(id, " has ", summary.serving, " of ",
                                   workload.Wanted(), " instances");
    // A rolling upgrade may lack one instance after another for a long time.
    problem.grace = summary.is_failing               ? 2 * kRelaunchGrace
                    : IsBeingChanged(call, workload) ? 5 * kChangeGrace
                                                     : kChangeGrace;
  }
  if (!summary.crash.empty() && WasJustUpgraded(call, workload))
    absl::StrAppend(&problem.remedy, ", or undo its upgrade with ",
                    problems::Advice(problems::Remedy::kRollBack, id));
  if (!reason.empty()) absl::StrAppend(&problem.summary, ": ", reason);
  out.push_back(std::move(problem));
}

// A wait without a deadline is listed once it has long made no progress. Any
// progress gives the problem another id, and so starts its grace anew.
void AddStuckChange(const Call& call, const Workload& workload, Found& out) {
  const State& state = call.state();
  const InstanceSet& instances = workload.instances;
  const std::string& id = workload.id;
  const bool holds = workload.deploying || HoldsDeployment(state, workload);
  const int64_t moving = std::ranges::count_if(
      instances.all(), [](const auto& each) { return each.second.evacuating; });
  // Canaries wait for the user, and a migration may work for any time.
  if ((!holds && moving == 0) ||
      (workload.canary && workload.canary->phase == Canary::Phase::kHeld) ||
      (workload.active && RunsOnce(*workload.active) && instances.Live() > 0))
    return;
  const std::string reason = call.engine.WaitReason(workload);
  out.push_back(
      {.kind = holds ? "deployment_stuck" : "move_stuck",
       .subject = "app:" + id,
       .summary = absl::StrCat(
           !holds                               ? "the move of "
           : IsBeingRolledBack(state, workload) ? "the rollback of "
                                                : "the deployment of ",
           id, " makes no progress", reason.empty() ? "" : ": ", reason),
       .remedy =
           holds ? "remove that cause, or deploy a corrected file with --force"
                 : "remove that cause, or drain its host with --now",
       .part = holds ? absl::StrCat(workload.deployment_id, "-",
                                    instances.Live(Config::kOutdated))
                     : absl::StrCat(moving),
       .owner = id,
       .grace = 5 * kChangeGrace});
}

// Swarm restarts such replicas, and Compose does not, so a file does not tell
// whether they were meant to end.
void AddEndedWorkers(const Workload& workload, Found& out) {
  const RunSpecPtr& spec = workload.active;
  if (!spec || spec->instances < 2 || workload.Wanted() > 0 ||
      !IsReplicated(*spec) || !PoliciesOf(*spec).restarts_in_place ||
      RestartPolicyOf(*spec).max_failures)
    return;
  out.push_back(
      {.kind = "app_ended",
       .subject = "app:" + workload.id,
       .summary = absl::StrCat("all replicas of ", workload.id,
                               " have exited with 0, and are not restarted"),
       .remedy = "give the service 'restart: always', or 'restart: \"no\"' if "
                 "it is meant to end",
       .owner = workload.id});
}

void AddUnscheduledJobs(const ProjectJobs& jobs, Found& out) {
  for (const auto& [id, job] : jobs.all()) {
    const std::string obstacle = jobs.ObstacleOf(id);
    if (obstacle.empty()) continue;
    out.push_back({.kind = "job_unscheduled",
                   .subject = "app:" + id,
                   .summary = absl::StrCat("the job ", id,
                                           " is not scheduled as its project "
                                           "says: ",
                                           obstacle),
                   .remedy = "see 'mesos status' and 'mesos version'",
                   .owner = id,
                   .grace = kChangeGrace});
  }
}

void AddWrittenFiles(const Call& call, const Workload& workload, Found& out) {
  const auto [paths, left_behind] = call.volumes.written_files.Poll(workload);
  for (const auto& [agent_id, left] : left_behind) {
    const std::string host = call.state().agents.NameOf(agent_id);
    out.push_back(
        {.kind = "upload_left_behind",
         .subject = "app:" + workload.id,
         .summary = absl::StrCat(workload.id, " has left its change of ",
                                 absl::StrJoin(left, ", "), " on ", host),
         .remedy = "within a week, move its directory out of "
                   "provisioner/written in the agent's work directory there, "
                   "and deploy the file with 'x-import: true'",
         .part = host,
         .owner = workload.id,
         .host = host,
         .grace = kRelaunchGrace});
  }
  if (paths.empty()) return;
  out.push_back({.kind = "upload_changed",
                 .subject = "app:" + workload.id,
                 .summary = absl::StrCat(
                     workload.id, " has changed ", absl::StrJoin(paths, ", "),
                     ", and neither backups nor other hosts get that change"),
                 .remedy = AdviceForWrittenFile(
                     workload.id, *paths.begin(),
                     ObstaclesOfInstances(call.state(), workload)),
                 .owner = workload.id});
}

void AddCertificateProblems(const Call& call, const RunSpec& spec, Found& out) {
  if (call.ingress.issuer->stored().orders_paused()) return;
  for (const std::string& name : CertifiedNamesOf(spec)) {
    const std::string error = call.ingress.issuer->ProblemOf(name);
    const IssuedCertificate held = call.ingress.issuer->CertificateOf(name);
    const bool valid = !held.pem.empty() && call.clock.WallNow() < held.end;
    if (valid && error.empty()) continue;
    const std::string state = valid ? " is not being renewed, and ends at " +
                                          FormatTimestamp(held.end)
                              : held.pem.empty() ? " has not been issued"
                                                 : " has expired";
    out.push_back(
        {.kind = valid ? "certificate_renewal" : "certificate_invalid",
         .subject = "certificate:" + name,
         .severity = valid ? problems::Severity::kWarning
                           : problems::Severity::kCritical,
         .summary = absl::StrCat("the certificate for ", name, state,
                                 error.empty() ? "" : ": ", error),
         .remedy = "see 'mesos https'",
         .owner = spec.id,
         .grace = held.pem.empty() ? kChangeGrace : io::Duration()});
  }
}

problems::Problem SilentBalancer(const std::string& name,
                                 const std::string& address) {
  // The default name is that of the host, followed by the groups.
  const std::string host(
      absl::StripSuffix(problems::WithoutPort(name), "-external"));
  return {
      .kind = "balancer_silent",
      .subject = "host:" + host,
      .summary = "the load balancer " + name + " does not report",
      .remedy = "start marathon-haproxy there; if it is gone for good, run " +
                problems::Advice(problems::Remedy::kForgetBalancer, name),
      .part = name,
      .host = address.empty() ? host : address};
}

problems::Problem FullBalancer(const std::string& name) {
  return {.kind = "balancer_full",
          .subject = "cluster",
          .summary = "the load balancer " + name +
                     " has reached its limit of connections, so new clients "
                     "may have to wait",
          .remedy = "raise the setting haproxy.max_connections",
          .part = name,
          .reporter = "balancer:" + name};
}

void AddBalancerProblems(const Call& call, problems::Findings& out) {
  for (const BalancerReports::Balancer& each : call.ingress.balancers.List()) {
    if (!each.expiry.empty())
      out.problems.push_back(
          {.kind = "certificate_expiring",
           .subject = "cluster",
           .summary = "on the load balancer " + each.name + ", " + each.expiry,
           .remedy = "replace the file, and reload marathon-haproxy there",
           .part = each.name,
           .reporter = "balancer:" + each.name});
    if (each.is_full) out.problems.push_back(FullBalancer(each.name));
    if (each.silence < BalancerReports::kLifetime) continue;
    out.problems.push_back(SilentBalancer(each.name, each.address));
    out.silent.insert("balancer:" + each.name);
  }
  // The grace hides only a new problem, so a failover ends none.
  for (const std::string& name : call.ingress.balancers.Awaited()) {
    out.problems.push_back(SilentBalancer(name, ""));
    out.problems.back().grace = BalancerReports::kLifetime;
    out.silent.insert("balancer:" + name);
  }
}

void AddNameServerProblems(const Call& call, Found& out) {
  const auto add = [&](const std::string& name, io::Duration grace) {
    const std::string address(
        absl::StripPrefix(name, BalancerReports::kNameServerPrefix));
    out.push_back(
        {.kind = "name_server_silent",
         .subject = "host:" + address,
         .summary = "the name server on " + address + " does not report",
         .remedy = "start marathon-dns there; if it is gone for good, run " +
                   problems::Advice(problems::Remedy::kForgetBalancer, name),
         .host = address,
         .grace = grace});
  };
  for (const BalancerReports::Balancer& each :
       call.ingress.name_servers.List()) {
    if (each.silence >= BalancerReports::kLifetime) add(each.name, {});
  }
  for (const std::string& name : call.ingress.name_servers.Awaited())
    add(name, BalancerReports::kLifetime);
}

// Returns whether it has added a problem.
bool AddReportedRoute(const Call& call, const std::string& id, Found& out) {
  const std::vector<BalancerReports::Note> notes =
      call.ingress.balancers.NotesOf(id);
  if (notes.empty()) return false;
  const auto broken = std::ranges::find_if(notes, [](const auto& each) {
    return haproxy::BreaksRoute(haproxy::ReportedCause(each.code));
  });
  const bool is_broken = broken != notes.end();
  out.push_back(
      {.kind = "app_route",
       .subject = "app:" + id,
       .severity = is_broken ? problems::Severity::kCritical
                             : problems::Severity::kWarning,
       .summary =
           absl::StrCat(id, ": ", (is_broken ? *broken : notes.front()).text),
       .remedy = "see 'mesos apps'",
       .owner = id,
       .grace = is_broken ? kRelaunchGrace : kChangeGrace,
       .reporter = "balancer:" + call.ingress.balancers.ReporterOf(id)});
  return true;
}

// The load balancers do not report what Marathon can tell from the labels.
bool HasRefusedRoute(const Call& call, const RunSpec& spec) {
  if (spec.instances == 0 || !UsesBalancers(spec)) return false;
  const WarningsById found = call.warnings.Find(call.state(), {spec.id});
  return !found.empty() && found.at(spec.id).leaves_unserved;
}

void AddRouteProblem(const Call& call, const RunSpec& spec,
                     const ServiceSummary& summary, bool has_balancers,
                     Found& out) {
  const std::string& id = spec.id;
  if (AddReportedRoute(call, id, out)) return;
  problems::Problem problem{
      .kind = "app_route",
      .subject = "app:" + id,
      .remedy = "see " + problems::Advice(problems::Remedy::kExplainApp, id),
      .owner = id};
  // The stored failure also lasts while a later deployment tries again.
  std::string fault = summary.fault;
  if (!fault.empty() && summary.is_unproven)
    problem.severity = problems::Severity::kCritical;
  if (fault.empty() && has_balancers && HasRefusedRoute(call, spec)) {
    // The warning itself may name the app of another team.
    fault = "the load balancers do not serve one of its routes";
    problem.remedy = "see 'mesos apps'";
    // Two apps have the same host name while it passes from one to the other.
    problem.grace = kChangeGrace;
  }
  if (fault.empty()) return;
  problem.summary = absl::StrCat(id, ": ", fault);
  out.push_back(std::move(problem));
}

// These are judged as the API shows them.
void AddVolumeProblems(const Call& call, io::Duration tenure,
                       problems::Findings& findings) {
  Found& out = findings.problems;
  const auto volumes =
      client::DecodeText<answers::VolumeList>(handlers::ListVolumes(call).body);
  const auto transfers = client::DecodeText<answers::TransferList>(
      handlers::ListTransfers(call).body);
  if (!volumes.ok() || !transfers.ok()) {
    return out.push_back(
        {"volumes_unknown", "cluster", problems::Severity::kWarning,
         std::string(
             (volumes.ok() ? transfers.status() : volumes.status()).message()),
         "see 'mesos volume list'"});
  }
  for (const answers::Volume& each : volumes->volumes()) {
    const auto problem = problems::ProblemOfVolume(each);
    // The masters list a disk that is full.
    if (problem && problems::NeedsAttention(each) &&
        (problem->kind != "volume_fills_disk" ||
         each.fills_disk_percent() < 100))
      out.push_back(*problem);
    if (each.host_silent() ||
        (!each.has_used_bytes() && tenure < kMeasuringTime))
      findings.silent.insert(problems::DiskReporter(each));
  }
  for (const answers::Backups& each : transfers->backups()) {
    for (problems::Problem& problem : problems::ProblemsOfBackups(each))
      out.push_back(std::move(problem));
  }
}

void AddProblemsOfRestore(const Call& call, Found& out) {
  for (const MissingMigration& each : MissingMigrations(call.state())) {
    // A stopped project meets no data, and its migration cannot be restarted.
    if (call.state().FindWorkload(each.id)->active->instances == 0) continue;
    out.push_back({.kind = "migration_missing",
                   .subject = "app:" + each.id,
                   .summary = each.Summary(),
                   .remedy = each.Remedy(),
                   .owner = each.id});
  }
  if (const FloatingAddress& floating = call.ingress.floating;
      floating.is_taken()) {
    out.push_back(
        {.kind = "second_copy",
         .subject = "cluster",
         .severity = problems::Severity::kCritical,
         .summary = absl::StrCat(
             "another load balancer answers at the floating address ",
             floating.ip(), ", so this restored cluster does not take it"),
         .remedy = "if the original cluster still runs, switch one of the two "
                   "off; to take the address anyway, run " +
                   problems::Advice(problems::Remedy::kTakeFloatingAddress,
                                    floating.ip()),
         .part = "floating-address",
         // Its own load balancers report within this time.
         .grace = BalancerReports::kLifetime / 2});
  }
}

// A definition outside a secret's scope does not get it, and belongs to a team
// that is none of the owner's business.
void AddSecretsOf(const RunSpecPtr& spec, const std::string& user,
                  problems::UsersBySecret& users) {
  if (!spec) return;
  for (const auto& [key, source] : spec->secrets) {
    if (auth::ScopeIncludes(auth::ScopeOfSecret(absl::StripPrefix(source, "/")),
                            absl::StripPrefix(spec->id, "/")))
      problems::AddUserOfSecret(source, user, users);
  }
}

}  // namespace

void AddSecretUsers(const Call& call, problems::UsersBySecret& users) {
  if (users.empty()) return;
  std::set<std::string> projects;
  for (const auto& [id, workload] : call.state().workloads) {
    const RunSpecPtr spec = call.catalog().FindSpec(id);
    AddSecretsOf(spec, id, users);
    for (const auto& [instance_id, instance] : workload.instances.all())
      AddSecretsOf(instance.spec, id, users);
    projects.insert(ProjectOf(spec));
  }
  for (const std::string& id : projects) {
    const Project& project = call.projects.history.Get(id);
    for (const auto& [number, version] : project.versions) {
      if (number == project.current) continue;
      for (const auto& [service, spec] : version.services)
        AddSecretsOf(spec, absl::StrCat("version ", number, " of ", id), users);
    }
  }
  const BackupPlans& plans = call.volumes.transfers.plans();
  for (const BackupPlans::Plans* list : {&plans.all(), &plans.scopes()}) {
    for (const auto& [key, plan] : *list) {
      if (plan.has_scope()) continue;
      const std::string user = "the backups of " + SubjectOfPlan(key);
      problems::AddUserOfSecret(plan.settings().secret(), user, users);
      for (const std::string& pair : plan.settings().secret_variables())
        problems::AddUserOfSecret(pair.substr(pair.find('=') + 1), user, users);
    }
  }
}

void AddSecretNeeds(const Call& call, problems::Findings& findings) {
  using problems::SecretNeed;
  if (findings.secret_users.empty()) return;
  call.volumes.files.ForEachKeptDefinition([&](const RunSpecPtr& spec,
                                               bool in_use) {
    if (!spec || (!in_use && !call.catalog().FindSpec(spec->id))) return;
    for (const auto& [key, source] : spec->secrets) {
      SecretNeed& need =
          findings.secret_needs[std::string(absl::StripPrefix(source, "/"))];
      need = std::max(need,
                      in_use ? SecretNeed::kNeeded : SecretNeed::kOldVersion);
    }
  });
}

void AddProblems(const Call& call, io::Duration tenure,
                 problems::Findings& findings) {
  Found& out = findings.problems;
  const bool has_balancers = !call.ingress.balancers.List().empty();
  for (const auto& [id, spec] : call.catalog().specs()) {
    const Workload& workload = *call.state().FindWorkload(id);
    const ServiceSummary summary = call.engine.SummaryOf(workload);
    AddAppProblem(call, workload, summary, out);
    AddEndedWorkers(workload, out);
    AddWrittenFiles(call, workload, out);
    AddRouteProblem(call, *spec, summary, has_balancers, out);
    if (call.ingress.issuer != nullptr)
      AddCertificateProblems(call, *spec, out);
  }
  for (const auto& [id, workload] : call.state().workloads)
    AddStuckChange(call, workload, out);
  AddUnscheduledJobs(call.projects.jobs, out);
  AddSourceProblems(call, out);
  AddProblemsOfRestore(call, out);
  AddBalancerProblems(call, findings);
  AddNameServerProblems(call, out);
  AddVolumeProblems(call, tenure, findings);
}

}  // namespace quorate::marathon
