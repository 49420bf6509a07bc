// mesos-execute's flags.

#ifndef QUORATE_PROD_CMD_EXECUTE_EXECUTE_OPTIONS_H_
#define QUORATE_PROD_CMD_EXECUTE_EXECUTE_OPTIONS_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "core/flags/flags.h"
#include "core/scheduler/execute.h"

namespace quorate::options {

struct ExecuteFlags {
  std::string master;
  std::string name;
  std::optional<std::string> task_id;
  std::string command;
  bool shell = true;
  std::string env;
  std::string resources = "cpus:1;mem:128";
  std::string role = "*";
  std::optional<std::string> user;
  bool checkpoint = false;
  std::optional<flags::Duration> kill_after;
  std::string framework_capabilities;
  std::string content_type = "protobuf";
  flags::Duration failover_timeout = std::chrono::minutes(1);
  flags::Duration zk_session_timeout = std::chrono::seconds(10);
  std::string docker_image;
  std::string containerizer = "mesos";
  bool force_pull_image = false;
  std::optional<std::string> task;
  std::optional<std::string> task_group;
  std::optional<std::string> principal;
  std::optional<std::string> secret;
  std::optional<std::string> credential;

  void AddTo(flags::FlagSet* flags);
};

flags::Program ExecuteProgram();

absl::StatusOr<scheduler::ExecuteOptions> ToExecuteOptions(
    const ExecuteFlags& values);

}  // namespace quorate::options

#endif  // QUORATE_PROD_CMD_EXECUTE_EXECUTE_OPTIONS_H_
