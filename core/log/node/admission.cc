#include "core/log/node/admission.h"

#include <glog/logging.h>

#include <utility>

#include "core/log/paxos/messages.h"

namespace quorate::log {

Admission::Admission(const LogOptions& options, const LocalReplica& replica,
                     const Applier& applier, PeerTable& peer_table,
                     Outbox& outbox, HelloSender& hellos, CatchUp& catch_up,
                     VotingGate& gate)
    : options_(options),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      outbox_(outbox),
      hellos_(hellos),
      catch_up_(catch_up),
      gate_(gate) {}

bool Admission::RejectOtherGeneration(const LogMessage& message) {
  // The generation of another log, or of an empty replica, means nothing here.
  if (!replica_.active() || message.cluster_id() != replica_.cluster_id() ||
      message.generation() == replica_.identity().generation()) {
    return false;
  }
  ++foreign_messages_;
  gate_.OnOtherGeneration(message.generation());
  if (!message.has_hello()) return true;
  LOG_EVERY_N(WARNING, 100)
      << "replica " << ShortId(message.from()) << " at "
      << message.hello().address() << " belongs to generation "
      << message.generation() << " of this log, this one to generation "
      << replica_.identity().generation()
      << "; stop the replicas of the lower generation";
  return true;
}

void Admission::OnHello(const LogMessage& message) {
  const Hello& hello = message.hello();
  const MemberId& from = message.from();
  const bool known = message.cluster_id() == replica_.cluster_id();
  if (!known && !message.cluster_id().empty()) {
    ++foreign_messages_;
    LOG_EVERY_N(WARNING, 100)
        << "replica " << ShortId(from) << " at " << hello.address()
        << " belongs to another cluster (" << ShortId(message.cluster_id())
        << "); this one is " << ShortId(replica_.cluster_id());
    return;
  }
  if (!applier_.Votes(from) && hello.join_token() != options_.join_token) {
    LOG_EVERY_N(WARNING, 100)
        << "replica " << ShortId(from) << " at " << hello.address()
        << " wants to join without the token of this log";
    return AnswerHello(from, /*refused=*/true);
  }
  if (!known) return hellos_.Send();
  const bool admitted = AdmitSender(message);
  peer_table_.NoteHello(from, hello, admitted);
  if (admitted) AnswerHello(from, /*refused=*/false);
}

bool Admission::Admit(const LogMessage& message) {
  if (!replica_.active() || message.cluster_id() != replica_.cluster_id()) {
    if (replica_.active() && !message.cluster_id().empty()) ++foreign_messages_;
    return false;
  }
  return message.from() != replica_.me() && AdmitSender(message);
}

// Whether the message comes from the latest incarnation of its sender, and only
// one process uses that incarnation.
bool Admission::AdmitSender(const LogMessage& message) {
  switch (peer_table_.history().OnHeader(message.from(), message.incarnation(),
                                         message.boot_nonce())) {
    case PeerHistory::Verdict::kAccept:
      break;
    // A HelloReply is never answered: the peer may consider this replica stale
    // too, and the exchange would not end.
    case PeerHistory::Verdict::kOlderIncarnation:
      if (!message.has_hello_reply()) {
        NotifyEachCopy(message.from(), /*cloned=*/false);
      }
      return false;
    case PeerHistory::Verdict::kCloned:
      if (!message.has_hello_reply()) {
        NotifyEachCopy(message.from(), /*cloned=*/true);
      }
      return false;
  }
  peer_table_.NoteMessage(message.from(), message.learned_upto());
  // AcceptorDriver notes the commit of these messages after it has learned from
  // them. Noting it here would fetch an entry that this replica already holds.
  const bool announces_entry =
      message.write().has_previous_hash() || message.has_learned();
  if (!announces_entry) {
    catch_up_.NoteCommit(message.learned_upto(), message.from());
  }
  return true;
}

HelloReply Admission::HelloReplyFor(const MemberId& id) const {
  HelloReply reply;
  if (auto seen = peer_table_.history().SeenOf(id)) {
    *reply.mutable_seen() = *seen;
  }
  *reply.mutable_genesis() = replica_.identity().members();
  return reply;
}

void Admission::AnswerHello(const MemberId& to, bool refused) {
  Outgoing answer{to, {}, 0};
  HelloReply& reply = *answer.message.mutable_hello_reply();
  reply = HelloReplyFor(to);
  if (refused) reply.set_refused(true);
  outbox_.Send(std::move(answer));
}

// The reply goes over every link to a process with this id, because any of them
// may be the copy that has to receive it.
void Admission::NotifyEachCopy(const MemberId& id, bool cloned) {
  LogMessage answer;
  HelloReply& reply = *answer.mutable_hello_reply();
  reply = HelloReplyFor(id);
  if (cloned) reply.set_cloned(true);
  outbox_.SendOverEachLink(id, std::move(answer));
}

}  // namespace quorate::log
