// Copies a container's output to the files stdout and stderr, and rotates them.

#ifndef QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_
#define QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_

#include <string>

#include "prod/containers/stdio/log_file.h"  // IWYU pragma: export

namespace quorate::prod {

class LogForwarder;

// Copies from the descriptors `out` and `err` (-1 for none) to the files in
// `directory`, until both have ended. `forwarder`, if not null, gets the output
// too.
//
// Bytes leave a pipe only after they were written to the file, so an empty pipe
// tells its writer that the file is complete.
void RelayLogs(int out, int err, const std::string& directory,
               const Rotation& rotation, LogForwarder* forwarder = nullptr);

// Reads the terminal `out` until it has ended, and keeps nothing.
void DiscardLogs(int out);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_STDIO_LOG_RELAY_H_
