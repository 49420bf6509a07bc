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
  Enqueue({std::move(work), /*must_succeed=*/false, std::move(done)});
}

void Store::Write(Work work, std::function<void()> done) {
  Enqueue({std::move(work), /*must_succeed=*/true,
           [done = std::move(done)](const absl::Status&) { done(); }});
}

void Store::Enqueue(Job job) {
  waiting_.push_back(std::move(job));
  if (running_.empty()) StartBatch();
}

void Store::StartBatch() {
  running_.swap(waiting_);
  work_queue_->Run([this] { RunBatch(); }, [this] { OnBatchDone(); });
}

void Store::RunBatch() {
  checkpoints_->BeginBatch();
  for (Job& job : running_) {
    job.result = job.work(*checkpoints_);
    if (job.must_succeed && !job.result.ok()) {
      failure_ = job.result;
      return;
    }
  }
  failure_ = checkpoints_->EndBatch();
}

void Store::OnBatchDone() {
  if (!failure_.ok()) {
    return environment_.Exit(io::kExitDiskFailure,
                             absl::StrCat("cannot write to ", paths_.work_dir(),
                                          "/meta: ", failure_.ToString()));
  }
  for (const Job& job : running_) job.done(job.result);
  running_.clear();
  if (!waiting_.empty()) StartBatch();
}

}  // namespace quorate::agent
