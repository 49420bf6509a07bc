// The framework side of the scheduler API: finds the leading master,
// subscribes, and stays subscribed through failovers.
//
//   scheduler::Driver driver(environment, options, &my_scheduler);
//   driver.Start();                        // OnSubscribed, OnEvent ...
//   driver.Send(accept_call);

#ifndef QUORATE_CORE_SCHEDULER_SCHEDULER_H_
#define QUORATE_CORE_SCHEDULER_SCHEDULER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/media.h"
#include "core/protocol/api/scheduler.pb.h"
#include "io/environment.h"
#include "io/network.h"

namespace quorate::scheduler {

struct WitnessLink;

struct DriverOptions {
  election::MasterLocation master;
  // Set its `id` to resume a framework that has subscribed before.
  mesos::v1::FrameworkInfo framework;
  api::MediaType media = api::MediaType::kProtobuf;
  // Returns the value of the Authorization header, or an empty string. It is
  // called for each request, so the secret may change. May be null.
  std::function<std::string()> authorization = nullptr;
  // Only for a framework whose state is in Quorate's replicated log. It
  // outlives the driver.
  WitnessLink* witnesses = nullptr;
};

// Why a driver has stopped.
enum class Failure {
  kReplaced,  // Another scheduler has subscribed with the framework's id.
  kRemoved,   // The master has killed the tasks and never accepts the id again.
  kRefused,   // The master does not accept the FrameworkInfo or the principal.
};

class Scheduler {
 public:
  virtual ~Scheduler() = default;
  // Receives every event except SUBSCRIBED, HEARTBEAT and ERROR. The scheduler
  // must acknowledge each UPDATE that has a uuid; see Driver::Acknowledge.
  virtual void OnEvent(const mesos::v1::scheduler::Event& event) = 0;
  // Called after every successful subscription, including after a failover.
  virtual void OnSubscribed(const mesos::v1::FrameworkID& id,
                            const mesos::v1::MasterInfo& master) = 0;
  // The stream broke, heartbeats stopped, a call got no response, or another
  // master leads. All offers are invalid. The driver subscribes again.
  virtual void OnDisconnected() = 0;
  // The master refused the framework permanently, with an ERROR event or a 4xx
  // response to SUBSCRIBE, and the driver has stopped. A framework that has an
  // ID keeps trying after a 401, because it and the master may learn of a new
  // secret at different times. Driver::failure has the kind of the error.
  virtual void OnError(const std::string& message) = 0;
  // The master has answered a call with an error, and the subscription goes on.
  // `reason` has the master's text and one of the codes PermissionDenied (403),
  // FailedPrecondition (409), Unavailable (5xx: the call may be repeated) and
  // InvalidArgument. The driver has logged it.
  virtual void OnCallRefused(mesos::v1::scheduler::Call::Type,
                             const absl::Status& /*reason*/) {}
};

class Driver {
 public:
  // All arguments outlive the driver.
  Driver(io::Environment& environment, DriverOptions options,
         Scheduler* scheduler);
  ~Driver();

  // Begins to look for the leading master. Call it once.
  void Start();

  // Fills in `framework_id` and sends the call. Drops it and returns
  // Unavailable while not subscribed, or ResourceExhausted while 10,000 calls
  // await responses. A call whose response is lost is not repeated. Instead the
  // driver subscribes again, which rescinds the offers that the call may have
  // used; the scheduler should then reconcile its tasks.
  absl::Status Send(mesos::v1::scheduler::Call call);
  // Sends the call, and passes the master's answer to `on_answer`: OK, or a
  // reason as for Scheduler::OnCallRefused. It is not called if Send fails or
  // the subscription ends first.
  using OnAnswer = std::function<void(const absl::Status&)>;
  absl::Status Send(mesos::v1::scheduler::Call call, OnAnswer on_answer);

  // Acknowledges a status update. Does nothing if the update has no uuid.
  void Acknowledge(const mesos::v1::TaskStatus& status);

  bool subscribed() const;
  // True while Send would return ResourceExhausted.
  bool full() const;
  // The number of successful subscriptions, which identifies the latest one.
  uint64_t subscriptions() const;
  // Has a value from the call of Scheduler::OnError on.
  std::optional<Failure> failure() const;
  const mesos::v1::FrameworkID& framework_id() const;
  // The master's address and the stream's ID, for calls on a separate
  // connection. Both are empty while the driver is not subscribed.
  std::optional<io::Endpoint> endpoint() const;
  const std::string& stream_id() const;
  // The Authorization header for calls on a separate connection, or empty.
  std::string authorization() const;

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_SCHEDULER_H_
