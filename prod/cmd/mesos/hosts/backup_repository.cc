#include "prod/cmd/mesos/hosts/backup_repository.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/time.h"
#include "core/auth/key_file.h"
#include "core/backup/cluster_backup.h"
#include "core/base/outside_call.h"
#include "core/cli/commands/transfer_commands.h"
#include "core/client/decode.h"
#include "core/client/refusal.h"
#include "core/json/writer.h"
#include "core/problems/problems.pb.h"
#include "core/registry/records.h"
#include "core/wire/built_images.h"
#include "prod/cmd/mesos/hosts/backup_command.h"
#include "prod/cmd/mesos/hosts/client_removal.h"
#include "prod/cmd/mesos/hosts/host_files.h"
#include "prod/cmd/mesos/hosts/units.h"
#include "prod/containers/tools/files.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/security/aes_gcm.h"

namespace quorate::prod {
namespace {

constexpr char kScheduleRoute[] = "/ui/backup-schedule";
constexpr char kFileInSnapshot[] = "cluster.backup";
constexpr int64_t kScheduleDay = 24 * 3600;
// restic's list of more would be longer than a tool's output may be.
constexpr int kMaxKeptInRepository = 500;
constexpr int64_t kMaxSpareBackups = 20;
constexpr int64_t kScheduleSlackSeconds = 1800;
// The store of docker-registry, below a master's work directory.
constexpr char kImageStore[] = "built_images/docker/registry/v2";
// Each check reads this fraction of a repository that has images.
constexpr int kChecksOfImages = 16;

absl::Status CheckForRefusal(absl::string_view errors) {
  if (!IsResticRefused(errors)) return absl::OkStatus();
  errors = absl::StripAsciiWhitespace(errors);
  return absl::PermissionDeniedError(
      absl::StrCat("restic failed: ", errors.substr(errors.rfind('\n') + 1)));
}

struct RepositorySchedule {
  static constexpr char kSubject[] = "the cluster's schedule of backups";

  std::string repository;
  std::string secret;
  std::string password_file;
  std::vector<std::string> secret_env;  // Each is VARIABLE=SECRET.
  int64_t every_seconds = 0;
  int64_t at_seconds = -1;
  int64_t since = 0;  // The periods count from here.
  int64_t keep = 14;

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
  std::string host;  // The one that takes the backups now.
};

ScheduleAtMasters AskForSchedule(Session& session, bool needs_answer = true) {
  if (!session.Check(ReadLocalMember())) return {};
  const auto answer = session.MasterJson({.target = kScheduleRoute});
  // A master of version 3.2 lacks the method, and an earlier one the route.
  if (absl::IsNotFound(answer.status()) ||
      client::HttpStatusOf(answer.status()) == 405)
    return {};
  if (!answer.ok() && !needs_answer) {
    session.Note(
        absl::StrCat("warning: the cluster's own schedule is unknown: ",
                     answer.status().message()));
    return {};
  }
  const json::Value body = session.Check(answer);
  ScheduleAtMasters found{.is_supported = true,
                          .text = std::string(body["settings"].AsString()),
                          .last_success = body["lastSuccess"].AsInt(),
                          .host = std::string(body["host"].AsString())};
  if (found.text.empty()) return found;
  found.schedule =
      session.Check(client::DecodeText<RepositorySchedule>(found.text));
  if (found.schedule->every_seconds <= 0 || found.schedule->keep < 1)
    session.Fail("the cluster's schedule of backups is invalid; set it again");
  return found;
}

std::string OwnHostName(Session& session) {
  const std::optional<LocalMember> member = session.Check(ReadLocalMember());
  return member ? member->identity.enrollment.name : "";
}

void TellMasters(Session& session, const problems::BackupSchedule& record,
                 bool if_unchanged) {
  std::string body;
  json::JsonWriter out(&body);
  out.StartObject().Key("host").String(OwnHostName(session));
  out.Key("settings").String(record.settings());
  out.Key("everySeconds").Int(record.every_seconds());
  out.Key("lastSuccess").Int(record.last_success());
  out.Key("ifUnchanged").Bool(if_unchanged).EndObject();
  session.Check(
      session.Master({.method = "PUT",
                      .target = kScheduleRoute,
                      .headers = {{"Content-Type", "application/json"}},
                      .body = body}));
}

int64_t SecondsSinceEpoch(Session& session) {
  return session.clock().WallNow().time_since_epoch() / std::chrono::seconds(1);
}

// No route reveals a secret, but a master host has the keys.
std::string OpenStoredSecret(Session& session,
                             const registry::RegistryState& state,
                             const std::string& name) {
  const auto secret = state.secrets().find(name);
  if (secret == state.secrets().end())
    session.Fail("there is no secret " + name + "; see 'mesos secret list'");
  for (const std::string& key : session.Check(auth::ParseKeyFile(
           session.Check(session.environment().disk().ReadFile(
               KeyPath("master/secrets.key")))))) {
    if (auto value = AesGcm().Open({key, secret->second.nonce(), name},
                                   secret->second.sealed()))
      return *std::move(value);
  }
  session.Fail("this host lacks the key of the secret " + name +
               "; see 'mesos keys'");
}

std::string LocalImageStore() {
  const auto services = ServicesOf(hosts::Role::kMaster);
  return absl::StrCat(
      std::ranges::find(services, hosts::kMasterPort, &HostService::port)
          ->state,
      "/", kImageStore);
}

// A master that has just joined or returned is still copying the images.
absl::Status CheckImagesInUse(Session& session) {
  const json::Value list =
      session.Check(session.Marathon({.target = "/v2/apps"}));
  for (const json::Value& app : list["apps"].items()) {
    const auto image = wire::BuiltImage::FromName(
        app["container"]["docker"]["image"].AsString());
    if (!image ||
        PathExists(absl::StrCat(LocalImageStore(), "/repositories/",
                                image->project, "/_manifests/tags/",
                                absl::StripPrefix(image->digest, "sha256:"))))
      continue;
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

// Returns the paths to back up, relative to `directory`. The list of images is
// copied first, so that it names none whose blobs restic has missed.
std::vector<std::string> StageImages(Session& session,
                                     const std::string& directory) {
  if (!HasBuiltImages()) return {};
  const std::string staged = absl::StrCat(directory, "/", kImageStore);
  RequireOk(session, MakePrivateDirectory(staged));
  session.Check(
      RunHostTool(session, {"rsync", "-r", "--exclude=_uploads",
                            LocalImageStore() + "/repositories", staged}));
  if (symlink((LocalImageStore() + "/blobs").c_str(),
              (staged + "/blobs").c_str()) != 0)
    RequireOk(session, ErrnoStatus(errno, staged));
  return {absl::StrCat(kImageStore, "/repositories"),
          absl::StrCat(kImageStore, "/blobs/sha256")};
}

class ClusterRepository {
 public:
  // A backup displaces only its own kind.
  enum class Kind {
    kScheduled,
    kExtra,  // It was made by hand.
    // A wrong clock may have made it due, it lacks an image, or the repository
    // is damaged. It goes once it is older than the scheduled ones that are
    // kept.
    kSpare,
  };
  struct Snapshot {
    std::string id;
    std::string time;
    // It grows with each backup, whatever the clocks say.
    int64_t order = 0;
    Kind kind = Kind::kScheduled;
    bool has_images = false;
  };

  // No volume's repository begins with '_'.
  ClusterRepository(Session& session, const std::string& location,
                    std::vector<std::string> variables)
      : session_(session), variables_(std::move(variables)) {
    variables_.push_back(absl::StrCat(
        "RESTIC_REPOSITORY=", absl::StripSuffix(location, "/"), "/_cluster"));
  }

  void Create() {
    const ToolResult result = Try({"init"});
    if (!absl::StrContains(result.errors, "already")) Require(result);
  }

  std::string Run(std::vector<std::string> words) {
    return Require(Try(std::move(words)));
  }

  // Returns the latest one first.
  std::vector<Snapshot> List() {
    const json::Value all = session_.Check(json::Parse(
        Run({"snapshots", "--no-lock", "--json", "--tag=cluster"})));
    std::vector<Snapshot> found;
    for (const json::Value& each : all.items()) {
      Snapshot& snapshot = found.emplace_back(
          Snapshot{std::string(each["short_id"].AsString()),
                   std::string(each["time"].AsString().substr(0, 19))});
      for (const json::Value& tag : each["tags"].items()) {
        absl::string_view text = tag.AsString();
        if (text == "extra") snapshot.kind = Kind::kExtra;
        if (text == "spare") snapshot.kind = Kind::kSpare;
        snapshot.has_images |= text == "images";
        if (int64_t order = 0; absl::ConsumePrefix(&text, "order=") &&
                               absl::SimpleAtoi(text, &order))
          snapshot.order = order;
      }
    }
    std::ranges::stable_sort(found, std::greater(), &Snapshot::order);
    return found;
  }

  // Older backups are removed only after `bytes` were read back, and none if
  // `keep` is 0. A backup with a flaw is written before the command fails.
  void Add(const std::string& bytes, Kind kind, int64_t keep) {
    Run({"unlock"});
    const std::vector<Snapshot> earlier = List();
    const ToolResult check = Check(earlier);
    const absl::Status flaw =
        check.status.ok()
            ? CheckImagesInUse(session_)
            : absl::DataLossError(absl::StrCat(
                  "the repository has failed its check; if this recurs, use "
                  "another --repository: ",
                  check.status.message()));
    if (!flaw.ok()) kind = Kind::kSpare;
    if (kind == Kind::kSpare) keep = std::min(keep, kMaxSpareBackups);
    Upload(bytes, kind, earlier);
    Run({"dump", "--no-lock", List().at(0).id,
         absl::StrCat("/", kFileInSnapshot)});
    std::vector<std::string> words;
    int64_t alike = 1;
    for (const Snapshot& each : earlier) {
      const bool is_older_spare =
          each.kind == Kind::kSpare && kind == Kind::kScheduled;
      if (keep > 0 && alike >= keep && (each.kind == kind || is_older_spare))
        words.push_back(each.id);
      alike += each.kind == kind;
    }
    if (!words.empty()) {
      words.insert(words.begin(), {"forget", "--quiet"});
      if (check.status.ok()) words.emplace_back("--prune");
      Run(std::move(words));
    }
    if (!flaw.ok())
      session_.Fail(
          absl::StrCat("the backup was written, but ", flaw.message()));
  }

 private:
  // A part that has failed is read again, since no spare backup is counted.
  ToolResult Check(const std::vector<Snapshot>& earlier) {
    const auto last = std::ranges::find_if(earlier, [](const Snapshot& each) {
      return each.kind != Kind::kSpare;
    });
    const int parts = std::ranges::any_of(earlier, &Snapshot::has_images)
                          ? kChecksOfImages
                          : 1;
    return Try(
        {"check", "--quiet", "--no-lock",
         absl::StrCat("--read-data-subset=",
                      last == earlier.end() ? 1 : last->order % parts + 1, "/",
                      parts)});
  }

  void Upload(const std::string& bytes, Kind kind,
              const std::vector<Snapshot>& earlier) {
    const std::string staging = absl::StrCat("/run/mesos-backup-", getpid());
    io::Disk& disk = session_.environment().disk();
    RequireOk(session_, MakePrivateDirectory(staging));
    session_.set_cleanup([&disk, staging] {
      disk.RemoveTree(staging).IgnoreError();  // /run is in memory.
    });
    RequireOk(session_,
              disk.WriteFileDurably(absl::StrCat(staging, "/", kFileInSnapshot),
                                    bytes));
    std::vector<std::string> words = StageImages(session_, staging);
    constexpr const char* kTagOfKind[] = {"", ",extra", ",spare"};
    const std::string tags = absl::StrCat(
        "--tag=cluster,order=", earlier.empty() ? 1 : earlier.front().order + 1,
        kTagOfKind[static_cast<int>(kind)], words.empty() ? "" : ",images");
    words.insert(words.begin(), {"backup", "--quiet", "--host=cluster", tags,
                                 kFileInSnapshot});
    if (!earlier.empty()) words.push_back("--parent=" + earlier.front().id);
    Require(Try(std::move(words), staging));
  }

  ToolResult Try(std::vector<std::string> words, std::string directory = "/") {
    const auto path = FindTool("restic");
    if (!path.ok())
      session_.Fail("restic is not installed; run 'apt install restic'");
    words.insert(words.begin(), {*path, "--no-cache"});
    ToolRunner runner(&session_.loop());
    std::unique_ptr<io::Job> job;
    return session_.Await<ToolResult>([&](auto done) {
      job = runner.Run({.arguments = std::move(words),
                        .environment = variables_,
                        .directory = std::move(directory),
                        .check_errors = &CheckForRefusal},
                       done);
    });
  }

  std::string Require(const ToolResult& result) {
    if (result.status.ok()) return result.output;
    if (absl::StrContains(result.errors, "wrong password"))
      session_.Fail("the password does not open the repository");
    session_.Fail(absl::StrCat(result.status.message(),
                               "\nCheck --repository, and the keys for it."));
  }

  Session& session_;
  std::vector<std::string> variables_;
};

ClusterRepository OpenClusterRepository(Session& session,
                                        const RepositorySchedule& schedule,
                                        const registry::RegistryState& state) {
  std::vector<std::string> variables;
  for (const std::string& each : schedule.secret_env) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(each, absl::MaxSplits('=', 1));
    variables.push_back(absl::StrCat(
        parts.first, "=", OpenStoredSecret(session, state, parts.second)));
  }
  // restic ignores the final line break of a password file.
  variables.push_back(
      schedule.secret.empty()
          ? "RESTIC_PASSWORD_FILE=" + schedule.password_file
          : absl::StrCat(
                "RESTIC_PASSWORD=",
                absl::StripSuffix(
                    OpenStoredSecret(session, state, schedule.secret), "\n")));
  return {session, schedule.repository, std::move(variables)};
}

// The backup has the schedule, so that a restored cluster goes on with it.
void TakeScheduledSnapshot(Session& session, const RepositorySchedule& schedule,
                           const std::string& text,
                           std::optional<int64_t> last_success) {
  problems::BackupSchedule record;
  record.set_settings(text);
  record.set_every_seconds(schedule.every_seconds);
  record.set_last_success(SecondsSinceEpoch(session));
  registry::Operation addition;
  registry::PutRecord(backup::kClusterSchedule, record, addition);
  const ClusterBackup made = MakeBackup(session, {}, addition);
  ClusterRepository repository =
      OpenClusterRepository(session, schedule, made.registry);
  if (!last_success) repository.Create();
  const int64_t now = record.last_success();
  const int64_t gap = now - last_success.value_or(now);
  const bool is_timely =
      gap >= 0 && gap <= schedule.every_seconds + kScheduleSlackSeconds;
  using enum ClusterRepository::Kind;
  repository.Add(made.bytes, is_timely ? kScheduled : kSpare, schedule.keep);
  TellMasters(session, record, /*if_unchanged=*/last_success.has_value());
}

void ApplyRepositoryFlags(Session& session, const RepositoryFlags& flags,
                          RepositorySchedule& schedule) {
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
    session.FailUsage("give either --secret, or an absolute --password_file");
  for (const std::string& each : schedule.secret_env) {
    if (each.starts_with("=") || !absl::StrContains(each, '='))
      session.FailUsage("--secret_env must be VARIABLE=SECRET");
  }
  if (schedule.keep < 1 || schedule.keep > kMaxKeptInRepository)
    session.FailUsage("--keep must be between 1 and 500");
  if (!flags.every) return;
  const int64_t every = *flags.every / std::chrono::seconds(1);
  if (flags.at)
    schedule.at_seconds = cli::commands::ParseTimeOfDay(session, *flags.at);
  schedule.every_seconds = every;
  schedule.since = SecondsSinceEpoch(session);
  if (schedule.at_seconds < 0) return;
  if (every % kScheduleDay != 0 && kScheduleDay % every != 0)
    session.FailUsage("with --at, --every must be whole days or divide a day");
  schedule.since -= (schedule.since - schedule.at_seconds) % kScheduleDay;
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

void BackUpToRepository(Session& session, const RepositoryFlags& flags) {
  const ScheduleAtMasters stored = AskForSchedule(session);
  if (!stored.is_supported) {
    session.Fail(
        "--repository needs a master host of a cluster from 'mesos init', with "
        "masters of version 3.3; use 'mesos backup FILE'");
  }
  RepositorySchedule schedule = stored.schedule.value_or(RepositorySchedule());
  ApplyRepositoryFlags(session, flags, schedule);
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
    TakeScheduledSnapshot(session, schedule, schedule.Text(), std::nullopt);
    lines.push_back("schedule: " + RepositoryScheduleText(schedule));
  } else {
    const ClusterBackup made = MakeBackup(session, {}, {});
    ClusterRepository repository =
        OpenClusterRepository(session, schedule, made.registry);
    repository.Create();
    repository.Add(made.bytes, ClusterRepository::Kind::kExtra,
                   flags.keep.value_or(0));
  }
  session.Show(json::Value(json::Value::Object{}), lines);
}

bool BackUpToRepositoryIfDue(Session& session) {
  const ScheduleAtMasters stored = AskForSchedule(session);
  if (!stored.schedule) return false;
  const int64_t now = SecondsSinceEpoch(session);
  const int64_t every = stored.schedule->every_seconds;
  const int64_t period_began =
      now - ((now - stored.schedule->since) % every + every) % every;
  // A time in the future was taken from a wrong clock, and delays nothing.
  if (stored.host == OwnHostName(session) &&
      (stored.last_success < period_began || stored.last_success > now))
    TakeScheduledSnapshot(session, *stored.schedule, stored.text,
                          stored.last_success);
  return true;
}

bool UnscheduleRepository(Session& session) {
  if (!AskForSchedule(session).schedule) return false;
  TellMasters(session, {}, /*if_unchanged=*/false);
  return true;
}

std::optional<ShownSchedule> DescribeRepositorySchedule(Session& session,
                                                        bool needs_answer) {
  const ScheduleAtMasters stored = AskForSchedule(session, needs_answer);
  if (!stored.schedule) return std::nullopt;
  const int64_t age =
      std::abs(SecondsSinceEpoch(session) - stored.last_success);
  json::Value::Object members =
      session.Check(json::Parse(stored.text)).members();
  members["lastSuccess"] = json::Value(stored.last_success);
  return ShownSchedule{
      json::Value(std::move(members)),
      absl::StrCat(RepositoryScheduleText(*stored.schedule),
                   "; the last one is ",
                   absl::FormatDuration(absl::Seconds(age)), " old, and ",
                   stored.host, " takes the next"),
      age > stored.schedule->every_seconds + kScheduleSlackSeconds};
}

bool HasBuiltImages() {
  return PathExists(LocalImageStore() + "/blobs/sha256");
}

DownloadedBackup DownloadBackup(Session& session, const std::string& repository,
                                const std::string& password_file,
                                const std::string& id,
                                const std::string& directory) {
  std::vector<std::string> variables;
  for (char** each = environ; *each != nullptr; ++each) {
    const absl::string_view variable = *each;
    if (!absl::StartsWith(variable, "RESTIC_PASSWORD") &&
        !absl::StartsWith(variable, "RESTIC_REPOSITORY"))
      variables.emplace_back(variable);
  }
  variables.push_back("RESTIC_PASSWORD_FILE=" + password_file);
  ClusterRepository opened(session, repository, std::move(variables));
  std::string others;
  for (const ClusterRepository::Snapshot& each : opened.List()) {
    absl::StrAppend(&others, "\n  ", each.id, "  ", each.time);
    if (id != "latest" && id != each.id) continue;
    session.Note(
        absl::StrCat("restoring the backup ", each.id, " of ", each.time));
    const auto download = [opened, id = each.id](const std::string& part,
                                                 const std::string& target) {
      ClusterRepository(opened).Run({"restore", "--no-lock", "--verify",
                                     "--include=/" + part, "--target=" + target,
                                     id});
    };
    download(kFileInSnapshot, directory);
    DownloadedBackup found{absl::StrCat(directory, "/", kFileInSnapshot)};
    if (each.has_images)
      found.download_images = std::bind_front(download, kImageStore);
    return found;
  }
  session.Fail(
      absl::StrCat("the repository has no such backup of the cluster; "
                   "for --backup, it has:",
                   others.empty() ? " none" : others));
}

}  // namespace quorate::prod
