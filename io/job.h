// Long-running work of a backend, such as a download.

#ifndef QUORATE_IO_JOB_H_
#define QUORATE_IO_JOB_H_

#include <functional>
#include <memory>

#include "absl/status/status.h"

namespace quorate::io {

// Owns work in progress. Its callback runs once, on the event loop, never
// inside the call that started the work, and may destroy the job. Destroying
// the job earlier stops the work and drops the callback; partial results stay
// where they are. Work also stops when the calling process dies.
//
// A job must not outlive its backend.
class Job {
 public:
  using Done = std::function<void(absl::Status)>;

  virtual ~Job() = default;
};

}  // namespace quorate::io

#endif  // QUORATE_IO_JOB_H_
