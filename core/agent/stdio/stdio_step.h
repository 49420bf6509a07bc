// The launch step that connects a container's standard streams.
//
// * A session gets the console that was registered for it.
// * A container with `tty_info` gets a terminal.
// * If logs are rotated, every other container gets pipes.
// * Otherwise the container appends directly to the files in its sandbox.
//
// In the second and third case a relay (`mesos-executor relay`) copies the
// output to the sandbox. It is a container of its own, so that it outlives the
// agent.

#ifndef QUORATE_CORE_AGENT_STDIO_STDIO_STEP_H_
#define QUORATE_CORE_AGENT_STDIO_STDIO_STEP_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/agent/containerizer/launch_step.h"
#include "core/agent/stdio/console.h"
#include "io/environment.h"

namespace quorate::agent {

struct StdioOptions {
  std::string launcher_dir;
  uint64_t max_log_bytes = 0;  // Of one file; 0 turns rotation off.
  int max_log_files = 1;       // Of one stream, including the current file.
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

#endif  // QUORATE_CORE_AGENT_STDIO_STDIO_STEP_H_
