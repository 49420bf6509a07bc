// One agent, framework or task as JSON, and the terms that tables share with
// these views.

#ifndef QUORATE_CORE_MASTER_UI_VIEWS_H_
#define QUORATE_CORE_MASTER_UI_VIEWS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/http/message.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
struct Agent;
class Cluster;
struct Context;
struct Framework;
}  // namespace quorate::master

namespace quorate::master::ui {

inline constexpr absl::string_view kResourceNames[] = {"cpus", "mem", "disk",
                                                       "gpus"};

// The registry forgets the host name of an unreachable agent. This is the one
// that it had if its host has joined, and otherwise empty.
std::string JoinedAddressOf(const Context& context, const std::string& agent);

// A framework that serves several teams has the roles of all of them.
std::vector<std::string> VisibleRoles(const Framework& framework,
                                      const auth::ViewFilter& filter);

// "active", "disconnected", "deactivated", "draining" or "drained".
absl::string_view StateOf(const Agent& agent);
// "active", "disconnected", "recovering" or "completed".
absl::string_view StateOf(const Cluster& cluster, const Framework& framework);
// The Unix time at which the framework last subscribed or was removed.
std::optional<double> SinceOf(const Framework& framework);
// Empty if the agent is not registered.
absl::string_view HostnameOf(const Cluster& cluster, const std::string& agent);
// Also finds a completed framework. Null if there is none.
const Framework* FindAnyFramework(const Cluster& cluster,
                                  const std::string& id);

// The query parameter, or the empty string.
std::string Parameter(const http::Request& request, const std::string& key);

// Each takes the parameter `id`, and TaskView also `framework_id`. An object
// that the caller may not see gets the same 404 as one that does not exist.
http::Response AgentView(const Context& context, const http::Request& request);
http::Response FrameworkView(const Context& context,
                             const http::Request& request);
http::Response TaskView(const Context& context, const http::Request& request);

}  // namespace quorate::master::ui

#endif  // QUORATE_CORE_MASTER_UI_VIEWS_H_
