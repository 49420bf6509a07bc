// Answers the requests of core/protocol/volumes: it changes the copies of named
// volumes, and reports and measures the volumes of both kinds.

#ifndef QUORATE_CORE_AGENT_VOLUMES_VOLUME_SERVICE_H_
#define QUORATE_CORE_AGENT_VOLUMES_VOLUME_SERVICE_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "core/agent/volumes/copy_table.h"
#include "core/protocol/wire/agent.pb.h"
#include "core/resources/resources.h"
#include "io/environment.h"

namespace quorate::agent {

class VolumeService {
 public:
  // A framework gets the changes for this long after its latest request.
  static constexpr io::Duration kInterest = std::chrono::seconds(30);
  // A measurement walks every file, so the next one waits this many times as
  // long as it took.
  static constexpr int kPauseFactor = 20;

  struct Context {
    io::Environment& environment;
    std::string work_dir;
    const mesos::v1::AgentInfo& info;
    const io::Endpoint& self;
    std::function<const Resources&()> total;
    std::function<void(const wire::AgentMessage&)> send;
    // Sets the report's fields about the disk.
    std::function<void(volumes::Report&)> describe_disk = [](auto&) {};
  };

  explicit VolumeService(Context context);

  CopyTable& table() { return table_; }

  // Returns false if the message is for an executor.
  bool OnMessage(const wire::FrameworkMessage& message);
  // Why `task` cannot have one of its named volumes now.
  std::optional<std::string> Refusal(const mesos::v1::TaskInfo& task) const;

 private:
  struct Asker {
    volumes::Copy identity;
    std::map<std::string, volumes::Copy> orders;  // The latest ones, by id.
    bool applied = false;
    bool measure = false;
    io::Instant asked_at;
    std::string last_report;  // Empty until the request has been answered.
  };

  void Serve();
  volumes::Report ReportFor(const Asker& asker) const;
  void Measure();

  const Context context_;
  std::map<std::string, Asker> askers_;    // By framework id.
  std::map<std::string, uint64_t> usage_;  // By directory.
  size_t measuring_ = 0;                   // Directories.
  io::Instant next_measurement_ = io::Instant::min();
  CopyTable table_;
};

}  // namespace quorate::agent

#endif  // QUORATE_CORE_AGENT_VOLUMES_VOLUME_SERVICE_H_
