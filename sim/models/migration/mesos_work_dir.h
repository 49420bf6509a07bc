// Writes a work directory as a Mesos agent leaves it, on a simulated disk.

#ifndef QUORATE_SIM_MODELS_MIGRATION_MESOS_WORK_DIR_H_
#define QUORATE_SIM_MODELS_MIGRATION_MESOS_WORK_DIR_H_

#include <cstdint>
#include <string>

#include "core/resources/resources.h"
#include "sim/world/file_system.h"
#include "sim/world/process_disk.h"

namespace quorate::sim {

inline constexpr char kMesosWorkDir[] = "/var/lib/mesos";
inline constexpr char kOldFrameworkId[] = "old-marathon";
// Below the directory `slaves`.
inline constexpr char kOldSandbox[] =
    "/old-S0/frameworks/old-marathon/executors/e/runs/c";

struct OldInstance {
  std::string label;        // The value of marathon_task_id.
  std::string volume_id;    // "<app>#<name>#<uuid>"; the volume has 8 MB.
  std::string source = "";  // The JSON of a PATH or MOUNT disk's source.
  int first_port = 31000;   // The first of the instance's two ports.
  std::string framework_id = kOldFrameworkId;

  // What the original Marathon reserves for it, in the role "db".
  Resources Reserved() const;
};

// Replaces `meta`, and adds a sandbox and the volumes, each with a file "data"
// that holds its id. All of it is durable. The host has no process in /proc.
void WriteMesosWorkDir(FileSystem& files, const Resources& reserved,
                       Resources::Form form);

// Writes a file and its directories durably.
void WriteFile(FileSystem& files, const std::string& path,
               const std::string& content);

// A disk for a command, whose calls fail after the first `calls`.
ProcessDisk CommandDisk(FileSystem& files, int64_t calls = INT64_MAX);

}  // namespace quorate::sim

#endif  // QUORATE_SIM_MODELS_MIGRATION_MESOS_WORK_DIR_H_
