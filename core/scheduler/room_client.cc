#include "core/scheduler/room_client.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "core/protocol/wire/room.h"

namespace quorate::scheduler {

void RoomClient::Watch() {
  constexpr io::Duration kInterval = std::chrono::seconds(2);
  if (std::exchange(is_ticking_, true)) return;
  tick_ = clock_.RunAfter(kInterval, [this] { Tick(); });
}

void RoomClient::Tick() {
  is_ticking_ = false;
  std::vector<wire::RoomRequest> waiting = framework_.Waiting();
  const auto before = std::exchange(seen_, {});
  for (const wire::RoomRequest& request : waiting) {
    const auto earlier = before.find(request.id());
    seen_[request.id()] = {
        request.launches(),
        calls_.subscribed() && earlier != before.end() &&
            (earlier->second.has_waited ||
             earlier->second.launches == request.launches())};
  }
  if (!waiting.empty()) Watch();
  Send(ReportOf(std::move(waiting)));
}

// The roles take turns, so that none can crowd the others out of the report.
wire::RoomReport RoomClient::ReportOf(
    std::vector<wire::RoomRequest> waiting) const {
  std::map<std::string, size_t> counts;
  std::multimap<size_t, wire::RoomRequest*> by_turn;
  for (wire::RoomRequest& request : waiting) {
    const auto seen = seen_.find(request.id());
    if (seen == seen_.end() || !seen->second.has_waited) continue;
    by_turn.emplace(counts[request.role()]++, &request);
  }
  wire::RoomReport report;
  size_t bytes = 0;
  for (const auto& [turn, request] : by_turn) {
    bytes += request->ByteSizeLong();
    if (report.requests_size() == wire::kMaxRoomRequests ||
        bytes > wire::kMaxRoomReportBytes / 4) {
      break;
    }
    *report.add_requests() = std::move(*request);
  }
  return report;
}

bool RoomClient::OnEvent(const mesos::v1::scheduler::Event& event) {
  if (event.message().executor_id().value() != wire::kRoom ||
      !event.message().agent_id().value().empty()) {
    return false;
  }
  wire::RoomAdvice advice;
  if (!advice.ParseFromString(event.message().data())) {
    LOG(WARNING) << "the master has sent malformed advice about room";
    return true;
  }
  OnAdvice(advice);
  return true;
}

void RoomClient::OnAdvice(const wire::RoomAdvice& advice) {
  framework_.OnAdvice(advice);
  bool replies = advice.wants_preemptible();
  if (replies) lists_preemptible_until_ = clock_.Now() + wire::kRoomLease;
  if (!replies && advice.answers().empty()) return;
  std::map<std::string, const wire::RoomAdvice::Answer*> answers;
  for (const auto& answer : advice.answers()) {
    answers[answer.id()] = &answer;
    replies |= !answer.candidates().empty();
  }
  wire::RoomReport report = ReportOf(framework_.Waiting());
  for (wire::RoomRequest& request : *report.mutable_requests()) {
    const wire::RoomAdvice::Answer* answer = answers[request.id()];
    if (answer == nullptr) continue;
    framework_.OnExplained(request.id(), answer->explanation());
    for (const mesos::v1::Offer& offer : answer->candidates()) {
      const bool fits = framework_.CouldUse(request.id(), offer);
      request.set_choice(fits ? offer.agent_id().value() : "");
      if (fits) break;
    }
  }
  if (replies) Send(std::move(report));
}

void RoomClient::Send(wire::RoomReport report) {
  if (clock_.Now() < lists_preemptible_until_)
    framework_.ListPreemptible(report);
  std::string data = report.SerializeAsString();
  if (std::exchange(last_was_empty_, data.empty()) && data.empty()) return;
  CallQueue::Call call;
  call.set_type(CallQueue::Call::MESSAGE);
  call.mutable_message()->mutable_agent_id()->set_value("");
  call.mutable_message()->mutable_executor_id()->set_value(wire::kRoom);
  call.mutable_message()->set_data(std::move(data));
  calls_.SendNow(std::move(call));
}

}  // namespace quorate::scheduler
