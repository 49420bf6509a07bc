#include "sim/checkers/storage/operation_outcomes.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/resources/operations.h"

namespace quorate::sim {
namespace {

// Null unless the agent reports to a master.
const agent::Agent* RegisteredAgent(AgentNode& node) {
  const agent::Agent* agent = node.role();
  return agent != nullptr && agent->registered() ? agent : nullptr;
}

bool DeniesEffect(mesos::v1::OperationState state) {
  return state == mesos::v1::OPERATION_FAILED ||
         state == mesos::v1::OPERATION_ERROR ||
         state == mesos::v1::OPERATION_DROPPED ||
         state == mesos::v1::OPERATION_UNKNOWN;
}

}  // namespace

bool IsOutcome(mesos::v1::OperationState state) {
  return state != mesos::v1::OPERATION_PENDING &&
         state != mesos::v1::OPERATION_RECOVERING;
}

void OperationOutcomes::OnRequested(const std::string& framework_id,
                                    const std::string& id) {
  outcomes_.try_emplace({framework_id, id});
}

void OperationOutcomes::OnStatus(const std::string& framework_id,
                                 const mesos::v1::OperationStatus& status) {
  if (!IsOutcome(status.state())) return;
  const Key key(framework_id, status.operation_id().value());
  Outcome& outcome = outcomes_[key];
  if (!outcome.first) outcome.first = status.state();
  if (!outcome.actual && outcome.stored == status.state())
    outcome.actual = outcome.stored;
  outcome.has_actual |= outcome.actual == status.state();
  if (status.state() == mesos::v1::OPERATION_FINISHED && !outcome.has_actual) {
    return world_.Fail(
        absl::StrCat("operation ", key.second,
                     " is reported as finished, but not by an agent"));
  }
  Compare(key, outcome);
}

void OperationOutcomes::Observe(AgentNode& node) {
  const agent::Agent* agent = RegisteredAgent(node);
  if (agent == nullptr) {
    if (node.role() == nullptr) return;
    for (const mesos::v1::Operation& each : node.role()->operations()) {
      const auto known = outcomes_.find(
          {each.framework_id().value(), each.info().id().value()});
      if (known != outcomes_.end())
        known->second.stored = each.latest_status().state();
    }
    return;
  }
  Ledger& ledger = ledgers_[node.name()];
  for (const mesos::v1::Operation& operation : agent->operations()) {
    if (ledger.seen.insert(operation.uuid().value()).second) {
      OnReported(operation, ledger);
    }
  }
  // An agent with a new id reports no operations of the old one.
  if (ledger.agent_id == node.id()) return;
  ledger.agent_id = node.id();
  ledger.total = agent->total();
}

void OperationOutcomes::OnReported(const mesos::v1::Operation& operation,
                                   Ledger& ledger) {
  const mesos::v1::OperationState state = operation.latest_status().state();
  if (operation.info().has_id()) {
    const Key key(operation.framework_id().value(),
                  operation.info().id().value());
    Outcome& outcome = outcomes_[key];
    outcome.actual = state;
    Compare(key, outcome);
  }
  if (state != mesos::v1::OPERATION_FINISHED) return;
  absl::StatusOr<Resources> total =
      ApplyOperation(ledger.total, operation.info());
  if (!total.ok()) {
    return world_.Fail(absl::StrCat(
        "agent ", ledger.agent_id,
        " reports an operation that cannot follow its earlier ones: ",
        total.status().message()));
  }
  ledger.total = *std::move(total);
}

void OperationOutcomes::Compare(const Key& key, const Outcome& outcome) {
  if (outcome.actual != mesos::v1::OPERATION_FINISHED || !outcome.first ||
      !DeniesEffect(*outcome.first)) {
    return;
  }
  world_.Fail(absl::StrCat("operation ", key.second,
                           " has taken effect, but was reported as ",
                           mesos::v1::OperationState_Name(*outcome.first)));
}

void OperationOutcomes::CheckResources(AgentNode& node) {
  const agent::Agent* agent = RegisteredAgent(node);
  if (agent == nullptr) return;
  const Resources& expected = ledgers_.at(node.name()).total;
  if (agent->total() == expected) return;
  world_.Fail(absl::StrCat(node.name(), " has ", agent->total().ToText(),
                           ", but its finished operations result in ",
                           expected.ToText()));
}

std::string OperationOutcomes::Unsettled(
    const std::string& framework_id) const {
  std::string pending;
  for (auto it = outcomes_.lower_bound({framework_id, ""});
       it != outcomes_.end() && it->first.first == framework_id; ++it) {
    const Outcome& outcome = it->second;
    if (outcome.actual ? outcome.has_actual : outcome.first.has_value())
      continue;
    absl::StrAppend(&pending, "operation ", it->first.second,
                    " has had no feedback; ");
  }
  return pending;
}

}  // namespace quorate::sim
