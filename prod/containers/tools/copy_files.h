// The two ends of `mesos cp`. These functions change the whole process, so they
// run in mesos-unpack.

#ifndef QUORATE_PROD_CONTAINERS_TOOLS_COPY_FILES_H_
#define QUORATE_PROD_CONTAINERS_TOOLS_COPY_FILES_H_

#include <string>
#include <vector>

#include "absl/status/status.h"

namespace quorate::prod {

// Takes the root directory and the mounts of the running container whose image
// is at `rootfs`, and gives up all privileges except those over files.
absl::Status EnterContainerFiles(const std::string& rootfs);

// `words` are one of:
//
//   pack PATH                   writes a tar stream to the standard output
//   unpack PATH NAME [owners]   extracts the standard input
//
// A packed stream has the last part of PATH at its top. If the PATH of `unpack`
// is a directory, the stream goes into it, and otherwise NAME becomes PATH. The
// NAME "-" stands for a stream with any entries.
absl::Status CopyFiles(const std::vector<std::string>& words);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_TOOLS_COPY_FILES_H_
