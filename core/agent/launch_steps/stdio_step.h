// The launch step that connects a container's standard streams.
//
// * A session gets the console that was registered for it.
// * A container with `tty_info` gets a terminal.
// * A container with the log driver `none` writes to /dev/null.
// * A container with an image gets pipes, so that it can open /dev/stdout. If
//   logs are rotated, so does every other container.
// * Otherwise the container appends directly to the files in its sandbox. So
//   does a built-in executor whose tasks have containers of their own, which
//   leaves one relay for each task.
//
// A relay (`mesos-executor relay`) copies the output from a terminal or from
// pipes to the sandbox and to the log driver. It is a container of its own, so
// that it outlives the agent and is not killed together with the task. A
// command task needs one only for a terminal or a log daemon; otherwise its
// supervisor does the copying.

#ifndef QUORATE_CORE_AGENT_LAUNCH_STEPS_STDIO_STEP_H_
#define QUORATE_CORE_AGENT_LAUNCH_STEPS_STDIO_STEP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/launch_steps/console.h"
#include "io/environment.h"

namespace quorate::agent {

struct StdioOptions {
  std::string launcher_dir;
  uint64_t max_log_bytes = 0;  // The size of one file; 0 turns rotation off.
  int max_log_files = 1;  // The files of one stream, including the current one.
  std::string syslog = {};  // See LogPlan::syslog.
};

// The step adds the terminals of containers to `consoles`, which outlives it.
std::unique_ptr<LaunchStep> NewStdioStep(io::Environment& environment,
                                         StdioOptions options,
                                         Consoles& consoles);

io::WindowSize ToWindowSize(const mesos::v1::TTYInfo& info);

// A terminal if `container` asks for one, or else pipes.
absl::StatusOr<std::shared_ptr<Console>> OpenConsole(
    io::Containers& containers, const mesos::v1::ContainerInfo& container);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_LAUNCH_STEPS_STDIO_STEP_H_
