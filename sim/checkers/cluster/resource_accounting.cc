#include "sim/checkers/cluster/resource_accounting.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/state/model.h"
#include "core/master/state/cluster.h"

namespace quorate::sim {
namespace {

constexpr char kOffer[] = "offer ";

Resources WithoutMarks(Resources resources) {
  resources.Unallocate();
  return resources;
}

// Resources on an agent were validated before they got there.
void Hold(const std::string& holder, const Resources::Protos& protos,
          std::map<std::string, Resources>* held, Accounts* accounts) {
  absl::StatusOr<Resources> resources = Resources::FromProto(protos);
  if (!resources.ok()) {
    absl::StrAppend(&accounts->wrong, holder, " holds what is no resources: ",
                    resources.status().message(), "; ");
    return;
  }
  (*held)[holder] = WithoutMarks(*std::move(resources));
}

void AddExecutor(const agent::Executor& executor,
                 std::map<std::string, Resources>* held, Accounts* accounts) {
  if (executor.state == agent::Executor::State::kTerminated) return;
  const std::string& framework = executor.run->framework_id;
  if (!executor.generated) {
    Hold(absl::StrCat("executor ", framework, " ", executor.id()),
         executor.info.resources(), held, accounts);
  }
  for (const auto& [id, task] : executor.tasks) {
    if (task.phase == agent::Task::Phase::kTerminated) continue;
    Hold(absl::StrCat("task ", framework, " ", id), task.info.resources(), held,
         accounts);
  }
}

}  // namespace

Accounts AccountsOf(const master::Cluster& cluster,
                    const master::Agent& agent) {
  Accounts accounts{.agent = agent.id, .total = agent.total};
  for (const auto& [framework_id, tasks] : agent.tasks) {
    const master::Framework* framework = cluster.FindFramework(framework_id);
    for (const std::string& id : tasks) {
      const std::string holder = absl::StrCat("task ", framework_id, " ", id);
      if (framework == nullptr || framework->tasks.count(id) == 0) {
        absl::StrAppend(&accounts.wrong, holder, " is there and not known; ");
        continue;
      }
      const master::Task& task = framework->tasks.at(id);
      if (master::IsTerminal(task.info.state())) continue;
      accounts.held[holder] = WithoutMarks(task.resources);
    }
  }
  for (const auto& [framework_id, executors] : agent.executors) {
    for (const auto& [id, executor] : executors) {
      accounts.held[absl::StrCat("executor ", framework_id, " ", id)] =
          WithoutMarks(executor.resources);
    }
  }
  for (const std::string& id : agent.offers) {
    const auto offer = cluster.offers().find(id);
    if (offer == cluster.offers().end()) {
      absl::StrAppend(&accounts.wrong, kOffer, id, " is there and not known; ");
      continue;
    }
    accounts.held[kOffer + id] = WithoutMarks(offer->second.resources);
  }
  return accounts;
}

Accounts AccountsOf(const std::string& agent, const Resources& total,
                    const agent::Workload& workload) {
  Accounts accounts{.agent = agent, .total = total};
  for (const auto& [id, framework] : workload.frameworks()) {
    auto* held = framework->terminating ? &accounts.ending : &accounts.held;
    for (const auto& [executor_id, executor] : framework->executors) {
      AddExecutor(*executor, held, &accounts);
    }
  }
  return accounts;
}

void ResourceAccounting::Check(absl::string_view subject,
                               const Accounts& accounts) {
  ++checked_;
  if (!accounts.wrong.empty()) {
    return world_.Fail(absl::StrCat(subject, " has wrong accounts of agent ",
                                    accounts.agent, ": ", accounts.wrong));
  }
  Resources left = accounts.total;
  for (const auto& [holder, resources] : accounts.held) {
    // Taken away one by one: a sum would hide a port that two of them hold.
    if (!left.Contains(resources)) {
      return world_.Fail(absl::StrCat(
          subject, " gives away more than agent ", accounts.agent, " has (",
          accounts.total.ToText(), "): ", holder, " holds ", resources.ToText(),
          ", and without the others ", left.ToText(), " are left"));
    }
    left -= resources;
  }
}

std::string ResourceAccounting::Differences(const Accounts& master,
                                            const Accounts& agent) {
  std::string differences;
  const auto compare = [&](const Accounts& one, const Accounts& other,
                           const char* side) {
    for (const auto& [holder, resources] : one.held) {
      if (absl::StartsWith(holder, kOffer)) continue;
      auto same = other.held.find(holder);
      if (same != other.held.end() && same->second == resources) continue;
      absl::StrAppend(&differences, holder, " holds ", resources.ToText(),
                      " of agent ", one.agent, ", says ", side, " alone; ");
    }
  };
  compare(master, agent, "the master");
  compare(agent, master, "the agent");
  for (const auto& [holder, resources] : agent.ending) {
    absl::StrAppend(&differences, holder,
                    " has not ended with its framework; ");
  }
  if (master.total != agent.total) {
    absl::StrAppend(&differences, "agent ", agent.agent, " has ",
                    agent.total.ToText(), ", its master thinks ",
                    master.total.ToText());
  }
  return differences;
}

}  // namespace quorate::sim
