// Authenticates, authorizes and audits the master's HTTP requests by the rules
// of access_table.h.
//
// A master that does not lead checks what it can and passes the Authorization
// header on, so the leader decides again for the same principal.

#ifndef QUORATE_CORE_MASTER_HTTP_MASTER_GATE_H_
#define QUORATE_CORE_MASTER_HTTP_MASTER_GATE_H_

#include "core/base/http/router.h"
#include "core/master/routing/dispatch.h"
#include "core/security/auth/request_shares.h"

namespace quorate::master {

struct Context;

class MasterGate final : public Gate {
 public:
  // `context` outlives the gate, and has its `security` set.
  explicit MasterGate(Context& context);

  // For http::Server::CheckHeads: authenticates a request before its body.
  Refusal CheckHead(const http::Router& router, http::Request head);

  Refusal CheckRoute(const RouteInfo& route, http::Request& request,
                     http::Responder& responder) override;
  Refusal CheckOperatorCall(const http::Request& request,
                            const mesos::v1::master::Call& call,
                            http::Responder& responder) override;
  // If a FrameworkInfo has no principal, it gets the caller's.
  Refusal CheckSchedulerCall(const http::Request& request,
                             mesos::v1::scheduler::Call& call,
                             const Framework* framework,
                             http::Responder& responder) override;

  // See log::LogNode::BeginUserRequest. It may be null.
  std::function<std::shared_ptr<void>(const std::string&)> begin_user_request;
  // See registry::Registrar::WriteObstacle. It is set with the former.
  std::function<std::string()> write_obstacle;

 private:
  void NoteUserRequest(const std::string& request,
                       http::Responder& responder) const;
  auth::RequestShares& SharesFor(absl::string_view path);

  Context& context_;
  // Each is as large as the smallest pool that its requests can fill.
  auth::RequestShares downloads_{"downloads", 100};
  auth::RequestShares page_reads_{"reads of pages and sandboxes", 256};
  auth::RequestShares scheduler_calls_;
  auth::RequestShares others_;
};

// Whether this calls a source's hook with a body, which is to be discarded.
bool HasHookBody(const http::Request& head);

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_MASTER_GATE_H_
