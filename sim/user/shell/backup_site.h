// What `mesos backup --repository` finds around it in the simulator.

#ifndef QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_
#define QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_

#include <cstdint>
#include <memory>
#include <string>

#include "core/coordination/backup/memory_restic.h"

namespace quorate::cli::commands {
class BackupHost;
}  // namespace quorate::cli::commands

namespace quorate::sim::stack {

struct BackupSite {
  std::shared_ptr<cli::commands::BackupHost> NewHost();

  backup::MemoryRestic restic;  // Every location leads to it.
  // The command's own clock, in seconds, so that days pass at no cost.
  int64_t now = 1'000'000'000;
  // The masters accept a schedule only from a host that has joined, and the
  // stack has none. So this is the last body that was meant for them.
  std::string schedule = "{}";
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_
