#include "core/agent/oci/user_step.h"

#include <utility>

#include "core/agent/launch_steps/launches.h"

namespace quorate::agent {
namespace {

constexpr char kSubstituteUser[] = "nobody";

// Whether the container has an image, is the command executor of a task with
// one, or is a check or session of a container with one.
bool ServesImage(const Launch& launch) {
  const ContainerConfig& config = launch.config;
  if (config.kind == ContainerConfig::Kind::kDebug) {
    return launch.parent != nullptr && ServesImage(*launch.parent);
  }
  return HasImage(config.container) || config.task_has_image;
}

}  // namespace

UserStep::UserStep(io::Environment& environment,
                   std::unique_ptr<io::ContainerRuntime> runtime)
    : runtime_(std::move(runtime)), queue_(environment, "users") {}

void UserStep::Prepare(Launch& launch, Done done) {
  const std::string& user = launch.config.user;
  if (user.empty() || user == "root" || !ServesImage(launch)) {
    return done(absl::OkStatus());
  }
  queue_.Run(
      [this, user](io::Disk&) { return runtime_->FindHostUser(user).status(); },
      [&launch, done = std::move(done)](const absl::Status& found) {
        if (!absl::IsNotFound(found)) return done(found);
        launch.config.image_user =
            std::exchange(launch.config.user, kSubstituteUser);
        launch.spec.user = kSubstituteUser;
        done(absl::OkStatus());
      });
}

}  // namespace quorate::agent
