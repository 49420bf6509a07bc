#include "core/log/node/acceptor_driver.h"

#include <memory>
#include <string>
#include <utility>

namespace quorate::log {

AcceptorDriver::AcceptorDriver(const LogOptions& options, LocalReplica& replica,
                               Applier& applier, PeerTable& peer_table,
                               Outbox& outbox, CatchUp& catch_up,
                               LeaderWatch& watch)
    : options_(options),
      replica_(replica),
      applier_(applier),
      peer_table_(peer_table),
      outbox_(outbox),
      catch_up_(catch_up),
      watch_(watch) {}

void AcceptorDriver::OnPromise(const MemberId& from, const Promise& promise) {
  Acceptor& acceptor = replica_.acceptor();
  const Ballot before = acceptor.promised();
  std::vector<Outgoing> answers;
  acceptor.OnPromise(from, promise, &answers);
  if (from != replica_.me() && before < acceptor.promised()) {
    watch_.OnPromisedOther();
  }
  SendAll(std::move(answers));
}

void AcceptorDriver::OnSlotQuery(const MemberId& from, const SlotQuery& query) {
  std::vector<Outgoing> answers;
  replica_.acceptor().OnSlotQuery(from, query, &answers);
  SendAll(std::move(answers));
}

void AcceptorDriver::OnWrite(const MemberId& from, Write* write) {
  const Ballot ballot = FromProto(write->ballot());
  if (write->has_previous_hash() && write->position() > 0) {
    replica_.LearnAccepted(write->position() - 1, ballot,
                           write->previous_hash());
    catch_up_.NoteCommit(write->position(), from);
  }
  for (const MemberEnd& acked : write->acked()) {
    if (acked.id() == from) peer_table_.history().OnVoted(from, acked.end());
    if (acked.id() != replica_.me()) {
      peer_table_.history().OnOthersVote(acked.id(), acked.end());
    }
  }
  applier_.MutateOnAccept(*write);
  std::vector<Outgoing> answers;
  replica_.OnWrite(from, write, applier_.Alone(), &answers);
  SendAll(std::move(answers));
}

void AcceptorDriver::OnLearned(const MemberId& from, const Learned& learned) {
  if (learned.has_entry()) {
    auto entry = std::make_shared<EntryProto>(learned.entry());
    std::string hash = EntryHash(*entry);
    if (hash != learned.hash()) return;
    replica_.Learn(learned.position(), std::move(entry), hash);
  } else {
    replica_.LearnAccepted(learned.position(), FromProto(learned.ballot()),
                           learned.hash());
  }
  catch_up_.NoteCommit(learned.position() + 1, from);
}

void AcceptorDriver::OnHeartbeat(const MemberId& from,
                                 const Heartbeat& heartbeat) {
  std::vector<Outgoing> answers;
  replica_.acceptor().OnHeartbeat(from, heartbeat, &answers);
  HeartbeatReply& reply = *answers.back().message.mutable_heartbeat_reply();
  reply.set_declared_quorum(options_.quorum);
  reply.set_address(options_.address.ToString());
  reply.set_stored_upto(replica_.StoredUpto());
  if (replica_.AppendsOnFullDisk()) reply.set_appends_on_full_disk(true);
  watch_.OnHeartbeat(from, heartbeat);
  applier_.NoteEpoch(heartbeat.epoch());
  replica_.acceptor().OnCommit(FromProto(heartbeat.ballot()), heartbeat.epoch(),
                               heartbeat.commit());
  catch_up_.NoteCommit(heartbeat.commit(), from);
  SendAll(std::move(answers));
}

void AcceptorDriver::SendAll(std::vector<Outgoing> answers) {
  for (Outgoing& answer : answers) outbox_.Send(std::move(answer));
}

}  // namespace quorate::log
