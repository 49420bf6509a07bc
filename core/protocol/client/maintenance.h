// Drains and maintenance windows.

#ifndef QUORATE_CORE_PROTOCOL_CLIENT_MAINTENANCE_H_
#define QUORATE_CORE_PROTOCOL_CLIENT_MAINTENANCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/client/decode.h"

namespace quorate::client {

struct DrainingTask {
  std::string id;
  std::string state;
  std::string framework_id;
  bool framework_connected = false;

  void Read(const Field& in);
};

struct AgentDrain {
  std::string id;
  std::string hostname;
  // "ACTIVE", "DEACTIVATED", "DRAINING", "DRAINED" or "GONE".
  std::string state;
  bool connected = false;
  bool scheduled = false;
  // Also counts the tasks that are not listed or may not be seen.
  uint64_t task_count = 0;
  std::vector<DrainingTask> tasks;
  uint64_t executors = 0;
  uint64_t operations = 0;

  void Read(const Field& in);
};

struct MachineDrain {
  std::string hostname;
  std::string ip;
  std::string mode;
  double start_time = 0;
  std::vector<std::string> agent_ids;

  void Read(const Field& in);
};

struct FullDisk {
  std::string hostname;
  std::string shortage;
  // Both are empty if no task uses much, or if that task may not be seen.
  std::string task_id;
  std::string task_usage;

  void Read(const Field& in);
};

// /maintenance/drains.
struct DrainReport {
  static constexpr char kSubject[] =
      "the master's answer to /maintenance/drains";

  std::vector<AgentDrain> agents;
  std::vector<MachineDrain> machines;
  std::vector<FullDisk> full_disks;

  void Read(const Field& in);
};

// Has a host name, an address or both.
struct Machine {
  std::string ip;
  std::string hostname;
  // A schedule is posted back with all that it had.
  json::Value source;

  // True if an agent with this host name and pid runs on the machine.
  bool Hosts(absl::string_view agent_hostname, absl::string_view pid) const;
  void Read(const Field& in);
};

struct Window {
  std::vector<Machine> machines;
  int64_t start_ns = 0;
  std::optional<int64_t> duration_ns;
  json::Value source;

  // The JSON of this window for other machines.
  json::Value For(const std::vector<Machine>& others) const;
  void Read(const Field& in);
};

// /maintenance/schedule. The master omits an empty list, here and in the
// status.
struct Schedule {
  static constexpr char kSubject[] = "the maintenance schedule";

  std::vector<Window> windows;

  void Read(const Field& in);
};

struct DrainingMachine {
  Machine id;

  void Read(const Field& in);
};

// /maintenance/status.
struct MaintenanceStatus {
  static constexpr char kSubject[] = "the maintenance status";

  std::vector<DrainingMachine> draining;
  std::vector<Machine> down;

  void Read(const Field& in);
};

}  // namespace quorate::client

#endif  // QUORATE_CORE_PROTOCOL_CLIENT_MAINTENANCE_H_
