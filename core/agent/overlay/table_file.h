// The agent's copy of the cluster network's table, for a restart or a reboot
// without a master: a whole table and the updates since, as frames.

#ifndef QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_
#define QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "core/agent/launch_steps/disk_queue.h"
#include "core/network/overlay/host_plan.h"

namespace quorate::agent {

class TableFile {
 public:
  // The references outlive this object. Load also takes a table from
  // `former_directory`.
  TableFile(io::Environment& environment, std::string directory,
            const std::string& former_directory, overlay::HostPlan& plan)
      : directory_(std::move(directory)),
        path_(directory_ + "/table"),
        former_path_(former_directory + "/table"),
        plan_(plan),
        queue_(environment, "cluster network") {}

  // Applies the stored updates to the plan.
  void Load(std::function<void()> done);
  // Stores an update that the plan has just been given.
  void Add(const overlay::Update& update);
  void Remove();

 private:
  // Returns the content of the moved file.
  absl::StatusOr<std::string> MoveOlderTable(io::Disk& disk) const;

  const std::string directory_;
  const std::string path_;
  const std::string former_path_;
  overlay::HostPlan& plan_;
  size_t room_ = 0;  // The bytes that may be appended before the next rewrite.
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_
