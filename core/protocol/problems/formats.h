// The messages that Slack, ntfy and Alertmanager take. Text from users appears
// only where the receiver does not interpret it.

#ifndef QUORATE_CORE_PROTOCOL_PROBLEMS_FORMATS_H_
#define QUORATE_CORE_PROTOCOL_PROBLEMS_FORMATS_H_

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "core/base/json/writer.h"
#include "core/protocol/problems/problems.pb.h"
#include "core/protocol/problems/sender.h"
#include "core/protocol/problems/tracker.h"

namespace quorate::problems {

inline constexpr char kAlertmanager[] = "alertmanager";
inline constexpr char kHeartbeat[] = "heartbeat";
inline constexpr int kMaxInNotice = 25;

// Returns a receiver without its URL, or InvalidArgument.
absl::StatusOr<Receiver> CheckReceiver(const std::string& format,
                                       const std::string& url);

Notice NoticeOf(const Tracker::Changes& changes, int64_t unix_seconds);
Notice TestNotice(int64_t unix_seconds);

// CheckReceiver has accepted `format` and `url`.
WebhookRequest Render(const std::string& format, const std::string& url,
                      const std::string& cluster, const Notice& notice);

// Writes an element of the list at /ui/problems.
void WriteEntry(const Entry& entry, json::JsonWriter& out);

inline const char* SeverityOf(const Entry& entry) {
  return entry.critical() ? "critical" : "warning";
}

}  // namespace quorate::problems

#endif  // QUORATE_CORE_PROTOCOL_PROBLEMS_FORMATS_H_
