#include "core/agent/oci/runtime_step.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/annotate.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/oci/bundle_writer.h"
#include "core/agent/oci/container_plan.h"
#include "core/agent/volumes/volume_plan.h"
#include "core/http/timeout.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kDeleteTimeout = std::chrono::minutes(1);
constexpr char kProcessFile[] = "/process.json";

// A container inherits the variables of its parents.
bool HasSecretVariables(const Launch& launch) {
  return std::ranges::any_of(launch.config.command.environment().variables(),
                             [](const auto& variable) {
                               return variable.secret().has_reference();
                             }) ||
         (launch.parent != nullptr && HasSecretVariables(*launch.parent));
}

// The runtime reads a process's variables from a file in the bundle, which is
// on a persistent disk. If some are secret, that file is a link to one below
// --runtime_dir.
std::string SecretConfigsDir(const ProvisioningOptions& options,
                             const std::string& container_id) {
  return absl::StrCat(options.runtime_dir, "/secret-configs/", container_id);
}

// The link's target for `launch`, which runs in `container`. Empty if it needs
// no link.
std::string SecretConfigOf(const ProvisioningOptions& options,
                           const Launch& launch, const Launch& container) {
  if (!HasSecretVariables(launch)) return "";
  return absl::StrCat(SecretConfigsDir(options, container.config.id), "/",
                      launch.config.id);
}

absl::Status LinkSecretConfig(io::Disk& disk, const std::string& target,
                              const std::string& path) {
  if (target.empty()) return absl::OkStatus();
  RETURN_IF_ERROR(disk.MakeDirectories(target.substr(0, target.rfind('/'))));
  RETURN_IF_ERROR(WriteFile(disk, target, ""));
  return disk.Symlink(target, path);
}

// The container with an image that a debug container runs in, or null.
const Launch* JoinedContainer(const Launch& launch) {
  if (launch.config.network_only) return nullptr;
  const Launch* container = &launch;
  while (container->config.kind == ContainerConfig::Kind::kDebug &&
         container->parent != nullptr) {
    container = container->parent;
  }
  const bool joins =
      container != &launch && HasImage(container->config.container);
  return joins ? container : nullptr;
}

// The image chooses the ids of a user that the host lacks. In a host volume of
// `container`, they would grant the file access of a host user that no ACL has
// approved.
absl::Status CheckHostVolumes(const std::string& image_user,
                              const ContainerConfig& container) {
  if (image_user.empty()) return absl::OkStatus();
  const auto volumes = PlanVolumes(container);
  if (!volumes.ok()) return volumes.status();
  for (const VolumePlan& volume : *volumes) {
    if (volume.kind != VolumePlan::Source::kHost &&
        volume.kind != VolumePlan::Source::kHostOrCreate) {
      continue;
    }
    return absl::PermissionDeniedError(absl::StrCat(
        "The user '", image_user,
        "' has no account on the agent, and so cannot use the host volume '",
        volume.source,
        "'; name a user that the agent has, or use a sandbox path or a "
        "persistent volume"));
  }
  return absl::OkStatus();
}

}  // namespace

RuntimeStep::RuntimeStep(io::Environment& environment,
                         ProvisioningOptions options,
                         std::unique_ptr<io::ContainerRuntime> runtime)
    : clock_(environment.clock()),
      options_(std::move(options)),
      runtime_(std::move(runtime)),
      queue_(environment, "oci-bundles") {}

absl::Status RuntimeStep::Check(const ContainerConfig& config) const {
  const auto& seccomp = config.container.linux_info().seccomp();
  if (seccomp.has_profile_name()) {
    const std::string& name = seccomp.profile_name();
    if (!HasImage(config.container) || seccomp.unconfined()) {
      return absl::InvalidArgumentError(
          "A seccomp profile applies only to a container that has an image "
          "and is not unconfined");
    }
    if (name.find_first_of(std::string("/\0", 2)) != name.npos) {
      return absl::InvalidArgumentError(
          "seccomp.profile_name must be the name of a file in the agent's "
          "--seccomp_config_dir");
    }
  }
  if (!HasImage(config.container)) return absl::OkStatus();
  const auto parameters = ParseDockerParameters(config.container);
  if (!parameters.ok()) return parameters.status();
  return Annotate("This agent cannot run images", runtime_->Host().status());
}

void RuntimeStep::Prepare(Launch& launch, Done done) {
  if (HasImage(launch.config.container)) return Run(launch, std::move(done));
  const Launch* container = JoinedContainer(launch);
  if (container == nullptr) return done(absl::OkStatus());
  Join(launch, *container, std::move(done));
}

void RuntimeStep::Run(Launch& launch, Done done) {
  const absl::StatusOr<io::RuntimeHost> host = runtime_->Host();
  if (!host.ok()) return done(host.status());
  // Otherwise the task's user does not apply inside the container.
  if (!IsDockerType(launch.config.container) ||
      options_.runtime.docker_enforce_task_user) {
    const absl::Status allowed =
        CheckHostVolumes(launch.config.image_user, launch.config);
    if (!allowed.ok()) return done(allowed);
  }
  auto plan = PlanContainer(launch, options_.runtime, *host);
  if (!plan.ok()) return done(plan.status());
  const std::string bundle = options_.BundleDir(launch.config.id);
  plan->oci.cgroup = runtime_->CgroupPath(launch.spec, plan->oci.cgroup);
  PinMounts(bundle + "/pins", &*plan);
  launch.isolation.mounts = plan->pins;
  queue_.Run(
      [this, bundle, plan = *std::move(plan), host = *host,
       secret = SecretConfigOf(options_, launch, launch)](io::Disk& disk) {
        BundleWriter writer(disk, *runtime_, bundle);
        writer.set_work_dir(options_.work_dir);
        absl::Status linked =
            LinkSecretConfig(disk, secret, bundle + BundleWriter::kConfigFile);
        if (linked.ok()) linked = runtime_->ClaimBundle(bundle);
        auto command = linked.ok()
                           ? writer.WriteConfig(plan, options_.runtime, host)
                           : linked;
        return std::tuple(std::move(command), writer.stop_signal(),
                          writer.unmounted_volumes());
      },
      [this, &launch, bundle, done = std::move(done)](const auto& written) {
        const auto& [command, stop_signal, unmounted_volumes] = written;
        if (!command.ok()) return done(command.status());
        launch.isolation.stop_signal = stop_signal;
        launch.unmounted_volumes = unmounted_volumes;
        launch.spec.program = command->front();
        launch.spec.arguments = *command;
        // Only a command task's own sandbox passes to its user.
        if (launch.config.kind != ContainerConfig::Kind::kTask) {
          launch.spec.user.clear();
        }
        runtime_->RunBundle(bundle, &launch.spec, &launch.isolation);
        done(absl::OkStatus());
      });
}

void RuntimeStep::Join(Launch& launch, const Launch& container, Done done) {
  OciExec exec{.arguments = launch.spec.arguments,
               .environment = OwnVariables(launch),
               .terminal = launch.isolation.terminal};
  exec.arguments.resize(std::max<size_t>(exec.arguments.size(), 1));
  exec.arguments[0] = launch.spec.program;
  const std::string bundle = options_.BundleDir(container.config.id);
  const std::string directory = ProcessDir(launch, container);
  const std::string user = launch.config.command.user().empty()
                               ? ""
                               : launch.config.requested_user();
  if (!user.empty()) {
    const absl::Status allowed =
        CheckHostVolumes(launch.config.image_user, container.config);
    if (!allowed.ok()) return done(allowed);
  }
  queue_.Run(
      [this, bundle, directory, exec, user,
       secret = SecretConfigOf(options_, launch, container)](io::Disk& disk) {
        RETURN_IF_ERROR(disk.MakeDirectories(directory));
        RETURN_IF_ERROR(
            LinkSecretConfig(disk, secret, directory + kProcessFile));
        return BundleWriter(disk, *runtime_, bundle)
            .WriteProcess(exec, user, directory + kProcessFile);
      },
      [this, &launch, bundle, directory,
       done = std::move(done)](const absl::Status& written) {
        if (!written.ok()) return done(written);
        launch.spec.user.clear();
        runtime_->JoinBundle(bundle, directory + kProcessFile, &launch.spec,
                             &launch.isolation);
        done(absl::OkStatus());
      });
}

std::string RuntimeStep::ProcessDir(const Launch& launch,
                                    const Launch& container) const {
  return absl::StrCat(options_.BundleDir(container.config.id), "/exec/",
                      launch.config.id);
}

void RuntimeStep::Cleanup(const Launch& launch, Done done) {
  if (HasImage(launch.config.container)) {
    return Delete(launch.config.id, std::move(done));
  }
  const Launch* container = JoinedContainer(launch);
  if (container == nullptr) return done(absl::OkStatus());
  queue_.Run(
      [directory = ProcessDir(launch, *container),
       secret = SecretConfigOf(options_, launch, *container)](io::Disk& disk) {
        if (!secret.empty()) RETURN_IF_ERROR(RemoveIfPresent(disk, secret));
        return RemoveIfPresent(disk, directory);
      },
      std::move(done));
}

void RuntimeStep::Delete(const std::string& id, Done done) {
  const auto finish = [this, id, done = std::move(done)](absl::Status status) {
    const auto node = deletions_.extract(id);  // Owns this callback.
    queue_.Run(
        [status, path = SecretConfigsDir(options_, id)](io::Disk& disk) {
          RETURN_IF_ERROR(RemoveIfPresent(disk, path));
          return Annotate("cannot delete the runtime's state", status);
        },
        done);
  };
  Deletion& deletion = deletions_[id];
  deletion.job = runtime_->Delete(options_.BundleDir(id), finish);
  http::StartTimeout(clock_, kDeleteTimeout, deletion.deadline, [finish] {
    finish(absl::DeadlineExceededError("timed out"));
  });
}

void RuntimeStep::Recover(const std::vector<Launch*>& live, Done done) {
  queue_.Run(
      [this](io::Disk& disk) {
        return ListIfPresent(disk, options_.BundlesDir());
      },
      [this, live = IdsOf(live),
       done = std::move(done)](absl::StatusOr<std::vector<std::string>> ids) {
        if (!ids.ok()) return done(ids.status());
        std::erase_if(*ids, [&](const auto& id) { return live.contains(id); });
        DeleteAll(*std::move(ids), absl::OkStatus(), done);
      });
}

void RuntimeStep::DeleteAll(std::vector<std::string> ids, absl::Status status,
                            Done done) {
  if (ids.empty()) return done(std::move(status));
  const std::string id = std::move(ids.back());
  ids.pop_back();
  Delete(id, [this, ids = std::move(ids), status = std::move(status),
              done = std::move(done)](const absl::Status& deleted) {
    DeleteAll(ids, status.ok() ? deleted : status, done);
  });
}

}  // namespace quorate::agent
