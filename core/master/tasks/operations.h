// Reservations and persistent volumes: the operations that change them, from
// the request to the acknowledgement of their status.
//
// The agent stores the result; the registry does not. The master applies an
// operation to Agent::total when it sends it, so that the next operation or
// task can use the result at once. If the operation is lost or fails, the agent
// registers again over a new link, and its report replaces Agent::total.

#ifndef QUORATE_CORE_MASTER_TASKS_OPERATIONS_H_
#define QUORATE_CORE_MASTER_TASKS_OPERATIONS_H_

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "core/master/offers/offers.h"
#include "core/master/state/context.h"
#include "core/protocol/api/scheduler.pb.h"

namespace quorate::master {

class Operations {
 public:
  using Info = mesos::v1::Offer::Operation;

  // Sets Context::operations.
  Operations(Context& context, Offers& offers);
  ~Operations();

  // Calls of a framework.

  // Converts a part of `remaining`, the rest of the accepted offers, which is
  // allocated to `role`. The caller discards the offers in the same turn. An
  // error changes nothing.
  absl::Status ApplyOffered(Framework& framework, Agent& agent,
                            const std::string& role, const Info& requested,
                            Resources& remaining);
  // Logs the refusal, and sends OPERATION_ERROR if the operation has an id.
  void Refuse(Framework& framework, const Info& requested,
              const std::string& message);
  void Acknowledge(
      const Framework& framework,
      const mesos::v1::scheduler::Call::AcknowledgeOperationStatus& call);
  // Sends the latest status of an operation; false if it is not known.
  bool Reconcile(Framework& framework, const std::string& operation_id);
  void ReconcileAll(Framework& framework);

  // An operator's operation. Rescinds the offers that hold its resources.
  // `done` gets OK once the agent has made the result durable; InvalidArgument;
  // FailedPrecondition if the resources are missing or in use, or the agent
  // failed; Unavailable if the agent cannot be reached. `principal` may be
  // empty.
  using OnDone = std::function<void(const absl::Status&)>;
  void ApplyForOperator(const std::string& agent_id, const Info& requested,
                        const std::string& principal, OnDone done);

  // Events of agents and frameworks.

  void OnStatus(Agent& agent, const wire::OperationStatusUpdate& update);
  // The first registration on a link. Pending operations that the agent does
  // not list are dropped.
  void OnRegistered(Agent& agent, const wire::ReregisterAgent& message);
  // The agent is about to be removed. Pending operations end in `state`.
  void OnAgentLost(Agent& agent, mesos::v1::OperationState state);
  void OnFrameworkRemoved(const Framework& framework);

 private:
  // Framework id and operation id.
  using Key = std::pair<std::string, std::string>;
  struct Place {
    std::string agent_id;
    std::string uuid;
  };
  struct Waiter {
    OnDone done;
    io::Timer timeout;
  };

  absl::StatusOr<std::string> StartForOperator(const std::string& agent_id,
                                               const Info& requested,
                                               const std::string& principal);
  absl::Status Reclaim(Agent& agent, const Resources& needed);
  // Returns the operation's UUID.
  std::string Start(Agent& agent, const std::string& framework_id, Info info,
                    Resources total);
  void Add(Agent& agent, mesos::v1::Operation operation);
  void Remove(Agent& agent, const std::string& uuid);
  // Records the outcome of a pending operation.
  void Finish(mesos::v1::Operation& operation,
              const mesos::v1::OperationStatus& status);
  // Ends a pending operation with a status of the master, and removes it.
  void Abandon(Agent& agent, const std::string& uuid,
               mesos::v1::OperationState state, const std::string& message);
  void Answer(const std::string& uuid, const absl::Status& outcome);
  void AcknowledgeToAgent(Agent& agent, const std::string& uuid);
  // Null if no framework wants the status of this operation.
  Framework* RecipientOf(const mesos::v1::Operation& operation) const;
  mesos::v1::Operation& At(const Place& place) const;
  void AddMetrics();

  Context& context_;
  Offers& offers_;
  std::map<Key, Place> places_;  // Where each operation with an id is.
  std::map<std::string, Waiter> waiters_;  // By UUID.
  // By type and state: how many are pending, and how many have ended so.
  std::array<std::array<int64_t, mesos::v1::OperationState_ARRAYSIZE>,
             Info::Type_ARRAYSIZE>
      counts_{};
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_TASKS_OPERATIONS_H_
