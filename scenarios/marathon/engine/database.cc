#include "scenarios/marathon/engine/database.h"

#include "io/status_macros.h"
#include "sim/world/script.h"

namespace quorate::scenarios::engine {
namespace {

std::string DirectoryOf(User& user, const Task& task, const std::string& path) {
  const std::string source = user.SourceOfMount(task, "/" + path);
  return source.empty() ? task.DataDirectory(path) : source;
}

absl::Status ReplaceRows(sim::FileSystem& files, const std::string& directory,
                         const std::string& rows) {
  sim::AppendToFile(files, directory + "/rows", "");
  const auto file = files.Find(directory + "/rows", true);
  RETURN_IF_ERROR(file.status());
  RETURN_IF_ERROR(files.Truncate(**file, 0));
  RETURN_IF_ERROR(files.Write(**file, 0, rows));
  RETURN_IF_ERROR(files.Sync(**file));
  return files.SyncDirectory(*files.Find(directory, true).value());
}

}  // namespace

std::string ReadRows(User& user, const Task& task, const std::string& path) {
  return task.ReadOnHost(DirectoryOf(user, task, path) + "/rows");
}

void WriteRows(User& user, const Task& task, const std::string& rows,
               const std::string& path) {
  const absl::Status status =
      ReplaceRows(task.host->files(), DirectoryOf(user, task, path), rows);
  user.Require(status.ok(), "a task can write: " + status.ToString());
}

Database::Database(User& user, Kind volume) : kind(volume), u_(user) {
  app.is_pod = kind == Kind::kPersistentPod;
  if (is_named() && u_.Toss()) app.Service();
  is_named() ? app.NamedVolume("rows") : app.PersistentVolume();
  u_.Deploy(app.HealthCheck(Check::kHttp, 0));
  Verify();
}

json::Value Database::Listed() const {
  return u_.Get("/v2/quorate/volumes?deleted=true")["volumes"];
}

void Database::Verify() {
  u_.AwaitRunning(app, 1min);
  const Task& task = u_.AnyTask(app);
  const std::string found = ReadRows(u_, task);
  u_.Require(found == rows, absl::StrCat("the database has '", rows,
                                         "', and not '", found, "'"));
  rows = absl::StrCat("row ", ++writes_);
  WriteRows(u_, task, rows);
}

}  // namespace quorate::scenarios::engine
