#include "core/cli/commands/volume_command.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "core/base/text/table.h"
#include "core/cli/commands/deployments.h"
#include "core/cli/commands/host_names.h"
#include "core/cli/commands/names.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/cli/drain/drain_client.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/maintenance.h"
#include "core/protocol/problems/remedies.h"
#include "core/protocol/problems/volumes.h"

namespace quorate::cli::commands {

const char kVolumeUsage[] =
    R"(usage: mesos volume VERB [flags] [VOLUME]
example: mesos volume ls
         mesos volume move /shop/pgdata --to=host2

A volume has a name such as /shop/pgdata, and stays until it is deleted. In a
project's directory, VOLUME may be the name in its Compose file.

usage: mesos volume list [--deleted] [PROJECT]
       mesos volume ls [--deleted] [PROJECT]
example: mesos volume list shop

Lists the volumes, with their hosts, usage and states. The default is all
projects, but for ls the project of this directory.

  --deleted         also lists the deleted ones that are still kept

usage: mesos volume show VOLUME|SERVICE
       mesos volume inspect VOLUME|SERVICE
example: mesos volume show /shop/pgdata

Shows a volume, or each volume of a service.

usage: mesos volume create --host=HOST VOLUME
example: mesos volume create /reports/data --host=host2

Creates an empty volume. A service creates its own, but a job does not.

  --host=HOST       the host that gets it

usage: mesos volume delete [flags] VOLUME
       mesos volume rm [flags] VOLUME
example: mesos volume delete /shop/cache

Deletes a volume. Its data is kept for 'mesos volume restore', by default for a
week. On a terminal, the command asks before it destroys data.

  --purge           destroys the data without asking, also that of the volume's
                    earlier deletions
  --copy=ID         destroys one copy that a move has left
  --force           also deletes the volume of a service that does not run,
                    which then starts empty
  --dry-run         shows what would change, and changes nothing

For operators of Mesos: VOLUME may be a deleted app or pod, whose kept
persistent volumes are then destroyed.

  --instance=ID     destroys the volumes of one instance that has no task; if
                    its app still exists, a new one starts with empty volumes
  --kind=KIND       named or persistent, if the word stands for both

usage: mesos volume import [flags] VOLUME DIRECTORY|FILE|-
example: mesos volume import /shop/uploads ./uploads

Creates a volume from a directory or a tar archive. Files keep their owners,
modes and times. '-' is standard input, and an archive may be compressed with
gzip. No service can use the volume until all data has arrived.

  --to=HOST         by default the host with the project's other volumes, or
                    else the one with the most free memory
  --replace         replaces a volume that exists. Its services are restarted,
                    and its former data is kept for a time

usage: mesos volume export [flags] VOLUME DIRECTORY|-
example: mesos volume export --stop /shop/pgdata ./pgdata

Copies a volume into a new directory or a tar stream. '-' is standard output.
Files keep their modes and times, and in DIRECTORY their owners if you are root.

  --stop            stops the volume's services until the copy has ended
  --live            reads while they run; unsafe for a database

usage: mesos volume move [flags] VOLUME
example: mesos volume move /shop/pgdata --to=host2

Moves a volume to another host. It copies while the volume's services run, stops
them for the last changes, verifies the copy, and keeps the source for a time.
The move goes on if the command is interrupted.

  --to=HOST         by default a host that fits
  --force           goes on although another instance is down
  --detach          does not wait
  --wait=TIME       exits with 3 if it takes longer; it goes on

For operators of Mesos: VOLUME may be an app or a pod with persistent volumes.

  --instance=ID     moves those of one instance
  --all             moves those of every instance, one after the other

usage: mesos volume backup [flags] PROJECT|SERVICE|VOLUME
example: mesos volume backup shop --every=1d --at=03:00 \
           --repository=rest:https://nas.example.com --secret=backups/password

Backs volumes up, now or on a schedule. It copies all volumes of a service on
their disk, pauses the service for the last changes, and uploads the copy with
restic. The backup goes on if the command is interrupted.

  --repository=URL  a restic location, or a directory that all hosts share
  --secret=NAME     the secret with the repository's password
  --password-file=PATH
                    instead, a file with that password on the hosts
  --secret-env=VARIABLE=SECRET
                    a variable for restic, such as a key for S3; may be repeated
  --every=TIME      repeats the backup; without this, a schedule stays as it is
  --at=HH:MM        with --every: the time of day, in UTC
  --keep=N          keeps the last N backups; the default with --every is 7, and
                    those by hand are counted apart from a schedule's
  --all, --no-all   backs up every replica of a service, or one for all. By
                    default, only a service with x-primary takes one
  --only            leaves out the other volumes of VOLUME's services
  --before=COMMAND  first runs this in the service's container, such as a dump
  --in=NAME         the service or the container for that, if there are several
  --max-pause=TIME  gives the backup up after a pause this long (30s)
  --stop            makes no local copy, and stops the services for the upload
  --live            neither copies nor pauses; unsafe for a database
  --force           goes on although another instance is down
  --detach          does not wait
  --wait=TIME       exits with 3 if it takes longer; it goes on

For operators of Mesos: SERVICE may be an app or a pod with persistent volumes.

  --instance=ID     backs up those of one instance

usage: mesos volume backups [PROJECT|SERVICE|VOLUME]
example: mesos volume backups shop

Lists the schedules, and the backups that are kept.

usage: mesos volume unschedule PROJECT|SERVICE|VOLUME
example: mesos volume unschedule shop

Ends scheduled backups.

usage: mesos volume restore --backup=ID [flags] PROJECT|SERVICE|VOLUME
       mesos volume restore [--copy=ID] [flags] VOLUME
       mesos volume restore --lost [flags]
example: mesos volume restore shop/db --backup=latest
         mesos volume restore /shop/cache

Brings back a backup, an earlier copy or a deleted volume. What it replaces is
kept. The restore goes on if the command is interrupted.

  --backup=ID       one that 'mesos volume backups' lists, or 'latest'
  --copy=ID         the kept source of an earlier move or restore
  --lost            the latest backup of each volume whose host is lost, and of
                    each service that has lost all its replicas
  --as=NAME         restores into a new volume, and replaces nothing
  --only            leaves out the other volumes of VOLUME's services
  --no-all          gives one replica its backup, and empties the others
  --to=HOST         for a backup: by default a host that fits
  --repository=URL, --secret=NAME, --password-file=PATH,
  --secret-env=VARIABLE=SECRET
                    where the backup is, as in 'mesos volume backup'
  --host-is-off     restores although the volume's host does not answer; if it
                    still runs, the writes that it takes are left behind
  --force           goes on although another instance is down, accepts torn or
                    incomplete files, and keeps them if the service fails
  --detach          does not wait
  --wait=TIME       exits with 3 if it takes longer; it goes on

Without --backup, --copy or --lost, VOLUME is a deleted one.

  --dry-run         only checks that it can be brought back

For operators of Mesos: VOLUME may be an app or a pod with persistent volumes. A
deleted one is deployed again with its data, which is kept by default for a
week.

  --instance=ID     one instance; a deleted app is defined as when that one ran
  --all             with --backup: every instance, one after the other
  --no-verify       for a deleted app: as in 'mesos deploy', and so is --force

usage: mesos volume transfers [PROJECT|SERVICE|VOLUME]
example: mesos volume transfers shop

Lists the recent moves, backups and restores.

usage: mesos volume cancel PROJECT|SERVICE|VOLUME
example: mesos volume cancel /shop/pgdata

Ends the moves, backups and restores that are under way.

usage: mesos volume allow-empty [SERVICE]
example: mesos volume allow-empty shop/db

Lets services start without their data after a restore. A restored Marathon
waits for the hosts that may have volumes, and this ends the wait. With SERVICE,
it lets that one start without the volumes that were found.
)";

namespace {

constexpr io::Duration kVolumePollPause = std::chrono::milliseconds(100);
constexpr int kMaxUsagePolls = 30;

struct VolumeFlags {
  std::optional<std::string> instance;
  std::optional<std::string> copy;
  std::optional<std::string> kind;
  std::optional<std::string> host;
  bool purge = false;
  bool deleted = false;
};

std::string NamedVolumePath(const std::string& name) {
  return "/v2/quorate/named-volumes" + client::IdPath(name);
}

std::string VolumesPath(const std::string& id) {
  return absl::StrCat("/v2/quorate/volumes",
                      id == marathon::kRootId ? "" : client::IdPath(id));
}

std::string VolumeState(const answers::Volume& volume) {
  return Printable(absl::StrCat(
      volume.state(), volume.expires_at().empty() ? "" : " until ",
      volume.expires_at(),
      volume.agent_gone() ? " (its agent is marked as gone)" : ""));
}

// Waits a few seconds for the agents' measurements.
absl::StatusOr<answers::VolumeList> MeasureVolumes(Session& session,
                                                   const std::string& id,
                                                   bool deleted = false) {
  for (int poll = 0;; ++poll) {
    auto answer = session.AskMarathon<answers::VolumeList>(
        {.target = absl::StrCat(VolumesPath(id),
                                "?usage=", poll == 0 ? "true" : "false",
                                deleted ? "&deleted=true" : "")});
    if (!answer.ok() || poll == kMaxUsagePolls ||
        std::ranges::none_of(answer->volumes(), &answers::Volume::measuring))
      return answer;
    session.Sleep(kVolumePollPause);
  }
}

struct VolumeQuery {
  bool measure = false;
  bool deleted = false;
};

answers::VolumeList AskForVolumes(Session& session, const std::string& id,
                                  VolumeQuery query) {
  const auto answer =
      query.measure ? MeasureVolumes(session, id, query.deleted)
                    : session.AskMarathon<answers::VolumeList>(
                          {.target = VolumesPath(id) +
                                     (query.deleted ? "?deleted=true" : "")});
  return WithHostNames(session, session.Check(answer));
}

std::string DescribeUse(const answers::Volume& volume) {
  if (!volume.has_used_bytes())
    return volume.measuring() ? "measuring" : "unknown";
  return absl::StrFormat("%.1f MiB",
                         static_cast<double>(volume.used_bytes()) / (1 << 20));
}

std::string AppsOfVolume(const answers::Volume& volume) {
  if (volume.kind() != "named") return volume.app_id();
  return volume.apps().empty() ? "-" : absl::StrJoin(volume.apps(), ",");
}

std::vector<std::string> VolumeTable(const answers::VolumeList& list) {
  Table table({{"APP"},
               {"VOLUME"},
               {"HOST"},
               {"USED", Table::Align::kRight},
               {"MIB", Table::Align::kRight},
               {"STATE"}});
  for (const answers::Volume& volume : list.volumes()) {
    table.Add({Printable(AppsOfVolume(volume)), Printable(volume.name()),
               Printable(HostOf(volume)), DescribeUse(volume),
               volume.kind() == "named" ? "-" : absl::StrCat(volume.size()),
               VolumeState(volume)});
  }
  return table.Lines();
}

void ListVolumes(Session& session, const std::string& id, bool deleted) {
  const auto answer =
      AskForVolumes(session, id, {.measure = true, .deleted = deleted});
  if (answer.volumes().empty())
    return session.Show(client::SourceOf(answer), {"There are no volumes."});
  session.Show(client::SourceOf(answer), VolumeTable(answer));
}

// Destroying the data is named only after an operator has given up its agent.
std::string VolumeAdvice(const answers::Volume& volume) {
  if (volume.state() == "replaced" || volume.state() == "incomplete")
    return "a move or a restore has left this copy";
  if (volume.kind() == "named")
    return volume.state() == "unreachable"
               ? "its users wait until an agent runs with that work directory"
               : volume.reason();
  if (volume.state() == "kept") {
    return problems::Advice(problems::Remedy::kUndeleteApp, volume.app_id()) +
           " brings the app back";
  }
  if (volume.agent_gone()) {
    return absl::StrCat(
        "start an agent with the old work directory; only if that is lost for "
        "good, ",
        problems::Advice(problems::Remedy::kDestroyInstanceData,
                         volume.app_id(), volume.instance_id()),
        " starts with empty volumes");
  }
  if (volume.state() == "in-use") return "";
  if (volume.state() == "idle") return "scaling the app up uses it again";
  return problems::Advice(problems::Remedy::kExplainApp, volume.app_id()) +
         " says what its instance waits for";
}

void ShowVolumes(Session& session, const std::string& id) {
  const auto answer = AskForVolumes(session, id, {.measure = true});
  if (answer.volumes().empty()) {
    session.Fail(Printable(id) +
                 " has no volumes, and is none; see 'mesos volume list' and "
                 "'mesos volume create'");
  }
  if (session.json()) return session.Show(client::SourceOf(answer), {});
  const auto print = [&](const auto&... parts) {
    session.Print(Printable(absl::StrCat(parts...)));
  };
  for (const answers::Volume& volume : answer.volumes()) {
    const bool named = volume.kind() == "named";
    print(named ? "named" : volume.app_id() + ":", " volume ", volume.name());
    print("  state     ", VolumeState(volume));
    print("  agent     ", HostOf(volume), " ", volume.agent_id());
    if (named) {
      print("  apps      ", AppsOfVolume(volume));
      print("  copy      ", volume.copy_id());
    } else {
      print("  instance  ", volume.instance_id());
      print("  id        ", volume.persistence_id(), " in the role ",
            volume.role());
      print("  size      ", volume.size(), " MiB on a ", volume.type(),
            " disk");
    }
    print("  used      ", DescribeUse(volume));
    if (const std::string advice = VolumeAdvice(volume); !advice.empty())
      print("  ", advice);
    if (const auto problem = problems::ProblemOfVolume(volume))
      print("  ", problem->summary, "; ", problem->remedy);
  }
}

bool MeansNamedVolume(Session& session, const std::string& id,
                      const VolumeFlags& flags) {
  if (flags.kind || flags.instance || flags.copy)
    return flags.kind == "named" || flags.copy;
  auto all = AskForVolumes(session, id, {.deleted = true}).volumes();
  const bool is_app = std::ranges::count(all, id, &answers::Volume::app_id) > 0;
  const bool named = std::ranges::any_of(all, [&](const auto& each) {
    return each.name() == id && !(is_app && each.state() == "deleted");
  });
  if (named && is_app) {
    session.FailUsage(
        Printable(id) +
        " is a named volume, and also an app with persistent ones; add --kind");
  }
  return named;
}

std::vector<std::string> DeletionLines(const answers::VolumeList& list,
                                       bool dry_run) {
  std::vector<std::string> lines;
  for (const answers::Volume& volume : list.volumes()) {
    const std::string place = absl::StrCat(
        volume.kind() == "named" ? volume.name() : volume.persistence_id(),
        " on ", HostOf(volume));
    lines.push_back(Printable(
        volume.restorable()
            ? absl::StrCat(
                  dry_run ? "would delete " : "deleted ", place,
                  ", but its files remain; ",
                  problems::Advice(problems::Remedy::kUndeleteVolume,
                                   volume.name()),
                  " brings it back",
                  problems::AdviceUnless({.silent_host = volume.host_silent()},
                                         ", and $ erases them",
                                         problems::Remedy::kPurgeDeletedVolume,
                                         volume.name(), volume.copy_id()))
            : absl::StrCat(dry_run ? "would destroy " : "destroying ", place)));
  }
  return lines;
}

void DeleteVolumes(Session& session, const std::string& id,
                   const VolumeFlags& flags, const DeployOptions& options) {
  const bool named = MeansNamedVolume(session, id, flags);
  if (flags.kind && *flags.kind != (named ? "named" : "persistent"))
    session.FailUsage("--kind is named or, without --copy, persistent");
  if (named ? flags.instance.has_value() : options.force)
    session.FailUsage(
        "--instance is for persistent volumes, and --force for named ones");
  const auto request = [&](bool dry_run) {
    return session.Check(session.AskMarathon<answers::VolumeList>(
        {.method = "DELETE",
         .target = absl::StrCat(
             named ? NamedVolumePath(id) : VolumesPath(id), "?dryRun=",
             dry_run ? "true" : "false", options.force ? "&force=true" : "",
             named && !flags.purge && !flags.copy ? "&keep=true" : "",
             flags.copy ? "&copy=" + http::PercentEncode(*flags.copy) : "",
             flags.instance
                 ? "&instance=" + http::PercentEncode(*flags.instance)
                 : "")}));
  };
  if (!flags.purge && !options.dry_run && session.shell().IsInteractive()) {
    const auto plan = request(/*dry_run=*/true);
    if (std::ranges::none_of(plan.volumes(), &answers::Volume::restorable)) {
      RequireConsent(
          session,
          absl::StrCat("This ",
                       absl::StrJoin(DeletionLines(plan, true), ", and "),
                       ". That cannot be undone."));
    }
  }
  const auto answer = request(options.dry_run);
  session.Show(client::SourceOf(answer),
               DeletionLines(answer, options.dry_run));
}

// The kept volumes of an app of that id come first.
bool IsDeletedNamedVolume(Session& session, const std::string& id) {
  const auto all = AskForVolumes(session, id, {.deleted = true}).volumes();
  return std::ranges::none_of(all,
                              [&](const auto& each) {
                                return each.app_id() == id &&
                                       each.state() == "kept";
                              }) &&
         std::ranges::count(all, id, &answers::Volume::name) > 0;
}

void RestoreDeleted(Session& session, const std::string& id,
                    const VolumeFlags& flags, const DeployOptions& options) {
  if (!flags.instance && IsDeletedNamedVolume(session, id)) {
    return session.Show(
        session.Check(session.Marathon(
            {.method = "POST",
             .target = absl::StrCat(NamedVolumePath(id), "::restore?dryRun=",
                                    options.dry_run ? "true" : "false")})),
        {absl::StrCat(options.dry_run ? "would restore " : "restored ",
                      Printable(id),
                      "; a schedule of backups has to be set again")});
  }
  const std::string query =
      flags.instance ? "instance=" + http::PercentEncode(*flags.instance) + "&"
                     : "";
  ExitWith(
      session,
      RunDeployment(session,
                    {VolumesPath(id) + "::restore?" + query, "", {id}, "POST"},
                    options));
}

// Marathon gives up on a volume that its agent does not create in time.
void CreateVolume(Session& session, const std::string& name,
                  const std::string& host) {
  const client::AgentDrain agent =
      session.Check(DecodeAgentReport(session.Master(ReportRequest(host))));
  if (!agent.connected)
    session.Because({client::kSilentHostCode})
        .Fail("that agent is not connected; start it");
  session.Check(session.Marathon(
      {.method = "POST",
       .target = absl::StrCat(NamedVolumePath(name),
                              "?agentId=", http::PercentEncode(agent.id))}));
  for (auto left = io::Duration(std::chrono::minutes(1));
       left > io::Duration::zero(); left -= kVolumePollPause) {
    const auto answer = AskForVolumes(session, name, {});
    const auto volume =
        std::ranges::find(answer.volumes(), name, &answers::Volume::name);
    if (volume == answer.volumes().end()) break;
    if (!volume->reason().empty())
      session.Because({client::kCopyFailedCode})
          .Fail(Printable(volume->reason()));
    if (volume->state() != "creating")
      return session.Show(
          client::SourceOf(answer),
          {Printable(absl::StrCat("created ", name, " on ", HostOf(*volume)))});
    session.Sleep(kVolumePollPause);
  }
  session.Because({client::kSilentHostCode})
      .Fail(
          "the agent has not created the volume; check that it and the masters "
          "run "
          "this release");
}

// Docker's verbs.
std::string VolumeVerb(const std::string& word) {
  return word == "ls"        ? "list"
         : word == "rm"      ? "delete"
         : word == "inspect" ? "show"
                             : word;
}

// Scripts rely on 'list' for the volumes of all projects.
std::string VolumeSubject(Session& session,
                          const std::vector<std::string>& words) {
  if (words.size() > 1) {
    return marathon::ResolveId(
        words[0] == "create" ? words[1] : ExpandVolumeName(session, words[1]));
  }
  return words[0] == "ls" && RequiredNames(session) == 0
             ? NameOrLocalProject(session, {})
             : marathon::ResolveId("");
}

void AllowEmptyVolumes(Session& session, const std::string& id) {
  const bool all = id == marathon::kRootId;
  session.Show(session.Check(session.Marathon(
                   {.method = "DELETE",
                    .target = "/v2/quorate/volume-search" +
                              (all ? "" : client::IdPath(id))})),
               {all ? "Marathon no longer waits for the agents."
                    : "The app may start on empty volumes."});
}

}  // namespace

std::vector<std::string> VolumeLinesOf(Session& session,
                                       const std::string& id) {
  const auto answer = MeasureVolumes(session, id);
  // The original Marathon does not have the route.
  if (absl::IsNotFound(answer.status()) ||
      (answer.ok() && answer->volumes().empty()))
    return {};
  return VolumeTable(WithHostNames(session, session.Check(answer)));
}

void RunVolumeCommand(Session& session) {
  if (IsTransferCommand(session.arguments()))
    return RunTransferCommand(session);
  ChangeFlags change(session);
  VolumeFlags flags;
  session.AddFlag(&flags.instance, "instance");
  session.AddFlag(&flags.copy, "copy");
  session.AddFlag(&flags.kind, "kind");
  session.AddFlag(&flags.host, "host");
  session.AddFlag(&flags.purge, "purge");
  session.AddFlag(&flags.deleted, "deleted");
  const std::vector<std::string> words = session.Parse({kVolumeUsage, 1, 2});
  const DeployOptions& options = change.options();
  const std::string verb = VolumeVerb(words.front());
  const bool restores = verb == "restore";
  const bool deletes = verb == "delete";
  if (((flags.copy || flags.kind || flags.purge) && !deletes) ||
      (flags.deleted && verb != "list") ||
      ((!options.verify || options.detach || options.wait) && !restores) ||
      ((options.dry_run || options.force || flags.instance) && !restores &&
       !deletes)) {
    session.FailUsage(
        absl::StrCat("one of the flags does not apply to ", Printable(verb)));
  }
  if (flags.host.has_value() != (verb == "create"))
    session.FailUsage("create, and only create, needs --host");
  const std::string id = VolumeSubject(session, words);
  if (verb == "list") return ListVolumes(session, id, flags.deleted);
  if (verb == "allow-empty" && words.size() == 1)
    return AllowEmptyVolumes(session, id);
  // An empty variable in a path must not select other volumes.
  if (id == marathon::kRootId || absl::StrContains(words[1] + "/", "//"))
    session.FailUsage("VOLUME is missing, or has an empty part");
  if (verb == "allow-empty") return AllowEmptyVolumes(session, id);
  if (verb == "show") return ShowVolumes(session, id);
  if (flags.host) return CreateVolume(session, id, *flags.host);
  if (deletes) return DeleteVolumes(session, id, flags, options);
  if (!restores) session.FailUsage("there is no verb " + Printable(verb));
  RestoreDeleted(session, id, flags, options);
}

}  // namespace quorate::cli::commands
