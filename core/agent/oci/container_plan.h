// Decides how a container with an image runs, from the launch, its Docker
// parameters and the image's configuration. These functions are pure.

#ifndef QUORATE_CORE_AGENT_OCI_CONTAINER_PLAN_H_
#define QUORATE_CORE_AGENT_OCI_CONTAINER_PLAN_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/agent/containerizer/launch_step.h"
#include "core/agent/images/image.pb.h"
#include "core/agent/launch_steps/options.h"
#include "core/agent/oci/oci_spec.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "io/container_runtime.h"
#include "io/sandbox_path.h"

namespace quorate::agent {

// Where the container sees io::RuntimeHost::init_program.
inline constexpr char kInitPath[] = "/dev/init";

// What a launch asks for. It holds no references, so it can be completed on a
// work queue.
struct ContainerPlan {
  ContainerConfig config;
  launch_spec::DockerParameters parameters;
  // Lacks whatever depends on the image or on the host's files.
  OciContainer oci;
  std::string seccomp_profile;  // A path. Empty: unconfined.
  bool init = false;            // Starts the command through kInitPath.
  // The sandbox and the volumes in it, where the container's user must write.
  std::vector<io::SandboxPath> writable;
  // The writable directories in persistent volumes, which that user must own:
  // databases change their mode, and check their owner.
  std::vector<io::SandboxPath> owned;
  // Mounted before the runtime starts; see PinMounts.
  std::vector<io::Mount> pins;
  // For ContainerRuntime::ReadFileAs.
  std::vector<io::SandboxPath> env_files;
  // The profile is the default one, which is Podman's; see seccomp.h.
  bool restrict_seccomp = false;
  bool deny_socketcall = false;
  bool enforce_task_user = false;  // As in RuntimeOptions.
  int stop_signal = 0;             // As in io::Isolation. Set by ApplyImage.
};

absl::StatusOr<ContainerPlan> PlanContainer(const Launch& launch,
                                            const RuntimeOptions& options,
                                            const io::RuntimeHost& host);

// The runtime follows symbolic links in the source of a mount, and a task can
// put one into a sandbox at any time. Each guarded source (io/guarded_path.h)
// is therefore first mounted in `directory`, and the runtime takes it from
// there.
void PinMounts(const std::string& directory, ContainerPlan* plan);

// Sets the arguments, the working directory and the stop signal, and adds the
// image's variables.
absl::Status ApplyImage(const StoredImage& image, const RuntimeOptions& options,
                        ContainerPlan* plan);

struct UserChoice {
  std::string name;  // "USER[:GROUP]"; empty for root.
  // The user is looked up on the host first, and then in the image.
  bool on_host = false;
};
UserChoice ChooseUser(const ContainerPlan& plan, const StoredImage& image);

// The variables that the launch's CommandInfo names, with secrets resolved.
std::map<std::string, std::string> OwnVariables(const Launch& launch);

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_OCI_CONTAINER_PLAN_H_
