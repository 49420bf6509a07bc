// The reports of the load balancers, and their floating address.

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/base/http/url.h"
#include "core/definitions/json/text.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/engine/agents/network_publisher.h"
#include "core/marathon/engine/instances/route_watch.h"
#include "core/marathon/engine/instances/withdrawal_watch.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/ingress/routes.h"
#include "core/network/haproxy/problems.h"
#include "core/protocol/answers/ingress.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon::handlers {
namespace {

// A task that is left out only gets its whole drain time. The right to monitor
// is not enough to shorten that.
std::set<std::string> DroppedTasksIn(const Call& call) {
  if (!call.caller.CheckFetchKeys().ok()) return {};
  constexpr size_t kMaxTasks = 1000;
  constexpr size_t kMaxIdBytes = 400;
  std::set<std::string> ids;
  for (const json::Value& id : call.body["dropped"].items()) {
    if (ids.size() < kMaxTasks && id.AsString().size() <= kMaxIdBytes)
      ids.emplace(id.AsString());
  }
  return ids;
}

// An admitted address bypasses the routes' passwords, so the right to monitor
// is not enough.
void AdmitToGuardedPorts(const Call& call) {
  if (!call.caller.CheckFetchKeys().ok()) return;
  // A standby has passed the report on if this header is set.
  const std::string via =
      call.request.headers.GetJoined("X-Forwarded-For").value_or("");
  call.ingress.network.NoteCaller(via.empty() ? call.request.peer.ip
                                              : via.substr(0, via.find(',')));
}

void ReadProbes(const Call& call, RouteWatch::BalancerReport& report) {
  constexpr size_t kMaxAddressBytes = 21;
  size_t count = 0;
  for (const auto& [id, servers] : call.body["probes"].members()) {
    if (call.state().FindWorkload(id) == nullptr) continue;
    auto& probes = report.probes[id];
    for (const auto& [address, connected] : servers.members()) {
      if (address.size() > kMaxAddressBytes || ++count > RouteWatch::kMaxProbes)
        continue;
      probes[address] = connected.is_bool() ? std::optional(connected.AsBool())
                                            : std::nullopt;
    }
  }
}

void NoteLoadedRoutes(const Call& call) {
  if (!call.caller.CheckFetchKeys().ok()) return;
  const auto is_deploying = [&](const std::string& id) {
    const Workload* workload = call.state().FindWorkload(id);
    return workload != nullptr && (!workload->deployment_id.empty() ||
                                   workload->service_record.unproven);
  };
  RouteWatch::BalancerReport report{
      .has_https = call.body["https"].AsBool(true),
      .lists_loaded = call.body["loaded"].is_object()};
  for (const auto& [id, text] : call.body["loaded"].members()) {
    const std::optional<Version> version = ParseTimestamp(text.AsString());
    if (version && is_deploying(id)) report.loaded[id] = *version;
  }
  for (const json::Value& problem : call.body["problems"].items()) {
    const std::string id(problem["id"].AsString());
    const absl::string_view text = problem["message"].AsString();
    const haproxy::Cause cause =
        haproxy::ReportedCause(problem["code"].AsString());
    std::string sentence = Abbreviate(text, BalancerReports::kMaxMessageBytes);
    if (is_deploying(id) && haproxy::BreaksRoute(cause)) {
      report.faults.emplace(id, std::move(sentence));
    } else if (cause == haproxy::Cause::kPortTaken &&
               call.state().FindWorkload(id) != nullptr) {
      report.taken_ports.emplace(id, std::move(sentence));
    }
  }
  ReadProbes(call, report);
  call.ingress.routes.OnBalancerReport(call.name, std::move(report));
}

}  // namespace

http::Response ListBalancers(const Call& call) {
  answers::BalancerList out;
  out.set_floating_address(call.ingress.floating.ip());
  for (const BalancerReports::Balancer& each : call.ingress.balancers.List()) {
    answers::Balancer& item = *out.add_balancers();
    item.set_name(each.name);
    item.set_problems(each.problems);
    item.set_address(each.address);
    item.set_floating(each.floating.empty() && call.ingress.floating.is_taken()
                          ? "waits, because another load balancer answers there"
                          : each.floating);
    item.set_silent_seconds(each.silence / std::chrono::seconds(1));
    item.set_reporting(each.silence < BalancerReports::kLifetime);
  }
  *out.mutable_name_servers() =
      answers::Strings(call.ingress.name_servers.Awaited());
  for (const BalancerReports::Balancer& each : call.ingress.name_servers.List())
    out.add_name_servers(each.name);
  *out.mutable_awaited() = answers::Strings(call.ingress.balancers.Awaited());
  return AnswerResponse(out);
}

http::Response PutFloatingAddress(const Call& call) {
  const auto refuse = [](absl::string_view why) {
    return ErrorResponse(InvalidField("/address", std::string(why)));
  };
  const std::string ip(call.body["address"].AsString());
  const int first = http::IsIpv4Address(ip) ? std::stoi(ip) : 0;
  if (first == 0 || first == 127 || first >= 224)
    return refuse("must be a unicast IPv4 address, such as 192.0.2.10");
  std::vector<std::string> hosts = call.ingress.balancers.Addresses();
  hosts.push_back(call.engine.master_endpoint().ip);
  for (const auto& [id, known] : call.state().agents.all()) {
    if (known.registered) hosts.push_back(known.agent->ip);
  }
  if (std::ranges::count(hosts, ip) > 0)
    return refuse("belongs to a host of the cluster; choose an unused address");
  call.ingress.floating.Set(ip);
  return ListBalancers(call);
}

http::Response DeleteFloatingAddress(const Call& call) {
  call.ingress.floating.Set("");
  return ListBalancers(call);
}

http::Response RetireBalancer(const Call& call) {
  const bool is_name_server =
      call.name.starts_with(BalancerReports::kNameServerPrefix);
  const absl::Status status =
      (is_name_server ? call.ingress.name_servers : call.ingress.balancers)
          .Retire(call.name);
  return status.ok() ? EmptyResponse(204) : ErrorResponse(status);
}

// The others yield the floating address to any host that is listed as a peer,
// so the right to monitor is not enough to become one.
http::Response PutBalancer(const Call& call) {
  json::Value::Object report = call.body.members();
  if (!call.caller.CheckFetchKeys().ok() && report.erase("address") > 0)
    report["floating"] = json::Value(
        std::string("cannot take part without the right fetch_keys"));
  if (report.contains("address") &&
      call.body["floating"].AsString() == "holds " + call.ingress.floating.ip())
    call.ingress.floating.OnHeld();
  const absl::Status status =
      call.ingress.balancers.Put(call.name, json::Value(std::move(report)));
  if (!absl::IsInvalidArgument(status)) {
    call.ingress.withdrawals.OnBalancerReport(call.name, DroppedTasksIn(call));
    AdmitToGuardedPorts(call);
    NoteLoadedRoutes(call);
    for (const json::Value& each : call.body["hookCalls"].items())
      call.ingress.on_hook_call(std::string(each.AsString()));
  }
  if (absl::IsResourceExhausted(status))
    return MessageResponse(429, status.message());
  return status.ok() ? EmptyResponse(204) : ErrorResponse(status);
}

}  // namespace quorate::marathon::handlers
