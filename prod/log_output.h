// Keeps each log message on one line, so that text from a client, such as an id
// with a newline, cannot forge a line or control the reader's terminal.

#ifndef QUORATE_PROD_LOG_OUTPUT_H_
#define QUORATE_PROD_LOG_OUTPUT_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::prod {

// Writes newline and carriage return as \n and \r. The bytes of other control
// characters (but tab) and of Unicode's line separators become \xNN.
std::string EscapeForLog(absl::string_view text);

// From now on, all that glog writes is escaped. Call it once, after
// InitGoogleLogging. It turns off glog's own output to standard error, except
// for failed CHECKs.
void EscapeLogOutput(bool to_files);
// After EscapeLogOutput, also writes every message to standard error.
void LogToStderr();

}  // namespace quorate::prod

#endif  // QUORATE_PROD_LOG_OUTPUT_H_
