#include "core/marathon/projects/routes/sources.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/definitions/json/field.h"
#include "core/definitions/requests/spec_edits.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/version.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/follower_app.h"
#include "core/marathon/projects/routes/hooks.h"
#include "core/marathon/projects/routes/stamps.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/built_images.h"
#include "core/protocol/wire/followers.h"
#include "core/security/auth/secret_name.h"
#include "core/security/rights/bounds.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using SourceRecord = records::Source;

constexpr size_t kMaxSourceWordBytes = 1024;
constexpr size_t kMaxSourceTextBytes = 256 << 10;

std::string NameOfState(SourceRecord::State state) {
  return absl::AsciiStrToLower(SourceRecord::State_Name(state));
}

// A path or a transport helper would read the host's files or run its programs.
bool IsRemoteRepository(absl::string_view url) {
  if (!std::ranges::all_of(url, absl::ascii_isgraph)) return false;
  for (const char* scheme : {"https://", "http://", "ssh://", "git://"}) {
    if (absl::ConsumePrefix(&url, scheme))
      return !url.empty() && url.front() != '-';
  }
  // "git@example.com:shop.git"
  const size_t colon = url.find(':');
  return colon != url.npos && url.find('@') < colon && url.find('/') > colon &&
         url.front() != '-' && !absl::StrContains(url, "::");
}

bool HasPassword(absl::string_view url) {
  return (absl::ConsumePrefix(&url, "https://") ||
          absl::ConsumePrefix(&url, "http://")) &&
         url.find('@') < url.find('/');
}

void ReadSourceText(const Field& field, size_t limit, std::string& out) {
  if (field.Read(out) && out.size() > limit)
    field.Fail(absl::StrCat("may have at most ", limit, " bytes"));
}

absl::StatusOr<SourceRecord> ReadSource(const Call& call) {
  Problems problems;
  const Field in(call.body, problems);
  constexpr absl::string_view kKeys[] = {
      "repository", "branch",    "path", "credentials",
      "file",       "variables", "hold", "intervalSeconds"};
  for (const auto& [key, field] : in.Members()) {
    if (std::ranges::count(kKeys, key) == 0)
      field.Fail("is not a key of a source");
  }
  SourceRecord source;
  std::string url;
  ReadSourceText(in["repository"], kMaxSourceWordBytes, url);
  ReadSourceText(in["branch"], kMaxSourceWordBytes, *source.mutable_branch());
  ReadSourceText(in["path"], kMaxSourceWordBytes, *source.mutable_path());
  ReadSourceText(in["credentials"], kMaxSourceWordBytes,
                 *source.mutable_credentials());
  ReadSourceText(in["file"], kMaxSourceTextBytes, *source.mutable_file());
  ReadSourceText(in["variables"], kMaxSourceTextBytes,
                 *source.mutable_variables());
  if (bool hold = false; in["hold"].Read(hold)) source.set_hold(hold);
  if (int seconds = 0; in["intervalSeconds"].Read(seconds)) {
    if (seconds < 1) in["intervalSeconds"].Fail("must be at least 1");
    source.set_interval_seconds(seconds);
  }
  if (url.empty() == source.file().empty())
    in.Fail("must have either a repository or a file");
  if (url.empty() &&
      !(source.branch() + source.path() + source.credentials()).empty())
    in["file"].Fail("excludes branch, path and credentials");
  if (!url.empty() && !IsRemoteRepository(url))
    in["repository"].Fail(
        "must be a URL with https, http, ssh or git, or USER@HOST:PATH");
  if (HasPassword(url))
    in["repository"].Fail(
        "must not hold a login, which all readers would see; give that as the "
        "credentials");
  if (source.branch().find_first_of(":*^ \n") != std::string::npos)
    in["branch"].Fail("is not the name of a branch or a tag");
  const std::string& secret = source.credentials();
  if (!secret.empty() && (!auth::CheckSecretName(secret).ok() ||
                          auth::ScopeOfSecret(secret) != call.id.substr(1)))
    in["credentials"].Fail(
        absl::StrCat("must name a secret of the project, "
                     "such as ",
                     call.id.substr(1), "/git"));
  if (!url.empty()) source.set_repository(url);
  RETURN_IF_ERROR(problems.ToStatus());
  return source;
}

// The app is beyond the team's bounds, so that no member can edit or enter it.
http::Response ChangeFollower(const Call& call, const RequestEdit& edit) {
  Call inner = call;
  inner.caller = call.caller.As(call.caller.FollowerOf(""));
  inner.id += wire::kFollowerSuffix;
  inner.query = Query::Parse("/?force=true").value();
  return Deploy(inner, edit);
}

http::Response PutFollower(const Call& call, const SourceRecord& source) {
  const json::Value app = FollowerApp(call, source);
  return ChangeFollower(call, [&](const EditContext& context) {
    return UpdateApp(context, call.id + wire::kFollowerSuffix, app,
                     UpdateMode::kReplace);
  });
}

http::Response RestartFollower(const Call& call) {
  return ChangeFollower(call, [&](const EditContext& context) {
    return Restart(context.catalog, call.id + wire::kFollowerSuffix,
                   context.version);
  });
}

// Returns "" if the state says all.
std::string StatusOfSource(const Call& call, const std::string& id,
                           const SourceRecord& record) {
  const SourceRecord::Progress& progress = record.progress();
  if (record.state() != record.DEPLOYED && !progress.is_cancelled()) return "";
  if (call.projects.commits.IsRolledBack(id)) return "rolled back";
  if (progress.is_cancelled()) return "cancelled";
  return progress.version() != 0 &&
                 progress.version() != call.projects.history.Get(id).current
             ? "replaced"
             : "";
}

// The `state` of a held commit is "deployed", and that of one that cannot run
// is "failed". The `status` tells them apart.
void WriteProgress(const Call& call, const std::string& id,
                   const SourceRecord& record, answers::Source& out) {
  const Commits& commits = call.projects.commits;
  const records::Operation* running = commits.Running(id);
  const bool is_submitted = running != nullptr && running->has_deployment();
  const std::vector<std::string> held =
      is_submitted || record.state() == record.DEPLOYED
          ? commits.HeldServices(id)
          : std::vector<std::string>();
  const std::string state =
      held.empty() ? NameOfState(record.state()) : "deployed";
  const std::string status =
      held.empty() ? StatusOfSource(call, id, record) : "held";
  const bool is_stuck = is_submitted && held.empty() && !commits.IsBusy(id);
  out.set_state(is_stuck ? std::string("failed") : state);
  out.set_status(status.empty() ? state : status);
  *out.mutable_held_services() = answers::Strings(held);
  if (running != nullptr) out.set_operation(IdOf(*running));
  if (is_submitted) out.set_deployment_id(running->deployment());
  out.set_busy(commits.IsBusy(id) || record.progress().is_paused() ||
               Commits::WaitsAfterRestore(record));
  out.set_restored(record.is_restored());
  if (running != nullptr && record.progress().failed_builds() > 0)
    out.set_attempt(record.progress().failed_builds() + 1);
  out.set_retries(Commits::WillRetry(record));
  out.set_paused(record.progress().is_paused());
  out.set_overruling(commits.IsOverruling(record));
  out.set_waiting_commit(record.progress().waiting_commit());
  out.set_replace_volumes(record.progress().replaces_volumes());
  out.set_commit(record.commit());
  out.set_log(record.log());
  out.set_skipped_lines(record.progress().skipped_lines());
  out.set_error(record.progress().error());
  const Project& project = call.projects.history.Get(id);
  const ProjectVersion* version = project.Find(project.current);
  if (version != nullptr && !version->interrupted && !version->source.differs)
    out.set_running_commit(version->source.commit);
}

void WriteSource(const Call& call, const std::string& id,
                 const Sources::Source& source, answers::Source& out) {
  const SourceRecord& record = source.record;
  const EngineOptions& options = call.engine.options();
  out.set_id(id);
  WriteProgress(call, id, record, out);
  out.set_repository(record.repository());
  out.set_branch(record.branch());
  out.set_path(record.path());
  out.set_credentials(record.credentials());
  out.set_interval_seconds(record.interval_seconds());
  out.set_hold(record.hold());
  out.set_builds(FollowerBuilds(call, id));
  out.set_cpus(options.build_cpus);
  out.set_mem(options.build_mem);
  out.set_principal(call.caller.FollowerOf(id));
  out.set_request(record.request());
  out.set_hook_calls(source.hook_calls);
  out.set_fetch_error(record.fetch_error());
  out.set_known_hosts(record.known_hosts());
  out.set_submodules(record.submodules());
  out.set_needs_submodules(true);  // For the followers of release 3.5.
  if (const RunSpecPtr app =
          call.catalog().FindSpec(id + wire::kFollowerSuffix)) {
    out.set_follower_version(FormatTimestamp(app->config));
    out.set_wait_reason(
        app->instances == 0
            ? "it is stopped; 'mesos follow --now PROJECT' starts it"
            : call.engine.WaitReason(*call.state().FindWorkload(app->id)));
  }
  out.set_stamp(StampOfSource(call, id));
  out.set_user(record.requester());
  if (!call.caller.May(rights::Right::kDeploy, id)) {
    // These logs may quote the values of variables that are not deployed.
    if (record.hold() || !record.has_repository()) out.clear_log();
    return;
  }
  out.set_variables(record.variables());
  out.set_file(record.file());
  if (!record.has_repository()) return;
  out.set_hook_url(PublicHookUrl(call, id, record.hook_secret()));
  out.set_hook(
      absl::StrCat(wire::kHooksPath, id.substr(1), "/", record.hook_secret()));
}

http::Response NoSource(const Call& call) {
  return MessageResponse(
      404, absl::StrCat(call.id, " follows no repository; see 'mesos follow'"));
}

// The deployment of a pasted file would outlast its source, which alone has the
// file's variables.
absl::Status CheckNoFileDeploys(const Call& call, absl::string_view refusal) {
  const Sources::Source* source = call.projects.sources.Find(call.id);
  if (source == nullptr || source->record.has_repository())
    return absl::OkStatus();
  const records::Operation* running = call.projects.commits.Running(call.id);
  if (running == nullptr ||
      !call.state().deployments.contains(running->deployment()))
    return absl::OkStatus();
  return client::Because(client::kTooLateCode,
                         absl::FailedPreconditionError(refusal));
}

// Whether the `settings` leave the commit of `earlier` where it is.
bool KeepsCommit(const Call& call, const SourceRecord& earlier,
                 const SourceRecord& settings) {
  if (!settings.has_repository() || settings.hold() || earlier.hold() ||
      settings.repository() != earlier.repository() ||
      settings.branch() != earlier.branch() ||
      settings.path() != earlier.path())
    return false;
  const Commits& commits = call.projects.commits;
  if (commits.IsRolledBack(call.id) || earlier.progress().is_cancelled() ||
      earlier.progress().is_paused() || Commits::WaitsAfterRestore(earlier))
    return true;
  if (settings.variables() != earlier.variables()) return false;
  if (const records::Operation* running = commits.Running(call.id))
    return running->has_deployment();
  // New credentials may repair a fetch or a build.
  return call.query.Flag("keep") && !earlier.commit().empty() &&
         earlier.progress().failed_builds() == 0;
}

void SaveSettings(const Call& call, const SourceRecord& settings) {
  const Sources::Source* earlier = call.projects.sources.Find(call.id);
  SourceRecord record = earlier != nullptr ? earlier->record : SourceRecord();
  if (earlier == nullptr)
    record.set_hook_secret(call.projects.sources.NewHookSecret());
  const bool keeps_commit = KeepsCommit(call, record, settings);
  if (!record.has_repository() && record.state() == record.DEPLOYED) {
    SourceRecord::Pasted& pasted = *record.mutable_earlier();
    pasted.set_file(record.file());
    pasted.set_variables(record.variables());
    pasted.set_requester(record.requester());
    pasted.set_version(record.progress().version());
  }
  if (record.repository() != settings.repository()) {
    // The submodules stay, because the repository may only have moved.
    record.clear_known_hosts();
  }
  // New variables take effect at the end of a pause.
  if (record.progress().is_paused() && !record.progress().is_cancelled() &&
      !call.projects.commits.IsRolledBack(call.id) &&
      record.variables() != settings.variables())
    record.mutable_progress()->set_is_cut_short(true);
  // ReadSource sets all others.
  record.clear_repository();
  record.clear_interval_seconds();
  record.clear_hold();
  record.MergeFrom(settings);
  if (keeps_commit) return call.projects.sources.Save(call.id, record);
  record.set_requester(call.request.principal.value_or(""));
  SourceRecord::Progress wish;
  wish.set_replaces_volumes(call.query.Flag("replaceVolumes"));
  call.projects.commits.Request(call.id, record, wish);
}

absl::StatusOr<Commits::Report> ReadReport(const Call& call) {
  Problems problems;
  const Field in(call.body, problems);
  Commits::Report report;
  in["request"].Required().Read(report.request);
  in["skippedLines"].Read(report.skipped_lines);
  if (std::string name; in["state"].Read(name) &&
                        !SourceRecord::State_Parse(absl::AsciiStrToUpper(name),
                                                   &report.state.emplace()))
    in["state"].Fail("is not the state of a source");
  const auto read = [&](const char* key, size_t limit, auto& out) {
    if (in[key].present()) ReadSourceText(in[key], limit, out.emplace());
  };
  // A byte that is not UTF-8 has become three.
  constexpr size_t kMaxBytes = 3 * wire::kSourceLogBytes;
  read("commit", kMaxSourceWordBytes, report.commit);
  read("after", kMaxSourceWordBytes, report.after);
  read("head", kMaxSourceWordBytes, report.head);
  read("log", kMaxBytes, report.log);
  read("fetchError", kMaxBytes, report.fetch_error);
  read("knownHosts", kMaxBytes, report.known_hosts);
  read("submodules", kMaxBytes, report.submodules);
  RETURN_IF_ERROR(problems.ToStatus());
  return report;
}

std::string LastLineOf(absl::string_view log) {
  log = absl::StripTrailingAsciiWhitespace(log);
  return std::string(log.substr(log.rfind('\n') + 1, 300));
}

}  // namespace

void AddSourceProblems(const Call& call, std::vector<problems::Problem>& out) {
  for (const auto& [id, source] : call.projects.sources.all()) {
    const SourceRecord& record = source.record;
    if (Commits::WaitsAfterRestore(record)) {
      out.push_back(
          {.kind = "source_waits",
           .subject = "app:" + id + wire::kFollowerSuffix,
           .summary = absl::StrCat(
               id, " stays as it was in the cluster's backup, because commit ",
               record.progress().waiting_commit().substr(0, 12),
               " may have been rolled back since"),
           .remedy =
               "when its volumes are back and that commit is wanted, run " +
               problems::Advice(problems::Remedy::kDeployHead, id.substr(1)),
           .owner = id});
    }
    // The problem lasts while a failed build is repeated.
    const bool has_failed = !record.progress().is_cancelled() &&
                            (record.state() == record.FAILED ||
                             record.progress().failed_builds() > 0);
    if (record.hold() || (!has_failed && record.fetch_error().empty()))
      continue;
    out.push_back({.kind = "source_failed",
                   .subject = "app:" + id + wire::kFollowerSuffix,
                   .summary = absl::StrCat(
                       id, " is not deployed from ",
                       record.commit().empty() || !has_failed
                           ? "its source"
                           : "commit " + record.commit().substr(0, 12),
                       ": ",
                       LastLineOf(has_failed ? record.progress().error()
                                             : record.fetch_error())),
                   .remedy = problems::Advice(problems::Remedy::kShowBuildLog,
                                              id.substr(1)) +
                             " shows the log",
                   .owner = id,
                   .grace = std::chrono::minutes(has_failed ? 0 : 5)});
  }
}

absl::StatusOr<bool> IsFromFollower(const Call& call,
                                    const std::string& commit) {
  const records::Operation* building = call.projects.commits.Building(call.id);
  const bool is_awaited = building != nullptr && building->commit() == commit;
  const std::optional<std::string> request = call.query.Last("sourceRequest");
  const std::optional<std::string>& user = call.request.principal;
  if (!request && !(user && user->starts_with(wire::kFollowerPrefix)))
    return false;
  if (call.query.Flag("dryRun") ||
      (is_awaited &&
       request ==
           absl::StrCat(call.projects.sources.Find(call.id)->record.request())))
    return true;
  return absl::FailedPreconditionError(
      "This commit was cancelled, or has been submitted already");
}

namespace handlers {

http::Response ListSources(const Call& call) {
  answers::SourceList out;
  for (const auto& [id, source] : call.projects.sources.all()) {
    if (call.Reads(id)) WriteSource(call, id, source, *out.add_sources());
  }
  return AnswerResponse(out);
}

http::Response GetSource(const Call& call) {
  const Sources::Source* source = call.projects.sources.Find(call.id);
  if (source == nullptr) return NoSource(call);
  answers::Source out;
  WriteSource(call, call.id, *source, out);
  return AnswerResponse(out);
}

http::Response PutSource(const Call& call) {
  if (!wire::IsImageProject(call.id.substr(1)))
    return MessageResponse(
        422, "The name of a project has lower-case letters, digits and '-'");
  const auto& host = call.shell.options();
  if (host.security && host.security->credentials && !host.rights)
    return MessageResponse(
        409,
        "A follower logs in with a team's rights, so the masters and Marathon "
        "need --rights");
  absl::StatusOr<SourceRecord> source = ReadSource(call);
  if (!source.ok()) return ErrorResponse(source.status());
  const absl::Status allowed = CheckFollowerAllowed(call, *source);
  if (!allowed.ok()) return ErrorResponse(allowed);
  const absl::Status idle = CheckNoFileDeploys(
      call,
      "Another file of this project is being deployed; wait until that "
      "deployment ends, or roll it back");
  if (!idle.ok()) return ErrorResponse(idle);
  if (call.query.Flag("dryRun")) return IdResponse(call.id);
  http::Response started = PutFollower(call, *source);
  if (started.status / 100 != 2) return started;
  const Sources::Source* earlier = call.projects.sources.Find(call.id);
  // A follower gets the value of its secret only when it starts.
  if (earlier != nullptr && !source->credentials().empty() &&
      earlier->record.credentials() == source->credentials()) {
    http::Response restarted = RestartFollower(call);
    if (restarted.status / 100 != 2) return restarted;
  }
  SaveSettings(call, *source);
  return GetSource(call);
}

http::Response DeploySource(const Call& call) {
  const Sources::Source* source = call.projects.sources.Find(call.id);
  if (source == nullptr) return NoSource(call);
  SourceRecord record = source->record;
  record.clear_hold();
  record.set_requester(call.request.principal.value_or(""));
  const RunSpecPtr follower =
      call.catalog().FindSpec(call.id + wire::kFollowerSuffix);
  if (!follower || follower->instances == 0) {
    http::Response started = PutFollower(call, record);
    if (started.status / 100 != 2) return started;
  }
  SourceRecord::Progress wish;
  wish.set_replaces_volumes(call.query.Flag("replaceVolumes"));
  if (const auto commit = call.query.Last("commit"))
    wish.set_planned_commit(commit->substr(0, kMaxSourceWordBytes));
  call.projects.commits.Request(call.id, std::move(record), wish);
  return GetSource(call);
}

http::Response PauseSource(const Call& call) {
  if (call.projects.sources.Find(call.id) == nullptr) return NoSource(call);
  call.projects.commits.SetPaused(call.id, call.request.method == "POST");
  return GetSource(call);
}

http::Response ReportOnSource(const Call& call) {
  if (call.projects.sources.Find(call.id) == nullptr) return NoSource(call);
  const absl::StatusOr<Commits::Report> report = ReadReport(call);
  if (!report.ok()) return ErrorResponse(report.status());
  // The commit stays due, so the follower's successor deploys it.
  if (Commits::OmitsHead(call.projects.sources.Find(call.id)->record,
                         *report)) {
    http::Response restarted = RestartFollower(call);
    return restarted.status / 100 == 2 ? GetSource(call) : restarted;
  }
  call.projects.commits.OnReport(call.id, *report);
  return GetSource(call);
}

http::Response DeleteSource(const Call& call) {
  if (call.projects.sources.Find(call.id) == nullptr) return NoSource(call);
  const absl::Status idle = CheckNoFileDeploys(
      call,
      "This file is being deployed already, so it cannot be discarded; roll "
      "that deployment back");
  if (!idle.ok()) return ErrorResponse(idle);
  const absl::Status removed = call.projects.sources.Remove(call.id);
  if (!removed.ok()) return ErrorResponse(removed);
  return IdResponse(call.id);
}

}  // namespace handlers
}  // namespace quorate::marathon
