// Tasks with images, URIs and networks while registries, file servers, plugins
// and the agent are slow or fail.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/agent/images/credentials.h"
#include "core/agent/images/image.pb.h"
#include "scenarios/scenario.h"
#include "scenarios/support/cluster_steps.h"
#include "scenarios/tasks/task_framework.h"
#include "sim/cluster.h"
#include "sim/models/provisioning/images.h"
#include "sim/models/provisioning/steps.h"
#include "sim/world/containers.h"
#include "sim/world/process_disk.h"

namespace quorate::scenarios {
namespace {

using mesos::v1::TaskInfo;
using mesos::v1::TaskStatus;

constexpr char kApp[] = "registry.test/app:1";
constexpr char kOther[] = "registry.test/other:1";
constexpr char kUrl[] = "http://files.test/data";
constexpr char kForever[] = "sleep 1000000";
constexpr char kStore[] = "/var/lib/mesos/provisioner/store/";
constexpr char kCache[] = "/var/lib/mesos/fetcher/downloads";

TaskInfo WithImage(TaskInfo task, const std::string& image,
                   bool force = false) {
  mesos::v1::ContainerInfo& container = *task.mutable_container();
  container.set_type(container.DOCKER);
  container.mutable_docker()->set_image(image);
  container.mutable_docker()->set_force_pull_image(force);
  return task;
}

TaskInfo OnBridge(TaskInfo task) {
  auto& docker = *task.mutable_container()->mutable_docker();
  docker.set_network(docker.BRIDGE);
  return task;
}

TaskInfo WithUri(TaskInfo task, const std::string& url, bool cache = true) {
  mesos::v1::CommandInfo::URI& uri = *task.mutable_command()->add_uris();
  uri.set_value(url);
  uri.set_cache(cache);
  return task;
}

// A cluster whose one agent has the provisioning steps.
struct Site {
  explicit Site(sim::World& world, agent::ProvisioningOptions options = {})
      : cluster(world, AnyElection(world)),
        agent(*cluster.agents().front()),
        framework(
            cluster.Add<TaskFramework>("tasks", cluster.master_location())) {
    remote.images[kApp].layers = {"base", "app"};
    remote.images[kOther].layers = {"base", "other"};
    remote.files[kUrl].content = std::string(100, 'x');
    agent.process()->Terminate();
    agent.ChangeFlags([&](agent::AgentOptions& flags) {
      sim::AddProvisioningSteps(agent, remote, options, &flags);
    });
    agent.Restart();
    cluster.AwaitRegistered(60s);
  }

  // Launches a task of Marathon's `app` from kApp, and returns its id.
  std::string LaunchWithLogin(const char* app, const char* password,
                              const char* script) {
    const std::string id = absl::StrCat(app, ".instance-1._app.", ++launches);
    TaskInfo task = ScriptTask(id, script);
    task.mutable_container()->set_type(mesos::v1::ContainerInfo::MESOS);
    auto& image = *task.mutable_container()->mutable_mesos()->mutable_image();
    image.set_type(image.DOCKER);
    image.mutable_docker()->set_name(kApp);
    mesos::v1::Secret& login = *image.mutable_docker()->mutable_config();
    login.set_type(login.VALUE);
    login.mutable_value()->set_data(
        agent::DockerConfigFor("registry.test", "ann", password));
    framework.Launch(task);
    return id;
  }

  bool Runs(const std::string& id) {
    return framework.Latest(id).state() == mesos::v1::TASK_RUNNING;
  }
  bool Finished(const std::string& id) {
    return framework.Latest(id).state() == mesos::v1::TASK_FINISHED;
  }
  bool FailedWith(const std::string& id, const std::string& text) {
    const TaskStatus& status = framework.Latest(id);
    return status.state() == mesos::v1::TASK_FAILED &&
           status.reason() == TaskStatus::REASON_CONTAINER_LAUNCH_FAILED &&
           absl::StrContains(status.message(), text);
  }
  size_t FilesIn(const std::string& path) {
    const auto node = agent.files().Find(path, /*follow_last=*/true);
    return node.ok() ? (*node)->children.size() : 0;
  }
  size_t Stored(const char* directory) {
    return FilesIn(absl::StrCat(kStore, directory));
  }
  bool StoreIsEmpty() {
    return Stored("images") + Stored("layers") + Stored("blobs/sha256") +
               Stored("staging") + Stored("trash") ==
           0;
  }
  bool MountedLayersExist() {
    for (const auto& [bundle, layers] : remote.mounts) {
      for (const std::string& layer : layers) {
        if (!sim::IsLayer(agent, layer)) return false;
      }
    }
    return true;
  }
  bool Idle() {
    return agent.containers().Running().empty() &&
           agent.containers().held().empty() &&
           FilesIn("/var/lib/mesos/provisioner/bundles") +
                   FilesIn("/var/lib/mesos/provisioner/networks") +
                   FilesIn("/run/mesos/networks") ==
               0;
  }

  sim::Remote remote;
  sim::Cluster cluster;
  sim::AgentNode& agent;
  TaskFramework& framework;
  int launches = 0;
};

}  // namespace

// Pulls and downloads that take longer than the executor registration timeout
// succeed. Tasks share them, and images share their layers.
SCENARIO(Provisioning, SlowPullsAndFetchesAreShared) {
  auto random = world.NewRandom(kScenarioStream);
  Site site(world);
  site.remote.images[kApp].behavior.delay = random->Between(2min, 10min);
  site.remote.images[kOther].behavior.delay =
      site.remote.images[kApp].behavior.delay;
  site.remote.files[kUrl].behavior.delay = random->Between(2min, 5min);
  site.remote.unpack.delay = random->Between(1ms, 30s);
  for (const char* id : {"a", "b", "c"}) {
    site.framework.Launch(WithUri(
        WithImage(ScriptTask(id, "test -e data"), *id == 'c' ? kOther : kApp),
        kUrl));
  }
  EXPECT_SOON(site.Finished("a") && site.Finished("b") && site.Finished("c"),
              20min);
  site.framework.Launch(
      WithUri(WithImage(ScriptTask("d", "test -e data"), kApp), kUrl));
  EXPECT_SOON(site.Finished("d"), 60s);
  EXPECT_NOW(site.remote.requests[kApp] == 1 &&
             site.remote.requests[kUrl] == 1);
  EXPECT_NOW(site.remote.layer_downloads["base"] == 1);
  EXPECT_NOW(site.remote.layer_unpacks["base"] == 1);
  EXPECT_SOON(site.Idle(), 60s);
}

SCENARIO(Provisioning, TheImageStoreDeletesOnlyItsOwnFiles) {
  Site site(world);
  site.agent.Kill();
  const auto directories = {"images", "layers", "staging", "trash"};
  for (const char* each : directories) {
    REQUIRE_NOW(site.agent.files()
                    .MakeDirectories(absl::StrCat(kStore, each, "/photos"), {})
                    .ok());
  }
  site.agent.Restart();
  site.cluster.AwaitRegistered(60s);
  site.framework.Launch(WithImage(ScriptTask("a", "true"), kApp));
  EXPECT_SOON(site.Finished("a"), 60s);
  world.RunFor(10min);
  EXPECT_NOW(site.Stored("layers") == 3);
  for (const char* each : directories) {
    EXPECT_NOW(site.agent.files()
                   .Find(absl::StrCat(kStore, each, "/photos"), true)
                   .ok());
  }
}

// A launch takes as long as the slowest of its download, its pull and its
// network. If one fails, the task does not wait for the others.
SCENARIO(Provisioning, IndependentStepsRunSideBySide) {
  Site site(world);
  const auto launch = [&](const std::string& id, const char* name) {
    TaskInfo task =
        WithUri(ScriptTask(id, "test -e data"), kUrl, /*cache=*/false);
    mesos::v1::ContainerInfo& container = *task.mutable_container();
    container.set_type(container.MESOS);
    container.add_network_infos()->set_name("mesos-bridge");
    mesos::v1::Image& image = *container.mutable_mesos()->mutable_image();
    image.set_type(image.DOCKER);
    image.mutable_docker()->set_name(name);
    site.framework.Launch(task);
  };
  site.remote.images[kApp].behavior.delay = 60s;
  site.remote.files[kUrl].behavior.delay = 60s;
  site.remote.cni_add.delay = 20s;
  launch("a", kApp);
  EXPECT_SOON(site.remote.requests[kUrl] == 1, 60s);
  EXPECT_SOON(site.Finished("a"), 75s);

  site.remote.files[kUrl].behavior.delay = 24h;
  site.remote.images[kOther].behavior.error =
      absl::UnavailableError("injected");
  launch("b", kOther);
  EXPECT_SOON(site.FailedWith("b", "Failed to pull") && site.Idle(), 2min);
}

SCENARIO(Provisioning, OnlyAPassingFaultOfAPullIsRepeated) {
  Site site(world);
  absl::Status& error = site.remote.registry_error;
  error = absl::UnavailableError("happened during read: unexpected EOF");
  site.framework.Launch(WithImage(ScriptTask("cut", "true"), kApp));
  EXPECT_SOON(site.remote.requests[kApp] == 2, 60s);
  error = absl::OkStatus();
  EXPECT_SOON(site.Finished("cut"), 60s);

  error = absl::UnavailableError("toomanyrequests: wait");
  site.framework.Launch(WithImage(ScriptTask("limited", "true"), kOther));
  EXPECT_SOON(site.FailedWith("limited", "rate limit"), 60s);
  EXPECT_NOW(site.remote.requests[kOther] == 1);

  error = absl::OkStatus();
  sim::Remote::Image& image = site.remote.images[kOther];
  image.stalls = true;
  image.behavior.delay = 24h;
  site.framework.Launch(WithImage(ScriptTask("silent", "true"), kOther));
  EXPECT_SOON(site.remote.requests[kOther] == 2, 60s);
  image.behavior.delay = 1s;
  EXPECT_SOON(site.Finished("silent"), 3min);
}

// An app keeps the image that it has run when its own login changes and ends.
// Another app gains nothing from that.
SCENARIO(Provisioning, AnAppKeepsItsImageWithoutItsLogin) {
  Site site(world);
  site.remote.images[kApp].credentials = absl::Base64Escape("ann:first");
  const std::string first = site.LaunchWithLogin("web", "first", "true");
  REQUIRE_SOON(site.Finished(first) && site.Idle(), 60s);
  world.RunFor(10s);
  site.agent.process()->Terminate();
  site.agent.Restart();
  site.cluster.AwaitRegistered(60s);
  const std::string again = site.LaunchWithLogin("web", "expired", "true");
  EXPECT_SOON(site.Finished(again), 2min);
  EXPECT_NOW(site.remote.requests[kApp] == 1);
  const std::string other = site.LaunchWithLogin("other", "expired", "true");
  EXPECT_SOON(site.FailedWith(other, "login"), 60s);
}

// Release 3.2 stored an image only under its password. An app that runs it when
// the agent is upgraded keeps it too, after its container has ended.
SCENARIO(Provisioning, AnAppKeepsAnImageThatWasStoredUnderItsPassword) {
  Site site(world);
  site.remote.images[kApp].credentials = absl::Base64Escape("ann:first");
  const std::string first = site.LaunchWithLogin("web", "first", kForever);
  REQUIRE_SOON(site.Runs(first), 60s);
  world.RunFor(10s);
  site.agent.Kill();
  REQUIRE_NOW(site.Stored("images") == 1);
  const auto records = site.agent.files().Find(absl::StrCat(kStore, "images"),
                                               /*follow_last=*/true);
  auto& record = *(*records)->children.begin()->second;
  agent::StoredImage image;
  REQUIRE_NOW(image.ParseFromString(record.content));
  REQUIRE_NOW(image.workload_keys_size() == 1);
  image.clear_workload_keys();
  record.content = record.durable = image.SerializeAsString();

  site.agent.Restart();
  site.cluster.AwaitRegistered(60s);
  world.RunFor(10s);
  site.framework.KillTask(first);
  REQUIRE_SOON(site.Idle(), 60s);
  site.agent.process()->Terminate();
  site.agent.Restart();
  site.cluster.AwaitRegistered(60s);
  const std::string again = site.LaunchWithLogin("web", "expired", "true");
  EXPECT_SOON(site.Finished(again), 2min);
  EXPECT_NOW(site.remote.requests[kApp] == 1);
}

// Each failure reaches the framework with its cause, leaves nothing behind, and
// is not remembered.
SCENARIO(Provisioning, FailuresAreReportedAndNotCached) {
  Site site(world, {.images = {.pull_timeout = 5min}});
  sim::Remote& remote = site.remote;
  const auto launch = [&](const std::string& id) {
    site.framework.Launch(OnBridge(
        WithUri(WithImage(ScriptTask(id, "test -e data"), kApp), kUrl)));
  };
  const std::pair<sim::Remote::Behavior*, std::string> faults[] = {
      {&remote.files[kUrl].behavior,
       "Failed to fetch 'http://files.test/data'"},
      {&remote.images[kApp].behavior,
       "Failed to pull image 'registry.test/app:1'"},
      {&remote.unpack, "cannot unpack layer"},
      {&remote.cni_add, "CNI plugin 'bridge'"}};
  int count = 0;
  for (const auto& fault : faults) {
    const std::string id = absl::StrCat("failed", ++count);
    fault.first->error = absl::UnavailableError("injected");
    launch(id);
    EXPECT_SOON(site.FailedWith(id, fault.second), 60s);
    EXPECT_NOW(site.FailedWith(id, "injected"));
    EXPECT_SOON(site.Idle(), 60s);
    fault.first->error = absl::OkStatus();
  }
  remote.cni_add.delay = 24h;
  remote.images[kOther].behavior.delay = 24h;
  launch("plugin");
  site.framework.Launch(WithImage(ScriptTask("registry", "true"), kOther));
  EXPECT_SOON(site.FailedWith("plugin", "did not finish"), 3min);
  EXPECT_SOON(site.FailedWith("registry", "--image_pull_timeout"), 6min);
  remote.cni_add = {};
  launch("last");
  EXPECT_SOON(site.Finished("last") && site.Idle(), 60s);
}

// A kill does not wait for a pull or a download, and does not disturb the other
// tasks that wait for it.
SCENARIO(Provisioning, AKillEndsTheWaitOfOneTask) {
  auto random = world.NewRandom(kScenarioStream);
  Site site(world);
  const bool pull = random->Below(2) == 0;
  const std::string name = pull ? kApp : kUrl;
  (pull ? site.remote.images[kApp].behavior : site.remote.files[kUrl].behavior)
      .delay = 20min;
  const auto launch = [&](const std::string& id) {
    site.framework.Launch(
        WithUri(WithImage(ScriptTask(id, "true"), kApp), kUrl));
  };
  launch("alone");
  EXPECT_SOON(site.remote.requests[name] == 1, 60s);
  site.framework.KillTask("alone");
  EXPECT_SOON(site.framework.Ended("alone") && site.Idle(), 60s);
  EXPECT_NOW(site.framework.Latest("alone").state() == mesos::v1::TASK_KILLED);
  launch("first");
  EXPECT_SOON(site.remote.requests[name] == 2,
              60s);  // The first was abandoned.
  launch("second");
  world.RunFor(60s);
  site.framework.KillTask("first");
  EXPECT_SOON(site.framework.Ended("first"), 60s);
  EXPECT_SOON(site.Finished("second") && site.Idle(), 20min);
  EXPECT_NOW(site.remote.requests[name] == 2);
}

// A slow pull repeats TASK_STARTING with its progress, at a bounded rate and
// also after an agent restart. A quick pull adds no update.
SCENARIO(Provisioning, ASlowPullReportsItsProgress) {
  auto random = world.NewRandom(kScenarioStream);
  Site site(world);
  const auto reports = [&](const std::string& id) {
    return std::ranges::count_if(
        site.framework.Updates(id), [](const TaskStatus& status) {
          return status.state() == mesos::v1::TASK_STARTING &&
                 absl::StrContains(status.message(),
                                   "Pulling image 'registry.test/");
        });
  };
  site.remote.images[kApp].behavior.delay = 2min;
  site.framework.Launch(WithImage(ScriptTask("slow", "true"), kApp));
  REQUIRE_SOON(reports("slow") >= 2, 60s);
  EXPECT_NOW(absl::StrContains(site.framework.Latest("slow").message(),
                               " MB downloaded so far"));
  world.RunFor(random->Between(1ms, 10s));
  site.agent.Kill();
  site.agent.Restart();
  const auto before = reports("slow");
  EXPECT_SOON(site.Finished("slow"), 5min);
  EXPECT_NOW(reports("slow") > before + 2 && reports("slow") <= before + 26);
  site.framework.Launch(WithImage(ScriptTask("cached", "true"), kApp));
  EXPECT_SOON(site.Finished("cached") && site.Idle(), 60s);
  EXPECT_NOW(reports("cached") == 0);
}

// A registry that hangs holds up neither other registries nor the collector,
// and its pulls fail after two stall timeouts.
SCENARIO(Provisioning, AHangingRegistryHoldsUpNothingElse) {
  Site site(world, {.fetcher = {.stall_timeout = 5min},
                    .images = {.gc_delay = 1min, .gc_interval = 10s}});
  std::vector<std::string> ids;
  for (int i = 0; i < 5; ++i) {
    const std::string& id = ids.emplace_back(absl::StrCat("stuck", i));
    const std::string image = absl::StrCat("hanging.test/", id, ":1");
    site.remote.images[image] = {.behavior = {.delay = 24h}, .stalls = true};
    site.framework.Launch(WithImage(ScriptTask(id, "true"), image));
  }
  world.RunFor(60s);
  EXPECT_NOW(site.remote.requests.size() == 4);
  site.framework.Launch(WithImage(ScriptTask("healthy", "true"), kApp));
  EXPECT_SOON(site.Finished("healthy"), 60s);
  EXPECT_SOON(site.Stored("images") + site.Stored("layers") == 0, 3min);
  EXPECT_SOON(std::ranges::all_of(ids,
                                  [&](const std::string& id) {
                                    return site.FailedWith(
                                        id, "--fetcher_stall_timeout");
                                  }),
              25min);
  EXPECT_SOON(site.Idle() && site.StoreIsEmpty(), 3min);
}

// A pull skips a layer that is present, and the collector then removes that
// layer together with its image. The pull downloads it again.
SCENARIO(Provisioning, APullSurvivesTheCollectionOfASharedLayer) {
  Site site(world, {.images = {.gc_delay = 2min, .gc_interval = 10s}});
  site.framework.Launch(WithImage(ScriptTask("first", "true"), kApp));
  REQUIRE_SOON(site.Finished("first"), 60s);
  site.remote.images[kOther].behavior.delay = 5min;
  site.framework.Launch(WithImage(ScriptTask("second", kForever), kOther));
  EXPECT_SOON(site.Runs("second"), 15min);
  EXPECT_SAFE(site.MountedLayersExist());
  EXPECT_NOW(site.remote.layer_downloads["base"] == 2);
  site.framework.KillTask("second");
  EXPECT_SOON(site.Idle() && site.StoreIsEmpty(), 5min);
}

SCENARIO(Provisioning, AFullDiskLosesItsUnusedImagesAtOnce) {
  Site site(world, {.images = {.gc_interval = 1h}});
  site.framework.Launch(WithImage(ScriptTask("stays", kForever), kApp));
  site.framework.Launch(WithImage(ScriptTask("ends", "true"), kOther));
  REQUIRE_SOON(site.Runs("stays") && site.Finished("ends"), 60s);
  world.RunFor(20s);
  EXPECT_NOW(site.Stored("layers") == 3);
  site.agent.files().capacity = site.agent.files().used() / 2;
  EXPECT_SOON(site.Stored("layers") == 2, 30s);
  EXPECT_SAFE(site.MountedLayersExist());
  site.agent.files().capacity = 0;
}

// The collector removes an image only when no container uses it, even if the
// container is older than the agent process or the image's tag has moved.
SCENARIO(Provisioning, OnlyUnusedImagesAreCollected) {
  Site site(world, {.images = {.gc_delay = 10min, .gc_interval = 1min}});
  site.framework.Launch(WithImage(ScriptTask("old", kForever), kApp));
  REQUIRE_SOON(site.Runs("old"), 60s);
  site.remote.images[kApp].layers = {"base", "app2"};
  site.framework.Launch(
      WithImage(ScriptTask("new", "true"), kApp, /*force=*/true));
  site.framework.Launch(WithImage(ScriptTask("other", "true"), kOther));
  EXPECT_SOON(site.Finished("new") && site.Finished("other"), 60s);
  site.agent.Kill();
  site.agent.Restart();
  world.RunFor(5min);
  EXPECT_NOW(site.Stored("layers") == 4);
  EXPECT_SOON(site.Stored("layers") == 3, 10min);
  world.RunFor(30min);
  EXPECT_SAFE(site.MountedLayersExist());
  EXPECT_NOW(site.Runs("old") && site.remote.mounts.size() == 1);
  site.framework.KillTask("old");
  EXPECT_SOON(site.StoreIsEmpty() && site.Idle(), 15min);
}

// The cache evicts the least recently used file, and still serves a file that
// is larger than its capacity.
SCENARIO(Provisioning, TheFetcherCacheKeepsToItsCapacity) {
  Site site(world, {.fetcher = {.cache_bytes = 250}});
  int count = 0;
  for (const char* name : {"a", "b", "a", "c", "huge", "a", "c", "b"}) {
    const std::string url = absl::StrCat("http://files.test/", name);
    const std::string id = absl::StrCat("task", ++count);
    site.remote.files[url].content.assign(*name == 'h' ? 1000 : 100, 'x');
    site.framework.Launch(
        WithUri(ScriptTask(id, absl::StrCat("test -e ", name)), url));
    EXPECT_SOON(site.Finished(id), 60s);
    EXPECT_NOW(site.FilesIn(kCache) <= 2);
  }
  EXPECT_NOW(site.remote.requests["http://files.test/a"] == 1);
  EXPECT_NOW(site.remote.requests["http://files.test/b"] == 2);
  EXPECT_NOW(site.remote.requests["http://files.test/c"] == 1);
}

// The agent crashes while containers with network aliases come and go. After
// each restart, every /etc/hosts lists exactly the aliases of running tasks.
SCENARIO(Provisioning, NetworkAliasesSurviveCrashes) {
  auto random = world.NewRandom(kScenarioStream);
  Site site(world, {.networks = {.cni_config_dir = "/etc/cni"}});
  sim::ProcessDisk disk(
      site.agent.files(), [](io::Duration) { return absl::OkStatus(); },
      [] { return io::WallTime(); });
  EXPECT_NOW(disk.MakeDirectories("/etc/cni").ok());
  EXPECT_NOW(disk.WriteFileDurably("/etc/cni/blue.conf",
                                   R"({"name": "blue", "type": "bridge"})")
                 .ok());
  std::vector<std::string> ids;
  const auto settled = [&] {
    const auto directory = site.agent.files().Find("/run/mesos/networks", true);
    if (!directory.ok()) return false;
    for (const auto& [container, files] : (*directory)->children) {
      const auto hosts = files->children.find("hosts");
      if (hosts == files->children.end()) return false;
      for (const std::string& id : ids) {
        if (absl::StrContains(hosts->second->content, id) != site.Runs(id)) {
          return false;
        }
      }
    }
    return site.Runs(ids.back()) || site.framework.Ended(ids.back());
  };
  for (int round = 0; round < 6; ++round) {
    if (round >= 2) site.framework.KillTask(ids[round - 2]);
    const std::string& id = ids.emplace_back(absl::StrCat("alias", round));
    TaskInfo task = WithImage(ScriptTask(id, kForever), kApp);
    task.mutable_container()->add_network_infos()->set_name("blue");
    auto& docker = *task.mutable_container()->mutable_docker();
    docker.set_network(docker.USER);
    auto& alias = *docker.add_parameters();
    alias.set_key("network-alias");
    alias.set_value(id);
    site.framework.Launch(task);
    if (round > 0) {
      site.agent.DieAtDiskCall(1 + random->Below(150), /*power=*/false);
      world.RunUntil([&] { return !site.agent.running(); }, 10s);
      site.agent.Kill();
      site.agent.Restart();
      site.cluster.AwaitRegistered(3min);
    }
    EXPECT_SOON(settled(), 15min);
    if (round == 0) EXPECT_NOW(site.Runs(id));
  }
}

// The agent crashes, or its machine loses power, in the middle of pulls,
// plugin calls, cleanups and collections. No container sees an incomplete
// layer, and in the end no mount, address or file is left.
SCENARIO(Provisioning, CrashesLeakNothing) {
  auto random = world.NewRandom(kScenarioStream);
  Site site(world, {.images = {.gc_delay = 2s, .gc_interval = 3s}});
  std::vector<std::string> ids;
  for (int round = 0; round < 12; ++round) {
    for (int i = 0; i < 2; ++i) {
      const std::string& id =
          ids.emplace_back(absl::StrCat("task", ids.size()));
      const std::string script = absl::StrCat("sleep ", random->Below(8));
      const char* image = random->Below(2) == 0 ? kApp : kOther;
      site.framework.Launch(OnBridge(WithUri(
          WithImage(ScriptTask(id, script), image, random->Below(3) == 0),
          kUrl)));
    }
    const bool power = random->Below(4) == 0;
    site.agent.DieAtDiskCall(1 + random->Below(250), power);
    world.RunUntil([&] { return !site.agent.running(); },
                   random->Between(1s, 15s));
    site.agent.Kill();
    if (!site.agent.has_power()) site.remote.mounts.clear();
    EXPECT_SAFE(site.MountedLayersExist());
    site.agent.Restart();
    site.cluster.AwaitRegistered(3min);
  }
  EXPECT_SOON(std::ranges::all_of(
                  ids, [&](auto& id) { return site.framework.Ended(id); }),
              15min);
  site.framework.Launch(OnBridge(WithImage(ScriptTask("last", "true"), kApp)));
  EXPECT_SOON(site.Finished("last"), 60s);
  EXPECT_SOON(site.Idle() && site.StoreIsEmpty(), 3min);
}

SCENARIO(Provisioning, TheNextAgentFinishesAFailedCleanup) {
  const std::string configs = "/run/mesos/secret-configs";
  Site site(world);
  sim::FileSystem& files = site.agent.files();
  std::string directory;  // That of the latest task.
  // Each task gets its own entry there, and that of an ended check.
  const auto launch = [&](const std::string& id) {
    site.framework.Launch(OnBridge(WithImage(ScriptTask(id, kForever), kApp)));
    EXPECT_SOON(site.Runs(id), 60s);
    const std::string container =
        site.framework.Latest(id).container_status().container_id().value();
    directory = absl::StrCat(configs, "/", container);
    for (const char* suffix : {"", ".check"})
      EXPECT_NOW(files
                     .MakeDirectories(
                         absl::StrCat(directory, "/", container, suffix), {})
                     .ok());
  };
  launch("ends");
  launch("stays");
  const std::string kept = directory;
  files.SetFaults({.under = "/run/mesos", .write_fails = 1});
  site.framework.KillTask("ends");
  EXPECT_SOON(site.framework.Ended("ends"), 60s);
  world.RunFor(10s);
  files.EndFaults();
  REQUIRE_NOW(site.FilesIn(configs) == 2);

  launch("hangs");
  site.remote.runtime_delete.delay = 1h;
  site.framework.KillTask("hangs");
  EXPECT_SOON(site.framework.Ended("hangs"), 3min);
  world.RunFor(2min);
  site.remote.runtime_delete = {};

  site.agent.Kill();
  site.agent.Restart();
  site.cluster.AwaitRegistered(60s);
  EXPECT_SOON(site.FilesIn(configs) == 1, 10s);
  EXPECT_NOW(site.FilesIn(kept) == 1);
  site.framework.KillTask("stays");
  EXPECT_SOON(site.Idle(), 60s);
}

}  // namespace quorate::scenarios
