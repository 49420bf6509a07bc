#include "sim/user/hosts/joined_cluster.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/crypto/secret.h"
#include "core/hosts/calls.h"
#include "core/hosts/joiner.h"
#include "core/protocol/client/hosts.h"
#include "core/security/auth/settings.h"
#include "io/status_macros.h"
#include "sim/user/shell/model_tls.h"

namespace quorate::sim {
namespace {

using hosts::Role;

constexpr io::Duration kCommandBound = std::chrono::minutes(15);
constexpr io::Duration kHealthBound = std::chrono::minutes(5);
constexpr char kLoginsFile[] = "users/credentials.json";

Interruption DrawInterruption(io::Random& random) {
  Interruption end;
  if (random.Below(3) == 0) return end;
  end.cuts_power = random.Below(3) > 0;
  // The commands take between some tens and two thousand calls.
  if (random.Below(4) > 0) {
    end.at_disk_call = 1 + random.Below(uint64_t{64} << random.Below(6));
  } else {
    end.after = random.Between(io::Duration(), std::chrono::seconds(5));
  }
  return end;
}

// The first key or log that the wrong users could read, or its program could
// not.
std::string FirstMisownedPath(JoinedHost& host) {
  const auto group_of = [](const FileSystem::Node& node) {
    return node.user_and_group ? node.user_and_group->second : "root";
  };
  const auto keys = *host.files().Find(hosts::kDefaultDirectory, true);
  for (const auto& [name, node] : keys->children) {
    if (node->type != io::FileInfo::Type::kDirectory) continue;
    const std::string group =
        name == "master"                                    ? "mesos"
        : name == "users"                                   ? "mesos-logins"
        : name == "chronos" || name.starts_with("marathon") ? name
                                                            : "root";
    if (group_of(*node) != group ||
        node->mode != (group == "root" ? 0700 : 02750))
      return name;
  }
  if (!host.files().Find("/root/cluster.backup", true).ok()) return "";
  for (const std::string name : {"mesos-master", "marathon", "chronos"}) {
    const std::string log = "/var/lib/" + name + "/replicated_log";
    const auto node = host.files().Find(log, true);
    if (!node.ok() || !name.starts_with(group_of(**node))) return log;
  }
  return "";
}

// The first file at or below `node`, or "".
std::string FirstFile(const FileSystem::Node& node, const std::string& path) {
  if (node.type != io::FileInfo::Type::kDirectory)
    return path.ends_with("/.keep") ? "" : path;
  for (const auto& [name, child] : node.children) {
    // `mesos leave` sets data and keys aside under such names.
    if (absl::StrContains(name, "left-")) continue;
    if (std::string file = FirstFile(*child, absl::StrCat(path, "/", name));
        !file.empty())
      return file;
  }
  return "";
}

}  // namespace

JoinedCluster::JoinedCluster(World& world, bool interrupts)
    : world_(world),
      network_(world, {}),
      random_(world.NewRandom("operator")),
      interrupts_(interrupts),
      console_(world, network_, "console", "10.0.9.1") {
  JoinedHost& founder = NewHost();
  members_ = {&founder};
  world.demand_recovery = [this] { Recover(); };
  Finish(founder, "init --cluster-network=none");
  if (world.failure()) return;
  Admit(founder, Role::kMaster);
  AddLogin("guest");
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
    return !host->role || host->registered() || host->knows_its_removal();
  };
  if (!world_.RunUntil([&] { return std::ranges::all_of(members_, serves); },
                       kHealthBound)) {
    world_.FailStuck("the agents do not register after healing");
  }
}

void JoinedCluster::CorrectClocks() {
  ++clock_corrections_;
  for (const auto& each : hosts_) each->clock().Correct();
}

CommandExit JoinedCluster::Attempt(JoinedHost& host, const std::string& line) {
  if (!host.up()) return {absl::UnavailableError(host.name() + " is down")};
  const Interruption end =
      interrupts_ ? DrawInterruption(*random_) : Interruption();
  CommandExit exit = host.Mesos(line, end);
  if (exit.status.ok() && end.cuts_power) host.LosePower();
  if (end.cuts_power) host.StartUnits();
  if (absl::StrContains(exit.output, "this host's clock is")) CorrectClocks();
  return exit;
}

std::string JoinedCluster::Finish(JoinedHost& host, const std::string& line,
                                  const std::string& is_done) {
  CommandExit exit;
  bool may_be_done = false;
  Repeat(absl::StrCat("mesos ", line, " on ", host.name()), [&] {
    exit = Attempt(host, line);
    if (may_be_done && absl::StrContains(exit.output, is_done))
      return absl::OkStatus();
    may_be_done = !is_done.empty();
    return exit.status;
  });
  return exit.output;
}

void JoinedCluster::Admit(JoinedHost& host, Role role) {
  if (world_.failure()) return;
  const auto identity =
      client::DecodeText<hosts::Identity>(HostFile(host, hosts::kIdentityFile));
  if (!identity.ok())
    return world_.Fail(host.name() + " has lost its identity");
  if (const std::string path = FirstMisownedPath(host); !path.empty())
    world_.Fail(absl::StrCat("on ", host.name(), ", ", path,
                             " has the wrong owner or mode"));
  host.identity = *identity;
  host.role = role;
  if (std::ranges::count(members_, &host) == 0) members_.push_back(&host);
}

void JoinedCluster::AddLogin(const std::string& name) {
  JoinedHost& host = *members_.front();
  std::string logins = HostFile(host, kLoginsFile);
  logins.insert(logins.find('[') + 1,
                R"({"principal": ")" + name + R"(", "secret": "password"},)");
  Repeat("a login is added",
         [&] { return host.Install({{kLoginsFile, logins}}); });
  Repeat("the shared files have the login", [&] {
    const auto shared =
        hosts::SharedFiles::Parse(HostFile(host, hosts::kSharedFile));
    return shared.ok() && shared->files.at(kLoginsFile) == logins
               ? absl::OkStatus()
               : absl::UnavailableError("they do not");
  });
  world_.RunFor(2 * auth::kReloadInterval);
}

// The leader's host is the first to have a new password.
std::string JoinedCluster::AdminLogin() const {
  std::string secret;
  for (JoinedHost* host : Masters()) {
    if (!secret.empty() &&
        (host->master() == nullptr || !host->master()->leads()))
      continue;
    secret = std::string(json::Parse(HostFile(*host, "admin/credential.json"))
                             .value_or(json::Value())["secret"]
                             .AsString());
  }
  return crypto::BasicAuthorization({"admin", secret});
}

absl::Status JoinedCluster::RunWithCorrectClocks(
    JoinedHost& host, const JoinedHost::Command& command) {
  absl::Status status = host.Run(command);
  while (absl::IsOutOfRange(status)) {
    CorrectClocks();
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
  return hosts::Identity::New(*NewModelPki(*random_), *random_, std::move(name),
                              std::move(ip))
      .value();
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
  host.LosePower();
  JoinedHost& copy = Copy(host);
  host.Reinstall();
  host.LosePower();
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
                                  const std::string& principal, uint16_t port) {
  http::Response answer;
  const absl::Status status = console_.Run([&](Process& process,
                                               const JoinedHost::Done& done) {
    client::Channel::Options options{
        .authorization = principal == "admin" ? AdminLogin()
                                              : crypto::BasicAuthorization(
                                                    {principal, "password"}),
        .follows_redirects = true};
    for (JoinedHost* master : Masters())
      options.origins.push_back({true, master->ip(), port});
    std::string authorities;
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
    const CommandExit exit = Attempt(host, "join " + current.ToString());
    // A leader's wrong clock can make a token expire early.
    if (absl::StrContains(exit.output, "expired at")) {
      world_.Tolerate("a join token expired before it was used");
      current = NewToken(token.role);
    }
    return exit.status;
  });
  Admit(host, token.role);
}

JoinedHost& JoinedCluster::Add(Role role) {
  JoinedHost& host = NewHost();
  Join(host, NewToken(role));
  return host;
}

void JoinedCluster::Leave(JoinedHost& host) {
  const bool is_master = host.role == Role::kMaster;
  if (!is_master)
    Finish(*Masters().front(), "leave " + host.identity->enrollment.name,
           "has no host");
  Finish(host, is_master ? "leave" : "leave --force", "is in no cluster");
  std::erase(members_, &host);
  host.role.reset();
  ExpectCleared(host);
}

void JoinedCluster::ExpectCleared(JoinedHost& host) {
  if (world_.failure()) return;
  host.LosePower();
  host.StartUnits();
  for (const char* tree : {"/etc", "/var/lib"}) {
    const std::string file = FirstFile(**host.files().Find(tree, true), tree);
    if (!file.empty())
      world_.Fail(absl::StrCat(host.name(), " has left, but still has ", file));
  }
}

JoinedHost& JoinedCluster::Restore(const std::string& backup,
                                   bool agents_are_lost) {
  std::erase_if(members_, [&](JoinedHost* host) {
    return agents_are_lost || host->role == Role::kMaster;
  });
  const std::vector<JoinedHost*> agents = std::exchange(members_, {});
  removed_.clear();
  for (const auto& host : hosts_) {
    if (std::ranges::count(agents, host.get()) > 0) continue;
    host->Reinstall();
    host->LosePower();
  }
  JoinedHost& founder = NewHost();
  founder.Write("/root/cluster.backup", backup);
  members_ = {&founder};
  Finish(founder,
         absl::StrCat("restore /root/cluster.backup --agents=",
                      agents_are_lost ? "lost" : "alive"),
         "already has a cluster");
  Admit(founder, Role::kMaster);
  for (JoinedHost* host : agents) Join(*host, NewToken(Role::kAgent));
  return founder;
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

absl::StatusOr<std::string> SendFrom(JoinedHost& host, const JoinedHost& master,
                                     const http::Request& request) {
  absl::StatusOr<std::string> body;
  RETURN_IF_ERROR(host.Run([&](Process& process, const JoinedHost::Done& done) {
    std::shared_ptr<client::Channel> channel =
        hosts::NewLeaderChannel(process.clock(), process.network(),
                                {{master.ip(), hosts::kMasterPort}});
    channel->Send(
        request, client::Channel::Retry::kNever,
        [&body, done](const client::Origin& from, const auto& response) {
          body = hosts::BodyOf(from, response);
          done(body.status());
        });
    return channel;
  }));
  return body;
}

}  // namespace quorate::sim
