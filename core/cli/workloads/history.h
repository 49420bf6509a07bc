// The stored versions of an app, a pod or a project. A definition is as
// Marathon returns it, and the newest comes first. Scripts read the tables'
// columns by their places, so a new one goes to the end.

#ifndef QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_
#define QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/json/value.h"

namespace quorate::answers {
class Project;
class RevisionList;
}  // namespace quorate::answers

namespace quorate::cli {

// A table of the versions, each with what it changed.
std::vector<std::string> HistoryLines(const json::Value::Array& versions,
                                      const answers::RevisionList& revisions);
// The failed ones of `revisions` that no version has get rows of their own.
std::vector<std::string> ProjectHistoryLines(
    const answers::Project& project, const answers::RevisionList& revisions);

// What turns the definitions `before` into those `after`, in the form of the
// `changes` of a dry run.
json::Value CompareDefinitions(const json::Value::Array& before,
                               const json::Value::Array& after);
std::vector<std::string> ComparisonLines(const json::Value& changes);

// Returns a copy of a definition with one change.
json::Value WithInstances(const json::Value& definition, int64_t instances);
json::Value WithLabel(const json::Value& definition, const std::string& name,
                      const std::string& text);

}  // namespace quorate::cli

#endif  // QUORATE_CORE_CLI_WORKLOADS_HISTORY_H_
