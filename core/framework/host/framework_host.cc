#include "core/framework/host/framework_host.h"

#include <glog/logging.h>

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/build/git_sha.h"
#include "core/base/build/release.h"
#include "core/base/json/writer.h"
#include "core/base/version.h"
#include "core/base/web/site.h"
#include "core/coordination/store/backup_file.h"
#include "core/coordination/store/candidate.h"
#include "core/framework/host/dispatcher.h"
#include "core/framework/host/isolation_watch.h"
#include "core/framework/host/read_only_view.h"
#include "core/framework/host/replica_report.h"
#include "core/framework/host/request_audit.h"
#include "core/framework/host/session_relay.h"
#include "core/framework/host/task_proxy.h"
#include "core/log/log_node.h"
#include "core/protocol/link/port.h"
#include "core/protocol/monitoring/certificate_expiry.h"
#include "core/protocol/witness/changes.h"
#include "core/scheduler/witness_link.h"
#include "core/security/auth/credentials.h"
#include "core/security/auth/password_checks.h"
#include "core/security/auth/perimeter/leader_hosts.h"
#include "core/security/auth/request_shares.h"
#include "core/security/auth/security.h"
#include "core/security/auth/stream_registry.h"
#include "core/security/auth/tokens/token_subscriber.h"
#include "core/security/rights/accounts/account_view.h"
#include "core/security/rights/rules.h"
#include "io/status_macros.h"
#include "io/transport/transport.h"

namespace quorate::framework_host {

// What the responses of one term share.
struct TermResponses {
  std::string leader_header;  // "X-Marathon-Leader"
  std::string leader_url;
  std::optional<http::Response> after_end;  // Set when the term ends.
  // Returns the answer to a change that waits, if the store cannot write. Call
  // it only during the term.
  std::function<std::optional<http::Response>()> while_stuck;
};

namespace {

constexpr io::Duration kLeaderlessWarningInterval = std::chrono::seconds(15);
constexpr io::Duration kStuckCheckInterval = std::chrono::seconds(5);
// A leader without a standby has no decision to take about its isolation.
constexpr io::Duration kLoneTermCheckInterval = std::chrono::seconds(15);

// Names the leader in each response, and replaces the 500 of a responder that
// is destroyed with its term.
class LeaderSink final : public http::Responder::Sink {
 public:
  LeaderSink(http::Responder responder,
             std::shared_ptr<const TermResponses> term)
      : responder_(std::move(responder)), term_(std::move(term)) {}

  void HoldUntilAnswered(std::shared_ptr<void> held) {
    held_ = std::move(held);
  }

  // Keeps a change from waiting for a store that cannot write. Its response
  // must not be a stream.
  void AnswerIfStuck(io::Clock& clock) {
    stuck_check_ = clock.RunAfter(kStuckCheckInterval, [this, &clock] {
      if (term_->after_end) return;
      std::optional<http::Response> answer = term_->while_stuck();
      answer ? Send(*std::move(answer)) : AnswerIfStuck(clock);
    });
  }

  void Send(http::Response response) override {
    if (std::exchange(answered_, true)) return;
    if (term_->after_end) return responder_.Send(*term_->after_end);
    response.headers.Set(term_->leader_header, term_->leader_url);
    responder_.Send(std::move(response));
  }

  std::unique_ptr<http::Stream> StartStream(
      int status, http::Headers headers,
      std::optional<uint64_t> length) override {
    stuck_check_.Cancel();
    headers.Set(term_->leader_header, term_->leader_url);
    return responder_.StartStream(status, std::move(headers), length);
  }

 private:
  http::Responder responder_;
  const std::shared_ptr<const TermResponses> term_;
  bool answered_ = false;
  io::Timer stuck_check_;
  std::shared_ptr<void> held_;
};

http::ServerOptions RequiringHost(http::ServerOptions options) {
  options.requires_host = true;
  return options;
}

store::StoreOptions StoreOf(const FrameworkHostOptions& options) {
  store::StoreOptions store = options.store;
  if (const auto& masters = options.master.zookeeper)
    store.masters_path = masters->path;
  return store;
}

std::string RouteKey(absl::string_view method, absl::string_view path) {
  return absl::StrCat(method == "HEAD" ? "GET" : method, " ",
                      absl::StripSuffix(path, "/"));
}

}  // namespace

class FrameworkHost::Core final : private store::Candidate::Listener,
                                  private Dispatcher::Delegate {
 public:
  Core(io::Environment& environment, FrameworkHostOptions options)
      : environment_(environment),
        options_(std::move(options)),
        address_(absl::StrCat(options_.hostname, ":", options_.advertise.port)),
        security_(environment, options_.security, options_.hostname),
        server_(environment.clock(), RequiringHost(options_.http),
                passwords_.Before(std::bind_front(&Core::Route, this))),
        candidate_(environment, StoreOf(options_), options_.name,
                   {address_, options_.advertise}, this),
        dispatcher_(environment,
                    {.via_header = ViaHeader(),
                     .address = address_,
                     .leader_wait = options_.leader_wait,
                     .proxy_timeout = options_.proxy_timeout},
                    this) {}

  absl::Status Start(FrameworkHost& host,
                     const FrameworkFactory& new_framework) {
    if (options_.rights) {
      accounts_.AddRights(*options_.rights,
                          std::bind_front(&Core::SetRules, this));
    }
    RETURN_IF_ERROR(security_.Start());
    accounts_.Start(options_.store.work_dir);
    AddLocalRoute(
        "GET", kRightsPath,
        [this](const http::Request& request, http::Responder responder) {
          responder.Send(http::Response::Json(CallerOf(request).ToJson()));
        },
        rights::kAnyone);
    AddLocalRoute("GET", "/quorate/version",
                  std::bind_front(&Core::ServeVersion, this), rights::kAnyone);
    if (candidate_.log() != nullptr) ConnectLog(*candidate_.log());
    ASSIGN_OR_RETURN(framework_, new_framework(environment_, host));
    server_.CheckHeads(std::bind_front(&Core::CheckHead, this));
    auto port = wire::OpenPort(
        environment_.clock(), environment_.network(), options_.bind,
        perimeter_.Guard(
            {.on_http =
                 [this](auto connection, const std::string& first_bytes) {
                   server_.Adopt(std::move(connection), first_bytes);
                 },
             .on_link =
                 [this](auto link) {
                   candidate_.log()->Accept(std::move(link));
                 },
             .handshake = [this](const auto& peer) { return Handshake(peer); },
             .on_shortage = [this] { server_.ShedIdle(); },
             .on_refused = std::bind_front(&auth::AuditLog::WriteRefusedLink,
                                           &security_.audit())}));
    if (!port.ok()) {
      return absl::Status(
          port.status().code(),
          absl::StrCat(port.status().message(),
                       "; choose another --http_address or --http_port"));
    }
    port_ = *std::move(port);
    LOG(INFO) << options_.name << " at " << address_ << " keeps its state in "
              << store::DescribeLocation(options_.store);
    candidate_.Start();
    if (const election::MasterLocation& master = options_.master;
        security_.config().credentials &&
        (master.zookeeper || !master.masters.empty() ||
         !master.names.empty())) {
      FollowMasters();
    }
    WarnWhileLeaderless();
    return absl::OkStatus();
  }

  void ConnectLog(log::LogNode& log) {
    if (options_.security != nullptr) {
      log.SetAuthenticator(security_.links());
      log.WatchMembers(
          std::bind_front(&auth::AuditLog::WriteMembers, &security_.audit()));
    }
    log.WatchChanges([this](const witness::Change& change) {
      witness::Changes latest;
      *latest.add_changes() = change;
      witnesses_.latest = latest.SerializeAsString();
      if (witnesses_.publish) witnesses_.publish();
    });
    witnesses_.check = [&log](const std::string& seen) {
      return log.CheckWitness(witness::Parse(seen));
    };
  }

  scheduler::WitnessLink* witnesses() {
    return candidate_.log() == nullptr ? nullptr : &witnesses_;
  }

  // Ends the term while the host, which the framework refers to, is whole.
  void Stop() {
    if (leader_ != nullptr) EndTerm();
    local_routes_.clear();
    framework_.reset();
  }

  void AddLocalRoute(absl::string_view method, absl::string_view path,
                     http::Handler handler, rights::Need need) {
    local_routes_.insert_or_assign(RouteKey(method, path),
                                   LocalRoute{std::move(handler), need});
  }

  rights::Caller CallerOf(const http::Request& request) const {
    return rights::Caller(rules_, request.principal);
  }

  std::optional<rights::Caller> CallerNamed(
      const std::optional<std::string>& principal) {
    if (principal && security_.settings().credentials().Has(*principal))
      return rights::Caller(rules_, principal);
    if (security_.config().http_readwrite) return std::nullopt;
    return rights::Caller(rules_, std::nullopt);
  }

  void AddReportRoute(std::string prefix) {
    report_prefixes_.push_back(std::move(prefix));
  }

  void Abdicate(absl::string_view reason) {
    if (!term_) return;
    abdication_ = environment_.clock().RunAfter(
        io::Duration::zero(),
        [this, reason = std::string(reason)] { Resign(reason); });
  }

  const FrameworkHostOptions& options() const { return options_; }
  const std::string& address() const { return address_; }
  const auth::Security& security() const { return security_; }
  Framework* framework() const { return framework_.get(); }
  std::string DescribeReplicas() {
    return ReplicasJson(address_, candidate_.log(), candidate_.problem());
  }
  Leader* leader() const { return leader_.get(); }
  const Term* term() const { return term_ ? &*term_ : nullptr; }

  std::optional<std::string> leader_address() const {
    if (term_) return address_;
    const std::optional<store::Instance> other = other_leader();
    if (!other) return std::nullopt;
    return other->name;
  }

  std::map<std::string, double> metrics() const {
    std::map<std::string, double> metrics = candidate_.metrics();
    metrics["shell/elected"] = leads() ? 1 : 0;
    metrics["shell/terms"] = static_cast<double>(terms_);
    metrics["shell/proxied"] = static_cast<double>(dispatcher_.proxied());
    metrics["shell/proxy_failures"] = static_cast<double>(dispatcher_.failed());
    if (const auto end = monitoring::ExpiryGaugeValue(environment_.network())) {
      metrics[monitoring::kExpiryGauge] = *end;
    }
    return metrics;
  }

 private:
  struct LocalRoute {
    http::Handler handler;
    rights::Need need;
  };

  // The masters keep the tokens, the sessions, the users and the teams.
  void FollowMasters() {
    tokens_.emplace(environment_, security_, options_.master);
    tokens_->OnAccounts(std::bind_front(&rights::AccountView::Set, &accounts_));
    for (const char* method : {"POST", "DELETE"}) {
      AddLocalRoute(
          method, auth::kSessionPath,
          [this](const http::Request& request, http::Responder responder) {
            sessions_.Forward(tokens_->leader(), request, std::move(responder));
          },
          rights::kAnyone);
    }
  }

  std::string ViaHeader() const {
    return absl::StrCat("X-", options_.name, "-Via");
  }

  void ServeVersion(const http::Request& request, http::Responder responder) {
    // An instance that lacks this route proxies it, and must not appear to have
    // the leader's version.
    if (request.headers.Has(ViaHeader())) {
      return responder.Send(
          Error(404, "This instance does not report its version."));
    }
    std::string text;
    json::JsonWriter out(&text);
    out.StartObject().Key("version").String(kVersion);
    out.Key("quorate_version").String(kRelease);
    if (const std::string sha = GitSha(); !sha.empty()) {
      out.Key("git_sha").String(sha);
    }
    out.EndObject();
    responder.Send(http::Response::Json(text));
  }

  void SetRules(std::shared_ptr<const rights::Rules> rules) {
    if (rules_ != nullptr) {
      for (const auto& warning : rules->Warnings()) LOG(WARNING) << warning;
    }
    rules_ = std::move(rules);
    streams_.CutRevoked();
  }

  absl::StatusOr<wire::Handshake> Handshake(const wire::Handshake& peer) const {
    if (peer.purpose == wire::Purpose::kLog && candidate_.log() != nullptr) {
      return candidate_.log()->MyHandshake();
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "this is the port of ", options_.name, ", with its state in ",
        store::DescribeLocation(options_.store)));
  }

  bool IsAboutReporter(const http::Request& request) const {
    return std::ranges::any_of(report_prefixes_, [&](const auto& prefix) {
      return request.path.starts_with(prefix);
    });
  }
  bool IsReport(const http::Request& request) const {
    return request.method == "PUT" && IsAboutReporter(request);
  }

  // A copy that nobody uses still gets the reports of its own programs.
  bool IsFromUser(const http::Request& change) const {
    return !IsAboutReporter(change) && !change.path.ends_with("::report") &&
           !absl::StrContains(change.target, "dryRun=true");
  }

  // Rights are checked by the instance that answers. GET routes change nothing.
  auth::Refusal Admit(http::Request& request, http::Responder& responder) {
    const bool reads = request.method == "GET" || request.method == "HEAD";
    auth::Realm realm =
        reads ? auth::Realm::kReadOnly : auth::Realm::kReadWrite;
    if (reads && request.path == kBackupPath) realm = auth::Realm::kBackup;
    if (reads && request.path == "/ping") realm = auth::Realm::kPublic;
    // The login page must load without a login.
    if (reads && web::IsSitePath(request.path) &&
        local_routes_.contains(RouteKey("GET", request.path)))
      realm = auth::Realm::kPublic;
    auth::HttpGuard& guard = security_.guard();
    if (auto refusal = guard.Authenticate(realm, request)) return refusal;
    if (realm == auth::Realm::kReadOnly) guard.WatchStream(request, responder);
    if (!reads) {
      if (auto refusal = guard.CheckSite(request)) return refusal;
    }
    const bool backup = reads && request.path == kBackupPath;
    const bool changes = !reads && !IsReport(request);
    if (backup || changes || rules_ != nullptr) {
      AuditRequest(security_.shared_audit(),
                   backup || changes ? Audit::kAlways : Audit::kIfRefused,
                   backup ? "BACKUP" : request.method, request, responder);
    }
    if (realm == auth::Realm::kPublic) return std::nullopt;
    return requests_.Admit(CallerOf(request).party(), request, responder);
  }

  // The guard's refusal, in the framework's own format.
  http::Response Reworded(const http::Response& refusal) const {
    http::Response response = Error(refusal.status, refusal.body);
    if (const auto challenge = refusal.headers.Get("WWW-Authenticate")) {
      response.headers.Set("WWW-Authenticate", *challenge);
    }
    return response;
  }

  // Authenticates a request before its body.
  auth::Refusal CheckHead(http::Request head) {
    if (auto answer = passwords_.CheckHead(head)) return answer;
    const auth::Refusal refusal =
        security_.guard().Authenticate(auth::Realm::kCalls, head);
    return refusal ? auth::Refusal(Reworded(*refusal)) : std::nullopt;
  }

  void Route(http::Request request, http::Responder responder) {
    if (const auth::Refusal refusal = Admit(request, responder)) {
      return responder.Send(Reworded(*refusal));
    }
    const auto local =
        local_routes_.find(RouteKey(request.method, request.path));
    if (local == local_routes_.end()) {
      return dispatcher_.Dispatch(std::move(request), std::move(responder));
    }
    if (!Allows(request, local->second.need, responder)) return;
    local->second.handler(std::move(request), std::move(responder));
  }

  // Answers the request unless it returns true.
  bool Allows(const http::Request& request, rights::Need need,
              http::Responder& responder) {
    const absl::Status allowed = CallerOf(request).Check(need);
    if (!allowed.ok()) responder.Send(Error(403, allowed.message()));
    return allowed.ok();
  }

  // A replica's principal may also be the name of a user.
  bool IsFromReplica(const http::Request& request) {
    const auto credential = crypto::ParseBasicAuthorization(
        request.headers.Get("Authorization").value_or(""));
    return credential &&
           security_.settings().replicas().AcceptsQuickly(*credential);
  }

  // ---- Dispatcher::Delegate ----

  bool leads() const override { return leader_ != nullptr; }
  std::optional<store::Instance> other_leader() const override {
    return candidate_.other_leader();
  }
  std::string election_problem() const override { return candidate_.problem(); }
  bool awaits_operator() const override {
    return candidate_.log() != nullptr &&
           candidate_.log()->status().need ==
               log::LogStatus::Need::kMissingChanges;
  }
  http::Response Error(int status, absl::string_view message) const override {
    return framework_->Error(status, message);
  }

  void ServeAsLeader(http::Request request, http::Responder client) override {
    const bool reads = request.method == "GET" || request.method == "HEAD";
    Leader* const view = reads || IsReport(request) ? View() : nullptr;
    auto sink = std::make_unique<LeaderSink>(
        std::move(client), view != nullptr ? view_responses_ : responses_);
    if (!reads) sink->AnswerIfStuck(environment_.clock());
    if (!reads && candidate_.log() != nullptr && IsFromUser(request))
      sink->HoldUntilAnswered(candidate_.log()->BeginUserRequest(
          absl::StrCat(request.method, " ", request.path)));
    http::Responder responder(std::move(sink));
    if (reads && request.path == kBackupPath) {
      if (IsFromReplica(request) ||
          Allows(request, rights::kAdministerAll, responder)) {
        ServeBackup(std::move(responder));
      }
      return;
    }
    if (!Allows(request, rights::kMonitorSome, responder)) return;
    if (reads && request.path == kReplicasPath) {
      return responder.Send(http::Response::Json(DescribeReplicas()));
    }
    if (reads && absl::StartsWith(request.path, TaskProxy::kPrefix)) {
      return ServeTask(request, std::move(responder));
    }
    // The room that is left in the journal is for requests that free space.
    const bool may_free_space = request.method == "DELETE" ||
                                request.path.ends_with("/delete") ||
                                request.path.ends_with("::stop");
    // A read waits for all earlier changes.
    if (view == nullptr &&
        (!reads || term_->store.pending_bytes() > 0 || view_)) {
      const std::string obstacle = Obstacle(reads || may_free_space);
      if (!obstacle.empty()) return responder.Send(Error(503, obstacle));
    }
    if (reads && rules_ != nullptr) {
      streams_.Watch(responder,
                     [this, rules = rules_] { return rules == rules_; });
    }
    if (!reads && term_->store.pending_bytes() > options_.max_pending_bytes) {
      return responder.Send(
          Error(503,
                "The store is not keeping up with earlier changes, so this one "
                "was refused. Try again later."));
    }
    (view != nullptr ? *view : *leader_)
        .Serve(std::move(request), std::move(responder));
  }

  // Says why the store takes no changes, or returns "".
  std::string Obstacle(bool may_use_last_room) const {
    const std::string refusal = candidate_.write_refusal();
    return refusal.empty()
               ? WriteObstacle(address_, candidate_.log(), may_use_last_room)
               : refusal + ".";
  }

  // Returns what answers reads in place of the leader, if anything does.
  Leader* View() {
    if (!view_ && !candidate_.write_refusal().empty()) {
      view_.emplace(environment_, *framework_, term_->store.state());
      view_responses_ = std::make_shared<TermResponses>(*responses_);
    }
    return view_ ? view_->leader() : nullptr;
  }

  void EndView() {
    if (!view_) return;
    view_responses_->after_end =
        Error(503, "The state of the store has changed. Try again.");
    view_.reset();
  }

  // The barrier keeps a deposed leader from handing out a stale state. A
  // refused write would hold it up, but is itself repeated and checked every
  // second.
  void ServeBackup(http::Responder responder) {
    const auto shared = std::make_shared<http::Responder>(std::move(responder));
    const auto send = [this, shared] {
      shared->Send(http::Response::Ok(
          store::EncodeBackup(options_.name, term_->store.state()),
          "application/octet-stream"));
    };
    view_ ? send() : term_->store.Commit({}, send);
  }

  void ServeTask(const http::Request& request, http::Responder responder) {
    if (const auth::Refusal refusal =
            task_reads_.Admit(CallerOf(request).party(), request, responder)) {
      return responder.Send(Reworded(*refusal));
    }
    if (!tasks_) {
      tasks_.emplace(environment_, options_.master, *framework_,
                     [this] { return security_.Authorization(); });
    }
    tasks_->Serve(*leader_, CallerOf(request), request, std::move(responder));
  }

  // ---- Terms ----

  void OnElected(uint64_t epoch, store::Store& store) override {
    LOG(INFO) << "elected as the leader in epoch " << epoch << " with "
              << store.state().size() << " stored keys";
    ++terms_;
    term_.emplace(Term{epoch, store});
    responses_ = std::make_shared<TermResponses>(TermResponses{
        .leader_header = absl::StrCat("X-", options_.name, "-Leader"),
        .leader_url =
            absl::StrCat(io::UrlPrefix(environment_.network()), address_),
        .after_end = std::nullopt,
        .while_stuck = [this] { return AnswerWhileStuck(); }});
    auto leader = framework_->Lead(*term_);
    if (!leader.ok()) {
      return environment_.Exit(
          io::kExitFailure,
          absl::StrCat("cannot recover the state in ",
                       store::DescribeLocation(options_.store), ": ",
                       leader.status().message()));
    }
    leader_ = *std::move(leader);
    isolation_.OnElected(environment_.clock().Now() - handed_over_at_);
    CheckTerm();
    OnLeaderChanged();
  }

  std::optional<http::Response> AnswerWhileStuck() {
    const std::string obstacle = Obstacle(/*may_use_last_room=*/true);
    if (obstacle.empty()) return std::nullopt;
    return Error(503, obstacle + " The request may still take effect then.");
  }

  void CheckTerm() {
    const std::string isolation = leader_->Isolation();
    const bool rests = isolation.empty() && !candidate_.HasStandby();
    term_check_ = environment_.clock().RunAfter(
        rests ? kLoneTermCheckInterval : IsolationWatch::kTick,
        [this] { CheckTerm(); });
    // No successor could begin its term while the store refuses writes.
    if (isolation_.OnTick(isolation) && candidate_.HasStandby() &&
        candidate_.write_refusal().empty()) {
      isolation_.OnHandover();
      handed_over_at_ = environment_.clock().Now();
      Abdicate(isolation);
    }
  }

  void OnDeposed(const absl::Status& reason) override {
    LOG(WARNING) << "lost leadership: " << reason.message();
    EndTerm();
    WarnWhileLeaderless();
  }

  void OnLeaderChanged() override {
    if (candidate_.write_refusal().empty()) EndView();
    dispatcher_.OnLeaderChanged();
    WarnWhileLeaderless();
  }

  void Resign(absl::string_view reason) {
    LOG(INFO) << "giving up leadership: " << reason;
    EndTerm();
    candidate_.Resign();
    WarnWhileLeaderless();
  }

  void EndTerm() {
    responses_->after_end =
        Error(503,
              "This instance lost leadership. The request may or may not have "
              "taken effect; check, and try again.");
    EndView();
    tasks_.reset();
    leader_.reset();
    term_.reset();
    abdication_.Cancel();
    term_check_.Cancel();
  }

  void WarnWhileLeaderless() {
    leaderless_ =
        environment_.clock().RunAfter(kLeaderlessWarningInterval, [this] {
          if (leader_address()) return;
          const std::string problem = candidate_.problem();
          LOG(WARNING) << "no leader is known" << (problem.empty() ? "" : ": ")
                       << problem;
          WarnWhileLeaderless();
        });
  }

  io::Environment& environment_;
  const FrameworkHostOptions options_;
  const std::string address_;

  std::shared_ptr<const rights::Rules> rules_;  // Null without the file.
  auth::StreamRegistry streams_;
  auth::RequestShares requests_{"open requests", Dispatcher::kMaxRequests};
  auth::RequestShares task_reads_{"reads of logs and usage",
                                  TaskProxy::kMaxRequests};
  auth::Security security_;
  rights::AccountView accounts_{environment_, security_};
  std::optional<auth::TokenSubscriber> tokens_;
  auth::PasswordChecks passwords_{environment_, security_.settings()};
  http::Server server_;
  SessionRelay sessions_{environment_};
  scheduler::WitnessLink witnesses_;
  store::Candidate candidate_;
  Dispatcher dispatcher_;
  auth::LeaderHosts own_hosts_{environment_, security_, options_.master};
  auth::Perimeter perimeter_{
      environment_, security_.config(), auth::Server::kFramework,
      auth::ConfiguredHosts(options_.master, options_.store.peers,
                            options_.store.named_peers),
      &own_hosts_};
  std::unique_ptr<wire::Port> port_;
  std::unique_ptr<Framework> framework_;
  std::map<std::string, LocalRoute> local_routes_;
  std::vector<std::string> report_prefixes_;

  uint64_t terms_ = 0;
  std::optional<Term> term_;
  std::shared_ptr<TermResponses> responses_;
  std::unique_ptr<Leader> leader_;
  std::shared_ptr<TermResponses> view_responses_;
  std::optional<ReadOnlyView> view_;
  std::optional<TaskProxy> tasks_;  // Created on first use in each term.
  IsolationWatch isolation_;
  io::Instant handed_over_at_;
  io::Timer term_check_;
  io::Timer abdication_;
  io::Timer leaderless_;
};

FrameworkHost::FrameworkHost(io::Environment& environment,
                             FrameworkHostOptions options)
    : core_(std::make_unique<Core>(environment, std::move(options))) {}

FrameworkHost::~FrameworkHost() { core_->Stop(); }

absl::Status FrameworkHost::Start(const FrameworkFactory& new_framework) {
  return core_->Start(*this, new_framework);
}

void FrameworkHost::AddLocalRoute(absl::string_view method,
                                  absl::string_view path, http::Handler handler,
                                  rights::Need need) {
  core_->AddLocalRoute(method, path, std::move(handler), need);
}

rights::Caller FrameworkHost::CallerOf(const http::Request& request) const {
  return core_->CallerOf(request);
}

std::optional<rights::Caller> FrameworkHost::CallerNamed(
    const std::optional<std::string>& principal) const {
  return core_->CallerNamed(principal);
}

void FrameworkHost::AddReportRoute(std::string prefix) {
  core_->AddReportRoute(std::move(prefix));
}

void FrameworkHost::Abdicate(absl::string_view reason) {
  core_->Abdicate(reason);
}
const FrameworkHostOptions& FrameworkHost::options() const {
  return core_->options();
}
const std::string& FrameworkHost::address() const { return core_->address(); }
Framework* FrameworkHost::framework() const { return core_->framework(); }
Leader* FrameworkHost::leader() const { return core_->leader(); }
std::string FrameworkHost::DescribeReplicas() const {
  return core_->DescribeReplicas();
}
const Term* FrameworkHost::term() const { return core_->term(); }

std::optional<std::string> FrameworkHost::leader_address() const {
  return core_->leader_address();
}

std::function<std::string()> FrameworkHost::MasterAuthorization() const {
  return [core = core_.get()] { return core->security().Authorization(); };
}

scheduler::WitnessLink* FrameworkHost::witnesses() const {
  return core_->witnesses();
}

std::map<std::string, double> FrameworkHost::metrics() const {
  return core_->metrics();
}

}  // namespace quorate::framework_host
