// A wire::Link over one connection: the handshake, then frames.

#ifndef QUORATE_CORE_PROTOCOL_LINK_STREAM_LINK_H_
#define QUORATE_CORE_PROTOCOL_LINK_STREAM_LINK_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/budget/memory_budget.h"
#include "core/protocol/link/challenge.h"
#include "core/protocol/link/frame.h"
#include "core/protocol/link/link.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::wire {

class StreamLink final : public Link, public io::Connection::Listener {
 public:
  // Returns the reply to the peer's handshake; an error rejects the link.
  using Answer = std::function<absl::StatusOr<Handshake>(const Handshake&)>;
  // Called when the handshake has ended; after an error the link is unusable.
  // The callback may destroy the link.
  using OnReady = std::function<void(const absl::Status&)>;

  explicit StreamLink(std::unique_ptr<io::Connection> connection);
  ~StreamLink() override;

  // Counts the link's buffers toward `budget`, which may then close the link.
  // `clock` outlives the link.
  void JoinBudget(io::Clock& clock, std::shared_ptr<MemoryBudget> budget);

  // Call exactly one of these, once. The dialing side sends its greeting first.
  // The accepting side has already read the greeting, and passes the bytes that
  // followed it.
  void Dial(const Handshake& mine, OnReady ready);
  void Accept(absl::string_view after_greeting, Answer answer, OnReady ready);

  void Start(Link::Listener* listener) override;
  bool Send(absl::string_view payload) override;
  const Handshake& peer() const override { return peer_; }
  uint32_t version() const override { return version_; }
  io::Endpoint peer_address() const override { return peer_address_; }

  void OnData(absl::string_view bytes) override;
  void OnEnd() override;
  void OnClosed(const absl::Status& reason) override;

 private:
  void Drain();
  absl::Status Greet(absl::string_view* bytes);
  absl::Status OnHandshakeFrame(absl::string_view payload);
  absl::Status OnHandshake(absl::string_view payload);
  absl::Status AnswerHandshake(absl::string_view payload);
  absl::Status ContinueChallenge(absl::string_view payload);
  void WriteHandshakeFrame(absl::string_view payload);
  void FinishChallenge();
  void BecomeReady(const absl::Status& status);
  void Close(const absl::Status& reason);
  void ReportClosed(const absl::Status& reason);
  size_t HeldBytes() const;
  void Charge();
  void Evict(io::Clock& clock);

  std::unique_ptr<io::Connection> connection_;  // Null after an eviction.
  const io::Endpoint peer_address_;
  Link::Listener* listener_ = nullptr;
  Answer answer_;  // Set on the accepting side.
  OnReady ready_;
  Handshake mine_;
  Handshake peer_;
  uint32_t version_ = 0;  // Set once the peer's handshake is accepted.
  std::unique_ptr<Challenge> challenge_;  // Until the link is ready.
  // These are set for an authenticated link without TLS.
  std::optional<FrameSigner> outgoing_, incoming_;
  bool has_greeted_ = false;  // True once this side has sent its greeting.
  std::string greeting_;  // The part of the peer's greeting that has arrived.
  bool greeted_ = false;
  bool shaken_ = false;
  bool closed_ = false;
  // Shared with a running delivery loop, whose payloads point into it.
  std::shared_ptr<FrameDecoder> decoder_;
  std::shared_ptr<MemoryBudget> budget_;  // May be null.
  std::optional<MemoryBudget::Share> share_;
  io::Timer report_eviction_;
  // Lets a running delivery loop detect that a callback destroyed the link.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_LINK_STREAM_LINK_H_
