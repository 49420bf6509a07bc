// Converts between projects and their records; see project.proto.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_CODEC_H_
#define QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_CODEC_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/status/statusor.h"
#include "core/coordination/store/store.h"
#include "core/marathon/projects/records/project.h"

namespace quorate::marathon {

std::string ProjectKey(const std::string& id);
std::string VersionKey(const std::string& id, int64_t number);

// A project's own record does not include its versions.
std::string EncodeProject(const Project& project);
std::string EncodeProjectVersion(int64_t number, const ProjectVersion& version);

// By id. DataLoss if a record cannot be decoded.
absl::StatusOr<std::map<std::string, Project>> LoadProjects(
    const store::State& stored);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_RECORDS_PROJECT_CODEC_H_
