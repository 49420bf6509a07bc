// io::ContainerRuntime on runc, or on a runtime with the same command line. A
// bundle names its runtime, because no other can read the container's state.
// That state is in the bundle too, except for crun's.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_
#define QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_

#include <memory>
#include <string>

#include "io/container_runtime.h"
#include "prod/containers/runc/runtime_choice.h"
#include "prod/event_loop.h"

namespace quorate::prod {

class ProcessContainers;

// `program` is a path or a name in PATH. `launcher_dir` holds mesos-init.
std::unique_ptr<io::ContainerRuntime> NewRunc(EventLoop* loop,
                                              std::string program,
                                              const std::string& launcher_dir);

// `containers` launches the runtime, and outlives the result.
std::unique_ptr<io::ContainerRuntime> NewOciRuntime(
    EventLoop* loop, RuntimeChoice choice, const std::string& launcher_dir,
    const std::string& runtime_dir, ProcessContainers* containers);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_
