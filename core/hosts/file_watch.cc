#include "core/hosts/file_watch.h"

#include <glog/logging.h>

#include <chrono>
#include <utility>

namespace quorate::hosts {

FileWatch::FileWatch(io::Environment& environment, std::string path,
                     Apply apply)
    : environment_(environment),
      path_(std::move(path)),
      apply_(std::move(apply)),
      work_queue_(environment.NewWorkQueue("file-watch")) {
  Read();
}

void FileWatch::Read() {
  const auto read = [this] { read_ = environment_.disk().ReadFile(path_); };
  const auto done = [this] { OnRead(); };
  // An error can pass without a change of the file.
  if (!read_.ok()) return work_queue_->Run(read, done);
  work_queue_->RunAfterChange({path_}, read, done);
}

void FileWatch::OnRead() {
  timer_ = environment_.clock().RunAfter(std::chrono::seconds(1),
                                         [this] { Read(); });
  if (std::exchange(handled_, read_) == read_) return;
  const absl::Status status = read_.ok() ? apply_(*read_) : read_.status();
  LOG_IF(ERROR, !status.ok()) << "keeping the previous content of " << path_
                              << ": " << status.message();
}

}  // namespace quorate::hosts
