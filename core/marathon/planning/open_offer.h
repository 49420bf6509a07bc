// An offer from which instances take resources, one after another.

#ifndef QUORATE_CORE_MARATHON_PLANNING_OPEN_OFFER_H_
#define QUORATE_CORE_MARATHON_PLANNING_OPEN_OFFER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/marathon/state/instance.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/resources/amount.h"

namespace quorate::marathon {

using ResourceList = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

// The roles whose reservations may be used; "*" is for unreserved resources.
using AcceptedRoles = std::vector<std::string>;

// Marathon's labels on the resources that it reserves for an instance.
inline constexpr char kFrameworkIdLabel[] = "marathon_framework_id";
inline constexpr char kInstanceIdLabel[] = "marathon_task_id";

// Empty if the resource's reservation has no such label.
absl::string_view ReservationLabel(const mesos::v1::Resource& resource,
                                   absl::string_view key);

// The value of `attribute`, as constraints see it.
std::string AttributeText(const mesos::v1::Attribute& attribute);

// `offer` is an Offer, or an entry of a wire::AgentList.
AgentPtr AgentOf(const auto& offer) {
  const auto& domain = offer.domain().fault_domain();
  Agent agent{.id = offer.agent_id().value(),
              .hostname = offer.hostname(),
              .ip = offer.url().address().ip(),
              .region = domain.region().name(),
              .zone = domain.zone().name(),
              .port = offer.url().address().port()};
  for (const mesos::v1::Attribute& attribute : offer.attributes()) {
    agent.attributes.emplace(attribute.name(), AttributeText(attribute));
  }
  return std::make_shared<const Agent>(std::move(agent));
}

// The methods for scalars and ports leave out what an ordinary task must not
// use: volumes, whole disks, revocable resources, and reservations that a
// framework has labelled as its own.
class OpenOffer {
 public:
  // `seed` decides where in the offered ranges dynamic ports begin, so that a
  // new task rarely gets the port of one that has just ended.
  OpenOffer(std::shared_ptr<const mesos::v1::Offer> offer, uint64_t seed);

  const std::shared_ptr<const mesos::v1::Offer>& offer() const {
    return offer_;
  }
  const AgentPtr& agent() const { return agent_; }

  // The offered resources that are reserved for instances, by instance id.
  const std::map<std::string, ResourceList>& reserved() const {
    return reserved_;
  }
  // The part of the offer that is reserved for one key of reserved(). It must
  // not outlive this offer.
  OpenOffer ReservedFor(const std::string& instance_id) const;

  // An unreserved PATH or MOUNT disk.
  struct Disk {
    const mesos::v1::Resource* resource = nullptr;
    int64_t millis_left = 0;
  };
  const std::vector<Disk>& disks() const { return disks_; }
  void TakeDisk(size_t index, int64_t millis, ResourceList* taken);

  // True if any of the offered resources has one of the roles.
  bool HasRole(const AcceptedRoles& roles) const;
  // What is left of a scalar, in thousandths.
  int64_t Millis(absl::string_view name, const AcceptedRoles& roles) const;
  // What is left of a scalar in all roles, in whole units.
  double Left(absl::string_view name) const;
  bool HasPort(int port, const AcceptedRoles& roles) const;
  int64_t PortCount(const AcceptedRoles& roles) const;

  // These require that enough is left. They take reserved resources first, and
  // append what they take to `taken`.
  void TakeScalar(absl::string_view name, int64_t millis,
                  const AcceptedRoles& roles, ResourceList* taken);
  // Takes any port if `port` is 0. Returns the port.
  int TakePort(int port, const AcceptedRoles& roles, ResourceList* taken);

 private:
  OpenOffer() = default;

  struct Entry {
    const mesos::v1::Resource* resource = nullptr;
    std::string role;
    Amount left;

    bool Is(absl::string_view name, const AcceptedRoles& roles) const;
  };

  int ChoosePort(const AcceptedRoles& roles) const;

  std::shared_ptr<const mesos::v1::Offer> offer_;
  AgentPtr agent_;
  std::vector<Entry> entries_;
  std::map<std::string, ResourceList> reserved_;
  std::vector<Disk> disks_;
  uint64_t seed_ = 0;
  uint64_t last_port_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLANNING_OPEN_OFFER_H_
