// Publishes the sandboxes of executors at the /files endpoints, under their
// real path and under the two "runs/latest" paths that Mesos offers.

#ifndef QUORATE_CORE_AGENT_EXECUTORS_SANDBOX_FILES_H_
#define QUORATE_CORE_AGENT_EXECUTORS_SANDBOX_FILES_H_

#include "core/agent/checkpoint/checkpoint.h"
#include "core/agent/state/model.h"
#include "core/base/files/files.h"

namespace quorate::agent {

class SandboxFiles {
 public:
  // All arguments outlive the object.
  SandboxFiles(files::Files& files, const Paths& paths,
               const Workload& workload)
      : files_(files), paths_(paths), workload_(workload) {}

  void Attach(const Executor& executor);

  // If the workload has a newer run of the same executor, the "runs/latest"
  // paths keep leading to that run.
  void Detach(const Executor& executor);
  // Serves /frameworks/F/executors/E/runs/R for every sandbox that is still on
  // disk, also from before a restart. With /slaves/ID in front, the path names
  // a sandbox of an earlier id. `agent_id` outlives this object.
  void ServeForgotten(const std::string& agent_id);

 private:
  files::Files& files_;
  const Paths& paths_;
  const Workload& workload_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_EXECUTORS_SANDBOX_FILES_H_
