// Runs drains and the removals of hosts. Each is a list of steps in the
// registry, so it outlives its client and this leader.
//
// Invariant: a step acts only while every change of an operation is durable.
// Invariant: of the drains of one agent that have passed their checks, only the
// newest runs. The same holds for the removals of one host.

#ifndef QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_OPERATIONS_H_
#define QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_OPERATIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/master/host_operations/host_step.h"
#include "core/master/host_operations/operation_store.h"

namespace quorate::master {

class HostOperations {
 public:
  static constexpr size_t kMaxRunning = 256;

  // Gets the operation once the request is durable.
  using Done = std::function<void(const absl::StatusOr<HostOperation>&)>;

  explicit HostOperations(const HostParts& parts)
      : parts_(parts), store_(parts.context) {}

  // This master leads, and resumes the stored operations.
  void Start();

  // `operation` has its request, subject, host and agents. A repeated request
  // gets the operation that runs. Fails with FailedPrecondition at kMaxRunning.
  void Add(HostOperation operation, Done done);
  // May be repeated. FailedPrecondition if it is too late.
  void Cancel(uint64_t number, Done done);

  // Takes a wire::EvacuationReport, and returns whether it is well-formed.
  bool OnReport(const Framework& framework, const std::string& data);

  const OperationStore::ByNumber& all() const { return store_.durable(); }
  std::vector<std::string> WaitingOf(uint64_t number) const;

 private:
  void AdvanceAfter(io::Duration delay);
  void Advance();
  void Advance(const HostOperation& operation);
  void Supersede(HostOperation& newer);
  void Undo(HostOperation& operation, absl::string_view reason);
  void End(HostOperation& operation, HostOperation::State state,
           absl::string_view error);
  void Answer(uint64_t number, Done done);

  const HostParts parts_;
  OperationStore store_;
  std::map<uint64_t, HostStep> steps_;  // By the number of their operation.
  io::Timer timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_HOST_OPERATIONS_HOST_OPERATIONS_H_
