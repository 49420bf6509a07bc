#include "core/master/master.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/files/files.h"
#include "core/base/http/body_discarder.h"
#include "core/base/http/server.h"
#include "core/base/http/tunnel.h"
#include "core/base/mutation.h"
#include "core/coordination/election/announcement.pb.h"
#include "core/coordination/election/announcer.h"
#include "core/framework/v0/scheduler_gateway.h"
#include "core/log/hosts/host_arbiter.h"
#include "core/master/accounts/account_routes.h"
#include "core/master/agents/agent_suspicion.h"
#include "core/master/agents/agents.h"
#include "core/master/agents/registration_queue.h"
#include "core/master/allocator/limits.h"
#include "core/master/auth/cluster_hosts.h"
#include "core/master/auth/registry_tokens.h"
#include "core/master/auth/ticket_routes.h"
#include "core/master/auth/token_routes.h"
#include "core/master/builds/followers.h"
#include "core/master/builds/image_routes.h"
#include "core/master/host_operations/operation_routes.h"
#include "core/master/host_operations/setting_routes.h"
#include "core/master/hosts/cluster_network.h"
#include "core/master/hosts/host_logs.h"
#include "core/master/hosts/host_routes.h"
#include "core/master/hosts/join_routes.h"
#include "core/master/hosts/key_rotation.h"
#include "core/master/hosts/tunnel_rule.h"
#include "core/master/http/endpoints.h"
#include "core/master/http/master_gate.h"
#include "core/master/http/master_metrics.h"
#include "core/master/http/operator_api.h"
#include "core/master/http/proxy.h"
#include "core/master/http/registrar_metrics.h"
#include "core/master/http/scheduler_api.h"
#include "core/master/leadership/backup_route.h"
#include "core/master/leadership/foreign_agents.h"
#include "core/master/leadership/handover.h"
#include "core/master/leadership/leadership.h"
#include "core/master/leadership/problem_log.h"
#include "core/master/leadership/witnesses.h"
#include "core/master/maintenance/maintenance.h"
#include "core/master/offers/offers.h"
#include "core/master/offers/role_settings.h"
#include "core/master/offers/room_keeper.h"
#include "core/master/offers/why.h"
#include "core/master/problems/problem_routes.h"
#include "core/master/routing/change_log.h"
#include "core/master/secrets/keyring.h"
#include "core/master/secrets/secret_routes.h"
#include "core/master/state/context.h"
#include "core/master/state/limits.h"
#include "core/master/state/subscriber.h"
#include "core/master/tasks/frameworks.h"
#include "core/master/tasks/job_relay.h"
#include "core/master/tasks/operation_api.h"
#include "core/master/tasks/operations.h"
#include "core/master/tasks/tasks.h"
#include "core/master/ui/backend.h"
#include "core/master/ui/terminals.h"
#include "core/protocol/link/port.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "core/protocol/problems/report.h"
#include "core/protocol/wire/built_images.h"
#include "core/protocol/wire/evacuation.h"
#include "core/protocol/wire/names.h"
#include "core/protocol/wire/room.h"
#include "core/protocol/wire/secret_names.h"
#include "core/protocol/witness/changes.h"
#include "core/security/auth/password_checks.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::master {
namespace {

using mesos::v1::MasterInfo;

// Returns an IPv4 address as an integer whose bytes in memory are in network
// order, or InvalidArgument if `ip` is not an IPv4 address.
absl::StatusOr<uint32_t> NetworkOrder(const std::string& ip) {
  uint32_t value = 0;
  int parts = 0;
  for (absl::string_view part : absl::StrSplit(ip, '.')) {
    uint32_t byte = 0;
    if (parts == 4 || !absl::SimpleAtoi(part, &byte) || byte > 255) {
      parts = 0;
      break;
    }
    value |= byte << (8 * parts++);
  }
  if (parts == 4) return value;
  return absl::InvalidArgumentError(
      absl::StrCat("'", ip, "' is not an IPv4 address"));
}

MasterInfo MakeInfo(const MasterOptions& options, const std::string& id,
                    uint32_t ip) {
  const std::string& hostname =
      options.hostname.empty() ? options.advertise.ip : options.hostname;
  MasterInfo info;
  info.set_id(id);
  info.set_ip(ip);
  info.set_port(options.advertise.port);
  info.set_pid(absl::StrCat("master@", options.advertise.ToString()));
  info.set_hostname(hostname);
  info.set_version(kVersion);
  info.mutable_address()->set_hostname(hostname);
  info.mutable_address()->set_ip(options.advertise.ip);
  info.mutable_address()->set_port(options.advertise.port);
  for (auto capability : {MasterInfo::Capability::AGENT_UPDATE,
                          MasterInfo::Capability::AGENT_DRAINING,
                          MasterInfo::Capability::QUOTA_V2}) {
    info.add_capabilities()->set_type(capability);
  }
  if (!options.region.empty()) {
    auto& domain = *info.mutable_domain()->mutable_fault_domain();
    domain.mutable_region()->set_name(options.region);
    domain.mutable_zone()->set_name(options.zone);
  }
  return info;
}

MasterOptions Completed(MasterOptions options) {
  if (options.advertise.ip.empty()) options.advertise = options.bind;
  return options;
}

}  // namespace

// The state of the cluster and the components that act on it. A master that
// loses leadership and becomes a standby creates them anew: it then has another
// id, and knows only what the registry holds.
struct MasterComponents {
  MasterComponents(io::Environment& environment, const MasterOptions& options,
                   uint32_t ip, Leadership& leadership, LeaderProxy* proxy,
                   files::Files& files, RegistryTokens& own_tokens,
                   const HostAuthority& authority, ClusterHosts& own_hosts)
      : context(environment, options),
        registrar(context, leadership),
        offers(context),
        operations(context, offers),
        tasks(context),
        frameworks(context, offers, tasks),
        registrations(environment.clock()),
        agents(context, offers, tasks, frameworks),
        roles(context, offers),
        scheduler_api(context, offers, tasks, frameworks),
        operator_api(context, agents, frameworks, roles, files),
        endpoints(
            context, leadership.leadership_state(),
            [this, &leadership] { return Report(leadership); }, proxy,
            scheduler_api, operator_api, files),
        maintenance(context, offers, agents, endpoints),
        handover(context, leadership, endpoints),
        witnesses(context, leadership.log()),
        tokens(context, [&own_tokens] { own_tokens.Renew(); }),
        token_routes(context, endpoints, tokens),
        secret_routes(context, endpoints),
        hosts(context, authority, agents),
        host_operations(
            {context, agents, maintenance.drains(), hosts, authority}),
        host_routes(context, endpoints, authority, hosts),
        join_routes(context, endpoints, authority, hosts),
        settings(context, authority, hosts, join_routes),
        images(context, endpoints, authority),
        followers(context, endpoints, authority),
        problem_watch(context,
                      [&, this](ProblemList& out) {
                        FindProblems(leadership, authority, out);
                        own_hosts.AddProblems(out);
                      }),
        ui(context,
           [this, &leadership] { return QuorumJson(Report(leadership)); }) {
    AddOperationApi(endpoints, context, operations);
    AddBackupRoute(endpoints, leadership);
    AddChangeRoute(endpoints, context);
    AddWhyRoute(endpoints, context, offers);
    AddHostOperationRoutes(endpoints, maintenance, context, host_operations);
    scheduler_api.AddMessage(
        wire::kEvacuation,
        std::bind_front(&HostOperations::OnReport, &host_operations));
    scheduler_api.AddMessage(wire::kSecretNames,
                             [this](const Framework& from, const std::string&) {
                               secret_routes.watchers().Add(from.id);
                               return true;
                             });
    agents.AddListener(&scheduler_api.agent_listener());
    scheduler_api.AddMessage(wire::kRoom,
                             std::bind_front(&RoomKeeper::OnReport, &room));
    ui.AddRoutes(UiRoutes(Scope::kLocal), UiRoutes(Scope::kLeader));
    ui.AddFrameworkRoutes(endpoints);
    context.url_scheme = std::string(
        absl::StripSuffix(io::UrlPrefix(environment.network()), "://"));
    context.registry = &registrar;
    registrar.on_written = [this] {
      join_routes.OnRegistryChanged();
      settings.TickSoon();
    };
    context.info = MakeInfo(options, environment.random().Uuid(), ip);
    RegisterMetrics(context, [&leadership] {
      return leadership.leadership_state().phase ==
             LeadershipState::Phase::kLeading;
    });
    for (const std::string& name : log::LogNode::MetricNames()) {
      context.metrics.AddGauge(name, [&leadership, name] {
        return leadership.log().status().metrics.at(name);
      });
    }
    AddQueueMetrics(leadership);
    AddProblemApi(leadership);
    AddBuildApi();
    AddJobRelay();
    AddWitnesses();
    monitoring::AddExpiryGauge(environment.network(), context.metrics);
  }

  // Mesos' master is an actor with a queue of events. These are the queues that
  // grow instead when this master is overloaded.
  void AddQueueMetrics(Leadership& leadership) {
    context.metrics.AddGauge(
        "master/event_queue_messages",
        "Agents whose registration waits to be processed.",
        [this] { return static_cast<double>(registrations.waiting_links()); });
    context.metrics.AddGauge(
        "master/event_queue_dispatches",
        "Mesos' nearest name for registrar/queued_operations.", [&leadership] {
          return static_cast<double>(leadership.registrar().queued());
        });
  }

  void AddBuildApi() {
    scheduler_api.AddMessage(
        wire::kKeptImages,
        [this](const Framework& from, const std::string& list) {
          followers.AddListener(from.id);
          return images.OnReport(from, list);
        });
  }

  void AddProblemApi(Leadership& leadership) {
    AddProblemRoutes(endpoints, context, problem_watch);
    secret_routes.find_users =
        std::bind_front(&ProblemWatch::FindUsers, &problem_watch);
    AddTargetRoutes(
        endpoints, context, problem_watch,
        [this, &leadership] { return Report(leadership); },
        std::bind_front(&Endpoints::Route, &endpoints));
    scheduler_api.AddMessage(
        problems::kChannel,
        std::bind_front(&ProblemWatch::OnReport, &problem_watch));
  }

  void AddWitnesses() {
    agents.AddListener(&witnesses);
    scheduler_api.AddMessage(
        witness::kChannel,
        std::bind_front(&Witnesses::OnPublished, &witnesses));
  }

  void AddJobRelay() {
    scheduler_api.AddMessage(
        wire::kProjectJobs,
        [this](const Framework& from, const std::string& data) {
          RelayProjectJobs(context, from, data);
          return true;
        });
  }

  void FindProblems(Leadership& leadership, const HostAuthority& authority,
                    ProblemList& out) {
    AddQuorumProblems(context, Report(leadership), out);
    AddCertificateProblems(context, authority, out);
    AddNetworkProblems(network.ReportJson(), out);
    AddTokenProblems(context, out);
    AddKeyProblems(context, out);
    images.AddProblems(out);
    AddReleaseProblems(context, hosts, out);
    for (const auto& each : settings.Differences()) {
      if (!each.failed) continue;
      out.push_back({"settings_failed", "host:" + each.host,
                     problems::Severity::kWarning, each.message,
                     "see 'mesos settings'"});
    }
  }

  QuorumReport Report(Leadership& leadership) const {
    QuorumReport report = MakeQuorumReport(
        leadership.log().status(), leadership.leadership_state(), context.info);
    if (const std::optional<uint32_t> newer = agents.NewerGeneration()) {
      AddStaleGeneration(*newer, report);
    }
    foreign_agents.AddProblems(context.environment.clock().Now(), report);
    AddUnreadableSecrets(secret_routes.CountUnreadable(), report);
    AddCertificateExpiry(io::FirstExpiryOf(context.environment.network()),
                         context.environment.clock().WallNow(), report);
    if (context.options.joining) AdviseJoinedHosts(report);
    return report;
  }

  ui::Backend::AddRoute UiRoutes(Scope scope) {
    return [this, scope](absl::string_view path, http::Handler handler) {
      endpoints.AddRoute(
          {"GET", std::string(path), scope, "Part of the web UI."},
          std::move(handler));
    };
  }

  Context context;
  RegistrarMetrics registrar;
  MasterGate gate{context};
  Offers offers;
  Operations operations;
  Tasks tasks;
  Frameworks frameworks;
  RegistrationQueue registrations;
  Agents agents;
  AgentSuspicion suspicion{context, offers};
  ForeignAgents foreign_agents;
  RoleSettings roles;
  RoomKeeper room{context, offers};
  SchedulerApi scheduler_api;
  OperatorApi operator_api;
  Endpoints endpoints;
  Maintenance maintenance;
  Handover handover;
  Witnesses witnesses;
  TokenPublisher tokens;
  TokenRoutes token_routes;
  SecretRoutes secret_routes;
  ClusterNetwork network{context, endpoints};
  HostTable hosts;
  HostOperations host_operations;
  HostRoutes host_routes;
  JoinRoutes join_routes;
  ClusterSettings settings;
  SettingRoutes setting_routes{context, endpoints, settings, offers,
                               scheduler_api.agent_listener()};
  ImageRoutes images;
  Followers followers;
  ProblemWatch problem_watch;
  ui::Backend ui;
  std::optional<AccountRoutes> account_routes;
  std::optional<v0::SchedulerGateway> v0_gateway;
};

class Master::Core final : public Leadership::Listener {
 public:
  Core(io::Environment& environment, MasterOptions options)
      : environment_(environment),
        options_(Completed(std::move(options))),
        security_(environment, options_.security, options_.hostname),
        keyring_(security_.settings()),
        leadership_(environment, options_, this),
        tokens_(environment.clock(), leadership_.registrar(),
                leadership_.leadership_state()),
        authority_(options_, security_, leadership_.registrar()),
        announcer_(environment.clock()),
        proxy_(environment.clock(), environment.network(), options_.advertise),
        files_(environment),
        server_(environment.clock(), {.jsonp = true, .requires_host = true},
                std::bind_front(&Core::Receive, this)) {
    server_.CheckHeads([this](const http::Request& head) {
      if (v0::IsMessage(head)) return components_->v0_gateway->CheckHead(head);
      registry_accounts_.Refresh();
      if (auto answer = passwords_.CheckHead(head)) return answer;
      return components_->gate.CheckHead(components_->endpoints.router(), head);
    });
    server_.StreamBodies(
        HasHookBody,
        std::bind_front(&http::BodyDiscarder::Take, &hook_bodies_));
    if (!options_.log_file.empty()) {
      files_.Attach("/master/log", options_.log_file);
    }
  }

  absl::Status Start() {
    ASSIGN_OR_RETURN(ip_, NetworkOrder(options_.advertise.ip));
    RETURN_IF_ERROR(security_.Start());
    security_.WatchSettings([this] { ReviewAccounts(); });
    registry_accounts_.Start(options_.work_dir);
    leadership_.log().SetAuthenticator(Authenticator());
    leadership_.log().WatchMembers(
        std::bind_front(&auth::AuditLog::WriteMembers, &security_.audit()));
    start_time_ = environment_.clock().WallNow();
    CreateComponents();
    auto port = wire::OpenPort(
        environment_.clock(), environment_.network(), options_.bind,
        own_hosts_.perimeter().Guard(
            {.on_http =
                 [this](std::unique_ptr<io::Connection> connection,
                        std::string first) {
                   authority_.enabled() && http::TunnelServer::Wants(first)
                       ? tunnels_.Adopt(std::move(connection), first)
                       : server_.Adopt(std::move(connection), first);
                 },
             .on_link = [this](auto link) { OnLink(std::move(link)); },
             .handshake = [this](const auto& peer) { return Introduce(peer); },
             .on_shortage = [this] { server_.ShedIdle(); },
             .on_refused = std::bind_front(&auth::AuditLog::WriteRefusedLink,
                                           &security_.audit())}));
    if (!port.ok()) return port.status();
    port_ = *std::move(port);
    LOG(INFO) << "master " << id() << " at " << options_.advertise.ToString();
    if (authority_.enabled() || !options_.other_logs.empty()) {
      arbiter_.emplace(environment_, leadership_.log(), options_.advertise.ip,
                       [this] {
                         replica_logins_.clear();
                         return OtherLogsOfHost(components_->context,
                                                authority_, replica_logins_);
                       });
    }
    leadership_.Start();
    security_.guard().AcceptTokens(tokens_);
    if (security_.config().credentials) tokens_.Start();
    leadership_.Contend(components_->context.info);
    problem_log_.emplace(environment_.clock(), [this] { return Problems(); });
    return absl::OkStatus();
  }

  View view() const {
    View view;
    view.elected = leads();
    view.epoch = epoch();
    view.id = id();
    view.election_problem = leadership_.leadership_state().election_problem;
    for (const auto& [id, agent] : cluster().agents()) {
      view.agents[id] = agent->connected();
    }
    return view;
  }

  const std::string& id() const { return components_->context.id(); }
  const Cluster& cluster() const { return components_->context.cluster; }
  const registry::RegistryState& registry() const {
    return leadership_.state();
  }
  std::vector<QueueSize> queues() const;

  void CheckInvariants() const {
    cluster().CheckInvariants();
    components_->frameworks.CheckInvariants();
    components_->endpoints.CheckInvariants();
  }
  log::LogNode& log() { return leadership_.log(); }
  bool leads() const {
    return leadership_.leadership_state().phase ==
           LeadershipState::Phase::kLeading;
  }
  uint64_t epoch() const { return leadership_.leadership_state().epoch; }

 private:
  wire::Authenticator* Authenticator() {
    return options_.security == nullptr ? nullptr : security_.links();
  }

  void CreateComponents() {
    components_ = std::make_unique<MasterComponents>(
        environment_, options_, ip_, leadership_,
        options_.proxy_to_leader ? &proxy_ : nullptr, files_, tokens_,
        authority_, own_hosts_);
    own_hosts_.AddRoute(components_->endpoints);
    components_->context.trusted_networks = [this] {
      return own_hosts_.Networks();
    };
    components_->context.start_time = start_time_;
    components_->context.security = &security_;
    AddTicketRoutes(components_->endpoints, components_->context, teams_);
    ui::AddTerminalRoutes(components_->endpoints, components_->context, teams_);
    components_->ui.SetTeams(teams_);
    components_->context.keyring = &keyring_;
    components_->context.accounts = &accounts_;
    components_->account_routes.emplace(
        components_->context, components_->endpoints, components_->agents,
        registry_accounts_);
    components_->gate.begin_user_request =
        std::bind_front(&log::LogNode::BeginUserRequest, &leadership_.log());
    components_->gate.write_obstacle =
        std::bind_front(&Leadership::WriteObstacle, &leadership_);
    components_->endpoints.SetGate(&components_->gate);
    components_->endpoints.SetUiProxy(&proxy_);
    components_->v0_gateway.emplace(environment_, options_.v0,
                                    options_.advertise, V0Hooks());
  }

  v0::MasterHooks V0Hooks() {
    return {.security = security_,
            .api = std::bind_front(&SchedulerApi::Handle,
                                   &components_->scheduler_api),
            .leads = [this] { return leads(); },
            .is_subscribed =
                [this](const std::string& id) {
                  const Framework* framework = cluster().FindFramework(id);
                  return framework != nullptr && framework->connected();
                },
            .deactivate = [this](const std::string& id) { Deactivate(id); },
            .on_authenticate =
                [this] {
                  ++components_->context.metrics.AddCounter(
                      "master/messages_authenticate");
                },
            .has_zookeeper = options_.zk.has_value()};
  }

  void Deactivate(const std::string& framework_id) {
    Context& context = components_->context;
    ++context.metrics.AddCounter("master/messages_deactivate_framework");
    Framework* framework = context.cluster.FindFramework(framework_id);
    if (framework == nullptr) return;
    framework->deactivated = true;
    context.cluster.Notify(&ClusterObserver::OnFrameworkChanged, *framework);
  }

  void Receive(http::Request request, http::Responder responder) {
    if (v0::IsMessage(request)) {
      return components_->v0_gateway->Receive(std::move(request),
                                              std::move(responder));
    }
    registry_accounts_.Refresh();
    serve_(std::move(request), std::move(responder));
  }

  void Serve(http::Request request, http::Responder responder) {
    if (auto refusal = authority_.RefuseFormerMaster(request))
      return responder.Send(*std::move(refusal));
    components_->endpoints.Route(std::move(request), std::move(responder));
  }

  void AdmitTunnel(http::Request request, http::Responder responder) {
    const std::string peer = request.peer.ip;
    http::Response verdict =
        JudgeTunnel(std::move(request), security_.guard(), authority_,
                    leadership_.registrar().state());
    if (verdict.status == 200) tunnel_audit_.Record(verdict.body, peer);
    responder.Send(std::move(verdict));
  }

  // Empty in normal operation, where a report is not worth its cost.
  ProblemLog::Problems Problems() {
    const LeadershipState& leadership_state = leadership_.leadership_state();
    const bool follows =
        leadership_state.leader &&
        leadership_.log().progress().state == log::LogStatus::State::kFollowing;
    if (leads() || follows) return {};
    return MakeQuorumReport(leadership_.log().status(), leadership_state,
                            components_->context.info)
        .problems;
  }

  absl::StatusOr<wire::Handshake> Introduce(const wire::Handshake& peer) {
    if (peer.purpose == wire::Purpose::kLog) {
      // A standby may not have read yet that the host has joined again.
      if (leads() && IsRemovedAddress(registry(), peer.address.ip)) {
        return absl::PermissionDeniedError(
            "this host was removed from the cluster");
      }
      return leadership_.log().MyHandshake();
    }
    // Only the leader accepts agents. They try the next master.
    if (peer.purpose == wire::Purpose::kAgent && !leads()) {
      return absl::UnavailableError("this master does not lead");
    }
    wire::Handshake mine;
    mine.purpose = peer.purpose;
    mine.versions = options_.protocol;
    mine.cluster_id = leadership_.ClusterId();
    if (leads() && !peer.cluster_id.empty() &&
        peer.cluster_id != mine.cluster_id) {
      components_->foreign_agents.Note(environment_.clock().Now(),
                                       peer.address.ip, peer.cluster_id);
    }
    mine.node_id = id();
    mine.address = options_.advertise;
    mine.authenticator = authority_.enabled() ? &authority_ : Authenticator();
    return mine;
  }

  void OnLink(std::unique_ptr<wire::Link> link) {
    switch (link->peer().purpose) {
      case wire::Purpose::kLog:
        return leadership_.log().Accept(std::move(link));
      case wire::Purpose::kAgent:
        if (!leads()) return;
        return components_->agents.Accept(
            components_->registrations.Wrap(std::move(link)));
      case wire::Purpose::kDetector:
        return announcer_.Accept(std::move(link));
    }
  }

  void OnLeading(uint64_t epoch) override {
    Context& context = components_->context;
    context.elected_time = context.clock().WallNow();
    context.term.set_cluster_id(leadership_.ClusterId());
    context.term.set_generation(leadership_.Generation());
    context.term.set_epoch(epoch + (Mutated(Bug::kEpochAhead) ? 1 : 0));
    components_->frameworks.Start();
    components_->maintenance.Start();
    components_->agents.Start();
    components_->suspicion.Start();
    components_->handover.Start();
    components_->account_routes->Start();
    components_->tokens.Start();
    components_->secret_routes.Start();
    components_->network.Start();
    components_->hosts.Start();
    components_->settings.Start();
    components_->join_routes.keys().Start();
    components_->host_operations.Start();
    components_->problem_watch.Start();
    components_->ui.OnLeading();
    // This comes last, because it starts the offers.
    components_->roles.Start();
  }

  void OnRegistryChanged() override {
    ReviewAccounts();
    if (leads()) components_->network.SweepSoon();
  }

  void ReviewAccounts() {
    registry_accounts_.RefreshSoon();
    if (leads()) components_->account_routes->SweepSoon();
  }

  // The old components may be on the call stack, so they are replaced in the
  // next turn of the event loop.
  void OnStandby() override {
    if (security_.config().credentials) tokens_.Start();
    recreate_timer_ =
        environment_.clock().RunAfter(io::Duration::zero(), [this] {
          CreateComponents();
          leadership_.Contend(components_->context.info);
        });
  }

  // Which agents are remote must not depend on which master leads.
  void ExitUnlessSameRegion(const MasterInfo& leader) {
    const std::string& region = leader.domain().fault_domain().region().name();
    if (region.empty() || options_.region.empty() ||
        region == options_.region) {
      return;
    }
    environment_.Exit(
        io::kExitFailure,
        absl::StrCat("the leading master is in region '", region,
                     "' and this one in '", options_.region,
                     "'; give all masters the same region in --domain"));
  }

  void OnLeaderKnown() override {
    if (security_.config().credentials) tokens_.Start();
    if (problem_log_) problem_log_->Wake();
    const LeadershipState& leadership_state = leadership_.leadership_state();
    election::LeaderAnnouncement announcement;
    if (leadership_state.leader) {
      ExitUnlessSameRegion(*leadership_state.leader);
      *announcement.mutable_leader() = *leadership_state.leader;
      auto leader = AddressOf(*leadership_state.leader);
      if (leader.ok()) proxy_.OnLeader(*leader);
      if (leadership_state.leader->id() == leadership_state.log_leader_id &&
          leadership_state.log_leader_epoch > 0) {
        announcement.set_generation(leadership_.Generation());
        announcement.set_epoch(leadership_state.log_leader_epoch);
      }
    }
    announcer_.Announce(announcement);
  }

  io::Environment& environment_;
  const MasterOptions options_;
  uint32_t ip_ = 0;
  io::WallTime start_time_;
  auth::Security security_;
  rights::AccountView accounts_{environment_, security_};
  TeamAccess teams_{accounts_};
  Keyring keyring_;
  Leadership leadership_;
  RegistryTokens tokens_;
  RegistryAccounts registry_accounts_{environment_, accounts_,
                                      leadership_.registrar(), tokens_};
  HostAuthority authority_;
  election::Announcer announcer_;
  LeaderProxy proxy_;
  files::Files files_;
  ClusterHosts own_hosts_{environment_, options_, security_.config(),
                          leadership_};
  std::unique_ptr<MasterComponents> components_;
  auth::PasswordChecks passwords_{environment_, security_.settings()};
  const http::Handler serve_ =
      passwords_.Before(std::bind_front(&Core::Serve, this));
  http::BodyDiscarder hook_bodies_{environment_.clock(),
                                   std::bind_front(&Core::Receive, this)};
  http::Server server_;
  TunnelAudit tunnel_audit_{environment_.clock(), security_.audit()};
  http::TunnelServer tunnels_{
      environment_.clock(), environment_.network(),
      [this,
       admit = passwords_.Before(std::bind_front(&Core::AdmitTunnel, this))](
          http::Request request, http::Responder responder) {
        registry_accounts_.Refresh();
        admit(std::move(request), std::move(responder));
      }};
  std::unique_ptr<wire::Port> port_;
  io::Timer recreate_timer_;
  std::optional<ProblemLog> problem_log_;
  std::list<ReplicaLogin> replica_logins_;
  std::optional<log_tool::HostArbiter> arbiter_;
};

std::vector<QueueSize> Master::Core::queues() const {
  const Cluster& cluster = this->cluster();
  size_t unread = 0, completed = 0, unreachable = 0, roles = 0;
  for (const auto& [id, framework] : cluster.frameworks()) {
    if (framework->connected()) {
      unread = std::max(unread, framework->subscriber->queued_bytes());
    }
    completed = std::max(completed, framework->completed_tasks.size());
    unreachable = std::max(unreachable, framework->unreachable_tasks.size());
    roles += std::max<size_t>(1, framework->roles().size());
  }
  double most_offers = 0;
  for (const auto& [id, agent] : cluster.agents()) {
    most_offers += agent->total.Scalar("cpus") / allocator::kMinOfferedCpus +
                   agent->total.Scalar("mem") / allocator::kMinOfferedMem;
  }
  const registry::Registrar& registrar = leadership_.registrar();
  return {
      {"unread events", unread, kMaxSubscriberQueueBytes, true},
      {"completed tasks", completed, options_.max_completed_tasks_per_framework,
       true},
      {"unreachable tasks", unreachable, kMaxUnreachableTasksPerFramework,
       true},
      {"completed frameworks", cluster.completed_frameworks().size(),
       options_.max_completed_frameworks, true},
      {"offers", cluster.offers().size(), static_cast<size_t>(most_offers)},
      {"offer filters", components_->offers.refusals(),
       allocator::kMaxFiltersPerAgent * roles * cluster.agents().size()},
      {"unregistered links", components_->agents.unregistered(),
       kMaxUnregisteredLinks},
      {"bytes of waiting registrations", components_->registrations.bytes(),
       RegistrationQueue::kMaxBytes},
      {"detectors", announcer_.listeners(), election::kMaxDetectors},
      {"HTTP connections", server_.connections(),
       http::ServerOptions{}.max_connections},
      {"tunnels", tunnels_.tunnels(), http::TunnelServer::kMaxTunnels},
      {"forwarded requests", proxy_.requests(), LeaderProxy::kMaxRequests},
      {"registry operations", registrar.queued(),
       registry::Registrar::kMaxQueued},
      {"bytes of registry operations", registrar.queued_bytes(),
       registry::Registrar::kMaxQueuedBytes},
      {"log appends", registrar.log().queued_appends(), log::kMaxQueuedAppends},
  };
}

Master::Master(io::Environment& environment, MasterOptions options)
    : core_(std::make_unique<Core>(environment, std::move(options))) {}
Master::~Master() = default;

absl::Status Master::Start() { return core_->Start(); }

Master::View Master::view() const { return core_->view(); }
bool Master::leads() const { return core_->leads(); }
uint64_t Master::epoch() const { return core_->epoch(); }
const std::string& Master::id() const { return core_->id(); }
std::map<std::string, double> Master::log_metrics() const {
  return core_->log().status().metrics;
}
const Cluster& Master::cluster() const { return core_->cluster(); }
const registry::RegistryState& Master::registry() const {
  return core_->registry();
}
std::vector<QueueSize> Master::queues() const { return core_->queues(); }

void Master::CheckInvariants() const { core_->CheckInvariants(); }

}  // namespace quorate::master
