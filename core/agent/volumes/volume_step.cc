#include "core/agent/volumes/volume_step.h"

#include <glog/logging.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/agent/launch_steps/launches.h"
#include "core/agent/volumes/volume_plan.h"
#include "core/agent/volumes/written_files.h"
#include "core/protocol/launch_spec/annotate.h"
#include "core/protocol/launch_spec/docker_parameters.h"
#include "core/protocol/launch_spec/unfit_host.h"
#include "core/protocol/volumes/archive.h"
#include "core/protocol/volumes/name.h"
#include "io/guarded_path.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

using Source = VolumePlan::Source;
using VolumeKind = io::Volumes::Kind;

// The container that volumes are made for.
struct Owner {
  std::string user;
  io::SandboxPath sandbox;
  io::SandboxPath parent_sandbox;
  std::string secrets_dir;
  bool has_image = false;
  // A source in a sandbox may lie in one of these persistent volumes.
  std::string work_dir;
  std::vector<mesos::v1::Resource> resources;
  std::vector<mesos::v1::Resource> parent_resources;
  std::string files_dir;
  decltype(Launch::archives) archives;
  FileWriter writer;
};

// Blocks.
class MountMaker {
 public:
  MountMaker(io::Disk& disk, io::Volumes& volumes, const Owner& owner)
      : disk_(disk), volumes_(volumes), owner_(owner) {}

  absl::StatusOr<io::Mount> Make(const VolumePlan& plan) {
    ASSIGN_OR_RETURN(const std::string source, MakeSource(plan));
    ASSIGN_OR_RETURN(const std::string real,
                     disk_.RealPath(io::Unguard(source)));
    ASSIGN_OR_RETURN(const io::FileInfo info, disk_.Stat(real));
    const bool directory = info.type == io::FileInfo::Type::kDirectory;
    ASSIGN_OR_RETURN(const std::string target,
                     MakeTarget(plan.target, directory ? VolumeKind::kDirectory
                                                       : VolumeKind::kFile));
    return io::Mount{source, target, plan.read_only};
  }

 private:
  absl::StatusOr<std::string> MakeSource(const VolumePlan& plan) {
    switch (plan.kind) {
      case Source::kHost:
        return plan.source;
      case Source::kHostOrCreate:
        if (!absl::IsNotFound(disk_.Stat(plan.source).status()))
          return plan.source;
        return Result(disk_.MakeDirectories(plan.source), plan.source);
      case Source::kSandbox:
        return MakeSourceIn(owner_.sandbox, owner_.resources, plan.source);
      case Source::kParentSandbox:
        return MakeSourceIn(owner_.parent_sandbox, owner_.parent_resources,
                            plan.source);
      case Source::kNamed:
        return PrepareNamed(plan);
      case Source::kFiles:
        return Unpack(plan);
      case Source::kSecret:
        break;
    }
    const std::string name = absl::StrCat(secrets_++);
    const std::string path = absl::StrCat(owner_.secrets_dir, "/", name);
    RETURN_IF_ERROR(
        volumes_.WriteSecret(owner_.secrets_dir, name, plan.source));
    return Result(SetAccess(path, plan, {}), path);
  }

  absl::StatusOr<std::string> Unpack(const VolumePlan& plan) {
    using Type = volumes::FileEntry::Type;
    const auto text = owner_.archives.find(plan.source);
    if (text == owner_.archives.end())
      return absl::FailedPreconditionError("its files were not downloaded");
    ASSIGN_OR_RETURN(const auto archive, volumes::DecodeArchive(*text->second));
    if (const auto top = archive.find("");
        top != archive.end() && top->second.type == Type::kFile &&
        !plan.read_only && !owner_.writer.replica.empty())
      return ProvideWritable(plan, top->second);
    RETURN_IF_ERROR(disk_.MakeDirectories(owner_.files_dir));
    RETURN_IF_ERROR(volumes_.Protect(owner_.files_dir, ""));
    const std::string root = absl::StrCat(owner_.files_dir, "/", archives_++);
    for (const auto& [name, entry] : archive) {
      const std::string path =
          name.empty() ? root : absl::StrCat(root, "/", name);
      if (entry.type == Type::kLink) {
        RETURN_IF_ERROR(disk_.Symlink(entry.data, path));
        continue;
      }
      RETURN_IF_ERROR(entry.type == Type::kFile
                          ? WriteFile(disk_, path, entry.data)
                          : disk_.MakeDirectories(path));
      RETURN_IF_ERROR(SetAccess(path, plan, entry));
    }
    return root;
  }

  absl::StatusOr<std::string> ProvideWritable(const VolumePlan& plan,
                                              const volumes::FileEntry& entry) {
    const auto make_directory = [&](const std::string& path) {
      RETURN_IF_ERROR(disk_.MakeDirectories(path));
      return volumes_.Protect(path, "");
    };
    const auto set_access = [&](const std::string& path) {
      return SetAccess(path, plan, entry);
    };
    return ProvideWritableFile(disk_, owner_.writer,
                               {plan, entry.data, make_directory, set_access});
  }

  absl::Status SetAccess(const std::string& path, const VolumePlan& plan,
                         const volumes::FileEntry& entry) {
    if (!plan.access) return absl::OkStatus();
    const bool is_file = entry.type == volumes::FileEntry::Type::kFile;
    return volumes_.SetAccess(
        path, is_file ? plan.access->mode.value_or(entry.mode) : entry.mode,
        plan.access->uid, plan.access->gid);
  }

  // The directory is not created here, which would hide that data is missing.
  // With an image, the runtime step chooses its owner.
  absl::StatusOr<std::string> PrepareNamed(const VolumePlan& plan) {
    const std::string path =
        volumes::DataDirectory(owner_.work_dir, plan.source);
    ASSIGN_OR_RETURN(const auto files, disk_.List(path));
    if (!plan.subpath.empty()) {
      RETURN_IF_ERROR(volumes_.Protect(path, ""));
      const std::string part = io::Guard({path, plan.subpath});
      if (!absl::IsNotFound(disk_.Stat(io::Unguard(part)).status()))
        return part;
      return absl::NotFoundError(absl::StrCat(
          "the volume lacks the subpath '", plan.subpath,
          "'; create that first, through a mount of the whole volume"));
    }
    const bool takes = plan.initialize && files.empty() && !plan.read_only &&
                       !owner_.has_image;
    // On the host, a guarded source is mounted with nodev and nosuid.
    return Result(volumes_.Protect(path, takes ? owner_.user : ""),
                  owner_.has_image ? path : io::Guard({path, ""}));
  }

  absl::StatusOr<std::string> MakeSourceIn(
      const io::SandboxPath& sandbox,
      const std::vector<mesos::v1::Resource>& resources,
      const std::string& path) {
    const std::optional<io::SandboxPath> kept =
        FindInPersistentVolume(owner_.work_dir, resources, path);
    absl::StatusOr<std::string> source =
        InSandbox(kept.value_or(sandbox.Child(path)), VolumeKind::kDirectory);
    if (!source.ok() || !kept) return source;
    return Result(SyncParents(*kept), *source);
  }

  // A task cannot sync the name of the directory that it has mounted, so a loss
  // of power would otherwise take that directory with all of its synced files.
  absl::Status SyncParents(const io::SandboxPath& path) {
    io::SandboxPath parent{path.root};
    for (const absl::string_view name :
         absl::StrSplit(path.relative, '/', absl::SkipEmpty())) {
      RETURN_IF_ERROR(disk_.SyncDirectory(parent.ToString()));
      parent = parent.Child(std::string(name));
    }
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> MakeTarget(const std::string& target,
                                         VolumeKind kind) {
    if (!absl::StartsWith(target, "/")) {
      return InSandbox(owner_.sandbox.Child(target), kind);
    }
    if (owner_.has_image) return target;  // The runtime creates it.
    return Result(launch_spec::Annotate(
                      "without an image, an absolute container_path must "
                      "exist on the agent",
                      disk_.Stat(target).status()),
                  target);
  }

  absl::StatusOr<std::string> InSandbox(const io::SandboxPath& path,
                                        VolumeKind kind) {
    return Result(volumes_.MakeInSandbox(path, kind, owner_.user),
                  io::Guard(path));
  }

  static absl::StatusOr<std::string> Result(const absl::Status& status,
                                            const std::string& path) {
    if (!status.ok()) return status;
    return path;
  }

  io::Disk& disk_;
  io::Volumes& volumes_;
  const Owner& owner_;
  int secrets_ = 0;
  int archives_ = 0;
};

// Without its mount, a shared path is an empty directory of this host alone.
absl::Status CheckMountPoints(io::Disk& disk,
                              const std::vector<std::string>& paths) {
  constexpr size_t kChunkBytes = 64 << 10;
  ASSIGN_OR_RETURN(const auto file,
                   disk.Open("/proc/self/mountinfo", io::Disk::Mode::kRead));
  std::string text;
  std::string chunk;
  do {
    RETURN_IF_ERROR(file->ReadAt(text.size(), kChunkBytes, &chunk));
    text += chunk;
  } while (!chunk.empty());
  std::set<std::string> mounted;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<absl::string_view> fields = absl::StrSplit(line, ' ');
    std::string target;
    if (fields.size() > 4 && absl::CUnescape(fields[4], &target))
      mounted.insert(target);
  }
  for (const std::string& path : paths) {
    // Listing the path makes an automounter try, and shows whether it can.
    const auto real = disk.RealPath(path);
    if (real.ok() && mounted.contains(*real) && disk.List(*real).ok()) continue;
    return launch_spec::UnfitHostError(
        absl::StrCat("the shared path ", path, " is not mounted; mount it"));
  }
  return absl::OkStatus();
}

std::set<std::string> NamesIn(
    const std::map<std::string, std::vector<std::string>>& by_container) {
  std::set<std::string> all;
  for (const auto& [id, names] : by_container)
    all.insert(names.begin(), names.end());
  return all;
}

}  // namespace

VolumeStep::VolumeStep(io::Environment& environment,
                       const std::string& runtime_dir,
                       std::unique_ptr<io::Volumes> volumes,
                       std::string work_dir)
    : clock_(environment.clock()),
      secrets_dir_(runtime_dir + "/secret-volumes"),
      files_dir_((work_dir.empty() ? runtime_dir : work_dir) +
                 "/provisioner/files"),
      written_dir_((work_dir.empty() ? runtime_dir : work_dir) +
                   kWrittenDirectory),
      work_dir_(std::move(work_dir)),
      volumes_(std::move(volumes)),
      queue_(environment, "volumes"),
      shared_paths_queue_(environment, "shared paths") {}

absl::Status VolumeStep::Check(const ContainerConfig& config) const {
  return PlanVolumes(config).status();
}

void VolumeStep::Prepare(Launch& launch, Done done) {
  constexpr io::Duration kWaitLimit = std::chrono::seconds(30);
  const auto parameters =
      launch_spec::ParseDockerParameters(launch.config.container);
  if (!parameters.ok() || parameters->mount_points.empty())
    return MakeMounts(launch, std::move(done));
  const std::vector<std::string>& paths = parameters->mount_points;
  const auto finish = [this, &launch, id = launch.config.id,
                       done = std::move(done)](const absl::Status& status) {
    const auto deadline = deadlines_.extract(id);  // It may own this callback.
    if (deadline) status.ok() ? MakeMounts(launch, done) : done(status);
  };
  deadlines_[launch.config.id] = clock_.RunAfter(kWaitLimit, [finish, paths] {
    finish(launch_spec::UnfitHostError(
        absl::StrCat("the storage at ", absl::StrJoin(paths, " or "),
                     " does not answer; check its server")));
  });
  shared_paths_queue_.Run(
      [paths](io::Disk& disk) { return CheckMountPoints(disk, paths); },
      finish);
}

void VolumeStep::MakeMounts(Launch& launch, Done done) {
  using Mounts = absl::StatusOr<std::vector<io::Mount>>;
  auto plans = PlanVolumes(launch.config);
  if (!plans.ok() || plans->empty()) return done(plans.status());
  const Launch& parent = launch.parent ? *launch.parent : launch;
  Owner owner{.user = launch.config.user,
              .sandbox = SandboxOf(launch),
              .parent_sandbox = SandboxOf(parent),
              .secrets_dir = absl::StrCat(secrets_dir_, "/", launch.config.id),
              .has_image = HasImage(launch.config.container),
              .work_dir = work_dir_,
              .resources = launch.config.resources,
              .parent_resources = parent.config.resources,
              .files_dir = absl::StrCat(files_dir_, "/", launch.config.id),
              .archives = std::exchange(launch.archives, {}),
              .writer = FileWriter::Of(launch.config, written_dir_)};
  if (!owner.writer.replica.empty()) {
    owner.writer.in_use = NamesIn(written_);
    written_[launch.config.id] = WrittenDirectoriesOf(launch.config);
  }
  queue_.Run(
      [this, owner, plans = *std::move(plans)](io::Disk& disk) -> Mounts {
        MountMaker maker(disk, *volumes_, owner);
        std::vector<io::Mount> mounts;
        for (const VolumePlan& plan : plans) {
          absl::StatusOr<io::Mount> mount = maker.Make(plan);
          if (!mount.ok()) {
            return launch_spec::Annotate(
                absl::StrCat("Cannot mount volume '", plan.target, "'"),
                mount.status());
          }
          mounts.push_back(*std::move(mount));
        }
        return mounts;
      },
      [&launch, done = std::move(done)](const Mounts& mounts) {
        if (!mounts.ok()) return done(mounts.status());
        launch.isolation.mounts.insert(launch.isolation.mounts.end(),
                                       mounts->begin(), mounts->end());
        done(absl::OkStatus());
      });
}

void VolumeStep::SweepWritten() {
  queue_.Run(
      [this, in_use = NamesIn(written_),
       now = clock_.WallNow()](io::Disk& disk) {
        return SweepWrittenFiles(disk, written_dir_, in_use, now);
      },
      [](const absl::Status& status) {
        LOG_IF(WARNING, !status.ok())
            << "cannot remove the uploads of ended services: " << status;
      });
}

void VolumeStep::Cleanup(const Launch& launch, Done done) {
  const bool is_service = written_.erase(launch.config.id) > 0;
  std::set<std::string> paths;
  for (const mesos::v1::Volume& volume : launch.config.container.volumes()) {
    if (volume.source().has_secret()) {
      paths.insert(absl::StrCat(secrets_dir_, "/", launch.config.id));
    } else if (volume.source().docker_volume().driver() ==
               volumes::kFilesDriver) {
      paths.insert(absl::StrCat(files_dir_, "/", launch.config.id));
    }
  }
  if (paths.empty()) return done(absl::OkStatus());
  if (is_service) SweepWritten();
  queue_.Run(
      [paths](io::Disk& disk) {
        absl::Status status;
        for (const std::string& path : paths)
          status.Update(RemoveIfPresent(disk, path));
        return status;
      },
      std::move(done));
}

void VolumeStep::Recover(const std::vector<Launch*>& live, Done done) {
  for (const Launch* launch : live) {
    if (auto names = WrittenDirectoriesOf(launch->config); !names.empty())
      written_[launch->config.id] = std::move(names);
  }
  SweepWritten();
  queue_.Run(
      [this, live = IdsOf(live)](io::Disk& disk) {
        absl::Status status = RemoveAllBut(live, disk, secrets_dir_);
        status.Update(RemoveAllBut(live, disk, files_dir_));
        return status;
      },
      std::move(done));
}

}  // namespace quorate::agent
