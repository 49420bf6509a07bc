#include "core/framework/history/history.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

namespace quorate::history {
namespace {

bool ChangesDefinition(const std::string& name) {
  return name == kind::kCreated || name == kind::kChanged ||
         name == kind::kScaled || name == kind::kDeleted ||
         name == kind::kRolledBack;
}

// The messages of these kinds have a measurement or an address.
bool HasVaryingMessage(const std::string& name) {
  return name == kind::kOutOfMemory || name == kind::kCheckFailed ||
         name == kind::kUnhealthy;
}

void Shorten(std::string& message) {
  size_t size = History::kMaxMessageBytes;
  if (message.size() <= size) return;
  while (size > 0 && (message[size] & 0xC0) == 0x80) --size;  // Within UTF-8.
  message = message.substr(0, size) + "...";
}

}  // namespace

void History::Load(const store::State& state, const TeamOf& team_of) {
  events_.Load(state, team_of);
  tasks_.Load(state, team_of);
  sequence_ = std::max(events_.last_sequence(), tasks_.last_sequence());
}

void History::Add(Event event, io::WallTime now) {
  const int64_t now_ms = now.time_since_epoch() / std::chrono::milliseconds(1);
  Shorten(event.message);
  ++sequence_;
  if (event.task) tasks_.Add(event, sequence_, now_ms, /*earlier=*/nullptr);
  const Entry* earlier = FindRepeated(event, now_ms);
  events_.Add(std::move(event), sequence_, now_ms, earlier);
}

const Entry* History::FindRepeated(const Event& event, int64_t now_ms) const {
  const auto subject = events_.subjects().find(event.subject);
  if (subject == events_.subjects().end()) return nullptr;
  const auto own = subject->second.find(event.kind);
  if (own == subject->second.end()) return nullptr;
  uint64_t last_change = 0;
  for (const auto& [name, series] : subject->second) {
    if (!ChangesDefinition(name)) continue;
    last_change = std::max(last_change, series.rbegin()->first);
  }
  for (const auto& [sequence, entry] : std::views::reverse(own->second)) {
    if (sequence <= last_change || now_ms - entry.last_ms > kMaxPauseMs) break;
    if (entry.event.actor == event.actor &&
        (entry.event.message == event.message ||
         HasVaryingMessage(event.kind))) {
      return &entry;
    }
  }
  return nullptr;
}

void History::TakeChanges(store::Transaction& transaction) {
  events_.TakeChanges(transaction);
  tasks_.TakeChanges(transaction);
}

const Event* History::FindTask(const std::string& subject,
                               const std::string& task_id) const {
  for (const EntryTable* table : {&tasks_, &events_}) {
    const auto kinds = table->subjects().find(subject);
    if (kinds == table->subjects().end()) continue;
    for (const auto& [name, series] : kinds->second) {
      for (const auto& [sequence, entry] : series) {
        const auto& task = entry.event.task;
        if (task && task->id == task_id) return &entry.event;
      }
    }
  }
  return nullptr;
}

}  // namespace quorate::history
