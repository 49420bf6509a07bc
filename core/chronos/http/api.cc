#include "core/chronos/http/api.h"

#include <glog/logging.h>

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/crypto/secret.h"
#include "core/base/json/writer.h"
#include "core/base/logging.h"
#include "core/chronos/http/authorization.h"
#include "core/chronos/http/shares.h"
#include "core/chronos/http/views.h"
#include "core/chronos/job/job_lint.h"
#include "core/chronos/job/job_reader.h"
#include "core/chronos/job/json_field.h"
#include "core/framework/host/request_audit.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::chronos {
namespace {

absl::Status NoSuchJobError(absl::string_view name) {
  return client::WithCodes(
      absl::NotFoundError(absl::StrCat("Job ", Quoted(name), " not found")),
      {client::kUnknownJobCode});
}

// The agent of a task of the deleted job `name` that has not ended, or null. A
// task's id has the form "ct:TIME:ATTEMPT:NAME:ARGUMENTS".
const std::string* AgentWithOrphanOf(const JobTable& table,
                                     absl::string_view name) {
  for (const auto& [task_id, agent_id] : table.orphans()) {
    const std::vector<absl::string_view> parts = absl::StrSplit(task_id, ':');
    if (parts.size() > 3 && parts[3] == name) return &agent_id;
  }
  return nullptr;
}

// Only our own route for runs says more than the original Chronos.
absl::Status MissingJobError(const JobTable& table, absl::string_view name,
                             absl::string_view pattern) {
  const std::string* agent_id = AgentWithOrphanOf(table, name);
  if (agent_id == nullptr || !absl::EndsWith(pattern, "/runs"))
    return NoSuchJobError(name);
  return client::WithCodes(
      absl::NotFoundError(absl::StrCat(
          "job ", Quoted(name), " is deleted, but its run has not ended yet; ",
          "if the agent ", *agent_id, " is off for good, run ",
          problems::Advice(problems::Remedy::kGiveUpAgent, *agent_id))),
      {client::kUnknownJobCode, client::kRunsStoppingCode});
}

// An error is the caller's fault and becomes a 400, as in the original, or
// a 403. A condition of the caller's own that does not hold becomes a 409.
using Result = absl::StatusOr<http::Response>;

constexpr char kText[] = "text/plain; charset=utf-8";
constexpr int kMaxPreview = 1000;
constexpr int kMaxLimit = 1000000;
// Clients and proxies limit the size of a response's headers.
constexpr size_t kMaxWarnings = 5;
constexpr size_t kMaxWarningBytes = 600;

struct ApiCall {
  const http::Request& request;
  const JobDefaults& defaults;
  Millis now;
  Engine& engine;
  absl::string_view url_prefix;
  const rights::Caller& caller;
  std::set<std::string>& affected;  // For the audit log.
  std::string segment;  // The part of the path that the wildcard matched.
  Job* job = nullptr;   // The job that `segment` names, for a {job} route.

  bool Reads(const std::string& name) const {
    return caller.May(rights::Right::kRead, name);
  }

  absl::Status Authorize(const JobDefinition& definition) const {
    return AuthorizeDefinition(caller, engine.table(), definition,
                               defaults.user);
  }

  void Record(const std::string& name, const char* kind,
              std::string message) const {
    engine.Record(
        {name, kind, std::move(message), request.principal.value_or("")});
  }

  std::string Query(const std::string& key) const {
    const auto found = request.query.find(key);
    return found == request.query.end() ? "" : found->second;
  }

  absl::StatusOr<int> QueryInt(const std::string& key, int fallback,
                               int max) const {
    const std::string text = Query(key);
    int value = fallback;
    if (!text.empty() &&
        (!absl::SimpleAtoi(text, &value) || value < 0 || value > max)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", key, "': expected a whole number from 0 to ", max,
                       ", not ", Quoted(text)));
    }
    return value;
  }
};

http::Response NoContent() { return {.status = 204}; }

http::Response ResponseOf(Result result) {
  if (result.ok()) return *std::move(result);
  const int status = absl::IsPermissionDenied(result.status()) ? 403
                     : absl::IsAborted(result.status())        ? 409
                                                               : 400;
  http::Response response = ErrorResponse(status, result.status().message());
  std::set<std::string> codes;
  if (const auto field = result.status().GetPayload(kFieldPayload);
      field && field->size() <= kMaxWarningBytes)
    codes = {"invalid", "field=" + http::PercentEncode(std::string(*field))};
  client::SendCodes(client::WithCodes(result.status(), codes), response);
  return response;
}

http::Response WithWarnings(http::Response response, const std::string& heading,
                            std::vector<std::string> warnings,
                            const std::set<std::string>& codes) {
  if (!warnings.empty() && response.status < 400)
    client::SendCodes(client::WithCodes(absl::UnknownError(""), codes),
                      response);
  if (warnings.size() > kMaxWarnings) {
    const size_t more = warnings.size() - kMaxWarnings;
    warnings.resize(kMaxWarnings);
    warnings.push_back(absl::StrCat("there are ", more, " more problems"));
  }
  for (const std::string& warning : warnings) {
    const std::string text =
        absl::StrCat(heading, ": ",
                     absl::StrReplaceAll(
                         absl::CHexEscape(warning.substr(0, kMaxWarningBytes)),
                         {{"\\'", "'"}}));
    LOG(WARNING) << text;
    response.headers.Add("Warning", absl::StrCat("299 - \"", text, "\""));
  }
  return response;
}

// `job` may be null.
std::string StampOf(const Job* job) {
  if (job == nullptr) return "none";
  return absl::BytesToHexString(
      crypto::Sha256(job->definition.SerializeAsString()).substr(0, 8));
}

// With ifVersion, a change is only for the definition that its user has seen.
absl::Status CheckStamp(const ApiCall& call, const std::string& name) {
  const Job* job = call.engine.table().Find(name);
  const std::string named = call.Query("ifVersion");
  if (named.empty() || named == StampOf(job)) return absl::OkStatus();
  return client::WithCodes(
      absl::AbortedError(absl::StrCat("job ", Quoted(name), " has been ",
                                      job == nullptr    ? "deleted"
                                      : named == "none" ? "created"
                                                        : "changed",
                                      " meanwhile")),
      {"stale", "version=" + StampOf(job)});
}

Result PutJob(const ApiCall& call, bool dependent) {
  ASSIGN_OR_RETURN(JobDefinition job,
                   ReadJob(call.request.body, call.defaults, call.now));
  call.affected.insert(job.name());
  RETURN_IF_ERROR(call.Authorize(job));
  RETURN_IF_ERROR(CheckStamp(call, job.name()));
  if (dependent == job.parents().empty()) {
    return FieldError("parents",
                      dependent ? "at least one job is required; post a job "
                                  "without parents to /v1/scheduler/iso8601"
                                : "post a job with parents to "
                                  "/v1/scheduler/dependency");
  }
  RETURN_IF_ERROR(CheckShares(call.caller, call.engine.table(), job));
  const std::string name = job.name();
  std::set<std::string> codes;
  std::vector<std::string> warnings = LintJob(job, codes);
  absl::StatusOr<PostedCounters> counters = PostedCounters();
  if (call.engine.table().Find(name) == nullptr) {
    counters = ReadCounters(call.request.body);
  }
  if (!counters.ok()) {
    codes.insert("invalid-counters");
    warnings.push_back(
        absl::StrCat("its counters start at 0: ", counters.status().message()));
  }
  const Job* existing = call.engine.table().Find(name);
  const std::string before =
      existing ? existing->definition.SerializeAsString() : "";
  RETURN_IF_ERROR(call.engine.editor().Put(
      std::move(job), call.now, counters.value_or(PostedCounters())));
  const JobDefinition& stored = call.engine.table().Find(name)->definition;
  if (stored.SerializeAsString() != before) {
    call.Record(
        name, existing ? history::kind::kChanged : history::kind::kCreated,
        stored.disabled() ? "new definition, disabled" : "new definition");
  }
  LOG_IF(INFO, LogsInfo()) << "stored job " << name;
  return WithWarnings(NoContent(), "job " + name + " is stored with a problem",
                      std::move(warnings), codes);
}

// Requiring JSON keeps web pages from posting jobs with a plain form.
Result PutJobIfJson(const ApiCall& call, bool dependent) {
  const std::string type =
      call.request.headers.Get("Content-Type").value_or("application/json");
  if (absl::StartsWithIgnoreCase(type, "application/json")) {
    return PutJob(call, dependent);
  }
  return ErrorResponse(
      415, absl::StrCat("the content type is ", Quoted(type),
                        "; send the header 'Content-Type: application/json'"));
}

Result PutScheduled(const ApiCall& call) { return PutJobIfJson(call, false); }
Result PutDependent(const ApiCall& call) { return PutJobIfJson(call, true); }

Result CompareJob(const ApiCall& call) {
  ASSIGN_OR_RETURN(const JobDefinition posted,
                   ReadJob(call.request.body, call.defaults, call.now));
  RETURN_IF_ERROR(call.Authorize(posted));
  RETURN_IF_ERROR(call.caller.Check(rights::kReadId, posted.name()));
  RETURN_IF_ERROR(CheckShares(call.caller, call.engine.table(), posted));
  const Job* job = call.engine.table().Find(posted.name());
  http::Response response = ResponseOf(NoSuchJobError(posted.name()));
  if (job != nullptr) {
    ASSIGN_OR_RETURN(std::string text, JobChangeJson(*job, posted));
    response = http::Response::Json(std::move(text));
  }
  std::set<std::string> codes;
  std::vector<std::string> warnings = LintJob(posted, codes);
  return WithWarnings(std::move(response),
                      "job " + posted.name() + " has a problem",
                      std::move(warnings), codes);
}

Result ListJobs(const ApiCall& call) {
  std::vector<const Job*> jobs;
  for (const auto& [name, job] : call.engine.table().jobs()) {
    if (call.Reads(name)) jobs.push_back(&job);
  }
  return http::Response::Json(JobsJson(jobs));
}

bool ContainsIgnoringCase(absl::string_view text, absl::string_view part) {
  return part.empty() || absl::StrContains(absl::AsciiStrToLower(text),
                                           absl::AsciiStrToLower(part));
}

Result SearchJobs(const ApiCall& call) {
  ASSIGN_OR_RETURN(const int limit, call.QueryInt("limit", 10, kMaxLimit));
  ASSIGN_OR_RETURN(int offset, call.QueryInt("offset", 0, kMaxLimit));
  const std::string in_name = call.Query("name");
  const std::string in_command = call.Query("command");
  const std::string in_any = call.Query("any");
  std::vector<const Job*> found;
  for (const auto& [name, job] : call.engine.table().jobs()) {
    if (found.size() == limit) break;
    const std::string& command = job.definition.command();
    const bool matches = call.Reads(name) &&
                         ContainsIgnoringCase(name, in_name) &&
                         ContainsIgnoringCase(command, in_command) &&
                         (ContainsIgnoringCase(name, in_any) ||
                          ContainsIgnoringCase(command, in_any));
    if (matches && --offset < 0) found.push_back(&job);
  }
  return http::Response::Json(JobsJson(found));
}

Result Summary(const ApiCall& call) {
  ASSIGN_OR_RETURN(const int recent, call.QueryInt("recent", 0, kMaxLimit));
  return http::Response::Json(
      SummaryJson(call.engine.table(), recent, call.caller));
}

Result GetJob(const ApiCall& call) {
  std::string text = JobJson(*call.job);
  // Strict clients refuse a key that they have not asked for.
  if (call.Query("embed") == "stamp")
    text.insert(1, absl::StrCat(R"("stamp":")", StampOf(call.job), R"(",)"));
  return http::Response::Json(std::move(text));
}

absl::Status RefuseIfOfProject(const ApiCall& call, const char* remedy) {
  const std::string service = wire::ServiceOfJob(call.segment);
  if (service.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "job '", call.segment, "' is the service ", service, "; ", remedy));
}

Result RunNow(const ApiCall& call) {
  // Arguments can make the job run any command.
  if (!call.Query("arguments").empty()) {
    RETURN_IF_ERROR(RefuseIfOfProject(
        call, "run another command with 'mesos run SERVICE COMMAND'"));
    RETURN_IF_ERROR(call.Authorize(call.job->definition));
  }
  const std::string id =
      call.request.headers.Get("Quorate-Request-Id").value_or("");
  if (id.size() > 128)
    return absl::InvalidArgumentError("a request id may have 128 bytes");
  for (const auto* runs : {&call.job->open_runs, &call.job->history}) {
    for (const auto& [number, run] : *runs) {
      if (!id.empty() && run.request_id() == id &&
          run.arguments() == call.Query("arguments"))
        return NoContent();
    }
  }
  RETURN_IF_ERROR(CheckStamp(call, call.segment));
  if (call.Query("ifIdle") == "true" && !call.job->definition.concurrent() &&
      !call.job->open_runs.empty()) {
    return client::WithCodes(
        absl::AbortedError(
            absl::StrCat("job ", Quoted(call.segment),
                         " has a run in progress; wait for it, or kill it")),
        {"in-use"});
  }
  RETURN_IF_ERROR(CheckRunShare(call.caller, call.engine.table(), *call.job));
  call.Record(call.segment, history::kind::kRequested, "run now");
  call.engine.ledger().OpenRequestedRun(*call.job, call.Query("arguments"), id,
                                        call.now);
  return NoContent();
}

Result DeleteJob(const ApiCall& call) {
  bool force = true;
  if (!call.Query("force").empty() &&
      !absl::SimpleAtob(call.Query("force"), &force)) {
    return absl::InvalidArgumentError("'force': expected true or false");
  }
  // An explicit force is for a job whose Marathon has gone for good.
  if (call.Query("force").empty() || !force) {
    RETURN_IF_ERROR(RefuseIfOfProject(
        call,
        "stop or delete that service, or Marathon defines the job again"));
  }
  RETURN_IF_ERROR(
      AuthorizeDeletion(call.caller, call.engine.table(), call.segment));
  RETURN_IF_ERROR(CheckStamp(call, call.segment));
  const auto& children = call.engine.table().ChildrenOf(call.segment);
  if (!force && !children.empty()) {
    return client::WithCodes(absl::InvalidArgumentError(absl::StrCat(
                                 "job '", call.segment, "' is a parent of ",
                                 absl::StrJoin(children, ", "),
                                 "; change or delete those jobs first, or pass "
                                 "force=true (--force)")),
                             {"needs-force"});
  }
  call.affected.insert(children.begin(), children.end());
  call.Record(call.segment, history::kind::kDeleted,
              "the definition is removed");
  call.engine.editor().Delete(*call.job, call.now);
  LOG_IF(INFO, LogsInfo()) << "deleted job " << call.segment;
  return NoContent();
}

Result MarkSucceeded(const ApiCall& call) {
  call.Record(call.segment, history::kind::kRequested, "mark as successful");
  call.engine.ledger().MarkSucceeded(*call.job, call.now);
  return http::Response::Ok(
      absl::StrCat("marked job ", call.segment, " as successful: true"), kText);
}

Result KillTasks(const ApiCall& call) {
  call.Record(call.segment, history::kind::kRequested, "kill its runs");
  call.engine.tasks().KillRuns(*call.job, call.now);
  return NoContent();
}

Result NextRuns(const ApiCall& call) {
  ASSIGN_OR_RETURN(const int limit, call.QueryInt("limit", 10, kMaxPreview));
  return http::Response::Json(NextRunsJson(*call.job, limit));
}

Result Preview(const ApiCall& call) {
  ASSIGN_OR_RETURN(const int limit, call.QueryInt("limit", 10, kMaxPreview));
  const std::string interval = call.Query("schedule");
  const std::string cron = call.Query("cron");
  if (interval.empty() == cron.empty()) {
    return absl::InvalidArgumentError("pass either 'schedule' or 'cron'");
  }
  const std::string zone = call.Query("scheduleTimeZone");
  if (const auto found = FindTimeZone(zone); !found.ok()) {
    return FieldError("scheduleTimeZone", found.status().message());
  }
  const absl::StatusOr<Schedule> schedule =
      cron.empty() ? Schedule::FromIso8601(interval, zone, call.now)
                   : Schedule::FromCron(cron, zone, call.now);
  if (!schedule.ok()) {
    return FieldError(cron.empty() ? "schedule" : "cron",
                      schedule.status().message());
  }
  return http::Response::Json(PreviewJson(*schedule, limit));
}

Result Runs(const ApiCall& call) {
  ASSIGN_OR_RETURN(const int limit,
                   call.QueryInt("limit", kMaxLimit, kMaxLimit));
  return http::Response::Json(RunsJson(*call.job, limit, call.url_prefix));
}

Result JobStatistics(const ApiCall& call) {
  return http::Response::Json(JobStatisticsJson(*call.job));
}

Result Ranking(const ApiCall& call) {
  ASSIGN_OR_RETURN(std::string text,
                   RankingJson(call.engine.table(), call.segment, call.caller));
  return http::Response::Json(std::move(text));
}

Result Dot(const ApiCall& call) {
  return http::Response::Ok(GraphDot(call.engine.table(), call.caller), kText);
}

Result Csv(const ApiCall& call) {
  return http::Response::Ok(GraphCsv(call.engine.table(), call.caller), kText);
}

struct Route {
  absl::string_view method;
  absl::string_view pattern;  // With at most one wildcard in braces.
  Result (*handle)(const ApiCall&);
  rights::Need need;
};

using rights::kDeployId;
using rights::kDeploySome;
using rights::kReadId;
using rights::kReadSome;

constexpr Route kRoutes[] = {
    {"POST", "/iso8601", PutScheduled, kDeploySome},
    {"PUT", "/iso8601", PutScheduled, kDeploySome},
    {"POST", "/dependency", PutDependent, kDeploySome},
    {"PUT", "/dependency", PutDependent, kDeploySome},
    {"POST", "/dry-run", CompareJob, kDeploySome},
    {"GET", "/jobs", ListJobs, kReadSome},
    {"GET", "/jobs/search", SearchJobs, kReadSome},
    {"GET", "/jobs/summary", Summary, kReadSome},
    {"GET", "/job/{job}", GetJob, kReadId},
    {"PUT", "/job/{job}", RunNow, kDeployId},
    {"DELETE", "/job/{job}", DeleteJob, kDeployId},
    {"GET", "/job/stat/{job}", JobStatistics, kReadId},
    {"PUT", "/job/success/{job}", MarkSucceeded, kDeployId},
    {"GET", "/job/{job}/next", NextRuns, kReadId},
    {"GET", "/job/{job}/runs", Runs, kReadId},
    {"DELETE", "/task/kill/{job}", KillTasks, kDeployId},
    {"GET", "/preview", Preview, kReadSome},
    {"GET", "/stats/{figure}", Ranking, kReadSome},
    {"GET", "/graph/dot", Dot, kReadSome},
    {"GET", "/graph/csv", Csv, kReadSome},
};

// Returns what the wildcard matched, which is empty if there is no wildcard.
std::optional<absl::string_view> Match(absl::string_view pattern,
                                       absl::string_view path) {
  const size_t open = pattern.find('{');
  if (open == absl::string_view::npos) {
    if (pattern != path) return std::nullopt;
    return absl::string_view();
  }
  if (!absl::ConsumePrefix(&path, pattern.substr(0, open)) ||
      !absl::ConsumeSuffix(&path, pattern.substr(pattern.find('}') + 1)) ||
      path.empty() || absl::StrContains(path, '/')) {
    return std::nullopt;
  }
  return path;
}

http::Response Dispatch(absl::string_view path, ApiCall call) {
  const std::string method =
      call.request.method == "HEAD" ? "GET" : call.request.method;
  std::vector<absl::string_view> allowed;
  absl::Status refusal;
  for (const Route& route : kRoutes) {
    const std::optional<absl::string_view> segment = Match(route.pattern, path);
    if (!segment) continue;
    allowed.push_back(route.method);
    if (route.method != method) continue;
    call.segment = std::string(*segment);
    call.job = call.engine.table().Find(call.segment);
    const bool names_job = absl::StrContains(route.pattern, "{job}");
    if (names_job && method != "GET") call.affected = {call.segment};
    absl::Status status = call.caller.Check(route.need, call.segment);
    if (status.ok() && names_job && call.job == nullptr)
      status = MissingJobError(call.engine.table(), *segment, route.pattern);
    if (status.ok()) return ResponseOf(route.handle(call));
    // A later route may still match: /job/stat/runs for a job named "stat".
    refusal.Update(status);
  }
  if (!refusal.ok()) return ResponseOf(refusal);
  if (allowed.empty()) {
    return ErrorResponse(
        404, absl::StrCat("there is no endpoint ", Quoted(call.request.path)));
  }
  const std::string methods = absl::StrJoin(allowed, ", ");
  http::Response response =
      ErrorResponse(405, absl::StrCat("this endpoint accepts ", methods));
  response.headers.Set("Allow", methods);
  return response;
}

}  // namespace

std::optional<absl::string_view> ApiPath(absl::string_view path) {
  absl::ConsumeSuffix(&path, "/");
  absl::ConsumePrefix(&path, "/v1");
  if (!absl::ConsumePrefix(&path, "/scheduler")) return std::nullopt;
  return path;
}

std::vector<std::pair<absl::string_view, absl::string_view>> ApiRoutes() {
  std::vector<std::pair<absl::string_view, absl::string_view>> routes;
  for (const Route& route : kRoutes)
    routes.emplace_back(route.method, route.pattern);
  return routes;
}

http::Response HandleRequest(const http::Request& request,
                             const JobDefaults& defaults, Millis now,
                             Engine& engine, absl::string_view url_prefix,
                             const rights::Caller& caller) {
  const std::optional<absl::string_view> path = ApiPath(request.path);
  if (!path) {
    return ErrorResponse(
        404, absl::StrCat("there is no endpoint ", Quoted(request.path),
                          "; the API is below /v1/scheduler"));
  }
  std::set<std::string> affected;
  http::Response response = Dispatch(
      *path, {request, defaults, now, engine, url_prefix, caller, affected});
  framework_host::SetAffectedIds(affected, response);
  return response;
}

http::Response ErrorResponse(int status, absl::string_view message) {
  std::string text;
  json::JsonWriter out(&text);
  out.StartObject().Key("message").String(message);
  out.Key("status").String(http::ReasonPhrase(status)).EndObject();
  http::Response response = http::Response::Json(std::move(text));
  response.status = status;
  return response;
}

}  // namespace quorate::chronos
