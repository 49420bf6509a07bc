// The steps that prepare a container before its process starts.
//
// The containerizer (containerizer.h) runs the steps in the order of Stage,
// starts the process, and cleans up in reverse order after the container has
// ended or a step has failed.

#ifndef QUORATE_CORE_AGENT_CONTAINERIZER_LAUNCH_STEP_H_
#define QUORATE_CORE_AGENT_CONTAINERIZER_LAUNCH_STEP_H_

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "core/protocol/api/mesos.pb.h"
#include "io/containers.h"
#include "io/isolation.h"

namespace quorate::launch_spec {
class ServiceSettings;
}

namespace quorate::metrics {
class Metrics;
}

namespace quorate::agent {

struct DeviceEdits;
struct Termination;

class ImageInspector;
class OverlayMember;

// What a framework or an operator asks of one container.
struct ContainerConfig {
  enum class Kind {
    kBuiltInExecutor,  // Stays on the host's file system and network.
    kCustomExecutor,
    kNested,  // A task that its executor has put into a container of its own.
    kDebug,   // A check or `mesos exec`, inside its parent's namespaces.
    kTask,    // A command task without an executor process.
  };

  Kind kind = Kind::kCustomExecutor;
  // A nested container's id is "<parent's id>.<ContainerID.value>".
  std::string id;
  std::string sandbox;  // On the host. Created before the first step.
  std::string user;     // Empty: the agent's own.
  mesos::v1::CommandInfo command;
  // Has no type if the request has no ContainerInfo.
  mesos::v1::ContainerInfo container;
  // Variables from the agent. Those of `command` take precedence.
  std::map<std::string, std::string> environment;
  std::vector<mesos::v1::Resource> resources;
  std::map<std::string, double> limits;  // "cpus", "mem"; may be infinite.
  // For kDebug: the command is a program of the host, such as a TCP probe, and
  // joins only the parent's network namespace.
  bool network_only = false;
  // The persistent volumes among `resources` that appear in this container's
  // own sandbox. The others belong to its nested containers.
  std::vector<mesos::v1::Resource> volumes;
  // For kBuiltInExecutor: every task gets a nested container, so this one
  // prints only the executor's few messages.
  bool tasks_are_nested = false;
  // For a command executor: what its task's ContainerInfo asks for.
  bool task_has_image = false;
  bool task_is_docker = false;
  // The user that was asked for, if the host has no such account. `user` is
  // then a substitute for the work outside the image.
  std::string image_user;

  // For kTask: the part of the cpus in `resources` that is the executor's.
  double executor_cpus = 0;
  // Called when the URIs of `command`, if it has any, are in the sandbox.
  std::function<void()> on_fetched;
  // Called when a restarted agent has restored the Launch of the container, if
  // that has not ended by then.
  std::function<void()> on_recovered;
  // For kTask: the task is checked with its image's HEALTHCHECK.
  bool uses_image_health = false;
  // Null unless the container is that of a Compose service.
  std::shared_ptr<const launch_spec::ServiceSettings> service;
  // Called as soon as the process has exited, unless the container is being
  // destroyed. If it returns true, the container stays until it is restarted or
  // destroyed.
  std::function<bool(const Termination&)> stays_after_exit;

  // The user that the framework asked for, and that ACLs refer to.
  const std::string& requested_user() const {
    return image_user.empty() ? user : image_user;
  }
};

// A container on its way through the steps, and afterwards until its cleanup.
struct Launch {
  ContainerConfig config;
  // Null for an executor. The parent outlives its children.
  const Launch* parent = nullptr;
  // What will be started. Both are derived from `config` before the first step,
  // and steps edit them. After an agent restart they are derived again, without
  // the steps' edits, which LaunchStep::Recover may restore.
  io::ContainerSpec spec;
  io::Isolation isolation;
  // Reported in status updates and by GET_CONTAINERS. The network step adds
  // the addresses.
  mesos::v1::ContainerStatus status;
  // The directory with the container's changes to its root file system, if they
  // count against the disk quota. Set by Prepare and by Recover.
  std::string root_changes;
  // A step that takes long calls this every few seconds, with a sentence for
  // the framework that says what the launch waits for. May be null.
  std::function<void(const std::string&)> report_progress;
  // The registry's digest of an image whose pull was forced. It is not restored
  // after an agent restart.
  std::string image_digest;
  // What the runtime adds for the container's GPUs. Null without any, and after
  // an agent restart.
  std::shared_ptr<const DeviceEdits> device_edits;
  // The image's HEALTHCHECK if `config` uses it, and otherwise null. It has no
  // command if the image has none. Set by Prepare and by Recover.
  std::shared_ptr<const mesos::v1::HealthCheck> image_health;
  // The archives of uploaded files by name, until they have been written.
  std::map<std::string, std::shared_ptr<const std::string>> archives;
  // A list of the image's VOLUMEs that nothing mounts. It is not restored after
  // an agent restart.
  std::string unmounted_volumes;
  // The registry logins that the masters store for the task, as a Docker
  // configuration. It is not restored after an agent restart.
  std::string stored_logins;
  // An earlier step sets this to wait for the network. The network step calls
  // it with the path of the container's network namespace, once the namespace
  // is connected.
  std::function<void(const std::string&)> on_connected;
};

// Requests that only a step can fulfil. A container that uses a feature which
// no step provides is refused.
enum class Feature {
  kUris,
  kImage,       // ContainerInfo.mesos.image
  kDockerType,  // ContainerInfo.type == DOCKER
  kVolumes,
  kNetworks,  // A NetworkInfo with a name, an address or port mappings.
  kSeccompProfile,
  kSecrets,  // Environment variables of type SECRET.
  kTerminal,
  kPersistentVolumes,
};

class LaunchStep {
 public:
  enum class Stage {
    kUser,
    kSecrets,
    kFetch,
    kImage,
    kVolumes,
    kNetwork,
    kStdio,
    kRuntime,  // Last, so that it sees the final spec and isolation.
  };
  using Done = std::function<void(absl::Status)>;

  // Destroying a step drops its callbacks.
  virtual ~LaunchStep() = default;

  virtual Stage stage() const = 0;
  virtual std::set<Feature> features() const { return {}; }
  // Receives the master's messages about the cluster network from the agent.
  // May be null.
  virtual OverlayMember* overlay_member() { return nullptr; }
  virtual ImageInspector* image_inspector() { return nullptr; }
  // Tells the step that has the images to delete what it can spare.
  virtual void OnDiskFull() {}

  // Starts or continues the pull `id` of the image for a container that will
  // be launched later. Returns a sentence on its progress, or "" when the image
  // is there. A pull that is no longer asked about is given up.
  virtual absl::StatusOr<std::string> PullAhead(const std::string& /*id*/,
                                                const Launch& /*future*/) {
    return "";
  }

  // Refuses a request that can never succeed on this agent. Has no effects.
  // The message reaches the framework.
  virtual absl::Status Check(const ContainerConfig&) const {
    return absl::OkStatus();
  }

  // Whether Prepare may begin before the steps of the stage `earlier` are over.
  // If one of those fails, this step is cancelled.
  virtual bool MayOverlap(const Launch&, Stage /*earlier*/) const {
    return false;
  }

  // Called for every container. Calls `done` exactly once, and may do so before
  // it returns. `launch` stays valid until Cleanup has called back.
  virtual void Prepare(Launch& launch, Done done) = 0;

  // The container was destroyed, or another step has failed, while Prepare was
  // pending. The step should call that `done` soon, with any status.
  virtual void Cancel(const Launch&) {}

  // The process has started, or a restarted agent has found it running.
  virtual void OnStarted(const Launch&) {}

  // The process has exited, and is about to be started again. The step renews
  // what ended with it. It may have been prepared by an earlier agent.
  virtual void PrepareRestart(Launch&, Done done) { done(absl::OkStatus()); }

  // Says whether a restarting or unhealthy container should get connections.
  virtual void SetServing(const Launch&, bool /*serving*/) {}

  // `config.volumes` of a running container have changed from `before`. The
  // step must not use `launch` after it has returned.
  virtual void UpdateVolumes(const Launch& /*launch*/,
                             const std::vector<mesos::v1::Resource>& /*before*/,
                             Done done) {
    done(absl::OkStatus());
  }

  // Called at most once, before Recover. `metrics` outlives the step.
  virtual void AddMetrics(metrics::Metrics& /*metrics*/) {}

  // Called once if Prepare was called, even if it failed, and for recovered
  // containers. No process of the container or of its children is left. An
  // error is logged; the next Recover has to remove what remains.
  virtual void Cleanup(const Launch&, Done done) { done(absl::OkStatus()); }

  // Called once at start, before any Prepare, in reverse order of Stage. `live`
  // are the containers that survived, parents first; all other containers have
  // been destroyed. The step releases whatever it holds for any other id: the
  // previous agent may have crashed at any point. An error is logged.
  virtual void Recover(const std::vector<Launch*>& /*live*/, Done done) {
    done(absl::OkStatus());
  }
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_CONTAINERIZER_LAUNCH_STEP_H_
