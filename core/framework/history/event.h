// Something that has happened to an app, a pod, a job or a host.

#ifndef QUORATE_CORE_FRAMEWORK_HISTORY_EVENT_H_
#define QUORATE_CORE_FRAMEWORK_HISTORY_EVENT_H_

#include <optional>
#include <string>

namespace quorate::history {

// A subject is the id of an app, a pod or a volume, or a name after a prefix.
inline constexpr char kJobPrefix[] = "job:";
inline constexpr char kHostPrefix[] = "host:";

// The names are stored, and docs/using/troubleshooting.md lists them.
namespace kind {
inline constexpr char kCreated[] = "created";
inline constexpr char kChanged[] = "changed";
inline constexpr char kScaled[] = "scaled";
inline constexpr char kDeleted[] = "deleted";
inline constexpr char kRolledBack[] = "rolled-back";
inline constexpr char kDeployed[] = "deployed";
inline constexpr char kNotDeployed[] = "not-deployed";
inline constexpr char kRequested[] = "requested";
inline constexpr char kStarted[] = "started";
inline constexpr char kStopped[] = "stopped";
inline constexpr char kFinished[] = "finished";
inline constexpr char kFailed[] = "failed";
inline constexpr char kOutOfMemory[] = "out-of-memory";
inline constexpr char kCheckFailed[] = "check-failed";
inline constexpr char kUnhealthy[] = "unhealthy";
inline constexpr char kUnreachable[] = "unreachable";
inline constexpr char kReturned[] = "returned";
inline constexpr char kLost[] = "lost";
inline constexpr char kMoving[] = "moving";
inline constexpr char kTransferred[] = "transferred";
inline constexpr char kMissed[] = "missed";
inline constexpr char kSuspended[] = "suspended";
}  // namespace kind

// A task that has ended, and the place of its sandbox.
struct EndedTask {
  std::string id;
  std::string framework_id;
  std::string agent_id;
  // These are empty for a task whose executor has the task's id.
  std::string executor_id = {};
  std::string directory = {};  // Below the executor's directory "runs".
};

struct Event {
  std::string subject;
  std::string kind;
  std::string message;
  std::string actor = {};  // The principal whose request has caused it.
  std::string host = {};
  std::optional<EndedTask> task = {};
};

}  // namespace quorate::history

#endif  // QUORATE_CORE_FRAMEWORK_HISTORY_EVENT_H_
