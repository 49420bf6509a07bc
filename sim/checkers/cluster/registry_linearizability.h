// C5: the registry is linearizable. The log gives the order in which its
// operations took effect.
//
//   RegistryLinearizability checker(world);
//   agreement.on_entry = [&](uint64_t position, const log::EntryProto& entry) {
//     checker.Entry(position, entry);
//   };
//   options.observer = checker.Observe("master0");
//
// A sequential model, which is not the registry's own code, replays the log.
//
// * Each answer equals the model's at the log position that the registrar
//   names, and that position holds the requested operation.
// * An operation that was answered before another was requested precedes it.
// * An answered operation is in the log once. An operation without an answer,
//   or with an unknown outcome, is there at most once. Nothing else is.
// * Every replica computes the same outcomes. A master that installs a snapshot
//   or begins to lead has the model's state.

#ifndef QUORATE_SIM_CHECKERS_CLUSTER_REGISTRY_LINEARIZABILITY_H_
#define QUORATE_SIM_CHECKERS_CLUSTER_REGISTRY_LINEARIZABILITY_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "core/coordination/registry/registrar.h"
#include "sim/world/world.h"

namespace quorate::log {
class EntryProto;
}

namespace quorate::sim {

// The sequential specification of the registry's operations. Infos and times
// are opaque bytes.
class RegistryModel {
 public:
  absl::StatusCode Apply(const registry::Operation& operation);
  // A hash of the whole state. Equal states have equal digests.
  uint64_t digest() const { return digest_; }
  static uint64_t DigestOf(const registry::RegistryState& state);

 private:
  enum class Kind {
    kMaster,
    kAdmitted,
    kUnreachable,
    kGone,
    kFramework,
    kEnded,
    kWeight,
    kQuota,
    kDeactivation,
    kMaintenance,
    kToken,
    kSecret,
    kReservationLimit,
    kNetwork,
  };
  struct Known {
    Kind kind = Kind::kAdmitted;
    std::string bytes;
  };

  static uint64_t Fold(const std::string& id, Kind kind,
                       const std::string& bytes);
  bool Is(const std::string& id, Kind kind) const;
  void Put(const std::string& id, Kind kind, std::string bytes);
  bool Erase(const std::string& id, Kind kind);
  void Erase(const std::string& id);
  absl::StatusCode Admit(const mesos::v1::AgentInfo& info,
                         const std::string& address);
  absl::StatusCode MarkGone(const registry::MarkAgentGone& mark);
  absl::StatusCode Prune(const registry::Prune& prune);
  absl::StatusCode Update(const registry::UpdateFramework& update);
  absl::StatusCode End(const registry::EndFramework& end);
  absl::StatusCode Set(const registry::UpdateWeights& update);
  absl::StatusCode Set(const registry::UpdateQuotas& update);
  absl::StatusCode Set(const registry::Registry::Maintenance& maintenance);
  absl::StatusCode Remove(const std::string& id);
  absl::StatusCode Deactivate(const registry::DeactivateAgent& deactivate);
  absl::StatusCode MarkDrained(const std::string& id);
  absl::StatusCode Reactivate(const std::string& id);
  absl::StatusCode AddToken(const registry::Registry::Token& token);
  absl::StatusCode RevokeToken(const std::string& id);
  void EraseTokens(
      const std::function<bool(const registry::Registry::Token&)>& matches);
  absl::StatusCode Set(const registry::PutSecret& put);
  absl::StatusCode Set(const registry::PutReservationLimit& put);
  // Empty if the agent is active.
  registry::Registry::Deactivation DeactivationOf(const std::string& id) const;
  absl::StatusCode ApplyToAgent(const registry::Operation& operation);

  // Keyed by agent id, by prefixed framework id or by prefixed role. The
  // master's key is empty.
  std::map<std::string, Known> known_;
  std::map<std::string, std::string> registered_;  // By framework id.
  std::deque<std::string> ended_;  // Oldest first, with the prefix.
  uint64_t digest_ = 0;
};

class RegistryLinearizability {
 public:
  // `world` outlives the checker; a violation fails its run.
  explicit RegistryLinearizability(World& world);
  ~RegistryLinearizability();

  // Returns the observer for every incarnation of this master.
  registry::RegistryObserver* Observe(const std::string& master);
  // Supplies the next entry of the log, before any registrar applies it.
  void Entry(uint64_t position, const log::EntryProto& entry);

  // Called when a master has applied the end of a framework.
  std::function<void(const std::string& framework_id)> on_framework_ended;

  // The number of operations that were answered with a durable outcome.
  uint64_t answered() const { return answered_; }

 private:
  class Observer;
  using Place = std::pair<uint64_t, size_t>;  // position, index in the batch
  struct Written {
    std::string operation;
    absl::StatusCode outcome = absl::StatusCode::kOk;
    bool claimed = false;  // by an answer
    // The framework that the operation ends, if any.
    std::string ended_framework;
  };
  struct Asked {
    std::string operation;
    Place after;  // Every earlier answer lies at or below this place.
    bool open = true;
  };
  // Tracks identical operations: the open requests that may be in the log, by
  // their `after`, and the number of log entries that no answer has claimed.
  struct Equal {
    std::multiset<Place> open;
    uint64_t unclaimed = 0;
  };

  uint64_t OnAsked(const registry::Operation& operation);
  void OnAnswered(const std::string& master, uint64_t ticket,
                  const absl::Status& outcome, const Place& place);
  void Claim(const std::string& master, const Asked& asked,
             const absl::Status& outcome, const Place& place);
  void OnApplied(const std::string& master, uint64_t position,
                 const std::vector<absl::Status>& outcomes);
  void OnState(const std::string& master, uint64_t position,
               const registry::RegistryState& state);
  void Write(const Place& place, const registry::Operation& operation);
  void Close(const Asked& asked);

  World& world_;
  std::map<std::string, std::unique_ptr<Observer>> observers_;
  RegistryModel model_;
  std::map<uint64_t, std::vector<Written>> written_;  // by position
  std::map<uint64_t, uint64_t> digests_;              // after that position
  std::map<uint64_t, Asked> asked_;                   // by ticket
  std::map<std::string, Equal> equal_;                // by operation
  Place highest_answered_;
  uint64_t next_ticket_ = 1;
  uint64_t answered_ = 0;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_CLUSTER_REGISTRY_LINEARIZABILITY_H_
