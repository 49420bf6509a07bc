// AdminService answers the requests of tools such as `mesos-log`. Any replica
// reports its status. Only the leader appends or changes the members; another
// replica replies with the leader's address if it knows one.

#ifndef QUORATE_CORE_LOG_NODE_ADMIN_SERVICE_H_
#define QUORATE_CORE_LOG_NODE_ADMIN_SERVICE_H_

#include <cstdint>

#include "absl/status/status.h"
#include "core/log/log_node.h"
#include "core/log/node/append_queue.h"
#include "core/log/node/bootstrap.h"
#include "core/log/node/leader_watch.h"
#include "core/log/node/loss_watch.h"
#include "core/log/node/member_changes.h"
#include "core/log/node/outbox.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/rivals.h"
#include "core/log/node/status_reporter.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class AdminService {
 public:
  AdminService(const LogOptions& options, Outbox& outbox, Bootstrap& bootstrap,
               const ProposerDriver& proposer, MemberChanges& changes,
               AppendQueue& appends, const LeaderWatch& watch,
               LossWatch& losses, Rivals& rivals,
               const StatusReporter& reporter);

  // Sends one AdminReply to `from`, now or when the request has finished. The
  // payload of an append is moved out of `request`.
  void OnRequest(const MemberId& from, AdminRequest* request);

 private:
  void OnStatus(const MemberId& from, const AdminRequest& request);
  void Answer(const MemberId& to, uint64_t id, const absl::Status& status,
              AdminReply reply);

  const LogOptions& options_;
  Outbox& outbox_;
  Bootstrap& bootstrap_;
  const ProposerDriver& proposer_;
  MemberChanges& changes_;
  AppendQueue& appends_;
  const LeaderWatch& watch_;
  LossWatch& losses_;
  Rivals& rivals_;
  const StatusReporter& reporter_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_ADMIN_SERVICE_H_
