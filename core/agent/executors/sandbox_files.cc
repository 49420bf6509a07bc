#include "core/agent/executors/sandbox_files.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/protocol/work_dir/ids.h"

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

void SandboxFiles::ServeForgotten(const std::string& agent_id) {
  files_.SetFallback([this, &agent_id](
                         absl::string_view name) -> std::optional<std::string> {
    absl::string_view agent = agent_id;
    if (absl::ConsumePrefix(&name, "/slaves/")) {
      agent = name.substr(0, name.find('/'));
      name.remove_prefix(agent.size());
    }
    const std::vector<absl::string_view> parts =
        absl::StrSplit(name, absl::MaxSplits('/', 6));
    if (parts.size() != 7 || !parts[0].empty() || parts[1] != "frameworks" ||
        parts[3] != "executors" || parts[5] != "runs") {
      return std::nullopt;
    }
    for (const auto id : {agent, parts[2], parts[4], parts[6]}) {
      if (!ValidateId(id).ok()) return std::nullopt;
    }
    return paths_.Sandbox({std::string(agent), std::string(parts[2]),
                           std::string(parts[4]), std::string(parts[6])});
  });
}

}  // namespace quorate::agent
