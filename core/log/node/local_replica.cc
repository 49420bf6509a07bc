#include "core/log/node/local_replica.h"

#include <glog/logging.h>

#include <algorithm>
#include <memory>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/log/node/write_room.h"
#include "core/log/paxos/messages.h"
#include "io/descriptor_shortage.h"

namespace quorate::log {
namespace {

MemberId FreshId(const LogOptions& options, io::Random& random) {
  MemberId id = random.UuidBytes();
  if (Mutated(Bug::kWipedKeepsId)) {
    id = options.address.ToString();
    id.resize(kMemberIdBytes, '.');
  }
  return id;
}

Storage::Options StorageOptions(const LogOptions& options,
                                const MemberId& fresh_id, uint64_t boot_nonce,
                                io::WallTime now) {
  Storage::Options storage;
  storage.directory = options.directory;
  storage.fresh_id = fresh_id;
  storage.boot_nonce = boot_nonce;
  storage.segment_bytes = options.segment_bytes;
  storage.reserve_bytes = options.reserve_bytes;
  // The simulator's small segments thus fill bursts and tables too.
  storage.burst_bytes =
      std::min(storage.burst_bytes, options.segment_bytes / 16);
  storage.disk = options.disk;
  storage.now_seconds = now.time_since_epoch() / std::chrono::seconds(1);
  if (options.quorum == 0) storage.address = options.address.ToString();
  return storage;
}

}  // namespace

LocalReplica::LocalReplica(io::Environment& environment,
                           const LogOptions& options, io::Random& random,
                           uint64_t boot_nonce, Listener* listener)
    : environment_(environment),
      options_(options),
      boot_nonce_(boot_nonce),
      listener_(listener),
      persistence_(environment,
                   StorageOptions(options, FreshId(options, random), boot_nonce,
                                  environment.clock().WallNow()),
                   this) {}

void LocalReplica::Open(std::function<void(ReplicaState)> done) {
  persistence_.Open(
      [this, done = std::move(done)](absl::StatusOr<ReplicaState> state) {
        if (state.ok()) return done(*std::move(state));
        const bool disk = absl::IsUnavailable(state.status());
        Fail(disk ? io::kExitDiskFailure : io::kExitFailure, state.status());
      });
}

void LocalReplica::Restore(ReplicaState state) {
  acceptor_.emplace(me(), std::move(state));
  acceptor_->set_max_pending_bytes(max_entry_bytes());
  // The identifiers of these votes, twice 56 bytes each, must fit into the
  // eighth of a segment that is reserved for them. Otherwise the journal could
  // not switch segments.
  acceptor_->set_max_votes_ahead(options_.segment_bytes / 2048);
}

void LocalReplica::ReportOpened() {
  ObserveOpened();
  damaged_found_ = acceptor_->damaged();
  LOG(INFO) << "replica " << ShortId(me()) << " of "
            << (identity().cluster_id().empty()
                    ? "no cluster yet"
                    : "cluster " + ShortId(identity().cluster_id()))
            << ", incarnation " << identity().incarnation() << ", "
            << acceptor_->learned_upto() << " positions learned";
  if (quarantined()) {
    LOG(WARNING) << "this replica does not vote: " << identity().reason();
  }
  if (const uint64_t damaged = acceptor_->damaged(); damaged > 0) {
    LOG(WARNING) << damaged << " records of the log in " << options_.directory
                 << " are damaged; they will be fetched from other members";
  }
}

// The previous run may have ended before it reported its last durable writes.
// Learned entries are reported when they are applied, and a vote that may not
// be the latest is left out.
void LocalReplica::ObserveOpened() {
  LogObserver* const observer = options_.observer;
  if (observer == nullptr) return;
  observer->OnOpened(me());
  if (quarantined()) observer->OnQuarantined(identity().reason());
  const Ballot& promised = acceptor_->promised();
  if (promised.round > 0) {
    observer->OnPromised(promised.round, promised.member);
  }
  for (const auto& [position, slot] : acceptor_->Unsettled()) {
    if (acceptor_->Describe(position).state() != SlotProto::ACCEPTED) continue;
    observer->OnVoted(position, slot.ballot.round, slot.ballot.member,
                      slot.hash);
  }
}

void LocalReplica::SaveIdentity(SuperblockProto identity,
                                std::function<void()> done) {
  ready_ = false;
  persistence_.SetIdentity(std::move(identity), [this, done = std::move(done)] {
    ready_ = true;
    done();
    listener_->OnIdentitySaved();
  });
}

void LocalReplica::SaveLostVotesBound() {
  const uint64_t lost_votes_below = identity().lost_votes_below();
  if (lost_votes_below <= acceptor_->settled() ||
      lost_votes_below <= acceptor_->lost_votes_below()) {
    return;
  }
  SuperblockProto identity = this->identity();
  identity.set_lost_votes_below(acceptor_->lost_votes_below());
  SaveIdentity(std::move(identity), [] {});
}

void LocalReplica::ForgetFormerAddressOfMember(const Config& config) {
  const auto is_there = [this](const Member& member) {
    return member.id() != me() &&
           member.address() == identity().former_address();
  };
  if (!identity().has_former_address() || disk().disk_full() ||
      std::ranges::none_of(config.members(), is_there))
    return;
  SuperblockProto identity = this->identity();
  identity.clear_former_address();
  SaveIdentity(std::move(identity), [] {});
}

void LocalReplica::NoteGeneration(uint32_t generation) {
  newest_generation_ = std::max(newest_generation_, generation);
}

std::string LocalReplica::OutdatedReason() const {
  return absl::StrCat("this replica is of generation ", identity().generation(),
                      " of its log, and generation ", newest_generation_,
                      " has taken its place; if that is a mistake, stop the "
                      "other one and restart this replica");
}

void LocalReplica::Flush(PeerHistory& history) {
  if (acceptor_->writes() == flushed_write_ ||
      !persistence_.CanWrite(acceptor_->next_write(),
                             acceptor_->pending_bytes())) {
    return;
  }
  flushed_write_ = acceptor_->writes();
  DurableWrite write = acceptor_->TakeWrite();
  // The peer history shares the write, so on disk it lags by one vote at most.
  if (persistence_.CanNote()) write.seen = history.TakeChanged();
  persistence_.Write(std::move(write));
}

void LocalReplica::Learn(uint64_t position, Entry entry,
                         const std::string& hash) {
  CheckAgreement(acceptor_->OnLearned(position, std::move(entry), hash));
}

void LocalReplica::LearnAccepted(uint64_t position, const Ballot& ballot,
                                 const std::string& hash) {
  CheckAgreement(acceptor_->OnChosen(position, ballot, hash));
}

// Every replica derives the same entry from its identity. It does so at each
// start, because a crash may have come before the entry was stored.
void LocalReplica::LearnGenesis() {
  if (acceptor_->base() > 0) return;
  auto genesis = std::make_shared<EntryProto>();
  genesis->set_type(CONFIG);
  genesis->add_payload(identity().members().SerializeAsString());
  std::string hash = EntryHash(*genesis);
  Learn(0, std::move(genesis), hash);
}

// On a full disk the record may only be waiting for space.
void LocalReplica::NoteDamaged(uint64_t position) {
  if (persistence_.disk_full()) return;
  ++damaged_found_;
  acceptor_->OnDamaged(position);
}

void LocalReplica::Truncate(Base base) {
  acceptor_->AdoptBase(base.position());
  persistence_.Truncate(std::move(base));
}

uint64_t LocalReplica::StoredUpto() const {
  return std::min(acceptor_->learned_upto(), persistence_.stored_upto());
}

void LocalReplica::OnDurable(const DurableWrite& write) {
  if (LogObserver* observer = options_.observer; observer != nullptr) {
    if (write.promised) {
      observer->OnPromised(write.promised->round, write.promised->member);
    }
    const auto report = [observer](const auto& votes) {
      for (const auto& [position, slot] : votes) {
        observer->OnVoted(position, slot.ballot.round, slot.ballot.member,
                          slot.hash);
      }
    };
    report(write.superseded);
    report(write.accepted);
  }
  listener_->OnWriteDurable(write.number);
}

void LocalReplica::OnDiskFailed(const absl::Status& status) {
  Fail(io::IsDescriptorShortage(status) ? io::kExitFailure
                                        : io::kExitDiskFailure,
       status);
}

void LocalReplica::OnDiskFull(bool full) {
  if (!acceptor_) return;  // Open is waiting for space.
  acceptor_->set_disk_full(full);
  listener_->OnDiskSpaceChanged();
}

// A leader repeats a Write only while it lacks a quorum. Refusing the first one
// therefore saves the journal's room for as long as the other members suffice.
void LocalReplica::OnWrite(const MemberId& from, Write* write, bool is_alone,
                           std::vector<Outgoing>* answers) {
  const bool is_repeated =
      std::exchange(last_asked_, write->position()) == write->position();
  const bool is_full = acceptor_->disk_full();
  // The room is unknown during a write, so the leader must ask again. A vote
  // that did not fit would hold back every later answer.
  if (is_full && options_.appends_on_full_disk &&
      (is_alone || (is_repeated && !persistence_.busy()))) {
    const bool fits =
        acceptor_->pending_bytes() + write->entry().ByteSizeLong() <=
        persistence_.free_bytes();
    if (!fits) last_unfit_ = write->position();
    acceptor_->set_disk_full(!fits);
  }
  acceptor_->OnWrite(from, write, answers);
  acceptor_->set_disk_full(is_full);
}

bool LocalReplica::AppendsOnFullDisk() const {
  return options_.appends_on_full_disk && persistence_.disk_full() &&
         persistence_.free_bytes() >
             acceptor_->pending_bytes() + LeastUsableReserve(options_) &&
         acceptor_->learned_upto() > last_unfit_;
}

Entry LocalReplica::WaitingEntry(uint64_t position) const {
  if (!options_.appends_on_full_disk || !persistence_.disk_full())
    return nullptr;
  const auto found = std::ranges::find(persistence_.absorbed(), position,
                                       &LearnedEntry::position);
  return found == persistence_.absorbed().end() ? nullptr : found->entry;
}

std::map<uint64_t, Slot> LocalReplica::Unsettled() {
  return acceptor_->Unsettled();
}

uint64_t LocalReplica::SettledUpto() { return acceptor_->settled(); }

// Two values at one position mean that the protocol was violated somewhere, and
// that nothing this process does from now on can be trusted.
void LocalReplica::CheckAgreement(const absl::Status& learned) {
  if (!learned.ok()) Fail(io::kExitFailure, learned);
}

void LocalReplica::Fail(int code, const absl::Status& status) {
  failed_ = true;
  environment_.Exit(code, absl::StrCat("replicated log in ", options_.directory,
                                       ": ", status.message()));
}

}  // namespace quorate::log
