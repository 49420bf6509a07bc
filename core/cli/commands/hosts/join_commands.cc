#include "core/cli/commands/hosts/join_commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "core/cli/commands/hosts/firewall_notes.h"
#include "core/cli/commands/hosts/host_checks.h"
#include "core/cli/commands/hosts/host_files.h"
#include "core/cli/commands/hosts/own_cluster.h"
#include "core/cli/commands/hosts/slow_host.h"
#include "core/network/addresses/public_address.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/founding/joined_host.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

using hosts::Joiner;
using hosts::Role;

constexpr char kInitUsage[] = R"(usage: mesos init [flags]
example: sudo mesos init --ip=10.0.0.1

Founds a cluster on this host, with TLS and authentication. Besides your
services, the host runs a master, Marathon, Chronos, a load balancer and a name
server. The command checks the host, writes the settings to /etc, starts the
units, and prints the commands that add hosts. If it is interrupted, run it
again. It never overwrites a cluster.

  --ip=ADDRESS      the address that other hosts reach, if there are several
  --name=NAME       this host's name in the cluster (its host name)
  --cluster-network=CIDR
                    the addresses of containers, which no host may use for
                    anything else, or 'none' (10.200.0.0/14 if that is free)
  --encrypt         encrypt the containers' traffic between hosts with WireGuard
  --no-check-kernel go on although containers cannot have limits or images
)";

constexpr char kJoinUsage[] = R"(usage: mesos join [flags] TOKEN
example: sudo mesos join "$TOKEN"

Adds this host to a cluster, to run services or also to be a master, depending
on the token. 'mesos init' and 'mesos hosts token agent|master' print tokens. If
TOKEN is 'stdin', it is read from there, where other users cannot see it. A
master's token also promotes a host that has already joined. If the command is
interrupted, run it again.

  --ip=ADDRESS      this host's address (the one from which it reaches a master)
  --name=NAME       this host's name in the cluster (its host name)
  --no-check-kernel go on although containers cannot have limits or images
)";

// Fails unless this command can continue what an earlier one has done.
std::optional<LocalMember> EarlierMember(Session& session,
                                         const NewHostFlags& flags) {
  std::optional<LocalMember> member =
      session.Check(ReadLocalMember(session.host()));
  if (!member) return member;
  if (HasKeyFile(session, kLeavingFile)) {
    session.Fail("this host has begun to leave; first repeat 'mesos leave'");
  }
  const hosts::Enrollment& host = member->identity.enrollment;
  if ((!flags.ip.empty() && flags.ip != host.ip) ||
      (!flags.name.empty() && flags.name != host.name)) {
    session.Fail(absl::StrCat(
        "this host is in a cluster as ", host.name, " at ", host.ip,
        flags.name.empty() || flags.name == host.name
            ? "; 'mesos hosts readdress' changes its address, and keeps its "
              "volumes"
            : "; to change that, first run 'mesos leave'"));
  }
  return member;
}

hosts::Identity NewIdentity(Session& session, const NewHostFlags& flags) {
  const std::string ip = session.Check(
      ChooseAddress(session.Check(session.host().Addresses()), flags.ip));
  const std::string name = flags.name.empty()
                               ? absl::AsciiStrToLower(session.host().Name())
                               : flags.name;
  auto identity = hosts::Identity::New(
      session.shell().pki(), session.environment().random(), name, ip);
  if (absl::IsInvalidArgument(identity.status())) {
    session.Fail(absl::StrCat(identity.status().message(), "; use --name"));
  }
  return session.Check(std::move(identity));
}

// Returns `wanted`, or a default if that is empty.
std::string CheckClusterNetwork(Session& session, HostChecks& checks,
                                const std::string& wanted, const char* remedy) {
  checks.CheckNetworkSupport();
  const auto network =
      ChooseClusterNetwork(session.Check(session.host().Routes()), wanted);
  if (!network.ok())
    checks.Add(absl::StrCat(network.status().message(), remedy));
  return network.value_or("");
}

void StartHost(Session& session, const HostPlan& plan) {
  RequireStep(session, InstallSettings(session.host(), plan));
  session.Progress("starting the services on " + plan.ip);
  RequireStep(session, StartUnits(session, plan.role));
}

void AwaitUnit(Session& session, const std::string& unit,
               const std::function<absl::StatusOr<bool>()>& has_registered) {
  const absl::Status status = AwaitAvailable(session, [&]() -> absl::Status {
    const auto registered = has_registered();
    RETURN_IF_ERROR(registered.status());
    if (*registered) return absl::OkStatus();
    return absl::UnavailableError(unit + " has not registered with the master");
  });
  RequireStep(session, WithJournal(session, status, unit));
}

void CreateCluster(Session& session, const NewHostFlags& flags,
                   const std::string& network, const MakeKeys& make_keys) {
  const hosts::Identity identity = NewIdentity(session, flags);
  HostPlan plan{.role = Role::kMaster, .ip = identity.enrollment.ip};
  HostChecks checks(session, plan.role);
  if (network != "none") {
    plan.cluster_network = CheckClusterNetwork(
        session, checks, network, "; choose another with --cluster_network");
  }
  checks.CheckUnused(plan, /*has_agent=*/false);
  checks.CheckInstalled();
  checks.CheckClock();
  if (flags.check_kernel) checks.CheckKernel();
  checks.CheckFor(flags.settings);
  checks.HoldPorts(plan.ip);
  checks.FailOnProblems();
  hosts::Files files = make_keys(identity);
  files[kFounderFile] = plan.cluster_network;
  files[settings::kValuesFile] = settings::ValuesText(
      settings::ValuesOfHost(flags.settings, identity.enrollment.name, true));
  RequireStep(session, InstallKeys(session.host(), std::move(files)));
}

http::Request JsonPost(std::string target, std::string body) {
  return {.method = "POST",
          .target = std::move(target),
          .headers = {{"Content-Type", "application/json"},
                      {"Accept", "application/json"}},
          .body = std::move(body)};
}

void AwaitFounder(Session& session, OwnCluster& cluster,
                  const std::string& ip) {
  AwaitUnit(session, "mesos-agent", [&]() -> absl::StatusOr<bool> {
    const auto list =
        client::DecodeText<client::HostList>(cluster.Ask({.target = "/hosts"}));
    RETURN_IF_ERROR(list.status());
    return std::ranges::any_of(list->hosts,
                               [&](const client::JoinedHost& host) {
                                 return host.ip == ip && host.connected;
                               });
  });
  for (const char* name : {"marathon", "chronos"}) {
    AwaitUnit(session, name, [&]() -> absl::StatusOr<bool> {
      const auto list = client::DecodeText<client::FrameworkList>(
          cluster.Ask(JsonPost("/api/v1", R"({"type": "GET_FRAMEWORKS"})")));
      RETURN_IF_ERROR(list.status());
      // A restored registry lists the frameworks before they run.
      return std::ranges::any_of(list->frameworks, [&](const auto& each) {
        return each.name == name && each.connected;
      });
    });
  }
}

void ShowFounded(Session& session, OwnCluster& cluster,
                 const LocalMember& member) {
  const auto token = [&](Role role) {
    http::Request request = JsonPost(
        "/join-tokens", absl::StrCat(R"({"role": ")", hosts::RoleName(role),
                                     R"(", "lifetime_seconds": 86400})"));
    request.headers.Set("Quorate-Request-Id",
                        session.environment().random().Uuid());
    return session
        .Check(client::DecodeText<client::JoinTokenInfo>(cluster.Ask(request)))
        .token;
  };
  const std::string& ip = member.identity.enrollment.ip;
  const std::string url = absl::StrCat("https://", ip, ":", hosts::kMasterPort);
  const std::string hash = hosts::HexHash(member.authority);
  const std::string master = token(Role::kMaster);
  const std::string agent = token(Role::kAgent);
  session.Show(
      json::Value(json::Value::Object{{"url", json::Value(url)},
                                      {"ca_hash", json::Value(hash)},
                                      {"master_token", json::Value(master)},
                                      {"agent_token", json::Value(agent)}}),
      {"The cluster is running. Its web UI is at " + url,
       RootLoginFile(session.host()) == KeyPath(kAdminLoginFile)
           ? "The password of 'admin' is in " + KeyPath(kAdminLoginFile)
           : "'mesos user passwd USER' resets a forgotten password",
       "", "For high availability, run this on two more hosts within a day:",
       "  mesos join " + master, "To add a host that only runs tasks:",
       "  mesos join " + agent, "To use the cluster from another machine:",
       absl::StrCat("  mesos login ", ip, " --user=admin --ca_hash=", hash)});
}

void NoteEncryption(Session& session, OwnCluster& cluster,
                    const std::string& ip) {
  const json::Value network = session.Check(
      json::Parse(session.Check(cluster.Ask({.target = "/network"}))));
  if (network["encrypted"].AsBool())
    return session.Progress(
        "WireGuard encrypts the containers' traffic between hosts.");
  if (overlay::IsPublicAddress(ip))
    return session.Progress(
        "By default, WireGuard encrypts the containers' traffic once a second "
        "host joins.");
  session.Progress(
      absl::StrCat("The containers' traffic between hosts is not encrypted. To "
                   "change that:\n  mesos settings set ",
                   settings::kEncryptionName, "=true"));
}

std::vector<std::string> OtherMasters(const std::vector<io::Endpoint>& masters,
                                      const std::string& ip) {
  std::vector<std::string> others;
  for (const io::Endpoint& master : masters) {
    if (master.ip != ip) others.push_back(master.ip);
  }
  return others;
}

std::string AddressTowards(Session& session, const io::Endpoint& master) {
  const auto address = session.host().SourceAddress(master);
  if (address.ok()) return *address;
  session.Fail(absl::StrCat("this host has no route to the master ", master.ip,
                            " (", address.status().message(),
                            "); connect it to that network"));
}

// A Joiner's requests may be repeated.
template <typename Answer, typename Ask>
absl::StatusOr<Answer> AwaitJoiner(Session& session, const Ask& ask) {
  absl::StatusOr<Answer> answer;
  RETURN_IF_ERROR(RepeatWhileHostIsSlow(session, [&] {
    answer = session.Await<absl::StatusOr<Answer>>(ask);
    return answer.status();
  }));
  return answer;
}

absl::StatusOr<Joiner::Checked> AskLeaderToCheck(
    Session& session, Joiner& joiner, const std::vector<uint16_t>& ports) {
  return AwaitJoiner<Joiner::Checked>(
      session, [&](auto done) { joiner.Check(ports, done); });
}

// Returns the cluster's network, and puts its settings into `flags`.
std::string CheckJoin(Session& session, Joiner& joiner, const HostPlan& plan,
                      const std::optional<LocalMember>& member,
                      NewHostFlags& flags) {
  HostChecks checks(session, plan.role);
  auto checked = AskLeaderToCheck(session, joiner, {});
  if (checked.ok()) flags.settings = settings::ParseValues(checked->settings);
  checks.CheckFor(flags.settings);
  if (!member || member->role != plan.role) {
    checks.CheckUnused(plan, /*has_agent=*/member.has_value());
  }
  checks.CheckInstalled();
  if (!member && flags.check_kernel) checks.CheckKernel();
  const std::vector<uint16_t> ports = checks.HoldPorts(plan.ip);
  if (checked.ok()) checked = AskLeaderToCheck(session, joiner, ports);
  if (!checked.ok()) {
    checks.Add(checked.status().message());
  } else if (checked->address != plan.ip) {
    checks.Add(absl::StrCat(
        "the master sees this host as ", checked->address, " and not as ",
        plan.ip, "; use that address, or connect the hosts without NAT"));
  } else {
    for (const uint64_t port : checked->blocked_ports) {
      checks.Add(absl::StrCat(
          "the master ", checked->leader, " cannot connect to TCP port ", port,
          " of this host; open 5051 and 31000-32000 in the firewalls, and on "
          "master hosts also 4400, 5050 and ",
          settings::MarathonPort(flags.settings)));
    }
    if (!member || member->role != plan.role)
      checks.CheckReaches(checked->leader);
    if (!member && !checked->cluster_network.empty()) {
      CheckClusterNetwork(session, checks, checked->cluster_network,
                          "; remove that route, or use another host");
    }
  }
  checks.FailOnProblems();
  return checked->cluster_network;
}

// Includes those that are joining at the same time.
std::vector<std::string> OtherMasterHosts(
    Session& session, const std::vector<io::Endpoint>& masters,
    const HostPlan& plan) {
  const auto list = client::DecodeText<client::HostList>(
      OwnCluster(session, masters).Ask({.target = "/hosts"}));
  // The host has joined, and only the advice depends on this.
  if (!list.ok()) return plan.other_masters;
  std::vector<std::string> others;
  for (const client::JoinedHost& host : list->hosts) {
    if (host.role == hosts::RoleName(Role::kMaster) && host.ip != plan.ip)
      others.push_back(host.ip);
  }
  return others;
}

void ShowJoined(Session& session, const std::string& name,
                const HostPlan& plan) {
  const std::string role = hosts::RoleName(plan.role);
  std::vector<std::string> lines = {
      absl::StrCat(name, " has joined as ", role, " at ", plan.ip)};
  const size_t masters = plan.other_masters.size() + 1;
  if (plan.role == Role::kMaster && masters % 2 == 0) {
    lines.push_back(absl::StrCat("Join one more master: ", masters,
                                 " tolerate no more failures than ",
                                 masters - 1, "."));
  }
  session.Show(json::Value(json::Value::Object{{"name", json::Value(name)},
                                               {"ip", json::Value(plan.ip)},
                                               {"role", json::Value(role)}}),
               lines);
  // The hosts probe their tunnels, which exist only from now on.
  session.Note(
      "Only TCP was tested; 'mesos status' reports a blocked UDP port.");
}

}  // namespace

void RequireStep(Session& session, const absl::Status& status) {
  if (status.ok()) return;
  session.Fail(absl::StrCat(status.message(),
                            "\nCorrect this and run the command again, or undo "
                            "it with 'mesos leave'."));
}

LocalMember PrepareFounder(Session& session, const NewHostFlags& flags,
                           const std::string& network,
                           const MakeKeys& make_keys) {
  std::optional<LocalMember> member;
  while (!(member = EarlierMember(session, flags))) {
    CreateCluster(session, flags, network, make_keys);
  }
  return *member;
}

void StartFounder(Session& session, const LocalMember& member) {
  const std::string& ip = member.identity.enrollment.ip;
  HostPlan plan{Role::kMaster, ip, OtherMasters(member.masters, ip),
                session.Check(session.host().ReadFile(KeyPath(kFounderFile))),
                !HasKeyFile(session, kFormedFile)};
  StartHost(session, plan);
  OwnCluster cluster(session, member.masters);
  // The frameworks register only once all three logs exist.
  AwaitFounder(session, cluster, ip);
  plan.forms_logs = false;
  RequireStep(session, InstallKeys(session.host(), {{kFormedFile, ""}}));
  RequireStep(session, InstallSettings(session.host(), plan));
  ShowFounded(session, cluster, member);
  if (!plan.cluster_network.empty()) NoteEncryption(session, cluster, ip);
  NoteFirewall(session, member.identity.enrollment.name, plan);
}

void InitCluster(Session& session) {
  NewHostFlags flags;
  std::string network;
  flags.AddTo(session);
  session.AddFlag(&network, "cluster_network");
  bool encrypt = false;
  session.AddFlag(&encrypt, "encrypt");
  session.Parse({kInitUsage});
  if (encrypt && network == "none")
    session.FailUsage("--encrypt needs a --cluster_network");
  if (encrypt) flags.settings[settings::kEncryptionName] = "true";
  flags.settings["marathon.yield_http_port"] = "true";
  const auto lock = session.Check(LockHost(session.host()));
  const LocalMember member = PrepareFounder(
      session, flags, network, [&](const hosts::Identity& identity) {
        return session.Check(founding::FoundCluster(
            session.shell().pki(), session.environment().random(), identity,
            session.clock().WallNow(), hosts::kDefaultLifetime,
            {{settings::kFirstValuesFile,
              settings::ValuesText(flags.settings)}}));
      });
  if (encrypt &&
      !settings::ParseValues(session.host()
                                 .ReadFile(KeyPath(settings::kFirstValuesFile))
                                 .value_or(""))
           .contains(settings::kEncryptionName))
    session.Fail(
        absl::StrCat("this cluster was founded without --encrypt; use ",
                     problems::Advice(problems::Remedy::kChangeSetting,
                                      settings::kEncryptionName, "true")));
  if (HasKeyFile(session, kRestoringFile))
    session.Fail("a restore was interrupted; repeat 'mesos restore'");
  if (!HasKeyFile(session, kFounderFile)) {
    session.Fail(
        "this host has joined a cluster; to found another, first run 'mesos "
        "leave'");
  }
  if (!network.empty() &&
      session.Check(session.host().ReadFile(KeyPath(kFounderFile))) !=
          (network == "none" ? "" : network)) {
    session.Fail(
        "this host's cluster was founded with another --cluster_network; omit "
        "the flag");
  }
  StartFounder(session, member);
}

void JoinCluster(Session& session) {
  NewHostFlags flags;
  flags.AddTo(session);
  const std::string word = session.Parse({kJoinUsage, 1, 1}).front();
  const hosts::JoinToken token = session.Check(hosts::ParseJoinToken(
      word == "stdin" ? session.shell().ReadSecret() : word));
  const auto lock = session.Check(LockHost(session.host()));
  const std::optional<LocalMember> member = EarlierMember(session, flags);
  if (member && hosts::HexHash(member->authority) != token.authority_hash) {
    session.Fail("this host is in another cluster; first run 'mesos leave'");
  }
  if (member && member->role == Role::kMaster && token.role == Role::kAgent) {
    session.Fail(
        "this host is a master; to make it an agent, first run 'mesos leave'");
  }
  if (flags.ip.empty()) flags.ip = AddressTowards(session, token.masters[0]);
  const hosts::Identity identity =
      member ? member->identity : NewIdentity(session, flags);
  const auto plain = session.shell().NewTlsEnvironment(std::nullopt);
  Joiner joiner(session.clock(), session.shell().Trust(plain->network(), ""),
                token);
  HostPlan plan{.role = token.role, .ip = identity.enrollment.ip};
  plan.cluster_network = CheckJoin(session, joiner, plan, member, flags);

  Joiner::Joined joined = session.Check(AwaitJoiner<Joiner::Joined>(
      session, [&](auto done) { joiner.Join(identity, done); }));
  plan.other_masters = OtherMasters(joined.masters, plan.ip);
  // Programs that already run get their settings from mesos-renew.
  if (!member || member->role != plan.role) {
    joined.files[settings::kValuesFile] = settings::ValuesText(
        settings::ValuesOfHost(flags.settings, identity.enrollment.name,
                               plan.role == Role::kMaster));
  }
  RequireStep(session, InstallKeys(session.host(), joined.files));
  StartHost(session, plan);
  // A host gets votes only once it has shown that it works.
  AwaitUnit(session, "mesos-agent", [&]() -> absl::StatusOr<bool> {
    const auto checked = AskLeaderToCheck(session, joiner, {});
    RETURN_IF_ERROR(checked.status());
    return checked->agent_connected;
  });
  if (plan.role == Role::kMaster) {
    session.Progress("joining the logs of the masters, Marathon and Chronos");
    RequireStep(session,
                OwnCluster(session, joined.masters)
                    .ChangeLogs(log_tool::ReplicaChange::Goal::kAdd, plan.ip));
    plan.other_masters = OtherMasterHosts(session, joined.masters, plan);
  }
  ShowJoined(session, identity.enrollment.name, plan);
  NoteFirewall(session, identity.enrollment.name, plan);
}

}  // namespace quorate::cli::commands
