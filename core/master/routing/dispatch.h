// Registration of the master's HTTP routes and API calls. A component keeps its
// handlers in its own directory and registers them when it is constructed:
//
//   dispatch.AddRoute({"POST", "/machine/down", Scope::kLeader,
//                      "Takes machines down for maintenance."},
//                     [this](http::Request request, http::Responder responder)
//                     {
//                       ...
//                     });
//
// Registering the same route twice ends the process. A later handler of a call
// replaces the earlier one.

#ifndef QUORATE_CORE_MASTER_ROUTING_DISPATCH_H_
#define QUORATE_CORE_MASTER_ROUTING_DISPATCH_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/base/http/server.h"
#include "core/protocol/api/media.h"

namespace mesos::v1::master {
class Call;
enum Call_Type : int;  // NOLINT(readability-identifier-naming): protoc's name
}  // namespace mesos::v1::master

namespace mesos::v1::scheduler {
class Call;
enum Call_Type : int;  // NOLINT(readability-identifier-naming): protoc's name
}  // namespace mesos::v1::scheduler

namespace quorate::master {

struct Framework;

enum class Scope {
  kLocal,   // Every master answers for itself.
  kLeader,  // Other masters redirect or forward to the leader.
};

struct RouteInfo {
  std::string method;  // As for http::Router: "*" takes all methods.
  std::string path;    // As for http::Router: "/quota/*" takes a subtree.
  Scope scope = Scope::kLeader;
  std::string help;  // One or two sentences, for /help.
};

// Authentication and authorization. Each check returns the refusal, or nothing
// to let the request proceed.
class Gate {
 public:
  using Refusal = std::optional<http::Response>;

  virtual ~Gate() = default;

  // Runs first, for every route, on leaders and non-leaders alike. It may
  // record the principal in `request`, and wrap `responder` to observe the
  // outcome.
  virtual Refusal CheckRoute(const RouteInfo& route, http::Request& request,
                             http::Responder& responder) = 0;
  // These run on the leader, after the call was parsed and validated.
  virtual Refusal CheckOperatorCall(const http::Request& request,
                                    const mesos::v1::master::Call& call,
                                    http::Responder& responder) = 0;
  // `framework` is null for SUBSCRIBE, and if the call names an unknown one.
  virtual Refusal CheckSchedulerCall(const http::Request& request,
                                     mesos::v1::scheduler::Call& call,
                                     const Framework* framework,
                                     http::Responder& responder) = 0;
};

class Dispatch {
 public:
  // `accept` is the encoding that the client wants for the response.
  using OperatorHandler = std::function<void(
      const http::Request& request, const mesos::v1::master::Call& call,
      api::MediaType accept, http::Responder responder)>;
  // The framework is subscribed and has sent its stream ID. The response is
  // 202.
  using SchedulerHandler = std::function<void(
      Framework& framework, mesos::v1::scheduler::Call& call)>;

  virtual ~Dispatch() = default;

  virtual void AddRoute(RouteInfo route, http::Handler handler) = 0;
  virtual void AddOperatorCall(mesos::v1::master::Call_Type type,
                               std::string help, OperatorHandler handler) = 0;
  // Takes precedence over the built-in handling of that type, except for
  // SUBSCRIBE, TEARDOWN and UPDATE_FRAMEWORK.
  virtual void AddSchedulerCall(mesos::v1::scheduler::Call_Type type,
                                SchedulerHandler handler) = 0;

  // `gate` must outlive all requests. Without one, everything is allowed.
  virtual void SetGate(Gate* gate) = 0;

  // In the order of registration.
  virtual std::vector<RouteInfo> routes() const = 0;
  // The operator calls that have a handler.
  virtual std::vector<mesos::v1::master::Call_Type> operator_calls() const = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_ROUTING_DISPATCH_H_
