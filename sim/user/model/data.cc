#include "sim/user/model/data.h"

#include <algorithm>
#include <functional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/protocol/volumes/name.h"
#include "sim/models/volume_tasks/volume_tasks.h"
#include "sim/world/containers.h"
#include "sim/world/process_disk.h"

namespace quorate::sim::stack::model {
namespace {

// The health checks and the news of their failure take less than this.
constexpr io::Duration kTimeToNoticeSickness = 25s;

Row ParseRow(const std::string& text) {
  Row row = 0;
  return text.empty() || absl::SimpleAtoi(text, &row) ? row : -1;
}

void AddRows(const FileSystem::Node& directory, Rows& rows) {
  for (const auto& [name, child] : directory.children) {
    if (name == "row") rows.insert(ParseRow(child->content));
    AddRows(*child, rows);
  }
}

}  // namespace

Rows Data::RowsOn(Host& host) {
  Rows rows;
  AddRows(*host.files().root(), rows);
  return rows;
}

Data::Data(Stack& stack, Checks& checks) : stack_(stack), checks_(checks) {
  const std::vector<AgentNode*>& agents = stack.product.cluster.agents();
  other_cluster =
      AddVolumeTasks({agents.begin(), agents.end()},
                     std::bind_front(&Data::OnBackupTask, this),
                     [this] { return fate ? fate() : TaskFate::kRuns; });
}

void Data::OnStarted(const Instance& instance, const Volume& description) {
  const auto [place, is_new] =
      volumes.try_emplace(description.name, description);
  Volume& volume = place->second;
  // A replica that joins a restore of its service returns with the others if
  // that is undone, and its former volume is empty.
  for (const auto& [name, other] : volumes) {
    if (is_new && volume.replica > 0 && other.app == volume.app &&
        other.is_in_service_restore)
      volume.requested.insert(0);
  }
  if (auto early = early_backups_.extract(volume.name))
    volume.unfinished = std::move(early.mapped());
  if (given_up_.contains(instance.spec.id)) return;
  stack_.product.cluster.checks().one_writer().Takes(
      "the volume " + volume.name,
      {instance.host->name(), instance.spec.id, instance.ToString()},
      volume.may_be_given_up ? OneWriter::Overlap::kGivenUp
                             : OneWriter::Overlap::kNever);
  if (volume.writer != nullptr && !volume.writer->ended) GiveUp(*volume.writer);
  volume.writer = &instance;
  std::vector<std::string>& directories = directories_[volume.name];
  directories = {volume.is_persistent
                     ? instance.DataDirectory()
                     : stack_.SourceOfMount(instance, "/data")};
  if (volume.has_log)
    directories.push_back(stack_.SourceOfMount(instance, "/log"));
  if (std::ranges::count(directories, "") > 0)
    return stack_.transcript.Fail(instance.ToString(), " lacks a volume");

  // The log is written second, so a failed write leaves it behind.
  const Row row = ParseRow(instance.ReadOnHost(directories.back() + "/row"));
  const Row first = ParseRow(instance.ReadOnHost(directories[0] + "/row"));
  if (row != first && volume.without_log.contains(first))
    return Check(volume, first, instance.ToString());
  if (row != first && !failed_rows_.contains(first) &&
      !failed_rows_.contains(row)) {
    return stack_.transcript.Fail(instance.ToString(),
                                  " starts on volumes of different moments, "
                                  "with the rows ",
                                  first, " and ", row);
  }
  Check(volume, row, instance.ToString());
}

void Data::Check(Volume& volume, Row row, const std::string& reader) {
  volume.found.push_back(row);
  if (volume.rows.contains(row)) return;
  if (!volume.requested.contains(row)) {
    return stack_.transcript.Fail(
        volume.requested.empty() ? "acknowledged data is lost"
                                 : "a restore gives the wrong moment",
        "\n", reader, " finds the row ", row, " in ", volume.name,
        ", whose last acknowledged row is ", *volume.rows.begin());
  }
  stack_.transcript.Add(volume.name, " goes from the row ",
                        *volume.rows.begin(), " to ", row);
  // The backups of an expired persistent volume are not listed for the next.
  if (volume.is_persistent && volume.may_be_missing && row == 0) {
    for (Backup& each : volume.backups) each.is_acknowledged = false;
  }
  volume.replaced.erase(row);
  if (volume.rows.size() == 1) volume.replaced.insert(*volume.rows.begin());
  // Marathon returns to the former data if the service fails on the new.
  volume.requested.merge(volume.rows);
  volume.rows = {row};
  volume.formats[last_row_ + 1] = volume.format();
}

void Data::WriteRows() {
  for (auto& [name, volume] : volumes) {
    const Instance* const writer = volume.writer;
    if (writer == nullptr || writer->ended || !writer->host->up() ||
        given_up_.contains(writer->spec.id) ||
        writer->host->containers().IsFrozen(writer->spec.id))
      continue;
    ProcessDisk disk(
        writer->host->files(), [](io::Duration) { return absl::OkStatus(); },
        [] { return io::WallTime(); });
    const Row row = ++last_row_;
    if (std::ranges::all_of(directories_.at(name), [&](const auto& each) {
          return disk.WriteFileDurably(each + "/row", absl::StrCat(row)).ok();
        })) {
      volume.rows.clear();
    } else {
      failed_rows_.insert(row);
    }
    volume.rows.insert(row);
    if (volume.unfinished) volume.unfinished->rows.insert(row);
  }
}

std::optional<Row> Data::RowOfCopy(const json::Value& copy) const {
  for (AgentNode* agent : stack_.product.cluster.agents()) {
    std::string work_dir;
    agent->ChangeFlags([&](const auto& flags) { work_dir = flags.work_dir; });
    const std::string directory =
        copy["copyId"].is_null()
            ? absl::StrCat(work_dir, "/volumes/roles/", copy["role"].AsString(),
                           "/", copy["persistenceId"].AsString())
            : volumes::DataDirectory(work_dir,
                                     std::string(copy["copyId"].AsString()));
    if (!agent->files().Find(directory, true).ok()) continue;
    auto file = agent->files().Find(directory + "/row", true);
    // The containers of a pod have a directory of their volume.
    if (!file.ok())
      file = agent->files().Find(directory + "/content/row", true);
    return file.ok() ? ParseRow((*file)->content) : 0;
  }
  return std::nullopt;
}

void Data::OnBackupTask(const ObservedBackup& task) {
  // The series of a persistent volume is the id of an instance.
  const std::string name =
      task.volume.starts_with('/')
          ? task.volume
          : "/" +
                absl::StrReplaceAll(
                    task.series.substr(0, task.series.find('.')), {{"_", "/"}});
  const std::string& id = task.id;
  // A project's schedule may name a backup of two volumes after the second.
  if (task.is_complete && name.ends_with("-log"))
    backed_up_at[name.substr(0, name.find('-'))] = stack_.world.now();
  if (!volumes.contains(name)) {
    early_backups_[name] = {id, stack_.world.now(), {0}, name};
    return;
  }
  Volume& volume = volumes.at(name);
  std::optional<Backup>& backup = volume.unfinished;
  if (!backup || backup->id != id) {
    backup = {id, stack_.world.now(), volume.rows, name};
    // No process need have started since a restore.
    if (volume.writer == nullptr || volume.writer->ended)
      backup->rows.insert(volume.requested.begin(), volume.requested.end());
  }
  if (!task.is_complete) return;
  // Two volumes get separate backups while no service mounts both.
  if (volume.has_log && task.volumes == 1)
    volume.without_log.insert(backup->rows.begin(), backup->rows.end());
  backup->is_doubtful = task.is_doubtful;
  backup->ended = stack_.world.now();
  backed_up_at[volume.app] = backup->began;
  stack_.transcript.Add("the repository has the backup ", id, " of ", name);
  if (volume.stale_since && !task.is_doubtful)
    checks_.WhenCalm(
        "no backup of an unhealthy replica counts", *volume.stale_since,
        backup->began <= *volume.stale_since + kTimeToNoticeSickness, name);
  if (volume.latest_is_requested)
    volume.requested.insert(backup->rows.begin(), backup->rows.end());
  (task.series == name || volume.is_persistent ? volume.backups
                                               : service_backups[volume.app])
      .push_back(*std::exchange(backup, std::nullopt));
}

}  // namespace quorate::sim::stack::model
