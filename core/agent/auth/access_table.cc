#include "core/agent/auth/access_table.h"

#include <iterator>

namespace quorate::agent {
namespace {

using auth::Action;
using mesos::v1::agent::Call;
using enum auth::Realm;

constexpr bool kReads = false;
constexpr bool kChanges = true;

constexpr CallRule kCallRules[] = {
    {Call::GET_HEALTH},
    {Call::GET_VERSION},
    {Call::GET_LOGGING_LEVEL},
    {Call::GET_AGENT},
    {Call::GET_STATE},
    {Call::GET_CONTAINERS},
    {Call::GET_FRAMEWORKS},
    {Call::GET_EXECUTORS},
    {Call::GET_OPERATIONS},
    {Call::GET_TASKS},
    {Call::GET_RESOURCE_PROVIDERS},
    {Call::GET_FLAGS, kReads, Action::kViewFlags},
    {Call::GET_METRICS, kReads, Action::kGetEndpoint},
    // The agent's own log needs access_mesos_logs instead.
    {Call::LIST_FILES, kReads, Action::kAccessSandbox},
    {Call::READ_FILE, kReads, Action::kAccessSandbox},
    {Call::SET_LOGGING_LEVEL, kChanges, Action::kSetLogLevel},
    {Call::PRUNE_IMAGES, kChanges, Action::kPruneImages},

    // An executor may make these calls too, for its own containers. A launch
    // also needs the matching action "..._as_user".
    {Call::LAUNCH_CONTAINER, kChanges, Action::kLaunchNestedUnderParent},
    {Call::LAUNCH_NESTED_CONTAINER, kChanges, Action::kLaunchNestedUnderParent},
    {Call::LAUNCH_NESTED_CONTAINER_SESSION, kChanges,
     Action::kLaunchSessionUnderParent},
    {Call::WAIT_CONTAINER, kReads, Action::kWaitNested},
    {Call::WAIT_NESTED_CONTAINER, kReads, Action::kWaitNested},
    {Call::KILL_CONTAINER, kChanges, Action::kKillNested},
    {Call::KILL_NESTED_CONTAINER, kChanges, Action::kKillNested},
    {Call::REMOVE_CONTAINER, kChanges, Action::kRemoveNested},
    {Call::REMOVE_NESTED_CONTAINER, kChanges, Action::kRemoveNested},
    {Call::ATTACH_CONTAINER_INPUT, kChanges, Action::kAttachInput},
    {Call::ATTACH_CONTAINER_OUTPUT, kReads, Action::kAttachOutput},

    // There are no resource providers, so these are always refused.
    {Call::ADD_RESOURCE_PROVIDER_CONFIG},
    {Call::UPDATE_RESOURCE_PROVIDER_CONFIG},
    {Call::REMOVE_RESOURCE_PROVIDER_CONFIG},
    {Call::MARK_RESOURCE_PROVIDER_GONE},
};
// The types are numbered from 1 without gaps.
static_assert(std::size(kCallRules) == Call::Type_MAX, "a call has no rule");

constexpr RouteRule kRouteRules[] = {
    {"", kPublic},
    {"/health", kPublic},
    {"/version", kPublic},
    {"/help", kPublic},
    {"/help/*", kPublic},

    // Each call is authorized when it has been parsed.
    {kOperatorApiPath, kCalls},
    // Takes an executor's token, and never a password.
    {kExecutorApiPath, kPublic},

    {"/state", kReadOnly, Call::GET_STATE},
    {"/state.json", kReadOnly, Call::GET_STATE},
    {"/flags", kReadOnly, Call::GET_FLAGS},
    {"/metrics", kReadOnly, Call::GET_METRICS},
    {"/metrics/snapshot", kReadOnly, Call::GET_METRICS},
    {"/system/stats.json", kReadOnly, Call::GET_METRICS},
    {"/containers", kReadOnly, {}, "/containers"},
    {"/monitor/statistics", kReadOnly, {}, "/monitor/statistics"},
    {"/monitor/statistics.json", kReadOnly, {}, "/monitor/statistics"},
    {"/files/browse", kReadOnly, Call::READ_FILE},
    {"/files/read", kReadOnly, Call::READ_FILE},
    {"/files/download", kReadOnly, Call::READ_FILE},
    {"/files/debug", kReadOnly, {}, "/files/debug"},
    {"/logging/toggle", kReadWrite, Call::SET_LOGGING_LEVEL, "/logging/toggle"},
};

}  // namespace

absl::Span<const CallRule> CallRules() { return kCallRules; }
absl::Span<const RouteRule> RouteRules() { return kRouteRules; }

const CallRule* FindCallRule(Call::Type type) {
  for (const CallRule& rule : kCallRules) {
    if (rule.type == type) return &rule;
  }
  return nullptr;
}

const RouteRule* FindRouteRule(absl::string_view path) {
  for (const RouteRule& rule : kRouteRules) {
    if (rule.path == path) return &rule;
  }
  return nullptr;
}

bool TicketCovers(auth::Ticket::Purpose purpose, const RouteRule& route) {
  switch (purpose) {
    case auth::Ticket::Purpose::kLogs:
      // The state says where a task's sandbox is.
      return route.call == Call::READ_FILE || route.call == Call::GET_STATE;
    case auth::Ticket::Purpose::kUsage:
      return route.call == Call::GET_METRICS ||
             route.endpoint == "/containers" ||
             route.endpoint == "/monitor/statistics";
    case auth::Ticket::Purpose::kFlags:
      return route.call == Call::GET_FLAGS;
    default:
      return false;
  }
}

}  // namespace quorate::agent
