#include "core/marathon/engine/projects/projects.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/projects/project.pb.h"
#include "core/marathon/engine/recorder.h"
#include "core/marathon/json/stored.h"
#include "core/marathon/spec/file_mounts.h"
#include "core/marathon/spec/modes.h"
#include "core/marathon/spec/policy.h"
#include "core/marathon/spec/replacement.h"
#include "core/marathon/spec/version.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kProjectPrefix = "project:";
constexpr absl::string_view kVersionPrefix = "project-version:";
constexpr io::Duration kRunAfterFailure = std::chrono::seconds(10);

std::string VersionKey(const std::string& id, int64_t number) {
  return absl::StrCat(kVersionPrefix, id, "@", number);
}

absl::Status UnreadableProject(const std::string& key) {
  return absl::DataLossError(
      absl::StrCat("cannot load Marathon's record '", key, "'"));
}

// False for a version that the next rollback needs.
bool IsDispensable(const Project& project, int64_t number) {
  const ProjectVersion* current = project.Find(project.current);
  return current == nullptr ||
         (number != project.current && number != current->previous);
}

bool HasAllUploads(const FileStore& files, const ProjectVersion& version) {
  for (const auto& [id, spec] : version.services) {
    for (const auto& [digest, path] : UploadsOf(*spec)) {
      if (!files.Has(UploadName(id, digest))) return false;
    }
  }
  return true;
}

// The services as they would be if the running upgrades were rolled back.
Catalog::Specs ServicesBeforeDeployments(const State& state,
                                         const std::string& project) {
  Catalog::Specs services = ServicesOf(state.catalog, project);
  for (const std::string& running : DeploymentsOf(state, project)) {
    const DeploymentPlan& plan = *state.deployments.at(running).plan;
    if (!plan.rollback_of.empty()) continue;
    for (const auto& [id, entry] : plan.change->specs) {
      services.erase(id);
      if (ProjectOf(entry.before) == project) services[id] = entry.before;
    }
  }
  return services;
}

// `services` with the numbers of instances of `base`, except those that a file
// has changed.
Catalog::Specs WithoutScaling(Catalog::Specs services,
                              const ProjectVersion& base,
                              const InstanceCounts& requested) {
  for (auto& [id, spec] : services) {
    if (base.services.contains(id) &&
        !(requested.contains(id) && requested.at(id) == spec->instances))
      spec = ScaledTo(spec, base.services.at(id)->instances);
  }
  return services;
}

// `entry` removes a service or gives it another number of instances. A rollback
// of that must return to the number that ran, which scaling may have changed.
void RememberScaling(Project& project, const SpecChange& entry) {
  const std::string& id = entry.before->id;
  const ProjectVersion* current = project.Find(project.current);
  if (current == nullptr || !current->services.contains(id) ||
      project.requested.contains(id))
    return;
  const int recorded = current->services.at(id)->instances;
  const int ran = project.stopped.contains(id) ? project.stopped.at(id)
                                               : entry.before->instances;
  if (ran == 0 || ran == recorded ||
      (entry.after && entry.after->instances == recorded))
    return;
  for (auto& [number, version] : project.versions) {
    const auto it = version.services.find(id);
    if (it == version.services.end() || it->second->instances != recorded)
      continue;
    it->second = ScaledTo(it->second, ran);
    version.is_saved = false;
  }
}

// Whether the service runs only its present definition, and at least `least`
// instances of that.
bool RunsAsDefined(const State& state, const std::string& id, int least) {
  const RunSpecPtr live = state.catalog.FindSpec(id);
  const Workload& workload = *state.FindWorkload(id);
  if (RunsOnce(*live)) return workload.HasCompleted();
  return live->instances >= least && !workload.service_record.unproven &&
         workload.instances.Live(Config::kOutdated) == 0 &&
         workload.instances.Count(Availability::kAvailable) >=
             workload.Wanted();
}

// The entry of a definition in Project::unfinished.
std::string UnfinishedKey(const RunSpec& spec) {
  return absl::StrCat(spec.id, "@",
                      FormatTimestamp(spec.last_config_change_at));
}

bool HasUnfinished(const Project& project, const Catalog::Specs& services) {
  return std::ranges::any_of(services, [&](const auto& each) {
    return each.second->instances > 0 &&
           project.unfinished.contains(UnfinishedKey(*each.second));
  });
}

// The count of failures stays until the process exits again, however long it
// has been up since.
bool MayKeepFailing(const Instance& instance, io::WallTime now) {
  const io::Duration proof =
      std::max(kRunAfterFailure, MinUptimeOf(*instance.spec));
  return std::ranges::any_of(instance.tasks, [&](const Task& task) {
    const TaskProcess& process = task.process;
    return process.failures > 0 &&
           (!process.is_up() ||
            std::chrono::abs(now - process.restarted_at.value_or(now)) < proof);
  });
}

// Call this when a deployment has succeeded, unless it was a rollback. That is
// not verified, and may have restarted a definition that is about to fail.
void ForgetUnfinishedThatRun(Context& context, const std::string& id,
                             Project& project) {
  if (project.unfinished.empty()) return;
  const State& state = context.state;
  for (const auto& [service, spec] : ServicesOf(state.catalog, id)) {
    const Workload& workload = *state.FindWorkload(service);
    const bool keeps_failing =
        std::ranges::any_of(workload.instances.all(), [&](const auto& each) {
          return MayKeepFailing(each.second, context.clock.WallNow());
        });
    if (workload.deployment_id.empty() && !keeps_failing &&
        RunsAsDefined(state, service, 1))
      project.unfinished.erase(UnfinishedKey(*spec));
  }
}

// Scaling succeeds without a verdict. A rollback changes no outcome.
bool IsUnproven(const State& state, const DeploymentPlan& plan,
                const std::string& id) {
  return plan.rollback_of.empty() && state.FindWorkload(id)->Wanted() > 0 &&
         state.FindWorkload(id)->service_record.unproven;
}

void NoteOutcome(Project& project, const DeploymentPlan& plan,
                 const SpecChange& entry, bool has_succeeded) {
  if (!entry.after || (entry.before && !entry.Restarts() &&
                       !ConfigDiffers(*entry.before, *entry.after) &&
                       !project.requested.contains(entry.after->id)))
    return;
  if (!has_succeeded) {
    project.unfinished.insert(UnfinishedKey(*entry.after));
  } else if (plan.rollback_of.empty() && entry.after->instances > 0) {
    project.unfinished.erase(UnfinishedKey(*entry.after));
  }
}

// A deployment has succeeded, and has left the definitions of `version`. If it
// was a restart, the instances and pinned images that a rollback should find
// belong to a new configuration.
void ConfirmVersion(const State& state, ProjectVersion& version) {
  bool all_run = true;
  for (auto& [id, spec] : version.services) {
    const RunSpecPtr live = state.catalog.FindSpec(id);
    const bool runs = RunsAsDefined(state, id, std::min(spec->instances, 1));
    all_run &= runs;
    if (!runs || live->last_config_change_at == spec->last_config_change_at)
      continue;
    spec = ScaledTo(live, spec->instances);
    version.is_saved = false;
  }
  if (all_run && std::exchange(version.interrupted, false))
    version.is_saved = false;
}

// Whether one of `services` has been rolled back from its definition in
// `version`. A rollback restores the time of the earlier configuration. A
// change that keeps the containers also keeps that time, so it counts as undone
// if the rollback of a service has returned to an earlier definition.
bool IsUndone(const Project& project, const ProjectVersion& version,
              const Catalog::Specs& services) {
  const auto was_earlier = [&](const RunSpec& live) {
    for (const ProjectVersion* each = project.Find(version.previous);
         each != nullptr; each = project.Find(each->previous)) {
      if (each->services.contains(live.id) &&
          !ConfigDiffers(*each->services.at(live.id), live))
        return true;
    }
    return false;
  };
  return std::ranges::any_of(version.services, [&](const auto& each) {
    const auto& [id, spec] = each;
    if (!services.contains(id)) return false;
    const RunSpec& live = *services.at(id);
    return spec->last_config_change_at >= live.last_config_change_at &&
           ConfigDiffers(*spec, live) &&
           (spec->last_config_change_at > live.last_config_change_at ||
            (project.restoring == Project::kOneService && was_earlier(live)));
  });
}

// The number of the version that `services` replace. It is neither interrupted
// nor undone, and may no longer be kept.
int64_t PredecessorOf(const Project& project, const Catalog::Specs& services) {
  int64_t number = project.current;
  for (const ProjectVersion* version = project.Find(number);
       version != nullptr &&
       (version->interrupted || IsUndone(project, *version, services));
       version = project.Find(number))
    number = version->previous;
  return number;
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

VersionFiles FilesOfNewVersion(const Project& project,
                               const Catalog::Specs& services) {
  if (IsProposed(project, services)) return project.proposed->source;
  const ProjectVersion* current = project.Find(project.current);
  VersionFiles source = current != nullptr ? current->source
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

// Completes a record of 3.3 or earlier. Only the command of 3.3 sent files, and
// it may have left out services that `earlier`, which may be null, has too.
void AddMissingOrigins(const ProjectVersion* earlier, ProjectVersion& version) {
  for (const auto& [id, spec] : version.services) {
    if (version.origins.contains(id)) continue;
    ServiceOrigin origin = {.translation = kTranslationOf33,
                            .features = FeaturesOf(*spec, spec->instances)};
    if ((version.source.differs || version.source.files.empty()) &&
        earlier != nullptr && earlier->origins.contains(id) &&
        !NeedsNewInstances(*earlier->services.at(id), *spec)) {
      origin = earlier->origins.at(id);
    } else if (version.source.files.empty()) {
      origin = {.translation = kTranslationOf32};
    }
    version.origins[id] = std::move(origin);
  }
}

ServiceOrigin DecodeOrigin(const records::ProjectVersion::Origin& record) {
  ServiceOrigin origin = {
      .translation = record.translation(),
      .features = {record.features().begin(), record.features().end()}};
  if (record.has_other_translation())
    origin.other_translation = record.other_translation();
  if (record.has_built()) origin.built = record.built();
  origin.sources = record.sources();
  return origin;
}

std::optional<ProjectVersion> DecodeProjectVersion(
    const records::ProjectVersion& record) {
  ProjectVersion version = {
      .previous = record.previous(),
      .time = io::WallTime(std::chrono::nanoseconds(record.time())),
      .interrupted = record.interrupted(),
      .is_saved = true,
      .user = record.user(),
      .source = {.commit = record.commit(),
                 .differs = record.differs_from_files()}};
  for (const records::ProjectVersion::File& file : record.files())
    version.source.files.emplace_back(file.path(), file.content());
  version.bytes = version.source.Bytes();
  for (const std::string& text : record.services()) {
    const absl::StatusOr<RunSpecPtr> spec = DecodeSpec(text);
    if (!spec.ok()) return std::nullopt;
    version.services[(*spec)->id] = *spec;
    version.bytes += SizeOf(**spec);
  }
  for (const records::ProjectVersion::Origin& origin : record.origins()) {
    if (!version.services.contains(origin.id())) return std::nullopt;
    version.origins[origin.id()] = DecodeOrigin(origin);
  }
  return version;
}

records::ProjectVersion EncodeProjectVersion(int64_t number,
                                             const ProjectVersion& version) {
  records::ProjectVersion record;
  record.set_number(number);
  record.set_previous(version.previous);
  record.set_time(version.time.time_since_epoch() /
                  std::chrono::nanoseconds(1));
  record.set_interrupted(version.interrupted);
  for (const auto& [service, spec] : version.services)
    record.add_services(EncodeSpec(*spec));
  record.set_user(version.user);
  record.set_commit(version.source.commit);
  record.set_differs_from_files(version.source.differs);
  for (const auto& [path, content] : version.source.files) {
    records::ProjectVersion::File& file = *record.add_files();
    file.set_path(path);
    file.set_content(content);
  }
  for (const auto& [id, origin] : version.origins) {
    records::ProjectVersion::Origin& stored = *record.add_origins();
    stored.set_id(id);
    stored.set_translation(origin.translation);
    if (!origin.sources.empty()) stored.set_sources(origin.sources);
    if (origin.other_translation)
      stored.set_other_translation(*origin.other_translation);
    if (origin.built) stored.set_built(*origin.built);
    stored.mutable_features()->Add(origin.features.begin(),
                                   origin.features.end());
  }
  return record;
}

}  // namespace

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
    : context_(context), files_(files) {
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
  for (const auto& [key, bytes] : store::WithPrefix(stored, kProjectPrefix)) {
    records::Project record;
    if (!record.ParseFromString(bytes)) return UnreadableProject(key);
    Project& project = projects_[key.substr(kProjectPrefix.size())];
    project.current = record.current();
    project.restoring = record.restoring();
    for (const auto& count : record.requested())
      project.requested[count.id()] = count.instances();
    for (const auto& count : record.stopped())
      project.stopped[count.id()] = count.instances();
    project.unfinished = {record.unfinished().begin(),
                          record.unfinished().end()};
    project.requester = record.requester();
    if (!record.has_proposed()) continue;
    project.proposed = DecodeProjectVersion(record.proposed());
    if (!project.proposed) return UnreadableProject(key);
  }
  for (const auto& [key, bytes] : store::WithPrefix(stored, kVersionPrefix)) {
    records::ProjectVersion record;
    if (!record.ParseFromString(bytes)) return UnreadableProject(key);
    const std::string id =
        key.substr(0, key.find('@')).substr(kVersionPrefix.size());
    std::optional<ProjectVersion> version = DecodeProjectVersion(record);
    if (!version) return UnreadableProject(key);
    projects_[id].versions[record.number()] = *std::move(version);
  }
  for (auto& [id, project] : projects_) {
    for (auto& [number, version] : project.versions)
      AddMissingOrigins(project.Find(version.previous), version);
    if (project.proposed)
      AddMissingOrigins(project.Find(project.current), *project.proposed);
  }
  return absl::OkStatus();
}

void Projects::Recover() {
  // A project in its first deployments has no version either, but a record.
  std::set<std::string> unrecorded;
  for (const auto& [id, spec] : context_.state.catalog.specs()) {
    if (projects_.try_emplace(ProjectOf(spec)).second)
      unrecorded.insert(ProjectOf(spec));
  }
  projects_.erase("");
  for (auto& [id, project] : projects_) {
    due_[id] = false;
    if (!unrecorded.contains(id)) continue;
    Catalog::Specs services = ServicesBeforeDeployments(context_.state, id);
    if (HasNoInstances(services)) continue;
    AddVersion(id, std::move(services), false);
    // They come from 3.1, which had the faults of 3.2's translation too.
    for (auto& [service, origin] : project.versions.at(project.current).origins)
      origin.translation = kTranslationOf32;
  }
  Flush();
}

const Project& Projects::Get(const std::string& id) const {
  static const auto* const kNone = new Project;
  return projects_.contains(id) ? projects_.at(id) : *kNone;
}

void Projects::OnRequest(const Change& change, const std::string& user) {
  for (const auto& [service, entry] : change.specs) {
    const std::string id = ProjectOf(entry.after ? entry.after : entry.before);
    if (id.empty()) continue;
    if (!entry.before || !entry.after ||
        ConfigDiffers(*entry.before, *entry.after))
      projects_[id].requester = user;
    due_.try_emplace(id);
  }
}

void Projects::OnDeploy(const std::string& id, const Change& change,
                        const std::string& user, VersionFiles source,
                        const ServiceOrigins& origins) {
  if (!change.specs.empty()) projects_[id].requester = user;
  ProjectVersion proposed = {.services = ServicesOf(context_.state.catalog, id),
                             .source = std::move(source)};
  proposed.origins = projects_[id].OriginsOf(proposed.services);
  AdoptOrigins(origins, proposed);
  projects_[id].proposed = std::move(proposed);
  for (const auto& [service, entry] : change.specs) {
    if (!entry.before || !entry.after ||
        entry.before->instances == entry.after->instances)
      continue;
    RememberScaling(projects_[id], entry);
    projects_[id].requested[service] = entry.after->instances;
  }
  if (change.specs.empty())
    ForgetUnfinishedThatRun(context_, id, projects_[id]);
  due_.try_emplace(id);
}

void Projects::OnSameFiles(const std::string& id, VersionFiles source,
                           const ServiceOrigins& origins) {
  if (!Get(id).Find(Get(id).current) ||
      !DeploymentsOf(context_.state, id).empty())
    return;
  Project& project = projects_.at(id);
  AdoptFiles(source, project.versions.at(project.current));
  AdoptOrigins(origins, project.versions.at(project.current));
  ForgetUnfinishedThatRun(context_, id, project);
  due_.try_emplace(id);
  DropVersions(id);
  Save(id);
}

void Projects::OnStop(const std::string& id, const Change& change) {
  for (const auto& [service, entry] : change.specs)
    projects_[id].stopped[service] = entry.before->instances;
  due_.try_emplace(id);
}

void Projects::OnRollback(const std::string& id, int64_t version) {
  projects_[id].restoring = version;
  due_.try_emplace(id);
}

void Projects::OnDeploymentEnded(const DeploymentPlan& plan,
                                 DeploymentOutcome::Result result) {
  const bool has_succeeded = result == DeploymentOutcome::Result::kSucceeded;
  std::set<std::string> ids;
  for (const auto& [service, entry] : plan.change->specs) {
    for (const RunSpecPtr& spec : {entry.before, entry.after}) {
      const std::string id = ProjectOf(spec);
      if (id.empty()) continue;
      ids.insert(id);
      due_[id] = !has_succeeded;
      NoteOutcome(projects_[id], plan, entry,
                  has_succeeded && !IsUnproven(context_.state, plan, service));
      if (!entry.after) RememberScaling(projects_[id], entry);
      if (!plan.rollback_of.empty()) projects_[id].restoring = 0;
    }
  }
  if (!has_succeeded || !plan.rollback_of.empty()) return;
  for (const std::string& id : ids)
    ForgetUnfinishedThatRun(context_, id, projects_[id]);
}

void Projects::Flush() {
  for (const auto& [id, interrupted] : std::exchange(due_, {})) {
    const bool is_idle = DeploymentsOf(context_.state, id).empty();
    if (is_idle) {
      Settle(id, interrupted);
      projects_.at(id).restoring = 0;
      projects_.at(id).requester.clear();
      projects_.at(id).proposed.reset();
    }
    DropVersions(id);
    observer_(id, projects_.at(id));
    if (is_idle && projects_.at(id).versions.empty()) {
      projects_.erase(id);
      context_.journal.Erase(absl::StrCat(kProjectPrefix, id));
    } else {
      Save(id);
    }
  }
}

void Projects::Settle(const std::string& id, bool interrupted) {
  Project& project = projects_[id];
  Catalog::Specs services = ServicesOf(context_.state.catalog, id);
  const InstanceCounts requested = std::exchange(project.requested, {});
  std::erase_if(project.stopped, [&](const auto& each) {
    return !services.contains(each.first) ||
           services.at(each.first)->instances > 0;
  });
  std::set<std::string> unfinished;
  for (const auto& [service, spec] : services)
    unfinished.insert(project.unfinished.extract(UnfinishedKey(*spec)));
  project.unfinished = std::move(unfinished);
  // The rollback of one service may return the project to an earlier version.
  for (const int64_t number :
       {project.restoring, project.current, PredecessorOf(project, services)}) {
    const ProjectVersion* known = project.Find(number);
    if (known != nullptr &&
        DifferingServices(WithoutScaling(services, *known, requested),
                          known->services)
            .empty()) {
      project.current = number;
      if (IsProposed(project, known->services)) {
        AdoptFiles(project.proposed->source, project.versions.at(number));
        AdoptOrigins(project.proposed->origins, project.versions.at(number));
      }
      // A restart gives a definition another key than it has in `known`.
      if (!interrupted && !HasUnfinished(project, services))
        ConfirmVersion(context_.state, project.versions.at(number));
      return;
    }
  }
  if (services.empty() ||
      (project.versions.empty() && project.stopped.empty() &&
       HasNoInstances(services))) {
    project.current = 0;
    return;
  }
  interrupted = HasNoInstances(services);
  if (const ProjectVersion* current = project.Find(project.current))
    services = WithoutScaling(std::move(services), *current, requested);
  interrupted |= HasUnfinished(project, services);
  AddVersion(id, std::move(services), interrupted);
}

void Projects::AddVersion(const std::string& id, Catalog::Specs services,
                          bool interrupted) {
  Project& project = projects_.at(id);
  ProjectVersion version = {.previous = PredecessorOf(project, services),
                            .time = context_.clock.WallNow(),
                            .interrupted = interrupted,
                            .user = project.requester,
                            .source = FilesOfNewVersion(project, services),
                            .origins = project.OriginsOf(services)};
  version.services = std::move(services);
  version.bytes = version.source.Bytes();
  project.current =
      project.versions.empty() ? 1 : project.versions.rbegin()->first + 1;
  for (const auto& [service, spec] : version.services)
    version.bytes += SizeOf(*spec);
  project.versions[project.current] = std::move(version);
  context_.recorder->Add(
      {id, interrupted ? history::kind::kNotDeployed : history::kind::kDeployed,
       absl::StrCat("version ", project.current, " of the project",
                    interrupted ? " was interrupted" : " is in effect")});
}

void Projects::DropVersions(const std::string& id) {
  Project& project = projects_[id];
  const ProjectVersion* current = project.Find(project.current);
  const size_t limit =
      context_.options.max_definition_bytes / kPartOfDefinitionBytes;
  size_t bytes = 0, largest = 0;
  for (const auto& [number, version] : project.versions) bytes += version.bytes;
  for (auto it = project.versions.begin(); it != project.versions.end();) {
    const auto& [number, version] = *it;
    if (IsDispensable(project, number) &&
        (current == nullptr || project.versions.size() > kMaxVersions ||
         bytes > limit || !HasAllUploads(files_, version))) {
      bytes -= version.bytes;
      context_.journal.Erase(VersionKey(id, number));
      it = project.versions.erase(it);
    } else {
      largest = std::max(largest, version.bytes);
      ++it;
    }
  }
  // Like an app, a project counts toward its team's share with its largest
  // version. The services of the current one are counted already.
  context_.state.sizes.SetGroup(
      id + "/@versions",
      current == nullptr ? 0
                         : largest - current->bytes + current->source.Bytes());
}

void Projects::Save(const std::string& id) {
  Project& project = projects_.at(id);
  for (auto& [number, version] : project.versions) {
    if (!std::exchange(version.is_saved, true))
      context_.journal.Put(
          VersionKey(id, number),
          EncodeProjectVersion(number, version).SerializeAsString());
  }
  records::Project record;
  record.set_current(project.current);
  record.set_restoring(project.restoring);
  record.set_requester(project.requester);
  if (project.proposed)
    *record.mutable_proposed() = EncodeProjectVersion(0, *project.proposed);
  const auto write = [](const InstanceCounts& counts, auto& field) {
    for (const auto& [service, instances] : counts) {
      records::Project::Count& count = *field.Add();
      count.set_id(service);
      count.set_instances(instances);
    }
  };
  write(project.requested, *record.mutable_requested());
  write(project.stopped, *record.mutable_stopped());
  record.mutable_unfinished()->Add(project.unfinished.begin(),
                                   project.unfinished.end());
  context_.journal.Put(absl::StrCat(kProjectPrefix, id),
                       record.SerializeAsString());
}

}  // namespace quorate::marathon
