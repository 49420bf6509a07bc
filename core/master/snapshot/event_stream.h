// The operator API's SUBSCRIBE: a snapshot of the cluster, followed without a
// gap by its changes.
//
// All subscribers read from one log of events, each at its own position. A
// subscriber's position is the end of the log at the instant of its snapshot.
// Events leave the log when every subscriber has passed them.

#ifndef QUORATE_CORE_MASTER_SNAPSHOT_EVENT_STREAM_H_
#define QUORATE_CORE_MASTER_SNAPSHOT_EVENT_STREAM_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/base/http/server.h"
#include "core/master/snapshot/budget.h"
#include "core/master/snapshot/state_reads.h"
#include "core/master/state/context.h"
#include "core/master/state/observer.h"
#include "core/protocol/api/master.pb.h"
#include "core/protocol/api/media.h"
#include "core/security/auth/view_filter.h"

namespace quorate::master {

class EventStream final : public ClusterObserver {
 public:
  // When the log is larger, the subscriber that is furthest behind is
  // disconnected. It holds the re-registration of about 100,000 tasks.
  static constexpr size_t kMaxLogBytes = 128 << 20;

  EventStream(Context& context, StateReads& reads,
              size_t max_log_bytes = kMaxLogBytes);
  ~EventStream() override;

  // With MasterOptions::max_operator_event_stream_subscribers, the oldest one
  // is disconnected.
  void Subscribe(const http::Request& request, api::MediaType accept,
                 http::Responder responder);

  size_t subscribers() const { return subscribers_.size(); }
  size_t log_bytes() const { return log_bytes_; }

  void OnAgentAdded(const Agent& agent) override;
  void OnAgentRemoved(const Agent& agent) override;
  void OnFrameworkAdded(const Framework& framework) override;
  void OnFrameworkChanged(const Framework& framework) override;
  void OnFrameworkRemoved(const Framework& framework) override;
  void OnTaskAdded(const Task& task) override;
  void OnTaskUpdated(const Task& task) override;

 private:
  using Event = mesos::v1::master::Event;

  struct Entry {
    Event::Type type = Event::UNKNOWN;
    // The id of an agent or framework that has yet to be described.
    std::string subject;
    std::string protobuf;
    std::string json;  // Made when a subscriber first needs it.
    // For filters.
    std::optional<std::string> framework_user;
    std::optional<std::string> task_user;
    std::string task_owner;
    bool has_reservations = false;
  };

  struct Listener {
    api::MediaType type = api::MediaType::kJson;
    auth::ViewFilter filter;
    uint64_t read_id = 0;
    // The position of the next event. Unset until the snapshot is taken.
    std::optional<uint64_t> position;
    // Null until the snapshot is written.
    std::unique_ptr<http::Stream> stream;
    bool blocked = false;
  };

  uint64_t end() const { return first_ + log_.size(); }
  Entry& Append(Event::Type type);
  void Encode(const Event& event, Entry& entry);
  void AppendTaskEvent(const Task& task, const Event& event);
  // Agents and frameworks are described at the end of the turn in which they
  // change, when all their fields are set.
  void Defer(Event::Type type, const std::string& id);
  void DescribeDeferred();

  void OnSnapshotSent(uint64_t id, std::unique_ptr<http::Stream> stream);
  void ScheduleDelivery();
  void Deliver();
  void DeliverTo(Listener& listener, Budget& budget);
  void AppendRecord(const Listener& listener, Entry& entry, Budget& budget,
                    std::string* out);
  void Trim();
  void Disconnect(uint64_t id, const char* reason);
  void Remove(uint64_t id);
  void ScheduleHeartbeat();

  Context& context_;
  StateReads& reads_;
  const size_t max_log_bytes_;
  metrics::Counter& disconnected_;
  std::deque<Entry> log_;
  uint64_t first_ = 0;      // The position of log_.front().
  uint64_t described_ = 0;  // No entry before this position is deferred.
  size_t log_bytes_ = 0;
  uint64_t last_id_ = 0;
  uint64_t last_served_ = 0;
  std::map<uint64_t, Listener> subscribers_;
  bool delivery_scheduled_ = false;
  io::Timer delivery_timer_;
  io::Timer heartbeat_timer_;
};

}  // namespace quorate::master

#endif  // QUORATE_CORE_MASTER_SNAPSHOT_EVENT_STREAM_H_
