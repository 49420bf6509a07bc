#include "core/cli/commands/admin/login_command.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/http/client.h"
#include "core/base/http/tunnel.h"
#include "core/base/json/writer.h"
#include "core/base/text/table.h"
#include "core/cli/commands/environment_with_network.h"
#include "core/cli/commands/servers.h"
#include "core/cli/commands/user_paths.h"
#include "core/cli/setup/packed_login.h"
#include "core/cli/setup/settings.h"
#include "core/hosts/endpoints.h"
#include "core/hosts/files.h"
#include "core/hosts/join_token.h"
#include "core/protocol/client/credentials.h"
#include "core/protocol/client/hosts.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"
#include "core/security/auth/access_token.h"
#include "core/security/auth/credentials.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kLoginUsage[] =
    R"(usage: mesos login MASTER --user=NAME (--ca-hash=HASH | --ca-file=FILE)
example: mesos login 203.0.113.10 --user=alice --ca-hash="$HASH"

Asks for your password, or reads it from standard input, and writes a profile
with a token to ~/.config/mesos. The password is not stored, and is sent only to
a master that has a certificate of the cluster's authority. Repeat the command
when the token has expired.

MASTER is host[:port],... by which this machine reaches a master: its own or
public address, a DNS name, a TCP load balancer or an SSH tunnel. A cluster from
'mesos init' needs no other port.

  --user=NAME       your user name
  --ca-hash=HASH    the SHA-256 of the authority's file, as 'mesos init' prints
  --ca-file=FILE    that file itself, for a cluster that was set up by hand
  --profile=NAME    the profile to write (default)
  --expires=TIME    how long the token is valid (30days)
  --print           writes no profile, and prints one line instead. A CI job
                    needs only that line, in the secret variable MESOS_LOGIN
)";

// Sends nothing but the request, because the server cannot be verified yet.
absl::StatusOr<std::string> FetchAuthority(Session& session,
                                           const io::Endpoint& master,
                                           const std::string& hash) {
  const auto plain = session.shell().NewTlsEnvironment(std::nullopt);
  ASSIGN_OR_RETURN(const auto network,
                   session.shell().Trust(plain->network(), "")(""));
  http::ClientConnection connection(session.clock(), *network, master,
                                    {.connect_timeout = session.timeout(),
                                     .response_timeout = session.timeout(),
                                     .max_body_bytes = 1 << 20});
  const auto response = session.Await<absl::StatusOr<http::Response>>(
      [&](auto done) { connection.Send({.target = "/join/authority"}, done); });
  const std::string server = "the master at " + master.ToString();
  if (!response.ok()) {
    return absl::UnavailableError(absl::StrCat(
        server, " cannot be reached: ", response.status().message()));
  }
  if (response->status != 200) {
    return absl::NotFoundError(absl::StrCat(
        server, " does not publish its authority (status ", response->status,
        "); copy its ca.pem here, and use --ca_file"));
  }
  ASSIGN_OR_RETURN(
      const auto answer,
      client::DecodeText<client::ClusterAuthority>(response->body));
  if (hosts::HexHash(answer.certificate) == hash) return answer.certificate;
  return absl::FailedPreconditionError(
      server +
      " has another authority than --ca_hash names, so it gets no password; "
      "check the address and the hash");
}

class LoginCommand {
 public:
  explicit LoginCommand(Session& session) : session_(session) {
    session.AddFlag(&user_, "user");
    session.AddFlag(&ca_hash_, "ca_hash");
    session.AddFlag(&ca_file_, "ca_file");
    session.AddFlag(&expires_, "expires");
    session.AddFlag(&print_, "print");
    const std::string master = session.Parse({.usage = kLoginUsage,
                                              .min_words = 1,
                                              .max_words = 1,
                                              .connects = false})[0];
    name_ = session.profile().value_or("default");
    absl::AsciiStrToLower(&ca_hash_);
    CheckFlags();
    addresses_ = NormalizeMasters(master);
    masters_ = session.Check(
        session.shell().ResolveMasters(addresses_, session.timeout()));
    if (masters_.masters.empty())
      session.FailUsage("MASTER is the host[:port] of a master");
    if (print_) return;
    const std::string path = ProfilePath(session.host(), name_);
    path_ = FromRoot(session.host(), path);
    const absl::Status made =
        session.host().disk().MakeDirectories(DirectoryOf(path_));
    if (!made.ok()) session.Fail(absl::StrCat(path, ": ", ReasonOf(made)));
  }

  void Run() {
    const std::string authority = ReadAuthority();
    const std::string file = print_ ? "" : StoreAuthority(authority);
    authorization_ = crypto::BasicAuthorization(session_.Check(
        auth::ParseSecret(user_, session_.shell().ReadSecret())));
    const auto plain = session_.shell().NewTlsEnvironment(std::nullopt);
    // Only `mesos init` publishes a hash, and keeps that name from agents.
    const auto to_entries = session_.Check(session_.shell().Trust(
        plain->network(),
        ca_hash_.empty() ? "" : hosts::kNameOfAnyMaster)(authority));
    const std::vector<io::Endpoint> members = AskForMembers(*to_entries);
    http::TunnelNetwork tunnels(
        session_.clock(), *to_entries,
        {masters_.masters, [this] { return authorization_; }});
    const bool is_outside =
        std::ranges::find_first_of(members, masters_.masters) == members.end();
    const bool uses_tunnels = (print_ || is_outside) && !members.empty() &&
                              Opens(tunnels, members[0]);
    if (print_ && !uses_tunnels) {
      session_.Fail(
          "--print needs a cluster from 'mesos init'; "
          "log in without it, and run 'mesos security token create'");
    }
    io::Network& below = uses_tunnels ? tunnels : plain->network();
    EnvironmentWithNetwork environment(*plain);
    environment.AddLayer(
        session_.Check(session_.shell().Trust(below, "")(authority)));
    LeaderClient leader(
        environment,
        {uses_tunnels ? election::MasterLocation{.masters = members} : masters_,
         session_.timeout(), authorization_});
    const client::NewToken created = CreateToken(leader);
    if (uses_tunnels || !is_outside)
      AwaitStandbys(environment.network(), members, created.text);
    const std::string packed =
        PackedLogin{authority, created.text, addresses_}.ToString();
    if (print_) return Print(packed, created.token);
    WriteProfile(
        uses_tunnels
            ? absl::StrCat("# The authority is that of ", file,
                           "\nMESOS_LOGIN=", packed, "\n")
            : absl::StrCat(
                  "MESOS_MASTER=\"", WriteList(leader),
                  "\"\nMESOS_TOKEN=", created.text,
                  "\nLIBPROCESS_SSL_ENABLED=true\nLIBPROCESS_SSL_CA_FILE=\"",
                  file, "\"\n"),
        created.token);
  }

 private:
  std::vector<StatusReport> Ask(io::Network& network, Survey::Options options) {
    std::optional<Survey> survey;
    return session_.Await<std::vector<StatusReport>>([&](auto done) {
      survey.emplace(session_.clock(), network, std::move(options), done);
    });
  }

  // Returns the addresses that the masters advertise.
  std::vector<io::Endpoint> AskForMembers(io::Network& network) {
    const auto reports = Ask(network, {.masters = masters_.masters,
                                       .timeout = session_.timeout(),
                                       .authorization = authorization_,
                                       .until_answer = true});
    for (const StatusReport& report : reports) {
      if (report.status.ok()) return MastersNamedBy(report);
    }
    FailWith(NoLeader(reports));
  }

  // A standby learns of the token a moment after the leader, and the next
  // command may enter through it.
  void AwaitStandbys(io::Network& network,
                     const std::vector<io::Endpoint>& members,
                     const std::string& token) {
    constexpr int kAttempts = 20;
    for (int i = 0; i < kAttempts && members.size() > 1; ++i) {
      const auto reports =
          Ask(network, {members, session_.timeout(), /*until_leader=*/true,
                        "Bearer " + token});
      if (std::ranges::none_of(reports, client::IsDenied,
                               &StatusReport::status))
        return;
      session_.Sleep(std::chrono::milliseconds(100));
    }
  }

  // Whether the master has tunnels at all; `to` itself may be down.
  bool Opens(http::TunnelNetwork& tunnels, const io::Endpoint& to) {
    std::unique_ptr<io::Connector> connector;
    return session_.Await<bool>([&](auto done) {
      connector = tunnels.Connect(to, session_.timeout(), [done](auto result) {
        done(!absl::IsUnimplemented(result.status()));
      });
    });
  }

  // Returns the file's path.
  std::string WriteList(const LeaderClient& leader) {
    std::set<io::Endpoint> masters(masters_.masters.begin(),
                                   masters_.masters.end());
    for (const StatusReport& report : leader.reports()) {
      if (!report.status.ok()) continue;
      for (const auto& named : MastersNamedBy(report)) masters.insert(named);
    }
    std::string list = absl::StrCat(DirectoryOf(path_), "/", name_, ".masters");
    Write(list, hosts::EndpointsText({masters.begin(), masters.end()}) + "\n");
    return list;
  }

  void WriteProfile(const std::string& variables, const client::Token& token) {
    Write(path_,
          absl::StrCat(kLoginComment,
                       Printable(absl::StrJoin(session_.arguments(), " ")),
                       "\n", variables));
    session_.Show(json::Value(json::Value::Object{
                      {"profile", json::Value(path_)},
                      {"token_id", json::Value(token.id)},
                      {"expires", json::Value(token.expires)}}),
                  {Printable(absl::StrCat("logged in as ", user_, " until ",
                                          token.expires, "; wrote ", path_)),
                   name_ == "default"
                       ? "try 'mesos status'"
                       : "try " + problems::Advice(
                                      problems::Remedy::kUseProfile, name_)});
  }

  void Print(const std::string& packed, const client::Token& token) {
    session_.Show(json::Value(json::Value::Object{
                      {"login", json::Value(packed)},
                      {"token_id", json::Value(token.id)},
                      {"expires", json::Value(token.expires)}}),
                  {packed});
    session_.Note(Printable(absl::StrCat(
        "keep this line secret, in MESOS_LOGIN; it is valid until ",
        token.expires, ", or until ",
        problems::Advice(problems::Remedy::kRevokeToken, token.id))));
  }

  [[noreturn]] void FailWith(const absl::Status& error) {
    if (!client::IsDenied(error)) session_.Fail(error.message());
    session_.Fail(
        "the masters refuse this user or password; an administrator resets it "
        "with 'mesos user passwd', or adds it to their --credentials");
  }

  void CheckFlags() {
    if (user_.empty() || ca_hash_.empty() == ca_file_.empty()) {
      session_.FailUsage("give --user, and one of --ca_hash and --ca_file");
    }
    if (!ca_hash_.empty() &&
        (ca_hash_.size() != 64 ||
         !std::ranges::all_of(ca_hash_, absl::ascii_isxdigit))) {
      session_.FailUsage("--ca_hash has 64 hexadecimal digits");
    }
    if (!std::ranges::all_of(name_, [](char c) {
          return absl::ascii_isalnum(c) || absl::StrContains("._-", c);
        })) {
      session_.FailUsage("--profile is a name of letters, digits and '._-'");
    }
    if (print_ && session_.profile())
      session_.FailUsage("--print writes no profile; omit --profile");
    if (!session_.servers().empty()) {
      session_.FailUsage("name only MASTER, which knows the other servers");
    }
  }

  std::string ReadAuthority() {
    absl::StatusOr<std::string> text;
    if (!ca_file_.empty()) text = ReadSecretFile(session_.host(), ca_file_);
    for (const io::Endpoint& master : masters_.masters) {
      if (ca_file_.empty() && !text.ok())
        text = FetchAuthority(session_, master, ca_hash_);
    }
    if (!absl::StrContains(session_.Check(text), "BEGIN CERTIFICATE")) {
      session_.Fail("the authority's file holds no certificate in PEM format");
    }
    return *text;
  }

  // Returns the file's path. Its name comes from its content, so it replaces
  // nothing that another profile uses.
  std::string StoreAuthority(const std::string& text) {
    std::string file = absl::StrCat(DirectoryOf(path_), "/ca-",
                                    hosts::HexHash(text).substr(0, 16), ".pem");
    const std::string old = ReadSecretFile(session_.host(), path_).value_or("");
    if (!old.empty() && !absl::StrContains(old, file)) {
      session_.Fail(path_ +
                    " was written by hand or for another cluster; choose "
                    "another --profile=NAME, or delete that file");
    }
    Write(file, text);
    return file;
  }

  client::NewToken CreateToken(LeaderClient& leader) {
    http::Request request{.method = "POST", .target = "/tokens"};
    json::JsonWriter writer(&request.body);
    writer.StartObject()
        .Key("description")
        .String(print_ ? "mesos login --print" : "mesos login");
    if (expires_)
      writer.Key("lifetime_seconds").Int(*expires_ / std::chrono::seconds(1));
    writer.EndObject();
    const auto body = session_.Await<absl::StatusOr<std::string>>(
        [&](auto done) { leader.Send(request, done); });
    if (!body.ok()) FailWith(body.status());
    const auto created =
        session_.Check(client::DecodeText<client::NewToken>(body));
    if (!auth::IsAccessToken(created.text))
      session_.Fail("the master's answer holds no token");
    return {created.text, created.token};
  }

  void Write(const std::string& path, const std::string& text) {
    const absl::Status written = session_.host().ReplaceFile(path, text, 0600);
    if (!written.ok()) session_.Fail(written.message());
  }

  Session& session_;
  std::string user_;
  std::string ca_hash_;
  std::string ca_file_;
  std::optional<flags::Duration> expires_;
  bool print_ = false;
  std::string name_;
  std::string addresses_;
  std::string authorization_;
  std::string path_;  // Of the profile.
  election::MasterLocation masters_;
};

}  // namespace

void LogIn(Session& session) { LoginCommand(session).Run(); }

}  // namespace quorate::cli::commands
