#include "core/master/http/process_routes.h"

#include <functional>
#include <utility>

#include "core/master/http/proto_views.h"
#include "core/master/http/views.h"
#include "core/master/routing/calls.h"
#include "core/master/routing/dispatch.h"
#include "core/master/state/context.h"
#include "core/protocol/api/master.pb.h"

namespace quorate::master {
namespace {

using http::Request;
using http::Responder;
using http::Response;
using mesos::v1::master::Call;
using Reply = mesos::v1::master::Response;

}  // namespace

ProcessRoutes::ProcessRoutes(Context& context, Dispatch& dispatch)
    : context_(context), logging_(context.clock()) {
  AddRoutes(dispatch);
  AddReadCalls(dispatch);
  AddLoggingCalls(dispatch);
}

void ProcessRoutes::AddRoutes(Dispatch& dispatch) {
  const auto add = [&](const char* path, const char* help,
                       std::function<Response(const Request&)> answer) {
    dispatch.AddRoute(
        {"*", path, Scope::kLocal, help},
        [answer = std::move(answer)](Request request, Responder responder) {
          responder.Send(answer(request));
        });
  };
  add("/health", "Answers 200 while the process serves requests.",
      [](const Request&) { return Response{}; });
  add("/version", "The version and build of the program.",
      [](const Request&) { return Response::Json(VersionJson()); });
  add("/flags", "The values of all flags.", [this](const Request&) {
    return Response::Json(FlagsJson(context_.options));
  });
  add("/metrics/snapshot", "All metrics as one JSON object.",
      [this](const Request&) {
        return Response::Json(context_.metrics.ToJson());
      });
  add("/metrics", "All metrics in Prometheus' text format.",
      [this](const Request&) {
        return monitoring::PrometheusResponse(context_.metrics);
      });
  add("/system/stats.json", "The machine's CPUs, load and memory.",
      [this](const Request&) {
        return monitoring::SystemStatsResponse(context_.options.system);
      });
  add("/logging/toggle",
      "Reports the verbose logging level, or raises it to `level` for "
      "`duration`.",
      [this](const Request& request) { return logging_.Toggle(request); });
}

void ProcessRoutes::AddReadCalls(Dispatch& dispatch) {
  const auto add = [&](Call::Type type, const char* help,
                       std::function<void(Reply&)> fill) {
    dispatch.AddOperatorCall(
        type, help,
        ReadCall([fill = std::move(fill)](const Request&, Reply& reply) {
          fill(reply);
        }));
  };
  add(Call::GET_HEALTH, "Reports that the master is healthy.",
      [](Reply& reply) { reply.mutable_get_health()->set_healthy(true); });
  add(Call::GET_VERSION, "The version and build of the program.",
      [](Reply& reply) {
        FillVersion(reply.mutable_get_version()->mutable_version_info());
      });
  add(Call::GET_FLAGS, "The values of all flags.", [this](Reply& reply) {
    for (const auto& [name, value] : context_.options.flags) {
      mesos::v1::Flag& flag = *reply.mutable_get_flags()->add_flags();
      flag.set_name(name);
      flag.set_value(value);
    }
  });
  add(Call::GET_METRICS, "All metrics.", [this](Reply& reply) {
    for (const auto& [name, value] : context_.metrics.Snapshot()) {
      mesos::v1::Metric& metric = *reply.mutable_get_metrics()->add_metrics();
      metric.set_name(name);
      metric.set_value(value);
    }
  });
  add(Call::GET_MASTER, "The leader's address, and its start and election.",
      [this](Reply& reply) {
        FillMaster(context_, reply.mutable_get_master());
      });
  add(Call::GET_LOGGING_LEVEL, "The verbose logging level.",
      [this](Reply& reply) {
        reply.mutable_get_logging_level()->set_level(logging_.level());
      });
}

void ProcessRoutes::AddLoggingCalls(Dispatch& dispatch) {
  dispatch.AddOperatorCall(
      Call::SET_LOGGING_LEVEL, "Raises the verbose logging level for a time.",
      [this](const Request&, const Call& call, api::MediaType,
             Responder responder) {
        const Call::SetLoggingLevel& wanted = call.set_logging_level();
        const absl::Status set = logging_.Set(
            wanted.level(), io::Duration(wanted.duration().nanoseconds()));
        responder.Send(set.ok() ? Response{}
                                : Response::Text(400, set.message()));
      });
}

}  // namespace quorate::master
