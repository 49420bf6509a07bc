// What `mesos backup --repository` finds around it in the simulator.

#ifndef QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_
#define QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_

#include <cstdint>
#include <string>

#include "core/coordination/backup/memory_restic.h"

namespace quorate::cli::commands {
class Session;
}  // namespace quorate::cli::commands

namespace quorate::sim::stack {

struct BackupSite {
  // Takes --repository, --if_due and --unschedule.
  void Run(cli::commands::Session& session);

  backup::MemoryRestic restic;  // Every location leads to it.
  // The command's own clock, in seconds, so that days pass at no cost.
  int64_t now = 1'000'000'000;
  // The masters accept a schedule only from a host that has joined, and the
  // stack has none. So this is the last body that was meant for them.
  std::string schedule = "{}";
};

}  // namespace quorate::sim::stack

#endif  // QUORATE_SIM_USER_SHELL_BACKUP_SITE_H_
