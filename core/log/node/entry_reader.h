// EntryReader reads learned entries from this replica's disk, for peers that
// are catching up and for the application. It marks the damaged records that it
// meets for repair.

#ifndef QUORATE_CORE_LOG_NODE_ENTRY_READER_H_
#define QUORATE_CORE_LOG_NODE_ENTRY_READER_H_

#include <cstddef>
#include <cstdint>
#include <functional>

#include "core/log/log_node.h"
#include "core/log/node/applier.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/outbox.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class EntryReader {
 public:
  // `settle` runs after a disk read that may have left work for other parts.
  EntryReader(LocalReplica& replica, const Applier& applier, Outbox& outbox,
              std::function<void()> settle);

  // Replies with the requested entries, or with the base if they are truncated.
  // The request is dropped if too many are being served.
  void OnFetch(const MemberId& from, const Fetch& fetch);
  // Implements LogNode::Read.
  void Read(uint64_t from, uint64_t to, LogNode::OnRead done);

 private:
  LocalReplica& replica_;
  const Applier& applier_;
  Outbox& outbox_;
  const std::function<void()> settle_;
  size_t fetches_in_progress_ = 0;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_ENTRY_READER_H_
