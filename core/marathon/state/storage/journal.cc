#include "core/marathon/state/storage/journal.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/stored.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"

namespace quorate::marathon {
namespace {

using absl::StrCat;

std::string KeyOf(const RunSpec& spec) {
  return StrCat(keys::kSpec, spec.id, "@", FormatTimestamp(spec.version));
}

std::string KeyOf(const Change& change) {
  return StrCat(keys::kChange, FormatTimestamp(change.version));
}

}  // namespace

Journal::Journal(io::Clock& clock, store::Store& store,
                 std::function<void()> before_commit)
    : clock_(clock), store_(store), before_commit_(std::move(before_commit)) {}

void Journal::SaveFrameworkId(const std::string& id) {
  Put(std::string(keys::kFramework), EncodeFramework(id));
}

void Journal::Save(const GroupSpec& group) {
  Put(StrCat(keys::kGroup, group.id), EncodeGroup(group));
}

void Journal::Delete(const GroupSpec& group) {
  Erase(StrCat(keys::kGroup, group.id));
}

void Journal::Save(const RunSpec& version) {
  Put(KeyOf(version), EncodeSpec(version));
}

void Journal::Delete(const RunSpec& version) { Erase(KeyOf(version)); }

void Journal::Save(const Workload& workload, const Catalog& catalog) {
  Put(StrCat(keys::kWorkload, workload.id),
      EncodeWorkload(workload, catalog.FindSpec(workload.id).get()));
}

void Journal::Delete(const Workload& workload) {
  Erase(StrCat(keys::kWorkload, workload.id));
  for (const auto& [version, spec] : workload.versions) Delete(*spec);
}

void Journal::Save(const std::string& id, const RevisionTree& tree) {
  Put(StrCat(keys::kRevisions, id), EncodeRevisions(tree));
}

void Journal::DeleteRevisions(const std::string& id) {
  Erase(StrCat(keys::kRevisions, id));
}

void Journal::Save(const Instance& instance) {
  Put(StrCat(keys::kInstance, instance.id), EncodeInstance(instance));
}

void Journal::Delete(const Instance& instance) {
  Erase(StrCat(keys::kInstance, instance.id));
}

void Journal::Save(const Reservation& reservation) {
  Put(StrCat(keys::kReservation, reservation.id),
      EncodeReservation(reservation));
}

void Journal::Delete(const Reservation& reservation) {
  Erase(StrCat(keys::kReservation, reservation.id));
}

void Journal::Save(const VolumeCopy& copy) {
  Put(StrCat(keys::kVolumeCopy, copy.id), EncodeVolumeCopy(copy));
}

void Journal::Delete(const VolumeCopy& copy) {
  Erase(StrCat(keys::kVolumeCopy, copy.id));
}

void Journal::SaveUnrecorded(const std::string& instance_id,
                             const std::string& host) {
  Put(StrCat(keys::kUnrecorded, instance_id), host);
}

void Journal::DeleteUnrecorded(const std::string& instance_id) {
  Erase(StrCat(keys::kUnrecorded, instance_id));
}

void Journal::EndSearch() { Erase(std::string(keys::kRestored)); }

void Journal::Save(const Change& change) {
  Put(KeyOf(change), EncodeChange(change));
}

void Journal::Delete(const Change& change) { Erase(KeyOf(change)); }

void Journal::Save(const DeploymentPlan& plan) {
  Put(StrCat(keys::kPlan, plan.id), EncodePlan(plan));
}

void Journal::SaveStep(const Deployment& deployment) {
  Put(StrCat(keys::kStep, deployment.plan->id), StrCat(deployment.step));
}

void Journal::Delete(const DeploymentPlan& plan) {
  Erase(StrCat(keys::kPlan, plan.id));
  Erase(StrCat(keys::kStep, plan.id));
}

void Journal::Save(const DeploymentOutcome& outcome) {
  Put(StrCat(keys::kOutcome, outcome.id), EncodeOutcome(outcome));
}

void Journal::Delete(const DeploymentOutcome& outcome) {
  Erase(StrCat(keys::kOutcome, outcome.id));
}

void Journal::Put(std::string key, std::string value) {
  transaction_.Put(std::move(key), std::move(value));
  Schedule();
}

void Journal::Erase(std::string key) {
  transaction_.Delete(std::move(key));
  Schedule();
}

void Journal::After(std::function<void()> effect) {
  effects_.push_back(std::move(effect));
  Schedule();
}

void Journal::ConfirmLeadership() {
  needs_barrier_ = true;
  Schedule();
}

void Journal::Schedule() {
  if (std::exchange(scheduled_, true)) return;
  end_of_turn_ = clock_.RunAfter(io::Duration::zero(), [this] { Commit(); });
}

void Journal::Commit() {
  before_commit_();
  scheduled_ = false;
  Effects effects = std::exchange(effects_, {});
  if (std::exchange(needs_barrier_, false) || !transaction_.empty()) {
    in_flight_.push_back(std::move(effects));
    store_.Commit(std::exchange(transaction_, {}), [this] { OnDurable(); });
  } else if (!in_flight_.empty()) {
    std::ranges::move(effects, std::back_inserter(in_flight_.back()));
  } else {
    for (const auto& effect : effects) effect();
  }
}

void Journal::OnDurable() {
  for (const auto& effect : in_flight_.front()) effect();
  in_flight_.pop_front();
}

}  // namespace quorate::marathon
