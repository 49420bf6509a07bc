// LossWatch applies missing_changes.h on the leader. It publishes the latest
// change for the witnesses, checks the log against their reports, and records a
// loss and its acceptance. While a loss is on record, Leadership does not
// announce the term to the application.

#ifndef QUORATE_CORE_LOG_NODE_LOSS_WATCH_H_
#define QUORATE_CORE_LOG_NODE_LOSS_WATCH_H_

#include <functional>
#include <optional>
#include <utility>

#include "core/log/log_node.h"
#include "core/log/node/append_queue.h"
#include "core/log/node/applier.h"
#include "core/log/node/leadership.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/proposer_driver.h"
#include "core/protocol/witness/changes.pb.h"

namespace quorate::log {

class LossWatch {
 public:
  LossWatch(const LocalReplica& replica, const Applier& applier,
            const ProposerDriver& proposer, AppendQueue& appends,
            Leadership& leadership);

  // These implement the LogNode methods of the same names. The caller settles.
  void WatchChanges(LogNode::OnChange callback) {
    on_change_ = std::move(callback);
  }
  bool CheckWitness(const witness::Changes& seen);
  // Requires leadership. `done` gets 0 if nothing is missing.
  void AcceptLoss(LogNode::OnAppended done);

  // Calls the callback if this term has not published its latest change yet.
  void Publish();

 private:
  const LocalReplica& replica_;
  const Applier& applier_;
  const ProposerDriver& proposer_;
  AppendQueue& appends_;
  Leadership& leadership_;

  LogNode::OnChange on_change_;
  std::optional<witness::Change> published_;
  witness::Changes recording_;  // They are proposed as missing.
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LOSS_WATCH_H_
