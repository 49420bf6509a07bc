// Inverse offers ask frameworks to leave agents that are scheduled for
// maintenance. The answers are advice to the operator and are not durable: a
// new leader asks again.

#ifndef QUORATE_CORE_MASTER_MAINTENANCE_INVERSE_OFFERS_H_
#define QUORATE_CORE_MASTER_MAINTENANCE_INVERSE_OFFERS_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/master/state/context.h"
#include "core/protocol/api/allocator.pb.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

class InverseOffers {
 public:
  using Status = mesos::v1::allocator::InverseOfferStatus;
  using Ids = google::protobuf::RepeatedPtrField<mesos::v1::OfferID>;

  explicit InverseOffers(Context& context) : context_(context) {}

  // Agent::unavailability has changed: rescinds the agent's inverse offers and
  // forgets the answers. While it is set, each framework with a task or an
  // executor on the agent gets an inverse offer.
  void Reset(const Agent& agent);

  // Records an answer. The next inverse offer follows after the filter's time.
  // Unknown ids are ignored, as for DECLINE.
  void Answer(Framework& framework, const Ids& ids, Status::Status answer,
              const mesos::v1::Filters& filters);

  // One for each framework that has been asked, in the order of their ids.
  std::vector<Status> StatusesOf(const std::string& agent_id) const;

 private:
  struct Request {
    Status status;
    // Outstanding while Framework::inverse_offers holds it.
    std::string offer_id;
    io::Instant sent;
    io::Instant filtered_until;
  };
  using Requests = std::map<std::string, Request>;  // By framework.
  using Events = std::map<std::string, mesos::v1::scheduler::Event>;

  void Run();
  void Update(const Agent& agent, Requests& requests, Events& events);
  mesos::v1::InverseOffer Make(const Agent& agent, Framework& framework);
  void Rescind(const std::string& framework_id, const Request& request);

  Context& context_;
  std::map<std::string, Requests> agents_;  // Those with an unavailability.
  uint64_t next_id_ = 0;
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_MAINTENANCE_INVERSE_OFFERS_H_
