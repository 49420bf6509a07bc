// The shell commands of a migration. Every name and value in them is quoted.
//
// With host_steps.h, this is the complete list. None of them can destroy a
// volume: there is no wipe, no deletion of an app, and no agent is marked as
// gone.

#ifndef QUORATE_CORE_CLI_MIGRATION_PROGRESS_COMMANDS_H_
#define QUORATE_CORE_CLI_MIGRATION_PROGRESS_COMMANDS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "core/base/json/value.h"
#include "core/cli/migration/progress/cluster_index.h"

namespace quorate::migration {

// One word for bash, in printable ASCII.
std::string ShellWord(absl::string_view text);

// How `mesos migrate status` was called. The commands repeat it.
struct CommandLine {
  std::string file;
  std::vector<std::string> flags;      // The flags that find the new cluster.
  std::vector<std::string> old_flags;  // The flags that begin with --from_.
};

class Commands {
 public:
  // `migration` outlives the object.
  Commands(const Migration& migration, CommandLine line)
      : migration_(migration), line_(std::move(line)) {}

  // For the new cluster.
  std::string Import(bool is_final) const;
  std::string Scale(const std::string& app, int64_t count) const;
  std::string AdoptInstances(const std::string& host) const;
  std::string Drain(const std::string& host) const;
  // Takes the host out of its window, which would refuse the drain.
  std::string Unschedule(const std::string& host) const;

  // For either cluster.
  std::string SwitchJobs(bool back) const;
  // Ends the tasks and lowers their apps' counts. Their volumes stay.
  std::string StopTasks(const ClusterIndex& cluster,
                        const std::vector<std::string>& ids) const;

  // For the old cluster.
  std::string ScaleOld(const std::string& app, int64_t count) const;
  std::string SetActive(const std::string& host, bool active) const;
  // Takes the host out of its window, and with `from_now` gives it a new one.
  std::string Schedule(const std::string& host, bool from_now) const;
  // Gives the host the window that WindowOf has found in the export.
  std::string RestoreWindow(const std::string& host,
                            const client::Window& exported) const;
  std::string MachineDown(const std::string& host) const;

  // To be run on the host, as root.
  std::vector<std::string> AdoptAgent(const std::string& host) const;
  std::vector<std::string> ReturnAgent(const std::string& host) const;
  // These find what would refuse the former two, while the agent still runs.
  std::vector<std::string> CheckAdoption(const std::string& host) const;
  std::vector<std::string> CheckReturn(const std::string& host) const;

 private:
  std::string Mesos(std::vector<std::string> words) const;
  std::string PostToOldMaster(const char* path, const json::Value& body) const;
  json::Value MachineOf(const std::string& host) const;
  // Empty if the export does not have it.
  std::string AgentFlag(const std::string& host, const char* name) const;
  std::string WorkDirFlag(const std::string& host) const;
  // " --NAME=VALUE", or nothing if the export does not have it.
  std::string RepeatFlag(const std::string& host, const char* name) const;
  std::string AdoptCommand(const std::string& host) const;
  std::string ReturnCommand(const std::string& host) const;

  const Migration& migration_;
  const CommandLine line_;
};

}  // namespace quorate::migration

#endif  // QUORATE_CORE_CLI_MIGRATION_PROGRESS_COMMANDS_H_
