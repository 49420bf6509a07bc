#include "core/cli/deploy/deployer.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/text/table.h"
#include "core/cli/deploy/lines.h"
#include "core/definitions/spec/file_mounts.h"
#include "core/definitions/spec/id.h"
#include "core/protocol/answers/apps.pb.h"
#include "core/protocol/answers/lists.h"
#include "core/protocol/answers/meanings.h"
#include "core/protocol/answers/volumes.pb.h"
#include "core/protocol/client/causes.h"
#include "core/protocol/client/codes.h"
#include "core/protocol/client/refusal.h"
#include "core/protocol/problems/remedies.h"

namespace quorate::cli {
namespace {

using json::Value;
using Kind = DeployResult::Kind;

http::Request Get(std::string target) {
  http::Request request;
  request.target = std::move(target);
  return request;
}

http::Request Put(const DefinitionFile& file, const DeployOptions& options,
                  absl::string_view parameter) {
  http::Request request = Get(absl::StrCat(
      file.target, options.keep_instances ? "keepInstances=true&" : "",
      options.strict ? "strict=true&" : "",
      options.message.empty()
          ? ""
          : "message=" + http::PercentEncode(options.message) + "&",
      file.copied_version.value_or("").empty()
          ? ""
          : "ifVersion=" + http::PercentEncode(*file.copied_version) + "&",
      parameter));
  request.method = file.method;
  request.body = file.body;
  // With this header, Marathon expects a project to name its translation.
  request.headers.Set("User-Agent", "mesos");
  if (!options.request_id.empty())
    request.headers.Set("Quorate-Request-Id", options.request_id);
  return request;
}

// Drops the numbers from the reason in a summary line, so that a countdown does
// not print a line every second.
std::string Gist(const std::string& line) {
  const size_t end = std::min(line.find(';'), line.size());
  std::string reason = line.substr(end);
  std::erase_if(reason, absl::ascii_isdigit);
  return absl::StrCat(line.substr(0, end), reason);
}

std::vector<answers::AppSummary> AppsOf(
    const answers::DeploymentProgress& progress) {
  std::vector<answers::AppSummary> apps;
  for (const answers::DeploymentAction& action : progress.actions())
    apps.push_back(action.app());
  return apps;
}

bool CannotRun(const answers::AppSummary& app) {
  return !app.obstacle().empty() || app.status() == "Unsupported";
}

bool AwaitsPromotion(const answers::AppSummary& app) {
  return app.canary().state() == "held" &&
         !app.canary().has_promote_after_seconds();
}

std::string ObstacleLine(const answers::AppSummary& app) {
  if (app.obstacle().empty()) return SummaryLine(app);
  return absl::StrCat(Printable(app.id()), ": ", Printable(app.obstacle()));
}

bool HasFailedVerdict(const answers::AppSummary& app) {
  return app.verdict().state() == "failed";
}

// For an app that the command has not changed. A service that has worked, and
// failed later, does not turn the success of other changes into a failure.
bool IsNotInEffect(const answers::AppSummary& app, bool has_changed_others) {
  if (CannotRun(app) || app.outdated() > 0) return true;
  if (has_changed_others && app.has_worked()) return false;
  return app.status() == "Failed" ||
         (app.unsettled() > 0 && (!has_changed_others || app.has_has_worked()));
}

// A change can succeed without mending an earlier fault.
std::vector<std::string> WarningsWithFault(const answers::AppSummary& app) {
  std::vector<std::string> lines = WarningLines(app);
  if (HasFailedVerdict(app) && !app.reason().empty())
    lines.push_back("warning: " + SummaryLine(app));
  return lines;
}

// The volumes that may be gone after the change `dry_run` has been rolled back.
std::string LostVolumes(const client::DryRun& dry_run) {
  std::string text;
  for (const client::Change& change : dry_run.changes) {
    if (change.DestroysVolumes()) {
      absl::StrAppend(
          &text, "; ", Printable(change.id),
          " was deleted, and may have lost the data of its persistent volumes");
    }
  }
  return text;
}

bool DeletesFromRoot(const DefinitionFile& file,
                     const client::DryRun& dry_run) {
  return file.method == "PUT" && std::ranges::count(file.ids, "/") > 0 &&
         std::ranges::any_of(dry_run.changes, [](const client::Change& change) {
           return change.kind == "delete" || change.kind.empty();
         });
}

bool Changes(const client::DryRun& dry_run, const std::string& id) {
  return std::ranges::count(dry_run.changes, id, &client::Change::id) > 0;
}

// True if `file` may define apps or pods that `dry_run` does not change.
bool MayDefineMore(const DefinitionFile& file, const client::DryRun& dry_run) {
  return file.method != "DELETE" &&
         std::ranges::any_of(file.ids, [&](const std::string& id) {
           return !Changes(dry_run, id);
         });
}

bool IsOfInstances(const client::FieldChange& field) {
  return field.path == "/instances" || field.path == "/scaling/instances";
}

bool AddsInstances(const client::DryRun& dry_run, const std::string& id) {
  const auto change =
      std::ranges::find(dry_run.changes, id, &client::Change::id);
  return change != dry_run.changes.end() &&
         std::ranges::any_of(change->fields, [](const auto& field) {
           return IsOfInstances(field) &&
                  field.after.AsInt() > field.before.AsInt();
         });
}

bool ChangesDefinition(const client::Change& change) {
  return change.kind != "scale" ||
         !std::ranges::all_of(change.fields, IsOfInstances);
}

struct FileRoom {
  struct Item {
    client::MissingFiles files;
    bool in_group = false;  // Only 3.5 lists an upload that its group has.

    void Read(const client::Field& in) {
      files.Read(in);
      in.Optional("inGroup", in_group);
    }
  };

  // No value if the apps belong to several teams.
  std::optional<uint64_t> bytes;
  std::vector<Item> missing;

  void Read(const client::Field& in) {
    in.Optional("fileRoomBytes", bytes);
    in.Optional("missingFiles", missing);
  }
};

std::string GroupAndDigest(const client::MissingFiles& files) {
  return absl::StrCat(marathon::ParentId(files.app_id), files.digest);
}

// Keeps one of the uploads that apps can share, and checks the room for them.
absl::Status FitUploads(const DeployOptions& options, const Value& dry_run,
                        std::vector<client::MissingFiles>& uploads) {
  constexpr size_t kOverheadBytes = 1024;  // As Marathon counts it.
  const auto [room, missing] = client::As<FileRoom>(dry_run);
  std::set<std::string> shared;
  for (const FileRoom::Item& each : missing) {
    if (each.in_group) shared.insert(GroupAndDigest(each.files));
  }
  size_t total = 0;
  for (const client::MissingFiles& each : std::exchange(uploads, {})) {
    const size_t bytes = options.uploads->at(each.digest).size();
    if (marathon::IsSharedUpload(each.app_id, bytes) &&
        !shared.insert(GroupAndDigest(each)).second)
      continue;
    total += bytes + kOverheadBytes;
    uploads.push_back(each);
  }
  if (!room || total <= *room) return absl::OkStatus();
  return absl::ResourceExhaustedError(
      absl::StrCat("Too many bytes of files: the uploads need ", total,
                   ", and Marathon has room for ", *room,
                   "; delete unused apps, or raise --max_file_bytes"));
}

bool WarnsOfTwoWriters(const Value& app) {
  return std::ranges::any_of(app["codes"].items(), [](const Value& each) {
    return each.AsString() == "two-writers";
  });
}

}  // namespace

bool HasTwoWriters(const Value& dry_run) {
  return std::ranges::any_of(dry_run["warnings"].items(), WarnsOfTwoWriters);
}

Deployer::Deployer(io::Clock& clock, client::FrameworkClient& client,
                   DefinitionFile file, DeployOptions options, Print print,
                   Done done)
    : clock_(clock),
      client_(client),
      file_(std::move(file)),
      options_(options),
      print_(std::move(print)),
      done_(std::move(done)) {
  if (options_.wait) {
    const io::Duration spent =
        options_.began ? clock_.Now() - *options_.began : io::Duration();
    const io::Duration left = *options_.wait - std::min(spent, *options_.wait);
    deadline_ = clock_.RunAfter(left, [this] {
      if (!refusal_.ok())
        return Finish(
            Kind::kError,
            absl::StrCat("nothing was changed, because deployment ",
                         Printable(client::LockOf(refusal_)),
                         " has not ended within ", TextOf(*options_.wait)),
            client::CausesOf(refusal_));
      Finish(Kind::kFailed,
             absl::StrCat(failure_, failure_.empty() ? "" : "; ",
                          "stopped waiting after ", TextOf(*options_.wait),
                          "; 'mesos apps' shows what is still being deployed"),
             {client::kUnfinishedCode});
    });
  }
  following_ = result_.deployment_id = options_.follow;
  following_.empty() ? Preview() : Poll();
}

template <typename T>
client::FrameworkClient::Done Deployer::Then(OnAnswer<T> on_answer,
                                             Step retry) {
  return [=, this](const absl::StatusOr<Value>& body) {
    if (finished_) return;
    const auto answer = client::Decode<T>(body);
    const std::string error(answer.status().message());
    if (answer.ok()) {
      last_answer_ = clock_.Now();
      reported_.erase("outage");
      refusal_ = absl::OkStatus();
      (this->*on_answer)(*answer);
    } else if (absl::IsUnavailable(answer.status()) && last_answer_ &&
               clock_.Now() - *last_answer_ < kMaxOutage) {
      Report("outage", "", absl::StrCat(error, "; retrying"));
      cursor_.clear();  // The next leader has another clock.
      if (submitted_ && following_.empty())
        result_.codes = {client::kRepeatedCode};
      RunLater(retry);
    } else if (!client::LockOf(answer.status()).empty()) {
      refusal_ = answer.status();
      InspectLock();
    } else if (file_.copied_version &&
               client::CodesOf(answer.status()).contains("stale")) {
      Finish(Kind::kOutdated, error);
    } else if (absl::IsNotFound(answer.status()) && file_.method == "DELETE" &&
               submitted_ && following_.empty()) {
      Finish(Kind::kSucceeded, "deleted");  // The first answer was lost.
    } else {
      // The deployment may go on.
      if (!following_.empty())
        result_.codes.push_back(client::kUnavailableCode);
      Finish(Kind::kError, WithIds(error), client::CausesOf(answer.status()));
    }
  };
}

void Deployer::RunLater(Step step) {
  next_step_ =
      clock_.RunAfter(kPollInterval, [this, step] { (this->*step)(); });
}

void Deployer::Preview() {
  std::string query = "dryRun=true";
  if (options_.preview_heeds_locks)
    query += options_.force ? "&force=true" : "&force=false";
  client_.Read(Put(file_, options_, query),
               Then<client::DryRun>(&Deployer::OnPreview, &Deployer::Preview));
}

void Deployer::OnPreview(const client::Answer<client::DryRun>& dry_run) {
  if (dry_run.source["repeated"].AsBool())
    return Follow(dry_run.source["deploymentId"].AsString());
  const std::vector<std::string> changes = ChangeLines(dry_run);
  if (!submitted_) {
    result_.dry_run = dry_run.source;
    preview_ = dry_run;
    std::ranges::for_each(changes, print_);
    std::ranges::for_each(StopLines(dry_run, file_.method == "PUT"), print_);
    Announce(dry_run);
  }
  if (!options_.replace_root && DeletesFromRoot(file_, dry_run)) {
    if (!file_.names_root) {
      return Finish(
          Kind::kError,
          "the file defines the root group '/', and would delete the apps that "
          "it does not list; correct its id, or add --replace-root");
    }
    Warn(
        {"warning: the file defines the root group '/', so it deletes every "
         "app that it does not list"});
  }
  to_upload_.clear();
  for (const client::MissingFiles& files : dry_run.missing_files) {
    if (!options_.uploads || !options_.uploads->contains(files.digest)) {
      if (!options_.dry_run) continue;  // Marathon refuses it.
      return Finish(
          Kind::kError,
          Printable(absl::StrCat("Marathon does not have the files for '",
                                 files.container_path, "' of ", files.app_id,
                                 "; deploy the file with their 'source'")));
    }
    to_upload_.push_back(files);
    const std::string line = Printable(
        absl::StrCat("upload ", files.container_path, " of ", files.app_id));
    Report(line, "", line);
  }
  const absl::Status fits = FitUploads(options_, dry_run.source, to_upload_);
  if (!fits.ok()) return Finish(Kind::kError, std::string(fits.message()));
  if (options_.dry_run) {
    std::ranges::for_each(StepLines(dry_run), print_);
    return Conclude(changes.empty() ? "nothing to change"
                                    : "dry run: nothing was changed");
  }
  if (!submitted_ && HasTwoWriters(dry_run.source) && options_.confirm &&
      !options_.confirm(kTwoWritersQuestion))
    return Finish(Kind::kError, "nothing was changed");
  // A rollback to equal definitions decides where the next one leads.
  changes.empty() && !dry_run.source["changesRevisions"].AsBool() ? Inspect()
                                                                  : Submit();
}

void Deployer::InspectLock() {
  last_answer_ = clock_.Now();
  submitted_ = false;
  if (options_.on_ongoing) options_.on_ongoing(std::nullopt, false);
  client_.Read(
      Get("/v2/quorate/deployments" + client::IdPath(client::LockOf(refusal_))),
      std::bind_front(&Deployer::OnLockInspected, this));
}

// A user may not read the deployment of another team, and release 3.5 does not
// describe one. The refusal itself then has to do.
void Deployer::OnLockInspected(const absl::StatusOr<Value>& body) {
  constexpr io::Duration kQueuePoll = std::chrono::seconds(1);
  if (finished_) return;
  const auto lock = client::Decode<answers::DeploymentProgress>(body);
  const bool runs = lock.ok() && !HasEnded(*lock);
  const std::string id = Printable(client::LockOf(refusal_));
  const std::string text =
      runs && lock->has_age_seconds()
          ? LockText(*lock)
          : absl::StrCat("deployment ", id,
                         " is still running on the same apps");
  if (options_.queue == true) {
    if (IsNews("lock", id))
      (options_.on_queued ? options_.on_queued
                          : print_)(text + "; waiting for it");
    next_step_ = clock_.RunAfter(
        kQueuePoll, [this, runs] { runs ? InspectLock() : LeaveQueue(); });
    return;
  }
  // The further lines name what else is wrong with the request.
  const absl::string_view error = refusal_.message();
  Finish(
      Kind::kError,
      absl::StrCat(
          text, options_.queue ? "; wait for it with --queue" : "; wait for it",
          ", or use --force to change these now, while it goes on with its "
          "others",
          WithIds(error.substr(std::min(error.find('\n'), error.size())))),
      client::CausesOf(refusal_));
}

// Not every copy has a version, and Marathon 3.5 ignores one.
void Deployer::LeaveQueue() {
  if (!file_.copied_version) return Preview();
  Finish(Kind::kOutdated, "another deployment came first");
}

void Deployer::OnUploaded(const answers::Upload& /*answer*/) {
  to_upload_.pop_back();
  Submit();
}

void Deployer::Submit() {
  if (!to_upload_.empty()) {
    const client::MissingFiles& files = to_upload_.back();
    return client_.Write(
        {.method = "POST",
         .target = "/v2/quorate/files" + client::IdPath(files.app_id),
         .body = options_.uploads->at(files.digest)},
        Then<answers::Upload>(&Deployer::OnUploaded, &Deployer::Preview));
  }
  submitted_ = true;
  if (options_.on_ongoing) options_.on_ongoing("", false);
  client_.Write(
      Put(file_, options_,
          absl::StrCat(options_.force ? "force=true" : "force=false",
                       options_.verify ? "&verify=true" : "")),
      Then<client::AcceptedChange>(&Deployer::OnSubmitted, &Deployer::Preview));
}

void Deployer::OnSubmitted(
    const client::Answer<client::AcceptedChange>& answer) {
  accepted_version_ = std::string(answer.source["version"].AsString());
  Follow(answer.deployment_id);
}

void Deployer::Follow(absl::string_view deployment_id) {
  following_ = result_.deployment_id = Printable(deployment_id);
  if (following_.empty()) {
    return Finish(Kind::kError, "Marathon's answer names no deployment");
  }
  std::string line = absl::StrCat("deployment ", following_, " started");
  if (options_.detach) return Finish(Kind::kSucceeded, std::move(line));
  print_(line);
  Poll();
}

void Deployer::Inspect() {
  client_.Read(
      SummariesRequest(),
      Then<answers::AppList>(&Deployer::OnInspected, &Deployer::Inspect));
}

void Deployer::OnInspected(const answers::AppList& answer) {
  result_.apps = answers::ToVector(answer.apps());
  std::vector<std::string> lines;
  for (const answers::AppSummary& app : answer.apps()) {
    if (!IsInFile(app)) continue;
    std::ranges::copy(
        success_.empty() ? WarningLines(app) : WarningsWithFault(app),
        std::back_inserter(lines));
  }
  Warn(lines);
  // Another deployment may wait for the one that is held, and would never end.
  std::vector<answers::AppSummary> apps = answers::ToVector(answer.apps());
  std::ranges::stable_partition(apps, AwaitsPromotion);
  for (const answers::AppSummary& app : apps) {
    if (!IsInFile(app) || (!success_.empty() && Changes(preview_, app.id())))
      continue;
    if (!app.deployment_id().empty()) {
      following_ = result_.deployment_id = Printable(app.deployment_id());
      print_(absl::StrCat("the definition is stored already; deployment ",
                          following_, " is running"));
      return options_.detach ? Finish(Kind::kSucceeded, "not waiting") : Poll();
    }
    if (app.status().empty()) {
      const absl::Status error =
          client::NotUnderstood(client::SubjectOf<answers::AppList>(),
                                "an app's 'status' is missing");
      return Finish(Kind::kError, std::string(error.message()));
    }
    if (IsNotInEffect(app, !success_.empty())) {
      return Finish(Kind::kFailed,
                    absl::StrCat("the definition is stored already, but is not "
                                 "in effect; correct it or restart the app: ",
                                 ObstacleLine(app)),
                    {client::kNotRunningCode, "app=" + app.id()});
    }
  }
  if (FailIfScaledInVain()) return;
  if (success_.empty()) {
    return Finish(Kind::kSucceeded, submitted_ ? "the deployment has ended"
                                               : "nothing to change");
  }
  if (file_.method == "PUT" && options_.follow.empty()) return Recheck();
  Finish(Kind::kSucceeded, success_);
}

void Deployer::Recheck() {
  DefinitionFile file = file_;
  file.copied_version.reset();  // The change itself has made a new version.
  client_.Read(
      Put(file, {.keep_instances = options_.keep_instances}, "dryRun=true"),
      Then<client::DryRun>(&Deployer::OnRechecked, &Deployer::Recheck));
}

void Deployer::OnRechecked(const client::Answer<client::DryRun>& dry_run) {
  for (const client::Change& change : dry_run.changes) {
    if (!ChangesDefinition(change) || Changes(preview_, change.id)) continue;
    return Finish(Kind::kFailed,
                  absl::StrCat(Printable(change.id),
                               change.kind == "delete"
                                   ? " exists although the file omits it"
                                   : " does not have the file's definition",
                               ", because another "
                               "deployment has changed it or rolled it back; ",
                               problems::Advice(problems::Remedy::kExplainApp,
                                                Printable(change.id)),
                               " tells more"),
                  {client::kSupersededCode});
  }
  Finish(Kind::kSucceeded, success_);
}

void Deployer::Poll() {
  if (options_.on_ongoing && IsNews("ongoing", following_))
    options_.on_ongoing(following_, !failure_.empty());
  client_.Read(
      Get(absl::StrCat("/v2/quorate/deployments", client::IdPath(following_),
                       cursor_.empty() ? "" : "?since=", cursor_)),
      Then<answers::DeploymentProgress>(&Deployer::OnProgress,
                                        &Deployer::Poll));
}

void Deployer::OnProgress(const answers::DeploymentProgress& progress) {
  if (HasEnded(progress)) {
    cursor_.clear();
    for (const std::string& id : progress.awaited_by())
      result_.awaited_by.push_back(Printable(id));
    return OnOutcome(progress);
  }
  const auto actions = AppsOf(progress);
  const std::string step = absl::StrCat("step ", progress.current_step(), "/",
                                        progress.total_steps(), " ");
  std::vector<std::string> lines;
  for (const answers::AppSummary& app : actions)
    std::ranges::copy(WarningLines(app), std::back_inserter(lines));
  Warn(lines);
  for (const answers::AppSummary& app : actions) {
    if (CannotRun(app)) {
      return Finish(
          Kind::kFailed,
          absl::StrCat("the definition is stored, but cannot run: ",
                       ObstacleLine(app)),
          {client::kNoRoomCode, client::kNotRunningCode, "app=" + app.id()});
    }
    if (AwaitsPromotion(app) && app.canary().stable_fails()) {
      return Finish(Kind::kFailed,
                    absl::StrCat("the stable version of ", Printable(app.id()),
                                 " fails, but its canaries are healthy; 'mesos "
                                 "promote' replaces it with theirs"),
                    {client::kInstanceFailedCode, "app=" + app.id()});
    }
    const std::string line = absl::StrCat(step, SummaryLine(app));
    if (IsNews(Printable(app.id()),
               absl::StrCat(Gist(line), app.verdict().port())))
      options_.on_progress
          ? options_.on_progress(progress.current_step(), app.id(), line)
          : print_(line);
    ReportCrash(app, progress.version());
    // An app with a warning may lack one of its routes.
    if (app.answers_at().empty() || !app.warnings().empty()) continue;
    const std::string answers = Printable(absl::StrCat(
        app.id(), " answers at ", absl::StrJoin(app.answers_at(), ", ")));
    Report(answers, "", answers);
  }
  ConcludeOrPoll(progress);
}

void Deployer::ConcludeOrPoll(const answers::DeploymentProgress& progress) {
  const auto actions = AppsOf(progress);
  const auto is_busy = [](const answers::AppSummary& app) {
    return !AwaitsPromotion(app) && !app.reason().empty();
  };
  const bool is_held = std::ranges::any_of(actions, AwaitsPromotion) &&
                       std::ranges::none_of(actions, is_busy);
  if (!is_held && !HasFinishedOwnPart(progress)) {
    cursor_ = progress.cursor();
    return RunLater(&Deployer::Poll);
  }
  // A service that the answer has left out may still be waiting.
  if (!std::exchange(cursor_, "").empty()) return Poll();
  if (is_held) {
    return Conclude(absl::StrCat("deployment ", following_,
                                 " is held; 'mesos promote' continues it, and "
                                 "'mesos rollback' undoes it"));
  }
  Conclude(absl::StrCat("the change is in effect, and deployment ", following_,
                        " goes on with its other services"));
}

bool Deployer::HasFinishedOwnPart(
    const answers::DeploymentProgress& progress) const {
  const absl::string_view began = progress.version();
  // A launch of the stable version beside canaries has no reason.
  const auto is_awaited = [this](const answers::AppSummary& app) {
    return IsInFile(app) && (!app.reason().empty() || app.outdated() > 0 ||
                             app.running() != app.instances());
  };
  return failure_.empty() && !began.empty() && began < accepted_version_ &&
         std::ranges::none_of(AppsOf(progress), is_awaited);
}

// Marathon's timestamps are ordered like their texts.
void Deployer::ReportCrash(const answers::AppSummary& app,
                           absl::string_view since) {
  const answers::TaskFailure& last = app.last_task_failure();
  if (options_.on_crash && failure_.empty() && last.state() == "TASK_FAILED" &&
      !since.empty() && last.timestamp() >= since &&
      crashed_.insert(app.id()).second)
    options_.on_crash(last);
}

void Deployer::OnOutcome(const answers::DeploymentProgress& outcome) {
  const std::string state = Printable(outcome.state());
  const std::string reason = Printable(outcome.reason());
  const std::string ending =
      absl::StrCat(state == "cancelled" ? "was " : "", state,
                   reason.empty() ? "" : ": ", reason);
  if (state != "succeeded" && !outcome.task_id().empty()) {
    result_.task_id = outcome.task_id();
    result_.agent_id = outcome.agent_id();
  }
  if (!failure_.empty()) {
    return Finish(Kind::kFailed, absl::StrCat(failure_, "; the rollback ",
                                              ending, LostVolumes(preview_)));
  }
  std::string message = absl::StrCat("deployment ", following_, " ", ending);
  if (state == "succeeded") {
    // Other apps of the file may still be in another deployment.
    if (!MayDefineMore(file_, preview_)) return Conclude(std::move(message));
    success_ = std::move(message);
    return Inspect();
  }
  std::ranges::copy(outcome.codes(), std::back_inserter(result_.codes));
  if (outcome.rollback_id().empty()) {
    return Finish(Kind::kFailed, std::move(message));
  }
  failure_ = std::move(message);
  following_ = Printable(outcome.rollback_id());
  print_(absl::StrCat("rolling back in deployment ", following_));
  Poll();
}

void Deployer::Conclude(std::string message) {
  deadline_.Cancel();
  client_.Read(SummariesRequest(), [this, message = std::move(message)](
                                       const absl::StatusOr<Value>& body) {
    const auto answer = client::Decode<answers::AppList>(body);
    // The warnings of a definition that a dry run would change are out of date.
    std::set<absl::string_view> replaced;
    if (options_.dry_run) {
      for (const client::Change& change : preview_.changes) {
        replaced.insert(change.id);
      }
    }
    if (answer.ok()) {
      result_.apps = answers::ToVector(answer->apps());
      std::vector<std::string> lines;
      for (const answers::AppSummary& app : answer->apps()) {
        if (IsInFile(app) && !replaced.contains(app.id()))
          std::ranges::copy(WarningsWithFault(app), std::back_inserter(lines));
      }
      Warn(lines);
      if (FailIfScaledInVain()) return;
    } else if (!absl::IsNotFound(answer.status())) {
      print_(absl::StrCat("could not ask for warnings: ",
                          answer.status().message()));
    }
    Finish(Kind::kSucceeded, message);
  });
}

// Scaling proves no definition, so its deployment succeeds although the service
// does not serve. The number stays, because the fault is not in that number.
bool Deployer::FailIfScaledInVain() {
  if (!options_.verify || options_.dry_run) return false;
  const bool repeats_scaling =
      file_.method == "PATCH" && preview_.changes.empty();
  for (const answers::AppSummary& app : result_.apps) {
    if (!IsInFile(app) || !HasFailedVerdict(app) ||
        !app.deployment_id().empty() ||
        !(repeats_scaling || AddsInstances(preview_, app.id())))
      continue;
    Finish(Kind::kFailed,
           "the number of instances is stored, but the service does not "
           "work: " +
               SummaryLine(app),
           {client::kNotRunningCode, "app=" + app.id()});
    return true;
  }
  return false;
}

std::string Deployer::WithIds(absl::string_view error) const {
  std::vector<std::string> lines = absl::StrSplit(error, '\n');
  for (std::string& line : lines) {
    const size_t open = line.find_first_not_of(" /");
    const size_t close = line.find(')');
    size_t index = 0;
    if (open < close && close != line.npos && line[open] == '(' &&
        absl::SimpleAtoi(line.substr(open + 1, close - open - 1), &index) &&
        index < file_.ids.size()) {
      line = absl::StrCat("  ", Printable(file_.ids[index]), ": ",
                          line.substr(close + 1));
    }
  }
  return absl::StrJoin(lines, "\n");
}

http::Request Deployer::SummariesRequest() const {
  const std::string path =
      file_.ids.size() == 1 ? client::IdPath(file_.ids[0]) : "";
  return Get(absl::StrCat("/v2/quorate/apps", path));
}

bool Deployer::IsInFile(const answers::AppSummary& app) const {
  return std::ranges::any_of(file_.ids, [&](const std::string& id) {
    return marathon::IsWithin(app.id(), id);
  });
}

// A consequence may also be a warning. That is then recorded, and not printed.
void Deployer::Announce(const client::DryRun& dry_run) {
  std::set<std::string> announced;
  for (const client::Consequence& each : dry_run.consequences) {
    const std::string text = absl::StrCat(": ", each.id, ": ", each.message);
    print_(Printable(each.kind + text));
    announced.insert(Printable("warning" + text));
  }
  std::vector<std::string> lines;
  for (const auto* changes : {&dry_run.changes, &dry_run.warned}) {
    for (const client::Change& change : *changes) {
      for (const std::string& line : WarningLines(change)) {
        if (announced.contains(line) && warned_.insert(line).second)
          result_.warnings.push_back(line);
        lines.push_back(line);
      }
    }
  }
  Warn(lines);
}

void Deployer::Warn(const std::vector<std::string>& lines) {
  std::vector<std::string> fresh;
  for (const std::string& line : lines) {
    if (!warned_.insert(line).second) continue;
    result_.warnings.push_back(line);
    fresh.push_back(line);
  }
  for (const std::string& line : JoinWarnings(fresh)) print_(line);
}

bool Deployer::IsNews(const std::string& subject, const std::string& gist) {
  const auto [it, is_new] = reported_.try_emplace(subject, gist);
  return is_new || std::exchange(it->second, gist) != gist;
}

void Deployer::Report(const std::string& subject, const std::string& gist,
                      const std::string& line) {
  if (IsNews(subject, gist)) print_(line);
}

void Deployer::Finish(Kind kind, std::string message,
                      const client::Causes& codes) {
  result_.codes.insert(result_.codes.end(), codes.begin(), codes.end());
  finished_ = true;
  next_step_.Cancel();
  deadline_.Cancel();
  result_.kind = kind;
  result_.message = std::move(message);
  done_(result_);
}

}  // namespace quorate::cli
