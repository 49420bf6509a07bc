#include "core/marathon/state/storage/load.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/json/stored.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/keys.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

using absl::Status;

// Each method reads one record. `name` is the key without its prefix.
class Loader {
 public:
  using Read = Status (Loader::*)(const std::string& name,
                                  const std::string& bytes);

  explicit Loader(State& state) : state_(state) {}

  Status ReadFramework(const std::string&, const std::string& bytes) {
    absl::StatusOr<std::string> id = DecodeFramework(bytes);
    if (id.ok()) state_.framework_id = *id;
    return id.status();
  }

  Status ReadGroup(const std::string& name, const std::string& bytes) {
    ASSIGN_OR_RETURN(GroupSpec group, DecodeGroup(bytes));
    everything_.version = std::max(everything_.version, group.version);
    everything_.groups[name].after = std::move(group);
    return absl::OkStatus();
  }

  Status ReadSpec(const std::string&, const std::string& bytes) {
    ASSIGN_OR_RETURN(const RunSpecPtr spec, DecodeSpec(bytes));
    state_.WorkloadFor(spec->id).versions[spec->version] = spec;
    return absl::OkStatus();
  }

  Status ReadWorkload(const std::string& name, const std::string& bytes) {
    const auto current = DecodeWorkload(bytes, state_.WorkloadFor(name));
    if (current.ok() && *current) everything_.specs[name].after = *current;
    return current.status();
  }

  Status ReadRevisions(const std::string& name, const std::string& bytes) {
    ASSIGN_OR_RETURN(state_.revisions[name], DecodeRevisions(bytes));
    return absl::OkStatus();
  }

  Status ReadInstance(const std::string& name, const std::string& bytes) {
    ASSIGN_OR_RETURN(Instance instance, DecodeInstance(name, bytes, state_));
    AgentPtr& shared = agents_[instance.agent->id];
    if (!shared || *shared != *instance.agent) shared = instance.agent;
    instance.agent = shared;
    instance.confirmed = false;
    state_.AddInstance(std::move(instance));
    return absl::OkStatus();
  }

  Status ReadReservation(const std::string& name, const std::string& bytes) {
    absl::StatusOr<Reservation> reservation = DecodeReservation(name, bytes);
    if (reservation.ok()) state_.reservations[name] = *reservation;
    return reservation.status();
  }

  Status ReadVolumeCopy(const std::string& name, const std::string& bytes) {
    absl::StatusOr<VolumeCopy> copy = DecodeVolumeCopy(name, bytes);
    if (copy.ok()) state_.volume_copies[name] = *copy;
    return copy.status();
  }

  Status ReadUnrecorded(const std::string& name, const std::string& bytes) {
    state_.unrecorded.residents[name] = bytes;
    return absl::OkStatus();
  }

  Status ReadChange(const std::string&, const std::string& bytes) {
    ASSIGN_OR_RETURN(Change change, DecodeChange(bytes));
    state_.changes.push_back(std::make_shared<const Change>(std::move(change)));
    return absl::OkStatus();
  }

  Status ReadPlan(const std::string& name, const std::string& bytes) {
    ASSIGN_OR_RETURN(DeploymentPlan plan, DecodePlan(name, bytes));
    state_.deployments[name].plan =
        std::make_shared<const DeploymentPlan>(std::move(plan));
    return absl::OkStatus();
  }

  Status ReadStep(const std::string& name, const std::string& bytes) {
    const auto it = state_.deployments.find(name);
    if (it == state_.deployments.end() ||
        !absl::SimpleAtoi(bytes, &it->second.step) ||
        it->second.step >= it->second.plan->steps.size()) {
      return absl::DataLossError("no deployment has this step");
    }
    return absl::OkStatus();
  }

  Status ReadOutcome(const std::string&, const std::string& bytes) {
    const absl::StatusOr<DeploymentOutcome> outcome = DecodeOutcome(bytes);
    if (outcome.ok()) state_.outcomes.push_back(*outcome);
    return outcome.status();
  }

  void Finish() {
    if (!everything_.groups.empty()) state_.catalog.Apply(everything_);
    std::ranges::stable_sort(state_.outcomes, {},
                             &DeploymentOutcome::finished_at);
  }

 private:
  State& state_;
  Change everything_;  // Creates the catalog.
  std::map<std::string, AgentPtr> agents_;
};

}  // namespace

absl::Status LoadState(const store::State& stored, State& state) {
  // A record refers only to records of the kinds before it.
  const std::pair<absl::string_view, Loader::Read> kinds[] = {
      {keys::kFramework, &Loader::ReadFramework},
      {keys::kGroup, &Loader::ReadGroup},
      {keys::kSpec, &Loader::ReadSpec},
      {keys::kWorkload, &Loader::ReadWorkload},
      {keys::kRevisions, &Loader::ReadRevisions},
      {keys::kInstance, &Loader::ReadInstance},
      {keys::kReservation, &Loader::ReadReservation},
      {keys::kVolumeCopy, &Loader::ReadVolumeCopy},
      {keys::kUnrecorded, &Loader::ReadUnrecorded},
      {keys::kChange, &Loader::ReadChange},
      {keys::kPlan, &Loader::ReadPlan},
      {keys::kStep, &Loader::ReadStep},
      {keys::kOutcome, &Loader::ReadOutcome}};
  Loader loader(state);
  for (const auto& [prefix, read] : kinds) {
    for (const auto& [key, bytes] : store::WithPrefix(stored, prefix)) {
      const Status status = (loader.*read)(key.substr(prefix.size()), bytes);
      if (status.ok()) continue;
      return Status(status.code(),
                    absl::StrCat("cannot load Marathon's record '", key,
                                 "': ", status.message()));
    }
  }
  loader.Finish();
  state.unrecorded.searching = stored.contains(keys::kRestored);
  return absl::OkStatus();
}

}  // namespace quorate::marathon
