// The smallest framework that exercises the shell and the store.
//
//   POST /change?id=N&put=a,b&delete=c   one transaction; the body is the value
//   GET /value?key=a                     a read behind a barrier
//   GET /events                          a stream with the id of each change
//   DELETE /leader                       abdicates
//   GET /ping                            local; answers the instance's address

#ifndef QUORATE_SCENARIOS_STORE_KEY_VALUE_H_
#define QUORATE_SCENARIOS_STORE_KEY_VALUE_H_

#include <set>
#include <string>

#include "core/framework/host/framework.h"
#include "sim/checkers/store/commit_history.h"

namespace quorate::scenarios {

// Declare it before the cluster, which must not outlive it.
class KeyValue {
 public:
  static constexpr char kName[] = "KeyValue";

  explicit KeyValue(sim::World& world) : world_(world), history_(world) {}

  // Its leaders report to history(), and fail the run if two of them, or one
  // twice, receive a change with the same id.
  framework_host::FrameworkFactory factory();
  sim::CommitHistory& history() { return history_; }

 private:
  class Framework;
  class Leader;

  sim::World& world_;
  sim::CommitHistory history_;
  std::set<std::string> received_;
};

}  // namespace quorate::scenarios

#endif  // QUORATE_SCENARIOS_STORE_KEY_VALUE_H_
