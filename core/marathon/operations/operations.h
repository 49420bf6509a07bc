// Runs rebalancings, rollbacks and commits as stored lists of steps, and keeps
// their results. The marks on instances, or a deployment, do the work; they are
// stored in the same transaction as the operation.

#ifndef QUORATE_CORE_MARATHON_OPERATIONS_OPERATIONS_H_
#define QUORATE_CORE_MARATHON_OPERATIONS_OPERATIONS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/operations/operation.pb.h"
#include "core/marathon/operations/rebalancing.h"

namespace quorate::answers {
class Operation;
}  // namespace quorate::answers

namespace quorate::marathon {

class AgentWatch;
class Maintenance;

class StoredOperations {
 public:
  using Record = records::Operation;

  // So many operations that have ended are kept. Each one that runs has a
  // subject or a deployment of its own.
  static constexpr size_t kMaxEnded = 100;

  StoredOperations(Context& context, Maintenance& maintenance,
                   AgentWatch& agents)
      : context_(context), maintenance_(maintenance), agents_(agents) {}

  // Resumes the stored operations in a later turn.
  absl::Status Load(const store::State& stored);

  // The caller requests the moves of `plans`. If `subject` is being rebalanced
  // already, they join that operation.
  const Record& TrackRebalancing(const std::string& subject,
                                 const std::vector<Rebalancing>& plans);
  void TrackRollback(const std::string& subject,
                     const std::string& deployment_id);
  bool IsRollback(const std::string& deployment_id) const;
  // The steps of a commit are those of projects/commits.h.
  using Steps = std::function<absl::StatusOr<bool>(Record&)>;
  void set_commit_steps(Steps steps) { commit_steps_ = std::move(steps); }
  const Record& TrackCommit(const std::string& project,
                            const std::string& commit);
  // Stores a changed copy of a running operation. `outcome` also ends it.
  void Update(const Record& record,
              const std::optional<absl::Status>& outcome = std::nullopt);
  // Ends a running operation and withdraws its moves. The caller ends its
  // deployment.
  void Cancel(const Record& record);

  // By number, and so oldest first.
  const std::map<uint64_t, Record>& all() const { return records_; }
  answers::Operation ViewOf(const Record& record) const;

 private:
  Record& Add(const char* kind, const std::string& subject);
  void Save(const Record& record);
  void End(Record& record, const absl::Status& status);
  void AdvanceLater();
  void Advance();
  // Returns true when the record's first step is complete.
  absl::StatusOr<bool> RunStep(const Record& record);
  absl::StatusOr<bool> CheckSpread(const Record& record);
  std::vector<std::string> WaitingOf(const Record& record) const;
  void ForgetOldest();

  Context& context_;
  Maintenance& maintenance_;
  AgentWatch& agents_;
  std::map<uint64_t, Record> records_;
  Steps commit_steps_;
  bool advance_pending_ = false;
  io::Timer timer_;
};

// True if the deployment has succeeded, and false while it runs.
absl::StatusOr<bool> AwaitDeployment(const State& state, const std::string& id);

// Such as "rebalance-3".
std::string IdOf(const records::Operation& record);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_OPERATIONS_OPERATIONS_H_
