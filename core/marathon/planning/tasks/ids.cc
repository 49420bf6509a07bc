#include "core/marathon/planning/tasks/ids.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/client/tasks.h"

namespace quorate::marathon {
namespace {

constexpr absl::string_view kMarker = ".instance-";
constexpr size_t kUuidBytes = 36;
constexpr size_t kSuffixBytes = kMarker.size() + kUuidBytes;

}  // namespace

std::string InstanceId(absl::string_view spec_id, absl::string_view uuid) {
  return absl::StrCat(UnderscoredId(spec_id), kMarker, uuid);
}

std::string TaskId(absl::string_view instance_id, absl::string_view container,
                   int incarnation) {
  return absl::StrCat(instance_id, ".", container.empty() ? "_app" : container,
                      ".", incarnation);
}

std::string LastTaskIdOf(const Reservation& reservation) {
  const Pod* pod = reservation.spec ? reservation.spec->pod() : nullptr;
  return TaskId(reservation.id, pod ? pod->containers.front().name : "",
                reservation.incarnation);
}

std::string PodExecutorId(absl::string_view instance_id) {
  return absl::StrCat("instance-",
                      instance_id.substr(0, instance_id.size() - kSuffixBytes),
                      ".", instance_id.substr(instance_id.size() - kUuidBytes));
}

std::optional<TaskIdParts> ParseTaskId(absl::string_view task_id) {
  const client::TaskId id = client::ParseTaskId(task_id);
  if (id.form != client::TaskId::Form::kMarathon ||
      id.instance.size() != kUuidBytes)
    return std::nullopt;
  int incarnation = 0;
  if (!absl::SimpleAtoi(task_id.substr(task_id.rfind('.') + 1), &incarnation)) {
    incarnation = 0;
  }
  return TaskIdParts{id.AppId(), id.InstanceId(), incarnation};
}

}  // namespace quorate::marathon
