// The persistent volumes of one instance. Each copy is a reservation.

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/planning/tasks/ids.h"
#include "core/marathon/volumes/movable_volume.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

Matcher MatcherFor(RunSpecPtr spec, const EngineOptions& options) {
  return Matcher(std::move(spec), {.default_accepted_roles =
                                       options.default_accepted_resource_roles,
                                   .reserve_gpu_agents = options.gpu_resources,
                                   .draining_time = options.draining_time});
}

absl::Status RejectionsToStatus(const std::string& spec_id,
                                const Rejections& reasons) {
  if (reasons.none()) return absl::OkStatus();
  std::string text;
  for (size_t i = 0; i < kRejections; ++i) {
    if (reasons[i])
      absl::StrAppend(&text, text.empty() ? "" : ", ",
                      RejectionName(static_cast<Rejection>(i)));
  }
  return absl::FailedPreconditionError(absl::StrCat(text, " for ", spec_id));
}

class MovableReservation final : public MovableVolume {
 public:
  MovableReservation(const TransferContext& context, std::string id)
      : context_(context), id_(std::move(id)) {}

  AgentPtr AgentOf(const std::string& copy) const override {
    const Reservation* found = Find(copy);
    return found ? found->agent : nullptr;
  }
  std::string Role() const override { return current().role; }

  std::vector<std::string> Names() const override {
    std::vector<std::string> names;
    for (const VolumeSpec* volume : Volumes())
      names.push_back(NameOfVolume(volume));
    return names;
  }

  volumes::Question WhereIs(const std::string& copy) const override {
    volumes::Question question;
    question.set_role(Role());
    for (const VolumeSpec* volume : Volumes()) {
      question.add_persistence_ids(
          VolumeId(copy, *volume, Find(copy)->volume_ids.get()));
    }
    return question;
  }

  absl::StatusOr<std::string> AddCopy(OfferSlot& slot,
                                      const MatchContext& match,
                                      bool original_layout) override {
    const RunSpec& spec = *current().spec;
    ASSIGN_OR_RETURN(Allocation taken, Take(slot.offer, match));
    Context& engine = context_.engine;
    const std::string id = InstanceId(spec.id, engine.random.Uuid());
    BuildReserve(spec, id,
                 {.framework_id = engine.state.framework_id,
                  .principal = engine.options.principal},
                 taken, slot.operations());
    ++slot.launches;  // The reservation is to be offered at once.
    if (original_layout) {
      auto created = slot.operations()
                         ->rbegin()
                         ->mutable_create()
                         ->mutable_volumes()
                         ->begin();
      for (const VolumeSpec* volume : PersistentVolumesOf(spec)) {
        (created++)->mutable_disk()->mutable_volume()->set_container_path(
            NameOfVolume(volume));
      }
    }
    context_.reservations.AddCopy(current(), id, slot.offer.agent(),
                                  /*only_volumes=*/taken.tasks.empty());
    return id;
  }
  bool MayExist(const std::string&) const override { return true; }

  std::vector<const Workload*> Workloads() const override {
    const Workload* workload = state().FindWorkload(current().spec_id);
    if (workload == nullptr || !workload->active) return {};
    return {workload};
  }
  std::vector<const Instance*> Users() const override {
    const Instance* user = UserOf(current());
    if (user == nullptr) return {};
    return {user};
  }
  bool IsServing() const override { return Serves(current()); }
  bool CoversForAnother() const override {
    return UserOf(current()) && IsServing() &&
           !std::ranges::all_of(
               state().ReservationsOf(current().spec_id),
               [this](const auto* each) { return Serves(*each); });
  }

  void SetPaused(bool paused) override {
    if (Instance* user = Find(id_) ? UserOf(current()) : nullptr)
      context_.tracker.SetPaused(*user, paused);
  }
  void Hold(const std::string& reason) override {
    context_.reservations.Hold(id_, reason);
    if (Instance* user = UserOf(current()))
      context_.tracker.Decommission(*user);
  }
  bool SeemsQuiet() const override { return UserOf(current()) == nullptr; }
  void Release() override {
    if (Find(id_) != nullptr) context_.reservations.Hold(id_, "");
  }

  void Switch(const std::string& copy, bool has_later_writes) override {
    context_.reservations.Switch(id_, copy);
    if (has_later_writes) context_.reservations.NoteLaterWrites(id_);
    id_ = copy;
    // Damaged data may have had the app suspended.
    if (Workload* workload = state().FindWorkload(current().spec_id))
      Resume(context_.engine, *workload);
  }
  void Destroy(const std::string& copy) override {
    context_.reservations.Release(copy, "the copy was not completed");
  }
  void Retain(const std::string& copy) override {
    const Reservation* kept = Find(copy);
    if (kept == nullptr || kept->retained()) return;
    if (Find(id_) == nullptr) return Destroy(copy);
    context_.reservations.RetainCopy(current(), copy);
  }

 private:
  State& state() const { return context_.engine.state; }
  const Reservation& current() const { return state().reservations.at(id_); }
  const Reservation* Find(const std::string& id) const {
    const auto it = state().reservations.find(id);
    return it == state().reservations.end() ||
                   it->second.goal == Reservation::Goal::kRelease
               ? nullptr
               : &it->second;
  }
  Instance* UserOf(const Reservation& reservation) const {
    Workload* workload = state().FindWorkload(reservation.spec_id);
    return workload ? workload->instances.Find(reservation.id) : nullptr;
  }
  bool Serves(const Reservation& reservation) const {
    const Instance* user = UserOf(reservation);
    return reservation.goal != Reservation::Goal::kRun ||
           (user && user->availability() == Availability::kAvailable);
  }
  // A deployment may reorder the definition's volumes.
  std::vector<const VolumeSpec*> Volumes() const {
    auto all = PersistentVolumesOf(*current().spec);
    std::ranges::sort(all, {}, NameOfVolume);
    return all;
  }

  absl::StatusOr<Allocation> Take(OpenOffer& offer,
                                  const MatchContext& match) const {
    const RunSpec& spec = *current().spec;
    // On the same agent, the rest is reserved when the source has freed it.
    if (offer.agent()->id == current().agent->id) {
      const VolumeMatcher disks(spec);
      if (!disks.Fits(offer, 0))
        return absl::FailedPreconditionError("InsufficientDisk");
      return Allocation{.volumes = disks.Take(offer)};
    }
    RETURN_IF_ERROR(CheckConstraintsOn(*offer.agent(), spec));
    Spread spread;
    for (const Constraint& constraint : spec.constraints)
      spread.try_emplace(constraint.field);
    for (auto& [field, counts] : spread) {
      for (const Reservation* other : state().ReservationsOf(spec.id)) {
        const std::string* value = other->agent->Field(field);
        if (value != nullptr && other->id != id_) ++counts[*value];
      }
    }
    const Matcher matcher = MatcherFor(current().spec, context_.engine.options);
    RETURN_IF_ERROR(
        RejectionsToStatus(spec.id, matcher.Check(offer, spread, match)));
    return matcher.Take(offer);
  }

  const TransferContext& context_;
  std::string id_;
};

}  // namespace

std::unique_ptr<MovableVolume> NewMovableReservation(
    const TransferContext& context, const std::string& reservation) {
  return std::make_unique<MovableReservation>(context, reservation);
}

}  // namespace quorate::marathon
