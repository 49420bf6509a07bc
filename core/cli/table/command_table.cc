#include "core/cli/table/command_table.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/version.h"
#include "core/cli/commands/account_commands.h"
#include "core/cli/commands/admin/hosts_command.h"
#include "core/cli/commands/admin/https_command.h"
#include "core/cli/commands/admin/login_command.h"
#include "core/cli/commands/admin/token_command.h"
#include "core/cli/commands/admin/version_command.h"
#include "core/cli/commands/alerts_command.h"
#include "core/cli/commands/balancer_command.h"
#include "core/cli/commands/change_commands.h"
#include "core/cli/commands/cluster_commands.h"
#include "core/cli/commands/down_command.h"
#include "core/cli/commands/drain_command.h"
#include "core/cli/commands/history_command.h"
#include "core/cli/commands/hosts/backup_command.h"
#include "core/cli/commands/hosts/join_commands.h"
#include "core/cli/commands/hosts/keys_command.h"
#include "core/cli/commands/hosts/leave_command.h"
#include "core/cli/commands/hosts/readdress_command.h"
#include "core/cli/commands/hosts/recover_command.h"
#include "core/cli/commands/hosts/restore_command.h"
#include "core/cli/commands/hosts/slow_host.h"
#include "core/cli/commands/instances/copy_command.h"
#include "core/cli/commands/instances/events_command.h"
#include "core/cli/commands/instances/exec_command.h"
#include "core/cli/commands/instances/follower_task.h"
#include "core/cli/commands/instances/logs_command.h"
#include "core/cli/commands/instances/stats_command.h"
#include "core/cli/commands/instances/volume_stream_command.h"
#include "core/cli/commands/migrate/export_command.h"
#include "core/cli/commands/migrate/migrate_command.h"
#include "core/cli/commands/migrate/simulate_command.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/operations_command.h"
#include "core/cli/commands/project_commands.h"
#include "core/cli/commands/promote_command.h"
#include "core/cli/commands/ps_command.h"
#include "core/cli/commands/rebalance_command.h"
#include "core/cli/commands/replica_commands.h"
#include "core/cli/commands/secret_command.h"
#include "core/cli/commands/settings_commands.h"
#include "core/cli/commands/status_commands.h"
#include "core/cli/commands/view_commands.h"
#include "core/flags/flags.h"
#include "core/flags/text.h"

namespace quorate::cli::commands {
namespace {

// A row without `run` is a heading of the help.
struct Subcommand {
  const char* name;
  const char* summary = "";
  std::function<void(Session&)> run = nullptr;
};

// clang-format off
const Subcommand kCommands[] = {
    {"every day"},
    {"deploy", "deploys a Compose project, a single service or a job", DeployWithImports},
    {"follow", "has the cluster deploy each commit of a Git repository", FollowOrServe},
    {"ps", "lists the containers of a project", ShowContainers},
    {"logs", "the output of a project, a service or a job", ShowLogs},
    {"stats", "the CPUs, memory, disk and network that are in use", ShowStats},
    {"exec", "runs a command in a container", Exec},
    {"run", "runs a job now, or a command in a new container of a service", RunJobOrService},
    {"cp", "copies files out of or into a container", CopyTaskFiles},
    {"restart", "restarts a project or a service", Restart},
    {"stop", "stops a project or a service, or the runs of a job", Stop},
    {"start", "starts a stopped project or service again", StartProject},
    {"scale", "sets the number of a service's replicas", Scale},
    {"down", "deletes a project, and keeps its volumes", TakeProjectDown},
    {"projects", "lists the Compose projects", ShowProjects},
    {"files", "prints the Compose files of a deployed project", ShowProjectFiles},
    {"history", "the versions of a project or a service, or the runs of a job", ShowHistory},
    {"rollback", "returns to the previous version", Rollback},
    {"why", "why a service or a job does not run", Why},
    {"events", "what has happened to services, jobs and hosts", ShowEvents},
    {"status", "all servers and their problems on one screen", ShowStatus},

    {"data and sites"},
    {"volume", "lists, backs up, restores, moves and deletes volumes", RunVolumeCommandWithStreams},
    {"secret", "sets, lists and deletes secrets", RunSecretCommand},
    {"registry", "stores the logins for private images", RunRegistryCommand},
    {"https", "turns on public certificates, and lists them", RunHttpsCommand},
    {"balancer", "the load balancers, and their floating address", RunBalancerCommand},

    {"hosts and users"},
    {"init", "founds a secured cluster on this host", InitCluster},
    {"join", "adds this host to a cluster", JoinCluster},
    {"leave", "takes this host, or a dead one, out of the cluster", LeaveCluster},
    {"hosts", "the hosts that have joined, and join tokens", RunHostsCommand},
    {"drain", "moves the services off a host", Drain},
    {"rebalance", "spreads instances over hosts and zones", Rebalance},
    {"operations", "lists, follows and cancels drains and other long work", ManageOperations},
    {"label", "sets the labels and zones of hosts", ManageLabels},
    {"settings", "shows and changes the flags of all hosts", ManageSettings},
    {"alerts", "sends problems to a webhook or to Prometheus", RunAlertsCommand},
    {"login", "gives this machine a profile for a secured cluster", LogIn},
    {"user", "lists, adds and removes users, and sets passwords", RunUserCommand},
    {"team", "lists, adds, changes and removes teams", RunTeamCommand},
    {"backup", "saves the masters, Marathon and Chronos in one file", BackUpCluster},
    {"restore", "makes a new first master from that file", RestoreCluster},
    {"recover", "revives a cluster that has lost a majority of its masters", RecoverCluster},
    {"keys", "replaces the keys that a removed master knew", ManageKeys},
    {"version", "the versions of this program and of all daemons", ShowVersion},

    {"rehearsals"},
    {"export", "writes the hosts, services and jobs to a file", ExportCluster},
    {"simulate", "rehearses the loss of a host, or a change, on that file", Simulate},

    {"single services and jobs"},
    {"apps", "lists the services of all projects, and single ones", ShowApps},
    {"jobs", "lists the jobs, or the runs of one", ShowJobs},
    {"show", "the state and the definition of a service or a job", ShowWorkload},
    {"delete", "deletes one service or job", Delete},
    {"promote", "continues an upgrade that is held at its canaries", Promote},
    {"replicas", "the numbered replicas of a service, and its primary", ShowReplicas},
    {"replace", "starts a lost replica anew with empty volumes", ReplaceReplica},
    {"names", "the names of all services and jobs, for completion", ListNames},

    {"for operators of Mesos"},
    {"masters", "the masters that answer, and the leader", ShowMasters},
    {"quorum", "the health of each master, with advice", ShowQuorum},
    {"log", "the masters' replicated log", ShowReplicatedLog},
    {"reinitialize", "replaces a lost log, and keeps the agents", Reinitialize},
    {"agents", "the agents of the cluster", ShowAgents},
    {"tasks", "the running tasks", ShowTasks},
    {"frameworks", "the frameworks", ShowFrameworks},
    {"roles", "each role with its weight, resources and quota", ShowRoles},
    {"maintain", "schedules the downtime of hosts", Maintain},
    {"security", "certificates, credentials, ACLs and tokens",
     RunTokenOrSecurityCommand},
    {"migrate", "moves a Mesos installation to this cluster", Migrate},
};
// clang-format on

constexpr char kCommonHelp[] = R"(
In Mesos' terms, a project is a group, a service is an app, an instance is a
task, and a host is an agent. Most commands for a service take any app or pod.

'mesos help COMMAND [VERB]' explains one command, with an example.

flags
  --master=WHERE    host[:port],... of masters, not necessarily all, or
                    zk://host:port,.../path; or MESOS_MASTER (127.0.0.1:5050)
  --marathon=WHERE  host:port,... or http[s]://host:port; or MESOS_MARATHON or
                    MARATHON_URL (as the masters know it, or 127.0.0.1:8080)
  --chronos=WHERE   the same for Chronos; or MESOS_CHRONOS (127.0.0.1:4400)
  --credential=FILE your name and password, or a token; or MESOS_CREDENTIAL or
                    MESOS_TOKEN. For TLS, set LIBPROCESS_SSL_ENABLED=true and
                    LIBPROCESS_SSL_CA_FILE. MESOS_LOGIN, from 'mesos login
                    --print', replaces all these variables
  --profile=NAME    takes all these variables from ~/.config/mesos/NAME.conf, or
                    from a path; or MESOS_PROFILE. If no server is named, the
                    profile 'default' applies, or else this host's files in /etc
  --json            for scripts: JSON on standard output
  --timeout=TIME    for each answer (5s; 30s for Marathon and Chronos)

A TIME is written like 30s, 10m, 1h30m, 1d or 2w.

A flag may have underscores in place of its hyphens, as in --work_dir.

exit status
  0  done
  1  a server does not answer or refuses, or a file cannot be used
  2  a wrong command line
  3  a deployment or a run failed, or the cluster is degraded
  4  the cluster is unavailable
)";

std::string HelpOfAllCommands() {
  std::string text =
      "usage: mesos COMMAND [flags]\n\nexample: mesos deploy .\n";
  for (const Subcommand& command : kCommands) {
    if (command.run == nullptr) {
      absl::StrAppend(&text, "\n", command.name, "\n");
    } else {
      absl::StrAppendFormat(&text, "  %-12s  %s\n", command.name,
                            command.summary);
    }
  }
  return text + kCommonHelp;
}

std::string UnknownCommand(const std::string& word,
                           const std::vector<std::string>& arguments) {
  // The words that Docker and other schedulers use.
  const std::map<std::string, std::string> synonyms = {
      {"apply", "deploy"},
      {"describe", "show"},
      {"kill", "stop"},
      {"ls", "apps"},
      {"nodes", "agents"},
      {"attach", "logs -f"},
      {"build", "deploy . --build"},
      {"config", "deploy . --print"},
      {"create", "deploy"},
      {"images", "ps"},
      {"info", "status"},
      {"inspect", "show"},
      {"node", "hosts"},
      {"pause", "stop"},
      {"port", "ps"},
      {"pull", "deploy . --pull"},
      {"push", "deploy . --registry=HOST"},
      {"service", "apps"},
      {"stack", "projects"},
      {"swarm", "init"},
      {"top", "exec NAME ps"},
      {"unpause", "start"},
      {"up", "deploy ."},
      {"update", "deploy"},
      {"volumes", "volume list"},
      {"remove", "delete"},
      {"revert", "rollback"},
      {"rm", "delete"},
      {"slaves", "agents"}};
  const std::string& verb =
      word == "compose" && !arguments.empty() ? arguments[0] : word;
  const std::optional<std::string> near =
      synonyms.contains(verb) ? synonyms.at(verb)
                              : flags::Nearest(verb, CommandNames(), 2);
  return absl::StrCat("there is no command '", flags::Printable(word), "'",
                      near ? "; did you mean 'mesos " + *near + "'?" : "",
                      "\nTry 'mesos --help'.");
}

// An empty `command` prints the help.
[[noreturn]] void RunNamedCommand(Shell& shell, const std::string& command,
                                  const std::vector<std::string>& arguments) {
  const auto has = [&](const char* flag) {
    return std::ranges::count(arguments, flag) > 0;
  };
  if (command == "help") {
    const bool names_one = !arguments.empty() && !arguments[0].starts_with("-");
    std::vector<std::string> rest = {"--help"};
    // As in 'mesos help volume move'.
    for (size_t i = 1; i < arguments.size() && !arguments[i].starts_with("-");
         ++i)
      rest.push_back(arguments[i]);
    RunNamedCommand(shell, names_one ? arguments[0] : "", rest);
  }
  Session session(shell, command, arguments);
  AdaptTimeoutToHost(session);
  if (command.empty() && has("--version")) {
    session.Write(
        io::kStdout,
        flags::FlagSet({.name = "mesos", .version = kVersion}).VersionText());
    session.Exit(Session::kOk);
  }
  if (command.empty()) {
    const bool asked = has("--help") || has("-h");
    session.Write(asked ? io::kStdout : io::kStderr, HelpOfAllCommands());
    session.Exit(asked ? Session::kOk : Session::kUsageError);
  }
  for (const Subcommand& row : kCommands) {
    if (row.run == nullptr || command != row.name) continue;
    // A follower sees the host's files, but not its addresses.
    if (!has("readdress") && command != "follow" &&
        !shell.host().Variable("QUORATE_SOURCE_ROOT"))
      NoteLostAddress(session);
    row.run(session);
    session.Exit(Session::kOk);
  }
  session.Fail(UnknownCommand(command, arguments), Session::kUsageError);
}

}  // namespace

void RunCommandLine(Shell& shell, std::vector<std::string> arguments) {
  // The flags of every command may also precede it.
  const std::set<std::string> with_value = {"--master",  "--marathon",
                                            "--chronos", "--credential",
                                            "--profile", "--timeout"};
  std::string command;
  for (size_t i = 0; i < arguments.size(); ++i) {
    if (with_value.contains(arguments[i])) {
      ++i;
    } else if (!arguments[i].starts_with("-")) {
      command = arguments[i];
      arguments.erase(std::next(arguments.begin(), static_cast<int>(i)));
      break;
    }
  }
  RunNamedCommand(shell, command, arguments);
}

std::vector<std::string> CommandNames() {
  std::vector<std::string> names;
  for (const Subcommand& command : kCommands) {
    if (command.run != nullptr) names.emplace_back(command.name);
  }
  return names;
}

}  // namespace quorate::cli::commands
