// The files of nested containers: their sandboxes, and one record for each.
// An executor's container needs no record, because the
// agent's checkpoints describe it.
//
// Records are not synced: no container survives a crash of the machine.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_NESTED_FILES_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_NESTED_FILES_H_

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/agent/containerizer/launch_step.h"
#include "io/environment.h"

namespace quorate::agent {

// Operations run in order, off the event loop. Destruction drops callbacks.
class NestedFiles {
 public:
  using Done = std::function<void(const absl::Status&)>;

  NestedFiles(io::Environment& environment, std::string directory);

  // `sandbox` is `parent_sandbox` or lies below it. The parent's user owns that
  // directory, so a symlink on the way is refused.
  void MakeSandbox(const std::string& parent_sandbox,
                   const std::string& sandbox, Done done);

  static std::string Encode(const ContainerConfig& config);
  // `record` comes from Encode.
  void Write(const std::string& id, std::string record, Done done);
  void Remove(const std::string& id);

  // Reads the records of the containers below `executors`, parents first, and
  // removes all others. A damaged record is logged and skipped.
  void Load(std::set<std::string> executors,
            std::function<void(std::vector<ContainerConfig>)> done);

 private:
  void Run(std::function<absl::Status()> work, Done done);

  io::Disk& disk_;
  const std::string directory_;
  const std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_NESTED_FILES_H_
