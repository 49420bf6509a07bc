#ifndef QUORATE_CORE_CHRONOS_HTTP_NOTIFIER_H_
#define QUORATE_CORE_CHRONOS_HTTP_NOTIFIER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/backoff.h"
#include "core/base/http/client.h"
#include "core/chronos/job/options.h"
#include "io/clock.h"
#include "io/network.h"

namespace quorate::chronos {

// Parses "http://[user:password@]host[:port][/path][?query]". InvalidArgument
// for anything else; the message does not repeat the URL, which may be secret.
absl::StatusOr<Webhook> ParseWebhook(absl::string_view url);

// Posts JSON bodies to a webhook, one at a time and in order. The queue is in
// memory. A body is dropped, with a warning, when the queue is full or after
// kMaxAttempts failures.
class Notifier {
 public:
  static constexpr size_t kMaxQueuedBytes = 32 << 20;
  static constexpr int kMaxAttempts = 5;

  // `clock` and `network` outlive the notifier.
  Notifier(io::Clock& clock, io::Network& network, Webhook webhook);

  void Post(std::string body);
  // Calls `done` once the body has been delivered or dropped.
  void Post(std::string body, std::function<void()> done);
  // Forgets all bodies, and calls no `done`.
  void Clear();

  int64_t dropped() const { return dropped_; }

 private:
  void Resolve();
  void Send(const io::Endpoint& server);
  void OnOutcome(const absl::Status& outcome);

  io::Clock& clock_;
  io::Network& network_;
  const Webhook webhook_;

  struct Entry {
    std::string body;
    std::function<void()> done;
  };
  std::deque<Entry> queue_;  // The first body is being delivered.
  size_t queued_bytes_ = 0;
  int attempts_ = 0;
  Backoff backoff_{std::chrono::seconds(1), std::chrono::seconds(8)};
  int64_t dropped_ = 0;
  std::unique_ptr<io::Connector> lookup_;
  std::unique_ptr<http::ClientConnection> connection_;
  io::Timer timer_;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_HTTP_NOTIFIER_H_
