// What the audit log says about a request to a framework.

#ifndef QUORATE_CORE_FRAMEWORK_HOST_REQUEST_AUDIT_H_
#define QUORATE_CORE_FRAMEWORK_HOST_REQUEST_AUDIT_H_

#include <memory>
#include <set>
#include <string>

#include "core/base/http/server.h"

namespace quorate::auth {
class AuditLog;
}

namespace quorate::framework_host {

// Names the apps, groups or jobs that a request changed, or would have changed.
// They travel in a response header, so an instance that relays the request
// records them too. A long list ends with "+N" for those left out.
void SetAffectedIds(const std::set<std::string>& ids, http::Response& response);

// Records the request when `responder` answers it: always, or only if it is
// refused. The record has the query, the affected ids and the deployment's id.
enum class Audit { kAlways, kIfRefused };
void AuditRequest(std::weak_ptr<auth::AuditLog> log, Audit when,
                  std::string action, const http::Request& request,
                  http::Responder& responder);

}  // namespace quorate::framework_host

#endif  // QUORATE_CORE_FRAMEWORK_HOST_REQUEST_AUDIT_H_
