#include "core/log/node/log_core.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutation.h"
#include "core/log/node/tick.h"
#include "core/log/paxos/messages.h"

namespace quorate::log {
namespace {

// The only member of a log has nobody to send heartbeats to or to watch. After
// this many ticks without an event, it ticks slowly until the next one.
constexpr int kTicksBeforeRest = 25;
constexpr io::Duration kRestingTick = std::chrono::seconds(5);
// Longer than a broken link takes to be dialed again.
constexpr io::Duration kMajorityLostAfter = std::chrono::seconds(2);

}  // namespace

LogNode::Core::Core(io::Environment& environment, LogOptions options,
                    LogNode::Listener* application)
    : clock_(environment.clock()),
      options_(std::move(options)),
      random_(environment.random().Split("log")),
      boot_nonce_(random_->Next()),
      peers_(
          environment, [this] { return DialingHandshake(); }, this),
      replica_(environment, options_, *random_, boot_nonce_, this),
      applier_(
          options_, application, replica_,
          [this](uint64_t position) { OnConfig(position); },
          /*on_base=*/[this] { proposer_.OnApplied(); }, SettleCallback()),
      outbox_(options_, peers_, replica_, applier_),
      peer_table_(clock_),
      hellos_(clock_, options_, replica_, applier_, outbox_,
              [this] { return rivals_.OwnStanding(); }),
      catch_up_(clock_, replica_, applier_, peer_table_, outbox_, hellos_),
      reader_(replica_, applier_, outbox_, SettleCallback()),
      scrubber_(clock_, options_, replica_, applier_, SettleCallback()),
      bootstrap_(clock_, options_, replica_, applier_, hellos_,
                 /*on_genesis=*/[this] { Activate(); }),
      proposer_(
          clock_, options_, replica_, applier_, outbox_, catch_up_,
          [this](const MemberId& id) { changes_.OnPromised(id); },
          StepDownCallback()),
      heartbeats_(clock_, running_time_, options_, replica_, applier_, outbox_,
                  proposer_, StepDownCallback()),
      changes_(clock_, options_, replica_, applier_, proposer_,
               StepDownCallback(), SettleCallback()),
      appends_(clock_, options_, replica_, applier_, proposer_,
               SettleCallback()),
      watch_(
          clock_, running_time_, options_, application, replica_, applier_,
          outbox_, proposer_, [this] { leadership_.Campaign(); },
          SettleCallback()),
      leadership_(clock_, options_, *random_, application, replica_, applier_,
                  peer_table_, outbox_, proposer_, heartbeats_, changes_,
                  appends_, watch_, SettleCallback()),
      losses_(replica_, applier_, proposer_, appends_, leadership_),
      acceptor_driver_(options_, replica_, applier_, peer_table_, outbox_,
                       catch_up_, watch_),
      gate_(clock_, options_, application, replica_, applier_, leadership_,
            SettleCallback()),
      rivals_(clock_, options_, replica_, applier_, peer_table_, hellos_,
              proposer_, losses_, gate_),
      admission_(options_, replica_, applier_, peer_table_, outbox_, hellos_,
                 catch_up_, gate_),
      reporter_(clock_, options_, peers_, replica_, applier_, peer_table_,
                catch_up_, bootstrap_, proposer_, changes_, appends_, watch_,
                gate_, rivals_, admission_),
      admin_(options_, outbox_, bootstrap_, proposer_, changes_, appends_,
             watch_, losses_, rivals_, reporter_) {}

LogNode::Core::~Core() = default;

std::function<void()> LogNode::Core::SettleCallback() {
  return [this] { Settle(); };
}

std::function<void(const absl::Status&)> LogNode::Core::StepDownCallback() {
  return [this](const absl::Status& reason) { leadership_.StepDown(reason); };
}

wire::Handshake LogNode::Core::MyHandshake() const {
  return {.purpose = wire::Purpose::kLog,
          .versions = options_.protocol,
          .cluster_id = replica_.cluster_id(),
          .node_id = replica_.me(),
          .address = options_.address,
          .authenticator = authenticator_};
}

bool LogNode::Core::CheckWitness(const witness::Changes& seen) {
  if (losses_.CheckWitness(seen)) return true;
  Settle();
  return false;
}

// Links between two clusters are refused, unless one side names none.
wire::Handshake LogNode::Core::DialingHandshake() const {
  wire::Handshake handshake = MyHandshake();
  if (rivals_.ExpectsMore()) handshake.cluster_id.clear();
  return handshake;
}

void LogNode::Core::SetPeers(const std::vector<io::Endpoint>& addresses) {
  addresses_ = addresses;
  addresses_.erase(
      std::remove(addresses_.begin(), addresses_.end(), options_.address),
      addresses_.end());
  bootstrap_.SetHasPeers(!addresses_.empty());
  if (!addresses_.empty()) EndRest();
  // A link needs the member id, which is not known before the disk is open.
  if (applier_.recovered()) DialPeers();
}

// Without a declared quorum, the given addresses serve only to find the log.
// Their hosts may have left since.
void LogNode::Core::DialPeers() {
  if (options_.quorum > 0 || !replica_.active() ||
      Mutated(NamedBug("log.recorded_members_not_dialed"))) {
    return peers_.SetAddresses(addresses_);
  }
  std::vector<io::Endpoint> addresses;
  bool needs_given = !applier_.Votes(replica_.me());
  for (const Member& member : applier_.config().members()) {
    const auto address = io::ParseEndpoint(member.address());
    if (member.id() == replica_.me()) {
      // If this replica has moved, the others may have moved with it.
      needs_given |= address.ok() && *address != options_.address;
      continue;
    }
    needs_given |= !address.ok();
    if (address.ok() && *address != options_.address) {
      addresses.push_back(*address);
    }
  }
  // An only member that has moved may be a copy, whose original still runs.
  if (const auto former = io::ParseEndpoint(rivals_.FormerAddress());
      former.ok()) {
    peers_.set_former_address(*former);
    addresses.push_back(*former);
  }
  if (needs_given) {
    addresses.insert(addresses.end(), addresses_.begin(), addresses_.end());
  }
  peers_.SetAddresses(addresses);
}

// Startup.

void LogNode::Core::Start() {
  replica_.Open([this](ReplicaState state) { OnOpened(std::move(state)); });
}

void LogNode::Core::OnOpened(ReplicaState state) {
  peer_table_.Open(replica_.me(), state.seen);
  replica_.Restore(std::move(state));
  applier_.Open();
  replica_.ReportOpened();
  if (!replica_.identity().cluster_id().empty()) {
    Activate();
  } else {
    bootstrap_.Start(!addresses_.empty());
  }
  replica_.MarkReady();
  bootstrap_.AnswerRecord();
  Settle();
  if (applier_.Drained()) OnRecovered();
}

// The durable identity names a cluster, either since an earlier run or because
// the replica has just formed or joined one.
void LogNode::Core::Activate() {
  replica_.Activate();
  applier_.Activate();
  gate_.Activate(!addresses_.empty() ||
                 (options_.quorum == 0 && !options_.auto_initialize));
  peer_table_.history().OnConfig(applier_.members());
  member_count_ = applier_.members().size();
  watch_.Activate(*random_);
  gate_.Update();
  replica_.LearnGenesis();
}

// Everything that the disk held has been applied, so the replica may dial its
// peers and campaign.
void LogNode::Core::OnRecovered() {
  if (applier_.recovered()) return;
  applier_.MarkRecovered();
  if (applier_.Alone() && (options_.quorum > 1 || !addresses_.empty() ||
                           !rivals_.FormerAddress().empty())) {
    gate_.AwaitRivals(/*dials_none=*/false);
  } else if (options_.quorum == 0 &&
             rivals_.OwnStanding().unused_generation()) {
    // The founder's list names no other host, but theirs name it.
    gate_.AwaitRivals(/*dials_none=*/true);
  }
  if (options_.quorum == 0 && applier_.Alone()) gate_.AwaitSuccessor();
  // The links that were accepted meanwhile have had no standing.
  if (replica_.ready() && replica_.active()) hellos_.Send();
  DialPeers();
  Tick();
  if (leadership_.elect_pending()) leadership_.Campaign();
  Settle();
}

// Events from the disk, the log and the clock.

void LogNode::Core::OnWriteDurable(uint64_t number) {
  outbox_.OnWriteDurable(number);
  Settle();
}

void LogNode::Core::OnDiskSpaceChanged() { Settle(); }

void LogNode::Core::OnIdentitySaved() {
  // During the write the handshake may have ended, or Elect may have been
  // called.
  gate_.Update();
  if (leadership_.elect_pending() && replica_.ready() && replica_.active()) {
    leadership_.Campaign();
  }
  Settle();
}

void LogNode::Core::OnConfig(uint64_t position) {
  const std::vector<MemberId> members = applier_.members();
  gate_.OnConfig(members);
  peer_table_.history().OnConfig(members);
  watch_.OnConfig(members);
  heartbeats_.OnConfig(members);
  if (on_members_ && proposer_.leading()) {
    const auto describe = [](std::string* out, const Member& member) {
      absl::StrAppend(out, absl::BytesToHexString(member.id()), "@",
                      member.address());
    };
    on_members_(absl::StrJoin(applier_.config().members(), " ", describe),
                applier_.config().reason());
  }
  // Only an operator grows or shrinks a log.
  if (std::exchange(member_count_, members.size()) != members.size() &&
      proposer_.leading())
    appends_.MarkChange(
        absl::StrCat("the log got ", members.size(), " members"));
  changes_.OnConfig(position);
}

void LogNode::Core::Tick() {
  tick_ = clock_.RunAfter(TickInterval(options_), [this] { Tick(); });
  resting_ = false;
  const int quiet_ticks = std::min(quiet_ticks_ + 1, kTicksBeforeRest);
  running_time_.OnTick();
  if (!replica_.ready()) return;
  rivals_.OnTick();
  if (!replica_.ready()) return;
  const io::Instant now = clock_.Now();
  if (bootstrap_.forming() || !gate_.handshake().Missing().empty() ||
      !applier_.Votes(replica_.me()) || !replica_.acceptor().voting()) {
    hellos_.SendIfDue();
  }
  if (bootstrap_.forming()) return bootstrap_.OnTick(now);
  // OnConfig cannot do this, because it may run in the callback of a link.
  if (options_.quorum == 0) DialPeers();
  if (authenticator_ != nullptr)
    peers_.CloseRevokedLinks(*authenticator_, applier_.config());
  if (proposer_.RetryIfDue(now)) leadership_.AbandonStalledElection();
  heartbeats_.OnTick();
  // The silent member that would be replaced may have the missing changes.
  if (applier_.missing().empty()) changes_.OnTick(now);
  watch_.CheckLeader();
  CheckMajority();
  if (peer_table_.history().changed()) replica_.acceptor().RequestWrite();
  replica_.SaveLostVotesBound();
  if (replica_.ready()) replica_.ForgetFormerAddressOfMember(applier_.config());
  if (!replica_.ready()) return;
  catch_up_.Repair();
  scrubber_.OnTick();
  catch_up_.FetchMissing();
  Settle();
  if (replica_.ready() && !replica_.failed()) applier_.StoreConfig();
  quiet_ticks_ = quiet_ticks;
  resting_ = MayRest();
  if (resting_) tick_ = clock_.RunAfter(kRestingTick, [this] { Tick(); });
}

void LogNode::Core::CheckMajority() {
  if (!on_majority_ || !replica_.active()) return;
  const io::Instant now = running_time_.Now();
  // A link that is cut closes only once something has been sent on it.
  if (applier_.config().members_size() > 1 &&
      std::ranges::all_of(applier_.members(), [this](const MemberId& id) {
        return id == replica_.me() || peer_table_.IsSilent(id);
      }))
    hellos_.SendIfDue();
  if (!last_majority_ || reporter_.ReachesMajority()) last_majority_ = now;
  const bool has_majority = now - *last_majority_ < kMajorityLostAfter;
  if (std::exchange(has_majority_, has_majority) != has_majority)
    on_majority_(has_majority);
}

bool LogNode::Core::MayRest() const {
  return quiet_ticks_ == kTicksBeforeRest && !rivals_.HasDispute() &&
         addresses_.empty() && replica_.ready() && !replica_.failed() &&
         !replica_.disk().disk_full() && proposer_.CanPropose() &&
         applier_.config().members_size() == 1 && !changes_.changing();
}

void LogNode::Core::EndRest() {
  quiet_ticks_ = 0;
  if (!std::exchange(resting_, false)) return;
  tick_ = clock_.RunAfter(TickInterval(options_), [this] { Tick(); });
}

// Events from the network.

void LogNode::Core::OnPeerUp(const MemberId& member) {
  if (replica_.ready()) hellos_.Send();
  heartbeats_.OnPeerUp(member);
}

void LogNode::Core::OnPeerDown(const MemberId& member,
                               const io::Endpoint& address) {
  watch_.OnPeerDown(member, address);
}

void LogNode::Core::OnMessage(absl::string_view payload, MemberId* from) {
  if (!replica_.ready() || replica_.failed()) return;
  LogMessage message;
  if (!ParseMessage(payload, &message)) {
    LOG(WARNING) << "dropping a malformed log message";
    return;
  }
  *from = message.from();
  Receive(&message);
  Settle();
}

void LogNode::Core::Receive(LogMessage* message) {
  // A tool belongs to no cluster, so its requests bypass admission.
  if (message->has_admin_request()) {
    if (replica_.active() && message->cluster_id().empty() &&
        message->generation() > replica_.identity().generation()) {
      gate_.OnOtherGeneration(message->generation());
    }
    return admin_.OnRequest(message->from(), message->mutable_admin_request());
  }
  if (!message->to().empty() && message->to() != replica_.me()) return;
  if (!rivals_.Screen(*message)) return;
  if (admission_.RejectOtherGeneration(*message)) return;
  if (message->has_hello()) {
    if (bootstrap_.forming()) return bootstrap_.OnHello(*message);
    return admission_.OnHello(*message);
  }
  if (admission_.Admit(*message)) Dispatch(message);
}

// Routes a message that was admitted, or that this replica sent to itself.
void LogNode::Core::Dispatch(LogMessage* message) {
  const MemberId& from = message->from();
  switch (message->kind_case()) {
    case LogMessage::kPromise:
      return acceptor_driver_.OnPromise(from, message->promise());
    case LogMessage::kSlotQuery:
      return acceptor_driver_.OnSlotQuery(from, message->slot_query());
    case LogMessage::kWrite:
      return acceptor_driver_.OnWrite(from, message->mutable_write());
    case LogMessage::kLearned:
      return acceptor_driver_.OnLearned(from, message->learned());
    case LogMessage::kHeartbeat:
      return acceptor_driver_.OnHeartbeat(from, message->heartbeat());
    case LogMessage::kFetch:
      return reader_.OnFetch(from, message->fetch());
    case LogMessage::kFetchReply:
      return catch_up_.OnFetchReply(message->mutable_fetch_reply());
    case LogMessage::kHelloReply:
      return gate_.OnHelloReply(*message);
    case LogMessage::kPreVote:
      return watch_.OnPreVote(*message);
    case LogMessage::kTransfer:
      return watch_.OnTransfer(message->transfer());
    default:
      return DispatchReply(*message);
  }
}

// Routes a reply to a request that this replica sent as candidate or leader.
void LogNode::Core::DispatchReply(const LogMessage& message) {
  const MemberId& from = message.from();
  switch (message.kind_case()) {
    case LogMessage::kPromiseReply:
      peer_table_.history().OnPromised(
          from, FromProto(message.promise_reply().promised()));
      return proposer_.OnPromiseReply(from, message.promise_reply());
    case LogMessage::kSlotReply:
      return proposer_.OnSlotReply(from, message.slot_reply());
    case LogMessage::kWriteReply:
      if (message.write_reply().result() == OK) {
        peer_table_.history().OnVoted(from,
                                      message.write_reply().position() + 1);
      }
      return proposer_.OnWriteReply(from, message.write_reply());
    case LogMessage::kHeartbeatReply:
      peer_table_.NoteHeartbeatReply(from, message.heartbeat_reply());
      // A learner counts only after its Hello has shown the join token.
      if (peer_table_.AwaitsHello(from) && !applier_.Votes(from)) return;
      if (proposer_.leading()) changes_.OnHeartbeatReply(message);
      proposer_.OnHeartbeatReply(from, message.heartbeat_reply());
      if (!heartbeats_.IsCurrent(message.heartbeat_reply())) return;
      return heartbeats_.OnReply(from, message.heartbeat_reply());
    case LogMessage::kPreVoteReply:
      return watch_.OnPreVoteReply(from, message.pre_vote_reply());
    default:
      return;
  }
}

// The work that follows every event.

// Runs until every part waits for the disk, the network or a timer.
void LogNode::Core::Settle() {
  EndRest();
  if (settling_ || replica_.failed() || !replica_.ready()) return;
  settling_ = true;
  while (!replica_.failed() && replica_.ready()) {
    if (outbox_.has_local()) {
      LogMessage message = outbox_.TakeLocal();
      Dispatch(&message);
      continue;
    }
    if (!applier_.Advance()) break;
    changes_.OnApplied();
    proposer_.OnApplied();
  }
  settling_ = false;
  if (replica_.failed() || !replica_.ready()) return;
  replica_.acceptor().CheckInvariants();
  if (proposer_.running()) proposer_.machine().CheckInvariants();
  if (!applier_.recovered() && applier_.Drained()) return OnRecovered();
  leadership_.StepDownIfSuperseded();
  leadership_.BeginTermIfElected();
  losses_.Publish();
  AnswerAppends();
  ProposeQueued();
  replica_.Flush(peer_table_.history());
  watch_.NotifyApplication();
  gate_.NotifyApplication();
}

// An append is answered after OnCommitted, so its caller finds it applied.
void LogNode::Core::AnswerAppends() {
  const std::optional<uint64_t> position = proposer_.TakeApplied();
  if (!position) return;
  std::vector<OnAppended> answered = appends_.CompleteBatch();
  // Appends that the callbacks make must all join the next batch.
  settling_ = true;
  for (OnAppended& done : answered) done(*position);
  settling_ = false;
}

// The entries of a membership change go before the application's.
void LogNode::Core::ProposeQueued() {
  if (proposer_.RaiseIfOutbid()) return Settle();
  while (proposer_.CanPropose() && !rivals_.holds_appends() &&
         (changes_.has_entry() || appends_.queued() > 0)) {
    if (changes_.has_entry()) {
      changes_.ProposeEntry();
    } else if (gate_.awaits_successor() && appends_.begins_with_change()) {
      return;
    } else {
      appends_.ProposeBatch();
    }
    Settle();
  }
}

}  // namespace quorate::log
