// The files from which a restarted process finds its containers again.
//
//   ID.container   written before the program begins
//   ID.exit        how it ended, written by its supervisor
//
// They are written on the event loop and not synced: that only touches the page
// cache, and a record means nothing once the machine has gone down.

#ifndef QUORATE_PROD_CONTAINERS_RECORDS_H_
#define QUORATE_PROD_CONTAINERS_RECORDS_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "io/containers.h"
#include "prod/containers/cgroups/paths.h"

namespace quorate::prod {

struct ContainerRecord {
  // The leader: the supervisor if there is one, else the main process. Together
  // these identify it, even after its pid is reused.
  pid_t pid = 0;
  uint64_t start_time = 0;
  std::string boot_id;
  bool nested = false;
  std::string autogroup;

  // Records of the first release end above, and have these defaults.
  bool supervised = false;
  bool runtime = false;  // Its processes may move to other cgroups.
  pid_t main_pid = 0;    // 0 until the program has started.
  std::string parent;
  CgroupPaths cgroup;
  // As in io::Isolation.
  int stop_signal = 0;
  bool keep_exit = false;
  bool survives_oom_kill = false;
};

class ContainerRecords {
 public:
  // Processes with different owners can share a directory.
  ContainerRecords(std::string directory, std::string owner)
      : directory_(std::move(directory)), owner_(std::move(owner)) {}

  // Creates the directory, and returns by id the records that have this owner
  // or none. Removes those that are damaged or from before the last boot.
  absl::StatusOr<std::map<std::string, ContainerRecord>> Load(
      const std::string& boot_id) const;
  absl::Status Write(const std::string& id, ContainerRecord record) const;
  // Like Write, for a record in which only the main pid is new.
  absl::Status AddMainPid(const std::string& id, ContainerRecord record) const;
  // Removes the exit file too.
  void Remove(const std::string& id) const;

  std::string ExitPath(const std::string& id) const;
  std::optional<io::ContainerExit> ReadExit(const std::string& id) const;
  absl::Status WriteExit(const std::string& id,
                         const io::ContainerExit& exit) const;

 private:
  std::string RecordPath(const std::string& id) const;

  const std::string directory_;
  const std::string owner_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RECORDS_H_
