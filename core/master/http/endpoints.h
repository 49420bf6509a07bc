// The master's HTTP routes. A master that does not lead redirects or forwards
// the requests that only the leader can answer.

#ifndef QUORATE_CORE_MASTER_HTTP_ENDPOINTS_H_
#define QUORATE_CORE_MASTER_HTTP_ENDPOINTS_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "core/base/files/files.h"
#include "core/base/http/router.h"
#include "core/master/http/operator_api.h"
#include "core/master/http/proxy.h"
#include "core/master/http/scheduler_api.h"
#include "core/master/leadership/leadership_state.h"
#include "core/master/leadership/quorum_report.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"

namespace quorate::master {

class Endpoints final : public Dispatch {
 public:
  using QuorumView = std::function<QuorumReport()>;

  // Without `proxy`, which may be null, requests for the leader are redirected.
  Endpoints(Context& context, const LeadershipState& leadership_state,
            QuorumView quorum, LeaderProxy* proxy, SchedulerApi& scheduler_api,
            OperatorApi& operator_api, files::Files& files);
  ~Endpoints() override;

  void Route(http::Request request, http::Responder responder) const;
  const http::Router& router() const { return router_; }

  // Requests of the web UI are always forwarded through `proxy`, because a
  // browser may be unable to resolve the leader's name.
  void SetUiProxy(LeaderProxy* proxy) { ui_proxy_ = proxy; }

  // Ends the process if the cached state differs from the cluster, which means
  // that a change was not reported to its observers.
  void CheckInvariants() const;

  void AddRoute(RouteInfo route, http::Handler handler) override;
  void AddOperatorCall(mesos::v1::master::Call_Type type, std::string help,
                       OperatorHandler handler) override;
  void AddSchedulerCall(mesos::v1::scheduler::Call_Type type,
                        SchedulerHandler handler) override;
  void SetGate(Gate* gate) override;
  std::vector<RouteInfo> routes() const override { return routes_; }
  std::vector<mesos::v1::master::Call_Type> operator_calls() const override;

 private:
  // The components that register the built-in routes.
  struct Parts;

  void AddApis();
  void AddLeadership();
  void AddFiles(files::Files& files);
  void Serve(const RouteInfo& route, const http::Handler& handler,
             http::Request request, http::Responder responder) const;
  // Null if no other master is known to lead.
  const mesos::v1::MasterInfo* Leader() const;
  void Elsewhere(http::Request request, http::Responder responder) const;
  http::Response Redirect(const http::Request& request) const;
  http::Response RedirectToRoot() const;
  http::Response Quorum(const http::Request& request) const;
  http::Response Help(const http::Request& request) const;

  Context& context_;
  const LeadershipState& leadership_state_;
  const QuorumView quorum_;
  LeaderProxy* const proxy_;
  LeaderProxy* ui_proxy_ = nullptr;
  Gate* gate_ = nullptr;
  SchedulerApi& scheduler_api_;
  OperatorApi& operator_api_;
  http::Router router_{"master"};
  http::Router files_router_{"master"};
  std::vector<RouteInfo> routes_;
  std::unique_ptr<Parts> parts_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HTTP_ENDPOINTS_H_
