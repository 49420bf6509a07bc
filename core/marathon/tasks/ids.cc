#include "core/marathon/tasks/ids.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/marathon/spec/id.h"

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
  absl::string_view instance_id = task_id;
  // Drops the incarnation and the container.
  for (int i = 0; i < 2; ++i) {
    instance_id = instance_id.substr(0, instance_id.rfind('.'));
  }
  if (instance_id.size() <= kSuffixBytes) return std::nullopt;
  const size_t end = instance_id.size() - kSuffixBytes;
  if (instance_id.substr(end, kMarker.size()) != kMarker) return std::nullopt;
  int incarnation = 0;
  if (!absl::SimpleAtoi(task_id.substr(task_id.rfind('.') + 1), &incarnation)) {
    incarnation = 0;
  }
  return TaskIdParts{
      .spec_id = absl::StrCat(
          "/", absl::StrReplaceAll(instance_id.substr(0, end), {{"_", "/"}})),
      .instance_id = std::string(instance_id),
      .incarnation = incarnation};
}

}  // namespace quorate::marathon
