// Applier applies learned entries in order and without gaps. It delivers client
// entries to the application, and it owns the state that the log's own entries
// define: the membership at each position since the base, and the latest
// leader's epoch.

#ifndef QUORATE_CORE_LOG_NODE_APPLIER_H_
#define QUORATE_CORE_LOG_NODE_APPLIER_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "core/log/log_node.h"
#include "core/log/node/local_replica.h"
#include "core/log/paxos/types.h"

namespace quorate::log {

class Applier {
 public:
  // `on_config` receives the position of each configuration that takes effect.
  // `on_base` runs when AdoptBase has skipped entries, and `settle` when
  // entries have been read from disk.
  Applier(const LogOptions& options, LogNode::Listener* application,
          LocalReplica& replica, std::function<void(uint64_t)> on_config,
          std::function<void()> on_base, std::function<void()> settle);

  // Starts at the replica's base. Call it when the disk has been opened.
  void Open() { applied_ = replica_.acceptor().base(); }
  // Takes the first configuration from the identity. Call it when the replica
  // has become active.
  void Activate();

  // Stores the entries that the acceptor has learned and applies all that can
  // be applied now. Returns whether it applied any.
  bool Advance();
  // Takes over the base of a peer that has truncated its log.
  void AdoptBase(const Base& base);
  // Takes the epoch from a leader's heartbeat, if it is too late to apply the
  // LEADER entry because that was truncated.
  void NoteEpoch(uint64_t epoch);
  // Starts a checkpoint if the latest membership change is not yet durable.
  void StoreConfig();
  // Does nothing unless the mutation Bug::kConfigOnAccept is enabled.
  void MutateOnAccept(const Write& write);

  // Every entry below this position has been applied.
  uint64_t applied() const { return applied_; }
  // Every entry from applied() up to the result is learned and undamaged.
  uint64_t WholeUpto() const { return replica_.acceptor().WholeUpto(applied_); }
  // Whether nothing is left to apply until another entry is learned.
  bool Drained() const { return !replica_.active() || applied_ == WholeUpto(); }
  // The replica has recovered once it has applied everything that the disk held
  // at the start. Until then the membership may be a past one.
  bool recovered() const { return recovered_; }
  void MarkRecovered() { recovered_ = true; }
  // Returns the position of the latest LEADER entry below applied(), or 0 while
  // that is unknown.
  uint64_t epoch() const { return epoch_; }
  // The same, as the application sees it.
  uint64_t RaisedEpoch() const {
    return epoch_ == 0 ? 0 : epoch_ + usage_.epoch_offset();
  }

  // These describe the configuration of the next position to apply. They
  // require an active replica.
  const Config& config() const { return configs_.rbegin()->second; }
  uint64_t config_position() const { return configs_.rbegin()->first; }
  std::vector<MemberId> members() const { return MembersOf(config()); }
  // Whether `id` is a member of that configuration; false if there is none.
  bool Votes(const MemberId& id) const;
  // Whether the replica has recovered, and is the only member.
  bool Alone() const;
  // If it is alone, and certain that nothing is chosen without its vote,
  // returns the position from which nothing is.
  std::optional<uint64_t> AloneUpto() const;
  // The latest LEADER entry that this process has applied.
  std::optional<Term> term() const;
  // Whether the header proves that its sender, which is of this cluster and
  // generation, has learned other entries than this replica.
  bool Contradicts(const LogMessage& message) const;
  // What the applied entries record.
  const Usage& usage() const { return usage_; }
  // The result of MissingChanges for usage().
  const std::vector<witness::Change>& missing() const { return missing_; }
  // Returns the base together with the configuration that applies there.
  Base BaseInForce() const;

 private:
  void StoreLearned();
  void ReadAhead();
  void ApplyEntry(uint64_t position, const EntryProto& entry);
  void ApplyConfig(uint64_t position, const EntryProto& entry);
  void OnConfigInForce(uint64_t position);
  void ApplyTruncation(uint64_t position, const EntryProto& entry);
  void TruncateTo(uint64_t to);

  const LogOptions& options_;
  LogNode::Listener* const application_;
  LocalReplica& replica_;
  const std::function<void(uint64_t)> on_config_;
  const std::function<void()> on_base_;
  const std::function<void()> settle_;

  uint64_t applied_ = 0;
  std::map<uint64_t, Entry> fresh_;  // Learned entries at and above applied_.
  bool reading_ = false;
  bool recovered_ = false;
  uint64_t epoch_ = 0;
  // The configurations since the base, by the position of their entries.
  std::map<uint64_t, Config> configs_;
  // The checksums of the latest LEADER entries, by position, without gaps.
  std::map<uint64_t, uint32_t> terms_;
  Usage usage_;
  std::vector<witness::Change> missing_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_NODE_APPLIER_H_
