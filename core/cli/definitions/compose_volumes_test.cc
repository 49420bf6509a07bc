#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cli/definitions/compose_fixture.h"

namespace quorate::cli::compose {
namespace {

// Data is stored under these names.
TEST_F(ComposeTest, VolumesKeepTheirNames) {
  ASSERT_EQ(Web("volumes: ['pg_data:/a', 'old:/b', './data:/c', /d, '~/x:/e', "
                "'/srv/x:/f']",
                "volumes: {pg_data: , old: {name: blog_db}}"),
            "");
  std::vector<std::string> names;
  for (const DeployedMount& mount :
       client::As<DeployedApp>(result_.apps[0]).mounts)
    names.push_back(mount.source);
  EXPECT_EQ(absl::StrJoin(names, " "),
            "/shop/pg_data /blog/db /shop/local.d/data /shop/web/d-4823e769 "
            "/shop/home.d/x /srv/x /shop/host.anchor");
}

TEST_F(ComposeTest, AGlobalServiceReadsTheFilesOfEachHostWithoutAWarning) {
  const std::string global = "deploy: {mode: global}, volumes: ";
  ASSERT_EQ(Web(global + "['/var/log:/logs:ro']"), "");
  EXPECT_EQ(warnings_, "");
  ASSERT_EQ(Web(global + "['/var/log:/logs']"), "");
  EXPECT_HAS(warnings_, "is a path of each agent");
}

TEST_F(ComposeTest, EachVolumeOfAnImageKeepsItsData) {
  options_.images["i"].image = {
      .name = "i", .digest = "sha256:1", .volumes = {"/d/", "/tmp"}};
  const std::string first = "web.container.volumes.0.external.name";
  for (const char* keys : {"", "volumes: [/d]",
                           "volumes: [/backups], environment: [TO=/backups]"}) {
    ASSERT_EQ(Web(keys), "");
    EXPECT_EQ(At(first), "/shop/web/d-4823e769") << keys;
  }
  for (const char* keys :
       {"tmpfs: /d", "labels: [QUORATE_IMAGE_VOLUMES=discard]",
        "deploy: {mode: global}"}) {
    ASSERT_EQ(Web(keys), "");
    EXPECT_EQ(At(first), "null") << keys;
  }
  EXPECT_HAS(warnings_, "VOLUME /d end with each instance");
  ASSERT_EQ(Web("volumes_from: ['db:ro']", "  db: {image: i}"), "");
  EXPECT_EQ(At(first) + At("web.container.volumes.0.mode"),
            "/shop/db/d-4823e769RO");
  ASSERT_EQ(Web("volumes: ['/usr/src/app/data:/d']"), "");
  EXPECT_HAS(At("web.container.volumes"), "host.anchor");
}

TEST_F(ComposeTest, ReplicasKeepTheVolumesOfAnyImage) {
  for (const std::string name : {"i", "redis"}) {
    options_.images[name].image = {.name = name, .volumes = {"/d"}};
    const std::string db = "services: {db: {scale: 2, image: " + name;
    ASSERT_EQ(Read(db + "}}"), "");
    EXPECT_EQ(warnings_, "");
    EXPECT_EQ(At("db.container.volumes.0.external.name"),
              "/shop/db/d-4823e769.replica{{.Task.Slot}}");
    for (const char* keys : {"volumes: ['./b:/b']", "volumes: ['./b:/b:ro']",
                             "volumes: ['/srv/b:/b']", "volumes: [/d]"}) {
      ASSERT_EQ(Read(absl::StrCat(db, ", ", keys, "}}")), "");
      EXPECT_EQ(At("db.container.volumes.0.external.name"),
                "/shop/db/d-4823e769.replica{{.Task.Slot}}")
          << keys;
      EXPECT_EQ(At("db.container.volumes.1").find("Slot"), std::string::npos)
          << keys;
    }
  }
}

TEST_F(ComposeTest, AVolumeOfAnImageIsKeptOrTheServiceIsRefused) {
  options_.images["i"].image = {.name = "i", .volumes = {"/d"}};
  const std::string canary = "labels: [QUORATE_CANARY_INSTANCES=1]";
  ASSERT_EQ(Web(canary), "");
  EXPECT_EQ(At("web.container.volumes.0.external.name"),
            "/shop/web/d-4823e769");
  EXPECT_HAS(Web("labels: [QUORATE_LOST_HOST=replace]"),
             "/d would end with each instance, because QUORATE_LOST_HOST");
  EXPECT_HAS(Web("scale: 51"), "more than 50 replicas");
  EXPECT_HAS(Web("scale: 2, " + canary), "its replicas have canaries");
  // This is how 3.1 has deployed some images.
  options_.images.clear();
  ASSERT_EQ(Web("scale: 2, " + canary), "");
  Deploy();
  options_.images["i"].image = {.name = "i", .volumes = {"/d"}};
  options_.pull = true;
  EXPECT_HAS(Web("scale: 2, " + canary), "would end with each instance");
  options_.cluster.project.apps[0].labels.erase("QUORATE_IMAGE_VOLUMES");
  ASSERT_EQ(Web("scale: 2, " + canary), "");
  EXPECT_HAS(warnings_, "VOLUME /d end with each instance");
}

TEST_F(ComposeTest, AnUnresolvedServiceThatRunsUnguardedStaysSo) {
  ASSERT_EQ(Web(""), "");
  Deploy();
  EXPECT_EQ(
      options_.cluster.project.apps[0].labels.erase("QUORATE_IMAGE_VOLUMES"),
      1U);
  ASSERT_EQ(Web(""), "");
  EXPECT_EQ(At("web.labels.QUORATE_IMAGE_VOLUMES"), "null");
}

}  // namespace
}  // namespace quorate::cli::compose
