#include "core/agent/checkpoint/status_updates.h"

#include <glog/logging.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::agent {

using OutputKind = StatusUpdates::Output::Kind;

const StatusUpdates::Pending* StatusUpdates::FindPending(
    const State& state, absl::string_view uuid) {
  for (const Pending& pending : state.pending) {
    if (pending.update->uuid == uuid) return &pending;
  }
  return nullptr;
}

bool StatusUpdates::IsAcknowledged(const State& state, absl::string_view uuid) {
  return std::find(state.acknowledged.begin(), state.acknowledged.end(),
                   uuid) != state.acknowledged.end();
}

uint64_t StatusUpdates::Persist(State& state, OutputKind kind,
                                SharedUpdate update, Outputs* out) {
  if (!state.checkpointed) return 0;
  state.last_write = ++last_write_;
  out->push_back(
      {.kind = kind, .update = std::move(update), .write = state.last_write});
  return state.last_write;
}

absl::Status StatusUpdates::OnUpdate(io::Instant now,
                                     const SharedUpdate& update,
                                     bool checkpointed, Outputs* out) {
  const auto [it, is_new] = streams_.try_emplace(update->stream);
  State& state = it->second;
  if (is_new) state.checkpointed = checkpointed;
  uint64_t write = state.last_write;
  if (const Pending* known = FindPending(state, update->uuid)) {
    write = known->write;
  } else if (!state.ended && !IsAcknowledged(state, update->uuid)) {
    if (state.pending.size() >= kMaxPending && !update->terminal) {
      return absl::ResourceExhaustedError(
          absl::StrCat("task '", update->stream.task_id, "' has ", kMaxPending,
                       " status updates that wait for acknowledgement"));
    }
    write = Persist(state, OutputKind::kPersistUpdate, update, out);
    state.pending.push_back({update, write});
    state.ended = update->terminal;
    if (state.pending.size() == 1 && !paused_) Forward(now, *it, out);
  }
  out->push_back(
      {.kind = OutputKind::kAccepted, .update = update, .after = write});
  return absl::OkStatus();
}

absl::Status StatusUpdates::OnAcknowledgement(io::Instant now,
                                              const Stream& stream,
                                              absl::string_view uuid,
                                              Outputs* out) {
  const auto it = streams_.find(stream);
  if (it == streams_.end() || it->second.pending.empty() ||
      it->second.pending.front().update->uuid != uuid) {
    return absl::NotFoundError("no update waits for this acknowledgement");
  }
  State& state = it->second;
  const SharedUpdate front = state.pending.front().update;
  const uint64_t write =
      Persist(state, OutputKind::kPersistAcknowledgement, front, out);
  PopFront(state);
  SetDue(*it, std::nullopt);
  if (front->terminal) {
    out->push_back(
        {.kind = OutputKind::kFinished, .update = front, .after = write});
    RememberFormer(state);
    streams_.erase(it);
  } else if (!state.pending.empty() && !paused_) {
    Forward(now, *it, out);
  }
  return absl::OkStatus();
}

void StatusUpdates::PopFront(State& state) {
  state.acknowledged.push_back(state.pending.front().update->uuid);
  if (state.acknowledged.size() > kMaxRemembered) {
    state.acknowledged.erase(state.acknowledged.begin());
  }
  state.pending.erase(state.pending.begin());
  state.retry.Reset();
}

void StatusUpdates::RememberFormer(State& state) {
  for (std::string& uuid : state.acknowledged) {
    const auto [it, is_new] = former_.insert(std::move(uuid));
    if (is_new) former_in_order_.push_back(it);
  }
  while (former_.size() > kMaxFormer) {
    former_.erase(former_in_order_.front());
    former_in_order_.pop_front();
  }
}

void StatusUpdates::Forward(io::Instant now, Streams::value_type& entry,
                            Outputs* out) {
  State& state = entry.second;
  // The output waits for all writes of the stream, so that it cannot overtake
  // an acknowledgement that is not durable yet.
  out->push_back({.kind = OutputKind::kForward,
                  .update = state.pending.front().update,
                  .after = state.last_write});
  state.forwarded = now;
  SetDue(entry, now + state.retry.Next());
}

void StatusUpdates::SetDue(Streams::value_type& entry,
                           std::optional<io::Instant> due) {
  auto& [stream, state] = entry;
  if (state.due.has_value()) due_.erase({*state.due, stream});
  state.due = due;
  if (due.has_value()) due_.insert({*due, stream});
}

void StatusUpdates::Resume(io::Instant now, Outputs* out) {
  paused_ = false;
  for (auto& entry : streams_) {
    if (entry.second.pending.empty()) continue;
    entry.second.retry.Reset();
    Forward(now, entry, out);
  }
}

void StatusUpdates::Repeat(io::Instant now, absl::string_view framework_id,
                           Outputs* out) {
  if (paused_) return;
  for (auto& entry : streams_) {
    State& state = entry.second;
    if (entry.first.framework_id != framework_id || state.pending.empty()) {
      continue;
    }
    state.retry.Reset();
    if (now - state.forwarded >= kMinRetry) {
      Forward(now, entry, out);
    } else {
      // A framework that keeps reconnecting does not get the update each time.
      SetDue(entry, state.forwarded + kMinRetry);
    }
  }
}

void StatusUpdates::Pause() {
  paused_ = true;
  for (auto& entry : streams_) SetDue(entry, std::nullopt);
}

void StatusUpdates::OnTimer(io::Instant now, Outputs* out) {
  while (!due_.empty() && due_.begin()->first <= now) {
    Forward(now, *streams_.find(due_.begin()->second), out);
  }
}

std::optional<io::Instant> StatusUpdates::NextRetry() const {
  if (due_.empty()) return std::nullopt;
  return due_.begin()->first;
}

bool StatusUpdates::Recover(const Stream& stream,
                            const std::vector<Record>& records) {
  State state;
  state.checkpointed = true;
  bool finished = false;
  for (const auto& [update, acknowledged_uuid] : records) {
    if (update != nullptr) {
      if (state.ended || FindPending(state, update->uuid) != nullptr) continue;
      state.pending.push_back({update, 0});
      state.ended = update->terminal;
    } else if (!state.pending.empty() &&
               state.pending.front().update->uuid == acknowledged_uuid) {
      finished = state.pending.front().update->terminal;
      PopFront(state);
    }
  }
  if (finished) {
    RememberFormer(state);
  } else {
    streams_[stream] = std::move(state);
  }
  return !finished;
}

void StatusUpdates::Remove(absl::string_view framework_id) {
  for (auto it = streams_.begin(); it != streams_.end();) {
    if (it->first.framework_id == framework_id) {
      SetDue(*it, std::nullopt);
      it = streams_.erase(it);
    } else {
      ++it;
    }
  }
}

void StatusUpdates::Remove(const Stream& stream) {
  const auto it = streams_.find(stream);
  if (it == streams_.end()) return;
  SetDue(*it, std::nullopt);
  streams_.erase(it);
}

bool StatusUpdates::Knows(const Stream& stream, absl::string_view uuid) const {
  const auto it = streams_.find(stream);
  return it != streams_.end() && (FindPending(it->second, uuid) != nullptr ||
                                  IsAcknowledged(it->second, uuid));
}

bool StatusUpdates::HasPending(const Stream& stream) const {
  const auto it = streams_.find(stream);
  return it != streams_.end() && !it->second.pending.empty();
}

size_t StatusUpdates::longest() const {
  size_t longest = 0;
  for (const auto& [stream, state] : streams_) {
    longest = std::max(longest, state.pending.size());
  }
  return longest;
}

bool StatusUpdates::has_overdue() const {
  return std::ranges::any_of(streams_, [](const auto& each) {
    const State& state = each.second;
    return state.due && *state.due - state.forwarded > kMinRetry;
  });
}

void StatusUpdates::CheckInvariants() const {
  size_t due = 0;
  for (const auto& [stream, state] : streams_) {
    CHECK_LE(state.pending.size(), kMaxPending + 1) << stream.task_id;
    CHECK_LE(state.acknowledged.size(), kMaxRemembered) << stream.task_id;
    CHECK_LE(state.last_write, last_write_) << stream.task_id;
    // A pending update has a retry if, and only if, the machine is not paused.
    CHECK_EQ(state.due.has_value(), !paused_ && !state.pending.empty())
        << stream.task_id;
    if (state.due.has_value()) {
      ++due;
      CHECK(due_.count({*state.due, stream})) << stream.task_id;
    }
    // A terminal update is the last one, and keeps the stream until it is
    // acknowledged.
    for (size_t i = 0; i < state.pending.size(); ++i) {
      const bool last = i + 1 == state.pending.size();
      CHECK_EQ(state.pending[i].update->terminal, last && state.ended)
          << stream.task_id;
    }
    CHECK(!state.ended || !state.pending.empty()) << stream.task_id;
  }
  CHECK_EQ(due, due_.size());
  CHECK_EQ(former_.size(), former_in_order_.size());
}

}  // namespace quorate::agent
