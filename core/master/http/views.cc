#include "core/master/http/views.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/master/snapshot/direct.h"
#include "core/master/snapshot/encoders.h"

namespace quorate::master {

std::string StateJson(const Context& context,
                      const std::optional<mesos::v1::MasterInfo>& leader) {
  return AnswerDirectly(context,
                        {.kind = Query::Kind::kState, .leader = leader});
}

std::string StateSummaryJson(const Context& context) {
  return AnswerDirectly(context, {.kind = Query::Kind::kSummary});
}

std::string AgentsJson(const Context& context, const std::string& agent_id) {
  return AnswerDirectly(context,
                        {.kind = Query::Kind::kAgents, .id = agent_id});
}

std::string FrameworksJson(const Context& context,
                           const std::string& framework_id) {
  return AnswerDirectly(context,
                        {.kind = Query::Kind::kFrameworks, .id = framework_id});
}

absl::StatusOr<TaskQuery> ParseTaskQuery(
    const std::map<std::string, std::string>& query) {
  TaskQuery parsed;
  for (const auto& [key, value] : query) {
    int64_t number = 0;
    if (key == "limit" || key == "offset") {
      if (!absl::SimpleAtoi(value, &number)) {
        return absl::InvalidArgumentError(absl::StrCat(
            "Expecting '", key, "' to be a number: '", value, "'"));
      }
      if (key == "limit") parsed.limit = number < 0 ? SIZE_MAX : number;
      if (key == "offset") parsed.offset = number < 0 ? 0 : number;
    } else if (key == "order") {
      if (value != "asc" && value != "desc") {
        return absl::InvalidArgumentError(
            absl::StrCat("Expecting 'order' to be asc or desc: '", value, "'"));
      }
      parsed.ascending = value == "asc";
    } else if (key == "framework_id") {
      parsed.framework_id = value;
    } else if (key == "task_id") {
      parsed.task_id = value;
    }
  }
  return parsed;
}

std::string TasksJson(const Context& context, const TaskQuery& query) {
  return AnswerDirectly(context, {.kind = Query::Kind::kTasks, .tasks = query});
}

std::string FlagsJson(const MasterOptions& options) {
  return classic::FlagsObject(options);
}

std::string VersionJson() { return classic::VersionObject(); }

}  // namespace quorate::master
