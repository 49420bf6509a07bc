// A named volume, and those that move with it. The id of a new copy lists one
// copy of each.

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/definitions/spec/named_mounts.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/replicas.h"
#include "core/marathon/engine/volumes/volume_placement.h"
#include "core/marathon/volumes/movable_volume.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

class MovableNamedVolume final : public MovableVolume {
 public:
  MovableNamedVolume(const TransferContext& context,
                     std::vector<std::string> names, bool replaces_replicas)
      : context_(context),
        state_(context.engine.state),
        names_(std::move(names)),
        replaces_replicas_(replaces_replicas) {}

  AgentPtr AgentOf(const std::string& copy) const override {
    AgentPtr agent;
    for (const std::string& id : PartsOf(copy)) {
      const auto it = state_.volume_copies.find(id);
      if (it == state_.volume_copies.end() ||
          it->second.goal == VolumeCopy::Goal::kDestroy)
        return nullptr;
      if (!agent) agent = it->second.agent;
    }
    return agent;
  }
  std::string Role() const override {
    const VolumeSharers sharers(state_, names_);
    return sharers.specs().empty() ? context_.engine.options.mesos_role
                                   : sharers.specs().front()->role;
  }
  std::vector<std::string> Names() const override { return names_; }
  volumes::Question WhereIs(const std::string& copy) const override {
    volumes::Question question;
    for (const std::string& id : PartsOf(copy)) question.add_copy_ids(id);
    return question;
  }

  absl::StatusOr<std::string> AddCopy(OfferSlot& slot,
                                      const MatchContext& match,
                                      bool) override {
    const AgentPtr& agent = slot.offer.agent();
    for (const std::string& name : CompanionsOf(state_, names_.front())) {
      const VolumeCopy& other = *state_.FindVolume(name);
      if (std::ranges::count(names_, name) == 0 && other.report &&
          other.agent->id != agent->id) {
        return absl::FailedPreconditionError(absl::StrCat(
            "its users also need ", name, " on ", other.agent->name()));
      }
    }
    const VolumeCopy& source = *state_.FindVolume(names_.front());
    VolumeSharers sharers(state_, names_);
    if (replaces_replicas_) sharers.DisregardReplicas();
    if (agent->id != source.agent->id && !sharers.Fit(slot.offer, match)) {
      for (const RunSpecPtr& user : sharers.specs())
        RETURN_IF_ERROR(CheckConstraintsOn(*agent, *user));
      return absl::FailedPreconditionError(absl::StrCat(
          !replaces_replicas_ && IsReplicaVolume(state_, names_.front())
              ? "it has another replica, or "
              : "",
          "its users lack room"));
    }
    std::vector<std::string> ids;
    ids.reserve(names_.size());
    for (const std::string& name : names_)
      ids.push_back(context_.named.AddCopy(name, agent));
    return absl::StrJoin(ids, ",");
  }
  bool MayExist(const std::string& copy) const override {
    return std::ranges::all_of(PartsOf(copy), [this](const auto& id) {
      return state_.volume_copies.at(id).settled();
    });
  }

  std::vector<const Workload*> Workloads() const override {
    std::vector<const Workload*> found;
    for (const auto& [id, workload] : state_.workloads) {
      const RunSpecPtr& spec = workload.active;
      if (spec &&
          AnyName([&](const auto& name) { return UsesVolume(*spec, name); }))
        found.push_back(&workload);
    }
    return found;
  }
  std::vector<const Instance*> Users() const override {
    std::vector<const Instance*> users;
    for (const Workload* workload : Workloads()) {
      for (const auto& [id, instance] : workload->instances.all()) {
        if (AnyName([&user = instance](const auto& name) {
              return UsesVolume(user, name);
            }))
          users.push_back(&instance);
      }
    }
    return users;
  }
  bool IsServing() const override {
    // Volumes are restored one by one, and their users start after the last.
    for (const std::string& name : CompanionsOf(state_, names_.front())) {
      if (state_.FindVolume(name)->agent->id !=
          state_.FindVolume(names_.front())->agent->id)
        return true;
    }
    return std::ranges::all_of(Workloads(), [this](const Workload* each) {
      if (HasReplicaVolumes(*each->active))
        return ReplicaServes(*each, names_.front());
      return each->instances.Count(Availability::kAvailable) >= each->Wanted();
    });
  }
  bool CoversForAnother() const override {
    return AnyName([this](const auto& name) {
      return CoversForAnotherReplica(state_, name);
    });
  }

  void SetPaused(bool paused) override {
    for (const std::string& name : names_)
      context_.named.SetPaused(name, paused);
  }
  void Hold(const std::string& reason) override {
    for (const std::string& name : names_) context_.named.Hold(name, reason);
  }
  bool SeemsQuiet() const override {
    return std::ranges::all_of(names_, [this](const auto& name) {
      // A copy that is missing on its agent never confirms the hold.
      const auto& report = state_.FindVolume(name)->report;
      return context_.named.IsQuiet(name) ||
             (report && report->revision == 0 && Users().empty());
    });
  }
  void Release() override {
    for (const std::string& name : names_) context_.named.Release(name);
  }
  void Switch(const std::string& copy, bool has_later_writes) override {
    for (const std::string& id : PartsOf(copy))
      context_.named.Switch(id, has_later_writes);
    // Damaged data may have had its users suspended.
    for (const Workload* user : Workloads())
      Resume(context_.engine, context_.engine.state.WorkloadFor(user->id));
  }
  void Destroy(const std::string& copy) override {
    for (const absl::string_view id : absl::StrSplit(copy, ','))
      context_.named.Destroy(std::string(id));
  }
  void Retain(const std::string& copy) override {
    for (const std::string& id : PartsOf(copy)) context_.named.Keep(id);
  }

 private:
  // The current copy of the first volume stands for those of all.
  std::vector<std::string> PartsOf(const std::string& copy) const {
    std::vector<std::string> current;
    for (const std::string& name : names_) {
      const VolumeCopy* found = state_.FindVolume(name);
      current.push_back(found ? found->id : "");
    }
    if (copy == current.front()) return current;
    return absl::StrSplit(copy, ',');
  }

  template <typename Predicate>
  bool AnyName(Predicate predicate) const {
    return std::ranges::any_of(names_, predicate);
  }

  const TransferContext& context_;
  const State& state_;
  const std::vector<std::string> names_;
  const bool replaces_replicas_;
};

}  // namespace

std::set<std::string> CompanionsOf(const State& state,
                                   const std::string& name) {
  std::set<std::string> names = VolumeSharers(state, {name}).names();
  std::erase_if(names, [&](const std::string& other) {
    return other == name || !state.FindVolume(other);
  });
  return names;
}

std::set<std::string> UsedTogetherWith(const State& state,
                                       const std::string& name) {
  const VolumeSharers sharers(state, {name});
  std::set<std::string> names = CompanionsOf(state, name);
  std::erase_if(names, [&](const std::string& other) {
    return std::ranges::none_of(sharers.specs(), [&](const RunSpecPtr& spec) {
      return UsesVolume(*spec, name) && UsesVolume(*spec, other);
    });
  });
  return names;
}

// The revision of a replaced copy is the time of its switch in milliseconds.
std::map<std::string, std::string> ReplacedTogetherWith(
    const State& state, const std::string& copy) {
  constexpr int64_t kSameTurnMs = 1000;
  std::map<std::string, std::string> found;
  const auto kept = state.volume_copies.find(copy);
  if (kept == state.volume_copies.end() || !WasCurrent(kept->second))
    return found;
  for (const std::string& name : CompanionsOf(state, kept->second.name)) {
    int64_t nearest = kSameTurnMs;
    // The copies that `mesos replace` has deleted count too.
    for (const auto& [id, other] : state.volume_copies) {
      const int64_t distance = std::abs(other.revision - kept->second.revision);
      if (other.name != name || other.goal != VolumeCopy::Goal::kSpare ||
          distance > nearest || other.agent->id != kept->second.agent->id)
        continue;
      nearest = distance;
      found[name] = id;
    }
  }
  return found;
}

std::unique_ptr<MovableVolume> NewMovableNamedVolume(
    const TransferContext& context, std::vector<std::string> names,
    bool replaces_replicas) {
  return std::make_unique<MovableNamedVolume>(context, std::move(names),
                                              replaces_replicas);
}

}  // namespace quorate::marathon
