// Blocking work of a launch step, and the file operations that steps share.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_DISK_QUEUE_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_DISK_QUEUE_H_

#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "io/environment.h"

namespace quorate::agent {

// A work queue that passes the result of each piece of work to its callback.
// Declare it after the members that the work uses, so that it is destroyed
// first.
class DiskQueue {
 public:
  DiskQueue(io::Environment& environment, std::string name)
      : environment_(environment), name_(std::move(name)) {}

  // Runs `work(disk)` off the event loop, then `done(result)` on it.
  template <typename Work, typename Done>
  void Run(Work work, Done done) {
    using Result = std::invoke_result_t<Work&, io::Disk&>;
    if (work_queue_ == nullptr) work_queue_ = environment_.NewWorkQueue(name_);
    auto result = std::make_shared<std::optional<Result>>();
    work_queue_->Run(
        [result, work = std::move(work), &disk = environment_.disk()] {
          result->emplace(work(disk));
        },
        [result, done = std::move(done)] { done(std::move(**result)); });
  }

 private:
  io::Environment& environment_;
  const std::string name_;
  std::unique_ptr<io::WorkQueue> work_queue_;
};

// Creates or replaces a file, without syncing it.
absl::Status WriteFile(io::Disk& disk, const std::string& path,
                       absl::string_view content);

// These three treat a missing path as an empty one.
absl::StatusOr<std::string> ReadIfPresent(io::Disk& disk,
                                          const std::string& path);
absl::StatusOr<std::vector<std::string>> ListIfPresent(io::Disk& disk,
                                                       const std::string& path);
absl::Status RemoveIfPresent(io::Disk& disk, const std::string& path);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_DISK_QUEUE_H_
