#include "core/master/offers/why.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/writer.h"
#include "core/master/allocator/allocator.h"
#include "core/master/offers/diagnosis.h"
#include "core/master/routing/dispatch.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {
namespace {

using http::Response;

// Agents times roles that one request examines; at least one role.
constexpr size_t kMaxExaminations = 20000;
constexpr size_t kMaxHolders = 10;

constexpr struct Wording {
  Obstacle obstacle;
  const char* name;
  const char* message;
} kWordings[] = {
    {Obstacle::kDisconnected, "disconnected",
     "The framework is not subscribed. Check that its scheduler runs and can "
     "reach the leading master."},
    {Obstacle::kSuppressed, "suppressed",
     "The framework has suppressed offers for this role, usually because it "
     "has nothing to launch. It must send REVIVE."},
    {Obstacle::kRecovering, "recovering",
     "The role has a quota, so this new leader makes it no offers until 80% of "
     "the agents have registered, or for 10 minutes. Marking lost agents as "
     "gone ends the wait sooner."},
    {Obstacle::kNoAgents, "no_agents", "No agent is registered."},
    {Obstacle::kOffered, "offered",
     "The framework holds an offer and has not accepted or declined it."},
    {Obstacle::kEligible, "eligible",
     "Resources are free; the next allocation offers them to the eligible "
     "framework with the smallest share."},
    {Obstacle::kFiltered, "filtered",
     "The framework has declined these resources with a filter. REVIVE removes "
     "its filters."},
    {Obstacle::kHeldByOthers, "held_by_others",
     "The free resources are in offers to other frameworks or roles. "
     "--offer_timeout limits how long an offer can be held."},
    {Obstacle::kQuotaLimit, "quota_limit",
     "The role is at its quota limit. Tasks, offers and reservations all "
     "count; raise the limit with UPDATE_QUOTA."},
    {Obstacle::kQuotaHeadroom, "quota_headroom",
     "The free resources are held back for the quota guarantees of other "
     "roles."},
    {Obstacle::kReservedForOthers, "reserved_for_others",
     "The free resources are reserved for other roles, or need the capability "
     "RESERVATION_REFINEMENT."},
    {Obstacle::kBelowMinimum, "below_minimum",
     "Less is free than --min_allocatable_resources, or the framework's own "
     "offer filter, requires."},
    {Obstacle::kNothingFree, "nothing_free",
     "Tasks and executors use all CPUs and memory."},
    {Obstacle::kConstraints, "constraints",
     "The framework's offer constraints exclude these agents."},
    {Obstacle::kRemoteRegion, "remote_region",
     "The agents are in another region, and the framework lacks the capability "
     "REGION_AWARE."},
    {Obstacle::kGpus, "gpus",
     "The agents have GPUs, and the framework lacks the capability "
     "GPU_RESOURCES."},
    {Obstacle::kDeactivated, "deactivated",
     "The agents are deactivated, draining or drained. REACTIVATE_AGENT offers "
     "them again."},
    {Obstacle::kNotWhitelisted, "not_whitelisted",
     "The agents are not in the master's --whitelist."},
    {Obstacle::kAgentDisconnected, "agent_disconnected",
     "The agents are not connected to this master."},
    {Obstacle::kDiskFull, "disk_full",
     "The agents' disks are full. 'mesos agents' names the tasks that use the "
     "most."},
};

const Wording& WordingOf(Obstacle obstacle) {
  return *std::find_if(
      std::begin(kWordings), std::end(kWordings),
      [obstacle](const Wording& row) { return row.obstacle == obstacle; });
}

class Report {
 public:
  Report(Context& context, Offers& offers, const auth::ViewFilter& filter)
      : context_(context), offers_(offers), filter_(filter) {}

  std::string Write(const Framework& framework,
                    const std::vector<std::string>& roles) {
    const size_t agents = std::max<size_t>(1, context_.cluster.agents().size());
    const size_t shown =
        std::min(roles.size(), std::max<size_t>(1, kMaxExaminations / agents));
    writer_.StartObject();
    writer_.Key("framework_id").String(framework.id);
    writer_.Key("name").String(framework.info.name());
    writer_.Key("connected").Bool(framework.connected());
    writer_.Key("offers").Uint(framework.offers.size());
    writer_.Key("roles").StartArray();
    for (size_t i = 0; i < shown; ++i) WriteRole(framework, roles[i]);
    writer_.EndArray();
    writer_.Key("roles_omitted").Uint(roles.size() - shown);
    writer_.Key("summary").String(Summary(framework));
    writer_.EndObject();
    return std::move(text_);
  }

 private:
  std::string Summary(const Framework& framework) const {
    const size_t offers = framework.offers.size();
    if (offers > 0) {
      return absl::StrCat("The framework holds ", offers,
                          offers == 1 ? " offer" : " offers",
                          " that it has not accepted or declined.");
    }
    if (!summary_.empty()) return summary_;
    return framework.roles().empty()
               ? "The framework has no roles to get offers for."
               : "You may see none of the framework's roles.";
  }

  void WriteRole(const Framework& framework, const std::string& role) {
    writer_.StartObject().Key("role").String(role);
    writer_.Key("reasons").StartArray();
    for (const Finding& finding :
         Diagnose(context_, offers_, framework, role)) {
      WriteFinding(role, finding);
    }
    writer_.EndArray().EndObject();
  }

  void WriteFinding(const std::string& role, const Finding& finding) {
    const Wording& wording = WordingOf(finding.obstacle);
    std::string message = wording.message;
    writer_.StartObject().Key("reason").String(wording.name);
    writer_.Key("agents").Uint(finding.agents);
    if (finding.until) {
      const io::Duration left =
          std::max(*finding.until - context_.clock().Now(), io::Duration());
      writer_.Key("until").Double(
          io::ToUnixSeconds(context_.clock().WallNow() + left));
      absl::StrAppend(&message, " The first expires in ",
                      std::chrono::ceil<std::chrono::seconds>(left).count(),
                      " s.");
    }
    if (finding.obstacle == Obstacle::kQuotaLimit) message += QuotaText(role);
    if (finding.obstacle == Obstacle::kHeldByOthers) WriteHolders(finding);
    writer_.Key("message").String(message);
    writer_.Key("examples").StartArray();
    for (const Agent* agent : finding.examples) {
      writer_.StartObject().Key("agent_id").String(agent->id);
      writer_.Key("hostname").String(agent->info.hostname()).EndObject();
    }
    writer_.EndArray().EndObject();
    if (summary_.empty()) summary_ = std::move(message);
  }

  std::string QuotaText(const std::string& role) const {
    const std::string top(allocator::TopLevel(role));
    const auto& quotas = context_.registry->state().quotas();
    const auto quota = quotas.find(top);
    if (quota == quotas.end() || !filter_.Quota(top)) return "";
    allocator::Scalars used = offers_.CurrentAllocator().Consumption(top);
    const auto text = [](int64_t millis) {
      return ScalarToText(static_cast<double>(millis) / 1000);
    };
    std::vector<std::string> parts;
    for (const auto& limit : quota->second.limits()) {
      parts.push_back(absl::StrCat(text(used[limit.resource()]), " of ",
                                   text(limit.thousandths()), " ",
                                   limit.resource()));
    }
    return absl::StrCat(" Role '", top, "' has ", absl::StrJoin(parts, ", "),
                        ".");
  }

  void WriteHolders(const Finding& finding) {
    std::vector<std::pair<size_t, const Framework*>> holders;
    for (const auto& [id, agents] : finding.holders) {
      const Framework* holder = context_.cluster.FindFramework(id);
      if (filter_.Framework(holder->info)) holders.emplace_back(agents, holder);
    }
    std::stable_sort(
        holders.begin(), holders.end(),
        [](const auto& a, const auto& b) { return a.first > b.first; });
    holders.resize(std::min(holders.size(), kMaxHolders));
    writer_.Key("frameworks").StartArray();
    for (const auto& [agents, holder] : holders) {
      writer_.StartObject().Key("id").String(holder->id);
      writer_.Key("name").String(holder->info.name());
      writer_.Key("agents").Uint(agents).EndObject();
    }
    writer_.EndArray();
  }

  Context& context_;
  Offers& offers_;
  const auth::ViewFilter& filter_;
  std::string text_;
  json::JsonWriter writer_{&text_};
  std::string summary_;  // The first message.
};

// The one with this id, or else all with this name.
std::vector<const Framework*> FindFrameworks(const Cluster& cluster,
                                             const auth::ViewFilter& filter,
                                             const std::string& wanted) {
  std::vector<const Framework*> found;
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (id != wanted && framework->info.name() != wanted) continue;
    if (!filter.Framework(framework->info)) continue;
    if (id == wanted) return {framework.get()};
    found.push_back(framework.get());
  }
  return found;
}

Response Why(Context& context, Offers& offers, const http::Request& request) {
  const auto wanted = request.query.find("framework");
  if (wanted == request.query.end()) {
    return Response::Text(400, "Expecting '?framework=' with an ID or a name");
  }
  const auth::ViewFilter filter(request);
  std::vector<const Framework*> found =
      FindFrameworks(context.cluster, filter, wanted->second);
  if (found.empty()) {
    return Response::Text(404,
                          "No registered framework has this ID or name; "
                          "'mesos frameworks' lists them");
  }
  if (found.size() > 1) {
    found.resize(std::min(found.size(), kMaxHolders));
    std::string message = "Several frameworks have this name; use an ID:";
    for (const Framework* one : found) absl::StrAppend(&message, " ", one->id);
    return Response::Text(400, message);
  }
  std::vector<std::string> roles = found.front()->roles();
  std::erase_if(roles, [&](const auto& role) { return !filter.Role(role); });
  if (const auto role = request.query.find("role");
      role != request.query.end()) {
    if (std::count(roles.begin(), roles.end(), role->second) == 0) {
      return Response::Text(400, "The framework does not have this role");
    }
    roles = {role->second};
  }
  return Response::Json(
      Report(context, offers, filter).Write(*found.front(), roles));
}

}  // namespace

void AddWhyRoute(Dispatch& dispatch, Context& context, Offers& offers) {
  dispatch.AddRoute(
      {"GET", "/why", Scope::kLeader,
       "Explains why a framework gets no offers. ?framework= takes an ID or a "
       "name; ?role= selects one role."},
      [&context, &offers](const http::Request& request,
                          http::Responder responder) {
        responder.Send(Why(context, offers, request));
      });
}

}  // namespace quorate::master
