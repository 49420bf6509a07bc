// The backends of Swarm.Launches. Unlike those of sim/models/provisioning, they
// have users and files in images, and record what the agent asks of them.

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "io/status_macros.h"
#include "io/volume_links.h"
#include "scenarios/agent/launches/model_host.h"
#include "sim/models/provisioning/backend.h"
#include "sim/models/provisioning/images.h"
#include "sim/world/containers.h"

namespace quorate::scenarios {
namespace {

class RecordingBackend : protected sim::Backend {
 public:
  RecordingBackend(sim::Host& host, io::Environment& environment,
                   HostRecord& record)
      : Backend(host, environment, record.remote), record_(record) {}

 protected:
  // Unlike `disk_`, this has no faults.
  json::Value ReadJson(const std::string& path) {
    const auto file = host_.files().Find(path, true);
    return json::Parse(file.ok() ? (*file)->content : "")
        .value_or(json::Value());
  }

  // A launch that is repeated after a crash replaces its facts.
  void Record(const std::string& id, const std::string& key,
              const json::Value& value) {
    Facts facts;
    AddConfiguration(value, key, facts);
    facts.merge(record_.calls[id]);
    record_.calls[id] = std::move(facts);
  }

  HostRecord& record_;
};

// A fetched file holds its content, its user, and how it got there.
class ModelFetcher final : public io::Fetcher, private RecordingBackend {
 public:
  using RecordingBackend::RecordingBackend;

  std::unique_ptr<io::Job> Download(const io::FetchSource& source,
                                    const std::string& cache_file,
                                    io::Job::Done done) override {
    return Get(source, cache_file, "", std::move(done));
  }

  std::unique_ptr<io::Job> Fetch(const io::FetchSource& source,
                                 const std::string& cache_file,
                                 const io::FetchTarget& target,
                                 io::Job::Done done) override {
    const std::string path = target.sandbox.Child(target.file).ToString();
    constexpr const char* kActions[] = {" copied", " executable", " extracted",
                                        " decompressed"};
    const std::string action = kActions[static_cast<int>(target.action)];
    if (cache_file.empty()) return Get(source, path, action, std::move(done));
    const auto copy = [this, cache_file, path, action] {
      const absl::StatusOr<std::string> content = disk_.ReadFile(cache_file);
      return content.ok() ? WriteFile(path, *content + " cached" + action)
                          : content.status();
    };
    return Start({}, copy, std::move(done));
  }

 private:
  std::unique_ptr<io::Job> Get(const io::FetchSource& source,
                               const std::string& path,
                               const std::string& suffix, io::Job::Done done) {
    sim::Remote::File file;
    if (remote_.files.contains(source.uri)) {
      file = remote_.files.at(source.uri);
    } else {
      file.behavior.error = absl::UnavailableError("the server answered 404");
    }
    const std::string content =
        absl::StrCat(file.content, " ", source.user, suffix);
    return Start(
        file.behavior,
        [this, path, content] { return WriteFile(path, content); },
        std::move(done));
  }
};

// Adds HostRecord::image_settings to the simulator's images.
class ModelImages final : public io::Images, private RecordingBackend {
 public:
  ModelImages(sim::Host& host, io::Environment& environment, HostRecord& record)
      : RecordingBackend(host, environment, record),
        base_(sim::NewImages(host, environment, record.remote)) {}

  absl::Status CheckAvailable() override { return absl::OkStatus(); }

  std::unique_ptr<io::Job> Pull(const io::PullSpec& spec,
                                io::Job::Done done) override {
    return base_->Pull(spec, [this, spec, done](const absl::Status& status) {
      done(status.ok() ? AddSettings(spec) : status);
    });
  }

  std::unique_ptr<io::Job> Inspect(const io::PullSpec& spec, Document document,
                                   const OnDocument& done) override {
    return base_->Inspect(spec, document, done);
  }

  std::unique_ptr<io::Job> CheckLogin(const Login& login,
                                      const io::Job::Done& done) override {
    return base_->CheckLogin(login, done);
  }

  std::unique_ptr<io::Job> Unpack(const std::string& blob,
                                  const std::string& directory,
                                  io::Job::Done done) override {
    return base_->Unpack(blob, directory, std::move(done));
  }

  absl::Status MakePrivateDirectory(const std::string& path) override {
    return base_->MakePrivateDirectory(path);
  }

  absl::Status MountRoot(const std::vector<std::string>& layers,
                         const std::string& bundle) override {
    const absl::Status made = disk_.MakeDirectories(bundle + "/rootfs");
    return made.ok() ? base_->MountRoot(layers, bundle) : made;
  }

  absl::Status UnmountRoot(const std::string& bundle) override {
    return base_->UnmountRoot(bundle);
  }

 private:
  absl::Status AddSettings(const io::PullSpec& spec) {
    const auto settings = record_.image_settings.find(spec.reference);
    if (settings == record_.image_settings.end()) return absl::OkStatus();
    const auto path_of = [&spec](const json::Value& descriptor) {
      return absl::StrCat(
          spec.blob_directory, "/",
          absl::StrReplaceAll(descriptor["digest"].AsString(), {{":", "/"}}));
    };
    const json::Value index = ReadJson(spec.layout_directory + "/index.json");
    const std::string path =
        path_of(ReadJson(path_of(index["manifests"][size_t{0}]))["config"]);
    ASSIGN_OR_RETURN(const std::string text, disk_.ReadFile(path));
    // A failed write must leave nothing among the finished blobs.
    const std::string unfinished = spec.layout_directory + "/config";
    // Of a repeated key, the last value counts.
    RETURN_IF_ERROR(disk_.WriteFileDurably(
        unfinished, absl::StrCat(text.substr(0, text.rfind("}}")), ",",
                                 settings->second, "}}")));
    return disk_.Rename(unfinished, path);
  }

  const std::unique_ptr<io::Images> base_;
};

class ModelVolumes final : public io::Volumes, private RecordingBackend {
 public:
  using RecordingBackend::RecordingBackend;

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

class ModelLinks final : public io::VolumeLinks, private RecordingBackend {
 public:
  using RecordingBackend::RecordingBackend;

  absl::Status SetOwner(const std::string&, const std::string&) override {
    return absl::OkStatus();
  }

  absl::Status Link(const io::SandboxPath& link, const std::string& directory,
                    const std::string&) override {
    return disk_.Symlink(directory, link.ToString());
  }

  absl::Status Unlink(const io::SandboxPath& link) override {
    return disk_.Remove(link.ToString());
  }
};

// The plugins "broken", "garbled" and "hanging" fail to add a container.
class ModelNetworks final : public io::ContainerNetworks,
                            private RecordingBackend {
 public:
  using RecordingBackend::RecordingBackend;

  std::unique_ptr<io::Job> Call(const io::CniCall& call,
                                OnResult done) override {
    const std::string name =
        absl::StrCat("cni.", call.interface, ".", call.plugin);
    const json::Value settings =
        json::Parse(call.configuration).value_or(json::Value());
    if (!settings.is_object())
      host_.world().Fail("a plugin is given " + call.configuration);
    if (call.command == io::CniCall::Command::kAdd)
      return Add(call, name, settings, done);
    const auto release = [this, call, name] {
      if (!call.network_namespace.empty())
        host_.containers().Release(call.container_id, name);
      return absl::OkStatus();
    };
    // A plugin prints nothing when it has deleted a container.
    return Start({}, release, [done](const absl::Status&) { done(""); });
  }

  absl::Status CreateNamespace(const std::string& path) override {
    if (!disk_.Stat(DirName(path)).ok()) return absl::NotFoundError(path);
    host_.containers().Hold(BaseName(DirName(path)), "namespace");
    return absl::OkStatus();
  }

  bool HasNamespace(const std::string& path) override {
    const auto& held = host_.containers().held();
    const auto it = held.find(BaseName(DirName(path)));
    return it != held.end() && it->second.contains("namespace");
  }

  absl::Status RemoveNamespace(const std::string& path) override {
    host_.containers().Release(BaseName(DirName(path)), "namespace");
    return absl::OkStatus();
  }

  absl::Status WritePublicFile(const std::string& path,
                               const std::string& content) override {
    return OverwriteFile(path, content);
  }

 private:
  std::unique_ptr<io::Job> Add(const io::CniCall& call, const std::string& name,
                               const json::Value& settings,
                               const OnResult& done) {
    const std::string& id = call.container_id;
    if (!HasNamespace(call.network_namespace))
      host_.world().Fail("a plugin is called without a namespace");
    host_.containers().Hold(id, name);
    Record(id, name, settings);
    std::string& address = record_.addresses[id];
    if (address.empty())
      address = absl::StrCat("172.20.0.", record_.addresses.size());
    const auto wanted = settings["args"]["cni"]["ips"][size_t{0}].AsString();
    if (!wanted.empty() && call.plugin == "macvlan")
      address = std::string(wanted);
    std::string result = absl::StrCat(
        R"({"ips":[{"address":")",
        call.interface == "eth0" ? address : "fd00::1", R"(/24"}])",
        settings["dns"].is_object() ? R"(,"dns":{"search":["blue"]}})" : "}");
    if (call.plugin == "garbled") result = "{";
    sim::Remote::Behavior behavior;
    if (call.plugin == "broken")
      behavior.error = absl::UnknownError("no lease");
    if (call.plugin == "hanging") behavior.delay = std::chrono::hours(1);
    return Start(
        behavior, absl::OkStatus, [result, done](const absl::Status& status) {
          done(status.ok() ? absl::StatusOr<std::string>(result) : status);
        });
  }
};

class ModelRuntime final : public io::ContainerRuntime,
                           private RecordingBackend {
 public:
  using RecordingBackend::RecordingBackend;

  absl::StatusOr<io::RuntimeHost> Host() override {
    constexpr uint64_t kWithoutSysModule = ~(uint64_t{1} << 16);
    return io::RuntimeHost{.architecture = "amd64",
                           .capabilities = 0xffffffff & kWithoutSysModule,
                           .init_program = "/libexec/mesos-init",
                           .hostname = "agent",
                           .max_open_files = 4096,
                           .lacks_x32 = true};
  }

  // Whatever its arguments, a container runs its variable SCRIPT.
  void RunBundle(const std::string& bundle, io::ContainerSpec* spec,
                 io::Isolation*) override {
    host_.containers().Hold(BaseName(bundle), "runtime state");
    const json::Value config = ReadJson(bundle + "/config.json");
    Facts& facts = record_.calls[spec->id];
    for (const auto& [name, value] : config.members()) {
      const bool is_section = name == "process" || name == "linux";
      Record(spec->id, is_section ? "" : name, value);
    }
    RunInShell(facts["env.SCRIPT"], spec);
  }

  void JoinBundle(const std::string& bundle, const std::string& process_file,
                  io::ContainerSpec* spec, io::Isolation*) override {
    const json::Value process = ReadJson(process_file);
    Facts& facts = record_.calls[spec->id];
    AddConfiguration(process, "", facts);
    facts["joins"] = BaseName(bundle);
    const json::Value::Array& words = process["args"].items();
    const bool is_script = words.size() == 3 && words[1].AsString() == "-c";
    RunInShell(is_script ? std::string(words[2].AsString()) : "true", spec);
  }

  std::unique_ptr<io::Job> Delete(const std::string& bundle,
                                  io::Job::Done done) override {
    const auto release = [this, bundle] {
      host_.containers().Release(BaseName(bundle), "runtime state");
      return absl::OkStatus();
    };
    return Start({}, release, std::move(done));
  }

  absl::StatusOr<std::string> ReadImageFile(const std::string&,
                                            const std::string& path) override {
    return disk_.ReadFile("/image" + path);
  }

  absl::StatusOr<io::UserIds> FindHostUser(const std::string& name) override {
    if (name == "root") return io::UserIds{.home = "/root"};
    if (name != "alice" && name != "nobody") return absl::NotFoundError(name);
    return io::UserIds{.uid = 1000, .gid = 100, .home = "/home/" + name};
  }

  absl::StatusOr<std::vector<io::DeviceNode>> ListDevices(
      const std::string& path) override {
    using Nodes = std::vector<io::DeviceNode>;
    if (path == "/dev")
      return Nodes{{"/dev/sda", true, 8, 0, 0660, 6}, {"/dev/ptmx"}};
    if (path.starts_with("/dev/"))
      return Nodes{{path, false, 10, 229, 0666, 0}};
    if (!disk_.Stat(path).ok()) return absl::NotFoundError("no such device");
    return Nodes();
  }

  absl::Status GrantAccess(const io::SandboxPath& path,
                           const io::UserIds& user) override {
    record_.writers[path.ToString()] = user.uid;
    return disk_.Stat(path.ToString()).status();
  }

  absl::StatusOr<std::string> ReadFileAs(const io::SandboxPath& path,
                                         const std::string&) override {
    return disk_.ReadFile(path.ToString());
  }

  // Every image has files in /seeded.
  absl::Status FillVolume(const std::string&, const std::string& path,
                          const std::string& volume) override {
    if (path != "/seeded") return absl::NotFoundError(path);
    return WriteFile(volume + "/seed", "");
  }

  absl::StatusOr<std::string> MakeImageDirectory(
      const std::string& bundle, const std::string& path) override {
    return absl::StrCat(bundle, "/rootfs", path);
  }

 private:
  static void RunInShell(const std::string& script, io::ContainerSpec* spec) {
    spec->program = "/bin/sh";
    spec->arguments = {"sh", "-c", script};
  }
};

template <typename Model>
auto FactoryOfModel(sim::Host& host, HostRecord& record) {
  return [&host, &record](io::Environment& environment) {
    return std::make_unique<Model>(host, environment, record);
  };
}

}  // namespace

agent::ProvisioningBackends NewModelBackends(sim::Host& host,
                                             HostRecord& record) {
  return {.fetcher = FactoryOfModel<ModelFetcher>(host, record),
          .images = FactoryOfModel<ModelImages>(host, record),
          .volumes = FactoryOfModel<ModelVolumes>(host, record),
          .networks = FactoryOfModel<ModelNetworks>(host, record),
          .runtime = FactoryOfModel<ModelRuntime>(host, record),
          .volume_links = FactoryOfModel<ModelLinks>(host, record)};
}

}  // namespace quorate::scenarios
