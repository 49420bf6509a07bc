#include "sim/cluster/hosts/joined_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/hosts/joiner.h"
#include "core/protocol/client/hosts.h"
#include "io/status_macros.h"
#include "sim/cluster/hosts/model_tls.h"
#include "sim/cluster/hosts/recovering_host.h"

namespace quorate::sim {
namespace {

using hosts::Role;

constexpr io::Duration kCommandBound = std::chrono::minutes(15);
constexpr io::Duration kHealthBound = std::chrono::minutes(5);
constexpr char kLogins[] = R"({"credentials": [
  {"principal": "admin", "secret": "password"},
  {"principal": "guest", "secret": "password"},
  {"principal": "marathon", "secret": "password"}]})";
constexpr char kReplicaLogin[] =
    R"({"credentials": [{"principal": "replica", "secret": "password"}]})";
constexpr char kAcls[] = R"({"permissive": false,
  "get_maintenance_schedules": [{"principals": {"values": ["admin"]},
                                 "machines": {"type": "ANY"}}],
  "update_maintenance_schedules": [{"principals": {"values": ["admin"]},
                                    "machines": {"type": "ANY"}}],
  "get_endpoints": [{"principals": {"values": ["admin"]},
                     "paths": {"values": ["/metrics/snapshot"]}}],
  "manage_tokens": [{"principals": {"values": ["admin"]},
                     "token_principals": {"type": "ANY"}}],
  "manage_secrets": [{"principals": {"values": ["admin"]},
                      "scopes": {"type": "ANY"}}],
  "deactivate_agents": [{"principals": {"values": ["admin"]},
                         "agents": {"type": "ANY"}}],
  "drain_agents": [{"principals": {"values": ["admin"]},
                    "agents": {"type": "ANY"}}],
  "reactivate_agents": [{"principals": {"values": ["admin"]},
                         "agents": {"type": "ANY"}}],
  "mark_agents_gone": [{"principals": {"values": ["admin"]},
                        "agents": {"type": "ANY"}}]})";

}  // namespace

JoinedCluster::JoinedCluster(World& world)
    : world_(world),
      network_(world, {}),
      random_(world.NewRandom("host identities")),
      console_(world, network_, "console", "10.0.9.1") {
  JoinedHost& founder = NewHost();
  const auto files = hosts::FounderFiles(
      ModelPki(), {kAuthority, absl::StrCat(kAuthority, "-key")},
      *founder.identity,
      {{"users/credentials.json", kLogins},
       {"marathon/secret", "password\n"},
       {"master/replica_credential.json", kReplicaLogin},
       {"master/secrets.key", std::string(64, '1') + "\n"},
       {"master/acls.json", kAcls}},
      hosts::kDefaultLifetime, world.wall_now());
  members_ = {&founder};
  world.demand_recovery = [this] { Recover(); };
  Repeat("the founder writes its files",
         [&] { return founder.Install(files.value()); });
  if (world.failure()) return;
  founder.role = Role::kMaster;
  founder.first_masters = {{founder.ip(), hosts::kMasterPort}};
  founder.StartUnits();
  world.AfterEachEvent([this] { CheckRemovedAgents(); });
  AwaitHealthy();
}

JoinedCluster::~JoinedCluster() {
  world_.demand_recovery = nullptr;
  world_.EndScenario();
}

void JoinedCluster::Recover() {
  network_.ClearAllFaults();
  for (const auto& host : hosts_) host->StartUnits();
  const auto serves = [](JoinedHost* host) {
    return !host->role || host->registered();
  };
  if (!world_.RunUntil([&] { return std::ranges::all_of(members_, serves); },
                       kHealthBound)) {
    world_.FailStuck("the agents do not register after healing");
  }
}

absl::Status JoinedCluster::RunWithCorrectClocks(
    JoinedHost& host, const JoinedHost::Command& command) {
  absl::Status status = host.Run(command);
  while (absl::IsOutOfRange(status)) {
    ++clock_corrections_;
    for (const auto& each : hosts_) each->clock().Correct();
    status = host.Run(command);
  }
  return status;
}

std::vector<JoinedHost*> JoinedCluster::Masters() const {
  std::vector<JoinedHost*> masters = members_;
  std::erase_if(masters,
                [](JoinedHost* host) { return host->role != Role::kMaster; });
  return masters;
}

hosts::Identity JoinedCluster::NewIdentity(std::string name, std::string ip) {
  hosts::Identity identity =
      hosts::Identity::New(ModelPki(), *random_, std::move(name), std::move(ip))
          .value();
  // The model's keys are all alike, and envelopes need different ones.
  identity.private_key += identity.enrollment.password_hash;
  identity.enrollment.signing_request += identity.enrollment.password_hash;
  return identity;
}

JoinedHost& JoinedCluster::NewHost() {
  const size_t number = hosts_.size() + 1;
  JoinedHost& host = *hosts_.emplace_back(std::make_unique<JoinedHost>(
      world_, network_, absl::StrCat("host", number),
      absl::StrCat("10.0.2.", number)));
  host.identity = NewIdentity(host.name(), host.ip());
  host.StartUnits();
  return host;
}

JoinedHost& JoinedCluster::Copy(JoinedHost& host) {
  JoinedHost& copy = NewHost();
  copy.files().Replace(FileSystem::Copy(*host.files().root()));
  copy.identity = host.identity;
  return copy;
}

JoinedHost& JoinedCluster::Relocate(JoinedHost& host) {
  host.role.reset();
  host.LosePower();
  JoinedHost& copy = Copy(host);
  std::ranges::replace(members_, &host, &copy);
  return copy;
}

void JoinedCluster::Repeat(const std::string& what,
                           const std::function<absl::Status()>& attempt) {
  const io::Instant deadline = world_.now() + kCommandBound;
  while (!world_.failure()) {
    const absl::Status status = attempt();
    if (status.ok()) return;
    if (world_.now() > deadline)
      return world_.FailStuck(absl::StrCat(what, ": ", status.message()));
    world_.RunFor(std::chrono::seconds(1));
  }
}

http::Response JoinedCluster::Ask(http::Request request,
                                  const std::string& principal) {
  http::Response answer;
  const absl::Status status = console_.Run([&](Process& process,
                                               const JoinedHost::Done& done) {
    client::Channel::Options options{
        .authorization = crypto::BasicAuthorization({principal, "password"}),
        .follows_redirects = true};
    for (JoinedHost* master : Masters())
      options.origins.push_back({true, master->ip(), hosts::kMasterPort});
    std::string authorities = kAuthority;
    for (JoinedHost* master : Masters())
      absl::StrAppend(&authorities, "\n",
                      HostFile(*master, hosts::kAuthorityFile));
    const std::shared_ptr<io::Network> tls =
        NewModelTls(process, authorities, /*mutual=*/false);
    auto channel = MakeWith<client::Channel>(
        tls,
        client::TransportOver(process.clock(), *tls, std::chrono::seconds(5)),
        options);
    channel->Send(std::move(request), client::Channel::Retry::kThroughFailover,
                  [&answer, done](const client::Origin&, const auto& response) {
                    if (response.ok()) answer = *response;
                    done(response.status());
                  });
    return channel;
  });
  return status.ok() ? answer : http::Response::Text(503, status.message());
}

absl::StatusOr<std::string> JoinedCluster::AskBody(
    const http::Request& request) {
  const http::Response response = Ask(request);
  if (response.status == 200) return response.body;
  return absl::UnavailableError(response.body);
}

hosts::JoinToken JoinedCluster::NewToken(Role role) {
  hosts::JoinToken token{.role = role};
  Repeat("the operator makes a token", [&] {
    const auto created = client::DecodeText<client::JoinTokenInfo>(AskBody(
        {.method = "POST",
         .target = "/join-tokens",
         .body = absl::StrCat(R"({"role": ")", RoleName(role), "\"}")}));
    if (created.ok()) token = hosts::ParseJoinToken(created->token).value();
    return created.status();
  });
  return token;
}

absl::StatusOr<hosts::Files> JoinedCluster::TryJoin(
    JoinedHost& host, const hosts::JoinToken& token) {
  hosts::Files files;
  const absl::Status status = RunWithCorrectClocks(
      host, [&](Process& process, const JoinedHost::Done& done) {
        auto joiner = std::make_shared<hosts::Joiner>(
            process.clock(), ModelTrust(process), token);
        joiner->Join(*host.identity, [&files, done](const auto& joined) {
          if (joined.ok()) files = joined->files;
          done(joined.status());
        });
        return joiner;
      });
  if (!status.ok()) return status;
  for (const auto& [path, text] : files) {
    if (token.role == Role::kAgent &&
        (path.starts_with("master/") || path.starts_with("users/"))) {
      world_.Fail(absl::StrCat("an agent's token has obtained ", path));
    }
  }
  return files;
}

void JoinedCluster::Join(JoinedHost& host, const hosts::JoinToken& token) {
  std::erase_if(removed_,
                [&](const Removed& each) { return each.host == &host; });
  hosts::JoinToken current = token;
  Repeat(host.name() + " joins", [&] {
    const absl::StatusOr<hosts::Files> files = TryJoin(host, current);
    // A leader's wrong clock can make a token expire early.
    if (absl::StrContains(files.status().message(), "expired at")) {
      world_.Tolerate("a join token expired before it was used");
      current = NewToken(token.role);
    }
    return files.ok() ? host.Install(*files) : files.status();
  });
  if (world_.failure()) return;
  host.first_masters = current.masters;
  host.first_masters.push_back({host.ip(), hosts::kMasterPort});
  host.role = token.role;
  host.StartUnits();
  if (token.role == Role::kMaster) JoinLog(host);
  if (std::ranges::count(members_, &host) == 0) members_.push_back(&host);
}

JoinedHost& JoinedCluster::Add(Role role) {
  JoinedHost& host = NewHost();
  Join(host, NewToken(role));
  return host;
}

void JoinedCluster::JoinLog(JoinedHost& host) {
  std::vector<std::string> masters;
  for (JoinedHost* master : Masters()) masters.push_back(master->ip());
  Repeat("the log changes for " + host.name(),
         [&] { return JoinMastersLog(host, masters); });
}

// Returns OK once the host is removed. A repeated request changes nothing.
absl::Status JoinedCluster::RequestRemoval(const JoinedHost& host) {
  ASSIGN_OR_RETURN(const auto list, client::DecodeText<client::HostList>(
                                        AskBody({.target = "/hosts"})));
  const auto listed = std::ranges::find(
      list.hosts, host.identity->enrollment.name, &client::JoinedHost::name);
  const http::Response operations = Ask({.target = "/maintenance/drains"});
  if (listed != list.hosts.end()) {
    Ask({.method = "POST",
         .target = "/maintenance/drains",
         .body = absl::StrCat(R"({"leave": ")", listed->name, R"(", "dead": )",
                              listed->connected ? "false}" : "true}")});
  } else if (operations.status == 200 &&
             !absl::StrContains(operations.body, R"("running")")) {
    return absl::OkStatus();
  }
  return absl::UnavailableError(operations.body);
}

void JoinedCluster::Remove(JoinedHost& host, bool may_split) {
  Repeat(host.name() + " is removed", [&] { return RequestRemoval(host); });
  std::erase(members_, &host);
  if (may_split) return;
  removed_.push_back(
      {&host, world_.wall_now(), host.process(JoinedHost::kAgent)});
}

void JoinedCluster::Sleep(io::Duration time) {
  const auto suspend = [this] {
    for (const auto& host : hosts_) {
      if (host->up()) host->Suspend();
    }
  };
  suspend();
  // The end of an extra fault may wake a host, which must not run for months.
  const uint64_t again =
      world_.After(std::chrono::minutes(3), "hosts sleep on", suspend);
  world_.RunFor(time);
  world_.Cancel(again);
  for (const auto& host : hosts_) host->Wake();
}

void JoinedCluster::PowerOff(io::Duration time) {
  std::vector<JoinedHost*> running;
  for (const auto& host : hosts_) {
    if (host->has_power()) running.push_back(host.get());
  }
  for (JoinedHost* host : running) host->LosePower();
  world_.RunFor(time);
  for (JoinedHost* host : running) host->StartUnits();
}

std::string JoinedCluster::Unhealthy() {
  std::vector<io::Endpoint> masters;
  for (JoinedHost* master : Masters())
    masters.push_back({master->ip(), hosts::kMasterPort});
  std::sort(masters.begin(), masters.end());
  const auto list =
      client::DecodeText<client::HostList>(AskBody({.target = "/hosts"}));
  if (!list.ok()) return std::string(list.status().message());
  for (JoinedHost* host : members_) {
    const auto known =
        std::ranges::find(list->hosts, host->identity->enrollment.name,
                          &client::JoinedHost::name);
    if (known == list->hosts.end())
      return "the masters have forgotten " + host->name();
    if (known->ip != host->ip())
      return "the masters have a former address of " + known->name;
    if (host->CertificateRemaining() < hosts::kDefaultLifetime / 3)
      return host->name() + " has not renewed its certificate";
    if (HostFile(*host, hosts::kMastersFile) !=
        hosts::EndpointsText(masters) + "\n") {
      return host->name() + " has an outdated list";
    }
    if (!known->connected || !host->registered())
      return host->name() + " has no registered agent";
  }
  return "";
}

void JoinedCluster::AwaitHealthy() {
  const io::Instant deadline = world_.now() + kHealthBound;
  while (!world_.failure()) {
    const std::string problem = Unhealthy();
    if (problem.empty()) return CheckRemovedCertificates();
    if (world_.now() > deadline) return world_.FailStuck(problem);
    world_.RunFor(std::chrono::seconds(1));
  }
}

// A master's host has the authority's key, so nothing can keep it from signing.
void JoinedCluster::CheckRemovedCertificates() {
  for (const auto& [host, time, agent] : removed_) {
    const io::WallTime issued = world_.wall_now() +
                                host->CertificateRemaining() -
                                hosts::kDefaultLifetime;
    // The margin is for the leader's clock.
    if (host->role == Role::kAgent && issued > time + std::chrono::days(7)) {
      world_.Fail(host->name() +
                  " has renewed its certificate after its removal");
    }
  }
}

// An agent from before the removal may not have heard of it yet.
void JoinedCluster::CheckRemovedAgents() {
  for (const Removed& each : removed_) {
    if (each.host->registered() &&
        each.host->process(JoinedHost::kAgent) != each.agent) {
      world_.Fail(each.host->name() + " has registered after its removal");
    }
  }
}

}  // namespace quorate::sim
