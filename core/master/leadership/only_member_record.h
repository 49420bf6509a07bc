// Mesos' guide goes from one master to three by removing the log. ZooKeeper's
// cluster record would then wait for an operator to give that log up. The
// leader of a log of one member therefore notes that fact, as the content of
// the znode <path>/log_replicas: "CLUSTER GENERATION ADDRESS". A master that
// finds its own address there knows that no other disk can hold the log.

#ifndef QUORATE_CORE_MASTER_LEADERSHIP_ONLY_MEMBER_RECORD_H_
#define QUORATE_CORE_MASTER_LEADERSHIP_ONLY_MEMBER_RECORD_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/coordination/election/group.h"
#include "core/log/log_node.h"
#include "io/environment.h"

namespace quorate::master {

class OnlyMemberRecord final : public io::CoordinationSession::Listener {
 public:
  // `group.url.path` is the masters' path. The references outlive the object.
  OnlyMemberRecord(io::Environment& environment, election::GroupOptions group,
                   io::Endpoint me, log::LogNode& log)
      : environment_(environment),
        group_(std::move(group)),
        me_(std::move(me)),
        log_(log) {}

  // Reads the record while the replica has no log, and keeps it true while the
  // replica leads. Call it at the start, and when a term begins.
  void Watch();

  // Each visit has a session of its own, and a failed one is repeated.
  void OnConnected(int64_t session_id) override;
  void OnDisconnected() override {}
  void OnExpired() override {}
  void OnAuthenticationFailed() override {}

 private:
  void Check();
  void OnRead(const io::Znode& znode);
  // Returns what the record should say, or nullopt if the replica does not
  // lead.
  std::optional<std::string> Wanted() const;
  std::string Path() const { return group_.url.path + "/log_replicas"; }

  io::Environment& environment_;
  const election::GroupOptions group_;
  const io::Endpoint me_;
  log::LogNode& log_;
  std::optional<std::string> known_;  // The content, as of the current term.
  io::Timer timer_;
  std::unique_ptr<io::CoordinationSession> session_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_LEADERSHIP_ONLY_MEMBER_RECORD_H_
