#include "sim/simulate/operator.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/flags/text.h"
#include "core/marathon/engine/engine.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/api/json.h"
#include "core/protocol/api/quota.pb.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/deployments.h"
#include "core/protocol/client/jobs.h"
#include "core/protocol/wire/host_attribute.h"
#include "core/resources/attributes.h"
#include "core/resources/operations.h"
#include "io/status_macros.h"
#include "sim/simulate/compose_project.h"

namespace quorate::whatif {
namespace {

using absl::StrCat;

constexpr char kDrainsPath[] = "/maintenance/drains";

bool Matches(const Selector& selector, const marathon::Agent& agent) {
  if (selector.field.empty()) return agent.IsCalled(selector.value);
  if (selector.field == "hostname" && selector.value == agent.name())
    return true;
  const std::string* value = agent.Field(selector.field);
  return value != nullptr && *value == selector.value;
}

std::string Suggestion(absl::string_view word,
                       const std::vector<std::string>& known) {
  const auto near = flags::Nearest(word, known, 2);
  return near ? StrCat("; did you mean '", *near, "'?") : "";
}

absl::Status Change(const Selector& change, mesos::v1::AgentInfo& info) {
  if (change.field == "@zone" || change.field == "@region") {
    if (!info.has_domain()) {
      return absl::InvalidArgumentError("the agent has no fault domain");
    }
    auto& domain = *info.mutable_domain()->mutable_fault_domain();
    change.field == "@zone" ? domain.mutable_zone()->set_name(change.value)
                            : domain.mutable_region()->set_name(change.value);
    return absl::OkStatus();
  }
  Attributes& all = *info.mutable_attributes();
  all.erase(
      std::remove_if(all.begin(), all.end(),
                     [&](auto& old) { return old.name() == change.field; }),
      all.end());
  return ParseAttributes(change.ToText(), &all);
}

absl::Status UploadFiles(const std::map<std::string, std::string>& uploads,
                         const cli::DefinitionFile& file,
                         SimulatedCluster& cluster) {
  if (uploads.empty()) return absl::OkStatus();
  const auto preview = client::Decode<client::DryRun>(
      cluster.AskMarathon({.method = file.method,
                           .target = file.target + "dryRun=true",
                           .body = file.body}));
  RETURN_IF_ERROR(preview.status());
  for (const client::MissingFiles& files : preview->missing_files) {
    // Marathon then refuses the deployment with the reason.
    if (!uploads.contains(files.digest)) continue;
    RETURN_IF_ERROR(cluster.CallMarathon(
        {.method = "POST",
         .target = "/v2/quorate/files" + client::IdPath(files.app_id),
         .body = uploads.at(files.digest)}));
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Operator::Agents> Operator::Select(
    const std::vector<Selector>& selectors, bool with_lost) {
  Agents agents;
  std::set<std::string> ids;
  for (const Selector& selector : selectors) {
    bool matched = false;
    for (SimulatedCluster::Agent& agent : cluster_.agents()) {
      if (!Matches(selector, *agent.seed.fields) ||
          (agent.program == nullptr && !with_lost)) {
        continue;
      }
      matched = true;
      if (ids.insert(agent.seed.fields->id).second) agents.push_back(&agent);
    }
    if (!matched) return NoMatch(selector);
  }
  return agents;
}

absl::Status Operator::NoMatch(const Selector& selector) {
  std::vector<std::string> known;
  for (const SimulatedCluster::Agent& agent : cluster_.agents()) {
    const marathon::Agent& fields = *agent.seed.fields;
    if (Matches(selector, fields)) {
      return absl::InvalidArgumentError(
          StrCat("'", selector.ToText(), "' is already lost"));
    }
    known.push_back(fields.name());
    if (!fields.zone.empty()) known.push_back("@zone:" + fields.zone);
    for (const auto& [name, value] : fields.attributes) {
      known.push_back(StrCat(name, ":", value));
    }
  }
  return absl::InvalidArgumentError(
      StrCat("no connected agent matches '", selector.ToText(), "'",
             Suggestion(selector.ToText(), known)));
}

Operator::Result Operator::Do(const Event::Lose& event) {
  std::vector<Selector> of_agents;
  for (const Selector& each : event.agents) {
    const bool has_servers = cluster_.LoseServers(
        each.field.empty() ? "hostname" : each.field, each.value);
    if (!has_servers || Select({each}).ok()) of_agents.push_back(each);
  }
  const absl::StatusOr<Agents> agents = Select(of_agents);
  RETURN_IF_ERROR(agents.status());
  for (SimulatedCluster::Agent* agent : *agents) cluster_.Lose(*agent);
  return static_cast<int>(agents->size());
}

// All agents are deactivated first, so that no instance moves twice.
Operator::Result Operator::Do(const Event::Drain& event) {
  const absl::StatusOr<Agents> agents = Select(event.agents);
  RETURN_IF_ERROR(agents.status());
  for (const SimulatedCluster::Agent* agent : *agents) {
    if (agent->drained) continue;
    const http::Request request =
        cli::ChangeRequest({.agent = agent->seed.fields->id,
                            .action = cli::DrainClient::Action::kDeactivate});
    RETURN_IF_ERROR(cluster_.CallMaster(request).status());
  }
  for (SimulatedCluster::Agent* agent : *agents) {
    if (std::exchange(agent->drained, true)) continue;
    const json::Value::Object body = {
        {"agent", json::Value(agent->seed.fields->id)}};
    ASSIGN_OR_RETURN(const auto operation,
                     client::DecodeText<answers::Operation>(cluster_.CallMaster(
                         {.method = "POST",
                          .target = kDrainsPath,
                          .headers = {{"Content-Type", "application/json"}},
                          .body = json::ToText(json::Value(body))})));
    Follow(drains_.emplace_back(*agent, cluster_.NewMasterClient(),
                                operation.id()));
  }
  return static_cast<int>(agents->size());
}

// The drain counts as done when only the ends of the killed tasks are awaited.
void Operator::Follow(RunningDrain& drain) {
  const auto on_answer = [this,
                          &drain](const absl::StatusOr<std::string>& body) {
    const auto list = client::DecodeText<answers::OperationList>(body);
    if (!list.ok()) {
      drain.obstacle = std::string(list.status().message());
    } else if (!list->operations().empty()) {
      const answers::Operation& now = list->operations(0);
      if (now.state() == "succeeded" || now.step() == answers::kStoppingStep) {
        drain.obstacle.clear();
        drained_at_ = cluster_.world().now();
        return;
      }
      drain.obstacle = HasEnded(now) ? now.error()
                       : now.waiting().empty()
                           ? now.step()
                           : absl::StrJoin(now.waiting(), "; ");
      if (HasEnded(now)) return;
    }
    drain.retry = cluster_.console().clock().RunAfter(
        cli::DrainClient::kPollInterval, [this, &drain] { Follow(drain); });
  };
  drain.master->Send({.target = StrCat(kDrainsPath, "?operation=", drain.id)},
                     on_answer);
}

std::vector<std::string> Operator::UnfinishedDrains() const {
  std::vector<std::string> sentences;
  for (const RunningDrain& drain : drains_) {
    if (drain.obstacle.empty()) continue;
    sentences.push_back(StrCat("the drain of ", drain.agent.seed.fields->name(),
                               " does not finish (", drain.obstacle, ")"));
  }
  return sentences;
}

Operator::Result Operator::Do(const Event::LoseMasters& event) {
  if (event.count > cluster_.live_masters()) {
    return absl::InvalidArgumentError(
        StrCat("the cluster has only ", cluster_.live_masters()));
  }
  for (int i = 0; i < event.count; ++i) cluster_.LoseMaster();
  return 0;
}

Operator::Result Operator::Do(const Event::Add& event) {
  const absl::StatusOr<Agents> like = Select({event.like}, /*with_lost=*/true);
  RETURN_IF_ERROR(like.status());
  const AgentSeed& model = like->front()->seed;
  AgentSeed seed{.info = model.info, .total = WithoutOperations(model.total)};
  for (const Selector& change : event.changes) {
    RETURN_IF_ERROR(Change(change, seed.info));
  }
  for (int i = 0; i < event.count; ++i) {
    const std::string name = StrCat("added-", cluster_.agents().size() + 1);
    seed.info.set_hostname(name);
    seed.info.mutable_id()->set_value(name);
    if (model.fields->Field(wire::kHostAttribute) != nullptr)
      RETURN_IF_ERROR(Change({wire::kHostAttribute, name}, seed.info));
    cluster_.AddAgent(seed);
  }
  return event.count;
}

absl::Status Operator::DeployProject(const Event::Deploy& event) {
  std::map<std::string, std::string> uploads;
  ASSIGN_OR_RETURN(const cli::DefinitionFile file,
                   event.project->Request(
                       [this](const std::string& target) {
                         return cluster_.AskMarathon({.target = target});
                       },
                       uploads));
  RETURN_IF_ERROR(UploadFiles(uploads, file, cluster_));
  return cluster_.CallMarathon({.method = file.method,
                                .target = file.target + "force=false",
                                .body = file.body});
}

Operator::Result Operator::Do(const Event::Deploy& event) {
  if (event.project) RETURN_IF_ERROR(DeployProject(event));
  for (const cli::DefinitionFile& file : event.plan.deployments) {
    RETURN_IF_ERROR(UploadFiles(event.uploads, file, cluster_));
    RETURN_IF_ERROR(
        cluster_.CallMarathon({.method = file.method,
                               .target = file.target + "force=false",
                               .body = file.body}));
  }
  for (const cli::Definition& job : event.plan.jobs) {
    RETURN_IF_ERROR(cluster_.CallChronos(
        {.method = "POST",
         .target = "/v1/scheduler" + client::As<client::Job>(job.value).Route(),
         .body = json::ToText(job.value)}));
  }
  return 0;
}

Operator::Result Operator::Do(const Event::Scale& event) {
  if (!cluster_.servers().marathon.HasQuorum())
    return absl::UnavailableError("Marathon has no quorum");
  marathon::Engine& engine = cluster_.marathon();
  if (!engine.state().catalog.FindSpec(event.id)) {
    std::vector<std::string> ids;
    for (const auto& [id, spec] : engine.state().catalog.specs()) {
      ids.push_back(id);
    }
    return absl::InvalidArgumentError(
        StrCat("there is no such app or pod", Suggestion(event.id, ids)));
  }
  const auto edit = [&](const marathon::Catalog& catalog, auto version) {
    return marathon::Scale(catalog, {{event.id, event.instances}}, version);
  };
  RETURN_IF_ERROR(engine.Submit(edit, /*force=*/false).status());
  return 0;
}

// The role keeps its guarantees, as far as the new limits allow them.
Operator::Result Operator::Do(const Event::Quota& event) {
  const auto body = cluster_.CallMaster({.target = "/roles"});
  RETURN_IF_ERROR(body.status());
  const auto roles = client::DecodeText<client::RoleList>(body);
  RETURN_IF_ERROR(roles.status());
  mesos::v1::quota::QuotaConfig config;
  config.set_role(event.role);
  for (const auto& [name, limit] : event.limits) {
    (*config.mutable_limits())[name].set_value(limit);
  }
  std::vector<std::string> known;
  for (const client::Role& role : roles->roles) {
    known.emplace_back(role.name);
    if (known.back() != event.role) continue;
    for (const auto& [name, amount] : role.guarantee) {
      const auto limit = event.limits.find(name);
      if (amount == 0) continue;
      (*config.mutable_guarantees())[name].set_value(
          limit == event.limits.end() ? amount
                                      : std::min(amount, limit->second));
    }
  }
  for (const auto& [id, spec] : cluster_.marathon().state().catalog.specs()) {
    known.push_back(spec->role);
  }
  if (std::ranges::count(known, event.role) == 0) {
    return absl::InvalidArgumentError(
        StrCat("nothing uses this role", Suggestion(event.role, known)));
  }
  RETURN_IF_ERROR(cluster_.CallOperatorApi(StrCat(
      R"({"type":"UPDATE_QUOTA","update_quota":{"force":true,"quota_configs":[)",
      api::MessageToJson(config), "]}}")));
  return 0;
}

}  // namespace quorate::whatif
