#include "sim/checkers/cluster/admission.h"

#include "absl/strings/str_cat.h"
#include "core/coordination/registry/registrar.h"
#include "core/master/state/cluster.h"

namespace quorate::sim {

void Admission::Committed(const registry::RegistryState& registry) {
  for (const auto& [id, time] : registry.unreachable()) unreachable_.insert(id);
  for (const auto& [id, time] : registry.gone()) gone_.insert(id);
}

void Admission::Registered(absl::string_view subject,
                           const std::string& agent_id,
                           const registry::RegistryState& registry) {
  if (gone_.count(agent_id) > 0) {
    return world_.Fail(absl::StrCat(
        "agent ", agent_id, " was gone, and is registered with ", subject));
  }
  if (registry.admitted().count(agent_id) == 0) {
    world_.Fail(absl::StrCat("agent ", agent_id, " is registered with ",
                             subject, ", whose registry has not admitted it"));
  }
}

void Admission::Unreachable(absl::string_view subject,
                            const std::string& agent_id) {
  if (unreachable_.count(agent_id) > 0) return;
  world_.Fail(absl::StrCat(subject, " holds tasks of agent ", agent_id,
                           " for unreachable, and no committed entry of the "
                           "registry has ever said so"));
}

void Admission::GoneByOperator(absl::string_view subject,
                               const std::string& agent_id) {
  if (gone_.count(agent_id) > 0) return;
  world_.Fail(absl::StrCat(subject, " is notified that agent ", agent_id,
                           " was marked gone by an operator, and no committed "
                           "entry of the registry has ever said so"));
}

void Admission::CheckDropped(const std::string& subject, LeaderTerm& term,
                             const master::Cluster& cluster,
                             const registry::RegistryState& registry) {
  for (const std::string& id : term.agents) {
    if (cluster.agents().count(id) > 0 || registry.admitted().count(id) == 0) {
      continue;
    }
    world_.Fail(absl::StrCat(subject, " has dropped agent ", id,
                             ", and its registry has it as admitted"));
  }
  term.agents.clear();
  for (const auto& [id, agent] : cluster.agents()) term.agents.push_back(id);
}

void Admission::Check(const std::string& subject, uint64_t epoch,
                      const master::Cluster& cluster,
                      const registry::RegistryState& registry) {
  Committed(registry);
  LeaderTerm& term = terms_[subject];
  if (term.epoch != epoch) term = {epoch, {}};
  CheckDropped(subject, term, cluster, registry);
  for (const auto& [id, agent] : cluster.agents()) {
    Registered(subject, id, registry);
  }
  for (const auto& [id, framework] : cluster.frameworks()) {
    for (const master::Task& task : framework->unreachable_tasks) {
      Unreachable(subject, task.agent_id());
    }
  }
}

}  // namespace quorate::sim
