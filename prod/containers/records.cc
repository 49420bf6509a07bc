#include "prod/containers/records.h"

#include <glog/logging.h>
#include <unistd.h>

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "io/status_macros.h"
#include "prod/platform/disk/disk.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {
namespace {

constexpr char kRecordSuffix[] = ".container";
// In the order of CgroupPaths::Fields.
constexpr const char* kCgroupKeys[] = {"unified", "cpu",     "memory",
                                       "pids",    "cpuacct", "freezer"};

absl::Status Replace(const std::string& path, absl::string_view text) {
  PosixDisk disk;
  const std::string temporary = absl::StrCat(path, "~");
  ASSIGN_OR_RETURN(auto file,
                   disk.Open(temporary, io::Disk::Mode::kCreateEmpty));
  const absl::Status written = file->Append(text);
  return written.ok() ? disk.Rename(temporary, path) : written;
}

// The first line has the five words of the leader. Each further line is
// "KEY VALUE"; unknown keys are ignored.
std::optional<ContainerRecord> Parse(absl::string_view text,
                                     std::string* owner) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text, '\n');
  const std::vector<std::string> words = absl::StrSplit(lines[0], ' ');
  ContainerRecord record;
  if (words.size() != 5 || !absl::SimpleAtoi(words[0], &record.pid) ||
      !absl::SimpleAtoi(words[1], &record.start_time) || record.pid <= 1) {
    return std::nullopt;
  }
  record.boot_id = words[2];
  record.nested = words[3] == "nested";
  record.autogroup = words[4];
  std::map<std::string, std::string> values;
  for (size_t i = 1; i < lines.size(); ++i) {
    values.insert(std::pair<std::string, std::string>(
        absl::StrSplit(lines[i], absl::MaxSplits(' ', 1))));
  }
  *owner = values["owner"];
  record.supervised = values["supervised"] == "1";
  record.runtime = values["runtime"] == "1";
  if (!absl::SimpleAtoi(values["main"], &record.main_pid)) {
    record.main_pid = record.pid;
  }
  record.parent = values["parent"];
  record.keep_exit = values["keep_exit"] == "1";
  record.survives_oom_kill = values["survives_oom_kill"] == "1";
  if (!absl::SimpleAtoi(values["stop_signal"], &record.stop_signal)) {
    record.stop_signal = 0;
  }
  const auto fields = record.cgroup.Fields();
  for (size_t i = 0; i < fields.size(); ++i)
    *fields[i] = values[kCgroupKeys[i]];
  return record;
}

std::string RecordText(ContainerRecord record, const std::string& owner) {
  std::string text = absl::StrCat(
      record.pid, " ", record.start_time, " ", record.boot_id, " ",
      record.nested ? "nested" : "session", " ", record.autogroup, "\nowner ",
      owner, "\nsupervised ", record.supervised, "\nruntime ", record.runtime,
      "\nmain ", record.main_pid, "\nparent ", record.parent, "\nstop_signal ",
      record.stop_signal, "\nkeep_exit ", record.keep_exit,
      "\nsurvives_oom_kill ", record.survives_oom_kill, "\n");
  const auto fields = record.cgroup.Fields();
  for (size_t i = 0; i < fields.size(); ++i) {
    if (fields[i]->empty()) continue;
    absl::StrAppend(&text, kCgroupKeys[i], " ", *fields[i], "\n");
  }
  return text;
}

}  // namespace

std::string ContainerRecords::RecordPath(const std::string& id) const {
  return absl::StrCat(directory_, "/", id, kRecordSuffix);
}

std::string ContainerRecords::ExitPath(const std::string& id) const {
  return absl::StrCat(directory_, "/", id, ".exit");
}

absl::StatusOr<std::map<std::string, ContainerRecord>> ContainerRecords::Load(
    const std::string& boot_id) const {
  PosixDisk disk;
  RETURN_IF_ERROR(disk.MakeDirectories(directory_));
  ASSIGN_OR_RETURN(const auto names, disk.List(directory_));
  std::map<std::string, ContainerRecord> records;
  for (absl::string_view name : names) {
    if (!absl::ConsumeSuffix(&name, kRecordSuffix) ||
        !io::IsContainerId(name)) {
      continue;
    }
    const std::string id(name);
    const auto text = ReadSmallFile(RecordPath(id));
    // Another owner has just removed it.
    if (absl::IsNotFound(text.status())) continue;
    if (!text.ok()) return text.status();
    std::string owner;
    std::optional<ContainerRecord> record = Parse(*text, &owner);
    LOG_IF(WARNING, !record) << RecordPath(id) << ": not a container record";
    if (!record.has_value() || record->boot_id != boot_id) {
      Remove(id);
    } else if (owner.empty() || owner == owner_) {
      records[id] = *std::move(record);
    }
  }
  return records;
}

absl::Status ContainerRecords::Write(const std::string& id,
                                     ContainerRecord record) const {
  return Replace(RecordPath(id), RecordText(std::move(record), owner_));
}

// In place, because ext4 starts to write a file out when it replaces another.
// The text only grows, and the part that other owners look at stays the same.
absl::Status ContainerRecords::AddMainPid(const std::string& id,
                                          ContainerRecord record) const {
  ASSIGN_OR_RETURN(const auto file,
                   PosixDisk().Open(RecordPath(id), io::Disk::Mode::kCreate));
  return file->WriteAt(0, RecordText(std::move(record), owner_));
}

void ContainerRecords::Remove(const std::string& id) const {
  // The record goes last: one that remains is removed after the next restart.
  unlink(ExitPath(id).c_str());
  unlink(RecordPath(id).c_str());
}

// "STATUS", or "STATUS OUT_OF_MEMORY PEAK"; an unknown status is "-".
std::optional<io::ContainerExit> ContainerRecords::ReadExit(
    const std::string& id) const {
  const std::string text = ReadSmallFile(ExitPath(id)).value_or("");
  absl::string_view line = text;
  if (!absl::ConsumeSuffix(&line, "\n")) return std::nullopt;
  const std::vector<absl::string_view> words = absl::StrSplit(line, ' ');
  io::ContainerExit exit;
  if (int status = 0; absl::SimpleAtoi(words[0], &status)) {
    exit.wait_status = status;
  }
  exit.out_of_memory = words.size() == 3 && words[1] == "1" &&
                       absl::SimpleAtoi(words[2], &exit.memory_peak_bytes);
  return exit;
}

absl::Status ContainerRecords::WriteExit(const std::string& id,
                                         const io::ContainerExit& exit) const {
  return Replace(
      ExitPath(id),
      absl::StrCat(exit.wait_status ? absl::StrCat(*exit.wait_status) : "-",
                   " ", exit.out_of_memory, " ", exit.memory_peak_bytes, "\n"));
}

}  // namespace quorate::prod
