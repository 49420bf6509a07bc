#include "core/agent/nested/log_follower.h"

#include <utility>

namespace quorate::agent {

LogFollower::LogFollower(io::Clock& clock, files::Files& files,
                         std::string sandbox, OutputFormat format,
                         http::Responder responder, Callbacks callbacks)
    : clock_(clock),
      files_(files),
      sandbox_(std::move(sandbox)),
      format_(format),
      callbacks_(std::move(callbacks)),
      responder_(std::move(responder)),
      timer_(clock.RunAfter(io::Duration::zero(), [this] { StartRound(); })) {}

void LogFollower::StartRound() {
  if (output_ != nullptr && output_->full()) {
    timer_ = clock_.RunAfter(kPollInterval, [this] { StartRound(); });
    return;
  }
  last_round_ = callbacks_.container_ended();
  progressed_ = false;
  Read(0);
}

void LogFollower::Read(size_t file) {
  files_.Read(sandbox_ + (file == 0 ? "/stdout" : "/stderr"),
              {.offset = offsets_[file], .rotated = true},
              [this, file, alive = std::weak_ptr<bool>(alive_)](auto content) {
                if (!alive.expired()) OnRead(file, content);
              });
}

void LogFollower::OnRead(size_t file,
                         const absl::StatusOr<files::Content>& content) {
  std::optional<uint64_t>& offset = offsets_[file];
  if (absl::IsNotFound(content.status())) {
    offset = offset.value_or(0);  // It has yet to be created.
  } else if (absl::IsAborted(content.status())) {
    progressed_ = true;  // It is being rotated.
  } else if (!content.ok()) {
    // Cutting the response tells the client that output is missing.
    const auto on_finished = callbacks_.on_finished;
    return on_finished();
  } else if (content->data.empty()) {
    offset = content->offset;
  } else {
    output_->Write(
        file == 0 ? io::Stdio::Stream::kOut : io::Stdio::Stream::kErr,
        content->data);
    offset = content->offset + content->data.size();
    progressed_ = true;
  }
  file == 0 ? Read(1) : EndRound();
}

void LogFollower::EndRound() {
  if (output_ == nullptr) {
    output_ = std::make_unique<OutputStream>(
        clock_, format_, std::move(responder_),
        OutputStream::Callbacks{.on_writable = [] {},
                                .on_closed = callbacks_.on_finished});
  }
  if (last_round_ && !progressed_) {
    output_->Close();
    const auto on_finished = callbacks_.on_finished;
    return on_finished();
  }
  timer_ = clock_.RunAfter(progressed_ ? io::Duration::zero() : kPollInterval,
                           [this] { StartRound(); });
}

}  // namespace quorate::agent
