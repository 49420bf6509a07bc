// The form in which an uploaded file or directory is sent and stored:
//
//   [{"mode": "0755", "path": ""},
//    {"data": "aGkK", "mode": "0644", "path": "a.conf"},
//    {"link": "a.conf", "path": "b.conf"}]
//
// The first entry has the empty path and is the file or directory itself. An
// entry without `data` (in base64) and without `link` is a directory.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_ARCHIVE_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_ARCHIVE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace quorate::volumes {

// The limits of one archive. Paths count toward the bytes.
inline constexpr size_t kMaxFileBytes = 8 << 20;
inline constexpr size_t kMaxFileEntries = 4096;
inline constexpr size_t kMaxArchiveTextBytes = 12 << 20;

struct FileEntry {
  enum class Type { kFile, kDirectory, kLink };
  Type type = Type::kFile;
  uint32_t mode = 0444;
  std::string data;  // The content of a file, or the target of a link.
};

// By relative path, so a directory precedes what it holds.
using Archive = std::map<std::string, FileEntry>;

// Equal archives have equal texts.
std::string EncodeArchive(const Archive& archive);

// InvalidArgument beyond the limits, and unless the parent of each entry is a
// directory of the archive. Unpacking therefore never follows a link.
absl::StatusOr<Archive> DecodeArchive(absl::string_view text);

// "sha256:" and 64 hexadecimal digits.
std::string DigestOfArchive(absl::string_view text);
bool IsArchiveDigest(absl::string_view text);

// Octal digits, up to 777.
std::optional<uint32_t> ParseFileMode(absl::string_view text);

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_ARCHIVE_H_
