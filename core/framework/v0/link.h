// The connection on which one actor sends messages to another. The protocol has
// no heartbeats, so the peer counts as gone when its link breaks.

#ifndef QUORATE_CORE_FRAMEWORK_V0_LINK_H_
#define QUORATE_CORE_FRAMEWORK_V0_LINK_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/budget/memory_budget.h"
#include "core/framework/v0/upid.h"
#include "google/protobuf/message_lite.h"
#include "io/environment.h"

namespace quorate::v0 {

class Link final : private io::Connection::Listener {
 public:
  static constexpr io::Duration kConnectTimeout = std::chrono::seconds(5);
  // The link breaks if the peer leaves more than this unread.
  static constexpr size_t kMaxQueuedBytes = 512 << 20;

  // Each may be null, runs from the event loop, and may destroy the link.
  struct Callbacks {
    std::function<void()> on_open;
    std::function<void(const absl::Status&)> on_broken;
  };

  // Begins to connect, always in plain text.
  Link(io::Environment& environment, Upid from, Upid to,
       Callbacks callbacks = {});

  // The link breaks if `budget` evicts what it has queued.
  void CountAgainst(std::shared_ptr<MemoryBudget> budget);

  // Queues the message, even before the link is open. A broken link drops it.
  void Send(const google::protobuf::MessageLite& message);
  void Send(absl::string_view name, absl::string_view body);

  bool broken() const { return broken_; }
  size_t queued_bytes() const;
  // True while the sender should wait. `callback` runs when that ends, and must
  // not destroy the link.
  bool congested() const { return congested_; }
  void OnDrained(std::function<void()> callback) {
    on_drained_ = std::move(callback);
  }
  // No callback runs afterwards.
  void Detach();

 private:
  void OnConnected(absl::StatusOr<std::unique_ptr<io::Connection>> connection);
  void Break(const absl::Status& reason);

  // Answers carry no information.
  void OnData(absl::string_view) override {}
  void OnEnd() override;
  void OnWritable() override;
  void OnClosed(const absl::Status& reason) override { Break(reason); }

  io::Clock& clock_;
  const Upid from_;
  const Upid to_;
  Callbacks callbacks_;
  std::function<void()> on_drained_;
  std::string unsent_;  // Until the link is open.
  bool congested_ = false;
  bool broken_ = false;
  std::unique_ptr<io::Connector> connector_;
  std::unique_ptr<io::Connection> connection_;
  io::Timer report_;
  std::shared_ptr<MemoryBudget> budget_;
  std::optional<MemoryBudget::Share> share_;
};

}  // namespace quorate::v0

#endif  // QUORATE_CORE_FRAMEWORK_V0_LINK_H_
