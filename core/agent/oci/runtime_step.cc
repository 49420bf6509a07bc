#include "core/agent/oci/runtime_step.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/oci/bundle_writer.h"
#include "core/agent/oci/container_plan.h"
#include "core/agent/oci/runtime_call.pb.h"
#include "core/agent/volumes/volume_plan.h"
#include "core/base/http/timeout.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/exec_request.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

constexpr io::Duration kDeleteTimeout = std::chrono::minutes(1);
constexpr char kSecretConfigs[] = "/secret-configs";
constexpr char kProcessFile[] = "/process.json";
// Only a container that can be restarted has this file.
constexpr char kCallFile[] = "/runtime-call";

std::string EncodeCall(const Launch& launch) {
  RuntimeCall call;
  for (const std::string& word : launch.spec.arguments) call.add_command(word);
  for (const io::Mount& mount : launch.isolation.mounts) {
    RuntimeCall::Pin& pin = *call.add_pins();
    pin.set_source(mount.source);
    pin.set_target(mount.target);
  }
  call.set_stop_signal(launch.isolation.stop_signal);
  call.set_sandbox_owner(launch.spec.user);
  return call.SerializeAsString();
}

absl::Status RestoreCall(const std::string& bytes, Launch& launch) {
  RuntimeCall call;
  if (!call.ParseFromString(bytes) || call.command().empty())
    return absl::DataLossError("the container's bundle is damaged");
  launch.spec.program = call.command(0);
  launch.spec.arguments = {call.command().begin(), call.command().end()};
  launch.spec.user = call.sandbox_owner();
  launch.isolation.stop_signal = call.stop_signal();
  launch.isolation.mounts.clear();
  for (const RuntimeCall::Pin& pin : call.pins())
    launch.isolation.mounts.push_back({pin.source(), pin.target()});
  return absl::OkStatus();
}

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
// --runtime_dir. The files of checks and sessions are always there, which
// keeps them off the disk.
std::string SecretConfigsDir(const ProvisioningOptions& options,
                             const std::string& container_id) {
  return absl::StrCat(options.runtime_dir, kSecretConfigs, "/", container_id);
}

// The link's target. Empty if `launch` needs no link.
std::string SecretConfigOf(const ProvisioningOptions& options,
                           const Launch& launch) {
  if (!HasSecretVariables(launch)) return "";
  return absl::StrCat(SecretConfigsDir(options, launch.config.id), "/",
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
  ASSIGN_OR_RETURN(const auto volumes, PlanVolumes(container));
  for (const VolumePlan& volume : volumes) {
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

using launch_spec::ExecRequest;

// A session may choose a user only where the task's image could have.
absl::StatusOr<ExecRequest> ExecRequestOf(const Launch& session,
                                          const ContainerConfig& container,
                                          const RuntimeOptions& options) {
  std::vector<std::string> words = session.spec.arguments;
  words.resize(std::max<size_t>(words.size(), 1));
  // Only the arguments have been authorized as a request.
  if (std::exchange(words[0], session.spec.program) !=
      launch_spec::kExecProgram)
    return ExecRequest{.arguments = words};
  auto request = launch_spec::DecodeExec(words);
  const std::string& approved = container.requested_user();
  if (!request.ok() || request->user.empty() || approved.empty() ||
      approved == "root" ||
      (launch_spec::IsDockerType(container.container) &&
       !options.docker_enforce_task_user))
    return request;
  return absl::PermissionDeniedError(
      absl::StrCat("The task is confined to the user '", approved,
                   "', which excludes --user and 'mesos cp'; use a plain "
                   "'mesos exec', with tar for files"));
}

OciExec ProcessOf(const Launch& session, const ExecRequest& request) {
  OciExec exec{
      .arguments = request.arguments,
      .environment = OwnVariables(session),
      .terminal = session.isolation.terminal,
      .directory = request.directory,
      .image_user = request.user,
      .follows_entrypoint = request.kind == ExecRequest::Kind::kEntrypoint};
  for (const std::string& each : request.variables)
    AddVariable(each, &exec.environment);
  return exec;
}

// The image may have no tar, so a program of the host enters its files. That
// program is root, and must not see the task's variables.
absl::Status PrepareCopy(io::ContainerRuntime& runtime,
                         const std::string& bundle, const ExecRequest& request,
                         Launch& session) {
  ASSIGN_OR_RETURN(const io::RuntimeHost host, runtime.Host());
  const std::string& init = host.init_program;
  io::ContainerSpec& spec = session.spec;
  spec.program = init.substr(0, init.rfind('/') + 1) + "mesos-unpack";
  spec.arguments = request.arguments;
  spec.arguments.insert(spec.arguments.begin(),
                        {spec.program, "--copy-inside", bundle + "/rootfs"});
  spec.environment.clear();
  spec.user.clear();
  session.isolation.runtime = true;
  session.isolation.enter_parent = false;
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
  ASSIGN_OR_RETURN(const auto parameters,
                   launch_spec::ParseDockerParameters(config.container));
  return launch_spec::Annotate("This agent cannot run images",
                               runtime_->Host().status());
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
  if (!launch_spec::IsDockerType(launch.config.container) ||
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
       secret = SecretConfigOf(options_, launch)](io::Disk& disk) {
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
        const std::string call = EncodeCall(launch);
        runtime_->RunBundle(bundle, &launch.spec, &launch.isolation);
        if (!launch.config.service || !launch.config.stays_after_exit)
          return done(absl::OkStatus());
        queue_.Run(
            [=](io::Disk& disk) {
              return WriteFile(disk, bundle + kCallFile, call);
            },
            done);
      });
}

void RuntimeStep::PrepareRestart(Launch& launch, Done done) {
  if (!HasImage(launch.config.container)) return done(absl::OkStatus());
  const std::string bundle = options_.BundleDir(launch.config.id);
  const auto run = [this, &launch, bundle,
                    done](const absl::StatusOr<std::string>& call) {
    const absl::Status restored =
        call.ok() ? RestoreCall(*call, launch) : call.status();
    if (restored.ok())
      runtime_->RunBundle(bundle, &launch.spec, &launch.isolation);
    done(restored);
  };
  DeleteState(launch.config.id, [this, bundle, run,
                                 done](const absl::Status& deleted) {
    if (!deleted.ok()) return done(deleted);
    queue_.Run(
        [bundle](io::Disk& disk) { return disk.ReadFile(bundle + kCallFile); },
        run);
  });
}

void RuntimeStep::Join(Launch& launch, const Launch& container, Done done) {
  const auto request =
      ExecRequestOf(launch, container.config, options_.runtime);
  if (!request.ok()) return done(request.status());
  const std::string bundle = options_.BundleDir(container.config.id);
  if (request->kind == ExecRequest::Kind::kCopy)
    return done(PrepareCopy(*runtime_, bundle, *request, launch));
  const OciExec exec = ProcessOf(launch, *request);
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
      [this, bundle, directory, exec, user](io::Disk& disk) {
        RETURN_IF_ERROR(disk.MakeDirectories(directory));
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
  return absl::StrCat(SecretConfigsDir(options_, container.config.id), "/",
                      launch.config.id);
}

void RuntimeStep::Cleanup(const Launch& launch, Done done) {
  if (HasImage(launch.config.container)) {
    return Delete(launch.config.id, std::move(done));
  }
  const Launch* container = JoinedContainer(launch);
  if (container == nullptr) return done(absl::OkStatus());
  queue_.Run([directory = ProcessDir(launch, *container)](
                 io::Disk& disk) { return RemoveIfPresent(disk, directory); },
             std::move(done));
}

// This is the first step of a cleanup. Without the call, the next agent cannot
// restart a container that has lost its volumes or its network.
void RuntimeStep::Delete(const std::string& id, Done done) {
  DeleteState(
      id, [this, id, done = std::move(done)](const absl::Status& deleted) {
        queue_.Run(
            [this, id, deleted](io::Disk& disk) {
              const std::string configs = SecretConfigsDir(options_, id);
              absl::Status status = deleted;
              status.Update(
                  RemoveIfPresent(disk, options_.BundleDir(id) + kCallFile));
              status.Update(RemoveIfPresent(disk, configs));
              // The empty directory makes the next Recover try again.
              if (!deleted.ok()) status.Update(disk.MakeDirectories(configs));
              return status;
            },
            done);
      });
}

void RuntimeStep::DeleteState(const std::string& id, Done done) {
  const auto finish = [this, id,
                       done = std::move(done)](const absl::Status& status) {
    const auto node = deletions_.extract(id);  // Owns this callback.
    done(launch_spec::Annotate("cannot delete the runtime's state", status));
  };
  Deletion& deletion = deletions_[id];
  deletion.job = runtime_->Delete(options_.BundleDir(id), finish);
  http::StartTimeout(clock_, kDeleteTimeout, deletion.deadline, [finish] {
    finish(absl::DeadlineExceededError("timed out"));
  });
}

// A cleanup removes the bundle even after this step has failed, so the bundles
// alone do not tell what is left.
void RuntimeStep::Recover(const std::vector<Launch*>& live, Done done) {
  queue_.Run(
      [this, live = IdsOf(live)](io::Disk& disk) {
        absl::Status status;
        std::set<std::string> ids;
        for (const std::string& directory :
             {options_.BundlesDir(), options_.runtime_dir + kSecretConfigs}) {
          const auto names = ListIfPresent(disk, directory);
          status.Update(names.status());
          if (names.ok()) ids.insert(names->begin(), names->end());
        }
        // A live container may have the files of ended checks and sessions.
        for (const std::string& id : live) {
          if (ids.erase(id) == 0) continue;
          status.Update(
              RemoveAllBut(live, disk, SecretConfigsDir(options_, id)));
        }
        return std::pair(ids, status);
      },
      [this, done = std::move(done)](const auto& found) {
        const auto& [ended, status] = found;
        DeleteAll({ended.begin(), ended.end()}, status, done);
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
