// Reports the text of a small file within a second whenever that is new.

#ifndef QUORATE_CORE_HOSTS_FILE_WATCH_H_
#define QUORATE_CORE_HOSTS_FILE_WATCH_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "io/environment.h"

namespace quorate::hosts {

class FileWatch {
 public:
  // Changes nothing if it fails. That error and those of reading are logged.
  using Apply = std::function<absl::Status(const std::string& text)>;

  // `environment` outlives the watch.
  FileWatch(io::Environment& environment, std::string path, Apply apply);

 private:
  void Read();
  void OnRead();

  io::Environment& environment_;
  const std::string path_;
  const Apply apply_;
  absl::StatusOr<std::string> read_;  // The work queue's during a read.
  absl::StatusOr<std::string> handled_;
  io::Timer timer_;
  // Last, so that it waits for a read before the other members are destroyed.
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::hosts

#endif  // QUORATE_CORE_HOSTS_FILE_WATCH_H_
