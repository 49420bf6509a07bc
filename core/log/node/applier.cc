#include "core/log/node/applier.h"

#include <glog/logging.h>

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/mutation.h"
#include "core/log/paxos/missing_changes.h"
#include "core/log/paxos/usage.h"

namespace quorate::log {
namespace {

constexpr size_t kMaxTerms = 1000;

// `known` has all entries of one type from its first one up to `applied`.
// Returns whether another replica errs in saying that its latest such entry
// below `upto` is at `latest`.
template <typename Entries>
bool RefutesLatest(const Entries& known, uint64_t applied, uint64_t latest,
                   uint64_t upto) {
  if (known.empty() || latest >= upto || latest >= applied) return false;
  const auto next = known.upper_bound(latest);
  if (next != known.end() && next->first < std::min(upto, applied)) return true;
  return next != known.begin() && std::prev(next)->first != latest;
}

}  // namespace

Applier::Applier(const LogOptions& options, LogNode::Listener* application,
                 LocalReplica& replica, std::function<void(uint64_t)> on_config,
                 std::function<void()> on_base, std::function<void()> settle)
    : options_(options),
      application_(application),
      replica_(replica),
      on_config_(std::move(on_config)),
      on_base_(std::move(on_base)),
      settle_(std::move(settle)) {}

void Applier::Activate() {
  if (replica_.identity().has_base()) {
    configs_[replica_.identity().base().config_position()] =
        replica_.identity().base().config();
  } else {
    configs_[0] = replica_.identity().members();
  }
}

bool Applier::Advance() {
  StoreLearned();
  const uint64_t before = applied_;
  while (applied_ < WholeUpto() && !replica_.failed()) {
    auto fresh = fresh_.find(applied_);
    if (fresh == fresh_.end()) {
      ReadAhead();
      break;
    }
    const Entry entry = std::move(fresh->second);
    fresh_.erase(fresh_.begin(), std::next(fresh));
    ApplyEntry(applied_, *entry);
  }
  return applied_ != before;
}

void Applier::StoreLearned() {
  std::vector<LearnedEntry> learned = replica_.acceptor().TakeLearned();
  for (const LearnedEntry& entry : learned) {
    if (entry.position >= applied_) fresh_[entry.position] = entry.entry;
  }
  replica_.Store(std::move(learned));
}

// The next entries are only on disk: an earlier run learned them, or they
// follow an entry that had to be repaired.
void Applier::ReadAhead() {
  if (std::exchange(reading_, true)) return;
  const uint64_t position = applied_;
  uint64_t end = WholeUpto();
  if (auto next = fresh_.upper_bound(position); next != fresh_.end()) {
    end = std::min(end, next->first);
  }
  replica_.Read(position, end, kMaxReadBytes,
                [this, position](Storage::ReadResult read) {
                  reading_ = false;
                  uint64_t at = position;
                  for (Entry& entry : read.entries) {
                    if (at >= applied_) fresh_[at] = std::move(entry);
                    ++at;
                  }
                  if (read.damaged && replica_.disk().disk_full()) {
                    // The read is repeated when the disk has space again.
                    if (read.entries.empty()) return;
                  } else if (read.damaged) {
                    replica_.NoteDamaged(at);
                  }
                  settle_();
                });
}

void Applier::ApplyEntry(uint64_t position, const EntryProto& entry) {
  applied_ = position + 1;
  if (options_.observer != nullptr) {
    options_.observer->OnLearned(position, entry.SerializeAsString());
  }
  if (entry.type() != APPEND) {
    RecordUsage(position, entry, usage_);
    missing_ = MissingChanges(usage_, replica_.identity().generation());
  }
  switch (entry.type()) {
    case NOOP:
      break;
    case APPEND:
      for (const std::string& payload : entry.payload()) {
        application_->OnCommitted(position, payload);
      }
      break;
    case TRUNCATE:
      ApplyTruncation(position, entry);
      break;
    case CONFIG:
      ApplyConfig(position, entry);
      break;
    case LEADER: {
      epoch_ = position;
      terms_[position] = Crc32c(entry.payload(1));
      if (terms_.size() > kMaxTerms) terms_.erase(terms_.begin());
      BallotProto ballot;
      CHECK(ballot.ParseFromString(entry.payload(1)));
      replica_.acceptor().OnLeader(position, FromProto(ballot));
      break;
    }
  }
}

void Applier::ApplyConfig(uint64_t position, const EntryProto& entry) {
  Config config;
  CHECK(config.ParseFromString(entry.payload(0)));
  configs_[position] = std::move(config);
  OnConfigInForce(position);
}

void Applier::OnConfigInForce(uint64_t position) {
  const std::vector<MemberId> members = MembersOf(config());
  if (options_.observer != nullptr) {
    options_.observer->OnConfig(position + 1, members);
  }
  if (position > 0) {
    LOG(INFO) << "from position " << position + 1 << " on the log has "
              << members.size() << " members; this replica is "
              << (Votes(replica_.me()) ? "one of them" : "not one of them")
              << (config().reason().empty() ? "" : ": " + config().reason());
  }
  on_config_(position);
}

void Applier::MutateOnAccept(const Write& write) {
  if (Mutated(Bug::kConfigOnAccept) && write.entry().type() == CONFIG &&
      configs_[write.position()].ParseFromString(write.entry().payload(0))) {
    OnConfigInForce(write.position());
  }
}

void Applier::ApplyTruncation(uint64_t position, const EntryProto& entry) {
  Truncation truncation;
  CHECK(truncation.ParseFromString(entry.payload(0)));
  // A replica that has started above that LEADER entry could not tell two
  // histories apart otherwise.
  if (truncation.has_term() && terms_.empty())
    terms_[truncation.term().epoch()] = truncation.term().checksum();
  TruncateTo(std::min(truncation.to(), position) +
             (Mutated(Bug::kTruncatesMore) ? 1 : 0));
}

void Applier::TruncateTo(uint64_t to) {
  // A restart replays truncations that have already been carried out.
  if (to <= replica_.acceptor().base()) return;
  auto in_force = std::prev(configs_.lower_bound(to));
  Base base;
  base.set_position(to);
  base.set_config_position(in_force->first);
  *base.mutable_config() = Mutated(Bug::kTruncationForgetsConfig)
                               ? replica_.identity().members()
                               : in_force->second;
  configs_.erase(configs_.begin(), in_force);
  replica_.Truncate(std::move(base));
}

void Applier::AdoptBase(const Base& base) {
  if (base.position() <= applied_) return TruncateTo(base.position());
  LOG(INFO) << "positions below " << base.position()
            << " were truncated before this replica had them";
  configs_.clear();
  terms_.clear();
  usage_.Clear();
  missing_.clear();
  configs_[base.config_position()] = base.config();
  applied_ = base.position();
  epoch_ = 0;  // The skipped entries may have begun another one.
  fresh_.erase(fresh_.begin(), fresh_.lower_bound(applied_));
  replica_.Truncate(base);
  OnConfigInForce(base.config_position());
  application_->OnBase(base.position());
  on_base_();
}

void Applier::NoteEpoch(uint64_t epoch) {
  if (epoch < applied_) epoch_ = std::max(epoch_, epoch);
}

// Removed members may be stopped only when the others have stored what was
// decided with them. Without a checkpoint, fetched entries could stay unsynced
// for a long time.
void Applier::StoreConfig() {
  const uint64_t needed = config_position() + 2;
  if (config_position() == 0 || applied_ < needed ||
      replica_.StoredUpto() >= needed) {
    return;
  }
  replica_.Checkpoint();
}

bool Applier::Votes(const MemberId& id) const {
  return replica_.active() && IsMember(config(), id);
}

bool Applier::Alone() const {
  return recovered_ && Votes(replica_.me()) && config().members_size() == 1;
}

std::optional<uint64_t> Applier::AloneUpto() const {
  const Acceptor& acceptor = replica_.acceptor();
  if (!Alone() || applied_ != acceptor.settled() ||
      acceptor.lost_votes_below() > applied_ || acceptor.MayChangeMembers()) {
    return std::nullopt;
  }
  return std::max(applied_, acceptor.voted_end());
}

std::optional<Term> Applier::term() const {
  if (terms_.empty()) return std::nullopt;
  Term term;
  term.set_epoch(terms_.rbegin()->first);
  term.set_checksum(terms_.rbegin()->second);
  return term;
}

bool Applier::Contradicts(const LogMessage& message) const {
  const uint64_t upto = message.learned_upto();
  if (RefutesLatest(configs_, applied_, message.config_position(), upto))
    return true;
  // Unlike the other proofs, this one outlasts a truncation.
  if (const auto& usage = message.hello().standing().usage();
      !usage.empty() && LacksLastMark(usage[0], upto, usage_))
    return true;
  if (!message.has_term()) return false;
  const Term& term = message.term();
  const auto own = terms_.find(term.epoch());
  return (own != terms_.end() && own->second != term.checksum()) ||
         RefutesLatest(terms_, applied_, term.epoch(), upto);
}

// The oldest configuration that is kept is the one at the base.
Base Applier::BaseInForce() const {
  Base base;
  base.set_position(replica_.acceptor().base());
  base.set_config_position(configs_.begin()->first);
  *base.mutable_config() = configs_.begin()->second;
  return base;
}

}  // namespace quorate::log
