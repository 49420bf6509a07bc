#include "core/marathon/marathon.h"

#include <glog/logging.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/framework/history/view.h"
#include "core/framework/host/framework_host.h"
#include "core/marathon/api/api.h"
#include "core/marathon/assembly.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/engine.h"
#include "core/marathon/ingress/issuer.h"
#include "core/marathon/planning/tasks/ids.h"
#include "io/transport/transport.h"

namespace quorate::marathon {
namespace {

bool UsesCommandExecutor(const RunSpec& spec) {
  const App* app = spec.app();
  return app != nullptr && (app->executor.empty() || app->executor == "//cmd");
}

// Empty unless the task is a current one or the last failed one.
std::string AgentOfCommandTask(const State& state, const std::string& spec_id,
                               const std::string& task_id) {
  if (const Instance* instance = state.FindByTask(task_id)) {
    return UsesCommandExecutor(*instance->spec) ? instance->agent->id : "";
  }
  const Workload* workload = state.FindWorkload(spec_id);
  const bool failed_last = workload != nullptr && workload->last_failure &&
                           workload->last_failure->task_id == task_id;
  return failed_last && workload->active &&
                 UsesCommandExecutor(*workload->active)
             ? workload->last_failure->agent_id
             : "";
}

class MarathonLeader final : public framework_host::Leader {
 public:
  // The API uses `issuer`, which is either `own_issuer` or outlives the leader.
  MarathonLeader(std::unique_ptr<Assembly> assembly,
                 std::unique_ptr<Issuer> own_issuer, Issuer* issuer,
                 framework_host::FrameworkHost& host, io::Clock& clock,
                 ApiOptions options)
      : assembly_(std::move(assembly)),
        engine_(assembly_->engine()),
        host_(host),
        issuer_(std::move(own_issuer)),
        api_(engine_, assembly_->AddIngress(issuer, clock), host, clock,
             std::move(options)) {}

  void Serve(http::Request request, http::Responder responder) override {
    Recorder& recorder = engine_.recorder();
    if (request.method == "GET" && request.path == history::kPath) {
      return engine_.WhenDurable(
          [to = std::make_shared<http::Responder>(std::move(responder)),
           response = history::Answer(recorder.history(), request,
                                      host_.CallerOf(request))]() mutable {
            to->Send(std::move(response));
          });
    }
    recorder.set_actor(request.principal.value_or(""));
    api_.Serve(std::move(request), std::move(responder));
    recorder.set_actor("");
  }

  std::optional<framework_host::TaskLocation> FindTask(
      const std::string& task_id) const override {
    const std::optional<TaskIdParts> parts = ParseTaskId(task_id);
    if (!parts) return std::nullopt;
    if (const history::Event* end =
            engine_.recorder().history().FindTask(parts->spec_id, task_id)) {
      return framework_host::TaskLocation{
          .owner = parts->spec_id,
          .framework_id = end->task->framework_id,
          .agent_id = end->task->agent_id,
          .executor_id = end->task->executor_id,
          .directory = end->task->directory,
          .host = end->host};
    }
    const State& state = engine_.state();
    const bool in_pod = !task_id.starts_with(parts->instance_id + "._app.");
    return framework_host::TaskLocation{
        .owner = parts->spec_id,
        .framework_id = state.framework_id,
        .agent_id = AgentOfCommandTask(state, parts->spec_id, task_id),
        .in_task_group = in_pod,
        .executor_id = in_pod ? PodExecutorId(parts->instance_id) : ""};
  }

  std::string Isolation() const override { return engine_.Isolation(); }
  absl::Status CheckInvariants() override { return engine_.SampleInvariants(); }

  Assembly& assembly() { return *assembly_; }
  const Api& api() const { return api_; }
  Issuer* issuer() const { return issuer_.get(); }

 private:
  const std::unique_ptr<Assembly> assembly_;
  Engine& engine_;
  framework_host::FrameworkHost& host_;
  const std::unique_ptr<Issuer> issuer_;
  Api api_;
};

class Marathon final : public framework_host::Framework {
 public:
  Marathon(io::Environment& environment, framework_host::FrameworkHost& host,
           MarathonOptions options)
      : environment_(environment), host_(host), options_(std::move(options)) {
    EngineOptions& engine = options_.engine;
    engine.mesos_role = options_.rules.mesos_role;
    engine.gpu_resources = options_.rules.features.contains("gpu_resources");
    engine.authorization = host.MasterAuthorization();
    engine.party_of = [&host](const std::string& id) {
      return host.CallerOf({}).PartyOf(id);
    };
    engine.own_ip = host.options().advertise.ip;
    if (engine.hostname.empty()) engine.hostname = host.options().hostname;
    AddLocalRoutes(host, environment.clock(), [&host]() -> const Api* {
      auto* leader = static_cast<MarathonLeader*>(host.leader());
      return leader ? &leader->api() : nullptr;
    });
  }

  absl::StatusOr<std::unique_ptr<framework_host::Leader>> Lead(
      const framework_host::Term& term) override {
    absl::StatusOr<std::unique_ptr<Assembly>> assembly =
        Recover(environment_, term.store);
    if (!assembly.ok()) return assembly.status();
    std::unique_ptr<Issuer> issuer;
    if (options_.new_acme_backend) {
      issuer = std::make_unique<Issuer>(
          environment_, term.store, (*assembly)->engine().state(),
          options_.new_acme_backend(environment_));
    }
    Issuer* const used = issuer.get();
    return std::make_unique<MarathonLeader>(
        *std::move(assembly), std::move(issuer), used, host_,
        environment_.clock(), api_options());
  }

  // The view reads the certificates from the leader's issuer, because one of
  // its own would order more. Its API has the real clock, for heartbeats.
  std::unique_ptr<framework_host::Leader> View(io::Environment& frozen,
                                               store::Store& copy) override {
    absl::StatusOr<std::unique_ptr<Assembly>> assembly = Recover(frozen, copy);
    if (!assembly.ok()) {
      LOG(ERROR) << "cannot read the stored state: " << assembly.status();
      return nullptr;
    }
    return std::make_unique<MarathonLeader>(
        *std::move(assembly), nullptr,
        static_cast<MarathonLeader*>(host_.leader())->issuer(), host_,
        environment_.clock(), api_options());
  }

 private:
  absl::StatusOr<std::unique_ptr<Assembly>> Recover(
      io::Environment& environment, store::Store& store) {
    EngineOptions options = options_.engine;
    options.witnesses = host_.witnesses();
    if (options.webui_url.empty()) {
      options.webui_url =
          io::UrlPrefix(environment_.network()) + host_.address();
    }
    return Assembly::Recover(
        environment, store, host_.options().master, std::move(options),
        [this](const std::string& reason) { host_.Abdicate(reason); });
  }

  ApiOptions api_options() const {
    return {.rules = options_.rules,
            .event_stream_max_outstanding_messages =
                options_.event_stream_max_outstanding_messages};
  }

  io::Environment& environment_;
  framework_host::FrameworkHost& host_;
  MarathonOptions options_;
};

}  // namespace

framework_host::FrameworkFactory NewFactory(MarathonOptions options) {
  return [options = std::move(options)](io::Environment& environment,
                                        framework_host::FrameworkHost& host)
             -> absl::StatusOr<std::unique_ptr<framework_host::Framework>> {
    return std::make_unique<Marathon>(environment, host, options);
  };
}

Engine& EngineOf(framework_host::Leader& leader) {
  return static_cast<MarathonLeader&>(leader).assembly().engine();
}

VolumeParts& VolumePartsOf(framework_host::Leader& leader) {
  return static_cast<MarathonLeader&>(leader).assembly().volume_parts();
}

}  // namespace quorate::marathon
