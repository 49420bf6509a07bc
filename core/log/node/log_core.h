// LogNode::Core connects the parts of a replica. It routes messages, ticks and
// completed disk operations to them, and holds no protocol state of its own.
//
// Each part refers only to parts that are declared before it, which therefore
// outlive it. It reaches a later part through a callback that Core supplies.
// The most common one is `settle`: a part calls it after an event that Core has
// not routed, such as its own timer, and Core then runs all work that the event
// has made possible.

#ifndef QUORATE_CORE_LOG_NODE_LOG_CORE_H_
#define QUORATE_CORE_LOG_NODE_LOG_CORE_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/log/log_node.h"
#include "core/log/node/acceptor_driver.h"
#include "core/log/node/admin_service.h"
#include "core/log/node/admission.h"
#include "core/log/node/append_queue.h"
#include "core/log/node/applier.h"
#include "core/log/node/bootstrap.h"
#include "core/log/node/catch_up.h"
#include "core/log/node/entry_reader.h"
#include "core/log/node/hello_sender.h"
#include "core/log/node/leader_heartbeats.h"
#include "core/log/node/leader_watch.h"
#include "core/log/node/leadership.h"
#include "core/log/node/local_replica.h"
#include "core/log/node/loss_watch.h"
#include "core/log/node/member_changes.h"
#include "core/log/node/outbox.h"
#include "core/log/node/peer_table.h"
#include "core/log/node/peers.h"
#include "core/log/node/proposer_driver.h"
#include "core/log/node/rivals.h"
#include "core/log/node/running_time.h"
#include "core/log/node/scrubber.h"
#include "core/log/node/status_reporter.h"
#include "core/log/node/voting_gate.h"
#include "core/log/paxos/types.h"
#include "io/clock.h"
#include "io/environment.h"
#include "io/random.h"

namespace quorate::log {

class LogNode::Core final : private Peers::Listener,
                            private LocalReplica::Listener {
 public:
  Core(io::Environment& environment, LogOptions options,
       LogNode::Listener* application);
  ~Core() override;

  // These implement the LogNode methods of the same names.
  void Start();
  void SetPeers(const std::vector<io::Endpoint>& addresses);
  void SetAuthenticator(wire::Authenticator* authenticator) {
    authenticator_ = authenticator;
  }
  void WatchMembers(OnMembers callback) { on_members_ = std::move(callback); }
  void WatchMajority(std::function<void(bool)> callback) {
    on_majority_ = std::move(callback);
  }
  bool CheckWitness(const witness::Changes& seen);
  wire::Handshake MyHandshake() const;

  // Returns to the usual tick. Every event that ends in Settle does that.
  void EndRest();

  // These parts implement the other methods of LogNode.
  Peers& peers() { return peers_; }
  EntryReader& reader() { return reader_; }
  Bootstrap& bootstrap() { return bootstrap_; }
  LeaderHeartbeats& heartbeats() { return heartbeats_; }
  MemberChanges& changes() { return changes_; }
  AppendQueue& appends() { return appends_; }
  Leadership& leadership() { return leadership_; }
  LossWatch& losses() { return losses_; }
  Rivals& rivals() { return rivals_; }
  const StatusReporter& reporter() const { return reporter_; }

 private:
  void OnPeerUp(const MemberId& member) override;
  void OnPeerDown(const MemberId& member, const io::Endpoint& address) override;
  void OnMessage(absl::string_view payload, MemberId* from) override;

  void OnWriteDurable(uint64_t number) override;
  void OnDiskSpaceChanged() override;
  void OnIdentitySaved() override;

  std::function<void()> SettleCallback();
  std::function<void(const absl::Status&)> StepDownCallback();

  void OnOpened(ReplicaState state);
  void Activate();
  void OnRecovered();
  void OnConfig(uint64_t position);
  void DialPeers();
  wire::Handshake DialingHandshake() const;
  void Tick();
  void CheckMajority();
  // Whether a tick has nothing to do until the next event.
  bool MayRest() const;

  void Receive(LogMessage* message);
  void Dispatch(LogMessage* message);
  void DispatchReply(const LogMessage& message);

  void Settle();
  void AnswerAppends();
  void ProposeQueued();

  io::Clock& clock_;
  const LogOptions options_;
  std::unique_ptr<io::Random> random_;
  const uint64_t boot_nonce_;
  wire::Authenticator* authenticator_ = nullptr;
  OnMembers on_members_;
  std::function<void(bool)> on_majority_;
  std::vector<io::Endpoint> addresses_;  // These exclude the replica's own.
  RunningTime running_time_{clock_, options_};

  // The parts are destroyed in reverse order: timers and pending callbacks
  // first, then the disk's work queues, and the links last.
  Peers peers_;
  LocalReplica replica_;
  Applier applier_;
  Outbox outbox_;
  PeerTable peer_table_;
  HelloSender hellos_;
  CatchUp catch_up_;
  EntryReader reader_;
  Scrubber scrubber_;
  Bootstrap bootstrap_;
  ProposerDriver proposer_;
  LeaderHeartbeats heartbeats_;
  MemberChanges changes_;
  AppendQueue appends_;
  LeaderWatch watch_;
  Leadership leadership_;
  LossWatch losses_;
  AcceptorDriver acceptor_driver_;
  VotingGate gate_;
  Rivals rivals_;
  Admission admission_;
  StatusReporter reporter_;
  AdminService admin_;

  bool settling_ = false;  // While this is set, Settle returns at once.
  int quiet_ticks_ = 0;    // The ticks since the last other event.
  bool resting_ = false;   // The next tick comes late.
  // The last time with links to a majority, and what on_majority_ was told.
  std::optional<io::Instant> last_majority_;
  bool has_majority_ = true;
  size_t member_count_ = 0;  // That of the latest configuration.
  io::Timer tick_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_LOG_CORE_H_
