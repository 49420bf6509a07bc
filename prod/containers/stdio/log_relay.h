// Copies a container's output to the files stdout and stderr, and rotates them.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_
#define QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace quorate::prod {

class LogForwarder;

struct Rotation {
  uint64_t max_bytes = 0;  // Of one file; 0 turns rotation off.
  int max_files = 1;       // Including the current one.
};

// Appends `bytes` to the file `name` in `directory`. A full file becomes
// NAME.1, the former NAME.1 becomes NAME.2, and so on; the oldest is deleted.
// The log's index (core/files/log_index.h) is kept up to date.
// If the rotation fails, or another process keeps the file locked, the file
// grows on. Several processes may append to the same file. Anything but a
// regular file is refused without being opened. Root does not write to a file
// that has a second name, and rotates it early instead.
absl::Status AppendRotating(const std::string& directory,
                            const std::string& name, const Rotation& rotation,
                            absl::string_view bytes);

// Copies from the descriptors `out` and `err` (-1 for none) to the files in
// `directory`, until both have ended. Output that cannot be written, for
// example to a full disk, is dropped so that the container does not block; a
// line in the file then says how much is missing. `forwarder`, if not null,
// gets the output too.
//
// Bytes leave a pipe only after they were written to the file, so an empty pipe
// tells its writer that the file is complete.
void RelayLogs(int out, int err, const std::string& directory,
               const Rotation& rotation, LogForwarder* forwarder = nullptr);

// Reads the terminal `out` until it has ended, and keeps nothing.
void DiscardLogs(int out);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_
