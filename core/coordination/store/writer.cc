#include "core/coordination/store/writer.h"

#include <algorithm>
#include <utility>

#include "core/base/mutation.h"
#include "core/coordination/store/journal.pb.h"

namespace quorate::store {

Writer::Writer(io::Clock& clock, Journal& journal, WriterOptions options,
               WriterCounters& counters)
    : clock_(clock),
      journal_(journal),
      options_(std::move(options)),
      counters_(counters) {}

void Writer::Commit(Transaction transaction, std::function<void()> on_durable) {
  Waiting waiting{.changes = std::move(transaction).Release(),
                  .on_durable = std::move(on_durable)};
  for (const auto& [key, value] : waiting.changes) {
    waiting.bytes += key.size() + (value ? value->size() : 0);
  }
  pending_bytes_ += waiting.bytes;
  waiting_.push_back(std::move(waiting));
  WriteSoon();
}

// Waits for the next turn of the loop, so that the commits of this turn share
// a batch and the journal is never entered from the caller's stack.
void Writer::WriteSoon() {
  if (writing_ || scheduled_ || (waiting_.empty() && !snapshot_)) return;
  scheduled_ = true;
  next_batch_ = clock_.RunAfter(io::Duration::zero(), [this] {
    scheduled_ = false;
    WriteBatch();
  });
}

void Writer::WriteBatch() {
  writing_.emplace(Writing{});
  Transaction::Changes changes;
  while (!waiting_.empty() && writing_->bytes < kMaxMergedBytes) {
    Waiting next = std::move(waiting_.front());
    waiting_.pop_front();
    for (auto& [key, value] : next.changes) changes[key] = std::move(value);
    writing_->bytes += next.bytes;
    writing_->callbacks.push_back(std::move(next.on_durable));
  }
  if (changes.empty() && announced_ && !snapshot_ && journal_.Confirm([this] {
        ++counters_.confirmations;
        CompleteBatch();
      })) {
    return;
  }

  Batch batch;
  batch.set_framework(options_.framework);
  batch.set_digest(DigestAfter(changes));
  if (!snapshot_ && SnapshotIsDue()) {
    snapshot_.emplace(Snapshot{});
    batch.set_begins_snapshot(true);
  }
  if (snapshot_) {
    // Copying more than the transactions add ensures that the snapshot ends.
    CopyKeys(std::max(options_.max_record_bytes / 2, 2 * writing_->bytes),
             &changes);
    batch.set_ends_snapshot(snapshot_->complete);
  }
  if (!std::exchange(announced_, true) || batch.begins_snapshot()) {
    batch.mutable_leader()->set_name(options_.leader_name);
    batch.mutable_leader()->set_endpoint(options_.leader_endpoint);
  }
  for (auto& [key, value] : changes) {
    Batch::Change* change = batch.add_changes();
    change->set_key(key);
    if (value) change->set_value(*std::move(value));
  }
  writing_->records = SplitIntoRecords(batch, options_.max_record_bytes);
  AppendNextRecord();
}

bool Writer::SnapshotIsDue() const {
  const Replay& replay = journal_.replay();
  // The encoding adds a few bytes to each key. If they were not counted, a
  // state of tiny entries would be copied over and over.
  constexpr uint64_t kEntryOverhead = 16;
  const uint64_t snapshot_bytes =
      replay.state_bytes() + kEntryOverhead * state().size();
  return journal_.IsCrowded() ||
         replay.journal_bytes() >
             2 * snapshot_bytes + options_.snapshot_slack_bytes;
}

// Every earlier batch is applied, so a copied value is current unless this
// batch changes it, and then the change is written in its place.
void Writer::CopyKeys(size_t bytes, Transaction::Changes* changes) {
  auto entry = state().lower_bound(snapshot_->next_key);
  for (size_t copied = 0; entry != state().end() && copied < bytes; ++entry) {
    changes->try_emplace(entry->first, entry->second);
    copied += entry->first.size() + entry->second.size();
  }
  snapshot_->complete = entry == state().end();
  if (!snapshot_->complete) snapshot_->next_key = entry->first;
}

uint64_t Writer::DigestAfter(const Transaction::Changes& changes) const {
  uint64_t digest = journal_.replay().digest();
  for (const auto& [key, value] : changes) {
    const auto old = state().find(key);
    if (old != state().end()) digest -= EntryDigest(key, old->second);
    if (value) digest += EntryDigest(key, *value);
  }
  return digest;
}

void Writer::AppendNextRecord() {
  std::string record = std::move(writing_->records[writing_->written]);
  ++counters_.records;
  counters_.record_bytes += record.size();
  journal_.Append(std::move(record),
                  [this](uint64_t position) { OnAppended(position); });
}

void Writer::OnAppended(uint64_t position) {
  if (snapshot_ && !snapshot_->position) snapshot_->position = position;
  if (++writing_->written < writing_->records.size()) return AppendNextRecord();

  if (snapshot_ && snapshot_->complete) {
    ++counters_.snapshots;
    if (Mutated(Bug::kStoreTruncatesSnapshot)) snapshot_->position = position;
    journal_.Truncate(*std::exchange(snapshot_, std::nullopt)->position);
  }
  CompleteBatch();
}

void Writer::CompleteBatch() {
  const Writing done = *std::exchange(writing_, std::nullopt);
  pending_bytes_ -= done.bytes;
  counters_.commits += done.callbacks.size();
  for (const std::function<void()>& on_durable : done.callbacks) {
    if (on_durable) on_durable();
  }
  WriteSoon();
}

}  // namespace quorate::store
