#include "core/cli/commands/admin/https_command.h"

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/commands/user_paths.h"
#include "core/protocol/answers/ingress.pb.h"

namespace quorate::cli::commands {
namespace {

constexpr char kHttpsUsage[] = R"(usage: mesos https [enable|disable] ...
example: mesos https

Lists the public certificates. A service gets one with Traefik's label
tls.certresolver, or with HAPROXY_n_ACME=true. The exit status is 3 if one is
missing or cannot be renewed. enable needs --server and --email, and for
--wildcards also --dns.

usage: mesos https enable --server=URL --email=ADDRESS [flags]
example: mesos https enable --email=ops@example.com \
           --server=https://acme-v02.api.letsencrypt.org/directory

Chooses the ACME server, and accepts its terms of service. Repeating it retries
all failed names at once, and keeps the wildcards unless --wildcards is given.

  --server=URL          the server's directory; the example has Let's Encrypt's
  --email=ADDRESS       the contact of the cluster's account
  --server-ca=FILE      the authority of a private server's own certificate
  --check-address=HOST  a load balancer's host[:port], at which Marathon tests
                        challenges if it cannot reach the public addresses
  --wildcards=NAMES     such as '*.example.com', separated by commas; all host
                        names directly below one share its certificate; none
                        removes them
  --dns=PROVIDER        the wildcards' DNS provider; see 'lego dnshelp'
  --dns-env=FILE        the provider's credentials, as lines of NAME=VALUE
  --dns-resolver=HOST   a name server's host[:port], in place of the system's
  --dns-unchecked       does not wait until the zone's name servers have the
                        challenge, for hosts that cannot reach them
  --discard-unreadable  deletes the account and the certificates that Marathon's
                        --certificates_key does not decrypt, if the key is lost

usage: mesos https disable
example: mesos https disable

Stops ordering and renewing certificates. They are served until they expire.
)";

struct AcmeFlags {
  std::optional<std::string> server, email, server_ca, check_address;
  std::optional<std::string> wildcards, dns, dns_env, dns_resolver;
  bool dns_unchecked = false;
  bool discard_unreadable = false;
  bool operator==(const AcmeFlags&) const = default;
};

void WriteWildcards(Session& session, const AcmeFlags& flags,
                    json::JsonWriter& out) {
  if (!flags.wildcards) out.Key("keepWildcards").Bool(true);
  out.Key("wildcards").StartArray();
  for (const absl::string_view name :
       absl::StrSplit(flags.wildcards.value_or(""), ',', absl::SkipEmpty()))
    out.String(name);
  out.EndArray().Key("dnsProvider").String(flags.dns.value_or(""));
  out.Key("dnsResolver").String(flags.dns_resolver.value_or(""));
  out.Key("dnsUnchecked").Bool(flags.dns_unchecked);
  if (!flags.dns_env) return;
  const std::string text =
      session.Check(ReadSecretFile(session.host(), *flags.dns_env));
  out.Key("dnsVariables").StartObject();
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line.front() == '#') continue;
    const size_t equals = line.find('=');
    if (equals == line.npos || line.back() == '"' || line.back() == '\'')
      session.Fail("each line of --dns-env must be NAME=VALUE, without quotes");
    out.Key(line.substr(0, equals)).String(line.substr(equals + 1));
  }
  out.EndObject();
}

std::string AcmeSettingsJson(Session& session, const AcmeFlags& flags) {
  if (!flags.server || !flags.email) {
    session.FailUsage("'https enable' needs --server and --email");
  }
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("server").String(*flags.server);
  out.Key("email").String(*flags.email);
  if (flags.server_ca) {
    out.Key("serverCa")
        .String(
            session.Check(ReadSecretFile(session.host(), *flags.server_ca)));
  }
  WriteWildcards(session, flags, out);
  out.Key("checkAddress").String(flags.check_address.value_or("")).EndObject();
  return body;
}

std::string AcmeServerLine(const answers::CertificateList& list) {
  return list.server().empty()
             ? "no certificates are ordered; see 'mesos help https'"
             : "certificates are ordered from " +
                   Printable(absl::StrCat(
                       list.server(), list.wildcards().empty() ? "" : ", with ",
                       absl::StrJoin(list.wildcards(), " ")));
}

void ListPublicCertificates(Session& session) {
  const auto list = session.Check(session.AskMarathon<answers::CertificateList>(
      {.target = "/v2/quorate/certificates"}));
  Table table({{"NAME"}, {"VALID UNTIL"}, {"APPS"}});
  std::vector<std::string> problems;
  for (const answers::Certificate& each : list.certificates()) {
    table.Add({Printable(each.name()),
               each.valid_until().empty() ? "-" : Printable(each.valid_until()),
               Printable(absl::StrJoin(each.apps(), " "))});
    if (each.problem().empty()) continue;
    problems.push_back(
        Printable(absl::StrCat(each.name(), ": ", each.problem())));
  }
  std::vector<std::string> lines = table.Lines();
  lines.insert(lines.begin(), AcmeServerLine(list));
  lines.insert(lines.end(), problems.begin(), problems.end());
  session.Show(client::SourceOf(list), lines);
  if (!problems.empty()) session.Exit(Session::kFailed);
}

}  // namespace

void RunHttpsCommand(Session& session) {
  AcmeFlags flags;
  session.AddFlag(&flags.server, "server");
  session.AddFlag(&flags.email, "email");
  session.AddFlag(&flags.server_ca, "server_ca");
  session.AddFlag(&flags.check_address, "check_address");
  session.AddFlag(&flags.wildcards, "wildcards");
  session.AddFlag(&flags.dns, "dns");
  session.AddFlag(&flags.dns_env, "dns_env");
  session.AddFlag(&flags.dns_resolver, "dns_resolver");
  session.AddFlag(&flags.dns_unchecked, "dns_unchecked");
  session.AddFlag(&flags.discard_unreadable, "discard_unreadable");
  const std::vector<std::string> words = session.Parse({kHttpsUsage, 0, 1});
  if (flags.wildcards == "none") flags.wildcards = "";
  http::Request request{.method = "DELETE", .target = "/v2/quorate/acme"};
  if (!words.empty() && words[0] == "enable") {
    request.method = "PUT";
    if (flags.discard_unreadable) request.target += "?discardUnreadable=true";
    request.body = AcmeSettingsJson(session, flags);
  } else if (flags != AcmeFlags()) {
    session.FailUsage("only 'https enable' takes these flags");
  } else if (words.empty()) {
    return ListPublicCertificates(session);
  } else if (words[0] != "disable") {
    session.FailUsage("expected enable, disable or nothing");
  }
  const auto list =
      session.Check(session.AskMarathon<answers::CertificateList>(request));
  session.Show(client::SourceOf(list), {AcmeServerLine(list)});
}

}  // namespace quorate::cli::commands
