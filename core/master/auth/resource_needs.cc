#include "core/master/auth/resource_needs.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "core/master/state/cluster.h"

namespace quorate::master {
namespace {

using auth::Action;
using mesos::v1::Resource;
using Operation = mesos::v1::Offer::Operation;
using Principal = std::optional<std::string>;
using Protos = google::protobuf::RepeatedPtrField<Resource>;
using Reservation = Resource::ReservationInfo;

// The stack of reservations, from either format. Validation refuses a resource
// whose two formats disagree.
std::vector<Reservation> StackOf(const Resource& resource) {
  if (resource.reservations_size() > 0 || resource.role() == "*") {
    return {resource.reservations().begin(), resource.reservations().end()};
  }
  Reservation only = resource.reservation();
  only.set_role(resource.role());
  only.set_type(resource.has_reservation() ? Reservation::DYNAMIC
                                           : Reservation::STATIC);
  return {only};
}

size_t CommonPrefix(const std::vector<Reservation>& a,
                    const std::vector<Reservation>& b) {
  size_t size = 0;
  while (size < a.size() && size < b.size() &&
         a[size].SerializePartialAsString() ==
             b[size].SerializePartialAsString()) {
    ++size;
  }
  return size;
}

class IntentBuilder {
 public:
  explicit IntentBuilder(const Agent* agent) : agent_(agent) {}

  auth::Intent Build(const Operation& operation) && {
    intent_.action = Operation::Type_Name(operation.type());
    intent_.changes = true;
    Add(operation);
    intent_.object = absl::StrJoin(objects_, " ");
    return std::move(intent_);
  }

 private:
  void Add(const Operation& operation) {
    switch (operation.type()) {
      case Operation::RESERVE:
        return Reserve(operation.reserve());
      case Operation::UNRESERVE:
        for (const Resource& resource : operation.unreserve().resources()) {
          const std::vector<Reservation> stack = StackOf(resource);
          Pop(stack.empty() ? Reservation() : stack.back());
        }
        return;
      case Operation::CREATE:
        for (const Resource& volume : operation.create().volumes()) {
          ChangeVolume(Action::kCreateVolume, volume);
        }
        return;
      case Operation::DESTROY:
        return Destroy(operation.destroy().volumes());
      case Operation::GROW_VOLUME:
        return ChangeVolume(Action::kResizeVolume,
                            operation.grow_volume().volume());
      case Operation::SHRINK_VOLUME:
        return ChangeVolume(Action::kResizeVolume,
                            operation.shrink_volume().volume());
      default:
        return;
    }
  }

  // With a source, the operation replaces the source's reservations.
  void Reserve(const Operation::Reserve& reserve) {
    for (const Resource& resource : reserve.resources()) {
      const std::vector<Reservation> target = StackOf(resource);
      if (reserve.source().empty() && !target.empty()) Push(target.back());
    }
    if (reserve.source().empty()) return;
    const auto sources = DistinctStacks(reserve.source());
    for (const auto& target : DistinctStacks(reserve.resources())) {
      for (const auto& source : sources) {
        const size_t common = CommonPrefix(source, target);
        for (size_t i = common; i < source.size(); ++i) Pop(source[i]);
        for (size_t i = common; i < target.size(); ++i) Push(target[i]);
      }
    }
  }

  // A valid operation has one. The limit bounds the work for an invalid one.
  std::vector<std::vector<Reservation>> DistinctStacks(const Protos& protos) {
    constexpr size_t kMaxStacks = 16;
    std::vector<std::vector<Reservation>> stacks;
    for (const Resource& resource : protos) {
      std::vector<Reservation> stack = StackOf(resource);
      const auto equal = [&stack](const std::vector<Reservation>& other) {
        return other.size() == stack.size() &&
               CommonPrefix(other, stack) == stack.size();
      };
      if (std::ranges::any_of(stacks, equal)) continue;
      if (stacks.size() == kMaxStacks) {
        intent_.objection = "The operation mixes too many reservations";
        break;
      }
      stacks.push_back(std::move(stack));
    }
    return stacks;
  }

  void Push(const Reservation& reservation) {
    intent_.needs.push_back({Action::kReserveResources, reservation.role()});
    objects_.insert(reservation.role());
  }

  void Pop(const Reservation& reservation) {
    intent_.needs.push_back(
        {Action::kUnreserveResources, PrincipalOf(reservation)});
    objects_.insert(reservation.role());
  }

  void ChangeVolume(Action action, const Resource& volume) {
    intent_.needs.push_back({action, RoleOf(volume)});
    objects_.insert(volume.disk().persistence().id());
  }

  // Volumes compare equal whatever their principal, so the principal in the
  // request proves nothing. The agent's own record counts.
  void Destroy(const Protos& volumes) {
    Protos existing;
    if (agent_ != nullptr) agent_->total.ToProto(&existing);
    for (const Resource& volume : volumes) {
      const auto& wanted = volume.disk().persistence();
      objects_.insert(wanted.id());
      const auto is_wanted = [&](const Resource& resource) {
        return resource.disk().has_persistence() &&
               resource.disk().persistence().id() == wanted.id() &&
               RoleOf(resource) == RoleOf(volume);
      };
      const auto found = std::ranges::find_if(existing, is_wanted);
      const Resource& actual = found == existing.end() ? volume : *found;
      intent_.needs.push_back(
          {Action::kDestroyVolume, PrincipalOf(actual.disk().persistence())});
    }
  }

  const Agent* const agent_;
  auth::Intent intent_;
  std::set<std::string> objects_;
};

}  // namespace

auth::Intent IntentOf(const Operation& operation, const Agent* agent) {
  return IntentBuilder(agent).Build(operation);
}

std::string RoleOf(const Resource& resource) {
  return resource.reservations().empty()
             ? resource.role()
             : resource.reservations().rbegin()->role();
}

}  // namespace quorate::master
