// Downloads files into sandboxes. In production each call is a process that
// runs as the task's user.

#ifndef QUORATE_IO_FETCHER_H_
#define QUORATE_IO_FETCHER_H_

#include <cstdint>
#include <memory>
#include <string>

#include "io/clock.h"
#include "io/job.h"
#include "io/sandbox_path.h"

namespace quorate::io {

struct FetchSource {
  std::string uri;   // An http, https, ftp or ftps URL, or an absolute path.
  std::string user;  // Reads and writes as this user. Empty: the caller's own.
  // The transfer fails if no data arrives for this long.
  Duration stall_timeout{};
  // Limit on the file, and separately on the files extracted from it.
  uint64_t max_bytes = 0;
  // For a task on cluster networks: the path of its network namespace, in which
  // the download runs, and a text that is equal for equal sets of networks.
  std::string network_namespace = {};
  std::string networks = {};
};

struct FetchTarget {
  enum class Action {
    kCopy,
    kCopyExecutable,
    kExtract,     // A tar or zip archive, into the sandbox's top directory.
    kDecompress,  // "NAME.gz" becomes "NAME".
  };

  SandboxPath sandbox;  // Is given to the user.
  std::string file;     // Relative to the sandbox; parents are created.
  Action action = Action::kCopy;
};

// Errors have a message for the framework, without the URI.
class Fetcher {
 public:
  virtual ~Fetcher() = default;

  // Downloads to a new file that only the caller can read, and creates its
  // directory if necessary.
  virtual std::unique_ptr<Job> Download(const FetchSource& source,
                                        const std::string& cache_file,
                                        Job::Done done) = 0;

  // Puts a file into a sandbox: from `cache_file`, or from the source if that
  // is empty. A cached archive is extracted without being copied. Fails rather
  // than write outside the sandbox.
  virtual std::unique_ptr<Job> Fetch(const FetchSource& source,
                                     const std::string& cache_file,
                                     const FetchTarget& target,
                                     Job::Done done) = 0;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_FETCHER_H_
