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
#include "core/marathon/projects/routes/translations.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/problems/remedies.h"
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

SentService DescribeSentService(const Call& call, const RunSpec& spec) {
  SentService sent = {spec, TranslationOfClient(call)};
  if (call.query.Last("translation"))
    sent.built = std::ranges::count(call.query.All("built"), spec.id) > 0;
  sent.sources = call.query.Last("sources" + spec.id).value_or("");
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
      "services",        "otherServices",   "optionalServices",
      "removeOrphans",   "externalVolumes", "externalSecrets",
      "importedVolumes", "files",           "commit"};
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
    request.services.push_back(DescribeSentService(call, spec));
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

absl::StatusOr<Change> EditProject(const Call& call,
                                   const ProjectRequest& request,
                                   const EditContext& context) {
  Admission admission(context);
  for (const std::string& id : request.removed)
    admission.draft().RemoveSpec(id);
  for (const json::Value& item : call.body["services"].items()) {
    const std::string id = ResolveId(item["id"].AsString(), call.id);
    RunSpec spec = ReadProjectService(admission.Open(item, id), call.id);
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

// Only a project that was stopped as a whole knows its numbers of instances.
std::string HowToStart(const Call& call) {
  std::string advice;
  for (const auto& [id, spec] : ServicesOf(call.catalog(), call.id)) {
    if (spec->instances > 0 || RunsOnce(*spec)) continue;
    if (call.projects.history.Get(call.id).stopped.contains(id))
      return "; use " +
             problems::Advice(problems::Remedy::kStartProject, call.id);
    advice =
        "; use " + problems::Advice(problems::Remedy::kScaleStoppedService, id);
  }
  return advice;
}

http::Response ScaleProject(const Call& call, const InstanceCounts& counts,
                            Purpose::Kind kind) {
  if (ServicesOf(call.catalog(), call.id).empty())
    return MessageResponse(404,
                           absl::StrCat("There is no project '", call.id, "'"));
  Intent intent = IntentOf(call);
  intent.purpose = PurposeOf(call, kind, call.id);
  intent.verify = call.query.Flag("verify", true);
  return Deploy(
      call,
      [&](const EditContext& context) {
        return Scale(context.catalog, counts, context.version);
      },
      DeploymentResult, intent);
}

bool Embeds(const Call& call, const char* part) {
  return std::ranges::count(call.query.All("embed"), part) > 0;
}

void WriteOrigins(const ServiceOrigins& origins, ObjectWriter& out) {
  ObjectWriter all = out.Object("origins");
  for (const auto& [id, origin] : origins) {
    all.Object(id)
        .PutIfSet("translation", origin.translation)
        .PutIfSet("built", origin.built)
        .PutIfSet("sources", origin.sources)
        .Put("features", origin.features);
  }
}

void WriteVersionContents(const Call& call, const ProjectVersion& version,
                          ObjectWriter& out) {
  out.PutIfSet("user", version.user).PutIfSet("commit", version.source.commit);
  out.PutIfSet("subject", version.source.subject);
  out.PutEach("files", version.source.files,
              [&](const auto& file, ObjectWriter& item) {
                item.Put("path", file.first);
                if (Embeds(call, "files")) item.Put("content", file.second);
              });
  if (version.source.differs) out.Put("differsFromFiles", true);
  Labels images;
  std::vector<std::string> jobs;
  for (const auto& [id, spec] : version.services) {
    const auto& container = spec->app()->container;
    if (container && container->image)
      images[id] = ImageToLaunch(*spec, *container->image);
    if (IsScheduled(*spec)) jobs.push_back(id);
  }
  out.Put("images", images).Put("jobs", jobs);
  if (Embeds(call, "origins")) WriteOrigins(version.origins, out);
}

// `spec` is a service that is scheduled, or that was in the verified version.
void WriteProjectJob(const ProjectJobs& jobs, const RunSpec& spec,
                     ObjectWriter& out) {
  const auto found = jobs.all().find(spec.id);
  const ProjectJobs::Job* job =
      found == jobs.all().end() ? nullptr : &found->second;
  const JobSchedule schedule = JobScheduleOf(job ? *job->spec : spec);
  out.Put("service", spec.id).Put("name", wire::JobOfService(spec.id));
  out.Put("cron", schedule.cron).Put("timeZone", schedule.time_zone);
  out.Put("stopped", job == nullptr || job->stopped);
  if (job != nullptr) out.Put("version", job->version);
  const ServiceVerdict verdict = jobs.VerdictOn(spec);
  out.PutIfSet("obstacle", verdict.text);
  PutVerdict(verdict, out);
}

void WriteProjectJobs(const ProjectJobs& jobs, Catalog::Specs services,
                      ObjectWriter& out) {
  std::erase_if(services, [&](const auto& each) {
    return !IsScheduled(*each.second) && !jobs.all().contains(each.first);
  });
  out.PutEach("jobs", services, [&](const auto& each, ObjectWriter& item) {
    WriteProjectJob(jobs, *each.second, item);
  });
}

void WriteProjectVersion(const Call& call, const Project& project,
                         int64_t number, ObjectWriter& out) {
  const ProjectVersion& version = project.versions.at(number);
  out.Put("version", number).Put("time", version.time);
  out.Put("interrupted", version.interrupted);
  if (const ProjectVersion* previous = project.Find(version.previous)) {
    out.Put("previous", version.previous);
    out.Put("changed", DifferingServices(version.services, previous->services));
  }
  {
    ObjectWriter revisions = out.Object("revisions");
    for (const auto& [id, revision] : version.revisions)
      revisions.Put(id, revision);
  }
  std::set<std::string> secrets;
  for (const auto& [id, spec] : version.services) {
    for (const auto& [name, source] : spec->secrets) secrets.insert(source);
  }
  out.Put("secrets", std::vector(secrets.begin(), secrets.end()));
  WriteVersionContents(call, version, out);
  if (!Embeds(call, "definitions")) return;
  out.PutEach("definitions", version.services,
              [](const auto& each, ObjectWriter& item) {
                WriteVersionedSpec(*each.second, item);
              });
}

// See Workload::restarts_as_written.
std::vector<std::string> ServicesThatRestartAsWritten(
    const State& state, const Catalog::Specs& services) {
  std::vector<std::string> ids;
  for (const auto& [id, spec] : services) {
    if (state.FindWorkload(id)->restarts_as_written) ids.push_back(id);
  }
  return ids;
}

void WriteProject(const Call& call, const std::string& id, ObjectWriter& out) {
  const Project& project = call.projects.history.Get(id);
  const Catalog::Specs services = ServicesOf(call.catalog(), id);
  const std::set<std::string> running = DeploymentsOf(call.state(), id);
  std::vector<std::string> ids;
  int wanted = 0, available = 0;
  // The services that a deployment removes are no longer listed.
  ServiceSummary::Status status =
      running.empty() ? ServiceSummary::kStopped : ServiceSummary::kDeploying;
  for (const auto& [service, spec] : services) {
    const ServiceSummary summary =
        call.engine.SummaryOf(*call.state().FindWorkload(service));
    ids.push_back(service);
    wanted += summary.wanted;
    available += summary.available;
    status = std::max(status, summary.status);
  }
  out.Put("id", id).Put("status", NameOf(status));
  out.Put("services", ids).Put("instances", wanted).Put("available", available);
  out.Put("deployments", std::vector(running.begin(), running.end()));
  WriteProjectJobs(call.projects.jobs, services, out);
  if (Embeds(call, "origins")) WriteOrigins(project.OriginsOf(services), out);
  out.PutIfSet("restartAsWritten",
               ServicesThatRestartAsWritten(call.state(), services));
  if (project.current != 0) out.Put("version", project.current);
  if (!project.stopped.empty()) {
    ObjectWriter stopped = out.Object("stopped");
    for (const auto& [service, count] : project.stopped)
      stopped.Put(service, count);
  }
  out.PutEach("versions", std::views::reverse(project.versions),
              [&](const auto& each, ObjectWriter& item) {
                WriteProjectVersion(call, project, each.first, item);
              });
}

}  // namespace

http::Response ListProjects(const Call& call) {
  if (call.query.Last("view") == "summary") return ListProjectSummaries(call);
  std::set<std::string> ids;
  for (const RunSpecPtr& spec : call.catalog().SpecsBelow(call.id)) {
    const std::string id = ProjectOf(spec);
    if (!id.empty() && call.Reads(id)) ids.insert(id);
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutIfSet("sharedPaths", call.engine.options().shared_paths);
    out.Put("features", std::vector<std::string>{"files", "schedules"});
    out.PutEach("projects", ids,
                [&](const std::string& id, ObjectWriter& item) {
                  WriteProject(call, id, item);
                });
  });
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
    if (!*is_commit) call.projects.commits.Overrule(call.id);
    call.projects.history.ReplaceFiles(call.id, request.source,
                                       OriginsAfter(request, admitted->change));
    return ObjectResponse([&](ObjectWriter& out) { out.Put("id", call.id); });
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

http::Response StopProject(const Call& call) {
  InstanceCounts counts;
  for (const auto& [id, spec] : ServicesOf(call.catalog(), call.id))
    counts[id] = 0;
  return ScaleProject(call, counts, Purpose::Kind::kStop);
}

http::Response StartProject(const Call& call) {
  const Catalog::Specs services = ServicesOf(call.catalog(), call.id);
  InstanceCounts counts = call.projects.history.Get(call.id).stopped;
  std::erase_if(counts, [&](const auto& each) {
    return !services.contains(each.first) ||
           services.at(each.first)->instances > 0;
  });
  if (counts.empty() && !services.empty() && HasNoInstances(services)) {
    return ErrorResponse(client::Because(
        client::kNotFoundCode, absl::FailedPreconditionError(absl::StrCat(
                                   "The services of ", call.id,
                                   " were stopped one by one; scale them, "
                                   "or deploy the project again"))));
  }
  return ScaleProject(call, counts, Purpose::Kind::kStart);
}

http::Response RestartProject(const Call& call) {
  Catalog::Specs services = ServicesOf(call.catalog(), call.id);
  if (services.empty())
    return MessageResponse(404,
                           absl::StrCat("There is no project '", call.id, "'"));
  std::erase_if(services, [](const auto& each) {
    return each.second->instances == 0 || RunsOnce(*each.second);
  });
  if (services.empty())
    return ErrorResponse(client::Because(
        client::kNotRunningCode,
        absl::FailedPreconditionError(absl::StrCat(
            "No service of ", call.id, " runs", HowToStart(call)))));
  for (const std::string& id : call.query.All("except")) services.erase(id);
  Intent intent = IntentOf(call);
  intent.verify = call.query.Flag("verify", true);
  return Deploy(
      call,
      [&](const EditContext& context) -> absl::StatusOr<Change> {
        Draft draft(context.catalog, context.version);
        for (const auto& [id, spec] : services) {
          ASSIGN_OR_RETURN(const auto one,
                           Restart(context.catalog, id, context.version));
          RETURN_IF_ERROR(draft.Restore(*one.specs.at(id).after));
        }
        return std::move(draft).Finish();
      },
      DeploymentResult, intent);
}

http::Response RenewLease(const Call& call) {
  if (!call.projects.leases.Renew(call.id))
    return MessageResponse(
        404, absl::StrCat("There is no one-off app '", call.id, "'"));
  return ObjectResponse([&](ObjectWriter& out) { out.Put("id", call.id); });
}

}  // namespace quorate::marathon::handlers
