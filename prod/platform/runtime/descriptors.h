// The limit on open file descriptors (RLIMIT_NOFILE).

#ifndef QUORATE_PROD_PLATFORM_RUNTIME_DESCRIPTORS_H_
#define QUORATE_PROD_PLATFORM_RUNTIME_DESCRIPTORS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace quorate::prod {

// Raises the soft limit to the hard limit. Call it before any thread starts.
void RaiseDescriptorLimit();

// Undoes RaiseDescriptorLimit, if that was called, for a child that is about to
// exec: programs that use select(2) break above 1,024 descriptors.
// Async-signal-safe.
void RestoreDescriptorLimit();

// Whether only the reserve is left, which is for files, child processes and
// outgoing connections: a quarter of the limit, at most 256 descriptors.
// `open_fd` is any open descriptor.
bool DescriptorsRunLow(int open_fd);

// The cause and the remedy, for a message about EMFILE or ENFILE.
std::string DescribeDescriptorShortage(int error);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_PLATFORM_RUNTIME_DESCRIPTORS_H_
