#include "core/marathon/http/views/deployments.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/marathon/api/handlers.h"
#include "core/marathon/http/authorization.h"
#include "core/marathon/http/call.h"
#include "core/marathon/http/responses.h"
#include "core/marathon/http/views/progress.h"
#include "core/marathon/ingress/parts.h"
#include "core/marathon/operations/rebalancing.h"
#include "core/marathon/projects/routes/stamps.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"

namespace quorate::marathon::handlers {
namespace {

bool ReadsAllOf(const Call& call, const Change& change) {
  return MayAllOf(call.caller, rights::Right::kRead, change);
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

// The cursor is a wall time in microseconds. One that cannot be read, or that
// comes from a clock that was ahead, gets the whole answer.
http::Response ProgressResponse(const Call& call,
                                const Deployment& deployment) {
  using std::chrono::microseconds;
  const int64_t now = call.clock.WallNow().time_since_epoch() / microseconds(1);
  int64_t cursor = 0;
  std::optional<io::WallTime> since;
  if (absl::SimpleAtoi(call.query.Last("since").value_or(""), &cursor) &&
      cursor >= 0 && cursor <= now)
    since = io::WallTime(microseconds(cursor));
  const auto actions = ActionsToShow(call.engine, deployment, since);
  std::vector<std::string> ids;
  for (const Action* action : actions) {
    if (deployment.plan->change->specs.at(action->id).after)
      ids.push_back(action->id);
  }
  answers::DeploymentProgress out =
      DescribeProgress(call.engine, call.ingress.floating.ip(), deployment,
                       actions, call.clock.Now(), WarningsOf(call, ids));
  const Change& change = *deployment.plan->change;
  out.set_user(change.purpose.requester.value_or(""));
  out.set_age_seconds(std::max<int64_t>(
      0, (call.clock.WallNow() - change.version) / std::chrono::seconds(1)));
  if (!since) {
    for (const auto& [id, entry] : change.specs) out.add_affected(id);
  }
  out.set_cursor(absl::StrCat(now));
  return AnswerResponse(out);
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
  if (rolls_back)
    return Acknowledge(
        call,
        call.engine.RollBack(call.name, PurposeOf(call, Purpose::Kind::kUndo)));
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
  // An arena saves the many small allocations of a long list.
  google::protobuf::Arena arena;
  auto& out = *google::protobuf::Arena::CreateMessage<answers::AppList>(&arena);
  for (const Workload* each : workloads)
    WriteSummary(call.engine, call.ingress.floating.ip(), *each,
                 call.clock.Now(), warnings, *out.add_apps());
  *out.mutable_crowded() =
      answers::Strings(CrowdedAmong(workloads, call.state().agents));
  if (call.id != kRootId) out.set_stamp(StampOfDefinitions(call, call.id));
  return AnswerResponse(out);
}

http::Response GetProgress(const Call& call) {
  if (const Deployment* deployment = FindDeployment(call))
    return ProgressResponse(call, *deployment);
  const std::optional<DeploymentOutcome> outcome = FindOutcome(call);
  if (!outcome) return UnknownDeployment(call);
  answers::DeploymentProgress out = DescribeOutcome(*outcome);
  for (const auto& [id, other] : call.state().deployments) {
    if (other.plan->awaited.contains(outcome->id) &&
        ReadsAllOf(call, *other.plan->change))
      out.add_awaited_by(id);
  }
  return AnswerResponse(out);
}

}  // namespace quorate::marathon::handlers
