#include "core/master/auth/access_table.h"

#include <iterator>

namespace quorate::master {
namespace {

using auth::Action;
using mesos::v1::master::Call;
using enum auth::Realm;

constexpr bool kReads = false;
constexpr bool kChanges = true;

constexpr CallRule kCallRules[] = {
    {Call::GET_HEALTH},
    {Call::GET_VERSION},
    {Call::GET_MASTER},
    {Call::GET_LOGGING_LEVEL},
    {Call::GET_STATE},
    {Call::GET_AGENTS},
    {Call::GET_FRAMEWORKS},
    {Call::GET_EXECUTORS},
    {Call::GET_OPERATIONS},
    {Call::GET_TASKS},
    {Call::GET_ROLES},
    {Call::GET_WEIGHTS},
    {Call::GET_QUOTA},
    {Call::SUBSCRIBE},
    {Call::GET_FLAGS, kReads, Action::kViewFlags},
    {Call::GET_METRICS, kReads, Action::kGetEndpoint},
    {Call::LIST_FILES, kReads, Action::kAccessLog},
    {Call::READ_FILE, kReads, Action::kAccessLog},
    {Call::GET_MAINTENANCE_STATUS, kReads, Action::kGetMaintenanceStatus},
    {Call::GET_MAINTENANCE_SCHEDULE, kReads, Action::kGetMaintenanceSchedule},
    {Call::SET_LOGGING_LEVEL, kChanges, Action::kSetLogLevel},
    {Call::UPDATE_WEIGHTS, kChanges, Action::kUpdateWeight},
    {Call::UPDATE_QUOTA, kChanges, Action::kUpdateQuota},
    {Call::SET_QUOTA, kChanges, Action::kUpdateQuota},
    {Call::REMOVE_QUOTA, kChanges, Action::kUpdateQuota},
    {Call::RESERVE_RESOURCES, kChanges, Action::kReserveResources},
    {Call::UNRESERVE_RESOURCES, kChanges, Action::kUnreserveResources},
    {Call::CREATE_VOLUMES, kChanges, Action::kCreateVolume},
    {Call::DESTROY_VOLUMES, kChanges, Action::kDestroyVolume},
    {Call::GROW_VOLUME, kChanges, Action::kResizeVolume},
    {Call::SHRINK_VOLUME, kChanges, Action::kResizeVolume},
    {Call::UPDATE_MAINTENANCE_SCHEDULE, kChanges,
     Action::kUpdateMaintenanceSchedule},
    {Call::START_MAINTENANCE, kChanges, Action::kStartMaintenance},
    {Call::STOP_MAINTENANCE, kChanges, Action::kStopMaintenance},
    {Call::DRAIN_AGENT, kChanges, Action::kDrainAgent},
    {Call::DEACTIVATE_AGENT, kChanges, Action::kDeactivateAgent},
    {Call::REACTIVATE_AGENT, kChanges, Action::kReactivateAgent},
    {Call::MARK_AGENT_GONE, kChanges, Action::kMarkAgentGone},
    {Call::TEARDOWN, kChanges, Action::kTeardownFramework},
};
// The types are numbered from 1 without gaps.
static_assert(std::size(kCallRules) == Call::Type_MAX, "a call has no rule");

constexpr RouteRule kRouteRules[] = {
    // For load balancers, and the pages of the web UI, which hold no data.
    {"*", "/health", kPublic},
    {"*", "/version", kPublic},
    {"*", "/redirect", kPublic},
    {"*", "/help", kPublic},
    {"*", "/help/*", kPublic},
    {"*", "/", kPublic},
    {"*", "/static/ui.js", kPublic},
    {"*", "/static/ui.css", kPublic},
    {"*", "/static/icon.svg", kPublic},
    // For the other masters. It takes no input, and answers with one bit.
    {"GET", "/quorum/reach", kPublic},
    // The handlers check the secret in the body.
    {"POST", "/join", kPublic},
    {"POST", "/join/check", kPublic},
    {"POST", "/join/renew", kPublic},
    {"POST", "/join/recovery", kPublic},
    {"GET", "/join/authority", kPublic},
    // It takes no input, and names only the leader and hosts that cannot tell.
    {"GET", "/join/recovery", kPublic},

    // The secret is in the path, and Marathon checks it.
    {"POST", "/hooks/*", kPublic},
    // The handlers also accept the logins of agents' pulls and of masters.
    {"GET", "/v2", kPublic},
    {"GET", "/v2/*", kPublic},
    {"POST", "/images", kBackup},
    // The handler asks for the right to deploy the project.
    {"*", "/images/*", kReadWrite},

    // Each call is authorized when it has been parsed.
    {"*", "/api/v1", kCalls},
    {"*", "/api/v1/scheduler", kFrameworks},

    {"*", "/quorum", kReadOnly, Call::GET_MASTER},
    {"*", "/state", kReadOnly, Call::GET_STATE},
    {"*", "/state.json", kReadOnly, Call::GET_STATE},
    {"*", "/state-summary", kReadOnly, Call::GET_STATE},
    {"*", "/slaves", kReadOnly, Call::GET_AGENTS},
    {"GET", "/trusted-networks", kReadOnly, Call::GET_AGENTS},
    {"*", "/frameworks", kReadOnly, Call::GET_FRAMEWORKS},
    {"*", "/why", kReadOnly, Call::GET_FRAMEWORKS},
    {"*", "/tasks", kReadOnly, Call::GET_TASKS},
    {"*", "/tasks.json", kReadOnly, Call::GET_TASKS},
    {"*", "/roles", kReadOnly, Call::GET_ROLES},
    {"GET", "/weights", kReadOnly, Call::GET_WEIGHTS},
    {"GET", "/quota", kReadOnly, Call::GET_QUOTA},
    {"*", "/flags", kReadOnly, Call::GET_FLAGS},
    // The registry is not filtered, so it requires permission to read the log.
    {"*", "/registrar(1)/registry", kReadOnly, Call::READ_FILE},
    {"GET", "/quorate/backup", kReadWrite, Call::READ_FILE},
    {"*", "/files/browse", kReadOnly, Call::LIST_FILES},
    {"*", "/files/read", kReadOnly, Call::READ_FILE},
    {"*", "/files/download", kReadOnly, Call::READ_FILE},
    {"*", "/files/debug", kReadOnly, {}, "/files/debug"},
    {"GET", "/network", kReadOnly, Call::GET_METRICS},
    {"*", "/metrics", kReadOnly, Call::GET_METRICS},
    {"*", "/metrics/snapshot", kReadOnly, Call::GET_METRICS},
    {"*", "/system/stats.json", kReadOnly, Call::GET_METRICS},
    {"GET", "/maintenance/schedule", kReadOnly, Call::GET_MAINTENANCE_SCHEDULE},
    {"*", "/maintenance/status", kReadOnly, Call::GET_MAINTENANCE_STATUS},
    // The handlers of these two ask for the rights that the steps need.
    {"POST", "/maintenance/drains", kReadWrite},
    {"DELETE", "/maintenance/drains", kReadWrite},
    {"*", "/maintenance/drains", kReadOnly, Call::GET_AGENTS},

    {"*", "/ui/events", kReadOnly, Call::SUBSCRIBE},
    // The handlers of the next three filter or authorize.
    {"GET", "/ui/problems", kReadOnly},
    {"GET", "/ui/alerts", kReadOnly},
    {"*", "/ui/alerts", kReadWrite},
    {"*", "/ui/backup-schedule", kReadWrite, Call::READ_FILE},
    {"GET", "/ui/targets", kReadOnly, Call::GET_METRICS},
    {"GET", "/ui/scrape", kReadOnly, Call::GET_METRICS},
    {"*", "/ui/quorum", kReadOnly, Call::GET_MASTER},
    {"*", "/ui/summary", kReadOnly, Call::GET_STATE},
    {"*", "/ui/history", kReadOnly, Call::GET_STATE},
    {"*", "/ui/agents", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/frameworks", kReadOnly, Call::GET_FRAMEWORKS},
    {"*", "/ui/framework", kReadOnly, Call::GET_FRAMEWORKS},
    {"*", "/ui/offers", kReadOnly, Call::GET_FRAMEWORKS},
    {"*", "/ui/tasks", kReadOnly, Call::GET_TASKS},
    {"*", "/ui/task", kReadOnly, Call::GET_TASKS},
    // The framework gets the caller's login, and authorizes these.
    {"GET", "/ui/marathon/*", kReadOnly},
    {"*", "/ui/marathon/*", kReadWrite},
    {"GET", "/ui/chronos/*", kReadOnly},
    {"*", "/ui/chronos/*", kReadWrite},
    // The agent gets a ticket for the caller, and authorizes these.
    {"GET", "/tickets/logs", kReadOnly, Call::GET_AGENTS},
    {"GET", "/tickets/exec", kReadOnly, Call::GET_TASKS},
    {"POST", "/ui/terminal", kReadWrite, Call::GET_TASKS},
    {"POST", "/ui/terminal/input", kReadWrite, Call::GET_TASKS},
    {"*", "/ui/agent/flags", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent/metrics", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent/files/browse", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent/files/read", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent/files/download", kReadOnly, Call::GET_AGENTS},
    {"*", "/ui/agent/containers", kReadOnly, Call::GET_AGENTS},

    // The handlers require a login and authorize these, since they are not
    // operator calls.
    {"GET", "/tokens", kReadOnly},
    {"*", "/tokens", kReadWrite},
    {"*", "/tokens/*", kReadWrite},
    {"GET", "/ui/settings", kReadOnly},
    {"*", "/ui/settings", kReadWrite},
    {"GET", "/ui/labels", kReadOnly},
    {"*", "/ui/labels", kReadWrite},
    {"GET", "/hosts", kReadOnly},
    {"*", "/hosts/*", kReadWrite},
    {"GET", "/ui/keys", kReadOnly},
    {"POST", "/ui/keys", kReadWrite},
    {"GET", "/join-tokens", kReadOnly},
    {"*", "/join-tokens", kReadWrite},
    {"*", "/join-tokens/*", kReadWrite},
    {"GET", "/secrets", kReadOnly},
    {"*", "/secrets", kReadWrite},
    {"*", "/secrets/*", kReadWrite},
    {"GET", "/ui/session", kReadOnly},
    {"*", "/ui/session", kReadWrite},
    {"GET", "/ui/users", kReadOnly},
    {"*", "/ui/users/*", kReadWrite},
    {"GET", "/ui/teams", kReadOnly},
    {"*", "/ui/teams/*", kReadWrite},
    {"GET", "/ui/registries", kReadOnly},
    {"*", "/ui/registries/*", kReadWrite},
    {"GET", "/ui/changes", kReadOnly},
    // A hash does not lead to its token.
    {"*", "/token-hashes", kReadOnly},

    {"*", "/logging/toggle", kReadWrite, Call::SET_LOGGING_LEVEL,
     "/logging/toggle"},
    {"*", "/teardown", kReadWrite, Call::TEARDOWN},
    {"*", "/weights", kReadWrite, Call::UPDATE_WEIGHTS},
    {"*", "/quota", kReadWrite, Call::SET_QUOTA},
    {"*", "/quota/*", kReadWrite, Call::REMOVE_QUOTA},
    {"*", "/reserve", kReadWrite, Call::RESERVE_RESOURCES},
    {"*", "/unreserve", kReadWrite, Call::UNRESERVE_RESOURCES},
    {"*", "/create-volumes", kReadWrite, Call::CREATE_VOLUMES},
    {"*", "/destroy-volumes", kReadWrite, Call::DESTROY_VOLUMES},
    {"*", "/maintenance/schedule", kReadWrite,
     Call::UPDATE_MAINTENANCE_SCHEDULE},
    {"*", "/machine/down", kReadWrite, Call::START_MAINTENANCE},
    {"*", "/machine/up", kReadWrite, Call::STOP_MAINTENANCE},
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

const RouteRule* FindRouteRule(absl::string_view method,
                               absl::string_view path) {
  if (method == "HEAD") method = "GET";
  for (const RouteRule& rule : kRouteRules) {
    if (rule.path == path && (rule.method == method || rule.method == "*")) {
      return &rule;
    }
  }
  return nullptr;
}

}  // namespace quorate::master
