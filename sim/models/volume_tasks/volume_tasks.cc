#include "sim/models/volume_tasks/volume_tasks.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "io/status_macros.h"
#include "sim/world/containers.h"
#include "sim/world/network.h"
#include "sim/world/script.h"

namespace quorate::sim {
namespace {

constexpr size_t kActionArgument = 4;
constexpr io::Duration kCopyPhase = std::chrono::seconds(2);
constexpr io::Duration kBackupPhase = std::chrono::milliseconds(600);

// rsync gives up after this long without data.
constexpr io::Duration kCopyTimeout = std::chrono::seconds(300);

// The contents of a directory, by name.
struct Entry;
using Files = std::map<std::string, Entry>;
struct Entry {
  bool operator==(const Entry&) const = default;

  io::FileInfo::Type type = io::FileInfo::Type::kFile;
  std::string content;  // For a link, its target.
  Files children;
};

struct ResticRepository {
  struct Snapshot {
    std::string host;
    std::string tags;
    Files files;
  };
  struct Lock {
    std::string host;
    io::Instant since;
  };
  std::map<std::string, Snapshot> snapshots;
  std::map<std::string, Lock> locks;  // By container.
  std::vector<std::string> foreign;   // The snapshots of the OtherCluster.
  std::string last_backup;            // The id of the last complete one.
  int uploads = 0;
  std::string password;
};

class VolumeProgram;
struct Outside {
  std::map<std::string, const VolumeProgram*> servers;  // By key.
  std::map<std::string, ResticRepository> repositories;
  BackupObserver observer;
  std::function<TaskFate()> fate;
};

Files FilesIn(const FileSystem::Node& directory) {
  Files files;
  for (const auto& [name, node] : directory.children)
    files[name] = {node->type, node->content + node->target, FilesIn(*node)};
  return files;
}

bool HasAnyFile(const Files& files) {
  return std::ranges::any_of(files, [](const auto& each) {
    return each.second.type != io::FileInfo::Type::kDirectory ||
           HasAnyFile(each.second.children);
  });
}

absl::StatusOr<Files> ReadFiles(Host& host, const std::string& path) {
  const auto directory = host.files().Find(path, true);
  RETURN_IF_ERROR(directory.status());
  return FilesIn(**directory);
}

absl::Status Mirror(const Files& files, FileSystem& disk,
                    FileSystem::Node& directory) {
  while (!directory.children.empty())
    disk.Link(directory, directory.children.begin()->first, nullptr);
  for (const auto& [name, entry] : files) {
    const auto copy = std::make_shared<FileSystem::Node>();
    copy->type = entry.type;
    disk.Link(directory, name, copy);
    if (entry.type == io::FileInfo::Type::kDirectory) {
      RETURN_IF_ERROR(Mirror(entry.children, disk, *copy));
    } else if (entry.type == io::FileInfo::Type::kSymlink) {
      copy->target = entry.content;
    } else {
      RETURN_IF_ERROR(disk.Write(*copy, 0, entry.content));
      RETURN_IF_ERROR(disk.Sync(*copy));
    }
  }
  return disk.SyncDirectory(directory);
}

// Replaces the contents of the directory `path`.
absl::Status WriteFiles(const absl::StatusOr<Files>& files, Host& host,
                        const std::string& path) {
  const auto target = host.files().Find(path, true);
  RETURN_IF_ERROR(files.status());
  RETURN_IF_ERROR(target.status());
  return Mirror(*files, host.files(), **target);
}

class VolumeProgram final : public Program {
 public:
  VolumeProgram(Host& host, io::Environment& environment,
                io::ContainerSpec spec, std::shared_ptr<Outside> outside)
      : host_(host),
        environment_(environment),
        spec_(std::move(spec)),
        action_(spec_.arguments.at(kActionArgument)),
        key_(Variable("KEY")),
        outside_(std::move(outside)) {
    if (action_ == "serve") {
      outside_->servers[key_] = this;
      return;
    }
    for (size_t i = 0; action_ == "upload_live" && i < volumes(); ++i)
      first_seen_.push_back(ReadFiles(host_, Directory(i)));
    if (action_ == "open") Report(/*completes=*/false);
    Plan();
    if (fate_ == TaskFate::kFails) phases_.resize(phases_.size() / 2);
    if (fate_ == TaskFate::kFails || fate_ == TaskFate::kLosesAnswer)
      phases_.emplace_back(
          [] { return absl::UnavailableError("connection reset by peer"); });
    Continue();
  }
  ~VolumeProgram() override {
    if (action_ == "serve") outside_->servers.erase(key_);
  }

 private:
  using V = VolumeProgram;

  void Plan() {
    if (!key_.empty()) return Once(&V::Pull);
    if (action_ == "import") return ForEachVolume(&V::Import);
    if (action_ == "clone") return ForEachVolume(&V::Clone);
    if (action_ == "copy_ahead") return ForEachVolume(&V::CopyAhead);
    if (action_ == "snapshot") {
      Once(&V::SetFrozen<true>);
      ForEachVolume(&V::CopyLocally);
      return Once(&V::SetFrozen<false>);
    }
    Once(&V::Open);
    if (action_ == "init" || action_ == "unlock") return;
    if (action_ == "open" || action_ == "list") return Once(&V::List);
    if (action_ == "download") return ForEachVolume(&V::Download);
    Once(&V::Lock);
    if (action_ == "forget") {
      Once(&V::Forget);
    } else {
      ForEachVolume(action_ == "seal" ? &V::Tag : &V::Upload);
    }
    Once(&V::List);
  }
  void Once(absl::Status (V::*phase)()) {
    phases_.emplace_back(std::bind_front(phase, this));
  }
  void ForEachVolume(absl::Status (V::*phase)(size_t)) {
    for (size_t i = 0; i < volumes(); ++i)
      phases_.emplace_back(std::bind_front(phase, this, i));
  }
  void Continue() {
    timer_ = environment_.clock().RunAfter(
        (key_.empty() ? kBackupPhase : kCopyPhase) *
            (fate_ == TaskFate::kIsSlow ? 20 : 1),
        [this] { RunPhase(); });
  }
  void RunPhase() {
    if (phases_.empty() || !status_.ok()) {
      return environment_.Exit(status_.ok() ? io::kExitOk : io::kExitFailure,
                               "copied");
    }
    status_ = phases_.front()();
    phases_.pop_front();
    if (!status_.ok()) Say("error ", status_.ToString());
    Continue();
  }

  absl::Status Pull() {
    const auto server = outside_->servers.find(key_);
    if (server == outside_->servers.end() || !server->second->host_.up())
      return absl::UnavailableError("cannot read from the source");
    const std::string& source = server->second->host_.ip();
    if (!host_.network().Reaches(host_.ip(), source) ||
        !host_.network().Reaches(source, host_.ip())) {
      stalled_ += kCopyPhase;
      if (stalled_ > kCopyTimeout)
        return absl::UnavailableError("the source sends nothing");
      Once(&V::Pull);
      return absl::OkStatus();
    }
    for (size_t i = 0; i < volumes(); ++i) {
      RETURN_IF_ERROR(WriteFiles(
          ReadFiles(server->second->host_, server->second->Directory(i)), host_,
          Directory(i)));
    }
    return absl::OkStatus();
  }
  absl::Status Import(size_t i) {
    return WriteFiles(Files{{"imported", {.content = "data"}}}, host_,
                      Directory(i));
  }

  absl::Status Clone(size_t i) {
    return WriteFiles(ReadFiles(host_, Words("COPIES").at(i)), host_,
                      Directory(i));
  }

  absl::Status CopyAhead(size_t i) {
    RETURN_IF_ERROR(environment_.disk().MakeDirectories(LocalCopy(i)));
    return CopyLocally(i);
  }
  absl::Status CopyLocally(size_t i) {
    return WriteFiles(ReadFiles(host_, Directory(i)), host_, LocalCopy(i));
  }
  template <bool kFrozen>
  absl::Status SetFrozen() {
    if (kFrozen)
      Say("began ", environment_.clock().WallNow().time_since_epoch() /
                        std::chrono::microseconds(1));
    for (const std::string& id : Words("FREEZERS")) {
      // A user may end at any time.
      if (!kFrozen && !host_.containers().IsFrozen(id) &&
          std::ranges::count(host_.containers().Running(), id,
                             &io::ContainerInfo::id) > 0)
        return absl::AbortedError("the pause was ended early");
      host_.containers().SetFrozen(id, kFrozen);
    }
    return absl::OkStatus();
  }

  absl::Status Open() {
    std::string location = spec_.environment["RESTIC_REPOSITORY"];
    if (location.starts_with(kUnsharedDirectory))
      location.insert(0, host_.ip());
    if (outside_->repositories.contains(location) == (action_ == "init"))
      return ResticFails(action_ == "init" ? "1 it already exists"
                                           : "10 it is missing");
    const std::string parent = location.substr(0, location.rfind('/') + 1);
    if (!Variable("NEEDS_NEIGHBOR").empty() &&
        std::ranges::none_of(outside_->repositories, [&](const auto& each) {
          return each.first.starts_with(parent);
        }))
      return absl::NotFoundError("the directory has no other repository");
    repository_ = &outside_->repositories[location];
    const std::string password =
        Variable("PASSWORD") + spec_.environment["RESTIC_PASSWORD_FILE"];
    if (action_ == "init") repository_->password = password;
    if (password != repository_->password)
      return ResticFails("12 wrong password");
    if (action_ == "unlock") repository_->locks.clear();
    return absl::OkStatus();
  }
  absl::Status Lock() {
    if (!repository_->locks.empty()) return ResticFails("11 it is locked");
    repository_->locks[spec_.id] = {Variable("HOST"), host_.world().now()};
    return absl::OkStatus();
  }
  absl::Status List() {
    repository_->locks.erase(spec_.id);
    Say("listing");
    for (const auto& [id, each] : repository_->snapshots)
      Say("snapshot ", id, " ", each.host, " ", each.tags);
    for (const auto& [id, lock] : repository_->locks) {
      Say("lock ", (host_.world().now() - lock.since) / std::chrono::seconds(1),
          " ", lock.host);
    }
    Say("listed");
    if (action_ == "upload_live" && IsUnchanged()) Say("files unchanged");
    if (action_.starts_with("upload") && !has_uploaded_files_)
      Say("contents none");
    Say("bytes 1");
    return absl::OkStatus();
  }
  bool IsUnchanged() {
    for (size_t i = 0; i < volumes(); ++i) {
      if (ReadFiles(host_, Directory(i)) != first_seen_[i]) return false;
    }
    return true;
  }
  absl::Status Upload(size_t i) {
    const auto files = ReadFiles(
        host_, action_ == "upload_snapshot" ? LocalCopy(i) : Directory(i));
    RETURN_IF_ERROR(files.status());
    has_uploaded_files_ |= HasAnyFile(*files);
    repository_->snapshots[absl::StrCat(++repository_->uploads)] = {
        action_ == "upload_live" ? "live" : action_, TagsOf(i), *files};
    return absl::OkStatus();
  }
  absl::Status Tag(size_t i) {
    for (auto& [id, each] : repository_->snapshots) {
      if (each.tags.starts_with(TagsOf(i)) && each.host != "warm_up")
        absl::StrAppend(&each.tags, ",", Variable("TAGS"));
    }
    if (i + 1 < volumes()) return absl::OkStatus();
    repository_->last_backup = Variable("BACKUP");
    Report(/*completes=*/true);
    return absl::OkStatus();
  }
  absl::Status Forget() {
    for (const std::string& id : Words("SNAPSHOTS"))
      repository_->snapshots.erase(id);
    return absl::OkStatus();
  }
  absl::Status Download(size_t i) {
    const auto found = repository_->snapshots.find(Words("SNAPSHOTS").at(i));
    if (found == repository_->snapshots.end())
      return ResticFails("1 no such snapshot");
    return WriteFiles(found->second.files, host_, Directory(i));
  }

  void Report(bool completes) {
    if (!outside_->observer) return;
    outside_->observer(
        {Variable("SERIES"),
         absl::StrReplaceAll(spec_.arguments.at(kActionArgument + 1),
                             {{"%2F", "/"}}),
         Variable("BACKUP"), completes,
         absl::StrContains(Variable("TAGS"), "doubtful"), volumes()});
  }

  size_t volumes() const {
    return (spec_.arguments.size() - kActionArgument) / 2;
  }
  const std::string& Directory(size_t i) const {
    return spec_.arguments.at(kActionArgument + 2 * i + 2);
  }
  std::string LocalCopy(size_t i) { return Words("COPIES").at(i) + "/data"; }
  std::string TagsOf(size_t i) {
    return absl::StrCat(
        "series=", Variable("SERIES"), ",backup=", Variable("BACKUP"),
        ",cluster=", Variable("CLUSTER"),
        ",volume=", spec_.arguments.at(kActionArgument + 2 * i + 1),
        ",volumes=", volumes());
  }
  std::string Variable(const std::string& name) {
    return spec_.environment["VOLUME_" + name];
  }
  std::vector<std::string> Words(const std::string& name) {
    return absl::StrSplit(Variable(name), absl::ByAnyChar(" \n"),
                          absl::SkipEmpty());
  }
  template <typename... Parts>
  void Say(const Parts&... parts) {
    AppendToFile(host_.files(), spec_.stdout_path,
                 absl::StrCat(parts..., "\n"));
  }
  absl::Status ResticFails(const char* status_and_text) {
    Say("restic ", status_and_text);
    return absl::AbortedError("restic failed");
  }

  Host& host_;
  io::Environment& environment_;
  io::ContainerSpec spec_;
  const std::string action_;
  const std::string key_;
  const std::shared_ptr<Outside> outside_;
  const TaskFate fate_ = outside_->fate();
  ResticRepository* repository_ = nullptr;
  std::deque<std::function<absl::Status()>> phases_;
  absl::Status status_;
  std::vector<absl::StatusOr<Files>> first_seen_;  // For a live upload.
  bool has_uploaded_files_ = false;
  io::Duration stalled_{};
  io::Timer timer_;
};

// The tag `mark` tells the new backup from those of the cluster. If it is
// "copy", only the volume `series` gets one.
void AddForeignBackup(ResticRepository& repository, const std::string& mark,
                      const std::string& series = "") {
  const std::string& last = repository.last_backup;
  const std::string id = absl::StrCat(last.substr(0, last.find('-')), "-other",
                                      repository.uploads);
  for (const auto& [number, each] : std::map(repository.snapshots)) {
    std::map<std::string, std::string> tags;
    for (const absl::string_view tag : absl::StrSplit(each.tags, ',')) {
      const std::pair<std::string, std::string> parts =
          absl::StrSplit(tag, '=');
      tags[parts.first] = parts.second;
    }
    if (tags["backup"] != last || !tags.contains("complete")) continue;
    if (mark == "copy" && tags["series"] != series) return;
    tags["backup"] = id;
    if (mark == "origin") tags.erase("cluster");
    tags[mark] = "other";
    const std::string added = absl::StrCat(++repository.uploads);
    // The backups of a copy expire some time after its end.
    if (mark != "copy") repository.foreign.push_back(added);
    repository.snapshots[added] = {
        each.host, absl::StrJoin(tags, ",", absl::PairFormatter("="))};
  }
}

bool HasForeignBackups(const Outside& outside) {
  for (const auto& [location, each] : outside.repositories) {
    for (const std::string& id : each.foreign) {
      if (!each.snapshots.contains(id)) return false;
    }
  }
  return true;
}

}  // namespace

void AddVolumeTasks(const std::vector<Host*>& hosts) {
  AddVolumeTasks(hosts, nullptr);
}

void AddVolumeTasks(const std::vector<Host*>& hosts, BackupObserver observer) {
  AddVolumeTasks(hosts, std::move(observer), [] { return TaskFate::kRuns; });
}

OtherCluster AddVolumeTasks(const std::vector<Host*>& hosts,
                            BackupObserver observer,
                            std::function<TaskFate()> fate) {
  const auto outside = std::make_shared<Outside>();
  outside->observer = std::move(observer);
  outside->fate = std::move(fate);
  for (Host* host : hosts) {
    host->containers().Register(
        "bash", [=](const io::ContainerSpec& spec) -> ProgramFactory {
          return [=](io::Environment& environment) {
            return std::make_unique<VolumeProgram>(*host, environment, spec,
                                                   outside);
          };
        });
  }
  return {[=](bool names_cluster) {
            for (auto& [location, each] : outside->repositories)
              AddForeignBackup(each, names_cluster ? "cluster" : "origin");
          },
          [=] { return HasForeignBackups(*outside); },
          [=](const std::string& volume) {
            for (auto& [location, each] : outside->repositories)
              AddForeignBackup(each, "copy", volume);
          }};
}

}  // namespace quorate::sim
