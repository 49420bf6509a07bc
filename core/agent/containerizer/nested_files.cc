#include "core/agent/containerizer/nested_files.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/agent/containerizer/nested_record.pb.h"
#include "core/protocol/api/media.h"
#include "core/protocol/work_dir/persistent_volumes.h"
#include "io/status_macros.h"

namespace quorate::agent {
namespace {

// No container id contains this character.
constexpr char kTemporary[] = "~";

absl::StatusOr<ContainerConfig> Read(io::Disk& disk, const std::string& path) {
  ASSIGN_OR_RETURN(const auto bytes, disk.ReadFile(path));
  NestedRecord record;
  if (!record.ParsePartialFromString(bytes) || !record.IsInitialized()) {
    return absl::DataLossError(absl::StrCat(path, " is damaged"));
  }
  ContainerConfig config;
  config.kind = ContainerConfig::Kind::kNested;
  config.sandbox = record.sandbox();
  config.user = record.user();
  config.command = record.command();
  config.container = record.container();
  config.environment = {record.environment().begin(),
                        record.environment().end()};
  config.resources = {record.resources().begin(), record.resources().end()};
  AppendVolumes(config.resources, &config.volumes);
  config.limits = {record.limits().begin(), record.limits().end()};
  return config;
}

absl::Status MakeBelow(io::Disk& disk, std::string path,
                       absl::string_view relative) {
  for (absl::string_view name :
       absl::StrSplit(relative, '/', absl::SkipEmpty())) {
    absl::StrAppend(&path, "/", name);
    const auto info = disk.Stat(path);
    if (absl::IsNotFound(info.status())) {
      RETURN_IF_ERROR(disk.MakeDirectories(path));
    } else if (!info.ok()) {
      return info.status();
    } else if (info->type != io::FileInfo::Type::kDirectory) {
      return absl::FailedPreconditionError(
          absl::StrCat(path, " is not a directory"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

NestedFiles::NestedFiles(io::Environment& environment, std::string directory)
    : disk_(environment.disk()),
      directory_(std::move(directory)),
      work_queue_(environment.NewWorkQueue("containers")) {}

void NestedFiles::Run(std::function<absl::Status()> work, Done done) {
  auto status = std::make_shared<absl::Status>();
  work_queue_->Run([status, work = std::move(work)] { *status = work(); },
                   [status, done = std::move(done)] { done(*status); });
}

void NestedFiles::MakeSandbox(const std::string& parent_sandbox,
                              const std::string& sandbox, Done done) {
  Run(
      [this, parent_sandbox, sandbox] {
        absl::string_view relative = sandbox;
        if (!absl::ConsumePrefix(&relative, parent_sandbox + "/")) {
          return disk_.MakeDirectories(sandbox);
        }
        return MakeBelow(disk_, parent_sandbox, relative);
      },
      std::move(done));
}

std::string NestedFiles::Encode(const ContainerConfig& config) {
  NestedRecord record;
  record.set_sandbox(config.sandbox);
  record.set_user(config.user);
  *record.mutable_command() = config.command;
  if (config.container.has_type()) {
    *record.mutable_container() = config.container;
  }
  record.mutable_environment()->insert(config.environment.begin(),
                                       config.environment.end());
  record.mutable_resources()->Add(config.resources.begin(),
                                  config.resources.end());
  record.mutable_limits()->insert(config.limits.begin(), config.limits.end());
  return api::SerializeBody(api::MediaType::kProtobuf, record);
}

void NestedFiles::Write(const std::string& id, std::string record, Done done) {
  Run(
      [this, path = absl::StrCat(directory_, "/", id),
       bytes = std::move(record)] {
        absl::Status status = disk_.MakeDirectories(directory_);
        if (!status.ok()) return status;
        const std::string temporary = path + kTemporary;
        auto file = disk_.Open(temporary, io::Disk::Mode::kCreateEmpty);
        status = file.ok() ? (*file)->Append(bytes) : file.status();
        return status.ok() ? disk_.Rename(temporary, path) : status;
      },
      std::move(done));
}

void NestedFiles::Remove(const std::string& id) {
  Run([this, id] { return disk_.Remove(absl::StrCat(directory_, "/", id)); },
      [](const absl::Status& status) {
        LOG_IF(WARNING, !status.ok() && !absl::IsNotFound(status))
            << "failed to remove the record of a nested container: " << status;
      });
}

void NestedFiles::Load(std::set<std::string> executors,
                       std::function<void(std::vector<ContainerConfig>)> done) {
  auto configs = std::make_shared<std::vector<ContainerConfig>>();
  Run(
      [this, configs, executors = std::move(executors)] {
        const auto ids = disk_.List(directory_);
        if (absl::IsNotFound(ids.status())) return absl::OkStatus();
        if (!ids.ok()) return ids.status();
        absl::Status first_error;
        for (const std::string& id : *ids) {
          const std::string path = absl::StrCat(directory_, "/", id);
          if (absl::EndsWith(id, kTemporary) ||
              executors.count(id.substr(0, id.find('.'))) == 0) {
            first_error.Update(disk_.Remove(path));
            continue;
          }
          auto config = Read(disk_, path);
          first_error.Update(config.status());
          if (config.ok()) configs->emplace_back(*std::move(config)).id = id;
        }
        return first_error;
      },
      [configs, done = std::move(done)](const absl::Status& status) {
        LOG_IF(ERROR, !status.ok())
            << "failed to recover some nested containers: " << status;
        done(std::move(*configs));
      });
}

}  // namespace quorate::agent
