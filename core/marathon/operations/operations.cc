#include "core/marathon/operations/operations.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/spec/id.h"
#include "core/definitions/spec/version.h"
#include "core/marathon/engine/agents/agent_watch.h"
#include "core/marathon/engine/instances/maintenance.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/operations.pb.h"
#include "core/protocol/client/causes.h"

namespace quorate::marathon {
namespace {

constexpr char kOperationKey[] = "operation:";
constexpr io::Duration kOperationTick = std::chrono::milliseconds(250);
constexpr size_t kMaxOperationLines = 50;
constexpr const char* kOperationSteps[] = {
    "moving instances", "checking the spread", "deploying", "building"};

int64_t UnixSeconds(io::Clock& clock) {
  return (clock.WallNow() - io::WallTime()) / std::chrono::seconds(1);
}

}  // namespace

absl::StatusOr<bool> AwaitDeployment(const State& state,
                                     const std::string& id) {
  if (state.deployments.contains(id)) return false;
  const DeploymentOutcome* outcome = state.FindOutcome(id);
  if (outcome == nullptr)
    return absl::NotFoundError(
        "the result of its deployment is no longer kept");
  using Result = DeploymentOutcome::Result;
  if (outcome->result == Result::kSucceeded) return true;
  return outcome->result == Result::kCancelled
             ? absl::CancelledError(outcome->reason)
             : client::Because(outcome->codes,
                               absl::AbortedError(outcome->reason));
}

std::string IdOf(const records::Operation& record) {
  return absl::StrCat(record.kind(), "-", record.number());
}

absl::Status StoredOperations::Load(const store::State& stored) {
  for (const auto& [key, bytes] : store::WithPrefix(stored, kOperationKey)) {
    Record record;
    if (!record.ParseFromString(bytes) ||
        (record.state() == Record::RUNNING && record.steps().empty()))
      return absl::DataLossError("cannot load Marathon's record '" + key + "'");
    records_[record.number()] = record;
  }
  if (!records_.empty()) AdvanceLater();
  return absl::OkStatus();
}

const records::Operation& StoredOperations::TrackRebalancing(
    const std::string& subject, const std::vector<Rebalancing>& plans) {
  const auto running = std::ranges::find_if(records_, [&](const auto& entry) {
    const Record& each = entry.second;
    return each.state() == Record::RUNNING && each.kind() == "rebalance" &&
           each.subject() == subject;
  });
  Record& record =
      running == records_.end() ? Add("rebalance", subject) : running->second;
  record.clear_steps();
  record.add_steps(Record::MOVE);
  record.add_steps(Record::CHECK_SPREAD);
  std::set<std::string> ids(record.workloads().begin(),
                            record.workloads().end());
  for (const Rebalancing& plan : plans) {
    if (plan.obstacle.empty()) ids.insert(plan.id);
    for (const PlannedMove& move : plan.moves)
      record.add_instances(move.instance->id);
  }
  record.mutable_workloads()->Assign(ids.begin(), ids.end());
  Save(record);
  return record;
}

void StoredOperations::TrackRollback(const std::string& subject,
                                     const std::string& deployment_id) {
  Record& record = Add("rollback", subject);
  record.add_steps(Record::DEPLOY);
  record.set_deployment(deployment_id);
  Save(record);
}

bool StoredOperations::IsRollback(const std::string& deployment_id) const {
  return std::ranges::any_of(records_, [&](const auto& entry) {
    return entry.second.kind() == "rollback" &&
           entry.second.deployment() == deployment_id;
  });
}

const records::Operation& StoredOperations::TrackCommit(
    const std::string& project, const std::string& commit) {
  Record& record = Add("commit", project);
  record.add_steps(Record::BUILD);
  record.add_steps(Record::DEPLOY);
  record.set_commit(commit);
  Save(record);
  return record;
}

void StoredOperations::Update(const Record& record,
                              const std::optional<absl::Status>& outcome) {
  Record& stored = records_.at(record.number()) = record;
  outcome ? End(stored, *outcome) : Save(stored);
}

void StoredOperations::Cancel(const Record& record) {
  const std::set<std::string> marked(record.instances().begin(),
                                     record.instances().end());
  for (const std::string& id : record.workloads()) {
    Workload* workload = context_.state.FindWorkload(id);
    if (workload == nullptr) continue;
    for (const auto& [instance_id, instance] : workload->instances.all()) {
      if (marked.contains(instance_id))
        maintenance_.SetMoveRequested(*workload->instances.Find(instance_id),
                                      false);
    }
  }
  End(records_.at(record.number()), absl::CancelledError("it was cancelled"));
}

answers::Operation StoredOperations::ViewOf(const Record& record) const {
  answers::Operation view;
  view.set_id(IdOf(record));
  view.set_kind(record.kind());
  view.set_subject(record.subject());
  view.set_state(absl::AsciiStrToLower(Record::State_Name(record.state())));
  if (!record.steps().empty()) view.set_step(kOperationSteps[record.steps(0)]);
  *view.mutable_waiting() = answers::Strings(WaitingOf(record));
  if (!record.commit().empty()) view.add_notes("commit " + record.commit());
  view.mutable_notes()->MergeFrom(record.images());
  if (record.version() != 0)
    view.add_notes(absl::StrCat("version ", record.version()));
  *view.mutable_codes() = record.codes();
  view.set_error(record.error());
  view.set_started(FormatTimestamp(io::WallTime() +
                                   std::chrono::seconds(record.started_at())));
  view.set_cancellable(record.state() == Record::RUNNING);
  return view;
}

std::vector<std::string> StoredOperations::WaitingOf(
    const Record& record) const {
  const State& state = context_.state;
  std::vector<std::string> lines;
  const auto add = [&](const std::string& id) {
    const Workload* workload = state.FindWorkload(id);
    if (workload == nullptr || !IsWithin(id, record.subject()) ||
        lines.size() == kMaxOperationLines)
      return;
    const std::string reason =
        WaitReason(state, *workload, context_.clock.Now());
    if (!reason.empty()) lines.push_back(absl::StrCat(id, ": ", reason));
  };
  std::ranges::for_each(record.workloads(), add);
  const auto deployment = state.deployments.find(record.deployment());
  if (deployment == state.deployments.end()) return lines;
  for (const auto& [id, change] : deployment->second.plan->change->specs)
    add(id);
  return lines;
}

records::Operation& StoredOperations::Add(const char* kind,
                                          const std::string& subject) {
  const uint64_t number = records_.empty() ? 1 : records_.rbegin()->first + 1;
  ForgetOldest();
  Record& record = records_[number];
  record.set_number(number);
  record.set_kind(kind);
  record.set_subject(subject);
  record.set_started_at(UnixSeconds(context_.clock));
  AdvanceLater();
  return record;
}

void StoredOperations::Save(const Record& record) {
  context_.journal.Put(absl::StrCat(kOperationKey, record.number()),
                       record.SerializeAsString());
}

void StoredOperations::End(Record& record, const absl::Status& status) {
  record.set_state(status.ok()                 ? Record::SUCCEEDED
                   : absl::IsCancelled(status) ? Record::CANCELLED
                                               : Record::FAILED);
  record.set_error(std::string(status.message()));
  for (const std::string& code : client::CausesOf(status))
    record.add_codes(code);
  record.set_ended_at(UnixSeconds(context_.clock));
  record.clear_workloads();
  record.clear_instances();
  Save(record);
}

void StoredOperations::AdvanceLater() {
  if (std::exchange(advance_pending_, true)) return;
  timer_ = context_.clock.RunAfter(kOperationTick, [this] {
    const bool needs_agents =
        std::ranges::any_of(records_, [](const auto& entry) {
          return entry.second.state() == Record::RUNNING &&
                 entry.second.steps(0) == Record::CHECK_SPREAD;
        });
    needs_agents ? agents_.Refresh([this] { Advance(); }) : Advance();
  });
}

void StoredOperations::Advance() {
  advance_pending_ = false;
  for (auto& [number, record] : records_) {
    if (record.state() != Record::RUNNING) continue;
    AdvanceLater();
    const absl::StatusOr<bool> complete = record.has_commit() && commit_steps_
                                              ? commit_steps_(record)
                                              : RunStep(record);
    if (complete.ok() && !*complete) continue;
    if (complete.ok()) record.mutable_steps()->erase(record.steps().begin());
    !complete.ok() || record.steps().empty() ? End(record, complete.status())
                                             : Save(record);
  }
}

absl::StatusOr<bool> StoredOperations::RunStep(const Record& record) {
  if (record.steps(0) == Record::DEPLOY)
    return AwaitDeployment(context_.state, record.deployment());
  // After a failover, this also waits until the instances are confirmed.
  if (!WaitingOf(record).empty()) return false;
  return record.steps(0) == Record::MOVE ? true : CheckSpread(record);
}

// A replacement goes elsewhere if its destination makes no fitting offer.
absl::StatusOr<bool> StoredOperations::CheckSpread(const Record& record) {
  if (!context_.state.agents.detailed()) return false;
  std::vector<Destination> destinations = DestinationsOf(context_.state.agents);
  std::vector<std::string> lines;
  for (const Rebalancing& rest :
       PlanRebalancing(context_.state, record.subject(), destinations)) {
    if (lines.size() == kMaxOperationLines) break;
    lines.push_back(absl::StrCat(
        rest.id, ": ",
        rest.obstacle.empty() ? "further moves are needed, so rebalance again"
                              : rest.obstacle));
  }
  if (lines.empty()) return true;
  return client::Because(
      client::Causes{client::kNoRoomCode, client::kNotRunningCode},
      absl::AbortedError("not every spread is even. " +
                         absl::StrJoin(lines, ". ")));
}

void StoredOperations::ForgetOldest() {
  std::set<std::pair<int64_t, uint64_t>> ended;
  for (const auto& [number, record] : records_) {
    if (record.state() != Record::RUNNING)
      ended.emplace(record.ended_at(), number);
  }
  for (; ended.size() >= kMaxEnded; ended.erase(ended.begin())) {
    records_.erase(ended.begin()->second);
    context_.journal.Erase(absl::StrCat(kOperationKey, ended.begin()->second));
  }
}

}  // namespace quorate::marathon
