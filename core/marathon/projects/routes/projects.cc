#include "core/marathon/projects/routes/projects.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/json/read.h"
#include "core/definitions/json/text.h"
#include "core/definitions/requests/admission.h"
#include "core/definitions/spec/encoding.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/resolved_image.h"
#include "core/definitions/spec/service_policies.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/apps.h"
#include "core/marathon/http/views/progress.h"
#include "core/marathon/projects/commits.h"
#include "core/marathon/projects/parts.h"
#include "core/marathon/projects/project_jobs.h"
#include "core/marathon/projects/projects.h"
#include "core/marathon/projects/routes/project_summaries.h"
#include "core/marathon/projects/routes/sources.h"
#include "core/marathon/projects/routes/stamps.h"
#include "core/marathon/projects/routes/translations.h"
#include "core/protocol/answers/common.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/wire/names.h"
#include "io/status_macros.h"

namespace quorate::marathon::handlers {
namespace {

std::set<std::string> ReadNameSet(const Field& field) {
  std::vector<std::string> names;
  field.Read(names);
  return {names.begin(), names.end()};
}

RunSpec ReadProjectService(const Field& field, const std::string& project) {
  return ReadApp(field, {.id_base = project, .dependency_base = project});
}

struct ProjectRequest {
  ProjectIntent intent;
  std::set<std::string> removed;
  VersionFiles source = {};
  std::vector<SentService> services = {};
};

// Empty unless the client has named a translation that is known here.
std::string TranslationOfClient(const Call& call) {
  return call.query.Last("translation") == kLatestTranslation
             ? kLatestTranslation
             : "";
}

// The commands of 3.2 and 3.3 name no translation. They ignore keys of a file,
// so that a scheduled job, for example, would run at once.
absl::Status CheckClientRelease(const Call& call) {
  if (call.request.headers.Get("User-Agent") != "mesos" ||
      call.query.Last("translation"))
    return absl::OkStatus();
  return client::Because(
      "old-client",
      absl::FailedPreconditionError(
          "This mesos command is too old to deploy to this cluster; install "
          "that of Quorate 3.5 or later"));
}

SentService DescribeSentService(const Call& call, const RunSpec& spec,
                                const std::set<std::string>& built,
                                const Field& sources) {
  SentService sent = {spec, TranslationOfClient(call)};
  if (call.query.Last("translation")) sent.built = built.contains(spec.id);
  sent.sources = call.query.Last("sources" + spec.id).value_or("");
  sources[spec.id].Read(sent.sources);
  const RunSpecPtr deployed = call.catalog().FindSpec(spec.id);
  if (ProjectOf(deployed) != call.id) return sent;
  sent.deployed = deployed;
  sent.origin = call.projects.history.Get(call.id).OriginOf(*deployed);
  return sent;
}

VersionFiles ReadVersionFiles(const Field& body) {
  constexpr size_t kMaxCommitBytes = 256;
  VersionFiles source;
  body["commit"].Read(source.commit);
  if (source.commit.size() > kMaxCommitBytes)
    body["commit"].Fail("may have 256 bytes");
  for (const Field& item : body["files"].Items()) {
    auto& [path, content] = source.files.emplace_back();
    item["path"].Read(path);
    item["content"].Read(content);
    if (path.empty()) item["path"].Fail("must name the file");
  }
  if (source.Bytes() > VersionFiles::kMaxBytes)
    body["files"].Fail("may have 1 MiB in all; leave them out");
  return source;
}

// Decides on the deployed services that the request does not define.
ProjectRequest ReadProjectRequest(const Call& call, const Field& body) {
  // With a misspelt otherServices, removeOrphans would remove too much.
  constexpr absl::string_view kKeys[] = {
      "services",        "otherServices",   "optionalServices", "removeOrphans",
      "externalVolumes", "externalSecrets", "importedVolumes",  "files",
      "commit",          "built",           "sources"};
  for (const auto& [key, field] : body.Members()) {
    if (std::ranges::count(kKeys, key) == 0)
      field.Fail("is not a key of a project; those are " +
                 absl::StrJoin(kKeys, ", "));
  }
  ProjectRequest request = {
      {.external_volumes = ReadNameSet(body["externalVolumes"]),
       .external_secrets = ReadNameSet(body["externalSecrets"])}};
  request.intent.imported_volumes = ReadNameSet(body["importedVolumes"]);
  request.source = ReadVersionFiles(body);
  const std::set<std::string> others = ReadNameSet(body["otherServices"]);
  const std::set<std::string> optional = ReadNameSet(body["optionalServices"]);
  bool removes_orphans = false;
  body["removeOrphans"].Read(removes_orphans);
  Catalog::Specs left = ServicesOf(call.catalog(), call.id);
  const std::set<std::string> built = ReadServiceList(call, body, "built");
  std::set<std::string> sent;
  for (const Field& item : body["services"].Items()) {
    const RunSpec spec = ReadProjectService(item, call.id);
    if (ParentId(spec.id) != call.id)
      item["id"].Fail("must be directly below " + call.id);
    if (!PoliciesOf(spec).joins_project)
      item["labels"].Fail(
          "must have QUORATE_COMPOSE_SERVICE, with the service's name");
    sent.insert(ComposeSourceOf(spec).service);
    left.erase(spec.id);
    request.services.push_back(
        DescribeSentService(call, spec, built, body["sources"]));
  }
  if (sent.empty()) body["services"].Fail("must have at least one service");
  for (const auto& [id, spec] : left) {
    const std::string name = ComposeSourceOf(*spec).service;
    if (sent.contains(name)) {
      request.removed.insert(id);  // Its service no longer has this step.
    } else if (optional.contains(name)) {
      request.intent.other_profiles.insert(id);
    } else if (!others.contains(name)) {
      request.intent.orphans.insert(id);
      if (removes_orphans) request.removed.insert(id);
    }
    request.source.differs |= !request.removed.contains(id);
  }
  return request;
}

bool StaysStopped(const Call& call, const std::string& id) {
  const auto tree = call.state().revisions.find(id);
  return tree != call.state().revisions.end() && tree->second.StaysStopped();
}

absl::StatusOr<Change> EditProject(const Call& call,
                                   const ProjectRequest& request,
                                   const EditContext& context) {
  Admission admission(context);
  for (const std::string& id : request.removed)
    admission.draft().RemoveSpec(id);
  for (const json::Value& item : call.body["services"].items()) {
    const std::string id = ResolveId(item["id"].AsString(), call.id);
    RunSpec spec = ReadProjectService(admission.Open(item, id), call.id);
    if (StaysStopped(call, id)) spec.instances = 0;
    admission.Admit(spec, id, item);
  }
  ASSIGN_OR_RETURN(Change change, std::move(admission).Finish());
  change.declares_replicas = !context.keep_instances;
  return change;
}

ServiceOrigins OriginsAfter(const ProjectRequest& request,
                            const Change& change) {
  ServiceOrigins origins;
  for (const SentService& each : request.services)
    origins[each.spec.id] = each.OriginAfter(change);
  return origins;
}

// A follower submits a pasted file only on behalf of the user who deploys it.
void NameAuthorOfPastedFile(const Call& call, Purpose& purpose) {
  const Sources::Source* source = call.projects.sources.Find(call.id);
  if (source == nullptr || source->record.has_repository() ||
      !source->record.has_requester())
    return;
  purpose.requester = source->record.requester();
  call.engine.recorder().set_actor(source->record.requester());
}

bool Embeds(const Call& call, const char* part) {
  return std::ranges::count(call.query.All("embed"), part) > 0;
}

// `out` is a project or one of its versions.
void WriteOrigins(const ServiceOrigins& origins, auto& out) {
  out.set_embeds_origins(true);
  for (const auto& [id, origin] : origins) {
    answers::OriginEntry& entry = *out.add_origins();
    entry.set_key(id);
    answers::Origin& item = *entry.mutable_value();
    item.set_translation(origin.translation);
    if (origin.built) item.set_built(*origin.built);
    item.set_sources(origin.sources);
    *item.mutable_features() = answers::Strings(origin.features);
  }
}

void WriteVersionContents(const Call& call, const ProjectVersion& version,
                          answers::ProjectVersion& out) {
  out.set_user(version.user);
  out.set_message(version.message);
  out.set_commit(version.source.commit);
  out.set_subject(version.source.subject);
  for (const auto& [path, content] : version.source.files) {
    answers::ProjectFile& file = *out.add_files();
    file.set_path(path);
    if (Embeds(call, "files")) file.set_content(content);
  }
  out.set_differs_from_files(version.source.differs);
  Labels images;
  for (const auto& [id, spec] : version.services) {
    const auto& container = spec->app()->container;
    if (container && container->image)
      images[id] = ImageToLaunch(*spec, *container->image);
    if (IsScheduled(*spec)) out.add_jobs(id);
  }
  answers::AddEntries(images, *out.mutable_images());
  if (Embeds(call, "origins")) WriteOrigins(version.origins, out);
}

// `spec` is a service that is scheduled, or that was in the verified version.
void WriteProjectJob(const ProjectJobs& jobs, const RunSpec& spec,
                     answers::ProjectJob& out) {
  const auto found = jobs.all().find(spec.id);
  const ProjectJobs::Job* job =
      found == jobs.all().end() ? nullptr : &found->second;
  const JobSchedule schedule = JobScheduleOf(job ? *job->spec : spec);
  out.set_service(spec.id);
  out.set_name(wire::JobOfService(spec.id));
  out.set_cron(schedule.cron);
  out.set_time_zone(schedule.time_zone);
  out.set_stopped(job == nullptr || job->stopped);
  if (job != nullptr) out.set_version(job->version);
  const ServiceVerdict verdict = jobs.VerdictOn(spec);
  out.set_obstacle(verdict.text);
  *out.mutable_verdict() = DescribeVerdict(verdict);
}

void WriteProjectVersion(const Call& call, const Project& project,
                         int64_t number, answers::ProjectVersion& out) {
  const ProjectVersion& version = project.versions.at(number);
  out.set_version(number);
  out.set_time(FormatTimestamp(version.time));
  out.set_interrupted(version.interrupted);
  if (const ProjectVersion* previous = project.Find(version.previous)) {
    out.set_previous(version.previous);
    *out.mutable_changed() = answers::Strings(
        DifferingServices(version.services, previous->services));
  }
  for (const auto& [id, revision] : version.revisions) {
    answers::TextEntry& entry = *out.add_revisions();
    entry.set_key(id);
    entry.set_value(FormatTimestamp(revision));
  }
  std::set<std::string> secrets;
  for (const auto& [id, spec] : version.services) {
    for (const auto& [name, source] : spec->secrets) secrets.insert(source);
  }
  *out.mutable_secrets() = answers::Strings(secrets);
  WriteVersionContents(call, version, out);
  if (!Embeds(call, "definitions")) return;
  out.set_embeds_definitions(true);
  for (const auto& each : version.services)
    out.add_definitions(ObjectText(
        [&](ObjectWriter& app) { WriteVersionedSpec(*each.second, app); }));
}

void WriteProject(const Call& call, const std::string& id,
                  answers::Project& out) {
  const Project& project = call.projects.history.Get(id);
  const Catalog::Specs services = ServicesOf(call.catalog(), id);
  const std::set<std::string> running = DeploymentsOf(call.state(), id);
  const ProjectJobs& jobs = call.projects.jobs;
  int wanted = 0, available = 0;
  // The services that a deployment removes are no longer listed.
  ServiceSummary::Status status =
      running.empty() ? ServiceSummary::kStopped : ServiceSummary::kDeploying;
  for (const auto& [service, spec] : services) {
    const Workload& workload = *call.state().FindWorkload(service);
    const ServiceSummary summary = call.engine.SummaryOf(workload);
    out.add_services(service);
    if (StaysStopped(call, service)) out.add_kept_stopped(service);
    if (workload.restarts_as_written) out.add_restart_as_written(service);
    if (IsScheduled(*spec) || jobs.all().contains(service))
      WriteProjectJob(jobs, *spec, *out.add_jobs());
    wanted += summary.wanted;
    available += summary.available;
    status = std::max(status, summary.status);
  }
  out.set_id(id);
  out.set_status(std::string(NameOf(status)));
  out.set_instances(wanted);
  out.set_available(available);
  *out.mutable_deployments() = answers::Strings(running);
  if (Embeds(call, "origins")) WriteOrigins(project.OriginsOf(services), out);
  out.set_version(project.current);
  out.set_stamp(StampOfDefinitions(call, id));
  answers::AddEntries(project.stopped, *out.mutable_stopped());
  for (const auto& [number, version] : std::views::reverse(project.versions))
    WriteProjectVersion(call, project, number, *out.add_versions());
}

}  // namespace

std::set<std::string> ReadServiceList(const Call& call, const Field& body,
                                      const char* key) {
  std::set<std::string> ids = ReadNameSet(body[key]);
  for (const std::string& id : call.query.All(key)) ids.insert(id);
  return ids;
}

http::Response ListProjects(const Call& call) {
  if (call.query.Last("view") == "summary") return ListProjectSummaries(call);
  std::set<std::string> ids;
  for (const RunSpecPtr& spec : call.catalog().SpecsBelow(call.id)) {
    const std::string id = ProjectOf(spec);
    if (!id.empty() && call.Reads(id)) ids.insert(id);
  }
  answers::ProjectList out;
  *out.mutable_shared_paths() =
      answers::Strings(call.engine.options().shared_paths);
  out.add_features("files");
  out.add_features("schedules");
  out.add_features(answers::kListsInBodyFeature);
  for (const std::string& id : ids) WriteProject(call, id, *out.add_projects());
  return AnswerResponse(out);
}

http::Response PutProject(const Call& call) {
  if (call.id == kRootId)
    return MessageResponse(422, "The path must end in the project's name");
  if (const absl::Status client = CheckClientRelease(call); !client.ok())
    return ErrorResponse(client);
  Problems problems;
  ProjectRequest request = ReadProjectRequest(call, Field(call.body, problems));
  if (!problems.empty()) return ErrorResponse(problems.ToStatus());
  constexpr size_t kMaxSubjectBytes = 200;
  request.source.subject =
      Abbreviate(call.query.Last("subject").value_or(""), kMaxSubjectBytes);
  const absl::StatusOr<bool> is_commit =
      IsFromFollower(call, request.source.commit);
  if (!is_commit.ok()) return ErrorResponse(is_commit.status());
  request.intent.is_commit = *is_commit && !request.source.commit.empty();
  Intent intent = IntentOf(call);
  intent.verify = call.query.Flag("verify", true);
  intent.project = request.intent;
  intent.purpose = PurposeOf(
      call, *is_commit ? Purpose::Kind::kCommit : Purpose::Kind::kFiles,
      call.id);
  if (*is_commit) NameAuthorOfPastedFile(call, intent.purpose);
  const RequestEdit edit = [&](const EditContext& context) {
    return EditProject(call, request, context);
  };
  if (call.query.Flag("onlyFiles") && !intent.dry_run) {
    intent.dry_run = true;
    intent.force.reset();
    const absl::StatusOr<Admitted> admitted = Admit(call, edit, intent);
    if (!admitted.ok()) return ErrorResponse(admitted.status());
    if (!admitted->change.specs.empty())
      return MessageResponse(409, "These files change services; deploy them");
    call.projects.RenewDeadlines(call.id);
    if (!*is_commit) {
      call.projects.commits.Overrule(call.id);
      call.projects.commits.OnFilesOfUser(call.id);
    }
    call.projects.history.ReplaceFiles(call.id, request.source,
                                       OriginsAfter(request, admitted->change));
    return IdResponse(call.id);
  }
  return Deploy(
      call, edit,
      [&](const Submitted& submitted) {
        call.projects.history.ProposeFiles(
            call.id, request.source, OriginsAfter(request, *submitted.change));
        return DeploymentResult(submitted);
      },
      intent);
}

http::Response RenewLease(const Call& call) {
  if (!call.projects.leases.Renew(call.id))
    return MessageResponse(
        404, absl::StrCat("There is no one-off app '", call.id, "'"));
  return IdResponse(call.id);
}

}  // namespace quorate::marathon::handlers
