#include "core/protocol/volumes/file_options.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/protocol/volumes/archive.h"

namespace quorate::volumes {

absl::Status FileOptions::Set(absl::string_view key, absl::string_view value) {
  if (key == "mode") {
    mode = ParseFileMode(value);
    if (mode) return absl::OkStatus();
    return absl::InvalidArgumentError(
        R"('mode' must be octal, from "0" to "0777")");
  }
  if (key != "uid" && key != "gid")
    return absl::InvalidArgumentError(
        "files have only the options 'mode', 'uid' and 'gid'");
  uint32_t& id = key == "uid" ? uid : gid;
  if (absl::SimpleAtoi(value, &id) && id != UINT32_MAX) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("'", key, "' must be a number from 0 to 4294967294"));
}

}  // namespace quorate::volumes
