#include "prod/cmd/mesos/hosts/old_masters.h"

#include <algorithm>
#include <chrono>
#include <list>
#include <map>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/client/channel.h"
#include "core/json/value.h"
#include "prod/cmd/mesos/hosts/host_checks.h"
#include "prod/cmd/mesos/hosts/services.h"
#include "prod/environment.h"

namespace quorate::prod {
namespace {

// Every real restore waits this long for the hosts that are lost.
constexpr io::Duration kOldMasterTimeout = std::chrono::milliseconds(2500);

// By address. It asks all at once, and omits those that do not answer.
std::map<std::string, http::Response> AskOldMasters(
    Session& session, const EnvironmentOptions& options,
    const std::vector<client::Origin>& masters, const std::string& target) {
  std::map<std::string, http::Response> answers;
  Environment environment(&session.loop(), options);
  std::list<client::Channel> channels;
  size_t pending = masters.size();
  for (const client::Origin& master : masters) {
    channels
        .emplace_back(
            client::TransportOver(environment.clock(), environment.network(),
                                  kOldMasterTimeout),
            client::Channel::Options{.origins = {master},
                                     .connect_timeout = kOldMasterTimeout})
        .Send({.target = target}, client::Channel::Retry::kNever,
              [&](const client::Origin& from, const auto& response) {
                if (response.ok()) answers[from.Address()] = *response;
                --pending;
              });
  }
  session.shell().RunLoopUntil([&] { return pending == 0; });
  return answers;
}

[[noreturn]] void RefuseSecondCopy(Session& session,
                                   const std::vector<std::string>& addresses,
                                   absl::string_view way_to_go_on) {
  session.Fail(absl::StrCat(
      "this cluster still has a master at ", absl::StrJoin(addresses, ", "),
      ", and a restore beside it would split the cluster in two. Nothing was "
      "changed.\nTo try the backup out, use --trial in place of --agents. ",
      way_to_go_on));
}

}  // namespace

void RequireMasterHostsOff(Session& session,
                           const backup::RegistryBackup& backup,
                           const std::string& authority_file) {
  // An interrupted restore may run here, at the address of a lost host.
  const auto own = session.Check(LocalAddresses());
  std::vector<client::Origin> masters;
  for (const auto& [name, host] : backup.state.hosts()) {
    if (host.master() && !host.has_removed() &&
        std::ranges::count(own, host.ip(), &cli::InterfaceAddress::ip) == 0)
      masters.push_back({true, host.ip(), hosts::kMasterPort});
  }
  // The certificate is the proof, so any answer counts.
  std::vector<std::string> running;
  for (const auto& [address, answer] : AskOldMasters(
           session,
           {.tls = TlsOptions{.enabled = true, .ca_file = authority_file}},
           masters, "/health"))
    running.push_back(address);
  if (running.empty()) return;
  RefuseSecondCopy(
      session, running,
      "If the other masters are lost, 'mesos recover' on that "
      "host loses less than a restore. To replace the cluster, "
      "stop its masters, Marathon and Chronos, and repeat this command.");
}

void RequireLastLeaderOff(Session& session,
                          const backup::RegistryBackup& backup) {
  const auto& leader = backup.state.master();
  if (!leader || leader->address().ip().empty()) return;
  const client::Origin origin{false, leader->address().ip(),
                              static_cast<uint16_t>(leader->address().port())};
  for (const auto& [address, answer] :
       AskOldMasters(session, {}, {origin}, "/quorum")) {
    const json::Value report = json::Parse(answer.body).value_or(json::Value());
    if (report["cluster_id"].AsString() ==
        absl::BytesToHexString(backup.cluster_id)) {
      RefuseSecondCopy(session, {address},
                       "To replace the cluster, stop all its masters and "
                       "repeat this command.");
    }
    if (report["cluster_id"].is_null()) {
      session.Note(absl::StrCat(
          "warning: the server at ", address,
          " does not name its cluster; if it is an old master, stop it before "
          "you start the restored one"));
    }
  }
}

}  // namespace quorate::prod
