#include "core/agent/oci/gpu_step.h"

#include <glog/logging.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/agent/containerizer/initial_launch.h"
#include "core/agent/containerizer/limits.h"
#include "core/agent/launch_steps/launches.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kGpuWait = std::chrono::minutes(1);
constexpr io::Duration kGpuRetry = std::chrono::milliseconds(250);

using GpuNames = std::set<std::string>;

struct GpuAssignment {
  GpuNames names;
  DeviceEdits edits;
  std::set<std::string> hidden;  // The host's nodes of the other GPUs.
};

// The GPUs of the container's parent, or of the agent, that no sibling has.
absl::StatusOr<GpuNames> FreeGpus(io::Disk& disk,
                                  const GpuStep::Options& options,
                                  const std::vector<Gpu>& gpus,
                                  const std::string& id) {
  const std::string parent = ParentId(id);
  GpuNames pool, taken;
  for (const Gpu& gpu : gpus) {
    if (parent.empty() && pool.size() < options.offered) pool.insert(gpu.name);
  }
  const auto holders = ListIfPresent(disk, options.state_dir);
  RETURN_IF_ERROR(holders.status());
  for (const std::string& holder : *holders) {
    if (holder != parent && ParentId(holder) != parent) continue;
    const auto text =
        disk.ReadFile(absl::StrCat(options.state_dir, "/", holder));
    RETURN_IF_ERROR(text.status());
    GpuNames names = absl::StrSplit(*text, ',');
    (holder == parent ? pool : taken).merge(names);
  }
  for (const std::string& name : taken) pool.erase(name);
  return pool;
}

// Unavailable if other containers have the GPUs.
absl::StatusOr<GpuAssignment> AssignGpus(io::Disk& disk,
                                         const GpuStep::Options& options,
                                         const std::vector<Gpu>& gpus,
                                         const std::string& id, size_t count) {
  const absl::StatusOr<GpuNames> free = FreeGpus(disk, options, gpus, id);
  RETURN_IF_ERROR(free.status());
  GpuAssignment result;
  for (const Gpu& gpu : gpus) {
    if (result.names.size() < count && free->contains(gpu.name)) {
      result.names.insert(gpu.name);
      MergeEdits(gpu.shared, result.edits);
      MergeEdits(gpu.own, result.edits);
    }
    for (const auto& [path, node] : gpu.own.nodes) {
      if (!absl::IsNotFound(disk.Stat(node.host_path).status()))
        result.hidden.insert(node.host_path);
    }
  }
  for (const auto& [path, node] : result.edits.nodes)
    result.hidden.erase(node.host_path);
  if (count == 0) return result;
  if (result.names.size() < count) {
    RETURN_IF_ERROR(CheckGpuCount(gpus.size(), options));
    return absl::UnavailableError(
        absl::StrCat("The container needs ", count, " GPUs, but its ",
                     ParentId(id).empty() ? "agent" : "executor", " has only ",
                     result.names.size(), " free"));
  }
  RETURN_IF_ERROR(disk.MakeDirectories(options.state_dir));
  RETURN_IF_ERROR(WriteFile(disk, absl::StrCat(options.state_dir, "/", id),
                            absl::StrJoin(result.names, ",")));
  return result;
}

// Hosts that were set up before GPUs were assigned rely on this fallback.
void WarnOfUnassignedGpus(const std::string& id, const char* cause) {
  LOG(WARNING) << "container " << id << " gets no GPU of its own: " << cause;
}

void ApplyAssignment(GpuAssignment assignment, Launch& launch) {
  if (!HasImage(launch.config.container)) {
    for (const std::string& path : assignment.hidden) {
      launch.isolation.mounts.push_back({"/dev/null", path});
    }
  }
  if (assignment.names.empty()) return;
  for (const auto& [name, value] : assignment.edits.environment)
    launch.spec.environment[name] = value;
  launch.spec.environment["QUORATE_GPUS"] =
      absl::StrJoin(assignment.names, ",");
  launch.device_edits =
      std::make_shared<DeviceEdits>(std::move(assignment.edits));
}

// Unlike an error of the disk, it lasts until the operator corrects the file.
bool IsFaultOfFile(const absl::Status& status) {
  return absl::IsInvalidArgument(status) || absl::IsNotFound(status) ||
         absl::IsFailedPrecondition(status);
}

}  // namespace

absl::Status CheckGpuCount(size_t found, const GpuStep::Options& options) {
  if (found >= options.offered) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "This agent offers gpus:", options.offered, ", but the CDI files in ",
      absl::StrJoin(options.files.directories, " and "), " describe ", found,
      " GPUs; generate them, for example with 'nvidia-ctk cdi generate', or "
      "correct its --resources"));
}

GpuStep::GpuStep(io::Environment& environment, Options options)
    : clock_(environment.clock()),
      options_(std::move(options)),
      can_mount_(environment.containers().Support().namespaces),
      queue_(environment, "gpus") {}

void GpuStep::Prepare(Launch& launch, Done done) {
  if (launch.config.kind == ContainerConfig::Kind::kDebug)
    return done(absl::OkStatus());
  const double count = Requested(launch.config, "gpus");
  if (count != std::floor(count) || count < 0 || count > options_.offered) {
    return done(absl::InvalidArgumentError(absl::StrCat(
        "'gpus' must be a whole number up to ", options_.offered)));
  }
  if (!can_mount_) {
    if (count > 0) {
      WarnOfUnassignedGpus(launch.config.id, "the agent does not run as root");
    }
    return done(absl::OkStatus());
  }
  waits_[launch.config.id].deadline = clock_.Now() + kGpuWait;
  TryToAssign(launch, static_cast<size_t>(count), done);
}

void GpuStep::TryToAssign(Launch& launch, size_t count, const Done& done) {
  queue_.Run(
      [this, id = launch.config.id,
       count](io::Disk& disk) -> absl::StatusOr<GpuAssignment> {
        absl::StatusOr<std::vector<Gpu>> gpus = ReadGpus(disk, options_.files);
        if (gpus.ok()) {
          known_ = *std::move(gpus);
        } else if (count > 0 ||
                   (known_.empty() && !IsFaultOfFile(gpus.status()))) {
          // Without any list, the task would see the GPUs of other tasks.
          return gpus.status();
        } else {
          LOG(WARNING) << gpus.status().message();
        }
        if (count > 0 && known_.empty()) {
          WarnOfUnassignedGpus(id, "no CDI file describes them");
          return GpuAssignment();
        }
        return AssignGpus(disk, options_, known_, id, count);
      },
      [this, &launch, count, done](absl::StatusOr<GpuAssignment> assignment) {
        Wait& wait = waits_.at(launch.config.id);
        if (absl::IsUnavailable(assignment.status()) &&
            clock_.Now() < wait.deadline) {
          wait.retry = clock_.RunAfter(kGpuRetry, [this, &launch, count, done] {
            TryToAssign(launch, count, done);
          });
          return;
        }
        waits_.erase(launch.config.id);
        if (!assignment.ok()) return done(assignment.status());
        ApplyAssignment(*std::move(assignment), launch);
        done(absl::OkStatus());
      });
}

void GpuStep::Cancel(const Launch& launch) {
  const auto wait = waits_.find(launch.config.id);
  if (wait != waits_.end()) wait->second.deadline = clock_.Now();
}

void GpuStep::Cleanup(const Launch& launch, Done done) {
  queue_.Run([path = absl::StrCat(options_.state_dir, "/", launch.config.id)](
                 io::Disk& disk) { return RemoveIfPresent(disk, path); },
             std::move(done));
}

void GpuStep::Recover(const std::vector<Launch*>& live, Done done) {
  queue_.Run(
      [this, live = IdsOf(live)](io::Disk& disk) {
        return RemoveAllBut(live, disk, options_.state_dir);
      },
      std::move(done));
}

}  // namespace quorate::agent
