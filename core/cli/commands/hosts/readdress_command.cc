#include "core/cli/commands/hosts/readdress_command.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/http/url.h"
#include "core/cli/commands/hosts/client_removal.h"
#include "core/cli/commands/hosts/firewall_notes.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/commands/hosts/units.h"
#include "core/cli/setup/addresses.h"
#include "core/hosts/address_change.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

using hosts::AddressChange;
using AddressGrant = absl::StatusOr<AddressChange::Granted>;

// The leader notices a silent agent within this time, also without Marathon.
constexpr io::Duration kReaddressTimeout = std::chrono::seconds(100);
// The other masters elect a leader within this time, if they are a majority.
constexpr io::Duration kTimeForOtherMasters = std::chrono::seconds(15);

constexpr char kCopyFile[] = "host/copy";

void RequireReaddressStep(Session& session, const absl::Status& status) {
  if (status.ok()) return;
  session.Fail(absl::StrCat(
      status.message(),
      "\nNo data is lost. Correct this, and run 'mesos hosts readdress' again.",
      absl::IsUnavailable(status) ? " If masters have moved, name them with "
                                    "--masters; a majority of them must run."
                                  : ""));
}

bool HasAddress(const std::vector<io::InterfaceAddress>& addresses,
                const std::string& ip) {
  return std::ranges::count(addresses, ip, &io::InterfaceAddress::ip) > 0;
}

std::vector<io::Endpoint> GivenMasters(Session& session,
                                       const std::string& list) {
  std::vector<io::Endpoint> masters;
  for (const absl::string_view ip : absl::StrSplit(list, ',')) {
    masters.push_back({std::string(ip), hosts::kMasterPort});
    if (!http::IsIpv4Address(masters.back().ip))
      session.FailUsage("--masters takes IPv4 addresses with commas");
  }
  return masters;
}

// Asks until the address is granted and, with `complete`, in use.
AddressGrant AwaitAddress(Session& session, AddressChange& change,
                          io::Duration time_for_leader, bool complete) {
  const io::Instant start = session.clock().Now();
  while (true) {
    AddressGrant grant =
        session.Await<AddressGrant>([&](auto done) { change.Ask(done); });
    absl::Status status = grant.status();
    if (status.ok() && complete) status = change.CheckComplete(*grant);
    if (status.ok()) return grant;
    const io::Duration waited = session.clock().Now() - start;
    if (!(absl::IsUnavailable(status) && waited < time_for_leader) &&
        !(absl::IsAborted(status) && waited < kReaddressTimeout))
      return status;
    session.Sleep(std::chrono::milliseconds(500));
  }
}

AddressGrant ObtainAddress(Session& session, AddressChange& change,
                           const LocalMember& member) {
  const bool is_master = member.role == hosts::Role::kMaster;
  AddressGrant grant = AwaitAddress(session, change,
                                    is_master && member.masters.size() < 3
                                        ? io::Duration()
                                        : kTimeForOtherMasters,
                                    /*complete=*/false);
  if (!is_master || !absl::IsUnavailable(grant.status())) return grant;
  const auto shared = hosts::SharedFiles::Parse(
      session.Check(session.host().ReadFile(KeyPath(hosts::kSharedFile))));
  RETURN_IF_ERROR(shared.status());
  return change.GrantLocally(session.shell().pki(), *shared,
                             session.clock().WallNow());
}

// A flag that the operator has set to a name or to all addresses stays.
hosts::Files FlagsForAddress(Session& session, const HostPlan& plan) {
  hosts::Files files = LogSettings(plan);
  for (const auto& [path, wanted] : AllSettings(plan)) {
    if (wanted != plan.ip + "\n") continue;
    std::string value = session.host().ReadFile(path).value_or("");
    absl::StripAsciiWhitespace(&value);
    if (http::IsIpv4Address(value) && value != "0.0.0.0") files[path] = wanted;
  }
  return files;
}

// The tasks and the load balancer keep running.
absl::Status InstallAddress(Session& session, const HostPlan& plan,
                            hosts::Files keys, bool restart) {
  io::Units::Names stop;
  for (const HostService& service : ServicesOf(plan.role)) {
    if (restart ? service.unit != "marathon-haproxy"
                : service.unit == "mesos-renew")
      stop.push_back(service.unit);
  }
  RETURN_IF_ERROR(session.host().units().Stop(stop));
  // Until the identity is replaced, a repeated command restarts the units.
  const std::string identity = keys.extract(hosts::kIdentityFile).mapped();
  RETURN_IF_ERROR(InstallKeys(session.host(), keys));
  for (const auto& [path, text] : FlagsForAddress(session, plan))
    RETURN_IF_ERROR(session.host().ReplaceFile(path, text, 0644));
  RETURN_IF_ERROR(session.host().ReplaceFile(KeyPath(hosts::kIdentityFile),
                                             identity, 0644));
  return StartUnits(session, plan.role);
}

// A command that is repeated without --copy must not record a move.
void RememberCopy(Session& session, bool is_copy, bool has_new_address) {
  if (is_copy)
    return RequireReaddressStep(session,
                                InstallKeys(session.host(), {{kCopyFile, ""}}));
  if (has_new_address)
    RequireReaddressStep(session,
                         RemoveDurably(session.host(), KeyPath(kCopyFile)));
}

// Tells the logs of the only master host whether it has moved or is a copy.
void DeclareToLogs(Session& session, const std::string& ip) {
  const bool is_copy = HasKeyFile(session, kCopyFile);
  OwnCluster cluster(session, {{ip, hosts::kMasterPort}});
  log::AdminRequest request;
  is_copy ? request.set_record_copy(true) : request.set_record_move(true);
  for (const log_tool::HostLog& log : session.Check(cluster.Logs())) {
    log_tool::Client client(
        cluster.environment(),
        {.servers = {{ip, log.port}}, .authenticator = log.authenticator});
    const auto reply = session.Await<absl::StatusOr<log::AdminReply>>(
        [&](auto done) { client.Ask(request, done); });
    RequireReaddressStep(session, reply.status());
    RequireReaddressStep(session, {static_cast<absl::StatusCode>(reply->code()),
                                   reply->message()});
  }
  session.Progress(
      is_copy ? "recorded that this host is a copy; its master stops when it "
                "reaches the original"
              : "recorded the move; keep the former server off, because it "
                "gives way once users change this one");
}

void ShowReaddressed(Session& session, const std::string& name,
                     const HostPlan& plan) {
  std::vector<std::string> lines = {absl::StrCat(
      name, " is at ", plan.ip, ", with its agent and its volumes")};
  if (plan.role == hosts::Role::kMaster && plan.other_masters.empty()) {
    lines.emplace_back("It is the only master, so run this on any other host:");
    lines.push_back("  mesos hosts readdress --masters=" + plan.ip);
  }
  session.Show(hosts::StringsJson({{"name", name}, {"ip", plan.ip}}), lines);
  NoteFirewall(session, name, plan);
}

}  // namespace

void ReaddressHost(Session& session, const std::string& ip,
                   const std::string& masters, bool is_copy) {
  const auto lock = session.Check(LockHost(session.host()));
  std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!member || HasKeyFile(session, kLeavingFile))
    session.Fail("this host is in no cluster of 'mesos init' or 'mesos join'");
  const hosts::Enrollment& host = member->identity.enrollment;
  if (!masters.empty()) member->masters = GivenMasters(session, masters);
  const auto addresses = session.Check(session.host().Addresses());
  HostPlan plan{
      .role = member->role,
      .ip = session.Check(ChooseAddress(
          addresses,
          ip.empty() && HasAddress(addresses, host.ip) ? host.ip : ip))};
  RememberCopy(session, is_copy, /*has_new_address=*/plan.ip != host.ip);
  const auto plain = session.shell().NewTlsEnvironment(std::nullopt);
  const auto network = session.Check(
      session.shell().Trust(plain->network(), "")(member->authority));
  AddressChange change(session.clock(), *network, member->identity, plan.role,
                       plan.ip, member->masters);
  session.Progress(
      absl::StrCat("telling the masters that ", host.name, " is at ", plan.ip));
  AddressGrant grant = ObtainAddress(session, change, *member);
  RequireReaddressStep(session, grant.status());
  for (const io::Endpoint& master : grant->masters) {
    if (master.ip != plan.ip && master.ip != host.ip)
      plan.other_masters.push_back(master.ip);
  }
  const bool is_master = plan.role == hosts::Role::kMaster;
  // Replicas read the addresses of their peers only when they start.
  const bool restart =
      plan.ip != host.ip || (is_master && !change.CheckComplete(*grant).ok());
  if (restart) session.Progress("restarting the services on " + plan.ip);
  RequireReaddressStep(
      session, InstallAddress(session, plan, change.FilesFor(*grant), restart));
  grant = AwaitAddress(session, change, kReaddressTimeout, /*complete=*/true);
  RequireReaddressStep(session, grant.status());
  if (is_master) {
    // Its replicas are members already, so this only waits for all three logs.
    RequireReaddressStep(
        session, OwnCluster(session, grant->masters)
                     .ChangeLogs(log_tool::ReplicaChange::Goal::kAdd, plan.ip));
    if (plan.other_masters.empty()) DeclareToLogs(session, plan.ip);
    if (plan.ip != host.ip)
      RetireReporter(session, "dns@" + host.ip, host.ip, grant->masters);
  }
  ShowReaddressed(session, host.name, plan);
}

void NoteLostAddress(Session& session) {
  const auto member = ReadLocalMember(session.host());
  if (!member.ok() || !member->has_value()) return;
  const std::string& ip = (*member)->identity.enrollment.ip;
  const auto addresses = session.host().Addresses();
  if (!addresses.ok() || HasAddress(*addresses, ip)) return;
  session.Note(absl::StrCat(
      "this host no longer has its address ", ip,
      "; 'mesos hosts readdress' moves it to the new one, with its volumes"));
}

}  // namespace quorate::cli::commands
