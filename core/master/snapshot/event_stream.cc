#include "core/master/snapshot/event_stream.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/http/recordio.h"
#include "core/base/mutation.h"
#include "core/master/snapshot/encoders.h"
#include "core/master/state/limits.h"
#include "core/protocol/api/local_message.h"
#include "core/protocol/wire/leader_term.h"

namespace quorate::master {
namespace {

using api::MediaType;

// Relative to encoding a byte.
constexpr size_t kEventCost = 16;
constexpr size_t kWriteCost = 2048;
constexpr size_t kTranscodeCost = 2;

}  // namespace

EventStream::EventStream(Context& context, StateReads& reads,
                         size_t max_log_bytes)
    : context_(context),
      reads_(reads),
      max_log_bytes_(max_log_bytes),
      disconnected_(context.metrics.AddCounter(
          "master/operator_event_stream_disconnections",
          "Subscribers that the master disconnected because they were too "
          "slow or too many.")) {
  context.cluster.AddObserver(this);
  // A deferred entry must not absorb changes that come after a snapshot, so
  // that each snapshot is the fold of a prefix of the log.
  reads.OnSnapshot([this] { DescribeDeferred(); });
  context.metrics.AddGauge("master/operator_event_stream_subscribers",
                           "Subscribers of the operator event stream.", [this] {
                             return static_cast<double>(subscribers());
                           });
  context.metrics.AddGauge("master/operator_event_stream_queued_bytes",
                           "Events that some subscriber has yet to be sent.",
                           [this] { return static_cast<double>(log_bytes()); });
}

EventStream::~EventStream() {
  context_.cluster.RemoveObserver(this);
  reads_.OnSnapshot(nullptr);
  for (const auto& [id, listener] : subscribers_) {
    reads_.Cancel(listener.read_id);
  }
}

void EventStream::Subscribe(const http::Request& request, MediaType accept,
                            http::Responder responder) {
  const size_t limit = context_.options.max_operator_event_stream_subscribers;
  if (limit == 0) {
    return responder.Send(
        http::Response::Text(503,
                             "The event stream is off: "
                             "--max_operator_event_stream_subscribers is 0"));
  }
  if (auto refusal = reads_.Overload()) {
    return responder.Send(*std::move(refusal));
  }
  if (subscribers_.size() >= limit) {
    Disconnect(subscribers_.begin()->first,
               "it is the oldest of --max_operator_event_stream_subscribers");
  }
  if (subscribers_.empty()) ScheduleHeartbeat();
  const uint64_t id = ++last_id_;
  Listener& listener = subscribers_[id];
  listener.type = accept;
  listener.filter = auth::ViewFilter(request);
  listener.read_id = reads_.Stream(
      {.kind = Query::Kind::kSubscribed,
       .encoding =
           accept == MediaType::kJson ? Encoding::kJson : Encoding::kProtobuf,
       .filter = listener.filter},
      responder.StartStream(
          200, {{std::string(wire::kTermHeader), wire::TermText(context_.term)},
                {"Content-Type", std::string(api::MediaTypeName(accept))}}),
      {.on_snapshot = [this, id] { subscribers_.at(id).position = end(); },
       .on_sent =
           [this, id](auto stream) { OnSnapshotSent(id, std::move(stream)); }});
}

void EventStream::OnSnapshotSent(uint64_t id,
                                 std::unique_ptr<http::Stream> stream) {
  if (stream == nullptr) return Remove(id);
  Listener& listener = subscribers_.at(id);
  if (Mutated(Bug::kTaskEventDropped)) listener.position = end();
  listener.stream = std::move(stream);
  listener.stream->OnClosed([this, id] { Remove(id); });
  listener.stream->OnWritable([this, id] {
    subscribers_.at(id).blocked = false;
    ScheduleDelivery();
  });
  Event heartbeat;
  heartbeat.set_type(Event::HEARTBEAT);
  listener.blocked = !listener.stream->Write(
      http::EncodeRecord(api::SerializeBody(listener.type, heartbeat)));
  ScheduleDelivery();
}

void EventStream::ScheduleHeartbeat() {
  heartbeat_timer_ = context_.clock().RunAfter(kHeartbeatInterval, [this] {
    Event heartbeat;
    heartbeat.set_type(Event::HEARTBEAT);
    Encode(heartbeat, Append(Event::HEARTBEAT));
    ScheduleHeartbeat();
  });
}

EventStream::Entry& EventStream::Append(Event::Type type) {
  ScheduleDelivery();
  log_bytes_ += sizeof(Entry);
  return log_.emplace_back(Entry{.type = type});
}

void EventStream::Encode(const Event& event, Entry& entry) {
  entry.protobuf = api::SerializeBody(MediaType::kProtobuf, event);
  log_bytes_ += entry.protobuf.size();
}

void EventStream::Defer(Event::Type type, const std::string& id) {
  if (subscribers_.empty()) return;
  // One event describes a framework that changes several times in a row.
  if (type == Event::FRAMEWORK_UPDATED && end() > described_ &&
      log_.back().type != Event::AGENT_ADDED && log_.back().subject == id) {
    return;
  }
  Append(type).subject = id;
}

void EventStream::DescribeDeferred() {
  const Cluster& cluster = context_.cluster;
  for (; described_ < end(); ++described_) {
    Entry& entry = log_[described_ - first_];
    if (entry.subject.empty()) continue;
    api::LocalMessage<Event> event;
    event->set_type(entry.type);
    if (entry.type == Event::AGENT_ADDED) {
      v1::AgentMessage& agent = *event->mutable_agent_added()->mutable_agent();
      v1::FillAgent(cluster, *cluster.agents().at(entry.subject), &agent);
      entry.has_reservations = v1::HasReservations(agent);
    } else {
      const Framework& framework = *cluster.frameworks().at(entry.subject);
      v1::FillFramework(
          framework,
          entry.type == Event::FRAMEWORK_ADDED
              ? event->mutable_framework_added()->mutable_framework()
              : event->mutable_framework_updated()->mutable_framework());
      entry.framework_user = framework.info.user();
    }
    entry.subject = std::string();
    Encode(*event, entry);
  }
}

void EventStream::OnAgentAdded(const Agent& agent) {
  Defer(Event::AGENT_ADDED, agent.id);
}

void EventStream::OnAgentRemoved(const Agent& agent) {
  if (subscribers_.empty()) return;
  DescribeDeferred();
  Event event;
  event.set_type(Event::AGENT_REMOVED);
  event.mutable_agent_removed()->mutable_agent_id()->set_value(agent.id);
  Encode(event, Append(event.type()));
}

void EventStream::OnFrameworkAdded(const Framework& framework) {
  Defer(Event::FRAMEWORK_ADDED, framework.id);
}

void EventStream::OnFrameworkChanged(const Framework& framework) {
  // Its fields are also set before it is added and after it is removed.
  if (context_.cluster.FindFramework(framework.id) != &framework) return;
  Defer(Event::FRAMEWORK_UPDATED, framework.id);
}

void EventStream::OnFrameworkRemoved(const Framework& framework) {
  if (subscribers_.empty()) return;
  DescribeDeferred();
  Event event;
  event.set_type(Event::FRAMEWORK_REMOVED);
  *event.mutable_framework_removed()->mutable_framework_info() = framework.info;
  Entry& entry = Append(event.type());
  entry.framework_user = framework.info.user();
  Encode(event, entry);
}

void EventStream::OnTaskAdded(const Task& task) {
  if (subscribers_.empty()) return;
  api::LocalMessage<Event> event;
  event->set_type(Event::TASK_ADDED);
  task.ToProto(event->mutable_task_added()->mutable_task());
  AppendTaskEvent(task, *event);
}

void EventStream::OnTaskUpdated(const Task& task) {
  if (subscribers_.empty()) return;
  api::LocalMessage<Event> event;
  event->set_type(Event::TASK_UPDATED);
  Event::TaskUpdated& update = *event->mutable_task_updated();
  api::LocalMessage<mesos::v1::Task> info;
  task.info.Unpack(info.get());
  *update.mutable_framework_id() = info->framework_id();
  update.set_state(info->state());
  mesos::v1::TaskStatus& status = *update.mutable_status();
  if (info->statuses().empty()) {
    status.set_state(info->state());
  } else {
    status = *info->statuses().rbegin();
  }
  *status.mutable_task_id() = info->task_id();
  *status.mutable_agent_id() = info->agent_id();
  AppendTaskEvent(task, *event);
}

void EventStream::AppendTaskEvent(const Task& task, const Event& event) {
  const Framework& framework =
      *context_.cluster.frameworks().at(task.framework_id());
  api::LocalMessage<mesos::v1::Task> info;
  task.info.Unpack(info.get());
  Entry& entry = Append(event.type());
  entry.framework_user = framework.info.user();
  entry.task_user = info->user().empty() ? framework.info.user() : info->user();
  entry.task_owner = auth::OwnerOfTask(task.id());
  Encode(event, entry);
}

void EventStream::ScheduleDelivery() {
  if (std::exchange(delivery_scheduled_, true)) return;
  delivery_timer_ =
      context_.clock().RunAfter(context_.options.read_slice_pause, [this] {
        delivery_scheduled_ = false;
        Deliver();
      });
}

// Subscribers take turns, beginning after the one that was served last.
void EventStream::Deliver() {
  DescribeDeferred();
  Budget budget(context_.options.read_slice_bytes);
  for (size_t left = subscribers_.size(); left > 0; --left) {
    auto next = subscribers_.upper_bound(last_served_);
    if (next == subscribers_.end()) next = subscribers_.begin();
    last_served_ = next->first;
    DeliverTo(next->second, budget);
    if (budget.exhausted()) {
      ScheduleDelivery();
      break;
    }
  }
  Trim();
}

void EventStream::DeliverTo(Listener& listener, Budget& budget) {
  if (listener.stream == nullptr) return;
  uint64_t& position = *listener.position;
  std::string record;
  bool wrote = false;
  while (position < end() && !listener.blocked && !budget.exhausted()) {
    record.clear();
    AppendRecord(listener, log_[position++ - first_], budget, &record);
    if (record.empty()) continue;
    // The connection sends the writes of one turn together.
    if (!std::exchange(wrote, true)) budget.Spend(kWriteCost);
    budget.Spend(record.size());
    // Each write is an HTTP chunk, and some clients expect one record in each.
    listener.blocked = !listener.stream->Write(record);
  }
}

void EventStream::AppendRecord(const Listener& listener, Entry& entry,
                               Budget& budget, std::string* out) {
  const auth::ViewFilter& filter = listener.filter;
  budget.Spend(kEventCost);
  if ((entry.framework_user &&
       !filter.FrameworkOfUser(*entry.framework_user)) ||
      (entry.task_user && !filter.TaskOfUser(*entry.task_user) &&
       !filter.TaskOfOwner(entry.task_owner))) {
    return;
  }
  const bool is_json = listener.type == MediaType::kJson;
  const bool is_filtered = entry.has_reservations && !filter.all();
  std::string own;
  if (is_filtered || (is_json && entry.json.empty())) {
    api::LocalMessage<Event> event;
    CHECK(event->ParsePartialFromString(entry.protobuf));
    if (is_filtered) {
      v1::FilterAgent(filter, event->mutable_agent_added()->mutable_agent());
    }
    std::string& text = is_filtered ? own : entry.json;
    text = api::SerializeBody(listener.type, *event);
    budget.Spend(Budget::kPerObject + kTranscodeCost * text.size());
    if (!is_filtered) log_bytes_ += text.size();
  }
  const std::string& shared = is_json ? entry.json : entry.protobuf;
  const std::string& record = is_filtered ? own : shared;
  absl::StrAppend(out, record.size(), "\n", record);
}

void EventStream::Trim() {
  while (true) {
    uint64_t slowest = 0;
    uint64_t needed = described_;
    for (const auto& [id, listener] : subscribers_) {
      if (!listener.position || *listener.position >= needed) continue;
      slowest = id;
      needed = *listener.position;
    }
    for (; first_ < needed; ++first_) {
      const Entry& entry = log_.front();
      log_bytes_ -= sizeof(Entry) + entry.protobuf.size() + entry.json.size();
      log_.pop_front();
    }
    if (log_bytes_ <= max_log_bytes_ || slowest == 0) return;
    Disconnect(slowest, "it has fallen too far behind");
  }
}

void EventStream::Disconnect(uint64_t id, const char* reason) {
  LOG(WARNING) << "disconnecting subscriber " << id
               << " of the operator event stream: " << reason;
  ++disconnected_;
  Remove(id);
}

void EventStream::Remove(uint64_t id) {
  const auto node = subscribers_.extract(id);
  if (node.empty()) return;
  reads_.Cancel(node.mapped().read_id);
  if (!subscribers_.empty()) return ScheduleDelivery();
  heartbeat_timer_.Cancel();
  described_ = first_ = end();
  log_.clear();
  log_bytes_ = 0;
}

}  // namespace quorate::master
