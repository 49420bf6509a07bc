#include "core/cli/commands/backup_commands.h"

#include <chrono>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"
#include "core/base/json/writer.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/coordination/backup/cluster_backup.h"
#include "core/coordination/backup/schedule.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/decode.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/problems.pb.h"

namespace quorate::cli::commands {
namespace {

constexpr char kBackupScheduleRoute[] = "/ui/backup-schedule";
// restic's list of more would be longer than a tool's output may be.
constexpr int kMaxKeptInRepository = 500;

constexpr char kBackupUsage[] = R"(usage: mesos backup [flags] FILE
       mesos backup --repository=URL --secret=NAME [--every=TIME] [flags]
       mesos backup --every=TIME [--keep=N] [--after=COMMAND] DIRECTORY
       mesos backup --schedule | --unschedule | --if-due
example: sudo mesos backup /root/cluster.backup

Writes the state of the masters, Marathon and Chronos to FILE while they run. In
a cluster from 'mesos init', run it as root on a master host: FILE then also has
the cluster's keys and logins. 'mesos volume backup' saves the data of volumes.

  --no-with-marathon, --no-with-chronos
           for a cluster that does not run this program
  --force  replace FILE if it exists
  --repository=URL, --secret=NAME, --password-file=PATH,
  --secret-env=VARIABLE=SECRET
           write to a restic repository, as 'mesos volume backup' does;
           such a backup also has the built images
  --every=TIME
           back up now, and repeat it, such as every 1d. A repository's schedule
           is stored in the cluster, and that of a DIRECTORY on this host
  --at=HH:MM
           for a repository: the time of day, in UTC
  --keep=N keep the last N scheduled backups (default: 14)
  --after=COMMAND
           run this in bash, with each new file as $1, to copy it elsewhere
  --schedule
           show the cluster's schedule and this host's;
           exits with 3 if a backup is overdue
  --unschedule
           end both, and stop expecting backups of hosts that have left
  --if-due take the scheduled backup if it is due, as mesos-backup.timer does
)";

std::string FetchFrameworkBackup(Session& session, Session::Client* client,
                                 const std::string& name) {
  const absl::StatusOr<json::Value> answer =
      client == nullptr
          ? absl::NotFoundError(absl::StrCat("it was not found. ",
                                             session.search_error().message()))
          : session.Send(*client, {.target = backup::kBackupRoute,
                                   .headers = {{"Accept", "text/plain"}}});
  if (answer.ok()) return std::string(answer->AsString());
  session.Because({client::kUnavailableCode})
      .Fail(absl::StrCat("cannot back up ", name, ": ",
                         answer.status().message(),
                         "\nNothing was written. If the cluster has no ", name,
                         ", add --no-with_", absl::AsciiStrToLower(name), "."));
}

struct RepositorySchedule : RepositoryAccess {
  static constexpr char kSubject[] = "the cluster's schedule of backups";

  int64_t every_seconds = 0;
  int64_t at_seconds = -1;
  int64_t since = 0;  // The periods count from here.
  int64_t keep = 14;

  backup::Schedule times() const {
    return backup::Schedule::OfCluster(every_seconds, since);
  }
  backup::Retention retention() const { return {keep, every_seconds}; }

  void Read(const client::Field& in) {
    in.Required("repository", repository);
    in.Required("secret", secret);
    in.Required("passwordFile", password_file);
    in.Required("secretEnv", secret_env);
    in.Required("everySeconds", every_seconds);
    in.Required("atSeconds", at_seconds);
    in.Required("since", since);
    in.Required("keep", keep);
  }

  std::string Text() const {
    std::string text;
    json::JsonWriter out(&text);
    out.StartObject().Key("repository").String(repository);
    out.Key("secret").String(secret).Key("passwordFile").String(password_file);
    out.Key("secretEnv").StartArray();
    for (const std::string& each : secret_env) out.String(each);
    out.EndArray().Key("everySeconds").Int(every_seconds);
    out.Key("atSeconds").Int(at_seconds).Key("since").Int(since);
    out.Key("keep").Int(keep).EndObject();
    return text;
  }
};

struct ScheduleAtMasters {
  bool is_supported = false;
  std::optional<RepositorySchedule> schedule;
  std::string text;  // That of `schedule`, as it is stored.
  int64_t last_success = 0;
  bool removal_failed = false;
  bool has_rival = false;
  std::string host;  // The one that takes the backups now.
};

ScheduleAtMasters AskForSchedule(Session& session, BackupHost& host,
                                 bool needs_answer = true) {
  if (host.Name().empty()) return {};
  const auto answer = host.AskAboutSchedule({.target = kBackupScheduleRoute});
  if (!answer.ok() && !needs_answer) {
    session.Note(
        absl::StrCat("warning: the cluster's own schedule is unknown: ",
                     answer.status().message()));
    return {};
  }
  const json::Value body = session.Check(json::Parse(session.Check(answer)));
  ScheduleAtMasters found{.is_supported = true,
                          .text = std::string(body["settings"].AsString()),
                          .last_success = body["lastSuccess"].AsInt(),
                          .removal_failed = body["removalFailed"].AsBool(),
                          .has_rival = body["secondCopy"].AsBool(),
                          .host = std::string(body["host"].AsString())};
  if (found.text.empty()) return found;
  found.schedule =
      session.Check(client::DecodeText<RepositorySchedule>(found.text));
  if (found.schedule->every_seconds <= 0 || found.schedule->keep < 1)
    session.Fail("the cluster's schedule of backups is invalid; set it again");
  return found;
}

absl::Status TellMasters(BackupHost& host, const ScheduleAtMasters& stored,
                         bool if_unchanged) {
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("host").String(host.Name());
  out.Key("settings").String(stored.text);
  out.Key("everySeconds")
      .Int(stored.schedule ? stored.schedule->every_seconds : 0);
  out.Key("lastSuccess").Int(stored.last_success);
  out.Key("removalFailed").Bool(stored.removal_failed);
  out.Key("secondCopy").Bool(stored.has_rival);
  out.Key("ifUnchanged").Bool(if_unchanged).EndObject();
  return host
      .AskAboutSchedule({.method = "PUT",
                         .target = kBackupScheduleRoute,
                         .headers = {{"Content-Type", "application/json"}},
                         .body = body})
      .status();
}

// A master that has just joined or returned is still copying the images. The
// error names such an image, which a later attempt will have.
absl::Status CheckImagesInUse(Session& session, BackupHost& host,
                              bool& lacks_any) {
  const json::Value list =
      session.Check(session.Marathon({.target = "/v2/apps"}));
  for (const json::Value& app : list["apps"].items()) {
    const auto image = wire::BuiltImage::FromName(
        app["container"]["docker"]["image"].AsString());
    if (!image || host.HasImage(*image)) continue;
    lacks_any = true;
    const std::string id(app["id"].AsString());
    const std::string route =
        absl::StrCat("/v2/", image->project, "/manifests/", image->digest);
    if (!absl::IsNotFound(session.Master({.target = route}).status())) {
      return absl::UnavailableError(absl::StrCat(
          "it lacks the built image of ", id,
          ", which this host has not copied yet; see 'mesos status'"));
    }
    session.Note(absl::StrCat(
        "warning: no master has the built image of ", id,
        ", so the backup lacks it; deploy its project again from its sources"));
  }
  return absl::OkStatus();
}

backup::ClusterRepository RepositoryWithNotes(Session& session,
                                              backup::Restic& restic) {
  return {restic, [&session](absl::string_view text) { session.Note(text); }};
}

void RequireForBackup(Session& session, const absl::Status& status) {
  if (!status.ok()) session.FailWith(status);
}

backup::Restic& OpenForBackup(Session& session, BackupHost& host,
                              const RepositoryAccess& access,
                              const registry::RegistryState& state) {
  if (const auto trial =
          registry::ReadRecord<backup::Trial>(state, backup::kTrialKey))
    RequireForBackup(session, backup::CheckWritable(*trial, access.repository));
  return host.Open(access, state);
}

// A backup with a flaw is written as a spare, and then the command fails.
void AddClusterBackup(Session& session, BackupHost& host,
                      backup::ClusterRepository& repository,
                      backup::ClusterRepository::Addition addition,
                      backup::Retention retention) {
  absl::Status flaw = CheckImagesInUse(session, host, addition.lacks_image);
  if (!flaw.ok()) addition.as.kind = backup::Kind::kSpare;
  if (session.Check(repository.Add(addition)) ==
      backup::ClusterRepository::Soundness::kDamaged) {
    flaw = absl::DataLossError(
        "the repository has failed its check; if this recurs, use another "
        "--repository");
  }
  if (flaw.ok()) return;
  if (const absl::Status removed = repository.RemoveDisplaced(retention);
      !removed.ok())
    session.Note(removed.message());
  session.Because({client::kCopyFailedCode})
      .Fail(absl::StrCat("the backup was written, but ", flaw.message()));
}

void RequireRemoval(Session& session, const absl::Status& removed) {
  if (removed.ok()) return;
  session.Because({client::kCopyFailedCode})
      .Fail(absl::StrCat(
          "the backup was written and counts, but older ones could "
          "not be removed: ",
          removed.message()));
}

// The masters list a failure as a problem, and the timer repeats the removal.
void RemoveScheduledBackups(Session& session, BackupHost& host,
                            backup::ClusterRepository& repository,
                            ScheduleAtMasters stored) {
  const absl::Status removed =
      repository.RemoveDisplaced(stored.schedule->retention());
  if (std::exchange(stored.removal_failed, !removed.ok()) == removed.ok()) {
    const absl::Status told = TellMasters(host, stored, /*if_unchanged=*/true);
    if (!told.ok()) session.Note(absl::StrCat("warning: ", told.message()));
  }
  RequireRemoval(session, removed);
}

// The backup has the schedule, so that a restored cluster goes on with it. Its
// success is stored before anything is removed, so that a failed removal causes
// no further backup.
void TakeScheduledSnapshot(Session& session, BackupHost& host,
                           ScheduleAtMasters stored, bool is_first) {
  const RepositorySchedule& schedule = *stored.schedule;
  const int64_t now = host.UnixSeconds();
  backup::Retained as{.period = schedule.times().PeriodAt(now),
                      .span = schedule.retention().span()};
  if (!is_first && schedule.times().IsUntimely(stored.last_success, now))
    as.kind = backup::Kind::kSpare;
  stored.last_success = now;
  problems::BackupSchedule record;
  record.set_settings(stored.text);
  record.set_every_seconds(schedule.every_seconds);
  record.set_last_success(now);
  registry::Operation addition;
  registry::PutRecord(backup::kClusterSchedule, record, addition);
  const ClusterBackup made = MakeBackup(session, host, {}, addition);
  backup::Restic& restic =
      OpenForBackup(session, host, schedule, made.registry);
  if (is_first) RequireForBackup(session, restic.Create());
  backup::ClusterRepository repository = RepositoryWithNotes(session, restic);
  AddClusterBackup(session, host, repository, {made.bytes, as},
                   schedule.retention());
  stored.has_rival = repository.has_rival();
  RequireForBackup(session,
                   TellMasters(host, stored, /*if_unchanged=*/!is_first));
  RemoveScheduledBackups(session, host, repository, stored);
}

void RepeatRemoval(Session& session, BackupHost& host,
                   const ScheduleAtMasters& stored) {
  const ClusterBackup present = MakeBackup(session, host, {}, {});
  backup::ClusterRepository repository = RepositoryWithNotes(
      session,
      OpenForBackup(session, host, *stored.schedule, present.registry));
  RequireForBackup(
      session,
      repository.Resume(session.Check(backup::ClusterOfBackup(present.bytes))));
  RemoveScheduledBackups(session, host, repository, stored);
}

void ApplyRepositoryFlags(Session& session, const BackupFlags& flags,
                          int64_t now, RepositorySchedule& schedule) {
  schedule.repository = flags.repository.value_or(schedule.repository);
  if (flags.secret || flags.password_file) {
    schedule.secret = flags.secret.value_or("");
    schedule.password_file = flags.password_file.value_or("");
  }
  if (!flags.secret_env.empty()) schedule.secret_env = flags.secret_env;
  schedule.keep = flags.keep.value_or(schedule.keep);
  if (!schedule.repository.starts_with("/") &&
      !absl::StrContains(schedule.repository, ':'))
    session.FailUsage(
        "--repository must be an absolute path, or a location such as "
        "s3:HOST/BUCKET");
  if (schedule.secret.empty() != schedule.password_file.starts_with("/"))
    session.FailUsage("give either --secret, or an absolute --password-file");
  for (const std::string& each : schedule.secret_env) {
    if (each.starts_with("=") || !absl::StrContains(each, '='))
      session.FailUsage("--secret-env must be VARIABLE=SECRET");
  }
  if (schedule.keep < 1 || schedule.keep > kMaxKeptInRepository)
    session.FailUsage("--keep must be between 1 and 500");
  if (!flags.every) return;
  const int64_t every = *flags.every / std::chrono::seconds(1);
  if (flags.at) schedule.at_seconds = ParseTimeOfDay(session, *flags.at);
  schedule.every_seconds = every;
  schedule.since = now;
  if (schedule.at_seconds < 0) return;
  if (!backup::SuitsTimeOfDay(every))
    session.FailUsage("with --at, --every must be whole days or divide a day");
  schedule.since = backup::FirstPeriod(every, schedule.at_seconds, now);
}

std::string RepositoryScheduleText(const RepositorySchedule& schedule) {
  return absl::StrCat(
      "every ", absl::FormatDuration(absl::Seconds(schedule.every_seconds)),
      schedule.at_seconds < 0
          ? ""
          : absl::StrFormat(" at %02d:%02d UTC", schedule.at_seconds / 3600,
                            schedule.at_seconds / 60 % 60),
      " to ", schedule.repository, ", keeping ", schedule.keep);
}

}  // namespace

BackupFlags::BackupFlags(Session& session) {
  session.AddFlag(&force, "force");
  session.AddFlag(&with.marathon, "with_marathon");
  session.AddFlag(&with.chronos, "with_chronos");
  session.AddFlag(&every, "every");
  session.AddFlag(&at, "at");
  session.AddFlag(&keep, "keep");
  session.AddFlag(&after, "after");
  session.AddFlag(&show, "schedule");
  session.AddFlag(&unschedule, "unschedule");
  session.AddFlag(&if_due, "if_due");
  session.AddFlag(&repository, "repository");
  session.AddFlag(&secret, "secret");
  session.AddFlag(&password_file, "password_file");
  session.AddListFlag(&secret_env, "secret_env");
  words = session.Parse({kBackupUsage, 0, 1});
  if (show + unschedule + if_due + repository.has_value() + words.size() != 1 ||
      (every && words.empty() && !repository))
    session.FailUsage(
        "expected one of FILE, --repository, DIRECTORY with --every, "
        "--schedule, --unschedule and --if-due");
  if (!repository && (secret || password_file || !secret_env.empty() || at))
    session.FailUsage(
        "--secret, --password-file, --secret-env and --at need --repository");
  if (repository && (after || force || !with.marathon || !with.chronos))
    session.FailUsage(
        "--after, --force and --no-with_... do not apply to --repository");
  if (at && !every) session.FailUsage("--at needs --every");
  if ((keep || after) && !every && !repository)
    session.FailUsage("--keep and --after need --every");
  if (every && (*every < std::chrono::minutes(10) || keep.value_or(1) < 1))
    session.FailUsage("--every must be at least 10mins, and --keep at least 1");
}

ClusterBackup MakeBackup(Session& session, BackupHost& host,
                         BackedUpFrameworks with,
                         const registry::Operation& addition) {
  backup::Parts parts;
  if (with.marathon)
    parts["Marathon"] =
        FetchFrameworkBackup(session, session.FindMarathon(), "Marathon");
  if (with.chronos)
    parts["Chronos"] =
        FetchFrameworkBackup(session, session.FindChronos(), "Chronos");
  // The registry is read last, so that it has the agents and the secrets that
  // the frameworks refer to.
  const auto masters = session.Master({.target = backup::kBackupRoute});
  parts[backup::kMastersPart] = session.Check(masters);
  auto registry = session.Check(backup::RegistryBackup::Decode(*masters));
  if (addition.ByteSizeLong() > 0) {
    RequireForBackup(session, registry.state.Apply(addition));
    parts[backup::kMastersPart] = registry.Encode();
  }
  if (!registry.state.hosts().empty()) {
    if (!with.marathon || !with.chronos)
      session.FailUsage(
          "a cluster from 'mesos init' cannot be restored without Marathon and "
          "Chronos; omit the flag");
    host.AddKeys(registry.state, parts);
  } else if (!registry.state.secrets().empty()) {
    session.Note(
        "the secrets in this backup need the masters' --secrets_key, which it "
        "does not have");
  }
  std::vector<std::string> names;
  for (const auto& [name, bytes] : parts) names.push_back(name);
  return {session.Check(backup::EncodeCluster(parts)), std::move(names),
          std::move(registry.state)};
}

void BackUpToRepository(Session& session, BackupHost& host,
                        const BackupFlags& flags) {
  const ScheduleAtMasters stored = AskForSchedule(session, host);
  if (!stored.is_supported) {
    session.Fail(
        "--repository needs a master host of a cluster from 'mesos init'; "
        "use 'mesos backup FILE'");
  }
  RepositorySchedule schedule = stored.schedule.value_or(RepositorySchedule());
  ApplyRepositoryFlags(session, flags, host.UnixSeconds(), schedule);
  if (schedule.repository.starts_with("/")) {
    session.Note(
        "the repository is a directory; unless all master hosts share it, it "
        "is lost with this host");
  }
  std::vector<std::string> lines = {
      "saved the cluster to the repository",
      "Keep the password outside the cluster. The data of volumes needs 'mesos "
      "volume backup'."};
  if (flags.every) {
    TakeScheduledSnapshot(session, host,
                          {.schedule = schedule, .text = schedule.Text()},
                          /*is_first=*/true);
    lines.push_back("schedule: " + RepositoryScheduleText(schedule));
  } else {
    const ClusterBackup made = MakeBackup(session, host, {}, {});
    backup::Restic& restic =
        OpenForBackup(session, host, schedule, made.registry);
    RequireForBackup(session, restic.Create());
    backup::ClusterRepository repository = RepositoryWithNotes(session, restic);
    const backup::Retention retention{flags.keep.value_or(0)};
    AddClusterBackup(session, host, repository,
                     {made.bytes, {.line = {.is_extra = true}}}, retention);
    RequireRemoval(session, repository.RemoveDisplaced(retention));
  }
  session.Show(json::Value(json::Value::Object{}), lines);
}

bool BackUpToRepositoryIfDue(Session& session, BackupHost& host) {
  const ScheduleAtMasters stored = AskForSchedule(session, host);
  if (!stored.schedule) return false;
  if (stored.host != host.Name()) return true;
  if (stored.schedule->times().IsDue(stored.last_success, host.UnixSeconds())) {
    TakeScheduledSnapshot(session, host, stored, /*is_first=*/false);
  } else if (stored.removal_failed) {
    RepeatRemoval(session, host, stored);
  }
  return true;
}

bool UnscheduleRepository(Session& session, BackupHost& host) {
  if (!AskForSchedule(session, host).schedule) return false;
  RequireForBackup(session, TellMasters(host, {}, /*if_unchanged=*/false));
  return true;
}

std::optional<ShownSchedule> DescribeRepositorySchedule(Session& session,
                                                        BackupHost& host,
                                                        bool needs_answer) {
  const ScheduleAtMasters stored = AskForSchedule(session, host, needs_answer);
  if (!stored.schedule) return std::nullopt;
  const int64_t age = std::abs(host.UnixSeconds() - stored.last_success);
  json::Value::Object members =
      session.Check(json::Parse(stored.text)).members();
  members["lastSuccess"] = json::Value(stored.last_success);
  return ShownSchedule{
      json::Value(std::move(members)),
      absl::StrCat(RepositoryScheduleText(*stored.schedule),
                   "; the last one is ",
                   absl::FormatDuration(absl::Seconds(age)), " old, and ",
                   stored.host, " takes the next"),
      stored.schedule->times().IsOverdue(stored.last_success,
                                         host.UnixSeconds())};
}

}  // namespace quorate::cli::commands
