#include "sim/volume_tasks/volume_tasks.h"

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "io/status_macros.h"
#include "sim/containers/containers.h"
#include "sim/containers/script.h"

namespace quorate::sim {
namespace {

constexpr size_t kActionArgument = 4;
constexpr io::Duration kCopyPhase = std::chrono::seconds(2);

class VolumeProgram final : public Program {
 public:
  using Servers = std::map<std::string, const VolumeProgram*>;  // By key.

  VolumeProgram(Host& host, io::Environment& environment,
                io::ContainerSpec spec, std::shared_ptr<Servers> servers)
      : host_(host),
        environment_(environment),
        spec_(std::move(spec)),
        key_(spec_.environment["VOLUME_KEY"]),
        servers_(std::move(servers)) {
    if (serves()) {
      (*servers_)[key_] = this;
      return;
    }
    timer_ = environment.clock().RunAfter(kCopyPhase, [this] {
      const absl::Status copied = Copy();
      if (!copied.ok())
        AppendToFile(host_.files(), spec_.stdout_path,
                     "error " + copied.ToString() + "\n");
      exit_ =
          environment_.clock().RunAfter(kCopyPhase, [this, ok = copied.ok()] {
            environment_.Exit(ok ? io::kExitOk : io::kExitFailure, "copied");
          });
    });
  }
  ~VolumeProgram() override {
    if (serves()) servers_->erase(key_);
  }

 private:
  bool serves() const { return spec_.arguments.at(kActionArgument) == "serve"; }

  absl::Status Copy() {
    const auto server = servers_->find(key_);
    if (server == servers_->end() || !server->second->host_.up())
      return absl::UnavailableError("cannot read from the source");
    for (size_t i = kActionArgument + 2; i < spec_.arguments.size(); i += 2) {
      const auto source = server->second->host_.files().Find(
          server->second->spec_.arguments.at(i), true);
      const auto target = host_.files().Find(spec_.arguments[i], true);
      RETURN_IF_ERROR(source.status());
      RETURN_IF_ERROR(target.status());
      for (const auto& [name, file] : (*source)->children) {
        const auto copy = std::make_shared<FileSystem::Node>();
        host_.files().Link(**target, name, copy);
        RETURN_IF_ERROR(host_.files().Write(*copy, 0, file->content));
        RETURN_IF_ERROR(host_.files().Sync(*copy));
      }
      RETURN_IF_ERROR(host_.files().SyncDirectory(**target));
    }
    return absl::OkStatus();
  }

  Host& host_;
  io::Environment& environment_;
  io::ContainerSpec spec_;
  const std::string key_;
  const std::shared_ptr<Servers> servers_;
  io::Timer timer_;
  io::Timer exit_;
};

}  // namespace

void AddVolumeTasks(const std::vector<Host*>& hosts) {
  const auto servers = std::make_shared<VolumeProgram::Servers>();
  for (Host* host : hosts) {
    host->containers().Register(
        "bash", [=](const io::ContainerSpec& spec) -> ProgramFactory {
          return [=](io::Environment& environment) {
            return std::make_unique<VolumeProgram>(*host, environment, spec,
                                                   servers);
          };
        });
  }
}

}  // namespace quorate::sim
