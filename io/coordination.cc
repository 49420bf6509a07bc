#include "io/coordination.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace quorate::io {
namespace {

bool IsPath(absl::string_view path) {
  if (path == "/") return true;
  if (!absl::ConsumePrefix(&path, "/")) return false;
  for (const char c : path) {
    if (static_cast<unsigned char>(c) < ' ') return false;
  }
  for (absl::string_view part : absl::StrSplit(path, '/')) {
    if (part.empty() || part == "." || part == "..") return false;
  }
  return true;
}

}  // namespace

absl::Status CoordinationSession::CheckMulti(
    const std::vector<Operation>& operations) {
  if (operations.empty()) return absl::InvalidArgumentError("no operations");
  size_t bytes = 0;
  for (const Operation& operation : operations) {
    if (!IsPath(operation.path)) {
      return absl::InvalidArgumentError(
          absl::StrCat("'", operation.path, "' is not a znode path"));
    }
    bytes += operation.path.size() + operation.data.size() + kOperationOverhead;
  }
  if (bytes <= kMaxMultiBytes) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "a multi-operation of ", bytes, " bytes; the limit is ", kMaxMultiBytes));
}

}  // namespace quorate::io
