// Decides whether the users of a volume work on its new copy, by the rules of a
// deployment: they must be available for their minimum uptime.

#ifndef QUORATE_CORE_MARATHON_VOLUMES_USER_WATCH_H_
#define QUORATE_CORE_MARATHON_VOLUMES_USER_WATCH_H_

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/marathon/volumes/movable_volume.h"

namespace quorate::marathon {

class UserWatch {
 public:
  // A user may fail at first because another one has yet to start.
  static constexpr int kMaxFailures = 3;

  // Both references outlive the watch. `agent_id` has the new copy.
  UserWatch(const TransferContext& context, const MovableVolume& volume,
            std::string agent_id);

  // True when they work.
  absl::StatusOr<bool> Poll();
  // False if a definition has changed, which may be the cause of a failure.
  bool blames_the_copy() const;

 private:
  struct User {
    RunSpecPtr spec;
    io::WallTime failed_at;
    int failures = 0;
  };

  // Whether each user's agent has seen it run after its uptime.
  bool AreConfirmed();
  absl::Status CheckFailures(const Workload& workload);

  const TransferContext& context_;
  const MovableVolume& volume_;
  const std::string agent_id_;
  const io::Instant began_;
  std::map<std::string, User> users_;  // By the id of the app or pod.
  // The id and the last change of each task, as they are since `steady_since_`.
  std::vector<std::pair<std::string, io::WallTime>> tasks_;
  io::Instant steady_since_;
  // By instance id. An entry is null once the agent has confirmed the instance.
  std::map<std::string, std::shared_ptr<void>> confirmations_;
};

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_MARATHON_VOLUMES_USER_WATCH_H_
