// io::ContainerRuntime on runc, or on a runtime with the same command line. The
// runtime's state for a container is kept in its bundle.

#ifndef QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_
#define QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_

#include <memory>
#include <string>

#include "io/container_runtime.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// `program` is a path or a name in PATH. `launcher_dir` holds mesos-init.
std::unique_ptr<io::ContainerRuntime> NewRunc(EventLoop* loop,
                                              std::string program,
                                              const std::string& launcher_dir);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CONTAINERS_RUNC_RUNC_H_
