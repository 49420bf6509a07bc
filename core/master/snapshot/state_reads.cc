#include "core/master/snapshot/state_reads.h"

#include <glog/logging.h>

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/http/gzip.h"
#include "core/master/snapshot/direct.h"
#include "core/master/snapshot/layout.h"
#include "core/master/snapshot/record_cache.h"
#include "core/protocol/api/media.h"

namespace quorate::master {
namespace {

constexpr size_t kMaxChunkBytes = 256 << 10;
// Compressing a byte, relative to encoding one.
constexpr size_t kGzipCost = 4;

absl::string_view ContentType(Encoding encoding) {
  return api::MediaTypeName(encoding == Encoding::kProtobuf
                                ? api::MediaType::kProtobuf
                                : api::MediaType::kJson);
}

}  // namespace

struct StateReads::Read {
  uint64_t id = 0;
  Query query;
  size_t cost_per_byte = 1;
  std::optional<http::Responder> responder;  // Until the response begins.
  std::unique_ptr<http::Stream> stream;
  std::optional<Handover> handover;
  std::unique_ptr<Layout> layout;  // Null until there is a snapshot.
  bool blocked = false;            // Waits for the client.
  bool sent = false;
  io::Timer stall_timer;
};

// The reads of one format share a cache.
struct StateReads::Channel {
  std::unique_ptr<RecordCache> cache;
  std::vector<uint64_t> waiting;  // For the next snapshot.
  std::optional<Query> unchecked;
  io::Timer expiry;
};

StateReads::StateReads(Context& context)
    : context_(context),
      shared_(context.metrics.AddCounter(
          "master/http_cache_hits",
          "Reads of the state that were answered from a snapshot taken for "
          "another read.")),
      cut_off_(context.metrics.AddCounter(
          "master/state_reads_cut_off",
          "Reads of the state that were cut off because the client was too "
          "slow.")),
      budget_(context.options.read_slice_bytes) {
  context.metrics.AddGauge("master/state_reads",
                           "Reads of the state that are under way.",
                           [this] { return static_cast<double>(reads()); });
  context.metrics.AddGauge("master/event_queue_http_requests",
                           "Mesos' nearest name for master/state_reads.",
                           [this] { return static_cast<double>(reads()); });
  context.metrics.AddGauge(
      "master/state_read_bytes",
      "Estimated memory of the cache and the snapshots behind these reads.",
      [this] { return static_cast<double>(bytes()); });
}

StateReads::~StateReads() {
  for (const auto& [format, channel] : channels_) {
    context_.cluster.RemoveObserver(channel->cache.get());
  }
  for (const auto& [id, read] : reads_) {
    if (!read->responder) continue;
    read->responder->Send(
        http::Response::Text(503, "This master is no longer the leader"));
  }
}

std::optional<http::Response> StateReads::Overload() const {
  if (reads_.size() < kMaxReads) return std::nullopt;
  return http::Response::Text(
      503, "Too many reads of the state are under way; try again later");
}

void StateReads::Answer(Query query, const http::Request& request,
                        http::Responder responder) {
  if (IsLookup(query)) {
    return responder.Send(
        http::Response::Json(AnswerDirectly(context_, std::move(query))));
  }
  if (auto refusal = Overload()) return responder.Send(*std::move(refusal));
  Read& read = Add(std::move(query));
  read.responder = std::move(responder);
  if (http::AcceptsGzip(request.headers.GetJoined("Accept-Encoding"))) {
    read.cost_per_byte = kGzipCost;
  }
  Run();
}

uint64_t StateReads::Stream(Query query, std::unique_ptr<http::Stream> stream,
                            Handover handover) {
  Read& read = Add(std::move(query));
  read.stream = std::move(stream);
  read.handover = std::move(handover);
  Watch(read);
  ScheduleTurn();
  return read.id;
}

void StateReads::Cancel(uint64_t id) { reads_.erase(id); }

StateReads::Read& StateReads::Add(Query query) {
  const Format format = query.format();
  std::unique_ptr<Channel>& channel = channels_[format];
  if (channel == nullptr) {
    channel = std::make_unique<Channel>();
    channel->cache = std::make_unique<RecordCache>(context_, format, meter_);
    context_.cluster.AddObserver(channel->cache.get());
  }
  channel->expiry = context_.clock().RunAfter(
      kCacheLifetime, [this, format] { Retire(format); });
  const uint64_t id = ++last_id_;
  channel->waiting.push_back(id);
  runnable_.push_back(id);
  auto& read = reads_[id] = std::make_unique<Read>();
  read->id = id;
  read->query = std::move(query);
  return *read;
}

void StateReads::Retire(Format format) {
  Channel& channel = *channels_.at(format);
  if (std::ranges::any_of(channel.waiting, [this](uint64_t id) {
        return reads_.contains(id);
      })) {
    channel.expiry = context_.clock().RunAfter(
        kCacheLifetime, [this, format] { Retire(format); });
    return;
  }
  context_.cluster.RemoveObserver(channel.cache.get());
  retired_.push_back(std::move(channel.cache));
  channels_.erase(format);
  ScheduleTurn();
}

// Requests that arrive in one turn share what is left of its budget.
void StateReads::Run() {
  const size_t before = budget_.left();
  while (!retired_.empty() && retired_.front()->Clear(budget_)) {
    retired_.pop_front();
  }
  while (!runnable_.empty() && !budget_.exhausted()) {
    const uint64_t id = runnable_.front();
    runnable_.pop_front();
    const auto read = reads_.find(id);
    if (read != reads_.end() && Step(*read->second)) runnable_.push_back(id);
  }
  EnforceMemoryLimit();
  if (budget_.left() != before || !runnable_.empty()) ScheduleTurn();
}

void StateReads::ScheduleTurn() {
  if (std::exchange(turn_scheduled_, true)) return;
  turn_timer_ =
      context_.clock().RunAfter(context_.options.read_slice_pause, [this] {
        turn_scheduled_ = false;
        budget_ = Budget(context_.options.read_slice_bytes);
        Run();
      });
}

bool StateReads::Step(Read& read) {
  if (read.layout == nullptr) AwaitSnapshot(*channels_.at(read.query.format()));
  if (read.layout == nullptr || !read.layout->Advance(budget_)) return true;
  return Send(read);
}

void StateReads::AwaitSnapshot(Channel& channel) {
  bool is_new = channel.cache->Current() == nullptr;
  const std::shared_ptr<Snapshot> snapshot = channel.cache->Refresh(budget_);
  if (snapshot == nullptr) return;
  if (on_snapshot_) on_snapshot_();
  for (const uint64_t id : std::exchange(channel.waiting, {})) {
    const auto found = reads_.find(id);
    if (found == reads_.end()) continue;
    Read& read = *found->second;
    if (!std::exchange(is_new, false)) ++shared_;
    channel.unchecked = read.query;
    read.layout = Layout::Make(context_, read.query, snapshot, meter_);
    if (read.handover) read.handover->on_snapshot();
  }
}

bool StateReads::Send(Read& read) {
  Document& document = read.layout->document();
  const absl::string_view type = ContentType(read.query.encoding);
  std::string chunk;
  if (read.responder && document.size() <= kMaxWholeBytes) {
    document.Read(document.size(), &chunk);
    budget_.Spend(chunk.size() * read.cost_per_byte);
    std::exchange(read.responder, std::nullopt)
        ->Send(http::Response::Ok(std::move(chunk), type));
    End(read.id, nullptr);
    return false;
  }
  if (read.responder) {
    read.stream =
        std::exchange(read.responder, std::nullopt)
            ->StartDocument(200, {{"Content-Type", std::string(type)}});
    Watch(read);
  }
  while (!document.at_end()) {
    if (budget_.exhausted()) return true;
    chunk.clear();
    // The first record of an event stream is one HTTP chunk if it fits.
    const bool whole =
        read.handover &&
        document.size() <=
            std::min(kMaxChunkBytes, context_.options.read_slice_bytes);
    document.Read(whole ? kMaxChunkBytes
                        : std::min(kMaxChunkBytes,
                                   1 + budget_.left() / read.cost_per_byte),
                  &chunk);
    budget_.Spend(chunk.size() * read.cost_per_byte);
    if (read.stream->Write(chunk) || document.at_end()) continue;
    read.blocked = true;
    read.stall_timer = context_.clock().RunAfter(
        kStallTimeout,
        [this, id = read.id] { End(id, "its client has stopped reading"); });
    return false;
  }
  read.sent = true;
  if (!read.handover) read.stream->Close();
  End(read.id, nullptr);
  return false;
}

void StateReads::Watch(Read& read) {
  read.stream->OnClosed([this, id = read.id] { End(id, nullptr); });
  read.stream->OnWritable([this, id = read.id] {
    const auto found = reads_.find(id);
    if (found == reads_.end()) return;
    if (!std::exchange(found->second->blocked, false)) return;
    found->second->stall_timer.Cancel();
    runnable_.push_back(id);
    ScheduleTurn();
  });
}

void StateReads::End(uint64_t id, const char* reason) {
  const auto node = reads_.extract(id);
  if (node.empty()) return;
  Read* const read = node.mapped().get();
  if (reason != nullptr) {
    ++cut_off_;
    LOG(WARNING) << "cutting off a read of the cluster's state: " << reason;
  }
  if (read->responder) {
    read->responder->Send(http::Response::Text(
        503, "Reads of the state take too much memory; try again later"));
  }
  if (!read->handover) return;
  if (!read->sent) read->stream.reset();
  read->handover->on_sent(std::move(read->stream));
}

void StateReads::EnforceMemoryLimit() {
  size_t current = 0;
  for (const auto& [format, channel] : channels_) {
    current += channel->cache->bytes();
  }
  size_t retired = 0;
  for (const auto& cache : retired_) retired += cache->bytes();
  while (meter_.bytes() > 3 * current + retired + kMaxRetainedBytes) {
    const auto oldest = std::ranges::find_if(reads_, [](const auto& read) {
      return read.second->layout != nullptr;
    });
    if (oldest == reads_.end()) return;
    End(oldest->first, "slow clients keep too much old state in memory");
  }
}

void StateReads::CheckInvariants() const {
  for (const auto& [format, channel] : channels_) {
    std::optional<Query> query = std::exchange(channel->unchecked, {});
    const std::shared_ptr<Snapshot> snapshot = channel->cache->Current();
    if (!query || snapshot == nullptr) continue;
    CHECK_EQ(Render(context_, *query, snapshot),
             AnswerDirectly(context_, *query))
        << "the cluster has changed without notifying its observers";
  }
}

}  // namespace quorate::master
