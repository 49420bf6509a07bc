#include "sim/models/provisioning/steps.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/steps.h"
#include "core/base/json/value.h"
#include "sim/models/provisioning/backend.h"
#include "sim/models/provisioning/host_network.h"
#include "sim/models/provisioning/images.h"
#include "sim/world/containers.h"

namespace quorate::sim {
namespace {

constexpr char kRuntimeState[] = "runtime state";
constexpr char kNamespace[] = "network namespace";

class Fetcher final : public io::Fetcher, private Backend {
 public:
  using Backend::Backend;

  std::unique_ptr<io::Job> Download(const io::FetchSource& source,
                                    const std::string& cache_file,
                                    io::Job::Done done) override {
    ++remote_.requests[source.uri];
    Remote::File file;
    if (const auto it = remote_.files.find(source.uri);
        it != remote_.files.end()) {
      file = it->second;
    } else {
      file.behavior.error = absl::UnavailableError("the server answered 404");
    }
    return Start(
        file.behavior,
        [this, cache_file, file] {
          return WriteFile(cache_file, file.content);
        },
        std::move(done));
  }

  // Archives are copied like other files.
  std::unique_ptr<io::Job> Fetch(const io::FetchSource& source,
                                 const std::string& cache_file,
                                 const io::FetchTarget& target,
                                 io::Job::Done done) override {
    const std::string path = target.sandbox.Child(target.file).ToString();
    if (cache_file.empty()) return Download(source, path, std::move(done));
    return Start(
        {},
        [this, cache_file, path] {
          const absl::StatusOr<std::string> content =
              disk_.ReadFile(cache_file);
          return content.ok() ? WriteFile(path, *content) : content.status();
        },
        std::move(done));
  }
};

class Volumes final : public io::Volumes, private Backend {
 public:
  using Backend::Backend;

  absl::Status MakeInSandbox(const io::SandboxPath& path, Kind kind,
                             const std::string&) override {
    if (disk_.Stat(path.ToString()).ok()) return absl::OkStatus();
    return kind == Kind::kFile ? WriteFile(path.ToString(), "")
                               : disk_.MakeDirectories(path.ToString());
  }

  absl::Status WriteSecret(const std::string& directory,
                           const std::string& name,
                           absl::string_view content) override {
    return WriteFile(absl::StrCat(directory, "/", name), std::string(content));
  }
};

class VolumeLinks final : public io::VolumeLinks, private Backend {
 public:
  using Backend::Backend;

  absl::Status SetOwner(const std::string&, const std::string&) override {
    return absl::OkStatus();  // Simulated files have no owners.
  }

  absl::Status Link(const io::SandboxPath& link, const std::string& directory,
                    const std::string&) override {
    const absl::Status made = disk_.MakeDirectories(DirName(link.ToString()));
    return made.ok() ? disk_.Symlink(directory, link.ToString()) : made;
  }

  absl::Status Unlink(const io::SandboxPath& link) override {
    if (!disk_.ReadLink(link.ToString()).ok()) return absl::OkStatus();
    return disk_.Remove(link.ToString());
  }
};

class Networks final : public io::ContainerNetworks, private Backend {
 public:
  using Backend::Backend;

  // A plugin takes its resources at once, so one that fails or is interrupted
  // still needs its DEL.
  std::unique_ptr<io::Job> Call(const io::CniCall& call,
                                OnResult done) override {
    const bool add = call.command == io::CniCall::Command::kAdd;
    const std::string resource =
        absl::StrCat(call.plugin, " of ", call.interface);
    if (add) host_.containers().Hold(call.container_id, resource);
    std::string result = absl::StrCat(R"({"ips":[{"address":"172.31.240.)",
                                      2 + calls_++ % 250, "/20\"}]}");
    if (add && call.plugin == "ptp") {
      const json::Value network = json::Parse(call.configuration).value();
      result = remote_.kernels[host_.name()].AddContainer(
          call.container_id, std::string(network["ipam"]["subnet"].AsString()));
    }
    return Start(
        add ? remote_.cni_add : remote_.cni_delete,
        [this, call, add, resource] {
          // Without the namespace, real plugins leave their NAT rules.
          if (!add && !call.network_namespace.empty()) {
            host_.containers().Release(call.container_id, resource);
          }
          return absl::OkStatus();
        },
        [result, done = std::move(done)](const absl::Status& status) {
          done(status.ok() ? absl::StatusOr<std::string>(result) : status);
        });
  }

  absl::Status CreateNamespace(const std::string& path) override {
    host_.containers().Hold(OwnerOf(path), kNamespace);
    return absl::OkStatus();
  }

  bool HasNamespace(const std::string& path) override {
    const auto& held = host_.containers().held();
    const auto it = held.find(OwnerOf(path));
    return it != held.end() && it->second.contains(kNamespace);
  }

  absl::Status RemoveNamespace(const std::string& path) override {
    host_.containers().Release(OwnerOf(path), kNamespace);
    return absl::OkStatus();
  }

  absl::Status WritePublicFile(const std::string& path,
                               const std::string& content) override {
    return OverwriteFile(path, content);
  }

 private:
  static std::string OwnerOf(const std::string& path) {
    return BaseName(DirName(path));
  }

  int calls_ = 0;
};

class Runtime final : public io::ContainerRuntime, private Backend {
 public:
  using Backend::Backend;

  absl::StatusOr<io::RuntimeHost> Host() override {
    return io::RuntimeHost{"amd64", ~uint64_t{0},
                           "/usr/libexec/mesos/mesos-init"};
  }

  void RunBundle(const std::string& bundle, io::ContainerSpec*,
                 io::Isolation*) override {
    host_.containers().Hold(BaseName(bundle), kRuntimeState);
  }

  void JoinBundle(const std::string&, const std::string&, io::ContainerSpec*,
                  io::Isolation*) override {}

  std::unique_ptr<io::Job> Delete(const std::string& bundle,
                                  io::Job::Done done) override {
    return Start(
        remote_.runtime_delete,
        [this, bundle] {
          host_.containers().Release(BaseName(bundle), kRuntimeState);
          return absl::OkStatus();
        },
        std::move(done));
  }

  absl::StatusOr<std::string> ReadImageFile(const std::string&,
                                            const std::string& path) override {
    return absl::NotFoundError(path);
  }

  // Simulated images have no files.
  absl::Status FillVolume(const std::string&, const std::string& path,
                          const std::string&) override {
    return absl::NotFoundError(path);
  }

  absl::StatusOr<io::UserIds> FindHostUser(const std::string&) override {
    return io::UserIds{.uid = 1000, .gid = 1000, .home = "/"};
  }

  absl::StatusOr<std::vector<io::DeviceNode>> ListDevices(
      const std::string& path) override {
    return std::vector<io::DeviceNode>{{.path = path, .major = 1, .minor = 3}};
  }

  absl::Status GrantAccess(const io::SandboxPath& path,
                           const io::UserIds&) override {
    return disk_.Stat(path.ToString()).status();
  }

  absl::StatusOr<std::string> ReadFileAs(const io::SandboxPath& path,
                                         const std::string&) override {
    return disk_.ReadFile(path.ToString());
  }

  absl::StatusOr<std::string> MakeImageDirectory(
      const std::string& bundle, const std::string& path) override {
    return absl::StrCat(bundle, "/rootfs", path);
  }
};

// As a package does: the file survives a power loss.
void Install(Host& host, const std::string& directory, const std::string& name,
             const std::string& content) {
  ProcessDisk disk(
      host.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  absl::Status status = disk.MakeDirectories(directory);
  status.Update(
      disk.WriteFileDurably(absl::StrCat(directory, "/", name), content));
  for (size_t end = 0; end != directory.npos;
       end = directory.find('/', end + 1)) {
    status.Update(disk.SyncDirectory(directory.substr(0, end + 1)));
  }
  if (!status.ok())
    host.world().Fail(
        absl::StrCat("cannot install ", name, ": ", status.message()));
}

}  // namespace

void AddProvisioningSteps(Host& host, Remote& remote,
                          agent::ProvisioningOptions options,
                          agent::AgentOptions* agent) {
  options.work_dir = agent->work_dir;
  options.runtime_dir = agent->runtime_dir;
  options.images.docker_containerizer = true;
  Install(host, options.runtime.seccomp_config_dir,
          options.runtime.seccomp_profile_name,
          R"({"defaultAction": "SCMP_ACT_ALLOW"})");
  agent::ProvisioningBackends backends = {
      .fetcher =
          [&](auto& env) {
            return std::make_unique<Fetcher>(host, env, remote);
          },
      .images = [&](auto& env) { return NewImages(host, env, remote); },
      .volumes =
          [&](auto& env) {
            return std::make_unique<Volumes>(host, env, remote);
          },
      .networks =
          [&](auto& env) {
            return std::make_unique<Networks>(host, env, remote);
          },
      .runtime =
          [&](auto& env) {
            return std::make_unique<Runtime>(host, env, remote);
          },
      .volume_links =
          [&](auto& env) {
            return std::make_unique<VolumeLinks>(host, env, remote);
          }};
  if (remote.kernels.contains(host.name())) {
    backends.host_network = [&](auto& env) {
      return NewHostNetwork(host, env, remote);
    };
  }
  agent::AddProvisioningSteps(std::move(options), backends,
                              &agent->launch_steps);
}

}  // namespace quorate::sim
