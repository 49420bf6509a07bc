#include "core/protocol/work_dir/ids.h"

#include "absl/strings/str_cat.h"

namespace quorate::agent {

absl::Status ValidateId(absl::string_view id) {
  constexpr size_t kMaxFileNameBytes = 255;
  if (id.empty()) return absl::InvalidArgumentError("ID must not be empty");
  if (id.size() > kMaxFileNameBytes) {
    return absl::InvalidArgumentError("ID must not be longer than 255 bytes");
  }
  if (id == "." || id == "..") {
    return absl::InvalidArgumentError(
        absl::StrCat("'", id, "' is disallowed as an ID"));
  }
  for (const char c : id) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte == 0x7f || c == '/' || c == '\\') {
      return absl::InvalidArgumentError(
          absl::StrCat("'", id, "' contains invalid characters"));
    }
  }
  return absl::OkStatus();
}

}  // namespace quorate::agent
