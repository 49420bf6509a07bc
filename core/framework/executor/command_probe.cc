#include "core/framework/executor/command_probe.h"

#include <string>
#include <utility>

namespace quorate::executor {
namespace {

class CommandProbe final : public Probe {
 public:
  CommandProbe(io::Containers& containers, const io::ContainerSpec& spec,
               Done done)
      : containers_(containers),
        id_(spec.id),
        done_(std::make_shared<Done>(std::move(done))) {
    containers.Launch(spec, [&containers, done = std::weak_ptr<Done>(done_),
                             nested = !spec.parent.empty()](
                                const absl::StatusOr<io::ContainerInfo>& info) {
      if (!info.ok()) {
        return Finish(done, {.error = std::string(info.status().message()),
                             .may_be_stale = nested});
      }
      // A cancelled probe is waited for too, or its status would be kept.
      containers.Wait(info->id, [&containers, done,
                                 id = info->id](const io::ContainerExit& exit) {
        if (done.expired()) containers.Destroy(id);
        Finish(done, CommandResult(exit.wait_status));
      });
      if (done.expired()) containers.Destroy(info->id);
    });
  }
  ~CommandProbe() override { containers_.Destroy(id_); }

 private:
  static void Finish(const std::weak_ptr<Done>& weak,
                     const ProbeResult& result) {
    if (const std::shared_ptr<Done> done = weak.lock()) (*done)(result);
  }

  io::Containers& containers_;
  const std::string id_;
  const std::shared_ptr<Done> done_;
};

}  // namespace

void SetCommand(const mesos::v1::CommandInfo& command,
                io::ContainerSpec* spec) {
  if (command.shell()) {
    spec->program = "/bin/sh";
    spec->arguments = {"sh", "-c", command.value()};
  } else {
    spec->program = command.value();
    spec->arguments = {command.arguments().begin(), command.arguments().end()};
    if (spec->arguments.empty()) spec->arguments = {command.value()};
  }
  for (const auto& variable : command.environment().variables()) {
    spec->environment[variable.name()] = variable.value();
  }
}

std::unique_ptr<Probe> NewCommandProbe(io::Containers& containers,
                                       io::ContainerSpec spec,
                                       const mesos::v1::CommandInfo& command,
                                       Probe::Done done) {
  SetCommand(command, &spec);
  spec.stdout_path = spec.stderr_path = "/dev/null";
  return std::make_unique<CommandProbe>(containers, spec, std::move(done));
}

}  // namespace quorate::executor
