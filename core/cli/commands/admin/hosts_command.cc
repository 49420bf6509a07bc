#include "core/cli/commands/admin/hosts_command.h"

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/commands/host_tools.h"
#include "core/cli/commands/hosts/readdress_command.h"
#include "core/cli/commands/user_paths.h"
#include "core/hosts/renewer.h"
#include "core/hosts/settings/updater.h"
#include "core/protocol/client/hosts.h"
#include "io/transport/transport.h"

namespace quorate::cli::commands {
namespace {

constexpr char kHostsUsage[] =
    R"(usage: mesos hosts [token|tokens|revoke|readdress|renew] ...
example: mesos hosts

Lists the hosts of a cluster that 'mesos init' has founded.

usage: mesos hosts token agent|master [--expires=TIME]
example: mesos hosts token agent --expires=1h

Prints a token for 'mesos join'. It admits any number of hosts. With 'agent',
they run services. With 'master', they also become masters, so that token gives
control of the whole cluster. Hosts stay when their token expires.

  --expires=TIME  how long the token is valid, up to 731d (1d)

usage: mesos hosts tokens
example: mesos hosts tokens

Lists the join tokens by their ids.

usage: mesos hosts revoke ID|TOKEN
example: mesos hosts revoke "$TOKEN"

Revokes a join token. The hosts that have joined with it stay.

usage: mesos hosts readdress [flags]
example: sudo mesos hosts readdress --ip=10.0.0.7

Moves this host to its new address. The host keeps its name, volumes and votes,
and its services' instances are restarted. The only master host records that it
has moved, and so outranks its former server if users change both.

  --ip=ADDRESS    the new address, if this host has several
  --masters=LIST  the masters' addresses, with commas, if those have changed
  --copy          records that it is a clone, whose original goes on

usage: mesos hosts renew [flags]
example: sudo mesos hosts renew

Keeps this host's certificate and settings current. It also stores the current
list of masters. It runs until it is stopped, as the unit mesos-renew.

  --dir=PATH      the host's files (/etc/mesos-security)
  --until-removed exits with 3 when the leader says that this host was removed
)";

void AddPrintable(Table& table, std::vector<std::string> cells) {
  for (std::string& cell : cells) cell = Printable(cell);
  table.Add(std::move(cells));
}

void ListJoinedHosts(Session& session) {
  const auto list =
      session.Check(session.AskMaster<client::HostList>({.target = "/hosts"}));
  Table table(
      {{"NAME"}, {"ADDRESS"}, {"ROLE"}, {"AGENT"}, {"CERTIFICATE EXPIRES"}});
  for (const client::JoinedHost& host : list.hosts) {
    AddPrintable(
        table, {host.name, host.ip, host.role,
                !host.connected ? "disconnected"
                : host.silent   ? "silent"
                                : "connected",
                host.certificate_expires.empty() ? "not reported by mesos-renew"
                                                 : host.certificate_expires});
  }
  session.Show(list.source, table.Lines());
}

void CreateJoinToken(Session& session, const std::string& role,
                     const std::optional<flags::Duration>& lifetime) {
  if (const auto parsed = hosts::ParseRole(role); !parsed.ok()) {
    session.FailUsage(parsed.status().message());
  }
  http::Request request{.method = "POST", .target = "/join-tokens"};
  json::JsonWriter writer(&request.body);
  writer.StartObject().Key("role").String(role);
  if (lifetime)
    writer.Key("lifetime_seconds").Int(*lifetime / std::chrono::seconds(1));
  writer.EndObject();
  const auto created =
      session.Check(session.AskMaster<client::JoinTokenInfo>(request));
  session.Show(created.source, {created.token});
  session.Note(absl::StrCat("created the token ", created.id,
                            " for 'mesos join'; it expires at ",
                            created.expires));
}

void ListJoinTokens(Session& session) {
  const auto list = session.Check(
      session.AskMaster<client::JoinTokenList>({.target = "/join-tokens"}));
  Table table({{"ID"}, {"ROLE"}, {"EXPIRES"}, {"CREATOR"}});
  for (const client::JoinTokenInfo& token : list.tokens) {
    AddPrintable(table, {token.id, token.role, token.expires, token.creator});
  }
  session.Show(list.source, table.Lines());
}

void RevokeJoinToken(Session& session, const std::string& given) {
  // Not even a part of a token may appear in a URL, which is logged.
  const std::string id =
      given.size() > hosts::JoinTokenId("").size()
          ? hosts::JoinTokenId(
                session.Check(hosts::ParseJoinToken(given)).secret)
          : given;
  const json::Value answer = session.Check(session.MasterJson(
      {.method = "DELETE",
       .target = "/join-tokens/" + http::PercentEncode(id)}));
  session.Show(answer, {"revoked " + id});
}

[[noreturn]] void KeepRenewing(Session& session, const std::string& directory,
                               bool until_removed) {
  if (!directory.starts_with('/'))
    session.FailUsage("--dir must be an absolute path");
  const auto identity =
      ReadSecretFile(session.host(), directory + "/" + hosts::kIdentityFile);
  if (!identity.ok()) {
    session.Fail(
        absl::StrCat(identity.status().message(),
                     "; run this as root, after 'mesos init' or 'mesos join'"));
  }
  Shell& shell = session.shell();
  shell.LogProgress();
  io::Environment& environment = session.environment();
  const auto verifying = shell.NewTlsEnvironment(
      Shell::TlsFiles{directory + "/" + hosts::kAuthorityFile});
  const auto unverified =
      session.Check(shell.Trust(io::WithoutTls(environment.network()), "")(""));
  const auto replace = [&host = session.host()](const std::string& path,
                                                const std::string& text) {
    return host.ReplaceFile(path, text, 0644);
  };
  std::unique_ptr<settings::Daemons> daemons;
  std::optional<settings::Updater> updater;
  hosts::Renewer renewer(environment, verifying->network(), *unverified,
                         shell.pki(), directory, replace);
  // The units read only the default directory.
  if (directory == hosts::kDefaultDirectory) {
    daemons = session.Check(shell.tools().NewDaemons(directory));
    updater.emplace(environment, *daemons, directory, replace);
    renewer.make_report =
        std::bind_front(&settings::Updater::MakeReport, &*updater);
    renewer.on_order = std::bind_front(&settings::Updater::OnOrder, &*updater);
  }
  shell.RunLoopUntil([&] { return until_removed && renewer.removed(); });
  session.Fail(
      "this host was removed from its cluster; clear it with 'mesos leave "
      "--force'",
      Session::kFailed);
}

}  // namespace

void RunHostsCommand(Session& session) {
  std::optional<flags::Duration> expires;
  std::optional<std::string> directory;
  bool until_removed = false;
  session.AddFlag(&until_removed, "until_removed");
  session.AddFlag(&expires, "expires");
  session.AddFlag(&directory, "dir");
  std::string ip;
  std::string masters;
  session.AddFlag(&ip, "ip");
  session.AddFlag(&masters, "masters");
  bool is_copy = false;
  session.AddFlag(&is_copy, "copy");
  const std::vector<std::string> words = session.Parse({kHostsUsage, 0, 2});
  const std::string verb = words.empty() ? "" : words[0];
  if (expires && verb != "token")
    session.FailUsage("only 'token' takes --expires");
  if ((directory || until_removed) && verb != "renew")
    session.FailUsage("only 'renew' takes --dir and --until-removed");
  if ((!ip.empty() || !masters.empty()) && verb != "readdress")
    session.FailUsage("only 'readdress' takes --ip and --masters");
  if (is_copy && verb != "readdress")
    session.FailUsage("only 'readdress' takes --copy");
  if (words.empty()) return ListJoinedHosts(session);
  if (words.size() == 1) {
    if (verb == "readdress")
      return ReaddressHost(session, ip, masters, is_copy);
    if (verb == "tokens") return ListJoinTokens(session);
    if (verb == "renew")
      KeepRenewing(session, directory.value_or(hosts::kDefaultDirectory),
                   until_removed);
  } else if (!words[1].empty()) {
    if (verb == "token") return CreateJoinToken(session, words[1], expires);
    if (verb == "revoke") return RevokeJoinToken(session, words[1]);
  }
  session.FailUsage(
      "expected token agent, token master, tokens, revoke ID, readdress or "
      "renew");
}

}  // namespace quorate::cli::commands
