// Runs HAProxy in master-worker mode, with its files in one directory:
//
//   haproxy.cfg   the last configuration that was loaded
//   routes.map    its routes, which are copied from its comments
//   delay.lua     see error_delay.h
//   crt-list      the paths of the certificates
//   haproxy.pid   the master process
//   master.sock   the master CLI
//   health.sock   the health URL, for floating_address.sh
//   other *.sock  where replaced workers pass their last requests on

#ifndef QUORATE_PROD_CMD_HAPROXY_MANAGED_HAPROXY_H_
#define QUORATE_PROD_CMD_HAPROXY_MANAGED_HAPROXY_H_

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/network/haproxy/haproxy.h"
#include "io/environment.h"
#include "io/job.h"
#include "prod/cmd/haproxy/master_process.h"
#include "prod/cmd/haproxy/master_socket.h"
#include "prod/containers/tools/tool_runner.h"
#include "prod/event_loop.h"
#include "prod/platform/runtime/posix.h"

namespace quorate::prod {

// Ends the program through `environment` when HAProxy exits, so that the
// service manager restarts both.
class ManagedHaproxy final : public haproxy::Haproxy {
 public:
  ManagedHaproxy(EventLoop* loop, io::Environment& environment,
                 std::string program, const std::string& work_dir);

  // Adopts the HAProxy of an earlier run, or starts one with the saved
  // configuration, or else with `fallback`. Calls `on_ready` when it serves.
  void Start(std::string fallback, std::function<void()> on_ready);
  // Gives open connections a few seconds to end, and then ends the program.
  void Stop();
  // Ends the program, and leaves HAProxy running for its next start.
  void Detach() { environment_.Exit(io::kExitOk, "HAProxy keeps serving"); }
  // If this is set, a failed start calls it, and it must call `exit`.
  std::function<void(const std::function<void()>& exit)> on_failed_start;
  // For CallMasterCli.
  const std::string& socket_path() const { return socket_path_; }
  // This number grows after each reload and each change of the servers.
  uint64_t changes() const { return changes_; }

  absl::Status CanListen(const io::Endpoint& address) override;
  void Load(std::string config, Done done) override;
  void Check(const std::string& config, const Done& done) override;
  void Execute(std::vector<std::string> commands, Done done) override;
  void Save(std::string config) override;

  // Returns an error for an address that is free, but must stay so.
  std::function<absl::Status(const io::Endpoint&)> check_reserved;

 private:
  using OnCounts = std::function<void(const absl::StatusOr<ReloadCounts>&)>;

  void Spawn();
  void SpawnWith(std::string config);
  // The saved configuration without the service ports that cannot be bound now.
  std::string UsablePartOfSaved();
  void AwaitReady();
  void OnExit();
  void Fail(const absl::Status& status);

  // Writes haproxy.cfg and its map. Once HAProxy is ready, only the work queue
  // may call it.
  absl::Status WriteNow(const std::string& config);
  void Write(std::string config, Done done);
  ToolCall CheckOf(const std::string& config) const;
  // Whether another address of its port is loaded, and one includes the other.
  bool OverlapsLoaded(const io::Endpoint& address) const;
  // Calls `done` when HAProxy could listen at all of them, or at the deadline.
  void AwaitFree(const std::vector<io::Endpoint>& addresses,
                 io::Instant deadline, const std::function<void()>& done);
  void LoadAtOnce(std::string config, Done done);
  void Reload(const std::string& config, const Done& done);
  // Polls the master until it has been through at least `reloads` reloads.
  void AwaitReloads(int reloads, io::Instant deadline, const OnCounts& done);
  void SendCommands(const Done& done);
  void SetLoaded(std::string config);

  EventLoop* const loop_;
  io::Environment& environment_;
  const std::string program_;
  const std::string work_dir_;
  const std::string config_path_;
  const std::string pid_path_;
  // The address of a UNIX socket is short, so it goes through a descriptor.
  const UniqueFd directory_;
  const std::string socket_path_;
  ToolRunner tools_;

  std::string fallback_;
  std::string saved_;               // The content of haproxy.cfg at the start.
  std::function<void()> on_ready_;  // Null once it has been called.
  bool stopping_ = false;
  uint64_t changes_ = 0;
  std::string loaded_;
  std::optional<std::string> route_map_;  // That file's content, if known.
  // The IP addresses that `loaded_` binds, by port.
  std::map<uint16_t, std::set<std::string>> ports_;
  std::deque<std::string> commands_;
  std::unique_ptr<MasterProcess> master_;
  std::unique_ptr<io::Job> job_;
  std::unique_ptr<io::Job> check_;
  io::Timer check_timeout_;
  io::Timer poll_;
  io::Timer hard_stop_;
  std::unique_ptr<io::WorkQueue> work_queue_;
};

}  // namespace quorate::prod

#endif  // QUORATE_PROD_CMD_HAPROXY_MANAGED_HAPROXY_H_
