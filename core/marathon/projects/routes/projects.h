// The routes of Compose projects, and of rollbacks.

#ifndef QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECTS_H_
#define QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECTS_H_

#include <set>

#include "core/base/http/message.h"

namespace quorate::marathon {

struct Call;
class Field;

namespace handlers {

// Clients of 3.5 send a list of services as a repeated parameter.
std::set<std::string> ReadServiceList(const Call& call, const Field& body,
                                      const char* key);

http::Response ListProjects(const Call& call);
http::Response LookUpHostPaths(const Call& call);
http::Response LookUpImages(const Call& call);
http::Response PutProject(const Call& call);
http::Response RenewLease(const Call& call);

http::Response StopProject(const Call& call);
http::Response StartProject(const Call& call);
http::Response RestartProject(const Call& call);
// These take the parameter `service`. They have routes of their own, because an
// earlier release would ignore it and change the whole project.
http::Response KeepStopped(const Call& call);
http::Response StartServices(const Call& call);
http::Response RestartServices(const Call& call);

http::Response ListRevisions(const Call& call);
http::Response GetRollback(const Call& call);
// Whether a rollback of `id` would restore a version, and pass its checks.
bool CanRestoreEarlierVersion(const Call& reader, const std::string& id);
http::Response PostRollback(const Call& call);

}  // namespace handlers
}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PROJECTS_ROUTES_PROJECTS_H_
