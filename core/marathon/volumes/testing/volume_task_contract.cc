#include "core/marathon/volumes/testing/volume_task_contract.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/marathon/volumes/repository.h"
#include "core/marathon/volumes/volume_script.h"
#include "io/containers.h"
#include "io/status_macros.h"

namespace quorate::marathon {
namespace {

constexpr char kSeries[] = "named";
constexpr char kDone[] = "OK";

const std::map<std::string, std::string> kRows = {
    {"rows", "1\n2\n"}, {"empty", ""}, {"wal/0/segment", "commit"}};
const std::map<std::string, std::string> kLaterRows = {{"rows", "3\n4\n"},
                                                       {"wal/1/segment", "x"}};

std::string Outcome(const absl::StatusOr<std::string>& output) {
  return output.status().ToString();
}

absl::StatusOr<StoredBackup> Latest(const absl::StatusOr<std::string>& output) {
  if (!output.ok()) return output.status();
  ASSIGN_OR_RETURN(const Repository listed, Repository::Parse(*output));
  return listed.Find("latest", kSeries);
}

absl::Status FailureIn(absl::string_view output) {
  for (absl::string_view line : absl::StrSplit(output, '\n')) {
    if (absl::ConsumePrefix(&line, "unsupported "))
      return absl::UnimplementedError(line);
    if (!absl::ConsumePrefix(&line, "restic ")) continue;
    const std::pair<std::string, std::string> words =
        absl::StrSplit(line, absl::MaxSplits(' ', 1));
    if (int code = 0; absl::SimpleAtoi(words.first, &code))
      return ResticError(code, words.second);
  }
  return absl::AbortedError(output);
}

}  // namespace

std::string VolumeTaskContract::Path(const std::string& name) {
  return world().directory(0) + "/" + name;
}

void VolumeTaskContract::Fill(const std::string& volume, const Files& files) {
  io::Disk& disk = environment().disk();
  ASSERT_TRUE(disk.MakeDirectories(Path(volume)).ok());
  const std::vector<std::string> former = disk.List(Path(volume)).value();
  for (const std::string& name : former)
    ASSERT_TRUE(disk.RemoveTree(Path(volume) + "/" + name).ok());
  for (const auto& [name, content] : files) {
    const std::string path = Path(volume) + "/" + name;
    ASSERT_TRUE(disk.MakeDirectories(path.substr(0, path.rfind('/'))).ok());
    ASSERT_TRUE(disk.WriteFileDurably(path, content).ok());
  }
}

VolumeTaskContract::Files VolumeTaskContract::FilesOf(
    const std::string& volume) {
  io::Disk& disk = environment().disk();
  Files files;
  const std::vector<std::string> names = disk.List(Path(volume)).value();
  for (const std::string& name : names) {
    const std::string entry = absl::StrCat(volume, "/", name);
    if (disk.Stat(Path(entry)).value().type == io::FileInfo::Type::kFile) {
      files[name] = disk.ReadFile(Path(entry)).value();
      continue;
    }
    for (const auto& [below, content] : FilesOf(entry))
      files[absl::StrCat(name, "/", below)] = content;
  }
  return files;
}

std::string VolumeTaskContract::Start(const std::string& action,
                                      const Volumes& volumes,
                                      Variables variables) {
  variables.insert({{"PATH", "/usr/bin:/bin"},
                    {"VOLUME_SCRIPT", VolumeScript()},
                    {"RESTIC_REPOSITORY", Path("repository")},
                    {"VOLUME_PASSWORD", "right"},
                    {"VOLUME_SERIES", kSeries},
                    {"VOLUME_BACKUP", backup_},
                    {"VOLUME_HOST", absl::StrCat(kLockHostPrefix, "agent")},
                    {"VOLUME_MAX_PAUSE", "30"}});
  const std::string id = absl::StrCat("task", ++tasks_);
  io::ContainerSpec spec{.id = id,
                         .program = "/bin/bash",
                         .arguments = {"bash", "-c", R"(eval "$VOLUME_SCRIPT")",
                                       "volume_task.sh", action},
                         .environment = std::move(variables),
                         .directory = Path(id),
                         .stdout_path = Path(id) + "/stdout",
                         .stderr_path = Path(id) + "/stderr"};
  for (const std::string& volume : volumes)
    spec.arguments.insert(spec.arguments.end(), {volume, Path(volume)});
  Fill(id, {{"stdout", ""}});
  std::optional<absl::Status> launched;
  environment().containers().Launch(
      spec, [&](const auto& result) { launched = result.status(); });
  EXPECT_TRUE(Await([&] { return launched.has_value(); }));
  EXPECT_EQ(launched, absl::OkStatus());
  return id;
}

absl::StatusOr<std::string> VolumeTaskContract::Finish(const std::string& id) {
  std::optional<io::ContainerExit> exit;
  environment().containers().Wait(
      id, [&](const io::ContainerExit& ended) { exit = ended; });
  if (!Await([&] { return exit.has_value(); })) {
    environment().containers().Destroy(id);
    ADD_FAILURE() << id << " does not end";
    EXPECT_TRUE(Await([&] { return exit.has_value(); }));
  }
  std::string output =
      environment().disk().ReadFile(Path(id) + "/stdout").value();
  if (exit && exit->wait_status == 0) return output;
  return FailureIn(output);
}

absl::StatusOr<std::string> VolumeTaskContract::Do(const std::string& action,
                                                   const Volumes& volumes,
                                                   const Variables& variables) {
  return Finish(Start(action, volumes, variables));
}

std::string VolumeTaskContract::Seal(const Volumes& volumes,
                                     const std::string& tags) {
  auto made = Latest(
      Do("seal", volumes, {{"VOLUME_CHECK", "1/1"}, {"VOLUME_TAGS", tags}}));
  EXPECT_EQ(made.status(), absl::OkStatus());
  if (!made.ok()) return "";
  EXPECT_EQ(made->id, backup_);
  EXPECT_FALSE(made->torn);
  Volumes snapshots;
  for (const std::string& volume : volumes)
    snapshots.push_back(made->snapshots[volume]);
  return absl::StrJoin(snapshots, " ");
}

TEST_P(VolumeTaskContract, ARepositoryIsCreatedOnceAndNeedsItsPassword) {
  EXPECT_TRUE(absl::IsNotFound(Do("open").status()));
  ASSERT_EQ(Outcome(Do("init")), kDone);
  EXPECT_TRUE(absl::IsAlreadyExists(Do("init").status()));
  EXPECT_TRUE(absl::IsPermissionDenied(
      Do("open", {}, {{"VOLUME_PASSWORD", "wrong"}}).status()));
  const auto opened = Repository::Parse(Do("open").value_or(""));
  ASSERT_EQ(opened.status(), absl::OkStatus());
  EXPECT_FALSE(opened->is_locked());
}

TEST_P(VolumeTaskContract, ARepositoryMayNeedANeighbor) {
  const Variables second = {{"RESTIC_REPOSITORY", Path("second")},
                            {"VOLUME_NEEDS_NEIGHBOR", "1"}};
  EXPECT_FALSE(Do("init", {}, second).ok());
  ASSERT_EQ(Outcome(Do("init")), kDone);
  EXPECT_EQ(Outcome(Do("init", {}, second)), kDone);
}

TEST_P(VolumeTaskContract, ABackupCountsFromItsSealUntilItIsForgotten) {
  Fill("data", kRows);
  Fill("logs", kLaterRows);
  ASSERT_EQ(Outcome(Do("init")), kDone);
  ASSERT_EQ(Outcome(Do("upload", {"data", "logs"})), kDone);
  EXPECT_TRUE(absl::IsNotFound(Latest(Do("list")).status()));
  const Variables made = {
      {"VOLUME_SNAPSHOTS", Seal({"data", "logs"}, "complete")}};
  Fill("data", {});
  Fill("logs", {});
  ASSERT_EQ(Outcome(Do("download", {"data", "logs"}, made)), kDone);
  EXPECT_EQ(FilesOf("data"), kRows);
  EXPECT_EQ(FilesOf("logs"), kLaterRows);
  ASSERT_EQ(Outcome(Do("forget", {}, made)), kDone);
  EXPECT_TRUE(absl::IsNotFound(Latest(Do("list")).status()));
  Fill("other", {});
  EXPECT_FALSE(Do("download", {"other"}, made).ok());
  EXPECT_EQ(FilesOf("other"), Files());
}

TEST_P(VolumeTaskContract, ASnapshotHasTheFilesOfItsPause) {
  if (!why_no_snapshots.empty()) GTEST_SKIP() << why_no_snapshots;
  const Variables copy = {{"VOLUME_COPIES", Path("copies/data") + "\n"}};
  Fill("data", kRows);
  ASSERT_EQ(Do("copy_ahead", {"data"}, copy).status(), absl::OkStatus());
  Fill("data", kLaterRows);
  ASSERT_EQ(Outcome(Do("snapshot", {"data"}, copy)), kDone);
  Fill("data", {{"rows", "after the pause"}});
  ASSERT_EQ(Outcome(Do("init")), kDone);
  ASSERT_EQ(Outcome(Do("upload_snapshot", {"data"}, copy)), kDone);
  const Variables made = {{"VOLUME_SNAPSHOTS", Seal({"data"}, "complete")}};
  Fill("trial", {});
  ASSERT_EQ(Outcome(Do("download", {"trial"}, made)), kDone);
  EXPECT_EQ(FilesOf("trial"), kLaterRows);

  // A restarted agent deletes the local copy.
  ASSERT_TRUE(environment().disk().RemoveTree(Path("copies")).ok());
  EXPECT_FALSE(Do("upload_snapshot", {"data"}, copy).ok());
}

TEST_P(VolumeTaskContract, ALiveUploadSaysThatNothingHasChanged) {
  Fill("data", kRows);
  ASSERT_EQ(Outcome(Do("init")), kDone);
  const std::string output = Do("upload_live", {"data"}).value_or("");
  EXPECT_TRUE(absl::StrContains(output, "files unchanged\n")) << output;
  EXPECT_TRUE(absl::StrContains(output, "bytes ")) << output;
}

TEST_P(VolumeTaskContract, ACloneHasAllFilesOfItsSource) {
  Fill("kept", kRows);
  Fill("data", {});
  ASSERT_EQ(Outcome(Do("clone", {"data"}, {{"VOLUME_COPIES", Path("kept")}})),
            kDone);
  EXPECT_EQ(FilesOf("data"), kRows);
  EXPECT_FALSE(
      Do("clone", {"missing"}, {{"VOLUME_COPIES", Path("kept")}}).ok());
}

TEST_P(VolumeTaskContract, AMoveEndsWithEqualFilesAndNeedsItsKey) {
  const std::string address = environment()
                                  .network()
                                  .Listen({world().ip(0), 0}, [](auto) {})
                                  .value()
                                  ->local()
                                  .ToString();
  const auto with_key = [&](char key) {
    return Variables{{"VOLUME_SOURCE", address},
                     {"VOLUME_KEY", std::string(64, key)}};
  };
  Fill("source", kRows);
  Fill("target", {});
  const std::string server = Start("serve", {"source"}, with_key('a'));

  EXPECT_EQ(Outcome(Do("copy", {"target"}, with_key('a'))), kDone);
  EXPECT_EQ(FilesOf("target"), kRows);
  // The server leaves its port free at every other address.
  EXPECT_TRUE(world()
                  .environment(1)
                  .network()
                  .Listen({world().ip(1), io::ParseEndpoint(address)->port},
                          [](auto) {})
                  .ok());
  Fill("source", kLaterRows);
  EXPECT_FALSE(Do("finish", {"target"}, with_key('b')).ok());
  EXPECT_EQ(FilesOf("target"), kRows);
  EXPECT_EQ(Outcome(Do("finish", {"target"}, with_key('a'))), kDone);
  EXPECT_EQ(FilesOf("target"), kLaterRows);
  EXPECT_EQ(FilesOf("source"), kLaterRows);
  environment().containers().Destroy(server);
  EXPECT_FALSE(Finish(server).ok());
}

}  // namespace quorate::marathon
