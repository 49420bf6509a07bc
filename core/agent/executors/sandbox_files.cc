#include "core/agent/executors/sandbox_files.h"

#include <string>

#include "absl/strings/str_cat.h"

namespace quorate::agent {

void SandboxFiles::Attach(const Executor& executor) {
  const std::string runs = paths_.Runs(*executor.run);
  files_.Attach(executor.sandbox, executor.sandbox);
  files_.Attach(runs + "/latest", executor.sandbox);
  files_.Attach(absl::StrCat("/frameworks/", executor.run->framework_id,
                             "/executors/", executor.id(), "/runs/latest"),
                executor.sandbox);
}

void SandboxFiles::Detach(const Executor& executor) {
  const Run& run = *executor.run;
  files_.Detach(executor.sandbox);
  files_.Detach(paths_.Runs(run) + "/latest");
  files_.Detach(absl::StrCat("/frameworks/", run.framework_id, "/executors/",
                             run.executor_id, "/runs/latest"));
  const Executor* newer =
      workload_.FindExecutor(run.framework_id, run.executor_id);
  if (newer != nullptr) Attach(*newer);
}

}  // namespace quorate::agent
