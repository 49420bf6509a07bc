// Errors that name the fields of a request. They travel as the payload of an
// absl::Status, so code that only passes an error on needs nothing from here.

#ifndef QUORATE_CORE_DEFINITIONS_SPEC_PROBLEM_H_
#define QUORATE_CORE_DEFINITIONS_SPEC_PROBLEM_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::marathon {

struct Problem {
  std::string path;  // "/healthChecks(0)/portIndex"
  std::string error;
  bool operator==(const Problem&) const = default;
};

class Problems {
 public:
  // Problems beyond this number are dropped.
  static constexpr size_t kMax = 100;

  void Add(absl::string_view path, absl::string_view error);
  bool empty() const { return list_.empty(); }

  // OK if there are none. Otherwise InvalidArgument with `message`, from which
  // ProblemsOf recovers the list.
  absl::Status ToStatus(
      absl::string_view message = "Object is not valid") const;
  // Replaces the problems of `error`, which may have any code, with these.
  absl::Status AttachTo(absl::Status error) const;

  // A warning does not make a request invalid, and is in no status.
  void Warn(absl::string_view path, absl::string_view text);
  const std::vector<Problem>& warnings() const { return warnings_; }

 private:
  std::vector<Problem> list_;
  std::vector<Problem> warnings_;
};

// An InvalidArgument status with a single problem.
absl::Status InvalidField(absl::string_view path, absl::string_view error);

std::vector<Problem> ProblemsOf(const absl::Status& status);

// "/volumes(2)" for "/volumes" and 2.
std::string ItemPath(absl::string_view path, size_t index);

}  // namespace quorate::marathon

#endif  // QUORATE_CORE_DEFINITIONS_SPEC_PROBLEM_H_
