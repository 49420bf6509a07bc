// The team pay releases an app that has a configuration file and its image's
// HEALTHCHECK, and that stops before its successor starts. Each release edits
// the file and has a new image, whose pull may be slow. The team's share holds
// three files.
//
// * Every instance has the file of its own revision.
// * A release that fails its HEALTHCHECK does not succeed.
// * The app is not down while an image is pulled.
// * A repeated deploy restarts nothing, and a rollback finds its file.
// * Another team can neither read nor add its files.

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/substitute.h"
#include "core/protocol/volumes/archive.h"
#include "sim/swarms/stack/features.h"

namespace quorate::sim::stack {
namespace {

constexpr char kProxy[] = "/pay/proxy";
constexpr io::Duration kSlowPull = 15s;

class Releases final : public Feature {
 public:
  using Feature::Feature;

  std::vector<Operation> Operations() override {
    return {{"release", [this](io::Random& random) {
               const std::string own =
                   std::exchange(stack_.mesos.login, LoginOf("bob"));
               disturbed_ |= !ReleaseAndRollBack(random);
               stack_.mesos.login = own;
               CheckRights();
             }}};
  }

  void OnStarted(const Instance& instance) override {
    if (instance.app != kProxy) return;
    started_at_ = now();

    if (Breaks("an instance has the files of its revision",
               instance.ReadOnHost(stack_.SourceOfMount(
                   instance, "/proxy.conf")) != ContentOf(instance.revision)))
      Fail(instance.ToString(), " lacks the file of its revision");
  }

  void OnEnded(const Instance& instance) override {
    if (instance.app == kProxy) ended_at_ = now();
  }

 private:
  static std::string ContentOf(int revision) {
    return absl::StrCat(revision, std::string(kSmallFileBytes / 10, '#'));
  }

  void CheckRights() {
    const std::string archive =
        volumes::EncodeArchive({{"", {.data = ContentOf(revision_)}}});
    const std::string path = absl::StrCat("/v2/quorate/files", kProxy);
    if (stack_.mesos
            .Marathon(
                {.target = path + "/" + volumes::DigestOfArchive(archive)})
            .ok() ||
        stack_.mesos
            .Marathon({.method = "POST", .target = path, .body = archive})
            .ok()) {
      Fail("the team shop has access to the files of ", kProxy);
    }
  }

  // These return false if a fault has kept them from their end.
  bool ReleaseAndRollBack(io::Random& random) {
    began_ = now();
    const int stable = ++revision_;
    if (!Succeeds(Deploy(stable, "true"))) return false;
    if (!Succeeds(Deploy(++revision_, "true", kSlowPull))) return false;
    if (started_at_ - ended_at_ >= kSlowPull)
      Fail(kProxy, " is down while its image is pulled");
    const io::Instant started = started_at_;
    if (!Succeeds(Deploy(revision_, "true"))) return false;
    if (started_at_ != started) Fail("an unchanged file restarts ", kProxy);
    for (uint64_t left = random.Below(4) == 0 ? 0 : 2; left > 0; --left) {
      const Exit exit = Deploy(++revision_, "false");
      const bool is_stopped =
          absl::StrContains(exit.message, "health check failed");
      if (BreaksRelease(exit, !is_stopped))
        Fail("a failing HEALTHCHECK does not stop a release: ", exit.message);
      if (!is_stopped) return false;
    }
    if (!Succeeds(stack_.mesos.Run(absl::StrCat("rollback ", kProxy))))
      return false;
    const Instances::List running = stack_.instances.Running(kProxy);
    if (running.size() != 1 || running.front()->revision != stable)
      Fail("a rollback does not restore revision ", stable, " of ", kProxy);
    return true;
  }

  bool Succeeds(const Exit& exit) {
    if (BreaksRelease(exit, !exit.status.ok()))
      Fail("a command fails without a cause: ", exit.message);
    return exit.status.ok() && stack_.outages.IsClear(PathOf(exit), began_);
  }

  // The upload of an interrupted release holds its room for some minutes.
  Path PathOf(const Exit& exit) const {
    // It allows no surplus, so it waits for any agent that has its launch.
    return Path::Command().Agents().Unless(
        disturbed_ && absl::StrContains(exit.message, "bytes of files"),
        "an interrupted upload holds the room");
  }

  bool BreaksRelease(const Exit& exit, bool has_failed) {
    return Breaks("a release keeps its promises", PathOf(exit), began_,
                  has_failed);
  }

  Exit Deploy(int revision, const std::string& health_check,
              io::Duration pull = 200ms) {
    const std::string image = absl::StrCat("registry.test/proxy:", revision);
    stack_.product.remote.images[image] = {.behavior = {.delay = pull},
                                           .health_check = health_check};
    stack_.mesos.files["/proxy.conf"] = ContentOf(revision);
    const std::string app = absl::Substitute(
        R"({"id":"$0","user":"pay","cmd":"sleep 1000000","cpus":0.01,)"
        R"("mem":8,"env":{"REVISION":"$1"},"portDefinitions":[],)"
        R"("container":{"type":"MESOS","docker":{"image":"$2"}},)"
        R"("files":[{"containerPath":"/proxy.conf","source":"proxy.conf"}],)"
        R"("healthChecks":[{"protocol":"IMAGE","intervalSeconds":1}],)"
        R"("labels":{"QUORATE_DEPLOY_MIN_UPTIME_SECONDS":"1"},)"
        R"("upgradeStrategy":)"
        R"({"minimumHealthCapacity":0,"maximumOverCapacity":0}})",
        kProxy, revision, image);
    return stack_.mesos.Deploy(absl::StrCat("proxy-r", revision), app,
                               "--force");
  }

  int revision_ = 0;
  bool disturbed_ = false;
  io::Instant began_;  // The start of the operation.
  io::Instant started_at_;
  io::Instant ended_at_;
};

}  // namespace

std::unique_ptr<Feature> NewReleases(Stack& stack) {
  return std::make_unique<Releases>(stack);
}

}  // namespace quorate::sim::stack
