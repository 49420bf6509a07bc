// The webhooks and their queues of messages, which are both in the registry:
//
//   webhook/NAME               problems::Receiver
//   webhook-paused/NAME        the same, in a trial until it is started
//   webhook-queue/NAME/NUMBER  problems::Notice
//   the secret "webhook:NAME"  the URL
//
// A message is erased after it has been accepted, so a failover may repeat one,
// but loses none. One that is refused for good gives way to a message with only
// its counts, and that one to the next message.

#ifndef QUORATE_CORE_MASTER_PROBLEMS_WEBHOOKS_H_
#define QUORATE_CORE_MASTER_PROBLEMS_WEBHOOKS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "core/base/backoff.h"
#include "core/master/problems/checks.h"
#include "core/protocol/problems/formats.h"

namespace quorate::master {

class Webhooks {
 public:
  static constexpr size_t kMaxReceivers = 8;
  static constexpr size_t kMaxQueued = 100;
  // Heartbeats, and the alerts that Alertmanager would forget, are repeated.
  static constexpr io::Duration kRepeatInterval = std::chrono::minutes(1);

  using Done = std::function<void(const absl::Status&)>;
  struct Request {
    std::string name;
    std::string actor;
    std::string format = {};  // These three are for Add.
    std::string url = {};
    bool replace = false;
    bool start = false;  // Add takes the format and URL of a paused webhook.
  };

  // Both arguments outlive this object.
  Webhooks(Context& context, const problems::Tracker& tracker)
      : context_(context), tracker_(tracker) {}

  // Stores or replaces the webhook if it accepts a test message.
  void Add(const Request& request, const Done& done);
  void Remove(const Request& request, const Done& done);
  void Test(const Request& request, const Done& done);

  // Adds the message to `write`, for each webhook.
  void Enqueue(const problems::Tracker::Changes& changes,
               registry::Operation& write);
  // Starts the requests that are due.
  void Deliver();
  // While this holds, nothing may be enqueued, since the receivers are
  // changing.
  bool changing() const { return changing_; }

  std::map<std::string, problems::Receiver> receivers() const;
  std::string ListJson() const;
  void AddProblems(ProblemList& out) const;

 private:
  struct Delivery {
    std::unique_ptr<io::Job> job;
    bool busy = false;
    io::Instant retry_at = io::Instant::min();
    io::Instant repeat_at = io::Instant::min();
    Backoff backoff{std::chrono::seconds(2), std::chrono::seconds(30)};
    std::string error;  // Of the latest request.
  };

  std::map<std::string, problems::Receiver> WithPaused() const;
  void Start(const Request& request, const Done& done);
  absl::Status CheckAddable(const std::string& name) const;
  void Store(const Request& request, problems::Receiver receiver,
             const Done& done);
  void Change(registry::Operation first, registry::Operation second,
              const Done& done);
  void SendTest(const std::string& format, const std::string& url,
                const Done& done);
  std::set<std::string> QueueOf(const std::string& name) const;
  void Enqueue(const std::string& name, const problems::Notice& notice,
               registry::Operation& write);
  absl::StatusOr<std::string> UrlOf(const std::string& name,
                                    const problems::Receiver& receiver) const;
  void SendNext(const std::string& name, const problems::Receiver& receiver);
  void ShortenOrErase(const std::string& name, const std::string& key,
                      registry::Operation& write) const;
  void OnSent(const std::string& name, const std::string& key,
              const absl::Status& outcome);

  Context& context_;
  const problems::Tracker& tracker_;
  std::map<std::string, Delivery> deliveries_;  // By name.
  std::unique_ptr<io::Job> test_;
  bool changing_ = false;
  uint64_t last_number_ = 0;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_PROBLEMS_WEBHOOKS_H_
