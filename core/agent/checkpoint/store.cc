#include "core/agent/checkpoint/store.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/checkpoint/journal.h"
#include "core/base/mutation.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kNoSpaceRetry = std::chrono::seconds(1);

bool IsWorthRepeating(const absl::Status& status) {
  return absl::IsResourceExhausted(status) &&
         !Mutated(NamedBug("agent.full_disk_is_fatal"));
}

}  // namespace

Store::Store(io::Environment& environment, const std::string& work_dir)
    : Store(environment, work_dir, Journal::Options().long_bytes) {}

Store::Store(io::Environment& environment, const std::string& work_dir,
             uint64_t long_journal_bytes)
    : environment_(environment),
      paths_(work_dir),
      checkpoints_(std::make_unique<Checkpoints>(environment.disk(), work_dir,
                                                 long_journal_bytes)),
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
  next_ = 0;
  ContinueBatch();
}

void Store::ContinueBatch() {
  work_queue_->Run(
      [this] {
        do {
          failure_ = RunJobs();
        } while (IsWorthRepeating(failure_) &&
                 checkpoints_->spares().ReleaseOne());
      },
      [this] { OnBatchDone(); });
}

absl::Status Store::RunJobs() {
  checkpoints_->BeginBatch();
  for (; next_ < running_.size(); ++next_) {
    Job& job = running_[next_];
    job.result = job.work(*checkpoints_);
    if (job.must_succeed && !job.result.ok()) return job.result;
  }
  return checkpoints_->EndBatch();
}

void Store::OnBatchDone() {
  if (IsWorthRepeating(failure_)) {
    LOG_IF(WARNING, blocked_.ok())
        << "waiting for space: " << failure_.message();
    blocked_ = failure_;
    retry_ = environment_.clock().RunAfter(kNoSpaceRetry,
                                           [this] { ContinueBatch(); });
    return on_no_space_();
  }
  blocked_ = absl::OkStatus();
  if (!failure_.ok()) {
    return environment_.Exit(io::kExitDiskFailure,
                             absl::StrCat("cannot write to ", paths_.work_dir(),
                                          "/meta: ", failure_.ToString()));
  }
  for (const Job& job : running_) {
    if (absl::IsResourceExhausted(job.result)) on_no_space_();
    job.done(job.result);
  }
  running_.clear();
  if (!waiting_.empty()) StartBatch();
}

}  // namespace quorate::agent
