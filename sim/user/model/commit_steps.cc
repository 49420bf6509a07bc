// The user pushes commits, and overrules them. See followed.h.

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/json/copy.h"
#include "core/protocol/answers/projects.pb.h"
#include "core/protocol/client/decode.h"
#include "sim/user/model/steps.h"

namespace quorate::sim::stack::model {
namespace {

constexpr char kNewsSource[] = "/v2/quorate/sources/news";
constexpr char kFollowNews[] =
    "follow news https://git.test/news --every=20secs --detach";

enum class Push { kGood, kSlow, kFlaky, kReadme, kBroken, kHangs, kCrashes };

answers::Source NewsSource(Model& m) {
  return client::As<answers::Source>(m.Ask(kNewsSource));
}

int HeadRelease(const Model& m) { return m.followed.releases.rbegin()->first; }

// Returns false if there is nothing to act on.
bool TouchNews(Model& m) {
  if (m.followed.releases.empty() || !m.is_authorized()) return false;
  m.followed.unsettled_since = m.followed.unsettled_since.value_or(m.now());
  return true;
}

void AskForHead(Model& m) {
  Followed::Release& release = m.followed.releases.at(HeadRelease(m));
  ++release.requests;
  release.is_cancelled = false;
  if (release.works) m.followed.possible.insert(HeadRelease(m));
}

void PushCommit(Model& m, Push kind) {
  constexpr const char* kKinds[] = {"good",   "slow",    "flaky",   "harmless",
                                    "broken", "hanging", "crashing"};
  Followed& news = m.followed;
  const int number = static_cast<int>(news.git.commits.size()) + 1;
  const bool has_worked = number > 1 && !news.unsettled_since;
  GitServer::Commit commit = {GitServer::ComposeOf(number)};
  if (kind == Push::kSlow) commit.build_time = 40s;
  if (kind == Push::kHangs) commit.build_time = std::chrono::days(9999);
  if (kind == Push::kFlaky) commit.failing_builds = 1;
  commit.lacks_submodule = kind == Push::kBroken && has_worked;
  if (kind == Push::kBroken && !has_worked) commit.failing_builds = 1 << 30;
  if (kind == Push::kCrashes)
    commit.compose = GitServer::ComposeOf(number, "exit 1");
  // A commit that changes no service is no request for another migration.
  if (kind == Push::kReadme && has_worked) {
    commit.compose = news.git.commits.back().compose;
  } else {
    news.releases[number] = {.works = kind <= Push::kReadme, .requests = 0};
    AskForHead(m);
  }
  news.git.commits.push_back(commit);
  TouchNews(m);
  m.Note(absl::StrCat("the user pushes the ", kKinds[static_cast<int>(kind)],
                      " commit ", news.git.head()));
  // A command that has failed may still arrive.
  news.may_be_overruled &= !m.checks.IsCalmSince(*news.unsettled_since);
  const answers::Source source = NewsSource(m);
  if (source.id().empty()) {
    AskForHead(m);
    m.Run(kFollowNews);
  } else if (m.Chance(30)) {
    // A load balancer that is down takes no call, and the poll finds the
    // commit.
    m.OneOf(m.stack.product.balancers)
        ->CallHook(source.hook().substr(source.hook().find("news/")));
  } else if (m.Chance(70)) {
    const io::Instant began = m.now();
    const auto answer =
        m.stack.mesos.Master({.method = "POST", .target = source.hook()});
    m.checks.WhenCalm("a hook is accepted", began,
                      answer.ok() || m.stack.faults.lasting(),
                      answer.status().message());
  }
}

// A force-push replaces a commit before its build can have ended.
void WithdrawCommit(Model& m) {
  Followed& news = m.followed;
  const io::Instant pushed = m.now();
  PushCommit(m, Push::kSlow);
  m.stack.world.RunFor(m.Seconds(1, 30));
  if (m.now() - pushed < news.git.commits.back().build_time) {
    m.Note("the user withdraws commit " + news.git.head());
    news.git.commits.back().is_withdrawn = true;
    news.releases.at(HeadRelease(m)).is_cancelled = true;
  }
  PushCommit(m, Push::kGood);
}

// A colleague pushes while the project is stopped.
void PushDuringStop(Model& m) {
  Followed& news = m.followed;
  TouchNews(m);
  news.may_be_stopped = true;
  if (!m.Run("stop news").status.ok()) return;
  PushCommit(m, Push::kGood);
  m.stack.world.RunFor(m.Seconds(20, 40));
  m.checks.Always("a commit starts no stopped project",
                  news.releases.at(HeadRelease(m)).migrations.empty(),
                  news.git.head());
  news.may_be_stopped = !m.Run("start news").status.ok();
}

bool PushAnyCommit(Model& m) {
  if (!m.is_authorized()) return false;
  if (m.Chance(10)) m.followed.git.down_until = m.now() + m.Seconds(1, 30);
  PushCommit(m, m.followed.releases.empty() ? Push::kGood : Push{m.Draw(0, 6)});
  return true;
}

bool PushUnwantedCommit(Model& m) {
  if (m.followed.releases.empty() || !m.is_authorized()) return false;
  const bool is_at_rest =
      !m.followed.unsettled_since && m.checks.is_calm() && !m.IsObstructed();
  if (is_at_rest && m.Chance(50)) {
    PushDuringStop(m);
  } else {
    WithdrawCommit(m);
  }
  return true;
}

bool RollCommitBack(Model& m) {
  if (!TouchNews(m)) return false;
  Followed& news = m.followed;
  if (m.Chance(50)) {
    PushAnyCommit(m);
    m.stack.world.RunFor(m.Seconds(1, 12));
  }
  const answers::Source before = NewsSource(m);
  const bool is_head = before.commit() == news.git.head();
  news.may_be_overruled = true;
  if (!is_head) m.evidence.Note(Condition::kOtherWork, "/news/");
  const Exit exit = m.Run("rollback news");
  const bool goes_back = absl::StrContains(exit.output, "return to version");
  if (is_head && !before.operation().empty() && !before.has_deployment_id() &&
      news.git.commits.back().build_time > 60min)
    m.checks.WhenCalm("a rollback during a build keeps the running version",
                      *news.unsettled_since, !goes_back, exit.output);
  if (goes_back) {
    // A commit that the cluster has not seen yet undoes the rollback.
    if (!is_head) AskForHead(m);
    for (const auto& [number, each] : news.releases) {
      if (each.works) news.possible.insert(number);
    }
  }
  if (!exit.status.ok() || !is_head) return true;
  Followed::Release& head = news.releases.at(HeadRelease(m));
  head.is_cancelled |= head.migrations.empty() && head.requests == 1 &&
                       absl::StrContains(exit.message, "running version stays");
  if (head.is_cancelled || (goes_back && before.status() == "deployed"))
    news.possible.erase(HeadRelease(m));
  return true;
}

bool ChangeFollowing(Model& m) {
  if (!TouchNews(m)) return false;
  m.stack.mesos.files["/token"] = "token";
  const int choice = m.Draw(0, 3);
  if (choice == 0) {
    m.Note("the follower crashes");
    m.followed.git.CrashFollowers();
  } else if (choice == 1) {
    m.Run("follow news --git-credentials=/token --detach");
  } else {
    AskForHead(m);
    if (choice == 2) m.Run("follow news --stop");
    m.Run(choice == 2 ? kFollowNews : "follow news --now --detach");
  }
  return true;
}

// Returns "" once the cluster has done all that it can about the last commit.
std::string FindCommitUnderWay(Model& m) {
  const Followed& news = m.followed;
  const json::Value shown = m.Ask(kNewsSource);
  const auto source = client::As<answers::Source>(shown);
  const bool hangs = news.git.commits.back().build_time > 60min;
  const bool is_over =
      source.commit() == news.git.head() &&
      (hangs || source.operation().empty()) &&
      !(source.retries() && news.releases.at(HeadRelease(m)).works);
  if (source.restored() && !source.waiting_commit().empty() &&
      !source.has_deployment_id()) {
    const std::string problems =
        json::ToText(m.AskMaster("/ui/problems?fresh=true"));
    if (!absl::StrContains(problems, "'mesos follow news --now'"))
      return "no problem names the waiting commit: " + problems;
    AskForHead(m);
    m.Run("follow news --now --detach");
    return "the head is asked for";
  }
  const auto deployments = m.Deployments({.name = "news"});
  return is_over && deployments && deployments->empty()
             ? ""
             : "the source is " + json::ToText(shown);
}

void AwaitRelease(Model& m, const std::set<int>& allowed) {
  m.checks.Await(
      "the last commit that was asked for and works runs", 3min, [&] {
        std::vector<int> running;
        for (const Instance* each : m.stack.instances.Running("/news/web"))
          running.push_back(each->revision);
        if (running.empty()) running = {0};
        return running.size() == 1 && allowed.contains(running[0])
                   ? ""
                   : absl::StrCat(absl::StrJoin(running, ","),
                                  " instead of one of ",
                                  absl::StrJoin(allowed, ","));
      });
}

}  // namespace

// A run that is lost with its host is repeated under the same version.
void OnFollowedStarted(Model& m, const Instance& instance) {
  m.followed.git.OnStarted(instance);
  m.stack.faults.OnStep(instance.host);
  if (instance.revision == 0) return;
  Followed::Release& release = m.followed.releases.at(instance.revision);
  m.checks.Always("a cancelled commit never starts", !release.is_cancelled,
                  instance.ToString());
  if (instance.app != "/news/migrate") return;
  const bool is_new =
      release.migrations.insert(instance.Variable("MARATHON_APP_VERSION"))
          .second;
  m.checks.Always(
      "a commit's migration runs once",
      is_new ? release.migrations.size() <= release.requests
             : m.followed.unsettled_since &&
                   (!m.checks.IsCalmSince(*m.followed.unsettled_since) ||
                    m.IsObstructed()),
      instance.ToString());
}

void PushAfterBackup(Model& m) {
  Followed& news = m.followed;
  const int number = static_cast<int>(news.git.commits.size()) + 1;
  news.git.commits.push_back({GitServer::ComposeOf(number)});
  news.releases[number] = {.requests = 0, .is_cancelled = true};
  news.unsettled_since = m.now();
  m.Note("the branch has the unknown commit " + news.git.head());
}

void SettleFollowed(Model& m) {
  Followed& news = m.followed;
  if (news.releases.empty()) return;
  if (NewsSource(m).id().empty() && news.unsettled_since) {
    AskForHead(m);
    m.Run(kFollowNews);
  }
  if (std::exchange(news.may_be_stopped, false)) m.Run("start news --force");
  const auto await = [&] {
    m.checks.Await("each commit comes to an end", 30min,
                   [&] { return FindCommitUnderWay(m); });
    return NewsSource(m);
  };
  const answers::Source source = await();
  const io::Instant since = news.unsettled_since.value_or(m.now());
  if (source.status() == "deployed") {
    m.checks.Always(
        "a commit that is shown as deployed was asked for and works",
        news.possible.contains(HeadRelease(m)), source.commit());
  } else {
    if (m.obstructed_at < since && !news.may_be_overruled)
      m.checks.WhenCalm("a good commit is deployed", since,
                        !news.releases.at(HeadRelease(m)).works,
                        source.status(), ": ", source.error(), "\n",
                        source.log());
    // A first deployment that fails has no version to return to.
    if (!news.possible.contains(0)) AwaitRelease(m, news.possible);
    PushCommit(m, Push::kGood);
    const answers::Source repaired = await();
    m.checks.Always("a good commit repairs a followed project",
                    repaired.status() == "deployed", repaired.error(), "\n",
                    repaired.log());
  }
  news.possible = {HeadRelease(m)};
  AwaitRelease(m, news.possible);
  news.may_be_overruled = false;
  news.unsettled_since.reset();
}

std::vector<Step> CommitSteps() {
  return {{"step-push", 6, PushAnyCommit},
          {"step-push-unwanted", 2, PushUnwantedCommit},
          {"step-roll-commit-back", 3, RollCommitBack},
          {"step-change-following", 3, ChangeFollowing}};
}

}  // namespace quorate::sim::stack::model
