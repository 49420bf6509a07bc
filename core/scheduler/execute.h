// mesos-execute: a framework that runs one task, or one task group, and ends
// with it.
//
//   scheduler::Execute execute(environment, options, print_line);
//   absl::Status status = execute.Start();   // ends by Environment::Exit

#ifndef QUORATE_CORE_SCHEDULER_EXECUTE_H_
#define QUORATE_CORE_SCHEDULER_EXECUTE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "core/coordination/election/election.h"
#include "core/protocol/api/media.h"
#include "io/environment.h"

namespace quorate::scheduler {

struct ExecuteOptions {
  election::MasterLocation master;

  std::string name;     // The name of the task.
  std::string task_id;  // Defaults to `name`.
  std::string command;
  // If false, `command` is a program and `arguments` its whole argv.
  bool shell = true;
  std::vector<std::string> arguments;
  std::string environment;  // A JSON object of strings, or empty.
  std::string resources = "cpus:1;mem:128";
  std::string role = "*";
  std::string user;  // The user that the task runs as.
  bool checkpoint = false;
  std::optional<io::Duration> kill_after;
  // Names of further framework capabilities, "GPU_RESOURCES".
  std::vector<std::string> framework_capabilities;
  api::MediaType content_type = api::MediaType::kProtobuf;
  // How long the master keeps the task without this program.
  io::Duration failover_timeout = std::chrono::minutes(1);

  // With an image and without a command, the image's entry point runs.
  std::string docker_image;
  bool docker_containerizer = false;  // ContainerInfo.type is DOCKER.
  bool force_pull_image = false;
  // A TaskInfo or a TaskGroupInfo as JSON. Either replaces the name, the
  // command, the resources and the image.
  std::string task;
  std::string task_group;

  // The framework's principal. With a secret, the framework authenticates.
  std::string principal;
  std::string secret;
};

class Execute {
 public:
  // Receives a line for the user, without the newline.
  using Output = std::function<void(const std::string& line)>;

  // `environment` outlives the object.
  Execute(io::Environment& environment, ExecuteOptions options, Output output);
  ~Execute();

  // Returns InvalidArgument for bad options. Ends the process with code 0
  // when every task reached TASK_FINISHED, with 1 otherwise.
  absl::Status Start();

  // Removes the framework and its task, then exits with 1.
  void Cancel();

 private:
  class Core;
  std::unique_ptr<Core> core_;
};

}  // namespace quorate::scheduler

#endif  // QUORATE_CORE_SCHEDULER_EXECUTE_H_
