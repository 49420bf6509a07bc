#include "core/framework/executor/task_container.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace quorate::executor {

bool AsksForNetwork(const mesos::v1::ContainerInfo& container) {
  return container.network_infos_size() > 0 ||
         container.docker().network() !=
             mesos::v1::ContainerInfo::DockerInfo::HOST;
}

std::unique_ptr<Probe> TaskContainer::ProbePortInside(
    const std::string& executor_program, uint16_t port,
    const std::string& http_path, Probe::Done done) {
  mesos::v1::CommandInfo command;
  command.set_shell(false);
  command.set_value(executor_program);
  command.add_arguments("mesos-executor");
  command.add_arguments("probe");
  command.add_arguments(absl::StrCat(port));
  if (!http_path.empty()) command.add_arguments(http_path);
  return RunInNetwork(command,
                      [done = std::move(done)](const ProbeResult& result) {
                        done(ParsePortResult(result));
                      });
}

}  // namespace quorate::executor
