#include "core/marathon/projects/projects.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/projects/records/changes.h"
#include "core/marathon/projects/records/project_codec.h"
#include "core/marathon/projects/records/versions.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

// The versions of one project may take this part of --max_definition_bytes.
constexpr size_t kPartOfDefinitionBytes = 16;

bool HasAllUploads(const FileStore& files, const ProjectVersion& version) {
  for (const auto& [id, spec] : version.services) {
    for (const auto& [digest, path] : UploadsOf(*spec)) {
      if (!files.Has(UploadName(id, digest))) return false;
    }
  }
  return true;
}

// Whether `services` are what the latest files have asked for.
bool IsProposed(const Project& project, const Catalog::Specs& services) {
  return project.proposed &&
         std::ranges::equal(project.proposed->services, services,
                            [](const auto& a, const auto& b) {
                              return a.first == b.first &&
                                     !ConfigDiffers(*a.second, *b.second);
                            });
}

// `base` may be null.
VersionFiles FilesOfNewVersion(const Project& project,
                               const ProjectVersion* base,
                               const Catalog::Specs& services) {
  if (IsProposed(project, services)) return project.proposed->source;
  VersionFiles source = base != nullptr    ? base->source
                        : project.proposed ? project.proposed->source
                                           : VersionFiles();
  source.differs = true;
  return source;
}

// Files that change no service, such as those of a commit that only edits a
// comment, make no version. They describe the present one as well as its own.
void AdoptFiles(const VersionFiles& source, ProjectVersion& version) {
  const VersionFiles& own = version.source;
  if (source.files.empty() || (source.differs && !own.files.empty()) ||
      (source.files == own.files && !own.differs &&
       (source.commit.empty() || source.commit == own.commit)))
    return;
  version.bytes += source.Bytes() - own.Bytes();
  version.source = source;
  version.is_saved = false;
}

void AdoptOrigins(const ServiceOrigins& origins, ProjectVersion& version) {
  for (auto& [id, own] : version.origins) {
    if (!origins.contains(id) || origins.at(id) == own) continue;
    own = origins.at(id);
    version.is_saved = false;
  }
}

}  // namespace

RunSpecPtr DefinitionOf(const State& state, const Project& project,
                        const std::string& id, RevisionId revision) {
  const Revision* known = state.revisions.at(id).Find(revision);
  if (known == nullptr) return nullptr;
  const Workload* workload = state.FindWorkload(id);
  if (workload != nullptr && workload->versions.contains(known->definition))
    return workload->versions.at(known->definition);
  for (const auto& [number, version] : std::views::reverse(project.versions)) {
    if (version.services.contains(id) && version.revisions.at(id) == revision)
      return version.services.at(id);
  }
  return nullptr;
}

std::set<std::string> DeploymentsOf(const State& state,
                                    const std::string& project) {
  std::set<std::string> ids;
  const std::string prefix = project + "/";
  for (auto it = state.workloads.lower_bound(prefix);
       it != state.workloads.end() && it->first.starts_with(prefix); ++it) {
    const std::string& id = it->second.deployment_id;
    if (id.empty()) continue;
    const auto& [before, after] =
        state.deployments.at(id).plan->change->specs.at(it->first);
    if (ProjectOf(before) == project || ProjectOf(after) == project)
      ids.insert(id);
  }
  return ids;
}

Projects::Projects(Context& context, FileStore& files)
    : context_(context),
      files_(files),
      outcomes_(context, [this](const std::string& id) { NoteService(id); }) {
  files.set_other_users([this](const FileStore::AddUser& add) {
    for (const auto& [id, project] : projects_) {
      for (const auto& [number, version] : project.versions) {
        for (const auto& [service, spec] : version.services)
          add(spec, !IsDispensable(project, number));
      }
    }
  });
}

absl::Status Projects::Load(const store::State& stored) {
  ASSIGN_OR_RETURN(projects_, LoadProjects(stored));
  return absl::OkStatus();
}

void Projects::Recover() {
  outcomes_.Recover();
  for (const auto& [id, project] : projects_) due_.insert(id);
  for (const auto& [id, tree] : context_.state.revisions) {
    if (tree.is_deleted) deleted_.insert(id);
  }
  Flush();
}

const Project& Projects::Get(const std::string& id) const {
  static const auto* const kNone = new Project;
  return projects_.contains(id) ? projects_.at(id) : *kNone;
}

void Projects::OnChange(const Change& change) {
  State& state = context_.state;
  for (const auto& [id, entry] : change.specs) {
    const Project& project = Get(std::string(ParentId(id)));
    RevisionTree& tree = state.revisions[id];
    RecordDefinition(change, id, project, tree, [&](RevisionId revision) {
      return DefinitionOf(state, project, id, revision);
    });
    context_.journal.Save(id, tree);
  }
}

void Projects::OnRequest(const Change& change) {
  State& state = context_.state;
  for (const std::string& id : RecordReturnsInPlace(change, state.revisions))
    context_.journal.Save(id, state.revisions.at(id));
  due_.merge(RecordRequest(change, projects_));
}

void Projects::ProposeFiles(const std::string& id, VersionFiles source,
                            const ServiceOrigins& origins) {
  Project& project = projects_[id];
  ProjectVersion proposed = {.services = ServicesOf(context_.state.catalog, id),
                             .source = std::move(source)};
  proposed.origins = project.OriginsOf(proposed.services);
  AdoptOrigins(origins, proposed);
  project.proposed = std::move(proposed);
  due_.insert(id);
}

void Projects::ReplaceFiles(const std::string& id, VersionFiles source,
                            const ServiceOrigins& origins) {
  if (!Get(id).Find(Get(id).current) ||
      !DeploymentsOf(context_.state, id).empty())
    return;
  Project& project = projects_.at(id);
  AdoptFiles(source, project.versions.at(project.current));
  AdoptOrigins(origins, project.versions.at(project.current));
  due_.insert(id);
  DropVersions(id);
  Save(id);
}

void Projects::KeepStopped(const std::string& id,
                           const std::set<std::string>& services,
                           bool is_separate) {
  for (const std::string& service : services) {
    RevisionTree& tree = context_.state.revisions.at(service);
    tree.is_kept_stopped = true;
    context_.journal.Save(service, tree);
    if (is_separate) projects_[id].stopped.erase(service);
  }
  due_.insert(id);
}

void Projects::OnDeploymentEnded(const DeploymentPlan& plan,
                                 DeploymentOutcome::Result result) {
  outcomes_.OnDeploymentEnded(plan,
                              result == DeploymentOutcome::Result::kSucceeded);
  for (const auto& [service, entry] : plan.change->specs) {
    if (!entry.before || !entry.after) deleted_.insert(service);
    for (const RunSpecPtr& spec : {entry.before, entry.after}) {
      const std::string id = ProjectOf(spec);
      if (id.empty()) continue;
      due_.insert(id);
      if (!plan.rollback_of.empty()) projects_[id].restoring = {};
    }
  }
}

void Projects::NoteService(const std::string& id) {
  const std::string project = ProjectOf(context_.state.catalog.FindSpec(id));
  if (!project.empty()) due_.insert(project);
}

void Projects::Flush() {
  for (const std::string& id : std::exchange(due_, {})) {
    Project& project = projects_[id];
    const bool is_idle = DeploymentsOf(context_.state, id).empty();
    if (is_idle) {
      Settle(id);
      project.requester.clear();
      project.message.clear();
      project.proposed.reset();
    }
    DropVersions(id);
    observer_(id, project);
    if (is_idle && project.versions.empty()) {
      projects_.erase(id);
      context_.journal.Erase(ProjectKey(id));
    } else {
      Save(id);
    }
  }
  for (const std::string& id : std::exchange(deleted_, {})) ForgetIfUnused(id);
}

void Projects::Settle(const std::string& id) {
  State& state = context_.state;
  Project& project = projects_.at(id);
  const Catalog::Specs services = ServicesOf(state.catalog, id);
  const bool has_restored = project.Find(project.restoring.number) != nullptr;
  const ProjectVersion* base =
      project.Find(has_restored ? project.restoring.number : project.current);
  const ServiceOrigins origins = project.OriginsOf(services);
  const bool is_new =
      SettleVersion(project, state.revisions, ServiceIdsOf(state.catalog, id));
  if (project.current == 0) return;
  ProjectVersion& version = project.versions.at(project.current);
  for (const auto& [service, spec] : services) {
    const RevisionTree& tree = state.revisions.at(service);
    if (has_restored) context_.journal.Save(service, tree);
    // A restart gives a revision the configuration that a rollback should find.
    const RunSpecPtr own = DefinitionOf(state, project, service, tree.head);
    if (!is_new &&
        (!own || own->config == version.services.at(service)->config))
      continue;
    const Revision& revision = tree.current();
    version.services[service] =
        ScaledTo(own ? own : spec,
                 revision.replicas > 0 ? revision.replicas : revision.ran);
    version.is_saved = false;
  }
  if (is_new) {
    version.source = FilesOfNewVersion(project, base, services);
    version.origins = origins;
    CompleteVersion(id, version);
  } else if (IsProposed(project, services)) {
    AdoptFiles(project.proposed->source, version);
    AdoptOrigins(project.proposed->origins, version);
  }
}

void Projects::CompleteVersion(const std::string& id, ProjectVersion& version) {
  const Project& project = projects_.at(id);
  version.time = context_.clock.WallNow();
  version.user = project.requester;
  version.message = project.message;
  version.bytes = version.source.Bytes();
  for (const auto& [service, spec] : version.services)
    version.bytes += SizeOf(*spec);
  context_.recorder->Add(
      {id,
       version.interrupted ? history::kind::kNotDeployed
                           : history::kind::kDeployed,
       absl::StrCat(
           "version ", project.current, " of the project",
           version.interrupted ? " was interrupted" : " is in effect")});
}

// A version whose uploads have made room for others cannot be restored.
void Projects::DropVersions(const std::string& id) {
  Project& project = projects_.at(id);
  for (const auto& [number, version] : DropOldVersions(
           project,
           context_.options.max_definition_bytes / kPartOfDefinitionBytes,
           std::bind_front(HasAllUploads, std::cref(files_)))) {
    context_.journal.Erase(VersionKey(id, number));
    for (const auto& [service, revision] : version.revisions)
      deleted_.insert(service);
  }
  size_t largest = 0;
  for (const auto& [number, version] : project.versions)
    largest = std::max(largest, version.bytes);
  // Like an app, a project counts toward its team's share with its largest
  // version. The services of the current one are counted already.
  const ProjectVersion* current = project.Find(project.current);
  context_.state.sizes.SetGroup(
      id + "/@versions",
      current == nullptr ? 0
                         : largest - current->bytes + current->source.Bytes());
}

void Projects::ForgetIfUnused(const std::string& id) {
  State& state = context_.state;
  const Workload* workload = state.FindWorkload(id);
  if (!state.revisions.contains(id) || !state.revisions.at(id).is_deleted ||
      (workload != nullptr && !workload->deployment_id.empty()) ||
      !ListedRevisions(Get(std::string(ParentId(id))), id).empty())
    return;
  state.revisions.erase(id);
  context_.journal.DeleteRevisions(id);
}

void Projects::Save(const std::string& id) {
  Project& project = projects_.at(id);
  for (auto& [number, version] : project.versions) {
    if (!std::exchange(version.is_saved, true))
      context_.journal.Put(VersionKey(id, number),
                           EncodeProjectVersion(number, version));
  }
  context_.journal.Put(ProjectKey(id), EncodeProject(project));
}

void Projects::CheckInvariants(const store::State& stored,
                               Invariants& check) const {
  const State& state = context_.state;
  for (const auto& [id, tree] : state.revisions) {
    const RunSpecPtr spec = state.catalog.FindSpec(id);
    check.Require(spec ? !tree.is_deleted && tree.latest == spec->version &&
                             tree.instances == spec->instances
                       : tree.is_deleted,
                  id, "a history ends with the catalog's definition");
  }
  for (const auto& [id, project] : projects_) {
    const auto record = stored.find(ProjectKey(id));
    check.Require(
        record != stored.end() && record->second == EncodeProject(project), id,
        "each change of a project is stored");
    if (project.current == 0 || !DeploymentsOf(state, id).empty()) continue;
    RevisionList heads;
    for (const std::string& service : ServiceIdsOf(state.catalog, id))
      heads[service] = state.revisions.at(service).head;
    check.Require(project.versions.at(project.current).revisions == heads, id,
                  "the version of an idle project has the present revisions");
  }
}

}  // namespace quorate::marathon
