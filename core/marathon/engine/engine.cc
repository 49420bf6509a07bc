#include "core/marathon/engine/engine.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/definitions/spec/modes.h"
#include "core/definitions/spec/problem.h"
#include "core/marathon/engine/agents/agent_addresses.h"
#include "core/marathon/engine/agents/agent_watch.h"
#include "core/marathon/engine/agents/network_publisher.h"
#include "core/marathon/engine/agents/offer_demand.h"
#include "core/marathon/engine/agents/secret_watch.h"
#include "core/marathon/engine/context/call_queue.h"
#include "core/marathon/engine/context/context.h"
#include "core/marathon/engine/context/inquiry.h"
#include "core/marathon/engine/context/private_messages.h"
#include "core/marathon/engine/context/recorder.h"
#include "core/marathon/engine/deployments/deployer.h"
#include "core/marathon/engine/deployments/early_pulls.h"
#include "core/marathon/engine/deployments/early_stops.h"
#include "core/marathon/engine/extension.h"
#include "core/marathon/engine/instances/failures.h"
#include "core/marathon/engine/instances/killer.h"
#include "core/marathon/engine/instances/maintenance.h"
#include "core/marathon/engine/instances/reconciler.h"
#include "core/marathon/engine/instances/route_watch.h"
#include "core/marathon/engine/instances/run_witness.h"
#include "core/marathon/engine/instances/service_watch.h"
#include "core/marathon/engine/instances/shutdowns.h"
#include "core/marathon/engine/instances/socket_watch.h"
#include "core/marathon/engine/instances/summary.h"
#include "core/marathon/engine/instances/tracker.h"
#include "core/marathon/engine/placement/launch_queue.h"
#include "core/marathon/engine/placement/launcher.h"
#include "core/marathon/engine/placement/room_requests.h"
#include "core/marathon/engine/placement/wait_reason.h"
#include "core/marathon/engine/rules/agent_coverage.h"
#include "core/marathon/engine/supervisor.h"
#include "core/marathon/engine/volumes/host_changes.h"
#include "core/marathon/engine/volumes/named_volumes.h"
#include "core/marathon/engine/volumes/reservations.h"
#include "core/marathon/engine/volumes/stranded.h"
#include "core/marathon/engine/volumes/volume_survey.h"
#include "core/marathon/engine/volumes/written_files.h"
#include "core/marathon/state/storage/load.h"
#include "core/network/addresses/names.h"
#include "core/protocol/volumes/channel.h"
#include "core/protocol/volumes/inquiry_channel.h"
#include "core/protocol/wire/agent_list.h"
#include "core/protocol/wire/power_off.h"
#include "core/protocol/wire/room.h"
#include "core/protocol/wire/suspected_agents.h"
#include "core/scheduler/scheduler.h"
#include "io/environment.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::marathon {
namespace {

// The master's refusal of one app's role must not refuse the subscription.
mesos::v1::FrameworkInfo InfoToSubscribeWith(const EngineOptions& options,
                                             const State& state) {
  mesos::v1::FrameworkInfo info = FrameworkInfoOf(options, state);
  info.clear_roles();
  info.add_roles(options.mesos_role);
  return info;
}

}  // namespace

// Wires the parts together and passes the master's events to them.
class Engine::Core final : public scheduler::Scheduler,
                           private AgentWatch::Listener {
 public:
  using Abdicate = std::function<void(const std::string& reason)>;

  Core(io::Environment& environment, store::Store& store,
       const election::MasterLocation& location, EngineOptions engine_options,
       std::unique_ptr<State> loaded, Abdicate abdicate)
      : environment_(environment),
        abdicate_(std::move(abdicate)),
        // A split stream would repeat its ids in each term of this process.
        random_(environment.random().Next()),
        stored(store),
        options(std::move(engine_options)),
        state(std::move(loaded)),
        journal(environment.clock(), store, [this] { OnEndOfTurn(); }),
        context{environment.clock(), random_, options, *state, journal},
        driver(environment,
               {.master = location,
                .framework = InfoToSubscribeWith(options, *state),
                .authorization = options.authorization,
                .witnesses = options.witnesses},
               this),
        calls(context, driver),
        killer(context, calls),
        reconciler(context, calls),
        demand(context, calls, FrameworkInfoOf(options, *state)),
        tracker(context, killer, io::WithoutTls(environment.network())),
        reservations(context, demand),
        stranded(context, calls, demand, tracker),
        maintenance(context, calls, tracker),
        launcher(context, calls, demand, tracker, reservations),
        deployer(context),
        supervisor(context, tracker, reservations, launcher, deployer) {}

  void Start(EngineListener& to) {
    listener = &to;
    recorder.Load(stored.state());
    RouteMessages();
    context.services = &services;
    context.witness = &witness;
    context.on_change = std::bind_front(&EngineListener::OnChange, listener);
    launcher.set_named_volumes(&named_volumes);
    launcher.set_offer_hook(
        std::bind_front(&EngineListener::OnOffer, listener));
    supervisor.PublishTo(network);
    supervisor.set_early_pulls(&early_pulls);
    supervisor.set_coverage(&coverage);
    tracker.set_socket_watch(&sockets);
    tracker.set_calls(&calls);
    tracker.Recover();
    reservations.Recover();
    deployer.set_observers(
        std::bind_front(&EngineListener::OnSubmitted, listener),
        std::bind_front(&EngineListener::OnDeploymentEnded, listener));
    deployer.Recover();
    listener->OnRecovered();
    for (const auto& [id, workload] : state->workloads) context.Touch(workload);
    // The record carries the format of the store, so it is written first.
    journal.SaveFrameworkId(state->framework_id);
    driver.Start();
  }

  void OnSubscribed(const mesos::v1::FrameworkID& id,
                    const mesos::v1::MasterInfo& info) override;
  void OnEvent(const mesos::v1::scheduler::Event& event) override;
  void OnDisconnected() override;
  void OnError(const std::string& message) override;
  void OnCallRefused(mesos::v1::scheduler::Call::Type,
                     const absl::Status&) override {
    ++refused_calls;
  }

 private:
  void RouteMessages();
  void OnStatus(const mesos::v1::TaskStatus& status);
  void OnAgentsChanged() override {
    FollowHostChanges(context, tracker, reservations);
    coverage.OnAgentsChanged();
    volume_survey.OnAgentsChanged();
  }
  void OnSuspectsChanged(bool any_returned) override {
    tracker.suspicions().ReassessSoon();
    // A new master does not report the tasks of a late agent unless it is
    // asked.
    if (any_returned) reconciler.OnSubscribed();
  }
  void OnEndOfTurn() {
    ++unchecked_turns;
    supervisor.Settle();
    early_stops.Watch();
    room.Watch();
    demand.Flush();
    listener->OnEndOfTurn();
    recorder.Flush();
  }

  io::Environment& environment_;
  const Abdicate abdicate_;
  io::SeededRandom random_;

 public:
  EngineListener* listener = nullptr;  // Null until Start.
  const store::Store& stored;
  const EngineOptions options;
  const std::unique_ptr<State> state;
  std::string master;
  io::Endpoint master_endpoint;
  AgentAddresses agent_addresses{environment_, options.authorization};
  const char* const url_prefix = io::UrlPrefix(environment_.network());
  int64_t status_updates = 0;
  int64_t refused_calls = 0;
  size_t unchecked_turns = 0;
  Journal journal;
  Context context;
  Recorder recorder{context};
  scheduler::Driver driver;
  CallQueue calls;
  MessageDispatcher messages;
  Inquiries inquiries{context, calls};
  AgentWatch agent_watch{context, calls, *this};
  Killer killer;
  Reconciler reconciler;
  OfferDemand demand;
  Tracker tracker;
  SocketWatch sockets{context, calls, inquiries, killer};
  Reservations reservations;
  NamedVolumes named_volumes{context, calls, demand, tracker};
  VolumeSurvey volume_survey{context, calls, demand, named_volumes};
  StrandedResidents stranded;
  Maintenance maintenance;
  HostShutdowns shutdowns{context, calls, maintenance};
  WrittenFiles written_files{context, inquiries};
  Launcher launcher;
  RouteWatch routes{context};
  Deployer deployer;
  ServiceWatch services{context, inquiries, tracker, routes,
                        std::bind_front(&Deployer::OnExpired, &deployer)};
  RunWitness witness{context, inquiries};
  NetworkPublisher network{context, calls};
  AgentCoverage coverage{context, agent_watch, demand};
  Supervisor supervisor;
  EarlyStops early_stops{context, calls};
  EarlyPulls early_pulls{context, inquiries};
  SecretWatch secret_watch{context, calls};
  RoomRequests room{context, calls, launcher};
};

void Engine::Core::RouteMessages() {
  using std::bind_front;
  messages.FromMaster<wire::AgentList>(
      wire::kAgentList, bind_front(&AgentWatch::OnList, &agent_watch));
  messages.FromMaster<std::string>(
      wire::kSuspectedAgents,
      bind_front(&AgentWatch::OnSuspects, &agent_watch));
  messages.FromMaster<wire::SecretNames>(
      wire::kSecretNames, bind_front(&SecretWatch::OnNames, &secret_watch));
  messages.FromMaster<wire::RoomAdvice>(
      wire::kRoom, bind_front(&RoomRequests::OnAnswer, &room));
  messages.FromMaster<std::string>(
      overlay::kPublicationId,
      [this](const std::string&) { network.PublishAll(/*asked=*/true); });
  messages.FromMaster<volumes::Report>(volumes::kChannel,
                                       [this](const volumes::Report& report) {
                                         agent_watch.OnHolders(report);
                                         volume_survey.OnAgents(report);
                                         listener->OnAgents(report);
                                       });
  messages.FromAgent<volumes::Report>(
      volumes::kChannel, bind_front(&VolumeSurvey::OnReport, &volume_survey));
  messages.FromAgent<wire::PowerOffNotice>(
      wire::kPowerOff, bind_front(&HostShutdowns::OnNotice, &shutdowns));
  messages.FromAgent<volumes::Answer>(
      volumes::kInquiryChannel, bind_front(&Inquiries::OnAnswer, &inquiries));
}

void Engine::Core::OnSubscribed(const mesos::v1::FrameworkID& id,
                                const mesos::v1::MasterInfo& info) {
  const bool first = state->framework_id.empty();
  state->framework_id = id.value();
  // This write fences a deposed leader that has subscribed again: all its calls
  // wait for the write, so it cannot kill the tasks of its successor.
  journal.SaveFrameworkId(id.value());
  master_endpoint = {info.address().ip(), static_cast<uint16_t>(info.port())};
  master = absl::StrCat(
      info.hostname().empty() ? info.address().ip() : info.hostname(), ":",
      info.port());
  context.Emit({.type = first ? Event::Type::kSchedulerRegistered
                              : Event::Type::kSchedulerReregistered,
                .id = id.value(),
                .text = master});
  launcher.SetHomeRegion(info.domain().fault_domain().region().name());
  coverage.SetHomeRegion(info.domain().fault_domain().region().name());
  agent_watch.OnSubscribed();
  demand.OnSubscribed();
  reconciler.OnSubscribed();
  killer.OnSubscribed();
  tracker.OnSubscribed();
  volume_survey.OnSubscribed();
  secret_watch.OnSubscribed();
  listener->OnSubscribed();
  network.PublishAll(/*asked=*/false);
}

void Engine::Core::OnEvent(const mesos::v1::scheduler::Event& event) {
  listener->OnMasterEvent();
  if (event.has_offers()) {
    agent_watch.OnOffers(event.offers());
    stranded.OnOffers(event.offers());
    supervisor.Settle();
    launcher.OnOffers(event.offers());
  } else if (event.has_inverse_offers()) {
    maintenance.OnInverseOffers(event.inverse_offers());
  } else if (event.has_failure() && !event.failure().has_executor_id()) {
    recorder.OnAgentRemoved(event.failure().agent_id().value());
  } else if (event.has_update()) {
    OnStatus(event.update().status());
    calls.Acknowledge(event.update().status());
  } else if (event.has_message() && !messages.Dispatch(event.message())) {
    context.Emit({.type = Event::Type::kFrameworkMessage,
                  .id = event.message().executor_id().value(),
                  .agent_id = event.message().agent_id().value(),
                  .text = event.message().data()});
  }
}

void Engine::Core::OnStatus(const mesos::v1::TaskStatus& status) {
  if (listener->OnStatus(status)) return;
  ++status_updates;
  reservations.OnStatus(status);
  tracker.OnStatus(status);
  stranded.OnStatus(status);
}

void Engine::Core::OnDisconnected() {
  master.clear();
  reconciler.OnDisconnected();
  secret_watch.OnDisconnected();
  listener->OnDisconnected();
  agent_watch.OnDisconnected();
  tracker.OnDisconnected();
  context.Emit({.type = Event::Type::kSchedulerDisconnected});
}

void Engine::Core::OnError(const std::string& message) {
  OnDisconnected();
  if (driver.failure() == scheduler::Failure::kReplaced) {
    return abdicate_("another scheduler has subscribed with the framework id");
  }
  std::string reason = absl::StrCat("the master refused Marathon: ", message);
  if (driver.failure() == scheduler::Failure::kRemoved) {
    // The master has killed the tasks, and never accepts this id again.
    journal.SaveFrameworkId("");
    absl::StrAppend(&reason,
                    "; when restarted, Marathon registers as a new framework "
                    "and launches its apps again");
  }
  journal.After(
      [this, reason] { environment_.Exit(io::kExitFailure, reason); });
}

absl::StatusOr<std::unique_ptr<Engine>> Engine::Load(
    io::Environment& environment, store::Store& store,
    const store::State& records, const election::MasterLocation& master,
    EngineOptions options,
    std::function<void(const std::string& reason)> abdicate) {
  auto state = std::make_unique<State>();
  RETURN_IF_ERROR(LoadState(records, *state));
  LOG(INFO) << "loaded " << state->catalog.specs().size() << " apps and pods, "
            << state->task_count() << " tasks and " << state->deployments.size()
            << " deployments";
  auto core =
      std::make_unique<Core>(environment, store, master, std::move(options),
                             std::move(state), std::move(abdicate));
  return std::unique_ptr<Engine>(new Engine(std::move(core)));
}

Engine::Engine(std::unique_ptr<Core> core) : core_(std::move(core)) {}

Engine::~Engine() = default;

EngineParts Engine::parts() {
  return {.context = core_->context,
          .store = core_->stored,
          .calls = core_->calls,
          .messages = core_->messages,
          .inquiries = core_->inquiries,
          .agents = core_->agent_watch,
          .demand = core_->demand,
          .killer = core_->killer,
          .network = core_->network,
          .tracker = core_->tracker,
          .maintenance = core_->maintenance,
          .services = core_->services,
          .routes = core_->routes,
          .withdrawals = core_->sockets.withdrawals(),
          .reservations = core_->reservations,
          .named_volumes = core_->named_volumes,
          .volume_survey = core_->volume_survey,
          .written_files = core_->written_files,
          .deployer = core_->deployer};
}

void Engine::Start(EngineListener& listener) { core_->Start(listener); }

const State& Engine::state() const { return *core_->state; }

const EngineOptions& Engine::options() const { return core_->options; }

const std::string& Engine::master() const { return core_->master; }

const io::Endpoint& Engine::master_endpoint() const {
  return core_->master_endpoint;
}

std::string Engine::Isolation() const {
  if (master().empty() &&
      !Mutated(NamedBug("framework.leads_without_master"))) {
    return "this instance is not subscribed to a Mesos master";
  }
  return core_->tracker.survey().is_cut_off()
             ? "this instance cannot reach most agents"
             : "";
}

const std::vector<std::string>& Engine::GetAgentAddresses() {
  return core_->agent_addresses.Get(core_->master_endpoint, state().agents);
}

std::map<std::string, std::string> Engine::ServerAddresses() const {
  return core_->agent_addresses.Servers();
}

std::string Engine::master_url() const {
  return master().empty() ? "" : absl::StrCat(core_->url_prefix, master(), "/");
}

absl::StatusOr<Submitted> Engine::Submit(const Edit& edit, bool force,
                                         bool verify) {
  return core_->deployer.Submit(edit, force, verify);
}

absl::StatusOr<Submitted> Engine::SubmitAs(std::string id, const Edit& edit,
                                           bool force, bool verify) {
  return core_->deployer.SubmitAs(std::move(id), edit, force, verify);
}

Version Engine::NextVersion() const { return core_->deployer.NextVersion(); }

absl::Status Engine::Cancel(const std::string& deployment_id) {
  return core_->deployer.Cancel(deployment_id);
}

absl::StatusOr<Submitted> Engine::RollBack(const std::string& deployment_id,
                                           const Purpose& purpose) {
  return core_->deployer.RollBack(deployment_id, purpose);
}

absl::Status Engine::Promote(const std::string& id, bool force) {
  Workload* workload = core_->state->FindWorkload(id);
  if (workload == nullptr) {
    return absl::NotFoundError(
        absl::StrCat("There is no app or pod '", id, "'"));
  }
  RETURN_IF_ERROR(core_->deployer.Promote(*workload, force));
  recorder().Add({id, history::kind::kRequested, "promote the canaries"});
  return absl::OkStatus();
}

void Engine::Move(const Instance& instance, const std::string& destination) {
  Workload& workload = core_->state->WorkloadOf(instance);
  core_->maintenance.SetMoveRequested(*workload.instances.Find(instance.id),
                                      true);
  if (!destination.empty())
    AddDestination(core_->context, workload, destination);
}

void Engine::CancelMove(const Instance& instance) {
  Workload& workload = core_->state->WorkloadOf(instance);
  core_->maintenance.SetMoveRequested(*workload.instances.Find(instance.id),
                                      false);
}

void Engine::Kill(const std::vector<const Instance*>& instances) {
  // The list may name an instance twice, and a kill may destroy it.
  std::set<std::string> task_ids;
  for (const Instance* each : instances)
    task_ids.insert(each->tasks.front().id);
  for (const std::string& task_id : task_ids) {
    Instance& instance = *core_->state->FindByTask(task_id);
    recorder().Add(instance, history::kind::kRequested, "kill an instance");
    core_->tracker.Decommission(instance);
  }
}

void Engine::Wipe(const std::vector<std::string>& instance_ids) {
  for (const std::string& id : instance_ids) {
    core_->reservations.Release(id, "a request has wiped it");
  }
}

absl::StatusOr<Submitted> Engine::KillAndScale(
    const std::vector<const Instance*>& instances, bool force,
    const std::function<absl::StatusOr<Change>(const Change&)>& admit) {
  std::map<std::string, int> counts;
  std::set<std::string> seen;
  for (const Instance* instance : instances) {
    const RunSpecPtr spec = state().catalog.FindSpec(instance->spec->id);
    if (!spec || instance->decommissioned ||
        !seen.insert(instance->id).second) {
      continue;
    }
    if (RunsOnEveryAgent(*spec)) {
      return InvalidField("/instances",
                          absl::StrCat(spec->id,
                                       " runs on every agent; exclude an agent "
                                       "with a constraint instead"));
    }
    int& count = counts.try_emplace(spec->id, spec->instances).first->second;
    count = std::max(0, count - 1);
  }
  // The scaling would stop the highest indexes in addition to these instances.
  for (const Instance* instance : instances) {
    const auto count = counts.find(instance->spec->id);
    if (count == counts.end() || instance->decommissioned ||
        instance->index == 0 || instance->index > count->second ||
        HasPersistentVolumes(*instance->spec)) {
      continue;
    }
    return InvalidField(
        "/instances",
        absl::StrCat(count->first, " would still need index ", instance->index,
                     "; kill that instance without scaling, or scale down to "
                     "remove the highest indexes"));
  }
  absl::StatusOr<Submitted> submitted = Submit(
      [&](const Catalog& catalog, Version version) -> absl::StatusOr<Change> {
        ASSIGN_OR_RETURN(const Change change, Scale(catalog, counts, version));
        return admit(change);
      },
      force);
  if (submitted.ok()) Kill(instances);
  return submitted;
}

absl::StatusOr<Reservation> Engine::Adopt(const Adoption& adoption,
                                          bool dry_run) {
  return core_->reservations.Adopt(adoption, dry_run);
}

absl::Status Engine::Detach(const std::string& instance_id, bool dry_run) {
  return core_->reservations.Detach(instance_id, dry_run);
}

absl::Status Engine::ResetDelay(const std::string& id) {
  Workload* workload = core_->state->FindWorkload(id);
  if (workload == nullptr || !workload->queue) {
    return absl::NotFoundError(
        absl::StrCat("Application ", id, " not found in tasks queue."));
  }
  Resume(core_->context, *workload);
  return absl::OkStatus();
}

void Engine::WhenDurable(std::function<void()> callback) {
  if (Mutated(Bug::kMarathonAckBeforeDurable)) return callback();
  core_->journal.ConfirmLeadership();
  core_->journal.After(std::move(callback));
}

std::string Engine::WaitReason(const Workload& workload) const {
  std::string fault = services().FaultOf(workload);
  if (!fault.empty() && !workload.deployment_id.empty()) return fault;
  std::string reason =
      marathon::WaitReason(state(), workload, core_->context.clock.Now());
  absl::StrAppend(&reason, reason.empty() || fault.empty() ? "" : "; ", fault);
  if (reason.empty() || !master().empty()) return reason;
  return absl::StrCat("Marathon is not connected to a Mesos master; ", reason);
}

void Engine::RefreshAgents(std::function<void()> done) {
  core_->agent_watch.Refresh(std::move(done));
}

Recorder& Engine::recorder() { return core_->recorder; }

void Engine::AnswerMaster(
    const char* channel,
    std::function<std::string(const std::string&)> answer) {
  core_->messages.FromMaster<std::string>(
      channel,
      [this, channel, answer = std::move(answer)](const std::string& data) {
        core_->calls.SendNow(PrivateMessage(kToMaster, channel, answer(data)));
      });
}

std::set<int> Engine::AnsweringPorts(const Workload& workload) const {
  return core_->services.AnsweringPorts(workload);
}

const RouteWatch& Engine::routes() const { return core_->routes; }

const ServiceWatch& Engine::services() const { return core_->services; }

ServiceSummary Engine::SummaryOf(const Workload& workload) const {
  return Summarize(core_->context, workload);
}

void Engine::SetObserver(Observer observer) {
  core_->context.observer = std::move(observer);
}

std::map<std::string, double> Engine::Metrics() const {
  std::map<std::string, double> metrics;
  const auto add = [&](absl::string_view name, auto value) {
    metrics[absl::StrCat("marathon.", name)] += static_cast<double>(value);
  };
  const State& all = state();
  int pods = 0, staged = 0, running = 0, queued = 0, suspended = 0;
  for (const auto& [id, spec] : all.catalog.specs()) pods += !spec->app();
  for (const auto& [id, workload] : all.workloads) {
    queued += workload.queue ? workload.queue->count : 0;
    suspended += workload.suspended;
    for (const auto& [instance_id, instance] : workload.instances.all()) {
      staged += instance.condition() < Condition::kRunning;
      running += instance.condition() == Condition::kRunning;
    }
  }
  add("apps.active.gauge", all.catalog.specs().size() - pods);
  add("apps.suspended.gauge", suspended);
  add("pods.active.gauge", pods);
  add("groups.active.gauge", all.catalog.groups().size());
  add("instances.staged.gauge", staged);
  add("instances.running.gauge", running);
  add("instances.queued.gauge", queued);
  add("instances.inflight-kills.gauge", core_->killer.size());
  add("instances.inflight-kill-attempts.gauge", core_->killer.Attempts());
  add("reservations.gauge", all.reservations.size());
  add("deployments.active.gauge", all.deployments.size());
  add("deployments.counter", core_->deployer.counters().started);
  add("deployments.dismissed.counter", core_->deployer.counters().dismissed);
  add("deployments.failed.counter", core_->deployer.counters().failed);
  const Launcher::Counters& offers = core_->launcher.counters();
  add("mesos.offers.incoming.counter", offers.offers);
  add("mesos.offers.used.counter", offers.offers_used);
  add("mesos.offers.declined.counter", offers.offers - offers.offers_used);
  const CallQueue::Counters& calls = core_->calls.counters();
  add("mesos.calls.revive.counter", calls.revives);
  add("mesos.calls.suppress.counter", calls.suppresses);
  add("mesos.offer-operations.launch.counter", calls.launches);
  add("mesos.offer-operations.launch-group.counter", calls.group_launches);
  add("mesos.offer-operations.reserve.counter", calls.reservations);
  add("tasks.launched.counter", calls.tasks);
  add("mesos.task-updates.counter", core_->status_updates);
  add("mesos.calls.refused.counter", core_->refused_calls);
  add("mesos.subscribed.gauge", !master().empty());
  return metrics;
}

absl::Status Engine::CheckInvariants() const {
  if (!core_->journal.idle()) return absl::OkStatus();
  Invariants check;
  core_->deployer.CheckInvariants(check);
  core_->tracker.CheckInvariants(check);
  core_->reservations.CheckInvariants(check);
  core_->named_volumes.CheckInvariants(check);
  core_->supervisor.CheckInvariants(check);
  core_->listener->CheckInvariants(check);
  CheckStored(state(), core_->stored.state(), check);
  return check.status();
}

absl::Status Engine::SampleInvariants() {
  constexpr size_t kObjectsPerTurn = 8;
  const State& all = state();
  const size_t objects = all.workloads.size() + all.task_count() +
                         all.reservations.size() + all.volume_copies.size();
  if (!core_->journal.idle() ||
      core_->unchecked_turns <= objects / kObjectsPerTurn)
    return absl::OkStatus();
  core_->unchecked_turns = 0;
  return CheckInvariants();
}

}  // namespace quorate::marathon
