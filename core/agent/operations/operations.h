// The agent's reservations and persistent volumes, and the operations that
// change them (core/protocol/wire/agent.proto).
//
// Operations run one at a time, and a crash at any point loses no data:
//   1. The directories of new volumes are created.
//   2. The new resources, the operation's status and the list of destroyed
//      volumes become durable in one write.
//   3. total() changes, and the status is sent.
//   4. The data of destroyed volumes is deleted in the background.

#ifndef QUORATE_CORE_AGENT_OPERATIONS_OPERATIONS_H_
#define QUORATE_CORE_AGENT_OPERATIONS_OPERATIONS_H_

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/operations/operation_statuses.h"
#include "core/agent/operations/volume_storage.h"
#include "core/agent/state/model.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/resources/resources.h"
#include "io/environment.h"

namespace quorate::agent {

class Operations {
 public:
  // Everything that the context refers to outlives the object.
  struct Context {
    io::Environment& environment;
    Store& store;
    const Workload& workload;
    OperationStatuses::Send send;
    // An operation is over. If it has failed, the master's copy of the
    // resources is wrong, and the status waits for the next registration.
    std::function<void(bool failed)> on_done;
  };

  explicit Operations(Context context);

  // `resources` are those of --resources.
  void Configure(Resources resources);
  // FailedPrecondition if the configured resources do not cover the record's.
  absl::Status Restore(ResourcesRecord record);
  // The workload is known. `agent_id` is empty for a new agent.
  void OnRecovered(const std::string& agent_id);

  void OnMasterUp(const std::string& agent_id);
  // Abandons an operation that is not being written yet.
  void OnMasterDown();

  // Requires !busy(). Calls on_done later, unless the operation is abandoned.
  void Apply(const wire::ApplyOperation& message);
  bool busy() const { return step_ != Step::kIdle; }

  void Acknowledge(const std::string& operation_uuid);
  void RemoveFramework(const std::string& framework_id);
  void OnFrameworkReturned(const std::string& framework_id) {
    statuses_.Repeat(framework_id);
  }

  // The configured resources after all durable operations.
  const Resources& total() const { return total_; }
  const std::deque<mesos::v1::Operation>& unacknowledged() const {
    return statuses_.operations();
  }
  size_t pending_deletions() const { return storage_.destroyed().size(); }
  void AddTo(wire::ReregisterAgent* message) const;

 private:
  enum class Step { kIdle, kCreating, kWriting };

  // The effect of one operation.
  struct Change {
    Resources total;
    Resources converted;
    std::vector<mesos::v1::Resource> created;
    std::vector<mesos::v1::Resource> destroyed;
  };

  absl::StatusOr<Change> Plan(const mesos::v1::Offer::Operation& info) const;
  void Commit(mesos::v1::Operation operation, absl::StatusOr<Change> change);
  void OnCommitted(mesos::v1::Operation operation, Change change);

  ResourcesRecord MakeRecord(const Resources& total) const;
  void Write(const ResourcesRecord& record, std::function<void()> done);
  // For changes that are harmless to lose: acknowledgements and deletions.
  void WriteLater();

  const Context context_;
  Resources configured_;
  Resources total_;
  std::string agent_id_;
  std::optional<ResourcesRecord> restored_;  // Has a value until OnRecovered.
  Step step_ = Step::kIdle;
  bool write_scheduled_ = false;
  io::Timer write_timer_;
  OperationStatuses statuses_;
  VolumeStorage storage_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OPERATIONS_OPERATIONS_H_
