#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/definitions/compose/compose_fixture.h"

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

TEST_F(ComposeTest, AnUploadKeepsItsOwnerWhereThatMatters) {
  files_["/shop/key"] = files_["/shop/dir/key"] = "text";
  const auto file = [this](const char* mount) {
    EXPECT_EQ(Web(absl::StrCat("volumes: ['", mount, "']")), "");
    return At("web.files.0");
  };
  files_.access["/shop/key"] = {{0664, 1000, 50}};
  EXPECT_EQ(file("./key:/k:ro"), "{containerPath:/k,source:/shop/key}");
  EXPECT_EQ(
      file("./key:/k"),
      "{containerPath:/k,gid:50,source:/shop/key,uid:1000,writable:true}");
  EXPECT_EQ(warnings_, "");
  files_.access["/shop/compose.yaml"] = files_.access["/shop/key"];
  EXPECT_EQ(file("./key:/k"),
            "{containerPath:/k,source:/shop/key,writable:true}");
  ASSERT_EQ(Web("volumes: ['./key:/k'], user: '7:8'"), "");
  EXPECT_EQ(At("web.files.0.uid"), "7");
  ASSERT_EQ(Web("volumes: ['./key:/k'], deploy: {mode: replicated-job}"), "");
  EXPECT_HAS(warnings_, "x-import: true");
  files_["/shop/app.db"] = "rows";
  file("./app.db:/d");
  EXPECT_HAS(warnings_, "x-import: true");
  files_.access["/shop/key"] = {{0666, 0, 0}};
  EXPECT_HAS(file("./key:/k"), "mode:0666");
  for (const uint32_t mode : {0600, 0640, 0744}) {
    files_.access["/shop/dir"] = {{0755, 7, 7}, {mode, 1000, 0}};
    EXPECT_HAS(file("./dir:/d:ro"), "uid:1000");
    EXPECT_EQ(warnings_, "");
  }
  files_.access["/shop/dir"].push_back({0600, 999, 0});
  file("./dir:/d:ro");
  EXPECT_HAS(warnings_, "several owners");
}

TEST_F(ComposeTest, PrivateFilesOfAnUploadBecomeSecrets) {
  const auto is_secret = [&](const std::string& content, uint32_t mode,
                             const std::string& suffix) {
    files_["/shop/f"] = content;
    files_.access["/shop/f"] = {{mode, 0, 0, "", content.size()}};
    EXPECT_EQ(Web("volumes: ['./f:/f" + suffix + "']"), "");
    return !result_.secrets.empty();
  };
  const std::string key = "-----BEGIN EC PRIVATE KEY-----";
  EXPECT_TRUE(is_secret(key, 0644, ""));
  EXPECT_TRUE(is_secret("password", 0640, ":ro"));
  EXPECT_HAS(At("web.files"), "[{containerPath:/f,mode:0640,secret:file-f-");
  EXPECT_FALSE(is_secret("password", 0644, ":ro"));
  EXPECT_FALSE(is_secret("#!/bin/sh", 0700, ":ro"));
  EXPECT_FALSE(is_secret("rows", 0600, ""));
  EXPECT_HAS(warnings_, "f is private, but is uploaded unencrypted; add ':ro'");
  files_.access["/shop/compose.yaml"] = {{0600, 0, 0}};
  EXPECT_FALSE(is_secret("settings", 0600, ":ro"));
  EXPECT_TRUE(is_secret(key, 0600, ":ro"));

  files_["/shop/tls/key"] = key;
  files_.access["/shop/tls"] = {{0755, 0, 0}, {0600, 7, 0, "key", key.size()}};
  ASSERT_EQ(Read("services:\n  a: {image: i, volumes: ['./tls:/tls:ro']}\n"
                 "  b: {image: i, volumes_from: [a]}"),
            "");
  ASSERT_EQ(result_.secrets.size(), 1U);
  EXPECT_HAS(At("b.files.0"), "source:/shop/tls");
  EXPECT_HAS(At("b.files.1"), "containerPath:/tls/key,mode:0600,secret:");
  EXPECT_HAS(At("b.secrets"), result_.secrets.begin()->first);
  options_.cluster.stores_secrets = false;
  EXPECT_FALSE(is_secret(key, 0600, ":ro"));
  EXPECT_HAS(warnings_, "--enable_features=secrets");
}

TEST_F(ComposeTest, ServicesShareTheWarningOfTheirAnchor) {
  ASSERT_EQ(Read("x-all: &all {image: i, platform: linux/s390x}\n"
                 "services:\n  a: *all\n  b: *all\n  c: {<<: *all}"),
            "");
  EXPECT_HAS(warnings_, ":1: services.{a,b,c}.platform: has no effect");
  EXPECT_EQ(warnings_.find('\n'), std::string::npos) << warnings_;
}

TEST_F(ComposeTest, AnImportedFileStaysInItsVolume) {
  files_["/shop/state"] = "";
  const std::string mount = "volumes: ['./state:/s']";
  options_.imported = {"/shop/state"};
  ASSERT_EQ(Web(mount), "");
  EXPECT_EQ(result_.imports.at("/shop/local.d/state.file").directory,
            "/shop/state");
  EXPECT_EQ(At("web.container.volumes.0.external.options.subpath"), "state");
  const std::string first = At("web");
  Deploy();
  options_.imported.clear();
  ASSERT_EQ(Web(mount), "");
  EXPECT_EQ(At("web"), first);
  EXPECT_TRUE(result_.imports.empty());
  files_.Remove("/shop/state");
  ASSERT_EQ(Web(mount), "");
  EXPECT_EQ(At("web"), first);
}

TEST_F(ComposeTest, TheFileDecidesWhatAFlagOrAQuestionWould) {
  const auto mount = [](const char* value, const char* source = "./up") {
    return absl::StrCat("volumes: [{type: bind, source: ", source,
                        ", target: /up, x-import: ", value, "}]");
  };
  EXPECT_HAS(Web(mount("false")), "does not exist");
  files_["/shop/up/a"] = "";
  ASSERT_EQ(Web(mount("false")), "");
  EXPECT_EQ(warnings_ + At("web.files"),
            "[{containerPath:/up,source:/shop/up}]");
  EXPECT_TRUE(result_.writable_uploads.empty());
  ASSERT_EQ(Web(mount("true"), "  b: {image: i, volumes: ['./up:/u:ro']}"), "");
  EXPECT_EQ(result_.imports.count("/shop/local.d/up"), 1U);
  EXPECT_EQ(At("b.container.volumes.0.external.name"), "/shop/local.d/up");
  Deploy();
  ASSERT_EQ(Web(mount("true")), "");
  EXPECT_EQ(warnings_, "");
  EXPECT_HAS(Web(mount("maybe")), "x-import");
  EXPECT_HAS(Web(mount("true", "/srv")), "only to a path of the project");
  options_.imported = {"/shop/up"};
  EXPECT_HAS(Web(mount("false")), "contradicts");
  ASSERT_EQ(Web("",
                "  ui: {image: i, volumes: ['/run/docker.sock:/s']}\n"
                "x-skip-docker-socket: true"),
            "");
  EXPECT_EQ(At("ui"), "no app");
}

TEST_F(ComposeTest, ASharedPathReleasesAServiceFromItsHost) {
  const std::string mount = "volumes: ['/mnt/nfs/a:/a']";
  ASSERT_EQ(Web(mount), "");
  EXPECT_HAS(At("web.container.volumes"), "host.anchor");
  Deploy();
  options_.cluster.shared_paths = {"/mnt/nfs"};
  ASSERT_EQ(Web(mount), "");
  EXPECT_EQ(warnings_ + At("web.container.volumes.1"), "null");
  EXPECT_EQ(At("web.container.docker.parameters"),
            "[{key:mountpoint,value:/mnt/nfs}]");
  ASSERT_EQ(Web("volumes: ['/mnt/nfs2:/a']"), "");
  EXPECT_HAS(At("web.container.volumes"), "host.anchor");
  EXPECT_HAS(
      Web("volumes: ['v:/a']", "volumes: {v: {driver_opts: {type: nfs}}}"),
      "marathon.shared_paths");
}

TEST_F(ComposeTest, ASharedPathHasOneWriterUnlessEachMountAllowsTwo) {
  options_.cluster.shared_paths = {"/mnt/nfs"};
  const auto web = [this](const std::string& mounts, const std::string& keys) {
    return Web(absl::StrCat(
        "ports: ['81:80'], volumes: [{type: bind, source: /mnt/nfs/a, target: "
        "/a",
        mounts, "], ", keys));
  };
  const std::string minimum = "web.upgradeStrategy.minimumHealthCapacity";
  ASSERT_EQ(web("}", "deploy: {update_config: {order: start-first}}"), "");
  EXPECT_HAS(warnings_, "x-shared: true");
  EXPECT_EQ(At(minimum), "0");
  ASSERT_EQ(web(", x-shared: true}, '/mnt/nfs/b:/b'", ""), "");
  EXPECT_EQ(At("web.labels.QUORATE_SHARED_WRITES"), "null");
  ASSERT_EQ(web(", x-shared: true}, '/mnt/nfs/b:/b:ro'", ""), "");
  EXPECT_EQ(At("web.labels.QUORATE_SHARED_WRITES"), "true");
  EXPECT_EQ(At(minimum), "1");
}

TEST_F(ComposeTest, ASubpathStaysInsideItsVolume) {
  const auto part = [this](const char* path) {
    return Web(absl::StrCat("volumes: [{type: volume, source: v, target: /a, "
                            "volume: {subpath: '",
                            path, "'}}]"),
               "volumes: {v: {}}");
  };
  ASSERT_EQ(part("./a/b/"), "");
  EXPECT_EQ(At("web.container.volumes.0.external.options.subpath"), "a/b");
  for (const char* path : {"../a", "/a", "../volume/a"})
    EXPECT_HAS(part(path), "inside the volume") << path;
  options_.cluster.volumes.emplace();
  EXPECT_HAS(part("a"), "the volume is new");
  EXPECT_EQ(Web("volumes: [{type: volume, source: v, target: /a, "
                "volume: {subpath: a}}]",
                "  b: {image: i, volumes: ['v:/all']}\nvolumes: {v: {}}"),
            "");
  options_.cluster.volumes->insert("/shop/v");
  EXPECT_EQ(part("a"), "");
}

}  // namespace
}  // namespace quorate::cli::compose
