// Serves reads of the cluster's state without stalling the event loop.
//
// A read waits for a snapshot that is taken after it arrived, is laid out, and
// is sent as fast as its client takes it. All reads together do a bounded
// amount of work in each turn of the loop (MasterOptions::read_slice_bytes),
// and take turns. A read of a small cluster completes within the call.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_STATE_READS_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_STATE_READS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/http/server.h"
#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/query.h"
#include "core/master/state/context.h"

namespace quorate::master {

class RecordCache;

class StateReads {
 public:
  // Further reads are answered with 503.
  static constexpr size_t kMaxReads = 2000;
  // Slow clients keep old records alive. When these, with the layouts, exceed
  // twice the current records by this much, the oldest reads are cut off.
  static constexpr size_t kMaxRetainedBytes = 128 << 20;
  // A client that takes nothing for this long is cut off.
  static constexpr io::Duration kStallTimeout = std::chrono::seconds(60);
  // The records of a format are freed after this long without a read.
  static constexpr io::Duration kCacheLifetime = std::chrono::seconds(60);
  // Shorter answers are sent in one piece, with a Content-Length.
  static constexpr size_t kMaxWholeBytes = 128 << 10;

  // The callbacks of a read that begins an event stream.
  struct Handover {
    // The snapshot is the state at the time of this call.
    std::function<void()> on_snapshot;
    // The snapshot was written to the stream. The stream is null if the client
    // has left or was cut off.
    std::function<void(std::unique_ptr<http::Stream>)> on_sent;
  };

  explicit StateReads(Context& context);
  // Cuts off all reads, without callbacks.
  ~StateReads();

  void Answer(Query query, const http::Request& request,
              http::Responder responder);

  // The refusal of a further read, if there are kMaxReads.
  std::optional<http::Response> Overload() const;
  // Writes the answer to `stream` and hands the stream on. The callbacks run
  // from the event loop. Returns an id for Cancel.
  uint64_t Stream(Query query, std::unique_ptr<http::Stream> stream,
                  Handover handover);
  // Cuts off a read, if it is still under way, without callbacks.
  void Cancel(uint64_t id);

  // `callback` runs at the instant of every snapshot. Null for none.
  void OnSnapshot(std::function<void()> callback) {
    on_snapshot_ = std::move(callback);
  }

  size_t reads() const { return reads_.size(); }
  // Records, snapshots and layouts, as estimated.
  size_t bytes() const { return meter_.bytes(); }

  // Ends the process if the snapshot of a recent read differs from the live
  // state although no change was reported. Checks once after each read.
  void CheckInvariants() const;

 private:
  struct Read;
  struct Channel;

  Read& Add(Query query);
  void Run();
  void ScheduleTurn();
  // These return true if the read has more to do at once.
  bool Step(Read& read);
  bool Send(Read& read);
  void AwaitSnapshot(Channel& channel);
  void Watch(Read& read);
  // `reason` is null for a read that is complete or whose client has left.
  void End(uint64_t id, const char* reason);
  void EnforceMemoryLimit();
  void Retire(Format format);

  Context& context_;
  const Meter meter_;
  metrics::Counter& shared_;
  metrics::Counter& cut_off_;
  std::map<Format, std::unique_ptr<Channel>> channels_;
  std::deque<std::unique_ptr<RecordCache>> retired_;
  uint64_t last_id_ = 0;
  std::map<uint64_t, std::unique_ptr<Read>> reads_;
  std::deque<uint64_t> runnable_;
  std::function<void()> on_snapshot_;
  Budget budget_;
  bool turn_scheduled_ = false;
  io::Timer turn_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_STATE_READS_H_
