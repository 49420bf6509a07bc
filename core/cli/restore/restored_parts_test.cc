#include "core/cli/restore/restored_parts.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "core/chronos/job/job.pb.h"
#include "core/coordination/backup/trial.h"
#include "core/coordination/registry/records.h"
#include "core/coordination/registry/registry_backup.h"
#include "core/coordination/store/backup_file.h"
#include "core/definitions/json/stored.h"
#include "core/definitions/testing/test_catalog.h"
#include "core/hosts/settings/settings.pb.h"
#include "core/marathon/projects/records/project.pb.h"
#include "core/marathon/state/storage/codec.h"
#include "core/marathon/state/storage/load.h"
#include "core/marathon/volumes/transfer.pb.h"
#include "core/protocol/problems/problems.pb.h"

namespace quorate::cli {
namespace {

using backup::RegistryBackup;
using marathon::records::BackupPlan;

template <typename Message>
Message FromText(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
  return message;
}

template <typename Message>
Message FromBytes(const std::string& bytes) {
  Message message;
  EXPECT_TRUE(message.ParseFromString(bytes));
  return message;
}

RegistryBackup OriginalMasters() {
  RegistryBackup masters{.cluster_id = "original"};
  masters.state.Add(FromText<registry::Snapshot>(R"(registry {
    admitted { info { hostname: '10.9.0.1' id { value: 'a1' } } }
    frameworks {
      info { user: '' name: 'marathon' id { value: 'f' } webui_url: '10.9.0.1' }
      registered { nanoseconds: 1 } }
    secrets { name: 's' key_id: '' nonce: '' sealed: ''
              updated { nanoseconds: 1 } }
    hosts { name: 'one' ip: '10.9.0.1' }
    hosts { name: 'two' ip: '10.9.0.2' }
    network { key: 'host a1' value: '10.9.0.1' }
    network { key: 'account/all' value: '' } })"));
  registry::Operation write;
  settings::Labels labels;
  labels.set_values("disk=ssd\nzone=a\n");
  PutRecord("label/two", labels, write);
  PutRecord("webhook/ntfy", problems::Receiver(), write);
  PutRecord("webhook-queue/ntfy/1", problems::Notice(), write);
  PutRecord(backup::kClusterSchedule,
            FromText<problems::BackupSchedule>(
                R"(settings: '{"repository": "s3:https://s3.test/b"}')"),
            write);
  EXPECT_TRUE(masters.state.Apply(write).ok());
  return masters;
}

// All apps are in their first deployment.
store::State OriginalMarathon() {
  marathon::TestCatalog apps;
  for (const char* app :
       {"{'id': '/plain', 'cmd': 'ls', 'instances': 2}",
        "{'id': '/shop/source.follower', 'cmd': 'ls'}",
        "{'id': '/shop/web', 'instances': 3, "
        "'container': {'type': 'MESOS', 'docker': {'image': 'x'}}, "
        "'labels': {'QUORATE_COMPOSE_SERVICE': 'web'}}"})
    EXPECT_EQ(apps.PostApp(app), "ok");
  const std::string plan =
      FromText<BackupPlan>(
          "settings { repository: '/mnt/volumes' every_seconds: 60 }"
          "series { backups: 'b1' } scope: '/shop'")
          .SerializeAsString();
  const auto change = std::make_shared<marathon::Change>(apps.last_change());
  store::State stored = {
      {"acme", "sealed"},
      {"backup-scope:/shop", plan},
      {"backups:/shop/rows", plan},
      {"balancer:one", "10.9.0.1"},
      {"floating-address", "10.8.0.9"},
      {"framework", marathon::EncodeFramework("f")},
      {"plan:d", marathon::EncodePlan({.id = "d", .change = change})},
      {"transfer:t",
       FromText<marathon::records::Transfer>("number: 7").SerializeAsString()}};
  for (const auto& [id, group] : apps.catalog().groups())
    stored["group:" + id] = EncodeGroup(group);
  for (const auto& [id, spec] : apps.catalog().specs()) {
    stored["spec:" + id] = EncodeSpec(*spec);
    stored["workload:" + id] = EncodeWorkload({}, spec.get());
  }
  return stored;
}

backup::Parts Original() {
  const store::State chronos = {
      {"job/bill",
       FromText<chronos::JobDefinition>("name: 'bill'").SerializeAsString()},
      {"notification/1", "10.9.0.1"},
      {"run/bill/1", "10.9.0.1"}};
  return {{backup::kMastersPart, OriginalMasters().Encode()},
          {"Marathon", store::EncodeBackup("Marathon", OriginalMarathon())},
          {"Chronos", store::EncodeBackup("Chronos", chronos)}};
}

backup::Parts Restored(RestoreKind kind, backup::Parts parts = Original()) {
  io::SeededRandom random(1);
  return PartsToRestore(std::move(parts), kind, io::WallTime(), random, "/read")
      .value();
}

RegistryBackup MastersOf(const backup::Parts& parts) {
  return RegistryBackup::Decode(parts.at(backup::kMastersPart)).value();
}

store::State StoreOf(const backup::Parts& parts, const std::string& name) {
  return store::DecodeBackup(name, parts.at(name)).value();
}

backup::Trial TrialOf(const backup::Parts& parts) {
  return registry::ReadRecord<backup::Trial>(MastersOf(parts).state,
                                             backup::kTrialKey)
      .value_or(backup::Trial());
}

TEST(RestoredParts, ARealRestoreContinuesTheCluster) {
  EXPECT_EQ(Restored(RestoreKind::kAgentsAlive), Original());
  const backup::Parts lost = Restored(RestoreKind::kAgentsLost);
  EXPECT_EQ(MastersOf(lost).cluster_id, "original");
  EXPECT_TRUE(MastersOf(lost).state.gone().contains("a1"));
  EXPECT_EQ(StoreOf(lost, "Marathon"), OriginalMarathon());
  EXPECT_TRUE(CheckWritable(TrialOf(lost), "/read").ok());
}

TEST(RestoredParts, ATrialKnowsNoHostOfItsOriginal) {
  const backup::Parts parts = Restored(RestoreKind::kTrial);
  for (const auto& [name, bytes] : parts) {
    EXPECT_TRUE(absl::StrContains(Original().at(name), "10.9.0.")) << name;
    EXPECT_FALSE(absl::StrContains(bytes, "10.9.0.")) << name;
  }
  const RegistryBackup masters = MastersOf(parts);
  EXPECT_NE(masters.cluster_id, "original");
  store::State stored = StoreOf(parts, "Marathon");
  EXPECT_EQ(marathon::DecodeFramework(stored["framework"]).value(), "");
  EXPECT_EQ(FromBytes<backup::Trial>(stored["trial"]).original_name(), "f");
  EXPECT_TRUE(masters.state.secrets().contains("s"));
  std::string keys;
  for (const auto& [key, value] : masters.state.network()) keys += key + " ";
  EXPECT_EQ(keys, "account/all label/two trial webhook-paused/ntfy ");
}

TEST(RestoredParts, ATrialRunsNothing) {
  const backup::Parts parts = Restored(RestoreKind::kTrial);
  store::State stored = StoreOf(parts, "Marathon");
  marathon::State state;
  ASSERT_EQ(LoadState(stored, state), absl::OkStatus());
  EXPECT_TRUE(state.deployments.empty());
  EXPECT_EQ(state.catalog.specs().size(), 3);
  for (const auto& [id, spec] : state.catalog.specs()) {
    EXPECT_EQ(spec->instances, 0) << id;
    EXPECT_EQ(state.FindWorkload(id)->active, spec) << id;
  }
  EXPECT_EQ(FromBytes<marathon::records::Project>(stored["project:/shop"])
                .ShortDebugString(),
            R"(stopped { id: "/shop/web" instances: 3 })");
  EXPECT_EQ(
      FromBytes<BackupPlan>(stored["backups:/shop/rows"]).ShortDebugString(),
      R"(settings { repository: "/mnt/volumes" } series { backups: "b1" })");
  EXPECT_FALSE(stored.contains("backup-scope:/shop"));
  EXPECT_FALSE(stored.contains("floating-address"));
  EXPECT_TRUE(stored.contains("orders-paused"));
  EXPECT_EQ(FromBytes<backup::Trial>(stored["trial"]).last_transfer(), 7);
  EXPECT_TRUE(
      FromBytes<chronos::JobDefinition>(StoreOf(parts, "Chronos")["job/bill"])
          .disabled());
  const backup::Trial trial = TrialOf(parts);
  std::string pauses = absl::StrJoin(trial.pauses(), "\n");
  for (const auto& each : trial.stopped()) pauses += each.text();
  for (const char* text :
       {"jobs of shop:", "/plain, which had 2:", "follower of shop:",
        "jobs bill:", "backups of /shop:", "cluster's backups:",
        "certificates:", "address 10.8.0.9:", "webhooks ntfy:"})
    EXPECT_TRUE(absl::StrContains(pauses, text)) << text << "\n" << pauses;
}

TEST(RestoredParts, EvenTheTrialOfATrialOnlyReadsTheRepositories) {
  const backup::Parts parts =
      Restored(RestoreKind::kTrial, Restored(RestoreKind::kTrial));
  for (const backup::Trial& trial :
       {TrialOf(parts),
        FromBytes<backup::Trial>(StoreOf(parts, "Marathon")["trial"])}) {
    for (const char* refused :
         {"/read", "/mnt/volumes/", "local:/mnt//x/../volumes/below",
          "s3:s3.test/b", "s3:http://user:word@s3.test/b/"})
      EXPECT_FALSE(CheckWritable(trial, refused).ok()) << refused;
    for (const char* other : {"/mnt/volumes2", "/mnt", "s3:s3.test/c"})
      EXPECT_TRUE(CheckWritable(trial, other).ok()) << other;
  }
}

TEST(RestoredParts, ATrialNeedsOnlyTheMastersButNoPartMayStayUnpaused) {
  backup::Parts parts = {{backup::kMastersPart, OriginalMasters().Encode()}};
  EXPECT_EQ(Restored(RestoreKind::kTrial, parts).size(), 1);
  parts["Chronos"] = store::EncodeBackup("Chronos", {{"job/bill", "\xff"}});
  io::SeededRandom random(1);
  EXPECT_TRUE(absl::IsDataLoss(
      PartsToRestore(parts, RestoreKind::kTrial, {}, random).status()));
}

TEST(RestoredParts, TheFormerHostsAreListedWithTheirLabels) {
  const auto lines = FormerHostLines(OriginalMasters().state);
  ASSERT_EQ(lines.size(), 4);
  EXPECT_EQ(lines[1], "  one: no labels");
  EXPECT_EQ(lines[2], "  two: disk=ssd zone=a");
  EXPECT_TRUE(FormerHostLines({}).empty());
}

}  // namespace
}  // namespace quorate::cli
