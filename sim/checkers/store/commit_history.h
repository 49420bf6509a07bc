// Checks the contract of store::Store across terms: the durable transactions
// form one chain, each leader starts from the end of that chain with exactly
// its state, and a barrier does not complete for a deposed leader.

#ifndef QUORATE_SIM_CHECKERS_STORE_COMMIT_HISTORY_H_
#define QUORATE_SIM_CHECKERS_STORE_COMMIT_HISTORY_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "core/coordination/store/store.h"
#include "sim/world/world.h"

namespace quorate::sim {

// A version is the state after one transaction; version 0 is the empty state.
// Each transaction must change the state to one that no version had before.
class CommitHistory {
 public:
  explicit CommitHistory(World& world);

  // A term begins with `state`. Returns its version.
  size_t OnElected(uint64_t epoch, const store::State& state);
  // A leader has asked to change version `parent` into `state`. Returns the new
  // version.
  size_t OnCommit(size_t parent, const store::State& state);
  void OnDurable(size_t version);

  // Read this when a barrier is requested, and pass it back when it completes.
  uint64_t newest_epoch() const {
    return epochs_.empty() ? 0 : *epochs_.rbegin();
  }
  void OnBarrier(uint64_t epoch, uint64_t newest_epoch_at_request);

  // The operator has restored a backup into a new store.
  void OnRestored(const store::State& state);

 private:
  bool Includes(size_t version, size_t ancestor) const;

  World& world_;
  std::vector<size_t> parents_ = {0};
  std::map<uint64_t, size_t> versions_;  // By the hash of the state.
  size_t durable_ = 0;                   // The newest.
  std::set<uint64_t> epochs_;
};

}  // namespace quorate::sim

#endif  // QUORATE_SIM_CHECKERS_STORE_COMMIT_HISTORY_H_
