#include "core/agent/sandboxes/disk_monitor.h"

#include <glog/logging.h>

#include <utility>

#include "core/agent/checkpoint/store.h"
#include "core/agent/sandboxes/sandboxes.h"
#include "io/transport/transport.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kMeasureInterval = std::chrono::seconds(5);
// Measuring the tasks reads all their directories.
constexpr io::Duration kSearchInterval = std::chrono::minutes(1);
// A task that uses less of the disk is not named.
constexpr uint64_t kNotablePercent = 5;
constexpr uint64_t kBallastBytes = 1 << 20;
// A disk is filling when both its free share and its free amount are small.
constexpr double kFillingShare = 0.9;
constexpr uint64_t kAmpleBytes = uint64_t{20} << 30;

}  // namespace

DiskMonitor::DiskMonitor(Context context)
    : context_(std::move(context)),
      work_queue_(context_.environment.NewWorkQueue("space")) {}

void DiskMonitor::Start() {
  context_.store.OnNoSpace([this] { Measure(); });
  RefillSpares();
  Measure();
}

wire::HostCondition DiskMonitor::Condition() const {
  const auto nanoseconds = [](io::WallTime time) {
    return time.time_since_epoch() / std::chrono::nanoseconds(1);
  };
  wire::HostCondition condition;
  condition.set_wall_time_ns(
      nanoseconds(context_.environment.clock().WallNow()));
  if (const auto expiry = io::FirstExpiryOf(context_.environment.network())) {
    condition.set_certificate_end_ns(nanoseconds(expiry->time));
    condition.set_certificate_begin_ns(nanoseconds(expiry->begin));
  }
  for (const DiskSupply* supply : {&space_.inodes, &space_.bytes}) {
    if (supply->ShareUsed() >= kFillingShare && supply->free < kAmpleBytes)
      condition.set_filling_disk(
          supply->Describe(context_.store.paths().work_dir()));
  }
  return condition;
}

void DiskMonitor::RefillSpares() {
  context_.store.Try(
      [](Checkpoints& checkpoints) { return checkpoints.spares().Refill(); },
      [](const absl::Status& status) {
        LOG_IF(WARNING, !status.ok())
            << "failed to reserve space for a full disk: " << status;
      });
}

void DiskMonitor::Measure() {
  if (std::exchange(is_measuring_, true)) return;
  const auto space = std::make_shared<absl::StatusOr<DiskSpace>>();
  work_queue_->Run(
      [this, space] {
        *space = DiskSpace::Of(context_.environment.disk(),
                               context_.store.paths().work_dir());
      },
      [this, space] {
        is_measuring_ = false;
        has_measured_ = true;
        timer_ = context_.environment.clock().RunAfter(kMeasureInterval,
                                                       [this] { Measure(); });
        if (space->ok()) return OnMeasured(**space);
        LOG(WARNING) << "failed to measure the disk: " << space->status();
      });
}

void DiskMonitor::DropBallast() {
  if (full_) SetBallast(false);
}

void DiskMonitor::SetBallast(bool present) {
  if (std::exchange(has_ballast_, present) == present) return;
  work_queue_->Run(
      [this, present] {
        io::Disk& disk = context_.environment.disk();
        const std::string path = context_.store.paths().Meta() + "/ballast";
        const auto file = disk.Open(path, io::Disk::Mode::kCreate);
        const absl::Status status = !file.ok() ? file.status()
                                    : present  ? (*file)->Reserve(kBallastBytes)
                                               : disk.Remove(path);
        LOG_IF(WARNING, !status.ok())
            << "failed to change the ballast: " << status;
      },
      [] {});
}

void DiskMonitor::OnMeasured(const DiskSpace& space) {
  space_ = space;
  if (wants_ballast_ && !full_ && space.bytes.free > 8 * kBallastBytes)
    SetBallast(true);
  const bool was_full = full_.has_value();
  const DiskSupply* shortage =
      space.Shortage(was_full ? DiskSpace::kRecoveryFactor : 1);
  // A quota can refuse writes although the file system has space.
  const absl::Status& blocked = context_.store.blocked();
  if (shortage == nullptr && blocked.ok()) {
    if (!was_full) return;
    LOG(INFO) << "the disk has space again; taking launches";
    full_.reset();
    next_search_ = io::Instant::min();
    RefillSpares();
    return context_.on_change();
  }
  if (!was_full) full_.emplace();
  full_->set_shortage(
      shortage != nullptr
          ? shortage->Describe(context_.store.paths().work_dir())
          : std::string(blocked.message()));
  if (!was_full) {
    LOG(WARNING) << "the disk is full; taking no launches: "
                 << full_->shortage();
    context_.on_change();
  }
  context_.sandboxes.CollectNow();
  FindTask(shortage != nullptr ? *shortage : space.bytes);
}

void DiskMonitor::FindTask(const DiskSupply& supply) {
  io::Clock& clock = context_.environment.clock();
  if (clock.Now() < next_search_ || std::exchange(is_searching_, true)) return;
  FindLargestTask(context_.environment.containers(), supply.unit,
                  ListTaskFiles(context_.workload, context_.containerizer,
                                context_.store.paths().work_dir()),
                  [this, &clock, supply,
                   alive = std::weak_ptr<bool>(alive_)](const TaskFiles& task) {
                    if (alive.expired()) return;
                    is_searching_ = false;
                    if (!full_.has_value()) return;
                    next_search_ = clock.Now() + kSearchInterval;
                    wire::FullDisk report;
                    report.set_shortage(full_->shortage());
                    if (task.amount > supply.total / 100 * kNotablePercent) {
                      report.set_framework_id(task.framework_id);
                      report.set_task_id(task.task_id);
                      report.set_task_usage(supply.Format(task.amount));
                      LOG_IF(WARNING, task.task_id != full_->task_id())
                          << "task '" << task.task_id << "' uses "
                          << report.task_usage() << " of the full disk";
                    }
                    full_ = std::move(report);
                    context_.on_change();
                  });
}

}  // namespace quorate::agent
