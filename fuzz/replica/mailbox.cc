#include "fuzz/replica/mailbox.h"

#include <glog/logging.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <chrono>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/log/paxos/log.pb.h"

namespace quorate::fuzz {
namespace {

constexpr io::Duration kLatency = std::chrono::microseconds(100);
// The middle ones are lost, because the oldest and the newest do most harm.
constexpr size_t kMaxHeld = 200;
constexpr size_t kMaxRecent = 32;
constexpr size_t kMaxRequests = 100;

using Kind = log::LogMessage::KindCase;
constexpr Mailbox::Kinds kRequests =
    kKinds<Kind::kHello, Kind::kPromise, Kind::kSlotQuery, Kind::kWrite,
           Kind::kFetch, Kind::kPreVote, Kind::kTransfer>;

log::LogMessage Parse(const std::string& payload) {
  log::LogMessage message;
  CHECK(message.ParseFromString(payload));
  return message;
}

// Reads only the tags, because parsing each message would take much time.
Mailbox::Kinds KindOf(absl::string_view payload) {
  using google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream in(
      reinterpret_cast<const uint8_t*>(payload.data()),
      static_cast<int>(payload.size()));
  for (;;) {
    const uint32_t tag = in.ReadTag();
    const int field = WireFormatLite::GetTagFieldNumber(tag);
    if (field >= Kind::kHello && field <= Kind::kTransfer)
      return Mailbox::Kinds{1} << field;
    CHECK(WireFormatLite::SkipField(&in, tag));
  }
}

std::string WithoutOptionalFields(absl::string_view payload) {
  log::LogMessage message = Parse(std::string(payload));
  message.mutable_write()->clear_previous_hash();
  message.mutable_write()->clear_acked();
  return message.SerializeAsString();
}

}  // namespace

// One replica's end of its link to another.
class Mailbox::End final : public wire::Link {
 public:
  End(Mailbox& mailbox, int from, int to)
      : mailbox_(&mailbox),
        from_(from),
        to_(to),
        peer_(mailbox.log_.node(to)->MyHandshake()) {}
  ~End() override { Detach(); }

  void Detach() {
    if (mailbox_ != nullptr) mailbox_->pairs_[from_][to_].end = nullptr;
    mailbox_ = nullptr;
  }
  Listener& listener() { return *listener_; }

  void Start(Listener* listener) override { listener_ = listener; }
  bool Send(absl::string_view payload) override {
    if (mailbox_ == nullptr) return false;
    const Kinds kind = KindOf(payload);
    const bool is_shortened =
        mailbox_->omits_optional_fields && kind == kKinds<Kind::kWrite>;
    mailbox_->Post(
        {from_, to_, mailbox_->pairs_[from_][to_].recipient,
         is_shortened ? WithoutOptionalFields(payload) : std::string(payload),
         kind});
    return true;
  }
  const wire::Handshake& peer() const override { return peer_; }
  uint32_t version() const override { return wire::kProtocolVersion; }
  io::Endpoint peer_address() const override { return peer_.address; }

 private:
  Mailbox* mailbox_;  // Null once the link is closed.
  const int from_;
  const int to_;
  const wire::Handshake peer_;
  Listener* listener_ = nullptr;
};

Mailbox::Mailbox(sim::World& world, sim::LogCluster& log)
    : world_(world), log_(log) {
  world.AfterEachEvent([this] { LinkNewProcesses(); });
}

Mailbox::~Mailbox() {
  world_.EndScenario();
  for (auto& row : pairs_) {
    for (Pair& pair : row) {
      if (pair.end != nullptr) pair.end->Detach();
    }
  }
}

void Mailbox::LinkNewProcesses() {
  for (int i = 0; i < log_.size(); ++i) {
    if (linked_[i] == &log_.process(i) || log_.progress(i).member_id.empty())
      continue;
    linked_[i] = &log_.process(i);
    for (int other = 0; other < log_.size(); ++other) {
      if (other == i || linked_[other] != &log_.process(other)) continue;
      Link(i, other);
      Link(other, i);
    }
  }
}

void Mailbox::Link(int from, int to) {
  if (!log_.up(from) || !log_.up(to)) return;
  log_.process(from).Run([&] {
    Pair& pair = pairs_[from][to];
    if (End* const old = pair.end) {
      old->Detach();
      old->listener().OnClosed(absl::UnavailableError("the peer has ended"));
    }
    auto end = std::make_unique<End>(*this, from, to);
    pair.end = end.get();
    pair.recipient = &log_.process(to);
    log_.node(from)->Accept(std::move(end));
  });
}

void Mailbox::Post(Message message) {
  world_.After(kLatency, "message",
               [this, message = std::move(message)]() mutable {
                 Route(std::move(message));
               });
}

void Mailbox::Route(Message message) {
  const Rule& rule = pairs_[message.from][message.to].rule;
  if ((rule.lost & message.kind) != 0) return;
  if ((rule.held & message.kind) != 0) {
    if (held_.size() == kMaxHeld) TakeHeld(kMaxHeld / 2);
    return held_.push_back(std::move(message));
  }
  Deliver(message);
  if ((kRequests & message.kind) != 0) {
    if (requests_.size() == kMaxRequests)
      requests_.erase(requests_.begin() + delivered_ % kMaxRequests);
    requests_.push_back(message);
  }
  if (recent_.size() == kMaxRecent) recent_.pop_back();
  recent_.push_front(std::move(message));
}

void Mailbox::Deliver(const Message& message) {
  End* const end = pairs_[message.to][message.from].end;
  if (end == nullptr || message.recipient != &log_.process(message.to)) return;
  ++delivered_;
  log_.process(message.to).Run([&] {
    end->listener().OnMessage(message.payload);
  });
}

void Mailbox::SetRule(int from, int to, Rule rule) {
  pairs_[from][to].rule = rule;
  for (Message& message : std::exchange(held_, {})) {
    if (message.from == from && message.to == to) {
      Post(std::move(message));
    } else {
      held_.push_back(std::move(message));
    }
  }
}

Mailbox::Message Mailbox::TakeHeld(size_t choice) {
  const auto chosen =
      held_.begin() + static_cast<ptrdiff_t>(choice % held_.size());
  Message message = std::move(*chosen);
  held_.erase(chosen);
  return message;
}

std::string Mailbox::DeliverHeld(size_t choice) {
  if (held_.empty()) return "";
  const Message message = TakeHeld(choice);
  Deliver(message);
  return Describe(message);
}

std::string Mailbox::DropHeld(size_t choice) {
  return held_.empty() ? "" : Describe(TakeHeld(choice));
}

std::string Mailbox::Duplicate(size_t choice) {
  if (recent_.empty()) return "";
  const Message message = recent_[choice % recent_.size()];
  Deliver(message);
  return Describe(message);
}

std::string Mailbox::RepeatRequest(size_t choice) {
  if (requests_.empty()) return "";
  const Message message = requests_[choice % requests_.size()];
  Deliver(message);
  return Describe(message);
}

void Mailbox::RepeatRequestsBelow(uint64_t round) {
  for (const Message& message : requests_) {
    if (message.kind != kKinds<Kind::kPromise> ||
        Parse(message.payload).promise().ballot().round() < round)
      Deliver(message);
  }
}

std::string Mailbox::Describe(const Message& message) {
  const int kind = Parse(message.payload).kind_case();
  return absl::StrCat(
      log::LogMessage::descriptor()->FindFieldByNumber(kind)->name(),
      " from replica", message.from, " to replica", message.to);
}

std::string Mailbox::DescribeRules() const {
  std::string text;
  for (int from = 0; from < log_.size(); ++from) {
    std::string unreached;
    for (int to = 0; to < log_.size(); ++to) {
      const Rule& rule = pairs_[from][to].rule;
      if (to != from && (rule.held | rule.lost) != 0)
        absl::StrAppend(&unreached, ", replica", to);
    }
    if (unreached.empty()) continue;
    absl::StrAppend(&text, "  cut: from replica", from, " to",
                    unreached.substr(1), "\n");
  }
  return text;
}

}  // namespace quorate::fuzz
