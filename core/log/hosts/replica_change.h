// Adds one host's replica to a replicated log, or removes it.
//
// Every step follows from what the log's leader reports, so a change that was
// interrupted, or has succeeded, can be started again.

#ifndef QUORATE_CORE_LOG_HOSTS_REPLICA_CHANGE_H_
#define QUORATE_CORE_LOG_HOSTS_REPLICA_CHANGE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/log/tool/client.h"
#include "io/environment.h"

namespace quorate::log_tool {

// One of the logs of which every master host has a replica.
struct HostLog {
  std::string name;  // For messages: "Marathon's log".
  uint16_t port = 0;
  wire::Authenticator* authenticator = nullptr;  // May be null.
};

class ReplicaChange {
 public:
  enum class Goal {
    // The replica that runs on the host is a member. It takes the place of an
    // earlier member at the same address, whose disk was lost.
    kAdd,
    // Changes nothing, but is refused if kRemove would be.
    kCheckRemoval,
    // The host has no member, and the log no longer needs its disk.
    kRemove,
    // Changes nothing, and waits until the host's replica votes, has caught up,
    // and is on record with its present address.
    kAwaitMember,
  };
  struct Options {
    Goal goal = Goal::kAdd;
    std::string ip;
    std::vector<std::string> master_ips;  // Not empty; need not be complete.
    io::Duration timeout = std::chrono::minutes(2);
  };
  // Receives FailedPrecondition for a removal that would stop the log, and
  // DeadlineExceeded with the last obstacle. May destroy the change.
  using OnDone = std::function<void(absl::Status)>;

  ReplicaChange(io::Environment& environment, HostLog log, Options options,
                OnDone done);

 private:
  using Handler = void (ReplicaChange::*)(const log::AdminReply&);

  void Poll();
  void Ask(const io::Endpoint& server, log::AdminRequest request,
           Handler handler);
  void OnOwnStatus(const log::AdminReply& reply);
  void OnStatus(const log::AdminReply& reply);
  void Add(const log::LogStatusProto& leader);
  void Remove(const log::LogStatusProto& leader);
  void AwaitMember(const log::LogStatusProto& leader);
  void OnChanged(const log::AdminReply& reply);
  void RetryLater(absl::string_view obstacle);
  void Finish(absl::Status status);

  io::Environment& environment_;
  const HostLog log_;
  const Options options_;
  const io::Endpoint address_;
  OnDone done_;
  std::string replica_id_;  // With kAdd, the id of the host's replica.
  std::optional<io::Endpoint> leader_;
  size_t next_master_ = 0;
  int timeouts_ = 0;  // With kAdd, the requests that have timed out.
  // A leader has answered that no change is pending or needs a former member.
  bool settled_ = false;
  std::optional<io::Instant> refused_since_;
  std::string obstacle_ = "no replica has answered";
  io::Endpoint server_;
  std::unique_ptr<Client> client_;  // It talks to server_.
  io::Timer step_;
  io::Timer deadline_;
};

// The same for all logs of a host.
//
// A removal checks every log before it changes one, and then changes them in
// the given order. Of two hosts that leave at once and cannot both be spared,
// the same one is therefore refused by all logs.
class HostLogsChange {
 public:
  HostLogsChange(io::Environment& environment, std::vector<HostLog> logs,
                 ReplicaChange::Options options, ReplicaChange::OnDone done);

 private:
  void Start(const HostLog& log, ReplicaChange::Goal goal);
  void OnLogDone(absl::Status status);

  io::Environment& environment_;
  const std::vector<HostLog> logs_;
  const ReplicaChange::Options options_;
  ReplicaChange::OnDone done_;
  std::vector<std::unique_ptr<ReplicaChange>> changes_;
  size_t pending_ = 0;
  size_t next_removal_ = 0;
};

}  // namespace quorate::log_tool

#endif  // QUORATE_CORE_LOG_HOSTS_REPLICA_CHANGE_H_
