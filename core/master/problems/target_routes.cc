// Prometheus' HTTP service discovery.
//
// Prometheus keeps the last answer of a master that has died, so the list must
// not depend on which master leads. Each agent is therefore a target at every
// master, and only the leader answers with its metrics.

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "core/master/problems/problem_routes.h"
#include "core/protocol/monitoring/exposition.h"

namespace quorate::master {
namespace {

constexpr char kScrapePath[] = "/ui/scrape";

void WriteTargets(const std::set<std::string>& targets,
                  const std::map<std::string, std::string>& labels,
                  json::JsonWriter& out) {
  out.StartObject().Key("targets").StartArray();
  for (const std::string& target : targets) out.String(target);
  out.EndArray().Key("labels").StartObject();
  for (const auto& [name, value] : labels) out.Key(name).String(value);
  out.EndObject().EndObject();
}

http::Response ListTargets(const Context& context, const ProblemWatch& watch,
                           const QuorumReport& quorum) {
  const registry::RegistryState& state = context.registry->state();
  std::set<std::string> masters;
  for (const QuorumReport::Member& each : quorum.members) {
    if (each.votes && !each.address.empty()) masters.insert(each.address);
  }
  std::string body;
  json::JsonWriter out(&body);
  out.StartArray();
  WriteTargets(masters, {{"job", "mesos-master"}}, out);
  for (const auto& [program, addresses] : watch.reports().addresses())
    WriteTargets(addresses, {{"job", program}}, out);
  for (const auto& [id, agent] : state.admitted()) {
    if (agent.address().empty()) continue;
    WriteTargets(masters,
                 {{"job", "mesos-agent-route"},
                  {"agent", agent.address()},
                  {"__metrics_path__", kScrapePath},
                  {"__param_agent", agent.address()}},
                 out);
  }
  out.EndArray();
  return http::Response::Json(std::move(body));
}

}  // namespace

void AddTargetRoutes(Dispatch& dispatch, Context& context, ProblemWatch& watch,
                     std::function<QuorumReport()> quorum,
                     http::Handler route) {
  dispatch.AddRoute({"GET", "/ui/targets", Scope::kLeader,
                     "Lists all programs for Prometheus' `http_sd_configs`."},
                    [&context, &watch, quorum = std::move(quorum)](
                        const http::Request&, http::Responder responder) {
                      watch.Refresh([&context, &watch, quorum,
                                     to = std::make_shared<http::Responder>(
                                         std::move(responder))] {
                        to->Send(ListTargets(context, watch, quorum()));
                      });
                    });
  dispatch.AddRoute(
      {"GET", kScrapePath, Scope::kLocal,
       "The leader answers with the metrics of `agent`, and any other master "
       "with none."},
      [&watch, route = std::move(route)](http::Request request,
                                         http::Responder responder) {
        if (!watch.started())
          return responder.Send(monitoring::ExpositionResponse(""));
        request.path = "/ui/agent/metrics";
        route(std::move(request), std::move(responder));
      });
}

}  // namespace quorate::master
