#include "core/framework/executor/task_records.h"

#include <glog/logging.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/protocol/api/media.h"
#include "io/status_macros.h"

namespace quorate::executor {
namespace {

// No container id contains the last character.
constexpr char kTemporaryName[] = "/new~";

absl::Status Replace(io::Disk& disk, const std::string& directory,
                     const std::string& name, const std::string& bytes) {
  const std::string temporary = directory + kTemporaryName;
  auto file = disk.Open(temporary, io::Disk::Mode::kCreateEmpty);
  if (absl::IsNotFound(file.status())) {
    RETURN_IF_ERROR(disk.MakeDirectories(directory));
    file = disk.Open(temporary, io::Disk::Mode::kCreateEmpty);
  }
  if (!file.ok()) return file.status();
  RETURN_IF_ERROR((*file)->Append(bytes));
  return disk.Rename(temporary, absl::StrCat(directory, "/", name));
}

absl::Status ReadAll(io::Disk& disk, const std::string& directory,
                     TaskRecords::Map* records) {
  const auto ids = disk.List(directory);
  if (absl::IsNotFound(ids.status())) return absl::OkStatus();
  if (!ids.ok()) return ids.status();
  absl::Status status;
  for (const std::string& id : *ids) {
    if (!io::IsContainerId(id)) continue;
    const std::string path = absl::StrCat(directory, "/", id);
    const auto bytes = disk.ReadFile(path);
    status.Update(bytes.status());
    TaskRecord& record = (*records)[id];
    if (record.ParsePartialFromString(bytes.value_or("")) &&
        record.version() == kTaskRecordVersion) {
      continue;
    }
    record.Clear();
    status.Update(
        absl::DataLossError(path + " is damaged or of a newer release"));
  }
  return status;
}

}  // namespace

TaskRecords::TaskRecords(io::Environment& environment,
                         const std::string& work_dir)
    : disk_(environment.disk()),
      directory_(work_dir + "/meta/running"),
      work_queue_(environment.NewWorkQueue("tasks")) {}

void TaskRecords::Load(std::function<void(Map)> done) {
  const auto records = std::make_shared<Map>();
  work_queue_->Run(
      [this, records] {
        const absl::Status read = ReadAll(disk_, directory_, records.get());
        LOG_IF(WARNING, !read.ok())
            << "failed to read the progress of some tasks: " << read;
      },
      [records, done = std::move(done)] { done(std::move(*records)); });
}

void TaskRecords::Save(const std::string& id, const TaskRecord& record,
                       std::function<void()> done) {
  work_queue_->Run(
      [this, id,
       bytes = api::SerializeBody(api::MediaType::kProtobuf, record)] {
        const absl::Status saved = Replace(disk_, directory_, id, bytes);
        LOG_IF(WARNING, !saved.ok())
            << "failed to record the progress of a task: " << saved;
      },
      std::move(done));
}

void TaskRecords::Remove(const std::string& id) {
  work_queue_->Run(
      [this, path = absl::StrCat(directory_, "/", id)] {
        const absl::Status removed = disk_.Remove(path);
        LOG_IF(WARNING, !removed.ok() && !absl::IsNotFound(removed))
            << "failed to remove the record of a task: " << removed;
      },
      [] {});
}

}  // namespace quorate::executor
