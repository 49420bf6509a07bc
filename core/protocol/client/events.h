// The history of Marathon or Chronos.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_EVENTS_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_EVENTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

// An event and its repeats.
struct PastEvent {
  uint64_t id = 0;
  std::string name;  // "/shop/web", "job:nightly" or "host:node7".
  std::string kind;
  std::string message;
  int64_t count = 0;
  // In UTC, in a form that sorts by time.
  std::string first;
  std::string last;
  std::vector<std::string> hosts;
  std::string by;
  std::string task_id;  // The latest task that has ended in this way.
  json::Value source;

  void Read(const Field& in) {
    in.Required("id", id);
    in.Required("name", name);
    in.Required("kind", kind);
    in.Required("message", message);
    in.Required("count", count);
    in.Required("first", first);
    in.Required("last", last);
    in.Required("hosts", hosts);
    in.Optional("by", by);
    in.Optional("taskId", task_id);
    in.Read(source);
  }
};

// /quorate/history.
struct PastEventList {
  static constexpr char kSubject[] = "the list of events";

  std::vector<PastEvent> events;  // Oldest first.
  int64_t omitted = 0;            // Earlier ones that exceed the limit.

  void Read(const Field& in) {
    in.Required("events", events);
    in.Required("omitted", omitted);
  }
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_EVENTS_H_
