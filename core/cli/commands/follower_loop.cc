// A follower's loop: it reads its source, runs the jobs that are due, and
// reports. A lost request is made up for in the next round.

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cli/commands/follow_command.h"
#include "core/definitions/json/object.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/wire/followers.h"

namespace quorate::cli::commands {
namespace {

constexpr io::Duration kFollowerRound = std::chrono::seconds(1);
// A successor gets a new token, and the masters' current addresses and keys.
constexpr io::Duration kFollowerMaxOutage = std::chrono::minutes(1);
constexpr io::Duration kFollowerLookTimeout = std::chrono::minutes(2);
constexpr io::Duration kFollowerFirstRetry = std::chrono::seconds(5);
constexpr io::Duration kFollowerMaxWork = std::chrono::hours(1);

class FollowerLoop {
 public:
  FollowerLoop(Session& session, follow::Workspace& workspace,
               const follow::Identity& identity)
      : session_(session), workspace_(workspace), identity_(identity) {}

  void Run() {
    const io::Instant end =
        Now() + wire::kFollowerTokenLifetime - std::chrono::days(1);
    for (; Now() < end || work_; AwaitNextRound()) {
      if (!Ask({.target = path_})) continue;
      if (!identity_.principal.empty() &&
          source_.principal() != identity_.principal)
        session_.Fail("the project has another team now");
      // A successor with another user or other credentials is about to start.
      if (identity_.version < source_.follower_version()) continue;
      if (work_) ReportWork();
      LookForCommit();
      // A commit may have ended the predecessor, so its correction goes first.
      if (!work_ && follow::NeedsWork(source_) && (!look_ || look_->is_judged))
        StartWork();
    }
  }

 private:
  // One question to the Git server.
  struct Look {
    int64_t request = 0;
    std::string commit;  // That of the source, or the one that it has led to.
    bool is_pushed = false;
    io::Instant began;
    std::optional<absl::StatusOr<follow::Workspace::Head>> head = {};
    bool is_judged = false;
    std::unique_ptr<io::Job> job = {};
    bool follows_rollback = false;
    bool follows_restore = false;
  };
  // One run of `mesos deploy`.
  struct Work {
    int64_t request = 0;
    std::string commit;
    io::Instant began;
    io::Instant last_output = began;
    follow::LogTail log = {};
    std::optional<bool> has_succeeded = {};
    std::unique_ptr<io::Job> job = {};
  };

  io::Instant Now() { return session_.clock().Now(); }

  void AwaitNextRound() {
    const io::Timer timer =
        session_.clock().RunAfter(kFollowerRound, [this] { is_woken_ = true; });
    session_.shell().RunLoopUntil([this] { return is_woken_; });
    is_woken_ = false;
  }

  // Each answer is the source. Jobs for another attempt end at once.
  bool Ask(const http::Request& request) {
    // The token needs a moment to reach all servers.
    absl::StatusOr<json::Value> body =
        has_logged_in_ ? json::Value()
                       : session_.MasterJson({.target = "/frameworks"});
    if (body.ok()) body = session_.Marathon(request);
    const auto answer = client::Decode<answers::Source>(std::move(body));
    if (!answer.ok() && !has_logged_in_ &&
        Now() - answered_ > kFollowerFirstRetry &&
        !std::exchange(has_complained_, true))
      session_.Note(absl::StrCat("cannot reach the cluster: ",
                                 answer.status().message()));
    const bool goes_on = work_ && !work_->has_succeeded &&
                         absl::IsUnavailable(answer.status()) &&
                         Now() - work_->began < kFollowerMaxWork;
    if (!answer.ok() && (goes_on || Now() - answered_ < kFollowerMaxOutage))
      return false;
    source_ = session_.Check(answer);
    has_logged_in_ = true;
    answered_ = Now();
    if (work_ && (work_->request != source_.request() ||
                  work_->commit != source_.commit())) {
      session_.Print("cancelled " + work_->commit);
      work_.reset();
    }
    if (look_ && (look_->request != source_.request() ||
                  look_->commit != source_.commit()))
      look_.reset();
    return true;
  }

  template <typename Write>
  bool Report(const Write& write) {
    return Ask({.method = "PUT",
                .target = path_ + "::report",
                .body = marathon::ObjectText([&](marathon::ObjectWriter& out) {
                  out.Put("request", source_.request());
                  write(out.Put("after", source_.commit()));
                })});
  }

  void LookForCommit() {
    const bool is_pushed = hook_calls_ != source_.hook_calls();
    const bool follows = !source_.repository().empty() && !source_.hold();
    // Only a look that begins after a rollback, or after a restore of the
    // cluster, finds all earlier pushes.
    if (look_ && ((source_.overruling() && !look_->follows_rollback) ||
                  (source_.restored() && !look_->follows_restore)))
      look_.reset();
    if (look_ && !source_.overruling()) look_->follows_rollback = false;
    if (look_ && !source_.restored()) look_->follows_restore = false;
    if (look_
            ? follows && look_->is_judged && (is_pushed || Now() >= next_look_)
            : follows || source_.state() == "waiting")
      StartLook(is_pushed);
    if (!look_) return;
    if (!look_->head && Now() - look_->began > kFollowerLookTimeout) {
      look_->job.reset();
      look_->head = absl::DeadlineExceededError("the server does not answer");
    }
    if (!look_->head) return;
    const auto head = *look_->head;
    if (!std::exchange(look_->is_judged, true)) {
      const io::Duration interval =
          std::chrono::seconds(source_.interval_seconds());
      retry_delay_ =
          head.ok() ? io::Duration::zero()
                    : std::min(interval,
                               std::max(2 * retry_delay_, kFollowerFirstRetry));
      next_look_ = Now() + (head.ok() ? interval : retry_delay_);
    }
    head.ok() ? OnHead(*head) : OnFetchError(head.status());
  }

  void StartLook(bool is_pushed) {
    hook_calls_ = source_.hook_calls();
    look_ = Look{source_.request(), source_.commit(), is_pushed, Now()};
    look_->follows_rollback = source_.overruling();
    look_->follows_restore = source_.restored();
    if (source_.repository().empty()) {
      look_->head = follow::Workspace::Head();
      return;
    }
    look_->job = workspace_.FindHead(follow::RemoteOf(source_),
                                     [this, look = &*look_](auto head) {
                                       look->head = std::move(head);
                                       is_woken_ = true;
                                     });
  }

  void OnFetchError(const absl::Status& status) {
    const std::string error =
        absl::StrCat("cannot fetch: ",
                     status.message().substr(0, wire::kSourceLogBytes / 2));
    if (source_.state() == "waiting") {
      session_.Print(error);
      Report([&](auto& out) { out.Put("state", "failed").Put("log", error); });
    } else if (error != source_.fetch_error() && error != source_.log()) {
      Report([&](auto& out) { out.Put("fetchError", error); });
    }
  }

  void OnHead(const follow::Workspace::Head& head) {
    const bool begins = follow::ShouldBegin(
        source_, head.commit,
        work_ ? std::optional(Now() - work_->last_output) : std::nullopt,
        std::exchange(look_->is_pushed, false));
    const bool has_new_key =
        source_.known_hosts().empty() && !head.known_hosts.empty();
    const std::string& known = source_.waiting_commit().empty()
                                   ? source_.commit()
                                   : source_.waiting_commit();
    const bool has_news =
        !source_.hold() && (head.commit != known || source_.overruling() ||
                            (source_.restored() && known == source_.commit()));
    if (!begins && !has_news && !has_new_key && source_.fetch_error().empty())
      return;
    if (begins) look_->commit = head.commit;
    Report([&](auto& out) {
      out.Put("fetchError", "").Put("knownHosts", head.known_hosts);
      if (has_news) out.Put("head", head.commit);
      if (!begins) return;
      out.Put("state", source_.hold() ? "planning" : "deploying");
      out.Put("commit", head.commit).Put("log", "");
    });
  }

  void StartWork() {
    session_.Print(absl::StrCat(source_.state(), " ", source_.commit()));
    Work& work =
        work_.emplace(Work{source_.request(), source_.commit(), Now()});
    work.job = workspace_.Deploy(
        follow::DeploymentOf(source_, identity_),
        [this, &work](absl::string_view bytes) {
          session_.Write(io::kStdout, bytes);
          work.log.Append(bytes);
          work.last_output = Now();
        },
        [this, &work](bool has_succeeded) {
          work.has_succeeded = has_succeeded;
          // The branch may have a correction, or no longer have the commit.
          if (!has_succeeded) next_look_ = Now();
          is_woken_ = true;
        });
  }

  void AbortWork(absl::string_view why) {
    work_->job.reset();
    work_->log.Append(absl::StrCat("\n", why, "\n"));
    work_->has_succeeded = false;
  }

  void ReportWork() {
    Work& work = *work_;
    if (!work.has_succeeded && Now() - work.began > kFollowerMaxWork)
      AbortWork("it was stopped after an hour");
    const std::optional<bool> has_succeeded = work.has_succeeded;
    if (!has_succeeded && work.log.text == source_.log()) return;
    const bool is_reported = Report([&](auto& out) {
      out.Put("commit", work.commit).Put("log", work.log.text);
      out.Put("skippedLines", work.log.skipped_lines);
      if (has_succeeded)
        out.Put("state", !*has_succeeded  ? "failed"
                         : source_.hold() ? "planned"
                                          : "deployed");
    });
    if (is_reported && has_succeeded) work_.reset();
  }

  Session& session_;
  follow::Workspace& workspace_;
  const follow::Identity& identity_;
  const std::string path_ = wire::kSourcesPath + ("/" + identity_.project);
  answers::Source source_;
  bool has_logged_in_ = false;
  bool has_complained_ = false;
  bool is_woken_ = false;
  io::Instant answered_ = Now();
  int64_t hook_calls_ = 0;
  io::Instant next_look_;
  io::Duration retry_delay_ = {};
  std::optional<Look> look_;
  std::optional<Work> work_;
};

}  // namespace

void ServeAsFollower(Session& session, follow::Workspace& workspace,
                     const follow::Identity& identity) {
  FollowerLoop(session, workspace, identity).Run();
}

}  // namespace quorate::cli::commands
