#include "core/cli/commands/migrate/clusters.h"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/text/text.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/migrate/progress_bar.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/migration/file/records.h"
#include "core/protocol/client/framework_client.h"

namespace quorate::cli::commands {
namespace {

using migration::Origin;

std::vector<Origin> OriginsOf(Session& session, absl::string_view flag,
                              absl::string_view text, uint16_t port) {
  const bool tls = session.Check(session.shell().IsTlsConfigured());
  const absl::StatusOr<std::vector<Origin>> origins =
      migration::ParseOrigins(text, {.tls = tls, .port = port});
  if (origins.ok()) return *origins;
  session.FailUsage(absl::StrCat(flag, ": ", origins.status().message()));
}

migration::Transport DirectTransport(Session& session) {
  struct Environments {
    std::unique_ptr<io::Environment> plain;
    io::Environment* secure = nullptr;
  };
  const auto made = std::make_shared<Environments>(
      Environments{session.shell().NewTlsEnvironment(std::nullopt)});
  return {.clock = &session.clock(),
          .network = [&session, made](bool tls) -> io::Network& {
            if (!tls) return made->plain->network();
            if (made->secure == nullptr)
              made->secure = session.Check(
                  session.shell().NewEnvironment(/*force_tls=*/true, ""));
            return made->secure->network();
          },
          .timeout = session.framework_timeout()};
}

}  // namespace

migration::Export LoadExport(Session& session, const std::string& path) {
  HostTools& tools = session.shell().tools();
  absl::StatusOr<std::string> bytes =
      tools.ReadLargeFile(path, migration::kMaxExportBytes);
  if (absl::IsOutOfRange(bytes.status()))
    bytes = absl::InvalidArgumentError("an export may have at most 1 GiB");
  absl::StatusOr<migration::Export> file =
      bytes.ok() ? migration::ParseExport(*bytes, tools.UsableMemory())
                 : bytes.status();
  if (file.ok()) {
    const absl::Status whole = migration::CheckRecords(*file);
    if (whole.ok()) return *std::move(file);
    file = absl::InvalidArgumentError(absl::StrCat(
        whole.message(), "; correct the record, or run 'mesos export' again"));
  }
  session.Fail(
      absl::StrCat(text::Escaped(path), ": ", file.status().message()));
}

migration::Transport TransportOf(Session& session) {
  migration::Transport transport = DirectTransport(session);
  if (session.servers().route == Servers::Route::kDirect) return transport;
  transport.network = [&session,
                       direct = transport.network](bool tls) -> io::Network& {
    return tls ? session.environment().network() : direct(tls);
  };
  return transport;
}

migration::ClusterAddress AddressOfThisCluster(Session& session) {
  const Servers& named = session.servers();
  const bool tls = absl::StrContains(named.master, "https://") ||
                   session.Check(session.shell().IsTlsConfigured());
  std::vector<Origin> masters;
  for (const io::Endpoint& master : session.Check(session.MasterEndpoints())) {
    masters.push_back({tls, master.ip, master.port});
  }
  const std::string& authorization = session.authorization();
  return {
      {masters, authorization},
      {OriginsOf(session, "--marathon", named.marathon, client::kMarathon.port),
       authorization},
      {OriginsOf(session, "--chronos", named.chronos, client::kChronos.port),
       authorization}};
}

absl::StatusOr<migration::Export> ReadCluster(
    Session& session, migration::Exporter::Options options) {
  ProgressBar bar(session, "reading");
  options.on_progress = std::bind_front(&ProgressBar::Update, &bar);
  std::optional<migration::Exporter> exporter;
  return session.Await<absl::StatusOr<migration::Export>>(
      [&](auto done) { exporter.emplace(std::move(options), done); });
}

void FailWithHint(Session& session, const absl::Status& error) {
  const absl::Status escaped(
      error.code(), absl::StrCat(text::Escaped(error.message()),
                                 absl::IsUnauthenticated(error)
                                     ? "; set MESOS_CREDENTIAL or --credential"
                                     : ""));
  session.Fail(session.WithMasterHint(escaped).message());
}

absl::StatusOr<migration::Export> ReadThisCluster(Session& session) {
  if (const auto masters = session.MasterEndpoints(); !masters.ok())
    return masters.status();
  return ReadCluster(session, {.transport = TransportOf(session),
                               .cluster = AddressOfThisCluster(session),
                               .agent_flags = false});
}

OldCluster::OldCluster(Session& session) : session_(session) {
  session.AddFlag(&master_flag_, "from_master");
  session.AddFlag(&marathon_flag_, "from_marathon");
  session.AddFlag(&chronos_flag_, "from_chronos");
  session.AddFlag(&credential_flag_, "from_credential");
  session.AddFlag(&marathon_credential_flag_, "from_marathon_credential");
  session.AddFlag(&chronos_credential_flag_, "from_chronos_credential");
}

void OldCluster::Open(const migration::Export& file) {
  transport_ = DirectTransport(session_);
  // The new cluster's credential never goes to the old one.
  const auto authorization = [this](const std::optional<std::string>& own) {
    const std::optional<std::string>& path = own ? own : credential_flag_;
    return path ? session_.Check(ClientAuthorization(session_.host(), path))
                : std::string();
  };
  const auto service = [&](const char* name,
                           const std::optional<std::string>& flag,
                           const json::Value& record, uint16_t port,
                           const std::optional<std::string>& credential) {
    return migration::Service{
        OriginsOf(session_, name,
                  flag ? *flag : client::As<migration::Source>(record).address,
                  port),
        authorization(credential)};
  };
  address_ = {service("--from_master", master_flag_, file.cluster, 5050,
                      credential_flag_),
              service("--from_marathon", marathon_flag_, file.marathon,
                      client::kMarathon.port, marathon_credential_flag_),
              service("--from_chronos", chronos_flag_, file.chronos,
                      client::kChronos.port, chronos_credential_flag_)};
}

migration::Export OldCluster::Read() {
  if (address_.masters.origins.empty()) {
    session_.FailUsage("name the old masters with --from_master");
  }
  absl::StatusOr<migration::Export> cluster = ReadCluster(
      session_,
      {.transport = transport_, .cluster = address_, .agent_flags = false});
  if (cluster.ok()) return *std::move(cluster);
  session_.Fail(absl::StrCat(
      "the old cluster: ", text::Escaped(cluster.status().message()),
      "; check --from_master and --from_credential"));
}

Session::Client& OldCluster::marathon() {
  return ClientOf(address_.marathon, client::kMarathon);
}

Session::Client& OldCluster::chronos() {
  return ClientOf(address_.chronos, client::kChronos);
}

Session::Client& OldCluster::ClientOf(const migration::Service& instances,
                                      const client::Service& service) {
  const auto found = clients_.find(service.name);
  if (found != clients_.end()) return found->second;
  std::vector<io::Endpoint> endpoints;
  for (const Origin& origin : instances.origins) {
    const absl::StatusOr<std::string> ip =
        session_.shell().ResolveIp(origin.host);
    if (ip.ok()) endpoints.push_back({*ip, origin.port});
  }
  if (endpoints.empty()) {
    session_.Fail(absl::StrCat("the old ", service.name,
                               " has no address that resolves; name it with "
                               "--from_",
                               absl::AsciiStrToLower(service.name)));
  }
  return clients_
      .try_emplace(service.name, session_.clock(),
                   transport_.network(instances.origins[0].tls), endpoints,
                   transport_.timeout, instances.authorization, service)
      .first->second;
}

}  // namespace quorate::cli::commands
