// The names of the jobs that Chronos runs for the scheduled services of
// projects. The service /shop/nightly is the job nightly@shop. Chronos' API
// accepts no name with an '@', so such a job never collides with a user's.

#ifndef QUORATE_CORE_PROTOCOL_WIRE_NAMES_H_
#define QUORATE_CORE_PROTOCOL_WIRE_NAMES_H_

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace quorate::wire {

// The executor id under which project_jobs.proto travels.
inline constexpr char kProjectJobs[] = "quorate/project-jobs";

inline std::string JobOfService(absl::string_view id) {
  const std::vector<absl::string_view> parts =
      absl::StrSplit(id, '/', absl::SkipEmpty());
  return absl::StrJoin(parts.rbegin(), parts.rend(), "@");
}

// Empty unless `name` is that of a project's job.
inline std::string ServiceOfJob(absl::string_view name) {
  if (!absl::StrContains(name, '@') || absl::StrContains(name, '/')) return "";
  const std::vector<absl::string_view> parts = absl::StrSplit(name, '@');
  return "/" + absl::StrJoin(parts.rbegin(), parts.rend(), "/");
}

}  // namespace quorate::wire

#endif  // QUORATE_CORE_PROTOCOL_WIRE_NAMES_H_
