#include "sim/models/migration/mesos_work_dir.h"

#include <glog/logging.h>

#include <memory>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/substitute.h"
#include "core/protocol/api/mesos.pb.h"
#include "core/protocol/work_dir/persistent_volumes.h"

namespace quorate::sim {
namespace {

std::string MesosRecord(const google::protobuf::Message& message) {
  const std::string payload = message.SerializeAsString();
  const auto length = static_cast<uint32_t>(payload.size());
  return std::string(reinterpret_cast<const char*>(&length), sizeof(length)) +
         payload;
}

}  // namespace

Resources OldInstance::Reserved() const {
  const std::string reserved = absl::Substitute(
      R"("role":"db","reservation":{"principal":"marathon","labels":{"labels":[)"
      R"({"key":"marathon_framework_id","value":"$0"},)"
      R"({"key":"marathon_task_id","value":"$1"}]}})",
      framework_id, label);
  const std::vector<std::string> parts = absl::StrSplit(volume_id, '#');
  return Resources::ParseText(
             absl::Substitute(
                 R"([{"name":"cpus","type":"SCALAR","scalar":{"value":0.1},$0},)"
                 R"({"name":"mem","type":"SCALAR","scalar":{"value":64},$0},)"
                 R"({"name":"disk","type":"SCALAR","scalar":{"value":10},$0},)"
                 R"({"name":"ports","type":"RANGES",$0,)"
                 R"("ranges":{"range":[{"begin":$1,"end":$2}]}},)"
                 R"({"name":"disk","type":"SCALAR","scalar":{"value":8},$0,"disk":{$3)"
                 R"("persistence":{"id":"$4","principal":"marathon"},)"
                 R"("volume":{"container_path":"$5","mode":"RW"}}}])",
                 reserved, first_port, first_port + 1,
                 source.empty() ? ""
                                : absl::StrCat(R"("source":)", source, ","),
                 volume_id, parts.at(1)))
      .value();
}

void WriteMesosWorkDir(FileSystem& files, const Resources& reserved,
                       Resources::Form form) {
  const std::string work_dir = kMesosWorkDir;
  ProcessDisk disk = CommandDisk(files);
  const absl::Status removed = disk.RemoveTree(work_dir + "/meta");
  CHECK(removed.ok() || absl::IsNotFound(removed)) << removed;
  Resources::Protos protos;
  reserved.ToProto(&protos, form);
  std::string records;
  for (const mesos::v1::Resource& resource : protos) {
    records += MesosRecord(resource);
    if (!agent::IsPersistentVolume(resource)) continue;
    WriteFile(files, agent::VolumeDirectory(work_dir, resource) + "/data",
              resource.disk().persistence().id());
  }
  WriteFile(files, work_dir + "/meta/resources/resources.info", records);
  mesos::v1::AgentInfo info;
  info.set_hostname("old");
  info.mutable_id()->set_value("old-S0");
  const std::string agents = work_dir + "/meta/slaves";
  WriteFile(files, agents + "/old-S0/slave.info", MesosRecord(info));
  CHECK(disk.Symlink(agents + "/old-S0", agents + "/latest").ok());
  CHECK(disk.SyncDirectory(agents).ok());
  WriteFile(files, work_dir + "/meta/boot_id", "old");
  WriteFile(files, absl::StrCat(work_dir, "/slaves", kOldSandbox, "/stdout"),
            "old");
  WriteFile(files, "/proc/self/mountinfo",
            "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n");
}

void WriteFile(FileSystem& files, const std::string& path,
               const std::string& content) {
  ProcessDisk disk = CommandDisk(files);
  std::string directory = path.substr(0, path.rfind('/'));
  CHECK(disk.MakeDirectories(directory).ok());
  CHECK(disk.WriteFileDurably(path, content).ok());
  while (!directory.empty()) {
    directory.resize(directory.rfind('/'));
    CHECK(disk.SyncDirectory(directory.empty() ? "/" : directory).ok());
  }
}

ProcessDisk CommandDisk(FileSystem& files, int64_t calls) {
  return ProcessDisk(
      files,
      [left = std::make_shared<int64_t>(calls)](io::Duration) {
        return --*left >= 0 ? absl::OkStatus()
                            : absl::UnavailableError("the command has died");
      },
      [] { return io::WallTime(); });
}

}  // namespace quorate::sim
