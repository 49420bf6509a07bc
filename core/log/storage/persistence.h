// Runs a replica's Storage off the event loop, with one work queue for votes
// and another for entries, and takes the checkpoints that let the journal reuse
// its files.

#ifndef QUORATE_CORE_LOG_STORAGE_PERSISTENCE_H_
#define QUORATE_CORE_LOG_STORAGE_PERSISTENCE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/log/paxos/types.h"
#include "core/log/storage/storage.h"
#include "io/environment.h"

namespace quorate::log {

class Persistence {
 public:
  class Listener {
   public:
    virtual ~Listener() = default;
    // This write is on disk.
    virtual void OnDurable(const DurableWrite& write) = 0;
    // The disk's state is unknown, and the process must exit.
    virtual void OnDiskFailed(const absl::Status& status) = 0;
    // The disk has become too full to store entries, or has space again.
    virtual void OnDiskFull(bool full) = 0;
    // These return the votes that a checkpoint must keep besides the learned
    // entries, and the end of the gapless learned prefix. All entries in that
    // prefix must have been passed to Absorb.
    virtual std::map<uint64_t, Slot> Unsettled() = 0;
    virtual uint64_t SettledUpto() = 0;
  };

  using OnOpened = std::function<void(absl::StatusOr<ReplicaState>)>;
  using OnRead = std::function<void(Storage::ReadResult)>;
  using OnScrubbed = std::function<void(Storage::ScrubResult)>;

  // All arguments outlive the object.
  Persistence(io::Environment& environment, Storage::Options options,
              Listener* listener);
  ~Persistence();

  // Must be called once, before any other method. If the disk is too full to
  // open, it calls OnDiskFull and waits for space.
  void Open(OnOpened done);
  // Kept up to date by SetIdentity; requires that Open has succeeded.
  const SuperblockProto& identity() const { return identity_; }

  // Returns whether `write`, whose entries have `bytes` bytes, may start now:
  // no write is in progress, and the journal has room.
  bool CanWrite(const DurableWrite& write, uint64_t bytes) const;
  // Returns whether a write may include peer history, because the journal has
  // room for more than truncations.
  bool CanNote() const { return room_.free_bytes > 0; }
  uint64_t free_bytes() const { return room_.free_bytes; }  // Of the journal.
  // Requires CanWrite. OnDurable follows.
  void Write(DurableWrite write);

  // Stores the identity. No other write runs in the meantime.
  void SetIdentity(SuperblockProto identity, std::function<void()> done);
  // Stores the base, then frees the space of the records below it.
  void Truncate(Base base);

  // Stores learned entries in the background. Later reads see them.
  void Absorb(std::vector<LearnedEntry> entries);
  // Reads learned entries from the start of [position, end), up to `max_bytes`.
  void Read(uint64_t position, uint64_t end, size_t max_bytes, OnRead done);
  void Scrub(uint64_t position, uint64_t end, size_t max_bytes,
             OnScrubbed done);

  // Makes the absorbed entries durable. Does nothing while the disk is full, or
  // while another checkpoint runs.
  void Checkpoint();
  // Every position below this one survives a power loss: it was learned before
  // a completed checkpoint began, or in an earlier incarnation.
  uint64_t stored_upto() const { return stored_upto_; }

  // The bytes absorbed but not yet stored. Catch-up waits for this backlog.
  uint64_t backlog_bytes() const { return backlog_bytes_; }
  bool disk_full() const { return disk_full_; }
  bool busy() const { return busy_; }
  const std::vector<LearnedEntry>& absorbed() const { return absorbed_; }
  // The bytes of entries that are kept in memory until they are durable.
  uint64_t absorbed_bytes() const { return absorbed_bytes_; }
  uint64_t checkpoints() const { return checkpoints_; }
  uint64_t writes() const { return writes_; }

 private:
  void StoreGathered();
  void OnCheckpoint(uint64_t settled, std::map<uint64_t, Slot> unsettled,
                    const absl::Status& status, size_t absorbed,
                    uint64_t begun);
  void OnRecordsStatus(const absl::Status& status);
  void AwaitSpace(const absl::Status& status, OnOpened done);
  void OnSpace();
  void TryAgain();
  void Fail(const absl::Status& status);

  io::Environment& environment_;
  const Storage::Options options_;
  Listener* const listener_;

  // Once the storage is open, only the work queues use it, and each uses its
  // own half.
  std::unique_ptr<Storage> storage_;
  SuperblockProto identity_;
  Storage::JournalRoom room_;
  bool busy_ = false;  // True during a Write or a SetIdentity.
  bool failed_ = false;
  bool checkpointing_ = false;
  // A truncation has ended since the last checkpoint began.
  bool truncated_ = false;
  uint64_t base_ = 0;
  uint64_t stored_upto_ = 0;
  bool disk_full_ = false;
  // The entries absorbed since the last checkpoint. They are absorbed again if
  // the records must be reopened.
  std::vector<LearnedEntry> absorbed_;
  uint64_t absorbed_bytes_ = 0;
  uint64_t backlog_bytes_ = 0;
  // Absorbed entries that were not passed to the work queue yet.
  std::vector<LearnedEntry> gathered_;
  uint64_t gathered_bytes_ = 0;
  io::Timer gather_timer_;
  uint64_t checkpoints_ = 0;
  uint64_t writes_ = 0;
  uint64_t writes_begun_ = 0;
  io::Timer retry_;
  // These are declared last so that they are destroyed first, and no work
  // outlives the data that it uses.
  std::unique_ptr<io::WorkQueue> records_;
  std::unique_ptr<io::WorkQueue> journal_;
};

}  // namespace quorate::log

#endif  // QUORATE_CORE_LOG_STORAGE_PERSISTENCE_H_
