#include "core/marathon/projects/records/project_codec.h"

#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/stored.h"
#include "core/marathon/projects/records/project.pb.h"
#include "core/marathon/state/definition_sizes.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kProjectPrefix = "project:";
constexpr absl::string_view kVersionPrefix = "project-version:";

absl::Status UnreadableProject(const std::string& key) {
  return absl::DataLossError(
      absl::StrCat("cannot load Marathon's record '", key, "'"));
}

ServiceOrigin DecodeOrigin(const records::ProjectVersion::Origin& record) {
  ServiceOrigin origin = {
      .translation = record.translation(),
      .features = {record.features().begin(), record.features().end()}};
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
                 .differs = record.differs_from_files(),
                 .subject = record.subject()},
      .message = record.message()};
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
  for (const records::ProjectVersion::Revision& each : record.revisions())
    version.revisions[each.id()] = RevisionId(io::Duration(each.revision()));
  return version;
}

records::ProjectVersion RecordOfVersion(int64_t number,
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
  if (!version.message.empty()) record.set_message(version.message);
  record.set_commit(version.source.commit);
  if (!version.source.subject.empty())
    record.set_subject(version.source.subject);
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
    if (origin.built) stored.set_built(*origin.built);
    stored.mutable_features()->Add(origin.features.begin(),
                                   origin.features.end());
  }
  for (const auto& [id, revision] : version.revisions) {
    records::ProjectVersion::Revision& stored = *record.add_revisions();
    stored.set_id(id);
    stored.set_revision(revision.time_since_epoch().count());
  }
  return record;
}

}  // namespace

std::string ProjectKey(const std::string& id) {
  return absl::StrCat(kProjectPrefix, id);
}

std::string VersionKey(const std::string& id, int64_t number) {
  return absl::StrCat(kVersionPrefix, id, "@", number);
}

std::string EncodeProjectVersion(int64_t number,
                                 const ProjectVersion& version) {
  return RecordOfVersion(number, version).SerializeAsString();
}

std::string EncodeProject(const Project& project) {
  records::Project record;
  record.set_current(project.current);
  record.set_restoring(project.restoring.number);
  if (project.restoring.is_partial) record.set_restores_partly(true);
  record.set_requester(project.requester);
  if (!project.message.empty()) record.set_message(project.message);
  if (project.proposed)
    *record.mutable_proposed() = RecordOfVersion(0, *project.proposed);
  for (const auto& [service, instances] : project.stopped) {
    records::Project::Count& count = *record.add_stopped();
    count.set_id(service);
    count.set_instances(instances);
  }
  return record.SerializeAsString();
}

absl::StatusOr<std::map<std::string, Project>> LoadProjects(
    const store::State& stored) {
  std::map<std::string, Project> projects;
  for (const auto& [key, bytes] : store::WithPrefix(stored, kProjectPrefix)) {
    records::Project record;
    if (!record.ParseFromString(bytes)) return UnreadableProject(key);
    Project& project = projects[key.substr(kProjectPrefix.size())];
    project.current = record.current();
    project.restoring = {record.restoring(), record.restores_partly()};
    for (const auto& count : record.stopped())
      project.stopped[count.id()] = count.instances();
    project.requester = record.requester();
    project.message = record.message();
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
    projects[id].versions[record.number()] = *std::move(version);
  }
  return projects;
}

}  // namespace quorate::marathon
