#include "sim/simulate/cluster/simulated_cluster.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutation.h"
#include "core/chronos/chronos.h"
#include "core/chronos/leader.h"
#include "core/cli/drain/drain_client.h"
#include "core/marathon/engine/engine.h"
#include "core/master/master.h"
#include "io/status_macros.h"

namespace quorate::whatif {
namespace {

using client::FrameworkClient;
using std::chrono::seconds;

constexpr uint16_t kMasterPort = 5050;
constexpr char kMarathonIp[] = "10.0.1.1";
constexpr char kChronosIp[] = "10.0.1.2";
constexpr char kConsoleIp[] = "10.0.1.3";
constexpr uint16_t kFrameworkPort = 8080;
constexpr uint64_t kLogFileBytes = 256 << 10;
// For each step of the start, and for each request.
constexpr io::Duration kWaitLimit = std::chrono::minutes(2);
constexpr io::Duration kRestartDelay = seconds(1);
// Enough for all masters to vote, or for all agents to connect.
constexpr io::Duration kTimeToJoin = seconds(2);
// Far more than the jitter of the network.
constexpr io::Duration kBetweenAgents = std::chrono::milliseconds(2);

struct MasterProgram final : sim::Program {
  MasterProgram(io::Environment& environment, master::MasterOptions options)
      : master(environment, std::move(options)) {
    const absl::Status started = master.Start();
    if (!started.ok()) environment.Exit(io::kExitFailure, started.message());
  }

  master::Master master;
};

const master::Master* LeaderIn(sim::Process& process) {
  if (!process.alive() || process.program() == nullptr) return nullptr;
  const auto& master = static_cast<MasterProgram*>(process.program())->master;
  return master.leads() ? &master : nullptr;
}

}  // namespace

SimulatedCluster::SimulatedCluster(const Snapshot& snapshot, int masters,
                                   uint64_t seed,
                                   StandInAgent::Observer& observer)
    : snapshot_(snapshot),
      observer_(observer),
      marathon_options_(snapshot.marathon),
      servers_(snapshot.servers),
      world_(seed),
      network_(world_, {.split_probability = 0}),
      wall_offset_(snapshot.time - world_.wall_now()),
      masters_(masters) {
  servers_.masters.members.resize(std::max(snapshot.masters, masters));
  world_.max_events = std::numeric_limits<uint64_t>::max();
  for (int i = 0; i < masters; ++i) {
    location_.masters.push_back({absl::StrCat("10.0.0.", i + 1), kMasterPort});
    NewHost(absl::StrCat("master ", i + 1), location_.masters.back().ip);
  }
}

SimulatedCluster::~SimulatedCluster() {
  world_.EndScenario();
  for (sim::Host& host : hosts_) host.TurnOff();
}

absl::Status SimulatedCluster::Start() {
  for (size_t i = 0; i < masters_.size(); ++i) StartMaster(i);
  console_ = &Run(NewHost("the console", kConsoleIp), [](io::Environment&) {
    return std::make_unique<sim::Program>();
  });
  RETURN_IF_ERROR(Await([this] { return Leader(); }, "no master leads"));
  StartAgentsInOrder();
  for (const Agent& agent : agents_) {
    RETURN_IF_ERROR(Await(
        [&] { return agent.program != nullptr && agent.program->registered(); },
        "the master ignores an agent; compare the fault domains"));
  }
  RETURN_IF_ERROR(RestoreRegistry());
  marathon_ = &StartFramework(
      "Marathon", {kMarathonIp, kFrameworkPort},
      [this](io::Network& probes) {
        marathon::MarathonOptions options = marathon_options_;
        options.engine.tls_network = &probes;
        return marathon::NewFactory(std::move(options));
      },
      snapshot_.marathon_store);
  chronos_ = &StartFramework(
      "Chronos", {kChronosIp, kFrameworkPort},
      [this](io::Network&) { return chronos::NewFactory(snapshot_.chronos); },
      snapshot_.chronos_store);
  RETURN_IF_ERROR(Await(
      [this] {
        return marathon_->leader() && !marathon().master().empty() &&
               chronos_->leader() && chronos().subscribed();
      },
      "Marathon or Chronos does not subscribe"));
  for (size_t i = 0; i < masters_.size(); ++i) {
    if (LeaderIn(*masters_[i])) first_leader_ = i;
  }
  StopLostServers();
  return absl::OkStatus();
}

// Where the export does not tell the order, the seed draws it.
void SimulatedCluster::StartAgentsInOrder() {
  const auto random = world_.NewRandom("order of agents");
  std::vector<std::tuple<double, uint64_t, size_t>> order;
  for (const AgentSeed& seed : snapshot_.agents) {
    order.emplace_back(Mutated(NamedBug("whatif.agents_in_any_order"))
                           ? 0
                           : seed.registered_time,
                       random->Next(), agents_.size());
    StartAgent(seed);
  }
  std::ranges::sort(order);
  io::Duration delay = kTimeToJoin;
  for (const auto& [time, lot, index] : order)
    agents_[index].program->RegisterAfter(delay += kBetweenAgents);
}

absl::Status SimulatedCluster::RestoreRegistry() {
  for (const std::string& call : snapshot_.operator_calls) {
    const absl::Status restored = CallOperatorApi(call);
    if (restored.ok()) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "the master refuses the exported weights, quotas or windows: ",
        restored.message()));
  }
  for (const AgentSeed& agent : snapshot_.agents) {
    if (!agent.deactivated) continue;
    RETURN_IF_ERROR(
        CallMaster(cli::ChangeRequest(
                       {.agent = agent.fields->id,
                        .action = cli::DrainClient::Action::kDeactivate}))
            .status());
  }
  return absl::OkStatus();
}

absl::Status SimulatedCluster::status() const {
  if (!world_.failure()) return absl::OkStatus();
  return absl::InternalError("the simulation has failed: " + *world_.failure());
}

io::WallTime SimulatedCluster::WallNow() const {
  return world_.wall_now() + wall_offset_;
}

absl::Status SimulatedCluster::Await(const std::function<bool()>& condition,
                                     const char* what) {
  if (!world_.RunUntil(condition, kWaitLimit)) world_.Fail(what);
  return status();
}

// -----------------------------------------------------------------------------
// Processes

sim::Host& SimulatedCluster::NewHost(const std::string& name,
                                     const std::string& ip) {
  sim::Host& host = hosts_.emplace_back(world_, network_, name, ip);
  host.clock().SetWallOffset(wall_offset_);
  return host;
}

sim::Process& SimulatedCluster::Run(sim::Host& host,
                                    sim::ProgramFactory factory) {
  sim::Process& process = host.Start(host.name(), std::move(factory));
  process.on_ended = [this, &host](const sim::Process::Ended& ended) {
    if (host.has_power()) world_.Fail(host.name() + " ends: " + ended.message);
  };
  return process;
}

// A master exits when it loses its quorum, and its supervisor restarts it.
void SimulatedCluster::StartMaster(size_t index) {
  master::MasterOptions options = snapshot_.master;
  options.bind = options.advertise = location_.masters[index];
  options.hostname = options.bind.ip;
  options.work_dir = "/var/lib/mesos";
  options.quorum = static_cast<int>(masters_.size()) / 2 + 1;
  if (masters_.size() > 1) options.masters = location_.masters;
  options.log_segment_bytes = options.log_reserve_bytes = kLogFileBytes;
  sim::Host& host = hosts_[index];
  masters_[index] =
      &host.Start(host.name(), [options](io::Environment& process) {
        return std::make_unique<MasterProgram>(process, options);
      });
  masters_[index]->on_ended = [this, index, &host](const auto&) {
    world_.After(kRestartDelay, "supervisor", [this, index, &host] {
      if (host.has_power()) StartMaster(index);
    });
  };
}

void SimulatedCluster::StartAgent(const AgentSeed& seed) {
  sim::Host& host = NewHost("agent " + seed.fields->id, seed.fields->ip);
  Agent& agent = agents_.emplace_back(Agent{seed, host});
  agents_by_ip_[host.ip()] = &agent;
  Run(host, [this, &agent](io::Environment& process) {
    auto program = std::make_unique<StandInAgent>(
        process, agent.seed, snapshot_.frameworks, location_, observer_);
    agent.program = program.get();
    return program;
  });
}

SeededFramework& SimulatedCluster::StartFramework(
    const std::string& name, const io::Endpoint& address,
    const SeededFramework::NewFactory& factory, const store::State& state) {
  const framework_host::FrameworkHostOptions options{
      .name = name,
      .bind = address,
      .advertise = address,
      .hostname = address.ip,
      .master = location_,
      .store = {.work_dir = "/var/lib/framework",
                .log_segment_bytes = kLogFileBytes,
                .log_reserve_bytes = kLogFileBytes}};
  sim::Process& process =
      Run(NewHost(name, address.ip), [&](io::Environment& environment) {
        return std::make_unique<SeededFramework>(
            environment, options, factory, state,
            [this](const io::Endpoint& target) { return AnswerProbe(target); });
      });
  frameworks_[address.ip] = &process;
  return static_cast<SeededFramework&>(*CHECK_NOTNULL(process.program()));
}

ProbeNetwork::Answer SimulatedCluster::AnswerProbe(
    const io::Endpoint& target) const {
  using Answer = ProbeNetwork::Answer;
  const absl::string_view ip = target.ip;
  const auto agent = agents_by_ip_.find(ip.substr(0, ip.find('-')));
  if (agent == agents_by_ip_.end()) return Answer::kNoProbe;
  const StandInAgent* program = agent->second->program;
  if (program == nullptr) return Answer::kSilence;
  if (program->Serves(target)) return Answer::kPasses;
  return program->IsHealthy(target) ? Answer::kNotReady : Answer::kRefused;
}

void SimulatedCluster::AddAgent(AgentSeed seed) {
  CompleteAgent(agents_.size(), seed);
  StartAgent(added_.emplace_back(std::move(seed)));
}

void SimulatedCluster::Lose(Agent& agent) {
  if (agent.program == nullptr) return;
  agent.total_at_loss = agent.program->total();
  std::exchange(agent.program, nullptr)->NoteLoss();
  agent.host.LosePower();
  servers_.OnAgentLost(agent.seed.fields->id);
  StopLostServers();
}

void SimulatedCluster::LoseMaster() {
  Server* victim = nullptr;
  for (size_t i = 0; i < servers_.masters.members.size(); ++i) {
    Server& member = servers_.masters.members[i];
    if (!member.may_be_up()) continue;
    // A single process stands for all members.
    if (masters_.size() == 1) member.state = Server::State::kLost;
    if (!victim || LeaderIn(*masters_[(first_leader_ + i) % masters_.size()]))
      victim = &member;
  }
  CHECK_NOTNULL(victim)->state = Server::State::kLost;
  StopLostServers();
}

bool SimulatedCluster::LoseServers(const std::string& field,
                                   const std::string& value) {
  const bool any = servers_.Lose(field, value);
  StopLostServers();
  return any;
}

// A framework is only paused, so that its last state can be read.
void SimulatedCluster::StopLostServers() {
  for (size_t i = 0; i < masters_.size(); ++i) {
    sim::Host& host = hosts_[(first_leader_ + i) % masters_.size()];
    const bool up = masters_.size() == 1
                        ? servers_.masters.HasQuorum()
                        : servers_.masters.members[i].may_be_up();
    if (host.has_power() && !(up && servers_.zookeeper.HasQuorum()))
      host.LosePower();
  }
  if (!servers_.marathon.HasQuorum()) frameworks_.at(kMarathonIp)->Pause();
  if (!servers_.chronos.HasQuorum()) frameworks_.at(kChronosIp)->Pause();
}

int SimulatedCluster::live_masters() const {
  return static_cast<int>(std::ranges::count_if(
      masters_, [](sim::Process* each) { return each->host().has_power(); }));
}

bool SimulatedCluster::HasQuorum() const {
  return live_masters() > std::ssize(masters_) / 2;
}

const master::Master* SimulatedCluster::Leader() const {
  for (sim::Process* process : masters_) {
    if (const master::Master* leader = LeaderIn(*process)) return leader;
  }
  return nullptr;
}

marathon::Engine& SimulatedCluster::marathon() {
  return marathon::EngineOf(*marathon_->leader());
}

chronos::Leader& SimulatedCluster::chronos() {
  return static_cast<chronos::Leader&>(*chronos_->leader());
}

// -----------------------------------------------------------------------------
// The operator's requests

std::unique_ptr<cli::LeaderClient> SimulatedCluster::NewMasterClient() {
  return std::make_unique<cli::LeaderClient>(
      *console_, cli::LeaderClient::Options{.masters = location_});
}

std::unique_ptr<FrameworkClient> SimulatedCluster::NewMarathonClient() {
  return std::make_unique<FrameworkClient>(
      console_->clock(), console_->network(),
      std::vector<io::Endpoint>{{kMarathonIp, kFrameworkPort}}, kWaitLimit / 2);
}

absl::StatusOr<std::string> SimulatedCluster::CallMaster(
    const http::Request& request) {
  const io::Instant deadline = world_.now() + kWaitLimit;
  while (true) {
    std::optional<absl::StatusOr<std::string>> answer;
    const auto client = NewMasterClient();
    client->Send(request, [&](const auto& body) { answer = body; });
    RETURN_IF_ERROR(
        Await([&] { return answer.has_value(); }, "a request is unanswered"));
    if (!absl::IsUnavailable(answer->status()) || world_.now() > deadline) {
      return *answer;
    }
    world_.RunFor(kRestartDelay);
  }
}

absl::Status SimulatedCluster::CallOperatorApi(const std::string& body) {
  return CallMaster({.method = "POST",
                     .target = "/api/v1",
                     .headers = {{"Content-Type", "application/json"}},
                     .body = body})
      .status();
}

absl::Status SimulatedCluster::CallMarathon(const http::Request& request) {
  return AskMarathon(request).status();
}

absl::StatusOr<json::Value> SimulatedCluster::AskMarathon(
    const http::Request& request) {
  return Write(*NewMarathonClient(), request);
}

absl::Status SimulatedCluster::CallChronos(const http::Request& request) {
  FrameworkClient client(console_->clock(), console_->network(),
                         {{kChronosIp, kFrameworkPort}}, kWaitLimit / 2, "",
                         client::kChronos);
  return Write(client, request).status();
}

absl::StatusOr<json::Value> SimulatedCluster::Write(FrameworkClient& client,
                                                    http::Request request) {
  request.headers.Set("Content-Type", "application/json");
  std::optional<absl::StatusOr<json::Value>> answer;
  client.Write(std::move(request), [&](const auto& body) { answer = body; });
  RETURN_IF_ERROR(
      Await([&] { return answer.has_value(); }, "a request is unanswered"));
  return *answer;
}

}  // namespace quorate::whatif
