#include "core/agent/agent.h"

#include <glog/logging.h>

#include <functional>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/agent/auth/agent_gate.h"
#include "core/agent/auth/ticket_guard.h"
#include "core/agent/checkpoint/store.h"
#include "core/agent/containerizer/containerizer.h"
#include "core/agent/containerizer/requirements.h"
#include "core/agent/executors/executors.h"
#include "core/agent/executors/volume_reader.h"
#include "core/agent/http/endpoints.h"
#include "core/agent/http/executor_api.h"
#include "core/agent/http/executor_gateway.h"
#include "core/agent/http/executor_requests.h"
#include "core/agent/http/metrics.h"
#include "core/agent/http/views.h"
#include "core/agent/inquiries/inquiries.h"
#include "core/agent/launch_steps/download_step.h"
#include "core/agent/launch_steps/secrets_step.h"
#include "core/agent/launch_steps/stdio_step.h"
#include "core/agent/lifecycle/commands.h"
#include "core/agent/lifecycle/drain.h"
#include "core/agent/lifecycle/power_off.h"
#include "core/agent/lifecycle/recovery.h"
#include "core/agent/lifecycle/registration.h"
#include "core/agent/lifecycle/seen_changes.h"
#include "core/agent/nested/nested_api.h"
#include "core/agent/operations/operations.h"
#include "core/agent/operations/volume_users.h"
#include "core/agent/overlay/overlay_member.h"
#include "core/agent/sandboxes/disk_monitor.h"
#include "core/agent/sandboxes/sandboxes.h"
#include "core/agent/volumes/named_volume_step.h"
#include "core/agent/volumes/volume_service.h"
#include "core/base/files/files.h"
#include "core/base/http/router.h"
#include "core/base/http/server.h"
#include "core/base/metrics/metrics.h"
#include "core/base/version.h"
#include "core/framework/v0/agent_id.h"
#include "core/protocol/link/port.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "core/protocol/monitoring/monitoring.h"
#include "core/protocol/volumes/file_options.h"
#include "core/resources/attributes.h"
#include "core/resources/domain.h"
#include "core/security/auth/perimeter/leader_hosts.h"
#include "core/security/auth/tokens/token_table.h"
#include "core/security/rights/accounts/account_view.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using mesos::v1::AgentInfo;

// The process waits this long before it exits, to send its last messages.
constexpr io::Duration kExitDelay = std::chrono::milliseconds(500);
// After its last task, an agent waits this long for a master to unregister
// from.
constexpr io::Duration kUnregisterTimeout = std::chrono::seconds(5);

// Returns the steps of `options`, and the ones that every agent has.
std::vector<LaunchStepFactory> LaunchSteps(const AgentOptions& options,
                                           Consoles& consoles,
                                           CopyTable& copies,
                                           SecretsOptions secrets) {
  std::vector<LaunchStepFactory> steps = options.launch_steps;
  steps.emplace_back(
      [secrets = std::move(secrets)](io::Environment& environment) {
        return NewSecretsStep(environment, secrets);
      });
  steps.emplace_back([&options, &consoles](io::Environment& environment) {
    return NewStdioStep(environment,
                        {.launcher_dir = options.launcher_dir,
                         .max_log_bytes = options.container_log_max_bytes,
                         .max_log_files = options.container_log_max_files,
                         .syslog = options.container_log_syslog},
                        consoles);
  });
  steps.emplace_back(
      [&copies](io::Environment&) { return NewNamedVolumeStep(copies); });
  return steps;
}

// The parts of the launch steps that get messages. The containerizer owns them.
struct StepReceivers {
  OverlayMember* overlay = nullptr;
  LaunchStep* images = nullptr;
  FileDownloadStep* files = nullptr;
};

// Adds the step for uploaded files, and fills in `receivers` when the steps are
// created.
std::vector<LaunchStepFactory> WithReceivers(
    std::vector<LaunchStepFactory> steps, Registration& registration,
    StepReceivers& receivers) {
  for (LaunchStepFactory& factory : steps) {
    factory = [factory, &receivers](io::Environment& environment) {
      auto step = factory(environment);
      if (receivers.overlay == nullptr)
        receivers.overlay = step->overlay_member();
      if (step->features().contains(Feature::kImage))
        receivers.images = step.get();
      return step;
    };
  }
  const auto send = [&registration](const std::string& framework_id,
                                    const std::string& data) {
    wire::AgentMessage envelope;
    wire::FrameworkMessage& out = *envelope.mutable_executor_message();
    out.mutable_framework_id()->set_value(framework_id);
    out.mutable_executor_id()->set_value(volumes::kFilesChannel);
    out.set_data(data);
    registration.Send(envelope);
  };
  steps.emplace_back([send, &receivers](io::Environment& environment) {
    auto step = std::make_unique<FileDownloadStep>(environment.clock(), send);
    receivers.files = step.get();
    return step;
  });
  return steps;
}

std::set<std::string> LiveContainerIds(const Workload& workload) {
  std::set<std::string> ids;
  for (const auto& [framework_id, framework] : workload.frameworks()) {
    for (const auto& [id, executor] : framework->executors) {
      if (executor->state == Executor::State::kTerminated) continue;
      ids.insert(executor->run->container_id);
    }
  }
  return ids;
}

}  // namespace

class Agent::Core final : private Registration::Listener,
                          private Recovery::Listener {
 public:
  Core(io::Environment& environment, AgentOptions options);

  absl::Status Start(std::function<void()> on_restored);
  void ShutDown();
  void PrepareForPowerOff() { power_off_.Start(); }
  View view() const;
  const std::string& id() const { return info_.id().value(); }
  const Registration& registration() const { return registration_; }
  const Workload& workload() const { return executors_.workload(); }
  const Resources& total() const { return operations_.total(); }
  const Operations& operations() const { return operations_; }
  std::vector<QueueSize> queues() const;
  void CheckInvariants() const { executors_.CheckInvariants(); }

 private:
  Executors::Context ExecutorsContext();
  Operations::Context OperationsContext();
  Commands::Context CommandsContext();
  Endpoints::Context EndpointsContext();
  PowerOff::Context PowerOffContext();
  SecretsOptions SecretsContext();

  absl::Status ParseOptions();
  absl::Status OpenPort();
  void AddRoutes();
  auth::Refusal CheckHead(http::Request head);
  void Serve(http::Request request, http::Responder responder);
  void AddMetrics();
  void DescribeDisk(volumes::Report& report) const;
  Snapshot MakeSnapshot() const;
  std::string UserOfContainer(const std::string& id) const {
    const Launch* launch = containerizer_.Find(id);
    return launch == nullptr ? "" : launch->config.requested_user();
  }
  std::optional<Executor::Cause> Screen(const Framework& framework,
                                        const mesos::v1::TaskInfo& task) const;
  void OnOperationDone(bool failed);
  // Ends all executors and the process; another start begins as a new agent.
  void Retire(int exit_code, const std::string& message);
  // Tells the master, if there is one, and then forgets its id and exits.
  void Leave();

  // Recovery::Listener
  absl::Status OnMachineRead(const RecoveredMachine& machine) override;
  void OnReconnecting() override;
  void OnRecovered(Registration::Identity identity) override;
  void OnRecoveryFailed(io::ExitCode code, const std::string& why) override {
    environment_.Exit(code, why);
  }

  // Registration::Listener
  void Describe(wire::ReregisterAgent* message) override;
  bool CanDescribe() const override {
    // The description omits the tasks that are being shut down, so the master
    // would take them for ended.
    if (retiring_ && !retired_) return false;
    return !operations_.busy() && disk_.has_measured();
  }
  void DescribeCondition(wire::Pong* pong) const override {
    if (disk_.full()) *pong->mutable_full_disk() = *disk_.full();
    *pong->mutable_condition() = disk_.Condition();
    if (retiring_) pong->set_shutting_down(true);
  }
  void OnRegistered(const std::string& agent_id) override;
  void OnDisconnected() override;
  void OnMessage(wire::AgentMessage message) override;

  io::Environment& environment_;
  const AgentOptions options_;
  const io::WallTime start_time_;
  const io::Instant started_;
  io::Endpoint self_;
  AgentInfo info_;  // Has an id once the agent is registered.

  auth::Security security_;
  rights::AccountView accounts_{environment_, security_};
  auth::TokenTable tokens_;
  TicketGuard tickets_{environment_, security_.settings()};
  Store store_;
  files::Files files_;
  metrics::Metrics metrics_;
  SeenChanges seen_changes_{environment_, store_.paths().MetaSeenChanges()};
  Registration registration_;
  Sandboxes sandboxes_;
  Consoles consoles_;
  StepReceivers steps_;
  VolumeService volumes_;
  Containerizer containerizer_;
  Executors executors_;
  DiskMonitor disk_;
  Operations operations_;
  Snapshots snapshots_{{environment_, executors_.workload(), operations_,
                        volumes_.table(), options_.work_dir}};
  Inquiries inquiries_{{environment_, executors_.workload(), operations_,
                        containerizer_, consoles_, options_.work_dir,
                        std::bind_front(&Registration::Send, &registration_),
                        steps_.images, &snapshots_,
                        [this] { disk_.DropBallast(); }, steps_.overlay}};
  Drain drain_;
  PowerOff power_off_{PowerOffContext()};
  Commands commands_;
  Recovery recovery_;
  std::function<void()> on_restored_;
  std::optional<io::Duration> recovery_time_;
  bool recovering_ = true;
  bool retiring_ = false;
  bool retired_ = false;  // Its last task has ended.
  bool refused_ = false;  // A master has rejected its registration for good.
  bool left_ = false;
  std::function<void()> exit_;
  io::Timer exit_timer_;

  AgentGate gate_;
  ExecutorApi executor_api_;
  NestedApi nested_api_;
  Endpoints endpoints_;
  http::Router router_;
  std::optional<v0::ExecutorGateway> v0_gateway_;  // Once the port is open.
  http::Server server_;
  auth::LeaderHosts own_hosts_{environment_, security_, options_.master};
  auth::Perimeter perimeter_{
      environment_, security_.config(), auth::Server::kAgent,
      auth::ConfiguredHosts(options_.master), &own_hosts_};
  std::unique_ptr<wire::Port> port_;
};

Agent::Core::Core(io::Environment& environment, AgentOptions options)
    : environment_(environment),
      options_(std::move(options)),
      start_time_(environment.clock().WallNow()),
      started_(environment.clock().Now()),
      security_(environment, options_.security, options_.hostname),
      tokens_(environment.clock()),
      store_(environment, options_.work_dir, options_.long_journal_bytes),
      files_(environment),
      registration_(environment, options_, store_, this),
      sandboxes_(environment, options_, store_, metrics_),
      volumes_({.environment = environment,
                .work_dir = options_.work_dir,
                .info = info_,
                .self = self_,
                .total = std::bind_front(&Core::total, this),
                .send = std::bind_front(&Registration::Send, &registration_),
                .describe_disk = std::bind_front(&Core::DescribeDisk, this)}),
      containerizer_(
          environment, options_.isolation, store_.paths().Meta() + "/nested",
          WithReceivers(LaunchSteps(options_, consoles_, volumes_.table(),
                                    SecretsContext()),
                        registration_, steps_),
          options_.work_dir),
      executors_(ExecutorsContext()),
      disk_({.environment = environment,
             .store = store_,
             .sandboxes = sandboxes_,
             .workload = executors_.workload(),
             .containerizer = containerizer_,
             .on_change =
                 [this] {
                   registration_.SendPong();
                   if (disk_.full() && steps_.images != nullptr)
                     steps_.images->OnDiskFull();
                 }}),
      operations_(OperationsContext()),
      drain_(environment.clock(), store_, executors_),
      commands_(CommandsContext()),
      recovery_(environment, options_, info_, store_, executors_, this),
      gate_(security_,
            {.workload = executors_.workload(),
             .user_of = std::bind_front(&Core::UserOfContainer, this)},
            [this] { return recovering_ || containerizer_.recovering(); }),
      executor_api_(executors_),
      nested_api_(
          {.environment = environment,
           .containerizer = containerizer_,
           .workload = executors_.workload(),
           .files = files_,
           .consoles = consoles_,
           .agent_ip = options_.advertise.ip,
           .admit_input = std::bind_front(&AgentGate::AdmitInput, &gate_)}),
      endpoints_(EndpointsContext()),
      router_("slave(1)"),
      server_(environment.clock(), {.jsonp = true, .requires_host = true},
              std::bind_front(&Core::Serve, this)) {}

Executors::Context Agent::Core::ExecutorsContext() {
  return {.environment = environment_,
          .options = options_,
          .store = store_,
          .containerizer = containerizer_,
          .sandboxes = sandboxes_,
          .files = files_,
          .metrics = metrics_,
          .send = std::bind_front(&Registration::Send, &registration_),
          .agent_info = info_,
          .screen = std::bind_front(&Core::Screen, this),
          .amend = std::bind_front(&Drain::Amend, &drain_),
          .consoles = &consoles_};
}

Operations::Context Agent::Core::OperationsContext() {
  return {.environment = environment_,
          .store = store_,
          .workload = executors_.workload(),
          .send = std::bind_front(&Registration::Send, &registration_),
          .on_done = std::bind_front(&Core::OnOperationDone, this)};
}

Commands::Context Agent::Core::CommandsContext() {
  return {.executors = executors_,
          .operations = operations_,
          .drain = drain_,
          .shut_down =
              [this](const std::string& reason) {
                refused_ |= !registration_.registered();
                if (retired_) return Leave();
                Retire(io::kExitFailure,
                       "the master refuses this agent: " + reason);
              },
          .on_marked_gone =
              [this] {
                // Its supervisor would otherwise bring it back under a new id.
                store_.Write(
                    [](Checkpoints& files) { return files.WriteRetired(); },
                    [] {});
              }};
}

Endpoints::Context Agent::Core::EndpointsContext() {
  return {
      .clock = environment_.clock(),
      .containerizer = containerizer_,
      .nested = nested_api_,
      .files = files_,
      .metrics = metrics_,
      .snapshot = [this] { return MakeSnapshot(); },
      .recovering =
          [this] { return recovering_ || containerizer_.recovering(); },
      .host = {options_.system, options_.stores_usage ? &environment_ : nullptr,
               options_.work_dir}};
}

PowerOff::Context Agent::Core::PowerOffContext() {
  return {.clock = environment_.clock(),
          .workload = executors_.workload(),
          .drain = drain_,
          .recovering = [this] { return recovering_; },
          .send = std::bind_front(&Registration::Send, &registration_),
          .withdraw =
              [this] {
                if (steps_.overlay != nullptr) steps_.overlay->Withdraw();
              },
          .on_done =
              [this] {
                environment_.Exit(io::kExitOk, "the host may shut down now");
              }};
}

SecretsOptions Agent::Core::SecretsContext() {
  return {
      .secrets_dir = options_.secrets_dir,
      .held_secrets_dir = options_.held_secrets_dir,
      .take =
          [this](const std::string& framework_id,
                 const std::string& executor_id) {
            Executor* executor =
                executors_.workload().FindExecutor(framework_id, executor_id);
            return executor == nullptr ? std::vector<wire::StoredSecret>()
                                       : std::exchange(executor->secrets, {});
          },
      .executors = [this] { return LiveContainerIds(executors_.workload()); }};
}

absl::Status Agent::Core::Start(std::function<void()> on_restored) {
  on_restored_ = std::move(on_restored);
  absl::Status status = ParseOptions();
  if (status.ok()) status = security_.Start();
  if (status.ok()) accounts_.Start(options_.work_dir);
  security_.guard().AcceptTokens(tokens_);
  gate_.AcceptTickets(tickets_);
  if (options_.security) registration_.SetAuthenticator(security_.links());
  if (status.ok()) {
    status =
        CheckSupported(options_.isolation, environment_.containers().Support());
  }
  if (status.ok()) status = OpenPort();
  if (!status.ok()) return status;
  executors_.SetSelf(self_);
  v0_gateway_.emplace(
      environment_, options_.v0, security_.config(), self_, store_,
      v0::AgentHooks{workload(), std::bind_front(&Core::Serve, this)});
  AddMetrics();
  AddRoutes();
  AgentGate::CheckRules(router_);
  recovery_.Start();
  return absl::OkStatus();
}

absl::Status Agent::Core::ParseOptions() {
  ASSIGN_OR_RETURN(auto resources, Resources::ParseText(options_.resources,
                                                        options_.default_role));
  resources.ToProto(info_.mutable_resources());
  operations_.Configure(std::move(resources));
  if (!options_.domain.empty()) {
    ASSIGN_OR_RETURN(auto domain, ParseDomain(options_.domain));
    *info_.mutable_domain() = std::move(domain);
  }
  info_.set_hostname(options_.hostname);
  return ParseAttributes(options_.attributes, info_.mutable_attributes());
}

absl::Status Agent::Core::OpenPort() {
  auto port = wire::OpenPort(
      environment_.clock(), environment_.network(), options_.bind,
      {.on_http = perimeter_.GuardHttp(
           [this](auto connection, const std::string& first) {
             server_.Adopt(std::move(connection), first);
           }),
       .on_link = [](std::unique_ptr<wire::Link>) {},
       .handshake =
           [](const wire::Handshake&) -> absl::StatusOr<wire::Handshake> {
         return absl::PermissionDeniedError("an agent accepts no links");
       },
       .on_shortage = [this] { server_.ShedIdle(); }});
  if (!port.ok()) return port.status();
  port_ = *std::move(port);
  self_ = options_.advertise;
  if (self_.port == 0) self_.port = port_->local().port;
  info_.set_port(self_.port);
  return absl::OkStatus();
}

void Agent::Core::AddRoutes() {
  server_.SetExecutorRequests(IsExecutorRequest);
  server_.CheckHeads(std::bind_front(&Core::CheckHead, this));
  endpoints_.AddRoutes(router_);
  endpoints_.AddStreamedCalls(server_);
  router_.Add("POST", "/api/v1/executor",
              [this](const http::Request& request, http::Responder responder) {
                executor_api_.Handle(request, std::move(responder));
                recovery_.OnSubscribed();
              });
  if (!options_.log_file.empty()) {
    files_.Attach("/slave/log", options_.log_file);
  }
}

auth::Refusal Agent::Core::CheckHead(http::Request head) {
  if (v0::IsMessage(head)) return v0_gateway_->CheckHead(head);
  head.path = v0::PathWithoutToken(std::move(head.path));
  return gate_.CheckHead(router_, std::move(head));
}

void Agent::Core::Serve(http::Request request, http::Responder responder) {
  if (v0::IsMessage(request)) {
    return v0_gateway_->Receive(std::move(request), std::move(responder));
  }
  request.path = v0::PathWithoutToken(std::move(request.path));
  gate_.Route(router_, std::move(request), std::move(responder));
}

void Agent::Core::AddMetrics() {
  metrics_.AddGauge("slave/registered",
                    [this] { return registration_.registered() ? 1.0 : 0.0; });
  metrics_.AddGauge("slave/uptime_secs", [this] {
    return std::chrono::duration<double>(environment_.clock().Now() - started_)
        .count();
  });
  metrics_.AddGauge("slave/recovery_errors",
                    [this] { return static_cast<double>(recovery_.errors()); });
  metrics_.AddFamily(
      "slave/recovery_time_secs", metrics::Kind::kGauge,
      "Duration of the recovery at start; absent until it ends.",
      [this](const metrics::Metrics::Emit& emit) {
        if (!recovery_time_.has_value()) return;
        emit({}, std::chrono::duration<double>(*recovery_time_).count());
      });
  metrics_.AddGauge("slave/draining",
                    [this] { return drain_.record().has_value() ? 1.0 : 0.0; });
  metrics_.AddGauge(
      "slave/disk_full",
      "1 while the agent takes no launches for lack of bytes or inodes.",
      [this] { return disk_.full() ? 1.0 : 0.0; });
  metrics_.AddGauge("slave/operations_unacknowledged", [this] {
    return static_cast<double>(operations_.unacknowledged().size());
  });
  metrics_.AddGauge("slave/volume_deletions_pending", [this] {
    return static_cast<double>(operations_.pending_deletions());
  });
  AddGauges(executors_.workload(), operations_.total(), &metrics_);
  containerizer_.AddMetrics(metrics_);
  monitoring::AddSystemMetrics(options_.system, metrics_);
  monitoring::AddExpiryGauge(environment_.network(), metrics_);
  DescribeMetrics(&metrics_);
}

Snapshot Agent::Core::MakeSnapshot() const {
  const auto& leader = registration_.leader();
  return {.options = options_,
          .info = info_,
          .workload = executors_.workload(),
          .self = self_,
          .start_time = start_time_,
          .master_hostname = leader.has_value() ? leader->hostname() : "",
          .total = &operations_.total(),
          .operations = &operations_.unacknowledged(),
          .drain = drain_.record().has_value() ? &*drain_.record() : nullptr};
}

// -----------------------------------------------------------------------------
// Startup and shutdown

absl::Status Agent::Core::OnMachineRead(const RecoveredMachine& machine) {
  seen_changes_.Restore(machine.seen_changes);
  if (machine.drain.has_value()) drain_.Restore(*machine.drain);
  if (!machine.resources.has_value()) return absl::OkStatus();
  return operations_.Restore(*machine.resources);
}

void Agent::Core::OnReconnecting() {
  executor_api_.SetOpen(true);
  v0_gateway_->Reconnect();
  sandboxes_.Start([this] { return executors_.workload().Containers(); });
  disk_.Start();
  on_restored_();
}

void Agent::Core::OnRecovered(Registration::Identity identity) {
  if (!options_.reconnect) {
    return Retire(io::kExitOk, "cleaned up what the previous agent ran");
  }
  recovering_ = false;
  recovery_time_ = environment_.clock().Now() - started_;
  operations_.OnRecovered(identity.agent_id);
  snapshots_.OnRecovered();
  drain_.Resume();
  if (!identity.agent_id.empty()) {
    info_.mutable_id()->set_value(identity.agent_id);
  }
  registration_.Start(self_, std::move(identity));
}

void Agent::Core::ShutDown() { Retire(io::kExitOk, "shut down"); }

void Agent::Core::Retire(int exit_code, const std::string& message) {
  if (std::exchange(retiring_, true)) return;
  LOG(WARNING) << "ending all executors: " << message;
  exit_ = [this, exit_code, message] { environment_.Exit(exit_code, message); };
  commands_.RefuseNewWork();
  registration_.SendPong();
  executors_.ShutDown([this] {
    retired_ = true;
    if (registration_.registered() || refused_ || id().empty()) return Leave();
    exit_timer_ = environment_.clock().RunAfter(kUnregisterTimeout, [this] {
      LOG(WARNING) << "no master has heard that this agent's tasks have ended; "
                      "'mesos status' will name the command that retires it";
      Leave();
    });
  });
}

void Agent::Core::Leave() {
  registration_.Stop();
  // The master answers this with TASK_GONE, on which frameworks start the
  // successors. An agent that falls silent earlier becomes unreachable.
  wire::AgentMessage message;
  *message.mutable_unregister_agent()->mutable_agent_id() = info_.id();
  registration_.Send(message);
  if (std::exchange(left_, true)) return;
  exit_timer_.Cancel();
  store_.Write([](Checkpoints& checkpoints) { return checkpoints.Forget(); },
               [this] {
                 exit_timer_ = environment_.clock().RunAfter(kExitDelay, exit_);
               });
}

// -----------------------------------------------------------------------------
// The master

void Agent::Core::Describe(wire::ReregisterAgent* message) {
  *message->mutable_agent_info() = info_;
  message->set_version(kVersion);
  if (!options_.only_platform.empty())
    message->set_only_platform(options_.only_platform);
  if (std::string seen = seen_changes_.Report(); !seen.empty())
    message->set_seen_changes(std::move(seen));
  for (const std::string& name : Capabilities()) {
    message->add_capabilities(name);
  }
  executors_.AddTo(message);
  operations_.AddTo(message);
}

void Agent::Core::OnRegistered(const std::string& agent_id) {
  info_.mutable_id()->set_value(agent_id);
  executors_.SetAgentId(agent_id);
  if (disk_.full() || retiring_) registration_.SendPong();
  executors_.OnMasterUp();
  operations_.OnMasterUp(agent_id);
  if (steps_.overlay != nullptr) {
    steps_.overlay->OnRegistered([this](const std::string& report) {
      wire::AgentMessage message;
      message.set_network_report(report);
      registration_.Send(message);
    });
  }
  if (security_.config().credentials || security_.config().authenticates()) {
    wire::AgentMessage subscription;
    tickets_.Describe(*subscription.mutable_subscribe_to_tokens());
    registration_.Send(subscription);
  }
  if (retired_) Leave();
}

void Agent::Core::OnDisconnected() {
  tokens_.Interrupt("the agent is not registered with a leading master");
  commands_.Clear();
  operations_.OnMasterDown();
  executors_.OnMasterDown();
}

void Agent::Core::OnMessage(wire::AgentMessage message) {
  if (message.has_network_update()) {
    if (steps_.overlay != nullptr)
      steps_.overlay->OnUpdate(message.network_update().update());
    return;
  }
  if (message.has_latest_changes())
    return seen_changes_.Add(message.latest_changes().changes());
  if (message.token_update().has_accounts())
    accounts_.Set(message.token_update().accounts());
  if (message.has_token_update()) return tokens_.Apply(message.token_update());
  if (volumes_.OnMessage(message.framework_message()))
    return disk_.WantBallast();
  if (power_off_.OnMessage(message.framework_message())) return;
  if (inquiries_.OnMessage(message.framework_message())) return;
  if (const wire::FrameworkMessage& sent = message.framework_message();
      sent.executor_id().value() == volumes::kFilesChannel) {
    return steps_.files->OnMessage(sent.framework_id().value(), sent.data());
  }
  // The registration reconciles the messages that are dropped.
  if (!commands_.Add(std::move(message))) registration_.Reconnect();
}

void Agent::Core::OnOperationDone(bool failed) {
  if (failed) registration_.Reconnect();
  commands_.Continue();
}

void Agent::Core::DescribeDisk(volumes::Report& report) const {
  constexpr int kNearlyFullPercent = 90;
  const DiskSupply& bytes = disk_.space().bytes;
  // To Marathon, 100 means that no task can start.
  const int percent =
      disk_.full() ? 100 : static_cast<int>(100 * bytes.ShareUsed());
  if (percent < kNearlyFullPercent) return;
  report.set_disk_bytes(bytes.total);
  report.set_disk_percent_used(percent);
}

std::optional<Executor::Cause> Agent::Core::Screen(
    const Framework& framework, const mesos::v1::TaskInfo& task) const {
  if (drain_.record().has_value() || power_off_.started()) {
    return Executor::Cause{mesos::v1::TaskStatus::REASON_AGENT_DRAINING,
                           "The agent is draining"};
  }
  if (disk_.full() && !IsVolumeReader(task))
    return FullDiskCause(disk_.full()->shortage());
  if (const auto refusal = volumes_.Refusal(task)) {
    return Executor::Cause{mesos::v1::TaskStatus::REASON_RESOURCES_UNKNOWN,
                           *refusal};
  }
  return CheckTaskVolumes(workload(), total(), framework, task);
}

// -----------------------------------------------------------------------------

Agent::Agent(io::Environment& environment, AgentOptions options)
    : core_(std::make_unique<Core>(environment, std::move(options))) {}

Agent::~Agent() = default;

absl::Status Agent::Start() {
  return Start([] {});
}

absl::Status Agent::Start(std::function<void()> on_restored) {
  return core_->Start(std::move(on_restored));
}

void Agent::ShutDown() { core_->ShutDown(); }

void Agent::PrepareForPowerOff() { core_->PrepareForPowerOff(); }

void Agent::CheckInvariants() const { core_->CheckInvariants(); }

Agent::View Agent::view() const { return core_->view(); }

const std::string& Agent::id() const { return core_->id(); }

bool Agent::registered() const { return core_->registration().registered(); }

uint64_t Agent::epoch() const {
  return core_->registration().identity().term.epoch();
}

const Workload& Agent::workload() const { return core_->workload(); }

const Resources& Agent::total() const { return core_->total(); }

const std::deque<mesos::v1::Operation>& Agent::operations() const {
  return core_->operations().unacknowledged();
}

std::vector<QueueSize> Agent::queues() const { return core_->queues(); }

std::vector<QueueSize> Agent::Core::queues() const {
  std::vector<QueueSize> queues = executors_.queues();
  queues.push_back(registration_.queue());
  queues.push_back(commands_.queue());
  return queues;
}

Agent::View Agent::Core::view() const {
  View view;
  view.id = info_.id().value();
  view.registered = registration_.registered();
  view.epoch = registration_.identity().term.epoch();
  for (const auto& [id, framework] : executors_.workload().frameworks()) {
    for (const auto& [executor_id, executor] : framework->executors) {
      for (const auto& [task_id, task] : executor->tasks) {
        view.tasks.push_back({id, task_id, TaskState_Name(task.state)});
      }
    }
  }
  return view;
}

}  // namespace quorate::agent
