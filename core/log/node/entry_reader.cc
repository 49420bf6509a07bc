#include "core/log/node/entry_reader.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"

namespace quorate::log {
namespace {

constexpr size_t kMaxFetches = 64;

}  // namespace

EntryReader::EntryReader(LocalReplica& replica, const Applier& applier,
                         Outbox& outbox, std::function<void()> settle)
    : replica_(replica),
      applier_(applier),
      outbox_(outbox),
      settle_(std::move(settle)) {}

void EntryReader::OnFetch(const MemberId& from, const Fetch& fetch) {
  const uint64_t position = fetch.position();
  Outgoing answer{from, {}, 0};
  answer.message.mutable_fetch_reply()->set_position(position);
  if (position < replica_.acceptor().base()) {
    *answer.message.mutable_fetch_reply()->mutable_base() =
        applier_.BaseInForce();
    return outbox_.Send(std::move(answer));
  }
  uint64_t end = replica_.acceptor().settled();
  if (fetch.end() > 0) end = std::min(end, fetch.end());
  if (position >= end) return outbox_.Send(std::move(answer));
  if (fetches_in_progress_ >= kMaxFetches) return;
  ++fetches_in_progress_;
  replica_.Read(position, end, kMaxReadBytes,
                [this, from, position](Storage::ReadResult read) {
                  --fetches_in_progress_;
                  Outgoing answer{from, {}, 0};
                  FetchReply& reply = *answer.message.mutable_fetch_reply();
                  reply.set_position(position);
                  for (const Entry& entry : read.entries) {
                    *reply.add_entries() = *entry;
                  }
                  if (const Entry next = replica_.WaitingEntry(position);
                      next && read.entries.empty())
                    *reply.add_entries() = *next;
                  outbox_.Send(std::move(answer));
                  if (read.damaged) {
                    replica_.NoteDamaged(position + read.entries.size());
                  }
                  settle_();
                });
}

void EntryReader::Read(uint64_t from, uint64_t to, LogNode::OnRead done) {
  if (!applier_.recovered() || from < replica_.acceptor().base() ||
      to > applier_.applied() || from > to) {
    return done(absl::OutOfRangeError(absl::StrCat(
        "positions ", from, " to ", to, " are not readable here; those from ",
        replica_.opened() ? replica_.acceptor().base() : 0, " to ",
        applier_.applied(), " are")));
  }
  if (from == to) return done(LogNode::Range{{}, to});
  replica_.Read(from, to, kMaxReadBytes,
                [this, from, done = std::move(done)](Storage::ReadResult read) {
                  LogNode::Range range;
                  uint64_t position = from;
                  for (const Entry& entry : read.entries) {
                    if (entry->type() == APPEND) {
                      for (const std::string& payload : entry->payload()) {
                        range.entries.push_back({position, payload});
                        if (Mutated(Bug::kBatchReadInPart)) break;
                      }
                    }
                    ++position;
                  }
                  if (read.damaged) {
                    replica_.NoteDamaged(position);
                    settle_();
                  }
                  if (read.entries.empty() && replica_.disk().disk_full()) {
                    return done(absl::UnavailableError(absl::StrCat(
                        "position ", position,
                        " cannot be read before the disk has space again")));
                  }
                  if (read.entries.empty()) {
                    return done(absl::DataLossError(absl::StrCat(
                        "position ", position,
                        " is damaged on this disk, and being fetched")));
                  }
                  range.next = position;
                  done(std::move(range));
                });
}

}  // namespace quorate::log
