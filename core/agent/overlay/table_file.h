// The agent's copy of the cluster network's table, for a restart without a
// master: a whole table and the updates since, as frames. Updates are not
// synced, because after a reboot no task starts without a master.

#ifndef QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_
#define QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_

#include <cstddef>
#include <functional>
#include <string>
#include <utility>

#include "core/agent/launch_steps/disk_queue.h"
#include "core/overlay/host_plan.h"

namespace quorate::agent {

class TableFile {
 public:
  // The references outlive this object.
  TableFile(io::Environment& environment, std::string directory,
            overlay::HostPlan& plan)
      : directory_(std::move(directory)),
        path_(directory_ + "/table"),
        plan_(plan),
        queue_(environment, "cluster network") {}

  // Applies the stored updates to the plan.
  void Load(std::function<void()> done);
  // Stores an update that the plan has just been given.
  void Add(const overlay::Update& update);

 private:
  const std::string directory_;
  const std::string path_;
  overlay::HostPlan& plan_;
  size_t room_ = 0;  // The bytes that may be appended before the next rewrite.
  DiskQueue queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OVERLAY_TABLE_FILE_H_
