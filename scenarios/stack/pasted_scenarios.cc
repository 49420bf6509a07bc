// Pasted files, and changes that name the version which their user has seen.

#include <string>

#include "absl/strings/str_cat.h"
#include "core/definitions/json/object.h"
#include "scenarios/scenario.h"
#include "scenarios/stack/built_blog.h"
#include "sim/cluster/stack/git_server.h"

namespace quorate::scenarios {
namespace {

constexpr char kPastedSource[] = "/v2/quorate/sources/blog";

struct PastedBlog : BuiltBlog {
  using GitServer = sim::stack::GitServer;

  explicit PastedBlog(sim::World& world) : BuiltBlog(world) {
    stack.instances.on_started = std::bind_front(&GitServer::OnStarted, &git);
    stack.instances.on_ended = std::bind_front(&GitServer::OnEnded, &git);
    Plan(1, "none");
    Expect(Send("POST", DeploymentOf(Await("planned"))), "OK");
    Await("deployed");
  }
  ~PastedBlog() {
    stack.instances.on_started = stack.instances.on_ended = [](const auto&) {};
  }

  std::string Send(const char* method, const std::string& target,
                   const std::string& body = "") {
    stack.mesos.login = sim::stack::LoginOf("bea");
    return stack.mesos
        .Marathon({.method = method, .target = target, .body = body})
        .status()
        .ToString();
  }
  std::string Plan(int release, const std::string& stamp,
                   const char* script = "sleep 1000000") {
    return Send("PUT", absl::StrCat(kPastedSource, "?ifVersion=", stamp),
                marathon::ObjectText([&](marathon::ObjectWriter& out) {
                  out.Put("file", GitServer::ComposeOf(release, script));
                  out.Put("variables", absl::StrCat("RELEASE=", release));
                  out.Put("hold", true);
                }));
  }
  std::string Field(const char* key) {
    return std::string(Source()[key].AsString());
  }
  // Returns the source's stamp.
  std::string Await(const std::string& state) {
    for (int i = 0; i < 300 && Field("state") != state; ++i)
      stack.world.RunFor(1s);
    Expect(Field("state"), state);
    return Field("stamp");
  }
  static std::string DeploymentOf(const std::string& stamp) {
    return absl::StrCat(kPastedSource, "::deploy?ifVersion=", stamp);
  }

  GitServer git{stack};
};

SCENARIO(PastedFiles, AreDeployedOnlyAsTheyWerePlanned) {
  PastedBlog s(world);
  s.Expect(s.Run("history blog"), "bea");
  s.Expect(s.Plan(2, "none"), "/blog has changed meanwhile");
  s.Plan(2, s.Field("stamp"));
  const std::string replaced = s.Await("planned");
  s.Plan(3, replaced);
  const std::string outdated = s.Await("planned");
  s.Expect(s.Send("POST", s.DeploymentOf(replaced)), "a new plan by bea");
  // The plan was for the project as it was, so it is made again.
  s.Run("scale blog/web 2");
  s.Expect(s.Send("POST", s.DeploymentOf(outdated)), "a new plan by bea");
  s.Expect(s.Send("POST", s.DeploymentOf(s.Await("planned"))), "OK");
  REQUIRE_NOW(world.RunUntil(
      [&] { return !s.stack.instances.Running("/blog/migrate").empty(); },
      1min));
  s.Expect(s.Send("DELETE", kPastedSource), "cannot be discarded");
  s.Expect(s.Plan(4, s.Field("stamp")), "is being deployed; wait until");
  s.Await("deployed");
  s.Expect(s.Field("variables"), "RELEASE=3");
}

SCENARIO(PastedFiles, OutlastTheirDiscardedAndFailedSuccessors) {
  PastedBlog s(world);
  s.Plan(2, s.Field("stamp"));
  s.Expect(s.Send("DELETE", kPastedSource), "OK");
  s.Expect(s.Field("variables"), "RELEASE=1");

  s.Plan(3, s.Field("stamp"), "exit 1");
  s.Send("POST", s.DeploymentOf(s.Await("planned")));
  s.Await("failed");
  world.RunFor(90s);
  s.stack.mesos.files["/blog/compose.yaml"] = s.git.ComposeOf(4);
  s.Run("deploy /blog --project=blog");
  s.Expect(s.Field("status"), "replaced");

  // The hours until an abandoned plan expires are too slow for every seed.
  if (world.seed() == 1) {
    s.Plan(5, s.Field("stamp"));
    s.Await("planned");
    s.stack.product.marathon.Leader()->Kill();
    world.RunFor(125min);
    s.Expect(s.Field("variables"), "RELEASE=1");
  }
  s.Run("delete --group /blog");
  EXPECT_NOW(s.Source().is_null());
}

SCENARIO(Stamps, RefuseAChangeOfWhatHasChangedMeanwhile) {
  PastedBlog s(world);
  const auto stamp_of = [&](const std::string& id) {
    const auto list =
        s.stack.mesos.Marathon({.target = "/v2/quorate/apps" + id});
    return absl::StrCat("?ifVersion=",
                        list.value_or(json::Value())["stamp"].AsString());
  };
  const std::string of_web = stamp_of("/blog/web");
  const std::string of_blog = stamp_of("/blog");
  // A follower is no member of its project.
  s.Plan(2, s.Field("stamp"));
  s.Expect(stamp_of("/blog"), of_blog);
  s.Run("scale blog/web 2");
  s.Expect(s.Send("PATCH", "/v2/apps/blog/web" + of_web, R"({"instances": 0})"),
           "/blog/web has changed meanwhile: instances 1 to 2");
  s.Expect(s.Send("DELETE", "/v2/groups/blog" + of_blog),
           "/blog has changed meanwhile: /blog/web: instances 1 to 2");
  s.Expect(s.Send("PATCH", "/v2/apps" + of_web + "_1",
                  R"([{"id": "/blog/web", "instances": 0}])"),
           "apps has changed meanwhile: /blog/web: instances 1 to 2");
  const std::string of_both = stamp_of("/blog");
  s.Expect(s.Send("DELETE", "/v2/apps/blog/web" + stamp_of("/blog/web")), "OK");
  s.Expect(s.Send("POST", "/v2/quorate/projects/blog::stop" + of_both),
           "1 of its 2 members removed");
  s.Expect(s.Send("PUT", "/v2/apps/blog/web" + of_web, R"({"cmd": "true"})"),
           "it has been destroyed");
  s.Expect(s.Send("POST", "/v2/apps" + of_web, "{}"), "ifVersion needs a path");
}

}  // namespace
}  // namespace quorate::scenarios
