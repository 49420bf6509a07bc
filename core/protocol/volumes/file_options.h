// How definitions and tasks ask for uploaded files.
//
// In a definition they are an external volume whose name is a digest, or
// "secret:" and a key of the app's secrets. In a task they are a Docker volume
// named "APP@DIGEST", or a secret volume with that driver's options.

#ifndef QUORATE_CORE_PROTOCOL_VOLUMES_FILE_OPTIONS_H_
#define QUORATE_CORE_PROTOCOL_VOLUMES_FILE_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::volumes {

inline constexpr char kFilesProvider[] = "files";
inline constexpr char kFilesDriver[] = "quorate-files";
inline constexpr char kSecretFilePrefix[] = "secret:";
inline constexpr size_t kMaxFileMounts = 64;  // In one container.
// The executor id under which files.proto travels. No executor can have it.
inline constexpr char kFilesChannel[] = "quorate/files";

struct FileOptions {
  // InvalidArgument for a key other than "mode", "uid" and "gid", or a bad
  // value.
  absl::Status Set(absl::string_view key, absl::string_view value);

  std::optional<uint32_t> mode;  // Replaces the modes of regular files.
  uint32_t uid = 0;
  uint32_t gid = 0;
};

}  // namespace quorate::volumes

#endif  // QUORATE_CORE_PROTOCOL_VOLUMES_FILE_OPTIONS_H_
