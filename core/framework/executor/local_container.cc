#include <glog/logging.h>
#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/framework/executor/command_probe.h"
#include "core/framework/executor/task_container.h"
#include "io/isolation.h"
#include "io/transport/transport.h"

namespace quorate::executor {
namespace {

using mesos::v1::CommandInfo;

class LocalContainer final : public TaskContainer {
 public:
  LocalContainer(const ContainerContext& context,
                 const mesos::v1::TaskInfo& task)
      : context_(context),
        containers_(context.environment.containers()),
        task_(task),
        id_(context.executor_container.value() + ".task") {}

  void Launch(Listener* listener) override {
    listener_ = listener;
    io::ContainerSpec spec = TaskSpec();
    if (context_.inherit_output) {
      spec.isolation = std::make_shared<io::Isolation>(
          io::Isolation{.stdio = {-1, STDOUT_FILENO, STDERR_FILENO}});
    }
    containers_.Launch(
        spec, [this, alive = std::weak_ptr<bool>(alive_)](const auto& info) {
          if (!alive.expired()) OnLaunched(info.status());
        });
  }

  void Terminate() override {
    terminate_ = true;
    if (!started_) return;
    const absl::Status sent = containers_.Terminate(id_);
    if (!sent.ok()) LOG(INFO) << "the command has already ended: " << sent;
  }

  void Destroy() override {
    destroy_ = true;
    if (started_) containers_.Destroy(id_);
  }

  std::unique_ptr<Probe> RunCommand(const CommandInfo& command,
                                    Probe::Done done) override {
    return Run(TaskSpec(), command, std::move(done));
  }

  std::unique_ptr<Probe> RunInNetwork(const CommandInfo& command,
                                      Probe::Done done) override {
    return Run(BaseSpec(), command, std::move(done));
  }

  std::unique_ptr<Probe> ProbePort(uint16_t port, const std::string& http_path,
                                   Probe::Done done) override {
    return executor::ProbePort(context_.environment.clock(),
                               io::WithoutTls(context_.environment.network()),
                               port, http_path, std::move(done));
  }

 private:
  io::ContainerSpec BaseSpec() const {
    io::ContainerSpec spec;
    spec.nested = true;
    spec.environment = context_.variables;
    spec.directory = context_.sandbox;
    return spec;
  }

  io::ContainerSpec TaskSpec() const {
    io::ContainerSpec spec = BaseSpec();
    spec.id = id_;
    if (task_.resources_size() > 0) {
      spec.environment["MESOS_ALLOCATION_ROLE"] =
          task_.resources(0).allocation_info().role();
    }
    SetCommand(task_.command(), &spec);
    spec.stdout_path = context_.sandbox + "/stdout";
    spec.stderr_path = context_.sandbox + "/stderr";
    return spec;
  }

  std::unique_ptr<Probe> Run(io::ContainerSpec spec, const CommandInfo& command,
                             Probe::Done done) {
    spec.id =
        absl::StrCat(context_.executor_container.value(), ".check-", ++probes_);
    return NewCommandProbe(containers_, std::move(spec), command,
                           std::move(done));
  }

  void OnLaunched(const absl::Status& status) {
    if (!status.ok()) return listener_->OnLaunchFailed(status);
    started_ = true;
    containers_.Wait(id_, [this, alive = std::weak_ptr<bool>(alive_)](
                              const io::ContainerExit& exit) {
      if (alive.expired()) return;
      // Processes that the command left behind end with it.
      containers_.Destroy(id_);
      listener_->OnExited({.wait_status = exit.wait_status});
    });
    listener_->OnStarted();
    if (terminate_) Terminate();
    if (destroy_) Destroy();
  }

  const ContainerContext& context_;
  io::Containers& containers_;
  const mesos::v1::TaskInfo& task_;
  const std::string id_;
  Listener* listener_ = nullptr;
  bool started_ = false;
  bool terminate_ = false;
  bool destroy_ = false;
  uint64_t probes_ = 0;
  // Callbacks of `containers_` may outlive this object.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace

std::unique_ptr<TaskContainer> NewLocalContainer(
    const ContainerContext& context, const mesos::v1::TaskInfo& task) {
  return std::make_unique<LocalContainer>(context, task);
}

}  // namespace quorate::executor
