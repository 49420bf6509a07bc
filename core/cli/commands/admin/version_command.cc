#include "core/cli/commands/admin/version_command.h"

#include <algorithm>
#include <iterator>
#include <list>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/build/git_sha.h"
#include "core/base/build/release.h"
#include "core/base/http/client.h"
#include "core/base/http/url.h"
#include "core/base/text/table.h"
#include "core/base/version.h"
#include "core/cli/survey.h"
#include "core/protocol/client/cluster.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/quorum.h"
#include "core/protocol/client/refusal.h"
#include "io/status_macros.h"

namespace quorate::cli::commands {
namespace {

constexpr char kVersionUsage[] = R"(usage: mesos version [flags]
example: mesos version --daemons

Shows the version of Mesos that this program and each master report.

flags
  --daemons         adds the version of Quorate and the commit of each master,
                    host, Marathon and Chronos; the default on a terminal. To
                    see all instances of a Marathon or Chronos that uses
                    ZooKeeper, name them with --marathon or --chronos
)";

// Stays below the usual limit of 1024 open files.
constexpr size_t kMaxVersionRequests = 256;
// Stands for the versions that do not report their number.
constexpr char kEarlierRelease[] = "1 or 2";

struct Daemon {
  std::string program;
  std::string address;  // HOST:PORT.
  io::Network* network = nullptr;
  const char* path = "/version";
  // An object as /version has it, or why the daemon gave none.
  absl::StatusOr<json::Value> build = json::Value();
};

json::Value OwnBuild() {
  return json::Value(json::Value::Object{
      {"quorate_version", json::Value(std::string(kRelease))},
      {"version", json::Value(std::string(kVersion))},
      {"git_sha", json::Value(GitSha())}});
}

// Unlike SurveyMasters, keeps the reports if no master answers.
std::vector<StatusReport> AskMastersForVersions(Session& session) {
  if (!session.HasMaster()) return {};
  const auto masters = session.MasterEndpoints();
  if (!masters.ok()) {
    // A name that does not resolve is an error, and a silent ZooKeeper is not.
    const absl::string_view message = masters.status().message();
    if (client::CodesOf(masters.status())
            .contains(client::kUnresolvedMasterCode))
      session.Fail(message);
    session.Note(message);
    return {};
  }
  std::optional<Survey> survey;
  return session.Await<std::vector<StatusReport>>([&](auto done) {
    survey.emplace(session.clock(), session.environment().network(),
                   Survey::Options{.masters = *masters,
                                   .timeout = session.timeout(),
                                   .until_leader = false,
                                   .authorization = session.authorization()},
                   done);
  });
}

void ListMastersAndAgents(Session& session,
                          const std::vector<StatusReport>& masters,
                          std::vector<Daemon>& daemons) {
  if (masters.empty()) return;
  io::Network* network = &session.environment().network();
  for (const StatusReport& report : masters) {
    daemons.push_back({"master", report.master.ToString(), network});
  }
  const auto agents =
      session.AskMaster<client::AgentList>({.target = "/slaves"});
  if (!agents.ok()) {
    return session.Note(
        absl::StrCat("the agents are not shown: ", agents.status().message()));
  }
  for (const client::Agent& agent : agents->agents) {
    daemons.push_back({"agent", agent.Address(), network});
  }
}

// The leader knows the other instances only if they share a replicated log.
void ListInstances(Session& session, const char* program,
                   Session::Client* framework, std::vector<Daemon>& daemons) {
  if (framework == nullptr) return;
  const auto report = client::Decode<client::ReplicaList>(
      session.Send(*framework, {.target = "/quorate/replicas"}));
  if (client::NobodyListens(report.status()) && session.guesses()) return;
  if (!report.ok() && !absl::IsNotFound(report.status())) {
    session.Note(absl::StrCat("further instances of ", program,
                              " are not shown: ", report.status().message()));
  }
  std::vector<std::string> addresses;
  if (report.ok()) {
    for (const client::Replica& replica : report->replicas) {
      if (replica.state != "foreign") addresses.emplace_back(replica.address);
    }
  }
  if (addresses.empty()) {
    for (const io::Endpoint& server : framework->servers()) {
      addresses.push_back(server.ToString());
    }
  }
  std::ranges::sort(addresses);
  for (const std::string& address : addresses) {
    daemons.push_back({program, address,
                       &session.EnvironmentOf(*framework).network(),
                       "/quorate/version"});
  }
}

absl::StatusOr<io::Endpoint> EndpointOfDaemon(Session& session,
                                              const Daemon& daemon) {
  const std::optional<http::Url> url = http::ParseUrl(daemon.address);
  if (!url || !url->port) return absl::NotFoundError("its address is unknown");
  ASSIGN_OR_RETURN(const std::string ip, session.shell().ResolveIp(url->host));
  return io::Endpoint{ip, *url->port};
}

absl::StatusOr<json::Value> BuildFrom(
    const absl::StatusOr<http::Response>& response) {
  if (!response.ok()) return response.status();
  // Marathon and Chronos of version 2 have no such route.
  if (response->status == 404) return json::Value();
  if (response->status == 200) return json::Parse(response->body);
  return absl::UnavailableError(absl::StrCat("HTTP status ", response->status));
}

// Fills in the build of each daemon.
void AskForBuilds(Session& session, std::vector<Daemon>& daemons) {
  const http::ClientOptions limits = {.connect_timeout = session.timeout(),
                                      .response_timeout = session.timeout()};
  std::list<http::ClientConnection> open;
  for (Daemon& daemon : daemons) {
    const absl::StatusOr<io::Endpoint> endpoint =
        EndpointOfDaemon(session, daemon);
    if (!endpoint.ok()) {
      daemon.build = endpoint.status();
      continue;
    }
    session.shell().RunLoopUntil(
        [&] { return open.size() < kMaxVersionRequests; });
    const auto connection = open.emplace(open.end(), session.clock(),
                                         *daemon.network, *endpoint, limits);
    const bool is_public = absl::string_view(daemon.path) == "/version";
    connection->Send(Authorized({.target = daemon.path},
                                is_public ? "" : session.authorization()),
                     [&open, &daemon, connection](
                         const absl::StatusOr<http::Response>& response) {
                       daemon.build = BuildFrom(response);
                       open.erase(connection);
                     });
  }
  session.shell().RunLoopUntil([&] { return open.empty(); });
}

std::vector<std::string> VersionRow(const Daemon& daemon) {
  if (!daemon.build.ok()) {
    return {daemon.program, Printable(daemon.address), "?", "?", "?"};
  }
  const auto build = client::As<client::Build>(*daemon.build);
  // A hash has 40 digits, and may be followed by "-dirty".
  std::string commit(build.git_sha);
  if (commit.size() >= 40) commit.erase(12, 28);
  return {daemon.program, Printable(daemon.address),
          Printable(build.quorate_version.value_or(kEarlierRelease)),
          Printable(build.version), Printable(commit)};
}

json::Value DaemonsJson(const std::vector<Daemon>& daemons) {
  json::Value::Array all;
  for (const Daemon& daemon : daemons) {
    json::Value::Object entry = {{"program", json::Value(daemon.program)},
                                 {"address", json::Value(daemon.address)}};
    if (daemon.build.ok()) {
      for (const char* key : {"quorate_version", "version", "git_sha"}) {
        entry[key] = (*daemon.build)[key];
      }
    } else {
      entry["error"] =
          json::Value(std::string(daemon.build.status().message()));
    }
    all.emplace_back(std::move(entry));
  }
  return json::Value(std::move(all));
}

std::vector<Daemon> AskDaemons(Session& session,
                               const std::vector<StatusReport>& masters) {
  std::vector<Daemon> daemons;
  ListMastersAndAgents(session, masters, daemons);
  ListInstances(session, "marathon", session.FindMarathon(), daemons);
  ListInstances(session, "chronos", session.FindChronos(), daemons);
  AskForBuilds(session, daemons);
  for (const Daemon& daemon : daemons) {
    if (daemon.build.ok()) continue;
    session.Note(Printable(absl::StrCat("cannot ask the ", daemon.program,
                                        " at ", daemon.address, ": ",
                                        daemon.build.status().message())));
  }
  return daemons;
}

std::vector<std::string> DaemonLines(const std::vector<Daemon>& daemons) {
  Table table({{"PROGRAM"}, {"ADDRESS"}, {"QUORATE"}, {"MESOS"}, {"COMMIT"}});
  table.Add(VersionRow({.program = "mesos", .build = OwnBuild()}));
  for (const Daemon& daemon : daemons) table.Add(VersionRow(daemon));
  return table.Lines();
}

}  // namespace

// Succeeds without a cluster, because the program's own version needs none.
// Scripts read the lines about the masters, and should not wait for every
// agent, so they get the table only on request.
void ShowVersion(Session& session) {
  bool wants_daemons = session.terminal().IsTerminal(io::kStdout);
  session.AddFlag(&wants_daemons, "daemons");
  // Scripts pass these to every command that shows the cluster.
  bool all = false;
  std::optional<std::string> replica_credential;
  session.AddFlag(&all, "all");
  session.AddFlag(&replica_credential, "replica_credential");
  session.AcceptAnyRelease();
  session.Parse({kVersionUsage});

  const std::vector<StatusReport> masters = AskMastersForVersions(session);
  std::vector<std::string> lines = {absl::StrCat("mesos ", kVersion)};
  json::Value::Object versions;
  for (const StatusReport& report : masters) {
    const std::string address = report.master.ToString();
    const std::string version = report.Decoded().version;
    if (report.status.ok()) versions[address] = json::Value(version);
    lines.push_back(Printable(absl::StrCat(
        "master ", report.status.ok() ? version : report.status.message(), ", ",
        address)));
  }
  json::Value::Object answer = OwnBuild().members();
  answer["masters"] = json::Value(std::move(versions));
  if (wants_daemons) {
    const std::vector<Daemon> daemons = AskDaemons(session, masters);
    answer["daemons"] = DaemonsJson(daemons);
    lines.emplace_back();
    std::ranges::move(DaemonLines(daemons), std::back_inserter(lines));
  }
  session.Show(json::Value(std::move(answer)), lines);
  if (!wants_daemons && !session.json()) {
    session.Note(absl::StrCat("this is Quorate ", kRelease,
                              "; --daemons shows the version of each daemon"));
  }
}

}  // namespace quorate::cli::commands
