#include "core/marathon/views/deployments.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/haproxy/problems.h"
#include "core/http/url.h"
#include "core/marathon/engine/deployments/route_watch.h"
#include "core/marathon/engine/floating_address.h"
#include "core/marathon/engine/operations/rebalancing.h"
#include "core/marathon/http/balancer_reports.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/hooks.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/json/text.h"
#include "core/marathon/requests/authorization.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/spec/problem.h"
#include "core/marathon/views/progress.h"

namespace quorate::marathon::handlers {
namespace {

bool ReadsAllOf(const Call& call, const Change& change) {
  return MayAllOf(call.caller, rights::Right::kRead, change);
}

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
        haproxy::ReportedCause(problem["code"].AsString(), text);
    std::string sentence = Abbreviate(text, BalancerReports::kMaxMessageBytes);
    if (is_deploying(id) && haproxy::BreaksRoute(cause)) {
      report.faults.emplace(id, std::move(sentence));
    } else if (cause == haproxy::Cause::kPortTaken &&
               call.state().FindWorkload(id) != nullptr) {
      report.taken_ports.emplace(id, std::move(sentence));
    }
  }
  ReadProbes(call, report);
  call.engine.routes().OnBalancerReport(call.name, std::move(report));
}

const Deployment* FindDeployment(const Call& call) {
  const auto it = call.state().deployments.find(call.name);
  if (it == call.state().deployments.end()) return nullptr;
  return ReadsAllOf(call, *it->second.plan->change) ? &it->second : nullptr;
}

// An outcome does not say whose it is. Once its change is no longer kept, any
// caller that knows its id sees it, but without the reason and the task, which
// name an app.
std::optional<DeploymentOutcome> FindOutcome(const Call& call) {
  const DeploymentOutcome* found = call.state().FindOutcome(call.name);
  if (found == nullptr) return std::nullopt;
  for (const ChangePtr& change : call.state().changes) {
    if (change->version != found->version) continue;
    return ReadsAllOf(call, *change) ? std::optional(*found) : std::nullopt;
  }
  DeploymentOutcome outcome = *found;
  if (call.Reads(kRootId)) return outcome;
  outcome.reason = outcome.task_id = outcome.agent_id = "";
  outcome.codes.clear();
  return outcome;
}

http::Response UnknownDeployment(const Call& call) {
  return MessageResponse(
      404, absl::StrCat("DeploymentPlan ", call.name, " does not exist"));
}

}  // namespace

http::Response ListDeployments(const Call& call) {
  std::vector<const Deployment*> deployments;
  for (const auto& [id, deployment] : call.state().deployments) {
    if (ReadsAllOf(call, *deployment.plan->change)) {
      deployments.push_back(&deployment);
    }
  }
  std::ranges::stable_sort(deployments, {}, [](const Deployment* deployment) {
    return deployment->plan->change->version;
  });
  return ArrayResponse(deployments,
                       [&](const Deployment* deployment, ObjectWriter& out) {
                         WriteDeployment(call.state(), *deployment, out);
                       });
}

http::Response GetDeployment(const Call& call) {
  const Deployment* deployment = FindDeployment(call);
  if (deployment == nullptr) return UnknownDeployment(call);
  return ObjectResponse([&](ObjectWriter& out) {
    WriteDeployment(call.state(), *deployment, out);
  });
}

http::Response DeleteDeployment(const Call& call) {
  const Deployment* deployment = FindDeployment(call);
  if (deployment == nullptr) return UnknownDeployment(call);
  const Change& change = *deployment->plan->change;
  const bool rolls_back = !call.query.Flag("force");
  absl::Status allowed;
  for (const auto& [id, entry] : change.specs) allowed.Update(Affect(call, id));
  if (rolls_back) allowed.Update(CheckChange(call, Inverse(change)));
  if (!allowed.ok()) return ErrorResponse(allowed);
  if (rolls_back) return Acknowledge(call, call.engine.RollBack(call.name));
  const absl::Status status = call.engine.Cancel(call.name);
  return status.ok() ? EmptyResponse(202) : ErrorResponse(status);
}

http::Response ListQueue(const Call& call) {
  const std::vector<std::string> embed = call.query.All("embed");
  const QueueEmbeds embeds{
      .offers = std::ranges::count(embed, "lastUnusedOffers") > 0,
      .constraints = std::ranges::count(embed, "unfulfilledConstraints") > 0};
  std::vector<const Workload*> queued;
  for (const auto& [id, workload] : call.state().workloads) {
    if (workload.queue && call.Reads(id)) queued.push_back(&workload);
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach("queue", queued, [&](const Workload* one, ObjectWriter& item) {
      WriteQueueItem(*one, call.clock.Now(), embeds, item);
    });
  });
}

http::Response ResetDelay(const Call& call) {
  const absl::Status status = call.engine.ResetDelay(call.id);
  return status.ok() ? EmptyResponse(204) : ErrorResponse(status);
}

http::Response ListSummaries(const Call& call) {
  const auto& all = call.state().workloads;
  std::vector<const Workload*> workloads;
  for (auto it = all.lower_bound(call.id);
       it != all.end() && it->first.starts_with(call.id); ++it) {
    if (IsWithin(it->first, call.id) && call.Reads(it->first)) {
      workloads.push_back(&it->second);
    }
  }
  std::vector<std::string> ids;
  for (const Workload* workload : workloads) ids.push_back(workload->id);
  const WarningsById warnings = WarningsOf(call, ids);
  if (workloads.empty() && call.catalog().FindGroup(call.id) == nullptr) {
    return MessageResponse(
        404, absl::StrCat("There is no app, pod or group '", call.id, "'"));
  }
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutEach(
        "apps", workloads, [&](const Workload* one, ObjectWriter& item) {
          WriteSummary(call.engine, *one, call.clock.Now(), item, warnings);
        });
    out.PutIfSet("crowded", CrowdedAmong(workloads, call.state().agents));
  });
}

http::Response GetProgress(const Call& call) {
  if (const Deployment* deployment = FindDeployment(call)) {
    const WarningsById warnings =
        WarningsOf(call, IdsDefinedBy(*deployment->plan->change));
    return ObjectResponse([&](ObjectWriter& out) {
      WriteProgress(call.engine, *deployment, call.clock.Now(), out, warnings);
    });
  }
  const std::optional<DeploymentOutcome> outcome = FindOutcome(call);
  if (!outcome) return UnknownDeployment(call);
  std::vector<std::string> awaited_by;
  for (const auto& [id, other] : call.state().deployments) {
    if (other.plan->awaited.contains(outcome->id) &&
        ReadsAllOf(call, *other.plan->change))
      awaited_by.push_back(id);
  }
  return ObjectResponse([&](ObjectWriter& out) {
    WriteOutcome(*outcome, out);
    out.PutIfSet("awaitedBy", awaited_by);
  });
}

http::Response ListBalancers(const Call& call) {
  return ObjectResponse([&](ObjectWriter& out) {
    out.PutIfSet("floatingAddress", call.engine.floating_address());
    out.PutEach(
        "balancers", call.balancers.List(),
        [&](const BalancerReports::Balancer& each, ObjectWriter& item) {
          item.Put("name", each.name).Put("problems", each.problems);
          item.PutIfSet("address", each.address);
          item.PutIfSet(
              "floating",
              each.floating.empty() && call.engine.floating().is_taken()
                  ? "waits, because another load balancer answers there"
                  : each.floating);
          item.Put("silentSeconds", each.silence / std::chrono::seconds(1));
          item.Put("reporting", each.silence < BalancerReports::kLifetime);
        });
    std::vector<std::string> name_servers = call.name_servers.Awaited();
    for (const BalancerReports::Balancer& each : call.name_servers.List())
      name_servers.push_back(each.name);
    out.PutIfSet("nameServers", name_servers);
    out.PutIfSet("awaited", call.balancers.Awaited());
  });
}

http::Response PutFloatingAddress(const Call& call) {
  const auto refuse = [](absl::string_view why) {
    return ErrorResponse(InvalidField("/address", std::string(why)));
  };
  const std::string ip(call.body["address"].AsString());
  const int first = http::IsIpv4Address(ip) ? std::stoi(ip) : 0;
  if (first == 0 || first == 127 || first >= 224)
    return refuse("must be a unicast IPv4 address, such as 192.0.2.10");
  std::vector<std::string> hosts = call.balancers.Addresses();
  hosts.push_back(call.engine.master_endpoint().ip);
  for (const auto& [id, known] : call.state().agents.all()) {
    if (known.registered) hosts.push_back(known.agent->ip);
  }
  if (std::ranges::count(hosts, ip) > 0)
    return refuse("belongs to a host of the cluster; choose an unused address");
  call.engine.SetFloatingAddress(ip);
  return ListBalancers(call);
}

http::Response DeleteFloatingAddress(const Call& call) {
  call.engine.SetFloatingAddress("");
  return ListBalancers(call);
}

http::Response RetireBalancer(const Call& call) {
  const bool is_name_server =
      call.name.starts_with(BalancerReports::kNameServerPrefix);
  const absl::Status status =
      (is_name_server ? call.name_servers : call.balancers).Retire(call.name);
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
      call.body["floating"].AsString() ==
          "holds " + call.engine.floating_address())
    call.engine.floating().OnHeld();
  const absl::Status status =
      call.balancers.Put(call.name, json::Value(std::move(report)));
  if (!absl::IsInvalidArgument(status)) {
    call.engine.OnBalancerReport(call.name, DroppedTasksIn(call));
    NoteLoadedRoutes(call);
    NoteHookCalls(call);
  }
  if (absl::IsResourceExhausted(status))
    return MessageResponse(429, status.message());
  return status.ok() ? EmptyResponse(204) : ErrorResponse(status);
}

}  // namespace quorate::marathon::handlers
