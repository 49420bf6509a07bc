#include "core/protocol/client/tasks.h"

#include <algorithm>
#include <cstddef>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::client {
namespace {

constexpr size_t kUuidBytes = 36;
constexpr char kInstanceMarker[] = ".instance-";

// Removes the last dot of `text` and what follows it, and returns the latter.
absl::string_view TakeLastPart(absl::string_view& text) {
  const size_t dot = text.rfind('.');
  if (dot == text.npos) return std::exchange(text, {});
  return std::exchange(text, text.substr(0, dot)).substr(dot + 1);
}

TaskId ParseRunId(absl::string_view id) {
  const std::vector<absl::string_view> parts = absl::StrSplit(id, ':');
  if (parts.size() < 4) return {};
  return {
      TaskId::Form::kChronos, parts[3],
      id.substr(parts[0].size() + 1, parts[1].size() + 1 + parts[2].size())};
}

TaskId ParseIdEndingInUuid(absl::string_view id) {
  if (id.size() <= kUuidBytes) return {};
  absl::string_view name = id.substr(0, id.size() - kUuidBytes);
  const absl::string_view uuid = id.substr(name.size());
  if (uuid.find_first_not_of("0123456789abcdefABCDEF-") != uuid.npos) return {};
  if (absl::ConsumeSuffix(&name, kInstanceMarker))
    return {TaskId::Form::kInstance, name, uuid};
  for (const char* separator : {".marathon-", ".", "_"}) {
    if (absl::ConsumeSuffix(&name, separator))
      return {TaskId::Form::kLegacy, name, uuid};
  }
  return {};
}

}  // namespace

bool IsLive(absl::string_view state) {
  return state == "TASK_STAGING" || state == "TASK_STARTING" ||
         state == "TASK_RUNNING" || state == "TASK_KILLING";
}

bool MayBeLive(absl::string_view state) {
  // TASK_LOST is what older frameworks are told instead of TASK_UNREACHABLE.
  constexpr absl::string_view kEnded[] = {
      "TASK_DROPPED",  "TASK_ERROR",  "TASK_FAILED",
      "TASK_FINISHED", "TASK_GONE",   "TASK_GONE_BY_OPERATOR",
      "TASK_KILLED",   "TASK_UNKNOWN"};
  return !state.empty() && std::ranges::count(kEnded, state) == 0;
}

std::string TaskId::AppId() const {
  std::string id = absl::StrCat("/", name);
  std::ranges::replace(id, '_', '/');
  return id;
}

std::string TaskId::InstanceId() const {
  return absl::StrCat(name, kInstanceMarker, instance);
}

TaskId ParseTaskId(absl::string_view id) {
  if (absl::StartsWith(id, "ct:")) return ParseRunId(id);
  // From the end, because the names of apps may contain dots and "instance-".
  absl::string_view name = id;
  const absl::string_view incarnation = TakeLastPart(name);
  const absl::string_view container = TakeLastPart(name);
  absl::string_view uuid = TakeLastPart(name);
  if (!name.empty() && absl::ConsumePrefix(&uuid, "instance-") &&
      std::ranges::all_of(incarnation, absl::ascii_isdigit)) {
    return {TaskId::Form::kMarathon, name, uuid,
            container == "_app" ? "" : container};
  }
  for (; !id.empty(); TakeLastPart(id)) {
    const TaskId parts = ParseIdEndingInUuid(id);
    if (!parts.name.empty()) return parts;
  }
  return {};
}

}  // namespace quorate::client
