#include "core/marathon/views/deployments.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/marathon/http/balancer_reports.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/handlers.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/spec/id.h"
#include "core/marathon/views/progress.h"

namespace quorate::marathon::handlers {
namespace {

const Deployment* FindDeployment(const Call& call) {
  const auto it = call.state().deployments.find(call.name);
  return it == call.state().deployments.end() ? nullptr : &it->second;
}

http::Response UnknownDeployment(const Call& call) {
  return MessageResponse(
      404, absl::StrCat("DeploymentPlan ", call.name, " does not exist"));
}

}  // namespace

http::Response ListDeployments(const Call& call) {
  std::vector<const Deployment*> deployments;
  for (const auto& [id, deployment] : call.state().deployments) {
    deployments.push_back(&deployment);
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
  if (FindDeployment(call) == nullptr) return UnknownDeployment(call);
  if (!call.query.Flag("force")) {
    return Acknowledge(call, call.engine.RollBack(call.name));
  }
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
    if (workload.queue) queued.push_back(&workload);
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
    if (IsWithin(it->first, call.id)) workloads.push_back(&it->second);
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
  const DeploymentOutcome* outcome = call.state().FindOutcome(call.name);
  if (outcome == nullptr) return UnknownDeployment(call);
  return ObjectResponse(
      [&](ObjectWriter& out) { WriteOutcome(*outcome, out); });
}

http::Response PutBalancer(const Call& call) {
  const absl::Status status = call.balancers.Put(call.name, call.body);
  if (absl::IsResourceExhausted(status))
    return MessageResponse(429, status.message());
  return status.ok() ? EmptyResponse(204) : ErrorResponse(status);
}

}  // namespace quorate::marathon::handlers
