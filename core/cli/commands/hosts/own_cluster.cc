#include "core/cli/commands/hosts/own_cluster.h"

#include <algorithm>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/slow_host.h"
#include "core/cli/setup/settings.h"
#include "core/hosts/calls.h"
#include "core/protocol/client/refusal.h"
#include "core/security/auth/security.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kRetryInterval = std::chrono::milliseconds(100);
constexpr io::Duration kMaxRetryInterval = std::chrono::seconds(2);
constexpr io::Duration kAvailableWithin = std::chrono::minutes(1);
constexpr io::Duration kCheckTimeout = std::chrono::seconds(20);

Shell::TlsFiles MasterTls() {
  return {.authority = KeyPath(hosts::kAuthorityFile),
          .certificate = KeyPath(hosts::kCertificateFile),
          .key = KeyPath("master/host.key")};
}

}  // namespace

std::string RootLoginFile(io::LocalHost& host) {
  return RootLoginPath([&host](const std::string& path) {
    return host.ReadFile(path).value_or("");
  });
}

absl::Status AwaitAvailable(Session& session,
                            const std::function<absl::Status()>& attempt) {
  return RepeatWhileHostIsSlow(session, [&] {
    const io::Instant deadline = session.clock().Now() + kAvailableWithin;
    while (true) {
      const io::Instant began = session.clock().Now();
      absl::Status status = attempt();
      if (!absl::IsUnavailable(status) || session.clock().Now() > deadline) {
        return status;
      }
      // A slow server needs its time for the work that is awaited.
      session.Sleep(std::clamp(session.clock().Now() - began, kRetryInterval,
                               kMaxRetryInterval));
    }
  });
}

OwnCluster::OwnCluster(Session& session, std::vector<io::Endpoint> masters)
    : session_(session),
      masters_(std::move(masters)),
      environment_(session.shell().NewTlsEnvironment(MasterTls())) {
  ReloadLogin();
}

bool OwnCluster::ReloadLogin() {
  const std::string login = session_.Check(
      session_.shell().Authorization(RootLoginFile(session_.host())));
  if (login == std::exchange(login_, login)) return false;
  leader_.emplace(
      *environment_,
      LeaderClient::Options{{.masters = masters_}, session_.timeout(), login});
  return true;
}

absl::StatusOr<std::vector<log_tool::HostLog>> OwnCluster::Logs() {
  std::vector<log_tool::HostLog> logs;
  for (const HostService& service :
       ServicesOn(session_.host(), hosts::Role::kMaster)) {
    if (service.log.empty()) continue;
    const std::string path = KeyPath(service.keys + "/replica_credential.json");
    const auto text = session_.host().ReadFile(path);
    RETURN_IF_ERROR(text.status());
    auth::Security& security = credentials_.emplace_back(
        *environment_,
        std::make_shared<auth::Config>(auth::Config{
            .replica_credential = auth::Source{*text, path}, .replicas = true}),
        "");
    RETURN_IF_ERROR(security.Start());
    logs.push_back({service.log, service.port, security.links()});
  }
  return logs;
}

absl::Status OwnCluster::ChangeLogs(log_tool::ReplicaChange::Goal goal,
                                    const std::string& ip) {
  const auto logs = Logs();
  RETURN_IF_ERROR(logs.status());
  log_tool::ReplicaChange::Options options{.goal = goal, .ip = ip};
  if (goal == log_tool::ReplicaChange::Goal::kCheckRemoval) {
    options.timeout = kCheckTimeout;
  }
  for (const io::Endpoint& master : masters_) {
    // A host that is being removed may be dead, so it is asked last.
    auto& ips = options.master_ips;
    ips.insert(master.ip == ip ? ips.end() : ips.begin(), master.ip);
  }
  return RepeatWhileHostIsSlow(session_, [&] {
    std::optional<log_tool::HostLogsChange> change;
    return session_.Await<absl::Status>([&](auto done) {
      change.emplace(*environment_, *logs, options, done);
    });
  });
}

absl::StatusOr<std::string> OwnCluster::Ask(const http::Request& request) {
  absl::StatusOr<std::string> body;
  RETURN_IF_ERROR(AwaitAvailable(session_, [&] {
    body = session_.Await<absl::StatusOr<std::string>>(
        [&](auto done) { leader_->Send(request, done); });
    if (client::HttpStatusOf(body.status()) == 401) {
      // A restored master writes root's login when it has read its log.
      session_.Sleep(std::chrono::seconds(2));
      if (ReloadLogin()) return absl::UnavailableError(body.status().message());
    }
    return body.status();
  }));
  return body;
}

absl::StatusOr<std::string> OwnCluster::AskServer(
    const io::Endpoint& server, const http::Request& request) {
  client::Channel channel(
      client::TransportOver(environment_->clock(), environment_->network(),
                            kCheckTimeout),
      {.origins = {{true, server.ip, server.port}},
       .authorization = login_,
       .follows_redirects = true,
       .max_body_bytes = 1 << 30});
  return session_.Await<absl::StatusOr<std::string>>([&](auto done) {
    channel.Send(request, client::Channel::Retry::kNever,
                 [done](const client::Origin& from, const auto& response) {
                   done(hosts::BodyOf(from, response));
                 });
  });
}

}  // namespace quorate::cli::commands
