// Runs Debian's docker-registry for a master's built images.

#ifndef QUORATE_PROD_CMD_MASTER_DOCKER_REGISTRY_H_
#define QUORATE_PROD_CMD_MASTER_DOCKER_REGISTRY_H_

#include <memory>
#include <string>

#include "core/master/builds/registry_program.h"
#include "prod/event_loop.h"

namespace quorate::prod {

// The registry is started when it is first needed, and ends with this process.
std::shared_ptr<master::RegistryProgram> NewDockerRegistry(
    EventLoop* loop, const std::string& directory);

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_MASTER_DOCKER_REGISTRY_H_
