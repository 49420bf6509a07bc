#include "core/agent/checkpoint/store.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::agent {

Store::Store(io::Environment& environment, const std::string& work_dir)
    : environment_(environment),
      paths_(work_dir),
      checkpoints_(std::make_unique<Checkpoints>(environment.disk(), work_dir)),
      work_queue_(environment.NewWorkQueue("checkpoints")) {}

Store::~Store() = default;

void Store::Try(Work work, std::function<void(const absl::Status&)> done) {
  auto outcome = std::make_shared<absl::Status>();
  work_queue_->Run(
      [this, outcome, work = std::move(work)] {
        *outcome = failed_ ? absl::AbortedError("an earlier write has failed")
                           : work(*checkpoints_);
      },
      [outcome, done = std::move(done)] { done(*outcome); });
}

void Store::Write(Work work, std::function<void()> done) {
  Try(
      [this, work = std::move(work)](Checkpoints& checkpoints) {
        const absl::Status status = work(checkpoints);
        failed_ = !status.ok();
        return status;
      },
      [this, done = std::move(done)](const absl::Status& status) {
        if (status.ok()) return done();
        environment_.Exit(io::kExitDiskFailure,
                          absl::StrCat("cannot write to ", paths_.work_dir(),
                                       "/meta: ", status.ToString()));
      });
}

}  // namespace quorate::agent
