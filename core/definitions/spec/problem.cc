#include "core/definitions/spec/problem.h"

#include <algorithm>

#include "absl/strings/cord.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace quorate::marathon {
namespace {

// The payload has two C-escaped lines for each problem: path and error.
constexpr char kPayloadType[] = "quorate/marathon.Problems";

// Paths and errors may quote the request, so they are cut to this length.
constexpr size_t kMaxTextBytes = 1024;

}  // namespace

void Problems::Add(absl::string_view path, absl::string_view error) {
  if (list_.size() >= kMax) return;
  Problem problem{
      path.empty() ? "/" : std::string(path.substr(0, kMaxTextBytes)),
      std::string(error.substr(0, kMaxTextBytes))};
  if (std::ranges::find(list_, problem) == list_.end()) {
    list_.push_back(std::move(problem));
  }
}

absl::Status Problems::ToStatus(absl::string_view message) const {
  if (list_.empty()) return absl::OkStatus();
  return AttachTo(absl::InvalidArgumentError(message));
}

absl::Status Problems::AttachTo(absl::Status error) const {
  std::string payload;
  for (const Problem& problem : list_) {
    absl::StrAppend(&payload, absl::Utf8SafeCEscape(problem.path), "\n",
                    absl::Utf8SafeCEscape(problem.error), "\n");
  }
  error.SetPayload(kPayloadType, absl::Cord(payload));
  return error;
}

void Problems::Warn(absl::string_view path, absl::string_view text) {
  if (warnings_.size() < kMax)
    warnings_.push_back({std::string(path), std::string(text)});
}

absl::Status InvalidField(absl::string_view path, absl::string_view error) {
  Problems problems;
  problems.Add(path, error);
  return problems.ToStatus();
}

std::vector<Problem> ProblemsOf(const absl::Status& status) {
  std::vector<Problem> problems;
  const auto payload = status.GetPayload(kPayloadType);
  if (!payload) return problems;
  const std::vector<std::string> lines =
      absl::StrSplit(std::string(*payload), '\n');
  for (size_t i = 0; i + 1 < lines.size(); i += 2) {
    Problem& problem = problems.emplace_back();
    absl::CUnescape(lines[i], &problem.path);
    absl::CUnescape(lines[i + 1], &problem.error);
  }
  return problems;
}

std::string ItemPath(absl::string_view path, size_t index) {
  return absl::StrCat(path, "(", index, ")");
}

}  // namespace quorate::marathon
