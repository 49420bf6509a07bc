// The master's state as JSON: /state, /slaves, /frameworks, /tasks, ... in the
// classic form that UIs, service discovery and monitoring read. Pure.
//
// These functions build the whole answer at once. The master's routes use
// StateReads instead, which produces the same text in slices.

#ifndef QUORATE_CORE_MASTER_HTTP_VIEWS_H_
#define QUORATE_CORE_MASTER_HTTP_VIEWS_H_

#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/master/snapshot/query.h"
#include "core/master/state/context.h"

namespace quorate::master {

std::string StateJson(const Context& context,
                      const std::optional<mesos::v1::MasterInfo>& leader);
std::string StateSummaryJson(const Context& context);
// With an id, only that agent.
std::string AgentsJson(const Context& context, const std::string& agent_id);
std::string FrameworksJson(const Context& context,
                           const std::string& framework_id);

// InvalidArgument with the text of a 400 answer. A negative limit means none.
absl::StatusOr<TaskQuery> ParseTaskQuery(
    const std::map<std::string, std::string>& query);
std::string TasksJson(const Context& context, const TaskQuery& query);

std::string FlagsJson(const MasterOptions& options);
std::string VersionJson();

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_VIEWS_H_
