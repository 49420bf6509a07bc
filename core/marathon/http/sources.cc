#include "core/marathon/http/sources.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/auth/secret_name.h"
#include "core/framework_host/framework_host.h"
#include "core/marathon/engine/projects/sources.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/field.h"
#include "core/marathon/spec/id.h"
#include "core/problems/remedies.h"
#include "core/rights/bounds.h"
#include "core/wire/built_images.h"
#include "core/wire/followers.h"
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

// The task that deploys a source has the team's rights, not its creator's.
absl::Status CheckTeamHas(const Call& call, const std::string& id,
                          rights::Privilege privilege) {
  rights::Demands demands;
  demands.Add(privilege);
  return call.caller.As(call.caller.FollowerOf(id)).CheckBounds(id, demands);
}

bool FollowerBuilds(const Call& call, const std::string& id) {
  const RunSpecPtr app = call.catalog().FindSpec(id + wire::kFollowerSuffix);
  return app && app->user == "root" &&
         CheckTeamHas(call, id, rights::Privilege::kBuilds).ok();
}

// buildah needs root. The follower's network has no other member.
json::Value FollowerApp(const Call& call, const SourceRecord& source) {
  const EngineOptions& options = call.engine.options();
  const std::string id = call.id + wire::kFollowerSuffix;
  const bool builds =
      source.has_repository() &&
      CheckTeamHas(call, call.id, rights::Privilege::kBuilds).ok();
  const std::string text = ObjectText([&](ObjectWriter& out) {
    out.Put("id", id).Put("user", builds ? "root" : "nobody");
    out.Put("cmd", "exec mesos follow --follower=" + call.id.substr(1));
    out.Put("instances", 1).Put("cpus", 0.01).Put("mem", 32);
    out.Object("resourceLimits")
        .Put("cpus", options.build_cpus)
        .Put("mem", options.build_mem);
    out.Key("container").Raw(R"({"type": "MESOS"})");
    out.PutEach("networks", std::vector{call.id + "/_follower"},
                [](const std::string& name, ObjectWriter& network) {
                  network.Put("name", name);
                });
    out.Object("upgradeStrategy")
        .Put("minimumHealthCapacity", 0)
        .Put("maximumOverCapacity", 0);
    out.Object("unreachableStrategy")
        .Put("inactiveAfterSeconds", 0)
        .Put("expungeAfterSeconds", 0);
    if (source.credentials().empty()) return;
    out.Object("secrets").Object("git").Put("source", source.credentials());
    out.Object("env").Object(wire::kFollowerCredentials).Put("secret", "git");
  });
  return json::Parse(text).value();
}

// The app is beyond the team's bounds, so that no member can edit or enter it.
http::Response ChangeFollower(const Call& call,
                              http::Response (*handler)(const Call&),
                              json::Value body) {
  Call inner = call;
  inner.caller = call.caller.As(call.caller.FollowerOf(""));
  inner.id += wire::kFollowerSuffix;
  inner.query = Query::Parse("/?force=true&partialUpdate=false").value();
  inner.body = std::move(body);
  return handler(inner);
}

// The follower's deployment ends at the canaries, before the upgrade does.
std::vector<std::string> HeldServices(const Call& call, const std::string& id) {
  std::vector<std::string> held;
  const auto& all = call.state().workloads;
  for (auto each = all.lower_bound(id + "/");
       each != all.end() && each->first.starts_with(id + "/"); ++each) {
    if (each->second.AwaitsPromotion()) held.push_back(each->first);
  }
  return held;
}

void WriteSource(const Call& call, const std::string& id,
                 const Sources::Source& source, ObjectWriter& out) {
  const SourceRecord& record = source.record;
  const EngineOptions& options = call.engine.options();
  out.Put("id", id).Put("state", NameOfState(record.state()));
  out.PutIfSet("repository", record.repository());
  out.PutIfSet("branch", record.branch()).PutIfSet("path", record.path());
  out.PutIfSet("credentials", record.credentials());
  out.Put("intervalSeconds", record.interval_seconds());
  out.Put("hold", record.hold()).Put("builds", FollowerBuilds(call, id));
  out.Put("cpus", options.build_cpus).Put("mem", options.build_mem);
  out.Put("principal", call.caller.FollowerOf(id));
  out.Put("request", record.request()).Put("hookCalls", source.hook_calls);
  out.PutIfSet("commit", record.commit()).Put("log", record.log());
  out.PutIfSet("fetchError", record.fetch_error());
  if (record.state() == record.DEPLOYED)
    out.PutIfSet("heldServices", HeldServices(call, id));
  if (const RunSpecPtr app =
          call.catalog().FindSpec(id + wire::kFollowerSuffix)) {
    out.Put("followerVersion", app->last_config_change_at);
    out.PutIfSet(
        "waitReason",
        app->instances == 0
            ? "it is stopped; 'mesos follow --now PROJECT' starts it"
            : call.engine.WaitReason(*call.state().FindWorkload(app->id)));
  }
  if (!call.caller.May(rights::Right::kDeploy, id)) return;
  out.PutIfSet("variables", record.variables()).PutIfSet("file", record.file());
  if (record.has_repository())
    out.Put("hook", absl::StrCat(wire::kHooksPath, id.substr(1), "/",
                                 record.hook_secret()));
}

http::Response NoSource(const Call& call) {
  return MessageResponse(
      404, absl::StrCat(call.id, " follows no repository; see 'mesos follow'"));
}

// Has the follower begin anew.
http::Response SaveRequest(const Call& call, SourceRecord source) {
  const Sources::Source* earlier = call.engine.sources().Find(call.id);
  // The number also exceeds those of a source that was deleted.
  source.set_request(
      std::max<int64_t>(earlier == nullptr ? 0 : earlier->record.request() + 1,
                        io::ToUnixSeconds(call.clock.WallNow())));
  source.clear_state();
  source.clear_commit();
  source.clear_log();
  source.clear_fetch_error();
  call.engine.sources().Save(call.id, source);
  return handlers::GetSource(call);
}

// The last line of a failed deployment says why.
std::string LastLineOf(absl::string_view log) {
  log = absl::StripTrailingAsciiWhitespace(log);
  return std::string(log.substr(log.rfind('\n') + 1, 300));
}

// A follower of 3.3 runs its own program to deploy, and cannot find it after an
// upgrade of its host. The whole log is then the shell's complaint.
bool HasLostItsProgram(const SourceRecord& report) {
  const absl::string_view log =
      absl::StripTrailingAsciiWhitespace(report.log());
  return report.state() == report.FAILED && absl::StartsWith(log, "sh: ") &&
         absl::StrContains(log, " exec: : ") && !absl::StrContains(log, '\n');
}

}  // namespace

void AddSourceProblems(const Call& call, std::vector<problems::Problem>& out) {
  for (const auto& [id, source] : call.engine.sources().all()) {
    const SourceRecord& record = source.record;
    const bool has_failed = record.state() == record.FAILED;
    if (record.hold() || (!has_failed && record.fetch_error().empty()))
      continue;
    out.push_back(
        {.kind = "source_failed",
         .subject = "app:" + id + wire::kFollowerSuffix,
         .summary = absl::StrCat(
             id, " is not deployed from ",
             record.commit().empty() || !has_failed
                 ? "its source"
                 : "commit " + record.commit().substr(0, 12),
             ": ",
             LastLineOf(has_failed ? record.log() : record.fetch_error())),
         .remedy =
             problems::Advice(problems::Remedy::kShowBuildLog, id.substr(1)) +
             " shows the log",
         .owner = id,
         .grace = std::chrono::minutes(has_failed ? 0 : 5)});
  }
}

namespace handlers {

http::Response ListSources(const Call& call) {
  std::vector<std::string> ids;
  for (const auto& [id, source] : call.engine.sources().all()) {
    if (call.Reads(id)) ids.push_back(id);
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("sources", ids, [&](const std::string& id, ObjectWriter& item) {
      WriteSource(call, id, *call.engine.sources().Find(id), item);
    });
  });
}

http::Response GetSource(const Call& call) {
  const Sources::Source* source = call.engine.sources().Find(call.id);
  if (source == nullptr) return NoSource(call);
  return ObjectResponse(
      [&](ObjectWriter& out) { WriteSource(call, call.id, *source, out); });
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
  const absl::Status allowed =
      CheckTeamHas(call, call.id, rights::Privilege::kContainers);
  if (!allowed.ok()) return ErrorResponse(allowed);
  http::Response started =
      ChangeFollower(call, PutApp, FollowerApp(call, *source));
  if (started.status / 100 != 2) return started;
  const Sources::Source* earlier = call.engine.sources().Find(call.id);
  // A follower gets the value of its secret only when it starts.
  if (earlier != nullptr && !source->credentials().empty() &&
      earlier->record.credentials() == source->credentials()) {
    http::Response restarted = ChangeFollower(call, RestartApp, json::Value());
    if (restarted.status / 100 != 2) return restarted;
  }
  source->set_hook_secret(earlier != nullptr
                              ? earlier->record.hook_secret()
                              : call.engine.sources().NewHookSecret());
  return SaveRequest(call, *std::move(source));
}

http::Response DeploySource(const Call& call) {
  const Sources::Source* source = call.engine.sources().Find(call.id);
  if (source == nullptr) return NoSource(call);
  SourceRecord record = source->record;
  record.clear_hold();
  const RunSpecPtr follower =
      call.catalog().FindSpec(call.id + wire::kFollowerSuffix);
  if (!follower || follower->instances == 0) {
    http::Response started =
        ChangeFollower(call, PutApp, FollowerApp(call, record));
    if (started.status / 100 != 2) return started;
  }
  return SaveRequest(call, std::move(record));
}

http::Response ReportOnSource(const Call& call) {
  const Sources::Source* source = call.engine.sources().Find(call.id);
  if (source == nullptr) return NoSource(call);
  Problems problems;
  const Field in(call.body, problems);
  SourceRecord record = source->record;
  int64_t request = 0;
  in["request"].Required().Read(request);
  if (std::string name; in["state"].Read(name)) {
    SourceRecord::State state = SourceRecord::WAITING;
    if (!SourceRecord::State_Parse(absl::AsciiStrToUpper(name), &state))
      in["state"].Fail("is not the state of a source");
    record.set_state(state);
  }
  // A byte that is not UTF-8 has become three.
  constexpr size_t kMaxBytes = 3 * wire::kSourceLogBytes;
  ReadSourceText(in["commit"], kMaxSourceWordBytes, *record.mutable_commit());
  ReadSourceText(in["log"], kMaxBytes, *record.mutable_log());
  ReadSourceText(in["fetchError"], kMaxBytes, *record.mutable_fetch_error());
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  // The commit stays due, so the follower's successor deploys it.
  if (in["state"].present() && HasLostItsProgram(record)) {
    http::Response restarted = ChangeFollower(call, RestartApp, json::Value());
    return restarted.status / 100 == 2 ? GetSource(call) : restarted;
  }
  if (request == record.request()) call.engine.sources().Save(call.id, record);
  return GetSource(call);
}

http::Response DeleteSource(const Call& call) {
  if (call.engine.sources().Find(call.id) == nullptr) return NoSource(call);
  const absl::Status removed = call.engine.sources().Remove(call.id);
  if (!removed.ok()) return ErrorResponse(removed);
  return ObjectResponse([&](ObjectWriter& out) { out.Put("id", call.id); });
}

}  // namespace handlers
}  // namespace quorate::marathon
