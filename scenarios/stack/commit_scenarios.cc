// A followed repository, with the real follower.

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/substitute.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/built_blog.h"
#include "scenarios/stack/restored_marathon.h"
#include "sim/cluster/stack/git_server.h"

namespace quorate::scenarios {
namespace {

using sim::stack::GitServer;

struct FollowedBlog : BuiltBlog {
  explicit FollowedBlog(sim::World& world) : BuiltBlog(world) {
    stack.instances.on_started = std::bind_front(&GitServer::OnStarted, &git);
    stack.instances.on_ended = std::bind_front(&GitServer::OnEnded, &git);
    stack.mesos.files["/token"] = "token";
    git.commits = {{GitServer::ComposeOf(1)}};
    Expect(Run("follow blog https://git.test/blog --branch=live --every=1secs"),
           "/blog: deployed, commit c1");
  }
  ~FollowedBlog() {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  void Await(const std::string& part) {
    for (int i = 0; i < 200; ++i, stack.world.RunFor(1s)) {
      if (absl::StrContains(
              stack.mesos.Run("follow blog", {.user = "bea"}).output, part))
        return;
    }
    Expect(Run("follow blog"), part);
  }
  void Push(const GitServer::Commit& commit, const char* status) {
    git.commits.push_back(commit);
    Await(absl::StrCat("/blog: ", status, ", commit ", git.head()));
  }
  // The releases of all starts of the service, such as "<1 2>".
  std::string Starts(const std::string& service) const {
    std::string text;
    for (const sim::stack::Instance& each : stack.instances.history()) {
      if (each.app == "/blog/" + service)
        absl::StrAppend(&text, text.empty() ? "" : " ", each.revision);
    }
    return "<" + text + ">";
  }

  GitServer git{stack};
};

SCENARIO(Commits, YieldToARollback) {
  FollowedBlog s(world);
  s.Push({GitServer::ComposeOf(2)}, "deployed");
  s.Push({GitServer::ComposeOf(3), 20s}, "deploying");
  s.Run("rollback blog --dry-run");
  s.Expect(s.Run("rollback blog"), "cancel the build of commit c3");
  s.Run("follow blog --now --detach");
  s.Expect(s.Run("rollback blog"), "the running version stays");
  world.RunFor(40s);
  s.Expect(s.Run("follow blog"), "cancelled, commit c3");
  s.Expect(s.Starts("web"), "<1 2>");
  s.Run("follow blog --now");
  s.Run("rollback blog");
  s.Expect(s.Run("follow blog https://git.test/blog --branch=live "
                 "--git-credentials=/token"),
           "rolled back, commit c3\nthe project's version is commit c2");
  world.RunFor(40s);
  s.Expect(s.Starts("web"), "<1 2 3 2>");
  s.Expect(s.Starts("migrate"), "<1 2 3>");
}

SCENARIO(Commits, ThatABackupLacksWaitAfterItsRestore) {
  FollowedBlog s(world);
  // The branch has not moved, so the next push needs no request.
  RestoreMarathon(s.stack, [] {});
  s.Push({GitServer::ComposeOf(2)}, "deployed");
  RestoreMarathon(s.stack, [&] {
    s.Push({GitServer::ComposeOf(3)}, "deployed");
    s.Run("rollback blog");
  });
  s.Expect(s.Run("follow blog --git-credentials=/token"),
           "commit c3 is not in the cluster's backup, and waits");
  s.Run("stop blog");
  s.Run("start blog");
  s.git.commits.push_back({GitServer::ComposeOf(4)});
  s.Await("commit c4 is not in the cluster's backup");
  s.Expect(s.Starts("migrate"), "<1 2 3>");
  s.Expect(s.Run("follow blog --now"), "deployed, commit c4");
  s.Push({GitServer::ComposeOf(5)}, "deployed");
}

SCENARIO(Commits, RepeatNoStepAfterAFailover) {
  FollowedBlog s(world);
  for (const char* script : {"sleep 1000000", "exit 1"}) {
    const int release = static_cast<int>(s.git.commits.size()) + 1;
    s.git.commits.push_back({GitServer::ComposeOf(release, script)});
    REQUIRE_NOW(world.RunUntil(
        [&] { return !s.stack.instances.Running("/blog/migrate").empty(); },
        1min));
    sim::Node& leader = *s.stack.product.marathon.Leader();
    leader.Kill();
    if (release == 3) s.git.CrashFollowers();
    s.Await(release == 2 ? "deployed, commit c2" : "failed, commit c3");
    leader.Restart();
    world.RunFor(30s);
  }
  s.Expect(s.Run("operations follow commit-2"), "version 2");
  // The successor has no cache, and still finds the image of these sources.
  s.Push({GitServer::ComposeOf(2)}, "deployed");
  s.Expect(s.Starts("migrate"), "<1 2 3>");
  std::string builds;
  for (const auto& each : s.git.commits) absl::StrAppend(&builds, each.builds);
  s.Expect(builds, "1110");
}

SCENARIO(Commits, NeedTheSubmodulesThatTheyMount) {
  FollowedBlog s(world);
  s.Push({.compose = GitServer::ComposeOf(2), .lacks_submodule = true},
         "failed");
  s.Expect(s.Run("follow blog"), "would get lib, which is an empty submodule");
  s.Expect(s.Starts("web"), "<1>");
}

SCENARIO(Commits, ThatHaveLeftTheBranchAreNotDeployed) {
  FollowedBlog s(world);
  s.Push({GitServer::ComposeOf(2), 30s}, "deploying");
  s.git.commits.back().is_withdrawn = true;
  s.Push({GitServer::ComposeOf(3)}, "deployed");
  // An ordinary push leaves the commit on the branch.
  s.Push({GitServer::ComposeOf(4), 30s}, "deploying");
  s.Push({GitServer::ComposeOf(5)}, "deployed");
  s.Push({GitServer::ComposeOf(6), 10s}, "deploying");
  s.git.down_until = world.now() + 20s;
  s.Await("the Git server does not confirm");
  s.Await("deployed, commit c6");
  s.Expect(s.Starts("migrate"), "<1 3 4 5 6>");
}

SCENARIO(Commits, AreRetriedReplacedAndCancelledDuringTheirBuilds) {
  FollowedBlog s(world);
  s.Push({GitServer::ComposeOf(2), 4s, /*failing_builds=*/1}, "failed");
  s.Await("this is attempt 2");
  world.RunFor(1min);
  const std::string output = s.Run("follow blog");
  s.Expect(output, "deployed, commit c2");
  // The change of the image has two short digests, and no label repeats them.
  const size_t old_image = output.find("/blog/web@sha256:");
  s.Expect(output.substr(old_image + sizeof("/blog/web@sha256:") - 1 + 12, 3),
           " ->");
  EXPECT_NOW(!absl::StrContains(output, "QUORATE_IMAGE"));
  s.Push({GitServer::ComposeOf(3), 500min}, "deploying");
  s.Await("the build has begun");
  s.git.commits.push_back({GitServer::ComposeOf(4)});
  s.Expect(s.Run("follow blog --now"), "deployed, commit c4");
  s.Push({GitServer::ComposeOf(5), 10s}, "deploying");
  s.Run(absl::StrCat("operations cancel ", s.Source()["operation"].AsString()));
  s.Push({GitServer::ComposeOf(6), 10s}, "deploying");
  s.Run("stop blog");
  world.RunFor(20s);
  s.Expect(s.Starts("web"), "<1 2 4>");
}

SCENARIO(Commits, ComeFromTheBranchAndThePlanThatTheUserHasSeen) {
  FollowedBlog s(world);
  s.stack.mesos.files["/env"] = "A=1";
  s.Expect(s.Run("follow blog --env-file=/env"), "change the variables");
  const std::string again = "follow blog https://git.test/blog";
  s.Expect(s.Run(again + " --dry-run"), "branch from live to the default");
  EXPECT_NOW(
      !s.stack.mesos.Run(again, {.user = "bea", .answer = false}).status.ok());
  s.Expect(std::string(s.Source()["branch"].AsString()), "live");
  const std::string path = "/v2/quorate/sources/blog";
  const auto send = [&](const http::Request& request) {
    s.Expect(s.stack.mesos.Marathon(request).status().ToString(), "OK");
  };
  send({.method = "PUT",
        .target = path,
        .body = R"({"repository": "https://git.test/blog", "hold": true})"});
  s.Await("planned, commit c1");
  s.git.commits.push_back({GitServer::ComposeOf(2)});
  send({.method = "POST", .target = path + "::deploy?commit=c1"});
  s.Await("planned, commit c2");
  s.Expect(s.Starts("web"), "<1>");
  send({.method = "POST", .target = path + "::deploy?commit=c2"});
  s.Await("deployed, commit c2");
}

SCENARIO(Commits, LeaveAVolumeOnlyWithConsent) {
  FollowedBlog s(world);
  constexpr char kFile[] =
      "{services: {$0: {build: {dockerfile_inline: 'sleep 1000000'}, volumes: "
      "['$1:/data']}}, volumes: {$1: {}}}";
  s.Push({absl::Substitute(kFile, "db", "data")}, "deployed");
  s.Push({absl::Substitute(kFile, "postgres", "pgdata")}, "failed");
  s.Expect(s.Run("follow blog"), "the data stays in /blog/data");
  s.Expect(s.Starts("postgres"), "<>");
  s.Expect(s.Run("follow blog --replace-volumes"), "deployed, commit c3");
}

}  // namespace
}  // namespace quorate::scenarios
