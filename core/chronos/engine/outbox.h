#ifndef QUORATE_CORE_CHRONOS_ENGINE_OUTBOX_H_
#define QUORATE_CORE_CHRONOS_ENGINE_OUTBOX_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/framework/history/event.h"

namespace quorate::chronos {

struct TaskRef {
  std::string task_id;
  std::string agent_id;
};

struct Notification {
  std::string job;
  // "failed", "lost", "missed" or "disabled".
  std::string event;
  std::string message;
};

// What the engine wants done once the changes made so far are durable.
struct Outbox {
  std::vector<TaskRef> kills;
  std::vector<Notification> notifications;
  // These are stored with the changes. Their subjects are the names of jobs.
  std::vector<history::Event> events;
};

// Events since the process started.
struct Counters {
  int64_t launched = 0;
  int64_t succeeded = 0;
  int64_t failed = 0;
  int64_t killed = 0;
  int64_t missed = 0;
  int64_t lost = 0;
};

}  // namespace quorate::chronos

#endif  // QUORATE_CORE_CHRONOS_ENGINE_OUTBOX_H_
