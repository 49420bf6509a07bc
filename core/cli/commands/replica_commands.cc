#include "core/cli/commands/replica_commands.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/names.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/framework_client.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli::commands {
namespace {

constexpr char kReplicasUsage[] = R"(usage: mesos replicas [flags] NAME
example: mesos replicas shop/postgres

Lists the numbered replicas of a service, with their hosts and volumes, and says
which one is the primary.
)";

constexpr char kReplaceUsage[] = R"(usage: mesos replace [flags] SERVICE-NUMBER
example: mesos replace shop/postgres-2

Starts one replica, such as shop/postgres-2, anew with empty volumes, on a host
that has no other replica, and waits until it is healthy. Use it when a host or
its data is lost for good. The program must fetch its data from the others.
'mesos volume list --deleted' shows for how long the former volumes are kept.

  --force           replace it although it is the primary, or others are down
  --dry-run         only check that it can be replaced
  --detach          return without waiting for the new replica
)";

// Marathon has elected a new leader by then.
constexpr io::Duration kReplicaPollTimeout = std::chrono::minutes(1);

std::string ReplicasPath(const std::string& id) {
  return "/v2/quorate/replicas" + client::IdPath(id);
}

// Marathon calls a replica healthy that only runs.
std::string ReplicaStateText(const answers::Replica& replica) {
  return replica.state() == "healthy" && replica.unchecked() ? "running"
                                                             : replica.state();
}

// `former` is the id of a task that does not count.
void AwaitHealthyReplica(Session& session, const std::string& id,
                         const std::string& name,
                         const std::string& former = "",
                         std::optional<io::Duration> limit = {}) {
  const io::Instant start = session.clock().Now();
  session.SetOngoingWork(Printable(absl::StrCat(
      name,
      " comes back without this command; 'mesos replicas' shows its state")));
  std::string shown;
  for (io::Instant answered = session.clock().Now();;) {
    session.Sleep(std::chrono::seconds(1));
    auto answer = FetchReplicas(session, id);
    if (!answer.ok() && !absl::IsNotFound(answer.status()) &&
        session.clock().Now() - answered < kReplicaPollTimeout)
      continue;
    const auto list = session.Check(std::move(answer));
    answered = session.clock().Now();
    const auto replica =
        std::ranges::find(list.replicas(), name, &answers::Replica::name);
    if (replica == list.replicas().end())
      session.Because({client::kSupersededCode})
          .Fail(Printable(name + " was scaled away meanwhile"),
                Session::kFailed);
    if (replica->state() == "healthy" && replica->task_id() != former) {
      return session.Show(
          client::SourceOf(list),
          {Printable(absl::StrCat(name, " is ", ReplicaStateText(*replica),
                                  " on ", session.HostName(replica->host())))});
    }
    if (limit && answered - start >= *limit)
      session.Because({client::kUnfinishedCode})
          .Fail(Printable(name + " is not up again yet"), Session::kFailed);
    if (std::exchange(shown, list.reason()) != list.reason())
      session.Progress(Printable(shown));
  }
}

}  // namespace

void ShowReplicas(Session& session) {
  const std::vector<std::string> words = session.Parse({kReplicasUsage, 1, 1});
  const auto list = session.Check(FetchReplicas(
      session, FindApp(session, ServiceIfReplica(session, words.front())).id));
  Table table({{"REPLICA"}, {"HOST"}, {"STATE"}, {"ROLE"}, {"VOLUMES"}});
  for (const answers::Replica& each : list.replicas()) {
    table.Add({each.name(), session.HostName(each.host()),
               ReplicaStateText(each), each.primary() ? "primary" : "",
               absl::StrJoin(each.volumes(), ",")});
  }
  std::vector<std::string> lines = table.Lines();
  if (list.replicas().empty())
    lines = {"It has no numbered replicas; 'mesos show' lists its tasks."};
  if (!list.reason().empty()) lines.push_back(Printable(list.reason()));
  session.Show(client::SourceOf(list), lines);
}

void RestartReplica(Session& session, const Replica& replica,
                    const DeployOptions& options) {
  if (replica.status.task_id().empty())
    session.Because({client::kNotRunningCode})
        .Fail(Printable(absl::StrCat(
            replica.status.name(), " has no task; ",
            problems::Advice(problems::Remedy::kExplainApp, replica.service),
            " tells why")));
  const auto list = session.Check(FetchReplicas(session, replica.service));
  for (const answers::Replica& other : list.replicas()) {
    if (options.force || other.name() == replica.status.name() ||
        other.state() == "healthy" || replica.status.state() != "healthy")
      continue;
    session.Because({client::kNotRunningCode})
        .Fail(Printable(absl::StrCat(other.name(), " is ", other.state(),
                                     "; wait for it, or add --force")));
  }
  // Marathon refuses a restart after which the service could not start again.
  const auto plan = session.Check(session.AskMarathon<client::DryRun>(
      {.method = "POST",
       .target = absl::StrCat("/v2/apps", client::IdPath(replica.service),
                              "/restart?dryRun=true",
                              options.force ? "&force=true" : "")}));
  if (!plan.locked_by.empty() && !options.force)
    session.Because({client::kLockedCode})
        .Fail(Printable(replica.service) +
              " is being deployed; wait for that, or add --force");
  const std::string line = Printable(absl::StrCat(
      replica.status.name(), replica.status.primary() ? ", the primary," : "",
      options.dry_run ? " would restart" : " restarts"));
  if (!options.dry_run) {
    session.Check(session.Marathon(
        {.method = "DELETE",
         .target = absl::StrCat(
             "/v2/apps", client::IdPath(replica.service), "/tasks/",
             http::PercentEncode(replica.status.task_id()))}));
  }
  if (options.dry_run || options.detach)
    return session.Show(client::SourceOf(list), {line});
  session.Progress(line);
  AwaitHealthyReplica(session, replica.service, replica.status.name(),
                      replica.status.task_id(), options.wait);
}

void ReplaceReplica(Session& session) {
  bool force = false;
  bool dry_run = false;
  bool detach = false;
  session.AddFlag(&force, "force");
  session.AddFlag(&dry_run, "dry_run");
  session.AddFlag(&detach, "detach");
  const std::string word = session.Parse({kReplaceUsage, 1, 1}).front();
  const size_t dash = word.rfind('-');
  int index = 0;
  if (dash == word.npos || !absl::SimpleAtoi(word.substr(dash + 1), &index))
    session.FailUsage(
        "name one replica, such as shop/postgres-2; 'mesos replicas NAME' "
        "lists "
        "them");
  const std::string id = FindApp(session, word.substr(0, dash)).id;
  const auto answer = session.Check(session.AskMarathon<answers::ReplicaList>(
      {.method = "POST",
       .target = absl::StrCat(ReplicasPath(id), "::replace?index=", index,
                              force ? "&force=true" : "",
                              dry_run ? "&dryRun=true" : "")}));
  const std::string name = absl::StrCat(id, "-", index);
  const std::string line = Printable(absl::StrCat(
      name, dry_run ? " would start" : " starts", " anew with empty volumes"));
  if (detach || dry_run) return session.Show(client::SourceOf(answer), {line});
  session.Progress(line);
  AwaitHealthyReplica(session, id, name);
}

}  // namespace quorate::cli::commands
