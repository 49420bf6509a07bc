// The JSON form of the engine's events on /v2/events.

#ifndef QUORATE_CORE_MARATHON_HTTP_VIEWS_EVENTS_H_
#define QUORATE_CORE_MARATHON_HTTP_VIEWS_EVENTS_H_

#include "absl/strings/string_view.h"
#include "core/definitions/json/object.h"
#include "core/marathon/state/event.h"

namespace quorate::marathon {

// The `eventType`. The names of Quorate's own events start with "quorate_".
absl::string_view EventTypeName(Event::Type type);

// Writes all members except `eventType` and `timestamp`.
void WriteEvent(const Event& event, ObjectWriter& out);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_HTTP_VIEWS_EVENTS_H_
