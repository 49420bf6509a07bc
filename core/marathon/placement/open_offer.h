// An offer from which instances take resources, one after another.

#ifndef QUORATE_CORE_MARATHON_PLACEMENT_OPEN_OFFER_H_
#define QUORATE_CORE_MARATHON_PLACEMENT_OPEN_OFFER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/api/mesos.pb.h"
#include "core/marathon/state/instance.h"
#include "core/resources/amount.h"

namespace quorate::marathon {

using ResourceList = google::protobuf::RepeatedPtrField<mesos::v1::Resource>;

// The roles whose reservations may be used; "*" is for unreserved resources.
using AcceptedRoles = std::vector<std::string>;

// Leaves out what an ordinary task must not use: volumes, whole disks,
// revocable resources, and reservations that a framework has labelled as its
// own.
class OpenOffer {
 public:
  // `seed` decides where in the offered ranges dynamic ports begin, so that a
  // new task rarely gets the port of one that has just ended.
  OpenOffer(std::shared_ptr<const mesos::v1::Offer> offer, uint64_t seed);

  const std::shared_ptr<const mesos::v1::Offer>& offer() const {
    return offer_;
  }
  const AgentPtr& agent() const { return agent_; }

  // True if any of the offered resources has one of the roles.
  bool HasRole(const AcceptedRoles& roles) const;
  // What is left of a scalar, in thousandths.
  int64_t Millis(absl::string_view name, const AcceptedRoles& roles) const;
  bool HasPort(int port, const AcceptedRoles& roles) const;
  int64_t PortCount(const AcceptedRoles& roles) const;

  // These require that enough is left. They take reserved resources first, and
  // append what they take to `taken`.
  void TakeScalar(absl::string_view name, int64_t millis,
                  const AcceptedRoles& roles, ResourceList* taken);
  // Takes any port if `port` is 0. Returns the port.
  int TakePort(int port, const AcceptedRoles& roles, ResourceList* taken);

 private:
  struct Entry {
    const mesos::v1::Resource* resource = nullptr;  // Points into offer_.
    std::string role;
    Amount left;

    bool Is(absl::string_view name, const AcceptedRoles& roles) const;
  };

  int ChoosePort(const AcceptedRoles& roles) const;

  std::shared_ptr<const mesos::v1::Offer> offer_;
  AgentPtr agent_;
  std::vector<Entry> entries_;
  uint64_t seed_;
  uint64_t last_port_ = 0;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_PLACEMENT_OPEN_OFFER_H_
